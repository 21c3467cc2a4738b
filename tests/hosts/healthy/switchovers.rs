//! An administrator changes masters, and changes topics and consumer groups just before.

use super::{
    day::Day,
    deletions::{add_reader, fill},
};
use crate::{
    aged::past::{GROUP, create, master, send, slave_host, until_members_agree},
    lab::Lab,
    members::never,
    operations::ok,
    real::{LONG, poll, until},
    truth::application::Application,
};
use rocketmq_agent::rocketmq::remoting::{
    Broker, OutgoingMessage, Perm, ResponseCode, TOOLS_CONSUMER_GROUP, TopicConfig,
};
use rocketmq_agent_domain::{health::fence::Fence, vocabulary::Check};
use std::{
    fs,
    time::{Duration, Instant},
};

/// A drain takes 35 s or more. A slave copies its master's tables once a minute.
const LAST_SECONDS: Duration = Duration::from_secs(30);

fn offset(lab: &Lab, broker: &Broker, topic: &str, group: &str) -> Option<i64> {
    lab.wait(broker.consumer_offsets()).unwrap().get(&format!("{topic}@{group}")).map(|it| it[&0])
}

/// Deletes a topic's messages as administrators do: with the topic, which they then create again.
fn empty(lab: &Lab, topic: &str) {
    lab.wait(master(lab, GROUP).delete_queues(topic)).unwrap();
    create(lab, GROUP, topic);
}

fn is_empty(lab: &Lab, topic: &str) {
    assert_eq!(lab.wait(master(lab, GROUP).max_offset(topic, 0)).unwrap(), 0, "the messages of {topic} are back");
}

/// Topics and consumer groups that are changed together. Their names end with one suffix.
pub struct Changes(pub String);

impl Changes {
    fn name(&self, what: &str) -> String {
        format!("{what}{}", self.0)
    }

    /// Creates them, and waits until the slave has them.
    pub fn prepare(&self, lab: &Lab) {
        let read = self.name("Read");
        for topic in ["Read", "Deleted", "Closed"] {
            fill(lab, &self.name(topic), "kept", 20);
        }
        lab.wait(master(lab, GROUP).create_topic(&TopicConfig::new(self.name("Shrunk"), 8))).unwrap();
        ["Leaver", "Rewound"].iter().for_each(|group| add_reader(lab, &read, &self.name(group)));
        let slave = lab.broker(slave_host(lab), GROUP);
        until(LONG, "the slave has them", || {
            self.offset(lab, &slave, "Rewound") == Some(10)
                && lab.wait(slave.topics()).unwrap().contains_key(&self.name("Shrunk"))
        });
    }

    fn offset(&self, lab: &Lab, broker: &Broker, group: &str) -> Option<i64> {
        offset(lab, broker, &self.name("Read"), &self.name(group))
    }

    /// Sends the requests of `mqadmin`, whose JVM would take longer than the last seconds.
    pub fn make(&self, lab: &Lab, broker: &Broker) {
        lab.wait(broker.delete_queues(&self.name("Deleted"))).unwrap();
        let closed = TopicConfig { perm: Perm(4), ..TopicConfig::new(self.name("Closed"), 1) };
        for topic in [closed, TopicConfig::new(self.name("Shrunk"), 2)] {
            lab.wait(broker.create_topic(&topic)).unwrap();
        }
        lab.wait(broker.delete_group(&self.name("Leaver"))).unwrap();
        lab.wait(broker.set_offset(&self.name("Rewound"), &self.name("Read"), 0, 3)).unwrap();
    }

    pub fn have_stayed(&self, lab: &Lab) {
        let broker = master(lab, GROUP);
        let (topics, groups) = (lab.wait(broker.topics()).unwrap(), lab.wait(broker.subscription_groups()).unwrap());
        let found = ["Deleted", "Closed", "Shrunk"].map(|it| topics.get(&self.name(it)));
        let found = found.map(|it| it.map(|it| (it.perm.0, it.read_queue_nums)));
        let offsets = ["Leaver", "Rewound"].map(|it| self.offset(lab, &broker, it));
        let has_leaver = groups.contains_key(&self.name("Leaver"));
        assert_eq!((found, offsets, has_leaver), ([None, Some((4, 1)), Some((6, 2))], [None, Some(3)], false));
        is_empty(lab, &self.name("Deleted"));
    }
}

/// Switches the master over, and makes changes in the last seconds of its drain. Returns the command's screen.
pub fn switch_over(lab: &Lab, changes: &Changes) -> String {
    switch_over_with(lab, changes, || {})
}

/// The same, with `meanwhile` between the changes and the end of the command.
fn switch_over_with(lab: &Lab, changes: &Changes, meanwhile: impl FnOnce()) -> String {
    let (host, old, heir) = (lab.master_of(GROUP), master(lab, GROUP), slave_host(lab));
    let line = format!("rocketmq-agent group switchover {GROUP} --yes > /root/screen 2>&1");
    let mut command = lab.vms[0].begin(&["sh", "-c", &line]);
    until(LONG, "the drain begins", || lab.instance(host, GROUP).unwrap().fences.contains(&Fence::Restart));
    let began = Instant::now();
    until(LONG, "the drain is about to end", || began.elapsed() >= LAST_SECONDS);
    changes.make(lab, &old);
    meanwhile();
    let (status, screen) = (command.wait().unwrap(), lab.vms[0].read("root/screen"));
    println!("{screen}");
    assert!(status.success());
    lab.until_ready();
    assert_eq!(lab.master_of(GROUP), heir);
    screen
}

pub fn a_switchover_shows_its_steps_and_keeps_the_last_changes(lab: &mut Lab) {
    let changes = Changes(String::new());
    changes.prepare(lab);
    let mut day = Day::begin(lab, "switch");
    let screen = day.switching(lab, || switch_over(lab, &changes));
    changes.have_stayed(lab);
    assert!(screen.contains("4 of 5: vm2 starts as master") && !screen.contains("waiting:"), "{screen}");
    let status = ok(&lab.vms[0], "status");
    assert!(status.contains("cluster rebalance"), "{status}");
    day.end(lab);
}

/// A start builds queues for all messages behind the last one that has a queue.
pub fn deleted_messages_stay_away_if_they_end_the_log(lab: &mut Lab) {
    let changes = Changes("Last".to_owned());
    changes.prepare(lab);
    fill(lab, "EmptiedLast", "old", 20);
    switch_over_with(lab, &changes, || empty(lab, "EmptiedLast"));
    changes.have_stayed(lab);
    is_empty(lab, "EmptiedLast");
}

/// A master of 5.x can write while it stops, and the heir may miss those messages. To make that certain, the master
/// stops late here, and gets a message after its heir has ended.
pub fn a_deleted_topic_stays_away_if_the_heir_must_fetch_the_last_message(lab: &mut Lab) {
    let changes = Changes("Fetched".to_owned());
    fill(lab, "EmptiedFirst", "old", 20);
    changes.prepare(lab);
    empty(lab, "EmptiedFirst");
    until_members_agree(lab, "EmptiedFirst");
    lab.until_ready();
    let (vm, old, unit) = (lab.host(lab.master_of(GROUP)), master(lab, GROUP), format!("rocketmq-{GROUP}.service"));
    let (heir, folder) = (slave_host(lab), format!("etc/systemd/system/{unit}.d"));
    let pid = lab.pid(heir, GROUP);
    fs::create_dir_all(vm.path(&folder)).unwrap();
    let waits = "[Service]\nExecStop=/bin/sh -c 'until [ -e /var/lib/rocketmq/may-stop ]; do sleep 1; done'\n";
    vm.write(&format!("{folder}/late.conf"), waits);
    vm.ok(&["systemctl", "daemon-reload"]);
    let screen = switch_over_with(lab, &changes, || {
        until(LONG, "the heir has ended", || lab.host(heir).property(&unit, "MainPID") != pid.to_string());
        lab.wait(old.send(OutgoingMessage::new(changes.name("Read"), 0, "last".to_owned()))).unwrap();
        vm.ok(&["touch", "/var/lib/rocketmq/may-stop"]);
    });
    fs::remove_dir_all(vm.path(&folder)).unwrap();
    vm.ok(&["systemctl", "daemon-reload"]);
    assert_eq!(lab.wait(master(lab, GROUP).max_offset(&changes.name("Read"), 0)).unwrap(), 21);
    changes.have_stayed(lab);
    is_empty(lab, "EmptiedFirst");
    let next = send(lab, GROUP, &changes.name("Read"), "next", 1);
    lab.receive_all(&changes.name("Read"), "TailReader", &[next, vec!["last".to_owned()]].concat());
    let warnings = lab.instance(heir, GROUP).unwrap().warnings;
    assert!(!warnings.iter().any(|it| it.id == "tail-repaired"), "{warnings:?}");
    // The late stop can make its step overdue, but the heir must not keep the minute of a promotion.
    assert!(!screen.contains("accepts sends from"), "{screen}");
}

/// The slave's agent looks every 10 s. The first topic makes it compare queues at its second look, up to where the log
/// ended at the first. The other topic comes and goes between these two.
pub fn a_topic_that_lived_for_a_moment_stays_away_after_an_election(lab: &mut Lab) {
    let heir = slave_host(lab);
    fill(lab, "Compared", "kept", 1);
    until(LONG, "the queues were compared", || lab.instance(heir, GROUP).unwrap().checks.queues == Some(Check::Passed));
    fill(lab, "Lasting", "kept", 1);
    let began = Instant::now();
    until(LONG, "the first look is over", || began.elapsed() >= Duration::from_secs(10));
    fill(lab, "Brief", "old", 5);
    lab.wait(master(lab, GROUP).delete_queues("Brief")).unwrap();
    ok(&lab.vms[0], &format!("group switchover {GROUP} --yes"));
    lab.until_ready();
    assert_eq!(lab.master_of(GROUP), heir);
    create(lab, GROUP, "Brief");
    is_empty(lab, "Brief");
}

/// The first consumer ends without acknowledgements, so the broker hands its messages out again after a minute.
pub fn an_election_repeats_no_acknowledged_pop_message(lab: &mut Lab) {
    let (sent, changes) = (fill(lab, "Popped", "popped", 20), Changes("Elected".to_owned()));
    lab.receive_all("Popped", "Puller", &sent);
    let former = master(lab, GROUP);
    let words = format!("{} Popped Retriers", former.address());
    let first = Application::of_class(lab, "Pop", &format!("{words} 20 unacknowledged"));
    until(LONG, "the first consumer has all messages", || first.lines("missing=") == ["0"]);
    let second = Application::of_class(lab, "Pop", &format!("{words} follow"));
    changes.prepare(lab);
    poll(LONG, "the retries arrive", || match second.lines("body ").len() {
        20.. => Ok(()),
        count => Err(format!("{count} of 20")),
    });
    switch_over(lab, &changes);
    // A consumer needs up to 30 s for the new route, and 20 s for its next assignment.
    let later = fill(lab, "Popped", "later", 1);
    let refusal = lab.wait(former.pull(TOOLS_CONSUMER_GROUP, "Popped", 0, 0, 1)).err();
    assert_eq!(
        refusal.and_then(|it| it.response_code()),
        Some(ResponseCode::NO_PERMISSION),
        "it would deliver that too"
    );
    until(LONG, "the consumer reads from the new master", || {
        second.lines("body ").contains(&later[0]) && offset(lab, &master(lab, GROUP), "Popped", "Retriers") == Some(21)
    });
    never(Duration::from_secs(30), "an acknowledged message comes again", || second.lines("body ").len() > 21);
    until(LONG, "the former master serves reads again", || !lab.wait(former.refuses_reads()).unwrap());
    changes.have_stayed(lab);
}
