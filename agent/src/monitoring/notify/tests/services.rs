//! Each service against a stand-in that answers as the service does.

use super::{
    receiver,
    stand_ins::{self, answer, silent, smtp, web},
};
use crate::{
    config::notify::{Way, Webhook},
    monitoring::notify::{Failure, mail, test_without_agent, webhook},
};
use rocketmq_agent_domain::vocabulary::Timestamp;
use serde_json::json;
use std::time::{Duration, SystemTime};

const LONG: Duration = Duration::from_secs(60);
const SHORT: Duration = Duration::from_millis(100);

fn hook(text: &str) -> Webhook {
    let Way::Webhook(webhook) = receiver(text).way else { unreachable!() };
    webhook
}

async fn post(port: u16, format: &str, patience: Duration) -> Result<(), Failure> {
    webhook::post(&hook(&stand_ins::webhook(port, format)), &json!({ "text": "hello" }), patience).await
}

#[tokio::test]
async fn a_message_counts_as_sent_only_when_its_service_says_so() {
    for (format, status, body, refusal) in [
        ("dingtalk", 200, r#"{"errcode":0,"errmsg":"ok"}"#, None),
        ("dingtalk", 200, r#"{"errcode":310000,"errmsg":"sign not match"}"#, Some("sign not match. Check the robot's")),
        ("dingtalk", 200, r#"{"errcode":400102,"errmsg":"机器人已停用"}"#, Some("in its chat and enabled")),
        ("dingtalk", 200, "<html>Please log in</html>", Some("not that of its format: <html>")),
        ("dingtalk", 502, r#"{"errcode":0}"#, Some("error 0")),
        ("wecom", 200, r#"{"errcode":0,"errmsg":"ok"}"#, None),
        ("wecom", 200, r#"{"errcode":93000,"errmsg":"invalid webhook url"}"#, Some("error 93000: invalid webhook url")),
        ("feishu", 200, r#"{"code":0,"data":{},"msg":"success"}"#, None),
        ("feishu", 200, r#"{"StatusCode":0,"StatusMessage":"success"}"#, None),
        ("feishu", 200, r#"{"code":19021,"msg":"sign match fail"}"#, Some("signing needs `secret`")),
        ("feishu", 200, r#"{"StatusCode":0,"code":19007,"msg":"Bot Not Enabled"}"#, Some("in its chat and enabled")),
        ("feishu", 200, "", Some("not that of its format")),
        ("slack", 200, "ok", None),
        ("slack", 200, "<html>", Some("not that of its format")),
        ("slack", 410, "channel_is_archived", Some("410 Gone: channel_is_archived")),
        ("json", 200, r#"{"code":200,"msg":"success"}"#, None),
        ("json", 204, "", None),
        ("json", 404, "Cannot POST /hook/t0ken-one?key=t0ken-two", Some("404 Not Found: Cannot POST /hook/…?key=…")),
    ] {
        let server = web(move |_, _| answer(status, &[], body)).await;
        match (post(server.port, format, LONG).await, refusal) {
            (Ok(()), None) => {}
            (Err(failure), Some(words)) if failure.why.contains(words) => {}
            (sent, _) => unreachable!("{format} {status} {body}: {sent:?}"),
        }
    }
}

#[tokio::test]
async fn a_service_that_limits_the_rate_gets_its_pause() {
    let date = httpdate::fmt_http_date(SystemTime::now() + Duration::from_secs(1800));
    for (format, status, header, body, seconds) in [
        ("slack", 429, "300".to_owned(), "rate_limited", 300..=300),
        ("json", 503, date, "", 1500..=1800),
        ("json", 429, "99999999999".to_owned(), "", 3600..=3600),
        ("json", 429, "soon".to_owned(), "", 0..=0),
        ("dingtalk", 200, String::new(), r#"{"errcode":130101,"errmsg":"send too fast"}"#, 600..=600),
        ("dingtalk", 200, String::new(), r#"{"errcode":410100,"errmsg":"发送速度太快而限流"}"#, 600..=600),
        ("dingtalk", 200, String::new(), r#"{"errcode":90030,"errmsg":"webhook over limit"}"#, 600..=600),
        ("feishu", 400, String::new(), r#"{"code":9499,"msg":"too many request","data":{}}"#, 60..=60),
        ("wecom", 200, String::new(), r#"{"errcode":45009,"errmsg":"api freq out of limit"}"#, 60..=60),
        ("feishu", 200, String::new(), r#"{"code":11232,"msg":"frequency limited"}"#, 60..=60),
    ] {
        let server = web(move |_, _| answer(status, &[("retry-after", &header)], body)).await;
        let failure = post(server.port, format, LONG).await.unwrap_err();
        assert!(seconds.contains(&failure.retry_after.as_secs()), "{format} {body}: {failure:?}");
    }
}

/// WeCom limits the text, Feishu the whole body; DingTalk's refusal names 20,000 bytes.
#[tokio::test]
async fn the_longest_message_is_within_the_limit_of_its_service() {
    for (format, at, limit) in [("wecom", "/text/content", 2048), ("dingtalk", "", 20_000), ("feishu", "", 20_000)] {
        let server = web(move |_, body| {
            let part = body.pointer(at).unwrap();
            let code = u8::from(part.as_str().map_or_else(|| part.to_string().len(), str::len) > limit);
            answer(200, &[], &json!({ "errcode": code, "code": code }).to_string())
        })
        .await;
        for sign in ["订", "\"", "<"] {
            let to = receiver(&stand_ins::webhook(server.port, format));
            assert_eq!(test_without_agent(&[to], &sign.repeat(30_000)).await[0].refusals.len(), 0, "{format} {sign}");
        }
    }
}

#[tokio::test]
async fn only_a_redirect_that_keeps_the_message_is_followed() {
    for status in [301, 302, 303, 307, 308] {
        let server = web(move |uri, _| match uri.path() {
            "/moved" => answer(200, &[], ""),
            _ => answer(status, &[("location", "/moved")], ""),
        })
        .await;
        let (sent, got) = (post(server.port, "json", LONG).await, server.got());
        assert_eq!(got, vec![json!({ "text": "hello" }); if status < 307 { 1 } else { 2 }]);
        assert_eq!(sent.is_err_and(|it| it.why.contains("redirects to http://127.0.0.1:")), status < 307);
    }
    let circle = web(|_, _| answer(307, &[("location", "/again")], "")).await;
    assert!(post(circle.port, "json", LONG).await.is_err());
}

/// The signatures were computed with Python's `hmac`.
#[test]
fn dingtalk_and_feishu_get_their_signatures() {
    let signed = |format| {
        let hook = hook(&(stand_ins::webhook(1, format) + "secret = \"SECmadeup\"\n"));
        webhook::signed(&hook, hook.url.parse().unwrap(), json!({}), Timestamp(1_790_000_000_123))
    };
    let query = "key=t0ken-two&timestamp=1790000000123&sign=yNQ6hyySnRMKWuR2g1UdAbMeHEyV%2Bz7bmOIKxLxvoGg%3D";
    assert_eq!((signed("dingtalk").0.query(), signed("dingtalk").1), (Some(query), json!({})));
    let body = json!({ "timestamp": "1790000000", "sign": "eL3dW9IEtEr1flX5KHHuNXFY2kARNYKu9Jn9vzzQMdg=" });
    assert_eq!((signed("feishu").0.query(), signed("feishu").1), (Some("key=t0ken-two"), body));
}

#[tokio::test]
async fn silent_servers_are_given_up() {
    let (port, _listener) = silent().await;
    assert_eq!(&*post(port, "slack", SHORT).await.unwrap_err().why, "no answer within 100ms");
    let Way::Mail(to) = receiver(&stand_ins::mail(port, &["ann@example.com"])).way else { unreachable!() };
    let sent = mail::send(&to, vec![to.to[0].email.clone()], "hello", SHORT).await;
    assert_eq!(&*sent.unwrap_err().why, "no answer within 100ms");
}

#[tokio::test]
async fn an_unknown_recipient_keeps_the_mail_from_nobody_else() {
    let server = smtp().await;
    let to = receiver(&stand_ins::mail(server.port, &["gone@example.com", "ann@example.com"]));
    let answers = test_without_agent(&[to], "DefaultCluster: degraded\nvm2 does not answer").await;
    let ([refusal], [said]) = (&answers[0].refusals[..], &server.got()[..]) else { unreachable!("{answers:?}") };
    assert!(refusal.starts_with("mail to gone@example.com: ") && refusal.contains("no such user"), "{refusal}");
    for part in
        ["RCPT TO:<ann@example.com>", "Subject: DefaultCluster: degraded", "vm2 does not answer", "Message-ID: <"]
    {
        assert!(said.contains(part), "{part} in\n{said}");
    }
    assert!(said.starts_with("EHLO ") && !said.starts_with("EHLO ["), "{said}");
    let names = ["vm1", "vm1.example.org", "订单", ""].map(|machine| mail::own_name(machine, "example.com"));
    assert_eq!(names, ["vm1.example.com", "vm1.example.org", "example.com", "example.com"]);
}
