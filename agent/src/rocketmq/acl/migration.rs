//! Reads this host's accounts of ACL 1.0 for `rocketmq_agent_domain::rocketmq::acl::migration`.

use super::accounts::{self, AccountsError};
use rocketmq_agent_domain::{
    desired::Desired,
    language::Text,
    operations::adoption::Survey,
    rocketmq::acl::{Acl, migration},
};
use serde_json::Value;
use std::path::Path;
use yaml_rust2::{Yaml, YamlLoader};

/// Every scalar becomes a string.
fn json(yaml: &Yaml) -> Value {
    match yaml {
        Yaml::String(text) | Yaml::Real(text) => text.as_str().into(),
        Yaml::Integer(number) => number.to_string().into(),
        Yaml::Boolean(flag) => flag.to_string().into(),
        Yaml::Array(items) => items.iter().map(json).collect(),
        Yaml::Hash(table) => table.iter().filter_map(|(key, value)| Some((key.as_str()?, json(value)))).collect(),
        _ => Value::Null,
    }
}

/// Returns the files of one broker, if all their accounts can be carried.
pub(super) fn checked(acl: &Acl, home: &Path) -> Result<Vec<Value>, AccountsError> {
    let mut files = Vec::new();
    for (path, text) in accounts::all(acl, home)? {
        // The loader's own words may quote the file.
        let parsed = YamlLoader::load_from_str(&text).map_err(|error| AccountsError::Broken {
            name: path.file_name().unwrap_or_default().display().to_string(),
            line: error.marker().line(),
            why: text!("a mistake, or a repeated key", "有错误或重复的键"),
        })?;
        files.extend(parsed.iter().map(json));
    }
    let obstacles = migration::obstacles(&files);
    if obstacles.is_empty() { Ok(files) } else { Err(AccountsError::Uncarried(Text::join(&obstacles, "; "))) }
}

pub fn survey(desired: &Desired) -> Survey {
    let mut survey = Survey::default();
    let members = Vec::from_iter(desired.brokers.iter().map(|(_, it)| it.address.ip().to_string()));
    for instance in desired.instances.iter().filter(|it| it.broker.is_some()) {
        let files = desired.acl.as_ref().map_or(Ok(Vec::new()), |acl| checked(acl, &instance.launch.directory));
        survey.obstacles.extend(files.as_ref().err().map(AccountsError::in_words));
        for address in migration::white_list(&files.unwrap_or_default()) {
            match members.iter().any(|it| it == address) {
                true => survey.notes.push(text!("tools and clients on {address} will need a key", "{address} 上的工具和客户端将需要密钥")),
                false => survey.obstacles.push(text!(
                    "ACL 2.0 has no white list. Give the clients on {address} accounts, and leave only the brokers' own addresses in globalWhiteRemoteAddresses",
                    "ACL 2.0 没有白名单。请给 {address} 上的客户端账号，并让 globalWhiteRemoteAddresses 中只留下 broker 自己的地址"
                )),
            }
        }
    }
    for lines in [&mut survey.notes, &mut survey.obstacles] {
        lines.sort();
        lines.dedup();
    }
    survey
}
