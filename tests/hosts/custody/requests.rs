//! Records what an agent asks of the JVMs of its own host, on the wire.

use crate::{real::root, vm::Vm};
use std::{
    collections::BTreeSet,
    io::Read,
    process::{Child, Command, Stdio},
};

/// RocketMQ's codes of the requests that only read, from its `RequestCode`.
const READS: [u64; 22] =
    [11, 21, 26, 28, 30, 31, 32, 33, 43, 45, 105, 106, 201, 202, 203, 206, 208, 219, 307, 319, 328, 907];

pub struct Requests([Child; 3]);

impl Requests {
    /// Sees only the connections that open from now on.
    pub fn record(vm: &Vm) -> Self {
        Self(["9876", "10911", "11911"].map(|port| {
            let mut command = Command::new("ip");
            command.args(["netns", "exec", &vm.namespace(), "python3"]).arg(root().join("tests/hosts/recorder.py"));
            command.args(["lo", &vm.address.to_string(), port]).stdin(Stdio::piped()).stdout(Stdio::piped());
            let mut recorder = command.spawn().unwrap();
            recorder.stdout.as_mut().unwrap().read_exact(&mut [0; "ready\n".len()]).unwrap();
            recorder
        }))
    }

    /// Returns the codes of the requests that write.
    pub fn writes(self) -> BTreeSet<u64> {
        let said = self.0.map(|it| String::from_utf8(it.wait_with_output().unwrap().stdout).unwrap()).concat();
        let mut codes = BTreeSet::new();
        for line in said.lines() {
            let bytes =
                Vec::from_iter((0..line.len()).step_by(2).map(|at| u8::from_str_radix(&line[at..at + 2], 16).unwrap()));
            let mut rest = &bytes[..];
            while let Some((frame, next)) = rest
                .split_first_chunk()
                .and_then(|(length, it)| it.split_at_checked(u32::from_be_bytes(*length) as usize))
            {
                let header = serde_json::Deserializer::from_slice(&frame[4..]).into_iter::<serde_json::Value>().next();
                // Brokers speak to their NameServer too, as JAVA.
                codes.extend(
                    header
                        .and_then(Result::ok)
                        .filter(|it| it["language"] == "OTHER")
                        .and_then(|it| it["code"].as_u64()),
                );
                rest = next;
            }
        }
        assert!(codes.contains(&28) && codes.contains(&106), "the probe is in the record: {codes:?}");
        &codes - &READS.into()
    }
}
