//! Finds what RocketMQ's migration of ACL 1.0 (`migrateAuthFromV1Enabled`, 5.3.0-5.5.0 `AuthMigrator`) would carry with
//! other rights, or not at all. In: the operator's files, parsed. No result quotes a secret key.

use crate::language::Text;
use serde_json::Value;
use std::collections::BTreeSet;

/// The line of broker.conf. At each start the broker creates the accounts that it lacks.
pub const LINE: &str = "migrateAuthFromV1Enabled=true\n";
const WHITE_LIST: &str = "globalWhiteRemoteAddresses";
/// The keys of the rights on topics and on groups, and the actions that count for them.
const KINDS: [(&str, &str, u8); 2] =
    [("topicPerms", "defaultTopicPerm", PUB | SUB), ("groupPerms", "defaultGroupPerm", SUB)];
const PUB: u8 = 1;
const SUB: u8 = 2;

fn items<'v>(table: &'v Value, key: &str) -> impl Iterator<Item = &'v Value> {
    table[key].as_array().into_iter().flatten()
}

/// Returns the addresses that need no key. ACL 2.0 has no such list.
pub fn white_list(files: &[Value]) -> BTreeSet<&str> {
    files.iter().flat_map(|file| items(file, WHITE_LIST)).filter_map(Value::as_str).collect()
}

/// Names each account that cannot be carried.
pub fn obstacles(files: &[Value]) -> Vec<Text> {
    let mut names = BTreeSet::new();
    let found = files.iter().flat_map(|file| items(file, "accounts")).filter_map(|account| {
        let name = account["accessKey"].as_str().unwrap_or_default();
        let why =
            if names.insert(name) { judge(account).err()? } else { text!("it is there twice", "它写了两次") };
        Some(text!("the account {name} cannot be carried to ACL 2.0: {why}", "账号 {name} 无法迁移到 ACL 2.0：{why}"))
    });
    found.collect()
}

/// ACL 1.0 reads any other word as DENY, and the migration as all rights.
fn actions(word: &str) -> Result<u8, Text> {
    match word.trim() {
        "DENY" => Ok(0),
        "PUB" => Ok(PUB),
        "SUB" => Ok(SUB),
        "PUB|SUB" | "SUB|PUB" => Ok(PUB | SUB),
        _ => Err(text!(
            "\"{word}\" would allow everything. Write DENY, PUB, SUB or PUB|SUB",
            "\"{word}\" 会允许一切。请写 DENY、PUB、SUB 或 PUB|SUB"
        )),
    }
}

fn judge(account: &Value) -> Result<(), Text> {
    let word = |key: &str| account[key].as_str().filter(|it| !it.trim().is_empty());
    if let Some(address) = word("whiteRemoteAddress") {
        return Err(text!(
            "from {address} it needs no key and has all rights. Give its clients both, and delete whiteRemoteAddress",
            "它从 {address} 连接时不需要密钥，并有全部权限。请给它的客户端密钥和权限，再删除 whiteRemoteAddress"
        ));
    }
    let is_admin = word("admin").is_some_and(|it| ["true", "yes", "on"].contains(&it.to_lowercase().as_str()));
    for (list, fallback, counted) in KINDS {
        let (usual, mut names) = (word(fallback).map_or(Ok(0), actions)?, BTreeSet::new());
        for entry in items(account, list).map(|it| it.as_str().unwrap_or_default()) {
            let (name, right) = entry.split_once('=').unwrap_or((entry, ""));
            let own = actions(right)?;
            if is_admin {
                return Err(text!(
                    "{list} would no longer limit an administrator. Delete it",
                    "{list} 不再限制管理员。请删除它"
                ));
            }
            if name.contains('*') || !names.insert(name.trim()) {
                return Err(text!(
                    "\"{entry}\" would count differently. Name each resource once, without '*'",
                    "\"{entry}\" 的含义会改变。每个资源只写一次，且不含 '*'"
                ));
            }
            if own != 0 && usual & counted & !own != 0 {
                return Err(text!(
                    "{fallback} would add to \"{entry}\". Widen the entry, or narrow the default",
                    "{fallback} 会扩大 \"{entry}\"。请放宽这一条，或收紧默认值"
                ));
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::obstacles;
    use serde_json::json;

    #[test]
    fn an_account_whose_rights_would_change_is_named_without_its_key() {
        let plain = json!({"accessKey": "shop", "secretKey": "hunter2", "defaultTopicPerm": "SUB", "topicPerms": ["A=DENY", "B=PUB|SUB"]});
        assert_eq!(obstacles(&[json!({"accounts": [plain]})]).len(), 0);
        assert_eq!(obstacles(&[json!({"accounts": [plain, plain]})]).len(), 1);
        let rights = [["A=PUB", "B=SUB"], ["A=deny", "B=SUB"], ["A*=SUB", "B=SUB"], ["A=SUB", "A=DENY"]];
        let others = [("admin", "true"), ("whiteRemoteAddress", "10.*"), ("defaultGroupPerm", "ANY")];
        for (key, value) in
            rights.map(|it| ("topicPerms", json!(it))).into_iter().chain(others.map(|it| (it.0, json!(it.1))))
        {
            let mut account = plain.clone();
            account[key] = value;
            let found = obstacles(&[json!({"accounts": [account]})]);
            assert!(matches!(&found[..], [it] if it.contains("shop") && !it.contains("hunter2")), "{account}");
        }
    }
}
