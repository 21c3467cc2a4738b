//! The identity in a certificate: one host of one cluster, encoded as a DNS name that TLS itself checks.

use rocketmq_agent_domain::vocabulary::{ClusterName, HostName, hex};
use rustls::pki_types::{CertificateDer, ServerName};
use sha2::{Digest, Sha256};

/// A host of a cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Identity {
    pub host: HostName,
    pub cluster: ClusterName,
}

/// Why a certificate belongs to no host of this cluster, although its issuer is trusted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Stranger {
    /// The secret is the same, but `cluster.name` differs.
    #[error("{}", text!("it belongs to a cluster with another name", "它属于另一个名字的集群"))]
    OtherCluster,
    /// The certificate names no host, or not in this agent's format.
    #[error("{}", text!("its certificate names no host", "它的证书没有主机名"))]
    NoHost,
    /// The certificate is valid for several hosts of the file.
    #[error("{}", text!("its certificate names more than one host of this cluster", "它的证书写了这个集群的多台主机"))]
    SeveralHosts,
    /// The cluster has no host with this name.
    #[error("{}", text!("{_0} is not a host of this cluster", "{_0} 不是这个集群的主机"))]
    NotAHost(String),
}

/// RFC 6762, appendix G lists `internal` as a name that private networks use.
const SUFFIX: &str = ".rocketmq-agent.internal";

impl Identity {
    /// Returns `HOST.DIGEST-OF-THE-CLUSTER'S-NAME.rocketmq-agent.internal`. The digest is needed because a cluster's
    /// name may be invalid in DNS.
    pub fn dns_name(&self) -> String {
        format!("{}{}", self.host, after_host(&self.cluster))
    }

    /// Returns the name that a client expects in the server's certificate. None if it is not a DNS name, such as
    /// `a..b`.
    pub fn server_name(&self) -> Option<ServerName<'static>> {
        ServerName::try_from(self.dns_name()).ok()
    }
}

fn after_host(cluster: &ClusterName) -> String {
    let digest = hex(&Sha256::digest(cluster.as_str())[..8]);
    format!(".{digest}{SUFFIX}")
}

/// Returns which of these hosts a verified certificate belongs to.
///
/// # Errors
/// The certificate belongs to none of them.
pub fn of_peer<'h>(
    certificate: Option<&CertificateDer<'_>>,
    cluster: &ClusterName,
    mut hosts: impl Iterator<Item = &'h HostName>,
) -> Result<HostName, Stranger> {
    let certificate = certificate.and_then(|it| webpki::EndEntityCert::try_from(it).ok()).ok_or(Stranger::NoHost)?;
    let name = certificate.valid_dns_names().next().ok_or(Stranger::NoHost)?.to_ascii_lowercase();
    let Some(host) = name.strip_suffix(&after_host(cluster)) else {
        return Err(if name.ends_with(SUFFIX) { Stranger::OtherCluster } else { Stranger::NoHost });
    };
    let found = hosts.find(|known| known.as_str().eq_ignore_ascii_case(host));
    found.cloned().ok_or_else(|| Stranger::NotAHost(host.to_owned()))
}
