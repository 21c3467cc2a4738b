//! What `status`, `explain` and a notification say in an incident. The expected texts, and the reports that `make page`
//! shows, are in `tests/fixtures/incidents`. `UPDATE_EXPECTED=1 cargo test --lib incidents` writes them.

mod scene;

use super::{everything, in_short};
use crate::{
    cli::{columns::fitted, status::table},
    host::clock,
};
use rocketmq_agent_domain::{
    admission::finding as admission,
    explain::{
        self,
        brief::{Brief, Briefed},
        causes::causes,
        notice::{Format, NotifiedState, notice},
    },
    health::{
        access::Serves, cluster::ClusterReport, consumers::Backlog, finding, report::State, service::Service,
        verdict::Verdict,
    },
    language::{Language, in_both},
    observed::ended::finding::{ENDED_UNSEEN, HEAP_EXHAUSTED},
    vocabulary::Timestamp,
};
use scene::Scene;
use std::{fs, path::Path};

fn lost() -> Scene {
    Scene { lost: &["vm1"], ..Scene::default() }
}

fn incidents() -> Vec<(&'static str, Scene)> {
    let well = Scene::default;
    vec![
        ("lost-host", lost()),
        ("lost-host-during-drain", Scene { drained: Some("vm2"), ..lost() }),
        ("partition", Scene { more_hosts: 1, cut_off: Some("vm1"), ..well() }),
        ("full-disk", Scene { full_disk: Some("vm1"), ..well() }),
        ("crash-loop", Scene { crashing: Some(("vm1", "broker-a")), ..well() }),
        ("stuck-consumer", Scene { has_stuck_consumer: true, ..well() }),
        ("stopped-agent", Scene { without_agent: Some("vm1"), ..well() }),
        ("blocked-replication", Scene { is_ha_blocked: true, ..well() }),
        ("lost-host-and-tail", Scene { refused: Some(admission::WAITS_FOR_SLAVE_STRICTLY), ..lost() }),
        ("lost-host-and-store", Scene { refused: Some(admission::STORE_EMPTIED), ..lost() }),
        ("lost-host-during-trial", Scene { is_on_trial: true, ..lost() }),
        ("lost-host-during-restart", Scene { has_restarted: true, ..lost() }),
        ("diverged", Scene { refused: Some(admission::DIVERGED), ..well() }),
        ("old-master", Scene { refused: Some(admission::SECOND_MASTER), without_agent: Some("vm1"), ..well() }),
    ]
}

fn report(scene: Scene) -> ClusterReport {
    scene.report(clock::now())
}

fn notified(report: &ClusterReport, language: Language) -> String {
    let body = notice(report, &NotifiedState::default(), Format::Json, language);
    body.map_or("(none)".to_owned(), |body| body["text"].as_str().unwrap().to_owned())
}

#[track_caller]
#[allow(clippy::disallowed_methods)]
fn is_kept(text: &str, name: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/incidents").join(name);
    if std::env::var_os("UPDATE_EXPECTED").is_some() {
        fs::write(&path, text).unwrap();
    }
    assert_eq!(text, fs::read_to_string(&path).unwrap_or_default(), "{}", path.display());
}

#[test]
fn status_explain_and_notifications_print_what_they_did() {
    for (name, scene) in incidents().into_iter().chain([("healthy", Scene::default())]) {
        let recorded = scene.report(Timestamp(1_790_000_000_000));
        is_kept(&(in_both(|| serde_json::to_string(&Briefed::of(&recorded))).unwrap() + "\n"), &format!("{name}.json"));
        let report = report(scene);
        for (language, ending) in [(Language::English, "txt"), (Language::Chinese, "zh.txt")] {
            let (status, explain) =
                language.within(|| (table::cluster(&report, Default::default()), in_short(&report)));
            let (status, explain) = (fitted(&status), fitted(&explain));
            assert!(status.lines().chain(explain.lines()).all(|it| console::measure_text_width(it) <= 120), "{name}");
            let all = format!(
                "$ rocketmq-agent status\n{status}\n$ rocketmq-agent explain\n{explain}\n# notification\n{}\n",
                notified(&recorded, language)
            );
            is_kept(&all, &format!("{name}.{ending}"));
        }
    }
}

#[test]
fn five_lines_name_service_cause_and_command_and_explain_fits_a_screen() {
    let labels = [
        (Language::English, ["Service:", "At risk:", "Cause:", "Next:"]),
        (Language::Chinese, ["服务：", "风险：", "原因：", "处理："]),
    ];
    for (name, scene) in incidents() {
        let report = report(scene);
        for (language, labels) in labels {
            let texts = language.within(|| {
                [table::cluster(&report, Default::default()), in_short(&report), notified(&report, language)]
            });
            for text in &texts {
                let lines: Vec<&str> = text.lines().skip(1).take(4).collect();
                assert!(lines.iter().zip(labels).all(|(line, label)| line.starts_with(label)), "{name}:\n{text}");
                assert!(lines[3].contains('`') && !lines.concat().contains("os error"), "{name}:\n{text}");
                assert!(!text.contains("HOST`") && !text.contains("INSTANCE`"), "{name}:\n{text}");
            }
            let rows: usize = texts[1].lines().map(|line| console::measure_text_width(line).div_ceil(80).max(1)).sum();
            assert!(rows < 24, "{name} takes {rows} rows of 80 columns:\n{}", texts[1]);
        }
    }
}

#[test]
fn folding_keeps_every_finding_and_all_shows_the_details() {
    for (name, scene) in incidents() {
        let report = report(scene);
        let (points, problems) = (explain::cluster(&report), causes(&report));
        let folded: Vec<_> = problems.iter().flat_map(|it| [&it.point].into_iter().chain(&it.effects)).collect();
        assert!(folded.len() == points.len() && points.iter().all(|it| folded.contains(&it)), "{name}");
        let all = everything(&report);
        assert!(points.iter().all(|it| all.contains(it.what.as_str())), "{name}:\n{all}");
    }
    assert_eq!(causes(&report(lost())).len(), 1);
}

#[test]
fn a_cluster_is_down_when_no_master_that_answers_takes_sends() {
    let verdict = |scene| report(scene).verdict;
    assert_eq!(verdict(Scene::default()), Verdict::Ok);
    assert_eq!(verdict(Scene { has_stuck_consumer: true, ..Scene::default() }), Verdict::Ok);
    assert_eq!(verdict(lost()), Verdict::Degraded);
    assert_eq!(verdict(Scene { drained: Some("vm2"), ..lost() }), Verdict::Down);
    assert_eq!(verdict(Scene { full_disk: Some("vm2"), ..lost() }), Verdict::Down);
    assert_eq!(verdict(Scene { broker: "sync = \"strict\"", ..lost() }), Verdict::Down);
    assert_eq!(verdict(Scene { crashing: Some(("vm2", "broker-b")), ..lost() }), Verdict::Down);
}

#[test]
fn brokers_without_an_agent_count_as_what_they_answer() {
    let mut report = report(Scene { drained: Some("vm2"), without_agent: Some("vm1"), ..Scene::default() });
    let service = Service::of(&report);
    assert_eq!((report.verdict, service.writable, service.copies), (Verdict::Degraded, Serves::Yes, Some(2)));
    report.sightings.values_mut().flat_map(|it| &mut it.instances).for_each(|it| it.access.permission = Some(4));
    assert_eq!(Service::of(&report).writable, Serves::No);
    report.sightings.clear();
    assert_eq!(Service::of(&report).writable, Serves::Unknown);
}

#[test]
fn a_master_that_no_namesrv_lists_takes_no_sends() {
    let mut report = report(lost());
    report.hosts[1].report.as_mut().unwrap().instances.iter_mut().for_each(|it| it.access.listed = Some(false));
    let service = Service::of(&report);
    assert_eq!((service.routes, service.writable, service.readable), (Serves::Yes, Serves::No, Serves::No));
}

#[test]
fn the_advice_for_an_empty_master_accepts_a_slave_that_may_be_stale() {
    let mut report = report(Scene { crashing: Some(("vm1", "broker-a")), ..Scene::default() });
    let empty = admission::MASTER_EMPTY.with(&[("host", &"vm2"), ("size", &"1 MiB"), ("instance", &"broker-a")]);
    for it in report.hosts.iter_mut().flat_map(|view| &mut view.report.as_mut().unwrap().instances) {
        it.in_sync_at = None;
        if it.instance.as_str() == "broker-a" && !it.answers {
            it.reasons = vec![empty.clone()];
        }
    }
    let screen = in_short(&report);
    assert!(screen.contains("`rocketmq-agent group promote broker-a --accept-stale`"), "{screen}");
}

#[test]
fn a_master_that_is_ahead_is_the_cause_of_its_slave_that_waits() {
    let mut report = report(Scene { crashing: Some(("vm2", "broker-a")), ..Scene::default() });
    let ahead = finding::EPOCH_AHEAD.with(&[("own", &5), ("other", &1), ("instance", &"broker-a")]);
    let all = report.hosts.iter_mut().flat_map(|view| &mut view.report.as_mut().unwrap().instances);
    for it in all.filter(|it| it.instance.as_str() == "broker-a") {
        it.reasons = vec![if it.answers { ahead.clone() } else { admission::MASTER_AHEAD.with(&[("host", &"vm1")]) }];
    }
    let first = causes(&report).remove(0);
    assert_eq!(first.point.cause, ahead);
    assert!(first.effects.iter().any(|it| admission::MASTER_AHEAD.is(&it.cause)), "{first:?}");
}

#[test]
fn a_promotion_is_advised_only_as_the_command_would_accept_it() {
    let changed = |change: fn(&mut rocketmq_agent_domain::health::report::HostReport)| {
        let mut report = report(lost());
        change(report.hosts[1].report.as_mut().unwrap());
        in_short(&report)
    };
    assert!(changed(|_| {}).contains("`rocketmq-agent group promote broker-a`"));
    let stale = changed(|own| own.instances.iter_mut().for_each(|it| it.in_sync_at = None));
    assert!(stale.contains("`rocketmq-agent group promote broker-a --accept-stale`"), "{stale}");
    assert!(!changed(|own| own.config.synced = false).contains("group promote"));
    for scene in [
        Scene { more_hosts: 1, lost: &["vm1", "vm3"], ..Scene::default() },
        Scene { more_hosts: 1, cut_off: Some("vm1"), ..Scene::default() },
        Scene { without_agent: Some("vm1"), ..Scene::default() },
        Scene { crashing: Some(("vm2", "broker-a")), ..lost() },
        Scene { drained: Some("vm1"), ..lost() },
    ] {
        assert!(!in_short(&report(scene.clone())).contains("group promote"), "{scene:?}");
    }
}

#[test]
fn a_healthy_cluster_has_a_brief_of_one_line() {
    let lines = Brief::of(&report(Scene::default())).lines(clock::now());
    assert_eq!(lines, ["Service: clients can send to and read from every group; a new message gets 2 copies"]);
}

#[test]
fn an_end_is_the_cause_only_of_the_start_that_follows_it_at_once() {
    let cause = |ended: rocketmq_agent_domain::messages::Finding, seconds: u64| {
        let mut report = report(Scene { crashing: Some(("vm1", "broker-a")), ..Scene::default() });
        let host = report.hosts[0].report.as_mut().unwrap();
        let it = &mut host.instances[1];
        (it.state, it.pid, it.started_at) = (State::Starting, Some(7), Some(Timestamp(host.at.0 - seconds * 1000)));
        (it.reasons, it.warnings) = (vec![finding::STARTING.with(&[])], vec![ended.with(&[]).of_previous_process()]);
        assert_eq!(causes(&report).len(), 1, "{}", in_short(&report));
        Brief::of(&report).id.unwrap()
    };
    assert_eq!(cause(HEAP_EXHAUSTED, 5), HEAP_EXHAUSTED.id);
    assert_eq!(cause(HEAP_EXHAUSTED, 300), finding::STARTING.id);
    assert_eq!(cause(ENDED_UNSEEN, 5), finding::STARTING.id);
}

#[test]
fn a_limit_holds_for_all_brokers_together_and_each_consumer_group_is_news() {
    let with = |groups: u64, lag| {
        let mut report = report(Scene::default());
        let backlog = |n| Backlog { group: format!("G{n}").into(), lag, max_lag: Some(10), ..Backlog::default() };
        for host in report.hosts.iter_mut().filter_map(|view| view.report.as_mut()) {
            host.instances[1].backlogs = (1..=groups).map(backlog).collect();
        }
        report
    };
    assert_eq!(explain::cluster(&with(1, 5)), []);
    let text = notified(&with(1, 6), Language::English);
    assert!(text.contains("is serving, but") && text.contains("G1 has not read 12 messages"), "{text}");
    let said = notice(&with(2, 7), &NotifiedState::now(&with(1, 6)), Format::Json, Language::English).unwrap();
    assert!(said["text"].as_str().unwrap().contains("- consumer group G2 has not read 14"), "{said}");
    assert_eq!((said["new"].as_array().unwrap().len(), said["over"].as_array().unwrap().len()), (1, 0));
    let many = with(50, 6);
    for text in [in_short(&many), table::cluster(&many, Default::default())] {
        assert!(text.lines().count() < 24, "{text}");
    }
}

#[test]
fn advice_beside_an_older_agent_names_commands_that_it_knows() {
    let mut report = report(Scene { refused: Some(admission::DIVERGED), ..Scene::default() });
    assert!(in_short(&report).contains("rocketmq-agent store resync broker-b"));
    let own = report.hosts[1].report.as_mut().unwrap();
    own.agent = "9.0.0".into();
    let mut sent = own.clone();
    explain::mixed::respell_report(&mut sent);
    for text in [in_short(&report), in_both(|| serde_json::to_string(&sent)).unwrap()] {
        assert!(text.contains("agent resync broker-b") && !text.contains("store resync"), "{text}");
    }
}
