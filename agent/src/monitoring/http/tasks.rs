//! The metrics of the agent's background tasks.

use super::metrics::{Families, host_labels, seconds};
use crate::tasks::board::{self, Status};
use rocketmq_agent_domain::health::report::HostReport;
use std::{collections::BTreeMap, fmt};

pub(super) fn write(families: &mut Families<'_>, report: &HostReport) -> fmt::Result {
    let all = board::statuses();
    // The tasks of a process that has just ended may still be there. Those of its successor come later.
    let by_name = BTreeMap::from_iter(all.iter().map(|it| ((it.job.name, it.instance.as_ref()), it)));
    let mut each = |name, help, value: fn(&Status) -> f64| {
        let samples = by_name.iter().map(|((task, instance), status)| {
            let mut labels = host_labels(report);
            labels.extend([("task", *task), ("name", instance.map_or("", |it| it.as_str()))]);
            (labels, value(status))
        });
        families.gauge(name, help, samples)
    };
    each(
        "rocketmq_agent_task_success_timestamp_seconds",
        "When a background task last ended a pass without a failure; 0 if it never has.",
        |it| seconds(it.last_success.unwrap_or_default()),
    )?;
    each("rocketmq_agent_task_failures", "Its failed passes in a row.", |it| it.failures.into())?;
    each("rocketmq_agent_task_failing", "1 while it has the finding task-fails.", |it| it.finding().is_some().into())
}
