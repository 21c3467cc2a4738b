//! Tests that `status`, `explain` and `consumers` say what the official clients then really get.
//!
//! `RELEASE=COMMIT` runs the claims on a released package, and `SEED=n` draws other topics.

pub mod application;
pub mod brokers;
mod busy;
pub mod errors;
pub mod notices;
mod readers;
mod topics;

use crate::{
    aged::with_retention,
    bring_up, joining,
    lab::Lab,
    operations::ok,
    real::runner::{Suite, claims},
    two_faults::suite,
    unseen,
};
use serde_json::Value;

fn lab(version: &'static str) -> Lab {
    let keys = "mappedFileSizeCommitLog = 8388608\nfileReservedTime = 48";
    let alone = if version.starts_with('4') { "[broker]\nalone_on_4x = true\n" } else { "[broker]\n" };
    with_retention(Lab::of_the_readme(version, "2m-2s-sync"))
        .edited(|file| file.replacen("[broker]\n", alone, 1))
        .with_key(keys)
        .of_chosen_release()
}

fn json(lab: &Lab, words: &str) -> Value {
    serde_json::from_str(&ok(lab.host("vm2"), &format!("{words} --json"))).unwrap()
}

pub fn suites() -> Vec<Suite<Lab>> {
    let claims = || {
        claims![Lab:
            joining::init_and_join_bring_up_four_brokers_in_sync,
            readers::no_switchover_leaves_behind_what_a_broadcasting_member_has_not_read,
            brokers::smoke_measures_each_master_under_a_load,
            topics::can_send_and_lag_are_what_the_official_clients_get,
            readers::groups_that_miss_messages_are_named_with_their_members,
            brokers::a_look_from_outside_needs_no_root_and_no_file,
            brokers::refused_sends_are_on_record_after_the_burst,
            brokers::a_value_from_mqadmin_survives_a_restart_of_the_agent,
            brokers::a_silent_agent_is_dated_from_its_end_and_not_from_the_first_look,
            readers::messages_that_were_deleted_unread_are_notified,
            readers::lag_counts_a_hidden_queue_behind_an_empty_one,
            topics::a_restart_names_the_topic_in_use_that_has_no_other_master,
            brokers::only_a_master_that_spins_after_transactions_is_named,
            bring_up::stopping_the_hosts_leaves_no_abort_file,
        ]
    };
    vec![
        Suite { name: "truth", lab: || lab("5.5.0"), claims: claims() },
        Suite { name: "truth-4.9.4", lab: || lab("4.9.4"), claims: claims() },
        suite!(
            "errors",
            lab("5.5.0"),
            errors::explain_names_the_cause_of_the_usual_mistakes,
            errors::explain_leads_from_a_refused_send_to_the_full_disk,
            busy::a_busy_master_blames_the_rate_of_a_flood,
            busy::a_busy_master_blames_its_paused_slave,
            busy::a_busy_master_blames_its_frozen_disk,
            busy::a_busy_master_blames_its_collector,
            topics::a_drain_says_when_a_silent_master_hides_its_topics,
            notices::a_certificate_near_its_end_is_notified,
            topics::an_unattended_roll_out_waits_three_minutes_for_a_topic_on_one_master,
        ),
        suite!(
            "errors-4.9.4",
            lab("4.9.4"),
            unseen::a_tail_on_a_disk_that_fstab_lacks_is_delivered_again,
            errors::explain_names_the_cause_of_the_usual_mistakes,
            errors::explain_leads_from_a_refused_send_to_the_full_disk,
            busy::a_busy_master_blames_the_rate_of_a_flood,
            busy::a_busy_master_blames_its_frozen_disk,
            busy::a_busy_master_blames_its_collector,
        ),
    ]
}
