//! `rewind --timers`: a person confirms the clock that no time server or other host confirms.

use super::Rewind;
use crate::{
    cli::{audited::Audited, exit_code, language::say},
    config::settings::Settings,
    host::{accounts, clock, unprivileged},
    store::{binds, timers::position},
};
use rocketmq_agent_domain::{clocks::position::is_ahead, desired::launch::Launch};
use std::process::ExitCode;

impl Rewind {
    pub(super) fn confirm_clock(&self, settings: &Settings, launch: &Launch) -> anyhow::Result<ExitCode> {
        let (name, now, account) = (&self.instance, clock::now(), accounts::intended(settings.embedded.run_as));
        let store = launch.store.as_ref().map(|it| it.root.as_path());
        let saved = unprivileged::run(account, || store.map_or(Ok(None), position::saved))??;
        let Some((store, saved)) = store.zip(saved.filter(|it| is_ahead(*it, now))) else {
            binds::require(launch, &settings.state_dir)?;
            say(text!(
                "the timers of {name} are not ahead of this host's clock",
                "{name} 的定时器没有超前于这台主机的时钟"
            ))?;
            return Ok(exit_code::code(exit_code::OK));
        };
        let [time, saved] = [now, saved].map(clock::in_words);
        say(text!(
            "this host's clock says {time}, and the timers of {name} have run to {saved}. Those in between fire again. Go on only if the clock is right",
            "这台主机的时钟是 {time}，而 {name} 的定时器已经走到 {saved}。两者之间的定时消息会再次触发。只有时钟正确时才应继续"
        ))?;
        if let Some(code) = self.how.ends_here()? {
            return Ok(code);
        }
        Audited::begins(settings, "rewind --timers", name.to_string(), &self.how.message);
        unprivileged::run(account, || position::confirm(store, now))??;
        say(text!(
            "the next start of {name} sets its timers back. `rocketmq-agent explain {name}` says whether you must restart it",
            "{name} 下次启动时会退回它的定时器。`rocketmq-agent explain {name}` 会说明是否需要你来重启"
        ))?;
        Ok(exit_code::code(exit_code::OK))
    }
}
