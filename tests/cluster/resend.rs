//! Tests that the messages of a commit log reach consumers when they are sent again from a set-aside file.

use crate::{
    by_hand::run,
    lab::{LONG, Lab, NO_TIMERS, kill_9, poll, until},
};
use rocketmq_agent::{
    host::{clock, files},
    rocketmq::remoting::{StoredMessage, SubscriptionGroup, TopicConfig},
};
use rocketmq_agent_domain::rocketmq::commit_log::{Frame, frame};
use std::{fs, path::PathBuf, process::Stdio};

/// Enough that the sender can be killed between two writes of its journal.
const PLAIN: usize = 2000;

pub fn lab(number: u16, version: &'static str) -> Lab {
    let lab = Lab::new(number, version, "single", 1, "[broker.config]\nmappedFileSizeCommitLog = 16777216\n");
    fs::write(lab.cluster_file(), fs::read_to_string(lab.cluster_file()).unwrap().replace(NO_TIMERS, "")).unwrap();
    lab
}

/// Returns the bytes of the broker's commit log, and its messages.
fn log(lab: &Lab) -> (Vec<u8>, Vec<StoredMessage>) {
    let mut bytes = fs::read(lab.folder("vm1", "broker-a").join(format!("store/commitlog/{:020}", 0))).unwrap();
    let (mut end, mut messages) = (0, Vec::new());
    while let Frame::Message { size, .. } = frame(&bytes[end..], end as u64) {
        messages.extend(StoredMessage::read(&mut bytes[end..][..size as usize].to_vec().into()));
        end += size as usize;
    }
    bytes.truncate(end);
    (bytes, messages)
}

/// Returns the messages whose key, which is also their body, has this prefix.
fn named<'m>(messages: &'m [StoredMessage], prefix: &str) -> Vec<&'m StoredMessage> {
    messages.iter().filter(|it| it.properties.get("KEYS").is_some_and(|key| key.starts_with(prefix))).collect()
}

/// Fills the log with every kind of message. Returns the bodies that consumers of `Orders` can read by then.
fn send_all_kinds(lab: &Lab) -> Vec<String> {
    let broker = lab.broker("vm1", "broker-a");
    // 4.x clears the flag of a topic that the NameServers do not list as ordered, so it is set again afterwards.
    assert!(
        lab.java(&["create-topic", "--cluster", "DefaultCluster", "--topic", "Ledger", "--queues", "4", "--order"]).0
    );
    lab.wait(broker.create_topic(&TopicConfig { order: true, ..TopicConfig::new("Ledger", 4) })).unwrap();
    lab.wait(broker.create_subscription_group(&SubscriptionGroup::new("Billing"))).unwrap();
    // 5.x gives the flag to the retry topic of a group that reads any ordered topic.
    let order = lab.version.starts_with('5');
    lab.wait(broker.create_topic(&TopicConfig { order, ..TopicConfig::new("%RETRY%Billing", 1) })).unwrap();
    lab.create_topic("Orders");
    lab.warm_up("Orders");
    let mut readable = lab.send_with("Orders", "due", 2, "DELAY=1");
    lab.send_with("Orders", "later", 2, "DELAY=18");
    lab.send_with("Orders", "half", 2, "TRAN_MSG=true,PGROUP=nobody,CHECK_IMMUNITY_TIME_IN_SECONDS=3600");
    lab.send_with("Ledger", "ordered", 2, "colour=blue");
    lab.send_with("%RETRY%Billing", "retry", 2, "RETRY_TOPIC=Orders");
    if lab.version.starts_with('5') {
        readable.extend(lab.send_with("Orders", "rung", 2, "TIMER_DELAY_SEC=2"));
        lab.send_with("Orders", "timer", 2, "TIMER_DELAY_SEC=3600");
    }
    assert!(lab.java(&["send", "--topic", "Orders", "--prefix", "large", "--count", "2", "--size", "9000"]).0);
    readable.extend(["large-0", "large-1"].map(String::from));
    readable.extend(lab.send_with("Orders", "plain", PLAIN, "TAGS=paid,colour=red"));
    lab.receive_all("Orders", "Reader", &readable);
    readable
}

fn set_aside(lab: &Lab, name: &str, bytes: &[u8]) -> PathBuf {
    let folder = lab.folder("vm1", "broker-a").join("set-aside");
    files::make_directory(&folder, 0o750, None).unwrap();
    files::write_file(&folder.join(name), bytes, 0o640, None).unwrap();
    folder.join(name)
}

/// Checks that each message has a copy under the same topic and queue, with everything that its producer set.
fn assert_copied(originals: &[&StoredMessage], copies: &[StoredMessage]) {
    let of_producer = |it: &StoredMessage| {
        let properties =
            ["KEYS", "TAGS", "UNIQ_KEY", "colour", "RETRY_TOPIC"].map(|name| it.properties.get(name).cloned());
        (it.topic.clone(), it.queue_id, it.flag, it.sys_flag, it.born_timestamp_ms, it.body.clone(), properties)
    };
    let copies: std::collections::BTreeSet<_> = copies.iter().map(of_producer).collect();
    assert!(!originals.is_empty());
    originals.iter().for_each(|it| assert!(copies.contains(&of_producer(it)), "no copy of {it:?}"));
}

pub fn set_aside_messages_are_delivered_again_although_the_sender_is_killed(lab: &mut Lab) {
    let readable = send_all_kinds(lab);
    let (bytes, before) = log(lab);
    let file = set_aside(lab, "0-1.messages", &bytes).display().to_string();
    lab.until_reason("vm1", "broker-a", "messages-set-aside");
    let since = || log(lab).1.split_off(before.len());
    assert_eq!(named(&since(), "plain").len(), 0, "nobody asked for it");

    let broker = lab.broker("vm1", "broker-a");
    let ends = || (0..4).map(|queue| lab.wait(broker.max_offset("Orders", queue)).unwrap()).collect::<Vec<_>>();
    let first = ends();
    // The group continues behind the originals, so it can read only copies.
    (0..).zip(&first).for_each(|(queue, end)| lab.wait(broker.set_offset("Reader", "Orders", queue, *end)).unwrap());
    let mut command = lab.agents[0].command(&["messages", &file, "--resend"]).stdout(Stdio::null()).spawn().unwrap();
    let journal = format!("{file}.journal");
    let began = clock::now();
    while !fs::read(&journal).is_ok_and(|text| !text.starts_with(br#"{"progress":{"sent":0,"#)) {
        assert!(clock::now().since(began) < LONG, "the journal has no sent message");
        std::thread::yield_now();
    }
    kill_9(command.id());
    assert!(!command.wait().unwrap().success() && named(&since(), "plain").len() < PLAIN, "it was killed half way");

    println!("  {}", lab.until_reason("vm1", "broker-a", "resent"));
    let kept = lab.until_reason("vm1", "broker-a", "messages-kept");
    assert!(kept.contains("(ordered: 2, open transaction: 2)") && kept.contains("Ledger, Orders"), "{kept}");
    lab.receive_all("Orders", "Reader", &readable);
    let copies = since();
    for prefix in ["plain", "large", "later", "retry"] {
        assert_copied(&named(&before, prefix), &copies);
    }
    assert!(named(&before, "large").iter().all(|it| it.sys_flag & 1 == 1), "the client compressed them");
    assert!(named(&copies, "plain").len() <= PLAIN + 256, "only the sends since the last journal are repeated");
    let topics = |prefix| named(&copies, prefix).iter().map(|it| it.topic.as_str()).collect::<Vec<_>>();
    assert_eq!((topics("due"), topics("ordered")), (vec!["Orders"; 2], vec![]));
    assert_eq!(topics("later"), ["SCHEDULE_TOPIC_XXXX"; 2]);
    assert!(!topics("half").contains(&"Orders"));
    if lab.version.starts_with('5') {
        assert_eq!(topics("rung"), ["Orders"; 2]);
        let times =
            |all| named(all, "timer").iter().map(|it| it.properties["TIMER_OUT_MS"].clone()).collect::<Vec<_>>();
        assert_eq!((topics("timer"), times(&copies)), (vec!["rmq_sys_wheel_timer"; 2], times(&before)));
    }

    let again = lab.agents[0].run(&["messages", &file, "--resend"]);
    assert_eq!(again.status.code(), Some(3), "{again:?}");
    assert_eq!(run(lab, "vm1", &["messages", &file, "--kept"]).1.lines().count(), 4);
    run(lab, "vm1", &["messages", &file, "--resend", "--ordered"]);
    assert_eq!(named(&since(), "plain").len(), named(&copies, "plain").len(), "nothing is sent twice");
    assert_copied(&named(&before, "ordered"), &since());
}

pub fn the_agent_sends_a_marked_file_by_itself(lab: &mut Lab) {
    let start = log(lab).0.len();
    lab.send_with("Orders", "marked", 5, "colour=green");
    set_aside(lab, "1-2.messages", &log(lab).0[start..]);
    set_aside(lab, "1-2.messages.resend", b"");
    until(LONG, "each message has a copy", || named(&log(lab).1, "marked").len() == 10);
    poll(LONG, "status says so", || match lab.instance("vm1", "broker-a")?.warnings {
        all if all.iter().any(|it| it.id == "resent" && it.what.contains("1-2.messages")) => Ok(()),
        all => Err(format!("{all:?}")),
    });
}
