//! Tests that the agent costs a healthy cluster nothing while an administrator works on it. `RELEASE=COMMIT` runs the
//! claims on a released package.

mod costs;
mod day;
mod deletions;
mod routine;
mod switchovers;

use crate::{
    bring_up, failover, joining,
    lab::Lab,
    real::runner::{Suite, claims},
    two_faults::suite,
};

/// The default levels, and one more.
const LEVELS: &str = "messageDelayLevel = \"1s 5s 10s 30s 1m 2m 3m 4m 5m 6m 7m 8m 9m 10m 20m 30m 1h 2h 1d\"";

/// Returns the README's cluster with the settings of `init`.
fn readme(version: &'static str) -> Lab {
    let lab = Lab::of_the_readme(version, "2m-2s-sync").with_sections("[rollout]\nrestart = \"auto\"\n");
    let lab = match version.starts_with("4.") {
        true => lab.edited(|file| file.replacen("[broker]\n", "[broker]\nalone_on_4x = true\n", 1)),
        false => lab.with_timers(),
    };
    lab.with_key(LEVELS).of_chosen_release()
}

fn with_witness() -> Lab {
    Lab::with_defaults("5.5.0", "controller", &["vm1", "vm2", "vm3"]).with_timers().of_chosen_release()
}

pub fn suites() -> Vec<Suite<Lab>> {
    vec![
        suite!(
            "admin",
            readme("5.5.0"),
            deletions::a_refilled_topic_fails_no_send_and_is_no_loss,
            deletions::a_young_topic_with_batch_queues_fails_no_send,
            switchovers::a_switchover_shows_its_steps_and_keeps_the_last_changes,
            switchovers::deleted_messages_stay_away_if_they_end_the_log,
            switchovers::a_deleted_topic_stays_away_if_the_heir_must_fetch_the_last_message,
            deletions::counts_know_a_19th_delay_level_and_dead_letters,
        ),
        suite!(
            "admin-4.9.4",
            readme("4.9.4"),
            deletions::a_deleted_topic_restarts_nothing,
            deletions::a_group_deleted_without_its_offsets_is_shown_as_deleted,
            switchovers::deleted_messages_stay_away_if_they_end_the_log,
            switchovers::a_deleted_topic_stays_away_if_the_heir_must_fetch_the_last_message,
        ),
        Suite {
            name: "admin-witness",
            lab: with_witness,
            claims: claims![Lab:
                failover::init_sets_up_two_hosts_and_a_witness,
                switchovers::a_topic_that_lived_for_a_moment_stays_away_after_an_election,
                switchovers::an_election_repeats_no_acknowledged_pop_message,
                deletions::a_repair_that_would_fail_sends_waits_for_a_person,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        suite!("month", readme("5.5.0"), routine::ordinary_administration_harms_no_client),
        suite!("month-4.9.4", readme("4.9.4"), routine::ordinary_administration_harms_no_client),
        Suite {
            name: "month-witness",
            lab: with_witness,
            claims: claims![Lab:
                failover::init_sets_up_two_hosts_and_a_witness,
                routine::ordinary_administration_harms_no_client,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
    ]
}

/// A measurement beside the last release, for `make bench`.
pub fn bench() -> Suite<Lab> {
    suite!("costs", readme("5.5.0").of_release("eee5e6c2"), costs::a_switchover_beside_the_last_release)
}

/// The idle cost, for `make bench`.
pub fn watching() -> Suite<Lab> {
    suite!("watching", readme("5.5.0"), costs::watching_beside_stopped_agents)
}
