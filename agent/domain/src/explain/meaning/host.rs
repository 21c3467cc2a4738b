//! Obstacles for a host's agent, and what a restart waits for in a roll-out; sorted by id.

use super::{Meaning, meaning, meanings};
use crate::language::Text;

meanings! {
    "account-unusable":
        "The account that RocketMQ runs as cannot be used." => "运行 RocketMQ 的账号无法使用。",
        "Nothing starts until it can." => "在它可用之前什么也不启动。",
        "`rocketmq-agent doctor account` shows what is wrong with it." => "`rocketmq-agent doctor account` 会说明它哪里不对。";
    "certificate-expires":
        "A certificate of the agent or of an instance has less than 14 days left." => "agent 或某个实例的证书剩余不到 14 天。",
        "After its end, clients and hosts that verify it cannot connect." => "过期之后，校验证书的客户端和主机无法连接。",
        "Renew it with a new key: RocketMQ reloads a certificate only then." => "用新的私钥更新它：只有这样 RocketMQ 才会重新加载证书。";
    "cluster-file-not-taken":
        "The cluster file on this host has a mistake or does not fit this host. The agent keeps the last valid one." => "现有的集群文件有错误或不适合这台主机，仍按上一份执行。",
        "Your edit has no effect." => "所做的修改没有生效。",
        "`rocketmq-agent check` lists every mistake with its line." => "`rocketmq-agent check` 会列出每个错误及其行号。";
    "commit-log-missing":
        "The store has consume queues but no commit log." => "存储中有 consume queue，却没有 commit log。",
        "A broker started on it would delete the queues and begin at offset 0." => "在它上面启动的 broker 会删除这些队列，从 offset 0 重新开始。",
        "Mount the disk of the commit log, or restore the store from a backup." => "挂载 commit log 所在的磁盘，或从备份恢复存储。";
    "commit-log-moved":
        "The store's commit log was in another folder before." => "这个存储的 commit log 以前在别处。",
        "A broker started now would begin an empty one." => "现在启动 broker 会从一个空的 commit log 开始。",
        "Set cluster.base_dir and cluster.layout back, or move the commit log to the folder that the reason names." => "把 cluster.base_dir 和 cluster.layout 改回来，或者把 commit log 移到文件所说的位置。";
    "conflicting-overrides":
        "People on both sides of a partition have committed a change without the other side." => "网络分隔两边的人都在没有对方的情况下提交了变更。",
        "A group may have two masters, and no further change reaches both sides." => "一个组可能有两个主节点，之后的变更也到不了两边。",
        "Choose one side. The messages of the other side are delivered again." => "选择一边。另一边的消息会重新投递。";
    "declared-not-reached":
        "A broker lacks a topic, consumer group, user or right as the cluster file declares it." => "broker 上的主题、消费组、用户或权限与集群文件声明的不一致。",
        "Clients that rely on it fail, or may do more than the file says." => "依赖它的客户端会失败，或者能做的比文件所写的更多。",
        "`rocketmq-agent plan` on the broker's host lists each difference with its next step." => "在 broker 的主机上运行 `rocketmq-agent plan`，它会列出每处差异和下一步。";
    "disk-read-only":
        "A disk that the instances write to is mounted read-only." => "实例要写入的磁盘被挂载为只读。",
        "Nothing can start on it, and a running broker is fenced. The kernel remounts a disk like this after a disk error." => "在它上面什么也不能启动，运行中的 broker 不再接收发送；磁盘出错后内核会这样做。",
        "`dmesg` shows why. Repair the disk, then run `mount -o remount,rw`." => "`dmesg` 会说明原因；修复后执行 `mount -o remount,rw`。";
    "distribution-unknown":
        "The agent could not check whether the RocketMQ release is installed." => "无法查看 RocketMQ 发布包是否存在。",
        "Nothing starts." => "什么也不启动。",
        "Check the permissions of base_dir/dist." => "查看 base_dir/dist 的权限。";
    "down":
        "No message can be sent, or the messages of some broker cannot be read." => "没有消息能发送，或者某个 broker 的消息无法读取。",
        "Clients fail now." => "客户端现在就在失败。",
        "Start with the problems of masters and NameServers below: run `rocketmq-agent explain` on their hosts." => "从下面列出的主节点和 NameServer 开始：在它们的主机上运行 `rocketmq-agent explain`。";
    "draining":
        "A master is being drained before it or its slave restarts." => "主节点在它或它的从节点重启前放走写入者。",
        "This way, no send fails because of the restart." => "不会有发送因这次重启而失败。",
        "Wait. Clients need 30 s or more to learn the new route." => "等待；时间取决于客户端得知新路由所需的时间，30 秒或更长。";
    "file-unknown":
        "The agent could not read a file that it renders." => "agent 生成的某个文件无法读取。",
        "It takes no step that depends on the file." => "依赖它的事都不做。",
        "Check the permissions of the file that the reason names." => "查看原因中所说文件的权限。";
    "folder-unknown":
        "The agent could not check a folder." => "某个目录无法查看。",
        "It takes no step that depends on the folder." => "依赖它的事都不做。",
        "Check the permissions of the folder that the reason names." => "查看原因中所说目录的权限。";
    "foreign-conf":
        "The instance has a broker.conf that somebody wrote by hand, and it contradicts the cluster file." => "那里有一份人写的 broker.conf，与集群文件不一致。",
        "The agent does not overwrite it, and starts nothing until it is clear which one counts." => "在弄清以哪一份为准之前，不覆盖它，也不启动任何东西。",
        "Copy its keys to [broker.config], or move it away. See docs/start/adopt.md." => "把其中的键移到 [broker.config]，或者把它移走；见 docs/start/adopt.md。";
    "foreign-store":
        "The store belongs to another broker." => "这个存储属于另一个 broker。",
        "A broker started on it would serve the other broker's messages under its own name." => "在它上面启动的 broker 会以自己的名字提供别人的消息。",
        "Give the host the group that the store belongs to ([[group]] hosts), or move the store away." => "把存储所属的组分配给这台主机（[[group]] hosts），或者把存储移走。";
    "foreign-unit":
        "A unit with that name exists, but the agent did not create it." => "已有一个同名的单元，不是 agent 写的。",
        "The agent does not overwrite it." => "它不会被覆盖。",
        "Run `systemctl disable --now` for this unit, and move its file away." => "对它执行 `systemctl disable --now`，并移走它的文件。";
    "handing-over":
        "The group gets another master before this one restarts." => "在这个主节点重启之前，组里先换另一个主节点。",
        "This way, no send fails because of the restart." => "不会有发送因这次重启而失败。",
        "Wait some seconds." => "等待几秒。";
    "host-blocked":
        "The agent on another host is blocked." => "另一台主机停在某一步。",
        "No restart begins while a host has a problem." => "只要有一台主机不正常，就不开始任何重启。",
        "Solve the problem on that host: `rocketmq-agent explain` shows it." => "先解决那台主机的问题：`rocketmq-agent explain` 会显示。";
    "host-unknown":
        "The agent on another host does not answer." => "另一台主机的 agent 没有回答。",
        "No restart begins while the state of a host is unknown." => "在不知道那台主机的情况之前，不开始任何重启。",
        "Run `systemctl start rocketmq-agent` on that host." => "在那台主机上：`systemctl start rocketmq-agent`。";
    "identity-lost":
        "A broker in controller mode has lost the file that says which member of its group it is." => "controller 模式的 broker 丢了说明它是组中哪个成员的文件。",
        "The controllers would treat it as another member." => "controller 会把它当作另一个成员。",
        "Move its store folder aside. The broker starts over and copies all messages from the master. Delete the old folder when it is in sync." => "把它的存储目录移到一边：它会重新开始，并从主节点得到所有消息。同步之后再删除旧目录。";
    "in-flight":
        "Another instance is restarting." => "另一个实例正在重启。",
        "Only one instance restarts at a time." => "一次只重启一个。",
        "Wait." => "等待。";
    "install-failed":
        "The RocketMQ release could not be installed." => "RocketMQ 发布包没能安装。",
        "Nothing starts." => "什么也不启动。",
        "The reason shows what failed. `rocketmq-agent check` and rocketmq.source in cluster.toml show where the release comes from." => "原因中说明了什么失败了；`rocketmq-agent check` 和 cluster.toml 中的 rocketmq.source 说明它从哪里来。";
    "installing":
        "The RocketMQ release is being installed." => "正在安装 RocketMQ 发布包。",
        "Nothing starts until this is done." => "完成之前什么也不启动。",
        "Wait." => "等待。";
    "instance-unknown":
        "The agent on another host does not know an instance that it should run." => "另一台主机的 agent 不知道它应有的某个实例。",
        "The hosts do not use the same cluster file." => "各主机没有按同一份文件工作。",
        "Give every host the same cluster.toml." => "让每台主机使用相同的 cluster.toml。";
    "manual":
        "The cluster file leaves restarts to the operator." => "集群文件把重启留给人来做。",
        "Changes take effect at the next start." => "修改在下次启动时生效。",
        "Run `rocketmq-agent restart INSTANCE`, or set restart = \"auto\" under [rollout]." => "用 `rocketmq-agent restart INSTANCE` 重启它，或在 [rollout] 下写 restart = \"auto\"。";
    "no-document-yet":
        "The hosts have not agreed on a cluster file yet." => "各主机还没有就集群文件达成一致。",
        "The agent does nothing on this host." => "这台主机上什么也不做。",
        "`rocketmq-agent config status` shows which file each host has." => "`rocketmq-agent config status` 会显示谁持有什么。";
    "no-handover":
        "No other member can take over from this master." => "没有其他成员能接替这个主节点。",
        "Its restart waits." => "它的重启在等待。",
        "Get the members in sync. `rocketmq-agent status` shows which are not." => "让成员同步；`rocketmq-agent status` 会显示哪些没有同步。";
    "no-source":
        "The RocketMQ release is not installed on this host, and the cluster file does not say where to get it." => "这台主机上没有 RocketMQ 发布包，集群文件也没有说明从哪里取。",
        "Nothing starts." => "什么也不启动。",
        "Set rocketmq.source in cluster.toml." => "在 cluster.toml 中设置 rocketmq.source。";
    "no-unit":
        "The agent cannot create a unit for the instance." => "无法为这个实例生成单元。",
        "The instance does not start." => "它不会启动。",
        "Give it another name or folder, as the reason says." => "按原因所说，给它换一个名字或目录。";
    "not-its-turn":
        "Another instance restarts before this one." => "另一个实例排在它前面重启。",
        "The order is NameServers, controllers, slaves, masters." => "顺序是 NameServer、controller、从节点、主节点。",
        "Wait." => "等待。";
    "not-ready":
        "An instance is not ready, so no other one restarts." => "有一个实例不正常，所以不重启其他实例。",
        "Two instances that are down at once may be the two that have the same messages." => "同时停下的两个，也许正是存有相同消息的两个。",
        "Solve its problem first: `rocketmq-agent explain INSTANCE`." => "先解决那个实例的问题：`rocketmq-agent explain INSTANCE`。";
    "only-controller":
        "It is the only controller." => "它是唯一的 controller。",
        "Without it, no group gets a new master." => "没有它，任何组都得不到新的主节点。",
        "Add controllers, or stop it with --now." => "增加 controller，或用 --now 停止它。";
    "only-master":
        "It is the only master." => "它是唯一的主节点。",
        "While it restarts, no messages are accepted, so an operator has to choose the time." => "它重启期间没有谁接收消息，所以时间由人来选。",
        "Run `rocketmq-agent restart INSTANCE --now` at a time of your choice." => "用 `rocketmq-agent restart INSTANCE --now` 重启它。";
    "only-namesrv":
        "It is the only NameServer." => "它是唯一的 NameServer。",
        "Without it, clients find no broker." => "没有它，客户端找不到任何 broker。",
        "Add NameServers, or stop it with --now." => "增加 NameServer，或用 --now 停止它。";
    "only-proxy":
        "It is the only proxy." => "它是唯一的 proxy。",
        "While it is stopped, gRPC clients cannot send or receive." => "它停止期间 gRPC 客户端什么也做不了。",
        "Add a host to `[proxy] hosts`, or run `rocketmq-agent stop INSTANCE --now` at a time of your choice." => "在 `[proxy] hosts` 中增加主机，或自己选时间执行 `rocketmq-agent stop INSTANCE --now`。";
    "other-file":
        "Another host has a different cluster file." => "另一台主机的集群文件不同。",
        "No restart begins, because two files may mean two restart orders." => "不开始任何重启：两份文件可能意味着两种顺序。",
        "Give every host the same cluster.toml." => "让每台主机使用相同的 cluster.toml。";
    "other-member":
        "The store belongs to another member of the group." => "这个存储属于组里的另一个成员。",
        "A member that runs with another member's log breaks the group." => "带着别人日志的成员会破坏这个组。",
        "Move each store back to the host of the member that wrote it." => "把每个存储放回写入它的成员所在的主机。";
    "other-mode":
        "The store was created in another mode." => "这个存储是在另一种模式下建立的。",
        "RocketMQ cannot read a store of another mode." => "RocketMQ 不能以一种模式读取另一种模式的存储。",
        "Set cluster.mode back. A store stays in the mode in which it was created." => "把 cluster.mode 改回来；一个存储始终属于建立它时的模式。";
    "other-placement":
        "Another host places the brokers differently." => "另一台主机对 broker 的部署不同。",
        "Two hosts may run the same member." => "两台主机可能运行同一个成员。",
        "Pin the groups with [[group]] hosts in cluster.toml." => "在 cluster.toml 中用 [[group]] hosts 固定各组。";
    "paused":
        "An operator paused all roll-outs." => "有人暂停了所有滚动重启。",
        "Changed files are rendered but not rolled out." => "修改过的文件会生成，但不会推行。",
        "Run `rocketmq-agent agent resume`." => "`rocketmq-agent agent resume`。";
    "permission":
        "A master is getting its write permission back after it was drained." => "一个主节点取回写权限，因为它最终没有重启。",
        "Until it has it, no client sends to it." => "在取回之前没有谁向它发送。",
        "Wait some seconds." => "等待几秒。";
    "port-of-agent":
        "The agent cannot listen on one of its own ports." => "agent 自己的一个端口无法监听。",
        "Other hosts, load balancers and people who ask there get no answer, or one from the process that uses the port. The agent still supervises the instances." => "到那里来问的其他主机、负载均衡和人得不到回答，或得到占用者的回答。实例仍在监管之下。",
        "Stop the process that uses the port (`ss -ltnp`), or set another port in agent.toml. The agent tries again every 5 s." => "结束占用该端口的进程（`ss -ltnp`），或在 agent.toml 中换一个；agent 每 5 秒再试一次。";
    "runs-outside-systemd":
        "The JVM runs outside its unit." => "JVM 在运行，但不在它的单元里。",
        "systemd neither restarts nor limits it." => "systemd 不会重启它，也不会限制它。",
        "Nothing: its next start is in its unit." => "不用做什么：下次启动时它就在单元里。";
    "step-failed":
        "The agent could not take a necessary step." => "agent 没能做成一件必须做的事。",
        "It does not take the steps that depend on this one." => "依赖它的事都不做。",
        "The reason shows what failed. The agent tries again every few seconds." => "原因中说明了什么失败了；每隔几秒会再试一次。";
    "store-owner":
        "The store, or a part of it, belongs to another account." => "存储属于另一个账号。",
        "A broker that cannot write one of its files ends with a misleading error." => "不能写自己某个文件的 broker 会结束，报出的错误却说的是别的事。",
        "Run `rocketmq-agent doctor --fix owners` to give the files to the broker's account." => "`rocketmq-agent doctor --fix owners` 会把文件交给 broker 的账号。";
    "store-unknown":
        "The agent could not check the store." => "存储无法查看。",
        "Nothing starts on it." => "在它上面什么也不启动。",
        "Check the permissions of the folder that the reason names." => "查看原因中所说目录的权限。";
    "unsafe-downgrade":
        "A broker is to go back to 4.x, and has data that only 5.x can read." => "一个 broker 要退回 4.x，但它有只有 5.x 才能读取的数据。",
        "Its restart or start waits, because 4.x would never deliver those messages." => "它的重启或启动在等待，因为 4.x 不会投递这些消息。",
        "Apply a cluster file with the newer release again, or wait until its timer messages are delivered." => "重新应用写有较新版本的集群文件，或者等它的定时消息投递完。";
    "users-missing":
        "The dashboard requires a login, but the file with its users does not exist." => "dashboard 要求登录，但存放用户的文件不存在。",
        "It does not start, because it would use its built-in users, whose passwords are public." => "不会启动它：它会用自带的用户，而那些密码谁都知道。",
        "Create that file with a line name=password,1 for each administrator. docs/reference/cluster-file.md says where." => "写这个文件，每个管理员一行 name=password,1；放在哪里见 docs/reference/cluster-file.md。";
    "waits-for-master":
        "A proxy waits until a master is registered with a NameServer." => "proxy 等到某个 NameServer 有了主节点才启动。",
        "A proxy that finds no master ends at once." => "找不到主节点的 proxy 会立刻结束。",
        "Nothing: it starts as soon as a broker is registered. `rocketmq-agent status` shows why none is." => "不用做什么：一有 broker 注册它就启动。`rocketmq-agent status` 会说明为什么还没有。";
    "witness-without-document":
        "This host is a witness, but it has no committed cluster file yet." => "这台主机是见证者，还没有持有已提交的集群文件。",
        "Until it has one, its vote does not count." => "在此之前它的一票不算数。",
        "`rocketmq-agent config status` shows what it waits for." => "`rocketmq-agent config status` 会说明在等什么。";
    "witness-without-secret":
        "This host is a witness, but it has no secret." => "这台主机是见证者，却没有密钥。",
        "A witness only votes, and it cannot vote without the secret." => "见证者只投票，没有密钥就投不了。",
        "Copy the cluster's secret to it, and restart its agent." => "把集群的密钥复制过来，并重启它的 agent。";
}
