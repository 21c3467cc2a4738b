//! The keys that speed up the sends of a master whose flush mode the agent manages.

use crate::vocabulary::Version;

/// With RocketMQ's 32 KiB, a large message takes several frames and as many answers. A slave's buffer has 4 MiB.
const BATCH: (&str, &str) = ("haTransferBatchSize", "262144");
/// The thread that reads a request also decodes it, which spares two changes of thread for each send.
const NO_CODEC_THREADS: (&str, &str) = ("serverNettyWorkerGroupEnable", "false");
/// 5.3.3 has that key, but applies it to only a part of a connection's handlers (`NettyRemotingServer`).
const FIRST_WITHOUT_CODEC_THREADS: Version = Version::new(5, 5, 0);
pub const ALL: [(&str, &str); 2] = [BATCH, NO_CODEC_THREADS];

/// Returns the keys for a release. With TLS the codec threads stay, because they also encrypt.
pub fn keys(version: Version, enforces_tls: bool) -> &'static [(&'static str, &'static str)] {
    if version < FIRST_WITHOUT_CODEC_THREADS || enforces_tls { &[BATCH] } else { &ALL }
}
