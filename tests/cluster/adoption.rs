//! Tests a cluster that was created and started by hand, as in the classic guide. The agent adopts it with its
//! messages, and `remove` releases it again.

use crate::lab::{LONG, Lab, is_running, made, poll, signal};
use rocketmq_agent::host::files;
use rustix::process::Signal;
use std::{
    fs::{self, File},
    net::SocketAddr,
    os::unix::{fs::chown, process::CommandExt},
    path::{Path, PathBuf},
    process::{Child, Command, Output, Stdio},
};

/// The user id in RocketMQ's container images. A test without root can only use its own ids.
const ACCOUNT: u32 = 3000;
const KEPT: &str = "broker.conf.before-rocketmq-agent";

/// Creates a lab with the guide's folder names.
pub fn lab() -> Lab {
    let lab = Lab::new(4, "4.9.4", "single", 1, crate::SMALL_FILES);
    let text = fs::read_to_string(lab.cluster_file()).unwrap();
    fs::write(lab.cluster_file(), text.replacen("[cluster]\n", "[cluster]\nlayout = \"role\"\n", 1)).unwrap();
    lab
}

fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

fn give(path: &Path) {
    if is_root() {
        chown(path, Some(ACCOUNT), Some(ACCOUNT)).unwrap();
    }
}

/// Starts a JVM as the guide does: one folder for each role, with the configuration in its `conf`.
pub fn by_hand(lab: &Lab, host: &str, folder: &str, text: &str) -> Child {
    let (main, conf) = match folder {
        "server" => ("org.apache.rocketmq.namesrv.NamesrvStartup", "namesrv.conf"),
        _ => ("org.apache.rocketmq.broker.BrokerStartup", "broker.conf"),
    };
    let home = lab.folder(host, folder);
    for name in ["conf", "logs", "store", "tmp"] {
        files::make_directory(&home.join(name), 0o755, None).unwrap();
        give(&home.join(name));
    }
    give(&home);
    let conf = home.join("conf").join(conf);
    fs::write(&conf, text).unwrap();
    for logback in ["logback_broker.xml", "logback_namesrv.xml"] {
        fs::write(home.join("conf").join(logback), "<configuration/>\n").unwrap();
    }
    let mut command = Command::new("java");
    command
        .args([
            "-Xmx256m",
            "-XX:TieredStopAtLevel=1",
            "-Dtls.server.mode=disabled",
            "--add-opens=java.base/java.nio=ALL-UNNAMED",
            "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
            "--add-opens=java.base/jdk.internal.ref=ALL-UNNAMED",
            "--add-opens=java.base/java.lang=ALL-UNNAMED",
        ])
        .arg(format!("-Duser.home={}", home.display()))
        .args(["-cp", &format!("{}/lib/*", made(&format!("client-{}", lab.version)).display())])
        .arg(main)
        .args(["-c", conf.to_str().unwrap()])
        .env("ROCKETMQ_HOME", &home)
        .current_dir(&home)
        .stdin(Stdio::null())
        .stdout(File::create(lab.dir.join(format!("{host}-{folder}.out"))).unwrap())
        .stderr(Stdio::null());
    if is_root() {
        command.uid(ACCOUNT).gid(ACCOUNT);
    }
    command.spawn().unwrap()
}

/// Creates the two hosts of the classic guide, with its release, mode and folders.
pub fn classic() -> Lab {
    let lab = Lab::new(33, "4.7.0", "2m-2s-sync", 2, crate::SMALL_FILES);
    let text = fs::read_to_string(lab.cluster_file()).unwrap();
    fs::write(lab.cluster_file(), text.replacen("[cluster]\n", "[cluster]\nlayout = \"role\"\n", 1)).unwrap();
    lab
}

/// Three JVMs run by hand on each host. They end, the agents start in their folders, and no message is missing.
pub fn the_two_hosts_of_the_classic_guide_are_taken_over_with_their_messages(lab: &mut Lab) {
    let namesrvs = lab.namesrv_list();
    let conf = |host: &str, role: &str, group: &str| {
        let store = lab.folder(host, &format!("broker-{role}")).join("store");
        let (ip, id) = (if host == "vm1" { "127.0.0.1" } else { "127.0.0.2" }, u8::from(role == "slave"));
        let its_role = if id == 0 { "SYNC_MASTER" } else { "SLAVE" };
        format!(
            "brokerClusterName=DefaultCluster\nbrokerName={group}\nbrokerId={id}\nbrokerRole={its_role}\nbrokerIP1={ip}\n\
             brokerIP2={ip}\nlistenPort={}\nnamesrvAddr={namesrvs}\nstorePathRootDir={1}\nstorePathCommitLog={1}/commitlog\n\
             mappedFileSizeCommitLog=1048576\n",
            lab.port(host, role),
            store.display()
        )
    };
    let mut running = Vec::new();
    for host in ["vm1", "vm2"] {
        running.push(by_hand(lab, host, "server", &format!("listenPort={}\n", lab.port(host, "namesrv"))));
    }
    for (host, role, group) in [
        ("vm1", "master", "broker-a"),
        ("vm2", "master", "broker-b"),
        ("vm2", "slave", "broker-a"),
        ("vm1", "slave", "broker-b"),
    ] {
        running.push(by_hand(lab, host, &format!("broker-{role}"), &conf(host, role, group)));
    }
    poll(LONG, "200 messages are sent to the brokers", || {
        let (ok, said) = lab.java(&["send", "--topic", "ByHand", "--count", "200"]);
        if ok { Ok(()) } else { Err(said) }
    });
    running.into_iter().rev().for_each(end);
    lab.start();
    lab.until_ready();
    receives_all(lab, "Adopted");
}

pub fn broker_conf(lab: &Lab, name: &str) -> String {
    let SocketAddr::V4(namesrv) = lab.namesrvs[0] else { panic!("an IPv4 address") };
    let store = lab.folder("vm1", "broker-master").join("store");
    format!(
        "# by hand\nbrokerClusterName = DefaultCluster\nbrokerName = {name}\nbrokerId = 0\nbrokerRole=ASYNC_MASTER\n\
         brokerIP1=127.0.0.1\nbrokerIP2=127.0.0.1\nlistenPort={}\nnamesrvAddr={namesrv}\nstorePathRootDir={1}\nstorePathCommitLog={1}/commitlog\n\
         maxMessageSize = 5242880\nmappedFileSizeCommitLog=1048576\n",
        lab.port("vm1", "master"),
        store.display()
    )
}

pub fn end(mut process: Child) {
    signal(process.id(), Signal::TERM);
    poll(LONG, "it ends", || process.try_wait().unwrap().ok_or("it runs".to_owned()));
}

pub fn said(output: &Output) -> String {
    String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr)
}

fn receives_all(lab: &Lab, group: &str) {
    let (ok, said) =
        lab.java(&["receive", "--topic", "ByHand", "--group", group, "--expect", "200", "--timeout", "180"]);
    assert!(ok, "{said}");
}

/// While the broker runs, the agent finds it and does not start a second one. After its end, the agent takes it over
/// with all its messages.
pub fn a_tree_that_was_run_by_hand_is_taken_over_with_its_messages(lab: &mut Lab) {
    let namesrv = by_hand(lab, "vm1", "server", &format!("listenPort={}\n", lab.port("vm1", "namesrv")));
    let conf = broker_conf(lab, "broker-a");
    let broker = by_hand(lab, "vm1", "broker-master", &conf);
    poll(LONG, "200 messages are sent to the broker", || {
        let (ok, said) = lab.java(&["send", "--topic", "ByHand", "--count", "200"]);
        if ok { Ok(()) } else { Err(said) }
    });
    let imported = said(&lab.agents[0].run(&["import", &lab.namesrvs[0].to_string(), "--host", "vm1=127.0.0.1"]));
    for line in
        ["layout = \"role\"", "version = \"4.9.4\"", "maxMessageSize = 5242880", "name = \"vm1\"", "mode = \"single\""]
    {
        assert!(imported.contains(line), "{line} is not in\n{imported}");
    }
    let planned = said(&lab.agents[0].run(&["plan"]));
    assert!(
        planned.contains("it sets keys that cluster.toml does not: ") && planned.contains("maxMessageSize = 5242880"),
        "{planned}"
    );

    lab.start();
    let pid = broker.id();
    poll(LONG, "the agent knows the broker that runs", || {
        let instance = lab.instance("vm1", "broker-a")?;
        if instance.pid == Some(pid) { Ok(()) } else { Err(format!("{instance:?}")) }
    });
    assert!(lab.instance("vm1", "broker-a").unwrap().restart_pending, "it runs with what was written by hand");
    assert!(is_running(pid) && is_running(namesrv.id()), "what ran by hand was ended");
    end(broker);
    end(namesrv);
    lab.until_ready();
    receives_all(lab, "Adopted");
    let folder = lab.folder("vm1", "broker-master/conf");
    assert_eq!(fs::read_to_string(folder.join(KEPT)).unwrap(), conf);
    assert!(fs::read_to_string(folder.join("broker.conf")).unwrap().starts_with("# Written by rocketmq-agent"));
    let log = fs::read_to_string(lab.agents[0].config.with_file_name("agent.log")).unwrap();
    assert!(log.contains("taking over: keep ") && log.contains("maxMessageSize = 5242880"), "{log}");
}

/// After `remove` the store remains, and the next agent starts the broker on it.
pub fn after_remove_the_kept_store_is_adopted_again_with_its_messages(lab: &mut Lab) {
    let refused = lab.agents[0].run(&["remove"]);
    assert!(!refused.status.success() && said(&refused).contains("stop it first"), "{}", said(&refused));
    lab.stop();
    let dry = said(&lab.agents[0].run(&["remove", "--dry-run"]));
    assert!(dry.contains("would keep the data of broker-a: "), "{dry}");
    let removed = lab.agents[0].run(&["remove"]);
    assert!(removed.status.success(), "{}", said(&removed));
    let store = lab.folder("vm1", "broker-master/store");
    assert!(said(&removed).contains(&format!("kept the data of broker-a: {}", store.display())), "{}", said(&removed));
    assert!(
        said(&removed).contains(&format!(
            "kept {}, which the agent did not create",
            lab.folder("vm1", "broker-master/conf").join(KEPT).display()
        )),
        "{}",
        said(&removed)
    );
    assert!(!lab.folder("vm1", "dist").exists() && !lab.dir.join("vm1/state").exists(), "{}", said(&removed));
    let again = said(&lab.agents[0].run(&["remove"]));
    assert!(again.starts_with("nothing to remove: only RocketMQ data is left on this host"), "{again}");
    lab.start();
    lab.until_ready();
    receives_all(lab, "AdoptedAgain");
}

/// Neither the configuration nor the store of another broker may be adopted.
pub fn a_tree_of_another_broker_stops_the_plan(lab: &mut Lab) {
    let home = lab.folder("vm1", "broker-master");
    lab.stop();
    assert!(lab.agents[0].run(&["remove"]).status.success());
    // Create the state that a person would leave: no note from the agent, and a configuration with the other name.
    fs::remove_file(home.join("store-owner.json")).unwrap();
    fs::write(home.join("conf/broker.conf"), broker_conf(lab, "broker-x")).unwrap();
    fs::remove_file(home.join("conf").join(KEPT)).unwrap();
    let by_conf = lab.agents[0].plan_without_start(&[], "broker-a");
    assert!(by_conf.contains("brokerName is broker-x there, but would be broker-a"), "{by_conf}");
    let writes = |line: &str| line.contains("write ") && line.contains("broker-master");
    assert!(!by_conf.lines().any(writes), "{by_conf}");
    // Now only the store is left, and the cluster file has another name for the group.
    fs::remove_file(home.join("conf/broker.conf")).unwrap();
    let renamed: PathBuf = lab.dir.join("renamed.toml");
    let text = fs::read_to_string(lab.cluster_file()).unwrap() + "[[group]]\nname = \"broker-x\"\n";
    fs::write(&renamed, text.replace("mode = \"single\"", "mode = \"multi-master\"")).unwrap();
    let by_store = lab.agents[0].plan_without_start(&[renamed.to_str().unwrap()], "broker-x");
    assert!(by_store.contains("belongs to"), "{by_store}");
}
