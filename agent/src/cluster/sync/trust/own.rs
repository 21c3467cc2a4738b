//! Certificates from a site's own authority, read from three PEM files instead of derived from the secret.
//!
//! A host's certificate contains its name in the cluster file as a DNS name. Nothing in it identifies the cluster, so
//! the authority must serve this cluster only.

use super::{Material, Stranger, TrustError};
use crate::config::settings::Certificates;
use crate::host::files::Doing;
use rocketmq_agent_domain::{
    language::Text,
    vocabulary::{HostName, Timestamp},
};
use rustls::{
    CertificateError, Error, InconsistentKeys, RootCertStore,
    crypto::ring,
    pki_types::{CertificateDer, PrivateKeyDer, UnixTime, pem::PemObject},
    server::WebPkiClientVerifier,
    sign::CertifiedKey,
};
use std::{
    fs,
    os::unix::fs::MetadataExt,
    path::Path,
    sync::Arc,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

/// How long before its end a certificate causes a warning. For a short-lived one, the last part of its life counts
/// instead.
const SOON: Duration = Duration::from_secs(30 * 24 * 3600);
/// The last part of a certificate's life is 1/`LAST`.
const LAST: u32 = 3;

/// When a certificate is valid, as times since 1970.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Validity {
    from: Duration,
    until: Duration,
}

/// Reads the files and checks that they match each other and this host. An expired certificate is not an error, because
/// the agent must still take care of its brokers.
pub(super) fn read(files: &Certificates, host: &HostName) -> Result<(Material, Validity), TrustError> {
    let mode = fs::metadata(&files.key).map_err(|source| failed(Doing::Read, &files.key, source))?.mode() & 0o777;
    if mode & 0o077 != 0 {
        return Err(TrustError::Open { path: files.key.clone(), mode });
    }
    let mut roots = RootCertStore::empty();
    for root in certificates(&files.ca)? {
        roots.add(root).map_err(|error| unusable(&files.ca, error))?;
    }
    let (chain, key) = certificate_and_key(&files.certificate, &files.key)?;
    let roots = Arc::new(roots);
    let validity = judge_certificate(&chain, &roots).map_err(|error| {
        unusable(
            &files.certificate,
            text!("it cannot be verified with {}: {error}", "{} 不为它担保：{error}", files.ca.display()),
        )
    })?;
    if of_peer(chain.first(), std::iter::once(host)).is_err() {
        return Err(unusable(
            &files.certificate,
            text!(
                "it must have the DNS name {host}, as in the cluster file",
                "它必须有 DNS 名字 {host}，与集群文件中的一样"
            ),
        ));
    }
    Ok((Material { roots, chain, key }, validity))
}

/// Returns when the first certificate of a file is valid, whoever issued it.
///
/// # Errors
/// The file has no certificate, or a damaged one.
pub fn validity(path: &Path) -> Result<Validity, TrustError> {
    validity_of(&certificates(path)?).map_err(|error| unusable(path, error))
}

/// Returns the same for certificates that a server presents.
///
/// # Errors
/// There is none, or a damaged one.
pub fn validity_of(chain: &[CertificateDer<'static>]) -> Result<Validity, Error> {
    let mut roots = RootCertStore::empty();
    // Trusting the certificates themselves is enough: TLS checks the dates before the issuer.
    for certificate in chain {
        roots.add(certificate.clone())?;
    }
    verified(chain, &roots.into()).and_then(|at| dates(&at))
}

/// Whether the key in a file certainly belongs to another certificate.
pub fn is_of_another(certificate: &Path, key: &Path) -> bool {
    let Ok((chain, key)) = certificate_and_key(certificate, key) else { return false };
    let both = CertifiedKey::from_der(chain, key, &ring::default_provider());
    matches!(both, Err(Error::InconsistentKeys(InconsistentKeys::KeyMismatch)))
}

/// Reads a certificate with all intermediate ones, and its key.
///
/// # Errors
/// One of the files cannot be used.
pub fn certificate_and_key(
    certificate: &Path,
    key: &Path,
) -> Result<(Vec<CertificateDer<'static>>, PrivateKeyDer<'static>), TrustError> {
    let chain = certificates(certificate)?;
    let key = PrivateKeyDer::from_pem_file(key).map_err(|error| unusable(key, error))?;
    Ok((chain, key))
}

fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, TrustError> {
    let found: Result<Vec<_>, _> = CertificateDer::pem_file_iter(path).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    match found {
        Ok(found) if found.is_empty() => Err(unusable(path, text!("it contains no certificate", "里面没有证书"))),
        Ok(found) => Ok(found),
        Err(error) => Err(unusable(path, error)),
    }
}

fn failed(doing: Doing, path: &Path, source: std::io::Error) -> TrustError {
    TrustError::File { doing, path: path.to_owned(), source }
}

fn unusable(path: &Path, why: impl std::fmt::Display) -> TrustError {
    TrustError::Unusable { path: path.to_owned(), why: Text::of(&why) }
}

/// Returns when TLS accepts the certificate, or an error if it never does.
fn judge_certificate(chain: &[CertificateDer<'static>], roots: &Arc<RootCertStore>) -> Result<Validity, Error> {
    let at = verified(chain, roots)?;
    let validity = dates(&at)?;
    match at(validity.until) {
        // An authority's certificate ends earlier.
        Err(Error::InvalidCertificate(CertificateError::ExpiredContext { not_after, .. })) => {
            Ok(Validity { until: since_1970(not_after), ..validity })
        }
        other => other.map(|()| validity),
    }
}

/// Returns a function that checks whether TLS accepts the certificate at a time since 1970.
fn verified(
    chain: &[CertificateDer<'static>],
    roots: &Arc<RootCertStore>,
) -> Result<impl Fn(Duration) -> Result<(), Error>, Error> {
    let builder = WebPkiClientVerifier::builder_with_provider(Arc::clone(roots), Arc::new(ring::default_provider()));
    let verifier = builder.build().map_err(|error| Error::General(error.to_string()))?;
    let (own, between) = chain.split_first().ok_or(Error::NoCertificatesPresented)?;
    Ok(move |time| verifier.verify_client_cert(own, between, UnixTime::since_unix_epoch(time)).map(|_| ()))
}

/// Finds a certificate's own dates from the errors that TLS reports for other times.
fn dates(at: &impl Fn(Duration) -> Result<(), Error>) -> Result<Validity, Error> {
    let long = Duration::from_secs(u64::from(u32::MAX) * 100);
    let until = match at(long) {
        Err(Error::InvalidCertificate(CertificateError::ExpiredContext { not_after, .. })) => since_1970(not_after),
        other => return other.map(|()| Validity { from: Duration::ZERO, until: long }),
    };
    let from = match at(Duration::ZERO) {
        Err(Error::InvalidCertificate(CertificateError::NotValidYetContext { not_before, .. })) => {
            since_1970(not_before)
        }
        _ => Duration::ZERO,
    };
    Ok(Validity { from, until })
}

fn since_1970(time: UnixTime) -> Duration {
    Duration::from_secs(time.as_secs())
}

/// Returns which of these hosts a verified certificate belongs to.
pub(super) fn of_peer<'h>(
    certificate: Option<&CertificateDer<'_>>,
    hosts: impl Iterator<Item = &'h HostName>,
) -> Result<HostName, Stranger> {
    let certificate = certificate.and_then(|it| webpki::EndEntityCert::try_from(it).ok()).ok_or(Stranger::NoHost)?;
    let names: Vec<&str> = certificate.valid_dns_names().collect();
    let mut found = hosts.filter(|host| names.iter().any(|name| name.eq_ignore_ascii_case(host.as_str())));
    match (found.next(), found.next()) {
        (Some(host), None) => Ok(host.clone()),
        (Some(_), Some(_)) => Err(Stranger::SeveralHosts),
        (None, _) => Err(names.first().map_or(Stranger::NoHost, |name| Stranger::NotAHost((*name).to_owned()))),
    }
}

impl Validity {
    /// Returns a warning about the certificate if somebody must act.
    pub fn remark(&self, now: SystemTime) -> Option<Text> {
        let now = now.duration_since(UNIX_EPOCH).unwrap_or_default();
        if now < self.from {
            return Some(text!(
                "this host's certificate is not valid yet by its clock, so other hosts refuse it",
                "按这台主机的时钟，它的证书还没有生效，其他主机会拒绝它"
            ));
        }
        let Some(left) = self.until.checked_sub(now).filter(|left| !left.is_zero()) else {
            let ago = in_words(now - self.until);
            return Some(text!(
                "this host's certificate expired {ago} ago, so other hosts refuse it: replace it",
                "这台主机的证书已过期{ago}：其他主机会拒绝它；换上新的"
            ));
        };
        let soon = SOON.min((self.until - self.from) / LAST);
        (left <= soon).then(|| {
            text!(
                "this host's certificate expires in {}: replace it",
                "这台主机的证书再过{}就过期；换上新的",
                in_words(left)
            )
        })
    }

    /// Returns when the certificate expires.
    pub fn until(&self) -> Timestamp {
        Timestamp::default() + self.until
    }

    /// Whether the certificate is valid now.
    pub fn holds(&self, now: SystemTime) -> bool {
        let now = now.duration_since(UNIX_EPOCH).unwrap_or_default();
        (self.from..self.until).contains(&now)
    }

    /// Returns in words how long the certificate is still valid.
    pub fn left(&self, now: SystemTime) -> Text {
        let now = now.duration_since(UNIX_EPOCH).unwrap_or_default();
        in_words(self.until.saturating_sub(now))
    }
}

fn in_words(time: Duration) -> Text {
    match time.as_secs() / 3600 {
        0 => text!("{} min", " {} 分钟", time.as_secs() / 60),
        hours @ 1..48 => text!("{hours} h", " {hours} 小时"),
        hours => text!("{} days", " {} 天", hours / 24),
    }
}
