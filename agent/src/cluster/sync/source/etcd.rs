//! A document under a key of etcd 3. It uses the JSON gateway on the members' client port (etcd
//! Documentation/dev-guide/api_grpc_gateway.md). The messages are those of api/etcdserverpb/rpc.proto, with bytes as
//! base64 and 64-bit numbers as strings.
//!
//! Reads are linearizable, which is the default of range: they need a majority of the members and never return old
//! data. A change is a transaction that compares the key's mod_revision with the one that was read. So only one of two
//! concurrent changes succeeds. A watch only signals when to read again, so lost or repeated events do no harm.

mod wire;

use super::{
    Place, SourceError,
    web::{ANSWER, Web, body, send, shown, words},
};
use crate::{cluster::sync::pause, config::settings};
use reqwest::{Url, header::AUTHORIZATION};
use rocketmq_agent_domain::{language::Text, register::document::Document, vocabulary::Line};
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::time::Duration;
use tokio::time::{sleep, timeout};
use wire::{Authenticated, Failure, Range, Txn, Watched, authenticate, range, txn, watch};

const BAD_REQUEST: u16 = 400;
const UNAUTHORIZED: u16 = 401;
const NOT_FOUND: u16 = 404;

pub(super) struct Etcd {
    name: String,
    members: Vec<Url>,
    /// Index of the member that answered last.
    at: usize,
    key: String,
    web: Web,
    token: Option<String>,
    /// Revision of the last change to the key, and of the last change in all of etcd, at the last read.
    key_revision: i64,
    revision: i64,
    /// Number of consecutive watches that were lost before they reported anything.
    lost: u32,
}

impl Etcd {
    pub fn new(members: Vec<Url>, key: String, settings: settings::DocumentSource) -> Self {
        let name = format!("etcd at {} ({key})", members.iter().map(shown).collect::<Vec<_>>().join(", "));
        let web = Web::new(settings, &members);
        Self { name, members, at: 0, key, web, token: None, key_revision: 0, revision: 0, lost: 0 }
    }

    /// Asks the members one after the other, starting with the one that answered last.
    async fn ask<A: DeserializeOwned>(&mut self, path: &str, question: &Value) -> Result<A, SourceError> {
        let mut why: Option<SourceError> = None;
        for _ in 0..self.members.len() {
            match self.ask_member(path, question).await {
                Ok(answer) => return Ok(answer),
                // The other members would answer the same.
                Err(error @ SourceError::Refused { status: ..500, .. }) => return Err(error),
                Err(error) => {
                    self.web.failed();
                    self.at = (self.at + 1) % self.members.len();
                    // Keep an error after which the change may have happened, rather than one after which it cannot.
                    if why.as_ref().is_none_or(SourceError::is_before_it_happened) {
                        why = Some(error);
                    }
                }
            }
        }
        Err(why.unwrap_or(SourceError::ReadOnly))
    }

    /// Asks a member, and once more with a new token if the old one is rejected. Tokens expire, and they become invalid
    /// when etcd restarts or its users change.
    async fn ask_member<A: DeserializeOwned>(&mut self, path: &str, question: &Value) -> Result<A, SourceError> {
        let had_token = self.token.is_some();
        self.authenticate().await?;
        match self.post(path, question).await {
            Err(SourceError::Refused { status, words, .. }) if had_token && is_about_token(status, &words) => {
                self.token = None;
                self.authenticate().await?;
                self.post(path, question).await
            }
            answer => answer,
        }
    }

    async fn authenticate(&mut self) -> Result<(), SourceError> {
        if self.token.is_some() {
            return Ok(());
        }
        let Some((user, password)) = self.web.login()? else { return Ok(()) };
        let answer: Authenticated = self.post("/v3/auth/authenticate", &authenticate(&user, &password)).await?;
        self.token = Some(answer.token);
        Ok(())
    }

    async fn post<A: DeserializeOwned>(&mut self, path: &str, question: &Value) -> Result<A, SourceError> {
        let address = shown(&self.members[self.at]);
        let request = self.request(path)?.timeout(ANSWER).json(question);
        let answer = send(request, &address, ANSWER).await?;
        let status = answer.status();
        let body = body(answer, &address, ANSWER).await?;
        if status.is_success() {
            return serde_json::from_slice(&body).map_err(|error| SourceError::Nonsense(address, error));
        }
        let words = match (serde_json::from_slice(&body), status.as_u16()) {
            (Ok(Failure { message }), _) => Line::excerpt(&message),
            // The gateway answers in JSON, so these two come from the server in front of it.
            (Err(_), NOT_FOUND) => return Err(SourceError::NoGateway(address)),
            (Err(_), BAD_REQUEST) if body.starts_with(b"CommonName") => return Err(SourceError::CommonName(address)),
            (Err(_), _) => words(&body),
        };
        Err(SourceError::Refused { address, status: status.as_u16(), words })
    }

    fn request(&mut self, path: &str) -> Result<reqwest::RequestBuilder, SourceError> {
        let mut url = self.members[self.at].clone();
        url.set_path(path);
        let request = self.web.client()?.post(url);
        Ok(match &self.token {
            Some(token) => request.header(AUTHORIZATION, token),
            None => request,
        })
    }

    /// Returns when the key may have changed, or None if the watch was lost. Asking for a compacted revision also loses
    /// the watch; the next one starts from the revision that is read then.
    async fn watch(&mut self) -> Option<()> {
        let address = shown(&self.members[self.at]);
        let request = self.request("/v3/watch").ok()?.json(&watch(&self.key, self.revision + 1));
        let mut answer = send(request, &address, ANSWER).await.ok()?;
        let mut text = Vec::new();
        while let Some(chunk) = answer.chunk().await.ok()? {
            text.extend_from_slice(&chunk);
            while let Some(end) = text.iter().position(|byte| *byte == b'\n') {
                let line: Vec<u8> = text.drain(..=end).collect();
                match serde_json::from_slice(&line).ok()? {
                    Watched::Begun => self.lost = 0,
                    Watched::Changed => return Some(()),
                    Watched::Lost => return None,
                }
            }
        }
        None
    }
}

/// Whether etcd rejects the token. It answers 401, but 400 if its users have changed since.
fn is_about_token(status: u16, words: &str) -> bool {
    status == UNAUTHORIZED || words.contains("auth token") || words.contains("auth store is old")
}

impl Place for Etcd {
    fn name(&self) -> &str {
        &self.name
    }

    async fn read(&mut self) -> Result<Option<Document>, SourceError> {
        let found: Range = self.ask("/v3/kv/range", &range(&self.key)).await?;
        self.revision = found.header.revision;
        let found = found.kvs.into_iter().next();
        self.key_revision = found.as_ref().map_or(0, |found| found.mod_revision);
        let Some(found) = found else { return Ok(None) };
        super::document(&found.value).map(Some)
    }

    async fn wait(&mut self, longest: Duration) {
        let wait = async {
            if self.watch().await.is_none() {
                // Without a watch the key is polled, with growing pauses.
                sleep(pause(self.lost)).await;
                self.lost = self.lost.saturating_add(1);
            }
        };
        // A timeout is fine: the key is read from time to time anyway.
        let _ = timeout(longest, wait).await;
    }

    fn instead(&self) -> Option<Text> {
        None
    }

    async fn put(&mut self, document: &Document) -> Result<bool, SourceError> {
        let txn: Txn = self.ask("/v3/kv/txn", &txn(&self.key, self.key_revision, &document.to_string())).await?;
        Ok(txn.succeeded)
    }
}
