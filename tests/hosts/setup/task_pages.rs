//! Follows the pages of single tasks, on the cluster that `init` makes.

use crate::{
    lab::{Lab, next_package},
    one_file::FILE,
    real::{
        LONG, made, poll, root,
        runner::{Suite, claims},
        until,
    },
    task_pages,
    tutorials::{Page, RELEASE, init_and_join, install, ok},
    vm::{self, Vm},
};
use std::{fs, process::Command};

const SECRET: &str = "etc/rocketmq-agent/cluster.secret";
const USER_KEY: &str = "Zt7pQ2mX9vLk4RbN6wYe";

pub fn suites() -> Vec<Suite<Lab>> {
    vec![
        Suite {
            name: "production",
            lab: || Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2"]),
            claims: claims![Lab:
                task_pages::the_page_before_production_can_be_followed,
                task_pages::the_page_on_sizing_can_be_followed,
            ],
        },
        Suite {
            name: "task-pages-acl",
            lab: || Lab::new("bookworm", "5.5.0", "single", &["vm1"]),
            claims: claims![Lab:
                task_pages::mqadmin_and_spring_boot_work_with_their_keys,
                task_pages::a_broker_serves_with_a_log_folder_that_java_expands,
            ],
        },
    ]
}

pub fn merge(vm: &Vm, lines: &str) {
    let mut file: toml::Table = vm.read(FILE).parse().unwrap();
    file.extend(lines.parse::<toml::Table>().unwrap());
    vm.write(FILE, &file.to_string());
}

/// Runs so many code blocks of the page on mqadmin, and then one more call.
fn mqadmin(lab: &Lab, blocks: usize, call: &str) -> String {
    let script = Page::read("docs/operate/mqadmin.md").blocks("sh")[..blocks].concat();
    let script = script.replace("10.77.0.1:9876;10.77.0.2:9876", &lab.namesrv_list());
    vm::text(&lab.vms[0].exec(&["env", "HOME=/root", "sh", "-c", &format!("{script}mqadmin {call} -n 10.77.0.1:9876")]))
}

/// Compiles a class of tests/java/spring with the code of docs/start/connect.md. Returns a `java` that finds both.
pub fn compile(lab: &Lab, class: &str) -> Command {
    let (page, folder) = (Page::read("docs/start/connect.md"), lab.dir.join("application"));
    let write = |name, text: &str| {
        fs::write(folder.join(name), text.replace("10.77.0.1:9876;10.77.0.2:9876", &lab.namesrv_list())).unwrap()
    };
    let [producer, bean] = page.blocks("java")[..] else { panic!("the page has other code") };
    fs::create_dir_all(&folder).unwrap();
    write("application.yml", page.blocks("yaml")[0]);
    write(
        "Snippets.java",
        &format!(
            "package orders; import org.apache.rocketmq.client.producer.*;
         import org.springframework.beans.factory.config.*; import org.springframework.context.annotation.*;
         @Configuration class Snippets {{
         {bean} static DefaultMQProducer producer() throws Exception {{ {producer} return producer; }} }}"
        ),
    );
    let command = |program| {
        let mut command = Command::new(program);
        command.current_dir(&folder).args(["-cp", &format!(".:{}/*", made("spring-client").display())]);
        command
    };
    let source = root().join(format!("tests/java/spring/{class}.java"));
    succeeds(command("javac").args(["-d", ".", "Snippets.java"]).arg(source));
    let mut java = command("java");
    java.args(["-Xmx192m", "-XX:TieredStopAtLevel=1", "-Duser.home=."]);
    java
}

fn succeeds(command: &mut Command) {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{}", vm::text(&output));
}

/// Runs the page's application. Its consumer must also get these earlier messages.
fn application(lab: &Lab, options: &[String], earlier: &[&str]) {
    succeeds(compile(lab, "OrdersApp").args(options).arg("orders.OrdersApp").args(earlier));
}

pub fn until_applied(lab: &Lab) {
    for vm in &lab.vms {
        until(LONG, "the broker has the topic", || {
            let topics = fs::read_to_string(vm.path("var/lib/rocketmq/broker-a/store/config/topics.json"));
            topics.is_ok_and(|it| it.contains("\"Orders\""))
        });
    }
    poll(3 * LONG, "no restart is pending", || {
        let status = lab.vms[0].ok(&["rocketmq-agent", "status", "--json"]);
        if status.contains("\"restart_pending\":true") { Err(ok(&lab.vms[0], "rocketmq-agent status")) } else { Ok(()) }
    });
    lab.until_ready();
}

pub fn the_page_before_production_can_be_followed(lab: &mut Lab) {
    let mut tutorial = install(lab);
    init_and_join(lab, &mut tutorial);
    let (mut page, vm1) = (Page::read("docs/start/production.md"), &lab.vms[0]);
    vm1.write_secret("etc/rocketmq-agent/notify.toml", "[[program]]\ncommand = ['/bin/cat']\nuser = 'nobody'\n");
    merge(vm1, page.blocks("toml")[0]);
    ok(vm1, &page.next("apply"));
    until_applied(lab);
    let doctor = ok(vm1, &page.next("doctor"));
    assert!(doctor.contains("add [acl]") && !doctor.contains("on_hang") && !doctor.contains("no receiver"), "{doctor}");
    ok(vm1, &page.next("notify"));
    assert_eq!(ok(vm1, &page.next("smoke")).matches("all SEND_OK, all read back").count(), 2);
    page.is_done();
}

pub fn the_pages_applications_send_and_receive(lab: &mut Lab) {
    merge(&lab.vms[0], "[[topic]]\nname = 'Orders'");
    ok(&lab.vms[0], "sudo rocketmq-agent apply -m topics");
    until_applied(lab);
    let screen = mqadmin(lab, 1, "sendMessage -t Orders -b broker-b -i 0 -p from-mqadmin");
    assert!(screen.matches("DefaultCluster").count() == 4 && screen.contains("SEND_OK"), "{screen}");
    application(lab, &[], &["from-mqadmin"]);
}

pub fn the_secret_is_rotated_without_a_restart(lab: &mut Lab) {
    let (mut page, vm1, pids) = (Page::read("docs/operate/rotate-secret.md"), &lab.vms[0], lab.pids());
    let old = vm1.read(SECRET);
    let [steps @ .., _, status] = ["urandom", "sed", "sed", "scp", "config status"].map(|it| page.next(it));
    for (done, step) in steps.iter().enumerate() {
        ok(vm1, step);
        lab.vms[1].write_secret(SECRET, &vm1.read(SECRET));
        until(LONG, "each agent has the secret", || {
            lab.vms.iter().all(|vm| vm.journal("rocketmq-agent", 500).matches("the secret was replaced").count() > done)
        });
        let screen = ok(vm1, &status);
        assert!(screen.contains("vm2") && !screen.contains('?'), "{screen}");
    }
    assert!(!vm1.read(SECRET).contains(old.trim()) && lab.pids() == pids);
    page.is_done();
}

pub fn the_agent_is_upgraded_without_a_restart(lab: &mut Lab) {
    let (mut page, pids, package) = (Page::read("docs/operate/upgrade-agent.md"), lab.pids(), next_package());
    ok(&lab.vms[0], &page.next("status"));
    ok(&lab.vms[0], &page.next("pause"));
    let [install, version, status] = ["apt install", "--version", "status"].map(|it| page.next(it));
    for vm in &lab.vms {
        let before = vm.property("rocketmq-agent", "MainPID");
        vm.ok(&["sh", "-c", "rm /home/*.deb"]);
        vm.copy_in(&package, &format!("home/{}", package.file_name().unwrap().display()));
        ok(vm, &install);
        ok(vm, &version);
        lab.until_ready();
        assert!(ok(vm, &status).contains("paused by") && vm.property("rocketmq-agent", "MainPID") != before);
    }
    ok(&lab.vms[0], &page.next("check"));
    ok(&lab.vms[0], &page.next("resume"));
    assert_eq!(lab.pids(), pids);
    page.is_done();
}

pub fn a_copy_of_a_slaves_store_has_its_messages(lab: &mut Lab) {
    let (mut page, vm1) = (Page::read("docs/operate/backup.md"), &lab.vms[0]);
    vm1.ok(&["mkdir", "-p", "/mnt/backup"]);
    for step in ["stop", "tar", "start"] {
        ok(vm1, &page.next(step));
    }
    vm1.ok(&["grep", "-q", "from-mqadmin", "/mnt/backup/broker-b.tar"]);
    lab.until_ready();
    page.is_done();
}

pub fn a_planned_power_cut_loses_no_message(lab: &mut Lab) {
    let mut page = Page::read("docs/operate/power-cut.md");
    let [stop, status, smoke, start] = ["cluster stop", "status", "smoke", "cluster start"].map(|it| page.next(it));
    let screen = mqadmin(lab, 1, "sendMessage -t Orders -p before-the-cut");
    assert!(screen.contains("SEND_OK"), "{screen}");
    ok(&lab.vms[0], &stop);
    lab.vms.iter_mut().for_each(Vm::shut_down);
    lab.vms.iter_mut().for_each(Vm::boot);
    lab.until_ready();
    ok(&lab.vms[0], &status);
    ok(&lab.vms[0], &smoke);
    // The next power cut is cancelled.
    ok(&lab.vms[0], &stop);
    ok(&lab.vms[0], &start);
    lab.until_ready();
    application(lab, &[], &["before-the-cut"]);
    page.is_done();
}

pub fn the_page_on_sizing_can_be_followed(lab: &mut Lab) {
    let (mut page, vm1) = (Page::read("docs/start/sizing.md"), &lab.vms[0]);
    vm1.write("home/planned.toml", &vm1.read(FILE).replace("[[host]]", "[[host]]\nmemory = \"16G\""));
    assert!(ok(vm1, &page.next("render")).contains("-Xmx2912m"));
    ok(vm1, &page.next("doctor"));
    print!("{}", ok(vm1, &page.next("smoke")));
    page.is_done();
}

pub fn mqadmin_and_spring_boot_work_with_their_keys(lab: &mut Lab) {
    install(lab);
    let (vm1, page) = (&lab.vms[0], Page::read("docs/operate/secure.md"));
    ok(vm1, &format!("sudo rocketmq-agent init --host vm1=10.77.0.1 --release {RELEASE} --acl"));
    lab.until_ready();
    vm1.ok(&["mkdir", "-p", "/etc/rocketmq-agent/users"]);
    vm1.write_secret("etc/rocketmq-agent/users/orders-app.key", USER_KEY);
    merge(vm1, page.blocks("toml").iter().find(|it| it.contains("[[user]]")).unwrap());
    merge(vm1, "[[topic]]\nname = 'Orders'");
    ok(vm1, "sudo rocketmq-agent apply -m users");
    until_applied(lab);
    let screens = [1, 2].map(|blocks| mqadmin(lab, blocks, "sendMessage -t Orders -p from-mqadmin"));
    assert!(!screens[0].contains("SEND_OK") && screens[1].contains("SEND_OK"), "{screens:#?}");
    let keys =
        |of| [format!("-Drocketmq.{of}.access-key=orders-app"), format!("-Drocketmq.{of}.secret-key={USER_KEY}")];
    application(lab, &["producer", "consumer"].map(keys).concat(), &["from-mqadmin"]);
}

pub fn a_broker_serves_with_a_log_folder_that_java_expands(lab: &mut Lab) {
    let vm1 = &lab.vms[0];
    merge(vm1, "[broker]\nlog_dir = '/var/log/a%p\"b'");
    assert!(ok(vm1, "sudo rocketmq-agent check").contains("[odd-character]"));
    ok(vm1, "sudo rocketmq-agent apply -m logs");
    until(LONG, "a restart is pending", || lab.instance("vm1", "broker-a").is_ok_and(|it| it.restart_pending));
    ok(vm1, "sudo rocketmq-agent restart broker-a --now");
    lab.until_ready();
    ok(vm1, "sudo rocketmq-agent test smoke");
    vm1.ok(&["test", "-s", "/var/log/a%p\"b/broker-a/logs/rocketmqlogs/broker.log"]);
}
