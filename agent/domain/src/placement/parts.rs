//! A placement host by host. Whoever visits every host works on these parts, and so never searches the whole placement.

use super::{BrokerSeat, ControllerSeat, NamesrvSeat, Placement, ServiceSeat};
use crate::vocabulary::{BrokerName, HostName, Role};
use std::collections::BTreeMap;

/// The seats of a placement by host and by group.
#[derive(Debug)]
pub struct Parts<'p> {
    whole: &'p Placement,
    namesrvs: BTreeMap<&'p HostName, Vec<&'p NamesrvSeat>>,
    controllers: BTreeMap<&'p HostName, Vec<&'p ControllerSeat>>,
    brokers: BTreeMap<&'p HostName, Vec<&'p BrokerSeat>>,
    services: BTreeMap<&'p HostName, Vec<&'p ServiceSeat>>,
    groups: BTreeMap<&'p BrokerName, Vec<&'p BrokerSeat>>,
    proxy: Option<&'p ServiceSeat>,
}

fn by<'p, K: Ord, S>(seats: &'p [S], key: impl Fn(&'p S) -> &'p K) -> BTreeMap<&'p K, Vec<&'p S>> {
    let mut found: BTreeMap<_, Vec<_>> = BTreeMap::new();
    seats.iter().for_each(|seat| found.entry(key(seat)).or_default().push(seat));
    found
}

fn on<S: Clone>(seats: &BTreeMap<&HostName, Vec<&S>>, host: &HostName) -> Vec<S> {
    seats.get(host).into_iter().flatten().copied().cloned().collect()
}

impl Placement {
    pub fn parts(&self) -> Parts<'_> {
        Parts {
            whole: self,
            namesrvs: by(&self.namesrvs, |seat| &seat.host),
            controllers: by(&self.controllers, |seat| &seat.host),
            brokers: by(&self.brokers, |seat| &seat.host),
            services: by(&self.services, |seat| &seat.host),
            groups: by(&self.brokers, |seat| &seat.group),
            proxy: self.services.iter().find(|seat| seat.role == Role::Proxy),
        }
    }
}

impl<'p> Parts<'p> {
    /// Returns the members of a group.
    pub fn members(&self, group: &BrokerName) -> &[&'p BrokerSeat] {
        self.groups.get(group).map_or(&[], Vec::as_slice)
    }

    /// Returns the seats of a host. If the cluster has proxies, one of them is there too: brokers need memory for them.
    pub fn of(&self, host: &HostName) -> Placement {
        let mut services = on(&self.services, host);
        services.extend(self.proxy.filter(|seat| seat.host != *host).cloned());
        let (namesrvs, controllers, brokers) =
            (on(&self.namesrvs, host), on(&self.controllers, host), on(&self.brokers, host));
        let conversion = self.whole.conversion.clone();
        Placement { namesrvs, controllers, brokers, services, conversion, ..Placement::default() }
    }

    /// Returns the same with every seat that the host's files and commands name: NameServers, controllers, and the
    /// other members of its groups.
    pub fn around(&self, host: &HostName) -> Placement {
        let own = self.of(host);
        let brokers = own.brokers.iter().flat_map(|seat| self.members(&seat.group)).copied().cloned().collect();
        Placement { namesrvs: self.whole.namesrvs.clone(), controllers: self.whole.controllers.clone(), brokers, ..own }
    }
}
