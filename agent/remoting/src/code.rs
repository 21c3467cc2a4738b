//! Request and response codes of the remoting protocol, with RocketMQ's names for them. Source: RocketMQ 5.5.0
//! `RequestCode`, `ResponseCode`, `RemotingSysResponseCode`.

use std::fmt;

/// A request that this agent sends. There is no variant for other codes, because some peers never answer a code that
/// they do not know (brokers up to 4.9.0 and 4.x NameServers).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[repr(i32)]
pub enum RequestCode {
    /// Reads messages from one queue (broker).
    PullMessage = 11,
    /// Sets a consumer group's offset in one queue (broker).
    UpdateConsumerOffset = 15,
    /// Creates or changes a topic (broker).
    UpdateAndCreateTopic = 17,
    /// Reads every topic's configuration (broker).
    GetAllTopicConfig = 21,
    /// Changes configuration keys of a running broker.
    UpdateBrokerConfig = 25,
    /// Reads the effective configuration of a broker.
    GetBrokerConfig = 26,
    /// Reads a broker's statistics.
    GetBrokerRuntimeInfo = 28,
    /// Finds the offset of the message that is nearest to a time (broker).
    SearchOffsetByTimestamp = 29,
    /// Reads the offset that a queue's next message will get (broker).
    GetMaxOffset = 30,
    /// Reads the offset of a queue's oldest message (broker).
    GetMinOffset = 31,
    /// The store time of a queue's first message.
    GetEarliestMsgStoretime = 32,
    /// Reads the message at an offset of the commit log (broker).
    ViewMessageById = 33,
    /// Reads every group's consumer offsets (broker).
    GetAllConsumerOffset = 43,
    /// Reads how far each delay level has been delivered (broker).
    GetAllDelayOffset = 45,
    /// Sets one key of a NameServer's KV configuration.
    PutKvConfig = 100,
    /// Removes a broker from a NameServer.
    UnregisterBroker = 104,
    /// Reads the brokers and queues of a topic (NameServer).
    GetRouteInfoByTopic = 105,
    /// Reads every broker that a NameServer knows.
    GetBrokerClusterInfo = 106,
    /// Creates or changes a consumer group (broker).
    UpdateAndCreateSubscriptionGroup = 200,
    /// Reads every consumer group's configuration (broker).
    GetAllSubscriptionGroupConfig = 201,
    /// Lists the connections of a consumer group (broker).
    GetConsumerConnectionList = 203,
    /// Deletes a consumer group, with its offsets if the request says so (broker).
    DeleteSubscriptionGroup = 207,
    /// Reads a consumer group's offsets, and the ends of their queues (broker).
    GetConsumeStats = 208,
    /// Deletes a topic and its queues (broker).
    DeleteTopicInBroker = 215,
    /// Lists the topics that a broker has made for itself (broker).
    GetSystemTopicListFromBroker = 305,
    /// Deletes the route of a topic (NameServer).
    DeleteTopicInNamesrv = 216,
    /// Reads one namespace of a NameServer's KV configuration.
    GetKvListByNamespace = 219,
    /// Moves running consumers to another offset (broker).
    InvokeBrokerToResetOffset = 222,
    /// Stores one message (broker). This is the short-key form of code 10.
    SendMessageV2 = 310,
    /// Changes configuration keys of a running NameServer.
    UpdateNamesrvConfig = 318,
    /// Reads the effective configuration of a NameServer.
    GetNamesrvConfig = 319,
    /// Lists the connections of all producers, from 4.9.4 on (broker).
    GetAllProducerInfo = 328,
    GetTopicStatsInfo = 202,
    GetAllTopicListFromNameserver = 206,
    GetConsumerRunningInfo = 307,
    /// Tells a slave the lowest brokerId of its group, from 5.0.0 on.
    NotifyMinBrokerIdChange = 905,
    /// Tells a slave its master's addresses, from 5.0.0 on.
    ExchangeBrokerHaInfo = 906,
    /// Reads a broker's replication state, from 5.0.0 on.
    GetBrokerHaStatus = 907,
    /// Orders the election of a master (leader of the controllers).
    ControllerElectMaster = 1002,
    /// Reads which controller is the leader (any controller).
    ControllerGetMetadataInfo = 1005,
    /// Reads which members of groups are in sync (leader of the controllers).
    ControllerGetSyncStateData = 1006,
    /// Reads the offsets at which the masters of its group began (broker with controllers).
    GetBrokerEpochCache = 1007,
    /// Tells the result of an election (broker with controllers).
    NotifyBrokerRoleChanged = 1008,
    /// Forgets members of a group (leader of the controllers).
    CleanBrokerData = 1011,
    /// Creates a user (broker with ACL 2.0).
    AuthCreateUser = 3001,
    /// Changes a user's password (broker with ACL 2.0).
    AuthUpdateUser = 3002,
    /// Reads all users (broker with ACL 2.0).
    AuthListUser = 3005,
    /// Grants rights to a user (broker with ACL 2.0).
    AuthCreateAcl = 3006,
    /// Takes all rights from a user (broker with ACL 2.0).
    AuthDeleteAcl = 3008,
    /// Reads the rights of all users (broker with ACL 2.0).
    AuthListAcl = 3010,
}

impl RequestCode {
    /// Returns the number used on the wire.
    pub const fn number(self) -> i32 {
        self as i32
    }

    /// Returns whether the request changes nothing. A code that is not listed counts as a write.
    pub const fn is_read(self) -> bool {
        matches!(
            self,
            Self::PullMessage
                | Self::GetAllTopicConfig
                | Self::GetBrokerConfig
                | Self::GetBrokerRuntimeInfo
                | Self::SearchOffsetByTimestamp
                | Self::GetMaxOffset
                | Self::GetMinOffset
                | Self::GetEarliestMsgStoretime
                | Self::ViewMessageById
                | Self::GetAllConsumerOffset
                | Self::GetAllDelayOffset
                | Self::GetRouteInfoByTopic
                | Self::GetBrokerClusterInfo
                | Self::GetAllSubscriptionGroupConfig
                | Self::GetConsumerConnectionList
                | Self::GetSystemTopicListFromBroker
                | Self::GetConsumeStats
                | Self::GetKvListByNamespace
                | Self::GetNamesrvConfig
                | Self::GetAllProducerInfo
                | Self::GetTopicStatsInfo
                | Self::GetAllTopicListFromNameserver
                | Self::GetConsumerRunningInfo
                | Self::GetBrokerHaStatus
                | Self::ControllerGetMetadataInfo
                | Self::ControllerGetSyncStateData
                | Self::GetBrokerEpochCache
                | Self::AuthListUser
                | Self::AuthListAcl
        )
    }

    /// Returns RocketMQ's own name, as in its logs and sources.
    pub const fn name(self) -> &'static str {
        match self {
            Self::PullMessage => "PULL_MESSAGE",
            Self::UpdateConsumerOffset => "UPDATE_CONSUMER_OFFSET",
            Self::UpdateAndCreateTopic => "UPDATE_AND_CREATE_TOPIC",
            Self::GetAllTopicConfig => "GET_ALL_TOPIC_CONFIG",
            Self::UpdateBrokerConfig => "UPDATE_BROKER_CONFIG",
            Self::GetBrokerConfig => "GET_BROKER_CONFIG",
            Self::GetBrokerRuntimeInfo => "GET_BROKER_RUNTIME_INFO",
            Self::SearchOffsetByTimestamp => "SEARCH_OFFSET_BY_TIMESTAMP",
            Self::GetMaxOffset => "GET_MAX_OFFSET",
            Self::GetMinOffset => "GET_MIN_OFFSET",
            Self::GetEarliestMsgStoretime => "GET_EARLIEST_MSG_STORETIME",
            Self::ViewMessageById => "VIEW_MESSAGE_BY_ID",
            Self::InvokeBrokerToResetOffset => "INVOKE_BROKER_TO_RESET_OFFSET",
            Self::GetAllConsumerOffset => "GET_ALL_CONSUMER_OFFSET",
            Self::GetAllDelayOffset => "GET_ALL_DELAY_OFFSET",
            Self::PutKvConfig => "PUT_KV_CONFIG",
            Self::UnregisterBroker => "UNREGISTER_BROKER",
            Self::GetRouteInfoByTopic => "GET_ROUTEINFO_BY_TOPIC",
            Self::GetBrokerClusterInfo => "GET_BROKER_CLUSTER_INFO",
            Self::UpdateAndCreateSubscriptionGroup => "UPDATE_AND_CREATE_SUBSCRIPTIONGROUP",
            Self::GetAllSubscriptionGroupConfig => "GET_ALL_SUBSCRIPTIONGROUP_CONFIG",
            Self::GetConsumerConnectionList => "GET_CONSUMER_CONNECTION_LIST",
            Self::DeleteSubscriptionGroup => "DELETE_SUBSCRIPTIONGROUP",
            Self::GetSystemTopicListFromBroker => "GET_SYSTEM_TOPIC_LIST_FROM_BROKER",
            Self::GetConsumeStats => "GET_CONSUME_STATS",
            Self::DeleteTopicInBroker => "DELETE_TOPIC_IN_BROKER",
            Self::DeleteTopicInNamesrv => "DELETE_TOPIC_IN_NAMESRV",
            Self::GetKvListByNamespace => "GET_KVLIST_BY_NAMESPACE",
            Self::SendMessageV2 => "SEND_MESSAGE_V2",
            Self::UpdateNamesrvConfig => "UPDATE_NAMESRV_CONFIG",
            Self::GetNamesrvConfig => "GET_NAMESRV_CONFIG",
            Self::GetTopicStatsInfo => "GET_TOPIC_STATS_INFO",
            Self::GetAllTopicListFromNameserver => "GET_ALL_TOPIC_LIST_FROM_NAMESERVER",
            Self::GetConsumerRunningInfo => "GET_CONSUMER_RUNNING_INFO",
            Self::GetAllProducerInfo => "GET_ALL_PRODUCER_INFO",
            Self::NotifyMinBrokerIdChange => "NOTIFY_MIN_BROKER_ID_CHANGE",
            Self::ExchangeBrokerHaInfo => "EXCHANGE_BROKER_HA_INFO",
            Self::GetBrokerHaStatus => "GET_BROKER_HA_STATUS",
            Self::ControllerElectMaster => "CONTROLLER_ELECT_MASTER",
            Self::ControllerGetMetadataInfo => "CONTROLLER_GET_METADATA_INFO",
            Self::ControllerGetSyncStateData => "CONTROLLER_GET_SYNC_STATE_DATA",
            Self::GetBrokerEpochCache => "GET_BROKER_EPOCH_CACHE",
            Self::NotifyBrokerRoleChanged => "NOTIFY_BROKER_ROLE_CHANGED",
            Self::CleanBrokerData => "CLEAN_BROKER_DATA",
            Self::AuthCreateUser => "AUTH_CREATE_USER",
            Self::AuthUpdateUser => "AUTH_UPDATE_USER",
            Self::AuthListUser => "AUTH_LIST_USER",
            Self::AuthCreateAcl => "AUTH_CREATE_ACL",
            Self::AuthDeleteAcl => "AUTH_DELETE_ACL",
            Self::AuthListAcl => "AUTH_LIST_ACL",
        }
    }
}

impl fmt::Display for RequestCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.name(), self.number())
    }
}

/// The code of an answer. It can be any number; [`ResponseCode::name`] knows those that this agent can meet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct ResponseCode(pub i32);

/// Defines the constants and [`ResponseCode::name`] from one table, so that they always match.
macro_rules! response_codes {
    ($($name:ident = $number:literal, $meaning:literal;)*) => {
        impl ResponseCode {
            $(#[doc = $meaning] pub const $name: Self = Self($number);)*

            /// Returns RocketMQ's own name for the code.
            pub const fn name(self) -> Option<&'static str> {
                match self.0 {
                    $($number => Some(stringify!($name)),)*
                    _ => None,
                }
            }
        }
    };
}

response_codes! {
    SUCCESS = 0, "Done.";
    SYSTEM_ERROR = 1, "Failed, see the remark.";
    SYSTEM_BUSY = 2, "Overload; also what a 5.x slave answers to a message or a pull it may not take.";
    REQUEST_CODE_NOT_SUPPORTED = 3, "The peer does not know the request code.";
    TRANSACTION_FAILED = 4, "A transaction failed.";
    FLUSH_DISK_TIMEOUT = 10, "Stored, but not on disk in time.";
    SLAVE_NOT_AVAILABLE = 11, "Stored, but there is no slave, or it is too far behind.";
    FLUSH_SLAVE_TIMEOUT = 12, "Stored, but the slave did not acknowledge in time.";
    MESSAGE_ILLEGAL = 13, "The message or its topic name breaks a rule.";
    SERVICE_NOT_AVAILABLE = 14, "The store does not write: disk full, shutting down, or a 4.x slave.";
    VERSION_NOT_SUPPORTED = 15, "The request is of a version the peer does not take.";
    NO_PERMISSION = 16, "Permission of the topic, broker or user does not allow it.";
    TOPIC_NOT_EXIST = 17, "No such topic.";
    TOPIC_EXIST_ALREADY = 18, "The topic is there already.";
    PULL_NOT_FOUND = 19, "No message at that offset yet.";
    PULL_RETRY_IMMEDIATELY = 20, "Nothing here matched, or the messages cannot be read here: ask again.";
    PULL_OFFSET_MOVED = 21, "The offset is outside of the queue.";
    QUERY_NOT_FOUND = 22, "Nothing found.";
    SUBSCRIPTION_PARSE_FAILED = 23, "The subscription cannot be read.";
    SUBSCRIPTION_NOT_EXIST = 24, "The consumer group has no such subscription.";
    SUBSCRIPTION_NOT_LATEST = 25, "The subscription is outdated.";
    SUBSCRIPTION_GROUP_NOT_EXIST = 26, "No such consumer group.";
    INVALID_PARAMETER = 29, "A parameter breaks a rule (5.x).";
    CONSUMER_NOT_ONLINE = 206, "The consumer group has no connection.";
    FLOW_CONTROL = 215, "A limit was reached (5.x).";
    NOT_LEADER_FOR_QUEUE = 501, "A static topic's queue lives elsewhere (5.x).";
    GO_AWAY = 1500, "The peer shuts down: use another connection (5.x).";
    CONTROLLER_NOT_LEADER = 2007, "This controller is not the leader.";
    CONTROLLER_BROKER_METADATA_NOT_EXIST = 2008, "The controller does not know the broker.";
    USER_NOT_EXIST = 3001, "No such user (ACL 2.0).";
    POLICY_NOT_EXIST = 3002, "No such policy (ACL 2.0).";
}

impl fmt::Display for ResponseCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.name() {
            Some(name) => write!(f, "{name} ({})", self.0),
            None => write!(f, "{}", text!("response code {}", "回答码 {}", self.0)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_print_their_name_and_number() {
        assert_eq!(RequestCode::GetBrokerRuntimeInfo.to_string(), "GET_BROKER_RUNTIME_INFO (28)");
        assert_eq!(ResponseCode(11), ResponseCode::SLAVE_NOT_AVAILABLE);
        assert_eq!(ResponseCode(11).to_string(), "SLAVE_NOT_AVAILABLE (11)");
        assert_eq!(ResponseCode(-7).to_string(), "response code -7");
    }
}
