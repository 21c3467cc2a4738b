//! When the certificates that this host shows run out: its own for config sync, and those of its instances. In: settings, the
//! launches. Out: an end for each file. A file that cannot be read has none; `doctor` says what is wrong with it.

use crate::{cluster::sync::trust, config::settings::Settings, host::untrusted::paths, rocketmq::tls};
use rocketmq_agent_domain::{
    desired::Instance,
    rocketmq::{
        properties,
        tls::{config_file, shown},
    },
    vocabulary::{Line, Role, Timestamp},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    path::PathBuf,
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};

/// Whoever renews a certificate need not tell the agent.
const AGAIN: Duration = Duration::from_secs(60);

type Ends = BTreeMap<Line, Timestamp>;

#[derive(Debug, Default)]
pub(super) struct Certificates {
    read: Option<Instant>,
    of_files: Ends,
    /// The earliest end of what the instances serve, by their file. RocketMQ reloads a certificate only with a new key.
    served: Arc<Mutex<Ends>>,
}

impl Certificates {
    /// The end of each, at most a minute old.
    pub fn look(&mut self, settings: &Settings, instances: &[Instance]) -> Ends {
        if self.read.is_none_or(|read| read.elapsed() >= AGAIN) {
            let own = settings.certificates().map(|own| own.certificate);
            let servers = instances.iter().filter(|it| !it.launch.role.is_jar());
            let servers = Vec::from_iter(servers.filter_map(|it| Some((it, shown_by(&it.launch.arguments)?))));
            let files = own.into_iter().chain(servers.iter().map(|(_, file)| file.clone())).collect();
            (self.read, self.of_files) = (Some(Instant::now()), ends(&files));
            // The main port of a proxy has a certificate of its own.
            let asked = servers.into_iter().filter(|(it, _)| it.launch.role != Role::Proxy);
            tokio::spawn(ask(asked.map(|(it, file)| (it.address, file)).collect(), Arc::clone(&self.served)));
        }
        let served = self.served.lock().unwrap_or_else(PoisonError::into_inner);
        self.of_files.iter().map(|(file, end)| (file.clone(), *served.get(file).unwrap_or(end).min(end))).collect()
    }
}

async fn ask(servers: Vec<(SocketAddr, PathBuf)>, served: Arc<Mutex<Ends>>) {
    let mut found = Ends::new();
    for (address, file) in servers {
        if let Some(end) = tls::served(address).await.and_then(|it| Some(trust::validity_of(&it).ok()?.until())) {
            found.entry(file.display().to_string().into()).and_modify(|it| *it = end.min(*it)).or_insert(end);
        }
    }
    *served.lock().unwrap_or_else(PoisonError::into_inner) = found;
}

fn ends(files: &BTreeSet<PathBuf>) -> BTreeMap<Line, Timestamp> {
    let end = |file: &PathBuf| Some((file.display().to_string().into(), trust::validity(file).ok()?.until()));
    files.iter().filter_map(end).collect()
}

/// The certificate of a process with these options; none where it makes itself one at each start.
fn shown_by(options: &[String]) -> Option<PathBuf> {
    let more = paths::read(config_file(options)).unwrap_or_default();
    let shown = shown(options, &properties::parse(&more));
    shown.certificate.filter(|_| !shown.makes_its_own).map(PathBuf::from)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use base64::{Engine, engine::general_purpose::STANDARD};
    use std::fs;
    use std::time::SystemTime;

    #[test]
    fn the_end_of_a_certificate_is_the_one_in_its_file() {
        let dir = tempfile::tempdir().unwrap();
        let [file, broken] = ["cert.pem", "broken.pem"].map(|name| dir.path().join(name));
        // A certificate has whole seconds.
        let until = SystemTime::from(Timestamp(2_000_000_000_000));
        let mut certificate = rcgen::CertificateParams::new(vec!["broker".to_owned()]).unwrap();
        certificate.not_after = until.into();
        let made = certificate.self_signed(&rcgen::KeyPair::generate().unwrap()).unwrap();
        let pem = format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", STANDARD.encode(made.der()));
        fs::write(&file, pem).unwrap();
        fs::write(&broken, "nothing").unwrap();
        let found = ends(&[file.clone(), broken, dir.path().join("missing.pem")].into());
        assert_eq!(found, [(file.display().to_string().into(), Timestamp::from(until))].into());
    }

    #[test]
    fn a_process_that_makes_its_own_certificate_shows_no_file() {
        let options = |makes_its_own: bool| {
            let own = format!("-Dtls.test.mode.enable={makes_its_own}");
            ["-Dtls.config.file=/missing", "-Dtls.server.certPath=/etc/broker.pem", &own].map(str::to_owned)
        };
        assert_eq!(shown_by(&options(false)), Some("/etc/broker.pem".into()));
        assert_eq!(shown_by(&options(true)), None);
    }
}
