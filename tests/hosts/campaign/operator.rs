//! The simulated operator, who types what `explain` names, and nothing else.

use super::{
    recorder::{Recorder, instances},
    terminal::{Terminal, look},
};
use crate::{
    lab::Lab,
    model::advice::{self, Advice},
    vm::Vm,
};
use std::time::{Duration, Instant};

/// The operator reads `explain` this often.
const LOOK: Duration = Duration::from_secs(10);
/// The operator interrupts a command after so many seconds.
const WAIT: u64 = 90;
/// How often the operator types one command in an episode.
const TRIES: usize = 3;

#[derive(Default)]
pub struct Operator {
    terminal: Option<Terminal>,
    looked: Option<Instant>,
    /// What the last look showed. The operator acts only on what two looks in a row show.
    advice: Vec<Advice>,
    commands: Vec<String>,
}

impl Operator {
    pub fn is_typing(&self) -> bool {
        self.terminal.is_some()
    }

    /// Notes a command that has ended. If it asked for the consent that a person gives at its question, it is typed again.
    pub fn watch(&mut self, lab: &Lab, recorder: &Recorder) {
        let Some((status, screen)) = self.terminal.as_mut().and_then(Terminal::result) else { return };
        let Terminal { host, command, .. } = self.terminal.take().unwrap();
        let status = status.map_or("killed".to_owned(), |code| code.to_string());
        println!("    {host}: {command} -> {status}: {}", screen.lines().last().unwrap_or_default());
        if matches!(&*status, "1" | "2") && screen.contains("--accept-loss") && !command.contains("--accept-loss") {
            self.terminal = Terminal::type_on(lab.host(host), &format!("{command} --accept-loss"), WAIT);
        } else {
            recorder.note(&format!("TYPED {host} {status} {command}"));
            self.looked = Some(Instant::now());
        }
    }

    /// Reads `explain` when it is time, and types the first command that `wants` accepts.
    pub fn attend(&mut self, lab: &Lab, recorder: &Recorder, wants: impl Fn(&Advice) -> bool) {
        if self.is_typing() || self.looked.is_some_and(|at| at.elapsed() < LOOK) {
            return;
        }
        self.looked = Some(Instant::now());
        let answers = |vm: &&Vm| recorder.report(vm.name).is_object();
        let Some(own) = lab.vms.iter().find(answers) else { return };
        let now = advice::read(&serde_json::from_str(&look(own, "explain --json")).unwrap_or_default());
        let before = std::mem::replace(&mut self.advice, now);
        let tries = |it: &Advice| self.commands.iter().filter(|command| **command == it.command).count();
        let fresh = self.advice.iter().filter(|it| before.contains(it) && wants(it) && tries(it) < TRIES);
        let Some(advice) = fresh.min_by_key(|it| (tries(it), it.is_last_resort)) else { return };
        let vm = place(lab, recorder, advice).unwrap_or(own);
        let asks = look(vm, &format!("{} --help", advice.command)).contains("--yes");
        self.terminal = Terminal::type_on(vm, &(advice.command.clone() + if asks { " --yes" } else { "" }), WAIT);
        self.commands.push(advice.command.clone());
    }
}

/// Returns the host that the advice names.
fn place<'l>(lab: &'l Lab, recorder: &Recorder, advice: &Advice) -> Option<&'l Vm> {
    let has_slave = |vm: &Vm| {
        let is_named = |name: &str| advice.command.split(' ').any(|word| word == name);
        instances(&recorder.report(vm.name), vm.name)
            .any(|it| it["role"] == "slave" && it["instance"].as_str().is_some_and(is_named))
    };
    match advice.is_for_the_slaves_host {
        true => lab.vms.iter().find(|vm| has_slave(vm)),
        false => lab.vms.iter().find(|vm| Some(vm.name) == advice.host.as_deref()),
    }
}
