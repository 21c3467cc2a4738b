//! A running cluster as its users see it: over the agents' HTTP, RocketMQ's remoting protocol and the official Java
//! client.

use super::{LONG, Sent, made, poll};
use rocketmq_agent_domain::{
    health::{
        cluster::ClusterReport,
        report::{HostReport, InstanceReport},
    },
    language::Text,
    vocabulary::Role,
};
use rocketmq_agent_remoting::{Broker, Client};
use std::{collections::BTreeMap, fs, net::SocketAddr, path::PathBuf, process::Command, time::Duration};
use tokio::runtime::Runtime;

/// The addresses of the agents and NameServers, and clients for them.
pub struct RunningCluster {
    pub version: &'static str,
    /// A folder for files that a test writes.
    pub dir: PathBuf,
    /// Every host and the address of its agent's HTTP server.
    pub hosts: Vec<(&'static str, SocketAddr)>,
    pub namesrvs: Vec<SocketAddr>,
    runtime: Runtime,
    web: reqwest::Client,
    pub client: Client,
    /// Additional JVM options for the Java client.
    pub java_options: &'static [&'static str],
}

impl RunningCluster {
    pub fn new(
        version: &'static str,
        dir: PathBuf,
        hosts: Vec<(&'static str, SocketAddr)>,
        namesrvs: Vec<SocketAddr>,
    ) -> Self {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        // It fails only if the program has a provider already.
        let _ = rustls::crypto::ring::default_provider().install_default();
        // An agent may close an idle connection just as a request goes out.
        let web = reqwest::Client::builder()
            .no_proxy()
            .pool_max_idle_per_host(0)
            .tls_certs_only([])
            .timeout(Duration::from_secs(5));
        let web = runtime.block_on(async { web.build().unwrap() });
        Self {
            version,
            dir,
            hosts,
            namesrvs,
            runtime,
            web,
            client: Client::new(Duration::from_secs(3)),
            java_options: &[],
        }
    }

    /// Runs a future to its end.
    pub fn wait<T>(&self, future: impl Future<Output = T>) -> T {
        self.runtime.block_on(async {
            // The runtime has stood still. One turn sees that a broker has closed an idle connection, and the next one drops it.
            tokio::task::yield_now().await;
            tokio::task::yield_now().await;
            future.await
        })
    }

    /// Returns status and body of a GET from a host's agent.
    pub fn get(&self, host: &str, path: &str) -> Result<(u16, String), String> {
        let (_, http) = self.hosts.iter().find(|(name, _)| *name == host).ok_or("it has left the cluster")?;
        self.wait(async {
            let answer =
                self.web.get(format!("http://{http}{path}")).send().await.map_err(|error| format!("{error:?}"))?;
            let status = answer.status().as_u16();
            Ok((status, answer.text().await.map_err(|error| error.to_string())?))
        })
    }

    pub fn report(&self, host: &str) -> Result<HostReport, String> {
        let (status, body) = self.get(host, "/v1/host")?;
        serde_json::from_str(&body).map_err(|error| format!("{status} {error}: {body}"))
    }

    pub fn cluster(&self, host: &str) -> Result<ClusterReport, String> {
        let (_, body) = self.get(host, "/v1/cluster")?;
        serde_json::from_str(&body).map_err(|error| format!("{error}: {body}"))
    }

    pub fn instance(&self, host: &str, name: &str) -> Result<InstanceReport, String> {
        let report = self.report(host)?;
        let found = report.instances.into_iter().find(|instance| instance.instance.as_str() == name);
        found.ok_or_else(|| format!("{host} has no {name}"))
    }

    /// Returns the hosts whose member of a group has this role, according to their own reports.
    pub fn in_role(&self, group: &str, role: Role) -> Vec<&'static str> {
        let is = |host: &str| self.instance(host, group).is_ok_and(|it| it.pid.is_some() && it.role == role);
        self.hosts.iter().map(|(host, _)| *host).filter(|host| is(host)).collect()
    }

    /// Waits until a group has exactly one master, and returns its host.
    pub fn master_of(&self, group: &str) -> &'static str {
        let seen = |(host, _): &(&'static str, SocketAddr)| {
            (*host, self.instance(host, group).map(|it| (it.role, it.state, it.reasons)))
        };
        poll(LONG, "one member is the master", || match self.in_role(group, Role::Master)[..] {
            [host] => Ok(host),
            _ => Err(format!("{:?}", self.hosts.iter().map(seen).collect::<Vec<_>>())),
        })
    }

    /// Returns the pid of an instance and waits for it if necessary.
    pub fn pid(&self, host: &str, name: &str) -> u32 {
        poll(LONG, &format!("{name} of {host} runs"), || self.instance(host, name)?.pid.ok_or("no pid".to_owned()))
    }

    /// Returns the pids of all instances on all hosts.
    pub fn pids(&self) -> BTreeMap<String, u32> {
        let mut pids = BTreeMap::new();
        for (host, _) in &self.hosts {
            for instance in self.report(host).unwrap().instances {
                pids.extend(instance.pid.map(|pid| (format!("{host}/{}", instance.instance), pid)));
            }
        }
        pids
    }

    /// Waits until every host reports that the whole cluster is ready.
    pub fn until_ready(&self) {
        for (host, _) in &self.hosts {
            poll(LONG, "the cluster is ready", || match self.cluster(host)? {
                report if report.ready => Ok(()),
                report => Err(describe(&report)),
            });
        }
    }

    /// Waits until an instance reports a reason with this id, and returns its text.
    pub fn until_reason(&self, host: &str, name: &str, id: &str) -> String {
        poll(LONG, &format!("{name} of {host} gives the reason {id}"), || {
            let instance = self.instance(host, name)?;
            let all = instance.reasons.iter().chain(&instance.warnings);
            all.clone()
                .find(|cause| cause.id == id)
                .map(|cause| cause.what.to_string())
                .ok_or_else(|| format!("{} {:?}", instance.state, all.collect::<Vec<_>>()))
        })
    }

    /// Returns a client for a broker, at the address that other hosts use.
    pub fn broker(&self, host: &str, name: &str) -> Broker {
        let address = self.instance(host, name).unwrap().address;
        Broker::new(&self.client, address, Duration::from_secs(10))
    }

    pub fn namesrv_list(&self) -> String {
        self.namesrvs.iter().map(ToString::to_string).collect::<Vec<_>>().join(";")
    }

    /// Waits until a host's agent tells clients of these NameServers.
    pub fn until_listed(&self, host: &str, list: &str) {
        poll(LONG, &format!("{host} lists {list}"), || match self.get(host, "/rocketmq/nsaddr")? {
            (200, found) if found == list => Ok(()),
            (_, found) => Err(found),
        });
    }

    /// Returns a command that runs the official Java client of this version.
    pub fn java_client(&self, arguments: &[&str]) -> Command {
        self.java_client_of(arguments, &self.namesrv_list())
    }

    /// Does the same with other NameServers.
    pub fn java_client_of(&self, arguments: &[&str], namesrvs: &str) -> Command {
        let mut command = self.java_program("Client");
        command.args(arguments).args(["--namesrv", namesrvs]);
        command
    }

    /// Returns a command that runs a class of tests/java with the official client of this version.
    pub fn java_program(&self, class: &str) -> Command {
        let class_file = made(&format!("client-{}/{class}.class", self.version));
        let folder = class_file.parent().unwrap();
        let mut command = Command::new("java");
        command
            .args(["--add-opens", "java.base/java.nio=ALL-UNNAMED", "-Xmx128m"])
            .args(["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"])
            .args(self.java_options)
            .arg("-cp")
            .arg(format!("{0}/lib/*:{0}", folder.display()))
            // The client would log below the home folder.
            .arg(format!("-Duser.home={}", self.dir.display()))
            .arg(class);
        command
    }

    /// Runs the Java client to its end. Returns whether it succeeded, and its output.
    pub fn java(&self, arguments: &[&str]) -> (bool, String) {
        let output = self.java_client(arguments).output().unwrap();
        let text = String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr);
        (output.status.success(), text)
    }

    /// Creates a topic with four queues on every master. Retries, because a program that has just started may answer
    /// too late.
    pub fn create_topic(&self, topic: &str) {
        let create = ["create-topic", "--cluster", "DefaultCluster", "--topic", topic, "--queues", "4"];
        poll(LONG, &format!("topic {topic} is made"), || match self.java(&create) {
            (true, _) => Ok(()),
            (false, said) => Err(said),
        });
    }

    /// Sends through every master until each has answered in time. The first message loads half of a broker's classes.
    /// On a busy machine this takes longer than a client waits.
    pub fn warm_up(&self, topic: &str) {
        poll(LONG, "first messages are acknowledged", || {
            match self.java(&["send", "--topic", topic, "--count", "8", "--prefix", "zeroth"]) {
                (true, _) => Ok(()),
                (false, said) => Err(said),
            }
        });
    }

    /// Sends messages with properties, such as `DELAY=3`. Returns their bodies.
    pub fn send_with(&self, topic: &str, prefix: &str, count: usize, properties: &str) -> Vec<String> {
        let send =
            ["send", "--topic", topic, "--prefix", prefix, "--count", &count.to_string(), "--properties", properties];
        let (ok, said) = self.java(&send);
        assert!(ok, "{said}");
        (0..count).map(|number| format!("{prefix}-{number}")).collect()
    }

    /// Receives until all of these bodies have arrived. Every acknowledged message must be there.
    pub fn receive_all(&self, topic: &str, group: &str, bodies: &[String]) {
        self.receive(topic, group, bodies, &[]);
    }

    /// Also checks that no message arrived more often than the client's retries explain.
    ///
    /// A broker may store a message without acknowledging it in time, and the client then sends it to another broker.
    /// So a body may be stored in as many places as it was sent times. From each place it must arrive once.
    pub fn receive_all_once(&self, topic: &str, group: &str, sent: &Sent) {
        self.receive_and_count(topic, group, sent, false);
    }

    /// Checks only the number of places. A new master, or one that lost its power, moves consumers back for two minutes, also
    /// those that connect meanwhile.
    pub fn receive_all_stored_once(&self, topic: &str, group: &str, sent: &Sent) {
        self.receive_and_count(topic, group, sent, true);
    }

    fn receive_and_count(&self, topic: &str, group: &str, sent: &Sent, may_rewind: bool) {
        let file = self.dir.join(format!("{group}.twice"));
        self.receive(topic, group, &sent.acknowledged, &["--twice", &file.display().to_string()]);
        let lines = fs::read_to_string(file).unwrap();
        // Other senders may use this topic too.
        let twice: Vec<&str> = lines.lines().filter(|line| line.starts_with(&format!("{}-", sent.prefix))).collect();
        let unexplained: Vec<&&str> = twice
            .iter()
            .filter(|line| {
                let [body, places, times] = line.split(' ').collect::<Vec<_>>()[..] else { return true };
                let tries = sent.retried.get(body).map_or(1, |tries| *tries);
                places != times && !may_rewind || places.parse().is_ok_and(|places: usize| places > tries)
            })
            .collect();
        println!("  {} bodies came more than once, {} were sent more than once", twice.len(), sent.retried.len());
        assert!(unexplained.is_empty(), "body, places, times, without so many tries: {unexplained:?}");
    }

    /// Does what [`Self::receive_all`] does, with more options for the client.
    pub fn receive(&self, topic: &str, group: &str, bodies: &[String], more: &[&str]) {
        let file = self.dir.join(format!("{group}.bodies"));
        fs::write(&file, bodies.join("\n") + "\n").unwrap();
        let file = file.display().to_string();
        let arguments = ["receive", "--topic", topic, "--group", group, "--bodies", &file, "--timeout", "240"];
        // A client fails to start if its first NameServer closes the connection at that moment.
        let (ok, said) = poll(LONG, "the client starts", || match self.java(&[&arguments, more].concat()) {
            (false, said) if !said.contains("received=") => Err(said),
            ended => Ok(ended),
        });
        assert!(ok, "acknowledged and not received: {said}");
    }
}

/// Describes what is not ready.
pub fn describe(report: &ClusterReport) -> String {
    let hosts = report.hosts.iter().map(|view| match &view.report {
        Some(report) => format!("{}: {}", view.host, Text::join(&report.reasons(), " | ")),
        None => format!("{}: no report: {:?}", view.host, view.error),
    });
    report.problems.iter().map(ToString::to_string).chain(hosts).collect::<Vec<_>>().join("\n")
}
