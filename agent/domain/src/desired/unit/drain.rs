//! The unit that drains a host at its shutdown. It is ordered after the instances and the agent, so systemd stops it
//! before them, and its stop waits for the drain. systemd 219 knows every key.

use super::{FIRST_LINE, Lines, UnitError, path_text, quoting};
use crate::vocabulary::{InstanceName, LocalNames};
use std::{path::Path, time::Duration};

/// The longest time that the drain adds to a shutdown.
pub const LIMIT: Duration = Duration::from_secs(60);

pub fn name(names: &LocalNames) -> String {
    format!("{}-agent-drain.service", names.prefix())
}

/// Returns the unit's text. `agent` is the agent's program, and `socket` its control socket.
///
/// # Errors
/// systemd has no syntax for one of the paths.
pub fn render(
    names: &LocalNames,
    instances: &[InstanceName],
    agent: &Path,
    socket: &Path,
) -> Result<String, UnitError> {
    let mut text = Lines(String::from(FIRST_LINE) + "\n");
    text.section("Unit");
    text.line("Description", "Drain of RocketMQ before a shutdown");
    text.line("PartOf", &names.agent_unit());
    text.line("After", &format!("dbus.service {}", names.agent_unit()));
    for instance in instances {
        text.line("After", &super::name(names, instance)?);
    }
    text.section("Service");
    text.line("Type", "oneshot");
    text.line("RemainAfterExit", "yes");
    text.line("ExecStart", "/bin/true");
    text.comment("It does nothing unless the host shuts down.");
    let (agent, socket) = (quoting::argument(&path_text(agent)?), quoting::argument(&path_text(socket)?));
    text.line("ExecStop", &format!("-{agent} await-drain --socket {socket}"));
    text.line("TimeoutStopSec", &LIMIT.as_secs().to_string());
    text.line("NoNewPrivileges", "yes");
    text.line("CapabilityBoundingSet", "");
    Ok(text.0)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn the_drain_stops_before_the_agent_and_every_instance() {
        let instances = ["namesrv", "broker-a"].map(|name| name.parse().unwrap());
        let text = render(&LocalNames::default(), &instances, Path::new("/a"), Path::new("/s")).unwrap();
        let after: Vec<&str> = text.lines().filter_map(|line| line.strip_prefix("After=")).collect();
        let units = "dbus.service rocketmq-agent.service rocketmq-namesrv.service rocketmq-broker-a.service";
        assert_eq!(after.join(" "), units);
    }
}
