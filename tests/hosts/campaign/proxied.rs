//! The gRPC clients (tests/java/GrpcWorkload.java) of a cluster that has proxies.

use crate::{
    lab::Lab,
    model::history::History,
    real::{LONG, made, poll},
};
use std::{
    fs,
    io::Write,
    path::PathBuf,
    process::{Child, Command, Stdio},
};

pub struct ProxiedClients(Child);

impl ProxiedClients {
    pub fn log(lab: &Lab) -> PathBuf {
        lab.dir.join("grpc.workload")
    }

    /// Returns when the consumer has got a message; `None` if the cluster has no proxies.
    pub fn start(lab: &Lab) -> Option<Self> {
        fs::read_to_string(lab.cluster_file()).unwrap().find("[proxy]")?;
        let (folder, log) = (made("grpc-client"), Self::log(lab));
        let endpoints: Vec<String> = lab.vms.iter().map(|vm| format!("{}:8081", vm.address)).collect();
        let mut java = Command::new("java");
        java.args(["-Xmx128m", "-XX:TieredStopAtLevel=1", "-cp", &format!("{0}/lib/*:{0}", folder.display())]);
        java.args([&format!("-Duser.home={}", lab.dir.display()), "GrpcWorkload", &endpoints.join(";"), "g"]).arg(&log);
        java.stdin(Stdio::piped()).stdout(Stdio::null());
        let mut clients = Self(java.spawn().unwrap());
        poll(LONG, "the gRPC consumer gets a message", || {
            // A proxy's first answer can take longer than the client waits at its start.
            if clients.0.try_wait().unwrap().is_some() {
                clients.0 = java.spawn().unwrap();
            }
            fs::read_to_string(&log).unwrap_or_default().find("POPPED").ok_or("it has none".to_owned())
        });
        Some(clients)
    }

    pub fn pause(&mut self) {
        writeln!(self.0.stdin.as_ref().unwrap(), "pause").unwrap();
    }

    /// Stops the push consumer for some seconds.
    pub fn rest(&mut self, seconds: u64) {
        writeln!(self.0.stdin.as_ref().unwrap(), "{seconds}").unwrap();
    }

    /// Returns the number of acknowledged messages that the consumer has not got.
    pub fn undelivered(lab: &Lab) -> usize {
        let log = fs::read_to_string(Self::log(lab)).unwrap();
        let Ok(history) = History::parse(&log) else { return usize::MAX / 2 };
        history.sends.iter().filter(|it| it.group.is_some() && !history.popped.contains(it.body)).count()
    }
}

impl Drop for ProxiedClients {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
