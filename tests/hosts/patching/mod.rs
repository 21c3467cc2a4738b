//! Tests what happens to hosts every month, with no word to the agent: updates, reboots, and a host that goes silent.
//!
//! `RELEASE=COMMIT` runs the claims on a released package.

mod reboots;
mod slaves;
mod updates;
pub mod witness;

use crate::{
    addresses,
    aged::rewinds,
    bring_up, failover, joining,
    lab::Lab,
    real::runner::{Suite, claims},
    sends,
    two_faults::suite,
    vm::Age,
};

fn readme(version: &'static str) -> Lab {
    Lab::of_the_readme(version, "2m-2s-sync").of_chosen_release()
}

/// Returns the cluster that `init` makes of 4.x.
pub fn of_4x() -> Lab {
    readme("4.9.4").edited(|file| file.replacen("[broker]\n", "[broker]\nalone_on_4x = true\n", 1))
}

/// Returns it on hosts with the units and system calls of CentOS 7.
fn old() -> Lab {
    let mut lab = of_4x();
    lab.vms.iter_mut().for_each(|vm| vm.make_old(Age { systemd: 219, last_call: 313 }));
    lab
}

pub fn suites() -> Vec<Suite<Lab>> {
    vec![
        suite!(
            "reboots",
            readme("5.5.0"),
            reboots::hosts_that_reboot_in_turn_fail_no_send,
            reboots::a_reboot_right_after_the_other_hosts_return_fails_no_send,
            reboots::hosts_that_shut_down_together_wait_for_nobody,
            reboots::a_shutdown_stops_waiting_when_the_other_host_is_lost,
        ),
        suite!(
            "reboots-4.9.4",
            old(),
            reboots::hosts_that_reboot_in_turn_fail_no_send,
            slaves::a_master_goes_on_before_rocketmq_gives_its_silent_slave_up,
            updates::a_broker_finds_a_moved_jdk_after_a_crash_and_after_a_boot,
            rewinds::a_consumer_that_comes_from_the_old_master_after_a_long_partition_skips_nothing,
        ),
        Suite {
            name: "reboots-elected",
            lab: || Lab::with_defaults("5.5.0", "controller", &["vm1", "vm2", "vm3"]).of_chosen_release(),
            claims: claims![Lab:
                failover::init_sets_up_two_hosts_and_a_witness,
                witness::the_last_master_stays_readable_while_both_other_hosts_are_off,
                witness::a_master_with_a_full_disk_hands_over,
                // After its transactions, each master of 5.5.0 keeps a core busy (`broker-spins`).
                reboots::hosts_that_reboot_in_turn_fail_no_send,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        suite!(
            "saturation",
            sends::lab(readme("5.5.0").with_optimised_brokers()),
            sends::saturation_changes_no_state_and_lowers_no_master
        ),
        suite!(
            "updates",
            Lab::of_root("patched", "5.5.0", "2m-2s-sync", &["vm1", "vm2"]).with_roll_outs().of_chosen_release(),
            slaves::a_master_goes_on_before_rocketmq_gives_its_silent_slave_up,
            slaves::pauses_of_two_seconds_lower_nothing,
            slaves::a_master_does_not_wait_for_a_slave_that_was_stopped,
            slaves::client_options_spare_sends_when_a_host_is_lost,
            updates::needrestart_restarts_no_instance_after_an_update_of_libc,
            updates::a_broker_finds_a_moved_jdk_after_a_crash_and_after_a_boot,
            updates::a_replaced_libc_is_named_and_restarts_instances_only_with_the_key,
            addresses::both_hosts_boot_with_new_addresses_and_keep_their_messages,
            addresses::a_host_that_has_lost_its_address_moves_by_the_advised_command,
        ),
    ]
}
