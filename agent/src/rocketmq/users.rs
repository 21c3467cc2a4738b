//! The users of ACL 2.0 on one broker. Slaves copy topics from their master, but no users (5.5.0 `SlaveSynchronize`), so
//! each broker has its own.

use super::remoting::{Broker, RemotingError, User, UserRights};
use rocketmq_agent_domain::rocketmq::users;
use std::collections::BTreeMap;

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

    pub fn is_empty(&self) -> bool {
        self.users.is_empty() && self.rights.is_empty()
    }

    /// Returns the users that a broker lacks, with their rights, and the rights of those that have none there.
    #[must_use]
    pub fn missing_in(mut self, has: &Self) -> Self {
        self.users.retain(|name, _| !has.users.contains_key(name));
        self.rights.retain(|name, _| !has.rights.contains_key(name));
        self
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
