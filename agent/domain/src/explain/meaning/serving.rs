//! Reasons and warnings of instances whose process runs, sorted by id.

use super::{Meaning, meaning, meanings};
use crate::language::Text;

meanings! {
    "acknowledged-alone":
        "The master has acknowledged messages that no slave has yet." => "主节点确认了还没有任何从节点拥有的消息。",
        "They are lost with its disk, or if its slave is promoted. The warning survives restarts and reboots." => "如果它的磁盘丢失，或它的从节点被提升，这些消息就会丢失。重启之后这个警告仍然保留。",
        "Bring the master and its slave back. The warning ends when a slave has caught up." => "让主节点和从节点都恢复运行。从节点追上之后警告就会消失。";
    "address-lost":
        "The host no longer has the address with which its broker was started." => "主机的地址已不是启动 broker 时用的那个。",
        "Neither clients nor the slave can reach the broker until it restarts." => "在重启之前，客户端和从节点都找不到这个 broker。",
        "With `restart = \"auto\"`, nothing: the agent restarts it before all others. Otherwise run `rocketmq-agent restart HOST/BROKER`." => "`restart = \"auto\"` 时不用做什么：它会先于其他实例重启。否则：`rocketmq-agent restart HOST/BROKER`。";
    "agent-ending":
        "The agent is shutting down and stops its instances." => "agent 收到结束的命令，正在停止它运行的实例。",
        "JVMs that the agent started as its own children end with it, unless on_exit says otherwise." => "如果 agent 是这些 JVM 的父进程，它们会随它结束，除非 on_exit 另有规定。",
        "Nothing. Start the agent again when the instances should run again." => "不用做什么；想让它们回来时再启动 agent。";
    "clocks-differ":
        "The clocks of two hosts are at least two minutes apart." => "两台主机的时钟相差至少两分钟。",
        "Timer messages arrive at the wrong time, and consumers can skip messages after a promotion." => "定时消息会在错误的时间到达，提升之后消费者可能跳过消息。",
        "Correct the wrong clock with NTP; see `docs/recover/clock.md`." => "请用 NTP 校正错误的时钟；见 `docs/recover/clock.md`。";
    "config-differs":
        "A broker runs with a value that differs from the rendered one." => "broker 运行所用的某个值与为它生成的不同。",
        "RocketMQ silently drops a value that it cannot read, and anybody who can reach its port can change values online." => "RocketMQ 会一声不响地丢掉读不懂的值，而且能连到它端口的任何人都可以在线修改。",
        "Compare with `rocketmq-agent config render`. If the value is intended, put it into cluster.toml; otherwise restart the broker." => "与 `rocketmq-agent config render` 比较；如果这个值是有意的，写进 cluster.toml，否则重启 broker。";
    "config-unknown":
        "The configuration that the broker runs with could not be read." => "无法读取 broker 运行所用的配置。",
        "The agent takes no step that depends on it until it can read it." => "在能读取之前，依赖它的步骤都不做。",
        "Wait. If it stays, read the broker's logs/rocketmqlogs/broker.log." => "等待；如果一直如此，查看 broker 的 logs/rocketmqlogs/broker.log。";
    "config-unnamed":
        "A broker runs with a value that cluster.toml does not set." => "broker 运行所用的某个值 cluster.toml 没有设置。",
        "The agent keeps the value, but other hosts may have another one." => "agent 不改动它。别的主机可能是另一个值。",
        "If the value is intended, set it in [broker.config]." => "如果这是有意的，写进 [broker.config]。";
    "consumer-absent":
        "A consumer group has had unread messages and no consumer for longer than absent_after." => "消费组有未读消息却没有消费者，时间已超过 absent_after。",
        "Its messages wait, and retention deletes them in the end. The broker is healthy." => "它的消息在等待，最终会因过期被删除。broker 本身正常。",
        "Start its consumers. If the group runs only now and then, give it a longer absent_after in [[consumer_group]]." => "启动它的消费者。如果这个消费组只是偶尔运行，在 [[consumer_group]] 中给它更长的 absent_after。";
    "consumer-behind":
        "A consumer group has more unread messages than max_lag, or an older one than max_age." => "消费组的未读消息多于 max_lag，或未读时间超过 max_age。",
        "Its messages are processed late. The broker is healthy." => "它的消息处理得晚了。broker 本身正常。",
        "Start, add or speed up its consumers. More consumers than queues do not help, except with POP." => "启动或增加消费者，或加快消费。消费者多于队列数没有帮助，POP 除外。";
    "consumer-stuck":
        "A consumer group is connected, but its offset in a queue with messages has not moved for stuck_after, five minutes by default." => "消费组在线，但它在某个有消息的队列上的消费进度在 stuck_after（默认五分钟）内没有变化。",
        "The messages of that queue are not processed. The broker is healthy." => "这个队列的消息得不到处理。broker 本身正常。",
        "Look for a message on which the consumer hangs or fails again and again, and check that all its instances subscribe alike." => "查找让消费者卡住或反复失败的消息，并确认它的所有实例订阅一致。";
    "controller-recount":
        "A controller has applied a part of its log twice while it caught up." => "一个 controller 在追赶时把部分日志应用了两次。",
        "If it became the leader, brokers would learn too high an epoch, and ignore later elections." => "如果它成为领导者，broker 会得知过高的 epoch，并忽略之后的选举。",
        "Wait some seconds: the agent restarts it. If it stays, run `rocketmq-agent restart controller --now`." => "请等待几秒：agent 会重启它。如果一直如此，运行 `rocketmq-agent restart controller --now`。";
    "controller-unreachable":
        "Another controller does not answer." => "另一个 controller 没有回答。",
        "Elections need a majority of the controllers. If one more fails, there may be none." => "多数 controller 在运行时才能选举；再少一个也许就不能了。",
        "Check that host: `rocketmq-agent status`, then `rocketmq-agent doctor reach`." => "查看那台主机：先 `rocketmq-agent status`，再 `rocketmq-agent doctor reach`。";
    "cut-off":
        "The master's host hears no majority of the config hosts while the master does without a slave, or an elected master has lost its slaves and most controllers." => "主节点不等从节点就确认发送，而它的主机联系不到多数配置主机；或者选举出的主节点失去了从节点和多数 controller。",
        "The other side may give the group another master, so this one refuses sends. Its messages can be read." => "另一侧可能为这个组换一个主节点，所以它拒绝发送。它的消息仍可读取。",
        "Restore the network, start the other agents, or bring the slave back. The fence then ends by itself." => "恢复网络、启动其他 agent，或让从节点回来。之后它会自动恢复接收。";
    "dead-letters":
        "A consumer group has more dead letters than max_dead_letters." => "消费组的死信多于 max_dead_letters。",
        "These messages failed all their retries. RocketMQ does not deliver them again, and retention deletes them." => "这些消息的所有重试都失败了。RocketMQ 不再投递它们，过期后会删除。",
        "Mend the consumer, then read the topic %DLQ%GROUP. They count until retention or `mqadmin deleteTopic` removes them." => "修好消费者，然后读取主题 %DLQ%GROUP。在过期或被 `mqadmin deleteTopic` 删除之前，它们一直计入。";
    "delays-stalled":
        "The master has delivered no message of a delay level for a minute, although one is due." => "某个延迟级别有消息已到期，主节点却一分钟没有投递。",
        "The messages are stored, but consumers do not get them. Retries of push consumers use these levels too." => "消息已经存储，但消费者收不到。push 消费者的重试也使用这些级别。",
        "Restart the broker. RocketMQ 4.x silently stops a level that runs out of memory, so raise heap and direct_memory if it happens again." => "重启这个 broker。RocketMQ 4.x 在内存不足时会悄悄停止一个级别，所以如果再次发生，请增大 heap 和 direct_memory。";
    "disk-deletes":
        "The disk of a store is at least 85 % full." => "存储所在的磁盘已用至少 85 %。",
        "Every broker on it deletes its oldest messages now, read or not." => "这块磁盘上的每个 broker 正在删除最早的消息，不论是否已读。",
        "Free space or enlarge the disk. `rocketmq-agent consumers` shows who has lost messages." => "腾出空间或扩容磁盘。`rocketmq-agent consumers` 显示哪些消费组丢了消息。";
    "disk-fills":
        "At its present growth, the disk of the store will soon be 90 % full." => "按最近的速度，存储所在的磁盘很快会用到 90%。",
        "From 85 % on RocketMQ deletes messages before they expire. At 90 % it accepts no more." => "超过 85% 时 RocketMQ 会提前删除未过期的消息，到 90% 就不再接收。",
        "Enlarge the disk, lower fileReservedTime in [broker.config], or find out what else writes there: `du -xh --max-depth=2`." => "扩大磁盘，在 [broker.config] 中减小 fileReservedTime，或找出还有什么在写：`du -xh --max-depth=2`。";
    "disk-full":
        "The disk of the store is full. RocketMQ counts the whole file system, including files of other programs." => "存储所在的磁盘满了：RocketMQ 计算的是整个文件系统，包括其他程序的文件。",
        "From 90 % on RocketMQ refuses every send. A process that cannot write at all ends." => "超过 90% 时每次发送都被拒绝；完全不能写的进程会结束。",
        "Free space outside the store, enlarge the disk, or lower fileReservedTime. Never delete commit log files by hand." => "在存储之外腾出空间，或扩大磁盘；减小 fileReservedTime，绝不要手工删除 commit log 文件。";
    "disk-nearly-full":
        "The disk of the store is more than 80 % full." => "存储所在的磁盘已用超过 80%。",
        "From 85 % on RocketMQ deletes messages before they expire. At 90 % it accepts no more." => "超过 85% 时 RocketMQ 会提前删除未过期的消息，到 90% 就不再接收。",
        "Free space outside the store, enlarge the disk, or lower fileReservedTime in [broker.config]." => "在存储之外腾出空间，扩大磁盘，或在 [broker.config] 中减小 fileReservedTime。";
    "dispatch-stalled":
        "A broker has added no message to its queues for a minute. A full disk can cause that, or a message that a slave cannot read." => "broker 已有一分钟没有把消息加入队列。磁盘写满，或者从节点遇到无法读取的消息，都可能导致这种情况。",
        "A master still acknowledges sends, and a slave still counts as a copy. But consumers get nothing new from it." => "主节点仍然确认发送，从节点仍然算作一个副本。但消费者收不到它的新消息。",
        "After a full disk, make room and restart it. Otherwise restart a master, and resync a slave: `rocketmq-agent store resync INSTANCE`." => "如果磁盘曾写满，请腾出空间并重启它。否则，主节点请重启，从节点请重新同步：`rocketmq-agent store resync INSTANCE`。";
    "diverged":
        "The commit logs of a master and its slave contain different messages at the same offset." => "主节点和从节点的 commit log 在两者的末尾之前就不同。",
        "Each has messages that the other lacks, although RocketMQ may call them in sync. Neither is ready." => "各自都有对方没有的消息，尽管 RocketMQ 可能说它们同步；两者都不就绪。",
        "To keep the master's messages, run `rocketmq-agent store resync INSTANCE` on the slave's host. After a reverted snapshot, keep the slave's instead: see docs/recover/snapshot.md." => "要以主节点的内容继续，在从节点的主机上运行 `rocketmq-agent store resync INSTANCE`。回滚快照之后，应保留从节点的内容：见 docs/recover/snapshot.md。";
    "drain-overdue":
        "A host is drained for longer than `host drain --for` announced." => "主机的排空时间超过了 `host drain --for` 所说的时间。",
        "Its masters accept no messages, and masters with a slave on it may acknowledge messages alone." => "它的主节点不接收消息；从节点在它上面的主节点可能独自确认消息。",
        "`rocketmq-agent config history` says who drained it. When the work is done, run `rocketmq-agent host undrain HOST`." => "`rocketmq-agent config history` 显示是谁开始了排空。工作完成后运行 `rocketmq-agent host undrain HOST`。";
    "drained":
        "An operator has drained the host for maintenance (`host drain`)." => "有人在这台主机上工作，或即将关闭它（`host drain`）。",
        "Its masters accept no messages, and load balancers skip it. Its messages can be read as long as it runs." => "它的主节点不接收消息，负载均衡器也不用它。只要它在运行，它上面的消息就可以读取。",
        "The drain ends when the host has booted and is in sync. Without a boot, or after `--keep`, run `rocketmq-agent host undrain HOST`." => "主机重新启动并同步之后，排空就会结束。如果没有重新启动，或用了 `--keep`，请运行 `rocketmq-agent host undrain HOST`。";
    "epoch-ahead":
        "The controllers count fewer elections than the elected member has seen." => "controller 记录的选举次数少于当选成员见过的次数。",
        "A member that stops cannot get in sync again, and an election takes effect only after a restart. Sends may fail." => "停止过的成员无法再同步，选举要在重启之后才生效。发送可能失败。",
        "If a slave is in sync, run `rocketmq-agent group switchover GROUP`. Otherwise restart the member: it is elected again, and keeps its messages." => "如果有同步的从节点，运行 `rocketmq-agent group switchover GROUP`。否则重启这个成员：它会再次当选，并保留它的消息。";
    "fence-pending":
        "The host is drained, and its master still has its write permission." => "主机已排空，而它的主节点仍有写权限。",
        "Load balancers get 10 s to leave the host first. Clients still send to the master." => "负载均衡器先有 10 秒离开这台主机。客户端仍在向这个主节点发送。",
        "Do not switch the host off yet. If this lasts, `journalctl -u rocketmq-agent` says why the broker rejects the change." => "先不要关闭主机。如果一直如此，`journalctl -u rocketmq-agent` 会说明 broker 为什么拒绝这个更改。";
    "flush-exposed":
        "The broker was started with ASYNC_FLUSH, by an earlier agent or by hand. RocketMQ cannot switch such a process to SYNC_FLUSH." => "这个 broker 是由较早的 agent 或手工用 ASYNC_FLUSH 启动的。RocketMQ 无法把这样的进程切换到 SYNC_FLUSH。",
        "While a master acknowledges alone, a power loss loses its newest messages. A slave flushes up to 10 s late." => "主节点独自确认期间，断电会丢失它最新的消息。从节点最多晚 10 秒才写入磁盘。",
        "Run `rocketmq-agent restart INSTANCE` on its host. Any other restart helps too." => "在它的主机上运行 `rocketmq-agent restart INSTANCE`。其他原因的重启同样有效。";
    "group-deleted":
        "A consumer group was deleted without its offsets. That is the default of `mqadmin deleteSubGroup`." => "消费组被删除时没有删除它的消费进度。这是 `mqadmin deleteSubGroup` 的默认行为。",
        "Its consumers can still continue from these offsets, so `group remove` waits for its messages." => "它的消费者仍然可以从这些进度继续，所以 `group remove` 会等待它的消息。",
        "If nobody needs the messages, run `mqadmin deleteSubGroup` again with `-r true`." => "如果没有人需要这些消息，加上 `-r true` 再运行一次 `mqadmin deleteSubGroup`。";
    "group-leaves":
        "An operator removes the broker group from the cluster (`group remove`)." => "有人正在从集群中移除这个 broker 组（`group remove`）。",
        "Clients send nothing to it any more. Its messages can be read until its brokers stop." => "客户端不再向它发送。在它的 broker 停止之前，它的消息都可以读取。",
        "`rocketmq-agent group remove GROUP` waits until everything was read, and finishes. `group recommission GROUP` keeps the group." => "`rocketmq-agent group remove GROUP` 等到全部读完后完成移除。`group recommission GROUP` 保留这个组。";
    "hangs":
        "The process accepts connections but has not answered any request for a while." => "进程接受连接，但有一段时间没有回答任何请求。",
        "Connected clients wait and time out, and the NameServers may still list it." => "已连接的客户端会等到超时；NameServer 可能还一直列出它。",
        "`jcmd PID Thread.print` shows what it is doing. With supervision.on_hang = \"restart\" the agent restarts such a process." => "`jcmd PID Thread.print` 会显示它在忙什么；supervision.on_hang = \"restart\" 会结束这样的进程。";
    "heir-unfit":
        "Every member that the controllers could elect has deleted messages that a consumer group has not read." => "controller 能选出的每个成员，都已删除了某个消费组还没读的消息。",
        "If this master stops or its host reboots, these messages are not delivered." => "如果这个主节点停止或它的主机重启，这些消息就不会投递。",
        "Let the consumers catch up, or run `rocketmq-agent store resync GROUP` on the other member's host." => "让消费者赶上进度，或在另一个成员的主机上运行 `rocketmq-agent store resync GROUP`。";
    "host-shutdown":
        "The host shuts down, and its agent drains it first." => "主机正在关机，它的 agent 先让客户端离开。",
        "Its masters leave the route, and other masters stop waiting for its slaves. That takes at most a minute." => "它的主节点退出写路由，其他主节点不再等待它的从节点。这最多需要一分钟。",
        "Nothing. The host serves again after its boot. Reboot no other host before `rocketmq-agent host can-reboot` agrees." => "不用做什么。主机开机后会恢复服务。在 `rocketmq-agent host can-reboot` 同意之前，不要重启其他主机。";
    "isolated":
        "A master that came back has not registered yet, because its slave does not replicate from it." => "重新启动的主节点还没有注册，因为从节点还没有从它复制。",
        "With `broker.acting`, RocketMQ waits for the slave, which has the newer offsets. Clients do not find the master until then." => "设置了 `broker.acting` 时，RocketMQ 会等待消费位点更新的从节点。在此之前客户端找不到主节点。",
        "Wait some seconds. If it stays, open listenPort+1 of the master for the slave's host, or stop the slave." => "等待几秒。如果一直如此，让从节点的主机能访问主节点的 listenPort+1，或停止从节点。";
    "java-replaced":
        "An update has replaced or moved the Java or libc of a running instance." => "更新替换或移动了运行中实例的 Java 或 libc。",
        "The instance lacks the update's fixes, and can fail when it loads another part of its Java." => "这个实例没有得到更新中的修复，加载 Java 的其他部分时可能失败。",
        "Run `rocketmq-agent restart HOST/INSTANCE`, or reboot the host. With [rollout] after_updates = true the agents do it." => "运行 `rocketmq-agent restart HOST/INSTANCE`，或重启主机。设置 [rollout] after_updates = true 后由 agent 来做。";
    "lagging":
        "The slave is further behind its master than broker.max_lag allows." => "从节点落后超过 broker.max_lag 的限度。",
        "What it lacks exists only on the master, and consumers that read from the slave do not see it." => "它缺少的部分只在主节点上；从它读取的消费者看不到。",
        "Check the network and the slave's disk (`iostat -x`). The lag shrinks by itself when the load does." => "查看网络和从节点的磁盘（`iostat -x`）；负载下降后落后会自己减小。";
    "leaders-differ":
        "The controllers disagree about their leader." => "各 controller 对谁是领导者意见不一。",
        "Until they agree, no master can be elected." => "在此期间不能选出主节点。",
        "Wait some seconds. If it stays, check whether they reach each other: `rocketmq-agent doctor reach`." => "几秒后会过去；如果没有，查看它们能否互相连通：`rocketmq-agent doctor reach`。";
    "log-gap":
        "The commit log lacks messages that RocketMQ could not write to a full disk or a cut file." => "commit log 缺少一些消息：RocketMQ 没能把它们写入已满的磁盘或被截短的文件。",
        "The next start drops everything behind the gap, so the agent keeps the broker fenced: it accepts no sends." => "现在接收的消息会在缺口之后，下次启动时被丢弃：agent 继续不让它接收发送。",
        "Free space if the disk is full, then run `rocketmq-agent restart INSTANCE --now`. The log then ends before the gap, and the broker accepts messages again." => "如果磁盘已满，请腾出空间；然后执行 `rocketmq-agent restart INSTANCE --now`：之后日志到缺口之前为止，它会重新接收消息。";
    "master-unreachable":
        "The slave's master does not answer." => "从节点的主节点没有回答。",
        "The group receives no new messages. Consumers can still read from the slave if slaveReadEnable is on." => "这个组不再有新消息；slaveReadEnable 打开时，仍可从从节点读取它的消息。",
        "Bring the master back: `rocketmq-agent explain` on its host shows why it is down. If that host is lost, run `rocketmq-agent group promote GROUP`." => "让主节点回来：在它的主机上 `rocketmq-agent explain` 会说明它为什么不在了。如果那台主机已经丢失，运行 `rocketmq-agent group promote GROUP`。";
    "masters-differ":
        "The NameServers disagree about the master of the group." => "各 NameServer 对这个组的主节点意见不一。",
        "Clients send to one or the other, depending on the NameServer that they ask." => "客户端会发给其中一个，取决于它问的是谁。",
        "After an election, wait some seconds. If it stays, check the NameServer that differs." => "选举之后几秒就会过去；如果没有，查看不同的那个 NameServer。";
    "masters-on-one-host":
        "One host has the masters of all groups, such as after a switchover or a promotion." => "所有组的主节点都在一台主机上，例如在切换或提升之后。",
        "If that host fails or reboots, no master takes sends until a slave is promoted or the host is back." => "如果这台主机故障或重启，在从节点被提升或主机恢复之前，没有主节点接收消息。",
        "Run `rocketmq-agent cluster rebalance`." => "运行 `rocketmq-agent cluster rebalance`。";
    "member-not-in-sync":
        "Not all members of the group have every acknowledged message." => "不是组里所有成员都有全部已确认的消息。",
        "Only members that are in sync can be elected without loss." => "只有同步的成员当选才不会丢消息。",
        "Check the missing members. They catch up by themselves once they run." => "查看缺少的成员；它们运行起来后会自己赶上。";
    "member-unreachable":
        "Another member of the group does not answer." => "组里的另一个成员没有回答。",
        "With too few members left, the group accepts no messages." => "剩下的太少时，这个组不再接收消息。",
        "Check that host with `rocketmq-agent status`." => "用 `rocketmq-agent status` 查看那台主机。";
    "namesrv-not-told":
        "The broker was started before this NameServer was added to the cluster file." => "broker 启动时，集群文件里还没有这个 NameServer。",
        "The broker does not register there, so clients that ask this NameServer do not find it." => "它不在那里注册，问那个 NameServer 的客户端找不到它。",
        "From 4.9.4 on, the agent tells the running broker. With older releases, restart the broker." => "从 4.9.4 起 agent 会在它运行时告诉它；更早的版本要重启 broker。";
    "namesrv-unreachable":
        "A NameServer does not answer, so it is unknown whether the broker is registered there." => "某个 NameServer 没有回答，所以不知道它有没有这个 broker。",
        "Clients that know only this NameServer find no broker." => "列表中只有那个 NameServer 的客户端什么也找不到。",
        "Check that NameServer: `rocketmq-agent status`, then `rocketmq-agent doctor reach`." => "查看那个 NameServer：先 `rocketmq-agent status`，再 `rocketmq-agent doctor reach`。";
    "new-master":
        "The master of a new group waits for its topics, consumer groups and users." => "新组的主节点在等待它的主题、消费组和用户。",
        "Clients do not send to it yet. The other masters take all messages." => "客户端还不会向它发送。其他主节点接收全部消息。",
        "Wait a minute. If it stays, check its slave and the masters that `topics_from` names." => "等待一分钟。如果一直如此，请检查它的从节点和 `topics_from` 所写的主节点。";
    "no-assignment":
        "A proxy assigns no queues to gRPC PushConsumers, usually because a group of brokers has only its slave." => "proxy 不给 gRPC PushConsumer 分配队列，通常是因为某个 broker 组只剩从节点。",
        "One that starts now gets nothing from any group. Running consumers, SimpleConsumers and senders go on." => "现在启动的收不到任何组的消息。运行中的消费者、SimpleConsumer 和发送方不受影响。",
        "Start the missing master, or promote its slave. `broker.acting = true` prevents this from 5.5.0 on." => "启动缺少的主节点，或提升它的从节点。从 5.5.0 起，`broker.acting = true` 可以避免这种情况。";
    "no-history":
        "A slave lacks the messages that its master stored before the slave was added." => "从节点没有它开始之前主节点存储的消息。",
        "A new slave starts at the master's last commit log file. Older messages exist only on the master." => "新的从节点从主节点最后一个 commit log 文件开始；更早的只在主节点上。",
        "Wait until they expire, or copy all messages again: `docs/operate/replace.md`." => "等保留时间过去，或者重新复制全部消息：`docs/operate/replace.md`。";
    "no-leader":
        "The controllers have no leader." => "没有 controller 是领导者。",
        "No master can be elected. Running masters keep serving." => "不能选出主节点；正在服务的继续服务。",
        "Start a majority of the controllers, and check that they reach each other: `rocketmq-agent status`, `rocketmq-agent doctor reach`." => "多数 controller 要在运行并能互相连通：`rocketmq-agent status`，`rocketmq-agent doctor reach`。";
    "no-master":
        "A NameServer lists no master for this group." => "某个 NameServer 上没有这个组的主节点。",
        "Clients cannot send to the group." => "没有谁能向这个组发送。",
        "Wait some seconds for an election. If it stays, too few members or controllers run." => "选举需要几秒；如果一直如此，是运行的成员或 controller 太少。";
    "no-replication":
        "The two members of the group are not connected for replication." => "组里的两个成员之间没有复制连接。",
        "New messages exist only on the master, and a sync master does not acknowledge them." => "新消息只在主节点上，同步主节点不会确认它们。",
        "Open listenPort+1 between the hosts. `rocketmq-agent doctor reach` shows which port, and `doctor firewall` prints the rules." => "在主机之间开放 listenPort+1：`rocketmq-agent doctor reach` 会说明是哪个端口，`doctor firewall` 会打印命令。";
    "no-route":
        "A proxy answers but has no route to a broker." => "proxy 能回答，但不知道通往 broker 的路由。",
        "gRPC clients can neither send nor receive through it." => "gRPC 客户端既不能通过它发送也不能接收。",
        "Check the NameServers and the masters: `rocketmq-agent status`." => "查看 NameServer 和主节点：`rocketmq-agent status`。";
    "not-answering":
        "The process runs but does not answer the remoting protocol." => "进程在运行，但没有回答 remoting 协议。",
        "Clients cannot use it." => "客户端无法使用它。",
        "Wait if it has just started. Otherwise read the instance's console.log and logs/rocketmqlogs." => "刚启动时会自己过去；否则查看实例的 console.log 和 logs/rocketmqlogs。";
    "not-in-sync":
        "The controllers do not list this member as in sync." => "controller 没有把这个成员算作拥有全部消息的成员。",
        "It cannot be elected without loss." => "它当选就会丢消息。",
        "Wait until it has everything that its master has. `rocketmq-agent status` shows its lag." => "它拥有主节点的全部消息后就会算进去；它落后多少见 `rocketmq-agent status`。";
    "not-registered":
        "A NameServer does not list the broker under its name and id." => "某个 NameServer 上没有以这个名字和 id 注册的 broker。",
        "Clients that ask that NameServer get `No route info of this topic`." => "问那个 NameServer 的客户端会得到 `No route info of this topic`。",
        "Wait: it registers every 30 s. If it stays, read its logs/rocketmqlogs/broker.log." => "它每 30 秒注册一次；如果一直如此，查看它的 logs/rocketmqlogs/broker.log。";
    "not-rewound":
        "A master that lost the end of its log has refused for two minutes to move its consumers back." => "丢了日志末尾的主节点已经两分钟拒绝回退消费进度。",
        "It takes sends again. A consumer that had read the lost messages skips as many new ones until it is moved back." => "它已恢复接收发送。读过丢失消息的消费者在被回退之前，会跳过同样多的新消息。",
        "Remove the cause that `journalctl -u rocketmq-agent` names. The agent goes on trying, and the skipped messages are then delivered." => "排除 `journalctl -u rocketmq-agent` 指出的原因。agent 会继续尝试，之后被跳过的消息会得到投递。";
    "notify-fails":
        "A receiver in notify.toml does not accept notifications, or the file cannot be used." => "notify.toml 中的某个接收者不接受通知，或者这个文件无法使用。",
        "That receiver does not learn of problems. The agent keeps trying, and other receivers are not affected." => "这个接收者得不到问题的通知。agent 会继续重试，其他接收者不受影响。",
        "Run `rocketmq-agent test notify` on that host. It shows the answer of each receiver." => "在那台主机上运行 `rocketmq-agent test notify`，它会显示每个接收者的回答。";
    "offsets-carried":
        "While a master was down, consumers continued on its slave. Before the master started, it took over their offsets from there." => "主节点停过一段时间，消费者在从节点上继续消费；启动之前，消费位点已从从节点取回。",
        "Otherwise the slave would have copied the master's older offsets, and consumers would have received messages again." => "否则从节点会把较旧的位点复制回去，消息会被重复消费。",
        "Nothing. If you reset offsets on purpose meanwhile, reset them again." => "无需处理；如果这期间有人故意回退过位点，请再回退一次。";
    "page-cache-busy":
        "The broker has been storing one message for more than a second." => "有一条消息存了一秒多还没存完。",
        "RocketMQ refuses sends meanwhile. Clients see `[PCBUSY_CLEAN_QUEUE]broker busy`." => "其间 RocketMQ 拒绝发送；客户端看到 `[PCBUSY_CLEAN_QUEUE]broker busy`。",
        "Check the disk (`iostat -x 1`), swap (`vmstat 1`), and what else writes to the disk." => "查看磁盘（`iostat -x 1`）、交换区（`vmstat 1`），以及还有什么在写它。";
    "pop-memory-low":
        "A master has gRPC or POP consumers, and runs with less than 1G of direct memory." => "主节点有 gRPC 或 POP 消费者，而它的直接内存不到 1G。",
        "When that is used up, unacknowledged messages do not come back, even after a restart." => "用完之后，未确认的消息不会再次投递，重启之后也不会。",
        "Restart it with the default direct_memory. Dropped messages stay in their topic: reset the consumer group's offset to get them." => "使用默认的 direct_memory 重启它。被丢弃的消息仍在它们的主题中：重置消费者组的位点即可收到。";
    "process-unknown":
        "The state of the instance's process could not be read." => "无法查看实例的进程。",
        "The agent takes no step for the instance until it can read it. It does not treat the instance as stopped." => "在能查看之前不对它做任何步骤；不会把它当作已停止。",
        "Find the error in the agent's log: `journalctl -u rocketmq-agent`." => "查看 agent 日志中的错误：`journalctl -u rocketmq-agent`。";
    "queue-waits":
        "Requests wait in the broker's queue for longer than its limit." => "请求在 broker 队列中等待的时间超过了它保留请求的时间。",
        "The broker refuses them. Clients see `[TIMEOUT_CLEAN_QUEUE]broker busy`." => "它会拒绝这些请求；客户端看到 `[TIMEOUT_CLEAN_QUEUE]broker busy`。",
        "Check the disk (`iostat -x 1`). If the disk is idle, raise sendMessageThreadPoolNums." => "查看磁盘（`iostat -x 1`）；如果磁盘空闲，增大 sendMessageThreadPoolNums 有用。";
    "read-only":
        "A master runs without write permission." => "主节点在没有写权限的情况下运行。",
        "No client sends to it, and RocketMQ reports that nowhere." => "没有客户端向它发送，而 RocketMQ 哪里也不说。",
        "Run `mqadmin updateBrokerConfig -b ADDRESS -k brokerPermission -v 6`, or restart it." => "`mqadmin updateBrokerConfig -b ADDRESS -k brokerPermission -v 6`，或者重启它。";
    "recovering":
        "The broker is recovering its store after an unclean shutdown." => "broker 在服务之前先读一遍存储，因为存储没有正常关闭。",
        "It answers nobody until it is done. Stopping it makes it begin the recovery again." => "读完之前它谁也不回答；结束它会让它从头再来。",
        "Wait. The agent does not restart it for this, however long it takes." => "等待：不管多久，都不会因此重启它。";
    "remoting-silent":
        "A proxy answers gRPC clients, but not those of the remoting protocol." => "proxy 回答 gRPC 客户端，但不回答 remoting 协议的客户端。",
        "Clients of the remoting protocol cannot use it." => "remoting 协议的客户端通过它什么也做不了。",
        "Restart it: `rocketmq-agent restart INSTANCE --now`." => "重启它：`rocketmq-agent restart INSTANCE --now`。";
    "replication-gap":
        "The slave's log ends before the master's begins." => "从节点的日志在主节点的日志开始之前就结束了。",
        "The master has deleted the messages between, so the slave never catches up." => "中间的部分在主节点上已删除：从节点永远赶不上。",
        "Run `rocketmq-agent store resync INSTANCE` on the slave's host to copy all messages again. See `docs/operate/replace.md`." => "在从节点的主机上运行 `rocketmq-agent store resync INSTANCE`，重新复制全部消息；见 `docs/operate/replace.md`。";
    "replication-loops":
        "The slave reconnects to its master again and again." => "复制连接一次又一次地重新建立。",
        "The slave receives little or nothing." => "从节点得到很少，或者什么也得不到。",
        "Read the slave's logs/rocketmqlogs/store.log: its disk is full, or its log does not match its master's. After its clock was set back, RocketMQ's slave sends no heartbeat until you restart it." => "查看从节点的 logs/rocketmqlogs/store.log：它的磁盘满了，或者它的日志与主节点的对不上。时钟被调回之后，RocketMQ 的从节点在重启之前不再发送心跳。";
    "replication-settling":
        "Replication has just connected." => "复制刚刚连接上。",
        "Sends that wait for the slave would time out for some seconds." => "等待从节点的发送会有几秒超时。",
        "Wait some seconds." => "等待几秒。";
    "replication-unknown":
        "The state of the replication could not be read." => "无法知道它是否在复制。",
        "The agents do not restart the other member meanwhile." => "其间不重启它的伙伴。",
        "Find the error in the agent's log: `journalctl -u rocketmq-agent`." => "查看 agent 的日志：`journalctl -u rocketmq-agent`。";
    "restart-fence":
        "The master has no write permission while it or its slave restarts, or while it hands its group over." => "主节点或它的从节点重启期间，或它交接自己的组期间，它没有写权限。",
        "Clients send to the other masters. Its messages can be read." => "客户端向其他主节点发送。它的消息仍可读取。",
        "Wait. A restarted master gets sends as soon as it can acknowledge them, also without its slave." => "等待。重启后的主节点一旦能够确认发送就会接收，从节点不在也一样。";
    "routes-incomplete":
        "A NameServer has just started, or hung, and running brokers have not registered with it since." => "NameServer 刚启动，或者挂起过，在运行的 broker 还没有再向它注册。",
        "Clients that ask it get `No route info of this topic`. A load balancer sends them to another one." => "问它的客户端会得到 `No route info of this topic`；负载均衡会把它们送到别的 NameServer。",
        "Wait: brokers register every 30 s. After two minutes it counts as ready, and `not-registered` names the missing brokers." => "等待：broker 每 30 秒注册一次。两分钟之后它就算就绪，缺少的由 `not-registered` 指出。";
    "sends-held":
        "The agent fences a broker whose disk is more than 90 % full (startAcceptSendRequestTimeStamp): it accepts no sends." => "磁盘使用超过 90% 的 broker，agent 不让它接收发送（startAcceptSendRequestTimeStamp）。",
        "RocketMQ itself refuses sends only after its first minute. Until then it acknowledges messages that it cannot write." => "RocketMQ 启动一分钟之后才会拒绝发送；在那之前，写不下的消息它也会确认。",
        "Free space. Below 85 % the agent lets the broker accept messages again, without a restart." => "腾出空间：低于 85% 时 agent 会让它重新接收消息，不用重启。";
    "slave-ahead":
        "The slave has more messages than its master." => "从节点的内容比主节点多。",
        "The master lost the end of its log, usually in a power failure. Acknowledged messages may exist only on the slave." => "主节点丢了日志的末尾，多半是因为断电；已确认的消息可能只在从节点上。",
        "Wait: the agent stops both, and the master fetches what it lacks. `rocketmq-agent explain` on its host shows what prevents that." => "agent 会结束从节点、停止主节点，并让它取回缺少的内容；在它的主机上运行 `explain` 可以看到是什么妨碍了它。";
    "slave-empty":
        "The slave has received nothing of its master's log yet." => "从节点还没有主节点日志中的任何内容。",
        "Sends that wait for the slave time out." => "等待从节点的发送会超时。",
        "Wait some seconds. If it stays, run `rocketmq-agent doctor reach`." => "等待几秒；如果一直如此，查看 `rocketmq-agent doctor reach`。";
    "slave-unreachable":
        "The master's slave does not answer." => "主节点的从节点没有回答。",
        "New messages exist only on the master." => "新消息只在主节点上。",
        "Bring the slave back: `rocketmq-agent explain` on its host shows why it is down." => "让从节点回来：在它的主机上 `rocketmq-agent explain` 会说明它为什么不在了。";
    "sole-voter":
        "One host alone votes on changes. The other one was left out while it was away, or is new." => "只有一台主机对变更投票。另一台主机在离开期间被排除了，或者是新加入的。",
        "If the voting host fails, `group promote` and `host replace` are refused until it returns." => "如果投票的主机故障，在它恢复之前，`group promote` 和 `host replace` 都会被拒绝。",
        "Run `rocketmq-agent apply --with HOST -m votes`." => "运行 `rocketmq-agent apply --with HOST -m votes`。";
    "starting":
        "The process has just started." => "进程刚刚启动。",
        "It does not serve yet." => "它还不能服务。",
        "Wait." => "等待。";
    "stopping":
        "The process is stopping and flushing its store." => "进程收到停止的命令，正在把存储写入磁盘。",
        "It accepts nothing any more. Killing it now would leave a store that has to be recovered." => "它不再接收任何东西；现在强行结束会留下需要检查的存储。",
        "Wait." => "等待。";
    "sync-lowered":
        "The master acknowledges sends without its slave, because the slave is down and broker.sync is \"available\"." => "主节点不等从节点就确认发送，因为从节点不在，而 broker.sync 是 \"available\"。",
        "New messages have only one copy: they are lost if the master's disk is lost." => "它现在接收的消息，如果它的磁盘坏了就会丢。",
        "Bring the slave back. Once it has caught up, sends wait for it again." => "让从节点回来；赶上之后，agent 会让发送重新等待它。";
    "sync-not-lowered":
        "The slave is down, and this master of 4.x does not acknowledge sends without it." => "从节点不在，而这个 4.x 主节点不会独自确认发送。",
        "The master stores sends but answers SLAVE_NOT_AVAILABLE." => "发送会被存储，并回答 SLAVE_NOT_AVAILABLE。",
        "Bring the slave back. To let masters go on alone, set broker.alone_on_4x = true." => "让从节点回来。如要让主节点独自继续，请设置 broker.alone_on_4x = true。";
    "sync-strict":
        "The slave is down, and broker.sync is \"strict\"." => "从节点不在，而 broker.sync 是 \"strict\"。",
        "No send to this master is acknowledged until the slave is back." => "从节点回来之前，发给这个主节点的消息都不会被确认。",
        "Bring the slave back, or set sync = \"available\" under [broker]." => "让从节点回来，或在 [broker] 下写 sync = \"available\"。";
    "sync-unknown":
        "The controllers did not say which members of the group are in sync." => "无法向 controller 询问组里谁是同步的。",
        "It is unknown which members could be elected." => "不知道谁可以当选。",
        "Check the controllers: `rocketmq-agent status`." => "查看 controller：`rocketmq-agent status`。";
    "task-fails":
        "A background task of the agent has failed several times in a row, or is stuck." => "agent 的一个后台任务已连续多次失败，或者卡住了。",
        "The brokers and the other tasks go on, but without the protection of this task." => "broker 和其他任务照常运行，但失去了这个任务的保护。",
        "Remove the cause that the finding names. Report a panic with the archive of `rocketmq-agent agent support`." => "排除其中指出的原因。如果是崩溃，请附上 `rocketmq-agent agent support` 的归档来报告。";
    "timer-behind":
        "The master delivers timer messages more than a minute late, or not at all." => "主节点投递定时消息晚了一分钟以上，或者完全不投递。",
        "The messages are stored, but consumers do not get them. Retries of POP consumers wait too." => "消息已经存储，但消费者收不到。POP 消费者的重试也在等待。",
        "Look for OutOfMemoryError in its store.log, and raise direct_memory if it is there. After a long stop, wait until the master has caught up." => "在它的 store.log 中查找 OutOfMemoryError，如果有就增大 direct_memory。长时间停止之后，请等主节点赶上。";
    "too-few-in-sync":
        "Fewer members are in sync than the group needs to accept a message." => "拥有全部消息的成员少于接收一条消息所需的数目。",
        "Sends fail." => "发送失败。",
        "Bring the missing members back. They get in sync by themselves." => "让缺少的成员回来；它们会自己同步。";
    "topics-lost":
        "At least half of a broker's topics and consumer groups disappeared at once." => "broker 的一半或更多主题和消费组一下子没有了。",
        "Clients can neither send to these topics nor read their messages. No broker is restarted or promoted meanwhile." => "客户端既不能向这些主题发送，也不能读取它们的消息。在此期间不会重启或提升任何 broker。",
        "Run `rocketmq-agent topic restore INSTANCE` to create them again. If they were deleted on purpose: `topic restore INSTANCE --accept-loss`." => "`rocketmq-agent topic restore INSTANCE` 会重新创建它们。如果是有意删除的：`topic restore INSTANCE --accept-loss`。";
    "topics-missing":
        "A master lacks topics that the other masters have. Each broker keeps its own topics, and RocketMQ does not copy them to a new master." => "其他主节点都有的主题，这个主节点没有：每个 broker 各存各的，新加的 broker 不会自动得到它们。",
        "Clients send no messages of these topics to it, so the other masters carry the whole load." => "客户端不会把这些主题的消息发给它，流量都落在其他主节点上。",
        "Run `rocketmq-agent topic copy`. It lists what is missing, asks, and creates it as it is on the other masters." => "`rocketmq-agent topic copy` 列出缺少的主题，询问后照其他主节点的样子建立。";
    "topics-not-copied":
        "A slave lacks topics or consumer groups of its master." => "从节点缺少主节点的主题或消费组。",
        "Consumers cannot read these topics from it, and it would not know them if it became the master." => "消费者无法从它读取这些主题；成为主节点之后它也不认识它们。",
        "A slave copies them from its master once a minute. Its rocketmqlogs/broker.log shows why that fails." => "从节点每分钟向主节点询问一次。它的 rocketmqlogs/broker.log 说明为什么失败。";
    "two-claimants":
        "A NameServer lists this broker's name and id under another address." => "某个 NameServer 上，这个 broker 的名字和 id 登记在另一个地址下。",
        "Two brokers claim one identity: the route switches between them every few seconds, and slaves follow it." => "两个 broker 争用一个身份：路由每隔几秒就在两者之间变换，从节点也跟着变。",
        "Stop the broker that is not in cluster.toml. The reason names its address." => "停止不在 cluster.toml 中的那个；原因中有它的地址。";
    "unauthorized":
        "A broker or proxy runs but rejects the credential of this host's agent." => "broker 或 proxy 在运行，但不接受这台主机的 agent 提问时用的凭据。",
        "Its health is unknown, and slaves with that credential get no topics and offsets from their master." => "无法知道它是否正常；用这个凭据的从节点也拿不到主节点的 topic 和消费位点。",
        "Compare [acl] and the key file of this host with those of the other hosts. docs/operate/secure.md explains how to change a key." => "把 [acl] 和这台主机的密钥文件与其他主机的比较；怎样更换密钥见 docs/operate/secure.md。";
    "unread-expires":
        "Messages that a consumer group has not read are near the end of their retention time: within expires_within, by default its last quarter." => "消费组未读的消息已接近保留时间的末尾：在 expires_within 之内，默认是最后四分之一。",
        "RocketMQ deletes messages by age, read or not. The group then skips them." => "RocketMQ 按时间删除消息，不管是否已读；之后这个消费组会跳过它们。",
        "Start its consumers, or raise fileReservedTime in [broker.config]. If the group is no longer used, delete it." => "启动它的消费者，或在 [broker.config] 中增大 fileReservedTime。如果这个消费组已不再使用，请删除它。";
    "unverified":
        "The master may have lost the end of its log, and consumers may hold offsets of lost messages." => "主节点可能丢了日志的末尾，而消费者可能持有已丢失消息的进度。",
        "New messages would get those offsets and be skipped. The master refuses sends until the offsets are moved back." => "新消息会占用这些位置并被跳过。消费进度回退之前，主节点拒绝发送。",
        "Wait a few seconds. If it stays, `journalctl -u rocketmq-agent` says why." => "等待几秒。如果一直如此，`journalctl -u rocketmq-agent` 会说明原因。";
    "users-differ":
        "A slave has other users, keys or rights than its master. RocketMQ does not replicate them." => "从节点的用户、密钥或权限与主节点的不同。RocketMQ 不复制它们。",
        "As a master it would admit other clients, so a planned change of master is refused." => "它成为主节点后会接纳不同的客户端，所以计划内的主节点更换会被拒绝。",
        "Set these users again with `mqadmin` and `-c CLUSTER`, or declare them in the cluster file." => "用 `mqadmin` 加 `-c CLUSTER` 重新设置这些用户，或在集群文件中声明它们。";
    "writes-wiped":
        "A NameServer's routes give a master no write permission, as after `mqadmin wipeWritePerm`." => "某个 NameServer 的路由没有给主节点写权限，例如在 `mqadmin wipeWritePerm` 之后。",
        "Its clients send nothing to that master. If no other one is left, they get \"No route info\"." => "它的客户端不向这个主节点发送。如果没有别的主节点，它们会得到 \"No route info\"。",
        "Run `mqadmin addWritePerm`, or `rocketmq-agent restart INSTANCE --now`." => "运行 `mqadmin addWritePerm`，或 `rocketmq-agent restart INSTANCE --now`。";
    "wrong-id":
        "A NameServer lists this broker under another brokerId." => "某个 NameServer 上，这个 broker 登记为另一个 brokerId。",
        "A master under a slave's id receives no sends. A slave under id 0 displaces the master." => "以从节点 id 登记的主节点收不到发送；以 id 0 登记的从节点会把主节点挤掉。",
        "Compare the instance's conf/broker.conf with `rocketmq-agent config render`, then restart it." => "把实例的 conf/broker.conf 与 `rocketmq-agent config render` 比较，然后重启它。";
}
