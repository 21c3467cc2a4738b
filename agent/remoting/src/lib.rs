//! The part of RocketMQ's remoting protocol that the agent needs, for 4.7 to 5.5.0: requests to NameServers, brokers
//! and controllers over one persistent TCP connection for each address. This crate makes no decisions.
//!
//! | code | request | to | call |
//! |---|---|---|---|
//! | 106 | GET_BROKER_CLUSTER_INFO | NameServer | [`NameServer::cluster_info`] |
//! | 105 | GET_ROUTEINFO_BY_TOPIC | NameServer | [`NameServer::route_info`] |
//! | 206 | GET_ALL_TOPIC_LIST_FROM_NAMESERVER | NameServer | [`NameServer::topics`] |
//! | 104 | UNREGISTER_BROKER | NameServer | [`NameServer::unregister_broker`] |
//! | 318, 319 | UPDATE_NAMESRV_CONFIG, GET_NAMESRV_CONFIG | NameServer | [`NameServer::support_acting_masters`] |
//! | 28 | GET_BROKER_RUNTIME_INFO | broker | [`Broker::runtime_info`] |
//! | 907 | GET_BROKER_HA_STATUS (5.x) | broker | [`Broker::ha_status`] |
//! | 26 | GET_BROKER_CONFIG | broker | [`Broker::config`] |
//! | 25 | UPDATE_BROKER_CONFIG | broker | [`Broker::update_config`] |
//! | 21 | GET_ALL_TOPIC_CONFIG | broker | [`Broker::topics`] |
//! | 305 | GET_SYSTEM_TOPIC_LIST_FROM_BROKER | broker | [`Broker::system_topics`] |
//! | 15 | UPDATE_CONSUMER_OFFSET | broker | [`Broker::set_offset`] |
//! | 17 | UPDATE_AND_CREATE_TOPIC | broker | [`Broker::create_topic`] |
//! | 43 | GET_ALL_CONSUMER_OFFSET | broker | [`Broker::consumer_offsets`] |
//! | 201 | GET_ALL_SUBSCRIPTIONGROUP_CONFIG | broker | [`Broker::subscription_groups`] |
//! | 200 | UPDATE_AND_CREATE_SUBSCRIPTIONGROUP | broker | [`Broker::create_subscription_group`] |
//! | 207 | DELETE_SUBSCRIPTIONGROUP | broker | [`Broker::delete_group`] |
//! | 203, 208 | GET_CONSUMER_CONNECTION_LIST, GET_CONSUME_STATS | broker | [`Broker::consumers`], [`Broker::progress`] |
//! | 202, 307 | GET_TOPIC_STATS_INFO, GET_CONSUMER_RUNNING_INFO | broker | [`Broker::last_send`], [`Broker::subscription`] |
//! | 29 | SEARCH_OFFSET_BY_TIMESTAMP | broker | [`Broker::newest_offset`] |
//! | 30, 31 | GET_MAX_OFFSET, GET_MIN_OFFSET | broker | [`Broker::max_offset`], [`Broker::min_offset`] |
//! | 32 | GET_EARLIEST_MSG_STORETIME | broker | [`Broker::has_first_message`] |
//! | 33 | VIEW_MESSAGE_BY_ID | broker | [`Broker::message_at`] |
//! | 222 | INVOKE_BROKER_TO_RESET_OFFSET | broker | [`Broker::reset_queue`], [`Broker::reset_consumers`] |
//! | 310 | SEND_MESSAGE_V2 | broker | [`Broker::send`] |
//! | 11 | PULL_MESSAGE | broker | [`Broker::pull`] |
//! | 3005, 3010 | AUTH_LIST_USER, AUTH_LIST_ACL (5.3) | broker | [`Broker::users`], [`Broker::rights`] |
//! | 3001, 3002 | AUTH_CREATE_USER, AUTH_UPDATE_USER (5.3) | broker | [`Broker::create_user`], [`Broker::update_user`] |
//! | 3006, 3008 | AUTH_CREATE_ACL, AUTH_DELETE_ACL (5.3) | broker | [`Broker::grant`], [`Broker::revoke`] |
//! | 328 | GET_ALL_PRODUCER_INFO (4.9.4) | broker | [`Broker::producers`] |
//! | 1005 | CONTROLLER_GET_METADATA_INFO (5.x) | controller | [`Controller::metadata`] |
//! | 1006 | CONTROLLER_GET_SYNC_STATE_DATA (5.x) | their leader | [`Controller::sync_states`] |
//! | 1002 | CONTROLLER_ELECT_MASTER (5.x) | their leader | [`Controller::elect`] |
//!
//! The layers, each using only those before it: [`FrameCodec`] (encodes commands), `connection` (calls over one
//! socket), [`Client`] (a connection for each address, deadlines), [`NameServer`], [`Broker`] and [`Controller`]
//! (requests and the meaning of their answers). A client with a [`Credential`] signs its requests. It uses TLS for the
//! addresses that it is given for this.
//!
//! An error never proves that a process is down. [`RemotingError`] explains what each error means.

#[macro_use]
extern crate rocketmq_agent_domain;

mod broker;
mod client;
mod code;
mod connection;
mod consumers;
mod controller;
mod credential;
mod endpoint;
mod error;
mod fork;
mod frame;
mod ha_status;
mod json;
mod kept;
mod message;
mod namesrv;
mod properties;
mod route;
mod runtime_info;
#[cfg(any(test, feature = "scripted-peer"))]
pub mod scripted_peer;
mod signers;
mod stored_message;
mod subscription_group;
mod throttle;
pub mod tls;
mod topic;
mod user;
mod wake_up;

pub use broker::{Broker, offsets_of};
pub use client::{Client, Request, withhold_writes_while};
pub use code::{RequestCode, ResponseCode};
pub use controller::{Controller, ControllerMetadata, Epoch, Replica, SyncState};
pub use credential::Credential;
pub use error::{Malformation, RemotingError};
pub use frame::{DEFAULT_FRAME_LIMIT, FrameCodec, FrameError, LARGEST_FRAME_LIMIT, RemotingCommand};
pub use ha_status::{ConnectedSlave, HaStatus};
pub use json::{Quoting, from_slice as from_json, quote_integer_keys};
pub use message::{OutgoingMessage, PullOutcome, PullStatus, SendOutcome, SendStatus, TOOLS_CONSUMER_GROUP};
pub use namesrv::{BrokerGroup, ClusterInfo, NameServer};
pub use rocketmq_agent_domain::rocketmq::online::{OnlineConfig, OnlineConfigError, OnlineKey};
pub use route::{Perm, QueueData, TopicRoute};
pub use runtime_info::{LogEnds, RuntimeInfo, ThreadPool};
pub use stored_message::StoredMessage;
pub use subscription_group::{SubscriptionGroup, groups_of};
pub use topic::{TopicConfig, topics_of};
pub use user::{User, UserRights};
pub use wake_up::{HA_HEARTBEAT, WakeUp};
