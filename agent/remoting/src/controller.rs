//! Requests to the controllers of 5.x: who their leader is, which members of a group are in sync, and electing another
//! master. Only the leader knows the groups; the others refuse with CONTROLLER_NOT_LEADER. The codes have this meaning
//! from 5.1.1 on.

use super::{Broker, Client, RemotingError, Request, RequestCode, endpoint::Endpoint, json};
use futures_util::future::join_all;
pub use rocketmq_agent_domain::admission::elected::Epoch;
use rocketmq_agent_domain::{health::facts, language::Text};
use serde::Deserialize;
use std::{collections::BTreeMap, net::SocketAddr, time::Duration};

/// A controller's address and the timeout of each call to it.
#[derive(Debug, Clone)]
pub struct Controller {
    endpoint: Endpoint,
}

/// What a controller reports about the leader (answer to code 1005).
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ControllerMetadata {
    /// `host:port` of the leader. None if there is no leader, or if this controller does not know it.
    pub leader: Option<String>,
    /// Whether this controller is the leader.
    pub is_leader: bool,
}

/// A group's members as the leader sees them (answer to code 1006).
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct SyncState {
    /// Members that have all acknowledged messages. Only one of them can be elected.
    #[serde(deserialize_with = "json::or_default")]
    pub in_sync_replicas: Vec<Replica>,
    #[serde(deserialize_with = "json::or_default")]
    pub not_in_sync_replicas: Vec<Replica>,
    /// The member that was elected last. It may be dead.
    pub master_broker_id: Option<u64>,
    /// The number of that election.
    pub master_epoch: Option<u32>,
}

impl SyncState {
    /// Returns the member that was elected last.
    pub fn master(&self) -> Option<&Replica> {
        let mut all = self.in_sync_replicas.iter().chain(&self.not_in_sync_replicas);
        all.find(|it| Some(it.broker_id) == self.master_broker_id)
    }
}

impl From<&SyncState> for facts::SyncState {
    fn from(state: &SyncState) -> Self {
        let all = || state.in_sync_replicas.iter().chain(&state.not_in_sync_replicas);
        let address = |it: &Replica| it.broker_address.clone();
        Self {
            in_sync: state.in_sync_replicas.iter().map(address).collect(),
            master: state.master().map(address),
            alive: all().filter(|it| it.alive).map(address).collect(),
        }
    }
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct Epochs {
    #[serde(deserialize_with = "json::or_default")]
    epoch_list: Vec<Epoch>,
    broker_id: Option<i64>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct VersionedTable {
    data_version: TableVersion,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct TableVersion {
    state_version: u32,
}

impl Broker {
    /// Returns the last epoch that a master has obeyed; `None` if it names none. Its table of topics has that as a version
    /// (code 21, 5.1.1-5.5.0 `ReplicasManager.changeToMaster`).
    ///
    /// # Errors
    /// Those of [`Client::call`], and [`RemotingError::Malformed`] for an unexpected body.
    pub async fn obeyed_epoch(&self) -> Result<Option<u32>, RemotingError> {
        let table: VersionedTable = self.endpoint.read(Request::new(RequestCode::GetAllTopicConfig)).await?;
        Ok(Some(table.data_version.state_version).filter(|it| *it > 0))
    }

    /// Returns the epochs of a member, oldest first, and whether it is the master (code 1007).
    ///
    /// # Errors
    /// Those of [`Client::call`], and [`RemotingError::Malformed`] for an unexpected body.
    pub async fn epochs(&self) -> Result<(Vec<Epoch>, bool), RemotingError> {
        let said: Epochs = self.endpoint.read(Request::new(RequestCode::GetBrokerEpochCache)).await?;
        Ok((said.epoch_list, said.broker_id == Some(0)))
    }

    /// Tells a member that `master` leads in this epoch (code 1008). The member ignores that if it has heard of this epoch or
    /// a later one. Its in-sync set stays, because the epoch of that is 0 here (5.5.0 `ReplicasManager.changeBrokerRole`).
    ///
    /// # Errors
    /// See [`Client::call`].
    pub async fn announce_epoch(&self, epoch: u32, master: &Replica) -> Result<(), RemotingError> {
        let request = Request::new(RequestCode::NotifyBrokerRoleChanged)
            .field("masterAddress", &master.broker_address)
            .field("masterBrokerId", master.broker_id)
            .field("masterEpoch", epoch)
            .field("syncStateSetEpoch", 0)
            .body(format!(r#"{{"syncStateSet":[{}],"syncStateSetEpoch":0}}"#, master.broker_id));
        self.endpoint.call(request).await.map(drop)
    }
}

/// A member of a group.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Replica {
    /// Its permanent id among the controllers. This is not its id in the NameServers, where a master is always
    /// registered as 0.
    pub broker_id: u64,
    /// Its brokerIP1 and listenPort.
    pub broker_address: String,
    /// Whether the leader receives its heartbeats.
    pub alive: bool,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct SyncStates {
    #[serde(deserialize_with = "json::or_default")]
    replicas_info_table: BTreeMap<String, SyncState>,
}

impl Controller {
    /// Creates a handle for the controller at `host:port`. Each call ends within `timeout`.
    pub fn new(client: &Client, address: impl Into<String>, timeout: Duration) -> Self {
        Self { endpoint: Endpoint { client: client.clone(), address: address.into(), timeout } }
    }

    /// Returns the one of these controllers that says that it leads.
    ///
    /// # Errors
    /// None does.
    pub async fn leader(client: &Client, addresses: &[SocketAddr], timeout: Duration) -> Result<Self, Text> {
        let all: Vec<_> = addresses.iter().map(|it| Self::new(client, it.to_string(), timeout)).collect();
        let said = join_all(all.iter().map(Self::metadata)).await;
        let leader = all.into_iter().zip(said).find_map(|(it, said)| said.ok()?.is_leader.then_some(it));
        leader.ok_or_else(|| text!("no controller leads", "没有 controller 是 leader"))
    }

    /// Returns which controller is the leader (code 1005).
    ///
    /// # Errors
    /// See [`Client::call`].
    pub async fn metadata(&self) -> Result<ControllerMetadata, RemotingError> {
        let answer = self.endpoint.call(Request::new(RequestCode::ControllerGetMetadataInfo)).await?;
        let field = |name: &str| answer.ext_fields.get(name).filter(|text| !text.is_empty());
        let is_leader = field("isLeader").is_some_and(|text| text == "true");
        Ok(ControllerMetadata { leader: field("controllerLeaderAddress").cloned(), is_leader })
    }

    /// Returns the in-sync members of these groups by brokerName (code 1006).
    ///
    /// # Errors
    /// Those of [`Client::call`], and [`RemotingError::Malformed`] for an unexpected body.
    pub async fn sync_states(&self, groups: &[&str]) -> Result<BTreeMap<String, SyncState>, RemotingError> {
        let names: Vec<String> = groups.iter().map(|name| format!("\"{name}\"")).collect();
        let request =
            Request::new(RequestCode::ControllerGetSyncStateData).body(format!("[{}]", names.join(",")).into_bytes());
        Ok(self.endpoint.read::<SyncStates>(request).await?.replicas_info_table)
    }

    /// Returns the in-sync members of one group; none if the controllers do not know it.
    ///
    /// # Errors
    /// See [`Self::sync_states`].
    pub async fn sync_state(&self, group: &str) -> Result<SyncState, RemotingError> {
        Ok(self.sync_states(&[group]).await?.remove(group).unwrap_or_default())
    }

    /// Forgets these members. A group without members is forgotten too (code 1011).
    ///
    /// # Errors
    /// See [`Client::call`]. The leader refuses while one of them is alive.
    pub async fn forget(&self, cluster: &str, group: &str, members: &[u64]) -> Result<(), RemotingError> {
        let request = Request::new(RequestCode::CleanBrokerData)
            .field("clusterName", cluster)
            .field("brokerName", group)
            .field("brokerControllerIdsToClean", members.iter().map(u64::to_string).collect::<Vec<_>>().join(";"))
            .field("isCleanLivingBroker", false);
        self.endpoint.call(request).await.map(drop)
    }

    /// Has the leader log an entry that takes no member from this group. The group must have a member in sync, or the
    /// entry removes it.
    ///
    /// # Errors
    /// See [`Client::call`].
    pub async fn log_blank_entry(&self, cluster: &str, group: &str) -> Result<(), RemotingError> {
        // The controllers count their ids from 1.
        self.forget(cluster, group, &[u32::MAX.into()]).await
    }

    /// Has the leader replace a dead master, as it does itself when it sees one die. With nobody to elect, it records that
    /// the group has no master, and answers with a refusal (code 1002, 5.5.0 `ReplicasInfoManager.electMaster`).
    ///
    /// # Errors
    /// The leader does not answer.
    pub async fn depose(&self, cluster: &str, group: &str) -> Result<(), RemotingError> {
        let request = Request::new(RequestCode::ControllerElectMaster)
            .field("clusterName", cluster)
            .field("brokerName", group)
            .field("brokerId", -1)
            .field("designateElect", false);
        match self.endpoint.call(request).await {
            Err(error) if error.response_code().is_none() => Err(error),
            _ => Ok(()),
        }
    }

    /// Makes this member the master if it is in sync (code 1002).
    ///
    /// # Errors
    /// See [`Client::call`].
    pub async fn elect(&self, cluster: &str, group: &str, broker_id: u64) -> Result<(), RemotingError> {
        let request = Request::new(RequestCode::ControllerElectMaster)
            .field("clusterName", cluster)
            .field("brokerName", group)
            .field("brokerId", broker_id)
            .field("designateElect", true);
        self.endpoint.call(request).await.map(drop)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::scripted_peer::{ScriptedPeer, answer_to};

    const TIMEOUT: Duration = Duration::from_secs(20);

    /// The answers are from controllers of 5.5.0.
    #[tokio::test]
    async fn what_a_leader_says_is_read_and_one_without_a_leader_names_none() {
        let peer = ScriptedPeer::answering(|request| {
            let mut answer = answer_to(request);
            match request.code {
                1005 => {
                    let fields = [("isLeader", "true"), ("controllerLeaderAddress", "127.0.0.3:9882")];
                    answer.ext_fields = fields.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
                }
                _ => answer.body = r#"{"replicasInfoTable":{"broker-a":{"inSyncReplicas":[{"alive":true,"brokerAddress":"127.0.0.1:10911","brokerId":2,"brokerName":"broker-a"}],"masterAddress":"127.0.0.1:10911","masterBrokerId":2,"masterEpoch":2,"notInSyncReplicas":[{"alive":false,"brokerAddress":"127.0.0.3:11111","brokerId":1,"brokerName":"broker-a"}],"syncStateSetEpoch":5}}}"#.into(),
            }
            Some(answer)
        })
        .await;
        let controller = Controller::new(&Client::new(TIMEOUT), &peer.address, TIMEOUT);
        let expected = ControllerMetadata { leader: Some("127.0.0.3:9882".to_owned()), is_leader: true };
        assert_eq!(controller.metadata().await.unwrap(), expected);
        let state = controller.sync_states(&["broker-a"]).await.unwrap().remove("broker-a").unwrap();
        let addresses = |replicas: &[Replica]| replicas.iter().map(|it| it.broker_address.clone()).collect::<Vec<_>>();
        assert_eq!(addresses(&state.in_sync_replicas), ["127.0.0.1:10911"]);
        let silent = ScriptedPeer::answering(|request| Some(answer_to(request))).await;
        let controller = Controller::new(&Client::new(TIMEOUT), &silent.address, TIMEOUT);
        assert_eq!(controller.metadata().await.unwrap(), ControllerMetadata::default());
    }
}
