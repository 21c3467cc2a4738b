//! Holds back sends from a broker whose disk is full. RocketMQ refuses sends from 90 % on, but first checks its disk a
//! minute after its start (`DefaultMessageStore.addScheduleTask`, 4.7.0-5.5.0). Until then it acknowledges sends that a
//! full disk never stores. With `startAcceptSendRequestTimeStamp` the broker refuses sends from its first moment on. It
//! reads the key at each send (`SendMessageProcessor.preSend`), and the key can be set in the file and online.

use crate::{
    desired::{Desired, Instance},
    rocketmq::{
        DISK_REFUSES,
        online::{FENCED, OnlineKey, PERMISSION},
        properties,
    },
    vocabulary::InstanceName,
};
use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
};

/// The key's unit is milliseconds since 1970; the default is 0.
pub const KEY: OnlineKey = OnlineKey::StartAcceptSendRequestTimeStamp;
/// RocketMQ accepts sends again only from this used part down (`CleanCommitLogService.isSpaceToDelete`, 4.7.0-5.5.0).
const RESUMES: f64 = 0.85;
/// On 4.x these options can raise both limits (`CleanCommitLogService`, 4.5.2-4.9.7).
const OPTIONS: [&str; 2] =
    ["-Drocketmq.broker.diskSpaceWarningLevelRatio=", "-Drocketmq.broker.diskSpaceCleanForciblyRatio="];

/// Returns whether the agent must hold back sends from an instance. `used` is the used part of its disk. `before` says
/// whether sends are held back now, and is called only if that matters. An unknown value changes nothing, and neither
/// does a key that the cluster file sets.
pub fn is_due(instance: &Instance, used: Option<f64>, before: impl FnOnce() -> bool) -> bool {
    let (Some(broker), Some(used)) = (&instance.broker, used) else { return before() };
    let [full, resumes] = [(OPTIONS[0], DISK_REFUSES), (OPTIONS[1], RESUMES)].map(|(option, default)| {
        let set = instance.launch.arguments.iter().rev().find_map(|it| it.strip_prefix(option)?.parse().ok());
        set.filter(|_| !instance.version.is_5()).map_or(default, |set: f64| set.max(default))
    });
    !broker.config.contains_key(KEY.name()) && (used > full || used > resumes && before())
}

/// Returns whether a broker.conf, or a broker's reported configuration, shows that the agent holds back sends.
pub fn says_so(config: &BTreeMap<String, String>) -> bool {
    config.get(KEY.name()).is_some_and(|value| value == FENCED)
}

/// Returns whether a broker that starts from this broker.conf has no write permission.
pub fn is_read_only(config: &BTreeMap<String, String>) -> bool {
    config.get(PERMISSION).is_some_and(|value| value == "4")
}

/// Returns the path of a broker's broker.conf.
pub fn conf(instance: &Instance) -> PathBuf {
    instance.launch.directory.join("conf/broker.conf")
}

/// Returns what the host should have, with sends held back in the files of these brokers. Their fingerprints stay the
/// same, and so does a value that the cluster file sets.
pub fn fenced<'d>(desired: &'d Desired, brokers: &BTreeSet<InstanceName>) -> Cow<'d, Desired> {
    let is_free = |name: &&InstanceName| {
        desired.instance(name).and_then(|it| it.broker.as_ref()).is_some_and(|it| !it.config.contains_key(KEY.name()))
    };
    with_line(Cow::Borrowed(desired), &brokers.iter().filter(is_free).cloned().collect(), KEY.name(), FENCED)
}

/// Returns the same for brokers that start without write permission.
pub fn read_only<'d>(desired: Cow<'d, Desired>, brokers: &BTreeSet<InstanceName>) -> Cow<'d, Desired> {
    with_line(desired, brokers, PERMISSION, "4")
}

/// If a key occurs twice, RocketMQ takes the last one (`java.util.Properties`).
fn with_line<'d>(
    desired: Cow<'d, Desired>,
    brokers: &BTreeSet<InstanceName>,
    key: &str,
    value: &str,
) -> Cow<'d, Desired> {
    if brokers.is_empty() {
        return desired;
    }
    let mut desired = desired.into_owned();
    for instance in desired.instances.iter().filter(|it| brokers.contains(&it.launch.instance)) {
        let conf = conf(instance);
        if let Some(file) = desired.files.iter_mut().find(|file| file.path == conf) {
            file.text += &properties::line(key, value);
        }
    }
    Cow::Owned(desired)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{
        desired::{HostFacts, Java, desired},
        placement::place,
        rocketmq::properties,
        topology::read,
        vocabulary::Size,
    };

    fn host(version: &str, broker: &str) -> Desired {
        let file = format!(
            "[cluster]\nmode = \"2m-2s-sync\"\n[rocketmq]\nversion = \"{version}\"\nsource = \"/opt/rocketmq.zip\"\n\
             {broker}\n[[host]]\nname = \"vm1\"\naddress = \"10.0.0.1\"\n[[host]]\nname = \"vm2\"\naddress = \"10.0.0.2\"\n"
        );
        let topology = read(&file).unwrap();
        let placement = place(&topology, None).unwrap();
        let facts = HostFacts { memory: Size::mib(8192), java: Java { program: "/usr/bin/java".into(), release: 17 } };
        desired(&topology, &placement, &"vm1".parse().unwrap(), &facts).unwrap()
    }

    fn broker<'d>(host: &'d Desired, name: &str) -> &'d Instance {
        host.instance(&name.parse().unwrap()).unwrap()
    }

    fn due(host: &Desired, before: bool, used: Option<f64>) -> bool {
        is_due(broker(host, "broker-a"), used, || before)
    }

    #[test]
    fn sends_are_fenced_on_a_full_disk_until_there_is_some_room() {
        let host = host("5.5.0", "");
        assert!(!due(&host, false, Some(0.90)));
        assert!(due(&host, false, Some(0.9001)));
        assert!(due(&host, true, Some(0.8501)));
        assert!(!due(&host, true, Some(0.85)));
        assert!(!due(&host, false, Some(0.8901)));
    }

    #[test]
    fn a_disk_that_cannot_be_asked_is_neither_full_nor_has_it_room() {
        let host = host("5.5.0", "");
        assert!(!due(&host, false, None));
        assert!(due(&host, true, None));
    }

    #[test]
    fn a_key_that_the_cluster_file_sets_is_the_users() {
        let host = host("5.5.0", "[broker.config]\nstartAcceptSendRequestTimeStamp = 0");
        assert!(!due(&host, false, Some(1.0)));
    }

    #[test]
    fn a_ratio_that_4_x_has_been_given_counts_and_one_that_5_x_does_not_let_be_does_not() {
        let option = "[broker]\njava_options = [\"-Drocketmq.broker.diskSpaceWarningLevelRatio=0.95\"]";
        assert!(!due(&host("4.9.4", option), false, Some(0.94)));
        assert!(due(&host("4.9.4", option), false, Some(0.96)));
        assert!(due(&host("5.5.0", option), false, Some(0.94)));
    }

    #[test]
    fn a_namesrv_has_no_sends_to_be_held_back() {
        let host = host("5.5.0", "");
        assert!(!is_due(broker(&host, "namesrv"), Some(1.0), || false));
    }

    /// An agent that restarts recognises the line in the file. No broker needs a restart for it.
    #[test]
    fn sends_are_held_back_by_one_line_in_the_file_of_one_broker() {
        let host = host("5.5.0", "");
        let name = broker(&host, "broker-a").launch.instance.clone();
        assert_eq!(*fenced(&host, &BTreeSet::new()), host);
        let held = fenced(&host, &BTreeSet::from([name]));
        assert_eq!(held.instances, host.instances);
        let differ: Vec<_> = held.files.iter().zip(&host.files).filter(|(held, before)| held != before).collect();
        let [(file, before)] = differ[..] else { unreachable!("{} files differ", differ.len()) };
        assert_eq!(file.path, conf(broker(&host, "broker-a")));
        assert_eq!(file.text, format!("{}startAcceptSendRequestTimeStamp=4102444800000\n", before.text));
        assert!(says_so(&properties::parse(file.text.as_bytes())));
        assert!(!says_so(&properties::parse(before.text.as_bytes())));
    }

    #[test]
    fn a_master_that_restarts_begins_without_write_permission() {
        let host = host("5.5.0", "");
        let name = broker(&host, "broker-a").launch.instance.clone();
        let fenced = read_only(Cow::Borrowed(&host), &BTreeSet::from([name]));
        assert_eq!(fenced.instances, host.instances);
        let file = fenced.files.iter().find(|file| file.path == conf(broker(&host, "broker-a"))).unwrap();
        assert_eq!(properties::parse(file.text.as_bytes())[PERMISSION], "4");
    }
}
