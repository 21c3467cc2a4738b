//! A receiver of notifications on vm1.

use crate::{
    lab::Lab,
    one_file::{FILE, apply_with},
    pki::{Authority, DAY, HOUR},
    real::{LONG, poll},
};
use serde_json::Value;

pub fn listen(lab: &Lab) {
    let vm = lab.host("vm1");
    vm.ok(&["install", "-d", "-o", "nobody", "/var/lib/told"]);
    let program = "[[program]]\ncommand = [\"/bin/sh\", \"-c\", \"cat >> /var/lib/told/all\"]\nuser = \"nobody\"\n";
    vm.write_secret("etc/rocketmq-agent/notify.toml", program);
}

/// Returns the new problems of all notifications so far.
pub fn problems(lab: &Lab) -> Vec<Value> {
    let told = std::fs::read_to_string(lab.host("vm1").path("var/lib/told/all")).unwrap_or_default();
    let notices = serde_json::Deserializer::from_str(&told).into_iter::<Value>().map_while(Result::ok);
    notices.flat_map(|it| it["new"].as_array().cloned().unwrap_or_default()).collect()
}

/// Waits for a new problem with this id, in which a name occurs.
pub fn until_told(lab: &Lab, id: &str, name: &str) {
    poll(LONG, &format!("the receiver is told of {id}"), || {
        let all = problems(lab);
        let found = all.iter().find(|it| it["id"] == id && it.to_string().contains(name));
        found.map(drop).ok_or(format!("{} other problems", all.len()))
    });
}

pub fn a_certificate_near_its_end_is_notified(lab: &mut Lab) {
    listen(lab);
    let (certificate, key) = Authority::new().sign("namesrv", (-300 * DAY, 30 * HOUR));
    for vm in &lab.vms {
        vm.write("etc/namesrv.pem", &certificate);
        vm.write("etc/namesrv.key", &key);
    }
    let options = r#"-Dtls.test.mode.enable=false", "-Dtls.server.certPath=/etc/namesrv.pem", "-Dtls.server.keyPath=/etc/namesrv.key"#;
    let (vm, file) = (lab.host("vm1"), lab.host("vm1").read(FILE));
    assert!(apply_with(vm, &file.replacen("-Dtls.server.mode=disabled", options, 1), &[]).status.success());
    until_told(lab, "certificate-expires", "/etc/namesrv.pem");
    assert!(apply_with(vm, &file, &[]).status.success());
}
