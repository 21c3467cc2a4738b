//! Tests promises with real RocketMQ: real agents run real JVMs, and the official Java client of each release uses
//! them.
//!
//! An argument selects the claims whose name contains it. `--more` selects the suites that `make test` skips,
//! and `--only=SUITE` only this one. `KEEP=1` keeps the folders.
#![allow(clippy::disallowed_methods, clippy::unwrap_used, clippy::panic)]

mod acl;
mod address_server;
mod adoption;
mod bad_change;
mod by_hand;
mod claims;
mod consumers;
mod demo;
mod elections;
mod face;
mod growth;
mod hangs;
mod lab;
mod losses;
mod more;
mod namesrvs;
mod notices;
mod offsets;
mod online;
mod outside;
mod pairs;
mod proxies;
mod remnants;
mod repository;
mod resend;
mod rights;
mod rollout;
mod several_slaves;
mod starts;
mod stories;
mod timers;
mod tls;
mod topics;
mod traps;
mod upgrades;
mod wiped;

use lab::Lab;
use real::runner::{self, Claim, Cluster, Suite, claims};
use std::process::ExitCode;
use test_support::real;

/// Claims for both release lines. `make test` checks only [`older`] on the older line.
fn everywhere() -> Vec<Claim<Lab>> {
    claims![Lab:
        claims::one_file_brings_up_two_namesrvs_and_four_brokers_in_sync,
        claims::after_convergence_nothing_is_planned_and_nothing_is_written,
        claims::the_java_client_sends_1000_messages_and_receives_them_all,
        claims::smoke_sends_through_every_master,
        claims::a_master_killed_under_load_comes_back_and_nothing_acknowledged_is_lost,
        claims::an_agent_killed_and_started_again_disturbs_no_jvm,
        traps::without_its_slave_a_sync_master_does_not_say_send_ok,
        traps::with_its_master_down_a_slave_is_read_from,
        offsets::what_was_consumed_from_the_slave_is_not_consumed_again_when_the_master_is_back,
        traps::a_second_agent_on_a_live_store_starts_nothing,
        traps::a_host_may_be_removed_only_while_the_others_are_known_to_be_whole,
        traps::a_rendered_file_that_is_changed_by_hand_is_put_right,
        traps::a_key_changed_online_is_named,
        online::a_changed_key_is_taken_by_brokers_that_run_on,
        traps::two_claimants_of_one_name_and_id_are_named,
        traps::a_new_empty_slave_says_that_it_has_no_history,
        claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
    ]
}

/// Claims that are most likely to differ in the older line: start, send, replication and reads.
fn older() -> Vec<Claim<Lab>> {
    claims![Lab:
        claims::one_file_brings_up_two_namesrvs_and_four_brokers_in_sync,
        claims::the_java_client_sends_1000_messages_and_receives_them_all,
        traps::without_its_slave_a_sync_master_does_not_say_send_ok,
        online::a_changed_key_is_taken_by_brokers_that_run_on,
        claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
    ]
}

/// Claims that `make test` checks on the newest release.
fn newest() -> Vec<Claim<Lab>> {
    claims![Lab:
        claims::one_file_brings_up_two_namesrvs_and_four_brokers_in_sync,
        claims::the_java_client_sends_1000_messages_and_receives_them_all,
        claims::smoke_sends_through_every_master,
        claims::a_master_killed_under_load_comes_back_and_nothing_acknowledged_is_lost,
        claims::an_agent_killed_and_started_again_disturbs_no_jvm,
        traps::without_its_slave_a_sync_master_does_not_say_send_ok,
        traps::a_second_agent_on_a_live_store_starts_nothing,
        traps::a_rendered_file_that_is_changed_by_hand_is_put_right,
        online::a_changed_key_is_taken_by_brokers_that_run_on,
        topics::topics_of_the_file_are_on_every_master_and_get_more_queues,
        rollout::a_change_of_one_group_restarts_slave_then_master_and_fails_no_send,
        claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
    ]
}

/// All claims for the newest release, and those that do not depend on the release.
fn all_of_newest() -> Vec<Claim<Lab>> {
    let mut claims = everywhere();
    // These need a cluster without other topics.
    claims.splice(
        2..2,
        claims![Lab:
            topics::a_master_that_lacks_topics_is_named_and_copy_topics_adds_them,
            claims::a_drill_kills_a_master_and_finds_every_message_again,
            topics::topics_that_a_master_loses_at_once_are_named_and_made_again,
        ],
    );
    // These must run before the claim in which a slave loses its history.
    let before = claims.len() - 2;
    claims.splice(
        before..before,
        claims![Lab:
            outside::haproxy_routes_away_from_a_name_server_that_is_not_ready_and_back,
            traps::each_host_says_what_the_other_reaches_of_it_and_what_time_it_is_there,
            outside::the_exit_status_of_status_says_whether_clients_can_work,
        ],
    );
    claims
}

/// Inserts this claim before the last two, which destroy a slave's history and stop the cluster.
fn with_a_stranger(mut claims: Vec<Claim<Lab>>) -> Vec<Claim<Lab>> {
    let before = claims.len() - 2;
    let stranger = claims![Lab: traps::a_store_that_a_stranger_uses_is_left_alone_and_the_stranger_named];
    claims.splice(before..before, stranger);
    claims
}

/// The claims of [`elected`] that depend on the release.
fn elections() -> Vec<Claim<Lab>> {
    claims![Lab:
        elections::one_file_brings_up_a_group_that_elects_its_master,
        elections::losing_the_masters_host_elects_another_and_loses_no_message,
        claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
    ]
}

fn elected() -> Vec<Claim<Lab>> {
    claims![Lab:
        elections::one_file_brings_up_a_group_that_elects_its_master,
        elections::losing_the_masters_host_elects_another_and_loses_no_message,
        elections::a_topic_that_the_elected_master_never_copied_can_be_read,
        elections::it_can_be_read_too_if_all_members_crash_and_the_master_stays_away,
        elections::a_changed_file_is_rolled_out_with_the_elected_master_last,
        elections::a_store_is_not_taken_to_another_mode,
    ]
}

/// Inserts this claim after the first. It needs controllers.
fn with_a_stray_slave(mut claims: Vec<Claim<Lab>>) -> Vec<Claim<Lab>> {
    claims.splice(1..1, claims![Lab: elections::a_slave_that_follows_another_slave_gets_in_sync_again]);
    claims
}

/// Inserts this claim after the first. It gives the brokers the heap that the later ones need.
fn with_stalled_delays(mut claims: Vec<Claim<Lab>>) -> Vec<Claim<Lab>> {
    claims.splice(1..1, claims![Lab: timers::a_delay_level_without_heap_is_reported_and_runs_with_more]);
    claims
}

fn tls_only() -> Vec<Claim<Lab>> {
    claims![Lab:
        tls::nobody_is_taken_in_plain_text_and_all_come_up_in_sync,
        tls::a_client_that_speaks_tls_sends_and_receives_and_one_that_does_not_is_shut_out,
        tls::doctor_names_what_is_wrong_with_certificate_and_key_and_is_content_again,
        tls::a_new_certificate_and_its_key_are_taken_by_all_while_they_run,
        tls::a_renewal_with_the_same_key_is_named_until_it_is_served,
        claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
    ]
}

fn resending() -> Vec<Claim<Lab>> {
    claims![Lab:
        claims::it_starts_and_registers,
        resend::set_aside_messages_are_delivered_again_although_the_sender_is_killed,
        resend::the_agent_sends_a_marked_file_by_itself,
        remnants::a_queue_whose_first_message_was_lost_delivers_the_next_ones,
        remnants::the_entries_of_lost_messages_do_not_return_at_a_later_start,
        remnants::a_consumer_of_a_tag_gets_the_message_whose_entry_was_half_written,
        claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
    ]
}

/// Small commit log files, so that a few megabytes fill several of them.
const SMALL_FILES: &str = "[broker.config]\nmappedFileSizeCommitLog = 1048576\n";
/// Brokers additionally read their list of NameServers every 2 s instead of every two minutes.
const QUICK_LISTS: &str = "[broker.config]\nmappedFileSizeCommitLog = 1048576\nupdateNameServerAddrPeriod = 2000\n";

/// Masters additionally acknowledge nothing alone, so that a claim may stop a slave for any time.
const STRICT: &str = "sync = \"strict\"\n[broker.config]\nmappedFileSizeCommitLog = 1048576\n";

fn suites() -> Vec<Suite<Lab>> {
    vec![
        Suite { name: "5.5.0", lab: || Lab::new(0, "5.5.0", "2m-2s-sync", 2, STRICT), claims: newest() },
        Suite { name: "4.9.4", lab: || Lab::new(1, "4.9.4", "2m-2s-sync", 2, SMALL_FILES), claims: older() },
        Suite {
            name: "demo",
            lab: || Lab::new(3, "5.5.0", "single", 1, ""),
            claims: claims![Lab:demo::the_demo_runs_and_ctrl_c_ends_it_cleanly],
        },
        // It has the most JVMs. The booted hosts of `make test` have ended by now, and leave it both cores.
        Suite {
            name: "controller",
            lab: || Lab::new(7, "5.5.0", "controller", 3, elections::EMBEDDED),
            claims: elections(),
        },
    ]
}

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let are_named = arguments.iter().any(|argument| !argument.starts_with('-'));
    let more = || more::more().into_iter().chain(consumers::suites());
    let suites = match arguments.iter().any(|argument| argument == "--more") {
        true => more().collect(),
        false if are_named => suites().into_iter().chain(more()).collect(),
        false => suites(),
    };
    runner::run("cluster", suites)
}

impl Cluster for Lab {
    fn show_logs(&self) {
        for agent in &self.agents {
            let text = std::fs::read_to_string(agent.config.with_file_name("agent.log")).unwrap_or_default();
            let lines: Vec<&str> = text.lines().collect();
            println!("--- last lines of the agent of {}", agent.host);
            println!("{}", lines[lines.len().saturating_sub(30)..].join("\n"));
        }
    }

    fn until_whole(&mut self) {
        self.until_ready();
    }
}
