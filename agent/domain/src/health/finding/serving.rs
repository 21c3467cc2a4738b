//! Findings about instances whose process runs.

use crate::messages::findings;

findings! {
    STARTING: "starting" [State],
        "it has just started and has not been checked yet", ""
        => "它刚刚启动，还没有问过它", "";
    NOT_ANSWERING: "not-answering" [State],
        "its process runs but does not answer: {why}", ""
        => "它的进程在运行，但不回答：{why}", "";
    STOPPING: "stopping",
        "it is stopping and flushing its store", ""
        => "它正在停止，并把存储写到磁盘", "";
    STOPPED: "stopped" [State],
        "it is not running yet", ""
        => "它还没有运行", "";
    STOPPED_WITH: "stopped" [State],
        "it ended with {exit}", ""
        => "它已结束（{exit}）", "";
    AGENT_ENDING: "agent-ending",
        "the agent is shutting down and stops it", ""
        => "agent 收到结束的命令，正在停止它", "";
    RECOVERING: "recovering",
        "it is recovering its store after an unclean shutdown: {done} of {total} commit log files, {percent} %‹, about {seconds} s left›‹, about {minutes} min left›",
        "wait: the agent does not restart it for this, and a restart would begin the recovery again"
        => "它正在读没有正常关闭的存储：commit log 文件 {done}/{total}，{percent} %‹，大约还要 {seconds} 秒›‹，大约还要 {minutes} 分钟›",
        "等待：agent 不会因此重启它，重启会从头再来";
    NAMESRV_UNREACHABLE: "namesrv-unreachable",
        "its registration with NameServer {namesrv} is unknown: {why}", "check that NameServer"
        => "不知道 NameServer {namesrv} 是否有它：{why}", "查看那个 NameServer";
    NAMESRV_NOT_TOLD: "namesrv-not-told",
        "it was started before NameServer {namesrv} was in cluster.toml",
        "wait: it registers there as soon as it knows the new list of NameServers"
        => "它启动时 NameServer {namesrv} 还不在 cluster.toml 里", "告诉它之后，它就会在那里注册";
    TWO_CLAIMANTS: "two-claimants",
        "NameServer {namesrv} lists {group} with brokerId {id} at {other}, not at {own}",
        "two brokers claim one identity: stop the one that is not in cluster.toml"
        => "NameServer {namesrv} 里 {group} 的 brokerId {id} 在 {other}，不在 {own}",
        "两个 broker 用了同一个身份：停掉不在 cluster.toml 里的那个";
    NOT_REGISTERED: "not-registered",
        "{group} with brokerId {id} is not registered with NameServer {namesrv}",
        "wait: it registers every 30 s. If it stays, read its broker.log"
        => "NameServer {namesrv} 里没有 {group} 的 brokerId {id}",
        "它每 30 秒注册一次；如果一直如此，查看它的 broker.log";
    ISOLATED: "isolated",
        "it does not register with NameServer {namesrv} before its slave replicates from it",
        "wait: that takes seconds. If it stays, open listenPort+1 between the hosts, or stop the slave"
        => "在从节点开始复制之前，它不向 NameServer {namesrv} 注册",
        "等待几秒；如果一直如此，在主机之间开放 listenPort+1，或停止从节点";
    ROUTES_INCOMPLETE: "routes-incomplete",
        "running brokers have not registered with it yet: {brokers}‹ and {more} more›; clients that ask it do not find them",
        "wait: brokers register every 30 s, and after two minutes it counts as ready in any case"
        => "它还没有收到 {brokers}‹ 等，另有 {more} 个›的注册，而它们在运行：问它的客户端找不到去那里的路",
        "等待：broker 每 30 秒注册一次，两分钟之后它无论如何都算就绪";
    ADDRESS_LOST: "address-lost",
        "it was started with the address {address}, which this host no longer has, so nobody can reach it",
        "wait: the agent restarts it with the new address. With [rollout] restart = \"manual\", restart it yourself"
        => "它启动时用的地址 {address} 已不在这台主机上：没有人能在那里找到它",
        "它会用新地址重启；如果 [rollout] restart = \"manual\"，请重启它";
    WRONG_ID: "wrong-id",
        "NameServer {namesrv} lists {own} as {group} with brokerId {other}, not {id}",
        "compare broker.conf with the configuration that the broker runs with"
        => "NameServer {namesrv} 里 {own} 是 {group} 的 brokerId {other}，不是 {id}",
        "把 broker.conf 与 broker 运行所用的配置相比较";
    CONFIG_UNKNOWN: "config-unknown",
        "the configuration that it runs with cannot be read: {why}", ""
        => "无法读取它运行所用的配置：{why}", "";
    CONFIG_DIFFERS: "config-differs",
        "it runs with {key} = {found}, but the rendered value is \"{wanted}\"",
        "restart it to restore the value‹, or keep it with `{line}` in [broker.config]›. Somebody changed it online, or this release does not accept it"
        => "它运行所用的 {key} = {found}，而生成的是 \"{wanted}\"",
        "有人在线改过，或这个版本不认识这个值；重启会恢复‹；要保留它，在 [broker.config] 中写 `{line}`›";
    CONFIG_UNNAMED: "config-unnamed",
        "it runs with {key} = \"{found}\", which cluster.toml does not set (RocketMQ's default is \"{default}\")",
        "its next restart drops this value. To keep it, write `{key} = \"{found}\"` in [broker.config]"
        => "它运行所用的 {key} = \"{found}\"，而 cluster.toml 没有设置它（RocketMQ 的默认值是 \"{default}\"）",
        "下次重启会丢掉这个值。要保留它，在 [broker.config] 中写 `{key} = \"{found}\"`";
    SYNC_LOWERED: "sync-lowered" [GroupEcho],
        "it acknowledges sends without its slave ({key} = 1), so new messages have only one copy",
        "bring its slave back; once it has caught up, sends wait for it again (broker.sync = \"available\")"
        => "它不等从节点就确认发送（{key} = 1）：现在收到的消息只在它这里",
        "让从节点回来；从节点追上后，发送又会等它（broker.sync = \"available\"）";
    SYNC_LOWERED_BY_ROLE: "sync-lowered" [GroupEcho],
        "it acknowledges sends without its slave (brokerRole = ASYNC_MASTER), so new messages have only one copy",
        "bring its slave back; once it has caught up, sends wait for it again (broker.alone_on_4x)"
        => "它不等从节点就确认发送（brokerRole = ASYNC_MASTER）：现在收到的消息只在它这里",
        "让从节点回来；从节点追上后，发送又会等它（broker.alone_on_4x）";
    SYNC_LOWERED_TO: "sync-lowered" [GroupEcho],
        "it acknowledges sends when {count} members have the message ({key} = {count}), fewer than cluster.in_sync asks for",
        "bring its slaves back; once they have caught up, sends wait for them again (broker.sync = \"available\")"
        => "消息在 {count} 个成员上就确认发送（{key} = {count}），少于 cluster.in_sync 的要求",
        "让从节点回来；从节点追上后，发送又会等它们（broker.sync = \"available\"）";
    ACKNOWLEDGED_ALONE: "acknowledged-alone" [Risk, GroupEcho],
        "it has acknowledged messages without a slave since {since}, from offset {offset} on; only its own disk has them",
        "keep its store, and bring it and its slave back"
        => "从 {since} 起（偏移 {offset} 之后），它不等从节点就确认了消息；这些消息只在它自己的磁盘上",
        "保留它的存储，并让它和从节点都恢复运行";
    ACKNOWLEDGED_UNFLUSHED: "acknowledged-alone" [Risk, GroupEcho],
        "it has acknowledged messages without a slave since {since}, from offset {offset} on, and did not wait for its disk; a power loss loses the newest ones",
        "keep its store, and bring it and its slave back"
        => "从 {since} 起（偏移 {offset} 之后），它不等从节点、也不等磁盘就确认了消息；断电会丢失最新的消息",
        "保留它的存储，并让它和从节点都恢复运行";
    FLUSH_EXPOSED: "flush-exposed",
        "it was started with ASYNC_FLUSH, so a power loss can lose acknowledged messages that only it has; a restart is pending",
        "run `rocketmq-agent restart {instance}` on its host. The agent does not restart it for this alone"
        => "它是用 ASYNC_FLUSH 启动的，断电可能丢失只在它这里的已确认消息；有待重启",
        "在它的主机上运行 `rocketmq-agent restart {instance}`。agent 不会只为此重启它";
    SYNC_STRICT: "sync-strict" [GroupEcho],
        "no send to it returns SEND_OK until its slave is back (broker.sync = \"strict\")", ""
        => "从节点回来之前，发给它的消息都得不到 SEND_OK（broker.sync = \"strict\"）", "";
    SYNC_NOT_LOWERED: "sync-not-lowered" [GroupEcho],
        "until its slave is back, it stores sends but answers SLAVE_NOT_AVAILABLE",
        "bring its slave back. With broker.alone_on_4x = true, a master of 4.x that started with SYNC_FLUSH goes on alone"
        => "从节点回来之前，发给它的消息会存下，但回答 SLAVE_NOT_AVAILABLE",
        "让从节点回来。设置 broker.alone_on_4x = true 后，用 SYNC_FLUSH 启动的 4.x 主节点会独自继续";
    HOST_SHUTDOWN: "host-shutdown",
        "its host shuts down: clients move to the other hosts", "wait: it serves again by itself after the boot"
        => "它的主机正在关机：客户端改用其他主机", "请等待：开机之后它会自动恢复服务";
    JAVA_REPLACED: "java-replaced",
        "it still runs with {file}, which an update has replaced",
        "run `rocketmq-agent restart {host}/{instance}`, or set [rollout] after_updates = true"
        => "它仍在使用已被更新替换的 {file}",
        "运行 `rocketmq-agent restart {host}/{instance}`，或设置 [rollout] after_updates = true";
    DRAINED: "drained" [NoSends],
        "its host is drained‹ ({why})›‹ until {until}›: clients use the other hosts",
        "`rocketmq-agent host undrain HOST` lets clients use it again"
        => "它的主机已排空‹（{why}）›‹，到 {until} 为止›：客户端使用其他主机",
        "`rocketmq-agent host undrain HOST` 让客户端重新使用它";
    FENCE_PENDING: "fence-pending",
        "it still accepts messages: load balancers leave its host first", "wait: the agent fences it within seconds"
        => "它仍在接收消息：负载均衡器先离开它的主机", "请等待：agent 会在几秒内去掉它的写权限";
    DRAIN_OVERDUE: "drain-overdue",
        "its host is still drained, and was due back at {until}",
        "finish the work on the host, or run `rocketmq-agent host undrain HOST`"
        => "它的主机仍处于排空状态，本应在 {until} 恢复",
        "完成主机上的工作，或运行 `rocketmq-agent host undrain HOST`";
    HALF_CONVERTED: "half-converted",
        "the cluster is half converted, so some groups may have no automatic failover",
        "`rocketmq-agent cluster convert controller` finishes the conversion, `cluster convert 2m-2s-sync` goes back"
        => "集群只转换了一部分，有些组可能不会自动故障转移",
        "`rocketmq-agent cluster convert controller` 完成转换，`cluster convert 2m-2s-sync` 退回";
    GROUP_LEAVES: "group-leaves",
        "{group} is being removed: clients send to the other groups, and read what is left on this one",
        "`rocketmq-agent group remove {group}` finishes it, `group recommission {group}` keeps the group"
        => "{group} 正在移除：客户端发送到其他组，并读完这个组剩下的消息",
        "`rocketmq-agent group remove {group}` 完成移除，`group recommission {group}` 保留这个组";
    NEW_MASTER: "new-master" [NoSends],
        "it is new, and accepts no messages until it has the topics of {groups}",
        "wait: it gets them when its slave is in sync and those masters answer"
        => "它是新的主节点，得到 {groups} 的主题之前不接收消息",
        "请等待：它的从节点同步并且那些主节点回答之后，它就会得到";
    READ_ONLY: "read-only" [NoSends],
        "it accepts no messages, because it runs with brokerPermission = {permission}",
        "restart it, or run `mqadmin updateBrokerConfig -k brokerPermission -v 6`: somebody removed its write permission online"
        => "它不接收消息：它运行所用的 brokerPermission = {permission}",
        "有人在线去掉了写权限；`mqadmin updateBrokerConfig -k brokerPermission -v 6` 或重启会恢复";
    WRITES_WIPED: "writes-wiped",
        "clients of NameServer {namesrvs} send nothing to it: somebody removed its write permission from the routes there",
        "run `mqadmin addWritePerm -n '{namesrvs}' -b {group}`"
        => "NameServer {namesrvs} 的客户端不向它发送：有人从那里的路由中去掉了它的写权限",
        "运行 `mqadmin addWritePerm -n '{namesrvs}' -b {group}`";
    FENCE_LIFTING: "read-only" [NoSends],
        "it accepts no messages yet: the agent is giving its write permission back", "wait: that takes seconds"
        => "它还不接收消息：agent 正在恢复它的写权限", "请等待：只需几秒";
    RESTART_FENCE: "restart-fence",
        "clients send to other masters: the agent keeps it out of the route for a restart or handover in its group", ""
        => "客户端向其他主节点发送：它的组正在重启或交接，agent 不让它出现在写路由中", "";
    PROMOTED_ALONE: "promoted",
        "it was promoted to master of its group, and accepts sends as soon as it can acknowledge them", ""
        => "它成为了它的组的主节点，一旦能够确认发送就开始接收", "";
    LEASE_ENDED: "cut-off" [GroupEcho],
        "the agent ended it: it had lost its slaves and the controllers, which may have elected another master",
        "check the network between the hosts. It starts again when the controllers answer"
        => "agent 结束了它：它与从节点和 controller 都失去了联系，而 controller 可能已经选出另一个主节点",
        "检查主机之间的网络。controller 有回答后它会重新启动";
    CUT_OFF: "cut-off" [GroupEcho],
        "it accepts no messages: its host is cut off from the others, which may give its group another master",
        "start the other hosts and their agents, or check the network between the hosts"
        => "它不接收消息：它的主机与其他主机失去联系，而它们可能为它的组换一个主节点",
        "启动其他主机和它们的 agent，或检查主机之间的网络";
    UNVERIFIED: "unverified",
        "it accepts no messages yet: its log may have lost its end, and the agent first rewinds the consumers that read further",
        "wait: that takes seconds. If it stays, read `journalctl -u rocketmq-agent`"
        => "它还不接收消息：它的日志可能丢了末尾，读得更远的消费者要先回退",
        "请等待：只需几秒。如果一直如此，查看 `journalctl -u rocketmq-agent`";
    HEIR_UNFIT: "heir-unfit" [Risk],
        "an election would skip unread messages that its member on {host} lacks: {found}",
        "let these consumers catch up, or run `rocketmq-agent store resync {group}` on {host}"
        => "一旦选举，就会跳过它在 {host} 上的成员所缺少的未读消息：{found}",
        "让这些消费者赶上进度，或在 {host} 上运行 `rocketmq-agent store resync {group}`";
    NOT_REWOUND: "not-rewound" [Risk, Alarm],
        "its log lost its end at offset {offset}, and the agent cannot rewind its consumers: they may skip new messages",
        "`journalctl -u rocketmq-agent` names the cause. The agent moves them back as soon as the broker lets it"
        => "它的日志在偏移量 {offset} 处丢了末尾，而 agent 无法把消费者回退：它们可能跳过新消息",
        "`journalctl -u rocketmq-agent` 会说明原因。broker 一旦允许，agent 就会回退它们的消费进度";
    MASTER_UNREACHABLE: "master-unreachable" [GroupEcho],
        "its master‹ {master}› does not answer: {why}", "‹check host {host}›"
        => "它的主节点‹ {master} ›没有回答：{why}", "‹查看主机 {host}›";
    SLAVE_UNREACHABLE: "slave-unreachable" [GroupEcho],
        "its slave‹ on {on}› does not answer: {why}", "‹check host {host}›"
        => "它的从节点‹（{on}）›没有回答：{why}", "‹查看主机 {host}›";
    NO_REPLICATION_OF_SLAVE: "no-replication" [GroupEcho],
        "it is not connected to its master's HA port‹ {address}›",
        "wait: it connects after its next registration (30 s). If it does not, open listenPort+1 between the hosts"
        => "它没有连到主节点的 HA 端口‹ {address}›",
        "它在下一次注册（30 秒）之后会连上；如果一直如此，在主机之间开放 listenPort+1";
    NO_REPLICATION_OF_MASTER: "no-replication" [GroupEcho],
        "no slave is connected to its HA port",
        "wait: the slave connects after its next registration (30 s). If it does not, open listenPort+1 between the hosts"
        => "没有从节点连到它的 HA 端口",
        "从节点在下一次注册（30 秒）之后会连上；如果一直如此，在主机之间开放 listenPort+1";
    SLAVES_NOT_CONNECTED: "no-replication" [GroupEcho],
        "{missing} of its {all} slaves are not connected to its HA port",
        "wait: a slave connects after its next registration (30 s). If it does not, open listenPort+1 between the hosts"
        => "它的 {all} 个从节点中有 {missing} 个没有连到它的 HA 端口",
        "从节点在下一次注册（30 秒）之后会连上；如果一直如此，在主机之间开放 listenPort+1";
    REPLICATION_SETTLING: "replication-settling" [GroupEcho],
        "replication has just connected and starts within seconds; until then, sends would time out", ""
        => "复制刚刚连上，几秒后开始；现在发送会超时", "";
    SLAVE_EMPTY: "slave-empty",
        "it has received nothing of its master's log yet",
        "wait: replication starts within seconds of the connection"
        => "它还没有主节点的任何日志", "连上之后几秒复制就会开始";
    SLAVE_EMPTY_OF_MASTER: "slave-empty",
        "its slave‹ on {on}› has received nothing of its log yet",
        "wait: replication starts within seconds of the connection"
        => "它的从节点‹（{on}）›还没有它的任何日志", "连上之后几秒复制就会开始";
    SLAVE_AHEAD: "slave-ahead",
        "the slave is {ahead} ahead of its master",
        "wait: the master lost the end of its log. The agent stops it, and it fetches what it lacks before it starts again"
        => "从节点比主节点多 {ahead}",
        "主节点丢了日志的末尾：它会停止，并在再次启动之前取回缺少的内容";
    LAGGING_SLAVE: "lagging",
        "it is {lag} behind its master (broker.max_lag is {limit})‹, and catches up in about {minutes} min›", ""
        => "它比主节点落后 {lag}（broker.max_lag 是 {limit}）‹，约 {minutes} 分钟后追上›", "";
    LAGGING_MASTER: "lagging",
        "its slave‹ on {on}› is {lag} behind (broker.max_lag is {limit})‹, and catches up in about {minutes} min›", ""
        => "它的从节点‹（{on}）›落后 {lag}（broker.max_lag 是 {limit}）‹，约 {minutes} 分钟后追上›", "";
    NO_HISTORY: "no-history",
        "it has no messages before offset {offset}: {missing} of older ones exist only on the master",
        "wait until they expire, or copy all messages again: `rocketmq-agent store resync {instance}`"
        => "它没有偏移 {offset} 之前的历史：有 {missing} 更早的消息只在主节点上",
        "等到保留时间过去，或重新复制全部消息：`rocketmq-agent store resync {instance}`";
    DISK_REFUSES: "disk-full" [NoSends],
        "its disk is {percent} % full; from 90 % on RocketMQ accepts no messages",
        "free space on it, or lower fileReservedTime so that messages expire sooner"
        => "它的磁盘已用 {percent} %；到 90 % RocketMQ 就不再接收消息",
        "在磁盘上腾出空间，或减小 fileReservedTime，让消息更早过期";
    DISK_FAILED: "disk-read-only" [NoSends],
        "the kernel has stopped writing to the disk of its commit log; the agent fences it, because RocketMQ would still acknowledge messages",
        "check `dmesg` for a disk error, repair the disk, and reboot the host"
        => "内核已停止写入它的 commit log 所在的磁盘；agent 不让它接收发送，因为 RocketMQ 仍会确认消息",
        "用 `dmesg` 查看磁盘错误，修复磁盘，然后重启主机";
    SENDS_HELD: "sends-held" [NoSends],
        "it accepts no messages: the agent fences it while its disk is full, because in its first minute a broker acknowledges messages that it cannot write",
        "free space on its disk; the agent then lets it accept messages again, without a restart"
        => "它不接收消息：磁盘满时 agent 不让它接收发送，因为 RocketMQ 在 broker 启动后的第一分钟会确认它写不下的消息",
        "在它的磁盘上腾出空间；之后 agent 会让它重新接收消息，不用重启";
    LOG_GAP: "log-gap" [NoSends, Risk],
        "its commit log has a gap at offset {offset}, where RocketMQ could not write its messages, because the disk was full or the file is cut; the agent fences it, because the next start drops everything behind the gap",
        "free space if its disk is full, then restart it: `rocketmq-agent restart INSTANCE --now`"
        => "它的 commit log 在偏移 {offset} 处有缺口：因为磁盘已满或文件被截短，RocketMQ 没能写入消息；它不接收消息，因为下次启动会丢弃缺口之后的一切",
        "如果它的磁盘已满，请腾出空间；然后重启它：`rocketmq-agent restart INSTANCE --now`";
    DISK_DELETES: "disk-deletes" [Risk, Alarm],
        "its disk is {percent} % full, so RocketMQ deletes its oldest messages before they expire, also unread ones",
        "free space on it, or lower fileReservedTime so that messages expire sooner"
        => "它的磁盘已用 {percent} %，所以 RocketMQ 正在提前删除最早的消息，包括未读的",
        "在磁盘上腾出空间，或减小 fileReservedTime，让消息更早过期";
    DISK_NEARLY_FULL: "disk-nearly-full" [Alarm],
        "its disk is {percent} % full; at 90 % RocketMQ stops accepting messages",
        "free space on it, or lower fileReservedTime so that messages expire sooner"
        => "它的磁盘已用 {percent} %；到 90 % RocketMQ 就不再接收消息",
        "在磁盘上腾出空间，或减小 fileReservedTime，让消息更早过期";
    DISK_FILLS: "disk-fills",
        "its disk is {percent} % full and grows by {speed} % an hour: it reaches 90 % in about ‹{minutes} min›‹{hours} h›",
        "free space on it, or lower fileReservedTime so that messages expire sooner"
        => "它的磁盘已用 {percent} %，每小时增加 {speed} %：大约‹ {minutes} 分钟›‹ {hours} 小时›后到 90 %",
        "在磁盘上腾出空间，或减小 fileReservedTime，让消息更早过期";
    TIMER_BEHIND: "timer-behind" [PartialOutage, Alarm],
        "it delivers timer messages {seconds} s late (limit: {limit} s)",
        "look for OutOfMemoryError in its store.log; if it is there, raise direct_memory in cluster.toml"
        => "它投递定时消息晚了 {seconds} 秒（限值：{limit} 秒）",
        "在它的 store.log 中查找 OutOfMemoryError；如果有，请在 cluster.toml 中增大 direct_memory";
    DISPATCH_STALLED: "dispatch-stalled" [PartialOutage, Alarm],
        "it has stopped adding messages to its queues, so consumers do not get the last {size} of its log",
        "make sure that its disk has room, then run `rocketmq-agent restart {instance}` on its host"
        => "它不再把消息加入队列，所以消费者收不到日志最后的 {size}",
        "确认它的磁盘有空间，然后在它的主机上运行 `rocketmq-agent restart {instance}`";
    SLAVE_FILLS_NO_QUEUES: "dispatch-stalled" [PartialOutage, Alarm],
        "it copies its master's log, but has added the last {size} to no queue, so consumers cannot read that from it",
        "on its host, run `rocketmq-agent store resync {instance}`. If its disk was full, make room and restart it instead"
        => "它在复制主节点的日志，但最后的 {size} 没有加入任何队列，所以消费者无法从它读到这些消息",
        "在它的主机上运行 `rocketmq-agent store resync {instance}`。如果它的磁盘曾写满，请改为腾出空间并重启它";
    DELAYS_STALLED: "delays-stalled" [PartialOutage, Alarm],
        "it has stopped delivering the messages of delay level {level}; waiting: {count}",
        "run `rocketmq-agent restart {instance}` on its host. If it stops again, raise heap and direct_memory in cluster.toml"
        => "它不再投递延迟级别 {level} 的消息；等待中：{count}",
        "在它的主机上运行 `rocketmq-agent restart {instance}`。如果再次停止，请在 cluster.toml 中增大 heap 和 direct_memory";
    PAGE_CACHE_BUSY: "page-cache-busy",
        "it has been storing one message for {ms} ms; from {limit} ms on it refuses sends (PCBUSY)",
        "check the disk (iostat -x), swap, and what else writes to the disk"
        => "一条消息已经存了 {ms} 毫秒；从 {limit} 毫秒起它拒绝发送（PCBUSY）",
        "查看磁盘（iostat -x）、交换分区，以及还有什么在写这块磁盘";
    QUEUE_WAITS: "queue-waits",
        "the oldest {word} request in its queue has waited for {ms} ms; from {limit} ms on it refuses such requests (TIMEOUT_CLEAN_QUEUE)",
        "check the disk (iostat -x), swap, and what else writes to the disk"
        => "队列里第一个 {word} 请求已经等了 {ms} 毫秒；从 {limit} 毫秒起会被拒绝（TIMEOUT_CLEAN_QUEUE）",
        "查看磁盘（iostat -x）、交换分区，以及还有什么在写这块磁盘";
    NO_ROUTE: "no-route",
        "it answers but has no route to a broker: {code} {message}",
        "check the NameServers, from which it gets its routes, and the masters"
        => "它会回答，但不知道去 broker 的路：{code} {message}",
        "它从 NameServer 得知路由：查看它们和主节点";
    NO_ASSIGNMENT: "no-assignment" [PartialOutage],
        "gRPC PushConsumers that start now get no messages, from any group ({code})",
        "start the missing master. With broker.acting = true, they can read without it"
        => "现在启动的 gRPC PushConsumer 收不到任何组的消息（{code}）",
        "启动缺少的主节点。设置 broker.acting = true 之后，没有它也能读取";
    USERS_DIFFER: "users-differ",
        "users or their rights differ from its master's ({count}): {users}‹ and {more} more›",
        "set them on all brokers again: `mqadmin updateUser`, `createUser` or `updateAcl` with `-c CLUSTER`. `mqadmin copyUser` and `copyAcl` copy the master's"
        => "有 {count} 个用户或其权限与主节点的不同：{users}‹ 等，另有 {more} 个›",
        "在所有 broker 上重新设置：带 `-c CLUSTER` 运行 `mqadmin updateUser`、`createUser` 或 `updateAcl`。`mqadmin copyUser` 和 `copyAcl` 会复制主节点的";
    REMOTING_SILENT: "remoting-silent",
        "it does not answer clients of the remoting protocol: {why}", ""
        => "它不回答 remoting 协议的客户端：{why}", "";
    UNAUTHORIZED: "unauthorized",
        "{who} rejects this host's credential: {said}",
        "compare [acl] in cluster.toml and its key_file with those of the brokers; \
         docs/operate/secure.md explains how to change a key"
        => "{who}不接受这台主机的凭据：{said}",
        "把 cluster.toml 的 [acl] 和它的 key_file 与 broker 用的相比较；怎样更换密钥见 docs/operate/secure.md";
    REPLICATION_UNKNOWN: "replication-unknown",
        "the state of its replication is unknown: {why}", ""
        => "不知道它是否在复制：{why}", "";
    REPLICATION_LOOPS: "replication-loops",
        "{who} reconnected for replication {count} times in the last three minutes",
        "a slave whose clock was set back needs `rocketmq-agent restart INSTANCE --now` on the slave's host. Other reasons are in its rocketmqlogs/store.log: its disk, or a log that does not match its master's"
        => "{who}在最近三分钟内为复制连接了 {count} 次",
        "时钟被调回过的从节点需要在它的主机上运行 `rocketmq-agent restart INSTANCE --now`。其他原因见它的 rocketmqlogs/store.log：它的磁盘，或它的日志与主节点的对不上";
    REPLICATION_GAP_OF_SLAVE: "replication-gap",
        "its log ends at offset {slave}, but its master's starts at {master}: the messages between no longer exist, so the slave never catches up",
        "run `rocketmq-agent store resync {instance}` on the slave's host to copy all messages again"
        => "它的日志到 {slave} 为止，主节点的从 {master} 开始：中间的部分哪里都没有了，从节点永远赶不上",
        "在从节点的主机上运行 `rocketmq-agent store resync {instance}`，重新复制全部消息";
    REPLICATION_GAP_OF_MASTER: "replication-gap",
        "the log of its slave‹ on {on}› ends at offset {slave}, but its own starts at {master}: the messages between no longer exist, so the slave never catches up",
        "run `rocketmq-agent store resync {instance}` on the slave's host to copy all messages again"
        => "它的从节点‹（{on}）›的日志到 {slave} 为止，它自己的从 {master} 开始：中间的部分哪里都没有了，从节点永远赶不上",
        "在从节点的主机上运行 `rocketmq-agent store resync {instance}`，重新复制全部消息";
    TOPICS_MISSING: "topics-missing",
        "it lacks topics that the other masters have ({count}): {topics}‹ and {more} more›",
        "`rocketmq-agent topic copy` lists and creates them, with their consumer groups"
        => "它没有其他主节点都有的 {count} 个主题：{topics}‹ 等，另有 {more} 个›",
        "`rocketmq-agent topic copy` 会列出并建立它们，连同消费组";
    TOPICS_LOST: "topics-lost" [Risk],
        "it lost {count} topics, consumer groups and offsets at once ({since}): {topics}‹ and {more} more›",
        "run `rocketmq-agent topic restore INSTANCE` on the master's host to create them again from a copy; if they were deleted on purpose, add --accept-loss"
        => "它一下子丢了 {count} 个主题、消费组和消费进度（{since}）：{topics}‹ 等，另有 {more} 个›",
        "在主节点的主机上用 `rocketmq-agent topic restore INSTANCE` 按副本重新创建；如果是有意删除的，加上 --accept-loss";
    TOPICS_NOT_COPIED: "topics-not-copied",
        "it lacks topics or consumer groups of its master ({count}): {topics}‹ and {more} more›",
        "look for SlaveSynchronize in rocketmqlogs/broker.log: usually a firewall between the hosts or an ACL blocks it"
        => "它没有复制主节点的 {count} 个主题和消费组：{topics}‹ 等，另有 {more} 个›",
        "在 rocketmqlogs/broker.log 中查找 SlaveSynchronize：多半是主机之间的防火墙或 ACL 拒绝了它";
    POP_MEMORY_LOW: "pop-memory-low" [Alarm],
        "it serves POP with only {limit} of direct memory, so it can drop unacknowledged messages silently",
        "remove direct_memory from cluster.toml if it is set, and run `rocketmq-agent restart {instance}` on its host"
        => "它只用 {limit} 直接内存提供 POP，所以可能悄悄丢弃未确认的消息",
        "如果 cluster.toml 设置了 direct_memory，请去掉它，然后在它的主机上运行 `rocketmq-agent restart {instance}`";
}
