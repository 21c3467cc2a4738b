//! What a release stored opens whole. Several readers take a file that they do not understand for a missing one, so
//! each test compares what was read with the file.

use super::{RELEASES, files, fixture};
use rocketmq_agent::{
    cluster::sync::ledger::{GENERATIONS, Ledger},
    config::{cluster::Applied, inventory::Inventory, settings::Settings},
    host::hands,
    lifecycle::{adoption, control::audit::Audit},
    monitoring::events::{Events, Trends},
    replicas::admission::Admission,
    supervise::{self, process},
};
use rocketmq_agent_domain::{
    admission::{
        branch::Branches,
        elected::Epoch,
        rewind::{HeldRewind, Rewind},
    },
    explain::notice::NotifiedState,
    health::report::Event,
    language::in_both,
    observed::StoreMark,
    resend::Deliveries,
    rollout::Record,
    scrub,
    vocabulary::{Cause, Timestamp},
};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
};

/// Checks that every value of the file is in what was read.
fn is_within(stored: &Value, read: &Value, at: &str) {
    match (stored, read) {
        (Value::Object(fields), _) => {
            fields.iter().for_each(|(name, it)| is_within(it, &read[name], &format!("{at}.{name}")))
        }
        (Value::Array(items), Value::Array(others)) if items.len() == others.len() => {
            items.iter().zip(others).for_each(|(item, other)| is_within(item, other, &format!("{at}[]")));
        }
        // A field that holds nothing need not be written.
        (Value::Array(items), Value::Null) if items.is_empty() => {}
        _ => assert_eq!(stored, read, "{at}"),
    }
}

fn json(read: impl Serialize) -> Value {
    in_both(|| serde_json::to_value(read)).unwrap()
}

fn reread<T: Serialize + DeserializeOwned>(text: &str) -> Value {
    json(serde_json::from_str::<T>(text).unwrap())
}

/// Leaves out the checksums, which a unit test of the scrub reads.
fn texts(folder: &Path) -> impl Iterator<Item = std::path::PathBuf> {
    files(folder).into_iter().filter(|path| !path.parent().unwrap().ends_with("log-sums"))
}

/// Copies a host's files into a folder, as if it had not booted since. Only paths of its own and the boot change.
fn restored(from: &Path, host: &str, to: &Path) -> Settings {
    for path in texts(from) {
        let (copy, mut text) = (to.join(path.strip_prefix(from).unwrap()), fs::read_to_string(&path).unwrap());
        let is_permit = path.extension().is_some_and(|it| it == "permit");
        if is_permit || path.ends_with("agent.toml") {
            text = text.replace(&format!("/srv/{host}"), to.to_str().unwrap());
        }
        if is_permit {
            let permit: Value = serde_json::from_str(&text).unwrap();
            text = text.replace(permit["boot"].as_str().unwrap(), &process::boot_id().unwrap());
            if let Some(log) = permit["commit_log"].as_str().map(Path::new) {
                fs::create_dir_all(log).unwrap();
                fs::write(log.join("0".repeat(20)), [1; 4096]).unwrap();
            }
        }
        fs::create_dir_all(copy.parent().unwrap()).unwrap();
        fs::write(copy, text).unwrap();
    }
    let settings = to.join("agent.toml");
    fs::write(&settings, fs::read_to_string(&settings).unwrap() + "[embedded]\nrun_as = \"self\"\n").unwrap();
    Settings::read(&settings).unwrap()
}

/// Opens one file. Returns its kind.
fn open(settings: &Settings, path: &Path) -> String {
    let (state, text) = (&settings.state_dir, fs::read_to_string(path).unwrap());
    let [name, stem, folder] = [path.file_name(), path.file_stem(), path.parent().unwrap().file_name()];
    let [name, stem, folder] = [name, stem, folder].map(|it| it.unwrap().to_str().unwrap());
    let whole = || serde_json::from_str::<Value>(&text).unwrap();
    let lines = || text.lines().map(|line| serde_json::from_str::<Value>(line).unwrap()).collect();
    let kind = match folder {
        "run" => folder,
        "notes" => stem.rsplit('.').next().unwrap(),
        "ledger" | "admission" => name.rsplit('.').next().unwrap(),
        _ => name,
    };
    let (stored, read) = match kind {
        "agent.toml" => (json(path.with_file_name("state")), json(state)),
        "entry" => return document(state, stem, &text),
        "vote" => return vote(state, &text),
        "applied.json" => {
            let inventory = Inventory::of_applied(settings).unwrap().unwrap();
            assert_eq!(json(&inventory.cluster.placement), json(Applied::read(state).unwrap().unwrap().placement));
            (whole(), json(Applied::read(state).unwrap()))
        }
        "run" => {
            let launch = supervise::recorded(state).unwrap().into_iter().find(|it| it.instance.as_str() == stem);
            (whole()["launch"].take(), json(launch))
        }
        "permit" => {
            let mut stored = whole();
            // These decide whether the permit holds, and are no part of it.
            let conditions = ["boot", "commit_log", "file_size", "home", "is_voter"];
            stored.as_object_mut().unwrap().retain(|key, _| !conditions.contains(&key.as_str()));
            (stored, json(Admission::embedded(settings).permit(&stem.parse().unwrap())))
        }
        "store-owner.json" => (whole(), reread::<StoreMark>(&text)),
        "drained" | "lock" => (json(&text), json("")),
        _ if folder == "notes" || kind == "reached" => (whole(), note(kind, &text)),
        "rollout.json" => (whole(), reread::<Record>(&text)),
        "notified.json" => (whole(), reread::<BTreeMap<String, NotifiedState>>(&text)),
        "audit.log" => (lines(), json(Audit::new(state).lines().unwrap())),
        "events.log" => {
            let all: Vec<Event> = serde_json::from_value(lines()).unwrap();
            let shown = Events::open(state).newest();
            assert!(!shown.is_empty() && all.ends_with(&shown));
            (lines(), json(all))
        }
        "trends.json" => (whole()["of"].take(), trends(settings, Timestamp(whole()["at"].as_u64().unwrap()))),
        _ => panic!("no test opens {}", path.display()),
    };
    is_within(&stored, &read, path.to_str().unwrap());
    kind.to_owned()
}

fn note(kind: &str, text: &str) -> Value {
    match kind {
        "branches" => reread::<Branches>(text),
        "epoch" => reread::<Epoch>(text),
        "online-keys" => reread::<(process::Identity, BTreeMap<String, String>)>(text),
        "queues" => reread::<(u32, Vec<Cause>)>(text),
        "reached" => reread::<u64>(text),
        "rewind" => reread::<Rewind>(text),
        "rewind-held" => reread::<HeldRewind>(text),
        "scrub" => reread::<scrub::Record>(text),
        "shut-down" => reread::<()>(text),
        "timers-delivered" => reread::<Deliveries>(text),
        "timers-owed" => reread::<(u32, Cause)>(text),
        _ => panic!("no test opens the note {kind}"),
    }
}

/// Opens a file of a booted host. Returns its kind.
fn open_of_host(path: &Path) -> String {
    let (folder, stem) = (path.parent().unwrap(), path.file_stem().unwrap().to_str().unwrap());
    let text = fs::read_to_string(path).unwrap();
    let (kind, read) = match (folder.file_name().unwrap().to_str().unwrap(), stem) {
        ("notes", _) => (stem, note(stem, &text)),
        ("handovers", _) => ("adoption", reread::<adoption::record::Record>(&text)),
        ("ledger", "vote") => return vote(folder.parent().unwrap(), &text),
        ("ledger", _) => return document(folder.parent().unwrap(), stem, &text),
        (_, "hands-off") => {
            // A process looks for the switch in one place, so the file goes there.
            let place = path.ancestors().find(|it| it.ends_with("hosts")).unwrap().join(stem);
            hands::locate(&place.with_file_name("agent.toml"));
            fs::rename(path, &place).unwrap();
            assert_eq!(hands::reason().as_deref(), Some(text.trim()));
            fs::remove_file(place).unwrap();
            return stem.to_owned();
        }
        _ => panic!("no test opens {}", path.display()),
    };
    is_within(&serde_json::from_str(&text).unwrap(), &read, path.to_str().unwrap());
    kind.to_owned()
}

fn vote(state: &Path, text: &str) -> String {
    let (_, recovered) = Ledger::open(state, GENERATIONS).unwrap();
    assert!(recovered.held.is_some() && recovered.lost.is_none());
    let stored = serde_json::from_str(text.split_once('\n').unwrap().1).unwrap();
    is_within(&stored, &json(recovered.vote), &format!("the vote in {}", state.display()));
    "vote".to_owned()
}

/// A document keeps its bytes and its hash, follows its parent, and is valid.
fn document(state: &Path, name: &str, text: &str) -> String {
    let numbers: Vec<u64> = name.split('-').filter_map(|part| part.parse().ok()).collect();
    let (ledger, _) = Ledger::open(state, GENERATIONS).unwrap();
    let entry = ledger.entry((numbers[0], numbers[1])).unwrap().unwrap_or_else(|| panic!("{name} is damaged"));
    let (document, stored) = (entry.document(), text.splitn(3, '\n').nth(2).unwrap());
    assert_eq!(document.to_string(), stored);
    assert!(stored.lines().next().unwrap().ends_with(&document.hash().to_string()));
    let parent = ledger.entry((numbers[0], numbers[1] - 1)).unwrap();
    assert!(document.follows(parent.as_ref().map(|it| it.document())), "{name}");
    document.topology().unwrap();
    "entry".to_owned()
}

/// Returns the curves that reports get at the time of their last point.
fn trends(settings: &Settings, at: Timestamp) -> Value {
    let instances = Inventory::of_applied(settings).unwrap().unwrap().desired.instances;
    let mut reports: Vec<_> =
        instances.iter().map(rocketmq_agent_domain::health::report::InstanceReport::new).collect();
    Trends::open(&settings.state_dir).take_in(at, &mut reports);
    json(reports.into_iter().map(|it| (it.instance, it.trends)).collect::<BTreeMap<_, _>>())
}

#[test]
fn every_file_that_a_release_stored_opens_whole() {
    for release in RELEASES {
        let mut kinds = BTreeSet::new();
        for host in ["vm1", "vm2"] {
            let (from, folder) = (fixture(release, "state").join(host), tempfile::tempdir().unwrap());
            let settings = restored(&from, host, folder.path());
            for path in texts(&from) {
                kinds.insert(open(&settings, &folder.path().join(path.strip_prefix(&from).unwrap())));
            }
        }
        let of_all = ["applied.json", "audit.log", "entry", "rollout.json", "run", "store-owner.json", "vote"];
        let later =
            ["events.log", "notified.json", "permit", "trends.json"].into_iter().filter(|_| release != "8194ca7");
        let notes = ["branches", "reached", "rewind", "scrub"].into_iter().filter(|_| RELEASES[2..].contains(&release));
        of_all
            .into_iter()
            .chain(later)
            .chain(notes)
            .chain((release == "eee5e6c2").then_some("online-keys"))
            .for_each(|kind| assert!(kinds.contains(kind), "{release} has no {kind}"));
    }
}

#[test]
fn the_adoptions_and_notes_of_booted_hosts_open_whole() {
    let (from, folder) = (fixture("eee5e6c2", "hosts"), tempfile::tempdir().unwrap());
    assert!(std::process::Command::new("cp").arg("-r").arg(from).arg(folder.path()).status().unwrap().success());
    let kinds = BTreeSet::from_iter(files(folder.path()).iter().map(|path| open_of_host(path)));
    let all = "adoption entry epoch hands-off queues rewind rewind-held shut-down timers-delivered timers-owed vote";
    assert_eq!(Vec::from_iter(kinds).join(" "), all);
}
