//! Tests the rule `OneMaster`.

use super::*;

/// vm1 acknowledges in epoch 1. vm2 acknowledges at offset 400, between two of its answers.
fn elected(before: &str, after: &str) -> String {
    let says = |at, epochs| {
        let member = format!("{at} MEMBER vm2 10.0.0.2 broker-a 1 member-not-in-sync");
        format!("{member}\n{at} EPOCHS vm1 broker-a 1:0\n{at} EPOCHS vm2 broker-a {epochs}\n")
    };
    says(1000, before) + "2200 OK c-sync-1 broker-a 1 0 10.0.0.2 400\n" + &says(3000, after)
}

#[test]
fn two_hosts_may_not_acknowledge_on_one_timeline_whatever_the_agent_finds() {
    let on = |timeline: &str| {
        let said = format!("MEMBER vm2 10.0.0.2 broker-a {timeline}");
        broken(&format!("1000 {said}\n2200 OK c-sync-1 broker-a 1 0 10.0.0.2 200\n3000 {said}"))
    };
    assert_eq!(["1", "2", "1 member-not-in-sync"].map(on), [vec![OneMaster], vec![], vec![OneMaster]]);
}

#[test]
fn two_hosts_may_not_acknowledge_in_one_epoch() {
    assert_eq!(broken(&elected("1:0 2:400", "1:0 2:400")), []);
    for epochs in ["1:0", "1:0 2:401", "1:400"] {
        assert_eq!(broken(&elected(epochs, epochs)), [OneMaster], "{epochs}");
    }
}

#[test]
fn epochs_are_judged_where_no_agent_names_a_timeline() {
    let text = format!("{SOUND}{}", elected("1:0", "1:0")).replace(".1 broker-a 1", ".1 broker-a null");
    let text = text.replace(".2 broker-a 1", ".2 broker-a null");
    let masters = judge(&History::parse(&text).unwrap(), Promise::TwoHostsOrOneDisk).masters;
    assert_eq!((masters.sends, masters.epochs, masters.timelines), (3, 1, 0));
    assert_eq!(masters.finding.unwrap().what, "vm1 and vm2 acknowledged in epoch 1 of broker-a");
}

#[test]
fn a_send_between_two_epochs_is_counted_as_unknown() {
    assert_eq!(excused(&elected("1:0", "1:0 2:400")), "EpochUnknown 1");
    assert_eq!(excused("3000 EPOCHS vm1 broker-a 1:0"), "none", "the first answer stands for the time before it");
}

#[test]
fn epochs_begin_again_after_a_conversion_or_a_promotion() {
    let after = |at| broken(&format!("{}{at} BEGIN convert vm1", elected("1:0", "1:0")));
    assert_eq!([2150, 1500].map(after), [vec![], vec![OneMaster]]);
    assert_eq!(broken(&elected("1:0", "1:0").replace(".2 broker-a 1", ".2 broker-a 2")), []);
}
