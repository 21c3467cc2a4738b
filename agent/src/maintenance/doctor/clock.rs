//! This host's clock, and those of the other hosts.

use super::{Check, Finding, Host, host::Clock};
use rocketmq_agent_domain::{language::Text, vocabulary::Fact};

pub(super) static CHECK: Check = Check {
    id: "clock",
    what: Text::fixed(
        "The clock is synchronised with a time server, and agrees with the clocks of the other hosts.",
        "时钟跟随时间服务器，并且与其他主机的一致。",
    ),
    why: Text::fixed(
        "Retention, delayed messages and consuming by time depend on the brokers' clocks. A slave whose clock \
          differs from its master's deletes other files.",
        "保留时间、延迟消息和按时间的消费都依照 broker 的时钟；时间与主节点不同的从节点会删除别的文件。",
    ),
    run,
    repair: None,
};

fn run(host: &Host) -> Vec<Finding> {
    let mut findings = vec![match &host.clock {
        Fact::Known(true) => Finding::ok(text!("the clock is synchronised", "已与时间服务器同步")),
        Fact::Known(false) => Finding::warn(
            text!("the clock is not synchronised with a time server", "没有与任何时间服务器同步"),
            text!(
                "run `timedatectl set-ntp true`, or install chrony; check with `timedatectl`",
                "`timedatectl set-ntp true`，或安装 chrony；`timedatectl` 显示现在怎样"
            ),
        ),
        Fact::Unknown(why) => {
            Finding::skipped(text!("cannot check whether the clock is synchronised: {why}", "不知道是否已同步：{why}"))
        }
    }];
    findings.extend(host.clocks.iter().map(judge_clock));
    findings
}

/// The largest difference that rounding and the network can explain, in seconds. An agent tells its time in whole
/// seconds.
const APART: i64 = 2;

fn judge_clock(clock: &Clock) -> Finding {
    let host = &clock.host;
    match &clock.ahead {
        Fact::Known(ahead) if ahead.abs() > APART => {
            let how = if *ahead > 0 { text!("ahead of", "快") } else { text!("behind", "慢") };
            Finding::warn(
                text!("the clock of {host} is {} s {how} this one's", "{host} 的时钟比这台的{how} {} 秒", ahead.abs()),
                text!(
                    "find the wrong one with `timedatectl` on both hosts; there, run `timedatectl set-ntp true` or \
                 install chrony",
                    "看看两台中哪台不对：在两台上运行 `timedatectl`；在不对的那台上运行 `timedatectl set-ntp true`，或安装 chrony"
                ),
            )
        }
        Fact::Known(_) => Finding::ok(text!("the clock of {host} shows the same time", "{host} 的时钟是同样的时间")),
        Fact::Unknown(why) => {
            Finding::skipped(text!("cannot read the clock of {host}: {why}", "不知道 {host} 的时钟怎样：{why}"))
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::maintenance::doctor::{CheckStatus, host::ask_clock};
    use std::time::{Duration, SystemTime};
    use tokio::{
        io::{AsyncReadExt, AsyncWriteExt},
        net::TcpListener,
    };

    /// Returns the clock of a host whose agent tells this time.
    async fn clock(date: &str) -> Clock {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let answer = format!("HTTP/1.1 200 OK\r\nDate: {date}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
        tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.unwrap();
            let _ = stream.read(&mut [0; 1024]).await.unwrap();
            stream.write_all(answer.as_bytes()).await.unwrap();
        });
        ask_clock("vm2".to_owned(), address).await
    }

    #[test]
    fn a_clock_that_differs_is_named_with_the_difference() {
        for (ahead, verdict, what) in [
            (-2, CheckStatus::Ok, "the clock of vm2 shows the same time"),
            (3600, CheckStatus::Warn, "the clock of vm2 is 3600 s ahead of this one's"),
            (-3, CheckStatus::Warn, "the clock of vm2 is 3 s behind this one's"),
        ] {
            let finding = judge_clock(&Clock { host: "vm2".to_owned(), ahead: Fact::Known(ahead) });
            assert_eq!((finding.verdict, &*finding.what), (verdict, what));
        }
    }

    #[tokio::test]
    async fn the_difference_comes_from_the_date_of_the_answer() {
        let (began, hour) = (SystemTime::now(), Duration::from_secs(3600));
        for (time, seconds) in [(began + hour, 3600), (began - hour, -3600)] {
            let ahead = *clock(&httpdate::fmt_http_date(time)).await.ahead.known().unwrap();
            // The date stands still while the test runs.
            let passed = began.elapsed().unwrap().as_secs() as i64 + 1;
            assert!((seconds - passed - 1..=seconds + 1).contains(&ahead), "{ahead}");
        }
    }

    #[tokio::test]
    async fn a_host_that_does_not_say_its_time_is_not_known_to_be_wrong() {
        assert_eq!(judge_clock(&clock("yesterday").await).verdict, CheckStatus::Skipped);
        let nobody = TcpListener::bind("127.0.0.1:0").await.unwrap().local_addr().unwrap();
        assert_eq!(judge_clock(&ask_clock("vm2".to_owned(), nobody).await).verdict, CheckStatus::Skipped);
    }
}
