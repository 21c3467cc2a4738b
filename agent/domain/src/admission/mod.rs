//! Decides whether a member of a group may start on its commit log. In: how far its own log and the other member's log
//! reach, and how they compare. Out: permission, what must be done first, or why not. Pure.
//!
//! A slave that is longer than its master acknowledges messages that it does not have. A master that lost the end of
//! its log hides acknowledged messages (`GroupTransferService`, `HAConnection`, 4.5-5.5.0). No member starts before
//! both cases are ruled out.

pub mod branch;
pub mod census;
pub mod elected;
pub mod finding;
pub mod offsets;
pub mod outdated_topics;
pub mod queue_repair;
pub mod queues;
pub mod rewind;
pub mod rival;
pub mod room;
pub mod running;
pub mod seat;
pub mod silence;
pub mod start;
pub mod surplus;
pub mod unread;

use crate::{
    health,
    rocketmq::commit_log::{Extent, TailState},
    vocabulary::{Cause, Exception, HostName, InstanceName, Role, Size, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::{fmt::Display, ops::Range, path::PathBuf, time::Duration};

/// After an unclean shutdown, how long a member waits for the other host's answer.
pub const SILENCE: Duration = Exception::StartOnSilence.patience();

/// Returns after how many equal bytes the search for a difference may stop. A broker's data is on its disk within
/// seconds; this is more than it writes in that time.
pub fn enough(role: Role) -> u64 {
    match role {
        // A slave fetches missing data from its master, so only its last pages can be blank.
        Role::Slave => 8 << 20,
        _ => 64 << 20,
    }
}

/// Why a member may start.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "on")]
pub enum Grounds {
    /// Both logs were compared.
    Compared,
    /// It lacked messages that the other member had, and fetched them back.
    Repaired {
        /// The offset of the first missing message.
        from: u64,
        /// The missing length in bytes.
        bytes: u64,
    },
    /// It was closed cleanly or never started, and the other member's host did not answer.
    Clean,
    /// It already runs, so the host has not lost power since its start.
    Runs,
    /// The other member's host did not answer for [`SILENCE`].
    Alone,
    /// The hosts have no channel for a comparison, and the other member's report does not show more data.
    Reported,
    /// An operator gave up the messages that only the other member has.
    LossAccepted,
    /// The group continues from its store. No other member has messages that it lacks and that still belong to the
    /// group.
    Promoted,
    /// It starts over from its master; its old store is kept.
    Resynced {
        /// The folder of the old store.
        folder: PathBuf,
    },
    /// The group continued without the end of its log. That part was cut off and is kept in a file.
    Rejoined(SetAside),
}

impl Grounds {
    /// Returns how little they say of the other member's messages, 0 to 3.
    pub fn doubt(&self) -> u8 {
        match self {
            Self::Alone | Self::LossAccepted => 3,
            Self::Clean | Self::Runs | Self::Reported | Self::Promoted => 2,
            Self::Repaired { .. } | Self::Resynced { .. } | Self::Rejoined(_) => 1,
            Self::Compared => 0,
        }
    }

    /// Returns whether a master that starts on these grounds begins a [`branch`]. An empty log is only that of a new group
    /// if it was closed cleanly: a power loss can take all of a young log.
    pub fn begins_branch(&self, is_empty: bool) -> bool {
        *self == Self::Alone || *self == Self::Clean && !is_empty
    }
}

/// The end of a commit log that no longer belongs to its group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetAside {
    /// The offset of its first byte.
    pub from: u64,
    /// Its length, bytes.
    pub bytes: u64,
    /// The number of whole messages in it.
    pub messages: u64,
    /// The file that keeps it.
    pub file: PathBuf,
}

/// The permission for a member to start, valid until its host boots again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Permit {
    /// When the permission was given.
    pub at: Timestamp,
    /// The other member's host. With several, the one that the grounds say least about.
    pub partner: HostName,
    #[serde(flatten)]
    pub grounds: Grounds,
}

/// How long the report shows what was done before a start.
const SHOWN: Duration = Duration::from_secs(24 * 3600);

impl Permit {
    /// Returns a warning if the operator should still know about it at `now`. What lasts longer has its own warning: an
    /// open timeline, a member that is away, a set-aside file.
    pub fn warning(&self, now: Timestamp) -> Option<Cause> {
        let host: &dyn Display = &self.partner;
        match &self.grounds {
            _ if now.since(self.at) > SHOWN => None,
            Grounds::Alone => Some(finding::STARTED_ALONE.with(&[("host", host), ("seconds", &SILENCE.as_secs())])),
            Grounds::LossAccepted => Some(finding::LOSS_ACCEPTED.with(&[("host", host)])),
            Grounds::Repaired { from, bytes } => {
                Some(finding::TAIL_REPAIRED.with(&[("host", host), ("size", &Size(*bytes)), ("offset", from)]))
            }
            Grounds::Resynced { folder } => {
                Some(finding::STORE_SET_ASIDE.with(&[("host", host), ("folder", &folder.display())]))
            }
            Grounds::Rejoined(SetAside { from, bytes, messages, file }) => Some(finding::TAIL_SET_ASIDE.with(&[
                ("messages", messages),
                ("size", &Size(*bytes)),
                ("offset", from),
                ("file", &file.display()),
            ])),
            _ => None,
        }
    }

    /// Returns whether, at that time, the master had everything that its slave had.
    pub fn has_all_of_slave(&self) -> bool {
        matches!(self.grounds, Grounds::Compared | Grounds::Repaired { .. })
    }
}

/// Why a member does not start yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pending {
    pub cause: Cause,
    /// The end of its own log.
    #[serde(default)]
    pub end: Option<u64>,
    /// The other member is known to have messages that this one lacks. The member then never starts just because the
    /// other host is silent.
    #[serde(default)]
    pub lacks: bool,
}

/// What the lengths of both logs show, before any bytes are compared.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Lengths {
    /// The logs have no range in common.
    Nothing,
    /// This range must be compared.
    Compare(Range<u64>),
    /// The member must not start.
    Refused(Cause),
}

/// The member that wants to start.
#[derive(Debug, Clone, Copy)]
pub struct Member<'m> {
    pub instance: &'m InstanceName,
    pub role: Role,
    /// The other member's host.
    pub partner: &'m HostName,
}

/// Returns a `master-behind` whose cure is the promotion of the slave on `heir`, with these flags.
pub(crate) fn with_promotion(behind: &Cause, group: &InstanceName, heir: &HostName, flags: &[&str]) -> Cause {
    let to = [&[heir.as_str()], flags].concat().join(" ");
    let cure = text!(
        "keep them with `rocketmq-agent group promote {group} --to {to}`",
        "用 `rocketmq-agent group promote {group} --to {to}` 保留它们"
    );
    let values = behind.values.iter().map(|(name, value)| (name.as_str(), value as &dyn Display));
    finding::MASTER_BEHIND.with(&values.chain([("cure", &cure as _), ("heir", heir as _)]).collect::<Vec<_>>())
}

impl Member<'_> {
    /// Compares how far both logs reach. `own` is the extent found in this member's files.
    pub fn lengths(&self, own: &Extent, other: &Extent) -> Lengths {
        let host: &dyn Display = self.partner;
        if own.file_size > 0 && other.file_size > 0 && own.file_size != other.file_size {
            let (own, other) = (Size(own.file_size), Size(other.file_size));
            return Lengths::Refused(finding::OTHER_FILE_SIZE.with(&[
                ("host", host),
                ("own", &own),
                ("other", &other),
            ]));
        }
        let (master, slave) = self.sides(own, other);
        let (Some(slave_min), false) = (slave.min, slave.is_empty()) else { return Lengths::Nothing };
        let Some(master_min) = master.min.filter(|_| !master.is_empty() || master.min == Some(slave_min)) else {
            return match self.role {
                Role::Slave if !other.running => Lengths::Nothing,
                Role::Slave => Lengths::Refused(self.longer(&Size(slave.end))),
                _ => Lengths::Refused(finding::MASTER_EMPTY.with(&[
                    ("host", host),
                    ("size", &Size(slave.end - slave_min)),
                    ("instance", self.instance),
                ])),
            };
        };
        if slave.end < master_min {
            let values: [(&str, &dyn Display); 2] = [("slave", &slave.end), ("master", &master_min)];
            return match self.role {
                Role::Slave => Lengths::Refused(finding::SLAVE_TOO_SHORT.with(&values)),
                _ => Lengths::Nothing,
            };
        }
        Lengths::Compare(master_min.max(slave_min)..slave.end)
    }

    /// Returns the master's extent, then the slave's.
    fn sides<'e>(&self, own: &'e Extent, other: &'e Extent) -> (&'e Extent, &'e Extent) {
        if self.role == Role::Slave { (other, own) } else { (own, other) }
    }

    /// Returns the finding that this slave has more than its master.
    pub fn longer(&self, ahead: &dyn Display) -> Cause {
        finding::SLAVE_LONGER.with(&[("host", &self.partner), ("ahead", ahead)])
    }

    /// Returns the finding that this master's slave has more, and that the master cannot fetch it.
    pub fn behind(&self, ahead: &dyn Display, why: &dyn Display, cure: Option<&dyn Display>) -> Cause {
        finding::MASTER_BEHIND.with_known(&[
            ("host", Some(&self.partner)),
            ("ahead", Some(ahead)),
            ("why", Some(why)),
            ("cure", cure),
            ("instance", Some(&self.instance)),
        ])
    }

    /// Returns the finding that this master's running slave has more than the master.
    pub fn slave_ahead(&self, ahead: Size) -> Cause {
        health::finding::SLAVE_AHEAD.with(&[("ahead", &ahead)])
    }

    /// Returns how much of the missing data was fetched back, in bytes. `left` is the remaining time in seconds, if
    /// known.
    pub fn repairing(&self, done: u64, total: u64, left: Option<u64>) -> Cause {
        finding::TAIL_REPAIR.with_known(&[
            ("host", Some(&self.partner)),
            ("done", Some(&Size(done))),
            ("total", Some(&Size(total))),
            ("seconds", left.as_ref().map(|left| left as &dyn Display)),
        ])
    }

    /// Returns the finding that neither member may follow the other.
    pub fn diverged(
        &self,
        tails: TailState,
        own: &Extent,
        other: &Extent,
        time: impl Fn(Timestamp) -> String,
    ) -> Option<Cause> {
        let TailState::Diverged { at, master: master_at, slave: slave_at } = tails else { return None };
        let (master, slave) = self.sides(own, other);
        let [master_time, slave_time] = [master_at, slave_at].map(|at| (at > Timestamp::default()).then(|| time(at)));
        // The slave had another message there first. A restored clock can hide that, but not the slave's longer log.
        let are_two = master_time.is_some() && slave_time.is_some() && master_at != slave_at;
        let is_reverted = are_two && (slave_at < master_at || slave.end > master.end);
        let finding = if is_reverted { finding::MASTER_REVERTED } else { finding::DIVERGED };
        Some(finding.with_known(&[
            ("host", Some(&self.partner)),
            ("instance", Some(&self.instance)),
            ("offset", Some(&at)),
            ("master", Some(&master.end)),
            ("slave", Some(&slave.end)),
            ("master_time", master_time.as_ref().map(|time| time as &dyn Display)),
            ("slave_time", slave_time.as_ref().map(|time| time as &dyn Display)),
        ]))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn extent(min: Option<u64>, end: u64) -> Extent {
        Extent {
            role: Role::Slave,
            min,
            end,
            file_size: if min.is_some() { 100 } else { 0 },
            running: true,
            serving: true,
            ..Extent::default()
        }
    }

    fn ids(lengths: Lengths) -> String {
        match lengths {
            Lengths::Refused(cause) => cause.id.to_string(),
            other => format!("{other:?}"),
        }
    }

    #[test]
    fn an_empty_master_of_a_full_slave_does_not_start_and_the_rest_is_compared() {
        let (instance, partner) = ("broker-a".parse().unwrap(), "vm2".parse().unwrap());
        let master = Member { instance: &instance, role: Role::Master, partner: &partner };
        let slave = Member { role: Role::Slave, ..master };
        let (none, full) = (extent(None, 0), extent(Some(0), 730));
        assert_eq!(master.lengths(&none, &none), Lengths::Nothing);
        assert_eq!(master.lengths(&full, &none), Lengths::Nothing, "a new slave");
        assert_eq!(ids(master.lengths(&none, &full)), "master-empty");
        assert_eq!(ids(slave.lengths(&full, &none)), "slave-longer");
        assert_eq!(slave.lengths(&none, &full), Lengths::Nothing, "its first start");
        assert_eq!(slave.lengths(&full, &Extent { running: false, ..none }), Lengths::Nothing);
        assert_eq!(master.lengths(&extent(Some(200), 900), &extent(Some(0), 950)), Lengths::Compare(200..950));
        assert_eq!(
            master.lengths(&extent(Some(0), 0), &full),
            Lengths::Compare(0..730),
            "all of its first file is lost"
        );
        let (early, late) = (extent(Some(0), 150), extent(Some(300), 900));
        assert_eq!(ids(slave.lengths(&early, &late)), "replication-gap");
        assert_eq!(master.lengths(&late, &early), Lengths::Nothing);
        let other = Extent { file_size: 200, ..full.clone() };
        assert_eq!(ids(master.lengths(&full, &other)), "other-file-size");
    }

    #[test]
    fn what_was_done_before_a_start_is_shown_for_a_day() {
        let permit = |grounds| Permit { at: Timestamp(1_000), partner: "vm2".parse().unwrap(), grounds };
        let id = |permit: &Permit, now| permit.warning(now).map(|cause| cause.id.to_string());
        let repaired = permit(Grounds::Repaired { from: 70, bytes: 18_637 });
        assert_eq!(id(&repaired, Timestamp(2_000)).as_deref(), Some("tail-repaired"));
        assert_eq!(id(&repaired, Timestamp(1_001) + SHOWN), None);
        let cut = Grounds::Rejoined(SetAside { from: 70, bytes: 9, messages: 1, file: "/f".into() });
        for (grounds, shown) in
            [(Grounds::Alone, "started-alone"), (Grounds::LossAccepted, "loss-accepted"), (cut, "tail-set-aside")]
        {
            let permit = permit(grounds);
            assert_eq!(id(&permit, Timestamp(1_000) + SHOWN).as_deref(), Some(shown));
            assert_eq!(id(&permit, Timestamp(1_001) + SHOWN), None);
        }
        assert_eq!(id(&permit(Grounds::Compared), Timestamp(2_000)), None);
        let text = serde_json::to_string(&repaired).unwrap();
        assert_eq!(serde_json::from_str::<Permit>(&text).unwrap(), repaired);
    }
}
