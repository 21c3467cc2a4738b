//! Tests the topics of a master that was added, or that returned without topics.

use crate::{
    lab::{LONG, Lab, Sender, is_running, kill_9, poll, until},
    real::signal,
    rollout::with_file,
    traps::with_frozen_agent,
};
use rocketmq_agent::rocketmq::remoting::{SubscriptionGroup, TopicConfig};
use rustix::process::Signal;
use std::fs;

const GROUP: &str = "OrdersShop";
/// Queues, topics, consumer groups and offsets are in RocksDB.
pub const ROCKSDB: &str = "[broker.config]\nmappedFileSizeCommitLog = 1048576\nstoreType = \"defaultRocksDB\"\n";

pub fn a_master_that_lacks_topics_is_named_and_copy_topics_adds_them(lab: &mut Lab) {
    let (first, second) = (lab.broker("vm1", "broker-a"), lab.broker("vm2", "broker-b"));
    let topic = TopicConfig { write_queue_nums: 3, ..TopicConfig::new("Orders", 5) };
    let pid = lab.pid("vm2", "broker-b");
    with_frozen_agent(lab, "vm2", |lab| {
        kill_9(pid);
        until(LONG, "the second master has ended", || !is_running(pid));
        lab.wait(first.create_topic(&topic)).unwrap();
        lab.wait(first.create_subscription_group(&SubscriptionGroup::new(GROUP))).unwrap();
    });
    let said = lab.until_reason("vm2", "broker-b", "topics-missing");
    assert_eq!(said, "it lacks topics that the other masters have (1): Orders");
    let copy = |lab: &Lab, arguments: &[&str], status: i32| {
        let output = lab.agents[0].run(&[&["copy-topics"], arguments].concat());
        let said = String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(status), "{said}");
        said
    };
    let said = copy(lab, &["--dry-run"], 3);
    assert!(said.contains("broker-b: consumer group OrdersShop\n"), "{said}");
    let line = "broker-b: topic Orders (5 read and 3 write queues, perm 6), as on broker-a\n";
    assert!(said.contains(line) && !said.contains("TBW102"), "{said}");
    assert!(!lab.wait(second.topics()).unwrap().contains_key("Orders"), "nothing was changed");
    copy(lab, &["broker-a", "--yes"], 0);
    copy(lab, &["--yes"], 0);
    let there = lab.wait(second.topics()).unwrap().remove("Orders");
    assert_eq!(there.map(|it| (it.read_queue_nums, it.write_queue_nums, it.perm)), Some((5, 3, topic.perm)));
    assert!(lab.wait(second.subscription_groups()).unwrap().contains_key(GROUP));
    assert!(copy(lab, &["--dry-run"], 0).contains("no topic or consumer group is missing"));
    let audit = lab.agents[0].run(&["history", "--audit"]).stdout;
    let audit = String::from_utf8_lossy(&audit);
    let lines: Vec<&str> = audit.lines().filter(|line| line.contains("copy-topics")).collect();
    let said = "broker-b: consumer group OrdersShop, topic Orders";
    assert!(lines.len() == 2 && lines.iter().all(|line| line.contains(said)), "{audit}");
    assert!(lines[0].ends_with("created, and read back to verify") && lines[1].ends_with("asked for"), "{audit}");
    poll(LONG, "nothing is said any more", || match lab.instance("vm2", "broker-b")?.warnings {
        warnings if warnings.iter().any(|it| it.id == "topics-missing") => Err(format!("{warnings:?}")),
        _ => Ok(()),
    });
}

pub fn topics_of_the_file_are_on_every_master_and_get_more_queues(lab: &mut Lab) {
    let text = fs::read_to_string(lab.cluster_file()).unwrap();
    let declared = |queues: u32| {
        format!(
            "{text}\n[[topic]]\nname = \"Declared\"\nqueues = {queues}\ntype = \"fifo\"\n[[consumer_group]]\nname = \"Readers\"\nretries = 3\n"
        )
    };
    let beside = lab.dir.join("topics.toml");
    fs::write(&beside, declared(3)).unwrap();
    let plan = String::from_utf8(lab.agents[0].run(&["plan", &beside.display().to_string()]).stdout).unwrap();
    assert_eq!(plan, "vm1: broker-a gets topic Declared\nvm1: broker-a gets consumer group Readers\n");
    let pids = lab.pids();
    // Without it, the topic stays.
    for (text, queues) in [(declared(3), 3), (declared(5), 5), (text.clone(), 5), (declared(2), 5)] {
        with_file(lab, &text);
        for (host, name) in [("vm1", "broker-a"), ("vm2", "broker-b")] {
            let broker = lab.broker(host, name);
            poll(LONG, &format!("{name} has {queues} queues"), || {
                let topic = lab.wait(broker.topics()).map_err(|error| error.to_string())?.remove("Declared");
                let groups = lab.wait(broker.subscription_groups()).map_err(|error| error.to_string())?;
                let found =
                    topic.map(|it| (it.read_queue_nums, it.write_queue_nums, it.attributes.into_values().collect()));
                let wanted = Some((queues, queues, vec!["FIFO".to_owned()]));
                if found == wanted && groups.contains_key("Readers") { Ok(()) } else { Err(format!("{found:?}")) }
            });
        }
    }
    with_file(lab, &text);
    assert_eq!(lab.pids(), pids);
}

/// The broker's file of topics is valid but empty, as after a bug in RocketMQ 5.3.2. The messages are still in the
/// store.
pub fn topics_that_a_master_loses_at_once_are_named_and_made_again(lab: &mut Lab) {
    let topics = ["LostA", "LostB", "LostC", "LostD"];
    topics.iter().for_each(|topic| lab.create_topic(topic));
    let sender = Sender::start(lab, topics[0], "lost", 50);
    sender.until_acknowledged(50);
    let sent = sender.stop();
    // The agent then creates new copies at once, which include these topics.
    let (copies, config) = (lab.folder("vm1", "broker-a").join("config-copies"), "store/config/topics.json");
    let _ = fs::remove_dir_all(&copies);
    until(LONG, "there are copies", || copies.exists());
    let (pid, file) = (lab.pid("vm1", "broker-a"), lab.folder("vm1", "broker-a").join(config));
    with_frozen_agent(lab, "vm1", |_| {
        kill_9(pid);
        until(LONG, "the master has ended", || !is_running(pid));
        fs::write(&file, "{\"topicConfigTable\":{}}").unwrap();
    });
    // The advice comes while the broker still starts.
    let starting = poll(LONG, "it starts again", || {
        lab.instance("vm1", "broker-a")?.pid.filter(|it| *it != pid).ok_or("not yet".to_owned())
    });
    signal(starting, Signal::STOP);
    let said = lab.until_reason("vm1", "broker-a", "topics-lost");
    assert!(topics.iter().all(|topic| said.contains(topic)), "{said}");
    let shown = String::from_utf8(lab.agents[0].run(&["backup", "show", "broker-a"]).stdout).unwrap();
    assert!(topics.iter().all(|topic| shown.contains(&format!("topic {topic}: "))), "{shown}");

    signal(starting, Signal::CONT);
    let said = lab.agents[0].run(&["restore", "broker-a", "--yes"]);
    assert!(said.status.success(), "{said:?}");
    let there = lab.wait(lab.broker("vm1", "broker-a").topics()).unwrap();
    assert!(topics.iter().all(|topic| there.contains_key(*topic)), "{there:?}");
    lab.until_ready();
    lab.receive_all(topics[0], "AfterTheLoss", &sent);
}

pub fn topics_in_rocksdb_are_copied_and_made_again_too(lab: &mut Lab) {
    let topics = ["LostA", "LostB", "LostC", "LostD"];
    let broker = lab.broker("vm1", "broker-a");
    topics.iter().for_each(|topic| lab.wait(broker.create_topic(&TopicConfig::new(*topic, 4))).unwrap());
    lab.wait(broker.create_subscription_group(&SubscriptionGroup::new(GROUP))).unwrap();
    assert!(lab.wait(broker.subscription_groups()).unwrap().contains_key(GROUP));
    let made = lab.agents[0].run(&["backup", "now", "broker-a"]);
    assert!(made.status.success(), "{made:?}");
    let (pid, config) = (lab.pid("vm1", "broker-a"), lab.folder("vm1", "broker-a").join("store/config"));
    assert!(!config.join("topics.json").exists(), "they are in a file");
    with_frozen_agent(lab, "vm1", |_| {
        kill_9(pid);
        until(LONG, "the master has ended", || !is_running(pid));
        fs::remove_dir_all(config).unwrap();
    });
    let said = lab.until_reason("vm1", "broker-a", "topics-lost");
    assert!(topics.iter().all(|topic| said.contains(topic)), "{said}");
    let said = lab.agents[0].run(&["restore", "broker-a", "--yes"]);
    assert!(said.status.success(), "{said:?}");
    let there = lab.wait(lab.broker("vm1", "broker-a").topics()).unwrap();
    assert!(topics.iter().all(|topic| there.contains_key(*topic)), "{there:?}");
    let there = lab.wait(lab.broker("vm1", "broker-a").subscription_groups()).unwrap();
    assert!(there.contains_key(GROUP), "{:?}\n{}", there.keys(), String::from_utf8_lossy(&said.stdout));
    lab.until_ready();
}

pub fn import_lists_topics_and_consumer_groups(lab: &mut Lab) {
    let fifo =
        TopicConfig { attributes: [("message.type".into(), "FIFO".into())].into(), ..TopicConfig::new("Steps", 3) };
    lab.wait(lab.broker("vm1", "broker-a").create_topic(&fifo)).unwrap();
    let said = lab.agents[0].run(&["import", &lab.namesrv_list(), "--topics"]);
    let text = String::from_utf8(said.stdout).unwrap();
    for table in [
        "[[topic]]\nname = \"Steps\"\nqueues = 3\ntype = \"fifo\"\n",
        &format!("[[consumer_group]]\nname = \"{GROUP}\"\nretries = 16\n"),
    ] {
        assert!(text.contains(table), "{text}");
    }
}
