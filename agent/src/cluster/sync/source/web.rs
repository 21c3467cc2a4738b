//! The HTTP client for etcd and for an address. Each new client reads the certificates and passwords again, so replaced
//! files take effect after the next failure. Answers have a limited length.

use super::{super::LONGEST_MESSAGE, SourceError};
use crate::{
    config::{door, settings},
    host::untrusted::paths,
    host::{files::open_to_others, web},
};
use reqwest::{Certificate, Client, Identity, RequestBuilder, Response, Url, redirect};
use rocketmq_agent_domain::vocabulary::Line;
use std::{path::Path, time::Duration};

const CONNECT: Duration = Duration::from_secs(3);
/// Timeout for a complete answer, including connecting. Watches have no such timeout.
pub(super) const ANSWER: Duration = Duration::from_secs(5);
const REDIRECTS: usize = 5;
/// The longest password or key, in bytes.
const LONGEST_SECRET: u64 = 64 << 10;

/// Creates an HTTP client when one is needed, and a new one after a failure.
pub(super) struct Web {
    settings: settings::DocumentSource,
    /// All addresses are plain http, which is allowed only on this host. So the client uses neither TLS nor a proxy.
    is_plain: bool,
    client: Option<Client>,
}

impl Web {
    pub fn new(settings: settings::DocumentSource, addresses: &[Url]) -> Self {
        let is_plain = addresses.iter().all(|address| address.scheme() == "http");
        Self { settings, is_plain, client: None }
    }

    pub fn client(&mut self) -> Result<Client, SourceError> {
        if let Some(client) = &self.client {
            return Ok(client.clone());
        }
        let mut builder = web::builder().connect_timeout(CONNECT).redirect(redirect::Policy::custom(|next| match next
            .url()
            .scheme()
        {
            "https" if next.previous().len() <= REDIRECTS => next.follow(),
            _ => next.stop(),
        }));
        if self.is_plain {
            builder = builder.no_proxy().tls_certs_only([]);
        }
        if let Some(ca) = &self.settings.ca {
            builder = builder.tls_certs_only(Certificate::from_pem_bundle(&read(ca)?).map_err(SourceError::Tls)?);
        }
        if let Some((certificate, key)) = &self.settings.certificate {
            let pem = [read(certificate)?, b"\n".to_vec(), read(key)?].concat();
            builder = builder.identity(Identity::from_pem(&pem).map_err(SourceError::Tls)?);
        }
        let client = builder.build().map_err(SourceError::Tls)?;
        Ok(self.client.insert(client).clone())
    }

    /// Drops the client, so that the next one reads the files again.
    pub fn failed(&mut self) {
        self.client = None;
    }

    /// Returns the user name and password for the source, or None if it needs none.
    pub fn login(&self) -> Result<Option<(String, String)>, SourceError> {
        let Some(login) = &self.settings.login else { return Ok(None) };
        let text = secret(&login.password_file)?;
        Ok(Some((login.user.clone(), text.trim_end_matches(['\r', '\n']).to_owned())))
    }
}

/// Returns the content of a file that nobody else may read.
pub(super) fn secret(path: &Path) -> Result<String, SourceError> {
    let failed = |source| SourceError::File { path: path.to_owned(), source };
    let file = paths::open(path).map_err(failed)?;
    if let Some(mode) = open_to_others(path, &file.metadata().map_err(failed)?) {
        return Err(SourceError::Open { path: path.to_owned(), mode });
    }
    door::text(file, LONGEST_SECRET).map_err(failed)
}

fn read(path: &Path) -> Result<Vec<u8>, SourceError> {
    paths::read(path).map_err(|source| SourceError::File { path: path.to_owned(), source })
}

/// Returns an address without its query and fragment, which may contain a token.
pub(super) fn shown(url: &Url) -> String {
    let mut url = url.clone();
    url.set_query(None);
    url.set_fragment(None);
    url.to_string().trim_end_matches('/').to_owned()
}

/// Sends a request and waits for the head of the answer.
pub(super) async fn send(request: RequestBuilder, address: &str, patience: Duration) -> Result<Response, SourceError> {
    request.send().await.map_err(|error| why(error, address, patience))
}

/// Returns the whole body.
pub(super) async fn body(mut answer: Response, address: &str, patience: Duration) -> Result<Vec<u8>, SourceError> {
    let mut body = Vec::new();
    while let Some(chunk) = answer.chunk().await.map_err(|error| why(error, address, patience))? {
        if body.len() + chunk.len() > LONGEST_MESSAGE {
            return Err(SourceError::TooLong(address.to_owned()));
        }
        body.extend_from_slice(&chunk);
    }
    Ok(body)
}

/// Returns the start of a server's explanation as one line.
pub(super) fn words(body: &[u8]) -> Line {
    Line::excerpt_of(body)
}

fn why(error: reqwest::Error, address: &str, patience: Duration) -> SourceError {
    let address = address.to_owned();
    match error.without_url() {
        source if source.is_connect() => SourceError::Connect { address, source },
        source if source.is_timeout() => SourceError::Silent { address, patience },
        source => SourceError::Broken { address, source },
    }
}
