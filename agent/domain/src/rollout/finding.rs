//! What a restart waits for.

use crate::messages::findings;

findings! {
    MANUAL: "manual",
        "the cluster file leaves restarts to the operator",
        "run `rocketmq-agent restart {instance}` on {host}, or set restart = \"auto\" under [rollout] in cluster.toml, on every host"
        => "集群文件把重启留给人来做",
        "在 {host} 上 `rocketmq-agent restart {instance}`，或在每台主机 cluster.toml 的 [rollout] 下写 restart = \"auto\"";
    MANUAL_PENDING: "manual",
        "it runs with an older configuration; a restart is pending", ""
        => "它运行所用的是旧配置；等待重启", "";
    IN_FLIGHT: "in-flight",
        "the {role}‹ of {of}› on {on} {phase}", ""
        => "{role}（{on}‹ 的 {of}›）{phase}", "";
    NOT_READY: "not-ready",
        "the {role}‹ of {of}› on {on} is {state}‹: {of.what}›", "‹on {on}: {of.fix}›"
        => "{role}（{on}‹ 的 {of}›）{state}‹：{of.what}›", "‹在 {on} 上：{of.fix}›";
    NOT_READY_ITSELF: "not-ready",
        "it is itself {state}‹: {of.what}›",
        "‹if that does not help: `rocketmq-agent restart {instance} --now` on {host}›"
        => "它自己{state}‹：{of.what}›",
        "‹如果没有用，在 {host} 上 `rocketmq-agent restart {instance} --now`›";
    NOT_ITS_TURN: "not-its-turn",
        "the {role}‹ of {of}› on {on} restarts first", ""
        => "{role}（{on}‹ 的 {of}›）排在它前面", "";
    ONLY_MASTER: "only-master",
        "it is the only master: without it, no messages are accepted",
        "‹run `rocketmq-agent restart {instance} --now` on {host} at a time of your choice›"
        => "它是唯一的主节点：没有它就没有谁接收消息",
        "‹选一个合适的时间，在 {host} 上 `rocketmq-agent restart {instance} --now`›";
    DOWNGRADE: "unsafe-downgrade",
        "it keeps the newer release until its next crash or boot: {why}",
        "apply a cluster file with the newer release again. To give that data up: `rocketmq-agent restart {instance} --now` on {host}"
        => "它保留较新的版本，直到下一次崩溃或开机：{why}",
        "重新应用写有较新版本的集群文件。如果要放弃这些数据：在 {host} 上 `rocketmq-agent restart {instance} --now`";
    DOWNGRADE_BARRED: "unsafe-downgrade",
        "it has ended unchecked on its way back to {version}, and may have {what}, which that release cannot read",
        "apply a cluster file with the newer release again. To give those messages up, delete {path}"
        => "它在退回 {version} 的途中未经检查就结束了，而且可能有该版本读不了的{what}",
        "重新应用写有较新版本的集群文件。如果要放弃这些消息，请删除 {path}";
    REPAIR_WAITS: "repair-waits" [Alarm],
        "a repair needs a restart of this slave, and its master cannot go on alone: sends‹ to {topics}› would fail for about a minute",
        "run `rocketmq-agent restart {instance}` on {host} at a time of your choice"
        => "修复需要重启这个从节点，而它的主节点不能独自继续：‹发往 {topics} 的›发送会失败约一分钟",
        "选一个合适的时间，在 {host} 上运行 `rocketmq-agent restart {instance}`";
    HOST_BLOCKED: "host-blocked",
        "{host}: {of.what}", "‹{of.fix}›"
        => "{host} 停在一步：{of.what}", "‹{of.fix}›";
    DRAINING_BEGINS: "draining",
        "its write permission is being removed", ""
        => "正在请写入者离开它", "";
    DRAINING_ROUTES: "draining",
        "clients learn within 30 s that it accepts no more messages", ""
        => "客户端在 30 秒内会知道它不再接收消息", "";
    DRAINING_SENDS: "draining",
        "clients still send to it", ""
        => "仍有客户端向它发送", "";
    DRAINING_SLAVE: "draining",
        "its slave has not caught up yet", ""
        => "它的从节点还没有全部消息", "";
    HANDING_OVER: "handing-over",
        "no other member is the master yet", ""
        => "正在让另一个成员成为主节点", "";
    INSTANCE_UNKNOWN: "instance-unknown",
        "the agent on {on} does not know its {role}‹ of {of}›", "give every host the same cluster.toml"
        => "{on} 的 agent 不知道 {role}（{on}‹ 的 {of}›）", "让每台主机的 cluster.toml 相同";
    NAMESRV_UNSEEN: "not-ready",
        "the {role}‹ of {of}› on {on}: {of.what}", "‹{of.fix}›"
        => "{role}（{on}‹ 的 {of}›）：{of.what}", "‹{of.fix}›";
    ONLY_NAMESRV: "only-namesrv",
        "it is the only NameServer: without it, clients find no broker", ""
        => "它是唯一的 NameServer：没有它，客户端找不到任何 broker", "";
    ONLY_CONTROLLER: "only-controller",
        "it is the only controller: without it, no group gets a new master", ""
        => "它是唯一的 controller：没有它，任何组都得不到新的主节点", "";
    ONLY_PROXY: "only-proxy",
        "it is the only proxy: without it, gRPC clients cannot send or receive", ""
        => "它是唯一的 proxy：没有它，gRPC 客户端什么也做不了", "";
    DRAINING_LENT: "draining",
        "its slave is not back in sync yet", ""
        => "直到它的从节点回来并同步", "";
    DRAINING_ASKED: "draining",
        "the master's agent has been asked to drain it", ""
        => "已请它的主节点的 agent 这样做", "";
    ALONE_ASKED: "draining",
        "its master has not confirmed SYNC_FLUSH yet", ""
        => "它的主节点还没有确认 SYNC_FLUSH", "";
    NOT_READY_AGAIN: "not-ready",
        "it is {state}", "‹{of.what}›"
        => "它{state}", "‹{of.what}›";
    NO_HANDOVER: "no-handover",
        "no other member took over as master with the group in sync", ""
        => "它的组没有换到另一个主节点并与之同步", "";
    PERMISSION: "permission",
        "it still runs with {key} = {has}", ""
        => "它运行所用的 {key} = {has}", "";
    HANDOVER_NEXT: "handing-over",
        "it hands its group over next",
        ""
        => "它接下来要把组交出去",
        "";
}
