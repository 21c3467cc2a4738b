#![allow(clippy::unwrap_used)]

use super::*;
use std::fs;
use tempfile::TempDir;

const FILE: &str = "[cluster]\nname = \"c1\"\nmode = \"2m-2s-sync\"\n[rocketmq]\nversion = \"5.5.0\"\n\
    [[host]]\nname = \"vm1\"\naddress = \"10.0.0.1\"\n[[host]]\nname = \"vm2\"\naddress = \"10.0.0.2\"\n";

fn host() -> (TempDir, Settings) {
    let folder = tempfile::tempdir().unwrap();
    let at = |name: &str| folder.path().join(name);
    let settings = Settings { cluster_file: at("cluster.toml"), state_dir: at("state"), ..Settings::default() };
    (folder, settings)
}

#[test]
fn the_packaged_sample_is_nobodys_cluster_file_and_an_edited_one_is() {
    let (_folder, settings) = host();
    assert_eq!(written(&settings).unwrap(), None);
    fs::write(&settings.cluster_file, SAMPLE).unwrap();
    assert_eq!(written(&settings).unwrap(), None);
    let edited = SAMPLE.replace("10.0.0.1", "10.1.0.1");
    fs::write(&settings.cluster_file, &edited).unwrap();
    assert_eq!(written(&settings).unwrap(), Some(edited));
}

#[test]
fn a_host_with_messages_of_another_cluster_is_refused() {
    let (folder, settings) = host();
    let file = FILE.replace("mode", &format!("base_dir = \"{}\"\nmode", folder.path().display()));
    let cluster = Cluster::from_text(&settings.cluster_file, file, None).unwrap();
    let vm1 = "vm1".parse().unwrap();
    let note = folder.path().join("broker-a/store-owner.json");
    fs::create_dir(note.parent().unwrap()).unwrap();
    for (owner, is_fine) in [("c1", true), ("c2", false)] {
        fs::write(&note, format!(r#"{{"cluster":"{owner}","broker":"broker-a","commit_log":"/c"}}"#)).unwrap();
        assert_eq!(judge(&settings, &cluster, &vm1).is_ok(), is_fine, "{owner}");
    }
}

#[test]
fn a_machine_is_the_host_whose_address_it_has_or_that_a_person_names() {
    let (folder, settings) = host();
    let config = folder.path().join("agent.toml");
    let own = machine::addresses().unwrap().into_iter().find(|address| address.is_loopback()).unwrap();
    let mut topology = rocketmq_agent_domain::topology::read(FILE).unwrap();
    topology.hosts[0].address = own;
    let [here, elsewhere] = [&topology.hosts[0], &topology.hosts[1]];
    let identify = |settings: &Settings, host, said| identify(settings, &config, &topology, host, said);
    assert!(!identify(&settings, here, false).unwrap(), "it finds that out itself");
    let error = identify(&settings, elsewhere, false).unwrap_err().to_string();
    assert!(error.starts_with("vm2 has the address 10.0.0.2, and this host has "), "{error}");
    assert!(identify(&settings, elsewhere, true).unwrap());

    fs::write(&config, "[embedded]\non_exit = \"leave\"\n").unwrap();
    name_host(&config, &elsewhere.name).unwrap();
    let settings = Settings::read(&config).unwrap();
    assert!(!identify(&settings, elsewhere, true).unwrap());
    let error = identify(&settings, here, false).unwrap_err().to_string();
    assert!(error.ends_with("says that this host is vm2, and not vm1"), "{error}");
}
