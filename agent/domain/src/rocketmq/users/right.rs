//! One right of ACL 2.0 (`PolicyEntry`, 5.3.0-5.5.1). Of the rights that match a request's resource, action and address,
//! the one with the most exact resource decides. If none matches, the broker refuses (`AclAuthorizationHandler`).

use crate::language::Text;
use std::{collections::BTreeSet, fmt, net::IpAddr, str::FromStr};

/// What a right is about: `Topic:Orders`, `Group:Shop*`, or `*`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Resource(pub String);

/// Returns the word that RocketMQ writes for one that was typed in any case.
fn word(text: &str, words: &[&'static str]) -> Option<&'static str> {
    words.iter().copied().find(|word| word.eq_ignore_ascii_case(text.trim()))
}

impl FromStr for Resource {
    type Err = Text;
    fn from_str(text: &str) -> Result<Self, Text> {
        let named = text.split_once(':').and_then(|(kind, name)| {
            let (kind, name) = (word(kind, &["Topic", "Group", "Cluster", "Namespace"])?, name.trim());
            let stem = name.strip_suffix('*').unwrap_or(name);
            (!name.is_empty() && stem.chars().all(|c| c.is_ascii_graphic() && c != '*'))
                .then(|| format!("{kind}:{name}"))
        });
        named.or_else(|| (text.trim() == "*").then(|| "*".to_owned())).map(Self).ok_or_else(|| {
            text!(
                "must be \"*\", or Topic:, Group:, Cluster: or Namespace: and a name, which may end in '*'",
                "必须是 \"*\"，或 Topic:、Group:、Cluster:、Namespace: 加上名字，名字可以以 '*' 结尾"
            )
        })
    }
}

impl Resource {
    /// Returns a character that no topic or consumer group can have (`TopicValidator`).
    pub fn impossible_sign(&self) -> Option<char> {
        let name = self.0.strip_prefix("Topic:").or_else(|| self.0.strip_prefix("Group:"))?;
        name.chars().find(|it| !it.is_ascii_alphanumeric() && !"%|_-*".contains(*it))
    }

    /// Returns whether it names everything that the other one names.
    pub fn covers(&self, other: &Self) -> bool {
        self.0.strip_suffix('*').map_or(self == other, |start| other.0.starts_with(start))
    }

    pub fn overlaps(&self, other: &Self) -> bool {
        self.covers(other) || other.covers(self)
    }
}

/// One action, as RocketMQ spells it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Action(pub &'static str);

const ALL: &str = "All";

impl FromStr for Action {
    type Err = Text;
    fn from_str(text: &str) -> Result<Self, Text> {
        const WORDS: [&str; 8] = ["Pub", "Sub", "Create", "Update", "Delete", "Get", "List", ALL];
        let known = word(text, &WORDS).map(Self);
        known.ok_or_else(|| text!("must be one of {}", "必须是以下之一：{}", WORDS.join(", ")))
    }
}

/// The actions of a right. A newer broker may report some that this agent does not know.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Actions(pub BTreeSet<String>);

impl Actions {
    pub fn includes(&self, other: &Self) -> bool {
        self.0.contains(ALL) || other.0.is_subset(&self.0)
    }

    pub fn meets(&self, other: &Self) -> bool {
        self.0.contains(ALL) || other.0.contains(ALL) || !self.0.is_disjoint(&other.0)
    }

    #[must_use]
    pub fn with(&self, other: &Self) -> Self {
        if self.includes(other) { self.clone() } else { Self(&self.0 | &other.0) }
    }
}

/// An address or a network such as `10.0.0.0/24`, as it was written.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Network(pub String);

/// The word for every address.
const ANY: &str = "any";

impl FromStr for Network {
    type Err = Text;
    fn from_str(text: &str) -> Result<Self, Text> {
        let network = Self(text.trim().to_ascii_lowercase());
        (network.0 == ANY || network.prefix().is_some()).then_some(network).ok_or_else(|| {
            text!(
                "must be an IP address, a network such as \"10.0.0.0/24\", or \"any\"",
                "必须是 IP 地址、\"10.0.0.0/24\" 这样的网段，或 \"any\""
            )
        })
    }
}

impl Network {
    /// Returns whether it is IPv4, its address from the highest bit on, and the length of its prefix.
    fn prefix(&self) -> Option<(bool, u128, u32)> {
        let (address, length) = self.0.split_once('/').map_or((&*self.0, None), |(ip, length)| (ip, Some(length)));
        let (is_4, bits, most) = match address.parse().ok()? {
            IpAddr::V4(address) => (true, u128::from(address.to_bits()) << 96, 32),
            IpAddr::V6(address) => (false, address.to_bits(), 128),
        };
        let length = length.map_or(Some(most), |length| length.parse().ok())?;
        (length <= most).then_some((is_4, bits, length))
    }

    fn contains(&self, other: &Self) -> bool {
        match (self.prefix(), other.prefix()) {
            (Some((is_4, bits, length)), Some((other_is_4, other_bits, other_length))) => {
                is_4 == other_is_4 && length <= other_length && (bits ^ other_bits).leading_zeros() >= length
            }
            _ => self == other,
        }
    }
}

/// Where a client must connect from. Empty means anywhere.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Networks(pub BTreeSet<Network>);

impl Networks {
    /// Returns the networks of a list in the cluster file.
    pub fn of(listed: impl IntoIterator<Item = Network>) -> Self {
        let all: BTreeSet<Network> = listed.into_iter().collect();
        if all.iter().any(|it| it.0 == ANY) { Self::default() } else { Self(all) }
    }

    pub fn is_anywhere(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns whether each of the other networks lies in one of these.
    pub fn includes(&self, other: &Self) -> bool {
        self.is_anywhere() || !other.is_anywhere() && other.0.iter().all(|it| self.0.iter().any(|own| own.contains(it)))
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Decision {
    Allow,
    Deny,
}

impl Decision {
    pub const fn name(self) -> &'static str {
        match self {
            Self::Allow => "Allow",
            Self::Deny => "Deny",
        }
    }
}

impl FromStr for Decision {
    type Err = Text;
    fn from_str(text: &str) -> Result<Self, Text> {
        let known = [Self::Allow, Self::Deny].into_iter().find(|it| word(text, &[it.name()]).is_some());
        known.ok_or_else(|| text!("must be \"allow\" or \"deny\"", "必须是 \"allow\" 或 \"deny\""))
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Right {
    pub resource: Resource,
    /// It belongs to the policy `Default`, which counts only if no other right matches.
    pub fallback: bool,
    pub actions: Actions,
    pub networks: Networks,
    pub decision: Decision,
}

impl Right {
    /// Returns whether the user may do something with this right that it may not with the one that it replaces.
    pub fn widens(&self, before: Option<&Self>) -> bool {
        let includes = |a: &Self, b: &Self| a.actions.includes(&b.actions) && a.networks.includes(&b.networks);
        match (before.map(|before| (before.decision, before)), self.decision) {
            (Some((Decision::Allow, before)), Decision::Allow) => !includes(before, self),
            (Some((Decision::Deny, before)), Decision::Deny) => !includes(self, before),
            (_, decision) => decision == Decision::Allow,
        }
    }
}

impl fmt::Display for Right {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (decision, resource) = (self.decision.name(), &self.resource.0);
        let actions = Vec::from_iter(self.actions.0.iter().map(String::as_str)).join("+");
        let from = match Vec::from_iter(self.networks.0.iter().map(|it| it.0.as_str())).join(", ") {
            all if all.is_empty() => text!("anywhere", "任何地址"),
            all => all.into(),
        };
        let fallback = if self.fallback { text!(" (fallback)", "（兜底）") } else { Text::default() };
        text!(
            "{decision} {actions} on {resource} from {from}{fallback}",
            "{resource} 上的 {decision} {actions}，来源：{from}{fallback}"
        )
        .fmt(f)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_network_includes_the_smaller_ones_in_it() {
        let of = |text: &str| Networks::of(text.split(' ').map(|it| it.parse().unwrap()));
        for (wide, narrow) in [("10.0.0.0/8", "10.1.0.0/16 10.0.0.1"), ("any", "0.0.0.0/0"), ("fd00::/8", "FD00::1")] {
            assert!(of(wide).includes(&of(narrow)) && !of(narrow).includes(&of(wide)), "{wide}");
        }
        assert!(!of("10.0.0.0/9").includes(&of("10.128.0.1")) && !of("0.0.0.0/0").includes(&of("::1")));
        for bad in ["", "10.0.0.*", "10.0.0.0/33", "10.0.0.0/", "office"] {
            assert!(bad.parse::<Network>().is_err(), "{bad}");
        }
    }

    #[test]
    fn a_resource_is_spelt_as_the_broker_reports_it() {
        assert_eq!("topic: Orders*".parse(), Ok(Resource("Topic:Orders*".to_owned())));
        for bad in ["Orders", "Topic:", "Topic:a*b", "Queue:a", "Topic:a b"] {
            assert!(bad.parse::<Resource>().is_err(), "{bad}");
        }
    }
}
