//! Tests a cluster that gets a third host under load.

use crate::{
    lab::Lab,
    one_file::share_a_secret,
    real::{LONG, Sender, until},
};
use rocketmq_agent::rocketmq::remoting::{Broker, NameServer, TopicConfig};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(10);
const NEW_NAMESRV: &str = "10.77.0.3:9876";
const NEW_GROUP: &str = "broker-c";

pub fn clients_find_a_new_host_only_when_it_has_routes_and_topics(lab: &mut Lab) {
    share_a_secret(lab);
    lab.warm_up("Kept");
    assert!(
        lab.java(&["create-topic", "--cluster", "DefaultCluster", "--topic", "Ordered", "--queues", "2", "--order"]).0
    );
    until(LONG, "the first masters no longer copy each other's topics", || {
        lab.vms
            .iter()
            .all(|vm| vm.ok(&["find", "/var/lib/rocketmq", "-maxdepth", "2", "-name", "new-master"]).is_empty())
    });
    for (host, group, topic) in [("vm1", "broker-a", "OfA"), ("vm2", "broker-b", "OfB")] {
        lab.wait(lab.broker(host, group).create_topic(&TopicConfig::new(topic, 1))).unwrap();
    }
    lab.another("vm3");
    let sender = Sender::start_with_defaults(lab, "Kept", "grown", 100);
    let add = ["rocketmq-agent", "host", "add", "vm3", "--address", "10.77.0.3", "--from", "broker-b", "--yes"];
    println!("{}", lab.vms[0].ok(&add));
    let is_listed = || lab.get("vm1", "/rocketmq/nsaddr").unwrap().1.contains(NEW_NAMESRV);
    assert!(!is_listed(), "clients are sent to a NameServer that does not run");
    let invited = lab.vms[0].ok(&["rocketmq-agent", "invite", "vm3"]);
    let mut join = lab.vms[2].begin(&["sh", "-c", invited.lines().next().unwrap()]);

    let [old, new] = ["10.77.0.1:9876", NEW_NAMESRV].map(|address| NameServer::new(&lab.client, address, TIMEOUT));
    // Every master has this topic from its start, and clients send to it when they create a topic.
    let is_open = || {
        let route = lab.wait(old.route_info("TBW102")).unwrap().unwrap();
        route.groups.iter().any(|it| it.broker_name == NEW_GROUP && it.addresses.contains_key(&0))
            && route.queues.iter().any(|it| it.broker_name == NEW_GROUP && it.perm.is_writeable())
    };
    until(LONG, "clients find the new master and the new NameServer", || {
        let (is_open, is_listed) = (is_open(), is_listed());
        if is_open {
            let topics = lab.wait(Broker::new(&lab.client, "10.77.0.3:10911", TIMEOUT).topics()).unwrap();
            assert_eq!(["Kept", "OfB", "OfA"].map(|topic| topics.contains_key(topic)), [true, true, false]);
            assert!(topics["Ordered"].order);
        }
        if is_listed {
            assert!(["OfA", "OfB"].iter().all(|topic| lab.wait(new.route_info(topic)).unwrap().is_some()));
            let [old, new] = [&old, &new].map(|namesrv| lab.wait(namesrv.order_topics()).unwrap().unwrap());
            assert_eq!(new["Ordered"], old["Ordered"]);
        }
        is_open && is_listed
    });
    assert!(join.wait().unwrap().success());
    lab.until_ready();
    sender.until_acknowledged_by(NEW_GROUP, 1);
    let before = sender.acknowledged().1;
    sender.until_acknowledged_by(NEW_GROUP, 1000);
    let all = sender.acknowledged().1 - before;
    assert!((2700..3500).contains(&all), "the new group got 1000 of {all} sends");
    lab.receive_all("Kept", "Grown", &sender.stop_all_acknowledged());
}
