//! Git over HTTP (gitprotocol-http in Git's documentation): one GET for what the server can do, and one POST for each
//! request.

use super::super::{
    SourceError,
    web::{ANSWER, Web, body, send, shown, words},
};
use crate::config::settings;
use bytes::Bytes;
use reqwest::{
    Client, RequestBuilder, Response, StatusCode, Url,
    header::{ACCEPT, CONTENT_TYPE},
};
use rocketmq_agent_git::{GitError, SILENCE, Wire};

const GREETING: &str = "/info/refs?service=git-upload-pack";
/// Servers of the protocol's first version begin with it.
const ANNOUNCEMENT: &[u8] = b"001e# service=git-upload-pack\n0000";

pub(super) struct Https {
    client: Client,
    login: Option<(String, String)>,
    /// The repository, where a redirect led.
    base: String,
    greeting: Option<Bytes>,
    request: Vec<u8>,
    answer: Option<Response>,
}

impl Https {
    pub async fn connect(address: &Url, settings: &settings::DocumentSource) -> Result<Self, SourceError> {
        let mut web = Web::new(settings.clone(), std::slice::from_ref(address));
        let (client, login) = (web.client()?, web.login()?);
        let (request, answer) = (Vec::new(), None);
        let base = shown(address);
        let mut https = Self { client, login, base, greeting: None, request, answer };
        let asked = https.client.get(format!("{}{GREETING}", https.base)).timeout(ANSWER);
        let answer = https.ask(asked, "application/x-git-upload-pack-advertisement").await?;
        let from = answer.url().clone();
        if from.origin() != address.origin() {
            // The password is for the address in agent.toml alone.
            return Err(SourceError::Moved { address: shown(address), to: shown(&from) });
        }
        https.base = from.as_str().trim_end_matches(GREETING).to_owned();
        let greeting = Bytes::from(body(answer, &shown(address), ANSWER).await?);
        https.greeting = Some(match greeting.strip_prefix(ANNOUNCEMENT) {
            Some(rest) => greeting.slice_ref(rest),
            None => greeting,
        });
        Ok(https)
    }

    async fn ask(&self, mut request: RequestBuilder, wanted: &str) -> Result<Response, SourceError> {
        if let Some((user, password)) = &self.login {
            request = request.basic_auth(user, Some(password));
        }
        let address = self.base.clone();
        let answer = send(request.header("Git-Protocol", "version=2"), &address, SILENCE).await?;
        let status = answer.status();
        if status != StatusCode::OK {
            let words = words(&body(answer, &address, ANSWER).await?);
            return Err(SourceError::Refused { address, status: status.as_u16(), words });
        }
        // A media type may have parameters, and its case does not count (RFC 9110, 8.3.1).
        let kind = answer.headers().get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok()?.split(';').next());
        if kind.is_none_or(|kind| !kind.trim().eq_ignore_ascii_case(wanted)) {
            return Err(GitError::Repository(text!(
                "{address} is not a Git repository. Copy the address that `git clone` takes",
                "{address} 不是 Git 仓库。请复制 `git clone` 所用的地址"
            ))
            .into());
        }
        Ok(answer)
    }
}

impl Wire for Https {
    type Error = SourceError;

    async fn send(&mut self, part: &[u8]) -> Result<(), SourceError> {
        self.request.extend_from_slice(part);
        Ok(())
    }

    async fn receive(&mut self) -> Result<Option<Bytes>, SourceError> {
        if !self.request.is_empty() {
            let request = self.client.post(format!("{}/git-upload-pack", self.base));
            let request = request.header(CONTENT_TYPE, "application/x-git-upload-pack-request");
            let request = request.header(ACCEPT, "application/x-git-upload-pack-result");
            let request = request.body(std::mem::take(&mut self.request));
            self.answer = Some(self.ask(request, "application/x-git-upload-pack-result").await?);
        } else if let Some(greeting) = self.greeting.take() {
            return Ok(Some(greeting));
        }
        let Some(answer) = &mut self.answer else { return Ok(None) };
        answer.chunk().await.map_err(|source| SourceError::Broken { address: self.base.clone(), source })
    }
}
