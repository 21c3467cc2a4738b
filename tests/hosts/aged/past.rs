//! Gives a group a past, and reads what its members have.

use crate::{
    commit_logs::Log,
    lab::Lab,
    real::{LONG, made, poll, until},
    vm::{self, DATA, Vm},
};
use rocketmq_agent::rocketmq::remoting::{Broker, OutgoingMessage, SendStatus, TOOLS_CONSUMER_GROUP, TopicConfig};
use std::{
    fs::File,
    process::Command,
    time::{Duration, SystemTime},
};

pub const GROUP: &str = "broker-a";

pub fn master(lab: &Lab, group: &str) -> Broker {
    lab.broker(lab.master_of(group), group)
}

pub fn slave_host(lab: &Lab) -> &'static str {
    if lab.master_of(GROUP) == "vm1" { "vm2" } else { "vm1" }
}

/// Creates a topic with one queue in one group.
pub fn create(lab: &Lab, group: &str, topic: &str) {
    lab.wait(master(lab, group).create_topic(&TopicConfig::new(topic, 1))).unwrap();
}

pub fn mqadmin(lab: &Lab, words: &str) -> String {
    let output = Command::new("java")
        .env("ROCKETMQ_HOME", lab.vms[0].path(&format!("{DATA}/dist/{}", lab.version)))
        .args(["-Xmx128m", "-XX:TieredStopAtLevel=1", &format!("-Duser.home={}", lab.dir.display()), "-cp"])
        .arg(made(&format!("client-{}/lib", lab.version)).join("*"))
        .arg("org.apache.rocketmq.tools.command.MQAdminStartup")
        .args(words.split(' '))
        .args(["-n", &lab.namesrv_list()])
        .output();
    vm::text(&output.unwrap())
}

/// Deletes a topic on the masters. Without a timer wheel `mqadmin` fails half way, so its request is sent directly.
pub fn delete(lab: &Lab, topic: &str) {
    if !lab.has_timers() {
        return lab.wait(master(lab, GROUP).delete_queues(topic)).unwrap();
    }
    let said = mqadmin(lab, &format!("deleteTopic -c DefaultCluster -t {topic}"));
    assert!(said.contains("success"), "{said}");
}

pub fn is_acknowledged(lab: &Lab, broker: &Broker, topic: &str, body: String) -> bool {
    lab.wait(broker.send(OutgoingMessage::new(topic, 0, body))).is_ok_and(|sent| sent.status == SendStatus::SendOk)
}

/// Waits until the group's master acknowledges a send. Its first one loads half of its classes.
pub fn warm_up(lab: &Lab, group: &str) -> Broker {
    let broker = master(lab, group);
    until(LONG, "the master takes sends", || is_acknowledged(lab, &broker, "Warm", "up".to_owned()));
    broker
}

/// Sends messages to a topic's first queue. Returns their bodies.
pub fn send(lab: &Lab, group: &str, topic: &str, prefix: &str, count: usize) -> Vec<String> {
    let (broker, bodies) = (warm_up(lab, group), Vec::from_iter((0..count).map(|number| format!("{prefix}-{number}"))));
    bodies.iter().for_each(|body| assert!(is_acknowledged(lab, &broker, topic, body.clone()), "{body}"));
    bodies
}

/// Lets a group's log grow by so many MiB of messages that no consumer group waits for.
pub fn grow(lab: &Lab, group: &str, mebibytes: u64) {
    let broker = warm_up(lab, group);
    let end = || lab.wait(broker.max_offset("Ballast", 0)).unwrap();
    let wanted = end() + 4 * mebibytes as i64;
    until(LONG, "the log has grown", || {
        (end()..wanted).all(|_| is_acknowledged(lab, &broker, "Ballast", "x".repeat(256 << 10))) && end() >= wanted
    });
    for topic in ["Ballast", "Warm"] {
        let end = lab.wait(broker.max_offset(topic, 0)).unwrap();
        lab.wait(broker.set_offset(TOOLS_CONSUMER_GROUP, topic, 0, end)).unwrap();
    }
}

/// Fills a host's data disk with the file `ballast`.
pub fn fill_to(vm: &Vm, percent: u64) {
    let disk = rustix::fs::statvfs(vm.path(DATA)).unwrap();
    let used = disk.f_blocks - disk.f_bfree;
    let more = ((used + disk.f_bavail) * percent / 100 - used) * disk.f_frsize;
    vm.ok(&["fallocate", "--length", &more.to_string(), &format!("/{DATA}/ballast")]);
}

/// Lets retention delete all but the newest files of a member's log.
pub fn expire(lab: &Lab, host: &str) {
    let log = Log::new(lab, host, GROUP);
    let files = log.files();
    // The last file is made ahead of its use.
    let (expired, kept) = files.split_at(files.len() - 3);
    for (_, file) in expired {
        let old = SystemTime::now() - Duration::from_secs(30 * 24 * 3600);
        File::options().write(true).open(file).unwrap().set_modified(old).unwrap();
    }
    until(LONG, "retention deletes them", || log.start() == Some(kept[0].0));
}

/// Returns the offset and the body of each message in a member's queue.
pub fn queue(lab: &Lab, host: &str, topic: &str) -> Result<Vec<(i64, String)>, String> {
    let broker = Broker::new(&lab.client, lab.instance(host, GROUP)?.address.to_string(), Duration::from_secs(8));
    let read = async {
        let (mut at, end) = (broker.min_offset(topic, 0).await?, broker.max_offset(topic, 0).await?);
        let mut all = Vec::new();
        while at < end {
            let pulled = broker.pull(TOOLS_CONSUMER_GROUP, topic, 0, at, 1).await?;
            all.extend(pulled.messages.iter().map(|it| (at, String::from_utf8_lossy(&it.body).into_owned())));
            at += 1;
        }
        anyhow::Ok(all)
    };
    lab.wait(read).map_err(|error| format!("{error:#}"))
}

/// Checks that the master's queue has these messages and no others, and that the official consumer gets them.
pub fn delivers(lab: &Lab, topic: &str, reader: &str, bodies: &[String]) {
    let found = Vec::from_iter(queue(lab, lab.master_of(GROUP), topic).unwrap().into_iter().map(|(_, body)| body));
    let missing = bodies.iter().filter(|body| !found.contains(body)).count();
    assert_eq!((missing, found.len()), (0, bodies.len()), "the missing messages, and all in the queue");
    lab.receive_all(topic, reader, bodies);
}

/// Waits until each offset of a queue gives the same message on both members.
pub fn until_members_agree(lab: &Lab, topic: &str) {
    poll(2 * LONG, "both members have the same queue", || {
        match (queue(lab, "vm1", topic)?, queue(lab, "vm2", topic)?) {
            (one, other) if one == other => Ok(()),
            (one, other) => {
                Err(format!("{} from {:?}, and {} from {:?}", one.len(), one.first(), other.len(), other.first()))
            }
        }
    });
}
