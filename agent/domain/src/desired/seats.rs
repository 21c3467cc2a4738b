//! The instances that a placement puts on one host, in start order, and how the kinds of instance differ.

use super::{
    ExpectedBroker,
    conf::{self, Lines},
    expected,
    folders::Folders,
    listeners,
    site::Site,
};
use crate::{
    placement::{BrokerSeat, ControllerSeat, Placement, ServiceSeat},
    topology::{Host, JvmSettings, Topology},
    vocabulary::{InstanceName, Role},
};
use std::net::SocketAddr;

/// The place of one instance in the placement.
#[derive(Debug, Clone, Copy)]
pub(super) enum Seat<'p> {
    /// A NameServer on that port, and the controller inside it.
    Namesrv(u16, Option<&'p ControllerSeat>),
    /// A controller with its own process.
    Controller(&'p ControllerSeat),
    Broker(&'p BrokerSeat),
    /// A proxy, dashboard or exporter.
    Service(&'p ServiceSeat),
}

/// Returns all seats of a host: the NameServer, the controller, brokers by brokerId, services.
pub(super) fn seats<'p>(placement: &'p Placement, host: &'p Host) -> Vec<Seat<'p>> {
    let controller = placement.controllers.iter().find(|seat| seat.host == host.name);
    let namesrv = placement.namesrvs.iter().find(|seat| seat.host == host.name);
    let namesrv = namesrv.map(|seat| Seat::Namesrv(seat.port, controller.filter(|seat| seat.in_namesrv)));
    let controller = controller.filter(|seat| !seat.in_namesrv).map(Seat::Controller);
    let mut brokers: Vec<&BrokerSeat> = placement.brokers_on(&host.name).collect();
    brokers.sort_by_key(|seat| seat.broker_id);
    let services = placement.services_on(&host.name).map(Seat::Service);
    namesrv.into_iter().chain(controller).chain(brokers.into_iter().map(Seat::Broker)).chain(services).collect()
}

/// The properties that differ between the instances of a host.
pub(super) struct Part {
    pub name: InstanceName,
    pub role: Role,
    /// Every port that it listens on, its own port first.
    pub ports: Vec<u16>,
    /// Its configuration file.
    pub lines: Lines,
    pub broker: Option<ExpectedBroker>,
}

impl Seat<'_> {
    pub fn role(&self) -> Role {
        match self {
            Self::Namesrv(..) => Role::Namesrv,
            Self::Controller(_) => Role::Controller,
            Self::Broker(seat) => seat.role(),
            Self::Service(seat) => seat.role,
        }
    }

    /// Returns the instance's name on its host.
    pub fn name(&self) -> InstanceName {
        match self {
            Self::Namesrv(..) => InstanceName::namesrv(),
            Self::Controller(_) => InstanceName::controller(),
            Self::Broker(seat) => seat.instance(),
            Self::Service(seat) => InstanceName::service(seat.role),
        }
    }

    /// Returns the ports that belong to the seat.
    pub fn ports(&self) -> Vec<u16> {
        match self {
            Self::Namesrv(port, inside) => [*port].into_iter().chain(inside.map(|seat| seat.port)).collect(),
            Self::Controller(seat) => vec![seat.port],
            Self::Broker(seat) => vec![seat.fast_port(), seat.port, seat.ha_port()],
            Self::Service(seat) => seat.ports.clone(),
        }
    }

    /// Returns the cluster file's settings for this instance's JVM and properties.
    pub fn settings(&self, topology: &Topology, host: &Host) -> JvmSettings {
        let layers = &topology.layers;
        match self {
            Self::Namesrv(_, inside) => {
                let mut settings = layers.namesrv(&host.name);
                if inside.is_some() {
                    settings.config.extend(layers.controller(&host.name).config);
                }
                settings
            }
            Self::Controller(_) => layers.controller(&host.name),
            Self::Broker(seat) => layers.broker(&host.name, &seat.group, seat.role()),
            Self::Service(seat) => layers.service(&host.name, seat.role),
        }
    }

    pub fn part(&self, site: &Site<'_>, settings: &JvmSettings) -> Part {
        match self {
            Self::Namesrv(port, inside) => namesrv(site, *port, *inside, settings),
            Self::Controller(seat) => controller(site, seat, settings),
            Self::Broker(seat) => broker(site, seat, settings),
            Self::Service(seat) => service(site, seat, settings),
        }
    }
}

fn namesrv(site: &Site<'_>, port: u16, inside: Option<&ControllerSeat>, settings: &JvmSettings) -> Part {
    let (name, role) = (InstanceName::namesrv(), Role::Namesrv);
    let controller = inside.map(|seat| controller_lines(site, seat, &site.folders(&name, role, settings)));
    let lines = conf::with_overrides(conf::namesrv(port, site.topology.acting, controller), &settings.config);
    let ports = [port].into_iter().chain(inside.map(|seat| seat.port)).collect();
    Part { name, role, ports, lines, broker: None }
}

fn controller(site: &Site<'_>, seat: &ControllerSeat, settings: &JvmSettings) -> Part {
    let (name, role) = (InstanceName::controller(), Role::Controller);
    let lines = controller_lines(site, seat, &site.folders(&name, role, settings));
    let lines = conf::with_overrides(lines, &settings.config);
    Part { name, role, ports: vec![seat.port], lines, broker: None }
}

fn controller_lines(site: &Site<'_>, seat: &ControllerSeat, folders: &Folders) -> Vec<(&'static str, String)> {
    let ids = site.placement.controllers.iter().map(ControllerSeat::self_id);
    let peers: Vec<(String, SocketAddr)> = ids.zip(site.controllers.iter().copied()).collect();
    conf::controller(site.topology, seat, &peers, folders)
}

fn broker(site: &Site<'_>, seat: &BrokerSeat, settings: &JvmSettings) -> Part {
    let (topology, placement) = (site.topology, site.placement);
    let members: Vec<(u64, SocketAddr)> = match seat.elected {
        true => expected::members(topology, placement, seat).map(|(id, it)| (id, it.ha_address)).collect(),
        false => Vec::new(),
    };
    let mode = placement.mode_of(topology, seat);
    let others = conf::Others { mode, namesrvs: &site.namesrvs, controllers: &site.controllers, members: &members };
    let folders = site.folders(&seat.instance(), seat.role(), settings);
    let lines = conf::broker(topology, seat, site.host, &folders, &others, settings);
    let expected = expected::broker(topology, placement, seat, site.host, &lines);
    let ports = conf::ports(seat, &lines).into_iter().chain(listeners::of_options(&settings.java_options)).collect();
    Part { name: seat.instance(), role: seat.role(), ports, lines, broker: Some(expected) }
}

fn service(site: &Site<'_>, seat: &ServiceSeat, settings: &JvmSettings) -> Part {
    let name = InstanceName::service(seat.role);
    let namesrvs = conf::address_list(&site.namesrvs);
    let lines = match site.jar(seat.role) {
        Some(jar) => {
            conf::jar(site.topology, jar, seat, &namesrvs, &site.folders(&name, seat.role, settings), settings)
        }
        None => conf::proxy(site.topology, seat, site.host, &namesrvs, settings),
    };
    Part { name, role: seat.role, ports: seat.ports.clone(), lines, broker: None }
}
