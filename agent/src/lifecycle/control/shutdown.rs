//! Drains this host while it shuts down.

use super::Doors;
use crate::{converge::election, host::hands};
use axum::{Json, extract::State};
use rocketmq_agent_domain::health::reboot::{Drain, End, HANDOVER};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

/// The pause between two looks.
const PAUSE: Duration = Duration::from_millis(200);

/// Announces this host's shutdown, and answers when it may go on.
pub(super) async fn shutdown(State(doors): State<Doors>) -> Json<End> {
    if hands::are_off() {
        return Json(End::HandsOff);
    }
    let (began, mut drain) = (Instant::now(), Drain::default());
    loop {
        let own = doors.report.borrow().clone();
        if let Some(own) = own {
            let report = doors.peers.cluster(&own).await;
            let end = drain.look(&report, began.elapsed());
            if drain.is_announced() {
                doors.shutdown.send_if_modified(|it| !std::mem::replace(it, true));
            }
            if let Some(mut end) = end {
                let desired = Arc::clone(&doors.desired.borrow());
                let elections = tokio::time::timeout(HANDOVER, election::before_shutdown(&desired, &report));
                if end != End::NoSubstitute && elections.await == Ok(true) {
                    end = End::HandedOver;
                }
                doors.events.note(None, end.in_words());
                return Json(end);
            }
        }
        tokio::time::sleep(PAUSE).await;
    }
}
