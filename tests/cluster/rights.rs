//! Tests that hand-made clusters with access control are adopted with exactly their rights, and that the cluster file
//! widens none by accident.

use crate::{
    adoption::{broker_conf, by_hand, end, said},
    lab::{IDLE, LONG, Lab, poll},
    rollout::with_file,
};
use rocketmq_agent::{
    host::files,
    rocketmq::remoting::{
        Broker, Client, Credential, OutgoingMessage, SubscriptionGroup, TopicConfig, User, from_json,
    },
};
use rocketmq_agent_domain::rocketmq::topics::Permission;
use std::{fs, time::Duration};

const ADMIN: &str = "mq-admin";
/// Every kind of rendered file must escape it.
const KEY: &str = "Made@Up#Key\\\"1";
const APP_KEY: &str = "made-up-app-key";
const TOPICS: [&str; 2] = ["Orders", "Pay"];

pub fn one() -> Lab {
    Lab::new(56, "4.9.4", "single", 1, "")
}

pub fn two() -> Lab {
    Lab::new(57, "5.5.0", "single", 1, "")
}

fn broker_as(lab: &Lab, user: &str, key: &str) -> Broker {
    let client = Client::new(Duration::from_secs(5));
    client.sign_as((!user.is_empty()).then(|| Credential::new(user, key)));
    Broker::new(&client, format!("127.0.0.1:{}", lab.port("vm1", "master")), Duration::from_secs(20))
}

/// Returns all that the applications, and a client without a key, may do.
fn allowed(lab: &Lab) -> Vec<String> {
    let mut all = Vec::new();
    for user in ["", "orders-app", "office-app", "former-app", "trusted-app"] {
        let broker = broker_as(lab, user, APP_KEY);
        for topic in TOPICS {
            let send = || lab.wait(broker.send(OutgoingMessage::new(topic, 0, "hello"))).map(drop);
            let read = || lab.wait(broker.pull("Billing", topic, 0, 0, 1)).map(drop);
            for (does, request) in [("sends", &send as &dyn Fn() -> _), ("reads", &read)] {
                let is_allowed = poll(LONG, "the broker decides", || match request() {
                    Err(error) if error.unauthorized().is_none() => Err(error.to_string()),
                    answer => Ok(answer.is_ok()),
                });
                all.extend(is_allowed.then(|| format!("{user} {does} {topic}")));
            }
        }
    }
    all
}

/// Runs a broker by hand, imports it, and hands it over with the imported file. The applications may do `expected`,
/// before and after.
fn adopt(lab: &mut Lab, keys: &str, prepare: impl Fn(&Lab, &Broker), expected: &[&str]) {
    let namesrv = by_hand(lab, "vm1", "server", &format!("listenPort={}\n", lab.port("vm1", "namesrv")));
    let process = by_hand(lab, "vm1", "broker-master", &(broker_conf(lab, "broker-a") + keys));
    let admin = broker_as(lab, ADMIN, KEY);
    for topic in TOPICS {
        poll(LONG, "the topic is made", || {
            lab.wait(admin.create_topic(&TopicConfig::new(topic, 2))).map_err(|it| it.to_string())
        });
    }
    lab.wait(admin.create_subscription_group(&SubscriptionGroup::new("Billing"))).unwrap();
    prepare(lab, &admin);
    assert_eq!(allowed(lab), expected);

    let (key_file, address) = (lab.dir.join("admin.key").display().to_string(), lab.namesrvs[0].to_string());
    files::write_file(key_file.as_ref(), KEY.as_bytes(), 0o600, None).unwrap();
    let import =
        ["import", &address, "--host", "vm1=127.0.0.1", "--topics", "--access-key", ADMIN, "--key-file", &key_file];
    let imported = poll(LONG, "the cluster is imported", || {
        let output = lab.agents[0].run(&import);
        if output.status.success() { Ok(String::from_utf8(output.stdout).unwrap()) } else { Err(said(&output)) }
    });
    let without_key = lab.agents[0].run(&import[..5]);
    assert!(without_key.stdout.is_empty() && said(&without_key).contains("--access-key"), "{}", said(&without_key));
    assert!(!imported.contains("Made@Up") && !imported.contains(APP_KEY), "{imported}");

    // What an import cannot know comes from the lab's file.
    let own: toml::Table = fs::read_to_string(lab.cluster_file()).unwrap().parse().unwrap();
    let mut file: toml::Table = imported.parse().unwrap();
    let mut set =
        |table: &str, key: &str, value| drop(file[table].as_table_mut().unwrap().insert(key.to_owned(), value));
    set("rocketmq", "source", own["rocketmq"]["source"].clone());
    set("acl", "key_file", key_file.into());
    for (table, key) in
        [("namesrv", "heap"), ("namesrv", "java_options"), ("broker", "heap"), ("broker", "java_options")]
    {
        set(table, key, own[table][key].clone());
    }
    file["host"][0].as_table_mut().unwrap().insert("agent_port".to_owned(), own["host"][0]["agent_port"].clone());
    [process, namesrv].into_iter().for_each(end);
    for (table, key) in [("", "acl"), ("acl", "accounts_from")] {
        let mut less = file.clone();
        less.remove("user");
        let from = if table.is_empty() { &mut less } else { less[table].as_table_mut().unwrap() };
        if from.remove(key).is_some() {
            fs::write(lab.cluster_file(), less.to_string()).unwrap();
            let plan = lab.agents[0].plan_without_start(&[], "broker-a");
            assert!(plan.contains("blocked") && plan.contains("[acl]"), "{plan}");
        }
    }
    fs::write(lab.cluster_file(), file.to_string()).unwrap();
    lab.start();
    lab.until_ready();
    assert_eq!(allowed(lab), expected);
    poll(LONG, "nothing is left to do", || {
        let plan = lab.agents[0].run(&["plan"]);
        if plan.status.success() { Ok(()) } else { Err(said(&plan)) }
    });
}

const ACCOUNTS: &str = r#"globalWhiteRemoteAddresses:
  - 10.10.103.*
accounts:
  - accessKey: mq-admin
    secretKey: 'Made@Up#Key\"1'
    admin: true
  - accessKey: orders-app
    secretKey: made-up-app-key
    defaultTopicPerm: DENY
    defaultGroupPerm: SUB
    topicPerms: [Orders=PUB|SUB]
  - accessKey: trusted-app
    secretKey: not-the-key-it-uses
    whiteRemoteAddress: 127.0.0.*
"#;
const MORE_ACCOUNTS: &str = "accounts:\n  - accessKey: former-app\n    secretKey: made-up-app-key\n    \
    defaultTopicPerm: PUB\n    topicPerms: [Orders=DENY]\n";

pub fn accounts_and_white_lists_of_acl_1_are_adopted(lab: &mut Lab) {
    let conf = lab.folder("vm1", "broker-master/conf");
    fs::create_dir_all(conf.join("acl")).unwrap();
    fs::write(conf.join("plain_acl.yml"), ACCOUNTS).unwrap();
    fs::write(conf.join("acl/more.yml"), MORE_ACCOUNTS).unwrap();
    let trusted =
        ["trusted-app sends Orders", "trusted-app reads Orders", "trusted-app sends Pay", "trusted-app reads Pay"];
    let others = ["orders-app sends Orders", "orders-app reads Orders", "former-app sends Pay"];
    adopt(lab, "aclEnable=true\n", |_, _| {}, &[&others[..], &trusted].concat());
}

const WITH_ACL_2: [&str; 3] = ["orders-app sends Orders", "orders-app reads Orders", "former-app sends Pay"];

pub fn users_networks_and_denies_of_acl_2_are_adopted(lab: &mut Lab) {
    let keys = r#"authenticationEnabled=true
authorizationEnabled=true
authenticationMetadataProvider=org.apache.rocketmq.auth.authentication.provider.LocalAuthenticationMetadataProvider
authorizationMetadataProvider=org.apache.rocketmq.auth.authorization.provider.LocalAuthorizationMetadataProvider
initAuthenticationUser={"username":"mq-admin","password":"Made@Up#Key\\\\\\"1"}
"#;
    let prepare = |lab: &Lab, admin: &Broker| {
        for (user, rights) in [
            ("orders-app", &[("Allow", "Topic:Orders", "127.0.0.0/8"), ("Allow", "Group:Bill*", "")][..]),
            ("office-app", &[("Allow", "Topic:Orders", "10.0.0.0/8")]),
            ("former-app", &[("Allow", "Topic:*", ""), ("Deny", "Topic:Orders", "")]),
            ("trusted-app", &[]),
        ] {
            let entries = Vec::from_iter(rights.iter().map(|(decision, resource, from)| {
                let from = Vec::from_iter(from.split_whitespace());
                serde_json::json!({ "decision": decision, "resource": resource, "actions": ["Pub", "Sub"], "sourceIps": from })
            }));
            let policies = serde_json::json!({ "subject": format!("User:{user}"), "policies": [{ "policyType": "Custom", "entries": entries }] });
            lab.wait(admin.create_user(&User::new(user, Some(&APP_KEY.to_owned()), false, false))).unwrap();
            if !rights.is_empty() {
                lab.wait(admin.grant(&from_json(policies.to_string().as_bytes()).unwrap())).unwrap();
            }
        }
    };
    adopt(lab, &format!("{keys}{IDLE}"), prepare, &WITH_ACL_2);
}

/// Returns the lab's file with these tables in place of its topics, consumer groups and users.
fn declaring(lab: &Lab, tables: &str) -> String {
    let mut file: toml::Table = fs::read_to_string(lab.cluster_file()).unwrap().parse().unwrap();
    file.retain(|key, _| !["topic", "consumer_group", "user"].contains(&key));
    format!("{file}\n{tables}")
}

pub fn lists_of_topics_void_no_limit_and_what_is_not_reached_is_said(lab: &mut Lab) {
    let tables = "[[user]]\nname = \"office-app\"\npublish = [\"Orders\"]\n[[user]]\nname = \"former-app\"\npublish = [\"Orders\"]\n\
        [[user]]\nname = \"new\"\nkey_file = \"/nowhere/new.key\"\n[[topic]]\nname = \"Pay\"\nqueues = 2\ntype = \"fifo\"\n\
        [[topic]]\nname = \"Refused\"\ntype = \"mixed\"\n[[topic]]\nname = \"_after\"\n";
    with_file(lab, &declaring(lab, tables));
    for command in ["plan", "status", "explain"] {
        poll(LONG, &format!("{command} names all"), || {
            let said = said(&lab.agents[0].run(&[command]));
            let all = ["former-app does not get", "/nowhere/new.key", "Pay has type NORMAL", "gets topic Refused"];
            if all.iter().all(|it| said.contains(it)) && !said.contains("_after") { Ok(()) } else { Err(said) }
        });
    }
    assert_eq!(allowed(lab), WITH_ACL_2);
}

pub fn stated_rights_and_settings_are_shown_and_carried_out(lab: &mut Lab) {
    let tables = "[[user]]\nname = \"office-app\"\n\
        [[user.right]]\ndecision = \"allow\"\nresources = [\"Topic:Orders\"]\nactions = [\"Pub\", \"Sub\"]\nnetworks = [\"any\"]\n\
        [[user]]\nname = \"former-app\"\n[[user.right]]\ndecision = \"deny\"\nresources = [\"Topic:Pay\"]\nactions = [\"All\"]\n\
        [[user]]\nname = \"orders-app\"\ndisabled = true\n\
        [[topic]]\nname = \"Retired\"\npermission = \"read\"\norder = true\ntype = \"fifo\"\n[[topic]]\nname = \"_after\"\npermission = \"none\"\n\
        [[consumer_group]]\nname = \"Billing\"\norder = true\nretries = 3\nbroadcast = false\n";
    let (text, next) = (declaring(lab, tables), lab.dir.join("next.toml"));
    fs::write(&next, &text).unwrap();
    let plan = said(&lab.agents[0].run(&["plan", next.to_str().unwrap()]));
    let wider = Vec::from_iter(plan.lines().filter(|line| line.ends_with("(widens access)")));
    assert!(wider.len() == 1 && wider[0].contains("office-app") && wider[0].contains("10.0.0.0/8"), "{plan}");
    with_file(lab, &text);
    poll(LONG, "the file is reached", || {
        let (plan, warnings) = (lab.agents[0].run(&["plan"]), lab.instance("vm1", "broker-a")?.warnings);
        let is_reached = plan.status.success() && warnings.iter().all(|it| it.id != "declared-not-reached");
        if is_reached { Ok(()) } else { Err(format!("{}{warnings:?}", said(&plan))) }
    });
    assert_eq!(allowed(lab), ["office-app sends Orders"]);
    let admin = broker_as(lab, ADMIN, KEY);
    let topics = lab.wait(admin.topics()).unwrap();
    let (retired, group) =
        (topics["Retired"].settings(), lab.wait(admin.subscription_groups()).unwrap()["Billing"].settings());
    assert_eq!(
        (retired.permission, retired.order, &*retired.kind, topics["_after"].perm.0),
        (Permission::Read, true, "FIFO", 0)
    );
    assert_eq!((group.order, group.retries, group.broadcast, group.others.len()), (true, 3, false, 0), "{group:?}");
}
