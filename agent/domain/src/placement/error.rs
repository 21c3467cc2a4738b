use crate::language::Text;
use crate::vocabulary::{BrokerName, HostName, Role};

/// Why no placement is possible.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PlacementError {
    #[error("{}", text!("no host can run brokers", "没有主机可以运行 broker"))]
    NoBrokerHost,
    #[error("{}", text!("{group} cannot get its topics from {from}: the cluster has no other group of that name. Correct or delete its topics_from", "{group} 无法从 {from} 得到主题：集群中没有叫这个名字的其他组。请改正或删除它的 topics_from"))]
    NoTopicsFrom { group: BrokerName, from: BrokerName },
    /// All other hosts are missing or excluded.
    #[error("{}", text!("no host is left for the slave of {group}: it cannot run on its master's host", "没有主机可以运行 {group} 的从节点：它不能与主节点在同一台主机上"))]
    NoHostForSlave {
        /// The group of the slave.
        group: BrokerName,
    },
    /// There are fewer possible hosts than the group has members.
    #[error("{}", text!("group {group} needs {wanted} hosts with brokers, but the file has {found}", "组 {group} 需要 {wanted} 台运行 broker 的主机，而只有 {found} 台"))]
    TooFewHosts {
        group: BrokerName,
        /// The number of its members.
        wanted: usize,
        /// The number of possible hosts.
        found: usize,
    },
    /// The new members know nothing, and would outvote those that know what was stored.
    #[error("{}", text!("{what} would keep only {kept} of {members} members: change one host at a time, and wait until all members \
         are in sync again", "{what} 的 {members} 个成员中只会留下 {kept} 个：一次只换一台主机，并等到所有成员重新同步"))]
    TooManyMoved {
        /// A group, or the controllers.
        what: Text,
        /// The number of members that stay.
        kept: usize,
        /// The number of all members.
        members: usize,
    },
    /// The file sets `zones = "require"`, but the loss of one zone could take a whole group with it.
    #[error("{}", text!("cluster.zones is \"require\", but {group} would have two members in one zone, or on a host without a zone ({first}, {second}): \
         change the zones of the hosts, or pin the group to other hosts", "cluster.zones 是 \"require\"，而 {group} 会有两个成员在同一个 zone，或在没有 zone 的主机上（{first}、{second}）：给主机设置不同的 zone，或把该组固定到其他主机"))]
    OneZone {
        group: BrokerName,
        /// The host of one member.
        first: HostName,
        /// The host of another member.
        second: HostName,
    },
    /// The file sets `layout = "role"`, which has one folder for each role.
    #[error("{}", text!("layout \"role\" has one folder for a {role}, but host {host} would run {count}: use layout \"instance\"", "布局 \"role\" 给 {role} 只有一个目录，而主机 {host} 要运行 {count} 个；用布局 \"instance\""))]
    LayoutTooSmall {
        host: HostName,
        /// The role that occurs more than once.
        role: Role,
        /// How many instances of the role the host would run.
        count: usize,
    },
    /// The file does not say which groups must leave.
    #[error("{}", text!("cluster.groups is {groups}, but {there} groups have messages on hosts that stay ({names}): add a [[group]] for each one \
         to keep", "cluster.groups 是 {groups}，而有 {there} 个组在留下的主机上有消息（{names}）：用 [[group]] 逐个写明要保留的组"))]
    WhichGroups {
        /// The wanted number of groups.
        groups: usize,
        /// The present number of groups.
        there: usize,
        /// The names of the present groups.
        names: String,
    },
    /// The file would add, move or remove a broker, or name another mode, while the groups may be in different modes.
    #[error("{}", text!("the cluster is half converted, so its mode, groups and members cannot change: finish with `rocketmq-agent cluster convert MODE` first", "集群只转换了一部分，它的模式、组和成员不能改变：请先用 `rocketmq-agent cluster convert MODE` 完成转换"))]
    HalfConverted,
    /// An edited file converts no store.
    #[error("{}", text!("an edited file does not change the mode of {group}: use `rocketmq-agent cluster convert MODE`", "编辑文件不能改变 {group} 的模式：请用 `rocketmq-agent cluster convert MODE`"))]
    OtherMode { group: BrokerName },
    /// No port is left.
    #[error("{}", text!("host {host} has no free block of ports for {group} from port {first} up", "主机 {host} 上从端口 {first} 起没有给 {group} 的一组空闲端口"))]
    NoPorts {
        group: BrokerName,
        host: HostName,
        /// The first port that was tried.
        first: u16,
    },
}
