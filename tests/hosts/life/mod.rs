//! Ordinary events in the life of a VM: a wrong clock, other disks, a new system, a reverted snapshot.

mod clocks;
mod mishaps;
mod systems;

use crate::{
    bring_up,
    campaign::equip,
    joining,
    lab::Lab,
    real::runner::{Suite, claims},
    timers,
    two_faults::suite,
    vm::Vm,
};

/// Returns the README's cluster, after a change to one of its hosts.
fn readme(host: &str, change: fn(&mut Vm)) -> Lab {
    let mut lab = Lab::of_the_readme("5.5.0", "2m-2s-sync").of_chosen_release();
    change(lab.vm(host));
    lab
}

pub fn suites() -> Vec<Suite<Lab>> {
    vec![
        suite!(
            "wrong-clock",
            readme("vm1", |vm| equip(vm)).with_timers(),
            clocks::timers_arrive_after_a_master_has_started_eight_hours_ahead,
            clocks::a_slow_clock_loses_no_timer_and_repeats_none,
        ),
        suite!(
            "new-system",
            readme("vm2", Vm::attach_spare),
            systems::a_host_gets_a_larger_disk_and_a_new_system_under_load
        ),
        suite!(
            "reverted",
            readme("vm1", |vm| vm.own_root_disk()),
            systems::a_full_root_stops_neither_the_agent_nor_a_repair,
            systems::the_advice_after_a_reverted_snapshot_keeps_both_sides,
        ),
        Suite {
            name: "mishaps",
            lab: || {
                let lab = Lab::new("bookworm", "5.5.0", "single", &["vm1"]).with_timers().of_chosen_release();
                equip(&lab.vms[0]);
                lab
            },
            claims: claims![Lab:
                bring_up::the_package_and_one_file_bring_up_a_single_broker,
                timers::timer_messages_are_delivered_although_their_records_are_lost,
                clocks::a_start_waits_for_a_silent_time_server_and_goes_on,
                clocks::a_person_confirms_the_clock_of_a_single_host,
                mishaps::noexec_is_named_before_and_after_it_stops_a_broker,
                mishaps::a_linked_commit_log_is_named_with_the_key_to_use,
                mishaps::apply_refuses_to_move_the_store_of_a_running_broker,
                mishaps::the_package_says_what_a_downgrade_and_a_removal_cost,
                mishaps::the_sample_file_after_a_purge_is_no_edit,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
    ]
}
