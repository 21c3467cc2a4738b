//! Drops the queues of deleted topics that the recovery of an heir has built again.

use crate::{converge::Jvm, host::unprivileged, rocketmq::remoting::Broker, store::queues::Inheritance};
use rocketmq_agent_domain::{
    desired::{
        launch::{Launch, StoreIdentity},
        send_fence,
    },
    health::topics::is_of_users,
    rocketmq::topics::DELETES_ONE,
};
use tracing::info;

/// A topic that is in the table keeps its queues, because consumers may have read them and would skip new messages.
pub(super) async fn remove(jvm: &Jvm, master: &Broker, launch: &Launch, store: &StoreIdentity) -> anyhow::Result<()> {
    let Some(inheritance) = Inheritance::note(launch).read().evidence() else { return Ok(()) };
    let mut topics = unprivileged::run(jvm.inputs.account, || inheritance.rebuilt(&store.root))??;
    topics.retain(|it| is_of_users(it, &store.cluster, [store.broker.as_str()].into_iter()));
    if topics.is_empty() || master.runtime_info().await?.release() < Some(DELETES_ONE) {
        return Ok(());
    }
    for topic in topics {
        // Without the fence, a send could create the topic between these requests.
        if !master.topics().await?.contains_key(&topic) && send_fence::says_so(&master.config().await?) {
            master.delete_queues(&topic).await?;
            info!(instance = %jvm.name, "{}: deleted the queues of {topic}, as its former master had", jvm.name);
        }
    }
    Ok(())
}
