use super::*;
use crate::host::clock;
use rocketmq_agent_domain::language::Language;

fn report() -> ClusterReport {
    serde_json::from_str(include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/status/cluster.json")))
        .unwrap()
}

#[test]
fn what_is_not_well_is_told_with_why_and_the_next_step() {
    let report = report();
    let text = everything(&report);
    assert!(text.starts_with("DefaultCluster is degraded: 4 problems, most severe first."), "{text}");
    let first =
        "1. vm1 broker-a: no slave is connected to its HA port [no-replication]\n   Why it matters: New messages";
    assert!(
        text.contains(first) && text.contains("   Next: check host vm2\n   In general: Open listenPort+1"),
        "{text}"
    );
}

#[test]
fn one_instance_is_told_with_how_it_is() {
    let text: String = explain::instance(&report(), "namesrv").iter().map(of_one).collect();
    assert!(text.starts_with("vm1 namesrv (namesrv, 10.0.0.1:9876) is ready, pid 1.\n  It has no problems"), "{text}");
}

#[test]
fn one_instance_is_told_in_chinese_too() {
    let portraits = explain::instance(&report(), "namesrv");
    let mut portrait = portraits.first().unwrap().clone();
    portrait.failures = 3;
    (portrait.since, portrait.next_start_at) = (Some(clock::now()), Some(clock::now()));
    let text = Language::Chinese.within(|| of_one(&portrait));
    let wanted = "vm1 namesrv（namesrv，10.0.0.1:9876）：就绪，已有 0s，pid 1。\n  它连续 3 次结束或没能启动；0s 后再试。\n  它没有什么不对。";
    assert!(text.starts_with(wanted), "{text}");
    let waits = Point { weight: Weight::Waits, since: Some(clock::now()), ..explain::cluster(&report()).remove(0) };
    assert!(Language::Chinese.within(|| in_words(&waits)).starts_with("等待 vm1 broker-a："));
    assert!(Language::Chinese.within(|| in_words(&waits)).contains("[no-replication]，已有 0s"));
}

#[test]
fn an_id_of_every_kind_has_a_meaning() {
    for id in ["no-replication", "port-clash", "reach", "store-locked", "not-its-turn"] {
        let text = in_general(&meaning_of(id).unwrap());
        assert!(text.starts_with(id) && text.contains("Why it matters: ") && text.contains("Next: "), "{text}");
    }
    assert_eq!(meaning_of("broker-a"), None);
    assert!(nothing_of(&report(), "brokr-a").contains("did you mean \"broker-a\"?"));
}

#[test]
fn what_is_not_well_is_explained_in_chinese_where_that_is_asked_for() {
    let report = report();
    let text = Language::Chinese.within(|| everything(&report));
    assert!(text.starts_with("DefaultCluster 降级，共 4 项问题，严重的在前"), "{text}");
    // An older agent says what it found in English only.
    let first = "1. vm1 broker-a：no slave is connected to its HA port [no-replication]\n   为什么要紧：";
    assert!(text.contains(first) && text.contains("   怎么办：check host vm2\n   一般做法：在主机之间开放"), "{text}");
}
