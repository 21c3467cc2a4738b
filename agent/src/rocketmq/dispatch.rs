//! Finds out up to where a running broker has put its messages into queues.

use super::remoting::{Broker, RemotingError, RuntimeInfo};

pub fn dispatched(runtime: &RuntimeInfo) -> Option<u64> {
    let behind: i64 = runtime.raw.get("dispatchBehindBytes")?.parse().ok()?;
    runtime.commit_log_max_offset?.saturating_sub(behind.max(0)).try_into().ok()
}

/// The last answer of one process of 5.x. If its log still ends there, the costly request would tell the same.
#[derive(Debug, Default)]
pub struct Dispatch(Option<(u32, u64)>);

impl Dispatch {
    /// Asks the broker with this pid.
    ///
    /// # Errors
    /// It does not answer.
    pub async fn ask(&mut self, broker: &Broker, pid: Option<u32>) -> Result<Option<u64>, RemotingError> {
        if let Some((_, known)) = self.0.filter(|(of, _)| Some(*of) == pid)
            && broker.log_end_of_5().await.is_ok_and(|end| u64::try_from(end) == Ok(known))
        {
            return Ok(Some(known));
        }
        let runtime = broker.runtime_info().await?;
        self.0 = pid.zip(dispatched(&runtime)).filter(|_| runtime.release().is_some_and(|(major, ..)| major >= 5));
        Ok(dispatched(&runtime))
    }
}
