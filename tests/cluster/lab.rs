//! Up to three hosts on this machine. Each has an agent, its own loopback address, ports and folders, and runs real
//! RocketMQ. All waiting polls a condition with a time limit.

pub use crate::real::*;
use rocketmq_agent::host::files;
use rocketmq_agent_domain::plan::Step;
use std::{
    collections::BTreeMap,
    ffi::OsString,
    fs::{self, File},
    net::SocketAddr,
    ops::Deref,
    path::PathBuf,
    process::{Child, Command, Output, Stdio},
};

/// The agent of a host.
pub struct Agent {
    pub host: &'static str,
    pub config: PathBuf,
    pub http: SocketAddr,
    /// A command that starts the agent and is replaced by it with exec.
    pub within: Vec<String>,
    process: Option<Child>,
}

impl Agent {
    pub fn pid(&self) -> u32 {
        self.process.as_ref().expect("the agent runs").id()
    }

    /// Returns a command of this host.
    pub fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(binary());
        // Request English output, whatever the language of this machine is.
        command.env("LC_ALL", "C").arg("--config").arg(&self.config).args(arguments);
        command
    }

    pub fn run(&self, arguments: &[&str]) -> Output {
        self.command(arguments).output().unwrap()
    }

    /// Returns what `plan` prints with these arguments, and checks that none of its steps would start this instance.
    pub fn plan_without_start(&self, arguments: &[&str], instance: &str) -> String {
        let json = self.run(&[&["plan", "--json"], arguments].concat());
        // A refused file has no plan.
        assert!(!json.stdout.is_empty() || !json.status.success(), "{json:?}");
        if !json.stdout.is_empty() {
            let plan: serde_json::Value = serde_json::from_slice(&json.stdout).unwrap();
            let start = serde_json::to_value(Step::Start { instance: instance.parse().unwrap() }).unwrap();
            assert!(!plan["steps"].as_array().unwrap().contains(&start), "{plan}");
        }
        let output = self.run(&[&["plan"], arguments].concat());
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    }

    /// Waits until the agent has ended by itself.
    pub fn until_ended(&mut self) {
        let mut process = self.process.take().unwrap();
        until(LONG, "the agent has ended", || process.try_wait().unwrap().is_some());
    }

    pub fn start(&mut self) {
        let log = File::options().create(true).append(true).open(self.config.with_file_name("agent.log")).unwrap();
        let line: Vec<OsString> =
            self.within.iter().map(OsString::from).chain([binary().into(), "--config".into()]).collect();
        let process = Command::new(&line[0])
            .args(&line[1..])
            .arg(&self.config)
            .arg("run")
            .stdin(Stdio::null())
            .stdout(log.try_clone().unwrap())
            .stderr(log)
            .spawn()
            .unwrap();
        self.process = Some(process);
    }

    pub fn kill_9(&mut self) {
        let mut process = self.process.take().unwrap();
        kill_9(process.id());
        process.wait().unwrap();
    }

    /// Sends SIGTERM. The agent stops its JVMs and must exit successfully.
    pub fn stop(&mut self) {
        let Some(mut process) = self.process.take() else { return };
        signal(process.id(), rustix::process::Signal::TERM);
        let status = poll(LONG, "the agent ends", || process.try_wait().unwrap().ok_or("it runs".to_owned()));
        assert!(status.success(), "the agent of {} ended with {status}", self.host);
    }
}

pub struct Lab {
    pub agents: Vec<Agent>,
    cluster: RunningCluster,
    number: u16,
}

impl Deref for Lab {
    type Target = RunningCluster;

    fn deref(&self) -> &RunningCluster {
        &self.cluster
    }
}

/// Returns the ports of a lab, far from the demo's ports and 200 apart for each lab. A broker also uses the two ports
/// below and the one above its own, an exporter the two above its own.
fn ports(number: u16, host: u16) -> BTreeMap<&'static str, u16> {
    let first = 21000 + 200 * number + 60 * host;
    BTreeMap::from([
        ("agent", first),
        ("namesrv", first + 5),
        ("controller", first + 8),
        ("sync", first + 9),
        ("agent-check", first + 10),
        ("haproxy", first + 11),
        ("proxy", first + 13),
        ("proxy-remoting", first + 14),
        ("haproxy-proxy", first + 15),
        ("exporter", first + 1),
        ("haproxy-zone", first + 17),
        ("master", first + 20),
        ("slave", first + 40),
    ])
}

impl Lab {
    /// Gives the brokers the optimising compiler. Without it, each timer wheel takes half a core.
    pub fn with_timer_wheels(self) -> Self {
        let file = fs::read_to_string(self.cluster_file()).unwrap().replace(NO_TIMERS, "");
        fs::write(self.cluster_file(), with_broker_options(&file, &["-Dtls.server.mode=disabled"])).unwrap();
        self
    }

    /// Creates a lab without starting anything. `more` is added to the cluster file.
    pub fn new(number: u16, version: &'static str, mode: &str, hosts: u16, more: &str) -> Self {
        // /var/tmp, because RocketMQ's account can access it.
        let dir = PathBuf::from(format!("/var/tmp/rocketmq-agent-tests-{}-{number}", std::process::id()));
        files::make_directory(&dir, 0o755, None).unwrap();
        let mut text = format!(
            "[cluster]\nmode = \"{mode}\"\n[rocketmq]\nversion = \"{version}\"\nsource = \"{}\"\n\
             [namesrv]\nheap = \"128M\"\n{SHORT_LIVED}[broker]\nheap = \"256M\"\n{SHORT_LIVED}{}\n",
            zip(version).display(),
            with_idle_brokers(more, version)
        );
        let (mut agents, mut namesrvs) = (Vec::new(), Vec::new());
        for (index, host) in ["vm1", "vm2", "vm3"].into_iter().take(usize::from(hosts)).enumerate() {
            let ip = format!("127.0.0.{}", index + 1);
            let ports = ports(number, index as u16);
            let folder = dir.join(host);
            files::make_directory(&folder, 0o755, None).unwrap();
            // These listen on all addresses, so each host on this machine needs other ports.
            let own = match mode {
                "controller" => format!("controller = {{ port = {} }}\n", ports["controller"]),
                _ if more.contains("[proxy]") => {
                    let [grpc, remoting] = ["proxy", "proxy-remoting"].map(|what| ports[what]);
                    format!("proxy = {{ port = {grpc}, remoting_port = {remoting} }}\n")
                }
                _ => String::new(),
            };
            text += &format!(
                "[[host]]\nname = \"{host}\"\naddress = \"{ip}\"\nbase_dir = \"{}\"\nagent_port = {}\n\
                 namesrv = {{ port = {} }}\nbroker = {{ port = {}, slave_port = {} }}\n{own}",
                folder.join("rocketmq").display(),
                ports["agent"],
                ports["namesrv"],
                ports["master"],
                ports["slave"]
            );
            let config = folder.join("agent.toml");
            let settings = format!(
                "host = \"{host}\"\ncluster_file = \"{}\"\nstate_dir = \"{}\"\nsupervisor = \"embedded\"\n\
                 agent_check = \"{ip}:{}\"\ncontrol_socket = \"{}\"\nnotify_file = \"{}\"\n",
                dir.join("cluster.toml").display(),
                folder.join("state").display(),
                ports["agent-check"],
                folder.join("control.sock").display(),
                folder.join("notify.toml").display()
            );
            fs::write(&config, settings).unwrap();
            let http = format!("{ip}:{}", ports["agent"]).parse().unwrap();
            agents.push(Agent { host, config, http, within: Vec::new(), process: None });
            namesrvs.push(format!("{ip}:{}", ports["namesrv"]).parse().unwrap());
        }
        fs::write(dir.join("cluster.toml"), text).unwrap();
        let http = agents.iter().map(|agent: &Agent| (agent.host, agent.http)).collect();
        Self { cluster: RunningCluster::new(version, dir, http, namesrvs), agents, number }
    }

    /// Returns the cluster file with a port for config sync on each host.
    fn file_with_sync_ports(&self) -> String {
        let mut text = fs::read_to_string(self.cluster_file()).unwrap();
        for (index, agent) in self.agents.iter().enumerate() {
            let host = format!("name = \"{}\"\n", agent.host);
            let port = format!("sync_port = {}\n", ports(self.number, index as u16)["sync"]);
            text = text.replace(&port, "").replace(&host, &format!("{host}{port}"));
        }
        text
    }

    /// Prepares for a secret that comes while the agents run. Until its first document, config sync uses the earlier ports.
    pub fn with_sync_ports(self) -> Self {
        fs::write(self.cluster_file(), self.file_with_sync_ports()).unwrap();
        self
    }

    pub fn with_secret(self) -> Self {
        self.share_secret();
        self
    }

    /// Adds config sync: each host gets its own cluster file, and all get the same secret.
    pub fn share_secret(&self) {
        let text = self.file_with_sync_ports();
        for agent in &self.agents {
            let folder = agent.config.parent().unwrap();
            files::write_file(
                &folder.join("cluster.secret"),
                b"7692c3ad3540bb803c020b3aee66cd8887123234ea0c6e7143c0add73ff431ed",
                0o600,
                None,
            )
            .unwrap();
            let settings = fs::read_to_string(&agent.config).unwrap();
            let own = settings.replace(
                &self.cluster_file().display().to_string(),
                &folder.join("cluster.toml").display().to_string(),
            );
            let secret = folder.join("cluster.secret");
            fs::write(&agent.config, format!("{own}secret_file = \"{}\"\n", secret.display())).unwrap();
        }
        for agent in &self.agents {
            fs::write(agent.config.with_file_name("cluster.toml"), &text).unwrap();
        }
    }

    pub fn cluster_file(&self) -> PathBuf {
        self.dir.join("cluster.toml")
    }

    /// Sets whether the official Java client uses TLS.
    pub fn clients_over_tls(&mut self, over_tls: bool) {
        self.cluster.java_options = if over_tls { &["-Dtls.enable=true"] } else { &[] };
    }

    /// Stops expecting answers from a host that has left the cluster.
    pub fn leaves(&mut self, host: &str) {
        self.cluster.hosts.retain(|(name, _)| *name != host);
    }

    pub fn agent(&mut self, host: &str) -> &mut Agent {
        self.agents.iter_mut().find(|agent| agent.host == host).unwrap()
    }

    /// Returns a host's port for this purpose.
    pub fn port(&self, host: &str, what: &str) -> u16 {
        let index = self.hosts.iter().position(|(name, _)| *name == host).unwrap();
        ports(self.number, index as u16)[what]
    }

    pub fn start(&mut self) {
        self.agents.iter_mut().for_each(Agent::start);
    }

    fn base(&self, host: &str) -> PathBuf {
        self.dir.join(host).join("rocketmq")
    }

    /// Returns the folder of an instance.
    pub fn folder(&self, host: &str, name: &str) -> PathBuf {
        self.base(host).join(name)
    }

    /// Stops all agents and checks that no process and no `abort` file remains.
    pub fn stop(&mut self) {
        let pids: Vec<u32> = self
            .agents
            .iter()
            .filter_map(|agent| self.report(agent.host).ok())
            .flat_map(|r| r.instances)
            .filter_map(|i| i.pid)
            .collect();
        // Signal all agents first, as when a person stops a demo.
        for agent in self.agents.iter().filter(|agent| agent.process.is_some()) {
            signal(agent.pid(), rustix::process::Signal::TERM);
        }
        self.agents.iter_mut().for_each(Agent::stop);
        for pid in pids {
            assert!(!is_running(pid), "the JVM {pid} was left behind");
        }
        let left = aborts(&self.dir);
        assert!(left.is_empty(), "not stopped cleanly: {left:?}");
    }
}

impl Drop for Lab {
    /// After a failed claim, the JVMs may still be running. They are killed by pid.
    fn drop(&mut self) {
        for agent in &mut self.agents {
            if let Some(mut process) = agent.process.take() {
                let _ = rustix::process::kill_process(
                    rustix::process::Pid::from_raw(process.id() as i32).unwrap(),
                    rustix::process::Signal::CONT,
                );
                let _ = process.kill();
                let _ = process.wait();
            }
        }
        let own = self.dir.display().to_string();
        for entry in fs::read_dir("/proc").into_iter().flatten().flatten() {
            let Ok(pid) = entry.file_name().to_string_lossy().parse::<u32>() else { continue };
            let line = fs::read(entry.path().join("cmdline")).unwrap_or_default();
            if String::from_utf8_lossy(&line).contains(&format!("-Duser.home={own}/")) {
                kill_9(pid);
            }
        }
        if std::env::var_os("KEEP").is_none() {
            let _ = fs::remove_dir_all(&self.dir);
        }
    }
}
