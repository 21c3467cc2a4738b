//! This host's memory and addresses, and which host of the cluster file it is.

use super::procfs;
use rocketmq_agent_domain::{
    topology::Topology,
    vocabulary::{HostName, Size},
};
use std::{io, net::IpAddr};
use sysinfo::System;

/// Why a fact about this host is unknown.
#[derive(Debug, thiserror::Error)]
pub enum HostError {
    #[error("{}", text!("cannot list the network cards of this host", "无法列出这台主机的网卡"))]
    Addresses(#[source] io::Error),
    #[error("{}", text!("cannot read how much memory this host has", "无法得知这台主机有多少内存"))]
    Memory(#[source] Option<sysinfo::Error>),
    #[error("{}", text!("no host in the cluster file ({known}) matches this one ({own}): set host = \"…\" in agent.toml", "集群文件中的主机（{known}）都不是这一台（{own}）：在 agent.toml 中设置 host = \"…\""))]
    NotInFile {
        known: String,
        /// This machine's name and addresses.
        own: String,
    },
    #[error("{}", text!("several hosts in the cluster file match this one ({found}): set host = \"…\" in agent.toml", "集群文件中有几台主机都是这一台（{found}）：在 agent.toml 中设置 host = \"…\""))]
    Ambiguous {
        /// Their names, separated by commas.
        found: String,
    },
    #[error("{}", text!("host = \"{name}\" in agent.toml is not in the cluster file, which has {known}", "agent.toml 中的 host = \"{name}\" 不是集群文件中的主机（{known}）"))]
    Set {
        name: HostName,
        /// The names in the cluster file, separated by commas.
        known: String,
    },
    #[error("{}", text!("the cluster file has no host \"{name}\"; it has {known}", "集群文件中没有主机 \"{name}\"，有的是 {known}"))]
    Unknown {
        name: HostName,
        /// As for `Set`.
        known: String,
    },
}

impl HostError {
    /// Returns the error for a name that is not in the cluster file.
    pub fn unknown(topology: &Topology, name: &HostName) -> Self {
        Self::Unknown { name: name.clone(), known: names(topology) }
    }
}

/// Returns the physical memory.
pub fn memory() -> Result<Size, HostError> {
    let mut system = System::new().map_err(|error| HostError::Memory(Some(error)))?;
    system.refresh_memory();
    match system.total_memory() {
        0 => Err(HostError::Memory(None)),
        total => Ok(Size(total)),
    }
}

/// Returns the addresses of all network cards.
pub fn addresses() -> Result<Vec<IpAddr>, HostError> {
    let cards = nix::ifaddrs::getifaddrs().map_err(|error| HostError::Addresses(error.into()))?;
    let sockets = cards.filter_map(|card| card.address);
    Ok(sockets
        .filter_map(|address| {
            let v4 = address.as_sockaddr_in().map(|v4| IpAddr::V4(v4.ip()));
            v4.or_else(|| address.as_sockaddr_in6().map(|v6| IpAddr::V6(v6.ip())))
        })
        .collect())
}

/// Returns which host of the cluster file this machine is. The configured name decides, then the machine's host name,
/// then its addresses.
pub fn identify(topology: &Topology, set: Option<&HostName>) -> Result<HostName, HostError> {
    if let Some(name) = set {
        let known = topology.host(name).map(|host| host.name.clone());
        return known.ok_or_else(|| HostError::Set { name: name.clone(), known: names(topology) });
    }
    let addresses = addresses()?;
    choose(topology, &machine_name(), &addresses)
}

/// Returns the machine's own host name; empty if it has none.
pub fn machine_name() -> String {
    nix::unistd::gethostname().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default()
}

fn choose(topology: &Topology, own_name: &str, addresses: &[IpAddr]) -> Result<HostName, HostError> {
    let short = own_name.split('.').next().unwrap_or_default();
    let by_name = |name: &str| topology.hosts.iter().find(|host| host.name.as_str() == name);
    if let Some(host) = by_name(own_name).or_else(|| by_name(short)) {
        return Ok(host.name.clone());
    }
    let found: Vec<&HostName> =
        topology.hosts.iter().filter(|host| addresses.contains(&host.address)).map(|host| &host.name).collect();
    match found[..] {
        [one] => Ok(one.clone()),
        [] => {
            let addresses: Vec<String> = addresses.iter().map(ToString::to_string).collect();
            let own = join(std::iter::once(own_name).chain(addresses.iter().map(String::as_str)));
            Err(HostError::NotInFile { known: names(topology), own })
        }
        _ => Err(HostError::Ambiguous { found: join(found.into_iter().map(HostName::as_str)) }),
    }
}

/// Returns the first two numbers of the kernel's version, such as (3, 10).
pub fn kernel() -> Option<(u32, u32)> {
    let release = procfs::read("sys/kernel/osrelease").ok()?;
    let mut numbers = release.split(|c: char| !c.is_ascii_digit()).map(str::parse);
    Some((numbers.next()?.ok()?, numbers.next()?.ok()?))
}

/// Returns the size of the kernel's pages in bytes.
pub fn page_size() -> Option<u64> {
    let maps = procfs::read("self/smaps").ok()?;
    let size = maps.lines().find_map(|line| line.strip_prefix("KernelPageSize:"))?;
    Some(size.trim().trim_end_matches(" kB").parse::<u64>().ok()? << 10)
}

/// Returns whether the program on disk was replaced since this process started, as an upgrade or a downgrade does. The
/// kernel then adds ` (deleted)` to the target of `/proc/self/exe` (proc(5)).
pub fn is_program_replaced() -> bool {
    procfs::link("self/exe").is_ok_and(|program| program.as_os_str().as_encoded_bytes().ends_with(b" (deleted)"))
}

fn names(topology: &Topology) -> String {
    join(topology.hosts.iter().map(|host| host.name.as_str()))
}

fn join<'t>(texts: impl Iterator<Item = &'t str>) -> String {
    texts.collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use rocketmq_agent_domain::topology::read;

    const FILE: &str = "[cluster]\nmode = \"2m-2s-sync\"\n[rocketmq]\nversion = \"5.5.0\"\n\
        [[host]]\nname = \"vm1\"\naddress = \"10.0.0.1\"\n[[host]]\nname = \"vm2\"\naddress = \"10.0.0.2\"\n";

    fn chosen(name: &str, addresses: &[&str]) -> Result<String, String> {
        let addresses: Vec<IpAddr> = addresses.iter().map(|a| a.parse().unwrap()).collect();
        choose(&read(FILE).unwrap(), name, &addresses).map(|h| h.to_string()).map_err(|e| e.to_string())
    }

    #[test]
    fn a_host_finds_itself_by_name_and_else_by_address() {
        assert_eq!(chosen("vm2.example.org", &["10.0.0.1"]), Ok("vm2".to_owned()));
        assert_eq!(chosen("db7", &["127.0.0.1", "10.0.0.1"]), Ok("vm1".to_owned()));
    }

    #[test]
    fn a_host_that_is_not_in_the_file_says_what_it_compared() {
        let error = chosen("db7", &["10.9.9.9"]).unwrap_err();
        assert!(error.contains("vm1, vm2") && error.contains("db7, 10.9.9.9"), "{error}");
        assert!(chosen("db7", &["10.0.0.1", "10.0.0.2"]).unwrap_err().contains("several"));
    }

    #[test]
    fn this_machine_has_memory_and_a_loopback_address() {
        assert!(memory().unwrap() > Size::mib(64));
        assert!(addresses().unwrap().iter().any(IpAddr::is_loopback));
    }
}
