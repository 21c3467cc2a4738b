//! The `brokerPermission` of a fenced master. The agent restores only a permission that it took itself.

use serde::{Deserialize, Serialize};

/// Read and write (`BrokerConfig.brokerPermission`, 4.7.0-5.5.0). A cluster file cannot set another value.
const ALL: &str = "6";
pub const READ_ONLY: &str = "4";
/// Each of the two, and what it is without reads. `PERM_INHERIT` means nothing for a broker, and marks the agent's value.
const UNREADABLE: [(&str, &str); 2] = [(ALL, "3"), (READ_ONLY, "1")];

/// The note that the agent fences a master. It is on disk before a process or a broker.conf has the fence.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FenceNote {
    /// A process, and the permission that a person had given it before the fence.
    by_hand: Option<(u32, String)>,
}

impl FenceNote {
    /// Returns the note for fencing a process that runs with the permission `has`.
    pub fn of(before: Option<&Self>, pid: u32, has: &str) -> Self {
        match (before, has) {
            (_, ALL) => Self::default(),
            (Some(before), READ_ONLY) => before.clone(),
            _ => Self { by_hand: Some((pid, has.to_owned())) },
        }
    }

    /// Returns the permission that a process has without the fence.
    fn unfenced(&self, pid: u32) -> &str {
        self.by_hand.as_ref().filter(|(then, _)| *then == pid).map_or(ALL, |(_, had)| had)
    }
}

/// Returns whether clients find a master with this permission writable (`PermName.PERM_WRITE`).
pub fn writes(permission: &str) -> bool {
    permission.parse::<u8>().is_ok_and(|bits| bits & 2 != 0)
}

/// Returns the permission that a process should have. Without a note the agent changes nothing.
pub fn wanted<'p>(is_fenced: bool, note: Option<&'p FenceNote>, pid: u32, has: &'p str) -> &'p str {
    match note {
        Some(_) if is_fenced && writes(has) => READ_ONLY,
        Some(note) if !is_fenced && has == READ_ONLY => note.unfenced(pid),
        _ => has,
    }
}

/// Returns the permission with which a broker refuses consumers. An unusual one stays.
pub fn without_reads(permission: &str) -> &str {
    UNREADABLE.iter().find(|it| it.0 == permission).map_or(permission, |it| it.1)
}

/// Undoes [`without_reads`], unless a person has set the permission.
pub fn with_reads<'p>(note: Option<&FenceNote>, pid: u32, has: &'p str) -> &'p str {
    let is_of_agent = note.is_some_and(|note| note.unfenced(pid) != has);
    UNREADABLE.iter().find(|it| is_of_agent && it.1 == has).map_or(has, |it| it.0)
}
