//! Consumer groups that do not get their messages.

use super::{application::Application, json};
use crate::{
    aged::past::{GROUP, create, expire, grow, master, send},
    lab::Lab,
    operations::ok,
    real::{LONG, poll},
};
use serde_json::Value;

fn row(lab: &Lab, group: &str, topic: &str) -> Value {
    let found = json(lab, &format!("consumers {group}"));
    found["backlogs"].as_array().unwrap().iter().find(|it| it["topic"] == topic).cloned().unwrap_or_default()
}

pub fn groups_that_miss_messages_are_named_with_their_members(lab: &mut Lab) {
    ["Orders", "Refunds"].iter().for_each(|topic| lab.create_topic(topic));
    let _one = Application::start(
        lab,
        "Topics:Orders:*:a Tags:Orders:x:a Twins:Orders:*:same Sound:Orders:x||y:a Caches:Orders:*:a:all",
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
    // Both have an offset in this topic, and neither waits for it.
    send(lab, GROUP, "Refunds", "late", 100);
    poll(LONG, "`unread` leaves them out a minute after their start", || {
        let unread = crate::vm::text(&lab.host("vm1").exec(&["rocketmq-agent", "unread", GROUP]));
        let named = ["Drawers: ", "Caches: ", "Sound: "].map(|it| unread.contains(it));
        if named == [true, false, false] { Ok(()) } else { Err(unread) }
    });
}

pub fn messages_that_were_deleted_unread_are_notified(lab: &mut Lab) {
    let vm = lab.host("vm1");
    vm.ok(&["install", "-d", "-o", "nobody", "/var/lib/told"]);
    let program = "[[program]]\ncommand = [\"/bin/sh\", \"-c\", \"cat >> /var/lib/told/all\"]\nuser = \"nobody\"\n";
    vm.write_secret("etc/rocketmq-agent/notify.toml", program);
    create(lab, GROUP, "Late");
    lab.receive_all("Late", "Sleeper", &send(lab, GROUP, "Late", "read", 10));
    send(lab, GROUP, "Late", "deleted", 70);
    grow(lab, GROUP, 30);
    send(lab, GROUP, "Late", "kept", 5);
    ["vm1", "vm2"].iter().for_each(|host| expire(lab, host));
    poll(LONG, "the receiver is told", || {
        let told = std::fs::read_to_string(vm.path("var/lib/told/all")).unwrap_or_default();
        let notices = serde_json::Deserializer::from_str(&told).into_iter::<Value>().map_while(Result::ok);
        let mut new = notices.flat_map(|it| it["new"].as_array().cloned().unwrap_or_default());
        new.find(|it| it["id"] == "unread-deleted" && it["what"].to_string().contains("Sleeper"))
            .ok_or(format!("{} bytes", told.len()))
    });
    assert_eq!(row(lab, "Sleeper", "Late")["lag"], 5);
}
