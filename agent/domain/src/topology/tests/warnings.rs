//! Settings without effect, addresses that clients cannot reach, and builds with a suffix.

use super::*;
use crate::topology::read_with;

#[test]
fn a_disk_limit_beyond_what_5_x_allows_is_a_finding_of_check_and_of_a_broker() {
    let option = |ratio| format!("java_options = [\"-Drocketmq.broker.diskSpaceWarningLevelRatio={ratio}\"]");
    for line in [option("0.98"), "config.diskSpaceWarningLevelRatio = 98".to_owned()] {
        let host = first_host(&with(&line));
        let said: Vec<_> = host.instances.iter().flat_map(|it| &it.warnings).collect();
        assert!(said.len() == 1 && said[0].id == "no-effect" && said[0].what.contains("uses 90 %"), "{said:?}");
    }
    assert_eq!(warned(&with("config.diskSpaceCleanForciblyRatio = 88")), ["no-effect"]);
    assert_eq!(warned(&with(&option("0.90"))), [""; 0]);
    assert_eq!(warned(&with(&option("0.98")).replace("5.5.0", "4.9.8")), [""; 0]);
}

#[test]
fn a_setting_that_nothing_reads_is_named() {
    for text in [
        with("java_options = [\"-DautoCreateTopicEnable=false\"]"),
        with("sync = \"available\"").replace("5.5.0", "4.9.8"),
        with("slave.heap = \"1G\"").replace("2m-2s-sync", "multi-master"),
        with("[metrics]\ntarget = \"http://10.0.0.9:4317\""),
    ] {
        assert_eq!(warned(&text), ["no-effect"], "{text}");
    }
}

#[test]
fn a_public_name_that_leads_inside_is_warned_of() {
    let said = |address: &str| {
        let text = FILE.replace("zone = \"rack1\"", "public_address = \"mq.example.org\"");
        let text = text.replace("zone = \"rack2\"", "public_address = \"203.0.113.2\"");
        let known = [("mq.example.org".parse().unwrap(), address.parse().unwrap())].into();
        read_with(&text, &known).unwrap().warnings.iter().map(ToString::to_string).collect::<String>()
    };
    assert!(said("10.0.0.1").starts_with("12:18: host[0].public_address: mq.example.org leads to 10.0.0.1 here"));
    assert_eq!(said("203.0.113.1"), "");
}

#[test]
fn an_address_for_this_machine_or_link_alone_is_warned_of() {
    for (from, to) in [("10.0.0.", "127.0.1."), ("10.0.0.1", "172.17.0.1"), ("10.0.0.1", "169.254.0.1")] {
        assert_eq!(warned(&FILE.replace(from, to)), ["unreachable-address"], "{to}");
    }
}

#[test]
fn a_build_with_a_suffix_is_the_release_with_its_numbers() {
    assert_eq!(warned(&FILE.replace("5.5.0", "5.5.0-SNAPSHOT")), ["own-build"]);
    assert_eq!(warned(&FILE.replace("5.5.0", "v5.5.0")), [""; 0]);
}

#[test]
fn a_retention_shorter_than_a_delay_ends_a_promise() {
    for line in [
        "config.fileReservedTime = 24",
        "config.messageDelayLevel = \"1s 7d\"",
        "config.forceVerifyPropCRC = true",
        "config.timerRocksDBEnable = true",
        "config.timerWheelSnapshotFlush = \"True\"",
        "config.commitLogRecoverMaxNum = 3",
        "config = { commitLogRecoverMaxNum = 20, mappedFileSizeCommitLog = 1048576 }",
        "direct_memory = \"384M\"",
    ] {
        assert!(warned(&with(line)).contains(&"ends-promise"), "{line}");
    }
    for line in ["config.fileReservedTime = 48", "config = { fileReservedTime = 24, timerMaxDelaySec = 86400 }"] {
        assert_eq!(warned(&with(line)), [""; 0]);
    }
}

#[test]
fn a_right_that_matches_nothing_and_a_name_that_only_looks_right_are_named() {
    let file = |name: &str, resource: &str| {
        let right = format!("[[user.right]]\ndecision = \"deny\"\nactions = [\"Pub\"]\nresources = [\"{resource}\"]");
        warned(&with(&format!("[acl]\naccess_key = \"admin\"\n[[user]]\nname = \"{name}\"\n{right}")))
    };
    assert_eq!(file("orders-app", "Topic:%RETRY%Pay_1-*"), [""; 0]);
    assert_eq!(file("orders-app", "Topic:Payments，Topic:Refunds"), ["no-effect"]);
    assert_eq!(file("orders–app", "Topic:Payments"), ["odd-character"]);
}

#[test]
fn proxies_need_acting_slaves_and_their_own_limits() {
    assert_eq!(warned(&with("[proxy]")), ["ends-promise"]);
    let raised = "acting = true\nconfig.maxMessageSize = 8388608\n[proxy]\n";
    assert_eq!(warned(&with(raised)), ["half-a-pair"]);
    assert_eq!(warned(&with(&format!("{raised}config.maxMessageSize = 8388608"))), [""; 0]);
}

#[test]
fn a_folder_that_java_cannot_log_to_or_that_was_gbk_is_named() {
    for folder in ["/a\\\"b", "/ϵͳ/mq"] {
        assert_eq!(warned(&with(&format!("log_dir = \"{folder}\""))), ["odd-character"], "{folder}");
    }
}

#[test]
fn a_dashboard_without_a_login_undoes_access_control() {
    let dashboard = format!("[dashboard]\nsource = \"/opt/dashboard.jar\"\nsha256 = \"{}\"\n", "0".repeat(64));
    let closed = format!("[acl]\naccess_key = \"admin\"\n{dashboard}");
    assert_eq!(warned(&with(&closed)), ["ends-promise"]);
    assert_eq!(warned(&with(&format!("{closed}login = true"))), [""; 0]);
    assert_eq!(warned(&with(&dashboard)), [""; 0]);
}
