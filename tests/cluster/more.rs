//! The suites of `make more`.

use super::*;

/// Suites that take too long for `make test`, or that differ from one of [`suites`] only in the release. Selected by
/// `--more`.
pub fn more() -> Vec<Suite<Lab>> {
    vec![
        Suite {
            name: "adoption",
            lab: adoption::lab,
            claims: claims![Lab:
                adoption::a_tree_that_was_run_by_hand_is_taken_over_with_its_messages,
                adoption::after_remove_the_kept_store_is_adopted_again_with_its_messages,
                adoption::a_tree_of_another_broker_stops_the_plan,
            ],
        },
        Suite { name: "5.5.0-all", lab: || Lab::new(25, "5.5.0", "2m-2s-sync", 2, STRICT), claims: all_of_newest() },
        Suite {
            name: "stories",
            lab: stories::lab,
            claims: claims![Lab:
                claims::it_starts_and_registers,
                stories::store_recovery_is_shown_in_percent_and_never_interrupted,
                stories::the_first_error_is_told_and_not_the_exception_in_the_shutdown_after_it,
                stories::a_kill_by_the_kernel_for_want_of_memory_is_told_from_any_other,
                stories::a_full_disk_is_told_and_nothing_acknowledged_is_lost,
                stories::a_broker_on_a_full_disk_takes_sends_again_when_there_is_room,
                stories::a_broker_whose_log_has_a_gap_is_given_no_more_messages_until_it_is_restarted,
                stories::ending_the_agent_leaves_no_jvm,
            ],
        },
        Suite {
            name: "rollout-all",
            lab: || Lab::new(26, "5.5.0", "2m-2s-sync", 2, SMALL_FILES),
            claims: claims![Lab:
                claims::one_file_brings_up_two_namesrvs_and_four_brokers_in_sync,
                claims::a_drill_kills_a_whole_host_and_finds_every_message_again,
                by_hand::a_restart_of_a_master_by_hand_under_load_loses_nothing_and_no_send_fails,
                by_hand::without_its_slave_a_master_is_restarted_only_where_that_is_insisted_on,
                by_hand::of_two_who_restart_both_members_of_a_group_at_once_one_waits,
                rollout::hosts_with_different_files_move_nothing_and_say_why,
                rollout::a_changed_file_is_rolled_out_in_order_under_load_and_nothing_is_lost,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite {
            name: "async-5.5.0",
            lab: || Lab::new(12, "5.5.0", "2m-2s-async", 2, bad_change::IN_TURN).with_secret(),
            claims: claims![Lab:
                claims::one_file_brings_up_two_namesrvs_and_four_brokers_in_sync,
                claims::the_java_client_sends_1000_messages_and_receives_them_all,
                claims::a_master_killed_under_load_comes_back_and_nothing_acknowledged_is_lost,
                bad_change::a_change_that_no_broker_starts_with_stops_at_the_first_and_rollback_heals_it,
                losses::a_drill_after_which_messages_are_missing_counts_them_and_fails,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite {
            name: "lone-master",
            lab: || Lab::new(5, "5.5.0", "2m-2s-sync", 2, QUICK_LISTS),
            claims: claims![Lab:
                claims::one_file_brings_up_two_namesrvs_and_four_brokers_in_sync,
                traps::a_store_that_a_stranger_uses_is_left_alone_and_the_stranger_named,
                hangs::a_hang_is_named_and_clears_and_nothing_is_restarted_unasked,
                hangs::a_hang_is_ended_where_that_is_asked_for_and_the_other_member_answers,
                online::the_list_of_namesrvs_changes_under_brokers_that_run_on,
                address_server::clients_that_ask_an_agent_for_the_namesrvs_follow_a_changed_list,
                online::strictly_no_send_is_acknowledged_while_the_other_host_is_dead,
                online::a_master_goes_on_alone_and_waits_again_when_its_slave_is_back,
                rollout::a_lost_partner_ends_a_drain_and_a_restarted_agent_resumes_it,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite {
            name: "proxies",
            lab: || Lab::new(9, "5.5.0", "multi-master", 2, proxies::PROXIES),
            claims: claims![Lab:
                proxies::a_grpc_client_sends_through_one_proxy_and_receives_through_the_other,
                proxies::nothing_stays_unread_after_a_grpc_consumer_has_acknowledged_all,
                proxies::a_proxy_that_is_killed_comes_back_and_serves,
                proxies::haproxy_routes_away_from_a_proxy_that_is_not_ready_and_back,
                proxies::a_jar_with_another_checksum_is_never_run_and_the_right_one_is_kept_running,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite {
            name: "4.9.4-all",
            lab: || Lab::new(23, "4.9.4", "2m-2s-sync", 2, SMALL_FILES),
            claims: with_a_stranger(everywhere()),
        },
        Suite {
            name: "controller-all",
            lab: || Lab::new(24, "5.5.0", "controller", 3, elections::CONTROLLERS),
            claims: with_a_stray_slave(elected()),
        },
        Suite {
            name: "controller-pairs",
            lab: pairs::lab,
            claims: claims![Lab:
                pairs::two_groups_on_two_hosts_and_a_small_third_one_come_up,
                pairs::masters_change_hosts_and_no_send_fails,
                pairs::a_changed_file_is_rolled_out_and_no_send_fails,
                claims::a_drill_kills_a_whole_host_and_finds_every_message_again,
                pairs::the_whole_cluster_stops_and_starts_again_with_all_messages,
                pairs::a_master_that_reaches_nobody_refuses_sends_at_once,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite {
            name: "namesrvs",
            lab: || Lab::new(37, "5.5.0", "namesrv", 2, ""),
            claims: claims![Lab: namesrvs::brokers_of_another_file_register_with_them_and_are_ready],
        },
        Suite {
            name: "several-slaves",
            lab: several_slaves::lab,
            claims: claims![Lab:
                several_slaves::a_master_and_two_slaves_come_up_in_sync,
                several_slaves::losing_one_slave_costs_no_send_and_then_the_master_no_message,
                several_slaves::a_new_release_of_its_file_is_rolled_out_without_draining_the_master_for_its_slaves,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite {
            name: "4.7.0",
            lab: || Lab::new(2, "4.7.0", "single", 1, SMALL_FILES),
            claims: claims![Lab:
                claims::it_starts_and_registers,
                starts::each_start_that_fails_is_told_in_one_sentence,
                claims::after_an_unclean_end_it_starts_again,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite { name: "dledger", lab: timers::dledger_lab, claims: with_stalled_delays(elected()) },
        Suite {
            name: "upgrade-4.9.4",
            lab: || Lab::new(16, "4.9.4", "2m-2s-sync", 2, SMALL_FILES).with_timer_wheels(),
            claims: claims![Lab:
                claims::one_file_brings_up_two_namesrvs_and_four_brokers_in_sync,
                upgrades::what_is_to_know_before_another_release_is_said_on_the_way_there_and_back,
                upgrades::an_upgrade_under_load_fails_no_send_and_keeps_the_messages,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite {
            name: "upgrade-command",
            lab: || Lab::new(28, "5.5.0", "2m-2s-sync", 2, bad_change::IN_TURN).with_secret(),
            claims: claims![Lab:
                claims::one_file_brings_up_two_namesrvs_and_four_brokers_in_sync,
                upgrades::a_release_that_does_not_run_brings_the_one_of_before_back,
                upgrades::a_release_that_one_group_has_tried_comes_to_all_and_stays,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite {
            name: "late-timers",
            lab: || Lab::new(39, "5.5.1", "2m-2s-sync", 2, bad_change::IN_TURN).with_timer_wheels().with_secret(),
            claims: claims![Lab:
                claims::one_file_brings_up_two_namesrvs_and_four_brokers_in_sync,
                upgrades::late_timer_messages_stop_the_way_back_until_they_are_given_up,
            ],
        },
        Suite {
            name: "no-way-back",
            lab: || Lab::new(40, "4.9.4", "2m-2s-sync", 2, bad_change::IN_TURN).with_timer_wheels().with_secret(),
            claims: claims![Lab:
                claims::one_file_brings_up_two_namesrvs_and_four_brokers_in_sync,
                upgrades::a_store_with_timer_messages_does_not_go_back_to_4_x,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite {
            name: "growth",
            lab: || Lab::new(29, "5.5.0", "2m-2s-sync", 2, SMALL_FILES).with_secret(),
            claims: claims![Lab:
                claims::one_file_brings_up_two_namesrvs_and_four_brokers_in_sync,
                notices::a_lost_host_is_told_once_and_its_return_too,
                face::behind_a_token_the_agents_and_their_commands_still_see_the_cluster,
                repository::a_plain_file_in_a_repository_is_followed_and_a_roll_back_lasts,
                face::apply_waits_until_all_brokers_run_with_the_change,
                growth::a_new_group_gets_topics_and_messages_by_itself,
                growth::an_interrupted_removal_is_taken_back_and_the_group_serves_again,
                growth::a_group_is_removed_after_its_messages_were_read_and_no_send_fails,
                growth::a_cluster_is_given_up_and_its_messages_stay,
            ],
        },
        Suite {
            name: "shrinking",
            lab: || Lab::new(30, "5.5.0", "2m-2s-sync", 3, SMALL_FILES).with_secret(),
            claims: claims![Lab:
                claims::it_starts_and_registers,
                growth::a_host_is_removed_and_its_groups_live_on_without_a_failed_send,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite {
            name: "async-4.9.4",
            lab: growth::one_group,
            claims: claims![Lab:
                growth::namesrvs_and_groups_are_doubled_and_the_first_group_keeps_its_store,
                claims::the_java_client_sends_1000_messages_and_receives_them_all,
                claims::a_master_killed_under_load_comes_back_and_nothing_acknowledged_is_lost,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite {
            name: "classic",
            lab: adoption::classic,
            claims: claims![Lab:
                adoption::the_two_hosts_of_the_classic_guide_are_taken_over_with_their_messages,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite {
            name: "adopted-acl-1",
            lab: rights::one,
            claims: claims![Lab: rights::accounts_and_white_lists_of_acl_1_are_adopted,],
        },
        Suite {
            name: "adopted-acl-2",
            lab: rights::two,
            claims: claims![Lab:
                rights::users_networks_and_denies_of_acl_2_are_adopted,
                rights::lists_of_topics_void_no_limit_and_what_is_not_reached_is_said,
                rights::stated_rights_and_settings_are_shown_and_carried_out,
            ],
        },
        Suite {
            name: "dledger-4.5.2",
            lab: elections::two_groups,
            claims: claims![Lab:
                elections::two_groups_on_three_hosts_meet_on_ports_of_their_own,
                elections::losing_the_masters_host_elects_another_and_loses_no_message,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite {
            name: "wiped-5.3.3",
            lab: || Lab::new(32, "5.3.3", "2m-2s-sync", 2, SMALL_FILES).with_timer_wheels().with_secret(),
            claims: claims![Lab:
                claims::one_file_brings_up_two_namesrvs_and_four_brokers_in_sync,
                wiped::a_slave_that_its_release_wiped_is_no_master_before_it_has_its_topics_again,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite { name: "resend-5.5.0", lab: || resend::lab(46, "5.5.0"), claims: resending() },
        Suite { name: "resend-4.9.4", lab: || resend::lab(47, "4.9.4"), claims: resending() },
        Suite {
            name: "timers",
            lab: timers::lab,
            claims: claims![Lab:
                claims::it_starts_and_registers,
                timers::a_timer_without_memory_is_reported_and_runs_with_the_default,
                timers::too_little_memory_for_redeliveries_is_reported_and_the_default_has_enough,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite {
            name: "rocksdb-store",
            lab: || Lab::new(42, "5.5.0", "single", 1, topics::ROCKSDB),
            claims: claims![Lab:
                claims::it_starts_and_registers,
                topics::topics_in_rocksdb_are_copied_and_made_again_too,
                topics::import_lists_topics_and_consumer_groups,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite {
            name: "embedded",
            lab: || Lab::new(18, "5.5.0", "controller", 3, elections::CONTROLLERS).with_sync_ports(),
            claims: claims![Lab:
                elections::one_file_brings_up_a_group_that_elects_its_master,
                elections::controllers_move_into_the_namesrvs_and_lose_no_message,
                elections::losing_the_masters_host_elects_another_and_loses_no_message,
                elections::a_tail_that_a_slave_finds_again_does_not_shift_its_copy,
                elections::the_namesrv_with_the_leading_controller_restarts_last,
                elections::controllers_leave_the_namesrvs_when_their_data_was_moved_and_not_before,
                elections::a_slave_that_fills_no_queues_says_so_and_is_resynced,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite { name: "tls", lab: || tls::enforcing("5.5.0"), claims: tls_only() },
        Suite { name: "tls-4.9.4", lab: || tls::enforcing("4.9.4"), claims: tls_only() },
        Suite {
            name: "tls-rollout",
            lab: tls::speaking,
            claims: claims![Lab:
                tls::plain_text_is_shut_out_and_let_in_again_under_load_and_nothing_is_lost,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite {
            name: "tls-controller",
            lab: tls::elected,
            claims: claims![Lab:
                elections::one_file_brings_up_a_group_that_elects_its_master,
                elections::losing_the_masters_host_elects_another_and_loses_no_message,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite { name: "dledger-5.5.0", lab: || Lab::new(11, "5.5.0", "dledger", 3, SMALL_FILES), claims: elections() },
        Suite {
            name: "multi-master-4.9.4",
            lab: || Lab::new(14, "4.9.4", "multi-master", 2, SMALL_FILES),
            claims: claims![Lab:
                claims::it_starts_and_registers,
                claims::the_java_client_sends_1000_messages_and_receives_them_all,
                claims::a_master_killed_under_load_comes_back_and_nothing_acknowledged_is_lost,
                claims::a_drill_on_4_x_uses_the_brokers_own_topic,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite {
            name: "acl-all",
            lab: acl::two,
            claims: claims![Lab:
                acl::without_its_key_nothing_that_needs_one_starts_and_with_it_all_comes_up_in_sync,
                acl::who_has_no_key_is_refused_and_who_has_it_sends_and_receives,
                acl::a_slave_gets_the_topics_of_its_master,
                acl::proxies_serve_clients_with_the_key_and_refuse_others,
                acl::the_key_is_in_the_files_that_need_it_and_shown_nowhere,
                acl::a_host_with_another_key_says_that_it_is_refused_and_never_that_a_broker_is_down,
                acl::a_user_of_the_file_may_do_what_it_says_and_nothing_else,
                acl::a_slave_that_starts_on_an_empty_store_gets_the_users_of_the_others,
                online::a_changed_key_is_taken_by_brokers_that_run_on,
                offsets::what_was_consumed_from_the_slave_is_not_consumed_again_when_the_master_is_back,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
        Suite {
            name: "plain-acl",
            lab: acl::one,
            claims: claims![Lab:
                acl::without_its_key_nothing_that_needs_one_starts_and_with_it_all_comes_up_in_sync,
                acl::who_has_no_key_is_refused_and_who_has_it_sends_and_receives,
                acl::a_slave_gets_the_topics_of_its_master,
                acl::the_key_is_in_the_files_that_need_it_and_shown_nowhere,
                offsets::what_was_consumed_from_the_slave_is_not_consumed_again_when_the_master_is_back,
                acl::another_key_is_taken_by_brokers_that_run_on,
                claims::ending_the_agents_leaves_no_jvm_and_no_abort_file,
            ],
        },
    ]
}
