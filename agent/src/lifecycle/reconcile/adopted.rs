//! Brokers that a person ran before the agent came. The agent keeps what the person had set and cluster.toml does not
//! name, from the old files or their kept copies. It also finds what in a store prevents a take-over.

use crate::{
    host::{accounts::Account, files, unprivileged, untrusted},
    rocketmq::acl::accounts,
    supervise::was_started,
};
use rocketmq_agent_domain::{
    desired::{Desired, Directory, Instance, Owner, RenderedFile, launch::StoreIdentity, send_fence},
    language::Text,
    observed::adoption::{self, Lengths},
    rocketmq::{
        acl::{self, ACCOUNTS, Generation, PLAIN_ACL},
        file_lengths,
        properties::{self, FIRST_LINE},
    },
};
use std::{
    borrow::Cow,
    path::{Path, PathBuf},
};

/// Returns what this host should have, with the keys that were in force before and that the cluster file does not name, and
/// with the operator's further files of accounts.
pub fn with_adopted(mut desired: Cow<'_, Desired>) -> Cow<'_, Desired> {
    for file in more_accounts(&desired) {
        let desired = desired.to_mut();
        let folder = file.path.parent().map(|it| Directory::new(it.to_owned(), Owner::Agent));
        let folder = folder.filter(|it| !desired.directories.contains(it));
        desired.directories.extend(folder);
        desired.files.push(file);
    }
    let taken: Vec<(PathBuf, String)> = desired.instances.iter().filter_map(|it| taken_over(&desired, it)).collect();
    if taken.is_empty() {
        return desired;
    }
    let mut desired = desired.into_owned();
    for (conf, text) in taken {
        if let Some(file) = desired.files.iter_mut().find(|file| file.path == conf) {
            file.text = text;
        }
    }
    Cow::Owned(desired)
}

/// Returns the copies in each broker's `conf/acl`. A copy whose original is gone admits nobody.
fn more_accounts(desired: &Desired) -> Vec<RenderedFile> {
    let Some(acl) = desired.acl.as_ref().filter(|acl| acl.generation == Generation::One || acl.migrates()) else {
        return Vec::new();
    };
    let mut all = Vec::new();
    for home in desired.instances.iter().filter(|it| it.broker.is_some()).map(|it| &it.launch.directory) {
        // The failure is reported where plain_acl.yml is observed.
        let Ok(copies) = accounts::copies(acl, home) else { continue };
        let folder = home.join("conf").join(accounts::MORE);
        let is_copy =
            |path: &PathBuf| files::read(path).ok().flatten().is_some_and(|it| it.starts_with(FIRST_LINE.as_bytes()));
        let there = files::entries(&folder).unwrap_or_default().into_iter().map(|name| folder.join(name));
        let gone = there.filter(|path| !copies.contains_key(path) && is_copy(path));
        all.extend(gone.map(|path| RenderedFile::new(path, format!("{FIRST_LINE}{}", accounts::NOBODY))));
        let wanted = copies.keys().filter(|path| path.starts_with(&folder));
        all.extend(wanted.map(|path| RenderedFile::new(path.clone(), acl.accounts())));
    }
    all
}

/// Says why a hand-written plain_acl.yml must stay: its broker enforces it, and the rendered one has none of it.
pub(super) fn lost_accounts(file: &RenderedFile) -> Option<Text> {
    let conf = Some(file).filter(|it| it.path.ends_with(PLAIN_ACL) && !it.text.ends_with(ACCOUNTS))?;
    let by_hand = files::read(&conf.path.with_file_name("broker.conf")).ok()??;
    let is_enforced =
        !by_hand.starts_with(FIRST_LINE.as_bytes()) && acl::is_on(&properties::parse_saved(&by_hand), "aclEnable");
    is_enforced.then(|| {
        text!(
            "its accounts and white lists would be lost: set accounts_from = \"conf\" in [acl]",
            "其中的账号和白名单会丢失：请在 [acl] 中设置 accounts_from = \"conf\""
        )
    })
}

/// Returns the text of a broker's file, if it takes keys over. An unreadable file is reported where files are observed.
fn taken_over(desired: &Desired, instance: &Instance) -> Option<(PathBuf, String)> {
    instance.broker.as_ref()?;
    let conf = send_fence::conf(instance);
    let mut by_hand = match files::read_copy(&conf).ok()? {
        Some(kept) => kept,
        // Once the agent has started the broker, any file there comes from the agent or from the broker itself.
        None if was_started(&instance.launch) => return None,
        None => files::read(&conf).ok()?.filter(|text| !text.starts_with(FIRST_LINE.as_bytes()))?,
    };
    let said = properties::parse_saved(&by_hand);
    if file_lengths::ALL.iter().any(|key| said.contains_key(key.former_name)) {
        let in_use = properties::parse_saved(&files::read(&conf).ok()?.unwrap_or_default());
        by_hand.extend(file_lengths::carried(&said, &in_use).bytes());
    }
    let rendered = &desired.files.iter().find(|file| file.path == conf)?.text;
    let text = adoption::merged(&by_hand, rendered, instance.version);
    (text != *rendered).then_some((conf, text))
}

/// Returns the lengths of the files in a store.
pub(super) fn lengths(store: &StoreIdentity, account: Option<Account>) -> Lengths {
    let (log, queues) = (store.commit_log.clone(), store.root.join("consumequeue"));
    unprivileged::run(account, || [length(&log, 0), length(&queues, 2)]).unwrap_or_default()
}

/// Returns the length of the first file that is named by an offset, `below` folders down.
fn length(folder: &Path, below: u8) -> Option<u64> {
    let names = files::entries(folder).ok()?;
    if below > 0 {
        return names.iter().find_map(|name| length(&folder.join(name), below - 1));
    }
    let file = names.iter().find(|name| is_offset(name))?;
    Some(untrusted::file(&folder.join(file)).ok()?.metadata().ok()?.len()).filter(|length| *length > 0)
}

fn is_offset(name: &str) -> bool {
    name.len() == 20 && name.bytes().all(|byte| byte.is_ascii_digit())
}

/// Says where a hand-written file keeps the broker's messages, if the agent would start the broker without them.
pub(super) fn elsewhere(by_hand: &[u8], store: &StoreIdentity, account: Option<Account>) -> Option<Text> {
    let said = properties::parse_saved(by_hand);
    // Both keys may name several folders (`MessageStoreConfig.MULTI_PATH_SPLITTER`, 4.9.2-5.5.0).
    let named = ["storePathCommitLog", "readOnlyCommitLogStorePaths"].into_iter().filter_map(|key| said.get(key));
    let mut logs: Vec<PathBuf> =
        named.flat_map(|paths| paths.split(',')).map(|path| PathBuf::from(path.trim())).collect();
    if logs.is_empty() {
        logs.push(Path::new(said.get("storePathRootDir")?.trim()).join("commitlog"));
    }
    let own = &store.commit_log;
    let has_files = |folder: &Path| files::entries(folder).is_ok_and(|names| names.iter().any(|name| is_offset(name)));
    // Each of several folders holds a part of the messages, whatever the others hold.
    let is_missing = |log: &PathBuf| log != own && has_files(log) && (logs.len() > 1 || !has_files(own));
    let log = unprivileged::run(account, || logs.iter().find(|log| is_missing(log)).cloned()).ok().flatten()?;
    Some(text!(
        "its messages are in {}, but it would start without them in {}: move them there first",
        "它的消息在 {}，而它会在 {} 中不带它们启动：请先把它们移过去",
        log.display(),
        own.display()
    ))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use rocketmq_agent_domain::desired::launch::StoreFormat;
    use std::fs::{self, File};

    #[test]
    fn a_store_is_measured_and_one_that_lies_elsewhere_is_found() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("ours");
        let store = StoreIdentity {
            commit_log: root.join("commitlog"),
            root: root.clone(),
            format: StoreFormat::Plain,
            cluster: "C".to_owned(),
            broker: "broker-a".parse().unwrap(),
        };
        let make = |folder: PathBuf, length: u64| {
            fs::create_dir_all(&folder).unwrap();
            File::create(folder.join("0".repeat(20))).unwrap().set_len(length).unwrap();
        };
        let theirs = dir.path().join("theirs");
        let by_hand = format!("storePathRootDir = {}\n", theirs.display());
        assert_eq!((lengths(&store, None), elsewhere(by_hand.as_bytes(), &store, None)), ([None; 2], None));
        make(theirs.join("commitlog"), 4096);
        assert!(elsewhere(by_hand.as_bytes(), &store, None).is_some_and(|why| why.contains("theirs/commitlog")));
        make(root.join("commitlog"), 4096);
        make(root.join("consumequeue/T/0"), 600);
        assert_eq!(lengths(&store, None), [Some(4096), Some(600)]);
        assert_eq!(elsewhere(by_hand.as_bytes(), &store, None), None);
        let several = format!("storePathCommitLog = {},{}/commitlog\n", store.commit_log.display(), theirs.display());
        assert!(elsewhere(several.as_bytes(), &store, None).is_some_and(|why| why.contains("theirs/commitlog")));
    }
}
