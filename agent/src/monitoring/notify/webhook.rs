//! Webhooks: how each service wants a request signed, and how it says that it has accepted one.

use super::Failure;
use crate::{
    config::notify::Webhook,
    host::{clock, web},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use reqwest::{
    Response, StatusCode, Url,
    header::{HeaderMap, LOCATION, RETRY_AFTER},
    redirect,
};
use ring::hmac;
use rocketmq_agent_domain::{
    explain::notice::Format,
    language::Text,
    vocabulary::{Line, Timestamp, with_innermost},
};
use serde_json::Value;
use std::time::{Duration, SystemTime};

pub(super) const PATIENCE: Duration = Duration::from_secs(10);
/// How much of an answer is read, in bytes.
const LONGEST_ANSWER: usize = 64 << 10;
const REDIRECTS: usize = 5;
/// A service may ask for no longer pause.
const LONGEST_PAUSE: Duration = Duration::from_secs(3600);
/// A part of an address with so many bytes may be its token.
const SHORTEST_TOKEN: usize = 6;

/// Returns the host and port of an address. The rest may be a secret.
pub(super) fn server(url: &str) -> String {
    let url = Url::parse(url).ok();
    let host = url.as_ref().and_then(Url::host_str).unwrap_or_default();
    url.as_ref().and_then(Url::port).map_or(host.to_owned(), |port| format!("{host}:{port}"))
}

/// Posts a message, and checks that the service has accepted it.
pub(super) async fn post(webhook: &Webhook, body: &Value, patience: Duration) -> Result<(), Failure> {
    let failed = |error: reqwest::Error| match error.is_timeout() {
        true => text!("no answer within {patience:?}", "{patience:?} 内没有回答"),
        false => with_innermost(&error.without_url()),
    };
    let url = Url::parse(&webhook.url).map_err(|error| text!("its url is wrong: {error}", "它的 url 不对：{error}"))?;
    let (url, body) = signed(webhook, url, body.clone(), clock::now());
    let client = web::builder().timeout(patience).referer(false).redirect(redirects()).build().map_err(failed)?;
    let answer = client.post(url.clone()).json(&body).send().await.map_err(failed)?;
    let (status, headers) = (answer.status(), answer.headers().clone());
    let said = String::from_utf8_lossy(&start_of(answer).await.map_err(failed)?).into_owned();
    if status.is_redirection() {
        let to = headers.get(LOCATION).and_then(|to| url.join(to.to_str().ok()?).ok());
        let to = to.map(|to| format!("{}://{}", to.scheme(), server(to.as_str()))).unwrap_or_default();
        return Err(text!(
            "it answers {status} and redirects to {to}. Set url to the new address",
            "它回答 {status}，并重定向到 {to}。请把 url 改为新地址"
        )
        .into());
    }
    let json: Value = serde_json::from_str(&said).unwrap_or_default();
    let code = code(webhook.format, &json);
    let is_accepted = match webhook.format {
        Format::Json => true,
        // The others are the answers of chats that take Slack's format.
        Format::Slack => said.trim() == "ok" || status == StatusCode::NO_CONTENT || json["success"] == true,
        Format::DingTalk | Format::WeCom | Format::Feishu => code == Some(0),
    };
    if status.is_success() && is_accepted {
        return Ok(());
    }
    let words = ["errmsg", "msg"].into_iter().find_map(|key| json[key].as_str()).unwrap_or(&said);
    let words = Line::excerpt(&without_tokens(words, &url));
    let (advice, pause) = code.map(|code| meaning(webhook.format, code)).unwrap_or_default();
    let why = match code {
        Some(code) => text!("error {code}: {words}{advice}", "错误 {code}：{words}{advice}"),
        None if status.is_success() => {
            text!("the answer is not that of its format: {words}", "回答不符合它的 format：{words}")
        }
        None => text!("it answers {status}: {words}", "它回答 {status}：{words}"),
    };
    Err(Failure { why, detail: None, retry_after: retry_after(&headers).unwrap_or(pause).min(LONGEST_PAUSE) })
}

/// Follows only redirects that keep the message and its encryption. The others would turn the POST into a GET.
fn redirects() -> redirect::Policy {
    redirect::Policy::custom(|next| {
        let keeps_body = matches!(next.status(), StatusCode::TEMPORARY_REDIRECT | StatusCode::PERMANENT_REDIRECT);
        let keeps_tls = next.url().scheme() == "https" || next.previous().iter().all(|it| it.scheme() == "http");
        if keeps_body && keeps_tls && next.previous().len() <= REDIRECTS { next.follow() } else { next.stop() }
    })
}

/// Returns the address and the body with the signature of the service.
pub(super) fn signed(webhook: &Webhook, mut url: Url, mut body: Value, now: Timestamp) -> (Url, Value) {
    let sign = |key: &str, text: &str| {
        STANDARD.encode(hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key.as_bytes()), text.as_bytes()))
    };
    match (webhook.format, &webhook.secret) {
        // Milliseconds, in the query. The secret is the key.
        (Format::DingTalk, Some(secret)) => {
            let signature = sign(secret, &format!("{}\n{secret}", now.0));
            url.query_pairs_mut().append_pair("timestamp", &now.0.to_string()).append_pair("sign", &signature);
        }
        // Seconds, in the body. Time and secret are the key, and the signed text is empty.
        (Format::Feishu, Some(secret)) => {
            let seconds = now.0 / 1000;
            (body["timestamp"], body["sign"]) =
                (seconds.to_string().into(), sign(&format!("{seconds}\n{secret}"), "").into());
        }
        _ => {}
    }
    (url, body)
}

/// Returns the result that a chat gives in the body. These three mostly refuse with status 200.
fn code(format: Format, answer: &Value) -> Option<i64> {
    match format {
        Format::DingTalk | Format::WeCom => answer["errcode"].as_i64(),
        Format::Feishu => answer["code"].as_i64().or_else(|| answer["StatusCode"].as_i64()),
        Format::Json | Format::Slack => None,
    }
}

/// Returns what the operator can do about a chat's error, and how long the chat refuses messages after it.
fn meaning(format: Format, code: i64) -> (Text, Duration) {
    match (format, code) {
        (Format::DingTalk, 310_000) | (Format::Feishu, 19021 | 19022 | 19024) => (
            text!(
                ". Check the robot's security settings: signing needs `secret` and a correct clock, a keyword must be \
                 RocketMQ, and a list of addresses must have this host",
                "。请检查机器人的安全设置：加签需要 `secret` 和准确的时钟，关键词必须是 RocketMQ，IP 白名单必须包含这台主机"
            ),
            Duration::ZERO,
        ),
        (Format::DingTalk, 300_005 | 400_013 | 400_101 | 400_102 | 400_106)
        | (Format::WeCom, 93000)
        | (Format::Feishu, 19007) => (
            text!(
                ". Check that the robot is in its chat and enabled, and copy its address into `url` again",
                "。请确认机器人仍在群里且已启用，并把它的地址重新复制到 `url`"
            ),
            Duration::ZERO,
        ),
        // Too many messages, perhaps of other senders. DingTalk then refuses all for ten minutes.
        (Format::DingTalk, 90030 | 130_101 | 410_100) => (Text::default(), Duration::from_secs(600)),
        (Format::WeCom, 45009) | (Format::Feishu, 9499 | 11232) => (Text::default(), Duration::from_secs(60)),
        _ => Default::default(),
    }
}

/// Returns the pause that `Retry-After` asks for, in seconds or until a date (RFC 9110, 10.2.3).
fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    let value = headers.get(RETRY_AFTER)?.to_str().ok()?.trim();
    let until = || httpdate::parse_http_date(value).ok()?.duration_since(SystemTime::now()).ok();
    value.parse().ok().map(Duration::from_secs).or_else(until)
}

async fn start_of(mut answer: Response) -> reqwest::Result<Vec<u8>> {
    let mut body = Vec::new();
    while body.len() < LONGEST_ANSWER
        && let Some(chunk) = answer.chunk().await?
    {
        body.extend_from_slice(&chunk);
    }
    Ok(body)
}

/// Removes the parts of the address from an answer: many servers repeat it in an error.
fn without_tokens(said: &str, url: &Url) -> String {
    let values = url
        .query()
        .into_iter()
        .flat_map(|query| query.split('&'))
        .map(|pair| pair.split_once('=').map_or(pair, |it| it.1));
    let written = url.path().split('/').chain(values).chain(url.password()).map(str::to_owned);
    let parts = written.chain(url.query_pairs().map(|(_, value)| value.into_owned()));
    parts.filter(|part| part.len() >= SHORTEST_TOKEN).fold(said.to_owned(), |said, part| said.replace(&part, "…"))
}
