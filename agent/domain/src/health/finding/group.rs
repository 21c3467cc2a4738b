//! Findings about controllers and about groups that elect their master.

use crate::messages::findings;

findings! {
    CONTROLLER_UNREACHABLE: "controller-unreachable" [ControllerEcho],
        "controller {address} does not answer: {why}", ""
        => "controller {address} 没有回答：{why}", "";
    NO_LEADER: "no-leader" [ControllerEcho],
        "it knows no leader of the controllers ({answering} of {all} answer)",
        "start a majority of the controllers: only then can they elect a leader, and after that masters"
        => "它不知道哪个 controller 是领导者；{all} 个 controller 中有 {answering} 个回答",
        "多数 controller 在运行才能选出领导者，然后才能选出主节点";
    NO_FOLLOWER: "leaders-differ",
        "it leads the controllers, but no other one follows it; a leader whose clock was set back sends no heartbeats",
        "if this stays, run `rocketmq-agent restart INSTANCE --now` on its host"
        => "它是 controller 的领导者，但没有其他 controller 跟随它；时钟被调回的领导者不再发送心跳",
        "如果一直如此，在它的主机上运行 `rocketmq-agent restart INSTANCE --now`";
    RECOUNT: "controller-recount" [ControllerEcho],
        "it may have counted elections twice while it caught up", "wait: the agent restarts it"
        => "它在追赶时可能重复计算了选举", "请等待：agent 会重启它";
    LEADERS_DIFFER: "leaders-differ",
        "the controllers name different leaders: {named}",
        "wait some seconds; if it stays, check that the controllers reach each other"
        => "各 controller 说的领导者不同：{named}", "几秒后会过去；否则就是它们互相连不通";
    MEMBER_NOT_REGISTERED: "not-registered",
        "it is not registered in {group} with NameServer {namesrv}",
        "it registers as soon as ‹a {controller} has given it a role; check the controllers and its broker.log›‹its group has elected a {leader}; check its broker.log›"
        => "NameServer {namesrv} 的 {group} 里没有它",
        "‹{controller} 给它角色之后它就会注册；查看 controller 和它的 broker.log›‹组里选出 {leader} 之后它就会注册；查看它的 broker.log›";
    NO_MASTER: "no-master" [GroupEcho],
        "{group} has no master at NameServer {namesrv}, so clients cannot send to it",
        "‹a {controller} elects a member that is in sync; check that those members run›‹a majority of its {members} must run to elect one›"
        => "NameServer {namesrv} 里 {group} 没有主节点：没有谁能向它发送",
        "‹{controller} 会从同步的成员中选出一个；查看它们是否在运行›‹多数 {members} 在运行才能选出一个›";
    MASTER_NOT_ELECTED: "masters-differ",
        "the NameServers name {master} as the master of {group}, but the controllers have elected {other}",
        "wait: the new master registers every 30 s"
        => "NameServer 说 {group} 的主节点是 {master}，但 controller 选出的是 {other}",
        "请等待：新的主节点每 30 秒注册一次";
    MASTERS_DIFFER: "masters-differ",
        "the NameServers name different masters of {group}: {master} and {other}",
        "wait: after an election this passes within seconds"
        => "各 NameServer 说的 {group} 的主节点不同：{master} 和 {other}",
        "选举之后几秒就会过去";
    MASTER_OF_NOBODY: "two-claimants",
        "the NameServers list {master} as {group} with brokerId 0, but it is not a member of the group",
        "stop the broker that is not in cluster.toml"
        => "NameServer 里 {group} 的 brokerId 0 在 {master}，那不是组里的成员",
        "停掉不在 cluster.toml 里的那个";
    MEMBER_UNREACHABLE: "member-unreachable" [GroupEcho],
        "the member of {group} at {address} does not answer: {why}", ""
        => "{group} 在 {address} 的成员没有回答：{why}", "";
    SYNC_UNKNOWN_OF_GROUP: "sync-unknown" [ControllerEcho],
        "it is unknown which members of {group} are in sync: {why}",
        "check the controllers: without a leader they elect no other master"
        => "不知道 {group} 的哪些成员是同步的：{why}",
        "controller 没有领导者期间，不会选出另一个主节点";
    SYNC_UNKNOWN: "sync-unknown" [ControllerEcho],
        "it is unknown whether it is in sync: {why}", "check the controllers"
        => "不知道它是否同步：{why}", "查看各 controller";
    EPOCH_AHEAD: "epoch-ahead",
        "it ignores its election in epoch {other}, because it has already seen epoch {own}",
        "run `rocketmq-agent restart {instance} --now` on its host"
        => "它忽略自己在 epoch {other} 的当选，因为它已经见过 epoch {own}",
        "在它的主机上运行 `rocketmq-agent restart {instance} --now`";
    GROUP_AHEAD: "epoch-ahead",
        "its group has seen epoch {own}, and the controllers count {other}: sends pause longer if a member stops",
        "run `rocketmq-agent group switchover {instance}`"
        => "它的组见过 epoch {own}，而 controller 只数到 {other}：成员停止时，发送会暂停更久",
        "运行 `rocketmq-agent group switchover {instance}`";
    TOO_FEW_IN_SYNC: "too-few-in-sync" [GroupEcho],
        "too few members of {group} are in sync to accept messages ({count} of {all}, at least {least} needed)",
        "start the missing members; they get in sync by themselves"
        => "{group} 的 {all} 个成员中有 {count} 个同步，至少 {least} 个同步它才接收消息",
        "成员运行起来后会自己重新同步";
    MEMBER_NOT_IN_SYNC: "member-not-in-sync" [GroupEcho],
        "not all members of {group} are in sync ({count} of {all})", ""
        => "{group} 的 {all} 个成员中有 {count} 个同步", "";
    NOT_IN_SYNC: "not-in-sync",
        "the controllers do not list it as in sync, so it cannot be elected",
        "wait: they list it as soon as it has everything that its master has. If its lag only grows, run `rocketmq-agent store resync {instance}`"
        => "controller 没有把它算作同步的成员：它不会当选",
        "它有了主节点的全部消息后就会算进去。如果它只是越落越远，请运行 `rocketmq-agent store resync {instance}`";
    MEMBER_AHEAD: "slave-ahead",
        "it is {ahead} ahead of its master",
        "wait: after an election it discards what was never acknowledged. If it stays ahead, compare the stores"
        => "它比主节点多 {ahead}",
        "选举之后它会丢弃从未确认过的部分；如果一直如此，比较两边的存储";
    WITNESS_WITHOUT_SECRET: "witness-without-secret",
        "this host is a witness, but it cannot vote without a secret",
        "copy cluster.secret from another host with mode 0600, and restart rocketmq-agent"
        => "这台主机是见证者，没有密钥就没有投票权",
        "从另一台主机复制 cluster.secret，权限 0600，并重启 rocketmq-agent";
    WITNESS_WITHOUT_DOCUMENT: "witness-without-document",
        "this host is a witness, but it has no committed cluster file yet",
        "`rocketmq-agent config status` shows what it waits for"
        => "这台主机是见证者，还没有持有已提交的集群文件",
        "`rocketmq-agent config status` 会说明在等什么";
}
