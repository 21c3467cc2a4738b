//! How the levels of JVM settings and properties add up for one instance.

use crate::{
    cluster_file::{At, BrokerFile, ClusterFile, JvmFile, Properties},
    vocabulary::{BrokerName, HostName, Limits, Role, Size},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
};

/// The settings of one JVM, from all levels together.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct JvmSettings {
    /// Xms and Xmx.
    pub heap: Option<Size>,
    /// Xmn.
    pub young: Option<Size>,
    /// MaxDirectMemorySize.
    pub direct_memory: Option<Size>,
    /// More options, those of the most general level first: the JVM takes the last.
    pub java_options: Vec<String>,
    /// Environment variables besides the agent's own.
    pub environment: BTreeMap<String, String>,
    /// What systemd allows the process.
    pub limits: Limits,
    /// Folders on other disks, for brokers.
    pub dirs: Dirs,
    /// Keys for the properties file.
    pub config: BTreeMap<String, String>,
}

/// Folders on other disks; `None` for the usual place.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Dirs {
    pub store: Option<PathBuf>,
    pub commit_log: Option<PathBuf>,
    pub logs: Option<PathBuf>,
    /// The store itself, where `store` has one folder for each broker.
    pub exact_store: Option<PathBuf>,
    pub exact_commit_log: Option<PathBuf>,
}

impl JvmSettings {
    fn add(&mut self, layer: &JvmFile) {
        let over = |mine: &mut Option<Size>, theirs: &Option<crate::cluster_file::At<Size>>| {
            if let Some(size) = theirs {
                *mine = Some(size.value);
            }
        };
        over(&mut self.heap, &layer.heap);
        over(&mut self.young, &layer.young);
        over(&mut self.direct_memory, &layer.direct_memory);
        self.java_options.extend(layer.java_options.iter().map(|option| option.value.0.clone()));
        self.environment.extend(layer.environment.iter().map(|(name, value)| (name.clone(), value.value.clone())));
        self.limits = layer.limits.or(self.limits);
        let set = |mine: &mut Option<PathBuf>, theirs: &Option<At<String>>| {
            if let Some(dir) = theirs {
                *mine = Some(dir.value.trim_end_matches('/').into());
            }
        };
        set(&mut self.dirs.store, &layer.dirs.store);
        set(&mut self.dirs.commit_log, &layer.dirs.commit_log);
        set(&mut self.dirs.logs, &layer.dirs.logs);
        self.config.extend(layer.config.iter().map(|(key, value)| (key.clone(), value.value.clone())));
    }
}

/// The settings of all levels, from which those of any instance can be computed.
#[derive(Debug, Default)]
pub struct Layers {
    namesrv: JvmFile,
    controller: JvmFile,
    /// The settings of proxies, dashboard and exporter.
    services: BTreeMap<Role, JvmFile>,
    broker: Roles,
    host_controller: BTreeMap<HostName, JvmFile>,
    host_namesrv: BTreeMap<HostName, JvmFile>,
    host_broker: BTreeMap<HostName, Roles>,
    host_proxy: BTreeMap<HostName, JvmFile>,
    group: BTreeMap<BrokerName, Roles>,
    /// The exact stores and commit logs of the hosts that name any.
    exact: BTreeMap<HostName, [Properties; 2]>,
}

#[derive(Debug, Default)]
struct Roles {
    both: JvmFile,
    master: JvmFile,
    slave: JvmFile,
}

impl From<&BrokerFile> for Roles {
    fn from(file: &BrokerFile) -> Self {
        Self { both: file.jvm.clone(), master: file.master.clone(), slave: file.slave.clone() }
    }
}

impl Layers {
    /// Leaves out the keys whose values are at these offsets.
    pub(super) fn without(mut self, ignored: &BTreeSet<usize>) -> Self {
        let roles = self.host_broker.values_mut().chain(self.group.values_mut()).chain([&mut self.broker]);
        let roles = roles.flat_map(|it| [&mut it.both, &mut it.master, &mut it.slave]);
        let hosts = [&mut self.host_controller, &mut self.host_namesrv, &mut self.host_proxy];
        let others = hosts.into_iter().flat_map(BTreeMap::values_mut).chain(self.services.values_mut());
        for layer in roles.chain(others).chain([&mut self.namesrv, &mut self.controller]) {
            layer.config.retain(|_, value| !ignored.contains(&value.at));
        }
        self
    }

    /// Returns the settings of a host's NameServer.
    pub fn namesrv(&self, host: &HostName) -> JvmSettings {
        let mut settings = JvmSettings::default();
        settings.add(&self.namesrv);
        if let Some(layer) = self.host_namesrv.get(host) {
            settings.add(layer);
        }
        settings
    }

    /// Returns the settings of a host's controller.
    pub fn controller(&self, host: &HostName) -> JvmSettings {
        let mut settings = JvmSettings::default();
        settings.add(&self.controller);
        if let Some(layer) = self.host_controller.get(host) {
            settings.add(layer);
        }
        settings
    }

    /// Returns the settings of a host's proxy, dashboard or exporter.
    pub fn service(&self, host: &HostName, role: Role) -> JvmSettings {
        let mut settings = JvmSettings::default();
        let of_host = self.host_proxy.get(host).filter(|_| role == Role::Proxy);
        self.services.get(&role).into_iter().chain(of_host).for_each(|layer| settings.add(layer));
        settings
    }

    /// Returns the settings of a broker with that group and role on that host. Later levels override earlier ones:
    /// `[broker]`, the host, the group. Within a level, the settings for the role override those for both roles.
    pub fn broker(&self, host: &HostName, group: &BrokerName, role: Role) -> JvmSettings {
        let mut settings = self.broker_with(host, self.group.get(group), role);
        let dirs = &mut settings.dirs;
        let exact = |at: usize| Some(self.exact.get(host)?[at].get(group.as_str())?.value.trim_end_matches('/').into());
        (dirs.exact_store, dirs.exact_commit_log) = (exact(0), exact(1));
        dirs.store.take_if(|_| dirs.exact_store.is_some());
        dirs.commit_log.take_if(|_| dirs.exact_store.is_some() || dirs.exact_commit_log.is_some());
        settings
    }

    pub fn has_exact_stores(&self) -> bool {
        !self.exact.is_empty()
    }

    /// Returns the names of enough groups to cover every list of Java options that groups have.
    pub(super) fn groups_with_options(&self) -> Vec<&BrokerName> {
        let options = |it: &Roles| {
            [&it.both, &it.master, &it.slave]
                .map(|it| it.java_options.iter().map(|it| it.value.0.clone()).collect::<Vec<_>>())
        };
        self.group
            .iter()
            .map(|(name, roles)| (options(roles), name))
            .collect::<BTreeMap<_, _>>()
            .into_values()
            .collect()
    }

    /// Returns the settings of a broker for each of these groups, and for a group without any.
    pub(super) fn brokers(
        &self,
        host: &HostName,
        role: Role,
        groups: &[&BrokerName],
    ) -> impl Iterator<Item = JvmSettings> {
        let groups = [None].into_iter().chain(groups.iter().map(|group| self.group.get(group)));
        groups.map(move |group| self.broker_with(host, group, role))
    }

    fn broker_with(&self, host: &HostName, group: Option<&Roles>, role: Role) -> JvmSettings {
        let mut settings = JvmSettings::default();
        for roles in [Some(&self.broker), self.host_broker.get(host), group].into_iter().flatten() {
            settings.add(&roles.both);
            match role {
                Role::Slave => settings.add(&roles.slave),
                Role::Master => settings.add(&roles.master),
                // Neither: the member may take the other role at any time.
                _ => {}
            }
        }
        settings
    }
}

pub(super) fn layers(file: &ClusterFile) -> Layers {
    let hosts = || file.hosts.iter().filter_map(|host| Some((host.name.as_ref()?.value.clone(), host)));
    Layers {
        namesrv: file.namesrv.jvm.clone(),
        controller: file.controller.jvm.clone(),
        services: services(file).map(|(role, layer)| (role, layer.clone())).collect(),
        broker: Roles::from(&file.broker),
        host_controller: hosts().map(|(name, host)| (name, host.controller.jvm.clone())).collect(),
        host_namesrv: hosts().map(|(name, host)| (name, host.namesrv.jvm.clone())).collect(),
        host_broker: hosts().map(|(name, host)| (name, Roles::from(&host.broker))).collect(),
        host_proxy: hosts().filter_map(|(name, host)| Some((name, host.proxy.as_ref()?.jvm.clone()))).collect(),
        exact: hosts()
            .filter(|(_, host)| !host.stores.is_empty() || !host.commit_logs.is_empty())
            .map(|(name, host)| (name, [host.stores.clone(), host.commit_logs.clone()]))
            .collect(),
        group: file
            .named_groups
            .iter()
            .filter_map(|group| Some((group.name.as_ref()?.value.clone(), Roles::from(&group.broker))))
            .collect(),
    }
}

pub(super) fn services(file: &ClusterFile) -> impl Iterator<Item = (Role, &JvmFile)> {
    let proxy = file.proxy.iter().map(|proxy| (Role::Proxy, &proxy.jvm));
    let dashboard = file.dashboard.iter().map(|jar| (Role::Dashboard, &jar.jvm));
    proxy.chain(dashboard).chain(file.exporter.iter().map(|jar| (Role::Exporter, &jar.jvm)))
}
