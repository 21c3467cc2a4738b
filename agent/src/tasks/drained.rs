//! The write permission of masters that are new, that leave, or whose host is drained. A note file beside the broker
//! records that the agent made it read-only. The agent never restores a permission that a person took away.

use super::new_masters;
use crate::host::files::{self, FileError};
use rocketmq_agent_domain::{
    desired::{Desired, Instance, launch::Launch},
    rocketmq::online::PERMISSION,
    vocabulary::Role,
};
use std::{collections::BTreeMap, fs, time::Duration};
use tracing::warn;

const NOTE: &str = "drained";
/// Read and write (`BrokerConfig.brokerPermission`, 4.7.0-5.5.0).
const ALL: &str = "6";
const READ_ONLY: &str = "4";
/// The time that load balancers get to leave a drained host. HAProxy's default is three checks, 2 s apart.
const BALANCERS_FIRST: Duration = Duration::from_secs(10);

/// Returns whether clients must not send to a master.
pub fn is_fenced(desired: &Desired, instance: &Instance) -> bool {
    let is_retiring = instance.broker.as_ref().is_some_and(|broker| broker.is_retiring);
    desired.drained.is_some() || is_retiring || new_masters::is_fenced(instance)
}

/// Records that the agent takes the write permission from a master.
pub(super) fn note(launch: &Launch) -> Result<(), FileError> {
    files::write_file(&launch.directory.join(NOTE), b"", 0o640, None)
}

/// Notes every fence, also of a master that does not answer: it starts with the fence in its file.
pub(super) fn note_all(desired: &Desired) {
    let masters = desired.instances.iter().filter(|it| it.launch.role == Role::Master && it.launch.directory.exists());
    for launch in masters.filter(|it| is_fenced(desired, it) && !is_noted(it)).map(|it| &it.launch) {
        if let Err(error) = note(launch) {
            warn!(instance = %launch.instance, "{}: {:#}", launch.instance, anyhow::Error::from(error));
        }
    }
}

/// Returns whether the agent must look after a master's permission. Without the note, no later round would restore it.
pub(super) fn is_noted(instance: &Instance) -> bool {
    instance.launch.role == Role::Master && instance.launch.directory.join(NOTE).exists()
}

/// Returns the brokerPermission that a noted master needs; `None` if it has it already. `running` must be read anew: the
/// probe's copy may be from before the fence, and the note would then go while the fence stays.
pub(super) fn permission(desired: &Desired, instance: &Instance, running: &BTreeMap<String, String>) -> Option<String> {
    let note = instance.launch.directory.join(NOTE);
    let has = running.get(PERMISSION).map_or(ALL, String::as_str);
    if is_fenced(desired, instance) {
        let age = fs::metadata(note).and_then(|note| note.modified()).ok().and_then(|written| written.elapsed().ok());
        let waits = desired.drained.is_some() && age.is_some_and(|age| age < BALANCERS_FIRST);
        return (has != READ_ONLY && !waits).then(|| READ_ONLY.to_owned());
    }
    let by_file = instance.broker.as_ref().and_then(|broker| broker.config.get(PERMISSION)).map_or(ALL, String::as_str);
    if has != by_file {
        return Some(by_file.to_owned());
    }
    // If this fails, the next round tries again.
    let _ = fs::remove_file(note);
    None
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use rocketmq_agent_domain::{
        desired::{HostFacts, Java, desired},
        placement::{Placement, drained::Drained, place},
        topology::read,
        vocabulary::Size,
    };

    #[test]
    fn a_master_gives_up_its_writers_while_its_host_is_drained_and_gets_no_others_back() {
        let home = tempfile::tempdir().unwrap();
        fs::create_dir(home.path().join("broker-a")).unwrap();
        let hosts = [1, 2].map(|at| format!("[[host]]\nname = \"vm{at}\"\naddress = \"10.0.0.{at}\"\n")).concat();
        let cluster = format!("[cluster]\nmode = \"2m-2s-sync\"\nbase_dir = \"{}\"\n", home.path().display());
        let topology = read(&format!("{cluster}[rocketmq]\nversion = \"5.5.0\"\n{hosts}")).unwrap();
        let facts = HostFacts { memory: Size::mib(8192), java: Java { program: "/j".into(), release: 17 } };
        let vm1 = "vm1".parse().unwrap();
        let of = |placement: &Placement| desired(&topology, placement, &vm1, &facts).unwrap();
        let placement = place(&topology, None).unwrap();
        let drained = of(&placement.drain(&vm1, Drained::default(), false).unwrap());
        let serves = of(&placement);
        let permission = |desired: &Desired, name: &str, has: &str| {
            let running = BTreeMap::from([(PERMISSION.to_owned(), has.to_owned())]);
            let instance = desired.instance(&name.parse().unwrap()).unwrap();
            note_all(desired);
            is_noted(instance).then(|| permission(desired, instance, &running)).flatten()
        };
        assert_eq!(permission(&serves, "broker-a", "4"), None, "a person took it");
        assert_eq!(permission(&drained, "broker-a", "6"), None, "load balancers leave first");
        let note = fs::File::open(home.path().join("broker-a").join(NOTE)).unwrap();
        note.set_modified(std::time::SystemTime::now() - BALANCERS_FIRST).unwrap();
        assert_eq!(permission(&drained, "broker-a", "6").as_deref(), Some("4"));
        assert_eq!(permission(&drained, "broker-a", "4"), None);
        assert_eq!(permission(&drained, "broker-b", "6"), None, "a slave has no writers");
        assert_eq!(permission(&serves, "broker-a", "4").as_deref(), Some("6"));
        assert_eq!(permission(&serves, "broker-a", "6"), None);
        assert_eq!(permission(&serves, "broker-a", "4"), None, "a person took it since");
        note_all(&drained);
        assert_eq!(permission(&serves, "broker-a", "4").as_deref(), Some("6"), "it started during the drain");
    }
}
