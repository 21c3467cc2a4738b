//! Tracks how long an instance has not answered. A process that has neither answered nor accepted a connection since
//! its start yields no [`Silence`]. Only time in which it was asked counts, so a pause of the agent or of the whole
//! host never looks like a hang.

use crate::supervise::{
    process::{self, Identity},
    sockets::Sockets,
};
use rocketmq_agent_domain::{
    health::{
        hang::{Others, Silence},
        namesrv::COMPLETE_AFTER,
    },
    vocabulary::Fact,
};
use std::{
    net::SocketAddr,
    time::{Duration, Instant, SystemTime},
};
use tokio::{net::TcpStream, time::timeout};

/// The most that one step between two questions adds to a silence. A longer step means that the agent or the host
/// paused.
const LONGEST_STEP: Duration = Duration::from_secs(10);
/// The time limit for a connection. On the same host it is made at once, or not at all.
const CONNECT: Duration = Duration::from_secs(1);

/// What is known about the answers of one process.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Track {
    pid: u32,
    /// When it was last asked, and how long it had been silent by then. `None` until it answers or accepts a
    /// connection.
    asked: Option<(Instant, Duration)>,
    answered: bool,
    /// It accepted a connection during this silence. Later its accept queue may be full.
    accepted: bool,
    /// When its last silence ended.
    back: Option<Instant>,
}

impl Track {
    pub(super) fn new(pid: u32) -> Self {
        Self { pid, asked: None, answered: false, accepted: false, back: None }
    }

    /// Records whether a question was answered. Returns how long the process has been silent.
    fn see(&mut self, now: Instant, answered: bool) -> Option<Duration> {
        if answered {
            let back = if self.is_silent() { Some(now) } else { self.back };
            *self = Self { asked: Some((now, Duration::ZERO)), answered, back, ..Self::new(self.pid) };
            return None;
        }
        let (before, quiet_for) = self.asked?;
        let quiet_for = quiet_for + now.saturating_duration_since(before).min(LONGEST_STEP);
        self.asked = Some((now, quiet_for));
        Some(quiet_for)
    }

    /// Returns whether this process has refused every connection so far.
    pub(super) fn is_closed(&self, pid: u32) -> bool {
        self.pid == pid && self.asked.is_none()
    }

    fn is_silent(&self) -> bool {
        self.asked.is_some_and(|(_, quiet_for)| !quiet_for.is_zero())
    }

    /// Records that the process accepts connections. From then on its silence counts even if it never answered, because
    /// the agent may be younger than the hang.
    fn accepts(&mut self, now: Instant) {
        self.accepted = true;
        self.asked.get_or_insert((now, Duration::ZERO));
    }

    /// Records whether `pid` at `address` answered. Returns its silence, with what else is known about it.
    pub(super) async fn look(
        &mut self,
        pid: u32,
        address: SocketAddr,
        answered: bool,
        others: impl FnOnce() -> Others,
    ) -> Option<Silence> {
        if self.pid != pid {
            *self = Self::new(pid);
        }
        let quiet_for = self.see(Instant::now(), answered);
        if !answered
            && !self.accepted
            && let Ok(Ok(_)) = timeout(CONNECT, TcpStream::connect(address)).await
        {
            self.accepts(Instant::now());
        }
        let quiet_for = quiet_for?;
        // It may have closed its port since, as a stopping process does.
        let listens = Sockets::read().is_ok_and(|sockets| !sockets.listening(address.port()).is_empty());
        let (accepts, has_answered) = (self.accepted && listens, self.answered);
        let activity = Fact::from(process::activity(pid));
        Some(Silence { quiet_for, has_answered, accepts, activity, others: others() })
    }
}

/// Returns whether clients may not have registered with a process yet, because it started or recovered from a hang too
/// recently. The age of the process counts, not that of the agent.
pub(super) fn is_new(track: Option<&Track>, pid: u32, now: Instant) -> bool {
    match track.filter(|track| track.pid == pid) {
        Some(track) if track.is_silent() => true,
        Some(Track { back: Some(back), .. }) => now.saturating_duration_since(*back) < COMPLETE_AFTER,
        _ => age(pid).is_none_or(|age| age < COMPLETE_AFTER),
    }
}

fn age(pid: u32) -> Option<Duration> {
    let started_at = Identity::read(pid).ok()??.started_at().ok()?;
    SystemTime::now().duration_since(started_at.into()).ok()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use tokio::net::TcpListener;

    fn seconds(count: u64) -> Duration {
        Duration::from_secs(count)
    }

    #[test]
    fn a_process_that_has_not_answered_yet_is_silent_only_once_it_takes_connections() {
        let now = Instant::now();
        let mut track = Track::new(7);
        assert_eq!(track.see(now, false), None);
        assert_eq!(track.see(now + seconds(9000), false), None);
        track.accepts(now + seconds(9000));
        assert_eq!(track.see(now + seconds(9005), false), Some(seconds(5)));
        assert!(!track.answered);
    }

    #[test]
    fn a_silence_begins_with_the_last_answer_and_ends_with_the_next() {
        let now = Instant::now();
        let mut track = Track::new(7);
        assert_eq!(track.see(now, true), None);
        assert_eq!(track.see(now + seconds(5), false), Some(seconds(5)));
        assert_eq!(track.see(now + seconds(9), false), Some(seconds(9)));
        assert_eq!(track.see(now + seconds(10), true), None);
        assert_eq!(track.see(now + seconds(11), false), Some(seconds(1)));
    }

    #[test]
    fn a_process_is_new_for_two_minutes_whenever_the_agent_started() {
        let now = Instant::now();
        assert!(is_new(None, std::process::id(), now));
        let mut track = Track::new(std::process::id());
        let is_new = |track: &Track, at: u64| is_new(Some(track), track.pid, now + seconds(at));
        track.see(now, true);
        track.see(now + seconds(10), false);
        assert!(is_new(&track, 900), "it is silent now");
        track.see(now + seconds(1000), true);
        track.see(now + seconds(1005), true);
        assert!(is_new(&track, 1119));
        assert!(!is_new(&track, 1121), "however long it has run");
    }

    #[test]
    fn time_in_which_nobody_asked_does_not_count() {
        let now = Instant::now();
        let mut track = Track::new(7);
        track.see(now, true);
        assert_eq!(track.see(now + seconds(3600), false), Some(LONGEST_STEP));
    }

    #[tokio::test]
    async fn what_takes_connections_and_what_closed_its_port_are_told_apart() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let own = std::process::id();
        let mut track = Track::new(own);
        assert_eq!(track.look(own, address, true, || Others::Nobody).await, None);
        assert!(track.look(own, address, false, || Others::Nobody).await.unwrap().accepts);
        drop(listener);
        assert!(!track.look(own, address, false, || Others::Nobody).await.unwrap().accepts);
        // Another process has neither answered nor accepted a connection.
        assert_eq!(track.look(own + 1, address, false, || Others::Nobody).await, None);
    }
}
