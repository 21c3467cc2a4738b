//! The keys that keep a master from spinning between transactions (apache/rocketmq#10966).

use crate::vocabulary::Version;
use std::collections::BTreeMap;

/// With both, the broker writes the end of each transaction at once, and has no batch to wait for.
pub const UNBATCHED: [(&str, &str); 2] =
    [("transactionOpBatchInterval", "2147483647"), ("transactionOpMsgMaxSize", "1")];
/// Earlier releases can lose a wake-up (`ServiceThread`). The ends would stay unwritten, and commits be delivered again.
const FIRST_TO_WAKE: Version = Version::new(5, 5, 1);

/// Returns whether the agent sets [`UNBATCHED`]. One key without the other would hold ends back.
pub fn are_unbatched(version: Version, config: &BTreeMap<String, String>) -> bool {
    version >= FIRST_TO_WAKE && UNBATCHED.iter().all(|(key, _)| !config.contains_key(*key))
}
