use super::*;
use crate::topology::{self, Declared};

fn declared(more: &str) -> Result<Declared, String> {
    let text = format!(
        "[cluster]\nmode = \"single\"\n[rocketmq]\nversion = \"5.5.0\"\n[[host]]\nname = \"vm1\"\naddress = \"10.0.0.1\"\n{more}"
    );
    topology::read(&text).map(|it| it.declared).map_err(|problems| format!("{problems:?}"))
}

fn thresholds(keys: &str) -> Thresholds {
    declared(&format!("[consumers]\n{keys}")).unwrap().thresholds_of("G")
}

/// Returns a group whose queues have these offsets, and end at 9.
fn reading(offsets: &[i64], connections: u64) -> Reading {
    let queue = |(offset, queue): (&i64, u32)| Progress {
        topic: "Orders".to_owned(),
        queue,
        offset: *offset,
        end: 9,
        ..Progress::default()
    };
    Reading {
        queues: offsets.iter().zip(0..).map(queue).collect(),
        connections: Some(connections),
        ..Reading::default()
    }
}

fn minute(count: u64) -> Timestamp {
    Timestamp(count * 60_000)
}

/// Returns a function that shows a survey at a minute to one group.
fn watch(keys: &str) -> impl FnMut(u64, Reading) -> Backlog + use<> {
    let (mut stillness, thresholds) = (Stillness::default(), thresholds(keys));
    move |at, reading| stillness.see("G", &reading, &thresholds, minute(at)).remove(0)
}

fn ids(backlog: Backlog) -> Vec<Line> {
    warnings(&[backlog]).into_iter().map(|it| it.id).collect()
}

#[test]
fn a_consumer_group_overrides_each_threshold_of_all() {
    let file = "[consumers]\nmax_lag = 100\nmax_age = \"10m\"\n[[consumer_group]]\nname = \"G\"\nmax_lag = 5\n";
    let (found, max_age) = (declared(file).unwrap(), Some(Duration::from_secs(600)));
    assert_eq!(found.thresholds_of("G"), Thresholds { max_lag: Some(5), max_age, ..Thresholds::default() });
    assert_eq!(found.thresholds_of("H"), Thresholds { max_lag: Some(100), max_age, ..Thresholds::default() });
    assert!(declared("[consumers]\nmax_lag = 1").unwrap().is_empty(), "thresholds ask nothing of a broker");
    for wrong in
        ["max_lag = -1", "max_age = 60", "max_age = \"soon\"", "stuck_after = \"59s\"", "absent_after = \"0s\""]
    {
        assert!(declared(&format!("[consumers]\n{wrong}")).is_err(), "{wrong}");
    }
}

#[test]
fn one_queue_that_stands_still_is_stuck_although_the_others_move() {
    let mut see = watch("");
    assert_eq!(see(0, reading(&[2, 1], 1)).standing(), Standing::Behind);
    assert_eq!(see(4, reading(&[2, 5], 1)).standing(), Standing::Behind);
    let stuck = see(5, reading(&[2, 9], 1));
    assert_eq!((stuck.standing(), stuck.stuck_since, stuck.lag), (Standing::Stuck, Some(minute(0)), 7));
    assert_eq!(see(6, reading(&[3, 9], 1)).standing(), Standing::Behind);
    assert_eq!(see(60, reading(&[9, 9], 1)).standing(), Standing::UpToDate);
}

#[test]
fn time_without_messages_or_consumers_does_not_count_as_stuck() {
    for (end, consumers, first) in [(2, 1, Standing::UpToDate), (9, 0, Standing::NoConsumer)] {
        let (mut see, mut before) = (watch(""), reading(&[2], consumers));
        before.queues[0].end = end;
        assert_eq!(see(0, before).standing(), first);
        assert_eq!(see(60, reading(&[2], 1)).standing(), Standing::Behind);
    }
}

#[test]
fn the_file_says_how_long_a_group_may_stand_still_or_be_absent() {
    for (keys, connections, after, id) in
        [("stuck_after = \"20m\"", 1, 20, "consumer-stuck"), ("absent_after = \"2m\"", 0, 2, "consumer-absent")]
    {
        let mut see = watch(keys);
        let found = [0, after - 1, after].map(|at| ids(see(at, reading(&[2], connections))));
        assert_eq!(found, [vec![], vec![], vec![id]]);
    }
    let mut see = watch("");
    assert!([0, 600].iter().all(|at| ids(see(*at, reading(&[2], 0))).is_empty()));
}

#[test]
fn a_group_that_reads_through_a_proxy_has_consumers() {
    let mut see = watch("absent_after = \"1m\"");
    let first = see(0, Reading { is_active: true, ..reading(&[2, 1], 0) });
    assert_eq!((first.standing(), first.consumers), (Standing::Behind, None));
    assert_eq!(ids(see(5, reading(&[2, 4], 0))), ["consumer-stuck"]);
    assert_eq!(see(6, reading(&[2, 4], 0)).standing(), Standing::NoConsumer);
    assert_eq!(ids(see(7, reading(&[2, 4], 0))), ["consumer-absent"]);
}

#[test]
fn more_or_older_messages_than_the_file_allows_are_a_finding() {
    let found = |keys: &str, topic, lag, minutes| {
        let (thresholds, retention) = (thresholds(keys), Some(Duration::from_secs(72 * 3600)));
        let mut it = Backlog::new("G", topic, lag, &thresholds);
        it.date(minute(0), minute(minutes), retention, &thresholds);
        ids(it).iter().map(Line::as_str).collect::<Vec<_>>().join(" ")
    };
    let limits = "max_lag = 10\nmax_age = \"5m\"\nmax_dead_letters = 0";
    for (keys, topic, lag, minutes, wanted) in [
        ("", "T", 1_000_000, 600, ""),
        ("", "%DLQ%G", 1_000_000, 0, ""),
        (limits, "T", 10, 5, ""),
        (limits, "T", 11, 5, "consumer-behind"),
        (limits, "%RETRY%G_T", 10, 6, "consumer-behind"),
        (limits, "T", 11, 6, "consumer-behind"),
        (limits, "%DLQ%G", 1, 6, "dead-letters"),
        ("expires_within = \"2h\"", "T", 1, 69 * 60, ""),
        ("expires_within = \"2h\"", "T", 1, 70 * 60, "unread-expires"),
        ("max_lag = 0\nreport = false", "T", 1, 70 * 60, ""),
    ] {
        assert_eq!(found(keys, topic, lag, minutes), wanted, "{keys} {topic} {lag} {minutes}");
    }
}

#[test]
fn unread_messages_expire_soon_in_the_last_quarter_of_their_retention() {
    let aged = |hours: u64, has_expired| {
        let mut it = Backlog { group: "G".into(), topic: "T".into(), lag: 3, has_expired, ..Backlog::default() };
        it.date(minute(0), minute(hours * 60), Some(Duration::from_secs(72 * 3600)), &Thresholds::default());
        warnings(&[it]).into_iter().map(|cause| cause.what.to_string()).collect::<String>()
    };
    assert_eq!(aged(53, false), "");
    assert!(aged(54, false).contains("in 18 h"), "{}", aged(54, false));
    assert_eq!(aged(90, true), "RocketMQ has deleted messages of T that consumer group G had not read");
}

#[test]
fn only_a_plain_name_goes_into_a_command() {
    let fix = |group: &str| {
        let stuck = Backlog { group: group.into(), lag: 1, stuck_since: Some(minute(0)), ..Backlog::default() };
        warnings(&[stuck]).remove(0).fix
    };
    assert!(fix("Billing").contains("`rocketmq-agent consumers Billing`"));
    assert!(fix("a|b").contains("`rocketmq-agent consumers`"));
}

#[test]
fn a_report_keeps_the_worst_backlogs_of_thousands() {
    let many = (0..5000).map(|lag| Backlog { group: format!("G{lag}").into(), lag, ..Backlog::default() });
    let stuck = Backlog { lag: 1, stuck_since: Some(minute(0)), ..Backlog::default() };
    let (quiet, near) =
        (Backlog { is_quiet: true, ..stuck.clone() }, Backlog::new("G", "T", 6, &thresholds("max_lag = 10")));
    let kept = worst(many.chain([quiet, stuck.clone(), near.clone()]).collect());
    assert_eq!((kept.len(), &kept[0], kept[1].lag, kept.last()), (REPORTED, &stuck, 4999, Some(&near)));
}

#[test]
fn deleted_messages_are_no_lag_and_are_a_finding_for_a_group_that_had_an_offset() {
    let seen = |has_offset| {
        let mut it = reading(&[0], 0);
        (it.queues[0].start, it.queues[0].has_offset) = (9, has_offset);
        let found = watch("")(0, it);
        (found.lag, ids(found))
    };
    assert_eq!([seen(true), seen(false)], [(0, vec!["unread-deleted".into()]), (0, vec![])]);
}

#[test]
fn a_broadcasting_group_is_never_stuck() {
    let (mut see, mut it) = (watch(""), reading(&[0], 1));
    it.readers.broadcasts = true;
    let found = [0, 60].map(|at| see(at, it.clone()))[1].clone();
    assert_eq!((found.lag, found.standing(), ids(found)), (0, Standing::Broadcasting, vec![]));
}

#[test]
fn a_deleted_group_has_one_finding_whose_command_ends_it() {
    let it = Backlog { group: "G".into(), lag: 3, has_expired: true, is_deleted: true, ..Backlog::default() };
    assert_eq!(Vec::from_iter(FINDINGS.iter().filter(|found| it.has(found))), [&finding::GROUP_DELETED]);
    assert!(it.cause_in("Shop", &finding::GROUP_DELETED, 0).fix.contains("deleteSubGroup -c Shop -g G -r true"));
}
