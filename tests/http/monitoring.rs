//! The files for Prometheus and Grafana in `conf` ask for what there is: every metric is exported, every reason id is explained,
//! and every alert is complete and tested both ways. The ignored tests need promtool and amtool: `make monitoring` runs them.

use crate::world::{Agent, Reply, SOON, cause, send, troubled};
use rocketmq_agent::maintenance::doctor::CHECKS;
use rocketmq_agent_domain::{explain::meaning, health::report::HostReport, plan::Blocked, vocabulary::Timestamp};
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    fs,
    io::Write,
    net::SocketAddr,
    path::{Path, PathBuf},
    process::{Command, Output, Stdio},
    time::{Duration, Instant},
};

const DASHBOARDS: [&str; 4] = ["overview", "host", "group", "clients"];

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn read(path: &str) -> String {
    fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// With everything that an agent may say.
fn complete() -> HostReport {
    let mut report = troubled("vm1");
    report.blocked = vec![Blocked { instance: None, cause: cause("step-failed", "", "") }];
    report.certificates = [("/etc/tls/broker.pem".into(), Timestamp(1_790_000_000_000))].into();
    report.config.refused = [("tls".to_owned(), 1)].into();
    (report.config.generation, report.config.voters) = (Some(1), Some(2));
    for instance in &mut report.instances {
        (instance.leader, instance.sync_lowered) = (Some(true), Some(false));
        (instance.disk_full_in, instance.recovered_percent) = (Some(3600), Some(50));
        (instance.missing_history, instance.answers) = (Some(1), true);
        instance.figures.extend(figures().into_iter().map(|name| (name, 1.0)));
    }
    report
}

/// What the agent reads out of a broker, by the table that it goes by.
fn figures() -> BTreeSet<String> {
    names(&read("agent/src/probe/figures.rs"))
}

async fn exposition() -> String {
    Agent::start(Some(complete())).await.get("/metrics").await.body
}

/// The names of metrics and recorded series in an expression.
fn names(text: &str) -> BTreeSet<String> {
    let words = text.split(|c: char| !(c.is_ascii_alphanumeric() || "_:".contains(c)));
    words.filter(|word| word.starts_with("rocketmq_") || word.contains(":rocketmq_")).map(str::to_owned).collect()
}

fn dashboard(name: &str) -> Value {
    serde_json::from_str(&read(&format!("conf/grafana/{name}.json"))).unwrap()
}

/// Every query of a dashboard, those of its variables too.
fn queries(dashboard: &Value) -> Vec<String> {
    let targets = dashboard["panels"].as_array().unwrap().iter().flat_map(|panel| panel["targets"].as_array().unwrap());
    let variables = dashboard["templating"]["list"].as_array().unwrap().iter().map(|variable| &variable["query"]);
    targets.map(|target| &target["expr"]).chain(variables).map(|query| query.as_str().unwrap().to_owned()).collect()
}

/// What follows each of these marks, up to the next quotation mark, blank or end of line.
fn after<'t>(text: &'t str, mark: &str) -> Vec<&'t str> {
    text.split(mark).skip(1).map(|rest| rest.split(['"', ' ', '\n']).next().unwrap()).collect()
}

#[tokio::test]
async fn every_metric_that_a_rule_or_dashboard_names_is_exported() {
    let rules = read("conf/prometheus/rules.yml");
    let exposition = exposition().await;
    let mut known: BTreeSet<String> = after(&exposition, "# TYPE ").into_iter().map(str::to_owned).collect();
    known.extend(after(&rules, "- record: ").into_iter().map(str::to_owned));
    known.extend(
        ["rocketmq-exporter", "rocketmq"]
            .iter()
            .flat_map(|list| names(&read(&format!("tests/fixtures/metrics/{list}.txt")))),
    );
    let asked = DASHBOARDS.map(|name| (name, names(&queries(&dashboard(name)).join("\n"))));
    for (file, asked) in asked.into_iter().chain([("rules.yml", names(&rules))]) {
        let unknown: Vec<&String> = asked.difference(&known).collect();
        assert!(asked.len() > 5 && unknown.is_empty(), "{file}: nobody exports {unknown:?}");
    }
}

#[test]
fn every_reason_id_that_a_rule_names_is_explained() {
    let rules = read("conf/prometheus/rules.yml");
    let matched = ["id=\"", "id=~\"", "id!=\""].into_iter().flat_map(|mark| after(&rules, mark));
    let named: BTreeSet<&str> = matched.chain(after(&rules, "runbook: rocketmq-agent explain ")).collect();
    let ids: BTreeSet<&str> = named.iter().flat_map(|ids| ids.split('|')).collect();
    let is_explained = |id: &&str| meaning::find(id).is_some() || CHECKS.iter().any(|check| check.id == *id);
    let unknown: Vec<&&str> = ids.iter().filter(|id| !is_explained(id)).collect();
    assert!(ids.len() > 20 && unknown.is_empty(), "`rocketmq-agent explain` knows none of {unknown:?}");
}

#[test]
fn every_alert_is_complete_and_tested_both_ways() {
    let (rules, tests) = (read("conf/prometheus/rules.yml"), read("conf/prometheus/rules.test.yml"));
    let alerts: Vec<&str> = rules.split("      - alert: ").skip(1).collect();
    assert!(alerts.len() > 15);
    for alert in alerts {
        let name = alert.lines().next().unwrap();
        for part in ["expr: ", "for: ", "labels: {severity: ", "summary: ", "description: ", "runbook: "] {
            assert!(alert.contains(part), "{name} has no {part}");
        }
        assert!(
            alert.contains("runbook: rocketmq-agent explain ") || alert.contains("explain {{ $labels.id }}"),
            "{name}"
        );
        let silent = tests.matches(&format!("- {{alertname: {name}, eval_time: ")).count();
        let fires = tests.contains(&format!("- alertname: {name}\n"));
        assert!(silent >= 2 && fires, "{name}: silent in {silent} tests, fires: {fires}");
    }
}

#[test]
fn the_panels_of_a_dashboard_do_not_overlap_and_use_its_own_variables() {
    for name in DASHBOARDS {
        let dashboard = dashboard(name);
        assert_eq!(dashboard["uid"], format!("rocketmq-{name}"));
        let mut taken = BTreeSet::new();
        for panel in dashboard["panels"].as_array().unwrap() {
            let [x, y, w, h] = ["x", "y", "w", "h"].map(|side| panel["gridPos"][side].as_u64().unwrap());
            assert!(x + w <= 24, "{name}: {}", panel["title"]);
            let cells = (x..x + w).flat_map(|x| (y..y + h).map(move |y| (x, y)));
            cells.for_each(|cell| assert!(taken.insert(cell), "{name}: {} overlaps another panel", panel["title"]));
        }
        let variables =
            dashboard["templating"]["list"].as_array().unwrap().iter().map(|it| it["name"].as_str().unwrap());
        let variables: BTreeSet<&str> = variables.chain(["__rate_interval"]).collect();
        for query in queries(&dashboard) {
            let used = query.split('$').skip(1).map(|rest| rest.split(['"', ']']).next().unwrap());
            used.for_each(|it| assert!(variables.contains(it), "{name}: {query} uses ${it}"));
        }
    }
}

/// Runs a tool of Prometheus on a text.
fn run(tool: &str, arguments: &[&str], input: &str) -> Output {
    let path: PathBuf = root().join("target/tools/prometheus/usr/bin").join(tool);
    assert!(path.exists(), "{} is missing: tests/setup.sh prometheus", path.display());
    let mut command = Command::new(path);
    command.args(arguments).current_dir(root().join("conf"));
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
    child.wait_with_output().unwrap()
}

fn in_words(output: &Output) -> String {
    format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
}

#[test]
#[ignore = "needs promtool and amtool: make monitoring"]
fn promtool_and_amtool_accept_every_file() {
    for (tool, arguments) in [
        ("promtool", ["check", "rules", "prometheus/rules.yml"].as_slice()),
        ("promtool", &["test", "rules", "prometheus/rules.test.yml"]),
        ("promtool", &["check", "config", "prometheus/prometheus.yml"]),
        ("amtool", &["check-config", "alertmanager/alertmanager.yml"]),
    ] {
        let output = run(tool, arguments, "");
        assert!(output.status.success(), "{tool} {arguments:?}: {}", in_words(&output));
    }
}

#[test]
#[ignore = "needs promtool and amtool: make monitoring"]
fn promtool_understands_every_query_of_the_dashboards() {
    for name in DASHBOARDS {
        let queries =
            queries(&dashboard(name)).into_iter().filter(|it| it != "prometheus" && !it.starts_with("label_values("));
        let queries = queries.map(|it| it.replace("$__rate_interval", "5m").replace('$', ""));
        let rules: Vec<Value> = queries.map(|it| json!({ "alert": "A", "expr": it })).collect();
        let unique = rules.iter().enumerate().map(|(at, rule)| json!({ "name": format!("g{at}"), "rules": [rule] }));
        // JSON is YAML.
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(&file, json!({ "groups": unique.collect::<Vec<_>>() }).to_string()).unwrap();
        let output = run("promtool", &["check", "rules", file.path().to_str().unwrap()], "");
        assert!(output.status.success(), "{name}: {}", in_words(&output));
    }
}

/// Asks a Prometheus. With HTTP/1.0 it sends the answer in one piece.
async fn query(prometheus: SocketAddr, query: &str) -> Value {
    let encoded: String = query.bytes().map(|byte| format!("%{byte:02X}")).collect();
    let request = format!("GET /api/v1/query?query={encoded} HTTP/1.0\r\nHost: prometheus\r\n\r\n");
    Reply::parse(&send(prometheus, request.as_bytes()).await).json()
}

/// The queries about clients need an exporter, so they only have to be valid.
#[tokio::test]
#[ignore = "needs promtool and amtool: make monitoring"]
async fn a_prometheus_that_scrapes_an_agent_has_an_answer_for_every_panel() {
    let agent = Agent::start(Some(complete())).await;
    let folder = tempfile::tempdir().unwrap();
    let prometheus = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let config = json!({
        "global": { "scrape_interval": "1s", "evaluation_interval": "1s" },
        "rule_files": [root().join("conf/prometheus/rules.yml")],
        "scrape_configs": [{
            "job_name": "rocketmq-agent", "honor_labels": true, "static_configs": [{ "targets": [agent.address] }],
        }],
    });
    fs::write(folder.path().join("prometheus.yml"), config.to_string()).unwrap();
    let mut server = Command::new(root().join("target/tools/prometheus/usr/bin/prometheus"))
        .args([
            "--config.file=prometheus.yml",
            "--storage.tsdb.path=data",
            &format!("--web.listen-address={prometheus}"),
        ])
        .current_dir(&folder)
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let asked = DASHBOARDS.iter().flat_map(|name| queries(&dashboard(name)).into_iter().map(move |it| (*name, it)));
    let asked = asked.filter(|(_, it)| it != "prometheus" && !it.starts_with("label_values("));
    let mut open: Vec<(&str, String)> = asked.collect();
    let began = Instant::now();
    while !open.is_empty() && began.elapsed() < 3 * SOON {
        tokio::time::sleep(Duration::from_millis(500)).await;
        // It listens before it is ready, and answers queries with 503 meanwhile.
        if tokio::net::TcpStream::connect(prometheus).await.is_err()
            || crate::world::ask(prometheus, "GET", "/-/ready").await.status != 200
        {
            continue;
        }
        let mut unanswered = Vec::new();
        for (name, panel) in open {
            let all = panel.replace("$__rate_interval", "1m").split('$').enumerate().fold(
                String::new(),
                |text, (at, rest)| {
                    // A variable stands for everything.
                    if at == 0 {
                        rest.to_owned()
                    } else {
                        text + ".*" + rest.trim_start_matches(|c: char| c.is_alphanumeric())
                    }
                },
            );
            let answer = query(prometheus, &all).await;
            assert_eq!(answer["status"], "success", "{name}: {all}: {answer}");
            if name != "clients" && answer["data"]["result"].as_array().unwrap().is_empty() {
                unanswered.push((name, panel));
            }
        }
        open = unanswered;
    }
    server.kill().unwrap();
    server.wait().unwrap();
    assert!(open.is_empty(), "{open:#?}");
    agent.stop().await;
}

/// Lint is no mistake: the names of others stay as they are, and so do those that were published.
#[tokio::test]
#[ignore = "needs promtool and amtool: make monitoring"]
async fn promtool_reads_what_an_agent_exports() {
    const LINT: i32 = 3;
    let output = run("promtool", &["check", "metrics"], &exposition().await);
    let words = in_words(&output);
    let own = words.lines().filter(|line| line.contains("rocketmq_agent_") && !line.contains("_percent "));
    let own: Vec<&str> = own.collect();
    assert!(matches!(output.status.code(), Some(0 | LINT)) && own.is_empty(), "{own:?}\n{words}");
}
