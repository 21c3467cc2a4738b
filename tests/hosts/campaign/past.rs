//! Gives the campaign's cluster a past and an administrator. tests/java/Tenants.java has their side of the clients.

use super::recorder::Recorder;
use crate::{
    aged::past::fill_to,
    clients::users,
    commit_logs::Log,
    lab::Lab,
    ledger::kind,
    model::{
        history::{History, TENANTS},
        schedule::{Action, Step},
    },
    real::{LONG, until},
    vm::DATA,
    workload::Workload,
};
use rocketmq_agent_domain::vocabulary::Role;
use std::{
    collections::HashSet,
    fs::{self, File},
    os::unix::fs::FileExt,
    path::Path,
    time::{Duration, SystemTime},
};

pub const READ_ALL: &str = "tenants read Again,read Idle,read Late";
/// The place of `storeTimestamp` in a message from an IPv4 address.
const STORED_AT: u64 = 56;
/// A message that has not arrived after so many milliseconds keeps no file from expiring.
const GIVEN_UP: u64 = 900_000;
/// A retry or an unacknowledged delivery still needs its message for so many milliseconds.
const RETRIED: u64 = 60_000;

#[derive(Default)]
pub struct Past {
    /// Each step `users` makes one, and disables the one before it.
    users: usize,
    /// When the senders began.
    began: u64,
}

impl Past {
    /// Leaves a quiet topic whose messages expire, and a backlog. The senders must not have begun.
    pub fn begin(lab: &Lab, groups: &[&str], clients: &mut Workload) -> Self {
        ["tenants open", "tenants grow", "tenants send Idle,send Late", READ_ALL, "tenants grow"]
            .iter()
            .for_each(|it| clients.tell(it));
        let before = Recorder::now() as u64;
        clients.tell("tenants send Again,send Late,grow");
        for (vm, group) in lab.vms.iter().flat_map(|vm| groups.iter().map(move |group| (vm, group))) {
            date_back(&Log::new(lab, vm.name, group), before);
        }
        if lab.has_timers() {
            clients.tell("long-timers");
        }
        Self { users: 0, began: Recorder::now() as u64 }
    }

    /// Brings each disk to 75 %.
    pub fn fill_disks(lab: &Lab) {
        for vm in &lab.vms {
            let _ = fs::remove_file(vm.path(&format!("{DATA}/ballast")));
            fill_to(vm, 75);
        }
    }

    /// Returns whether the step took effect.
    pub fn step(&mut self, lab: &Lab, clients: &mut Workload, step: &Step) -> bool {
        match step.action {
            Action::Recreate => clients.tell("meanwhile read Again,recreate,send Again"),
            Action::Regroup => clients.tell("meanwhile regroup"),
            Action::Widen => clients.tell("meanwhile widen,send Late"),
            Action::Reset => clients.tell("meanwhile reset"),
            Action::Wake => clients.tell("meanwhile send Idle"),
            Action::Rest => clients.tell(&format!("rest {}", step.lasts.max(1))),
            Action::Users => self.change_users(lab),
            Action::Expire => {
                clients.tell(READ_ALL);
                clients.tell("tenants grow");
                let before = self.horizon(clients);
                clients.tell("tenants send Late,grow");
                return expire(lab, &step.target, &[Role::Master, Role::Slave], before);
            }
            _ => return expire(lab, &step.target, &[Role::Slave], self.horizon(clients)),
        }
        true
    }

    /// Returns the time before which the running consumers need no message.
    fn horizon(&self, clients: &mut Workload) -> u64 {
        let (log, now) = (fs::read_to_string(&clients.path).unwrap(), Recorder::now() as u64);
        let history = History::parse(&log[..log.rfind('\n').unwrap()]).unwrap();
        let read: HashSet<&str> = history.deliveries.iter().filter(|it| it.0 + RETRIED < now).map(|it| it.1).collect();
        let sends = history.sends_between(now - GIVEN_UP, now).iter().filter(|it| it.group.is_some());
        let mut open =
            sends.filter(|it| !it.is("rollback") && !TENANTS.contains(&kind(it.body)) && !read.contains(it.body));
        open.next().map_or(now, |it| it.at - it.took).saturating_sub(5000).max(self.began)
    }

    /// Changes every member, as `mqadmin` does when it is given the cluster.
    fn change_users(&mut self, lab: &Lab) {
        self.users += 1;
        for host in [Role::Master, Role::Slave].into_iter().flat_map(|role| lab.in_role(users::GROUP, role)) {
            users::admit(lab, host, &format!("user-{}", self.users));
            if self.users > 1 {
                let former = users::user(&format!("user-{}", self.users - 1), true);
                lab.wait(lab.broker(host, users::GROUP).update_user(&former)).unwrap();
            }
        }
    }

    /// Ends an episode after which the cluster is whole.
    pub fn review(&self, lab: &Lab, clients: &mut Workload, recorder: &Recorder, steps: &[Step]) {
        if steps.iter().any(|it| it.action == Action::ExpireSlave) {
            clients.tell(READ_ALL);
            clients.tell("tenants send Late,grow");
        }
        for number in 1..=self.users {
            let (host, is_disabled) = (lab.master_of(users::GROUP), number < self.users);
            if users::refuses(lab, host, &format!("user-{number}")) == Some(!is_disabled) {
                recorder
                    .note(&format!("RIGHTS {host} {} user-{number}", if is_disabled { "admits" } else { "refuses" }));
            }
        }
    }
}

/// Returns whether a member in one of these roles has lost a file.
fn expire(lab: &Lab, group: &str, roles: &[Role], before: u64) -> bool {
    let logs = roles.iter().flat_map(|role| lab.in_role(group, *role)).map(|host| Log::new(lab, host, group));
    let starts: Vec<(u64, Log)> = logs.filter_map(|log| Some((date_back(&log, before)?, log))).collect();
    until(LONG, "retention deletes the old files", || starts.iter().all(|(start, log)| log.start() >= Some(*start)));
    !starts.is_empty()
}

/// Ages the files whose messages are all older than a time. Returns where the rest begins.
fn date_back(log: &Log, before: u64) -> Option<u64> {
    let is_older = |path: &Path| {
        let mut time = [0; 8];
        let _ = File::open(path).and_then(|file| file.read_exact_at(&mut time, STORED_AT));
        (1..before).contains(&u64::from_be_bytes(time))
    };
    let (files, old) = (log.files(), SystemTime::now() - Duration::from_secs(30 * 24 * 3600));
    let count = files.iter().skip(1).take_while(|(_, next)| is_older(next)).count();
    for (_, path) in &files[..count] {
        // Retention may have taken it meanwhile.
        let _ = File::options().write(true).open(path).and_then(|file| file.sync_all().and(file.set_modified(old)));
    }
    (count > 0).then(|| files[count].0)
}
