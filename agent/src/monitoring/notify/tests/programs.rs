//! Programs: their input, their end, and their rights.

use super::receiver;
use crate::{
    config::notify::{Program, Way},
    host::accounts,
    monitoring::notify::{Failure, program},
};
use rustix::thread::CapabilitySet;
use serde_json::{Value, json};
use std::{process::Command, time::Duration};

const LONG: Duration = Duration::from_secs(60);
const PAGE: &str = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/operate/notify.md"));

async fn shell(script: &str, body: &Value, patience: Duration) -> Result<(), Failure> {
    let (command, user) = (["/bin/sh", "-c", script].map(str::to_owned).into(), Some("nobody".to_owned()));
    program::run(&Program { command, user, each_host: false, capabilities: CapabilitySet::empty() }, body, patience)
        .await
}

#[tokio::test]
async fn a_program_gets_the_message_and_its_last_words_stay_out_of_the_status() {
    let long = json!("x".repeat(200_000));
    shell("test $(wc -c) = 200002", &long, LONG).await.unwrap();
    let failure = shell("echo first >&2; cat >&2; exit 3", &json!({ "text": "hello" }), LONG).await.unwrap_err();
    assert_eq!(&*failure.why, "/bin/sh: exit status: 3");
    assert_eq!(&*failure.in_full(), "/bin/sh: exit status: 3: {\"text\":\"hello\"}");
    let hung = shell("sleep 600", &long, Duration::from_millis(100)).await.unwrap_err();
    assert!(hung.why.contains("was killed"), "{hung:?}");
}

#[tokio::test]
async fn a_program_is_not_root_and_has_no_capability() {
    let said =
        shell("echo $(id -G) $(grep CapPrm /proc/self/status) >&2; false", &Value::Null, LONG).await.unwrap_err();
    let said = said.detail.unwrap();
    assert!(said.ends_with("CapPrm: 0000000000000000") && !said.split(' ').any(|group| group == "0"), "{said}");
    let without_user = receiver("[[program]]\ncommand = [\"/bin/true\"]\n");
    let Way::Program(without_user) = without_user.way else { unreachable!() };
    let ran = program::run(&without_user, &Value::Null, LONG).await;
    assert_eq!(ran.is_err_and(|it| it.why.contains("set user")), accounts::is_root());
}

/// Returns the block of the manual that contains these words.
fn block(words: &str) -> &'static str {
    PAGE.split("```").skip(1).step_by(2).find(|block| block.contains(words)).unwrap().split_once('\n').unwrap().1
}

/// Runs the next test in an empty network, with the capabilities of the shipped unit, and with those of the manual too.
#[test]
fn the_manuals_program_moves_an_address_only_if_the_unit_allows_it() {
    let unit = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/systemd/rocketmq-agent.service"));
    for (unit, wanted) in
        [(unit.to_owned(), "lacks CAP_NET_ADMIN CAP_NET_RAW"), (unit.to_owned() + block("[Service]"), "moved")]
    {
        let names = unit
            .lines()
            .filter_map(|line| line.trim().strip_prefix("CapabilityBoundingSet="))
            .flat_map(str::split_whitespace);
        let set: String = names.map(|name| name.to_lowercase().replace("cap_", ",+")).collect();
        let mut command = Command::new("unshare");
        let mut rights = vec![format!("--bounding-set=-all{set}"), "--no-new-privs".to_owned()];
        if !accounts::is_root() {
            command.args(["--map-current-user", "--keep-caps"]);
            rights.extend([format!("--inh-caps=-all{set}"), format!("--ambient-caps=-all{set}")]);
        }
        command.args(["--net", "setpriv"]).args(rights).arg(std::env::current_exe().unwrap());
        let output =
            command.args(["--ignored", "--nocapture", "notify::tests::programs::moves_an_address"]).output().unwrap();
        assert!(output.status.success() && String::from_utf8_lossy(&output.stdout).contains(wanted), "{output:?}");
    }
}

#[tokio::test]
#[ignore = "run by another test as its own process"]
async fn moves_an_address() {
    let links =
        || Command::new("/bin/sh").args(["-c", "PATH=$PATH:/usr/sbin:/sbin ip -o address"]).output().unwrap().stdout;
    assert!(links().is_empty(), "this network is not the test's own");
    let Way::Program(mut program) = receiver(&block("each_host = true").replace("eth0", "lo")).way else {
        unreachable!()
    };
    program.command.splice(..0, ["/bin/sh", "-c", block("#!/bin/sh")].map(str::to_owned));
    for master in ["vm2", "vm1", "vm1", "vm2"] {
        let body = json!({ "seen_from": "vm1", "current_masters": { "broker-a": master, "broker-ab": "vm1" } });
        if let Err(failure) = program::run(&program, &body, LONG).await {
            return println!("{}", failure.in_full());
        }
        assert_eq!(String::from_utf8(links()).unwrap().contains("192.0.2.10/24"), master == "vm1");
    }
    println!("moved");
}
