//! The task against a scripted master, which records the changes that it gets.
#![allow(clippy::unwrap_used)]

use super::*;
use crate::{
    cluster::peers::Peers,
    converge::{Inputs, fencing::fences::HostFences},
    rocketmq::remoting::{
        Client, RemotingCommand,
        scripted_peer::{ScriptedPeer, answer_to},
    },
    store::{alone, mark},
};
use rocketmq_agent_domain::{
    desired::{Desired, HostFacts, Java, desired, send_fence},
    health::{
        facts::{HaConnection, PairFacts, PartnerFacts, Runtime},
        turn::Hold,
    },
    observed::process::ProcessState,
    placement::{drained::Drained, place},
    rocketmq::properties,
    rollout::Turns,
    topology::read,
    vocabulary::Size,
};
use std::{
    collections::BTreeSet,
    fs,
    sync::{Arc, Mutex},
    time::Duration,
};

const NOTHING: [&str; 0] = [];

/// vm1 with the master of broker-a.
struct Host {
    _home: tempfile::TempDir,
    _peer: ScriptedPeer,
    goal: Goal,
    jvm: Jvm,
    task: Fencer,
    turns: watch::Sender<Turns>,
    /// The configuration of the process, and the changes that it got.
    broker: Arc<Mutex<(Config, Vec<String>)>>,
    pid: u32,
    has_slave: bool,
}

fn task(goal: &Goal, turns: &watch::Sender<Turns>, pid: u32) -> (Jvm, Fencer) {
    let inputs = Inputs {
        goal: watch::channel(goal.clone().into()).1,
        services: watch::Sender::default().subscribe(),
        rounds: watch::Sender::default().subscribe(),
        changed: Default::default(),
        report: watch::Sender::default().subscribe(),
        turns: turns.subscribe(),
        peers: Peers::new(goal.desired.host.clone(), Vec::new()).into(),
        account: None,
        restarts: Default::default(),
        book: None,
    };
    let name = goal.desired.instances[0].launch.instance.clone();
    let jvm = Jvm { name, pid, inputs, client: Client::new(TIMEOUT) };
    let task = Fencer::new(&jvm, watch::Sender::default(), watch::Sender::default().subscribe());
    (jvm, task)
}

/// Returns a master that waits for no fixed quorum, and the host that keeps it alive.
pub(in crate::converge) async fn scripted_master() -> (Jvm, Instance, impl Sized) {
    let host = Host::new().await;
    (host.jvm.clone(), host.master().clone(), host)
}

impl Host {
    async fn new() -> Self {
        let home = tempfile::tempdir().unwrap();
        let hosts = [1, 2].map(|at| format!("[[host]]\nname = \"vm{at}\"\naddress = \"127.0.0.{at}\"\n")).concat();
        let cluster = format!("[cluster]\nmode = \"2m-2s-sync\"\nbase_dir = \"{}\"\n", home.path().display());
        let topology = read(&format!("{cluster}[rocketmq]\nversion = \"5.5.0\"\n{hosts}")).unwrap();
        let facts = HostFacts { memory: Size::mib(8192), java: Java { program: "/j".into(), release: 17 } };
        let mut desired =
            desired(&topology, &place(&topology, None).unwrap(), &"vm1".parse().unwrap(), &facts).unwrap();
        desired.instances.retain(|it| it.launch.instance.as_str() == "broker-a");
        fs::create_dir_all(home.path().join("broker-a/conf")).unwrap();
        let broker = Arc::new(Mutex::new((Config::new(), Vec::new())));
        let shared = Arc::clone(&broker);
        let peer = ScriptedPeer::answering(move |request| {
            let (config, changes) = &mut *shared.lock().unwrap();
            if !request.body.is_empty() {
                config.extend(properties::parse(&request.body));
                changes.push(String::from_utf8_lossy(&request.body).trim().replace('\n', " "));
            }
            let body: String = config.iter().map(|(key, value)| properties::line(key, value)).collect();
            Some(RemotingCommand { body: body.into(), ..answer_to(request) })
        });
        let peer = peer.await;
        desired.instances[0].address = peer.address.parse().unwrap();
        let (agents, config_hosts, public_namesrvs) = Default::default();
        let goal =
            Goal { desired: desired.into(), agents, config_hosts, public_namesrvs, owns_namesrvs: true, waits: false };
        let turns = watch::Sender::default();
        let (jvm, task) = task(&goal, &turns, 0);
        let mut host = Self { _home: home, _peer: peer, goal, jvm, task, turns, broker, pid: 0, has_slave: true };
        host.start();
        host
    }

    fn desired(&mut self) -> &mut Desired {
        Arc::make_mut(&mut self.goal.desired)
    }

    fn master(&self) -> &Instance {
        &self.goal.desired.instances[0]
    }

    /// Writes broker.conf as the loop does, and returns its keys.
    fn render(&self, process: ProcessState) -> Config {
        let (desired, path) = (&self.goal.desired, send_fence::conf(self.master()));
        fences::note_promotions(desired);
        let processes = [(self.master().launch.instance.clone(), Fact::Known(process))].into();
        let fences = HostFences::new(desired, &processes, &self.turns.borrow().holds, &self.task.fenced.borrow());
        let file = fences.render(desired).files.iter().find(|file| file.path == path).unwrap().clone();
        fences::before_writing(desired, &file).unwrap();
        fs::write(path, &file.text).unwrap();
        properties::parse(file.text.as_bytes())
    }

    fn start(&mut self) {
        let mut config = properties::parse(b"brokerPermission=6\nstartAcceptSendRequestTimeStamp=0");
        config.extend(self.render(ProcessState::never_started()));
        (self.broker.lock().unwrap().0, self.pid) = (config, self.pid + 1);
        (self.jvm, self.task) = task(&self.goal, &self.turns, self.pid);
    }

    fn restart_agent(&mut self) {
        fences::inherit(&self.goal.desired, &self.turns.borrow());
        (self.jvm, self.task) = task(&self.goal, &self.turns, self.pid);
    }

    fn set(&self, line: &str) {
        self.broker.lock().unwrap().0.extend(properties::parse(line.as_bytes()));
    }

    fn hold(&self, hold: Option<Hold>) {
        let holds = hold.map(|hold| (self.master().launch.instance.clone(), hold)).into_iter().collect();
        self.turns.send_replace(Turns { holds, ..Turns::default() });
    }

    fn facts(&self) -> BrokerFacts {
        let slave = PartnerFacts { min_offset: Some(0), max_offset: 1000 };
        let (partner, ha_connection) = match self.has_slave {
            true => (Fact::Known(slave), Fact::Known(HaConnection::Standing)),
            false => (Fact::Unknown("timed out".into()), Fact::Known(HaConnection::Missing)),
        };
        let registered = Fact::Known([(0, String::new()), (1, String::new())].into());
        BrokerFacts {
            runtime: Fact::Known(Runtime { max_offset: 1000, ..Runtime::default() }),
            config: Fact::Known(self.broker.lock().unwrap().0.clone()),
            registered: [(self.master().address, registered)].into(),
            pairs: vec![PairFacts {
                partner,
                ha_connection,
                ha_reconnects: 0,
                minutes_left: None,
                behind_for: None,
                unauthorized: None,
            }],
            members: None,
            unauthorized: None,
            permission: None,
            missing_topics: BTreeSet::new(),
            unreached: Vec::new(),
            lost_address: None,
            wiped_at: Vec::new(),
        }
    }

    /// Lets time pass, with a round every 5 s. Returns the changes that the broker got.
    async fn after(&mut self, seconds: u64) -> Vec<String> {
        for _ in 0..seconds / 5 {
            self.task.began -= Duration::from_secs(5);
            let facts = self.facts();
            self.task.converge(&self.jvm, &self.goal, &self.goal.desired.instances[0], &facts).await.unwrap();
            let (started_at, fingerprint) = Default::default();
            self.render(ProcessState::Running { pid: self.pid, started_at, fingerprint });
        }
        std::mem::take(&mut self.broker.lock().unwrap().1)
    }

    /// Returns a host whose master has been in sync for a while.
    async fn in_sync() -> Self {
        let mut host = Self::new().await;
        assert_eq!(host.after(10).await, ["flushDiskType=ASYNC_FLUSH"]);
        host
    }
}

#[tokio::test]
async fn a_master_waits_for_its_disk_and_is_noted_while_it_acknowledges_alone() {
    let mut host = Host::in_sync().await;
    host.has_slave = false;
    assert_eq!(host.after(20).await, ["flushDiskType=SYNC_FLUSH", "inSyncReplicas=1"]);
    let warning = |host: &Host| alone::warning(&host.master().launch).map(|it| it.what.to_string());
    assert!(warning(&host).unwrap().ends_with("from offset 1000 on; only its own disk has them"));
    host.has_slave = true;
    assert_eq!(host.after(10).await, ["inSyncReplicas=2"]);
    assert_eq!(host.after(10).await, ["flushDiskType=ASYNC_FLUSH"]);
    assert_eq!(warning(&host), None);
}

#[tokio::test]
async fn a_master_whose_open_file_is_cut_refuses_sends_and_never_goes_on_alone() {
    let mut host = Host::in_sync().await;
    let log = &host.master().launch.store.as_ref().unwrap().commit_log;
    fs::create_dir_all(log).unwrap();
    fs::write(log.join(format!("{:020}", 0)), [7; 100]).unwrap();
    host.has_slave = false;
    let fence = "brokerPermission=4 startAcceptSendRequestTimeStamp=4102444800000";
    assert_eq!(host.after(30).await, [fence, "flushDiskType=SYNC_FLUSH"]);
}

#[tokio::test]
async fn a_master_that_started_without_the_marker_is_never_switched() {
    let mut host = Host::new().await;
    host.set("rocketmqAgentStartedWith=\nflushDiskType=ASYNC_FLUSH");
    host.has_slave = false;
    assert_eq!(host.after(20).await, ["inSyncReplicas=1"]);
    host.start();
    host.restart_agent();
    assert_eq!(host.after(5).await, NOTHING);
    assert!(alone::warning(&host.master().launch).unwrap().what.contains("did not wait for its disk"));
}

#[tokio::test]
async fn a_master_that_restarts_without_its_slave_is_opened_once_it_is_lowered() {
    let mut host = Host::in_sync().await;
    host.hold(Some(Hold::UntilAble));
    host.has_slave = false;
    host.start();
    assert_eq!(host.after(30).await, ["inSyncReplicas=1", "brokerPermission=6"]);
    host.set("brokerPermission=4");
    assert_eq!(host.after(20).await, NOTHING, "a person took it since");
}

#[tokio::test]
async fn a_restart_during_a_host_drain_does_not_reopen_the_master() {
    let mut host = Host::in_sync().await;
    host.desired().drained = Some(Drained::default());
    assert_eq!(host.after(10).await, NOTHING, "load balancers leave first");
    assert_eq!(host.after(5).await, ["brokerPermission=4"]);
    host.hold(Some(Hold::UntilAble));
    host.start();
    host.hold(None);
    assert_eq!(host.after(30).await, ["flushDiskType=ASYNC_FLUSH"]);
    host.desired().drained = None;
    host.restart_agent();
    assert_eq!(host.after(5).await, ["brokerPermission=6"]);
}

#[tokio::test]
async fn the_end_of_a_turn_does_not_restore_what_a_person_removed() {
    let mut host = Host::in_sync().await;
    host.set("brokerPermission=4");
    host.hold(Some(Hold::Throughout));
    assert_eq!(host.after(10).await, NOTHING);
    host.hold(None);
    host.restart_agent();
    assert_eq!(host.after(20).await, NOTHING);
}

#[tokio::test]
async fn the_fence_of_an_earlier_agents_turn_ends_with_the_permission_back() {
    let mut host = Host::in_sync().await;
    host.set("brokerPermission=4");
    host.turns.send_replace(Turns { inherited: Some(host.master().launch.instance.clone()), ..Turns::default() });
    host.restart_agent();
    assert_eq!(host.after(5).await, ["brokerPermission=6"]);
}

#[tokio::test]
async fn a_lowered_master_in_a_minority_leaves_the_route_and_refuses_sends() {
    let mut host = Host::in_sync().await;
    host.desired().instances[0].broker.as_mut().unwrap().partners[0].is_drained = true;
    assert_eq!(host.after(5).await, ["flushDiskType=SYNC_FLUSH", "inSyncReplicas=1"]);
    host.has_slave = false;
    host.goal.config_hosts = ["vm1", "vm2", "vm3"].map(|name| name.parse().unwrap()).into();
    assert_eq!(host.after(15).await, ["brokerPermission=4 startAcceptSendRequestTimeStamp=4102444800000"]);
    host.restart_agent();
    assert_eq!(host.after(15).await, NOTHING);
    host.goal.config_hosts.clear();
    assert_eq!(host.after(5).await, ["brokerPermission=6 startAcceptSendRequestTimeStamp=0"]);
}

#[tokio::test]
async fn a_promoted_master_is_out_of_the_route_for_a_minute_after_its_first_answer() {
    let mut host = Host::new().await;
    let timeline = serde_json::json!({"number": 2, "from": "vm1"});
    host.desired().instances[0].broker.as_mut().unwrap().timeline = Some(serde_json::from_value(timeline).unwrap());
    let promote = |host: &Host, at| {
        let (root, commit_log, format, cluster) = Default::default();
        let broker = "broker-a".parse().unwrap();
        let store = rocketmq_agent_domain::desired::launch::StoreIdentity { root, commit_log, format, cluster, broker };
        mark::join(&host.master().launch, &store, 2, Some(at), false).unwrap();
    };
    promote(&host, crate::host::clock::now());
    host.start();
    // Its recovery takes longer than a minute.
    promote(&host, Default::default());
    assert_eq!(host.after(60).await, ["flushDiskType=ASYNC_FLUSH"]);
    assert_eq!(host.after(5).await, ["brokerPermission=6 startAcceptSendRequestTimeStamp=0"]);
    host.restart_agent();
    assert_eq!(host.after(5).await, NOTHING);
}

#[tokio::test]
async fn a_seamless_promotion_waits_no_minute_unless_the_heir_has_taken_other_queues() {
    for is_requeued in [false, true] {
        let mut host = Host::new().await;
        let timeline = serde_json::json!({"number": 2, "from": "vm1"});
        host.desired().instances[0].broker.as_mut().unwrap().timeline = Some(serde_json::from_value(timeline).unwrap());
        let ((root, commit_log, format, cluster), launch) = (Default::default(), host.master().launch.clone());
        let broker = "broker-a".parse().unwrap();
        let store = rocketmq_agent_domain::desired::launch::StoreIdentity { root, commit_log, format, cluster, broker };
        mark::promotion(&launch).write(&()).unwrap();
        if is_requeued {
            mark::requeued(&launch).write(&()).unwrap();
        }
        mark::join(&launch, &store, 2, Some(crate::host::clock::now()), true).unwrap();
        host.start();
        let is_lifted = host.after(10).await.iter().any(|it| it.starts_with("brokerPermission=6"));
        assert_eq!(is_lifted, !is_requeued);
    }
}
