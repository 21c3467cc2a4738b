//! Keeps the commands of a cloned VM away from the cluster that it was copied from. A clone has the host's name and secret,
//! but not its address. A host that has moved looks the same, so a person must say which it is.

use super::Doors;
use crate::{cluster::sync::Handle, host::machine};
use rocketmq_agent_domain::{
    health::report::in_words, language::Text, plan::missing_address, register::document::Document, vocabulary::chain,
};
use std::net::IpAddr;

fn addresses() -> Result<Vec<IpAddr>, Text> {
    machine::addresses().map_err(|error| chain(&error))
}

impl Doors {
    /// # Errors
    /// This machine is not known to have its host's address.
    pub(super) fn require_address(&self) -> Result<(), Text> {
        missing_address(&self.desired.borrow(), &addresses()?).map_or(Ok(()), |cause| Err(in_words(&cause)))
    }

    /// Checks that this machine may propose a document. `has_moved`: a person says that it is the host itself.
    pub(super) async fn may_propose(&self, handle: &Handle, next: &Document, has_moved: bool) -> Result<(), Text> {
        let (host, Err(why)) = (&self.host, self.require_address()) else { return Ok(()) };
        if !has_moved {
            return Err(why);
        }
        let (topology, own) = (next.topology().ok(), addresses()?);
        let Some(entry) =
            topology.as_ref().and_then(|it| it.host(host)).filter(|it| it.nat || own.contains(&it.address))
        else {
            return Err(text!(
                "the file gives {host} an address that this machine does not have: correct host.address",
                "文件给 {host} 的地址不在这台机器上：请改正 host.address"
            ));
        };
        // Behind NAT, this agent itself answers at the committed address.
        let stays = Some(entry.address) == self.desired.borrow().local_address;
        if !stays && handle.ask_state(host).await.is_ok() {
            return Err(text!(
                "{host} still answers at its old address, so this machine is a clone. Stop its agent",
                "{host} 仍在旧地址上回答，所以这台机器是克隆。请停止它的 agent"
            ));
        }
        Ok(())
    }
}
