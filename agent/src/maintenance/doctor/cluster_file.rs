//! Whether the cluster file can be used here.

use super::{Check, Finding, Host};
use rocketmq_agent_domain::language::Text;

pub(super) static CHECK: Check = Check {
    id: "cluster-file",
    what: Text::fixed("The cluster file is valid, and this host is in it.", "集群文件有效，这台主机在其中。"),
    why: Text::fixed(
        "The agent does not start without it, and most checks below need it.",
        "没有它 agent 不会启动；这里的错误会掩盖下面的检查。",
    ),
    run,
    repair: None,
};

fn run(host: &Host) -> Vec<Finding> {
    let path = host.settings.cluster_file.display();
    vec![match &host.inventory {
        Ok(it) => Finding::ok(text!(
            "{path}: this host is {} of {}, {}",
            "{path}：这是 {1}（{2}）的 {0}",
            it.desired.host,
            it.cluster.topology.name,
            it.cluster.topology.mode
        )),
        Err(error) => Finding::fail(
            text!("{path}: {error:#}", "{path}：{error:#}"),
            text!(
                "`rocketmq-agent check` shows every mistake with its line",
                "`rocketmq-agent check` 显示每个错误和它所在的行"
            ),
        ),
    }]
}
