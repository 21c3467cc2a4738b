//! Findings about the hosts as a whole, and about why a cluster is down.

use crate::messages::findings;

findings! {
    HOST_UNKNOWN: "host-unknown",
        "the agent on {host} does not answer‹: {why}›",
        "run `systemctl start rocketmq-agent` on {host}; `rocketmq-agent doctor reach` on this host checks the connection"
        => "{host} 的 agent 没有回答‹：{why}›",
        "在 {host} 上：`systemctl start rocketmq-agent`；在本机 `rocketmq-agent doctor reach` 会说明能否连到它";
    AGENT_SILENT: "host-unknown",
        "the agent on {host} does not answer, but RocketMQ runs there",
        "run `systemctl start rocketmq-agent` on {host}; if it runs, `rocketmq-agent doctor reach` checks the connection"
        => "{host} 的 agent 没有回答，但那里的 RocketMQ 在运行",
        "在 {host} 上运行 `systemctl start rocketmq-agent`；如果它已在运行，用 `rocketmq-agent doctor reach` 检查连接";
    HOST_IDLE: "host-unknown",
        "{host} is up, but neither its agent nor RocketMQ answers there",
        "run `systemctl start rocketmq-agent` on {host}; if it runs, `rocketmq-agent doctor reach` checks the firewall. If it is new, `rocketmq-agent host invite {host}` prints the command to join"
        => "{host} 已开机，但那里的 agent 和 RocketMQ 都没有回答",
        "在 {host} 上运行 `systemctl start rocketmq-agent`；如果它已在运行，用 `rocketmq-agent doctor reach` 检查防火墙。如果它是新主机，`rocketmq-agent host invite {host}` 会打印加入的命令";
    HOST_CUT_OFF: "host-unknown",
        "the network between {own} and {host} is cut; {other} still reaches {host}",
        "run `rocketmq-agent doctor reach` on {own}, and repair the network. Do not promote: {host} runs"
        => "{own} 和 {host} 之间的网络不通；{other} 仍能连到 {host}",
        "在 {own} 上运行 `rocketmq-agent doctor reach` 并修复网络。不要提升从节点：{host} 仍在运行";
    HOST_LOST: "host-unknown",
        "{host} is lost: it is off, or cut off from {own}", ""
        => "{host} 失联：它已关机，或与 {own} 之间的网络不通", "";
    OTHER_FILE: "other-file",
        "{host} has a different cluster.toml‹ than {own}›",
        "give every host the same cluster.toml"
        => "{host} 的 cluster.toml ‹与 {own} 的›不同",
        "让每台主机的 cluster.toml 相同";
    CONFLICTING_OVERRIDES: "conflicting-overrides",
        "{host} holds a conflicting document: each side has gone on without the other",
        "`rocketmq-agent config overrule {host}` keeps this side‹; on {host}, `rocketmq-agent config overrule {own}` keeps that one›"
        => "{host} 持有相互冲突的文档：两边都在没有对方的情况下继续了",
        "`rocketmq-agent config overrule {host}` 保留这一边‹；在 {host} 上，`rocketmq-agent config overrule {own}` 保留那一边›";
    CLOCKS_DIFFER: "clocks-differ",
        "the clock of {ahead} is about {minutes} minutes ahead of that of {behind}",
        "run `rocketmq-agent doctor clock`, and correct the wrong clock with NTP"
        => "{ahead} 的时钟比 {behind} 的快约 {minutes} 分钟",
        "运行 `rocketmq-agent doctor clock`，并用 NTP 校正错误的时钟";
    MASTERS_ON_ONE_HOST: "masters-on-one-host",
        "{host} has all masters, so no master takes sends if it fails",
        "run `rocketmq-agent cluster rebalance`"
        => "所有主节点都在 {host} 上，它一旦故障就没有主节点接收消息",
        "运行 `rocketmq-agent cluster rebalance`";
    SOLE_VOTER: "sole-voter",
        "only {host} votes on changes, so no slave can be promoted if it fails",
        "run `rocketmq-agent apply --with {other} -m votes`. If the file has `[sync] hosts`, that list must name {other}"
        => "只有 {host} 对变更投票，它一旦故障就无法提升任何从节点",
        "运行 `rocketmq-agent apply --with {other} -m votes`。如果文件里有 `[sync] hosts`，其中必须列出 {other}";
    OTHER_PLACEMENT: "other-placement",
        "{host} places the brokers differently‹ than {own}›",
        "pin the groups with [[group]] hosts in cluster.toml"
        => "{host} 对 broker 的安排‹与 {own} ›不同",
        "在 cluster.toml 中用 [[group]] hosts 固定各组的位置";
    NOTIFY_FAILS: "notify-fails",
        "{receiver} has not accepted {failures} attempts to notify it: {why}",
        "correct it in {file} on this host, then test it with `rocketmq-agent test notify`"
        => "{receiver} 连续 {failures} 次没有接受通知：{why}",
        "在这台主机的 {file} 中改正，然后用 `rocketmq-agent test notify` 测试";
    NOTIFY_FILE: "notify-fails",
        "this host notifies nobody: {why}", "correct the file, then test it with `rocketmq-agent test notify`"
        => "这台主机不会通知任何人：{why}", "改正这个文件，然后用 `rocketmq-agent test notify` 测试";
    TASK_FAILS: "task-fails" [Alarm],
        "the agent's task {task}‹ for {instance}› keeps failing: {why}",
        "remove that cause; the agent keeps trying. After a panic, run `systemctl restart rocketmq-agent`, which touches no broker"
        => "agent ‹为 {instance} 运行›的任务 {task} 一直失败：{why}",
        "请排除这个原因；agent 会继续尝试。如果是崩溃，请运行 `systemctl restart rocketmq-agent`，这不会影响任何 broker";
    DOWN_NAMESRVS: "down",
        "no NameServer answers, so clients find no broker", ""
        => "没有 NameServer 回答，客户端找不到任何 broker", "";
    DOWN_MASTERS: "down",
        "no master accepts messages", ""
        => "没有主节点接收消息", "";
    DOWN_UNREADABLE: "down",
        "no NameServer lists a readable member of {group}, so its messages cannot be read", ""
        => "NameServer 里没有 {group} 的可读成员，它的消息无法读取", "";
    DOWN_GROUP: "down",
        "no member of {group} answers, so its messages cannot be read", ""
        => "{group} 没有成员回答，它的消息无法读取", "";
    CERTIFICATE_EXPIRES: "certificate-expires" [Alarm],
        "the certificate {file} expires within {days} d",
        "renew it together with its key; `rocketmq-agent doctor tls` checks what is served"
        => "证书 {file} 将在 {days} 天内过期",
        "连同私钥一起更新它；`rocketmq-agent doctor tls` 检查实际使用的证书";
    CERTIFICATE_EXPIRED: "certificate-expires" [Alarm],
        "the certificate {file} has expired",
        "renew it together with its key; `rocketmq-agent doctor tls` checks what is served"
        => "证书 {file} 已过期",
        "连同私钥一起更新它；`rocketmq-agent doctor tls` 检查实际使用的证书";
}
