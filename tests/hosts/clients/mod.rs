//! Tests who can use a cluster: its users, its gRPC consumers, and the clients that a change locks out.
//!
//! `RELEASE=COMMIT` runs the claims on a released package.

mod grpc;
pub mod locks;
pub mod users;

use crate::{
    bring_up, joining,
    lab::Lab,
    real::{
        SHORT_LIVED,
        runner::{Suite, claims},
    },
    two_faults::suite,
};

/// The options of instances that use TLS, and accept plain text too.
const SPEAKS: &str = "java_options = [\"-XX:TieredStopAtLevel=1\", \"-Dtls.enable=true\"]\n";

fn readme(version: &'static str) -> Lab {
    Lab::of_the_readme(version, "2m-2s-sync").of_chosen_release()
}

fn with_proxies(lab: Lab) -> Lab {
    lab.with_sections(&format!("[proxy]\nheap = \"192M\"\n{SHORT_LIVED}"))
}

pub fn suites() -> Vec<Suite<Lab>> {
    vec![
        Suite {
            name: "users-elected",
            lab: || {
                Lab::with_defaults("5.5.0", "controller", &["vm1", "vm2", "vm3"])
                    .of_chosen_release()
                    .with_access_control()
            },
            claims: claims![Lab:
                users::an_elected_master_admits_nobody_whom_the_former_one_refused,
                users::members_rejoin_after_a_boot_with_the_key_as_a_credential_of_the_agent,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        Suite {
            name: "users",
            lab: || readme("5.5.0"),
            claims: claims![Lab:
                joining::a_cluster_of_init_with_acl_admits_only_those_with_its_key,
                users::a_slave_with_other_users_is_named_and_is_not_made_master,
                users::a_resync_and_a_switchover_keep_users_and_enable_none,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        suite!(
            "grpc-acting",
            with_proxies(readme("5.5.0").with_acting_slaves()),
            grpc::consumers_behind_a_proxy_are_counted,
            grpc::a_push_consumer_that_starts_while_a_host_is_off_reads_both_groups,
        ),
        suite!(
            "grpc-plain",
            with_proxies(readme("5.5.0").with_timers()),
            grpc::a_proxy_keeps_its_routes_unless_all_namesrvs_restart_together,
            grpc::without_acting_slaves_the_drain_and_the_proxy_say_who_cannot_read,
        ),
        suite!(
            "locks-acl",
            with_proxies(readme("5.5.0")).with_roll_outs(),
            locks::access_control_goes_on_and_off_again
        ),
        suite!(
            "locks-tls",
            with_proxies(readme("5.5.0")).with_roll_outs().edited(|file| file.replace(SHORT_LIVED, SPEAKS)),
            locks::enforced_tls_that_nobody_confirms_is_taken_back,
        ),
    ]
}
