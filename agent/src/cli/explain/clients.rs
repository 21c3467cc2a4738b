//! `explain` of a topic, a consumer group or a client's error. It asks NameServers and brokers at that moment.

use crate::cli::{consumers, status::outside::Picture, vantage::Vantage};
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    explain::{
        answer::{Answer, Scene},
        causes::{Problem, causes},
        complaint::{Complaint, address_in, group_in, topic_in},
    },
    health::{consumers::Backlog, routes::TopicView},
    rocketmq::topics::Permission,
    vocabulary::{Line, safe_json},
};
use serde::Serialize;
use serde_json::json;

/// What a question is about. One name can be both a topic and a consumer group.
#[derive(Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
enum Subject<'s> {
    Topic {
        name: &'s str,
        can_send: bool,
        #[serde(flatten)]
        view: TopicView,
    },
    ConsumerGroup {
        name: &'s str,
    },
    Error {
        name: Complaint,
    },
}

#[derive(Serialize)]
struct Reply<'r> {
    #[serde(flatten)]
    subject: Subject<'r>,
    #[serde(flatten)]
    answer: Answer,
    backlogs: Vec<Backlog>,
    uncounted: Vec<(Line, Line)>,
}

/// Returns the text for the screen; `None` if the cluster has nothing of that name.
pub(super) async fn answer(vantage: &Vantage, question: &str, as_json: bool) -> Option<String> {
    let (complaint, scene, mut replies) = (Complaint::of(question), scene(vantage).await, Vec::new());
    let (topic, group) = match complaint {
        _ if !question.contains(' ') => (Some(question), Some(question)),
        Some(Complaint::NoRoute | Complaint::Forbidden) => (topic_in(question), None),
        Some(Complaint::Subscription) => (None, group_in(question)),
        _ => (None, None),
    };
    // An error says what its name is, so a missing topic or group is an answer too.
    if let Some(name) = topic {
        replies.extend(of_topic(vantage, &scene, name, name != question).await);
    }
    if let Some(name) = group {
        replies.extend(of_group(vantage, &scene, name, name != question).await);
    }
    if replies.is_empty() {
        let (subject, answer) =
            (Subject::Error { name: complaint? }, scene.complaint(complaint?, address_in(question)));
        replies.push(Reply { subject, answer, backlogs: Vec::new(), uncounted: Vec::new() });
    }
    Some(if as_json {
        safe_json(&format!("{:#}", json!(replies))) + "\n"
    } else {
        Vec::from_iter(replies.iter().map(in_words)).join("\n")
    })
}

async fn scene(vantage: &Vantage) -> Scene {
    let problems = match &vantage.report {
        Some(report) => causes(report),
        None => {
            Picture::of(vantage).await.points.into_iter().map(|point| Problem { point, effects: Vec::new() }).collect()
        }
    };
    let (atlas, namesrvs) =
        (&vantage.atlas, Vec::from_iter(vantage.namesrvs.iter().map(ToString::to_string)).join(";"));
    let mut scene = Scene { namesrvs, problems, ..Scene::default() };
    for (name, group) in &atlas.groups {
        scene.cluster.clone_from(&group.cluster);
        scene.brokers.insert(name.clone(), group.addresses.values().cloned().collect());
        scene.serving.extend(atlas.takes_sends(name).await.then(|| name.clone()));
        if let Some(broker) = atlas.head(name).filter(|_| scene.config.is_empty()) {
            scene.config = broker.config().await.unwrap_or_default();
        }
    }
    scene
}

async fn of_topic<'r>(vantage: &Vantage, scene: &Scene, name: &'r str, is_topic: bool) -> Option<Reply<'r>> {
    let (atlas, prefix) = (&vantage.atlas, format!("{name}@"));
    let ask = async |group: &String| {
        let broker = atlas.head(group)?;
        let queues = broker.topics().await.ok()?.get(name)?.queues();
        Some(((group.clone(), queues), broker.consumer_offsets().await.unwrap_or_default()))
    };
    let (tables, offsets): (_, Vec<_>) = join_all(atlas.groups.keys().map(ask)).await.into_iter().flatten().unzip();
    let view = Some(TopicView { routes: atlas.routes(name).await, tables }).filter(|it| is_topic || it.exists())?;
    let readers =
        Vec::from_iter(offsets.iter().flatten().filter_map(|(entry, _)| Some(entry.strip_prefix(&prefix)?.to_owned())));
    let (mut backlogs, mut uncounted) = (Vec::new(), Vec::new());
    if !readers.is_empty() {
        consumers::Found { backlogs, uncounted } = consumers::count(vantage, &readers, false).await;
        backlogs.retain(|it| it.topic == name);
    }
    let hidden = backlogs.iter().find(|it| it.unreadable > 0 && view.trouble().is_none());
    let answer =
        hidden.map_or_else(|| scene.topic(name, &view), |it| scene.group(&it.group, None, std::slice::from_ref(it)));
    // A client without a route sends to the masters that create topics.
    let can_send = match view.routes.values().all(|it| it.is_empty()) {
        true => TopicView { routes: atlas.routes("TBW102").await, ..TopicView::default() }.can_send(),
        false => view.can_send(),
    };
    Some(Reply { answer, subject: Subject::Topic { name, can_send, view }, backlogs, uncounted })
}

async fn of_group<'r>(vantage: &Vantage, scene: &Scene, name: &'r str, is_group: bool) -> Option<Reply<'r>> {
    let ask = async |group: &String| {
        let all = vantage.atlas.head(group)?.subscription_groups().await.ok()?;
        Some(all.get(name)?.settings().permission == Permission::Read)
    };
    let is_enabled = join_all(vantage.groups.iter().map(ask)).await.into_iter().flatten().min();
    let consumers::Found { backlogs, uncounted } = consumers::count(vantage, &[name.to_owned()], true).await;
    let (subject, answer) = (Subject::ConsumerGroup { name }, scene.group(name, is_enabled, &backlogs));
    (is_group || is_enabled.is_some() || !backlogs.is_empty()).then_some(Reply { subject, answer, backlogs, uncounted })
}

fn in_words(Reply { answer: Answer { id, cause, next }, backlogs, uncounted, .. }: &Reply<'_>) -> String {
    let id = id.as_ref().map(|id| format!(" [{id}]")).unwrap_or_default();
    let mut text = String::from(text!("Cause: {cause}{id}\n", "原因：{cause}{id}\n"));
    text.extend(next.iter().map(|next| String::from(text!("Next:  {next}\n", "处理：{next}\n"))));
    if !backlogs.is_empty() {
        text += &format!("\n{}", consumers::table(backlogs));
    }
    text.extend(uncounted.iter().map(|it| format!("! {}\n", consumers::uncounted(it))));
    text
}
