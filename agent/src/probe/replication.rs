//! Tracks how long a replication connection has stood. One that the agent saw being made must settle first. One that is
//! older than the agent has settled long ago.
//!
//! A known connection is checked by its ends, and among the open files of its process. Listing all sockets is
//! expensive: the kernel walks a table as large as its memory allows. That takes 10 ms each time, however few sockets
//! there are.

use crate::{host::procfs, supervise::sockets::Socket};
use rocketmq_agent_domain::{health::facts::HaConnection, vocabulary::Fact};
use std::time::{Duration, Instant};

/// The time that a new connection takes to settle. A slave reports itself 5 s after it connects
/// (`haSendHeartbeatInterval`), and its master counts it from then on.
const SETTLES: Duration = Duration::from_secs(6);

/// If the kernel cannot report on a single socket, all sockets are listed at least this often. An open socket need not
/// be an established connection.
const LISTED_EVERY: Duration = Duration::from_secs(30);

/// The period over which new connections are counted.
const COUNTED: Duration = Duration::from_secs(180);

/// The replication connection of one broker.
#[derive(Debug, Default)]
pub(super) struct Replication {
    track: Track,
    held: Option<OpenSocket>,
    /// When each new connection was seen.
    made: Vec<Instant>,
    of: u32,
}

impl Replication {
    /// Returns whether the connection is known to stand, without listing the sockets.
    pub(super) fn is_held(&self, pid: u32) -> bool {
        self.held.as_ref().is_some_and(|held| held.pid == pid && held.is_open() && held.stands())
    }

    /// Records that the connection still stands.
    pub(super) fn still(&mut self) -> Fact<HaConnection> {
        self.track.see(Fact::Known(true))
    }

    /// Records that the master replicates over the connection.
    pub(super) fn settled(&mut self) -> Fact<HaConnection> {
        self.track = Track::Standing;
        self.still()
    }

    /// Records the established connections, and finds the one that `pid` has open.
    pub(super) fn see(&mut self, pid: u32, sockets: Fact<Vec<Socket>>) -> Fact<HaConnection> {
        if self.of != pid {
            // A new process has to connect, so its first connection is no reconnect.
            self.made.clear();
            self.of = pid;
        }
        let sockets = match sockets {
            Fact::Known(sockets) => sockets,
            Fact::Unknown(why) => return self.track.see(Fact::Unknown(why)),
        };
        let is_there = !sockets.is_empty();
        match &mut self.held {
            Some(held) if held.pid == pid && sockets.contains(&held.socket) => held.at = Instant::now(),
            held => {
                if held.is_some() {
                    // The old connection is gone, whether another one replaced it or not.
                    self.track.see(Fact::Known(false));
                }
                *held = sockets.into_iter().find_map(|socket| OpenSocket::find(pid, socket));
            }
        }
        if matches!(self.track, Track::Missing) && is_there {
            self.made.push(Instant::now());
        }
        self.track.see(Fact::Known(is_there))
    }

    /// Returns how many new connections were seen in the last three minutes. The count begins anew when the other
    /// member is away, because its restart is the cure for a loop.
    pub(super) fn reconnects(&mut self, other_answers: bool) -> usize {
        let is_away = !other_answers && matches!(self.track, Track::Missing);
        self.made.retain(|at| !is_away && at.elapsed() < COUNTED);
        self.made.len()
    }
}

/// Records the established connections of a broker that replicates with several members, one for each. Nothing tells
/// which connection is whose: a slave may have another address here than in the cluster file.
pub(super) fn see_all(all: &mut [Replication], pid: u32, sockets: Fact<Vec<Socket>>) -> Vec<Fact<HaConnection>> {
    let ([_, _, ..], Fact::Known(mut sockets)) = (&all, sockets.clone()) else {
        return all.iter_mut().map(|one| one.see(pid, sockets.clone())).collect();
    };
    // Each keeps the connection that it had. What is left goes to those that lost theirs.
    let had = all.iter().map(|one| {
        let held = one.held.as_ref()?;
        Some(sockets.remove(sockets.iter().position(|socket| *socket == held.socket)?))
    });
    let had: Vec<Option<Socket>> = had.collect();
    all.iter_mut()
        .zip(had)
        .map(|(one, socket)| one.see(pid, Fact::Known(socket.or_else(|| sockets.pop()).into_iter().collect())))
        .collect()
}

/// A socket among the open files of a process.
#[derive(Debug)]
pub(super) struct OpenSocket {
    pid: u32,
    socket: Socket,
    file: procfs::OpenFile,
    at: Instant,
}

impl OpenSocket {
    pub(super) fn find(pid: u32, socket: Socket) -> Option<Self> {
        Some(Self { pid, file: socket.file_of(pid)?, socket, at: Instant::now() })
    }

    fn is_open(&self) -> bool {
        self.file.is_open()
    }

    fn stands(&self) -> bool {
        self.socket.stands().unwrap_or_else(|_| self.at.elapsed() < LISTED_EVERY)
    }
}

/// What was seen of one connection so far.
#[derive(Debug, Default, Clone, Copy)]
enum Track {
    #[default]
    NeverSeen,
    Missing,
    MadeAt(Instant),
    Standing,
}

impl Track {
    /// Updates the state with what is seen now.
    fn see(&mut self, connected: Fact<bool>) -> Fact<HaConnection> {
        let connected = match connected {
            Fact::Known(connected) => connected,
            Fact::Unknown(why) => return Fact::Unknown(why),
        };
        *self = match *self {
            _ if !connected => Track::Missing,
            Track::Missing => Track::MadeAt(Instant::now()),
            Track::MadeAt(at) if at.elapsed() < SETTLES => Track::MadeAt(at),
            _ => Track::Standing,
        };
        Fact::Known(match self {
            Track::Missing | Track::NeverSeen => HaConnection::Missing,
            Track::MadeAt(_) => HaConnection::Settling,
            Track::Standing => HaConnection::Standing,
        })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::supervise::sockets::Sockets;
    use std::net::{TcpListener, TcpStream};

    fn seen(track: &mut Track, connected: bool) -> HaConnection {
        *track.see(Fact::Known(connected)).known().unwrap()
    }

    #[test]
    fn a_connection_that_was_there_before_the_agent_stands() {
        assert_eq!(seen(&mut Track::default(), true), HaConnection::Standing);
    }

    #[test]
    fn a_connection_that_was_seen_being_made_settles_first() {
        let mut track = Track::default();
        assert_eq!(seen(&mut track, false), HaConnection::Missing);
        assert_eq!(seen(&mut track, true), HaConnection::Settling);
        assert_eq!(seen(&mut track, true), HaConnection::Settling);
        track = Track::MadeAt(Instant::now().checked_sub(SETTLES).unwrap());
        assert_eq!(seen(&mut track, true), HaConnection::Standing);
        assert_eq!(seen(&mut track, false), HaConnection::Missing);
    }

    #[test]
    fn what_cannot_be_seen_changes_nothing() {
        let mut track = Track::Standing;
        assert!(track.see(Fact::Unknown("no rights".into())).known().is_none());
        assert_eq!(seen(&mut track, true), HaConnection::Standing);
    }

    #[test]
    fn a_connection_is_held_until_its_process_closes_it_and_another_one_settles_first() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let own = std::process::id();
        let listed = || Fact::Known(Sockets::read().unwrap().established(address));
        let mut replication = Replication::default();
        assert_eq!(replication.see(own, listed()), Fact::Known(HaConnection::Missing));
        assert!(!replication.is_held(own));

        replication = Replication::default();
        let first = TcpStream::connect(address).unwrap();
        assert_eq!(replication.see(own, listed()), Fact::Known(HaConnection::Standing));
        assert!(replication.is_held(own) && !replication.is_held(own + 1));
        assert_eq!(replication.still(), Fact::Known(HaConnection::Standing));
        assert_eq!(replication.see(own, listed()), Fact::Known(HaConnection::Standing));

        // The second connection is made between two looks, so nobody saw the first one go.
        let _second = TcpStream::connect(address).unwrap();
        drop(first);
        assert!(!replication.is_held(own));
        assert_eq!(replication.see(own, listed()), Fact::Known(HaConnection::Settling));
        assert!(replication.is_held(own));
    }

    #[test]
    fn every_connection_that_takes_anothers_place_is_counted_and_the_first_one_is_not() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let own = std::process::id();
        let mut replication = Replication::default();
        for round in 0..6 {
            let _slave = TcpStream::connect(address).unwrap();
            let listed = Sockets::read().unwrap().established(address);
            replication.see(own, Fact::Known(listed));
            assert_eq!(replication.reconnects(true), round);
            replication.see(own, Fact::Known(vec![]));
        }
        replication.made = vec![Instant::now().checked_sub(COUNTED).unwrap()];
        assert_eq!(replication.reconnects(true), 0);
    }

    #[test]
    fn a_restart_of_the_other_member_ends_the_count_and_a_late_answer_does_not() {
        let mut replication =
            Replication { track: Track::Standing, made: vec![Instant::now(); 6], ..Default::default() };
        assert_eq!(replication.reconnects(false), 6);
        replication.see(0, Fact::Known(vec![]));
        assert_eq!([true, false, true].map(|answers| replication.reconnects(answers)), [6, 0, 0]);
    }

    #[test]
    fn a_connection_that_cannot_be_found_at_its_process_is_looked_for_in_every_round() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let _slave = TcpStream::connect(address).unwrap();
        let listed = || Fact::Known(Sockets::read().unwrap().established(address));
        let mut replication = Replication::default();
        assert_eq!(replication.see(u32::MAX, listed()), Fact::Known(HaConnection::Standing));
        assert!(!replication.is_held(u32::MAX));
        assert_eq!(replication.see(u32::MAX, listed()), Fact::Known(HaConnection::Standing));
        assert_eq!(replication.see(u32::MAX, Fact::Known(vec![])), Fact::Known(HaConnection::Missing));
    }
}
