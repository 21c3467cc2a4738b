//! The single task that reads a source, judges its document and keeps it in this host's ledger. If the source fails,
//! the host keeps the document that it holds.

use super::{
    super::{AddressBook, Ended, Handle, View, handle::Command, pause, random},
    Place, SourceView,
    etcd::Etcd,
    git::Git,
    url::Url,
};
use crate::{
    cluster::sync::{
        ledger::{GENERATIONS, Ledger, LedgerError},
        trust::{Keys, TrustError},
    },
    config::settings,
    host::clock,
    tasks,
};
use rocketmq_agent_domain::{
    language::Text,
    register::{
        ChangeOutcome, Effect, Entry, Judgement, NotProposed, Standing, compare_entries,
        document::{Document, Mark},
    },
    topology::Topology,
    vocabulary::{HostName, Timestamp, chain},
};
use std::{path::Path, sync::Arc, time::Duration};
use tokio::{
    sync::{mpsc, watch},
    task::spawn_blocking,
    time::sleep,
};
use tracing::{info, warn};

const QUEUE: usize = 16;

/// A source that is being polled.
#[derive(Debug)]
pub struct Opened {
    view: watch::Receiver<Arc<View>>,
    commands: mpsc::Sender<Command>,
    ledger: Arc<Ledger>,
}

/// What the last successful read found.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Seen {
    Unknown,
    Nothing,
    /// A valid document. It is held, unless the ledger could not be written.
    Document(Document),
    /// A document that must not be accepted, and why.
    Refused(Text),
}

struct Driver<P> {
    place: P,
    poll: Duration,
    ledger: Arc<Ledger>,
    held: Option<Entry>,
    seen: Seen,
    /// When the source began to fail, and why.
    trouble: Option<(Timestamp, Text)>,
    failures: u32,
    /// Why the ledger cannot be written.
    broken: Option<Text>,
    view: watch::Sender<Arc<View>>,
}

impl Opened {
    /// Starts to poll the source. If this host holds no document yet, it tries to read one before this returns.
    ///
    /// # Errors
    /// The ledger cannot be opened.
    pub async fn open(settings: &settings::DocumentSource, state_dir: &Path) -> Result<Self, LedgerError> {
        let poll = settings.poll;
        match settings.place.clone() {
            settings::Place::Etcd { members, key } => {
                Self::at(Etcd::new(members, key, settings.clone()), poll, state_dir).await
            }
            settings::Place::Url(url) => Self::at(Url::new(url, settings.clone()), poll, state_dir).await,
            settings::Place::Git { repository, branch, path } => {
                Self::at(Git::new((repository, branch, path), settings, state_dir), poll, state_dir).await
            }
        }
    }

    async fn at<P: Place>(place: P, poll: Duration, state_dir: &Path) -> Result<Self, LedgerError> {
        let (ledger, recovered) = Ledger::open(state_dir, GENERATIONS)?;
        let ledger = Arc::new(ledger);
        let nothing = View {
            held: None,
            standing: Standing::Follows,
            conflicts: Vec::new(),
            broken: None,
            remarks: Vec::new(),
            source: None,
            learned: None,
        };
        let (view, seen) = watch::channel(Arc::new(nothing));
        let mut driver = Driver {
            place,
            poll,
            ledger: Arc::clone(&ledger),
            held: recovered.held,
            seen: Seen::Unknown,
            trouble: None,
            failures: 0,
            broken: None,
            view,
        };
        match driver.held {
            Some(_) => driver.publish(),
            None => driver.look().await,
        }
        let (commands, queue) = mpsc::channel(QUEUE);
        tasks::serve("source", driver.run(queue));
        Ok(Self { view: seen, commands, ledger })
    }

    /// Returns the current state.
    pub fn view(&self) -> Arc<View> {
        Arc::clone(&self.view.borrow())
    }

    /// Returns the handle for config sync, once this host knows its name. The hosts do not exchange the document. They
    /// use `keys` only to read each other's commit logs and reports.
    ///
    /// # Errors
    /// The secret or the certificates cannot be used.
    pub fn handle(self, me: HostName, topology: &Topology, keys: Option<Keys>) -> Result<Handle, TrustError> {
        let book = match keys {
            Some(keys) => AddressBook::new(me, topology, keys)?,
            None => AddressBook::without_keys(me, topology),
        };
        Ok(Handle::new(self.view, Arc::new(book), self.commands, self.ledger))
    }
}

impl<P: Place> Driver<P> {
    async fn run(mut self, mut queue: mpsc::Receiver<Command>) {
        loop {
            self.look().await;
            // Spread the polls of hosts that started together.
            let spread = random() % (self.poll.as_millis() as u64 / 5 + 1);
            let (failures, poll) = (self.failures, self.poll - Duration::from_millis(spread));
            let place = &mut self.place;
            let next = async {
                match failures {
                    0 => place.wait(poll).await,
                    failures => sleep(pause(failures - 1)).await,
                }
            };
            // Both branches are cancel-safe.
            let command = tokio::select! {
                command = queue.recv() => match command {
                    Some(command) => Some(command),
                    None => return,
                },
                () = next => None,
            };
            if let Some(Command::Propose { document, answer }) = command {
                // The caller may have stopped waiting.
                let _ = answer.send(self.propose(document).await);
            }
        }
    }

    async fn look(&mut self) {
        match self.place.read().await {
            Err(error) => {
                let why = error.in_words();
                if self.trouble.is_none() {
                    warn!("{}: {why}", self.place.name());
                }
                let since = self.trouble.take().map_or_else(clock::now, |(since, _)| since);
                self.trouble = Some((since, why));
                self.failures = self.failures.saturating_add(1);
            }
            Ok(found) => {
                if self.trouble.take().is_some() {
                    info!("{} answers again", self.place.name());
                }
                self.failures = 0;
                match found {
                    Some(document) => self.take_found(document).await,
                    None => self.seen = Seen::Nothing,
                }
            }
        }
        self.publish();
    }

    async fn take_found(&mut self, document: Document) {
        let verdict = match &self.held {
            Some(held) if *held.document() == document => {
                self.broken = None;
                self.seen = Seen::Document(document);
                return;
            }
            held => compare_entries(held.as_ref(), &Entry::seatless(document.clone())),
        };
        match verdict {
            Judgement::Take => self.take(document, None).await,
            Judgement::TakeAndSetAside => {
                let aside = self.held.clone().map(Effect::SetAside);
                self.take(document, aside).await;
            }
            Judgement::Same | Judgement::Older | Judgement::Conflict(_) => {
                let held = self.held.as_ref().map(Entry::mark);
                let refused = refusal(self.place.name(), verdict, document.mark(), held);
                let seen = Seen::Refused(refused.clone());
                if self.seen != seen {
                    warn!("{refused}");
                }
                self.seen = seen;
            }
        }
    }

    async fn take(&mut self, document: Document, before: Option<Effect>) {
        let entry = Entry::seatless(document.clone());
        let (ledger, store) = (Arc::clone(&self.ledger), Effect::Store(entry.clone()));
        let written = spawn_blocking(move || {
            for effect in before.iter().chain([&store]) {
                ledger.write(effect)?;
            }
            Ok::<_, LedgerError>(())
        });
        self.broken = match written.await {
            Ok(written) => written.err().map(|error| chain(&error)),
            Err(error) => Some(Text::of(&error)),
        };
        if self.broken.is_none() {
            info!("accepted {} from {}", entry.mark(), self.place.name());
            self.held = Some(entry);
        }
        self.seen = Seen::Document(document);
    }

    async fn propose(&mut self, document: Document) -> Ended {
        if let Some(instead) = self.place.instead() {
            return Ended::Refused(instead);
        }
        self.look().await;
        if let Some((_, why)) = &self.trouble {
            return Ended::Refused(why.clone());
        }
        match &self.seen {
            Seen::Refused(why) => return Ended::Refused(why.clone()),
            Seen::Document(current) if !document.follows(Some(current)) => return stale(current),
            // The source is empty. It may only start with the document that this host holds, or with its successor.
            Seen::Nothing if !self.begins(&document) => return Ended::NotBegun(NotProposed::NothingHeld),
            _ => {}
        }
        let put = self.place.put(&document).await;
        if let Ok(true) = put {
            self.take(document.clone(), None).await;
            self.publish();
            return committed(&document);
        }
        self.look().await;
        match (&self.seen, put) {
            (Seen::Document(current), _) if *current == document => committed(&document),
            (_, Err(error)) if !error.is_before_it_happened() => Ended::Unknown(error.in_words()),
            (_, Err(error)) => Ended::Refused(error.in_words()),
            (Seen::Document(current), Ok(_)) => stale(current),
            (_, Ok(_)) => Ended::Refused(text!(
                "somebody else changed {} at the same time",
                "{} 刚刚被别人改动了",
                self.place.name()
            )),
        }
    }

    fn begins(&self, document: &Document) -> bool {
        match &self.held {
            Some(held) => document == held.document() || document.follows(Some(held.document())),
            None => document.follows(None),
        }
    }

    fn publish(&mut self) {
        let name = self.place.name().to_owned();
        let mut remarks: Vec<Text> = self
            .broken
            .iter()
            .map(|why| {
                text!(
                    "this host cannot store the document from {name}: {why}",
                    "这台主机无法保存 {name} 中的文档：{why}"
                )
            })
            .collect();
        if let Some((since, why)) = &self.trouble {
            let runs = match &self.held {
                Some(held) => text!("this host stays at generation {}", "仍用第 {} 代", held.mark().generation),
                None => text!("this host never got one from it", "从来没有从它取得过"),
            };
            remarks.push(text!(
                "{name} has provided no document since {}, and {runs}: {why}",
                "{name} 从 {} 起给不出文档，{runs}：{why}",
                clock::in_words(*since)
            ));
        }
        let instead = self.place.instead();
        match &self.seen {
            Seen::Refused(why) => remarks.push(why.clone()),
            Seen::Nothing => {
                let how =
                    text!("create one with `rocketmq-agent apply -m WHY`", "`rocketmq-agent apply -m WHY` 放一份进去");
                let how = instead.clone().unwrap_or(how);
                remarks.push(text!("{name} has no document: {how}", "{name} 中没有文档：{how}"));
            }
            Seen::Unknown | Seen::Document(_) => {}
        }
        let next = View {
            held: self.held.clone(),
            standing: Standing::Follows,
            conflicts: Vec::new(),
            broken: self.broken.clone(),
            remarks,
            source: Some(SourceView { name, is_empty: self.seen == Seen::Nothing, instead }),
            learned: None,
        };
        self.view.send_if_modified(|view| {
            let differs = **view != next;
            if differs {
                *view = Arc::new(next);
            }
            differs
        });
    }
}

fn refusal(name: &str, verdict: Judgement, found: Mark, held: Option<Mark>) -> Text {
    let held = held.map_or(Text::default(), |held| text!(", and this host holds {held}", "，而这台主机持有 {held}"));
    let why = match verdict {
        Judgement::Older => text!("that is older", "它退回去了"),
        _ => text!("that is not its successor", "它不是接在那之后的"),
    };
    text!(
        "{name} has {found}{held}: {why}, so this host does not accept it (docs/operate/config-sync.md)",
        "{name} 中是 {found}{held}：{why}，所以这台主机不接受它（docs/operate/config-sync.md）"
    )
}

fn committed(document: &Document) -> Ended {
    Ended::Decided(ChangeOutcome::Committed { hash: document.hash(), set_aside: Vec::new() })
}

fn stale(current: &Document) -> Ended {
    Ended::NotBegun(NotProposed::Stale(Entry::seatless(current.clone())))
}
