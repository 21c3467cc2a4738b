//! Answers a question about a topic, a consumer group or a client's error: the cause in this cluster, then one step. Pure.

use super::{brief::headline, causes::Problem, complaint::Complaint};
use crate::{
    health::{
        consumers::{Backlog, FINDINGS, Kind, is_argument},
        finding::{PAGE_CACHE_BUSY, QUEUE_WAITS},
        routes::{Queues, TopicView, Trouble},
    },
    language::Text,
    vocabulary::Line,
};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Answer {
    /// The id of a finding, if one is the cause.
    pub id: Option<Line>,
    pub cause: Line,
    pub next: Option<Line>,
}

/// What is known of the cluster.
#[derive(Debug, Default)]
pub struct Scene {
    pub cluster: String,
    /// As clients write them: `A;B`.
    pub namesrvs: String,
    /// Group → its members' addresses, the master first.
    pub brokers: BTreeMap<String, Vec<String>>,
    /// The groups that take sends.
    pub serving: BTreeSet<String>,
    /// The keys of one master; empty if none answers.
    pub config: BTreeMap<String, String>,
    pub problems: Vec<Problem>,
}

fn answer(cause: Text, next: Text) -> Answer {
    Answer { id: None, cause: cause.into(), next: Some(next).filter(|it| !it.is_empty()).map(Line::from) }
}

/// Quotes a name for a shell. Clients and brokers choose these names.
fn word(name: &str) -> String {
    let is_plain = is_argument(&name.replace(['.', ':'], ""));
    if is_plain { name.to_owned() } else { format!("'{}'", name.replace('\'', r"'\''")) }
}

impl Scene {
    /// Returns the problem that a complaint follows from, within these groups if any are named.
    fn problem(&self, complaint: Complaint, groups: &[&str]) -> Option<Answer> {
        let is_near = |it: &&super::Point| {
            groups.is_empty() || it.instance.as_ref().is_some_and(|it| groups.contains(&it.as_str()))
        };
        let explains = |it: &&Problem| {
            [&it.point].into_iter().chain(&it.effects).filter(is_near).any(|it| complaint.follows_from(&it.cause))
        };
        // A sample of the queue says less than the record of the refusals.
        let is_sample = |it: &&Problem| [QUEUE_WAITS, PAGE_CACHE_BUSY].iter().any(|sample| sample.is(&it.point.cause));
        let point = &self.problems.iter().filter(explains).min_by_key(is_sample)?.point;
        Some(Answer { id: Some(point.id.clone()), cause: headline(point).into(), next: point.next.first().cloned() })
    }

    fn key(&self, key: &str) -> Text {
        self.config.get(key).map_or_else(|| text!("unknown", "未知"), Text::of)
    }

    /// Returns the command that gives a topic these queues in one group, or in all.
    fn update_topic(&self, topic: &str, group: Option<&String>, it: Queues) -> String {
        let master = group.and_then(|group| self.brokers.get(group)?.first());
        let place = master.map_or_else(|| format!("-c {}", word(&self.cluster)), |it| format!("-b {}", word(it)));
        let write = if it.write == 0 { it.read.max(1) } else { it.write };
        format!(
            "`mqadmin updateTopic -n {} {place} -t {} -r {} -w {write} -p 6`",
            word(&self.namesrvs),
            word(topic),
            it.read.max(write)
        )
    }

    pub fn topic(&self, topic: &str, view: &TopicView) -> Answer {
        let all = view.tables.iter().chain(view.routes.values().flatten());
        let Some((group, &queues)) = view.tables.iter().find(|it| it.1.hides_messages()).or(all.clone().next()) else {
            return self.missing_topic(topic);
        };
        let groups = Vec::from_iter(all.map(|it| it.0.as_str()).collect::<BTreeSet<_>>());
        let (Queues { read, write, perm }, names) = (queues, groups.join(", "));
        let run = |group| text!("run {}", "运行 {}", self.update_topic(topic, group, queues));
        let found = match view.trouble() {
            None => answer(
                text!(
                    "none: clients can send to {topic} and read it, on {names}",
                    "无：客户端可以向 {topic} 发送，也可以读取它，它在 {names} 上"
                ),
                text!(
                    "if a client finds no route, check that it uses and reaches {}",
                    "如果客户端找不到路由，检查它是否使用并能连上 {}",
                    self.namesrvs
                ),
            ),
            Some(Trouble::NoRoute) => {
                let lacking =
                    Vec::from_iter(view.routes.iter().filter(|it| it.1.is_empty()).map(|it| it.0.as_str())).join(", ");
                answer(
                    text!(
                        "{group} has {topic}, but {lacking} has no route for it",
                        "{group} 有 {topic}，但 {lacking} 没有它的路由"
                    ),
                    run(Some(group)),
                )
            }
            Some(Trouble::NoMaster) => {
                let problem =
                    self.problem(Complaint::Forbidden, &groups).or_else(|| self.problem(Complaint::NoBroker, &groups));
                let why = problem.as_ref().map(|it| text!(": {}", "：{}", it.cause)).unwrap_or_default();
                let other = self.serving.iter().find(|it| !groups.contains(&it.as_str()));
                let next = other.map(|it| run(Some(it))).or(problem.and_then(|it| it.next).map(Text::from));
                let cause = text!(
                    "{topic} is only on {names}, where no master takes sends{why}",
                    "{topic} 只在 {names} 上，那里没有主节点接收消息{why}"
                );
                answer(cause, next.unwrap_or_else(|| run(Some(group))))
            }
            Some(trouble) => {
                let effect = match trouble {
                    Trouble::ReadOnly => text!("nobody can send", "谁也不能发送"),
                    _ => text!("consumers cannot read all that is sent", "消费者读不到全部消息"),
                };
                let cause = text!(
                    "on {group}, {topic} has {write} write queues, {read} read queues and perm {perm}, so {effect}",
                    "{topic} 在 {group} 上有 {write} 个写队列、{read} 个读队列，perm 是 {perm}，所以{effect}"
                );
                let is_everywhere =
                    view.tables.len() == self.brokers.len() && view.tables.values().all(|it| *it == queues);
                answer(cause, run(Some(group).filter(|_| !is_everywhere)))
            }
        };
        Answer { id: view.trouble().map(|it| it.finding().id.into()), ..found }
    }

    fn missing_topic(&self, topic: &str) -> Answer {
        let outage = self.problem(Complaint::NoRoute, &[]).filter(|_| self.serving.is_empty());
        outage.unwrap_or_else(|| {
            let (creates, queues) = (self.key("autoCreateTopicEnable"), Queues { read: 8, write: 8, perm: 6 });
            answer(
                text!(
                    "no broker that answers has the topic {topic} (autoCreateTopicEnable is {creates})",
                    "回答的 broker 都没有主题 {topic}（autoCreateTopicEnable 是 {creates}）"
                ),
                text!(
                    "check the name, or create it: {}",
                    "检查名字，或建立它：{}",
                    self.update_topic(topic, None, queues)
                ),
            )
        })
    }

    /// `is_enabled` is `consumeEnable`; `None` if no broker has the group. The worst backlog comes first.
    pub fn group(&self, group: &str, is_enabled: Option<bool>, backlogs: &[Backlog]) -> Answer {
        let (names, cluster, name) = (word(&self.namesrvs), word(&self.cluster), word(group));
        let update =
            text!("run `{}`", "运行 `{}`", format!("mqadmin updateSubGroup -n {names} -c {cluster} -g {name} -s true"));
        let finding = FINDINGS.iter().find_map(|found| {
            backlogs
                .iter()
                .find(|it| Backlog { is_quiet: false, ..(*it).clone() }.has(found))
                .map(|it| it.cause(found, 0))
        });
        let lag =
            backlogs.iter().filter(|it| it.kind() != Kind::DeadLetters).map(|it| it.lag).fold(0, u64::saturating_add);
        let topics =
            Vec::from_iter(backlogs.iter().filter(|it| it.kind() == Kind::Messages).map(|it| it.topic.as_str()))
                .join(", ");
        match (is_enabled, finding) {
            (Some(false), _) => answer(
                text!(
                    "a broker forbids {group} to read: consumeEnable is false",
                    "有 broker 禁止 {group} 读取：consumeEnable 是 false"
                ),
                update,
            ),
            (None, _) if backlogs.is_empty() => answer(
                text!("no broker that answers has the consumer group {group}", "回答的 broker 都没有消费组 {group}"),
                update,
            ),
            (_, Some(it)) => Answer { id: Some(it.id), cause: it.what, next: Some(it.fix) },
            _ if backlogs.iter().any(|it| it.broadcasts) => answer(
                text!(
                    "{group} broadcasts, so only its members know what they have read",
                    "{group} 使用广播，只有它的成员知道自己读到了哪里"
                ),
                text!("look at ~/.rocketmq_offsets on the member's host", "查看成员所在主机上的 ~/.rocketmq_offsets"),
            ),
            _ if backlogs.iter().all(|it| it.consumers == Some(0) || it.kind() == Kind::DeadLetters) => answer(
                text!("no consumer of {group} is connected ({lag} unread)", "{group} 没有消费者在线（{lag} 条未读）"),
                text!("start one with the NameServers {}", "启动一个消费者，使用 NameServer {}", self.namesrvs),
            ),
            _ if lag > 0 => answer(
                text!(
                    "{group} has consumers, and is {lag} messages behind in {topics}",
                    "{group} 有消费者，在 {topics} 中落后 {lag} 条消息"
                ),
                text!(
                    "`rocketmq-agent consumers {name} --watch` shows whether it catches up",
                    "`rocketmq-agent consumers {name} --watch` 显示它是否在追赶"
                ),
            ),
            _ => answer(
                text!(
                    "none: {group} has read all of {topics}. Its members share the messages, and skip other tags",
                    "无：{group} 已读完 {topics}。它的成员分摊消息，并跳过其他 tag"
                ),
                text!(
                    "`mqadmin consumerConnection -n {names} -g {name}` lists members and tags",
                    "`mqadmin consumerConnection -n {names} -g {name}` 列出成员和 tag"
                ),
            ),
        }
    }

    /// Answers an error that names no topic or group. `address` is the one that the client could not use.
    pub fn complaint(&self, complaint: Complaint, address: Option<&str>) -> Answer {
        self.problem(complaint, &[]).unwrap_or_else(|| match complaint {
            Complaint::NoRoute | Complaint::NoConnection | Complaint::Timeout => self.network(address),
            Complaint::TooLarge => answer(
                text!(
                    "the message is larger than the producer's limit, or than the brokers' maxMessageSize ({})",
                    "消息超过了生产者的限制，或 broker 的 maxMessageSize（{}）",
                    self.key("maxMessageSize")
                ),
                text!(
                    "send less, or raise both: set the key in [broker.config], and run `rocketmq-agent apply`",
                    "减小消息，或同时提高两者：在 [broker.config] 中设置该键，然后运行 `rocketmq-agent apply`"
                ),
            ),
            Complaint::NoFilter => answer(
                text!(
                    "SQL filters need enablePropertyFilter on every broker; it is {}",
                    "SQL 过滤需要每个 broker 打开 enablePropertyFilter；现在是 {}",
                    self.key("enablePropertyFilter")
                ),
                text!(
                    "set it to true in [broker.config], and run `rocketmq-agent apply`",
                    "在 [broker.config] 中把它设为 true，然后运行 `rocketmq-agent apply`"
                ),
            ),
            Complaint::SecondClient => answer(
                text!(
                    "the application starts two clients of one group in one process; the cluster plays no part",
                    "应用在一个进程中启动了同一个组的两个客户端；与集群无关"
                ),
                text!(
                    "share one client, or give each its own instanceName",
                    "共用一个客户端，或给每个客户端不同的 instanceName"
                ),
            ),
            Complaint::Unauthorized => self.access(),
            Complaint::Subscription => answer(
                text!(
                    "no group is known to subscribe unequally. A broker also says this for up to 30 s after its start",
                    "没有发现订阅不一致的消费组。broker 启动后的 30 秒内也会这样回答"
                ),
                text!(
                    "`rocketmq-agent consumers` asks every group now",
                    "`rocketmq-agent consumers` 立即询问每个消费组"
                ),
            ),
            _ => answer(
                text!(
                    "nothing that causes this error is known now; {} of {} groups take sends",
                    "现在没有发现会导致这个错误的问题；{1} 个组中有 {0} 个接收消息",
                    self.serving.len(),
                    self.brokers.len()
                ),
                text!(
                    "`rocketmq-agent events` shows what happened at the time of the error",
                    "`rocketmq-agent events` 显示出错时发生了什么"
                ),
            ),
        })
    }

    fn access(&self) -> Answer {
        let is_on = |key: &str| self.config.get(key).is_some_and(|it| it == "true");
        if !self.config.is_empty() && !is_on("aclEnable") && !is_on("authenticationEnabled") {
            let cause = text!(
                "these brokers ask for no key, so a proxy or another cluster has answered",
                "这些 broker 不要求密钥，所以回答的是 proxy 或另一个集群"
            );
            return answer(cause, text!("check that the client uses {}", "检查客户端是否使用 {}", self.namesrvs));
        }
        answer(
            text!(
                "the client has no key or a wrong one, or its user lacks the right",
                "客户端没有密钥或密钥错误，或者它的用户没有这项权限"
            ),
            match is_on("aclEnable") {
                true => text!(
                    "compare its keys and topics with its account in plain_acl.yml",
                    "把它的密钥和主题与 plain_acl.yml 中的账号比较"
                ),
                false => text!(
                    "`mqadmin listAcl -n {} -c {}` lists the rights",
                    "`mqadmin listAcl -n {} -c {}` 列出权限",
                    word(&self.namesrvs),
                    word(&self.cluster)
                ),
            },
        )
    }

    fn network(&self, address: Option<&str>) -> Answer {
        let own = Vec::from_iter(self.namesrvs.split(';').chain(self.brokers.values().flatten().map(String::as_str)));
        // A client with vipChannelEnabled uses the port two below a broker's.
        let behind = address
            .and_then(|it| it.rsplit_once(':'))
            .and_then(|(host, port)| Some(format!("{host}:{}", port.parse::<u32>().ok()? + 2)));
        match address {
            Some(address) if behind.is_some_and(|it| own.contains(&it.as_str())) => answer(
                text!(
                    "{address} is a broker's VIP port, and the client does not reach it",
                    "{address} 是 broker 的 VIP 端口，客户端连不上它"
                ),
                text!(
                    "open it, or start the client with `-Dcom.rocketmq.sendMessageWithVIPChannel=false`",
                    "开放该端口，或用 `-Dcom.rocketmq.sendMessageWithVIPChannel=false` 启动客户端"
                ),
            ),
            Some(address) if !own.contains(&address) => answer(
                text!(
                    "{address} is not among this cluster's NameServers and brokers",
                    "{address} 不在这个集群的 NameServer 和 broker 之中"
                ),
                text!("check that the client uses {}", "检查客户端是否使用 {}", self.namesrvs),
            ),
            _ => answer(
                text!(
                    "no outage is known here, so check the client's way to {}",
                    "这里没有发现故障，请检查客户端到 {} 的网络",
                    address.map_or_else(|| own.join(", "), str::to_owned)
                ),
                text!(
                    "run `rocketmq-agent status --namesrv {}` on the client's host",
                    "在客户端所在的主机上运行 `rocketmq-agent status --namesrv {}`",
                    word(&self.namesrvs)
                ),
            ),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
