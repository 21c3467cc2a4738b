//! Users of ACL 2.0 that a person has changed on one broker only.

use crate::{
    lab::Lab,
    operations::ok,
    real::{LONG, until},
    vm,
};
use rocketmq_agent::rocketmq::remoting::{Broker, Client, Credential, OutgoingMessage, User, UserRights};
use rocketmq_agent_domain::{
    rocketmq::users::{Actions, Decision, Networks, Resource, Right},
    vocabulary::Role,
};
use std::time::Duration;

pub const GROUP: &str = "broker-a";
const KEY: &str = "Tb5nXr8LkQ2vWm7ZsD4y";

pub fn user(name: &str, disabled: bool) -> User {
    User::new(name, Some(&KEY.to_owned()), false, disabled)
}

/// Returns the right to send to the topic that has the group's name.
fn may_publish(name: &str) -> UserRights {
    let right = Right {
        resource: Resource(format!("Topic:{GROUP}")),
        fallback: false,
        actions: Actions(["Pub".to_owned()].into()),
        networks: Networks(Default::default()),
        decision: Decision::Allow,
    };
    UserRights::new(name, &[right])
}

pub fn admit(lab: &Lab, host: &str, name: &str) {
    let broker = lab.broker(host, GROUP);
    // The lab may still have a connection from before a power loss.
    until(LONG, "the member answers", || lab.wait(broker.config()).is_ok());
    lab.wait(broker.create_user(&user(name, false))).unwrap();
    lab.wait(broker.grant(&may_publish(name))).unwrap();
}

/// Returns whether a member refuses a user's message; `None` if it says nothing of it.
pub fn refuses(lab: &Lab, host: &str, name: &str) -> Option<bool> {
    let client = Client::new(Duration::from_secs(3));
    client.sign_as(Some(Credential::new(name, KEY)));
    let broker = Broker::new(&client, lab.instance(host, GROUP).ok()?.address, Duration::from_secs(10));
    match lab.wait(broker.send(OutgoingMessage::new(GROUP, 0, "who am I"))) {
        Ok(_) => Some(false),
        Err(error) => error.unauthorized().map(|_| true),
    }
}

fn differs(lab: &Lab, host: &str) -> bool {
    lab.instance(host, GROUP).unwrap().warnings.iter().any(|it| it.id == "users-differ")
}

pub fn a_slave_with_other_users_is_named_and_is_not_made_master(lab: &mut Lab) {
    ["vm1", "vm2"].iter().for_each(|host| admit(lab, host, "fired"));
    lab.wait(lab.broker("vm1", GROUP).update_user(&user("fired", true))).unwrap();
    let refused = lab.host("vm1").exec(&["rocketmq-agent", "group", "switchover", GROUP, "--yes"]);
    assert!(!refused.status.success() && vm::text(&refused).contains("fired"), "{}", vm::text(&refused));
    assert!(lab.until_reason("vm2", GROUP, "users-differ").ends_with("fired"));
    lab.wait(lab.broker("vm2", GROUP).update_user(&user("fired", true))).unwrap();
    until(LONG, "the finding ends", || !differs(lab, "vm2"));
    ok(lab.host("vm1"), &format!("group switchover {GROUP} --yes"));
    assert_eq!((lab.master_of(GROUP), refuses(lab, "vm2", "fired")), ("vm2", Some(true)));
    lab.until_ready();
}

pub fn an_elected_master_admits_nobody_whom_the_former_one_refused(lab: &mut Lab) {
    lab.install_everywhere();
    lab.until_ready();
    let (master, slaves) = (lab.master_of(GROUP), lab.in_role(GROUP, Role::Slave));
    for host in slaves.iter().chain([&master]) {
        ["fired", "limited"].iter().for_each(|name| admit(lab, host, name));
    }
    slaves.iter().for_each(|host| admit(lab, host, "deleted"));
    admit(lab, master, "hired");
    let broker = lab.broker(master, GROUP);
    lab.wait(broker.update_user(&user("fired", true))).unwrap();
    lab.wait(broker.revoke(&may_publish("limited"))).unwrap();
    let verdicts = |lab: &Lab, host| ["fired", "limited", "deleted", "hired"].map(|name| refuses(lab, host, name));
    let expected = [true, true, true, false].map(Some);
    until(LONG, "the master refuses three", || verdicts(lab, master) == expected);
    until(LONG, "the slaves are named", || slaves.iter().all(|host| differs(lab, host)));
    lab.vm(master).power_off();
    lab.without(master, |lab| {
        let heir = lab.master_of(GROUP);
        until(LONG, "the heir refuses the same", || verdicts(lab, heir) == expected);
    });
    lab.vm(master).boot();
    lab.until_ready();
}

/// Admission has a unit of its own, which does not get the credential.
pub fn members_rejoin_after_a_boot_with_the_key_as_a_credential_of_the_agent(lab: &mut Lab) {
    let (vm, folder) = (lab.vm("vm2"), "/etc/systemd/system/rocketmq-agent.service.d");
    vm.ok(&["mkdir", "-p", folder]);
    vm.write(&format!("{folder}/key.conf"), "[Service]\nLoadCredential=acl.key:/root/acl.key\n");
    vm.ok(&["mv", "/etc/rocketmq-agent/acl.key", "/root/acl.key"]);
    vm.ok(&["sync"]);
    vm.power_off();
    lab.without("vm2", |lab| assert_ne!(lab.master_of(GROUP), "vm2"));
    lab.vm("vm2").boot();
    lab.until_ready();
}

pub fn a_resync_and_a_switchover_keep_users_and_enable_none(lab: &mut Lab) {
    for host in ["vm1", "vm2"] {
        ["hired", "gone"].iter().for_each(|name| admit(lab, host, name));
        lab.wait(lab.broker(host, GROUP).update_user(&user("gone", true))).unwrap();
        let other_group = lab.broker(host, "broker-b");
        lab.wait(other_group.create_user(&user("stranger", false))).unwrap();
        lab.wait(other_group.grant(&may_publish("stranger"))).unwrap();
    }
    let heir = crate::aged::past::slave_host(lab);
    for command in ["resync", "group switchover"] {
        ok(lab.host(heir), &format!("{command} {GROUP} --yes"));
        lab.until_ready();
    }
    assert_eq!(["hired", "gone", "stranger"].map(|name| refuses(lab, heir, name)), [false, true, true].map(Some));
}
