//! An address with a timeout: the calls that the broker, NameServer and controller handles share.

use std::time::Duration;

use serde::de::DeserializeOwned;

use super::{Client, Malformation, RemotingCommand, RemotingError, Request, RequestCode, client, json};

#[derive(Debug, Clone)]
pub(super) struct Endpoint {
    pub(super) client: Client,
    pub(super) address: String,
    pub(super) timeout: Duration,
}

impl Endpoint {
    /// See [`Client::call`].
    pub(super) async fn call(&self, request: Request) -> Result<RemotingCommand, RemotingError> {
        self.client.call(&self.address, request, self.timeout).await
    }

    /// See [`Client::call_any`].
    pub(super) async fn call_any(&self, request: Request) -> Result<RemotingCommand, RemotingError> {
        self.client.call_any(&self.address, request, self.timeout).await
    }

    /// Like [`Client::call`], but also parses the body.
    pub(super) async fn read<T: DeserializeOwned>(&self, request: Request) -> Result<T, RemotingError> {
        let code = request.code;
        let answer = self.call(request).await?;
        json::from_slice(&answer.body).map_err(|error| self.malformed(code, Malformation::Json(error)))
    }

    /// Returns the number in a field of an answer.
    pub(super) fn number(
        &self,
        request: RequestCode,
        answer: &RemotingCommand,
        name: &'static str,
    ) -> Result<i64, RemotingError> {
        let value = answer.ext_fields.get(name);
        value.and_then(|text| text.parse().ok()).ok_or_else(|| {
            let value = value.cloned();
            self.malformed(request, Malformation::Field { name, value })
        })
    }

    pub(super) fn malformed(&self, request: RequestCode, source: Malformation) -> RemotingError {
        RemotingError::Malformed { address: self.address.clone(), request, source }
    }

    /// Returns the error for an answer with an unexpected code.
    pub(super) fn refused(&self, request: RequestCode, answer: RemotingCommand) -> RemotingError {
        client::refused(&self.address, request, answer)
    }
}
