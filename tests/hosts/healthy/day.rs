//! The clients and the pager of an ordinary day, and the check that the administrator's work has disturbed neither.

use crate::{
    aged::past::{GROUP, send},
    lab::Lab,
    real::{LONG, Sender, until},
    truth::{application::Application, notices},
    workload::Workload,
};
use std::collections::BTreeSet;

/// A topic that its first message has created, so only one master has it.
pub const SOLE: &str = "Sole";

pub struct Day {
    load: Workload,
    sole: Sender,
    /// The consumer of [`SOLE`], from 5.0 on.
    popper: Option<Application>,
    /// The failed sends to [`SOLE`] while its master was switched.
    excused: usize,
    /// The notifications from before this day.
    told: usize,
}

impl Day {
    /// Starts plain, delayed, ordered and transactional senders, and push, orderly and POP consumers.
    pub fn begin(lab: &Lab, prefix: &str) -> Self {
        notices::listen(lab);
        send(lab, GROUP, SOLE, "first", 1);
        let mut load = Workload::start(lab, prefix);
        ["rate 30", "transactions", "beat", "orderly"].iter().for_each(|command| load.tell(command));
        let master = lab.broker(lab.master_of(GROUP), GROUP);
        // Until its first check of transactions, a master of 4.x drops their queue with any topic that is deleted.
        until(LONG, "the master has checked its transactions", || {
            lab.wait(master.topics()).unwrap().contains_key("RMQ_SYS_TRANS_HALF_TOPIC")
        });
        let follows = format!("{} {SOLE} Poppers follow", master.address());
        let popper = lab.version.starts_with("5.").then(|| Application::of_class(lab, "Pop", &follows));
        let sole = Sender::start_with_defaults(lab, SOLE, prefix, 10);
        sole.until_acknowledged(10);
        Self { load, sole, popper, excused: 0, told: notices::problems(lab).len() }
    }

    fn failed_to_sole(&self) -> usize {
        let (acknowledged, all) = self.sole.acknowledged();
        all - acknowledged.len()
    }

    /// Checks that no send has failed, and that nobody was notified.
    pub fn is_undisturbed(&mut self, lab: &Lab) {
        let (failed, sent) = (self.failed_to_sole() - self.excused, self.sole.acknowledged().1);
        assert_eq!(failed, 0, "of {sent} sends to a topic with one master");
        assert!(self.load.ledger().failed.is_empty(), "failed sends: {:?}", self.load.ledger().failed);
        let told = &notices::problems(lab)[self.told..];
        assert!(told.is_empty(), "notified: {told:#?}");
    }

    /// Runs a change of masters. Only ordered sends and topics with one master may fail, until they have the new route.
    pub fn switching<T>(&mut self, lab: &Lab, work: impl FnOnce() -> T) -> T {
        self.is_undisturbed(lab);
        let result = work();
        lab.until_ready();
        self.sole.until_acknowledged(10);
        let load = &mut self.load;
        until(LONG, "ordered sends succeed again", || {
            load.ledger().failed.remove("ordered");
            load.until_acknowledged_by(GROUP, 30);
            !load.ledger().failed.contains_key("ordered")
        });
        self.excused = self.failed_to_sole();
        result
    }

    /// Stops the push consumer for the time of `work`.
    pub fn without_consumer(&mut self, work: impl FnOnce()) {
        self.load.tell("stop");
        work();
        self.load.tell("start");
    }

    /// Also checks that every acknowledged message has arrived, and the ordered ones in their order.
    pub fn end(mut self, lab: &Lab) {
        self.is_undisturbed(lab);
        self.load.all_is_delivered(lab);
        self.load.until_all_is_sorted();
        let sent = self.sole.stop();
        println!("  {} sends to a topic with one master, {} failed while it was switched", sent.len(), self.excused);
        let Some(popper) = self.popper else { return lab.receive_all(SOLE, "SoleReader", &sent) };
        until(LONG, "the POP consumer has every message", || {
            let got = BTreeSet::from_iter(popper.lines("body "));
            sent.iter().all(|it| got.contains(it))
        });
    }
}
