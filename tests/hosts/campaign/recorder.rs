//! Writes the campaign's own events (`model::history`), and what the agents and the brokers say every two seconds.

use crate::lab::Lab;
use rocketmq_agent::{
    host::web,
    rocketmq::remoting::{Broker, Client, Credential, ResponseCode},
};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    fs::{self, File},
    io::Write,
    net::Ipv4Addr,
    sync::{Arc, Mutex, Weak},
    thread,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

const PERIOD: Duration = Duration::from_secs(2);

pub struct Recorder(Arc<Tape>);

struct Tape {
    file: File,
    /// The name and the key, in a cluster with access control.
    administrator: String,
    /// What each agent answered last to `/v1/cluster`; null if it did not. Untyped, so that any release can be read.
    reports: Mutex<BTreeMap<&'static str, Value>>,
}

impl Tape {
    fn note(&self, event: &str) {
        self.note_at(Recorder::now(), event);
    }

    fn note_at(&self, at: u128, event: &str) {
        (&self.file).write_all(format!("{at} {}\n", event.replace('\n', " ")).as_bytes()).unwrap();
    }

    fn note_report(&self, host: &str, address: Ipv4Addr, report: &Value) {
        let Some(verdict) = report["verdict"].as_str() else { return };
        self.note(&format!("STATUS {host} {verdict}"));
        for it in brokers(report, host) {
            let (group, ids) = (it["instance"].as_str().unwrap(), ids(it).collect::<Vec<_>>().join(" "));
            // A master reports no timeline before its group's first promotion.
            let is_placed = it["role"] == "master" && report["mode"].as_str().is_some_and(|it| it.starts_with("2m-2s"));
            let timeline = Value::from(it["timeline"].as_u64().or(is_placed.then_some(1)));
            self.note(&format!("MEMBER {host} {address} {group} {timeline} {ids}"));
            if let Some(end) = end_of_master(it) {
                self.note(&format!("MASTER {host} {group} {end}"));
            }
        }
    }
}

pub fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// Returns the instances of one host in a cluster's report.
pub fn instances<'r>(report: &'r Value, host: &'r str) -> impl Iterator<Item = &'r Value> {
    items(&report["hosts"])
        .filter(move |view| view["host"] == host)
        .flat_map(|view| items(&view["report"]["instances"]))
}

fn brokers<'r>(report: &'r Value, host: &'r str) -> impl Iterator<Item = &'r Value> {
    instances(report, host).filter(|it| it["instance"].as_str().is_some_and(|it| it.starts_with("broker")))
}

/// Returns the ids of an instance's findings.
pub fn ids(instance: &Value) -> impl Iterator<Item = &str> {
    items(&instance["reasons"]).chain(items(&instance["warnings"])).filter_map(|it| it["id"].as_str())
}

/// Returns the end of an instance's log, if it answers as a master.
pub fn end_of_master(instance: &Value) -> Option<u64> {
    instance["max_offset"].as_u64().filter(|_| instance["role"] == "master" && instance["answers"] == true)
}

impl Recorder {
    pub fn new(lab: &Lab) -> Self {
        Self(Arc::new(Tape {
            file: File::options().create(true).append(true).open(lab.dir.join("events")).unwrap(),
            administrator: fs::read_to_string(lab.dir.join("administrator")).unwrap_or_default(),
            reports: Mutex::default(),
        }))
    }

    pub fn note(&self, event: &str) {
        self.0.note(event);
    }

    pub fn note_at(&self, at: u128, event: &str) {
        self.0.note_at(at, event);
    }

    pub fn now() -> u128 {
        SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis()
    }

    pub fn report(&self, host: &str) -> Value {
        self.0.reports.lock().unwrap().get(host).cloned().unwrap_or_default()
    }

    /// Asks a host's agent and its brokers until the recorder is dropped.
    pub fn watch(&self, host: &'static str, address: Ipv4Addr) {
        let tape = Arc::downgrade(&self.0);
        thread::spawn(move || {
            tokio::runtime::Builder::new_current_thread()
                .enable_all()
                .build()
                .unwrap()
                .block_on(ask(tape, host, address));
        });
    }
}

async fn ask(tape: Weak<Tape>, host: &'static str, address: Ipv4Addr) {
    let (web, url) = (web::to_agents(2 * PERIOD).unwrap(), format!("http://{address}:9877/v1/cluster"));
    let mut known = BTreeSet::new();
    loop {
        let body = async { web.get(&url).send().await?.text().await }.await;
        let report = body.ok().and_then(|body| serde_json::from_str(&body).ok()).unwrap_or_default();
        let Some(tape) = tape.upgrade() else { return };
        tape.note_report(host, address, &report);
        for it in brokers(&report, host) {
            let [group, address] = ["instance", "address"].map(|key| it[key].as_str().unwrap().to_owned());
            if known.insert((group.clone(), address.clone())) {
                let client = Client::new(PERIOD);
                client.sign_as(tape.administrator.split_once(' ').map(|(name, key)| Credential::new(name, key)));
                tokio::spawn(ask_epochs(Arc::downgrade(&tape), host, group, Broker::new(&client, address, PERIOD)));
            }
        }
        tape.reports.lock().unwrap().insert(host, report);
        drop(tape);
        tokio::time::sleep(PERIOD).await;
    }
}

/// Asks the broker itself, so the answers go on while its agent is away.
async fn ask_epochs(tape: Weak<Tape>, host: &'static str, group: String, broker: Broker) {
    loop {
        let epochs = match broker.epochs().await {
            Ok((epochs, _)) => Some(epochs),
            // A broker without controllers answers so (5.x `AdminBrokerProcessor.getBrokerEpochCache`).
            Err(error) => (error.response_code() == Some(ResponseCode::SYSTEM_ERROR)).then(Vec::new),
        };
        let Some(tape) = tape.upgrade() else { return };
        if let Some(epochs) = epochs {
            let starts = Vec::from_iter(epochs.iter().map(|it| format!("{}:{}", it.epoch, it.start_offset)));
            tape.note(&format!("EPOCHS {host} {group} {}", starts.join(" ")));
        }
        drop(tape);
        tokio::time::sleep(PERIOD).await;
    }
}
