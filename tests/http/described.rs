//! Holds what the agent answers to its own description, `/openapi.json`.

use crate::world::{Agent, healthy};
use std::process::Command;

/// Schemathesis makes requests from the description, good and bad ones, and judges the answers by it.
#[tokio::test]
#[ignore = "needs schemathesis: make page"]
async fn schemathesis_finds_no_answer_that_is_not_described() {
    let agent = Agent::start(Some(healthy("vm1"))).await;
    let program = concat!(env!("CARGO_MANIFEST_DIR"), "/target/tools/web/bin/schemathesis");
    let mut command = Command::new(program);
    // It writes a cache into its working folder.
    command.current_dir(env!("CARGO_TARGET_TMPDIR"));
    // 503 says that something is not ready, as load balancers expect.
    command.args([
        "run",
        "--exclude-checks",
        "not_a_server_error",
        "--max-examples",
        "50",
        "--phases",
        "examples,coverage,fuzzing",
        "--exclude-path",
        "/v1/events",
    ]);
    command.arg(format!("http://{}/openapi.json", agent.address));
    let output = tokio::task::spawn_blocking(move || command.output().unwrap()).await.unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
    agent.stop().await;
}
