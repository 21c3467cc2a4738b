//! Programs that use a cluster but are not part of RocketMQ's release.

use super::made;
use sha2::{Digest, Sha256};
use std::{
    fs,
    path::Path,
    process::{Command, Output},
};

/// Runs the official gRPC client, rocketmq-client-java.
pub fn grpc_client(arguments: &[&str], endpoints: &str) -> Output {
    grpc_command(arguments, endpoints).output().unwrap()
}

pub fn grpc_command(arguments: &[&str], endpoints: &str) -> Command {
    let (folder, mut command) = (made("grpc-client"), Command::new("java"));
    command
        .args(["-Xmx128m", "-XX:TieredStopAtLevel=1", "-cp"])
        .arg(format!("{0}/lib/*:{0}", folder.display()))
        .arg("GrpcClient")
        .args(arguments)
        .args(["--endpoints", endpoints]);
    command
}

/// Creates a stand-in for the exporter. It starts like a Spring Boot jar, serves HTTP on `server.port`, and records the
/// NameServers it was given.
pub fn make_jar(dir: &Path, jar: &Path) {
    const SOURCE: &str = r#"
        import com.sun.net.httpserver.HttpServer;
        import java.io.FileInputStream;
        import java.net.InetSocketAddress;
        import java.nio.file.Files;
        import java.nio.file.Paths;
        import java.util.Properties;
        public final class PlainJar {
            public static void main(String[] arguments) throws Exception {
                Properties properties = new Properties();
                String file = arguments[0].replace("--spring.config.additional-location=file:", "");
                properties.load(new FileInputStream(file));
                String namesrvs = properties.getProperty("rocketmq.config.namesrvAddr");
                Files.write(Paths.get("tmp/served.txt"), namesrvs.getBytes("UTF-8"));
                int port = Integer.parseInt(properties.getProperty("server.port"));
                HttpServer server = HttpServer.create(new InetSocketAddress(port), 0);
                server.createContext("/", exchange -> { exchange.sendResponseHeaders(404, -1); exchange.close(); });
                server.start();
            }
        }"#;
    let run = |program: &str, arguments: &[&str]| {
        let status = Command::new(program).current_dir(dir).args(arguments).status().unwrap();
        assert!(status.success(), "{program} {arguments:?}");
    };
    fs::write(dir.join("PlainJar.java"), SOURCE).unwrap();
    run("javac", &["-nowarn", "--release", "11", "-d", "classes", "PlainJar.java"]);
    run("jar", &["cfe", jar.to_str().unwrap(), "PlainJar", "-C", "classes", "."]);
}

pub fn sha256(file: &Path) -> String {
    Sha256::digest(fs::read(file).unwrap()).iter().map(|byte| format!("{byte:02x}")).collect()
}

impl super::RunningCluster {
    /// Runs the official POP consumer until it has 20 messages.
    pub fn pop(&self, master: &str, topic: &str, how: &[&str]) {
        let mut java = Command::new("java");
        java.args(["-Xmx128m", "-XX:TieredStopAtLevel=1", &format!("-Duser.home={}", self.dir.display()), "-cp"]);
        java.arg(made(&format!("client-{}/lib", self.version)).join("*"))
            .arg(super::root().join("tests/java/Pop.java"));
        let said = java.args([&self.namesrv_list(), master, topic, "Popper", "20"]).args(how).output().unwrap();
        assert!(said.status.success(), "{said:?}");
    }
}
