//! The suites in which a second event meets a first one. They run the README's cluster, and their claims share it. A claim
//! that moves a master or a host is the last of its suite.

use super::{truth::brokers, *};

/// Returns a suite that makes a cluster with `init` and `join`, checks these claims, and shuts the hosts down.
macro_rules! suite {
    ($name:literal, $lab:expr, $($module:ident :: $claim:ident),* $(,)?) => {
        Suite {
            name: $name,
            lab: || $lab,
            claims: claims![Lab:
                joining::init_and_join_bring_up_four_brokers_in_sync,
                $($module::$claim,)*
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        }
    };
}
pub(crate) use suite;

fn readme() -> Lab {
    Lab::of_the_readme("5.5.0", "2m-2s-sync")
}

/// The suites about masters that have lost their power.
pub fn of_power() -> Vec<Suite<Lab>> {
    vec![
        suite!(
            "alone",
            readme(),
            stores::what_a_killed_broker_left_in_the_page_cache_survives_a_later_power_loss,
            alone::a_master_that_acknowledges_alone_loses_nothing_with_its_power,
            one_master::what_an_old_master_acknowledged_in_a_partition_is_delivered_again,
        ),
        suite!(
            "panics",
            readme().of_debug_package(),
            tasks::a_panic_in_each_task_leaves_fencing_alive,
            tasks::an_unreadable_rewind_fences_its_master_until_a_person_dismisses_it,
            tasks::the_support_archive_has_a_success_of_every_task,
        ),
        suite!(
            "ahead-4.9.4",
            // A sync master of 4.x acknowledges nothing that only it has.
            Lab::of_the_readme("4.9.4", "2m-2s-async"),
            alone::a_consumer_that_read_a_lost_tail_skips_no_new_message,
        ),
        suite!(
            "ahead-async",
            Lab::of_the_readme("5.5.0", "2m-2s-async"),
            alone::a_consumer_that_read_a_lost_tail_skips_no_new_message,
            alone::a_slave_that_is_promoted_before_the_rewind_moves_the_consumer_back,
        ),
        suite!(
            "fork",
            readme(),
            silence::a_tail_that_only_the_slave_kept_is_delivered_again_without_a_command,
            silence::a_master_with_an_open_branch_sets_consumers_back_after_a_clean_boot,
            silence::a_promotion_that_gives_up_no_host_delivers_the_old_masters_branch_again,
        ),
        suite!(
            "outranked",
            readme(),
            silence::first_messages_that_only_the_slave_kept_are_delivered_again_without_a_command,
            silence::a_master_that_knows_it_lacks_messages_still_waits_after_a_reboot,
            silence::a_promotion_outranks_the_branch_of_a_master_that_returns_at_once,
        ),
        suite!("strict", readme().strict(), silence::a_strict_master_waits_for_the_tail_that_only_its_slave_kept),
        suite!(
            "silent-agent",
            readme(),
            silence::a_master_takes_its_tail_from_a_slave_whose_agent_is_stopped,
            one_master::a_master_whose_agent_is_stopped_is_not_replaced_by_a_promotion,
            one_master::a_clone_of_a_host_starts_no_broker,
            one_master::an_old_master_does_not_start_while_only_the_other_agent_is_stopped,
        ),
        suite!(
            "boots",
            readme(),
            silence::a_slave_that_has_lost_its_power_is_stale_while_it_waits_for_the_other_host,
            silence::a_start_goes_on_although_its_admission_has_ended_without_a_permit,
            silence::a_killed_wait_for_the_permit_starts_no_broker,
            planned::a_typo_in_the_agents_settings_keeps_no_broker_down_after_a_reboot,
            stores::a_store_that_is_emptied_after_its_permit_does_not_start_as_master,
        ),
    ]
}

/// The suites about stores, promotions and planned changes.
pub fn of_members() -> Vec<Suite<Lab>> {
    vec![
        suite!("emptied", readme(), stores::an_emptied_store_does_not_start_as_master_while_the_slave_is_off),
        suite!(
            "emptied-asking",
            readme(),
            stores::a_store_that_is_emptied_while_the_slave_is_asked_does_not_start_as_master
        ),
        suite!(
            "emptied-starting",
            readme().of_chosen_release(),
            stores::a_master_whose_store_is_emptied_under_its_starting_jvm_is_ended
        ),
        suite!(
            "restored",
            readme(),
            stores::a_store_from_an_older_copy_does_not_start_as_master_while_the_slave_is_off
        ),
        suite!(
            "diverged",
            readme(),
            stores::logs_that_cannot_be_compared_for_minutes_are_a_warning,
            stores::diverged_survives_restarts_of_both_agents_and_a_longer_log,
            operations::a_resync_outlives_its_command_and_the_loss_of_the_masters_host,
            operations::a_resynced_slave_starts_with_the_consumer_offsets_of_its_master,
            operations::explain_leads_a_host_without_store_and_vote_back,
            operations::explain_leads_back_from_an_emptied_master_that_was_once_promoted,
        ),
        suite!(
            "rocksdb",
            readme().with_key(stores::ROCKSDB),
            stores::a_rocksdb_broker_without_messages_restarts,
            stores::a_promotion_with_rocksdb_keeps_the_consumer_offsets,
        ),
        suite!(
            "cut-off",
            readme(),
            one_file::with_one_secret_and_a_witness_three_hosts_keep_one_file,
            one_master::a_master_that_acknowledged_alone_stops_when_it_is_cut_off,
        ),
        suite!(
            "planned",
            readme().with_timers(),
            planned::a_switchover_and_a_rebalance_fail_only_ordered_sends,
            alone::a_consumer_that_read_what_only_the_master_had_misses_nothing,
            operations::the_replacement_of_a_running_host_outlives_its_command_and_both_agents
        ),
        suite!(
            "from-de5c657e",
            Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2"]).of_release("de5c657e"),
            released::a_cluster_of_de5c657e_is_upgraded_under_load_and_no_broker_restarts,
        ),
        suite!(
            "from-42e761c6",
            readme().of_release("42e761c6"),
            released::an_upgrade_under_load_restarts_no_broker_and_fails_no_send
        ),
        suite!(
            "from-eee5e6c2",
            readme().of_release("eee5e6c2"),
            released::an_upgrade_under_load_restarts_no_broker_and_fails_no_send
        ),
    ]
}

/// The suites about operations that lose their command or a host.
pub fn of_operations() -> Vec<Suite<Lab>> {
    vec![
        suite!(
            "switchover",
            readme(),
            operations::a_switchover_outlives_its_command_and_both_agents,
            operations::an_aborted_switchover_gives_the_master_its_writers_back,
            operations::a_rebalance_waits_for_a_lost_host_while_its_master_takes_sends,
        ),
        Suite {
            name: "undrain",
            lab: readme,
            claims: claims![Lab:
                joining::init_and_join_bring_up_four_brokers_in_sync,
                operations::clients_send_again_after_the_undrain_beside_a_lost_host,
                operations::an_undrain_ends_without_its_command_when_the_host_is_in_sync,
                operations::an_added_group_gets_its_topics_although_a_host_is_lost_meanwhile,
                operations::a_removal_waits_for_consumers_and_can_be_taken_back,
                operations::a_group_whose_brokers_are_stopping_gets_its_senders_back_when_it_is_ready,
                operations::a_removal_outlives_its_command_other_commits_and_a_lost_host,
                given_up::limits_of_the_brokers_hold_at_once_and_restart_nothing,
                power::a_lost_host_costs_the_clients_of_sync_masters_some_seconds,
                given_up::a_master_whose_store_was_deleted_does_not_start_on_an_empty_one,
                given_up::a_cluster_that_is_given_up_leaves_only_its_stores,
            ],
        },
        suite!(
            "conversion",
            readme().with_key("mappedFileSizeCommitLog = 1048576").with_access_control(),
            conversion::a_cluster_gets_controllers_under_load,
            conversion::a_short_pause_and_a_restart_of_the_agent_cause_no_election,
            conversion::the_groups_of_a_host_without_power_take_sends_again_by_themselves,
            conversion::the_cluster_goes_back_with_its_present_masters,
            conversion::the_cluster_gets_controllers_a_second_time,
        ),
        suite!(
            "hand-over-lost",
            readme(),
            operations::the_replacement_of_a_running_host_survives_the_loss_of_that_host
        ),
        suite!("heir", readme(), operations::a_promoted_slave_stops_waiting_for_an_old_master_whose_host_is_replaced),
        suite!(
            "downgrade",
            Lab::of_the_readme("5.5.1", "2m-2s-sync"),
            downgrades::a_crash_takes_no_broker_with_timer_messages_back_to_4_x,
        ),
        suite!(
            "upgrade",
            readme(),
            operations::an_upgrade_ends_without_its_command,
            brokers::a_master_of_5_5_1_rests_after_transactions_and_repeats_none,
            operations::one_command_chooses_a_side_after_promotions_on_both_sides
        ),
        suite!("upgrade-lost", readme(), operations::a_promotion_interrupts_an_upgrade_which_can_be_typed_again),
        suite!(
            "stop",
            readme(),
            operations::a_stop_and_a_start_of_the_cluster_outlive_their_commands,
            operations::a_stop_does_not_go_on_after_a_host_has_booted,
            planned::a_restarted_master_takes_sends_although_the_other_host_is_lost_meanwhile,
            operations::a_promotion_outranks_a_drain_a_pause_and_a_trial,
        ),
        Suite {
            name: "fewer-hosts",
            lab: || Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2", "vm3"]),
            claims: claims![Lab:
                majority::three_hosts_with_brokers_come_up_in_sync,
                operations::the_removal_of_a_lost_masters_host_warns_of_its_messages_until_it_has_rejoined,
                operations::the_removal_of_a_host_outlives_its_command_and_a_lost_host,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
    ]
}

/// The suites of `make soak`.
pub fn soak() -> Vec<Suite<Lab>> {
    vec![
        suite!("random", readme().with_timers(), soak::power_losses_at_random_moments_lose_and_skip_nothing),
        suite!("instant", readme(), soak::both_hosts_that_lose_their_power_in_one_instant_skip_nothing),
    ]
}

/// The suite that measures sends, for `make bench`. `VERSION=4.9.4` chooses the cluster that `init` makes of that release.
pub fn bench() -> Suite<Lab> {
    fn chosen() -> Lab {
        match crate::campaign::variable("VERSION").as_deref() {
            None | Some("5.5.0") => readme().with_timers(),
            Some("4.9.4") => crate::patching::of_4x().with_optimised_brokers(),
            Some(other) => panic!("VERSION is {other}, and neither 4.9.4 nor 5.5.0"),
        }
    }
    // Apache's regions of 16 MiB do not suit a smaller heap.
    fn with_room(file: String) -> String {
        file.replacen("heap = \"256M\"", "heap = \"1G\"", 1)
    }
    suite!("sends", sends::lab(chosen().edited(with_room)), sends::sends_beside_brokers_started_by_hand)
}
