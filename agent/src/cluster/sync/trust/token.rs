//! Join tokens. A token lets one host join the cluster, once, until a time. In: the cluster's secret, who invites whom, until
//! when. Out: a text for the new host, and both ends of mutual TLS for it. The issuer keeps no list of tokens: it derives the
//! key of a token again when the new host connects.
//!
//! ```text
//! secret, cluster, issuer, host, expiry, id ─HKDF→ key ─as the cluster's CA follows from its secret→ a CA for this one join
//! ```

use super::{Ends, Secrets, TrustError, ends_of, secret::Secret};
use base64::{Engine, prelude::BASE64_URL_SAFE_NO_PAD};
use ring::rand::{SecureRandom, SystemRandom};
use rocketmq_agent_domain::{
    language::Text,
    vocabulary::{ClusterName, HostName, Timestamp, hex, typed},
};
use rustls::pki_types::ServerName;
use sha2::{Digest, Sha256};
use std::{
    fmt, iter,
    time::{Duration, SystemTime},
};

const PURPOSE: &[u8] = b"rocketmq-agent join 1";
/// The first byte of a token. Its base64 begins with a letter, so that no token looks like an option.
const FORMAT: u8 = 1;
/// Bytes of SHA-256 at the end of a token. They reveal a token that was not copied in whole.
const CHECK: usize = 4;
/// No name of a member ends in this: there a digest of 16 digits stands in the place of `join`.
const SUFFIX: &str = ".join.rocketmq-agent.internal";
/// Digits of the expiry, the id and the length of the host's name, which begin the server name.
const DIGITS: usize = 8 + 16 + 2;

/// Why a token cannot be made or read. No variant holds the token.
#[derive(Debug, thiserror::Error)]
pub enum TokenError {
    #[error("{}", text!("the token is incomplete or has a typing mistake. Copy the whole line again", "令牌不完整，或有输入错误。请重新复制整行"))]
    Damaged,
    #[error("{}", text!("the token is from a newer agent. Install the same version of rocketmq-agent on this host", "令牌来自更新的 agent。请在这台主机上安装同一版本的 rocketmq-agent"))]
    Newer,
    #[error("{}", text!("{_0} is not a DNS name, so this host cannot talk to the others. Give it another name in the cluster file", "{_0} 不是 DNS 名，所以这台主机无法与其他主机通信。请在集群文件中给它另起一个名字"))]
    NoDnsName(HostName),
    #[error(transparent)]
    Trust(#[from] TrustError),
}

/// The public part of a token. The new host sends it unencrypted, as the server name of its first TLS message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Invitation {
    /// The host that issued the token. Only its agent accepts it.
    pub issuer: HostName,
    /// The host that may join.
    pub host: HostName,
    /// Seconds since 1970, by the issuer's clock.
    pub(super) expires: u32,
    pub(super) id: [u8; 8],
}

/// An invitation with its key. Whoever has the key can join as that host, and can pose as the issuer to it.
pub struct Token {
    pub invitation: Invitation,
    key: Secret,
}

impl fmt::Debug for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Token").field("invitation", &self.invitation).finish_non_exhaustive()
    }
}

impl Invitation {
    /// The time from which on the issuer refuses the token.
    pub fn expires(&self) -> Timestamp {
        Timestamp::default() + Duration::from_secs(self.expires.into())
    }

    /// The id of the token, in hexadecimal digits.
    pub fn id(&self) -> String {
        hex(&self.id)
    }

    /// The name that the new host asks TLS for: `EXPIRY ID LENGTH.HOST.ISSUER.join.rocketmq-agent.internal`, without the blanks.
    pub fn dns_name(&self) -> String {
        let Self { issuer, host, expires, id } = self;
        format!("{expires:08x}{}{:02x}.{host}.{issuer}{SUFFIX}", hex(id), host.as_str().len()).to_ascii_lowercase()
    }

    /// Reads the server name of a connection. `None` for the name of a member.
    pub fn from_dns_name(name: &str) -> Option<Self> {
        let (digits, names) = name.strip_suffix(SUFFIX)?.split_at_checked(DIGITS)?;
        let number = |from: usize, to: usize| u64::from_str_radix(digits.get(from..to)?, 16).ok();
        let (host, issuer) = names.strip_prefix('.')?.split_at_checked(usize::try_from(number(24, 26)?).ok()?)?;
        Some(Self {
            issuer: issuer.strip_prefix('.')?.parse().ok()?,
            host: host.parse().ok()?,
            expires: u32::try_from(number(0, 8)?).ok()?,
            id: number(8, 24)?.to_be_bytes(),
        })
    }
}

impl Secrets {
    /// Makes a new token.
    ///
    /// # Errors
    /// One of the hosts has a name that TLS does not accept, or the system has no random numbers.
    pub fn invite(
        &self,
        cluster: &ClusterName,
        issuer: HostName,
        host: HostName,
        expires: Timestamp,
    ) -> Result<Token, TokenError> {
        let mut id = [0; 8];
        let random = SystemRandom::new().fill(&mut id);
        random
            .map_err(|_| TrustError::Certificate(text!("the system has no random numbers", "系统没有可用的随机数")))?;
        let expires = u32::try_from(expires.0 / 1000).unwrap_or(u32::MAX);
        for name in [&issuer, &host] {
            ServerName::try_from(name.as_str()).map_err(|_| TokenError::NoDnsName(name.clone()))?;
        }
        Ok(self.token(cluster, Invitation { issuer, host, expires, id })?)
    }

    /// Derives the token of an invitation: the same one that [`Secrets::invite`] made, where the invitation is genuine.
    ///
    /// # Errors
    /// The key cannot be derived.
    pub fn token(&self, cluster: &ClusterName, invitation: Invitation) -> Result<Token, TrustError> {
        let key = key(self.own(), cluster, &invitation)?;
        Ok(Token { invitation, key })
    }
}

/// Names have no zero byte, and what follows them has a fixed length: no two invitations have the same purpose.
fn key(secret: &Secret, cluster: &ClusterName, invitation: &Invitation) -> Result<Secret, TrustError> {
    let Invitation { issuer, host, expires, id } = invitation;
    // TLS transmits a server name in small letters.
    let [issuer, host] = [issuer, host].map(|name| name.as_str().to_ascii_lowercase());
    let names = [PURPOSE, cluster.as_str().as_bytes(), issuer.as_bytes(), host.as_bytes(), &expires.to_be_bytes()];
    let purpose = [names.join(&0), id.to_vec()].concat();
    let derived = secret.derived(&purpose).map_err(|error| TrustError::Certificate(Text::of(&error)))?;
    Ok(Secret::new(derived))
}

impl Token {
    /// Returns the token as the new host is given it.
    pub fn reveal(&self) -> String {
        let Invitation { issuer, host, expires, id } = &self.invitation;
        let length = u8::try_from(issuer.as_str().len()).unwrap_or(u8::MAX);
        let mut bytes = [&[FORMAT][..], &expires.to_be_bytes(), id, self.key.bytes(), &[length]].concat();
        bytes.extend([issuer.as_str(), host.as_str()].concat().bytes());
        bytes.extend_from_slice(&Sha256::digest(&bytes)[..CHECK]);
        BASE64_URL_SAFE_NO_PAD.encode(bytes)
    }

    /// Reads a token.
    ///
    /// # Errors
    /// It was not copied in whole, or a newer agent made it.
    pub fn read(text: &str) -> Result<Self, TokenError> {
        let bytes = BASE64_URL_SAFE_NO_PAD.decode(typed(text)).map_err(|_| TokenError::Damaged)?;
        let (bytes, check) = bytes.split_last_chunk::<CHECK>().ok_or(TokenError::Damaged)?;
        if Sha256::digest(bytes)[..CHECK] != check[..] {
            return Err(TokenError::Damaged);
        }
        match bytes {
            [FORMAT, rest @ ..] => Self::from_bytes(rest).ok_or(TokenError::Damaged),
            _ => Err(TokenError::Newer),
        }
    }

    fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (expires, bytes) = bytes.split_first_chunk()?;
        let (id, bytes) = bytes.split_first_chunk()?;
        let (key, bytes) = bytes.split_first_chunk()?;
        let (length, names) = bytes.split_first()?;
        let (issuer, host) = str::from_utf8(names).ok()?.split_at_checked((*length).into())?;
        let (issuer, host) = (issuer.parse().ok()?, host.parse().ok()?);
        let invitation = Invitation { issuer, host, expires: u32::from_be_bytes(*expires), id: *id };
        Some(Self { invitation, key: Secret::new(*key) })
    }

    /// Makes both ends of the connection between the new host and the issuer.
    ///
    /// # Errors
    /// The certificate cannot be made.
    pub fn ends(&self, now: SystemTime) -> Result<Ends, TrustError> {
        ends_of(&self.key, iter::once(&self.key), self.invitation.dns_name(), now)
    }

    /// Returns whether the token follows from one of these secrets: this host has the cluster's secret already.
    pub fn follows_from(&self, secrets: &Secrets, cluster: &ClusterName) -> bool {
        let is_it = |secret| key(secret, cluster, &self.invitation).is_ok_and(|key| key == self.key);
        secrets.all().any(is_it)
    }
}
