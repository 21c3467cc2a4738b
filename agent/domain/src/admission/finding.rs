//! Findings from the comparison of two members of a group before one starts.

use crate::messages::findings;

findings! {
    REPLACED: "replaced",
        "{successor} has taken over {instance} (cluster file generation {generation}), so it does not start on this host",
        "run `rocketmq-agent host teardown` to take this host out of service; its messages are kept"
        => "按集群文件第 {generation} 代，{instance} 由 {successor} 提供服务：它不会在这里启动",
        "`rocketmq-agent host teardown` 让这台主机退出服务，并保留它的消息";
    RIVAL: "served-after-replacement" [Risk, Alarm],
        "it went on serving while it was cut off from its group: consumers that read from it can skip messages on the present master, and only this host has its last messages",
        "run `rocketmq-agent store rewind {instance}` on this host to move them back, or add `--dismiss` to leave them. Keep this host's data"
        => "它与所在的组断开后仍在服务：从它读取过的消费者可能跳过现任主节点上的消息，而它最后的消息只在这台主机上",
        "在这台主机上运行 `rocketmq-agent store rewind {instance}` 回退它们的消费进度，或加上 `--dismiss` 保持不变。请保留这台主机的数据";
    WAITS_FOR_MAJORITY: "waits-for-majority",
        "another host may have taken over its place: a majority of the config hosts must confirm that none has ({needed} more needed, no answer from {silent})",
        "start the agents on those hosts. If no other host runs {instance}: `rocketmq-agent start {instance} --admit`"
        => "别的主机可能已经接替了它：还要有 {needed} 台配置主机说明没有（{silent} 没有回答）",
        "启动那里的 agent；如果没有别的主机在运行 {instance}：`rocketmq-agent start {instance} --admit`";
    WAITS_FOR_CONFIG_HOST: "waits-for-config-host",
        "another host may have taken over its place, and there is no answer from {silent}; it starts anyway {seconds} s after the first attempt",
        "start the agent on {silent}"
        => "别的主机可能已经接替了它，而 {silent} 没有说明。首次询问 {seconds} 秒后仍无回答，它就会启动",
        "启动 {silent} 上的 agent";
    SUPERSEDED: "superseded",
        "{master} is now the master of its group (cluster file generation {generation}), so it does not start with this host's older configuration",
        "start rocketmq-agent on this host; the broker then follows the new master"
        => "按集群文件第 {generation} 代，它的组的主节点在 {master}：它不会照原样启动",
        "启动这台主机上的 rocketmq-agent，它就会跟随新的主节点";
    WAITS_FOR_OLD_MASTER: "waits-for-old-master",
        "it becomes the master of its group as soon as the old master on host {host} has stopped‹ ({why})›",
        "start the agent on {host}. If that host is lost: `rocketmq-agent start {instance} --accept-loss`"
        => "它将成为它的组的主节点，正在等主机 {host} 上的主节点停止‹：{why}›",
        "启动 {host} 上的 agent。如果那台主机已经丢失：`rocketmq-agent start {instance} --accept-loss`";
    WAITS_FOR_NEW_MASTER: "waits-for-new-master",
        "its group continues from the store on host {host}, where no master runs yet‹ ({why})›",
        "run `rocketmq-agent explain` on {host} to see why. If that host is lost: `rocketmq-agent group promote {instance} --accept-stale`"
        => "它的组从主机 {host} 上的存储继续，而那里还没有主节点‹：{why}›",
        "查看原因：在 {host} 上运行 `rocketmq-agent explain`。如果那台主机已经丢失：`rocketmq-agent group promote {instance} --accept-stale`";
    WAITS_FOR_CONTROLLERS: "waits-for-controllers",
        "it waits for the controllers: {why}", "start the hosts of the controllers"
        => "它在等待 controller：{why}", "启动 controller 所在的主机";
    WAITS_FOR_MEMBERS: "waits-for-members",
        "its store is empty, and its vote could elect a member that lacks messages. Members that may lack messages: {hosts}",
        "start the other members. If they are lost: `rocketmq-agent start {instance} --accept-loss`"
        => "它的存储是空的，它的一票可能选出缺少消息的成员。不确定拥有全部消息的有：{hosts}",
        "启动其他成员。如果它们已经丢失：`rocketmq-agent start {instance} --accept-loss`";
    UNKNOWN_TO_MEMBER: "waits-for-restarts",
        "it is new to its group, and the member on {host} learns of it only at a restart",
        "wait for that restart. With manual restarts, run `rocketmq-agent restart {instance}` on {host}"
        => "它是这个组的新成员，{host} 上的成员要重启后才认识它",
        "等待那次重启。如果是手动重启，在 {host} 上运行 `rocketmq-agent restart {instance}`";
    STILL_MASTER: "waits-for-election",
        "the controllers still list its previous process as the master", "wait: they notice its end within 20 s"
        => "controller 仍然把它的上一个进程当作主节点", "等待：它们会在 20 秒内发现该进程已结束";
    MASTER_AHEAD: "waits-for-election",
        "its master on {host} has seen more elections than the controllers count, and must be elected again",
        "wait until that master has restarted, or run `rocketmq-agent explain` on {host}"
        => "它在 {host} 上的主节点见过的选举多于 controller 的记录，必须重新当选",
        "等待那个主节点重启，或在 {host} 上运行 `rocketmq-agent explain`";
    WAITS_TO_LEAVE_SET: "waits-for-election",
        "it may lack messages, and the controllers still count it as in sync", "wait: its master reports the change within a minute"
        => "它可能缺少消息，而 controller 仍然认为它是同步的", "等待：它的主节点会在一分钟内报告变化";
    ELECTION_IS_NEAR: "waits-for-election",
        "its group has no master yet; the member on {host} runs, and can be elected",
        "wait: it starts after the election"
        => "它的组还没有主节点；{host} 上的成员正在运行，可以当选",
        "请等待：它会在选举之后启动";
    CANDIDATE_IS_HELD: "waits-for-election",
        "its group has no master, and the member on {host}, which can be elected, does not run: {of.what}",
        "run `rocketmq-agent explain {instance}` on {host}"
        => "它的组没有主节点，而 {host} 上可以当选的成员没有运行：{of.what}",
        "在 {host} 上运行 `rocketmq-agent explain {instance}`";
    WAITS_FOR_ELECTION: "waits-for-election",
        "its group has no master, and the member on {hosts} may have messages that it lacks",
        "start {hosts}. If it is lost: `rocketmq-agent group promote {instance}`"
        => "它的组没有主节点，而 {hosts} 上的成员可能有它缺少的消息",
        "启动 {hosts}。如果它已经丢失：`rocketmq-agent group promote {instance}`";
    PROMOTED: "promoted",
        "it was promoted to master of its group and accepts sends from {time} at the earliest; the agent first rewinds the consumers that are ahead of it",
        ""
        => "它成为了它的组的主节点，最早从 {time} 起接收发送：领先于它的消费者要先回退", "";
    TAIL_SET_ASIDE: "tail-set-aside",
        "its commit log was cut at offset {offset} before the start, because the group's master does not have what followed ({size}, messages: {messages})",
        "the cut messages are in {file}; docs/recover/set-aside.md explains how to read them"
        => "启动之前，从偏移 {offset} 起的 {messages} 条消息（{size}）被截下：它的组的主节点没有它们",
        "它们在 {file} 里；docs/recover/set-aside.md 说明如何读取";
    WAITS_FOR_SLAVE: "waits-for-slave",
        "it was not shut down cleanly, and host {host} does not report what its slave has ({why}); it starts anyway {seconds} s after the first attempt",
        "start the agent on {host}, or `rocketmq-agent start {instance} --accept-loss`"
        => "它没有正常关闭，而主机 {host} 没有说明它的从节点有什么：{why}。首次询问 {seconds} 秒后仍无回答，它就会启动",
        "启动 {host} 上的 agent，或运行 `rocketmq-agent start {instance} --accept-loss`";
    WAITS_FOR_SLAVE_STRICTLY: "waits-for-slave",
        "it was not shut down cleanly, and host {host} does not report what its slave has ({why}); with sync = \"strict\" it waits",
        "start {host}. To give up what only the slave has: `rocketmq-agent start {instance} --accept-loss`"
        => "它没有正常关闭，而主机 {host} 没有说明它的从节点有什么：{why}。sync = \"strict\" 时它会一直等待",
        "启动 {host}。要放弃只有从节点才有的消息：`rocketmq-agent start {instance} --accept-loss`";
    STORE_EMPTIED: "master-empty",
        "its store is empty although it had messages, and host {host} does not report what its slave has ({why})",
        "restore its store, or start {host} and promote the slave: `rocketmq-agent group promote {instance}`"
        => "它的存储曾经有消息，现在却是空的，而主机 {host} 没有说明它的从节点有什么：{why}",
        "把它的存储放回去，或者启动 {host} 并让从节点成为主节点：`rocketmq-agent group promote {instance}`";
    STORE_OLDER: "store-older",
        "its commit log is at least {size} shorter than it once was, and host {host} does not report what its slave has ({why})",
        "start {host}: the master then fetches the rest. To give it up: `rocketmq-agent start {instance} --accept-loss`"
        => "它的 commit log 比以前至少短 {size}，而主机 {host} 没有说明它的从节点有什么：{why}",
        "启动 {host}，主节点就会取回其余的消息。要放弃它们：`rocketmq-agent start {instance} --accept-loss`";
    STORE_SHORT: "store-older",
        "its commit log is at least {size} shorter than it once was, and the member on host {host} does not have the rest",
        "restore a newer copy of its store. To give the rest up: `rocketmq-agent start {instance} --accept-loss`"
        => "它的 commit log 比以前至少短 {size}，而主机 {host} 上的成员也没有其余的部分",
        "恢复它的存储的较新副本。要放弃其余的消息：`rocketmq-agent start {instance} --accept-loss`";
    SECOND_MASTER: "second-master",
        "the broker at {address} is the master of its group, so it does not start as a second one",
        "start rocketmq-agent on {host}: this host then gets the newer cluster file"
        => "{address} 上的 broker 是它的组的主节点，所以它不会作为第二个主节点启动",
        "启动 {host} 上的 rocketmq-agent，这台主机就会得到更新的集群文件";
    NO_PREFIX: "waits-for-master-log",
        "its master does not have the end of its commit log, and the agent on host {host} does not answer ({why})",
        "start the agent on {host}"
        => "它的主节点没有它的 commit log 的末尾，而主机 {host} 上的 agent 没有回答：{why}",
        "启动 {host} 上的 agent";
    OWN_TIMELINE: "own-timeline",
        "it began timeline {id} at offset {offset} without an answer from host {host}; messages that only the slave there has cannot be read yet",
        "bring {host} back: the agents then deliver these messages again"
        => "它在没有主机 {host} 回答的情况下从偏移 {offset} 开始了时间线 {id}；只有那里的从节点才有的消息暂时读不到",
        "让 {host} 恢复，agent 随后会重新投递这些消息";
    LOGS_NOT_COMPARED: "logs-not-compared",
        "its commit log has not been compared with the one on host {host} for {minutes} minutes or more: {why}",
        "start the agent on {host}, and open its sync port"
        => "它的 commit log 已经至少 {minutes} 分钟没有与主机 {host} 上的比较：{why}",
        "启动 {host} 上的 agent，并开放它的同步端口";
    WAITS_FOR_MASTER_HOST: "waits-for-master-log",
        "it was not shut down cleanly, and host {host} does not report what its master has ({why}); it starts anyway {seconds} s after the first attempt",
        "start the agent on {host}"
        => "它没有正常关闭，而主机 {host} 没有说明它的主节点有什么：{why}。首次询问 {seconds} 秒后仍无回答，它就会启动",
        "启动 {host} 上的 agent";
    COMPARING: "comparing-logs",
        "its commit log is being compared with the one on host {host}", ""
        => "正在把它的 commit log 与主机 {host} 上的比较", "";
    TAIL_REPAIR: "tail-repair",
        "it is fetching the messages that it lacks from the other member on host {host}: {done} of {total}‹, about {seconds} s left›",
        "wait: it starts when it has all of them"
        => "它正在从主机 {host} 上的另一个成员取回它缺少的内容：{done}/{total}‹，大约还要 {seconds} 秒›",
        "等待：取回全部内容后它会启动";
    MASTER_BEHIND: "master-behind",
        "it lacks {ahead} of messages that its slave on host {host} has, and cannot fetch them: {why}",
        "‹{cure}; ›to start it without these messages and lose them: `rocketmq-agent start {instance} --accept-loss`"
        => "它在主机 {host} 上的从节点有 {ahead} 的消息是它没有的，而且无法取回：{why}",
        "‹{cure}；›`rocketmq-agent start {instance} --accept-loss` 会启动它并丢失这些消息";
    MASTER_EMPTY: "master-empty",
        "its store is empty, but its slave on host {host} has {size} of messages",
        "restore its store. If the store is lost, promote the slave: `rocketmq-agent group promote {instance}`"
        => "它的存储是空的，而它在主机 {host} 上的从节点有 {size} 的消息",
        "把它的存储放回去。如果存储已经丢失，让从节点成为主节点：`rocketmq-agent group promote {instance}`";
    SLAVE_CUT: "slave-cut",
        "it waits for the slave on host {host}, which restarts to cut an incomplete message ({size}) off the end of its log",
        ""
        => "主机 {host} 上的从节点末尾有 {size} 不是完整的消息，正在重启它以截掉这部分", "";
    SLAVE_LONGER: "slave-longer",
        "its commit log is {ahead} longer than its master's, so it must not follow yet: the master on host {host} has to fetch these messages first",
        "run `rocketmq-agent explain` on {host} to see why the master has not"
        => "它的 commit log 比主节点的多 {ahead}，所以它不能跟随主节点：主机 {host} 上的主节点要先取回这些消息",
        "查看主节点为什么没有取回：在 {host} 上运行 `rocketmq-agent explain`";
    SLAVE_TOO_SHORT: "replication-gap",
        "its commit log ends at offset {slave}, but its master's starts at {master}: RocketMQ never replicates across such a gap",
        "start the agents on both hosts; the slave then copies all messages again"
        => "它的 commit log 到 {slave} 为止，主节点的从 {master} 开始：RocketMQ 永远不会复制中间的部分",
        "启动两台主机上的 agent：它随后会重新复制全部消息";
    RESYNC_WOULD_LOSE: "resync-would-lose",
        "its store is not set aside: its master lacks {size} of its messages, and nobody has given them up",
        "run `rocketmq-agent store resync {instance}` again to see what it gives up now"
        => "它的存储没有放到一边：它的主节点缺少它的 {size} 消息，而没有人放弃这些消息",
        "再次运行 `rocketmq-agent store resync {instance}`，看看现在会放弃什么";
    NO_ROOM_FOR_RESYNC: "no-room-for-resync",
        "a copy of its master's messages needs {needed}, but only {free} fit on its disk: at {limit} %, brokers delete unexpired messages",
        "free space on its disk, for example by deleting set-aside-* in its store folder"
        => "复制主节点的消息需要 {needed}，但它的磁盘只放得下 {free}：使用率到 {limit} % 时，broker 会删除未过期的消息",
        "在它的磁盘上腾出这么多空间，例如删除存储目录里的 set-aside-*";
    NO_ROOM_BESIDE_STORE: "no-room-for-resync",
        "{of.what}. Its own store has {size} of older messages, all of which its master has deleted",
        "free space on its disk. To delete that store and all stores set aside in it: `rm -r {folders}`"
        => "{of.what}。它自己的存储有 {size} 较旧的消息，主节点已经把它们全部删除",
        "在它的磁盘上腾出空间。要删除这个存储以及其中另存的所有存储：`rm -r {folders}`";
    RESYNC_IN_PLACE: "resync-in-place",
        "it keeps the files that equal those on host {host}, and fetches the rest: {done} of {total} in this step‹, about {seconds} s left›",
        "wait: it starts afterwards"
        => "它保留与主机 {host} 上相同的文件，并取回其余部分：这一步已完成 {done}/{total}‹，大约还要 {seconds} 秒›",
        "请等待：完成后它会启动";
    STORE_SET_ASIDE: "store-set-aside",
        "it copies all messages again from host {host}; its old store is kept in {folder}",
        "delete that folder when the slave is in sync"
        => "它正在从主机 {host} 重新复制全部消息；它的存储以前的内容在 {folder}",
        "从节点同步之后删除那个目录";
    DIVERGED: "diverged" [Risk],
        "its commit log and the one on host {host} contain different messages from offset {offset} on: the master's ends at {master}‹ (first different message stored {master_time})›, the slave's at {slave}‹ (stored {slave_time})›",
        "to keep the master's messages, run `rocketmq-agent store resync {instance}` on the slave's host; the slave's old store is kept in a folder"
        => "它的 commit log 与主机 {host} 上的从偏移 {offset} 起不同：主节点的到 {master}‹（存储于 {master_time}）›，从节点的到 {slave}‹（存储于 {slave_time}）›",
        "以主节点的内容继续：在从节点的主机上运行 `rocketmq-agent store resync {instance}`，从节点的存储会保留在一个目录里";
    MASTER_REVERTED: "diverged" [Risk],
        "its commit log and the one on host {host} contain different messages from offset {offset} on: the master's ends at {master}‹ (first different message stored {master_time})›, the slave's at {slave}‹ (stored {slave_time})›",
        "the master seems to be an older copy, so keep the slave's messages. Switch the master's host off. If it is off, run `rocketmq-agent group promote {instance} --accept-stale` on the slave's host. docs/recover/snapshot.md has the further steps"
        => "它的 commit log 与主机 {host} 上的从偏移 {offset} 起不同：主节点的到 {master}‹（存储于 {master_time}）›，从节点的到 {slave}‹（存储于 {slave_time}）›",
        "主节点看来是较旧的副本，所以应保留从节点的消息。请关闭主节点的主机。如果它已关闭，在从节点的主机上运行 `rocketmq-agent group promote {instance} --accept-stale`。后续步骤见 docs/recover/snapshot.md";
    REWIND_HELD: "rewind-held" [Risk, Alarm],
        "its log may have lost its end at {time}, and consumers may have skipped the next messages; a rewind replays {messages} messages or more",
        "run `rocketmq-agent store rewind {instance}` to move them back, or add `--dismiss` to leave them"
        => "它的日志可能在 {time} 丢了末尾，消费者可能跳过了随后的消息；回退它们的消费进度会重复投递至少 {messages} 条消息",
        "运行 `rocketmq-agent store rewind {instance}` 回退它们的消费进度，或加上 `--dismiss` 保持不变";
    REWIND_UNKNOWN: "rewind-unknown" [Risk, Alarm],
        "the agent cannot tell whether its consumer offsets need a rewind: {why}",
        "make that file readable. If it is lost, run `rocketmq-agent store rewind {instance} --dismiss`; consumers may then skip messages"
        => "agent 无法确定它的消费者是否必须回退：{why}",
        "请让这个文件可读。如果它已丢失，运行 `rocketmq-agent store rewind {instance} --dismiss`；消费者可能因此跳过消息";
    QUEUES_DIFFER: "queues-differ",
        "its queues of {topics}‹ and {more} more topics› return different messages from its master's queues",
        "wait: the agent restarts this member to repair them, as soon as the cluster can spare it"
        => "它的 {topics}‹ 以及另外 {more} 个主题› 的队列给出的消息与主节点的不同",
        "请等待：集群承受得了时，agent 会重启这个成员来修复它们";
    QUEUES_IN_DOUBT: "queues-in-doubt" [Risk, Alarm],
        "its queues of {topics}‹ and {more} more topics› have messages that its master's queues lack; the agent cannot confirm that the topic was deleted",
        "to deliver them, run `rocketmq-agent group switchover {instance}`. To drop them, run `rocketmq-agent store resync {instance}`"
        => "它的 {topics}‹ 以及另外 {more} 个主题› 的队列里有主节点的队列所没有的消息，而且不能确定主题被删除过",
        "要投递这些消息，运行 `rocketmq-agent group switchover {instance}`。要丢弃它们，运行 `rocketmq-agent store resync {instance}`";
    OTHER_FILE_SIZE: "other-file-size",
        "its commit log has files of {own}, but the one on host {host} has files of {other}: RocketMQ cannot replicate between them",
        "set mappedFileSizeCommitLog to the same value for both"
        => "它的 commit log 的文件是 {own}，而主机 {host} 上的是 {other}：RocketMQ 无法在它们之间复制",
        "把两者的 mappedFileSizeCommitLog 设为相同的值";
    NOT_COMPARED: "not-compared",
        "its commit log cannot be compared with the other member's on {host}: {why}",
        "the agent tries again every second. If this lasts, mount or repair the disk, delete the damaged note, or start the other agent"
        => "无法把它的 commit log 与 {host} 上另一个成员的比较：{why}",
        "agent 每秒重试。如果持续如此，请挂载或修复磁盘、删除损坏的记录，或启动另一个 agent";
    NOTE_UNREADABLE: "note-unreadable" [Risk, Alarm],
        "the agent cannot read what it has noted about this store: {why}",
        "repair the disk or the file's permissions. If the file is damaged, delete it"
        => "agent 无法读取它对这个存储所做的记录：{why}", "修复磁盘或该文件的权限。如果文件已损坏，请删除它";
    STARTED_ALONE: "started-alone",
        "it was not shut down cleanly and started after {seconds} s without an answer from host {host}; it may lack messages that only the other member has",
        "bring {host} back if it is still away; the logs are compared before replication continues"
        => "它没有正常关闭，在 {seconds} 秒没有主机 {host} 的回答之后启动：只有从节点才有的内容它没有",
        "如果 {host} 仍未恢复，让它恢复：从节点在跟随之前会先比较";
    LOSS_ACCEPTED: "loss-accepted",
        "an operator started it without the messages that only its slave on host {host} has", ""
        => "它被手动启动，没有取回主机 {host} 上的从节点有的内容", "";
    TAIL_REPAIRED: "tail-repaired",
        "before its last start it fetched {size} of lost messages from the member on host {host}, from offset {offset} on",
        ""
        => "启动之前，它从主机 {host} 上的成员取回了 {size} 的消息，从偏移 {offset} 起", "";
    OFFSETS_CARRIED: "offsets-carried",
        "consumer offsets taken over from its slave {slave} before its last start: {queues}‹; messages that are therefore not consumed again: {messages} ({entries}‹ and {more} more›)›‹; offsets left unchanged, because the slave's are beyond the end of the master's queues: {beyond}›",
        "‹the old offsets are in {backup}›"
        => "启动之前，它从从节点 {slave} 取回了 {queues} 个消费位点‹，因此 {messages} 条消息不会被重复消费（{entries}‹ 等，另有 {more} 项›）›‹；留下 {beyond} 个没有取，因为从节点的位点超过了主节点队列的末尾›",
        "‹原来的位点在 {backup}›";
    STORE_SHRANK: "store-older",
        "it started on a commit log that is shorter than it once was",
        ""
        => "它启动时所用的 commit log 比以前短",
        "";
    MASTER_DAMAGED: "master-damaged",
        "its master's commit log on host {host} is damaged at offset {offset}, and this member may have the only whole copy",
        "on {host}, run `rocketmq-agent store scrub {instance}`"
        => "它在主机 {host} 上的主节点的 commit log 在偏移 {offset} 处损坏，而这个成员可能有唯一完整的副本",
        "在 {host} 上运行 `rocketmq-agent store scrub {instance}`";
}
