//! One look at the host, for all checks. Other hosts and services are asked here, all at the same time and with a time
//! limit.

use crate::{
    cluster::{
        peers::reach::{self, Reached},
        sync::trust::{Validity, validity_of},
    },
    config::{inventory::Inventory, settings::Settings},
    host::{
        accounts::{self, Account},
        mtu::{self, Way},
        web,
    },
    rocketmq::tls,
    supervise::{SupervisorError, occupant_of, systemd},
};
use futures_util::future::join_all;
use reqwest::header::DATE;
use rocketmq_agent_domain::{
    desired::{Instance, unit::SystemdRelease},
    language::Text,
    observed::ended::Occupant,
    rocketmq::tls::config_file,
    topology,
    vocabulary::{Fact, InstanceName},
};
use std::{
    collections::BTreeMap,
    net::SocketAddr,
    path::Path,
    time::{Duration, SystemTime},
};
use tokio::join;

/// The time limit for a connection. A host in the same network answers within milliseconds.
const CONNECT: Duration = Duration::from_secs(2);

/// What the checks look at.
pub struct Host {
    pub settings: Settings,
    /// The cluster file's part for this host, or why there is none.
    pub inventory: anyhow::Result<Inventory>,
    /// The account that the instances run as.
    pub account: Result<Option<Account>, accounts::AccountError>,
    /// The release of systemd that units are written for.
    pub systemd: Fact<SystemdRelease>,
    /// Whether the clock follows a time server.
    pub clock: Fact<bool>,
    /// The clocks of the other hosts.
    pub clocks: Vec<Clock>,
    /// The other hosts' ports that this host needs.
    pub reached: Vec<Reached>,
    /// The ports of this host that the others need, as they see them.
    pub from_there: Vec<FromThere>,
    /// The ports for clients, on all hosts that have a separate address for them.
    pub public: Vec<Reached>,
    /// Which packets get through to the other hosts.
    pub ways: Vec<WayTo>,
    /// When the certificate is valid that each NameServer, controller and broker of this host serves.
    pub served: BTreeMap<InstanceName, Validity>,
}

/// The clock of another host.
pub struct Clock {
    pub host: String,
    /// How many seconds it is ahead of this host's clock; negative if it is behind.
    pub ahead: Fact<i64>,
}

/// The path to another host and back.
pub struct WayTo {
    pub host: String,
    pub way: Fact<Way>,
}

/// What another host's agent says about the ports of this one.
pub struct FromThere {
    pub host: String,
    pub reached: Fact<Vec<Reached>>,
}

impl Host {
    /// Collects everything that the checks need.
    pub async fn look(settings: Settings) -> Self {
        let inventory = Inventory::of_file(&settings);
        let account = accounts::run_as(settings.embedded.run_as);
        let cluster = inventory.as_ref().map(|it| (&it.cluster.topology, &it.cluster.placement, &it.desired.host)).ok();
        let asked =
            cluster.map(|(topology, placement, own)| reach::targets(topology, placement, own)).unwrap_or_default();
        let public = cluster.map(|(topology, placement, _)| reach::public(topology, placement)).unwrap_or_default();
        let others = inventory.as_ref().map(agents).unwrap_or_default();
        let own = inventory.as_ref().map(|it| it.desired.host.to_string()).unwrap_or_default();
        let clocks = join_all(others.iter().map(|(host, address)| ask_clock(host.clone(), *address)));
        let from_there = join_all(others.iter().map(|(host, address)| ask_back(&own, host.clone(), *address)));
        let clock = systemd::clock_is_synchronised();
        let ways = join_all(others.iter().map(|(host, address)| ask_way(host.clone(), *address)));
        let served = join_all(inventory.iter().flat_map(|it| &it.desired.instances).map(ask_certificate));
        let (clock, clocks, reached, public, from_there, ways, served) =
            join!(clock, clocks, reach::dial(&asked), reach::dial(&public), from_there, ways, served);
        let systemd = Fact::from(systemd::release().await);
        Self {
            settings,
            inventory,
            account,
            systemd,
            clock: Fact::from(clock),
            clocks,
            reached,
            from_there,
            public,
            ways,
            served: served.into_iter().flatten().collect(),
        }
    }

    /// Returns the instances of this host; empty without a cluster file.
    pub fn instances(&self) -> &[Instance] {
        self.inventory.as_ref().map_or(&[], |it| &it.desired.instances)
    }

    /// Returns this host's entry in the cluster file.
    pub fn in_file(&self) -> Option<&topology::Host> {
        self.inventory.as_ref().ok().and_then(|it| it.cluster.topology.host(&it.desired.host))
    }

    /// Returns who works in an instance's folders now.
    ///
    /// # Errors
    /// That cannot be determined.
    pub fn occupant(instance: &Instance) -> Result<Option<Occupant>, SupervisorError> {
        occupant_of(&instance.launch)
    }
}

async fn ask_certificate(instance: &Instance) -> Option<(InstanceName, Validity)> {
    let options = &instance.launch.arguments;
    // A broker logs an error for each handshake that it cannot make.
    let has_files =
        options.iter().any(|it| it.starts_with("-Dtls.server.certPath")) || Path::new(config_file(options)).exists();
    let address = Some(instance.address).filter(|_| has_files && !instance.launch.role.is_service())?;
    Some((instance.launch.instance.clone(), validity_of(&tls::served(address).await?).ok()?))
}

/// Returns the agents of the other hosts.
fn agents(inventory: &Inventory) -> Vec<(String, SocketAddr)> {
    let (topology, own) = (&inventory.cluster.topology, &inventory.desired.host);
    let others = topology.hosts.iter().filter(|host| host.name != *own);
    others.map(|host| (host.name.to_string(), SocketAddr::new(host.address, host.agent_port))).collect()
}

/// Asks an agent for its time. By RFC 9110 every answer has a date, in whole seconds.
pub(super) async fn ask_clock(host: String, address: SocketAddr) -> Clock {
    let ask = async {
        let client = web::to_agents(CONNECT).map_err(|error| Text::of(&error))?;
        let asked_at = SystemTime::now();
        let answer = client.get(format!("http://{address}/livez")).send().await;
        let answer = answer
            .map_err(|_| text!("its agent does not answer on {address}", "它的 agent 在 {address} 上没有回答"))?;
        // Allow for half of the round trip, and for the half second that is cut off on average.
        let took = asked_at.elapsed().unwrap_or_default();
        let date = answer.headers().get(DATE).and_then(|date| date.to_str().ok());
        let said = date
            .and_then(|date| httpdate::parse_http_date(date).ok())
            .ok_or(text!("its agent does not report the time", "它的 agent 没有说出时间"))?;
        let (said, here) = (said + Duration::from_millis(500), asked_at + took / 2);
        Ok::<_, Text>(match said.duration_since(here) {
            Ok(ahead) => rounded(ahead),
            Err(behind) => -rounded(behind.duration()),
        })
    };
    Clock { host, ahead: ask.await.map_or_else(Fact::Unknown, Fact::Known) }
}

async fn ask_way(host: String, address: SocketAddr) -> WayTo {
    let way = mtu::look(address)
        .await
        .map_err(|error| text!("its agent, on {address}: {error}", "它的 agent（{address}）：{error}"));
    WayTo { host, way: way.map_or_else(Fact::Unknown, Fact::Known) }
}

/// Asks the agent of another host what it reaches of this one.
async fn ask_back(own: &str, host: String, address: SocketAddr) -> FromThere {
    FromThere { host, reached: reach::ask(address, own).await.map_or_else(Fact::Unknown, Fact::Known) }
}

fn rounded(length: Duration) -> i64 {
    length.as_secs_f64().round() as i64
}
