//! The door before everything that is more than health: reports, metrics and the page. It is open by default.

use super::answer::Answer;
use crate::rocketmq::acl;
use axum::{
    extract::{Request, State},
    http::{HeaderMap, HeaderValue, StatusCode, header},
    middleware::Next,
    response::{IntoResponse, Response},
};
use base64::{Engine, prelude::BASE64_STANDARD};
use sha2::{Digest, Sha256};
use std::{
    net::IpAddr,
    path::{Path, PathBuf},
    sync::Arc,
};

/// Who gets more than health.
#[derive(Debug, Clone, Default)]
pub struct Door {
    /// The file with the token that they need; `None`: everybody gets it.
    pub token_file: Option<PathBuf>,
    /// Only this host itself gets it here.
    pub is_local: bool,
}

impl Door {
    /// Returns whether a client may ask for more than health at all.
    pub(super) fn admits(&self, client: IpAddr) -> bool {
        !self.is_local || client.to_canonical().is_loopback()
    }
}

/// Lets a request through that has the token, as `Bearer TOKEN` or as the password of a browser. The file is read for each
/// request, so another token takes effect at once.
pub(super) async fn check(State(file): State<Arc<Path>>, request: Request, next: Next) -> Response {
    // The rules for a secret key fit a token, and the errors contain nothing of the file.
    match acl::read_key(&file) {
        Ok(token) if presented(request.headers()).is_some_and(|given| is_same(&given, &token)) => {
            next.run(request).await
        }
        Ok(_) => {
            let answer = Answer::text(StatusCode::UNAUTHORIZED, "this needs the token of this host's agent.toml\n");
            ([(header::WWW_AUTHENTICATE, HeaderValue::from_static("Basic realm=\"rocketmq-agent\""))], answer)
                .into_response()
        }
        Err(error) => Answer::text(StatusCode::SERVICE_UNAVAILABLE, format!("{error}\n")).into_response(),
    }
}

fn presented(headers: &HeaderMap) -> Option<String> {
    let (kind, value) = headers.get(header::AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    match kind.to_ascii_lowercase().as_str() {
        "bearer" => Some(value.trim().to_owned()),
        "basic" => {
            let text = String::from_utf8(BASE64_STANDARD.decode(value.trim()).ok()?).ok()?;
            Some(text.split_once(':')?.1.to_owned())
        }
        _ => None,
    }
}

/// Compares digests, so that the time it takes tells nothing about the token.
fn is_same(given: &str, token: &str) -> bool {
    Sha256::digest(given) == Sha256::digest(token)
}
