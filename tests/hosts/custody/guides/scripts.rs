//! The guides that start RocketMQ with `nohup`, and the installation that all guides share.
//!
//! `BIN=FOLDER` uses the `bin` of an Apache release in place of the small scripts here. `STORE_GIB` gives broker-a of
//! `guide-rc-local` a store of that size, on disks that are 75 % full.

use super::{BELONGINGS, HABITS, ROLES, adopt, keys, watch};
use crate::{
    adoption::{first_messages, unpack},
    aged::past,
    campaign::variable,
    custody::blog::{HOME, sh},
    lab::Lab,
    real::{LONG, grpc_client, root, until},
    tutorials::install,
    vm::{self, DATA, Vm},
};
use rocketmq_agent::rocketmq::remoting::{Broker, OutgoingMessage, TopicConfig};
use std::fs;

pub const JAVA: &str = "/usr/local/jdk8";
/// The file that the stand-in for `mqshutdown` leaves.
pub const SHUT_DOWN: &str = "tmp/mqshutdown-ran";
/// The heaps of a much-copied edit of the scripts. The young generation does not fit.
pub const OPTIONS: &str = "-Xms256m -Xmx256m -Xmn512m -XX:TieredStopAtLevel=1";
/// Keys of a much-copied file. Only releases before 4.5.2 read the first two, and none reads the last.
const COPIED_KEYS: &str = "mapedFileSizeCommitLog=1073741824\nmapedFileSizeConsumeQueue=300000\nfileReservedTime=120\n\
    diskMaxUsedSpaceRatio=88\nabortFile=/usr/local/rocketmq/store/abort\n";

/// Like Apache's, each script waits for the next one, and the last for its JVM.
const SCRIPTS: [(&str, &str); 4] = [
    (
        "mqnamesrv",
        "$JAVA_HOME/bin/java -Xmx4g $JAVA_OPT_EXT -cp \"$ROCKETMQ_HOME/lib/*\" org.apache.rocketmq.namesrv.NamesrvStartup \"$@\"",
    ),
    (
        "mqbroker",
        "class=broker.BrokerStartup\n[ \"$1\" != --enable-proxy ] || { shift; class='proxy.ProxyStartup -pm local'; }\n\
         sh $ROCKETMQ_HOME/bin/runbroker.sh org.apache.rocketmq.$class \"$@\"",
    ),
    (
        "runbroker.sh",
        "$JAVA_HOME/bin/java -Xmx8g -XX:MaxDirectMemorySize=15g $JAVA_OPT_EXT -cp \"$ROCKETMQ_HOME/lib/*\" \"$@\"",
    ),
    ("mqshutdown", "touch /tmp/mqshutdown-ran"),
];

/// Unpacks RocketMQ and Java 8 on a host.
pub fn put_rocketmq(lab: &Lab, vm: &Vm) {
    unpack(lab, vm);
    sh(vm, &format!("mv /opt/rocketmq-all-* {HOME}; mkdir -p {HOME}/bin /data; chmod 700 /root"));
    vm::run("cp", &["-r", root().join("target/tools/java8").to_str().unwrap(), vm.path(JAVA).to_str().unwrap()]);
    for (name, text) in SCRIPTS {
        vm.write(&format!("{HOME}/bin/{name}"), &format!("#!/bin/sh\nexport ROCKETMQ_HOME={HOME}\n{text}\nexit $?\n"));
    }
    if let Some(bin) = variable("BIN") {
        vm::run("cp", &["-r", &bin, vm.path(HOME).to_str().unwrap()]);
    }
    sh(vm, &format!("chmod 755 {HOME}/bin/*"));
}

/// Returns commands that print the installation, and who owns these stores. RocketMQ itself leaves a `.bak` at a fence.
pub fn installation(stores: &str) -> String {
    format!(
        "cd {HOME}; ls -A -I '*.bak' bin conf; md5sum bin/* conf/*.conf; stat -c '%n %u %a' bin/* conf/*.conf /root\n\
         find {stores} -ignore_readdir_race -printf '%U:%G\\n' | sort -u\n"
    )
}

/// Writes an executable script that finds Java.
pub fn script(vm: &Vm, path: &str, options: &str, lines: &str) {
    vm.write_program(path, &format!("#!/bin/sh\nexport JAVA_HOME={JAVA} JAVA_OPT_EXT='{options}'\ncd {HOME}\n{lines}"));
}

fn at_boot(vm: &Vm, lines: &str) {
    vm.write("etc/rc.local", &format!("#!/bin/sh\n{lines}exit 0\n"));
    sh(vm, "chmod 755 /etc/rc.local; systemctl daemon-reload; systemctl restart rc-local");
}

pub fn scripts_with_names_and_odd_heaps_are_adopted(lab: &mut Lab) {
    let gibibytes: u64 = variable("STORE_GIB").map_or(0, |it| it.parse().unwrap());
    let names = "10.77.0.1 mq-one\n10.77.0.2 mq-two\n";
    let hosts = lab.dir.join("hosts");
    fs::write(&hosts, fs::read_to_string("/etc/hosts").unwrap() + names).unwrap();
    vm::run("mount", &["--bind", hosts.to_str().unwrap(), "/etc/hosts"]);
    for vm in &lab.vms {
        vm.write("etc/hosts", &(vm.read("etc/hosts") + names));
        vm::run("chroot", &[vm.path("").to_str().unwrap(), "useradd", "-M", "-U", "-u", "1001", "rocketmq"]);
        (gibibytes > 0).then(|| vm.disk.replace(((gibibytes + 3) * 4 / 3) << 30));
    }
    install(lab);
    for (vm, name) in lab.vms.iter().zip(["mq-one", "mq-two"]) {
        put_rocketmq(lab, vm);
        for role in ROLES {
            let (keys, store) = (keys(vm, role, "mq-one:9876;mq-two:9876", name), format!("/{DATA}/by-hand/{role}"));
            let folders = format!("storePathRootDir={store}\nstorePathCommitLog={store}/commitlog\n");
            vm.write(&format!("{HOME}/conf/{role}.conf"), &(keys + &folders + COPIED_KEYS));
        }
        let lines = "nohup sh bin/mqnamesrv &\nnohup sh bin/mqbroker -c conf/master.conf &\nnohup sh bin/mqbroker -c conf/slave.conf &\n";
        script(vm, "/usr/local/bin/start-mq.sh", OPTIONS, lines);
        sh(
            vm,
            &format!(
                "install -d -o 1001 /home/rocketmq /{DATA}/by-hand; chown -R 1001 {HOME}; chown -R 10:1001 {JAVA}; chmod -R g=rX,o= {JAVA}"
            ),
        );
        let start = "su rocketmq -c /usr/local/bin/start-mq.sh";
        // Without a login's session, as on CentOS 7 at a boot.
        vm.write("etc/pam.d/common-session", "session required pam_unix.so\n");
        at_boot(vm, &format!("{start} >/dev/null 2>&1\n"));
        vm.write(BELONGINGS, &installation(&format!("/{DATA}/by-hand/*")));
        vm.write(HABITS, &format!("sh {HOME}/bin/mqshutdown broker; {start}; /usr/local/bin/start-mq.sh"));
    }
    first_messages(lab, 4);
    fill(lab, gibibytes);
    let preview = watch(lab);
    assert!(preview.contains("alone_on_4x") && preview.contains("Java is copied") && preview.contains("edit nothing"));
    adopt(lab);
    for (vm, name) in lab.vms.iter().zip(["mq-one", "mq-two"]) {
        assert!(vm.read(&format!("{DATA}/broker-a/conf/broker.conf")).contains(&format!("brokerIP1={name}\n")));
        assert_eq!(
            sh(vm, "ps -o uid,args -C java | grep -c '3000 /usr/local/lib/rocketmq-java/.* -Xmx256m'").trim(),
            "3"
        );
    }
}

/// Sends so much to broker-a, and fills the rest of each disk to 75 %.
fn fill(lab: &Lab, gibibytes: u64) {
    let (master, body) = (Broker::new(&lab.client, "10.77.0.1:10911", LONG), "x".repeat(2 << 20));
    until(LONG, "the master answers", || lab.wait(master.create_topic(&TopicConfig::new("Ballast", 1))).is_ok());
    // A master of 4.4.0 stops waiting for its slave after five batches, and keeps the message.
    for _ in 0..gibibytes * 512 {
        until(LONG, "it stores", || lab.wait(master.send(OutgoingMessage::new("Ballast", 0, body.clone()))).is_ok());
    }
    until(LONG, "the slave has it all", || past::is_acknowledged(lab, &master, "Ballast", "last".to_owned()));
    let ballast = "set -- $(df --output=size,used . | tail -1); fallocate -l $(($1 * 3 / 4 - $2))K ballast; df -h .; du -sh by-hand/*";
    lab.vms
        .iter()
        .filter(|_| gibibytes > 0)
        .for_each(|vm| print!("{}", sh(vm, &format!("cd /{DATA}; sync; {ballast}"))));
}

pub fn a_broker_with_a_proxy_inside_is_adopted(lab: &mut Lab) {
    install(lab);
    let vm = &lab.vms[0];
    put_rocketmq(lab, vm);
    vm.write(&format!("{HOME}/conf/rmq-proxy.json"), r#"{"rocketMQClusterName": "DefaultCluster"}"#);
    // A proxy ends if its NameServer does not answer yet. The guide tells its reader to wait for it.
    let lines = "nohup sh bin/mqnamesrv &\nfor _ in $(seq 300); do ss -ltn | grep -q :9876 && break; sleep 0.1; done\n\
        nohup sh bin/mqbroker --enable-proxy -n localhost:9876 &\n";
    script(vm, "/root/start-mq.sh", "-Xms384m -Xmx384m", lines);
    at_boot(vm, "/root/start-mq.sh >/dev/null 2>&1\n");
    vm.write(BELONGINGS, &installation("/root/store"));
    vm.write(HABITS, &format!("sh {HOME}/bin/mqshutdown broker; /root/start-mq.sh"));
    first_messages(lab, 1);
    lab.create_topic("Proxied");
    let grpc = |verb, group| {
        let words = [verb, "--topic", "Proxied", "--group", group, "--prefix", "old", "--count", "20"];
        grpc_client(&words, "10.77.0.1:8081").status.success()
    };
    until(LONG, "the proxy takes sends", || grpc("send", "Senders"));
    assert!(watch(lab).contains("the same ports, 8081 and 8080"));
    adopt(lab);
    assert!(grpc("push", "Readers") && grpc("send", "Senders"), "its clients keep their port");
}
