//! Tests who runs the brokers: a hand-made cluster is watched, adopted and given back, and the agent keeps its hands off.

mod blog;
mod failures;
mod guides;
mod hands;
mod journey;
mod requests;

use crate::{
    bring_up, joining,
    lab::Lab,
    real::runner::{Suite, claims},
    two_faults::suite,
};

pub fn suites() -> Vec<Suite<Lab>> {
    let own = vec![
        Suite {
            name: "adopt",
            lab: || Lab::new("bookworm", "4.9.4", "2m-2s-sync", &["vm1", "vm2"]),
            claims: claims![Lab:
                journey::an_agent_that_watches_only_reads,
                journey::the_adoption_and_the_way_back_fail_no_send,
                journey::a_host_boots_with_its_store_in_the_home_of_root,
                journey::an_upgrade_carries_the_accounts_or_names_them,
                journey::a_switchover_and_a_conversion_move_no_store,
            ],
        },
        Suite {
            name: "adopt-failure",
            lab: || Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2"]),
            claims: claims![Lab:
                failures::a_link_and_a_starter_that_could_come_back_are_refused_first,
                failures::a_broker_that_fails_under_the_agent_gets_its_files_back,
                failures::the_next_adoption_outlives_its_terminal_and_its_agents,
            ],
        },
        Suite {
            name: "adopted-by-eee5e6c2",
            lab: || Lab::new("bookworm", "4.9.4", "2m-2s-sync", &["vm1", "vm2"]).of_release("eee5e6c2"),
            claims: claims![Lab: journey::an_adoption_by_the_last_release_is_taken_over_and_given_back],
        },
        suite!(
            "hands-off",
            Lab::of_the_readme("5.5.0", "2m-2s-sync"),
            hands::no_power_gets_past_the_switch,
            hands::the_switch_needs_no_majority_survives_a_boot_and_starts_no_empty_master,
            hands::deleting_most_topics_leaves_the_cluster_ready,
            hands::a_consumer_that_seeks_after_a_rewind_is_not_moved,
            hands::removing_the_package_names_the_fence_that_stays,
        ),
    ];
    own.into_iter().chain(guides::suites()).collect()
}
