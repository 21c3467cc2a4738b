//! The program's own `--help`: its commands by task, with the daily ones first.

use clap::{Command, builder::Styles};
use rocketmq_agent_domain::language::Text;

fn tasks() -> [(Text, &'static [&'static str]); 8] {
    [
        (
            text!("Observe and diagnose", "查看和诊断"),
            &["status", "explain", "events", "consumers", "doctor", "smoke", "support"],
        ),
        (
            text!("Change the configuration", "修改配置"),
            &["check", "plan", "apply", "confirm", "rollback", "history", "diff", "upgrade"],
        ),
        (
            text!("Operate instances and hosts", "操作实例和主机"),
            &["restart", "stop", "start", "pause", "resume", "host", "group", "cluster", "operation", "remove"],
        ),
        (
            text!("Recover topics and messages", "恢复主题和消息"),
            &["backup", "restore", "copy-topics", "unread", "resync", "rewind", "scrub", "messages"],
        ),
        (text!("Set up a cluster", "建立集群"), &["init", "join", "invite", "import", "bundle", "secret"]),
        (text!("Take over and let go", "接管和放手"), &["watch", "adopt", "give-back", "hands-off", "hands-on"]),
        (text!("Test failures and alerts", "测试故障和告警"), &["drill", "notify"]),
        (text!("For tools and units", "供工具和单元使用"), &["render", "schema", "config", "document", "run"]),
    ]
}

/// Returns the program with a help that lists its commands by task. clap has only one heading for all of them.
pub(super) fn grouped(program: Command) -> Command {
    let styles = Styles::default();
    let heading = |title: Text| format!("{0}{title}:{0:#}", styles.get_header());
    let mut template = format!("{{about-with-newline}}\n{} {{usage}}\n\n", heading(text!("Usage", "用法")));
    for (title, names) in tasks() {
        let summaries = names.iter().filter_map(|name| {
            let about = program.find_subcommand(name)?.get_about()?.clone();
            Some(Command::new(name).about(about))
        });
        let list = Command::new("").max_term_width(100).disable_help_subcommand(true).help_template("{subcommands}");
        let list = list.subcommands(summaries).render_help();
        template += &format!("{}\n{}\n", heading(title), list.ansi());
    }
    program.help_template(template + &heading(text!("Options", "选项")) + "\n{options}")
}

#[cfg(test)]
mod tests {
    use crate::cli::Arguments;
    use clap::CommandFactory;

    #[test]
    fn every_visible_command_belongs_to_one_task() {
        let program = Arguments::command();
        let mut visible: Vec<_> =
            program.get_subcommands().filter(|it| !it.is_hide_set()).map(|it| it.get_name()).collect();
        let mut listed = super::tasks().map(|(_, names)| names).concat();
        visible.sort_unstable();
        listed.sort_unstable();
        assert_eq!(listed, visible);
    }
}
