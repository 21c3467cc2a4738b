//! Adds and removes hosts and groups in the text of a cluster file. Comments, order and blanks of everything else stay.

use crate::vocabulary::{Address, BrokerName, HostName, Zone, typed};
use toml_edit::{ArrayOfTables, DocumentMut, Item, Table, TableLike, value};

/// Adds a `[[host]]` behind the others. `None` if the file cannot be read.
pub fn with_host(text: &str, host: &HostName, address: &Address, zone: Option<&Zone>) -> Option<String> {
    let mut file: DocumentMut = text.parse().ok()?;
    let mut table = Table::new();
    table.insert("name", value(host.as_str()));
    table.insert("address", value(address.to_string()));
    if let Some(zone) = zone {
        table.insert("zone", value(zone.as_str()));
    }
    let hosts = list(&mut file, "host")?;
    // Without a place of its own it would be written behind the last table of the file.
    if let Some(last) = hosts.iter().last() {
        table.set_position(end(last));
        table.decor_mut().set_prefix("\n");
    }
    hosts.push(table);
    Some(file.to_string())
}

/// Removes a host, also from `sync.hosts` and the other lists of hosts. `None` if the file does not have it, or pins a group to it.
pub fn without_host(text: &str, host: &HostName) -> Option<String> {
    let mut file: DocumentMut = text.parse().ok()?;
    remove(list(&mut file, "host")?, host.as_str())?;
    let is_host = |item: &toml_edit::Value| is(item.as_str(), host.as_str());
    for (name, item) in file.iter_mut() {
        if name != "group"
            && let Some(hosts) = item.get_mut("hosts").and_then(Item::as_array_mut)
        {
            hosts.retain(|item| !is_host(item));
        }
    }
    let groups = file.get("group").and_then(Item::as_array_of_tables);
    let mut pinned = groups.into_iter().flatten().filter_map(|group| group.get("hosts")?.as_array());
    let is_pinned = pinned.any(|hosts| hosts.iter().any(is_host));
    (!is_pinned).then(|| file.to_string())
}

/// Sets `cluster.groups`. `None` if the file cannot be read.
pub fn with_groups(text: &str, count: usize) -> Option<String> {
    let mut file: DocumentMut = text.parse().ok()?;
    set_groups(&mut file, count)?;
    Some(file.to_string())
}

/// Removes a group, so that `count` are left. `None` if the file cannot be read.
pub fn without_group(text: &str, group: &BrokerName, count: usize) -> Option<String> {
    let mut file: DocumentMut = text.parse().ok()?;
    if let Some(groups) = list(&mut file, "group") {
        remove(groups, group.as_str());
        for table in groups.iter_mut() {
            let Some(from) = table.get_mut(TOPICS_FROM).and_then(Item::as_array_mut) else { continue };
            from.retain(|name| !is(name.as_str(), group.as_str()));
            if from.is_empty() {
                table.remove(TOPICS_FROM);
            }
        }
        if groups.is_empty() {
            file.remove("group");
        }
    }
    set_groups(&mut file, count)?;
    Some(file.to_string())
}

const TOPICS_FROM: &str = "topics_from";

/// Names the groups whose topics a new group begins with. `None` if the file cannot be read.
pub fn with_topics_from(text: &str, group: &BrokerName, from: &[BrokerName]) -> Option<String> {
    let from: toml_edit::Array = from.iter().map(BrokerName::as_str).collect();
    with_keys_of_group(text, group, [(TOPICS_FROM, from)].into_iter())
}

/// Sets keys in the `[[group]]` of a group, which is added if there is none. `None` if the file cannot be read.
pub(super) fn with_keys_of_group<'k>(
    text: &str,
    group: &BrokerName,
    keys: impl Iterator<Item = (&'k str, impl Into<toml_edit::Value>)>,
) -> Option<String> {
    let mut file: DocumentMut = text.parse().ok()?;
    if !file.contains_key("group") {
        file.insert("group", Item::ArrayOfTables(ArrayOfTables::new()));
    }
    let groups = list(&mut file, "group")?;
    let is_group = |table: &Table| is(table.get("name").and_then(Item::as_str), group.as_str());
    if !groups.iter().any(is_group) {
        let mut table = Table::new();
        table.insert("name", value(group.as_str()));
        table.decor_mut().set_prefix("\n");
        groups.push(table);
    }
    let table = groups.iter_mut().find(|table| is_group(table))?;
    keys.for_each(|(key, text)| drop(table.insert(key, value(text))));
    Some(file.to_string())
}

/// Sets keys in `[namesrv]`, which is added if there is none. `None` if the file cannot be read.
pub(super) fn with_keys_of_namesrvs<'k>(text: &str, keys: impl Iterator<Item = (&'k str, String)>) -> Option<String> {
    let mut file: DocumentMut = text.parse().ok()?;
    let section = file.entry("namesrv").or_insert_with(toml_edit::table).as_table_like_mut()?;
    keys.for_each(|(key, text)| drop(section.insert(key, value(text))));
    Some(file.to_string())
}

/// Removes keys from `[namesrv]` and every `[[group]]`. `None` if the file cannot be read, or has none of them there.
pub(super) fn without_own_keys(text: &str, keys: &[&str]) -> Option<String> {
    let mut file: DocumentMut = text.parse().ok()?;
    let mut removed = 0;
    let mut remove = |table: &mut dyn TableLike| removed += keys.iter().filter_map(|key| table.remove(key)).count();
    file.get_mut("namesrv").and_then(Item::as_table_like_mut).into_iter().for_each(&mut remove);
    list(&mut file, "group").into_iter().flat_map(ArrayOfTables::iter_mut).for_each(|table| remove(table));
    (removed > 0).then(|| file.to_string())
}

/// Removes a key of `[acl]`, or gives it another name. `None` if the file does not have it.
pub fn with_acl_key_as(text: &str, key: &str, name: Option<&str>) -> Option<String> {
    let mut file: DocumentMut = text.parse().ok()?;
    let acl = file.get_mut("acl")?.as_table_like_mut()?;
    let path = acl.remove(key)?;
    if let Some(name) = name {
        acl.insert(name, path);
    }
    Some(file.to_string())
}

fn set_groups(file: &mut DocumentMut, count: usize) -> Option<()> {
    let cluster = file.get_mut("cluster")?.as_table_like_mut()?;
    let count = value(i64::try_from(count).ok()?);
    match cluster.get_mut("groups").and_then(Item::as_value_mut) {
        // A comment behind it stays.
        Some(before) => {
            let decor = before.decor().clone();
            *before = count.into_value().ok()?;
            *before.decor_mut() = decor;
        }
        None => drop(cluster.insert("groups", count)),
    }
    Some(())
}

/// Returns whether a string of the file is this name, however it was typed.
pub(super) fn is(written: Option<&str>, name: &str) -> bool {
    written.is_some_and(|written| typed(written) == name)
}

fn list<'f>(file: &'f mut DocumentMut, name: &str) -> Option<&'f mut ArrayOfTables> {
    file.get_mut(name)?.as_array_of_tables_mut()
}

/// Where the last table within a table stands in the file.
fn end(table: &Table) -> Option<isize> {
    let within = table.iter().filter_map(|(_, item)| end(item.as_table()?));
    within.chain(table.position()).max()
}

fn remove(tables: &mut ArrayOfTables, name: &str) -> Option<()> {
    let at = tables.iter().position(|table| is(table.get("name").and_then(Item::as_str), name))?;
    tables.remove(at);
    Some(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const FILE: &str = "# ours\n[cluster]\nmode = \"2m-2s-sync\" # sync\n\n[[host]]\nname = \"vm1\"\naddress = \"10.0.0.1\"\n\n\
        # the second\n[[host]]\nname = \"vm2\"\naddress = \"10.0.0.2\"\n[host.broker]\nheap = \"4G\"\n\n[rollout]\nrestart = \"auto\"\n";

    #[test]
    fn a_host_that_is_added_and_removed_leaves_the_file_as_it_was() {
        let (vm2, vm3) = ("vm2".parse().unwrap(), "vm3".parse().unwrap());
        let address = "10.0.0.3".parse().unwrap();
        let added = with_host(FILE, &vm3, &address, Some(&"z1".parse().unwrap())).unwrap();
        let block = "\n[[host]]\nname = \"vm3\"\naddress = \"10.0.0.3\"\nzone = \"z1\"\n";
        assert_eq!(added, FILE.replace("\n[rollout]", &format!("{block}\n[rollout]")));
        assert_eq!(without_host(&added, &vm3).unwrap(), FILE);
        assert_eq!(without_host(FILE, &vm3), None);
        let listed = format!("{FILE}[sync]\nhosts = [\"vm1\", \"vm2\"]\n");
        assert!(without_host(&listed, &vm2).unwrap().ends_with("hosts = [\"vm1\"]\n"));
        let pinned = format!("{FILE}[[group]]\nname = \"broker-a\"\nhosts = [\"vm1\", \"vm2\"]\n");
        assert_eq!(without_host(&pinned, &vm2), None);
    }

    #[test]
    fn the_number_of_groups_is_set_where_it_stands_or_in_the_cluster_table() {
        let more = with_groups(FILE, 3).unwrap();
        assert_eq!(more, FILE.replace("# sync\n", "# sync\ngroups = 3\n"));
        let noted = more.replace("groups = 3", "groups = 3 # for now");
        assert_eq!(with_groups(&noted, 4).unwrap(), noted.replace('3', "4").replace("10.0.0.4", "10.0.0.3"));
        let named = format!("{FILE}\n[[group]]\nname = \"orders\"\n[group.master]\nheap = \"2G\"\n");
        assert_eq!(
            without_group(&named, &"orders".parse().unwrap(), 2).unwrap(),
            FILE.replace("# sync\n", "# sync\ngroups = 2\n")
        );
    }
}
