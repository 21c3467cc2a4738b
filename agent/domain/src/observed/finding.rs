//! Findings about a process, and about a store before a broker starts on it.

use crate::messages::findings;

/// What to do about a store of another mode, in both languages.
const BACK: [&str; 2] = [
    "set cluster.mode back. `rocketmq-agent cluster convert` changes between the modes with slaves and controller. For other modes, create new groups, let consumers finish the old ones, then remove those",
    "把 cluster.mode 改回来。`rocketmq-agent cluster convert` 在带从节点的模式和 controller 之间转换；要换成其他模式，就建立新的组，让消费者消费完旧的组，再撤掉旧的",
];

findings! {
    PROCESS_UNKNOWN: "process-unknown",
        "the state of its process is unknown: {why}", ""
        => "无法查看它的进程：{why}", "";
    STORE_OF_ANOTHER_BROKER: "foreign-store",
        "the store {store} belongs to {owner} of cluster {cluster}, not to {broker} of cluster {own}",
        "move the store away, or give the group its old name with [[group]] in cluster.toml"
        => "存储 {store} 属于集群 {cluster} 的 {owner}，不属于 {own} 的 {broker}",
        "把它移走，或在 cluster.toml 中用 [[group]] 让组用回原来的名字";
    STORE_OF_OTHER_TOPICS: "foreign-store",
        "the store {store} belongs to {owner}, not to {broker}",
        "move the store away, or name the group after the store's owner with [[group]] in cluster.toml"
        => "存储 {store} 属于 {owner}，不属于 {broker}",
        "把它移走，或在 cluster.toml 中用 [[group]] 让组用它的名字";
    STORE_KNOWN_OTHERWISE: "foreign-store",
        "the controllers know the store {store} as {owner} of cluster {cluster}",
        "move the store away, or give the group its old name with [[group]] in cluster.toml"
        => "controller 知道存储 {store} 是集群 {cluster} 的 {owner}",
        "把它移走，或在 cluster.toml 中用 [[group]] 让组用回原来的名字";
    COMMIT_LOG_MOVED: "commit-log-moved",
        "the messages of {store} are in {found}, but the broker would look in {wanted}",
        "set cluster.base_dir and cluster.layout back to their old values"
        => "{store} 的消息在 {found}，而 broker 会在 {wanted} 里找",
        "把 cluster.base_dir 和 cluster.layout 改回来";
    COMMIT_LOG_MISSING: "commit-log-missing",
        "{store} has consume queues, but there is no commit log in {wanted}",
        "move the commit log there; a broker started without it would begin at offset 0 and delete the queues"
        => "{store} 有 consume queue，而 {wanted} 里没有 commit log",
        "把 commit log 移到那里：现在启动的 broker 会从 offset 0 开始，并删除这些队列";
    STORE_OWNER: "store-owner",
        "the broker may not write everything in its store {store}: {strangers}",
        "run `rocketmq-agent doctor --fix` to give these files to the broker's account"
        => "存储 {store} 里有 broker 不能写的东西：{strangers}",
        "`rocketmq-agent doctor --fix` 会把它们交给 broker 的账号";
    OTHER_MEMBER: "other-member",
        "the messages of {store} are in {found}, but the broker would look in {wanted}",
        "move each store back to the host of the member that wrote it; a group that was numbered by hand, such as n10, cannot be adopted: the agent numbers its members from n0"
        => "{store} 的消息在 {found}，而 broker 会在 {wanted} 里找",
        "把每个存储放回写入它的成员所在的主机；手工编号的组（例如 n10）无法接管：agent 从 n0 开始给成员编号";
    OTHER_MODE: "other-mode",
        "the messages of {store} are in {found}, but the broker would look in {wanted}",
        BACK[0]
        => "{store} 的消息在 {found}，而 broker 会在 {wanted} 里找",
        BACK[1];
    IDENTITY_LOST: "identity-lost",
        "the file {store}/brokerIdentity is empty, which happens when power is lost just after a write: the controllers would not recognize the broker",
        "move the folder {store} aside; the broker then joins its group as a new member and copies all messages from the master"
        => "文件 {store}/brokerIdentity 是空的，刚写入的文件遇到断电就会这样：controller 不再认得它",
        "把目录 {store} 移到一边：broker 会作为组的成员重新开始，并从主节点得到所有消息";
    NOT_OF_CONTROLLER_MODE: "other-mode",
        "the store {store} was not created in controller mode",
        BACK[0]
        => "存储 {store} 不是在 controller 模式下建立的",
        BACK[1];
    OF_CONTROLLER_MODE: "other-mode",
        "the store {store} was created in controller mode",
        BACK[0]
        => "存储 {store} 是在 controller 模式下建立的",
        BACK[1];
    STORE_UNKNOWN: "store-unknown",
        "the state of its store is unknown: {why}", ""
        => "无法查看它的存储：{why}", "";
    FOREIGN_CONF: "foreign-conf",
        "{path} was written by hand for another broker or store: {how}",
        "set the same values in cluster.toml (name, group, role, broker.config), or move the other broker's files away"
        => "{path} 是手工为另一个 broker 或存储写的：{how}",
        "在 cluster.toml 中写成一样（名字、组、角色、broker.config），或移走不属于它的东西";
}
