//! Findings about consumer groups.

use crate::messages::findings;

findings! {
    CONSUMER_STUCK: "consumer-stuck",
        "consumer group {group} is connected, but has stopped reading a queue of {topic} ({lag} unread‹; {more} more like it›)",
        "check the consumer's log and threads; `rocketmq-agent consumers‹ {argument}›` shows its backlog"
        => "消费组 {group} 在线，但已停止读取 {topic} 的某个队列（{lag} 条未读‹；另有 {more} 个类似情况›）",
        "检查消费者的日志和线程；`rocketmq-agent consumers‹ {argument}›` 显示它的积压";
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
    UNREAD_EXPIRES: "unread-expires",
        "retention may delete messages of {topic} in {hours} h that consumer group {group} has not read ({lag} unread‹; {more} more like it›)",
        "start or speed up its consumers, or raise fileReservedTime; `rocketmq-agent consumers‹ {argument}›` shows its backlog"
        => "{topic} 中消费组 {group} 未读的消息可能在 {hours} 小时后因过期被删除（{lag} 条未读‹；另有 {more} 个类似情况›）",
        "启动消费者或加快消费，或增大 fileReservedTime；`rocketmq-agent consumers‹ {argument}›` 显示它的积压";
}
