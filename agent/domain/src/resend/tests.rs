use super::{
    record::{ENDED_HALVES, HALF, SCHEDULE, TIMER},
    *,
};
use crate::health::delays::delay_levels;

const STORED: Timestamp = Timestamp(1_000_000);
const TO_ORDERS: &str = "REAL_TOPIC=Orders REAL_QID=2";

/// A record with its own data. Properties are written as `NAME=value`, with spaces between them.
struct Owned(&'static str, u32, BTreeMap<String, String>, &'static str);

fn stored(topic: &'static str, queue: u32, properties: &str, body: &'static str) -> Owned {
    let pairs = properties.split_whitespace().map(|pair| pair.split_once('=').unwrap());
    Owned(topic, queue, pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect(), body)
}

impl Owned {
    fn record(&self) -> Record<'_> {
        let Self(topic, queue, properties, body) = self;
        let (queue, body) = (*queue, body.as_bytes());
        Record {
            topic,
            queue,
            queue_offset: 7,
            sys_flag: 0,
            born: 1,
            stored: STORED,
            retries: 0,
            properties,
            body,
            is_whole: true,
        }
    }
}

fn master() -> Destination {
    let topics =
        [("Orders", false), ("Ledger", true), ("%RETRY%G", false), ("%RETRY%G_Orders", false), ("%DLQ%G", false)];
    Destination {
        topics: topics.map(|(name, is_ordered)| (name.to_owned(), Topic { queues: 4, is_ordered })).into(),
        consumer_groups: ["G".to_owned()].into(),
        delay_levels: delay_levels("1s 5s 1m 2h"),
        has_timer: true,
    }
}

fn words(fate: Fate) -> String {
    let Fate::Send(Resend { topic, queue, properties, .. }) = fate else { return format!("{fate:?}") };
    properties.iter().fold(format!("{topic}/{queue}"), |all, (name, value)| format!("{all} {name}={value}"))
}

/// Returns the fate of a record, that many seconds after it was stored.
fn after(seconds: u64, topic: &'static str, queue: u32, properties: &str) -> String {
    let now = STORED + Duration::from_secs(seconds);
    words(fate(&stored(topic, queue, properties, "x").record(), &master(), false, now))
}

/// Returns the numbers of the records that a later one replaces.
fn replaced(records: &[Owned]) -> Vec<u64> {
    let (mut copies, mut settled) = (Copies::default(), Settled::default());
    (0..).zip(records).for_each(|(number, it)| copies.take_in(number, &it.record(), &mut settled));
    (0..records.len() as u64).filter(|number| settled.contains(*number)).collect()
}

#[test]
fn a_message_keeps_what_its_producer_set_and_loses_what_the_broker_added() {
    let own = "INNER_MULTI_DISPATCH=%LMQ%a KEYS=k TAGS=t UNIQ_KEY=U colour=red";
    let added = "CLUSTER=C WAIT=false DELAY=3 TRAN_MSG=true TIMER_DELAY_SEC=9 INNER_MULTI_QUEUE_OFFSET=4";
    assert_eq!(after(0, "Orders", 3, &format!("{own} {added} {TO_ORDERS}")), format!("Orders/3 {own}"));
    assert_eq!(after(0, "Orders", 5, ""), "Orders/1", "the topic has fewer queues now");
    let (message, zstd, committed_over_ipv6) = (stored("Orders", 0, "", "x"), 0x201, 0x38);
    let record = Record { sys_flag: zstd | committed_over_ipv6, ..message.record() };
    assert!(matches!(fate(&record, &master(), false, STORED), Fate::Send(it) if it.sys_flag == zstd));
}

#[test]
fn a_delay_level_is_shortened_but_never_ends_early() {
    let level = |seconds| after(seconds, SCHEDULE, 3, &format!("DELAY=4 {TO_ORDERS}"));
    assert_eq!([level(0), level(7139)], ["Orders/2 DELAY=4"; 2]);
    assert_eq!([level(7140), level(7199), level(7200)], ["Orders/2 DELAY=3", "Orders/2 DELAY=1", "Orders/2"]);
    assert_eq!(after(0, SCHEDULE, 17, TO_ORDERS), "Orders/2 DELAY=4", "the master has fewer levels");
    assert_eq!(delay_levels("1s 5x"), []);
}

#[test]
fn a_timer_keeps_its_time_until_it_is_due() {
    let properties = format!("TIMER_DELAY_SEC=60 TIMER_OUT_MS=1060000 {TO_ORDERS}");
    assert_eq!(after(50, TIMER, 0, &properties), "Orders/2 TIMER_DELIVER_MS=1060001");
    assert_eq!(after(61, TIMER, 0, &properties), "Orders/2");
    let without = Destination { has_timer: false, ..master() };
    assert_eq!(
        fate(&stored(TIMER, 0, &properties, "x").record(), &without, false, STORED),
        Fate::Keep(Obstacle::Delay)
    );
}

#[test]
fn retries_and_dead_letters_go_to_their_own_topics() {
    let sent_back = "REAL_TOPIC=%RETRY%G REAL_QID=0 RETRY_TOPIC=Orders WAIT=false";
    assert_eq!(after(0, SCHEDULE, 2, sent_back), "%RETRY%G/0 DELAY=3 RETRY_TOPIC=Orders");
    assert_eq!(after(0, "%DLQ%G", 0, "DELAY=0 __SHARDINGKEY=a"), "%DLQ%G/0 __SHARDINGKEY=a");
    assert_eq!(after(0, "%RETRY%G_Orders", 0, ""), "Keep(Retry)");
}

#[test]
fn a_retry_is_sent_although_its_group_also_reads_an_ordered_topic() {
    let mut master = master();
    master.topics.insert("%RETRY%G".to_owned(), Topic { queues: 1, is_ordered: true });
    assert_eq!(words(fate(&stored("%RETRY%G", 0, "", "x").record(), &master, false, STORED)), "%RETRY%G/0");
}

#[test]
fn a_dead_letter_is_sent_although_its_topic_has_the_order_flag() {
    let mut master = master();
    master.topics.insert("%DLQ%G".to_owned(), Topic { queues: 1, is_ordered: true });
    assert_eq!(words(fate(&stored("%DLQ%G", 0, "", "x").record(), &master, false, STORED)), "%DLQ%G/0");
}

#[test]
fn records_of_rocketmq_are_never_sent() {
    for topic in [ENDED_HALVES, "RMQ_SYS_TRACE_TOPIC", "rmq_sys_REVIVE_LOG_C", "OFFSET_MOVED_EVENT"] {
        assert_eq!(after(0, topic, 0, ""), "Skip", "{topic}");
    }
    assert_eq!(after(0, TIMER, 0, "REAL_TOPIC=rmq_sys_REVIVE_LOG_C REAL_QID=0"), "Skip");
    for own in ["TIMER_ROLL_TIMES=1", "TIMER_DEL_UNIQKEY=U"] {
        assert_eq!(after(0, TIMER, 0, &format!("{own} TIMER_OUT_MS=2000000 {TO_ORDERS}")), "Skip");
    }
}

#[test]
fn messages_that_cannot_be_sent_safely_are_kept() {
    assert_eq!([after(0, "Ledger", 0, ""), after(0, "Orders", 0, "__SHARDINGKEY=a")], ["Keep(Ordered)"; 2]);
    assert_eq!(words(fate(&stored("Ledger", 1, "", "x").record(), &master(), true, STORED)), "Ledger/1");
    assert_eq!([HALF, "TRANS_CHECK_MAX_TIME_TOPIC"].map(|it| after(0, it, 0, TO_ORDERS)), ["Keep(Transaction)"; 2]);
    assert_eq!(after(0, "Deleted", 0, ""), "Keep(NoTopic)");
    assert_eq!(after(0, SCHEDULE, 0, ""), "Keep(Damaged)");
    let message = stored("Orders", 0, "", "x");
    let of = |record| words(fate(&record, &master(), false, STORED));
    assert_eq!(of(Record { sys_flag: 0xc0, ..message.record() }), "Keep(Batch)");
    assert_eq!(of(Record { is_whole: false, ..message.record() }), "Keep(Damaged)");
}

#[test]
fn each_delivered_copy_replaces_one_delayed_message() {
    let (delayed, copy) = (|body| stored(SCHEDULE, 0, TO_ORDERS, body), |body| stored("Orders", 2, "", body));
    assert_eq!(replaced(&[delayed("a"), delayed("b"), copy("b")]), [1]);
    assert_eq!(replaced(&[delayed("a"), delayed("a"), copy("a")]), [0]);
    assert_eq!(replaced(&[copy("a"), delayed("a"), stored("Orders", 1, "", "a")]), [0; 0]);
}

#[test]
fn a_transaction_leaves_its_committed_copy_or_its_last_half_or_nothing() {
    let half = || stored(HALF, 0, TO_ORDERS, "a");
    assert_eq!(replaced(&[half(), half(), stored("Orders", 2, "", "a")]), [0, 1]);
    assert_eq!(replaced(&[half(), half()]), [0]);
    assert_eq!(replaced(&[half(), stored(ENDED_HALVES, 0, "", "6,7,")]), [0], "rolled back");
    assert_eq!(replaced(&[half(), stored(ENDED_HALVES, 0, "", "17")]), [0; 0]);
}

#[test]
fn a_recalled_timer_is_not_sent_and_a_rolled_one_is() {
    let timer = |more: &str| stored(TIMER, 0, &format!("UNIQ_KEY=U TIMER_OUT_MS=5000 {TO_ORDERS} {more}"), "a");
    assert_eq!(replaced(&[timer(""), timer("TIMER_DEL_UNIQKEY=Orders+U")]), [0]);
    assert_eq!(replaced(&[timer(""), timer("TIMER_DEL_UNIQKEY=U")]), [0]);
    assert_eq!(replaced(&[timer(""), timer("TIMER_DEL_UNIQKEY=V"), timer("TIMER_ROLL_TIMES=1")]), [0; 0]);
}

#[test]
fn sent_messages_are_shown_for_a_day_and_kept_ones_for_good() {
    let ids = |progress: &Progress, hours: u64| -> Vec<String> {
        let now = STORED + Duration::from_secs(hours * 3600);
        progress.warnings(&"F", now).iter().map(|cause| cause.id.to_string()).collect()
    };
    let mut progress = Progress { sent: 3, ..Progress::default() };
    progress.keep(Obstacle::Ordered, "Ledger");
    assert_eq!(ids(&progress, 99), ["resending"]);
    progress.done_at = Some(STORED);
    assert_eq!(ids(&progress, 24), ["resent", "messages-kept"]);
    assert_eq!(ids(&progress, 25), ["messages-kept"]);
    let kept = progress.kept(&"F").unwrap().what;
    assert_eq!(kept, "1 of the messages in F were not sent again (ordered: 1); their topics include Ledger");
}
