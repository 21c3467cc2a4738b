//! The errors that official clients really get, pasted into `explain`.

use super::application::Application;
use crate::{
    aged::past::{GROUP, fill_to, mqadmin, warm_up},
    lab::Lab,
    real::{LONG, poll},
    vm::DATA,
};
use serde_json::Value;

/// Asks the host of the master. Another agent's view of it can be a second old.
pub fn explanation(lab: &Lab, error: &str) -> Value {
    let said = lab.host("vm1").ok(&["rocketmq-agent", "explain", "--json", error]);
    let it = serde_json::from_str::<Value>(&said).unwrap()[0].take();
    println!("  {error:.330}\n    {} {}", it["cause"], it["next"]);
    it
}

/// Returns the first line of an application that begins so, and has this part.
pub fn error_of(application: &Application, start: &str, part: &str) -> String {
    poll(LONG / 8, &format!("a client says {start}{part}"), || {
        let lines = application.lines(start);
        lines.iter().find(|it| it.contains(part)).cloned().ok_or(format!("{:?}", lines.last()))
    })
}

pub fn explain_names_the_cause_of_the_usual_mistakes(lab: &mut Lab) {
    warm_up(lab, GROUP);
    mqadmin(lab, "updateTopic -c DefaultCluster -t WriteOnly -p 2");
    mqadmin(lab, "updateSubGroup -c DefaultCluster -g Disabled -s false");
    let client = Application::of_class(lab, "Mishaps", "mistakes");
    let own = ["too-large", "no-broker", "second-client", "no-connection", "no-filter"].map(|it| (it, it));
    let wanted = [&own[..], &[("no-topic", "Typo"), ("write-only", "WriteOnly"), ("disabled", "Disabled")]].concat();
    let found = wanted.iter().map(|it| explanation(lab, &error_of(&client, it.0, ""))["name"].take());
    assert_eq!(Vec::from_iter(found), Vec::from_iter(wanted.iter().map(|it| it.1)));
}

pub fn explain_leads_from_a_refused_send_to_the_full_disk(lab: &mut Lab) {
    fill_to(lab.host("vm1"), 95);
    lab.until_reason("vm1", GROUP, "disk-full");
    let error = error_of(&Application::of_class(lab, "Mishaps", "senders"), "failed ", "CODE: 1");
    let found = explanation(lab, &error);
    lab.host("vm1").ok(&["rm", &format!("/{DATA}/ballast")]);
    assert_eq!(found["id"], "disk-full");
    lab.until_ready();
}
