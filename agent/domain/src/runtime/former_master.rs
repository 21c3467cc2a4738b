//! Decides how long a master refuses consumers after another member was elected.
//!
//! A slave answers POP requests, but stores neither their checkpoints nor their acknowledgements (`PopMessageProcessor`,
//! 5.5.0). A consumer with the old route would get new messages from it, and then again from the new master.

use crate::health::quiescence::ROUTES_AGE;
use std::time::Duration;

#[derive(Debug, Clone, Copy, Default)]
pub(super) struct FormerMaster {
    is_master: bool,
    replaced_at: Option<Duration>,
}

impl FormerMaster {
    /// `is_elected` is the controllers' word, if they have one.
    pub fn observe(&mut self, now: Duration, is_elected: Option<bool>) {
        let Some(is_master) = is_elected.filter(|it| *it != self.is_master) else { return };
        *self = Self { is_master, replaced_at: (!is_master).then_some(now) };
    }

    pub fn has_old_routes(self, now: Duration) -> bool {
        self.replaced_at.is_some_and(|at| now < at + ROUTES_AGE)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use crate::{
        health::{
            facts::SyncState,
            fence,
            member::tests::{address, healthy, instance},
            permission::FenceNote,
            turn::Hold,
        },
        rocketmq::online::PERMISSION,
        runtime::{Action, Facts, Memory, plan},
        vocabulary::Fact,
    };
    use std::{collections::BTreeMap, time::Duration};

    /// The first of three members.
    #[derive(Default)]
    struct Member {
        memory: Memory,
        note: Option<FenceNote>,
        permission: String,
        hold: Option<Hold>,
        has_pop: bool,
        has_other_queues: Option<bool>,
    }

    impl Member {
        fn master(permission: &str, has_pop: bool) -> Self {
            let mut member =
                Self { permission: permission.to_owned(), has_pop, has_other_queues: Some(false), ..Self::default() };
            assert_eq!(member.round(0, Some(1)), permission);
            member
        }

        /// Returns its permission after a round in which the controllers name this master.
        fn round(&mut self, second: u64, master: Option<u8>) -> &str {
            let instance = &instance("controller");
            let mut broker = healthy("controller", 1);
            broker.members.as_mut().unwrap().sync =
                Some(Fact::Known(SyncState { master: master.map(address), ..SyncState::default() }));
            let (config, note) = (&[(PERMISSION.to_owned(), self.permission.clone())].into(), self.note.clone());
            let facts = Facts {
                now: Duration::from_secs(second),
                instance,
                expected: instance.broker.as_ref().unwrap(),
                pid: 7,
                broker: &broker,
                config,
                fences: fence::Facts { hold: self.hold, ..fence::Facts::default() },
                note: note.as_ref(),
                has_forked: false,
                hosts: &BTreeMap::new(),
                is_in_minority: false,
                is_unheard: false,
                acknowledging: None,
                has_pop: self.has_pop,
                has_other_queues: self.has_other_queues,
            };
            self.memory.observe(&facts);
            for action in plan(&facts, &self.memory, config) {
                match action {
                    Action::NoteFence(note) => self.note = Some(note),
                    Action::ReleaseFence => self.note = None,
                    Action::SetFence { permission: Some(permission), .. } => self.permission = permission,
                    _ => {}
                }
            }
            &self.permission
        }
    }

    #[test]
    fn a_drained_master_refuses_consumers_after_its_election_until_routes_are_new() {
        let mut member = Member { hold: Some(Hold::Throughout), ..Member::master("6", true) };
        assert_eq!(member.round(5, Some(1)), "4");
        assert_eq!(member.round(40, Some(2)), "1");
        member.hold = None;
        assert_eq!(member.round(45, Some(2)), "3");
        assert_eq!(member.round(74, None), "3");
        assert_eq!(member.round(75, None), "6");
        assert_eq!(member.round(80, Some(2)), "6");
        assert_eq!(member.note, None);
    }

    #[test]
    fn a_second_election_or_a_new_agent_lets_consumers_back_at_once() {
        let [mut elected, mut forgotten] = [(); 2].map(|()| Member::master("6", true));
        assert_eq!([elected.round(5, Some(2)), forgotten.round(5, Some(2))], ["3"; 2]);
        forgotten.memory = Memory::default();
        assert_eq!([elected.round(6, Some(1)), forgotten.round(6, Some(2))], ["6"; 2]);
    }

    #[test]
    fn without_pop_consumers_a_former_master_keeps_its_permission() {
        assert_eq!(Member::master("6", false).round(5, Some(2)), "6");
    }

    #[test]
    fn a_slave_refuses_consumers_until_its_queues_are_known_to_agree_or_it_is_elected() {
        let mut member = Member::master("6", false);
        let rounds = [(None, 2), (Some(true), 2), (None, 2), (Some(false), 2), (Some(true), 2), (Some(true), 1)];
        let seen = rounds.map(|(has_other_queues, master)| {
            member.has_other_queues = has_other_queues;
            member.round(5, Some(master)).to_owned()
        });
        assert_eq!(seen, ["6", "3", "3", "6", "3", "6"]);
    }

    #[test]
    fn a_permission_that_a_person_has_set_is_not_widened() {
        for (own, meanwhile) in [("4", "1"), ("2", "2"), ("3", "3"), ("1", "1")] {
            let mut member = Member::master(own, true);
            let seen = [5, 6, 40, 41, 42].map(|second| member.round(second, Some(2)).to_owned());
            assert_eq!(seen, [meanwhile, meanwhile, own, own, own]);
        }
    }
}
