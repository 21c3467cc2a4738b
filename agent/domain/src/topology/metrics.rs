//! `[metrics]`: RocketMQ's own metrics. The section stands for keys of each component, and becomes those keys before the
//! file is judged. So a key that somebody sets by hand wins, and each is checked for the release.

use crate::{
    cluster_file::{At, ClusterFile, JvmFile, choices::Native},
    rocketmq::catalogue::{File, standing},
};
use std::collections::btree_map::Entry;

const KIND: &str = "metricsExporterType";
const HOST: &str = "metricsPromExporterHost";
const PORT: &str = "metricsPromExporterPort";
/// All would take 5557 (`ControllerConfig`, `ProxyConfig` of 5.5.0), and so does the exporter.
const CONTROLLER_PORT: u16 = 5558;
const PROXY_PORT: u16 = 5559;

/// Adds the keys that the section stands for.
pub(super) fn expand(file: &mut ClusterFile) {
    let Some(At { value: native, at }) = file.metrics else { return };
    let mut keys = match native {
        Native::Prom => vec![(KIND, "PROM".to_owned())],
        Native::Otlp => vec![(KIND, "OTLP_GRPC".to_owned())],
    };
    keys.extend(file.metrics_target.iter().map(|target| ("metricsGrpcExporterTarget", target.value.clone())));
    let add = |layer: &mut JvmFile, keys: &[(&str, String)]| {
        for (key, value) in keys {
            if let Entry::Vacant(free) = layer.config.entry((*key).to_owned()) {
                free.insert(At { value: value.clone(), at });
            }
        }
    };
    let version = file.version.as_ref().map(|version| version.value);
    let has_it = |kind| version.is_some_and(|it| standing(kind, KIND, it).key().is_some());
    let with_port = |port: u16| [keys.as_slice(), &[(PORT, port.to_string())]].concat();
    let by_hand = file.broker.jvm.config.contains_key(HOST);
    add(&mut file.broker.jvm, &keys);
    let is_elected = file.mode.as_ref().is_some_and(|mode| mode.value == "controller");
    let has_controllers = is_elected && file.in_namesrv.as_ref().is_none_or(|it| !it.value) && has_it(File::Controller);
    if has_controllers {
        add(&mut file.controller.jvm, &with_port(CONTROLLER_PORT));
    }
    if let Some(proxy) = file.proxy.as_mut().filter(|_| has_it(File::Proxy)) {
        add(&mut proxy.jvm, &with_port(PROXY_PORT));
    }
    for host in file.hosts.iter_mut().filter(|_| native == Native::Prom) {
        let Some(address) = host.address.as_ref().map(|address| [(HOST, address.value.to_string())]) else { continue };
        if !by_hand {
            add(&mut host.broker.jvm, &address);
        }
        if has_controllers {
            add(&mut host.controller.jvm, &address);
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use crate::{desired::metrics_targets, placement::place, topology::read};

    fn targets(metrics: &str, mode: &str) -> Vec<String> {
        let hosts: String = (1..4).map(|n| format!("[[host]]\nname = \"vm{n}\"\naddress = \"10.0.0.{n}\"\n")).collect();
        let text = format!(
            "[cluster]\nmode = \"{mode}\"\n[rocketmq]\nversion = \"5.5.0\"\n[proxy]\nhosts = [\"vm1\"]\n{metrics}{hosts}"
        );
        let topology = read(&text).unwrap();
        let all = metrics_targets(&topology, &place(&topology, None).unwrap()).into_iter();
        let own = all.filter(|group| group.labels["component"] != "agent" && group.labels["host"] == "vm1");
        own.flat_map(|group| group.targets).collect()
    }

    #[test]
    fn every_process_of_a_host_is_a_target_with_a_port_of_its_own() {
        let prom = "[metrics]\nnative = \"prom\"\n";
        assert_eq!(targets(prom, "2m-2s-sync"), ["10.0.0.1:10910", "10.0.0.1:11910", "10.0.0.1:5559"]);
        assert!(targets(prom, "controller").contains(&"10.0.0.1:5558".to_owned()));
        assert_eq!(targets("[metrics]\nnative = \"otlp\"\ntarget = \"http://a:4317\"\n", "2m-2s-sync"), [""; 0]);
        assert_eq!(targets("", "2m-2s-sync"), [""; 0]);
    }

    #[test]
    fn a_release_without_them_is_refused_at_the_section() {
        let text = "[cluster]\nmode = \"single\"\n[rocketmq]\nversion = \"4.9.4\"\n[metrics]\nnative = \"prom\"\n\
            [[host]]\nname = \"vm1\"\naddress = \"10.0.0.1\"\n";
        let problems = read(text).unwrap_err();
        assert!(problems.iter().all(|problem| problem.line == 6), "{problems:?}");
    }
}
