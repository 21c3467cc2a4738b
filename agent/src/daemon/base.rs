//! What this host's instances need first: their supervisor, their account, and the lock on the base folder.

use crate::{
    config::{
        cluster::Applied,
        settings::{Settings, SupervisorKind},
    },
    host::{
        accounts::{self, Account},
        claim::{self, Claim, ClaimError},
        hands,
    },
    lifecycle::reconcile::Goal,
    supervise::{Backend, Embedded, Systemd, Timing, systemd},
};
use rocketmq_agent_domain::{plan, vocabulary::Cause};

/// Returns the supervisor that runs this host's JVMs.
pub(super) fn supervisor(settings: &Settings, account: Option<Account>) -> anyhow::Result<Backend> {
    let fits = systemd::is_booted() && accounts::is_root();
    let chosen = match settings.supervisor {
        // JVMs that an embedded supervisor left running stay as they are: see docs/decisions/0005-systemd-units.md.
        SupervisorKind::Auto if fits => SupervisorKind::Systemd,
        chosen => chosen,
    };
    if chosen != SupervisorKind::Systemd {
        return Ok(Backend::Embedded(Embedded::open(&settings.state_dir, account, Timing::default())?));
    }
    if !fits {
        anyhow::bail!(text!(
            "supervisor = \"systemd\" needs systemd as the first process of this host, and an agent that runs as root",
            "supervisor = \"systemd\" 要求这台主机的第一个进程是 systemd，而且 agent 以 root 运行"
        ));
    }
    Ok(Backend::Systemd(Systemd::open(&settings.names, &settings.state_dir, account)?))
}

/// Returns why the account that RocketMQ runs as cannot be used; `None` if it can.
pub(super) fn account_problem(settings: &Settings, supervisor: &Backend) -> Option<Cause> {
    let account = accounts::run_as(settings.embedded.run_as);
    let checked = account.and_then(|account| match (account, supervisor) {
        (Some(_), Backend::Systemd(_)) => accounts::is_named(),
        _ => Ok(()),
    });
    let what = format!("{:#}", anyhow::Error::from(checked.err()?));
    Some(plan::finding::ACCOUNT_UNUSABLE.with(&[("why", &what)]))
}

/// Locks this host's base folder. An unwritable folder is no reason to exit: nothing can start in it, the plan reports
/// why, and the agent tries again. A host that should run nothing has no base folder.
pub(super) fn claim_base(goal: &Goal, account: Option<Account>) -> Result<Option<Claim>, ClaimError> {
    let name = &goal.desired.host;
    let Some(host) =
        goal.cluster.topology.host(name).filter(|_| goal.cluster.placement.uses(name) && !hands::are_off())
    else {
        return Ok(None);
    };
    match claim::claim(&host.base_dir, account) {
        Ok(claim) => Ok(Some(claim)),
        Err(ClaimError::Folder { .. } | ClaimError::Make(_)) => Ok(None),
        Err(error) => Err(error),
    }
}

/// Records a goal as the one applied last, and locks its base folder if that has moved. On an error, nothing has
/// changed.
pub(super) fn take(
    settings: &Settings,
    goal: &Goal,
    next: &Goal,
    (claimed, account): (&mut Option<Claim>, Option<Account>),
) -> anyhow::Result<()> {
    let base_dir = |goal: &Goal| goal.cluster.topology.host(&goal.desired.host).map(|host| host.base_dir.clone());
    let moved = base_dir(goal) != base_dir(next);
    let claim = if moved { claim_base(next, account)? } else { None };
    Applied::write(&next.cluster, &settings.state_dir)?;
    if moved {
        *claimed = claim;
    }
    Ok(())
}
