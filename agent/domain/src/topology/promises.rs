//! Warns of keys that RocketMQ follows, and that end one of the agent's promises.

use super::Mode;
use crate::{
    cluster_file::{ClusterFile, JvmFile, problem::Problems},
    language::Text,
    rocketmq::{
        POP_DIRECT_MEMORY,
        file_lengths::COMMIT_LOG,
        store::{RECOVERED, RECOVERED_FILES, RETENTION},
        timers::{FIRST_TO_RETRY, delay_levels},
    },
    vocabulary::Version,
};

const ID: &str = "ends-promise";
const HOUR: u64 = 3600;

pub(super) fn judge(file: &ClusterFile, mode: Mode, version: Version, problems: &mut Problems<'_>) {
    let has_timers = file.broker.jvm.config.get("timerWheelEnable").is_none_or(|it| it.value != "false");
    let is_early = version.is_5() && version < FIRST_TO_RETRY && has_timers && mode != Mode::Namesrvs;
    if let Some(named) = file.version.as_ref().filter(|_| is_early) {
        let fix = text!("upgrade to {FIRST_TO_RETRY} or newer", "升级到 {FIRST_TO_RETRY} 或更新的版本");
        problems.warn(named.at, ID, "rocketmq.version", drops_timers(), fix);
    }
    if let Some(proxy) = file.proxy.as_ref().filter(|_| mode.has_slaves() && !super::acting::is_on(file)) {
        let what = text!(
            "gRPC PushConsumers that start while a master is away get no messages until it is back",
            "在主节点离线期间启动的 gRPC PushConsumer 在它恢复之前收不到消息"
        );
        let fix =
            text!("set acting = true in [broker]; it needs 5.5.0", "在 [broker] 中设置 acting = true；需要 5.5.0");
        problems.warn(proxy.at, ID, "proxy", what, fix);
    }
    for broker in file.brokers() {
        for layer in [&broker.jvm, &broker.master, &broker.slave] {
            // DLedger's client is a `NettyClientConfig` with its defaults, and those of 4.x ignore `tls.enable`.
            let enforcing = layer.java_options.iter().find(|it| it.value.0 == "-Dtls.server.mode=enforcing");
            if let Some(option) = enforcing.filter(|_| mode.is_raft() && !version.is_5()) {
                let what = text!(
                    "the members of a group connect to each other without TLS on 4.x, so they would elect no master",
                    "在 4.x 上，组的成员之间不用 TLS 连接，所以它们选不出主节点"
                );
                let fix = text!("remove it; clients can use TLS without it", "去掉它；没有它客户端也能使用 TLS");
                problems.warn(option.at, ID, format!("{}.java_options", layer.path), what, fix);
            }
            if let Some(it) = layer.direct_memory.as_ref().filter(|it| version.is_5() && it.value < POP_DIRECT_MEMORY) {
                let what = text!(
                    "a broker can run out of buffers below 1G, and then silently delivers no timers or POP redeliveries",
                    "低于 1G 时 broker 可能用完缓冲区，然后悄悄停止投递定时消息和 POP 重新投递"
                );
                let fix = text!("remove it, or raise it; it is only a limit", "去掉它或调大它；它只是一个上限");
                problems.warn(it.at, ID, format!("{}.direct_memory", layer.path), what, fix);
            }
            for (key, it) in &layer.config {
                if let Some(what) = ended(key, &it.value.to_ascii_lowercase(), mode.has_slaves() || mode.is_elected()) {
                    let fix = text!("remove it, unless you accept that", "去掉它，除非你接受这一点");
                    problems.warn(it.at, ID, format!("{}.config.{key}", layer.path), what, fix);
                }
            }
            judge_retention([layer, &broker.jvm, &file.broker.jvm], version, problems);
            judge_recovery([layer, &broker.jvm, &file.broker.jvm], problems);
        }
    }
}

fn drops_timers() -> Text {
    text!(
        "on a full disk, a broker drops the timers and POP redeliveries that fall due",
        "磁盘已满时，broker 会丢弃到期的定时消息和 POP 重新投递"
    )
}

/// Returns the promise that a value ends.
fn ended(key: &str, value: &str, has_copies: bool) -> Option<Text> {
    Some(match (key, value) {
        ("forceVerifyPropCRC", "true") => text!(
            "at a damaged message that no copy repairs, the broker drops all later messages",
            "遇到没有副本可以修复的损坏消息时，broker 会丢弃其后的全部消息"
        ),
        ("timerEnableRetryUntilSuccess", "false") => drops_timers(),
        ("timerWheelSnapshotFlush" | "timerRocksDBEnable", "true") => text!(
            "the agent cannot repair the index of timer messages, so a power loss can lose some",
            "agent 无法修复定时消息的索引，所以断电可能丢失一部分定时消息"
        ),
        _ if !has_copies => return None,
        ("enableLmq" | "useSeparateStorePathForRocksdbCQ", "true") => text!(
            "the agent cannot hand the consumer offsets over, so consumers can repeat or skip messages when a master changes or returns",
            "agent 无法移交消费位点，所以主节点更换或恢复时，消费者可能重复或跳过消息"
        ),
        ("popConsumerKVServiceEnable", "true") => text!(
            "a new master never retries the POP messages that were not acknowledged",
            "新的主节点不会重试没有确认的 POP 消息"
        ),
        ("enableConsumeQueueExt" | "rocksdbCQDoubleWriteEnable", "true") => {
            text!("the agent cannot repair queues that differ between members", "agent 无法修复成员之间不同的队列")
        }
        ("storePathBrokerIdentity", _) => text!(
            "the agent cannot recognise the member, so the controllers can elect one that lacks messages",
            "agent 无法识别这个成员，所以 controller 可能选出缺少消息的成员"
        ),
        // `DefaultHAClient.READ_MAX_BUFFER_SIZE`, less the header of a batch.
        ("haTransferBatchSize", size) if size.parse().is_ok_and(|size: u64| size > (4 << 20) - 12) => text!(
            "a full batch does not fit a slave's buffer of 4 MiB, so a lagging slave never catches up",
            "一整批数据放不进从节点 4 MiB 的缓冲区，所以落后的从节点永远赶不上"
        ),
        _ => return None,
    })
}

/// A delayed message waits in the commit log, and a timer is stored again after each roll window. `layers` has the
/// judged one first, then those that it inherits from.
fn judge_retention(layers: [&JvmFile; 3], version: Version, problems: &mut Problems<'_>) {
    let keys = [RETENTION, "messageDelayLevel", "timerMaxDelaySec", "timerRollWindowSlot"];
    let Some((key, own)) = keys.into_iter().find_map(|key| Some((key, layers[0].config.get(key)?))) else { return };
    let value = |key: &str| layers.iter().find_map(|it| it.config.get(key)).map(|it| it.value.as_str());
    let number = |key, default: u64| value(key).and_then(|it| it.parse().ok()).unwrap_or(default);
    let level = delay_levels(value(keys[1]).unwrap_or("2h")).into_iter().max().unwrap_or_default().as_secs();
    let window = number(keys[3], 48 * HOUR).saturating_mul(number("timerPrecisionMs", 1000)) / 1000;
    let has_timers = version.is_5() && value("timerWheelEnable") != Some("false");
    let longest = level.max(if has_timers { window.min(number(keys[2], 72 * HOUR)) } else { 0 }).div_ceil(HOUR);
    let kept = number(RETENTION, 72);
    if kept < longest {
        let what = text!(
            "messages expire after {kept} hours, but a delayed one can wait in the log for {longest}: it is then never delivered",
            "消息在 {kept} 小时后过期，但延迟消息可能在日志里等待 {longest} 小时：那时它永远不会被投递"
        );
        let fix = text!(
            "set {RETENTION} to {longest} or more, or allow no longer delay in messageDelayLevel and, on 5.x, timerMaxDelaySec",
            "把 {RETENTION} 设为至少 {longest}，或者在 messageDelayLevel 和 5.x 的 timerMaxDelaySec 中不允许更长的延迟"
        );
        problems.warn(own.at, ID, format!("{}.config.{key}", layers[0].path), what, fix);
    }
}

/// `layers` is as in [`judge_retention`].
fn judge_recovery(layers: [&JvmFile; 3], problems: &mut Problems<'_>) {
    let Some(files) = layers[0].config.get(RECOVERED_FILES) else { return };
    let length = layers.iter().find_map(|it| it.config.get(COMMIT_LOG.name)?.value.parse::<u64>().ok());
    let needed = (RECOVERED / length.unwrap_or(COMMIT_LOG.default).max(1)).max(1);
    if files.value.parse().is_ok_and(|files: u64| files < needed) {
        let what = text!(
            "after a power loss, consumers can miss the messages in older files of the log",
            "断电之后，消费者可能漏掉较旧日志文件中的消息"
        );
        let fix = text!("remove it, or set it to {needed} or more", "去掉它，或把它设为至少 {needed}");
        problems.warn(files.at, ID, format!("{}.config.{RECOVERED_FILES}", layers[0].path), what, fix);
    }
}
