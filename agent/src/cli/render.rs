//! `render`: prints every file that a host would get, and the commands that would run its JVMs.

use super::{check::in_place, exit_code, language::complain};
use crate::{
    config::settings::Settings,
    host::untrusted::paths,
    host::{java, machine},
};
use rocketmq_agent_domain::{
    desired::{Desired, HostFacts, Java, desired, launch::Launch},
    rocketmq::javas,
    topology::Host,
    vocabulary::HostName,
};
use std::{
    collections::{BTreeMap, btree_map::Entry},
    io::{self, Write},
    path::{Path, PathBuf},
    process::ExitCode,
};

#[derive(Debug, clap::Args)]
pub(super) struct Render {
    #[arg(help = help!("The cluster file [default: the one in the settings]", "集群文件 [默认：设置中的那个]"))]
    file: Option<PathBuf>,
    #[arg(long, help = help!("Only the files of this host [default: all hosts]", "只要这台主机的文件 [默认：所有主机]"))]
    host: Option<HostName>,
    #[arg(long, value_name = "FOLDER", help = help!("Write the files into this folder instead of printing them", "把文件写到这个目录，而不是打印"))]
    output: Option<PathBuf>,
    #[arg(long, help = help!("Place all instances as in a new cluster, not where they run now", "像新集群一样安排所有实例，而不是在它们现在的位置"))]
    from_scratch: bool,
}

impl Render {
    pub(super) fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let file = self.file.as_deref().unwrap_or(&settings.cluster_file);
        let cluster = in_place(file, &settings, self.from_scratch)?;
        if let Some(name) = &self.host
            && cluster.topology.host(name).is_none()
        {
            return Err(machine::HostError::unknown(&cluster.topology, name).into());
        }
        let wanted =
            cluster.topology.hosts.iter().filter(|host| self.host.as_ref().is_none_or(|name| *name == host.name));
        // The printed files do not show such a character for what it is.
        for problem in cluster.topology.warnings.iter().filter(|it| it.rule == "odd-character") {
            complain(text!("warning: {}:{problem}", "警告：{}:{problem}", file.display()));
        }
        let (parts, mut known) = (cluster.placement.parts(), BTreeMap::new());
        for host in wanted {
            // The search for Java reads many folders.
            let facts = match known.entry((&host.java_home, host.memory)) {
                Entry::Occupied(found) => found.into_mut(),
                Entry::Vacant(free) => free.insert(facts(host)?),
            };
            let desired = desired(&cluster.topology, &parts.around(&host.name), &host.name, facts)?;
            match &self.output {
                Some(folder) => write(&desired, &folder.join(host.name.as_str()))?,
                None => print(&desired)?,
            }
        }
        Ok(exit_code::code(exit_code::OK))
    }
}

/// Returns what is known here about a host. If the file gives no memory, this machine's counts. If no Java is found,
/// Java 17 is assumed.
pub(super) fn facts(host: &Host) -> anyhow::Result<HostFacts> {
    let found = java::find(host.java_home.as_deref(), javas::accepts);
    let java = match (found, &host.java_home) {
        (Ok(java), _) => Java { program: java.program, release: java.version },
        (Err(_), Some(home)) => Java { program: home.join("bin/java"), release: 17 },
        (Err(_), None) => Java { program: PathBuf::from("/usr/bin/java"), release: 17 },
    };
    Ok(HostFacts { memory: host.memory.map_or_else(machine::memory, Ok)?, java })
}

fn print(desired: &Desired) -> io::Result<()> {
    let mut out = io::stdout().lock();
    if desired.instances.is_empty() {
        writeln!(out, "{}", text!("# {}: runs no RocketMQ instance\n", "# {}：不运行 RocketMQ 实例\n", desired.host))?;
    }
    for file in &desired.files {
        writeln!(out, "# {}: {}\n{}", desired.host, file.path.display(), file.text)?;
    }
    for instance in &desired.instances {
        writeln!(out, "# {}: {}\n{}\n", desired.host, instance.launch.instance, command(&instance.launch))?;
    }
    Ok(())
}

/// Returns the command for a shell. It has the whole environment of the JVM, and every word is quoted.
fn command(launch: &Launch) -> String {
    let environment = launch.environment.iter().map(|(name, value)| format!("{name}={value}"));
    let program = launch.program.display().to_string();
    let words = environment.chain([program]).chain(launch.arguments.iter().cloned());
    let lines: Vec<String> = words.map(quoted).collect();
    format!("env -i \\\n  {}", lines.join(" \\\n  "))
}

fn quoted(word: String) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "-_=+:,./%@".contains(c);
    if word.chars().all(plain) { word } else { format!("'{}'", word.replace('\'', "'\\''")) }
}

fn write(desired: &Desired, folder: &Path) -> io::Result<()> {
    for file in &desired.files {
        let path = folder.join(file.path.strip_prefix("/").unwrap_or(&file.path));
        std::fs::create_dir_all(path.parent().unwrap_or(folder))?;
        paths::write(path, &file.text)?;
    }
    for instance in &desired.instances {
        paths::write(folder.join(format!("{}.command", instance.launch.instance)), command(&instance.launch) + "\n")?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shell_reads_every_word_as_it_is() {
        for (word, shown) in [("-Xmx1g", "-Xmx1g"), ("lib/*", "'lib/*'"), ("a b", "'a b'"), ("it's", "'it'\\''s'")] {
            assert_eq!(quoted(word.to_owned()), shown);
        }
    }
}
