//! The users of ACL 2.0 on one broker. Slaves copy topics from their master, but no users (5.5.0 `SlaveSynchronize`), so
//! each broker has its own.

use super::remoting::{Broker, RemotingError, User, UserRights};
use rocketmq_agent_domain::rocketmq::users;
use std::collections::{BTreeMap, BTreeSet};

/// A broker's users and their rights, by name.
#[derive(Default)]
pub struct Users {
    users: BTreeMap<String, User>,
    rights: BTreeMap<String, UserRights>,
}

impl Users {
    /// Asks a broker.
    ///
    /// # Errors
    /// It does not answer.
    pub async fn of(broker: &Broker) -> Result<Self, RemotingError> {
        let users = broker.users().await?.into_iter().map(|it| (it.username.clone(), it)).collect();
        Ok(Self { users, rights: broker.rights().await?.into_iter().map(|it| (it.user().to_owned(), it)).collect() })
    }

    pub fn has_key(&self, user: &str, key: &str) -> bool {
        self.users.get(user).is_some_and(|it| it.password == key)
    }

    /// Returns the users without their keys.
    pub fn table(&self) -> BTreeMap<String, users::User> {
        let user = |(name, user): (&String, &User)| {
            let rights = self.rights.get(name).map(UserRights::all).unwrap_or_default();
            (name.clone(), users::User { admin: user.is_administrator(), disabled: user.is_disabled(), rights })
        };
        self.users.iter().map(user).collect()
    }

    /// Returns the names of the users that only one of two brokers has, or whose key, status or rights differ.
    pub fn differing(&self, other: &Self) -> BTreeSet<String> {
        let is_same = |name: &String| {
            let [own, others] = [self, other].map(|it| it.rights.get(name).map(UserRights::all).unwrap_or_default());
            self.users.get(name) == other.users.get(name)
                && own.iter().all(|it| others.contains(it))
                && others.iter().all(|it| own.contains(it))
        };
        self.users.keys().chain(other.users.keys()).filter(|name| !is_same(name)).cloned().collect()
    }

    /// Makes the named users of a broker equal to these. One that is missing here is disabled there, and none is enabled.
    ///
    /// # Errors
    /// The broker refuses something; what came before it is there.
    pub async fn impose(&self, names: &BTreeSet<String>, broker: &Broker) -> Result<(), RemotingError> {
        let has = Self::of(broker).await?;
        for name in names {
            match (self.users.get(name), has.users.get(name)) {
                (Some(user), None) => broker.create_user(user).await?,
                (Some(user), Some(own)) if !own.is_disabled() => broker.update_user(user).await?,
                (Some(user), Some(_)) | (None, Some(user)) => broker.update_user(&user.disabled()).await?,
                (None, None) => {}
            }
            if self.users.contains_key(name) && self.rights.get(name) != has.rights.get(name) {
                if let Some(rights) = has.rights.get(name) {
                    broker.revoke(rights).await?;
                }
                if let Some(rights) = self.rights.get(name) {
                    broker.grant(rights).await?;
                }
            }
        }
        Ok(())
    }

    /// Gives a new broker those of these users that it lacks, and the rights of those that have none there.
    ///
    /// # Errors
    /// The broker refuses something; what came before it is there.
    pub async fn copy_to(&self, broker: &Broker) -> Result<(), RemotingError> {
        let has = Self::of(broker).await?;
        for user in self.users.values().filter(|it| !has.users.contains_key(&it.username)) {
            broker.create_user(user).await?;
        }
        for rights in self.rights.values().filter(|it| !has.rights.contains_key(it.user())) {
            broker.grant(rights).await?;
        }
        Ok(())
    }
}
