//! Everything that one host should have: folders, files, and for each instance its command and how it must look from
//! outside. In: a topology, its placement, the host's name and facts. Out: [`Desired`]. Nothing is looked up here.

mod addresses;
pub mod conf;
mod expected;
pub mod folders;
pub mod java_options;
pub mod launch;
pub mod listeners;
pub mod logback;
pub mod memory;
mod rendered;
mod seats;
pub mod send_fence;
mod site;
mod targets;
pub mod unit;

pub use addresses::{controller_addresses, namesrv_addresses, proxy_addresses, registered_names, tls_addresses};
pub use expected::{Elections, ExpectedBroker, Partner};
pub use java_options::Java;
pub use rendered::{Directory, Owner, RenderedFile};
pub use targets::{TargetGroup, metrics_targets};

use crate::{
    desired::launch::Launch,
    placement::{ControllerSeat, Placement, drained::Drained},
    rocketmq::acl::Acl,
    topology::{Declared, Jar, Release, Topology},
    vocabulary::{Addresses, BrokerName, Cause, HostName, InstanceName, Limits, Size, Version, cause},
};
use addresses::near;
use seats::seats;
use site::Site;
use std::{
    collections::BTreeSet,
    net::{IpAddr, SocketAddr},
    path::PathBuf,
    time::Duration,
};

/// Facts about a host that rendering needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HostFacts {
    /// Physical memory.
    pub memory: Size,
    pub java: Java,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Instance {
    pub launch: Launch,
    /// The RocketMQ release that it runs.
    pub version: Version,
    /// The address at which this host's agent reaches it.
    pub address: SocketAddr,
    /// How a broker must look from outside; `None` for other roles.
    pub broker: Option<ExpectedBroker>,
    /// The jar to run; `None` for a role that is part of the release.
    pub jar: Option<JarFile>,
    /// What the cluster file says in vain, or at a risk. One instance of each host reports it.
    pub warnings: Vec<Cause>,
}

/// A jar that must be on the host.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JarFile {
    pub path: PathBuf,
    pub jar: Jar,
}

impl JarFile {
    /// Returns the file with the dashboard's users, if it requires a login. The operator writes this file.
    pub fn users(&self, instance: &Instance) -> Option<PathBuf> {
        self.jar.login.then(|| instance.launch.directory.join("store").join("users.properties"))
    }
}

/// Where a host is in a reboot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reboot {
    /// systemd is about to stop the instances.
    Shutdown,
    /// The host has booted since, and its masters have not taken sends yet.
    Return,
}

/// Everything that one host should have.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Desired {
    pub host: HostName,
    /// brokerClusterName.
    pub cluster: String,
    /// The address that one of the host's network cards must have; `None` if the cluster file says that none has it.
    pub local_address: Option<IpAddr>,
    /// The release of the cluster. A group may run another one for a while.
    pub version: Version,
    /// Every release that an instance of this host runs.
    pub releases: Vec<Release>,
    /// The folder that releases are unpacked into.
    pub distributions: PathBuf,
    /// Who may use the brokers; `None` without access control.
    pub acl: Option<Acl>,
    /// Every controller of the cluster, at the address that this host uses.
    pub controllers: Vec<SocketAddr>,
    /// Every NameServer of the cluster, at the address that hosts use.
    pub namesrvs: Vec<SocketAddr>,
    /// Every proxy of the cluster, at its port for the remoting protocol.
    pub proxies: Vec<SocketAddr>,
    /// Addresses that accept TLS connections only, among those that this host connects to, its own included.
    pub over_tls: BTreeSet<SocketAddr>,
    /// The addresses behind the names that brokers register.
    pub registered_names: Addresses,
    /// Every broker of the cluster with its brokerName.
    pub brokers: Vec<(BrokerName, Partner)>,
    /// Topics, consumer groups and users that its brokers should have.
    pub declared: Declared,
    /// Slaves stand in for lost masters.
    pub acting: bool,
    /// The time between two scrubs of a whole commit log; `None` if there are none.
    pub scrub_every: Option<Duration>,
    /// Limits for all its instances together.
    pub limits: Limits,
    /// Why the host is drained; `None` if it is not.
    pub drained: Option<Drained>,
    /// Only the running agent knows this.
    pub reboot: Option<Reboot>,
    /// An instance whose Java or libc was replaced has a pending restart.
    pub restarts_after_updates: bool,
    /// Folders, parents first.
    pub directories: Vec<Directory>,
    pub files: Vec<RenderedFile>,
    /// Instances in start order: the NameServer, the controller, masters, slaves, the proxy, jars.
    pub instances: Vec<Instance>,
}

impl Desired {
    pub fn instance(&self, name: &InstanceName) -> Option<&Instance> {
        self.instances.iter().find(|instance| instance.launch.instance == *name)
    }
}

/// Why the agent cannot work out what a host should have.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DesiredError {
    #[error("{}", text!("there is no host \"{_0}\" in the cluster file", "集群文件中没有主机 \"{_0}\""))]
    UnknownHost(HostName),
    /// The heaps do not fit into the host's memory.
    #[error(transparent)]
    Memory(#[from] memory::TooLittleMemory),
}

/// Works out what a host should have.
pub fn desired(
    topology: &Topology,
    placement: &Placement,
    host: &HostName,
    facts: &HostFacts,
) -> Result<Desired, DesiredError> {
    let host = topology.host(host).ok_or_else(|| DesiredError::UnknownHost(host.clone()))?;
    let site = Site::new(topology, placement, host, facts);
    let jvms = memory::jvms(topology, placement, host);
    let memory = host.memory.unwrap_or(facts.memory);
    let memory = host.limits.memory.map_or(memory, |limit| limit.min(memory));
    let shares = memory::share(memory, &jvms, memory::pops(placement))?;

    let base = placement.uses(&host.name).then(|| Directory::new(host.base_dir.clone(), Owner::Agent));
    let (mut directories, mut files, mut instances) = (Vec::from_iter(base), Vec::new(), Vec::new());
    for ((seat, (_, settings)), share) in seats(placement, host).iter().zip(&jvms).zip(shares) {
        let made = site.make(seat.part(&site, settings), share, settings);
        // Several brokers may share a disk.
        made.directories.into_iter().for_each(|it| {
            if !directories.contains(&it) {
                directories.push(it)
            }
        });
        files.extend(made.files);
        instances.push(made.instance);
    }
    if let Some(speaker) = instances.iter_mut().min_by_key(|instance| instance.broker.is_none()) {
        speaker.warnings = without_effect(topology).chain(memory::strain(topology, placement, host, memory)).collect();
    }
    let mut controllers = site.controllers;
    let own = |seat: &ControllerSeat| seat.host == host.name;
    for (address, _) in controllers.iter_mut().zip(&placement.controllers).filter(|(_, seat)| own(seat)) {
        address.set_ip(near(host));
    }
    let mut releases = topology.releases();
    releases.retain(|release| instances.iter().any(|instance| instance.version == release.version));
    Ok(Desired {
        host: host.name.clone(),
        cluster: topology.name.to_string(),
        local_address: (!host.nat).then_some(host.address),
        version: topology.version,
        releases,
        distributions: folders::distributions(&host.base_dir),
        acl: topology.acl.clone(),
        reboot: None,
        restarts_after_updates: topology.after_updates,
        controllers,
        namesrvs: site.namesrvs,
        proxies: proxy_addresses(topology, placement),
        over_tls: site.over_tls,
        registered_names: registered_names(topology),
        brokers: expected::brokers(topology, placement),
        declared: topology.declared.clone(),
        acting: topology.acting,
        scrub_every: topology.scrub_every,
        limits: host.limits,
        drained: placement.drained.get(&host.name).cloned(),
        directories,
        files,
        instances,
    })
}

/// The most settings without effect that a host reports; `check` lists all.
const MOST_REPORTED: usize = 10;

fn without_effect(topology: &Topology) -> impl Iterator<Item = Cause> {
    let found = topology.warnings.iter().filter(|it| matches!(it.rule, "no-effect" | "half-a-pair"));
    found.take(MOST_REPORTED).map(|it| {
        let what = text!("cluster.toml:{}: {}: {}", "cluster.toml:{}：{}：{}", it.line, it.key, it.what);
        cause(it.rule, what, it.fix.clone())
    })
}
