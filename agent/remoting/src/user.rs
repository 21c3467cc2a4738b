//! Users and their rights on a broker with ACL 2.0 (5.3.0-5.5.1 `UserInfo`, `AclInfo`). Each broker has its own.

use super::{Broker, Malformation, RemotingError, Request, RequestCode, json};
use rocketmq_agent_domain::rocketmq::users::{Actions, Decision, Network, Networks, Resource, Right};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::json;
use std::fmt;

/// A user. Its Debug output does not contain the password.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct User {
    /// The access key.
    pub username: String,
    /// The secret key.
    #[serde(default, deserialize_with = "json::or_default")]
    pub password: String,
    /// `Super` or `Normal`.
    #[serde(default)]
    user_type: Option<String>,
    /// `enable` or `disable`.
    #[serde(default)]
    user_status: Option<String>,
}

impl User {
    /// Creates a user without any rights. Without a key, an existing user keeps its own.
    pub fn new(username: &str, key: Option<&String>, admin: bool, disabled: bool) -> Self {
        Self {
            username: username.to_owned(),
            password: key.cloned().unwrap_or_default(),
            user_type: Some(if admin { "Super" } else { "Normal" }.to_owned()),
            user_status: Some(if disabled { "disable" } else { "enable" }.to_owned()),
        }
    }

    #[must_use]
    pub fn disabled(&self) -> Self {
        Self { user_status: Some("disable".to_owned()), ..self.clone() }
    }

    pub fn is_disabled(&self) -> bool {
        self.user_status.as_deref().is_some_and(|status| status.eq_ignore_ascii_case("disable"))
    }

    /// Returns whether the user may do everything.
    pub fn is_administrator(&self) -> bool {
        self.user_type.as_deref().is_some_and(|kind| kind.eq_ignore_ascii_case("Super"))
    }
}

impl fmt::Debug for User {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "User({})", self.username)
    }
}

/// The rights of one user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserRights {
    /// `User:` and the name.
    subject: String,
    #[serde(default, deserialize_with = "json::or_default")]
    policies: Vec<Policy>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Policy {
    #[serde(default)]
    policy_type: Option<String>,
    #[serde(default, deserialize_with = "json::or_default")]
    entries: Vec<Entry>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Entry {
    resource: String,
    #[serde(default, deserialize_with = "json::or_default")]
    actions: Vec<String>,
    /// Where the user must connect from; anywhere without it.
    #[serde(default, deserialize_with = "json::or_default")]
    source_ips: Vec<String>,
    /// `Allow` or `Deny`.
    #[serde(default)]
    decision: Option<String>,
}

/// The policy that counts if no entry of `Custom` matches.
const FALLBACK: &str = "Default";

impl UserRights {
    pub fn new(user: &str, rights: &[Right]) -> Self {
        let entry = |right: &Right| Entry {
            resource: right.resource.0.clone(),
            actions: right.actions.0.iter().cloned().collect(),
            source_ips: right.networks.0.iter().map(|it| it.0.clone()).collect(),
            decision: Some(right.decision.name().to_owned()),
        };
        let policy = |(name, fallback): (&str, bool)| {
            let entries: Vec<Entry> = rights.iter().filter(|it| it.fallback == fallback).map(entry).collect();
            (!entries.is_empty()).then(|| Policy { policy_type: Some(name.to_owned()), entries })
        };
        let policies = [("Custom", false), (FALLBACK, true)].into_iter().filter_map(policy).collect();
        Self { subject: format!("User:{user}"), policies }
    }

    /// Returns the user's name.
    pub fn user(&self) -> &str {
        self.subject.strip_prefix("User:").unwrap_or(&self.subject)
    }

    /// Returns every right. One with an unknown decision counts as a Deny, so that it is not replaced unasked.
    pub fn all(&self) -> Vec<Right> {
        let rights = self.policies.iter().flat_map(|policy| {
            policy.entries.iter().map(|entry| Right {
                resource: Resource(entry.resource.clone()),
                fallback: policy.policy_type.as_deref().is_some_and(|it| it.eq_ignore_ascii_case(FALLBACK)),
                actions: Actions(entry.actions.iter().cloned().collect()),
                networks: Networks(entry.source_ips.iter().map(|it| Network(it.to_ascii_lowercase())).collect()),
                decision: entry.decision.as_deref().and_then(|it| it.parse().ok()).unwrap_or(Decision::Deny),
            })
        });
        rights.collect()
    }
}

impl Broker {
    /// Returns all users with their passwords (code 3005). Only an administrator gets an answer.
    ///
    /// # Errors
    /// Those of [`super::Client::call`], and [`RemotingError::Malformed`].
    pub async fn users(&self) -> Result<Vec<User>, RemotingError> {
        self.list(RequestCode::AuthListUser).await
    }

    /// Returns the rights of all users that have any (code 3010).
    ///
    /// # Errors
    /// See [`Broker::users`].
    pub async fn rights(&self) -> Result<Vec<UserRights>, RemotingError> {
        self.list(RequestCode::AuthListAcl).await
    }

    /// Creates a user (code 3001).
    ///
    /// # Errors
    /// The user exists, or see [`super::Client::call`].
    pub async fn create_user(&self, user: &User) -> Result<(), RemotingError> {
        self.put(RequestCode::AuthCreateUser, "username", &user.username, json!(user).to_string()).await
    }

    /// Gives an existing user another key, type and status (code 3002).
    ///
    /// # Errors
    /// There is no such user, or see [`super::Client::call`].
    pub async fn update_user(&self, user: &User) -> Result<(), RemotingError> {
        self.put(RequestCode::AuthUpdateUser, "username", &user.username, json!(user).to_string()).await
    }

    /// Grants rights to an existing user (code 3006). The broker replaces what the user may do with each resource that is
    /// named, and keeps the others.
    ///
    /// # Errors
    /// There is no such user, or see [`super::Client::call`].
    pub async fn grant(&self, rights: &UserRights) -> Result<(), RemotingError> {
        self.put(RequestCode::AuthCreateAcl, "subject", &rights.subject, json!(rights).to_string()).await
    }

    /// Takes all rights from the user that has these (code 3008).
    ///
    /// # Errors
    /// The user has none, or see [`super::Client::call`].
    pub async fn revoke(&self, rights: &UserRights) -> Result<(), RemotingError> {
        self.put(RequestCode::AuthDeleteAcl, "subject", &rights.subject, String::new()).await
    }

    async fn put(&self, code: RequestCode, field: &str, value: &str, body: String) -> Result<(), RemotingError> {
        self.endpoint.call(Request::new(code).field(field, value).body(body)).await.map(drop)
    }

    async fn list<T: DeserializeOwned>(&self, code: RequestCode) -> Result<Vec<T>, RemotingError> {
        let answer = self.endpoint.call(Request::new(code)).await?;
        // A broker that has none answers without a body.
        if answer.body.is_empty() {
            return Ok(Vec::new());
        }
        json::from_slice(&answer.body).map_err(|error| self.endpoint.malformed(code, Malformation::Json(error)))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn rights_of_5_5_0_are_read_and_a_password_is_not_shown() {
        let text = r#"[{"policies":[{"entries":[{"actions":["Pub"],"decision":"Allow","resource":"Topic:Orders"},{"actions":["Sub"],"decision":"Deny","resource":"Topic:*"}],"policyType":"Custom"}],"subject":"User:orders-app"}]"#;
        let rights: Vec<UserRights> = json::from_slice(text.as_bytes()).unwrap();
        assert_eq!(rights[0].user(), "orders-app");
        let all = Vec::from_iter(rights[0].all().iter().map(ToString::to_string));
        assert_eq!(all, ["Allow Pub on Topic:Orders from anywhere", "Deny Sub on Topic:* from anywhere"]);
        assert_eq!(UserRights::new("orders-app", &rights[0].all()), rights[0]);
        let user: User = json::from_slice(
            br#"{"password":"0123456789","userStatus":"enable","userType":"Super","username":"admin"}"#,
        )
        .unwrap();
        assert!(user.is_administrator() && format!("{user:?}") == "User(admin)");
    }
}
