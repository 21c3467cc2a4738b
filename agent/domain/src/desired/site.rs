//! Renders one host: what its instances share, and how one instance is put together.

use super::{
    ExpectedBroker, HostFacts, Instance, JarFile,
    addresses::{controller_addresses, namesrv_addresses, near, tls_addresses_from},
    conf::{self, Lines},
    folders::{self, Folders},
    java_options,
    launch::{Launch, Registered, Service, StoreFormat, StoreIdentity, port_inside},
    logback,
    memory::{Share, with_room_for_threads},
    rendered::{Directory, Owner, RenderedFile},
    seats::Part,
};
use crate::{
    placement::Placement,
    rocketmq::{
        acl::{Acl, PLAIN_ACL, migration},
        online::live_key,
        tls,
    },
    topology::{Host, Jar, JvmSettings, Topology},
    vocabulary::{InstanceName, Limits, Role, Version, hex},
};
use sha2::{Digest, Sha256};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    path::Path,
    time::Duration,
};

/// A clean stop flushes and persists. An idle broker takes up to 20 s; one with a large page cache takes minutes.
const BROKER_STOP: Duration = Duration::from_secs(300);
const NAMESRV_STOP: Duration = Duration::from_secs(60);

/// What all instances of a host share.
pub(super) struct Site<'t> {
    pub topology: &'t Topology,
    pub placement: &'t Placement,
    pub host: &'t Host,
    pub facts: &'t HostFacts,
    /// Every NameServer and controller, at the address that hosts use.
    pub namesrvs: Vec<SocketAddr>,
    pub controllers: Vec<SocketAddr>,
    /// Addresses that accept TLS connections only.
    pub over_tls: BTreeSet<SocketAddr>,
}

/// One instance with the folders and files that it needs.
pub(super) struct Made {
    pub directories: Vec<Directory>,
    pub files: Vec<RenderedFile>,
    pub instance: Instance,
}

impl<'t> Site<'t> {
    pub fn new(topology: &'t Topology, placement: &'t Placement, host: &'t Host, facts: &'t HostFacts) -> Self {
        Self {
            topology,
            placement,
            host,
            facts,
            namesrvs: namesrv_addresses(topology, placement, |host| host.address),
            controllers: controller_addresses(topology, placement),
            over_tls: tls_addresses_from(host, topology, placement),
        }
    }

    pub fn folders(&self, name: &InstanceName, role: Role, settings: &JvmSettings) -> Folders {
        Folders::new(&self.host.base_dir, self.topology.layout, name, role).with(&settings.dirs)
    }

    /// Returns the jar for a role that is not part of the release.
    pub fn jar(&self, role: Role) -> Option<&Jar> {
        self.topology.jars.iter().find(|jar| jar.role == role)
    }

    pub fn make(&self, part: Part, share: Share, settings: &JvmSettings) -> Made {
        let folders = self.folders(&part.name, part.role, settings);
        let dirs = [&settings.dirs.store, &settings.dirs.commit_log, &settings.dirs.logs];
        let mut directories: Vec<Directory> = dirs.into_iter().flatten().cloned().map(Directory::given).collect();
        directories.extend([folders.home.clone(), folders.conf()].map(|path| Directory::new(path, Owner::Agent)));
        let written = folders.written(part.role, port_inside(part.role, &part.ports).is_some());
        directories.extend(written.iter().cloned().map(|path| Directory::new(path, Owner::RocketMq)));
        let mut files = self.files(&part, &folders, settings);
        let arguments = self.arguments(&part, &folders, share, settings);
        let texts =
            [conf::text(&self.fixed(&part))].into_iter().chain(files.iter().skip(1).map(|file| file.text.clone()));
        let variables = settings.environment.iter().map(|(name, value)| format!("{name}={value}"));
        let fingerprint = fingerprint(&self.facts.java.program, &arguments, texts.chain(variables));
        // Added after the fingerprint, because a broker reloads this file when it changes.
        files.extend(part.broker.as_ref().and_then(|broker| self.plain_acl(&folders, broker)));
        let mut arguments =
            self.arguments(&part, &folders, with_room_for_threads(share, part.role, settings), settings);
        // Not in the fingerprint either, so that a new agent restarts nothing for them.
        let logging = (part.role == Role::Controller).then(|| logback::of_controller(&folders));
        let rendered = logging.as_ref().map(|(path, _)| path.as_path());
        arguments.splice(1..1, logback::option(self.version(&part), part.role, rendered));
        files.extend(logging.map(|(path, text)| RenderedFile::new(path, text)));
        arguments.splice(1..1, java_options::locking(part.role, self.facts.java.release));
        arguments.splice(1..1, tls::proxy_option(&settings.java_options).filter(|_| part.role == Role::Proxy));
        let mut launch = self.launch(&part, &folders, arguments, fingerprint);
        // Trimmed after the fingerprint, so that a new agent restarts nothing for a blank.
        launch.environment.extend(settings.environment.iter().map(|(name, it)| (name.clone(), it.trim().to_owned())));
        launch.limits = settings.limits;
        launch.written = written;
        let path = |jar| folders::jar(&self.host.base_dir, jar);
        let jar = self.jar(part.role).map(|jar| JarFile { path: path(jar), jar: jar.clone() });
        let address = SocketAddr::new(near(self.host), launch.ports.first().copied().unwrap_or_default());
        let version = self.version(&part);
        Made {
            directories,
            files,
            instance: Instance { launch, version, address, broker: part.broker, jar, warnings: Vec::new() },
        }
    }

    fn version(&self, part: &Part) -> Version {
        match (&part.broker, part.role) {
            (Some(broker), _) => self.topology.version_of(&broker.group),
            (None, Role::Namesrv | Role::Controller) => self.topology.namesrv_version(),
            (None, _) => self.topology.version,
        }
    }

    /// Returns the instance's configuration file first, then that of its logging.
    fn files(&self, part: &Part, folders: &Folders, settings: &JvmSettings) -> Vec<RenderedFile> {
        let version = self.version(part);
        let mut text =
            if part.role == Role::Proxy { conf::json(version, &part.lines) } else { conf::text(&part.lines) };
        text.extend(
            part.broker.as_ref().map(|broker| broker.added_lines(version, tls::enforces(&settings.java_options))),
        );
        let migrates = part.broker.is_some() && self.topology.acl.as_ref().is_some_and(Acl::migrates);
        text.extend(migrates.then_some(migration::LINE));
        let logback = logback::logback(version, part.role);
        let logback = logback.map(|(file, text)| RenderedFile::new(folders.conf().join(file), text));
        [RenderedFile::new(folders.conf().join(names(part.role).0), text)].into_iter().chain(logback).collect()
    }

    /// Returns the lines without the keys that a broker or NameServer takes online, because those need no restart.
    fn fixed(&self, part: &Part) -> Lines {
        let is_live = |key: &str| match part.role {
            Role::Namesrv => self.topology.acting && key == conf::SUPPORTS_ACTING,
            _ => part.broker.is_some() && live_key(self.version(part), key).is_some(),
        };
        part.lines.iter().filter(|(key, _)| !is_live(key)).cloned().collect()
    }

    fn plain_acl(&self, folders: &Folders, broker: &ExpectedBroker) -> Option<RenderedFile> {
        let others = broker.others();
        let addresses = others.iter().flat_map(|it| [it.address.ip(), it.client_address.ip()]).collect();
        let text = self.topology.acl.as_ref()?.plain_acl(&addresses)?;
        Some(RenderedFile::new(folders.conf().join(PLAIN_ACL), text))
    }

    fn arguments(&self, part: &Part, folders: &Folders, share: Share, settings: &JvmSettings) -> Vec<String> {
        let (base, role) = (&self.host.base_dir, part.role);
        let conf = folders.conf().join(names(role).0).display().to_string();
        let mut own = vec![java_options::main_class(role).to_owned()];
        own.extend(match (role, self.jar(role)) {
            (_, Some(jar)) => [
                folders::jar(base, jar).display().to_string(),
                format!("--spring.config.additional-location=file:{conf}"),
            ],
            (Role::Proxy, _) => ["-pc".to_owned(), conf],
            _ => ["-c".to_owned(), conf],
        });
        let distribution = folders::distribution(base, self.version(part));
        java_options::arguments(role, self.facts.java.release, folders, &distribution, share, settings, &own)
    }

    fn launch(&self, part: &Part, folders: &Folders, arguments: Vec<String>, fingerprint: String) -> Launch {
        let (role, broker) = (part.role, part.broker.as_ref());
        let log = if role.is_jar() { folders.logs() } else { folders.rocketmq_logs() }.join(names(role).1);
        let of_store = |name| folders.rocketmq_logs().join(name);
        let is_broker = broker.is_some();
        let compared = broker.iter().filter(|_| !self.topology.mode.is_raft());
        Launch {
            instance: part.name.clone(),
            role,
            program: self.facts.java.program.clone(),
            java_release: self.host.java_home.is_none().then_some(self.facts.java.release),
            arguments,
            environment: environment(folders),
            directory: folders.home.clone(),
            console: folders.console(),
            logs: if is_broker { vec![of_store("store.log"), log, of_store("storeerror.log")] } else { vec![log] },
            store: broker.map(|broker| self.store(broker, folders)),
            service: Some(self.service(part)),
            offsets_of: broker.iter().flat_map(|broker| broker.slaves()).map(|slave| slave.address).collect(),
            partners: compared.flat_map(|broker| broker.others()).map(|partner| partner.host.clone()).collect(),
            ports: part.ports.clone(),
            stop_deadline: if is_broker { BROKER_STOP } else { NAMESRV_STOP },
            limits: Limits::default(),
            written: Vec::new(),
            binds: folders.binds(),
            fingerprint,
        }
    }

    fn store(&self, broker: &ExpectedBroker, folders: &Folders) -> StoreIdentity {
        let self_id = format!("n{}", broker.broker_id);
        let (commit_log, format) = match self.topology.mode {
            mode if mode.is_raft() => {
                (folders.store().join(format!("dledger-{self_id}")).join("data"), StoreFormat::Dledger { self_id })
            }
            _ if broker.has_controllers() => (folders.commit_log(), StoreFormat::Epochs),
            _ => (folders.commit_log(), StoreFormat::Plain),
        };
        let (cluster, group) = (broker.cluster.clone(), broker.group.clone());
        StoreIdentity { root: folders.store(), commit_log, format, cluster, broker: group }
    }

    fn service(&self, part: &Part) -> Service {
        let broker = part.broker.as_ref();
        let address = SocketAddr::new(near(self.host), part.ports.first().copied().unwrap_or_default());
        let registered = broker.map(|broker| Registered {
            broker: broker.group.clone(),
            id: broker.elections.is_none().then_some(broker.broker_id),
            address: broker.client_address,
        });
        let inside = port_inside(part.role, &part.ports).map(|port| SocketAddr::new(address.ip(), port));
        let slaves = broker.iter().flat_map(|broker| broker.slaves()).map(|slave| slave.address);
        let asked = [address].into_iter().chain(inside).chain(slaves).chain(self.namesrvs.iter().copied());
        let over_tls = asked.filter(|it| self.over_tls.contains(it)).collect();
        let (namesrvs, cluster) = (self.namesrvs.clone(), self.topology.name.to_string());
        Service { address, namesrvs, registered, cluster, over_tls }
    }
}

/// Returns the configuration file of a role, and the log that explains a failed start.
fn names(role: Role) -> (&'static str, &'static str) {
    match role {
        Role::Namesrv => ("namesrv.conf", "namesrv.log"),
        Role::Controller => ("controller.conf", "controller.log"),
        Role::Master | Role::Slave | Role::Member => ("broker.conf", "broker.log"),
        Role::Proxy => ("rmq-proxy.json", "proxy.log"),
        Role::Dashboard => ("application.properties", "dashboardlogs/rocketmq-dashboard.log"),
        Role::Exporter => ("application.properties", "exporterlogs/rocketmq-exporter.log"),
    }
}

fn environment(folders: &Folders) -> BTreeMap<String, String> {
    let home = folders.home.display().to_string();
    [
        ("HOME", home.clone()),
        ("ROCKETMQ_HOME", home),
        ("LANG", "C.UTF-8".to_owned()),
        ("PATH", "/usr/bin:/bin".to_owned()),
    ]
    .map(|(key, value)| (key.to_owned(), value))
    .into()
}

/// Returns a digest of everything an instance is started with. It is the same on every host and agent release; an equal
/// digest means no restart.
fn fingerprint(program: &Path, arguments: &[String], texts: impl Iterator<Item = String>) -> String {
    let mut digest = Sha256::new();
    let parts = [program.to_string_lossy().into_owned()].into_iter().chain(arguments.iter().cloned()).chain(texts);
    for part in parts {
        digest.update((part.len() as u64).to_be_bytes());
        digest.update(part.as_bytes());
    }
    hex(&digest.finalize()[..8])
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use crate::{
        desired::{Desired, HostFacts, Java, desired},
        placement::place,
        topology::read,
        vocabulary::Size,
    };

    /// `keys` continue the section `[broker]`.
    fn host(version: &str, java: u16, keys: &str) -> Desired {
        first_host(("single", 1), version, java, keys)
    }

    fn first_host((mode, hosts): (&str, u8), version: &str, java: u16, keys: &str) -> Desired {
        let cluster =
            format!("[cluster]\nmode = {mode:?}\n[rocketmq]\nversion = {version:?}\n[broker]\nheap = \"256M\"\n");
        let hosts =
            String::from_iter((1..=hosts).map(|n| format!("[[host]]\nname = \"vm{n}\"\naddress = \"10.0.0.{n}\"\n")));
        let topology = read(&format!("{cluster}{keys}\n{hosts}")).unwrap();
        let facts = HostFacts {
            memory: Size::mib(1024 * topology.hosts.len() as u64),
            java: Java { program: "/j".into(), release: java },
        };
        desired(&topology, &place(&topology, None).unwrap(), &"vm1".parse().unwrap(), &facts).unwrap()
    }

    #[test]
    fn a_broker_on_old_java_loses_biased_locking_without_a_restart() {
        let both = [14, 15].map(|java| host("5.5.0", java, "").instances.pop().unwrap().launch);
        assert_eq!(both.each_ref().map(|it| it.arguments.contains(&"-XX:-UseBiasedLocking".to_owned())), [true, false]);
        assert_eq!(both[0].fingerprint, both[1].fingerprint);
    }

    #[test]
    fn ends_of_transactions_are_unbatched_from_5_5_1_on_unless_the_file_has_a_key() {
        let count = |(version, keys)| -> usize {
            host(version, 17, keys).files.iter().map(|it| it.text.matches("transactionOp").count()).sum()
        };
        let own = "config.transactionOpMsgMaxSize = 100";
        assert_eq!([("5.5.0", ""), ("5.5.1", ""), ("5.5.1", own)].map(count), [0, 2, 1]);
    }

    #[test]
    fn a_master_of_5_5_keeps_codec_threads_only_for_tls_or_the_files_key() {
        let count = |(version, keys)| {
            let files = first_host(("2m-2s-sync", 2), version, 17, keys).files;
            files.iter().filter(|it| it.text.contains("serverNettyWorkerGroupEnable=false")).count()
        };
        let (own, tls) =
            ("config.serverNettyWorkerGroupEnable = true", "java_options = [\"-Dtls.server.mode=enforcing\"]");
        assert_eq!([("5.5.0", ""), ("5.3.3", ""), ("5.5.0", own), ("5.5.0", tls)].map(count), [1, 0, 0, 0]);
    }

    #[test]
    fn a_small_broker_gets_more_direct_memory_at_its_next_start_and_no_restart() {
        let [computed, before] =
            ["", "direct_memory = \"128M\""].map(|direct| host("5.5.0", 17, direct).instances.pop().unwrap().launch);
        assert!(computed.arguments.contains(&"-XX:MaxDirectMemorySize=1024m".to_owned()));
        assert!(before.arguments.contains(&"-XX:MaxDirectMemorySize=128m".to_owned()));
        assert_eq!(computed.fingerprint, before.fingerprint);
    }
}
