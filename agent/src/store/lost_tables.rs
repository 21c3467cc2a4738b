//! Detects when a broker loses many topics, consumer groups or their offsets at once, by comparing its files with their
//! newest copies. While they are missing, a note lies beside the copies, and a person can restore them from the copies.

use super::copies::copies;
use crate::{
    host::{
        files::{self, FileError},
        presence, untrusted,
    },
    rocketmq::{
        masters::Metadata,
        remoting,
        tables::{self, LONGEST},
    },
};
use rocketmq_agent_domain::{
    admission::offsets::Offsets,
    desired::launch::Launch,
    health::topics,
    vocabulary::{Cause, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeSet,
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    time::Duration,
};

/// The files to compare.
const TOPICS: &str = "topics.json";
const GROUPS: &str = "subscriptionGroup.json";
const OFFSETS: &str = "consumerOffset.json";
const FILES: [&str; 3] = [TOPICS, GROUPS, OFFSETS];

/// What people have made on a broker.
#[derive(Debug, Default)]
pub struct Tables {
    pub metadata: Metadata,
    pub offsets: Offsets,
}

impl Tables {
    pub fn is_empty(&self) -> bool {
        self.metadata.is_empty() && self.offsets.is_empty()
    }

    /// Keeps what has such a name in a file.
    fn retain(&mut self, is_wanted: impl Fn(&str, &str) -> bool) {
        self.metadata.topics.retain(|name, _| is_wanted(TOPICS, name));
        self.metadata.groups.retain(|name, _| is_wanted(GROUPS, name));
        self.offsets.retain(|name, _| is_wanted(OFFSETS, name));
    }
}

/// The missing names, and since when they are missing.
#[derive(Debug, Serialize, Deserialize)]
struct Lost {
    names: BTreeSet<String>,
    since: Timestamp,
    /// The process that lacks them had them before, so somebody has deleted them.
    #[serde(default)]
    is_deletion: bool,
}

/// For so long a deletion is reported. Then the copies go on.
const NOTICE: Duration = Duration::from_secs(3600);

impl Lost {
    fn read(note: &Path) -> Option<Self> {
        serde_json::from_slice(&files::read(note).ok()??).ok()
    }

    fn write(&self, note: &Path) -> Result<(), FileError> {
        let text = serde_json::to_vec(self).map_err(|error| files::failed(files::Doing::Write, note)(error.into()))?;
        files::write_file(note, &text, 0o640, None)
    }
}

/// Records that what is missing was deleted.
pub(super) fn note_deletion(launch: &Launch) -> Result<(), FileError> {
    FILES.map(|name| note(launch, name)).iter().try_for_each(|note| match Lost::read(note) {
        Some(lost) if !lost.is_deletion => Lost { is_deletion: true, ..lost }.write(note),
        _ => Ok(()),
    })
}

/// Returns whether a running broker has the bulk of each table's newest copy, apart from what is known to be deleted.
pub(super) fn is_whole(launch: &Launch, mut running: Tables) -> Result<bool, FileError> {
    let names = |it: &Tables| -> [BTreeSet<String>; 3] {
        let readers = it.offsets.keys().map(|it| counted(OFFSETS, it).to_owned()).collect();
        [it.metadata.topics.keys().cloned().collect(), it.metadata.groups.keys().cloned().collect(), readers]
    };
    running.retain(|file, name| is_of_users(launch, file, name));
    let mut before = at(launch, Timestamp(u64::MAX))?;
    let deleted = FILES.map(|file| (file, Lost::read(&note(launch, file)).filter(|it| it.is_deletion)));
    before.retain(|file, name| {
        let mut notes = deleted.iter().filter(|it| it.0 == file).flat_map(|it| &it.1);
        !notes.any(|it| it.names.contains(counted(file, name)))
    });
    let before = names(&before);
    Ok(before.iter().zip(names(&running)).all(|(before, now)| topics::lost(before, &now).is_none()))
}

/// Whether a file lacks so much of its newest copy that it must not replace good copies. `since` is when the file was
/// written. Creates or removes the note accordingly.
pub(super) fn has_lost(
    launch: &Launch,
    (name, table): (&str, &str),
    copy: &Path,
    (file, since): (&File, Timestamp),
    now: Timestamp,
) -> Result<bool, FileError> {
    if !FILES.contains(&name) {
        return Ok(false);
    }
    let note = note(launch, name);
    let read = |file: &File| -> io::Result<BTreeSet<String>> {
        let names = tables::names(file, table)?;
        Ok(names.iter().filter(|it| is_of_users(launch, name, it)).map(|it| counted(name, it).to_owned()).collect())
    };
    let before = untrusted::file(copy).and_then(|copy| read(&copy)).map_err(files::failed(files::Doing::Read, copy))?;
    // `copies` reports damaged files.
    let lost = read(file).ok().and_then(|now| topics::lost(&before, &now));
    let Some(names) = lost else { return forget(&note).map(|()| false) };
    match Lost::read(&note) {
        Some(known) if !known.is_deletion => Ok(true),
        Some(known) if names.is_subset(&known.names) && now >= known.since + NOTICE => forget(&note).map(|()| false),
        Some(known) if names.is_subset(&known.names) => Ok(true),
        _ => Lost { names, since, is_deletion: false }.write(&note).map(|()| true),
    }
}

/// Returns the part of a name that counts. People delete a whole consumer group, with its offsets in many topics, so those
/// count once: as `@GROUP`.
fn counted<'n>(file: &str, name: &'n str) -> &'n str {
    if file == OFFSETS { name.find('@').map_or(name, |at| &name[at..]) } else { name }
}

fn is_of_users(launch: &Launch, file: &str, name: &str) -> bool {
    let Some(store) = &launch.store else { return false };
    let is_topic = |topic: &str| topics::is_of_users(topic, &store.cluster, [store.broker.as_str()].into_iter());
    match (file, name.split_once('@')) {
        (TOPICS, _) => is_topic(name),
        (OFFSETS, Some((topic, group))) => is_topic(topic) && topics::is_group_of_users(group),
        _ => topics::is_group_of_users(name),
    }
}

fn note(launch: &Launch, name: &str) -> PathBuf {
    super::copies::folder(launch).join(format!("{name}.lost"))
}

fn forget(note: &Path) -> Result<(), FileError> {
    match fs::remove_file(note) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(files::failed(files::Doing::Remove, note)(error)),
        _ => Ok(()),
    }
}

/// Returns the cause to report if a broker has lost topics or groups.
pub fn cause(launch: &Launch, in_words: impl Fn(Timestamp) -> String) -> Option<Cause> {
    let all = notes(launch);
    let (since, is_deletion) = (earliest(&all)?, all.iter().all(|it| it.is_deletion));
    topics::lost_at_once(&all.into_iter().flat_map(|lost| lost.names).collect(), &in_words(since), is_deletion)
}

/// Returns since when a broker lacks many topics, consumer groups or offsets; `None` if it lacks none.
pub fn since(launch: &Launch) -> Option<Timestamp> {
    earliest(&notes(launch))
}

/// Returns whether a broker lacks entries that nobody is known to have deleted.
pub fn has_loss(launch: &Launch) -> bool {
    notes(launch).iter().any(|it| !it.is_deletion)
}

fn earliest(notes: &[Lost]) -> Option<Timestamp> {
    notes.iter().map(|lost| lost.since).min()
}

fn notes(launch: &Launch) -> Vec<Lost> {
    FILES.into_iter().filter_map(|name| Lost::read(&note(launch, name))).collect()
}

/// Returns what is missing, as the newest copies have it.
///
/// # Errors
/// A copy cannot be read.
pub fn gone(launch: &Launch) -> Result<Tables, FileError> {
    let names: BTreeSet<String> = notes(launch).into_iter().flat_map(|lost| lost.names).collect();
    if names.is_empty() {
        return Ok(Tables::default());
    }
    let mut found = tables(launch, |_| true)?;
    found.retain(|file, name| names.contains(counted(file, name)));
    Ok(found)
}

/// Returns what people had made on a broker at that time. Empty if no copy is so old.
///
/// # Errors
/// A copy cannot be read.
pub fn at(launch: &Launch, time: Timestamp) -> Result<Tables, FileError> {
    let mut found = tables(launch, |copied| copied <= time)?;
    found.retain(|file, name| is_of_users(launch, file, name));
    Ok(found)
}

/// Reads the newest copies from such a time.
fn tables(launch: &Launch, is_of_time: impl Fn(Timestamp) -> bool) -> Result<Tables, FileError> {
    let mut found = Tables::default();
    for name in FILES {
        let Some((_, copy)) = copies(launch, name)?.into_iter().rfind(|(copied, _)| is_of_time(*copied)) else {
            continue;
        };
        let failed = files::failed(files::Doing::Read, &copy);
        let text = untrusted::read(&copy, LONGEST).map_err(&failed)?;
        let read = match name {
            TOPICS => remoting::topics_of(&text).map(|topics| found.metadata.topics = topics),
            GROUPS => remoting::groups_of(&text).map(|groups| found.metadata.groups = groups),
            _ => remoting::offsets_of(&text).map(|offsets| found.offsets = offsets),
        };
        read.map_err(|error| failed(error.into()))?;
    }
    Ok(found)
}

/// Accepts the loss as intended. Deletes the old copies, so that the next ones contain only what is left.
///
/// # Errors
/// A copy cannot be removed.
pub fn accept(launch: &Launch) -> Result<(), FileError> {
    for name in FILES {
        if presence::known(&note(launch, name))? {
            for (_, copy) in copies(launch, name)? {
                fs::remove_file(&copy).map_err(files::failed(files::Doing::Remove, &copy))?;
            }
            forget(&note(launch, name))?;
        }
    }
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::store::copies::{keep, keep_edited, launch_for_tests};
    use rocketmq_agent_domain::vocabulary::Line;

    /// Writes a broker's file, and returns what is told after the next look.
    fn told_of(launch: &Launch, file: &str, text: &str, second: u64) -> Option<Line> {
        let config = launch.directory.join("store/config");
        fs::create_dir_all(&config).unwrap();
        fs::write(config.join(file), text).unwrap();
        let at = Timestamp(second * 1000);
        File::options().write(true).open(config.join(file)).unwrap().set_modified(at.into()).unwrap();
        keep(launch, None, at, false).unwrap();
        cause(launch, |at| (at.0 / 1000).to_string()).map(|cause| cause.what)
    }

    #[test]
    fn offsets_that_went_at_once_are_told_and_found_in_the_copy() {
        let home = tempfile::tempdir().unwrap();
        let launch = launch_for_tests(home.path());
        let look = |groups: &[&str], second: u64| {
            let table =
                groups.iter().map(|group| format!("\"T@{group}\":{{0:{second}}}")).collect::<Vec<_>>().join(",");
            told_of(&launch, OFFSETS, &format!("{{\"offsetTable\":{{{table}}}}}"), second)
        };
        assert_eq!(look(&["a", "b", "c", "TOOLS_CONSUMER"], 1000), None);
        let told = "it lost 3 topics, consumer groups and offsets at once (1001): @a, @b, @c";
        assert_eq!(look(&["TOOLS_CONSUMER"], 1001).as_deref(), Some(told));
        assert_eq!(gone(&launch).unwrap().offsets["T@b"], [(0, 1000)].into());
        assert!(!is_whole(&launch, Tables::default()).unwrap());
        note_deletion(&launch).unwrap();
        assert!(look(&[], 1002).unwrap().contains("were deleted"));
        assert!(is_whole(&launch, Tables::default()).unwrap(), "so the next deletion after a restart is one too");
        assert_eq!(look(&[], 5000), None);
        assert_eq!(copies(&launch, OFFSETS).unwrap().len(), 2, "the copies go on, and the earlier one stays");
    }

    #[test]
    fn what_went_at_once_is_told_until_it_is_there_again_or_a_person_gives_it_up() {
        let home = tempfile::tempdir().unwrap();
        let launch = launch_for_tests(home.path());
        let look = |topics: &[&str], second: u64| {
            let topic = |name: &&str| {
                format!("\"{name}\":{{\"topicName\":\"{name}\",\"readQueueNums\":4,\"writeQueueNums\":4,\"perm\":6}}")
            };
            let table = topics.iter().map(topic).collect::<Vec<_>>().join(",");
            told_of(&launch, TOPICS, &format!("{{\"topicConfigTable\":{{{table}}}}}"), second)
        };
        let all = ["A", "B", "D", "E"];
        assert_eq!(look(&[&all[..], &["TBW102", "C", "broker-a", "BenchmarkTest", "%RETRY%g"]].concat(), 1000), None);
        let told = "it lost 3 topics, consumer groups and offsets at once (1001): B, D, E";
        assert_eq!(look(&["A"], 1001).as_deref(), Some(told));
        assert_eq!(look(&["A"], 9000).as_deref(), Some(told), "no copy of it pushes the good one out");
        assert_eq!(gone(&launch).unwrap().metadata.topics.into_keys().collect::<Vec<_>>(), ["B", "D", "E"]);
        assert_eq!(look(&all, 9001), None);
        assert!(look(&["A"], 9002).is_some());
        accept(&launch).unwrap();
        assert_eq!(look(&["A"], 9003), None);
    }

    #[test]
    fn offsets_that_the_agent_has_removed_are_no_loss() {
        let home = tempfile::tempdir().unwrap();
        let (launch, none) = (launch_for_tests(home.path()), r#"{"offsetTable":{}}"#);
        told_of(&launch, OFFSETS, r#"{"offsetTable":{"T@a":{0:1},"T@b":{0:1},"T@c":{0:1}}}"#, 1000);
        fs::write(home.path().join("store/config").join(OFFSETS), none).unwrap();
        keep_edited(&launch, None).unwrap();
        assert_eq!(told_of(&launch, OFFSETS, none, crate::host::clock::now().0 / 1000 + 5), None);
    }
}
