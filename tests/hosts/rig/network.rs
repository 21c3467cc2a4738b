//! The link between a host and the switch, and its faults.

use crate::vm::{Vm, run};

impl Vm {
    pub fn namespace(&self) -> String {
        format!("rocketmq-{}", self.name)
    }

    /// Returns the name of the network link from the host to the switch.
    pub fn cable(&self) -> String {
        format!("to-{}", self.name)
    }

    pub fn plug_in(&self) {
        let (namespace, cable, address) = (self.namespace(), self.cable(), format!("{}/24", self.address));
        run("ip", &["netns", "add", &namespace]);
        run("ip", &["link", "add", &cable, "type", "veth", "peer", "name", "eth0", "netns", &namespace]);
        run("ip", &["link", "set", &cable, "master", super::lab::SWITCH, "up"]);
        run("ip", &["-n", &namespace, "address", "add", &address, "dev", "eth0"]);
        for card in ["lo", "eth0"] {
            run("ip", &["-n", &namespace, "link", "set", card, "up"]);
        }
    }

    /// Changes the packet filter of the host's network.
    pub fn nft(&self, rules: &str) {
        run("ip", &["netns", "exec", &self.namespace(), "nft", rules]);
    }

    /// Sets whether the host and the other hosts can reach each other. This machine always can.
    pub fn set_reachable(&self, reachable: bool) {
        run("bridge", &["link", "set", "dev", &self.cable(), "isolated", if reachable { "off" } else { "on" }]);
    }

    /// Sets whether packets from this host to the other one are dropped.
    pub fn sends_nothing_to(&self, other: &Self, nothing: bool) {
        let (change, address) = (if nothing { "add" } else { "delete" }, other.address.to_string());
        run("ip", &["-n", &self.namespace(), "route", change, "blackhole", &address]);
    }

    /// Silently drops packets for this port, as some firewalls do. None accepts everything again.
    pub fn drops_what_comes_to(&self, port: Option<u16>) {
        let (namespace, port) = (self.namespace(), port.map(|port| port.to_string()));
        let rule = |words: &[&str]| run("ip", &[&["-n", &namespace, "rule"], words].concat());
        match port {
            // Normally the first rule accepts packets for the host itself. The new rule must come before it.
            Some(port) => {
                rule(&["add", "pref", "10", "lookup", "local"]);
                rule(&["delete", "pref", "0"]);
                rule(&["add", "pref", "5", "iif", "eth0", "ipproto", "tcp", "dport", &port, "blackhole"]);
            }
            None => {
                rule(&["add", "pref", "0", "lookup", "local"]);
                rule(&["delete", "pref", "5"]);
                rule(&["delete", "pref", "10"]);
            }
        }
    }

    /// Reduces the socket buffers to a few thousand bytes, so that only a small part of a large message is in transit.
    pub fn hold_little_on_the_way(&self) {
        for buffer in ["net.ipv4.tcp_rmem=4096 8192 8192", "net.ipv4.tcp_wmem=4096 8192 8192"] {
            run("ip", &["netns", "exec", &self.namespace(), "sysctl", "-q", "-w", buffer]);
        }
    }

    /// Sets the longest packet that the link carries. Longer ones are silently dropped, because the host's network card
    /// still sends the usual 1500 bytes.
    pub fn set_longest_packet(&self, longest: Option<u16>) {
        run("ip", &["link", "set", &self.cable(), "mtu", &longest.unwrap_or(1500).to_string()]);
        // Normally this kind of link handles many packets as a single one of any length.
        let segments = if longest.is_some() { "1" } else { "65535" };
        run("ip", &["-n", &self.namespace(), "link", "set", "eth0", "gso_max_segs", segments]);
    }

    /// Cuts the power as the other hosts see it on real machines: no connection is closed, and no packet is answered.
    /// [`Self::power_off`] alone leaves that to this machine's kernel, which tells them at once.
    pub fn vanish(&mut self) {
        run("ip", &["link", "set", &self.cable(), "down"]);
        self.power_off();
        // The kernel would send what its closed sockets still hold after the next boot.
        run("ss", &["--net", &self.namespace(), "--tcp", "--kill"]);
    }
}
