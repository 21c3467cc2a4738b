//! Builds the report of a cluster in trouble. The placement and the rules of health are the real ones; only the answers of
//! RocketMQ are made up.

use rocketmq_agent_domain::{
    desired::{Desired, HostFacts, Instance, Java, desired},
    health::{
        self,
        access::Access,
        cluster::ClusterReport,
        consumers::{self, Backlog},
        facts::{BrokerFacts, HaConnection, PairFacts, PartnerFacts, Runtime, ServiceFacts},
        fence::{self, Fence, Shown},
        finding,
        report::{HostReport, HostView, InstanceReport},
        sighting::{Presence, Sighted, Sighting},
    },
    language::Text,
    messages::Finding,
    observed::{ended::finding::HEAP_EXHAUSTED, process::ProcessState},
    placement::{Placement, drained::Drained, place},
    topology::{self, Topology},
    vocabulary::{Cause, Fact, HostName, Role, Size, Timestamp},
};
use serde_json::json;
use std::collections::BTreeMap;

/// Every scene began 1h2m ago, so its ages read the same for a minute.
const AGE: u64 = 3_720_000;

/// The master on the host that reports.
const MASTER: (&str, &str) = ("vm2", "broker-b");

/// What is wrong. Hosts are `vm1`, `vm2` …; the report is that of `vm2`.
#[derive(Debug, Clone, Default)]
pub struct Scene {
    /// Hosts beyond two.
    pub more_hosts: usize,
    /// Lines for `[broker]` in the cluster file.
    pub broker: &'static str,
    pub lost: &'static [&'static str],
    /// This host runs, but vm2 cannot reach it.
    pub cut_off: Option<&'static str>,
    /// Only the agent of this host is stopped.
    pub without_agent: Option<&'static str>,
    pub drained: Option<&'static str>,
    pub full_disk: Option<&'static str>,
    /// The host and name of a broker that ends again and again.
    pub crashing: Option<(&'static str, &'static str)>,
    pub has_stuck_consumer: bool,
    /// A firewall drops the replication of broker-b.
    pub is_ha_blocked: bool,
    /// Why the master on vm2, broker-b, may not start.
    pub refused: Option<Finding>,
    /// That master has just restarted in its turn.
    pub has_restarted: bool,
    /// The last change waits for its confirmation.
    pub is_on_trial: bool,
}

struct World<'s> {
    scene: &'s Scene,
    topology: Topology,
    placement: Placement,
    began: Timestamp,
}

impl Scene {
    pub fn report(&self, now: Timestamp) -> ClusterReport {
        let hosts =
            (1..=2 + self.more_hosts).map(|n| format!("[[host]]\nname = \"vm{n}\"\naddress = \"10.0.0.{n}\"\n"));
        let (broker, hosts) = (self.broker, hosts.collect::<String>());
        let text =
            format!("[cluster]\nmode = \"2m-2s-sync\"\n[rocketmq]\nversion = \"5.5.0\"\n[broker]\n{broker}\n{hosts}");
        let topology = topology::read(&text).unwrap();
        let mut placement = place(&topology, None).unwrap();
        let drained = Drained { why: "new kernel".to_owned(), until: None, boot: None };
        placement.drained.extend(self.drained.map(|host| (host.parse().unwrap(), drained)));
        let world = World { scene: self, topology, placement, began: Timestamp(now.0 - AGE) };
        let views: Vec<HostView> = world.topology.hosts.iter().map(|host| world.view(&host.name, now)).collect();
        let silent = views.iter().filter(|view| view.report.is_none());
        let sightings = silent.map(|view| (view.host.clone(), world.sighting(&view.host))).collect();
        let own = views[1].report.clone().unwrap();
        ClusterReport::with_sightings(&own, views, sightings)
    }

    fn reaches(&self, from: &str, to: &str) -> bool {
        let is_cut = self.cut_off.is_some_and(|host| [(from, to), (to, from)].contains(&("vm2", host)));
        !self.lost.contains(&to) && !is_cut
    }

    fn hears(&self, from: &str, to: &str, group: &str) -> bool {
        let is_refused = self.refused.is_some() && (to, group) == MASTER;
        self.reaches(from, to) && self.crashing != Some((to, group)) && !is_refused
    }
}

fn refusal(found: Finding) -> Cause {
    found.with(&[
        ("host", &"vm1"),
        ("instance", &MASTER.1),
        ("why", &text!("no answer within 2s", "2s 内没有回答")),
        ("seconds", &60),
        ("address", &"10.0.0.1:11911"),
        ("offset", &900),
        ("master", &1000),
        ("slave", &1200),
    ])
}

fn unanswered<T>(address: impl std::fmt::Display) -> Fact<T> {
    let why = "No route to host (os error 113)";
    Fact::Unknown(text!("cannot connect to {address}: {why}", "连不到 {address}：{why}"))
}

impl World<'_> {
    fn desired(&self, host: &HostName) -> Desired {
        let facts = HostFacts { memory: Size::mib(16384), java: Java { program: "/j".into(), release: 17 } };
        desired(&self.topology, &self.placement, host, &facts).unwrap()
    }

    fn view(&self, host: &HostName, now: Timestamp) -> HostView {
        let answers = self.scene.reaches("vm2", host.as_str()) && self.scene.without_agent != Some(host.as_str());
        let error: Text = text!("no answer within 2s", "2s 内没有回答");
        HostView {
            host: host.clone(),
            address: format!("{}:9877", self.topology.host(host).unwrap().address).into(),
            report: answers.then(|| self.report(host, now)),
            // Nobody has asked this agent before.
            unknown_since: (!answers).then_some(if self.scene.without_agent.is_some() { self.began } else { now }),
            error: (!answers).then(|| error.into()),
        }
    }

    fn report(&self, host: &HostName, now: Timestamp) -> HostReport {
        let desired = self.desired(host);
        let instances: Vec<_> = desired.instances.iter().map(|it| self.instance(&desired, it)).collect();
        let voters: Vec<&HostName> = self.topology.hosts.iter().map(|it| &it.name).collect();
        let mut report: HostReport = serde_json::from_value(json!({
            "host": host, "cluster": "DefaultCluster", "mode": "2m-2s-sync", "rocketmq": "5.5.0", "agent": "0.1.0",
            "at": self.began, "cluster_file": "", "placement": "", "ready": instances.iter().all(|it| it.is_ready()),
            "blocked": [], "steps": [], "not_in_file": [], "instances": [],
            "config": { "synced": true, "config_hosts": voters },
        }))
        .unwrap();
        report.instances = instances;
        if self.scene.is_on_trial {
            (report.config.generation, report.config.standing) = (Some(8), text!("votes", "参与投票").into());
            report.config.confirm_until = Some(Timestamp(now.0 + AGE + 30_000));
        }
        health::advice::name_all(&mut report);
        health::service::date(&mut report, None);
        HostReport { at: now, ..report }
    }

    fn instance(&self, desired: &Desired, instance: &Instance) -> InstanceReport {
        let place = (desired.host.as_str(), instance.launch.instance.as_str());
        let process = match self.scene.crashing == Some(place) {
            true => {
                let cause = Some(HEAP_EXHAUSTED.with(&[("line", &"java.lang.OutOfMemoryError: Java heap space")]));
                let (backing_off, quarantined) = (true, true);
                ProcessState::Stopped {
                    last_exit: None,
                    cause,
                    failures: 6,
                    backing_off,
                    quarantined,
                    next_start_at: None,
                }
            }
            false => ProcessState::Running { pid: 7, started_at: self.began, fingerprint: String::new() },
        };
        let refused = self.scene.refused.filter(|_| place == MASTER);
        let process = refused.map_or(process, |found| ProcessState::held(None, refusal(found)));
        let facts = match instance.broker {
            Some(_) => ServiceFacts::Broker(Box::new(self.facts(desired, instance))),
            None => ServiceFacts::Namesrv(Fact::Known([].into()), None),
        };
        let mut report = health::judge_instance(instance, &Fact::Known(process), Some(&facts));
        if let Some(fence) = self.fence(desired, instance) {
            let shown = Shown { fences: [fence].into(), ..Shown::default() };
            fence::tell(instance, &shown, || finding::PROMOTED_ALONE.with(&[]), &mut report);
        }
        health::drained::judge(
            desired.drained.as_ref(),
            instance,
            Some(&facts),
            (self.began, |_| String::new()),
            &mut report,
        );
        report.in_sync_at = (report.role == Role::Slave).then_some(self.began);
        if self.scene.has_stuck_consumer && report.role == Role::Master {
            report.backlogs = self.backlogs();
            report.warnings.extend(consumers::warnings(&report.backlogs));
        }
        InstanceReport { state_since: Some(self.began), ..report }
    }

    fn backlogs(&self) -> Vec<Backlog> {
        let backlog = |group, lag, seconds| Backlog {
            lag_seconds: Some(seconds),
            consumers: Some(2),
            ..Backlog::new(group, "Orders", lag, &self.topology.declared.thresholds_of(group))
        };
        vec![
            Backlog { stuck_since: Some(self.began), ..backlog("Billing", 4200, AGE / 1000) },
            backlog("Shipping", 12, 1),
        ]
    }

    fn fence(&self, desired: &Desired, instance: &Instance) -> Option<Fence> {
        let has_restarted = self.scene.has_restarted && desired.host.as_str() == MASTER.0;
        let fence = desired.drained.as_ref().map(|_| Fence::HostDrain).or(has_restarted.then_some(Fence::Restart));
        fence.filter(|_| instance.launch.role == Role::Master)
    }

    fn facts(&self, desired: &Desired, instance: &Instance) -> BrokerFacts {
        let (expected, host, scene) = (instance.broker.as_ref().unwrap(), desired.host.as_str(), self.scene);
        let pairs = expected.partners.iter().map(|it| {
            let hears = scene.hears(host, it.host.as_str(), expected.group.as_str());
            let ends = Fact::Known(PartnerFacts { min_offset: Some(0), max_offset: 1000 });
            let copies = hears && !(scene.is_ha_blocked && expected.group.as_str() == MASTER.1);
            PairFacts {
                partner: if hears { ends } else { unanswered(it.address) },
                ha_connection: Fact::Known(if copies { HaConnection::Standing } else { HaConnection::Missing }),
                ha_reconnects: 0,
                minutes_left: None,
                behind_for: None,
                unauthorized: None,
            }
        });
        let route = BTreeMap::from([(expected.broker_id, expected.client_address.to_string())]);
        let registered = self.placement.namesrvs.iter().zip(&desired.namesrvs).map(|(seat, address)| {
            let reaches = scene.reaches(host, seat.host.as_str());
            (*address, if reaches { Fact::Known(route.clone()) } else { unanswered(address) })
        });
        let is_master = instance.launch.role == Role::Master;
        let disk_used = Some(if scene.full_disk == Some(host) { 0.93 } else { 0.4 });
        let runtime = Runtime {
            version: "V5_5_0".to_owned(),
            min_offset: Some(0),
            max_offset: 1000,
            disk_used,
            ..Runtime::default()
        };
        let mut facts = BrokerFacts {
            runtime: Fact::Known(runtime),
            config: Fact::Known(expected.config.clone()),
            registered: registered.collect(),
            pairs: pairs.collect(),
            members: None,
            unauthorized: None,
            permission: Some(if self.fence(desired, instance).is_some() { 4 } else { 6 }),
            missing_topics: [].into(),
            unreached: Vec::new(),
            lost_address: None,
            wiped_at: Vec::new(),
        };
        let is_lowered = is_master && facts.lacks_connection() && scene.broker.is_empty();
        if let Fact::Known(config) = &mut facts.config {
            config.extend(is_lowered.then(|| ("inSyncReplicas".to_owned(), "1".to_owned())));
            config.insert("flushDiskType".to_owned(), "SYNC_FLUSH".to_owned());
        }
        facts
    }

    fn sighting(&self, host: &HostName) -> Sighting {
        let answers = self.scene.reaches("vm2", host.as_str());
        let sighted = |it: &Instance| {
            let (role, report) = (it.launch.role, InstanceReport::new(it));
            let waits_for = (role == Role::Master).then_some(2);
            let access = Access { listed: Some(true), permission: Some(6), waits_for, ..Access::default() };
            let access = if answers { access } else { Access::default() };
            let timeline = it.broker.as_ref().filter(|_| role == Role::Master).map(|it| it.newest_timeline());
            Sighted {
                instance: report.instance,
                role,
                address: report.address,
                answers,
                refuses: false,
                access,
                timeline,
            }
        };
        Sighting {
            presence: if answers { Presence::Runs } else { Presence::Silent },
            since: self.began,
            is_drained: self.placement.drained.contains_key(host),
            instances: self.desired(host).instances.iter().map(sighted).collect(),
        }
    }
}
