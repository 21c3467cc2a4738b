//! The suites of `make more`, beside those of two faults.

use super::{aged::due, clients::locks, *};

/// Other releases, modes and distributions, and slow stories.
pub fn stories() -> Vec<Suite<Lab>> {
    vec![
        Suite {
            name: "slow",
            lab: || Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2"]),
            claims: claims![Lab:
                bring_up::the_package_and_one_file_bring_up_four_brokers_in_sync,
                bring_up::a_client_sends_and_receives,
                doctor::doctor_names_what_does_not_get_through_between_hosts_and_says_when_it_does,
                crashes::every_instance_that_is_killed_comes_back,
                crashes::an_agent_killed_or_frozen_disturbs_no_jvm_and_no_send,
                crashes::without_the_agents_program_a_booted_host_starts_its_brokers,
                crashes::a_broker_that_hangs_is_named_and_started_anew,
                crashes::a_host_that_is_given_up_and_taken_back_has_its_messages,
                crashes::a_removed_package_leaves_the_brokers_and_a_purged_one_the_messages,
                power::hosts_that_reboot_one_by_one_and_at_once_come_back_by_themselves,
                faults::hosts_that_cannot_reach_each_other_say_so_and_come_together_again,
                faults::a_slave_that_cannot_copy_its_masters_topics_is_not_ready_and_clears,
                faults::a_read_only_disk_is_named_and_clears,
                faults::a_port_that_another_program_took_is_named_with_that_program_and_clears,
                faults::a_user_with_other_ids_is_named_and_clears,
                faults::a_unit_that_systemd_cannot_start_is_named_in_systemds_words_and_clears,
                power::both_hosts_whose_processes_end_at_once_come_back_with_every_message,
                faults::a_store_that_belongs_to_another_user_is_named_and_clears,
                one_file::with_one_secret_and_a_witness_three_hosts_keep_one_file,
                one_file::a_host_that_is_cut_off_refuses_changes_and_its_brokers_run_on,
                majority::a_master_that_is_cut_off_from_most_hosts_acknowledges_nothing_alone,
                majority::a_lost_master_is_followed_by_its_slave_while_two_of_three_decide,
                refusals::a_host_with_a_wrong_secret_or_none_takes_no_change_and_its_brokers_run_on,
                refusals::a_host_whose_own_certificate_ran_out_takes_no_change_until_it_has_a_new_one,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        Suite {
            name: "replaced",
            lab: || Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2"]),
            claims: claims![Lab:
                bring_up::the_package_and_one_file_bring_up_four_brokers_in_sync,
                promoted::a_promoted_slave_has_every_acknowledged_message_of_a_lost_master,
                promoted::a_master_that_returns_after_a_promotion_follows_and_keeps_what_only_it_had,
                promoted::a_promotion_beside_a_master_that_runs_loses_no_message,
                replaced::no_message_is_hidden_when_a_lost_host_is_replaced,
                replaced::a_replaced_host_that_returns_starts_no_second_master,
                replaced::a_running_host_hands_its_place_to_an_earlier_one_and_no_message_is_lost,
                replaced::a_slave_copies_all_messages_anew_and_keeps_its_earlier_store,
                replaced::a_person_lets_a_broker_start_where_too_few_config_hosts_answer,
            ],
        },
        Suite {
            name: "changes",
            lab: || Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2"]),
            claims: claims![Lab:
                bring_up::the_package_and_one_file_bring_up_four_brokers_in_sync,
                bring_up::a_client_sends_and_receives,
                names::host_names_in_the_file_restart_no_broker,
                promoted::a_promotion_goes_on_after_everybody_who_takes_part_was_killed,
                promoted::masters_that_are_spread_again_lose_no_message,
                promoted::a_drained_host_is_switched_off_and_on_and_no_send_fails,
                promoted::a_slave_that_lost_its_power_is_promoted_on_a_persons_word_only,
                replaced::a_slave_that_was_away_for_too_long_copies_all_messages_anew_by_itself,
                names::a_host_that_moves_is_told_and_its_brokers_follow_once_the_file_is_applied,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        Suite {
            name: "day-two",
            lab: || Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2"]).without_shortcuts(),
            claims: claims![Lab:
                bring_up::the_package_and_one_file_bring_up_four_brokers_in_sync,
                drains::a_drained_host_serves_again_when_it_is_back_and_no_send_fails,
                drains::a_drain_that_another_operator_ends_does_not_release_the_host,
                switchover::a_switchover_fails_no_send_and_delivers_delayed_messages_once,
                drains::a_restart_does_not_wait_for_timer_messages,
                drains::a_drain_counts_what_bypasses_the_fence_and_does_not_wait_for_it,
                wake_up::a_wake_up_that_was_interrupted_is_finished,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        Suite {
            name: "third-host",
            lab: || Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2"]),
            claims: claims![Lab:
                bring_up::the_package_and_one_file_bring_up_four_brokers_in_sync,
                growth::clients_find_a_new_host_only_when_it_has_routes_and_topics,
                drains::a_second_host_is_drained_only_by_force,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        Suite {
            name: "acting",
            lab: || Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2"]).with_optimised_brokers(),
            claims: claims![Lab:
                bring_up::the_package_and_one_file_bring_up_four_brokers_in_sync,
                acting::acting_slaves_are_rolled_out_and_no_send_fails,
                due::a_restart_beside_an_acting_slave_loses_no_timer,
                acting::a_killed_master_with_an_acting_slave_registers_again,
                acting::a_slave_stands_in_for_a_lost_master_until_it_is_back,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        Suite {
            name: "acting-async",
            lab: || {
                let lab = Lab::new("bookworm", "5.5.0", "2m-2s-async", &["vm1", "vm2"]);
                lab.with_acting_slaves()
            },
            claims: claims![Lab:
                bring_up::the_package_and_one_file_bring_up_four_brokers_in_sync,
                power::a_lost_host_costs_a_client_a_few_sends,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        Suite {
            name: "disks",
            lab: disks::lab,
            claims: claims![Lab:
                disks::a_broker_starts_when_its_disks_are_mounted_and_not_before,
                bring_up::a_client_sends_and_receives,
                disks::each_part_is_on_its_disk_and_goes_when_that_is_wanted,
            ],
        },
        Suite {
            name: "bare-hosts",
            lab: || Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2"]),
            claims: claims![Lab:
                joining::two_bare_hosts_become_a_cluster_with_one_command_on_each,
                bring_up::a_client_sends_and_receives,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        several::suite(),
        Suite {
            name: "debian-13",
            lab: || Lab::new("trixie", "5.5.0", "single", &["vm1"]),
            claims: claims![Lab:
                bring_up::the_package_and_one_file_bring_up_a_single_broker,
                bring_up::systemd_finds_nothing_wrong_with_the_units_and_their_sandbox,
                boundary::boundary_an_instances_folder_is_roots_and_its_account_changes_nothing_in_it,
                boundary::boundary_the_agent_limits_its_own_memory_and_leaves_the_operators_limit,
                boundary::boundary_an_agent_whose_port_a_broker_took_supervises_and_says_so,
                boundary::boundary_an_earlier_agents_folders_are_taken_over_while_the_broker_runs,
                boundary::boundary_names_that_change_hands_all_the_time_harm_nothing_of_roots,
                services::a_proxy_and_an_exporter_that_are_added_run_beside_the_brokers,
                services::a_proxy_and_an_exporter_that_are_killed_come_back,
                services::a_reboot_starts_the_proxy_after_the_brokers_that_it_needs,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        Suite {
            name: "debian-11",
            lab: || Lab::new("bullseye", "4.7.0", "single", &["vm1"]),
            claims: claims![Lab:
                bring_up::the_package_and_one_file_bring_up_a_single_broker,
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

/// Masters that flush late lose long tails. With `strict`, their slaves have every acknowledged message of these.
fn flushing_late() -> Lab {
    Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2"]).strict().with_key(losses::ASYNC_FLUSH)
}

/// Repairs after power losses, attacks, and earlier packages.
pub fn repairs() -> Vec<Suite<Lab>> {
    vec![
        Suite {
            name: "losses",
            lab: flushing_late,
            claims: claims![Lab:
                bring_up::the_package_and_one_file_bring_up_four_brokers_in_sync,
                power::what_was_acknowledged_survives_hosts_that_lose_their_power,
                losses::a_loss_of_power_while_the_last_one_is_made_good_loses_no_message,
                losses::losses_of_power_right_after_the_boot_lose_no_message,
                losses::a_slave_lost_while_its_master_takes_back_its_tail_loses_no_message,
                losses::an_admission_that_is_killed_again_and_again_loses_no_message,
                losses::a_lost_tail_of_several_files_comes_back,
                losses::a_shorter_master_that_runs_is_stopped_and_takes_back_its_tail,
                losses::a_repair_on_a_full_disk_waits_until_there_is_room,
                losses::a_slave_whose_disk_changed_a_message_gives_back_what_its_master_lost,
                boundary::boundary_what_a_broker_planted_leads_its_admission_nowhere,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        Suite {
            name: "boundary",
            lab: || Lab::new("bullseye", "5.5.0", "single", &["vm1"]),
            claims: claims![Lab:
                bring_up::the_package_and_one_file_bring_up_a_single_broker,
                boundary::boundary_an_earlier_package_and_this_one_take_turns_without_a_restart,
                boundary::boundary_links_fifos_and_trees_of_a_broker_lead_root_nowhere,
                boundary::boundary_removing_a_host_with_its_messages_deletes_nothing_behind_links,
                boundary::boundary_embedded_jvms_of_a_root_agent_lead_root_nowhere_either,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        Suite {
            name: "upgraded",
            lab: || Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2"]),
            claims: claims![Lab:
                bring_up::the_package_and_one_file_bring_up_four_brokers_in_sync,
                upgraded::a_cluster_of_an_earlier_package_is_taken_over_and_then_changes_members,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        two_faults::suite!(
            "sync-4.9.4",
            Lab::new("bookworm", "4.9.4", "2m-2s-sync", &["vm1", "vm2"]).with_roll_outs().of_chosen_release(),
            clones::the_commands_of_clones_leave_the_originals_whole,
            locks::a_namesrv_that_shuts_the_brokers_out_is_taken_back,
            locks::access_control_is_taken_back_half_way,
            losses::a_rebuilt_queue_survives_the_next_loss_of_power,
            power::what_was_acknowledged_survives_hosts_that_lose_their_power,
        ),
        Suite {
            name: "losses-of-both",
            lab: || {
                let lab = Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2"]);
                lab.with_key("flushDiskType = \"SYNC_FLUSH\"")
            },
            claims: claims![Lab:
                bring_up::the_package_and_one_file_bring_up_four_brokers_in_sync,
                losses::both_hosts_that_lose_their_power_at_once_lose_nothing_that_was_flushed,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        Suite {
            name: "losses-of-halves",
            lab: || flushing_late().with_key(losses::LATE_FLUSH),
            claims: claims![Lab:
                bring_up::the_package_and_one_file_bring_up_four_brokers_in_sync,
                losses::a_slave_that_ends_in_half_a_message_is_cut_to_its_masters_end,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        Suite {
            name: "losses-controller",
            lab: losses_elected::lab,
            claims: claims![Lab:
                losses_elected::the_package_and_one_file_bring_up_a_group_that_elects_its_master,
                losses_elected::a_group_of_controllers_whose_hosts_lose_their_power_keeps_what_was_acknowledged,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        Suite {
            name: "losses-members",
            lab: losses_elected::lab,
            claims: claims![Lab:
                losses_elected::the_package_and_one_file_bring_up_a_group_that_elects_its_master,
                losses_elected::the_last_member_in_sync_fetches_its_lost_tail_from_a_running_one,
                losses_elected::a_lost_tail_is_fetched_from_a_running_member_whose_agent_is_silent,
                losses_elected::a_few_messages_reach_the_disks_before_all_hosts_lose_their_power,
            ],
        },
        Suite {
            name: "losses-async",
            lab: || Lab::new("bookworm", "5.5.0", "2m-2s-async", &["vm1", "vm2"]),
            claims: claims![Lab:
                bring_up::the_package_and_one_file_bring_up_four_brokers_in_sync,
                power::a_lost_host_costs_a_client_a_few_sends,
                losses::a_slave_that_lost_all_that_it_had_has_its_masters_log_again,
                losses::without_waiting_for_the_slave_all_that_it_had_comes_back,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
    ]
}
