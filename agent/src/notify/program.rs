//! Programs of this host, for what no chat can do: to move an address or a load balancer's entry with the master.

use crate::{config::notify::Program, host::accounts};
use nix::unistd::User;
use serde_json::Value;
use std::{
    io::Write,
    os::unix::process::CommandExt,
    process::{Command, Stdio},
    thread,
    time::{Duration, Instant},
};

/// A program that takes longer is killed.
const PATIENCE: Duration = Duration::from_secs(60);
const PAUSE: Duration = Duration::from_millis(50);

/// Runs the program with the message as JSON on its standard input.
///
/// # Errors
/// It cannot be started, fails, or takes too long.
pub(super) async fn run(program: &Program, body: &Value) -> Result<(), String> {
    let (program, body) = (program.clone(), body.to_string());
    tokio::task::spawn_blocking(move || run_now(&program, &body)).await.map_err(|error| error.to_string())?
}

fn run_now(program: &Program, body: &str) -> Result<(), String> {
    let (name, arguments) = program.command.split_first().ok_or("no command")?;
    let mut command = Command::new(name);
    command.args(arguments).env_clear().env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin").current_dir("/");
    command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
    if accounts::is_root() {
        let user = account(program.user.as_deref())?;
        // The standard library also drops root's other groups.
        command.uid(user.uid.as_raw()).gid(user.gid.as_raw()).env("HOME", &user.dir).env("USER", &user.name);
    }
    let mut child = command.spawn().map_err(|error| format!("{name}: {error}"))?;
    if let Some(mut stdin) = child.stdin.take() {
        // A program may end without reading.
        let _ = stdin.write_all(body.as_bytes());
    }
    let began = Instant::now();
    loop {
        match child.try_wait().map_err(|error| format!("{name}: {error}"))? {
            Some(status) if status.success() => return Ok(()),
            Some(status) => return Err(format!("{name}: {status}")),
            None if began.elapsed() > PATIENCE => {
                let _ = child.kill();
                let _ = child.wait();
                return Err(format!("{name} was killed: it took longer than {} s", PATIENCE.as_secs()));
            }
            None => thread::sleep(PAUSE),
        }
    }
}

/// Returns the account of a program. A broker that was taken over must not get hold of what the program may do, so it is
/// never the brokers' account.
fn account(name: Option<&str>) -> Result<User, String> {
    let name = name.ok_or("set user: the agent is root and runs programs as somebody else")?;
    let user = User::from_name(name).map_err(|error| error.to_string())?.ok_or(format!("there is no user {name}"))?;
    match user.uid.as_raw() {
        accounts::ID => Err(format!("{name} is the account of the brokers: choose another user")),
        _ => Ok(user),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::{fs, os::unix::fs::PermissionsExt};

    #[test]
    fn a_program_gets_the_message_and_its_failure_is_told() {
        let dir = tempfile::tempdir().unwrap();
        fs::set_permissions(dir.path(), fs::Permissions::from_mode(0o777)).unwrap();
        let got = dir.path().join("got");
        let run = |script: &str, user: Option<&str>| {
            let command = ["/bin/sh", "-c", script].map(str::to_owned).into();
            run_now(&Program { command, user: user.map(str::to_owned) }, "{\"text\":\"hello\"}")
        };
        let user = accounts::is_root().then_some("nobody");
        run(&format!("cat > {}", got.display()), user).unwrap();
        assert_eq!(fs::read_to_string(got).unwrap(), "{\"text\":\"hello\"}");
        assert!(run("exit 3", user).unwrap_err().contains("exit status: 3"));
        if accounts::is_root() {
            assert!(run("true", None).unwrap_err().contains("set user"));
        }
    }
}
