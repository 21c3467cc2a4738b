//! Decides which NameServers of the cluster file clients are told of. A client leaves a NameServer that does not answer,
//! but stays with one that has no route. A NameServer that was complete once therefore stays listed, and a new one waits.

use std::{collections::BTreeMap, net::SocketAddr};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Standing {
    /// It was in the file when the agent started, and has not answered since.
    Presumed,
    Joining,
    Complete,
}

/// The NameServers of the cluster file.
#[derive(Debug)]
pub struct Listing(BTreeMap<SocketAddr, Standing>);

impl Listing {
    /// Begins with the file that the agent starts with.
    pub fn new(namesrvs: &[SocketAddr]) -> Self {
        Self(namesrvs.iter().map(|address| (*address, Standing::Presumed)).collect())
    }

    /// Takes the NameServers of the present file.
    pub fn follow(&mut self, namesrvs: &[SocketAddr]) {
        let standing = |address| self.0.get(address).copied().unwrap_or(Standing::Joining);
        self.0 = namesrvs.iter().map(|address| (*address, standing(address))).collect();
    }

    /// Records whether a NameServer has all that the listed ones have.
    pub fn see(&mut self, address: SocketAddr, is_complete: bool) {
        if let Some(standing) = self.0.get_mut(&address).filter(|it| **it != Standing::Complete) {
            *standing = if is_complete { Standing::Complete } else { Standing::Joining };
        }
    }

    /// Returns whether clients are told of a NameServer. The list is never empty.
    pub fn has(&self, address: &SocketAddr) -> bool {
        self.0.get(address) != Some(&Standing::Joining) || self.0.values().all(|it| *it == Standing::Joining)
    }

    /// Returns whether only another file can change the list.
    pub fn is_settled(&self) -> bool {
        self.0.values().all(|it| *it == Standing::Complete)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn both() -> [SocketAddr; 2] {
        [1, 2].map(|host| ([10, 0, 0, host], 9876).into())
    }

    #[test]
    fn a_new_namesrv_is_listed_when_it_is_complete_and_then_stays() {
        let [old, new] = both();
        let mut listing = Listing::new(&[old]);
        listing.follow(&both());
        assert!(listing.has(&old) && !listing.has(&new));
        listing.see(new, true);
        listing.see(new, false);
        assert!(listing.has(&new));
    }

    #[test]
    fn a_new_agent_leaves_an_incomplete_namesrv_out_unless_it_is_the_last() {
        let [_, new] = both();
        let mut listing = Listing::new(&both());
        listing.see(new, false);
        assert!(!listing.has(&new));
        listing.follow(&[new]);
        assert!(listing.has(&new));
    }
}
