//! The basis of trust between hosts: the shared secret, or the site's own certificates.

use super::{
    Ends, Identity, RENEWED, Secrets, Stranger, TrustError, identity,
    own::{self, Validity},
};
use crate::config::settings::Certificates;
use rocketmq_agent_domain::vocabulary::HostName;
use rustls::pki_types::{CertificateDer, ServerName};
use std::{
    path::PathBuf,
    time::{Duration, SystemTime},
};
use tracing::info;

/// How often the site's own certificate files are read again, so that nobody has to tell the agent after renewing them.
const LOOKED_AT: Duration = Duration::from_secs(60);

/// Longest life of a connection. It is shorter with the site's own certificates, because the agent gets no signal when
/// they are replaced.
const LIFE_OF_OWN: Duration = Duration::from_secs(600);
const LIFE: Duration = Duration::from_secs(3600);

/// The basis of trust between hosts.
#[derive(Debug)]
pub enum Keys {
    /// The same secret on all hosts.
    Secret {
        /// The secrets in use.
        secrets: Secrets,
        /// The file to read them from again.
        file: PathBuf,
    },
    /// Certificates from the site's own authority.
    Own(Certificates),
}

/// The TLS configuration and the validity of its certificate.
#[derive(Debug, Clone)]
pub struct Made {
    pub ends: Ends,
    /// When the site's own certificate is valid. None for a certificate from the secret, which is renewed in time.
    pub validity: Option<Validity>,
}

impl Keys {
    /// Returns the keys named in the settings, or None if this host has none. The site's own certificates take
    /// precedence over the secret.
    ///
    /// # Errors
    /// The secret cannot be read, is readable by others, or has the wrong format.
    pub fn find(own: Option<Certificates>, secret_file: &std::path::Path) -> Result<Option<Self>, TrustError> {
        if let Some(own) = own {
            return Ok(Some(Self::Own(own)));
        }
        let secrets = Secrets::find(secret_file)?;
        Ok(secrets.map(|secrets| Self::Secret { secrets, file: secret_file.to_owned() }))
    }

    /// The secret; none for certificates of the site's own.
    pub fn secrets(&self) -> Option<&Secrets> {
        match self {
            Self::Secret { secrets, .. } => Some(secrets),
            Self::Own(_) => None,
        }
    }

    /// Creates the TLS configuration for servers and clients.
    ///
    /// # Errors
    /// The secret or the certificates cannot be used.
    pub fn ends(&self, me: &Identity, now: SystemTime) -> Result<Made, TrustError> {
        match self {
            Self::Secret { secrets, .. } => Ok(Made { ends: super::ends(secrets, me, now)?, validity: None }),
            Self::Own(files) => {
                let (material, validity) = own::read(files, &me.host)?;
                Ok(Made { ends: material.ends()?, validity: Some(validity) })
            }
        }
    }

    /// Returns after how long the TLS configuration must be renewed.
    pub fn renewed(&self) -> Duration {
        match self {
            Self::Secret { .. } => RENEWED,
            Self::Own(_) => LOOKED_AT,
        }
    }

    /// Returns after how long a connection must be renewed.
    pub fn life(&self) -> Duration {
        match self {
            Self::Secret { .. } => LIFE,
            Self::Own(_) => LIFE_OF_OWN,
        }
    }

    /// Reads the secret again. Returns whether it has changed.
    ///
    /// # Errors
    /// The new secret cannot be used.
    pub fn reread(&mut self) -> Result<bool, TrustError> {
        let Self::Secret { secrets, file } = self else { return Ok(false) };
        match Secrets::find(file)? {
            Some(found) if found != *secrets => {
                *secrets = found;
                info!("the secret was replaced");
                Ok(true)
            }
            _ => Ok(false),
        }
    }

    /// Returns a host's name in its certificate.
    pub fn dns_name(&self, host: &Identity) -> String {
        match self {
            Self::Secret { .. } => host.dns_name(),
            Self::Own(_) => host.host.to_string(),
        }
    }

    /// Returns the same name for TLS. None if it is not a DNS name, such as `a..b`.
    pub fn server_name(&self, host: &Identity) -> Option<ServerName<'static>> {
        ServerName::try_from(self.dns_name(host)).ok()
    }

    /// Returns which of these hosts a verified certificate belongs to.
    ///
    /// # Errors
    /// The certificate belongs to none of them.
    pub fn of_peer<'h>(
        &self,
        certificate: Option<&CertificateDer<'_>>,
        me: &Identity,
        hosts: impl Iterator<Item = &'h HostName>,
    ) -> Result<HostName, Stranger> {
        match self {
            Self::Secret { .. } => identity::of_peer(certificate, &me.cluster, hosts),
            Self::Own(_) => own::of_peer(certificate, hosts),
        }
    }
}
