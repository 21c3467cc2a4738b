//! Tests clusters with a past: retention has run, disks are full, and somebody has used `mqadmin`.
//!
//! Log files have 8 MiB and retention runs in every hour, so a file that is dated back goes within a minute.
//! `RELEASE=COMMIT` runs the claims on a released package.

mod copies;
pub mod due;
mod oddities;
pub mod past;
pub mod queues;
mod returns;
pub mod rewinds;
mod tables;

use crate::{
    bring_up, failover, joining,
    lab::Lab,
    real::runner::{Suite, claims},
    two_faults::suite,
};

/// Lets retention run in every hour.
pub fn with_retention(lab: Lab) -> Lab {
    let hours: Vec<String> = (0..24).map(|hour| format!("{hour:02}")).collect();
    lab.with_key(&format!("deleteWhen = \"{}\"", hours.join(";")))
}

fn aged(lab: Lab) -> Lab {
    with_retention(lab).with_key("mappedFileSizeCommitLog = 8388608").of_chosen_release()
}

fn with_short_window(lab: Lab) -> Lab {
    lab.with_timers().with_key(&format!("timerRollWindowSlot = {}", due::WINDOW))
}

fn readme(version: &'static str) -> Lab {
    aged(Lab::of_the_readme(version, "2m-2s-sync"))
}

/// The suites about what falls due.
pub fn of_timers() -> Vec<Suite<Lab>> {
    vec![
        suite!(
            "due-long",
            with_short_window(readme("5.5.0")).with_disks(2),
            due::what_falls_due_on_a_full_disk_arrives_when_it_has_room,
            due::long_timers_survive_two_switchovers,
        ),
        suite!(
            "due-42e761c6",
            with_short_window(readme("5.5.0").of_release("42e761c6")),
            due::long_timers_of_an_earlier_agent_wait_for_their_topic_through_a_change_of_master
        ),
        suite!(
            "due-eee5e6c2",
            with_short_window(readme("5.5.0").of_release("eee5e6c2")),
            due::long_timers_of_an_earlier_agent_wait_for_their_topic_through_a_change_of_master
        ),
        Suite {
            name: "due-elected",
            lab: || with_short_window(aged(Lab::with_defaults("5.5.0", "controller", &["vm1", "vm2", "vm3"]))),
            claims: claims![Lab:
                failover::init_sets_up_two_hosts_and_a_witness,
                due::long_timers_survive_two_switchovers,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
    ]
}

pub fn suites() -> Vec<Suite<Lab>> {
    vec![
        suite!(
            "aged",
            readme("5.5.0").with_timers(),
            tables::a_power_loss_hides_no_new_topic_or_queue_and_brings_back_no_removed_one,
            queues::a_switchover_keeps_the_messages_of_a_topic_that_was_made_again,
            queues::a_quiet_queue_keeps_its_end_in_a_resync_and_two_switchovers,
            queues::no_switchover_leaves_unread_messages_behind,
        ),
        suite!(
            "aged-4.9.4",
            readme("4.9.4"),
            tables::a_power_loss_hides_no_new_topic_or_queue_and_brings_back_no_removed_one,
            queues::a_quiet_queue_keeps_its_end_in_a_resync_and_two_switchovers,
            queues::no_switchover_leaves_unread_messages_behind,
        ),
        Suite {
            name: "aged-elected",
            lab: || aged(Lab::with_defaults("5.5.0", "controller", &["vm1", "vm2", "vm3"])),
            claims: claims![Lab:
                failover::init_sets_up_two_hosts_and_a_witness,
                tables::a_resynced_member_starts_with_its_masters_topics_and_offsets,
                tables::an_emptied_member_starts_with_its_masters_topics_and_offsets,
                queues::a_former_master_forgets_a_reset_that_no_consumer_has_fetched,
                queues::a_switchover_keeps_the_messages_of_a_topic_that_was_made_again,
                queues::a_quiet_queue_keeps_its_end_in_a_resync_and_two_switchovers,
                queues::no_switchover_leaves_unread_messages_behind,
                queues::a_host_cannot_be_spared_while_an_election_would_skip_messages,
                queues::a_master_whose_heir_becomes_unfit_serves_again_after_one_drain,
                tables::an_election_hides_no_new_queue,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        suite!(
            "aged-42e761c6",
            readme("5.5.0").of_release("42e761c6"),
            queues::messages_that_an_earlier_switchover_hid_arrive_after_the_upgrade,
            queues::a_deleted_topic_leaves_the_slave_without_a_restart,
            queues::a_topic_that_outgrew_its_old_end_heals_under_load,
        ),
    ]
}

/// The suites about new copies, and about members that return late.
pub fn of_copies() -> Vec<Suite<Lab>> {
    vec![
        suite!(
            "full",
            readme("5.5.0").with_disks(2),
            copies::a_resync_on_a_disk_at_75_percent_deletes_no_message,
            copies::no_archive_and_no_smoke_test_fills_a_disk_to_85_percent,
            copies::a_long_copy_stops_no_master,
            copies::a_slave_that_was_stopped_past_the_retention_heals_by_itself,
            returns::a_master_from_a_copy_older_than_the_retention_advises_a_promotion,
        ),
        suite!(
            "old-queue",
            readme("5.5.0"),
            queues::a_consumer_that_read_the_slaves_old_queue_skips_nothing_on_the_master,
            queues::a_consumer_skips_nothing_between_the_stops_of_a_master_and_its_differing_heir,
            queues::a_deleted_topic_leaves_the_slave_without_a_restart,
        ),
        suite!(
            "oddities",
            readme("5.5.0").with_timers().with_disks(16),
            oddities::a_resync_copies_a_first_message_of_two_mebibytes,
            oddities::a_placeholder_shifts_no_queue_of_a_new_copy,
            oddities::a_lost_branch_arrives_although_its_fork_has_expired,
            oddities::a_slave_counts_again_under_full_load,
        ),
        suite!(
            "returns",
            readme("5.5.0"),
            returns::an_emptied_slave_is_stale_while_its_master_is_lost,
            returns::so_is_a_slave_whose_store_is_an_older_copy,
            returns::what_an_old_master_acknowledges_behind_the_retention_is_delivered_again,
        ),
        suite!(
            "late-agent",
            readme("5.5.0"),
            rewinds::an_agent_that_starts_late_replays_nothing_unasked,
            rewinds::a_consumer_that_comes_from_the_old_master_after_a_long_partition_skips_nothing,
            rewinds::a_host_that_was_left_out_of_the_vote_is_told_how_to_vote_again,
            rewinds::a_replaced_host_that_went_on_serving_names_the_command_for_skipped_messages
        ),
    ]
}
