//! Spares an idle master of 5.x the requests of [`super::acks`]. Its answer stays true while its log does not grow and
//! its slaves stay connected. The kernel tells both for much less than the JVM does.

use crate::{
    store::log_end::LogEnd,
    supervise::sockets::{Socket, Sockets},
};
use rocketmq_agent_domain::desired::launch::StoreIdentity;
use std::time::{Duration, Instant};

/// The master is asked at least this often.
const LONGEST: Duration = Duration::from_secs(15);
/// A list of all sockets takes 10 ms. A kernel that cannot tell of one socket must not cause a list for each look.
const LISTED_EVERY: Duration = Duration::from_secs(60);

/// The end of a master's log, and how far each slave has confirmed it.
pub(super) type Offsets = (u64, Vec<u64>);

#[derive(Default)]
pub(super) struct Lull {
    last: Offsets,
    /// When the master last repeated an answer by which no message waits.
    began: Option<(Instant, LogEnd)>,
    connections: Vec<Socket>,
    listed: Option<Instant>,
}

impl Lull {
    /// Returns the master's last answer, if it is known to hold.
    pub fn offsets(&self) -> Option<Offsets> {
        let (since, end) = self.began.as_ref()?;
        (since.elapsed() < LONGEST && end.is_blank() && self.is_connected()).then(|| self.last.clone())
    }

    /// Takes in the answer of a master that should have so many slaves on its HA port.
    pub fn hear(&mut self, offsets: &Offsets, store: &StoreIdentity, ha_port: u16, slaves: usize) {
        let is_idle = std::mem::replace(&mut self.last, offsets.clone()) == *offsets;
        let end = (is_idle && offsets.1 == vec![offsets.0; slaves]).then(|| LogEnd::find(store, offsets.0));
        self.began = end.flatten().map(|end| (Instant::now(), end));
        if self.began.is_some() && !self.is_connected() && self.listed.is_none_or(|at| at.elapsed() >= LISTED_EVERY) {
            self.listed = Some(Instant::now());
            self.connections = Sockets::read().map(|all| all.accepted(ha_port)).unwrap_or_default();
        }
    }

    fn is_connected(&self) -> bool {
        self.connections.len() == self.last.1.len() && self.connections.iter().all(|it| it.stands().unwrap_or(false))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use rocketmq_agent_domain::desired::launch::StoreFormat;
    use std::{
        fs::File,
        net::{TcpListener, TcpStream},
        os::unix::fs::FileExt,
    };

    #[test]
    fn a_lull_ends_with_a_message_or_a_lost_slave() {
        let (dir, master) = (tempfile::tempdir().unwrap(), TcpListener::bind("127.0.0.1:0").unwrap());
        let (root, port) = (dir.path().to_owned(), master.local_addr().unwrap().port());
        let (cluster, broker) = ("C".to_owned(), "broker-a".parse().unwrap());
        let store = StoreIdentity { commit_log: root.clone(), root, format: StoreFormat::Plain, cluster, broker };
        let log = File::create(dir.path().join(format!("{:020}", 4096))).unwrap();
        log.set_len(4096).unwrap();
        let (slave, _accepted) = (TcpStream::connect(("127.0.0.1", port)).unwrap(), master.accept().unwrap());
        let after = |lull: &mut Lull, end, confirmed| {
            [(); 2].map(|()| {
                lull.hear(&(end, vec![confirmed]), &store, port, 1);
                lull.offsets().is_some()
            })
        };
        let lull = &mut Lull::default();
        assert_eq!(after(lull, 5000, 4900), [false; 2], "a message waits");
        assert_eq!(after(lull, 8192, 8192), [false; 2], "the next file does not exist");
        assert_eq!(after(lull, 5000, 5000), [false, true]);
        log.write_all_at(&100_u32.to_be_bytes(), 5000 - 4096).unwrap();
        assert_eq!(lull.offsets(), None);
        assert_eq!(after(lull, 5100, 5100), [false, true]);
        drop(slave);
        assert_eq!(lull.offsets(), None);
    }
}
