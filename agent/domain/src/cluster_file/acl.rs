//! The section `[acl]` as written.

use super::{At, reader::Section};
use crate::rocketmq::acl::AccessKey;

#[derive(Debug)]
pub struct AclFile {
    /// Where the table starts.
    pub at: usize,
    /// The administrator's name.
    pub access_key: Option<At<AccessKey>>,
    /// The path of the secret key.
    pub key_file: Option<At<String>>,
    /// The path of the operator's own files of ACL 1.0.
    pub accounts_from: Option<At<String>>,
    /// The same, while they are carried to ACL 2.0.
    pub carry_from: Option<At<String>>,
}

pub(super) fn read(section: &Section<'_, '_>) -> AclFile {
    if !section.has("access_key") {
        section.missing(
            "access_key",
            text!("add it, for example access_key = \"rocketmq-admin\"", "例如写 access_key = \"rocketmq-admin\""),
        );
    }
    AclFile {
        at: section.at,
        access_key: section.parsed("access_key", "bad-access-key"),
        key_file: section.text("key_file"),
        accounts_from: section.text("accounts_from"),
        carry_from: section.text("carry_from"),
    }
}
