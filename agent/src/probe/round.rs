//! One round of questions. All are asked at the same time, each with a time limit, over kept connections.

use super::{
    Pids, Service, Services, TIMEOUT,
    answers::{connections, lost_address},
    controllers::Controllers,
    copied::Copied,
    members,
    namesrvs::{Namesrvs, Views, addresses_of},
    others::others_of,
    pairs,
    replication::{Replication, see_all},
    routes::Routes,
    services::{self, has_master},
    silence::{Track, is_new},
    statistics::{LastStatistics, LogStarts, Own, OwnAnswer, Partners, Statistics},
    topics::{Topics, Unreached},
    users::UserComparisons,
};
use crate::{
    host::{clock, machine, web},
    rocketmq::{
        acl,
        remoting::{Broker, Client, HA_HEARTBEAT, WakeUp},
    },
    store::disk_gate,
    supervise::sockets::Sockets,
};
use futures_util::future::{join, join_all};
use rocketmq_agent_domain::{
    desired::{Desired, ExpectedBroker, Instance, conf, send_fence},
    health::{
        delays::{self, DelayClock},
        dispatch::DispatchClock,
        facts::{BrokerFacts, HaConnection, Runtime, ServiceFacts},
        forecast::{DiskTrend, is_relieved},
        lag::LagClock,
        statistics::{KEPT, is_unfenced, may_be_kept},
    },
    rocketmq::{
        flush,
        online::PERMISSION,
        store::{RETENTION, retention},
        timers,
    },
    runtime::Config,
    vocabulary::{Fact, HostName, InstanceName, Role},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};

/// The configuration is read back at least this often, because anybody can change it online.
const CONFIG_EVERY: Duration = KEPT;

/// Keys that the agent reads although the cluster file need not set them.
const WATCHED: [&str; 12] = [
    RETENTION,
    conf::SKIPS_HANDSHAKE,
    timers::RETRY.name(),
    delays::KEY,
    PERMISSION,
    HA_HEARTBEAT,
    send_fence::KEY.name(),
    flush::KEY,
    flush::MARKER,
    flush::POOL,
    flush::LEAST_PAGES,
    "useServerSideResetOffset",
];

/// The configuration that a process was last seen to run with.
struct ReadBack {
    pid: u32,
    at: Instant,
    config: BTreeMap<String, String>,
}

/// Keeps connections, and answers that need not be asked for in every round.
pub(super) struct Prober {
    client: Client,
    /// The client for instances that serve web pages; `None` if it could not be set up.
    web: Option<reqwest::Client>,
    configs: BTreeMap<InstanceName, ReadBack>,
    statistics: BTreeMap<InstanceName, Statistics>,
    last: LastStatistics,
    starts: LogStarts,
    /// One for each member that a broker replicates with.
    replication: BTreeMap<InstanceName, Vec<Replication>>,
    tracks: BTreeMap<InstanceName, Track>,
    lags: BTreeMap<(InstanceName, HostName), LagClock>,
    disks: BTreeMap<InstanceName, DiskTrend>,
    delays: BTreeMap<InstanceName, (DelayClock, DispatchClock)>,
    topics: Topics,
    copied: Copied,
    unreached: Unreached,
    users: UserComparisons,
    routes: Routes,
    began: Instant,
}

impl Default for Prober {
    fn default() -> Self {
        Self {
            client: Client::new(TIMEOUT),
            web: web::to_agents(TIMEOUT).ok(),
            configs: BTreeMap::new(),
            statistics: BTreeMap::new(),
            last: LastStatistics::default(),
            starts: LogStarts::default(),
            replication: BTreeMap::new(),
            tracks: BTreeMap::new(),
            lags: BTreeMap::new(),
            disks: BTreeMap::new(),
            delays: BTreeMap::new(),
            topics: Topics::default(),
            copied: Copied::default(),
            unreached: Unreached::default(),
            users: UserComparisons::default(),
            routes: Routes::default(),
            began: Instant::now(),
        }
    }
}

/// The answers of one instance.
struct InstanceAnswers {
    facts: ServiceFacts,
    /// The configuration, if it was read in this round.
    config: Option<BTreeMap<String, String>>,
    /// Whether it answered at all, even with a refusal.
    answered: bool,
    /// A broker's statistics are those of an earlier round.
    is_kept: bool,
}

impl Prober {
    /// Asks every running instance. Also returns whether a NameServer has a master of the cluster.
    pub(super) async fn round(&mut self, desired: &Desired, pids: &Pids) -> (Services, Fact<bool>) {
        acl::renew(&self.client, desired);
        let (namesrvs, controllers) =
            join(Namesrvs::ask(&self.client, desired), Controllers::ask(&self.client, desired)).await;
        let views = &namesrvs.views;
        let running = desired.instances.iter().filter_map(|i| Some((i, *pids.get(&i.launch.instance)?)));
        let running: Vec<(&Instance, u32)> = running.collect();
        let mut ha = self.replication(&running);
        self.settle(&running, &mut ha).await;
        let asked = running.iter().map(|(instance, pid)| async {
            if instance.launch.role == Role::Namesrv {
                return self.namesrv(instance, *pid, desired, &namesrvs, &controllers).await;
            }
            self.one(instance, *pid, views, &controllers, &ha).await
        });
        let asked = join_all(asked).await;
        let mut services = Services::new();
        for ((instance, pid), InstanceAnswers { mut facts, config, answered, is_kept }) in
            running.into_iter().zip(asked)
        {
            let name = instance.launch.instance.clone();
            let answered = answered || config.is_some();
            if let Some(config) = config {
                self.configs.insert(name.clone(), ReadBack { pid, at: Instant::now(), config });
            }
            if let (ServiceFacts::Broker(broker), Some(expected)) = (&mut facts, &instance.broker) {
                self.note(instance, pid, expected, broker, is_kept);
                broker.missing_topics = match instance.launch.role {
                    Role::Slave => self.copied.look(&self.client, &name, pid, expected).await,
                    _ => self.topics.look(&self.client, &name, pid, expected, views).await,
                };
                if broker.runtime.known().is_some() {
                    broker.unreached = self.unreached.look(&self.client, (instance, pid), desired, views).await;
                    broker.unreached.extend(self.users.look(&self.client, instance, desired, views).await);
                    broker.wiped_at = self.routes.wiped_at(&self.client, &name, expected, broker).await;
                }
            }
            let track = self.tracks.entry(name.clone()).or_insert_with(|| Track::new(pid));
            let silence =
                track.look(pid, instance.address, answered, || others_of(instance, &facts, views, &controllers)).await;
            services.insert(name, Service { pid, facts, silence });
        }
        (services, has_master(views, &desired.cluster))
    }

    /// Makes the next round read every configuration again, and the statistics of every broker that is not slow.
    pub(super) fn forget_configs(&mut self) {
        self.configs.clear();
        self.statistics.clear();
    }

    /// Adds the trends of statistics that were read now.
    fn note_trends(&mut self, name: &InstanceName, pid: u32, facts: &mut BrokerFacts) {
        let now = self.began.elapsed();
        if let Fact::Known(Runtime {
            disk_used, filling, delay_queues, dispatch, max_offset, earliest_message, ..
        }) = &mut facts.runtime
        {
            *filling = disk_used.and_then(|used| self.disks.entry(name.clone()).or_default().see(now, used));
            let kept = facts.config.known().and_then(retention);
            if let (Some(used), Some(oldest), Some(kept)) = (*disk_used, *earliest_message, kept) {
                filling.take_if(|_| is_relieved(used, clock::now().since(oldest), kept));
            }
            let (of_levels, of_dispatch) = self.delays.entry(name.clone()).or_default();
            of_levels.see(now, pid, delay_queues);
            if let Some(lag) = dispatch {
                of_dispatch.see(now, pid, *max_offset, lag);
            }
        }
    }

    /// Adds the facts that need more than one round, and keeps the statistics of a calm broker.
    fn note(
        &mut self,
        instance: &Instance,
        pid: u32,
        expected: &ExpectedBroker,
        facts: &mut BrokerFacts,
        is_kept: bool,
    ) {
        let (name, now) = (&instance.launch.instance, self.began.elapsed());
        if !is_kept {
            self.note_trends(name, pid, facts);
        }
        match facts.runtime.known().filter(|_| may_be_kept(expected, facts)) {
            Some(_) if is_kept => {}
            Some(runtime) => {
                drop(self.statistics.insert(name.clone(), Statistics::new(instance, pid, runtime.clone())))
            }
            None => drop(self.statistics.remove(name)),
        }
        let own = facts.runtime.known().map(|own| own.max_offset);
        let replication = self.replication.entry(name.clone()).or_default().iter_mut();
        for ((pair, partner), replication) in facts.pairs.iter_mut().zip(&expected.partners).zip(replication) {
            pair.ha_reconnects = replication.reconnects(pair.partner.known().is_some());
            if let (Some(own), Fact::Known(partner_has)) = (own, &pair.partner) {
                let other = partner_has.max_offset;
                let (slave, master) = if expected.master().is_some() { (own, other) } else { (other, own) };
                let clock = self.lags.entry((name.clone(), partner.host.clone())).or_default();
                pair.behind_for = Some(clock.see(now, master, slave));
                pair.minutes_left = clock.minutes_left();
            }
        }
    }

    /// Returns the replication connections of each broker, one for each member that it replicates with.
    fn replication(&mut self, running: &[(&Instance, u32)]) -> BTreeMap<InstanceName, Vec<Fact<HaConnection>>> {
        let mut sockets = None;
        let mut found = BTreeMap::new();
        for (instance, pid) in running {
            let Some(expected) = instance.broker.as_ref().filter(|it| !it.partners.is_empty()) else { continue };
            let name = instance.launch.instance.clone();
            let replication = self.replication.entry(name.clone()).or_default();
            replication.resize_with(expected.partners.len(), Replication::default);
            let seen = if replication.iter().all(|it| it.is_held(*pid)) {
                replication.iter_mut().map(Replication::still).collect()
            } else if self.tracks.get(&name).is_some_and(|track| track.is_closed(*pid)) {
                // A starting broker replicates with nobody, and needs the CPU that a listing would take.
                see_all(replication, *pid, Fact::Known(Vec::new()))
            } else {
                // Read the sockets at most once per round: with thousands of clients the table is long.
                let sockets = sockets.get_or_insert_with(|| Fact::from(Sockets::read()));
                see_all(replication, *pid, connections(instance, *pid, expected, sockets))
            };
            found.insert(name, seen);
        }
        found
    }

    /// Ends the settling of new connections over which the master already replicates.
    async fn settle(&mut self, running: &[(&Instance, u32)], ha: &mut BTreeMap<InstanceName, Vec<Fact<HaConnection>>>) {
        for (instance, _) in running {
            let name = &instance.launch.instance;
            let (Some(seen), Some(all)) = (ha.get_mut(name), self.replication.get_mut(name)) else { continue };
            if seen.contains(&Fact::Known(HaConnection::Settling)) && pairs::have_reported(&self.client, instance).await
            {
                let settling = seen.iter_mut().zip(all).filter(|(it, _)| **it == Fact::Known(HaConnection::Settling));
                settling.for_each(|(seen, replication)| *seen = replication.settled());
            }
        }
    }

    async fn one(
        &self,
        instance: &Instance,
        pid: u32,
        views: &Views,
        controllers: &Controllers,
        ha: &BTreeMap<InstanceName, Vec<Fact<HaConnection>>>,
    ) -> InstanceAnswers {
        let Some(expected) = &instance.broker else {
            if instance.launch.role == Role::Controller {
                let failures = super::controllers::failed_applies(&instance.launch).await;
                let (facts, answered) = controllers.facts(instance.address, failures);
                return InstanceAnswers {
                    facts: ServiceFacts::Controller(facts),
                    config: None,
                    answered,
                    is_kept: false,
                };
            }
            let (facts, answered) = services::ask(&self.client, self.web.as_ref(), instance).await;
            return InstanceAnswers { facts, config: None, answered, is_kept: false };
        };
        let broker = Broker::new(&self.client, instance.address.to_string(), TIMEOUT);
        let connections = ha.get(&instance.launch.instance).map_or(&[][..], Vec::as_slice);
        let kept = self.statistics.get(&instance.launch.instance).filter(|it| it.fit(instance, pid));
        let offsets = async |own: Own<'_>| {
            let partners = Partners { client: &self.client, starts: &self.starts, calm: own.kept };
            let (own, answers) = pairs::ask(partners, own, expected).await;
            (own, answers, members::ask(partners, &broker, expected, controllers).await)
        };
        let own = Own { broker: &broker, kept, last: Some((&self.last, pid)) };
        let (mut found, (config, read)) = join(offsets(own), self.config(&broker, instance, pid, connections)).await;
        // A drain counts messages from the first report that shows it.
        if found.0.is_kept && config.known().is_some_and(|it| !is_unfenced(it)) {
            found = offsets(Own { kept: None, last: None, ..own }).await;
        }
        let (OwnAnswer { mut runtime, answered, unauthorized, is_kept }, partners, members) = found;
        let registered = views.iter().map(|(address, view)| (*address, addresses_of(view, expected))).collect();
        if let (Fact::Known(runtime), Some(store)) = (&mut runtime, &instance.launch.store) {
            let refuses = config.known().is_some_and(send_fence::says_so);
            let gap = |end| disk_gate::gap(store, end).or_else(|| disk_gate::cut(store, end));
            runtime.gap = refuses.then_some(runtime.max_offset).and_then(gap);
            runtime.has_failed_disk = disk_gate::has_failed(store);
        }
        let permission = config.known().and_then(|config| config.get(PERMISSION)?.parse().ok());
        let lost_address = config.known().and_then(|config| lost_address(config, &expected.config, machine::addresses));
        let facts = BrokerFacts {
            runtime,
            config,
            registered,
            pairs: pairs::facts(partners, connections),
            members,
            unauthorized: unauthorized.or_else(|| self.client.wrong_key(broker.address())),
            permission,
            missing_topics: BTreeSet::new(),
            unreached: Vec::new(),
            lost_address,
            wiped_at: Vec::new(),
        };
        InstanceAnswers { facts: ServiceFacts::Broker(Box::new(facts)), config: read, answered, is_kept }
    }

    /// Returns the keys of a broker that the agent looks at, and the same again if they were read now.
    async fn config(
        &self,
        broker: &Broker,
        instance: &Instance,
        pid: u32,
        connections: &[Fact<HaConnection>],
    ) -> (Fact<Config>, Option<Config>) {
        let Some(expected) = &instance.broker else { return (Fact::Known(Config::new()), None) };
        // A master without a slave may be told at any moment to go on alone.
        let stands = |it: &Fact<HaConnection>| *it == Fact::Known(HaConnection::Standing);
        let is_settled = expected.replicas.is_none() || connections.iter().all(stands);
        let kept = self.configs.get(&instance.launch.instance).filter(|kept| {
            is_settled && kept.pid == pid && kept.at.elapsed() < CONFIG_EVERY && agrees(&kept.config, expected)
        });
        if let Some(kept) = kept {
            return (Fact::Known(kept.config.clone()), None);
        }
        let online = expected.live.keys().chain(expected.unnamed.keys());
        let live: BTreeSet<&str> = online.map(|key| key.name()).collect();
        let is_ours = |key: &String| {
            WATCHED.contains(&key.as_str()) || expected.config.contains_key(key) || live.contains(key.as_str())
        };
        let read = broker.config().await.map(|all| all.into_iter().filter(|(key, _)| is_ours(key)).collect::<Config>());
        let fresh = read.as_ref().ok().cloned();
        (Fact::from(read), fresh)
    }

    async fn namesrv(
        &self,
        instance: &Instance,
        pid: u32,
        desired: &Desired,
        namesrvs: &Namesrvs,
        controllers: &Controllers,
    ) -> InstanceAnswers {
        let is_new = || is_new(self.tracks.get(&instance.launch.instance), pid, Instant::now());
        let (lacks, answered) = namesrvs.facts(&self.client, instance.address, desired, is_new).await;
        let inside = instance.launch.controller_inside().map(|address| controllers.facts(address, None).0);
        InstanceAnswers { facts: ServiceFacts::Namesrv(lacks, inside), config: None, answered, is_kept: false }
    }
}

fn agrees(config: &BTreeMap<String, String>, expected: &ExpectedBroker) -> bool {
    let is_its_own =
        expected.config.contains_key(PERMISSION) || config.get(PERMISSION).is_none_or(|permission| permission == "6");
    is_its_own
        && WakeUp::of(config) != WakeUp::Unfinished
        && !send_fence::says_so(config)
        && expected.config.iter().all(|(key, wanted)| config.get(key) == Some(wanted) || expected.is_of_quorum(key))
        && expected.live.iter().all(|(key, wanted)| config.get(key.name()).is_none_or(|found| found == wanted))
}
