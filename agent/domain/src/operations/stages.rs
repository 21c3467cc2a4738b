//! The cluster files through which an upgrade leads.

use crate::{
    cluster_file::{
        release::{NoRelease, with_release, with_release_of_group, with_release_of_namesrvs},
        with_acl_key_as,
    },
    health::report::InstanceReport,
    language::Text,
    placement::Placement,
    register::document::intent::Upgrade,
    rocketmq::acl::TWO_SINCE,
    vocabulary::BrokerName,
};

pub(super) const CARRY: &str = "carry_from";

/// A cluster file that gives more instances the new release.
#[derive(Debug)]
pub struct Stage {
    pub text: String,
    pub scope: Scope,
}

/// The instances that a stage upgrades.
#[derive(Debug)]
pub enum Scope {
    /// NameServers and controllers.
    Namesrvs,
    Group(BrokerName),
    All,
}

impl Scope {
    pub fn in_words(&self) -> Text {
        match self {
            Self::Namesrvs => text!("NameServers and controllers", "NameServer 和 controller"),
            Self::Group(group) => Text::of(group),
            Self::All => text!("all instances", "全部实例"),
        }
    }

    /// Returns whether an instance must report the new release. Only brokers report theirs.
    pub(super) fn reports(&self, it: &InstanceReport) -> bool {
        match self {
            Self::Namesrvs => false,
            Self::Group(group) => it.instance.as_str() == group.as_str(),
            Self::All => it.role.is_broker(),
        }
    }
}

/// Returns the stages. With a canary these are the NameServers, that group, and the rest.
///
/// # Errors
/// The release in the file cannot be changed.
pub fn stages(upgrade: &Upgrade, placement: &Placement) -> Result<Vec<Stage>, NoRelease> {
    let (release, mut text, mut stages) = (&upgrade.release, upgrade.before.clone(), Vec::new());
    let last = with_release(&text, release)?;
    let carrying = with_acl_key_as(&last, "accounts_from", Some(CARRY)).filter(|_| release.version >= TWO_SINCE);
    let last = Stage { text: carrying.unwrap_or(last), scope: Scope::All };
    if let Some(group) = upgrade.canary.as_ref().filter(|_| last.text != text) {
        if !placement.namesrvs.is_empty() || !placement.controllers.is_empty() {
            text = with_release_of_namesrvs(&text, release).ok_or(NoRelease::NotNamed)?;
            stages.push(Stage { text: text.clone(), scope: Scope::Namesrvs });
        }
        let text = with_release_of_group(&text, group, release).ok_or(NoRelease::NotNamed)?;
        stages.push(Stage { text, scope: Scope::Group(group.clone()) });
        // The stages of an upgrade that was interrupted are left out.
        stages.retain(|stage| stage.text != upgrade.before);
    }
    stages.push(last);
    Ok(stages)
}
