//! Findings about consumer groups.

use crate::messages::findings;

findings! {
    CONSUMER_STUCK: "consumer-stuck",
        "consumer group {group} is connected, but has stopped reading a queue of {topic} ({lag} unread‹; {more} more like it›)",
        "check the consumer's log and threads; `rocketmq-agent consumers‹ {argument}›` shows its backlog"
        => "消费组 {group} 在线，但已停止读取 {topic} 的某个队列（{lag} 条未读‹；另有 {more} 个类似情况›）",
        "检查消费者的日志和线程；`rocketmq-agent consumers‹ {argument}›` 显示它的积压";
    GROUP_DELETED: "group-deleted",
        "consumer group {group} was deleted, but its offsets remain ({lag} unread in {topic}‹; {more} more like it›)",
        "if nobody needs these messages, run `mqadmin deleteSubGroup -c {cluster} -g {argument} -r true -n NAMESRV`"
        => "消费组 {group} 已被删除，但它的消费进度还在（{topic} 中有 {lag} 条未读‹；另有 {more} 个类似情况›）",
        "如果没有人需要这些消息，运行 `mqadmin deleteSubGroup -c {cluster} -g {argument} -r true -n NAMESRV`";
    CONSUMER_ABSENT: "consumer-absent",
        "consumer group {group} has no consumer, and messages wait in {topic} ({lag} unread‹; {more} more like it›)",
        "start its consumers; `rocketmq-agent consumers‹ {argument}›` shows its backlog"
        => "消费组 {group} 没有消费者，而 {topic} 中有消息在等待（{lag} 条未读‹；另有 {more} 个类似情况›）",
        "启动它的消费者；`rocketmq-agent consumers‹ {argument}›` 显示它的积压";
    CONSUMER_BEHIND: "consumer-behind",
        "consumer group {group} has not read {lag} messages of {topic} (max_lag is {max_lag}‹; {more} more like it›)",
        "start, add or speed up its consumers; `rocketmq-agent consumers‹ {argument}›` shows its backlog"
        => "消费组 {group} 在 {topic} 中有 {lag} 条消息未读（max_lag 是 {max_lag}‹；另有 {more} 个类似情况›）",
        "启动或增加消费者，或加快消费；`rocketmq-agent consumers‹ {argument}›` 显示它的积压";
    CONSUMER_LATE: "consumer-behind",
        "consumer group {group} has left a message of {topic} unread for longer than max_age, {max_seconds} s ({lag} unread‹; {more} more like it›)",
        "start, add or speed up its consumers; `rocketmq-agent consumers‹ {argument}›` shows its backlog"
        => "消费组 {group} 在 {topic} 中有消息未读的时间超过 max_age，即 {max_seconds} 秒（{lag} 条未读‹；另有 {more} 个类似情况›）",
        "启动或增加消费者，或加快消费；`rocketmq-agent consumers‹ {argument}›` 显示它的积压";
    DEAD_LETTERS: "dead-letters",
        "consumer group {group} has dead letters in {topic} ({lag}; max_dead_letters is {max_lag}‹; {more} more like it›)",
        "find in the consumer's log why they failed; `rocketmq-agent consumers‹ {argument}›` counts them"
        => "消费组 {group} 在 {topic} 中有死信（{lag} 条；max_dead_letters 是 {max_lag}‹；另有 {more} 个类似情况›）",
        "在消费者的日志中查找失败的原因；`rocketmq-agent consumers‹ {argument}›` 显示它们的数量";
    UNREAD_EXPIRES: "unread-expires" [Risk],
        "retention may delete messages of {topic} in {hours} h that consumer group {group} has not read ({lag} unread‹; {more} more like it›)",
        "start or speed up its consumers, or raise fileReservedTime; `rocketmq-agent consumers‹ {argument}›` shows its backlog"
        => "{topic} 中消费组 {group} 未读的消息可能在 {hours} 小时后因过期被删除（{lag} 条未读‹；另有 {more} 个类似情况›）",
        "启动消费者或加快消费，或增大 fileReservedTime；`rocketmq-agent consumers‹ {argument}›` 显示它的积压";
    UNREAD_DELETED: "unread-deleted" [Risk, Alarm],
        "RocketMQ has deleted messages of {topic} that consumer group {group} had not read‹ ({more} more like it)›",
        "start its consumers before more go, or delete the group with `mqadmin deleteSubGroup -r true` if nobody needs it"
        => "RocketMQ 已删除 {topic} 中消费组 {group} 还没有读取的消息‹（另有 {more} 个类似情况）›",
        "在更多消息被删除之前启动它的消费者；如果没有人需要这个组，用 `mqadmin deleteSubGroup -r true` 删除它";
    SUBSCRIPTIONS_DIFFER: "subscriptions-differ" [Risk, Alarm],
        "the members of consumer group {group} subscribe differently, so it misses messages of {topic}: {subscribers}",
        "give all members the same topics and tags, or each its own group; then check with `rocketmq-agent consumers‹ {argument}›`"
        => "消费组 {group} 的成员订阅不一致，所以会漏掉 {topic} 的消息：{subscribers}",
        "让所有成员订阅相同的主题和 tag，或各用一个消费组；然后用 `rocketmq-agent consumers‹ {argument}›` 检查";
    SAME_CLIENT_ID: "same-client-id" [Alarm],
        "members of consumer group {group} share a client id, so nobody reads some queues of {topic}: {twins}",
        "give each its own instanceName, for example with `-Drocketmq.client.name=NAME`"
        => "消费组 {group} 的成员使用同一个 client id，所以 {topic} 的部分队列没有人读：{twins}",
        "给每个成员不同的 instanceName，例如用 `-Drocketmq.client.name=NAME`";
    QUEUES_UNREAD: "queues-unread" [Risk, Alarm],
        "{unreadable} messages of {topic} lie in queues that consumer group {group} cannot read‹ ({more} more like it)›",
        "make them readable with `mqadmin updateTopic`: -r must cover every queue with messages, and -p must be 6 or 4"
        => "{topic} 有 {unreadable} 条消息在消费组 {group} 读不到的队列中‹（另有 {more} 个类似情况）›",
        "用 `mqadmin updateTopic` 让它们可读：-r 要覆盖每个有消息的队列，-p 要是 6 或 4";
}
