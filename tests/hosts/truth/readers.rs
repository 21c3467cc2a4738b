//! Consumer groups that do not get their messages.

use super::{
    application::Application,
    json,
    notices::{listen, until_told},
};
use crate::{
    aged::past::{GROUP, create, expire, grow, master, send},
    lab::Lab,
    operations::ok,
    real::{LONG, poll, until},
};
use rocketmq_agent::rocketmq::remoting::{OutgoingMessage, TopicConfig};
use serde_json::Value;

fn row(lab: &Lab, group: &str, topic: &str) -> Value {
    let found = json(lab, &format!("consumers {group}"));
    found["backlogs"].as_array().unwrap().iter().find(|it| it["topic"] == topic).cloned().unwrap_or_default()
}

pub fn groups_that_miss_messages_are_named_with_their_members(lab: &mut Lab) {
    ["Orders", "Refunds"].iter().for_each(|topic| lab.create_topic(topic));
    let lost = Application::start(lab, "Returned:Orders:*:again");
    lost.freeze();
    let _one = Application::start(
        lab,
        "Returned:Orders:*:again Topics:Orders:*:a Tags:Orders:x:a Twins:Orders:*:same Sound:Orders:x||y:a Caches:Orders:*:a:all",
    );
    let _other = Application::start(
        lab,
        "Topics:Refunds:*:b Tags:Orders:y:b Twins:Orders:*:same Sound:Orders:y||x:b Orders Refunds",
    );
    for topic in ["Orders", "Refunds"] {
        ["Caches", "Sound"]
            .iter()
            .for_each(|group| lab.wait(master(lab, GROUP).set_offset(group, topic, 0, 0)).unwrap());
    }
    for (group, topic, state) in [
        ("Returned", "Orders", Some("same-client-id")),
        ("Topics", "Orders", Some("subscriptions-differ")),
        ("Topics", "Refunds", Some("subscriptions-differ")),
        ("Tags", "Orders", Some("subscriptions-differ")),
        ("Twins", "Orders", Some("same-client-id")),
        ("Caches", "Orders", Some("broadcasting")),
        ("Sound", "Orders", Some("up-to-date")),
        ("Sound", "Refunds", None),
    ] {
        poll(LONG, &format!("{group} is {state:?} in {topic}"), || match row(lab, group, topic) {
            row if row["state"].as_str() == state => Ok(()),
            row => Err(row.to_string()),
        });
    }
    println!(
        "{}{}",
        ok(lab.host("vm1"), "consumers Topics Tags Twins Caches Sound"),
        ok(lab.host("vm1"), "explain Tags")
    );
    for id in ["subscriptions-differ", "same-client-id"] {
        assert_eq!(lab.until_reason("vm1", GROUP, id).matches("10.77.0.254:").count(), 2);
    }
    let journal = lab.host("vm1").journal("rocketmq-agent", 1000);
    assert!(!journal.contains("group Returned"), "a dead connection counts as a member: {journal}");
    // Both have an offset in this topic, and neither waits for it.
    send(lab, GROUP, "Refunds", "late", 100);
    poll(LONG, "`unread` leaves them out a minute after their start", || {
        let unread = crate::vm::text(&lab.host("vm1").exec(&["rocketmq-agent", "unread", GROUP]));
        let named = ["Drawers: ", "Caches: ", "Sound: "].map(|it| unread.contains(it));
        if named == [true, false, false] { Ok(()) } else { Err(unread) }
    });
}

pub fn messages_that_were_deleted_unread_are_notified(lab: &mut Lab) {
    listen(lab);
    create(lab, GROUP, "Late");
    lab.receive_all("Late", "Sleeper", &send(lab, GROUP, "Late", "read", 10));
    send(lab, GROUP, "Late", "deleted", 70);
    create(lab, GROUP, "Void");
    send(lab, GROUP, "Void", "deleted", 20);
    lab.wait(master(lab, GROUP).set_offset("Sleeper", "Void", 0, 1)).unwrap();
    grow(lab, GROUP, 30);
    send(lab, GROUP, "Late", "kept", 5);
    ["vm1", "vm2"].iter().for_each(|host| expire(lab, host));
    assert_eq!(["Late", "Void"].map(|topic| row(lab, "Sleeper", topic)["lag"].take()), [5, 0]);
    until_told(lab, "unread-deleted", "Sleeper");
    send(lab, GROUP, "Void", "new", 3);
    poll(LONG / 8, "only the new ones count", || {
        (row(lab, "Sleeper", "Void")["lag"] == 3).then_some(()).ok_or(String::new())
    });
}

pub fn lag_counts_a_hidden_queue_behind_an_empty_one(lab: &mut Lab) {
    let broker = master(lab, GROUP);
    lab.wait(broker.create_topic(&TopicConfig::new("Shrunk", 8))).unwrap();
    lab.wait(broker.send(OutgoingMessage::new("Shrunk", 6, "hidden"))).unwrap();
    create(lab, GROUP, "Shrunk");
    lab.wait(broker.set_offset("Sleeper", "Shrunk", 0, 0)).unwrap();
    assert_eq!(row(lab, "Sleeper", "Shrunk")["unreadable"], 1);
}

/// Another group has read everything, and so has one of the two members.
pub fn no_switchover_leaves_behind_what_a_broadcasting_member_has_not_read(lab: &mut Lab) {
    create(lab, GROUP, "News");
    let members = ["slow", "fast"].map(|name| Application::start(lab, &format!("Screens:News:*:{name}:all")));
    let mut sent = Vec::new();
    until(LONG, "both members get messages", || {
        sent.extend(send(lab, GROUP, "News", &format!("n{}", sent.len()), 100));
        members.iter().all(|it| !it.lines("got ").is_empty())
    });
    lab.receive_all("News", "Archive", &sent);
    grow(lab, GROUP, 30);
    expire(lab, "vm2");
    let preview = || lab.vms[0].exec(&["rocketmq-agent", "group", "switchover", GROUP, "--dry-run"]);
    let (refusal, [slow, _fast]) = (preview(), members);
    assert!(refusal.status.code() == Some(1) && crate::vm::text(&refusal).contains("News@Screens: "), "{refusal:?}");
    drop(slow);
    poll(LONG, "the other member holds nothing back", || match preview() {
        said if said.status.code() == Some(3) => Ok(()),
        said => Err(crate::vm::text(&said)),
    });
}
