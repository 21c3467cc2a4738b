//! Changes that lock clients out, and their way back. Nobody types `restart --now`.

use super::SPEAKS;
use crate::{
    lab::Lab,
    one_file::{FILE, apply_with, generation, until_works_from},
    operations::ok,
    real::{LONG, SHORT_LIVED, Sender, grpc_client, poll, until},
    vm,
};
use rocketmq_agent::rocketmq::remoting::{Broker, Client, Credential};
use std::time::Duration;

const HOSTS: [&str; 2] = ["vm1", "vm2"];
const NAME: &str = "rocketmq-admin";
const KEY: &str = "Kq3xT9wPz7Lm2VbN8rYc";
const ENFORCES: &str = "java_options = [\"-XX:TieredStopAtLevel=1\", \"-Dtls.server.mode=enforcing\"]\n";

fn applied(lab: &Lab, text: &str, more: &[&str]) -> String {
    let output = apply_with(lab.host("vm1"), text, more);
    assert!(output.status.success(), "{}", vm::text(&output));
    vm::text(&output)
}

/// Waits until every instance runs with that generation, and is ready.
fn until_rolled_out(lab: &Lab, generation: u64) {
    until_works_from(lab, &HOSTS, generation);
    poll(LONG * 3, "the roll-out ends", || {
        let all = HOSTS.into_iter().map(|host| lab.report(host)).collect::<Result<Vec<_>, _>>()?;
        let mut instances = all.iter().flat_map(|host| &host.instances);
        match instances.find(|it| it.restart_pending || it.rollout.is_some() || !it.is_ready()) {
            Some(it) => Err(format!("{}: {:?} {:?}", it.instance, it.rollout, it.reasons)),
            None => Ok(()),
        }
    });
}

/// Returns whether a master answers a client without a key and without TLS.
fn is_open(lab: &Lab, host: &str, group: &str) -> bool {
    let (client, limit) = (Client::new(Duration::from_secs(3)), Duration::from_secs(10));
    lab.wait(Broker::new(&client, lab.instance(host, group).unwrap().address, limit).config()).is_ok()
}

fn masters_are_open(lab: &Lab) -> [bool; 2] {
    [is_open(lab, "vm1", "broker-a"), is_open(lab, "vm2", "broker-b")]
}

/// Applies `[acl]` beside a client that has no key. Returns the generation before, and the screen.
fn require_a_key(lab: &Lab) -> (u64, String) {
    lab.vms.iter().for_each(|vm| vm.write_secret("etc/rocketmq-agent/acl.key", KEY));
    lab.client.sign_as(Some(Credential::new(NAME, KEY)));
    lab.create_topic("Locked");
    let (before, sender) = (generation(lab, "vm1"), Sender::start(lab, "Locked", "keyless", 5));
    let master = lab.broker("vm1", "broker-a");
    until(LONG, "the master knows it", || !lab.wait(master.producers()).unwrap().is_empty());
    let said = applied(lab, &format!("[acl]\naccess_key = \"{NAME}\"\n{}", lab.host("vm1").read(FILE)), &[]);
    sender.stop();
    (before, said)
}

fn assert_warns_of_the_client(said: &str) {
    println!("{}", &said[said.find("warning: clients without a key").unwrap()..]);
    assert!(said.contains("hosts with connected clients: 1") && said.contains("--confirm-within"), "{said}");
}

fn both_kinds_of_clients_send(lab: &Lab) {
    let sent = grpc_client(&["send", "--topic", "Locked", "--prefix", "open", "--count", "8"], "10.77.0.1:8081");
    assert!(sent.status.success(), "{sent:?}");
    lab.receive_all("Locked", "Open", &lab.send_with("Locked", "classic", 8, "kind=plain"));
}

/// The agents must remember the key through their own restart, when no file has it any more.
pub fn access_control_goes_on_and_off_again(lab: &mut Lab) {
    let (before, said) = require_a_key(lab);
    until_rolled_out(lab, before + 1);
    assert_eq!(masters_are_open(lab), [false; 2]);
    ok(lab.host("vm2"), &format!("rollback {before} --yes"));
    until_works_from(lab, &HOSTS, before + 2);
    for vm in &lab.vms {
        vm.ok(&["sh", "-c", "rm /etc/rocketmq-agent/acl.key && systemctl restart rocketmq-agent"]);
    }
    until_rolled_out(lab, before + 2);
    assert_eq!(masters_are_open(lab), [true; 2]);
    both_kinds_of_clients_send(lab);
    assert_warns_of_the_client(&said);
}

pub fn access_control_is_taken_back_half_way(lab: &mut Lab) {
    let (before, said) = require_a_key(lab);
    until(LONG * 2, "one master asks for a key", || {
        lab.instance("vm1", "broker-a").is_ok_and(|it| it.is_ready()) && !is_open(lab, "vm1", "broker-a")
    });
    ok(lab.host("vm1"), &format!("rollback {before} --yes"));
    until_rolled_out(lab, before + 2);
    assert_eq!(masters_are_open(lab), [true; 2]);
    assert_warns_of_the_client(&said);
}

pub fn enforced_tls_that_nobody_confirms_is_taken_back(lab: &mut Lab) {
    lab.create_topic("Locked");
    let before = generation(lab, "vm1");
    let said = applied(lab, &lab.host("vm1").read(FILE).replace(SPEAKS, ENFORCES), &["--confirm-within", "6m"]);
    assert!(said.contains("clients without TLS will be locked out"), "{said}");
    until_rolled_out(lab, before + 1);
    assert_eq!(masters_are_open(lab), [false; 2]);
    until(LONG * 2, "the time is over", || generation(lab, "vm1") > before + 1);
    until_rolled_out(lab, before + 2);
    assert_eq!(masters_are_open(lab), [true; 2]);
    both_kinds_of_clients_send(lab);
}

/// The brokers do not use TLS yet, so they are not ready until that NameServer restarts once more.
pub fn a_namesrv_that_shuts_the_brokers_out_is_taken_back(lab: &mut Lab) {
    let (before, other) = (generation(lab, "vm1"), lab.pid("vm2", "namesrv"));
    applied(lab, &lab.host("vm1").read(FILE).replace(SHORT_LIVED, ENFORCES), &[]);
    lab.until_reason("vm2", "broker-b", "not-registered");
    ok(lab.host("vm1"), &format!("rollback {before} --yes"));
    until_rolled_out(lab, before + 2);
    assert_eq!(lab.pid("vm2", "namesrv"), other);
}
