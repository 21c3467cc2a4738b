//! Access control for the brokers: what the agent renders for each of RocketMQ's two ACL generations. In: the
//! topology's [`Acl`]. Out: plain_acl.yml, and lines of broker.conf, rmq-proxy.json and jars. The secret key itself
//! never comes in here: [`SECRET_KEY`] stands in its place until the agent writes the file. Nothing that is shown,
//! compared or sent can therefore contain the key.

pub mod migration;

use crate::language::Text;
use crate::vocabulary::{Role, Version, is_secret};
use serde_json::json;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::{self, Write},
    net::IpAddr,
    path::PathBuf,
    str::FromStr,
};

/// The placeholder for the secret key in everything that is rendered.
pub const SECRET_KEY: &str = "${acl.secret_key}";
/// The placeholder for the text of a file that `acl.accounts_from` names, which has secret keys too.
pub const ACCOUNTS: &str = "${acl.accounts_from}";
/// Starts the comment with the agent's own credential in a file with [`ACCOUNTS`].
pub const SIGNS_AS: &str = "# rocketmq-agent signs as ";
/// The path of a host's key file if the cluster file sets none.
pub const KEY_FILE: &str = "/etc/rocketmq-agent/acl.key";
/// The file of ACL 1.0, below `ROCKETMQ_HOME/conf` (`PlainPermissionManager` of 4.5.2 to 5.3.2).
pub const PLAIN_ACL: &str = "plain_acl.yml";
/// The first release with ACL 2.0.
pub const TWO_SINCE: Version = Version::new(5, 3, 0);

/// RocketMQ's two generations of access control.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Generation {
    /// `aclEnable` and plain_acl.yml, which a broker reloads when it changes.
    One,
    /// `authenticationEnabled` and `authorizationEnabled`; each broker keeps the users in its store.
    Two,
}

impl Generation {
    /// Returns the generation that the agent uses with a release. 5.3.0 to 5.3.2 have both.
    pub fn for_version(version: Version) -> Self {
        if version >= TWO_SINCE { Self::Two } else { Self::One }
    }
}

/// A user's name: `accessKey`, or `username` from 5.3.0 on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AccessKey(String);

/// The text is not a valid access key.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", text!("must be 1 to 255 visible characters, without \"${{\"", "必须是 1 到 255 个可见字符，不含 \"${{\""))]
pub struct BadAccessKey;

impl FromStr for AccessKey {
    type Err = BadAccessKey;

    /// ACL 2.0 takes every name that is not blank (`AuthenticationMetadataManagerImpl.validate`, 5.3.0-5.5.1). `${`
    /// starts a placeholder, for the agent and for the dashboard.
    fn from_str(text: &str) -> Result<Self, BadAccessKey> {
        let is_name = is_visible(text) && text.chars().count() <= 255 && !text.contains("${");
        if is_name { Ok(Self(text.to_owned())) } else { Err(BadAccessKey) }
    }
}

/// The fewest characters of a name and of a key with ACL 1.0. With fewer, a broker does not start
/// (`PlainPermissionManager.buildPlainAccessResource` of 4.7.0 to 5.3.2).
pub const SHORTEST_OF_ONE: usize = 7;

/// Returns whether a text is one line in which a person can see every character.
fn is_visible(text: &str) -> bool {
    let is_hidden = |c: char| {
        let has_no_width = matches!(c, '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{2069}' | '\u{feff}');
        c.is_control() || c.is_whitespace() && c != ' ' || has_no_width
    };
    !text.is_empty() && text.trim() == text && !text.chars().any(is_hidden)
}

impl AccessKey {
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for AccessKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The access control that the cluster file asks for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Acl {
    /// The administrator's name. The agents, slaves and jars use it too.
    pub access_key: AccessKey,
    /// The path of the secret key on each host.
    pub key_file: PathBuf,
    /// The generation that the release uses.
    pub generation: Generation,
    /// With ACL 1.0, the operator's own accounts and white lists: a file, or a `conf` folder of RocketMQ. A relative
    /// path starts at each broker's folder. With ACL 2.0, the value of `carry_from`.
    pub accounts_from: Option<PathBuf>,
}

/// Returns whether a text can be a secret key.
pub fn is_secret_key(text: &str) -> bool {
    is_visible(text) && text.len() <= 1024
}

/// Returns a secret key as it must stand for [`SECRET_KEY`] in the rendered file with this name.
pub fn escaped(key: &str, file: &str) -> String {
    // A YAML string in double quotes has the escapes of JSON.
    let in_json = |text: &str| text.replace('\\', "\\\\").replace('"', "\\\"");
    let in_properties = |text: &str| super::properties::line("", text)[1..].trim_end_matches('\n').to_owned();
    match file.rsplit('.').next() {
        Some("conf") => in_properties(&in_json(key)),
        Some("json") => in_json(&in_json(key)),
        Some("properties") => in_properties(key),
        _ => in_json(key),
    }
}

/// Returns whether a rendered text needs the secret key.
pub fn has_secret(text: &str) -> bool {
    text.contains(SECRET_KEY)
}

/// Each key with its value in a broker and in a proxy. A broker has users and their rights in its store; a proxy asks a
/// broker for them.
const PROVIDERS: [(&str, &str, &str); 4] = [
    ("authenticationProvider", AUTHENTICATION, AUTHENTICATION),
    (
        "authenticationMetadataProvider",
        "org.apache.rocketmq.auth.authentication.provider.LocalAuthenticationMetadataProvider",
        "org.apache.rocketmq.proxy.auth.ProxyAuthenticationMetadataProvider",
    ),
    ("authorizationProvider", AUTHORIZATION, AUTHORIZATION),
    (
        "authorizationMetadataProvider",
        "org.apache.rocketmq.auth.authorization.provider.LocalAuthorizationMetadataProvider",
        "org.apache.rocketmq.proxy.auth.ProxyAuthorizationMetadataProvider",
    ),
];
const AUTHENTICATION: &str = "org.apache.rocketmq.auth.authentication.provider.DefaultAuthenticationProvider";
const AUTHORIZATION: &str = "org.apache.rocketmq.auth.authorization.provider.DefaultAuthorizationProvider";
const ON: [&str; 2] = ["authenticationEnabled", "authorizationEnabled"];
/// The identity that a broker or proxy uses towards brokers: `{"accessKey": …, "secretKey": …}` (`AuthConfig` of 5.3.0
/// to 5.5.0).
pub const INNER: &str = "innerClientAuthenticationCredentials";
/// Without this key, a proxy in cluster mode signs nothing (5.3.0-5.5.0
/// `DefaultMessagingProcessor.createForClusterMode`).
const PROXY_SIGNS: &str = "enableAclRpcHookForClusterMode";

impl Acl {
    /// Returns whether brokers of ACL 2.0 take over the accounts of ACL 1.0.
    pub fn migrates(&self) -> bool {
        self.generation == Generation::Two && self.accounts_from.is_some()
    }

    /// Returns the lines of broker.conf.
    pub fn broker(&self) -> Vec<(&'static str, String)> {
        if self.generation == Generation::One {
            return vec![("aclEnable", "true".to_owned())];
        }
        let name = self.access_key.to_string();
        // The broker creates the first user if it does not have it (5.5.0
        // `AuthenticationMetadataManagerImpl.initUser`). A slave uses the second one towards its master
        // (`BrokerOuterAPI.newAclRPCHook`).
        let user = json!({ "username": name, "password": SECRET_KEY }).to_string();
        let more = [("initAuthenticationUser", user), self.inner()];
        switched_on(PROVIDERS.map(|(key, broker, _)| (key, broker))).chain(more).collect()
    }

    /// Returns the lines of rmq-proxy.json. A proxy checks its clients itself, and always uses the administrator
    /// towards brokers. Empty with ACL 1.0, which has no proxies.
    pub fn proxy(&self) -> Vec<(&'static str, String)> {
        if self.generation == Generation::One {
            return Vec::new();
        }
        let more = [self.inner(), (PROXY_SIGNS, "true".to_owned())];
        switched_on(PROVIDERS.map(|(key, _, proxy)| (key, proxy))).chain(more).collect()
    }

    fn inner(&self) -> (&'static str, String) {
        (INNER, json!({ "accessKey": self.access_key.to_string(), "secretKey": SECRET_KEY }).to_string())
    }

    /// Returns the lines of a jar's application.properties.
    pub fn jar(&self, role: Role) -> Vec<(&'static str, String)> {
        let on = (role == Role::Exporter).then(|| ("rocketmq.config.enableACL", "true".to_owned()));
        let name = ("rocketmq.config.accessKey", self.access_key.to_string());
        on.into_iter().chain([name, ("rocketmq.config.secretKey", SECRET_KEY.to_owned())]).collect()
    }

    /// Returns a broker's plain_acl.yml, if the release has one. The other members of its group send unsigned requests
    /// for its topics and offsets (`BrokerOuterAPI` of 4.x), so the file admits their addresses. The operator's own file
    /// gets nothing added, so that it admits nobody else.
    pub fn plain_acl(&self, others: &BTreeSet<IpAddr>) -> Option<String> {
        if self.generation == Generation::Two || self.accounts_from.is_some() {
            return self.accounts_from.is_some().then(|| self.accounts());
        }
        let mut text = super::properties::FIRST_LINE.to_owned();
        text += "globalWhiteRemoteAddresses:";
        text += if others.is_empty() { " []\n" } else { "\n" };
        for address in others {
            // Writing to a String cannot fail.
            let _ = writeln!(text, "- {address}");
        }
        let name = json!(self.access_key.as_str());
        text += &format!("accounts:\n- accessKey: {name}\n  secretKey: \"{SECRET_KEY}\"\n  admin: true\n");
        Some(text)
    }

    /// Returns the text of a copy of one of the operator's files.
    pub fn accounts(&self) -> String {
        format!("{}{SIGNS_AS}{}\n{ACCOUNTS}", super::properties::FIRST_LINE, self.inner().1)
    }
}

/// Returns which generations a broker enforces with this configuration, ACL 1.0 first. From 5.3.3 on, nothing reads
/// `aclEnable`.
pub fn enforced(config: &BTreeMap<String, String>, version: Version) -> Vec<Generation> {
    let one = is_on(config, "aclEnable") && version < Version::new(5, 3, 3);
    let two = ON.iter().any(|key| is_on(config, key)) && version >= TWO_SINCE;
    [one.then_some(Generation::One), two.then_some(Generation::Two)].into_iter().flatten().collect()
}

/// Returns a key of ACL 2.0 that a broker runs with and `[acl]` would set to something else.
pub fn unlike_ours(config: &BTreeMap<String, String>) -> Option<&'static str> {
    // Without a value, RocketMQ uses its default providers, and no store of users.
    let is_ours = |key: &str, ours: &str| match config.get(key).map_or("", |value| value.trim()) {
        "" => [AUTHENTICATION, AUTHORIZATION].contains(&ours),
        value => value == ours,
    };
    let provider = || PROVIDERS.into_iter().find(|(key, ours, _)| !is_ours(key, ours)).map(|(key, ..)| key);
    ON.into_iter().find(|key| !is_on(config, key)).or_else(provider)
}

pub fn is_on(config: &BTreeMap<String, String>, key: &str) -> bool {
    config.get(key).is_some_and(|value| value.trim().eq_ignore_ascii_case("true"))
}

/// Returns whether the value of a key of broker.conf must not be shown.
pub fn holds_secret(key: &str) -> bool {
    is_secret(key) || key == "initAuthenticationUser"
}

fn switched_on(providers: [(&'static str, &str); 4]) -> impl Iterator<Item = (&'static str, String)> {
    ON.map(|key| (key, "true")).into_iter().chain(providers).map(|(key, value)| (key, value.to_owned()))
}

/// Returns why a key of broker.conf or rmq-proxy.json cannot be set by hand together with `[acl]`; `None` if it can.
pub fn derived_key(key: &str) -> Option<Text> {
    let ours = ["aclEnable", "initAuthenticationUser", INNER, PROXY_SIGNS].into_iter().chain(ON);
    ours.chain(PROVIDERS.map(|(key, ..)| key)).any(|it| it == key).then_some(FOLLOWS)
}

/// Returns the same for a property of the dashboard or the exporter.
pub fn derived_jar_key(key: &str) -> Option<Text> {
    let ours = ["rocketmq.config.accessKey", "rocketmq.config.secretKey", "rocketmq.config.enableACL"];
    ours.contains(&key).then_some(FOLLOWS)
}

const FOLLOWS: Text = Text::fixed("the agent derives it from [acl]", "agent 由 [acl] 得出它");

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_release_has_the_generation_that_it_reads() {
        for (version, generation) in [
            (Version::new(4, 7, 0), Generation::One),
            (Version::new(5, 2, 0), Generation::One),
            (Version::new(5, 3, 0), Generation::Two),
            (Version::new(5, 5, 0), Generation::Two),
        ] {
            assert_eq!(Generation::for_version(version), generation, "{version}");
        }
    }

    #[test]
    fn names_and_keys_are_what_rocketmq_takes_and_a_person_can_see() {
        for good in ["admin", "a", "ops@example.org", "订单", "two words", "Made@Up#Key1\"\\$"] {
            assert!(good.parse::<AccessKey>().is_ok() && is_secret_key(good), "{good}");
        }
        for bad in ["", " admin", "two\nlines", "ad\u{200b}min", "ad\u{a0}min", &"x".repeat(1025)] {
            assert!(bad.parse::<AccessKey>().is_err() && !is_secret_key(bad), "{bad}");
        }
        assert_eq!("rocketmq${".parse::<AccessKey>(), Err(BadAccessKey));
    }
}
