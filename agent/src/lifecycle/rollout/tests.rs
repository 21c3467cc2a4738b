#![allow(clippy::unwrap_used)]

use super::*;
use rocketmq_agent_domain::rollout::finding::NAMESRV_UNSEEN;

fn record(phase: Phase) -> Record {
    let address = "10.0.0.1:10911".parse().unwrap();
    let (instance, permission) = ("broker-a".parse().unwrap(), "6".to_owned());
    let (verb, role) = (Verb::Renew, Role::Master);
    Record {
        instance,
        verb,
        role,
        address,
        permission,
        is_noted: true,
        leaves_master_alone: false,
        pid: 7,
        phase,
        since: Timestamp(1),
        puts: Default::default(),
        asked: None,
    }
}

fn task(dir: &Path) -> Task {
    let [peers, slaves] = [(); 2].map(|()| Peers::new("vm1".parse().unwrap(), Vec::new()));
    let (turns, orders) = (watch::channel(Turns::default()).0, (mpsc::channel(1).1, Orders::default()));
    let (client, looked, heard) = (Client::new(TIMEOUT), Instant::now(), BTreeMap::new());
    Task {
        downgrades: Default::default(),
        topics: Default::default(),
        refusals: BTreeMap::new(),
        path: dir.join("rollout.json"),
        record: None,
        turns,
        peers,
        slaves,
        looked,
        client,
        heard,
        leaving: BTreeMap::new(),
        shutdowns: BTreeMap::new(),
        orders,
        changed: Arc::default(),
    }
}

#[tokio::test]
async fn what_a_master_gives_up_is_on_disk_before_and_gone_when_it_is_over() {
    let dir = tempfile::tempdir().unwrap();
    let mut task = task(dir.path());
    task.write(Some(&record(Phase::Announced))).unwrap();
    assert_eq!(read(&task.path), None, "nothing was taken yet");
    let drains = record(Phase::Draining);
    task.write(Some(&drains)).unwrap();
    assert_eq!(read(&task.path), Some(drains.clone()));
    task.record = Some(drains);
    task.write(None).unwrap();
    assert!(!task.path.exists());
}

#[tokio::test]
async fn a_record_that_cannot_be_kept_stops_the_roll_out_and_a_damaged_one_is_no_record() {
    let dir = tempfile::tempdir().unwrap();
    let missing = task(&dir.path().join("missing"));
    assert!(missing.write(Some(&record(Phase::Draining))).is_err());
    let task = task(dir.path());
    fs::write(&task.path, "{").unwrap();
    assert_eq!(read(&task.path), None);
}

#[test]
fn the_record_of_an_earlier_agent_is_read_as_one_without_a_note() {
    let dir = tempfile::tempdir().unwrap();
    let earlier = r#"{"instance": "broker-a", "verb": "renew", "role": "master", "address": "10.0.0.1:10911",
        "permission": "6", "pid": 7, "phase": "draining", "since": 1}"#;
    fs::write(dir.path().join(RECORD), earlier).unwrap();
    assert_eq!(read(&dir.path().join(RECORD)), Some(Record { is_noted: false, ..record(Phase::Draining) }));
    assert_eq!(recorded_holds(dir.path(), &[]).len(), 1);
}

/// Gives an order at once to the first instance of a host.
fn give(orders: &mut Orders, verb: ByHand, own: &HostReport) -> mpsc::UnboundedReceiver<Progress> {
    let wanted = Wanted { instance: own.instances[0].instance.clone(), verb, now: true, wait: false, to: None };
    let (progress, told) = mpsc::unbounded_channel();
    orders.begin(Order { wanted, progress }, own);
    told
}

fn host_with(pid: Option<u32>) -> HostReport {
    let cluster: serde_json::Value =
        serde_json::from_str(include_str!("../../../../tests/fixtures/incidents/healthy.json")).unwrap();
    let mut own: HostReport = serde_json::from_value(cluster["hosts"][0]["report"].clone()).unwrap();
    own.instances[0].pid = pid;
    own
}

#[test]
fn a_stop_reaches_a_process_that_started_after_the_order() {
    let (mut orders, mut turns) = (Orders::default(), Turns::default());
    let _told = give(&mut orders, ByHand::Stop, &host_with(None));
    orders.look_at(&host_with(Some(8)));
    orders.add_to(&mut turns);
    assert_eq!(Vec::from_iter(turns.stop.into_values()), [Stop { pid: Some(8), stays: true, may_go_back: false }]);
}

#[test]
fn each_start_is_told_what_its_instance_waits_for() {
    let (mut orders, own) = (Orders::default(), host_with(None));
    for _ in 0..2 {
        let mut told = give(&mut orders, ByHand::Start, &own);
        orders.look_at(&own);
        orders.look_at(&own);
        assert!(matches!(told.try_recv(), Ok(Progress::Says(_))) && told.try_recv().is_err());
    }
}

#[test]
fn an_order_that_another_replaces_is_told_so() {
    let (mut orders, own) = (Orders::default(), host_with(None));
    let mut told = give(&mut orders, ByHand::Start, &own);
    give(&mut orders, ByHand::Stop, &own);
    assert!(matches!(told.try_recv(), Ok(Progress::Refused(cause)) if cause.id == "busy"));
}

#[test]
fn a_restart_that_waits_at_the_gate_ends_when_the_process_is_new() {
    let (mut orders, own, (progress, mut told)) = (Orders::default(), host_with(Some(7)), mpsc::unbounded_channel());
    let instance = own.instances[0].instance.clone();
    let wanted = Wanted { instance, verb: ByHand::Restart, now: false, wait: true, to: None };
    orders.begin(Order { wanted, progress }, &own);
    orders.look_at(&own);
    assert!(orders.wish().is_some());
    orders.look_at(&host_with(Some(8)));
    assert!(orders.is_empty() && matches!(told.try_recv(), Ok(Progress::Done(_))));
}

#[test]
fn a_typed_restart_follows_the_repair_of_that_instance() {
    let (mut orders, own) = (Orders::default(), host_with(Some(7)));
    let [_, mut told] = [ByHand::Repair, ByHand::Restart].map(|verb| {
        let (instance, (progress, told)) = (own.instances[0].instance.clone(), mpsc::unbounded_channel());
        orders.begin(Order { wanted: Wanted { instance, verb, now: false, wait: false, to: None }, progress }, &own);
        told
    });
    assert!(orders.wish().is_some_and(|it| !it.is_repair), "a person has accepted what a repair would wait for");
    orders.look_at(&host_with(Some(8)));
    assert!(matches!(told.try_recv(), Ok(Progress::Done(_))));
}

#[tokio::test(start_paused = true)]
async fn a_typed_order_is_refused_for_an_unready_instance_only_when_the_hosts_have_probed_again() {
    let (mut orders, own, (progress, mut told)) = (Orders::default(), host_with(Some(7)), mpsc::unbounded_channel());
    let instance = own.instances[0].instance.clone();
    let wanted = Wanted { instance, verb: ByHand::Restart, now: false, wait: false, to: None };
    orders.begin(Order { wanted, progress }, &own);
    let waits = Some(NAMESRV_UNSEEN.with_known(&[]));
    let turn = Turn { waits, ..record(Phase::Waits).turn() };
    orders.stepped(None, None, Some(&turn), |_| false);
    assert!(orders.wish().is_some() && matches!(told.try_recv(), Ok(Progress::Waits(..))));
    tokio::time::advance(orders::PROBED_AGAIN).await;
    orders.stepped(None, None, Some(&turn), |_| false);
    assert!(orders.is_empty() && matches!(told.try_recv(), Ok(Progress::Refused(_))));
}
