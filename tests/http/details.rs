//! Tests who gets more than health, and the events that open pages follow.

use crate::world::{Agent, Reply, healthy, send, soon, troubled};
use rocketmq_agent::monitoring::http::{Door, Limits};
use std::{fs, os::unix::fs::PermissionsExt, path::Path};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};

const OPEN: [&str; 5] = ["/livez", "/readyz", "/health/broker-a", "/health/broker-a/master", "/rocketmq/nsaddr"];
const DETAILS: [&str; 6] = ["/", "/v1/host", "/v1/cluster", "/v1/events", "/metrics", "/openapi.json"];

fn write_token(path: &Path, token: &str) {
    fs::write(path, format!("{token}\n")).unwrap();
    fs::set_permissions(path, fs::Permissions::from_mode(0o600)).unwrap();
}

async fn get(agent: &Agent, path: &str, authorization: &str) -> Reply {
    let request =
        format!("GET {path} HTTP/1.1\r\nHost: vm1\r\nConnection: close\r\nAuthorization: {authorization}\r\n\r\n");
    Reply::parse(&send(agent.address, request.as_bytes()).await)
}

#[tokio::test]
async fn a_token_guards_everything_but_health() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("http.token");
    let door = Door { token_file: Some(file.clone()), is_local: false };
    let agent = Agent::behind(door, Some(healthy("vm1")), Limits::default()).await;
    assert_eq!(agent.get("/metrics").await.status, 503, "nobody can have a token that does not exist");
    write_token(&file, "0123456789abcdef");
    for path in OPEN {
        assert_eq!(agent.get(path).await.status, 200, "{path}");
    }
    for path in DETAILS {
        let refused = agent.get(path).await;
        assert_eq!(
            (refused.status, refused.header("www-authenticate")),
            (401, "Basic realm=\"rocketmq-agent\""),
            "{path}"
        );
        assert_eq!(get(&agent, path, "Bearer 0123456789abcdee").await.status, 401, "{path}");
    }
    assert_eq!(get(&agent, "/metrics", "Bearer 0123456789abcdef").await.status, 200);
    // ann:0123456789abcdef
    assert_eq!(get(&agent, "/", "Basic YW5uOjAxMjM0NTY3ODlhYmNkZWY=").await.status, 200);
    write_token(&file, "fedcba9876543210");
    assert_eq!(get(&agent, "/metrics", "Bearer 0123456789abcdef").await.status, 401, "another token counts at once");
}

#[tokio::test]
async fn open_pages_hear_of_the_cluster_and_of_what_happens() {
    let agent = Agent::start(Some(healthy("vm1"))).await;
    let mut stream = TcpStream::connect(agent.address).await.unwrap();
    stream.write_all(b"GET /v1/events HTTP/1.1\r\nHost: vm1\r\n\r\n").await.unwrap();
    let mut said = String::new();
    let mut until = async |word: &str| {
        soon(async {
            let mut part = [0; 65536];
            while !said.contains(word) {
                let read = stream.read(&mut part).await.unwrap();
                assert!(read > 0, "it ended: {said}");
                said.push_str(&String::from_utf8_lossy(&part[..read]));
            }
        })
        .await;
    };
    until("event: cluster\ndata: {").await;
    let mut next = troubled("vm1");
    next.events[0].what = "broker-a ended".into();
    agent.publish(next);
    until("event: happened\ndata: {").await;
    until("broker-a ended").await;
}
