//! What a member of a group waits for before it starts, and the results of comparing the members.

use super::{Meaning, meaning, meanings};
use crate::language::Text;

meanings! {
    "comparing-logs":
        "Before a member starts, its commit log is compared with the other member's." => "一个成员的 commit log 在启动前正在与另一个成员的比较。",
        "It starts in a moment. A large log takes some seconds." => "它马上会启动；大的日志要几秒。",
        "Wait." => "等待。";
    "half-converted":
        "A conversion between a mode with slaves and the mode `controller` has not ended." => "带从节点的模式与 `controller` 模式之间的转换还没有结束。",
        "No change is rolled out, no host can be drained, and no group can be added." => "更改不会滚动生效，主机不能排空，也不能增加组。",
        "Run `rocketmq-agent cluster convert MODE` with the mode that all groups should have." => "运行 `rocketmq-agent cluster convert MODE`，写上所有组应有的模式。";
    "logs-not-compared":
        "The agents could not compare the commit logs of two running members for some minutes." => "agent 已经几分钟无法比较两个运行中成员的 commit log。",
        "RocketMQ does not notice when they differ, so nobody would." => "两者不同时 RocketMQ 不会发现，所以没有人会发现。",
        "Start the agent on the other host. `rocketmq-agent doctor` checks the sync port." => "启动另一台主机上的 agent。`rocketmq-agent doctor` 会检查同步端口。";
    "loss-accepted":
        "An operator started the master without the messages that only its slave has (`start --accept-loss`)." => "有人启动了主节点，放弃了只有从节点才有的内容（`start --accept-loss`）。",
        "The master lacks these messages. Its slave is not started, because it would acknowledge messages that it does not have." => "那些消息不在主节点上；从节点不会启动，否则它会确认自己没有的内容。",
        "Run `rocketmq-agent store resync INSTANCE` on the slave's host. It copies the master's messages again and keeps its old store in a folder." => "在从节点的主机上运行 `rocketmq-agent store resync INSTANCE`：它会重新复制主节点的消息，并把自己的存储保留在一个目录里。";
    "master-behind":
        "A master lacks messages that its slave has, and cannot fetch them now." => "主节点的从节点有主节点没有的消息，而现在无法取回。",
        "If it started now, it would hide acknowledged messages and write others in their place." => "照原样启动，它会隐藏已确认的消息，并在那些位置写入别的。",
        "Do what the reason says, such as starting the slave's host or sharing a secret. To give the messages up, run `rocketmq-agent start INSTANCE --accept-loss`." => "按原因中写的做，比如启动从节点所在的主机或共享密钥；`rocketmq-agent start INSTANCE --accept-loss` 会放弃这些消息。";
    "master-damaged":
        "A member that rejoins its group waits for the repair of its master's commit log." => "重新加入组的成员在等待主节点的 commit log 修复。",
        "Otherwise it would replace a whole message with the damaged one." => "否则它会用损坏的消息替换完整的消息。",
        "Run `store scrub` on the master's host. It repairs the message, or says why it cannot." => "在主节点的主机上运行 `store scrub`。它会修复这条消息，或说明为什么不能。";
    "master-empty":
        "The store of a master is empty, but its slave has messages." => "主节点的存储是空的，而它的从节点有消息。",
        "If the master started on it, it would hide them all and begin at offset 0." => "在这样的存储上启动，主节点会隐藏全部消息，并从偏移 0 开始。",
        "Restore the store or mount its disk. If it is lost: `docs/operate/promote.md`." => "把存储放回去或挂载它的磁盘。如果存储已经丢失：`docs/operate/promote.md`。";
    "no-room-for-resync":
        "A slave must copy all messages of its master again, but its disk has no room for them." => "从节点要重新复制主节点的全部消息，而它的磁盘放不下。",
        "Until then the messages exist on one host only." => "在此之前，消息只在一台主机上。",
        "Free as much space as the reason says. Folders named set-aside-* in the store are old stores that nothing uses." => "腾出原因里所说的空间。存储里名为 set-aside-* 的目录是以前的存储，没有程序使用它们。";
    "not-compared":
        "The commit logs of two members cannot be compared." => "无法比较两个成员的 commit log。",
        "A member does not start before they are." => "在比较之前，成员不会启动。",
        "Read the reason: usually a file or disk cannot be read or written. The agent tries again every second." => "查看原因：多半是文件或磁盘不能读写。agent 每秒再试一次。";
    "note-unreadable":
        "The agent cannot read one of its own files beside a store." => "agent 无法读取它自己放在存储旁边的一个文件。",
        "That file may say that the members differ, or that messages wait to be sent again. The agent assumes the worse case." => "该文件可能记录着成员之间有差异，或有消息等待重新发送。agent 按较坏的情况处理。",
        "Repair the disk or the file's permissions. If the file is damaged, delete it." => "修复磁盘或该文件的权限。如果文件已损坏，请删除它。";
    "other-file-size":
        "The commit logs of two members have files of different lengths." => "两个成员的 commit log 的文件长度不同。",
        "RocketMQ copies bytes, including the ends of files, so it cannot replicate between them." => "RocketMQ 按字节复制，包括文件末尾：它们之间无法复制。",
        "Set mappedFileSizeCommitLog to the same value for both: the one with which the older store was created." => "把两者的 mappedFileSizeCommitLog 设为相同的值，与较早的存储建立时一样。";
    "own-timeline":
        "A master started without an answer from its slave's host, and so began a timeline of its own." => "主节点在没有从节点主机回答的情况下启动，因此开始了自己的时间线。",
        "The slave may have acknowledged messages that the master lost. Consumers get them only after its return." => "从节点可能有主节点丢失的已确认消息。从节点回来之后，消费者才能收到它们。",
        "Bring the slave's host back. The agents then deliver these messages again: `docs/concepts/guarantees.md`." => "让从节点的主机恢复。agent 随后会重新投递这些消息：`docs/concepts/guarantees.md`。";
    "promoted":
        "A slave was promoted to master of its group. It accepts no sends for a minute." => "从节点成为了它的组的主节点。一分钟内它不接收发送。",
        "Consumers may have read messages that it never received. They move back to its end first; otherwise they would skip new messages." => "消费者可能读过它从未收到的消息。这些消费者要先回到它的末尾，否则会跳过新消息。",
        "Wait. Clients send to the other masters meanwhile." => "等待。客户端这段时间向其他主节点发送。";
    "queues-differ":
        "The same queue offset gives different messages on a slave and its master, for example after a topic was deleted and made again." => "同一个队列位点在从节点和主节点上给出不同的消息，例如在主题被删除又重建之后。",
        "The slave refuses all consumers until it is repaired. If it replaced a lost master now, consumers of these topics could miss messages." => "修复之前，从节点拒绝所有消费者。如果它现在取代丢失的主节点，这些主题的消费者可能漏掉消息。",
        "Wait: the agent restarts the slave in a turn of the roll-out, and repairs its queues. It repairs none with RocksDB, double write or queue extensions: move the topic's clients to a new name, and delete it once it is read." => "请等待：agent 会通过滚动重启从节点，并修复它的队列。使用 RocksDB、双写或队列扩展时它不作修复：请让客户端改用新的主题名，读完后删除旧主题。";
    "queues-in-doubt":
        "A slave's queues have messages that its master's queues lack. The master may have lost files of its queues." => "从节点的队列里有主节点的队列所没有的消息。主节点可能丢失了队列文件。",
        "Consumers cannot read these messages. The agent keeps the queues of both members." => "消费者读不到这些消息。agent 会保留两个成员的队列。",
        "Run `rocketmq-agent group switchover GROUP` to deliver them. If you deleted the topics, run `rocketmq-agent store resync GROUP` on the slave's host." => "运行 `rocketmq-agent group switchover GROUP` 来投递它们。如果你删除过这些主题，请在从节点的主机上运行 `rocketmq-agent store resync GROUP`。";
    "repair-waits":
        "The agent must restart a slave to repair it, but the master cannot go on alone, and a drain would fail sends." => "agent 需要重启从节点来修复它，但主节点不能独自继续，而排空会让发送失败。",
        "Until the restart, the slave is no good copy: its other findings say why. The restart fails the named sends for about a minute." => "重启之前，这个从节点不是完好的副本，原因见它的其他问题。重启会让所列的发送失败约一分钟。",
        "Run `rocketmq-agent restart INSTANCE` on the slave's host. If the cluster has another master, `rocketmq-agent topic copy` avoids the failed sends." => "在从节点的主机上运行 `rocketmq-agent restart INSTANCE`。如果集群还有别的主节点，`rocketmq-agent topic copy` 可以避免发送失败。";
    "replaced":
        "Another host took over this host's place while it was down." => "这台主机离开期间，别的主机接替了它。",
        "Two masters would serve one group under one name, and its messages would be split between them." => "两个主节点会以同一个名字服务同一个组，消息会被分到两边。",
        "Run `rocketmq-agent host teardown`. Or add the host to cluster.toml again: its brokers then follow the present masters." => "`rocketmq-agent host teardown`；或者把这台主机重新加入 cluster.toml，它的 broker 会跟随现在的主节点。";
    "resync-in-place":
        "A slave's disk has no room for a second store. Its resync compares each file with the master's, and keeps the equal ones." => "从节点的磁盘放不下第二个存储。重新复制时会把每个文件与主节点的比较，并保留相同的文件。",
        "The slave is stopped meanwhile, so new messages exist on one host only." => "这期间从节点处于停止状态，所以新消息只在一台主机上。",
        "Wait." => "等待。";
    "resync-would-lose":
        "A resync was ordered, and the master has lost messages since that the slave still has." => "有人下令重新复制，而主节点此后丢失了从节点仍有的消息。",
        "The resync would hide these messages from consumers." => "重新复制会让消费者读不到这些消息。",
        "End the command if it still runs. The master then takes the messages back, or `rocketmq-agent store resync` asks again." => "如果命令还在运行，请结束它。之后主节点会取回这些消息，或者 `rocketmq-agent store resync` 会再次询问。";
    "rewind-held":
        "A master served for more than five minutes after a possible fork of its log, before an agent could move its consumers back." => "主节点的日志可能分叉之后，在 agent 能回退消费者之前，它已经服务了五分钟以上。",
        "Consumers may have skipped the first messages after the fork. A rewind delivers all that they have read since again." => "消费者可能跳过了分叉之后最初的消息。回退会把它们此后读过的全部消息再投递一次。",
        "Run `rocketmq-agent store rewind INSTANCE` on that host before these messages expire. It shows the counts and asks; `--dismiss` leaves the consumers." => "在这些消息过期之前，在那台主机上运行 `rocketmq-agent store rewind INSTANCE`。它会显示数量并询问；`--dismiss` 让消费者保持不变。";
    "rewind-unknown":
        "The agent cannot read the file in which it notes that a master's consumers must go back." => "agent 读不了它用来记录主节点的消费者必须回退的那个文件。",
        "Consumers could skip new messages. If the file is rewind.json, the master takes no sends meanwhile." => "消费者可能跳过新消息。如果该文件是 rewind.json，主节点在此期间不接收发送。",
        "Make the file readable. If it is lost, run `rocketmq-agent store rewind GROUP --dismiss` on that host." => "请让这个文件可读。如果它已丢失，请在那台主机上运行 `rocketmq-agent store rewind GROUP --dismiss`。";
    "second-master":
        "A broker or a NameServer shows that the group has another master, and no agent says which one is right." => "某个 broker 或 NameServer 表明这个组另有主节点，而没有 agent 说明哪一个是对的。",
        "Two masters would split the messages of the group between them." => "两个主节点会把组的消息分开。",
        "Start the agent on the other master's host. A NameServer forgets a master that is gone within two minutes." => "启动另一个主节点所在主机上的 agent。NameServer 会在两分钟内忘记已经消失的主节点。";
    "served-after-replacement":
        "A broker of a replaced host has messages that its group's master lacks, and it ran on after its last copied message." => "被替换主机上的 broker 有现任主节点所没有的消息，而且在最后一条已复制的消息之后仍在运行。",
        "Consumers that read these messages hold offsets that are too high for the present master, and skip its messages." => "读过这些消息的消费者，其位点对现任主节点来说过高，因此会跳过它的消息。",
        "Run `rocketmq-agent store rewind INSTANCE` on the replaced host before the skipped messages expire. Keep that host's data." => "在被跳过的消息过期之前，在被替换的主机上运行 `rocketmq-agent store rewind INSTANCE`。请保留那台主机的数据。";
    "slave-cut":
        "A slave's log ends in an incomplete message. The slave restarts to cut it off." => "从节点的末尾不是完整的消息，正在重启它以截掉这部分。",
        "Its master waits for this, because the slave would otherwise acknowledge more than the master sent." => "它的主节点在等待，否则从节点会确认比主节点发送的更多。",
        "Wait some seconds." => "等几秒。";
    "slave-longer":
        "A slave's commit log is longer than its master's." => "从节点的 commit log 比主节点的长。",
        "The slave would acknowledge messages that it does not have, so the agent does not start it." => "RocketMQ 会把它的确认当作它其实没有的副本，所以不会启动它。",
        "Before its next start, the master fetches what it lacks. `rocketmq-agent explain` on its host shows what prevents that." => "主节点在下次启动之前取回缺少的内容；在主节点的主机上运行 `rocketmq-agent explain` 可以看到是什么妨碍了它。";
    "started-alone":
        "A member that was not shut down cleanly started without an answer from the other member's host." => "没有正常关闭的主节点在没有从节点主机回答的情况下启动了。",
        "It lacks messages that only the other member has." => "只有从节点才有的内容它没有。",
        "Bring the other host back. The logs are compared before replication continues." => "让从节点的主机恢复；从节点在跟随之前会先比较。";
    "store-older":
        "A master's commit log is shorter than it once was, for example after a restore from a copy." => "主节点的 commit log 比以前短，例如从副本恢复之后。",
        "If it started now, it would hide the newer messages that its slave has." => "照原样启动，它会隐藏从节点上较新的消息。",
        "Start the slave's host: the master then fetches them. To give them up, run `rocketmq-agent start INSTANCE --accept-loss`." => "启动从节点的主机，主节点就会取回这些消息。`rocketmq-agent start INSTANCE --accept-loss` 会放弃它们。";
    "store-set-aside":
        "A slave copies all messages of its master again. Its old store was moved to a folder." => "从节点正在重新复制主节点的全部消息。它以前的存储已移到一个目录里。",
        "That folder takes up disk space." => "那个目录占用磁盘空间。",
        "Delete it when the slave is in sync: `docs/operate/replace.md`." => "从节点同步之后删除它：`docs/operate/replace.md`。";
    "superseded":
        "A newer cluster file, which this host does not have yet, gives the group another master." => "更新的集群文件给了这个组另一个主节点，而这台主机还没有这个文件。",
        "Two masters would split the messages of the group between them." => "两个主节点会把组的消息分开。",
        "Start the agent on this host. It fetches the newer file and starts the broker as a slave." => "启动这台主机上的 agent。它会取得新文件，并把 broker 作为从节点启动。";
    "tail-repair":
        "A member fetches messages from the other one that it lost, usually in a power failure." => "一个成员正在从另一个取回它丢失的内容，多半是因为断电。",
        "It starts when it has all of them. The other masters accept the sends meanwhile." => "取回全部内容后它会启动；在此期间其他主节点接收发送。",
        "Wait: the reason shows the progress." => "等待：原因里写着进度。";
    "tail-repaired":
        "Before its last start, a member fetched the messages that it had lost." => "一个成员在上次启动之前取回了它丢失的内容。",
        "No message is missing: both logs are the same again." => "没有影响：它的日志又与另一个成员相同。",
        "Find out why the host lost power." => "查明主机为什么断电。";
    "tail-set-aside":
        "This store had messages that the group's new master does not have. They were cut off and kept in a file." => "这个存储有组的新主节点没有的消息。它们已被截下，保存在一个文件里。",
        "Consumers no longer receive them from RocketMQ." => "消费者不会再从 RocketMQ 收到它们。",
        "Read the file and send the missing messages again: `docs/recover/set-aside.md`." => "读取该文件，重新发送缺少的消息：`docs/recover/set-aside.md`。";
    "waits-for-clock":
        "After a boot, this host's clock differs from another host's, or is behind the broker's last message." => "开机之后，这台主机的时钟与另一台主机的不同，或者早于 broker 的最后一条消息。",
        "With a wrong clock, timers fire at the wrong time, and messages can expire early." => "时钟错误时，定时消息会在错误的时间触发，消息也可能提前过期。",
        "Correct the wrong clock. The broker waits for one minute at most." => "请校正错误的时钟。broker 最多等待一分钟。";
    "waits-for-config-host":
        "A broker asks the other config host whether its place is still on this host." => "broker 在询问另一台配置主机，它在这里的位置是否还有效。",
        "Another host may have taken over while this one was down." => "它的主机可能在离开期间被接替了。",
        "Start the agent on the other host. After a minute without an answer, the broker starts." => "启动另一台主机上的 agent；一分钟没有回答之后 broker 会启动。";
    "waits-for-controllers":
        "No controller leads, so a member does not learn who the master of its group is." => "没有 controller 是 leader，成员无法得知它的组的主节点是谁。",
        "A broker that starts without a controller never registers. No master is elected meanwhile." => "在没有 controller 时启动的 broker 永远不会注册。在此期间不会选出主节点。",
        "Start the hosts of the controllers. Most of them must run." => "启动 controller 所在的主机。它们中的多数必须在运行。";
    "waits-for-election":
        "A member may lack acknowledged messages, so it starts only as the slave of another one." => "成员可能缺少已确认的消息，所以它只能作为另一个成员的从节点启动。",
        "The controllers could otherwise elect it, and the other members would cut those messages off." => "否则 controller 可能选中它，其他成员就会截掉那些消息。",
        "Wait, or start the host of the last master. If that host is lost: `rocketmq-agent group promote GROUP`." => "等待，或启动上一个主节点所在的主机。如果那台主机已经丢失：`rocketmq-agent group promote GROUP`。";
    "waits-for-majority":
        "Too few config hosts confirm that a broker's place is still on this host." => "说明 broker 在这里的位置是否还有效的配置主机太少。",
        "Another host may have taken over while this one was down. A second master would split the messages." => "它的主机可能在离开期间被接替了；第二个主节点会把消息分开。",
        "Start the agents on the config hosts. If no other host runs the broker: `rocketmq-agent start INSTANCE --admit`." => "启动各配置主机的 agent。如果没有别的主机在运行它：`rocketmq-agent start INSTANCE --admit`。";
    "waits-for-master-log":
        "A slave that was not shut down cleanly waits until its master's host reports what the master has." => "没有正常关闭的从节点在等主节点的主机说明主节点有什么。",
        "The slave may have lost the end of its log, which its master has." => "它可能丢了日志的末尾，而主节点有。",
        "Start the agent on the master's host. After a minute without an answer from the agent or its broker, the slave starts." => "启动主节点主机上的 agent；agent 和它的 broker 一分钟都没有回答之后，从节点会启动。";
    "waits-for-members":
        "An empty member of DLedger waits until enough others have all messages of its group." => "DLedger 的一个空成员在等待足够多的其他成员拥有该组的全部消息。",
        "It votes for any candidate, so it could help to elect one that lacks acknowledged messages." => "它会给任何候选者投票，所以可能帮助选出缺少已确认消息的成员。",
        "Start the other members. If they are lost, run `rocketmq-agent start INSTANCE --accept-loss`." => "启动其他成员。如果它们已经丢失，运行 `rocketmq-agent start INSTANCE --accept-loss`。";
    "waits-for-new-master":
        "The group continues from the store of another host. This member follows it as soon as a master runs there." => "这个组从另一台主机的存储继续。那个存储有了主节点之后，这个成员就会跟随它。",
        "This member may have messages that are no longer part of the group." => "它可能有已不属于这个组的消息。",
        "Check the group's new master: `rocketmq-agent explain` on its host." => "查看该组的新主节点：在它的主机上运行 `rocketmq-agent explain`。";
    "waits-for-old-master":
        "A promoted slave waits until the old master has stopped, and fetches what only the old master has." => "被提升的从节点在等原主节点停止，并取回只有它才有的内容。",
        "Otherwise acknowledged messages would be lost." => "否则会丢失已确认的消息。",
        "Start the agent on the old master's host. If that host is lost: `rocketmq-agent start INSTANCE --accept-loss`." => "启动原主节点主机上的 agent。如果那台主机已经丢失：`rocketmq-agent start INSTANCE --accept-loss`。";
    "waits-for-restarts":
        "A new member of DLedger waits until the other members have restarted with its address." => "DLedger 的一个新成员在等待其他成员带着它的地址重启。",
        "If it started earlier, it would keep calling elections, and might never follow the master." => "如果更早启动，它会不断发起选举，可能永远不跟随主节点。",
        "Wait. With manual restarts, run `rocketmq-agent restart INSTANCE` on the other members' hosts, one at a time." => "等待。如果是手动重启，在其他成员的主机上逐台运行 `rocketmq-agent restart INSTANCE`。";
    "waits-for-slave":
        "A master that was not shut down cleanly waits until its slave's host reports what the slave has." => "没有正常关闭的主节点在等从节点的主机说明从节点有什么。",
        "The master may have lost acknowledged messages that the slave still has." => "它可能丢了从节点还有的已确认消息。",
        "Start the agent on the slave's host. After a minute without an answer, the master starts, unless sync is strict." => "启动从节点主机上的 agent；一分钟没有回答之后主节点会启动，sync 为 strict 时除外。";
}
