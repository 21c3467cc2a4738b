//! Follows docs/start/adopt.md with a hand-made cluster of 4.9.4, under load.

use super::{
    blog::{self, ADMINISTRATOR, HOME, ROLES, SHOP, belongings, follow, has_backlog, owners, sh, sign_in},
    requests::Requests,
};
use crate::{
    aged::queues::upgrade,
    commit_logs::GROUPS,
    conversion::convert,
    joining::has_little_memory,
    lab::Lab,
    real::{LONG, Sender, until, zip},
    tutorials::{Page, RELEASE},
    vm::DATA,
    workload::Workload,
};
use rocketmq_agent::rocketmq::remoting::NameServer;
use rocketmq_agent_domain::observed::adoption::KEPT_AS;

/// Returns one of the page's commands behind `status`.
fn command(about: &str) -> String {
    let mut page = Page::read("docs/start/adopt.md");
    let all = ["watch", "join", "status", "adopt", "give-back", "upgrade", "convert"].map(|it| (it, page.next(it)));
    page.is_done();
    all.into_iter().find(|it| it.0 == about).unwrap().1
}

/// Checks that only ordered sends fail during some work, and that nothing is lost.
pub fn under_load(lab: &mut Lab, name: &str, work: impl FnOnce(&mut Lab)) {
    let mut clients = Workload::start(lab, name);
    clients.tell("rate 30");
    work(lab);
    GROUPS.iter().for_each(|group| clients.until_acknowledged_by(group, 50));
    let mut verdict = clients.all_is_delivered(lab);
    verdict.failed.remove("ordered");
    assert!(verdict.failed.is_empty(), "{:?}", verdict.failed);
}

pub fn an_agent_that_watches_only_reads(lab: &mut Lab) {
    blog::start(lab);
    let state = |vm| {
        (
            belongings(vm),
            owners(vm),
            sh(vm, "ls /root/store /data/store; cat /etc/systemd/system/*mq*.service; pidof java"),
        )
    };
    let (before, requests) =
        (Vec::from_iter(lab.vms.iter().map(state)), Vec::from_iter(lab.vms.iter().map(Requests::record)));
    blog::watch(lab);
    assert!(lab.cluster("vm1").unwrap().instances().all(|(_, it)| it.foreign && it.is_ready()));
    ["/readyz", "/metrics", "/"].iter().for_each(|path| assert_eq!(lab.get("vm2", path).unwrap().0, 200, "{path}"));
    let preview = lab.vms[0].exec(&["rocketmq-agent", "adopt", "--dry-run"]);
    let (status, preview) = (preview.status.code(), crate::vm::text(&preview));
    let named = ["conf/master.conf", "mq-master.service", "256 MiB", "/usr/local/jdk8", "flushDiskType"];
    assert!(status == Some(3) && named.iter().all(|it| preview.contains(it)), "{preview}");
    requests.into_iter().for_each(|it| assert_eq!(it.writes(), [].into()));
    assert_eq!(Vec::from_iter(lab.vms.iter().map(state)), before);
}

fn adopt(lab: &Lab) {
    assert!(follow(lab, &command("adopt")).0);
    for vm in &lab.vms {
        assert_eq!(owners(vm), "3000");
        let line = sh(vm, "ps -o uid,args -C java --no-headers");
        assert_eq!(
            line.lines().filter(|it| it.contains("3000 /usr/local/jdk8/") && it.contains("-Xmx256m")).count(),
            3,
            "{line}"
        );
        let namesrv = NameServer::new(&lab.client, format!("{}:9876", vm.address), LONG);
        // The test's connection to the former process fails once.
        let ordered = lab.wait(namesrv.order_topics()).or_else(|_| lab.wait(namesrv.order_topics()));
        assert_eq!(ordered.unwrap().unwrap().len(), 1);
    }
    lab.vms[1].ok(&["systemctl", "start", "mq-master"]);
    assert_eq!(lab.vms[1].property("mq-master", "ActiveState"), "inactive");
}

pub fn the_adoption_and_the_way_back_fail_no_send(lab: &mut Lab) {
    let before = Vec::from_iter(lab.vms.iter().map(belongings));
    under_load(lab, "adopted", |lab| {
        adopt(lab);
        assert!(follow(lab, &command("give-back")).0);
        assert_eq!(Vec::from_iter(lab.vms.iter().map(belongings)), before);
        for (vm, group) in lab.vms.iter().zip(GROUPS) {
            assert_eq!(owners(vm), "0");
            let config = || lab.wait(lab.broker(vm.name, group).config());
            assert_eq!(config().or_else(|_| config()).unwrap()["brokerPermission"], "6");
            assert!(!vm.exec(&["mountpoint", &format!("/{DATA}/{group}/store")]).status.success());
        }
        ROLES.iter().for_each(|(_, unit)| assert_eq!(lab.vms[1].property(unit, "UnitFileState"), "enabled"));
        lab.until_ready();
        adopt(lab);
    });
    assert_eq!(Vec::from_iter(lab.vms.iter().map(|vm| belongings(vm).replace(KEPT_AS, ""))), before);
    assert!(!lab.vms[1].path("root/stop-script-ran").exists());
}

pub fn an_adoption_by_the_last_release_is_taken_over_and_given_back(lab: &mut Lab) {
    blog::start(lab);
    let before = Vec::from_iter(lab.vms.iter().map(belongings));
    blog::watch(lab);
    assert!(follow(lab, "rocketmq-agent adopt").0);
    under_load(lab, "inherited", |lab| {
        let pids = lab.pids();
        upgrade(lab);
        assert_eq!(lab.pids(), pids);
        assert!(follow(lab, &command("give-back")).0);
    });
    assert_eq!(Vec::from_iter(lab.vms.iter().map(belongings)), before);
    assert_eq!(Vec::from_iter(lab.vms.iter().map(owners)), ["0"; 2]);
    ROLES.iter().for_each(|(_, unit)| assert_eq!(lab.vms[1].property(unit, "UnitFileState"), "enabled"));
    has_backlog(lab, "Returned");
}

pub fn a_host_boots_with_its_store_in_the_home_of_root(lab: &mut Lab) {
    lab.vm("vm2").reboot();
    lab.until_ready();
    assert_eq!(owners(&lab.vms[1]), "3000");
    has_backlog(lab, "Booted");
}

pub fn an_upgrade_carries_the_accounts_or_names_them(lab: &mut Lab) {
    let (vm2, file) = (&lab.vms[1], format!("{HOME}/conf/plain_acl.yml"));
    let accounts = vm2.read(&file);
    lab.vms.iter().for_each(|vm| vm.copy_in(&zip("5.5.0"), RELEASE));
    vm2.write(&file, &accounts.replace("Kept=SUB", "Kept=sub"));
    let (has_begun, screen) = follow(lab, &command("upgrade"));
    assert!(!has_begun && screen.contains(SHOP[0]) && !screen.contains(SHOP[1]));
    vm2.write(&file, &accounts);
    lab.create_topic("Orders");
    under_load(lab, "upgraded", |lab| {
        sign_in(lab, SHOP);
        let shop = Sender::start_with_defaults(lab, "Orders", "order", 10);
        shop.until_acknowledged(10);
        assert!(follow(lab, &(command("upgrade") + " --observe 5s")).0);
        lab.receive_all("Orders", "Shop", &shop.stop_all_acknowledged());
    });
    has_backlog(lab, "Upgraded");
    assert!(lab.java(&["send", "--topic", "Kept", "--count", "1"]).1.contains("ok=0"), "it may only read that");
    sign_in(lab, ADMINISTRATOR);
    until(LONG, "no start migrates again", || {
        !lab.vms[1].read(&format!("{DATA}/broker-b/conf/broker.conf")).contains("migrate")
    });
    assert!(lab.cluster("vm1").unwrap().instances().all(|(_, it)| !it.restart_pending));
    assert!(!follow(lab, &command("give-back")).0, "4.9.4 must not start on these stores");
}

pub fn a_switchover_and_a_conversion_move_no_store(lab: &mut Lab) {
    let before = Vec::from_iter(lab.vms.iter().map(belongings));
    sign_in(lab, ADMINISTRATOR);
    has_little_memory(lab.another("vm3"));
    under_load(lab, "converted", |lab| {
        assert!(follow(lab, "rocketmq-agent group switchover broker-a").0);
        convert(lab, command("convert").split_once("convert ").unwrap().1);
    });
    assert_eq!(Vec::from_iter(lab.vms[..2].iter().map(belongings)), before);
    has_backlog(lab, "Converted");
}
