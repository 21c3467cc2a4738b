//! Tests promises on hosts that boot their own systemd and run real RocketMQ, installed from the package.
//!
//! Needs root. Each run has its own namespaces for network, mounts and processes, which end with it. An argument
//! selects the claims whose name contains it. `--more` and `--soak` select the longer suites, which `make more` and
//! `make soak` run. `KEEP=1` keeps the hosts' disks, and `SOAK=n` and `SEED=n` set the power losses. `--campaign` is `make campaign`.
#![allow(clippy::disallowed_methods, clippy::unwrap_used, clippy::panic)]

mod aged;
mod benchmarks;
mod boundary;
mod campaign;
mod clients;
mod config_sync;
mod custody;
mod elections;
mod healthy;
mod life;
mod longer;
mod moves;
mod outages;
mod patching;
mod rig;
mod setup;
mod storage;
mod truth;
mod two_faults;
mod upgrades;

// A list of claims names each by its file alone.
use self::{
    benchmarks::*, config_sync::*, elections::*, moves::*, outages::*, rig::*, setup::*, storage::*, upgrades::*,
};
use lab::Lab;
use real::runner::{self, Suite, claims};
use std::process::{Command, ExitCode};
use test_support::{model, pki, real};

/// Set only in the process that runs inside the namespaces.
const INSIDE: &str = "HOSTS_RUN";

fn suites() -> Vec<Suite<Lab>> {
    vec![
        Suite {
            name: "two-hosts",
            lab: || Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2"]),
            claims: claims![Lab:
                joining::init_and_join_bring_up_four_brokers_in_sync,
                bring_up::systemd_finds_nothing_wrong_with_the_units_and_their_sandbox,
                bring_up::the_journal_explains_what_the_agent_finds,
                bring_up::a_client_sends_and_receives,
                bring_up::one_archive_tells_how_a_host_is,
                doctor::doctor_names_what_is_wrong_with_files_and_says_when_it_is_right,
                doctor::doctor_names_what_is_wrong_with_a_machine_and_says_when_it_is_right,
                crashes::an_upgrade_of_the_package_disturbs_no_jvm_and_no_send,
                campaign::overlapping_faults_of_one_schedule_break_no_rule,
                operations::a_drained_host_serves_by_one_command_when_the_other_is_lost,
                faults::a_full_disk_is_named_and_clears,
                one_file::with_one_secret_and_a_witness_three_hosts_keep_one_file,
                one_file::the_journal_names_an_order_its_outcome_and_its_reason,
                boundary::boundary_floods_of_connections_keep_no_change_out,
                one_file::a_host_that_loses_its_power_in_the_middle_of_its_apply_catches_up,
                one_file::a_lost_majority_is_left_behind_and_returns,
                refusals::of_two_changes_at_once_one_wins_and_the_other_one_is_told_so,
                refusals::the_secret_may_come_from_systemd_as_a_credential,
                refusals::what_was_recorded_on_the_way_and_is_sent_again_changes_nothing_and_is_counted,
                refusals::a_garbage_cluster_file_is_refused_and_the_brokers_run_on,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        Suite {
            name: "one-host",
            lab: || Lab::new("bookworm", "5.5.0", "single", &["vm1"]),
            claims: claims![Lab:
                bring_up::the_package_and_one_file_bring_up_a_single_broker,
                bring_up::jvms_have_their_own_logs_and_open_their_socket_for_jcmd,
                bring_up::a_drill_kills_the_agent_and_no_send_fails,
                bring_up::systemd_finds_nothing_wrong_with_the_units_and_their_sandbox,
                boundary::boundary_an_instances_folder_is_roots_and_its_account_changes_nothing_in_it,
                boundary::boundary_the_agent_limits_its_own_memory_and_leaves_the_operators_limit,
                boundary::boundary_an_agent_whose_port_a_broker_took_supervises_and_says_so,
                boundary::boundary_an_earlier_agents_folders_are_taken_over_while_the_broker_runs,
                boundary::boundary_names_that_change_hands_all_the_time_harm_nothing_of_roots,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
    ]
}

/// Measurements without assertions, for `make bench`.
fn bench() -> Vec<Suite<Lab>> {
    vec![
        Suite {
            name: "bench",
            lab: || Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2"]),
            claims: claims![Lab:
                bring_up::the_package_and_one_file_bring_up_four_brokers_in_sync,
                bench::restart_beside_units_written_by_hand,
                bench::an_idle_agent,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        Suite {
            name: "in-sync",
            lab: in_sync::lab,
            claims: claims![Lab:
                bring_up::the_package_and_one_file_bring_up_four_brokers_in_sync,
                in_sync::starts_and_kills_beside_units_written_by_hand,
                in_sync::a_rolling_restart_under_load,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        two_faults::bench(),
        healthy::bench(),
        healthy::watching(),
        two_faults::suite!("queue-costs", sizes::lab(), sizes::the_comparison_of_queues),
        two_faults::suite!("sizes", sizes::lab(), sizes::a_small_store_and_a_large_one),
        two_faults::suite!(
            "paces",
            paces::lab(),
            paces::a_scrub_beside_20_mib_a_second,
            paces::a_rewind_of_40_000_offsets
        ),
    ]
}

/// Suites that take too long for `make test`.
fn more() -> Vec<Suite<Lab>> {
    [
        aged::suites,
        aged::of_copies,
        aged::of_timers,
        healthy::suites,
        life::suites,
        patching::suites,
        custody::suites,
        clients::suites,
        truth::suites,
        voters::suites,
        failover::suites,
        incident::suites,
        longer::stories,
        longer::repairs,
        old::suites,
        tutorials::suites,
        clones::suites,
        task_pages::suites,
        scrub::suites,
        unseen::suites,
        two_faults::of_power,
        two_faults::of_members,
        two_faults::of_operations,
    ]
    .iter()
    .flat_map(|of| of())
    .collect()
}

fn main() -> ExitCode {
    if std::env::args().any(|argument| argument == "--guarantees") {
        return campaign::write_guarantees();
    }
    if std::env::var_os(INSIDE).is_none() {
        // The first process of a namespace ignores Ctrl-C. This one does not, and its end also ends that process.
        let status = Command::new("setpriv")
            .args(["--pdeathsig", "KILL", "unshare"])
            .args(["--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"])
            .args(std::env::args_os())
            .env(INSIDE, std::process::id().to_string())
            .status();
        return match status {
            Ok(status) if status.success() => ExitCode::SUCCESS,
            Ok(_) => ExitCode::FAILURE,
            Err(error) => {
                eprintln!("hosts: cannot run setpriv: {error}");
                ExitCode::FAILURE
            }
        };
    }
    lab::plug_in_switch();
    if std::env::args().any(|argument| argument == "--campaign") {
        return campaign::main();
    }
    // Selected by the suite's name or by part of a claim's name. No test has such a name.
    let measured = [
        "bench",
        "in-sync",
        "sends",
        "costs",
        "watching",
        "sizes",
        "queue-costs",
        "paces",
        "starts_and_kills",
        "rolling_restart",
        "restart_beside",
        "idle_agent",
    ];
    let asked = |wanted: &[&str]| std::env::args().any(|argument| wanted.contains(&&*argument));
    runner::run(
        "hosts",
        match () {
            () if asked(&measured) => bench(),
            () if asked(&["consoles"]) => neighbours::consoles(),
            () if asked(&["--soak"]) => two_faults::soak(),
            () if asked(&["--more"]) => more(),
            () => suites(),
        },
    )
}
