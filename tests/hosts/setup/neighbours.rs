//! Tests the programs that run beside RocketMQ: a Spring Boot application, the dashboard and the exporter.
//!
//! The suite `consoles` needs the jars of the last two, which this project neither ships nor builds:
//! `make consoles DASHBOARD=JAR EXPORTER=JAR`.

use crate::{
    campaign::variable,
    commit_logs::GROUPS,
    lab::Lab,
    neighbours,
    real::{
        LONG, poll, root,
        runner::{Suite, claims},
        until,
    },
    task_pages::{compile, merge, until_applied},
    tutorials::{Page, RELEASE, install, ok},
    vm::{self, DATA},
};
use std::{
    fs,
    io::{BufRead, BufReader},
    path::Path,
    process::Stdio,
    thread,
};

const PASSWORD: &str = "Rk4vN8qT2xWm";

fn pair() -> Lab {
    Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2"])
}

pub fn consoles() -> Vec<Suite<Lab>> {
    let claims = claims![Lab:
        neighbours::the_dashboard_shows_four_brokers_and_makes_a_topic,
        neighbours::the_exporter_counts_the_messages_of_both_masters,
    ];
    vec![Suite { name: "consoles", lab: pair, claims }]
}

pub fn a_spring_boot_application_outlives_a_reboot_and_a_switchover(lab: &mut Lab) {
    let topics = [("Orders", "normal"), ("Steps", "fifo"), ("Reminders", "delay"), ("Payments", "transaction")];
    merge(&lab.vms[0], &topics.map(|(name, kind)| format!("[[topic]]\nname = '{name}'\ntype = '{kind}'\n")).concat());
    ok(&lab.vms[0], "sudo rocketmq-agent apply -m topics");
    until_applied(lab);
    let mut java = compile(lab, "ShopApp");
    let mut shop = java.arg("orders.ShopApp").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(shop.stdout.take().unwrap()).lines().map(Result::unwrap);
    let start = Vec::from_iter(lines.by_ref().take_while(|it| it != "ready"));
    assert!(shop.try_wait().unwrap().is_none(), "{start:#?}");
    let rest = thread::spawn(|| Vec::from_iter(lines));

    ok(&lab.vms[1], "sudo rocketmq-agent host can-reboot --wait 4m");
    lab.vm("vm2").reboot();
    lab.until_ready();
    print!("{}", ok(&lab.vms[0], "sudo rocketmq-agent group switchover broker-a --yes"));
    lab.until_ready();

    drop(shop.stdin.take());
    let (status, lines) = (shop.wait().unwrap(), rest.join().unwrap());
    lines
        .iter()
        .filter(|it| it.starts_with("failed ") && !it.contains("Steps"))
        .take(20)
        .for_each(|it| println!("{it}"));
    let counts = lines.iter().filter_map(|it| it.strip_prefix("counts ")).inspect(|it| println!("  {it}"));
    let counts = Vec::from_iter(counts.map(|it| it.parse::<serde_json::Value>().unwrap()));
    assert!(status.success() && counts.len() == topics.len(), "{lines:#?}");
    for it in counts {
        assert!(it["due"].as_u64() > Some(500) && it["missing"] == 0 && it["declined"] == 0, "{it}");
        assert_eq!(it[if it["topic"] == "Steps" { "disordered" } else { "failed" }], 0, "{it}");
    }
}

/// Copies the jar that a variable names to vm1, and returns its table of the cluster file.
fn jar(lab: &Lab, name: &str) -> String {
    let (key, path) = (name.to_uppercase(), format!("/opt/dist/{name}.jar"));
    let from = variable(&key).unwrap_or_else(|| panic!("set {key} to the jar of rocketmq-{name}"));
    lab.vms[0].copy_in(Path::new(&from), &path[1..]);
    let sum = lab.vms[0].ok(&["sha256sum", &path]);
    format!("[{name}]\nhost = 'vm1'\nsource = '{path}'\nsha256 = '{}'\n", &sum[..64])
}

pub fn the_dashboard_shows_four_brokers_and_makes_a_topic(lab: &mut Lab) {
    let mut tutorial = install(lab);
    let (vm1, hosts) = (&lab.vms[0], "--host vm1=10.77.0.1 --host vm2=10.77.0.2");
    let printed = ok(vm1, &format!("sudo rocketmq-agent init {hosts} --release {RELEASE} --acl"));
    tutorial.next("init");
    Page::join(&tutorial.next("join"), &printed, &lab.vms[1]);
    lab.until_ready();
    merge(vm1, &format!("{}login = true\n{}", jar(lab, "dashboard"), jar(lab, "exporter")));
    print!("{}", ok(vm1, "sudo rocketmq-agent apply -m consoles"));
    let store = format!("{DATA}/dashboard/store");
    until(LONG, "the agent has made the dashboard's folder", || vm1.path(&store).exists());
    print!("{}", vm::text(&vm1.exec(&["rocketmq-agent", "status"])));
    vm1.write(&format!("{store}/users.properties"), &format!("admin={PASSWORD},1\n"));
    for name in ["dashboard", "exporter"] {
        poll(3 * LONG, name, || {
            lab.instance("vm1", name).and_then(|it| it.is_ready().then_some(()).ok_or(format!("{it:?}")))
        });
    }
    lab.until_ready();

    let pictures = root().join("target/hosts/consoles");
    fs::create_dir_all(&pictures).unwrap();
    let paths = [root().join("target/tools/browser/bin/python"), root().join("tests/hosts/setup/console.py"), pictures];
    let [python, script, pictures] = paths.each_ref().map(|it| it.to_str().unwrap());
    // In the host's network, as behind a tunnel.
    let browser = ["netns", "exec", &vm1.namespace(), python, script, pictures, "admin", PASSWORD, "FromBrowser"];
    let brokers = ["10.77.0.1:10911", "10.77.0.1:11911", "10.77.0.2:10911", "10.77.0.2:11911"];
    vm::run("ip", &[&browser[..], &brokers].concat());
    for (vm, group) in lab.vms.iter().zip(GROUPS) {
        assert!(vm.read(&format!("{DATA}/{group}/store/config/topics.json")).contains("\"FromBrowser\""), "{group}");
    }
}

pub fn the_exporter_counts_the_messages_of_both_masters(lab: &mut Lab) {
    let vm1 = &lab.vms[0];
    ok(vm1, "sudo rocketmq-agent test smoke");
    let get = "exec 3<>/dev/tcp/127.0.0.1/5557; printf 'GET /metrics HTTP/1.0\\r\\n\\r\\n' >&3; cat <&3";
    poll(3 * LONG, "the exporter has asked both masters", || {
        let metrics = vm::text(&vm1.exec(&["bash", "-c", get]));
        let counts = |group: &&str| {
            let mut offsets =
                metrics.lines().filter(|it| it.starts_with("rocketmq_producer_offset{") && it.contains(group));
            offsets.any(|it| !it.ends_with(" 0.0"))
        };
        GROUPS.iter().all(counts).then_some(()).ok_or(metrics.clone())
    });
    assert!(lab.instance("vm1", "exporter").unwrap().is_ready());
}
