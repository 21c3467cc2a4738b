//! Join tokens: who can use one, and what one shows.

use super::*;
use rocketmq_agent_domain::vocabulary::{ClusterName, Timestamp};

const EXPIRES: Timestamp = Timestamp(1_900_000_000_000);

fn cluster(name: &str) -> ClusterName {
    name.parse().unwrap()
}

fn token(secrets: &Secrets, issuer: &str, host: &str) -> Token {
    secrets.invite(&cluster("c1"), issuer.parse().unwrap(), host.parse().unwrap(), EXPIRES).unwrap()
}

/// Connects with a token to a host that has these secrets and derives the token again.
fn join(token: &Token, secrets: &Secrets, name: &str) -> Result<(), String> {
    let sent = token.invitation.dns_name();
    let seen = Invitation::from_dns_name(&sent).unwrap();
    let issuer = secrets.token(&cluster(name), seen).unwrap().ends(SystemTime::now()).unwrap();
    let client = token.ends(SystemTime::now()).unwrap().client;
    shake_hands(client, issuer.server, ServerName::try_from(sent).unwrap()).map(|_| ())
}

#[test]
fn a_token_is_read_back_and_both_ends_prove_that_they_know_its_key() {
    let ring = Ring::new();
    let secrets = secrets(ring.0.path(), &['a']);
    for (issuer, host) in [("vm1", "vm2"), ("VM1.Example.org", "db-7"), (&*"a".repeat(63), &*"b".repeat(63))] {
        let made = token(&secrets, issuer, host);
        let read = Token::read(&format!(" {}\n", made.reveal())).unwrap();
        assert_eq!(read.invitation, made.invitation);
        assert_eq!((read.invitation.issuer.as_str(), read.invitation.host.as_str()), (issuer, host));
        assert_eq!(read.invitation.expires(), EXPIRES);
        assert_eq!(join(&read, &secrets, "c1"), Ok(()));
        assert!(read.follows_from(&secrets, &cluster("c1")) && !read.follows_from(&secrets, &cluster("c2")));
    }
}

#[test]
fn another_secret_or_cluster_accepts_no_token_of_this_one() {
    let ring = Ring::new();
    let own = secrets(ring.0.path(), &['a']);
    let made = token(&own, "vm1", "vm2");
    let other = secrets(ring.0.path(), &['b']);
    for refused in [join(&made, &other, "c1"), join(&made, &own, "c2")] {
        assert!(refused.as_ref().is_err_and(|why| why.starts_with("client: invalid peer certificate")), "{refused:?}");
    }
}

#[test]
fn a_token_with_another_host_issuer_or_expiry_written_into_it_is_no_token() {
    let ring = Ring::new();
    let secrets = secrets(ring.0.path(), &['a']);
    let changes: [fn(&mut Invitation); 4] = [
        |it| it.host = "vm3".parse().unwrap(),
        |it| it.issuer = "vm3".parse().unwrap(),
        |it| it.expires += 1,
        |it| it.id[0] ^= 1,
    ];
    for change in changes {
        let mut forged = token(&secrets, "vm1", "vm2");
        change(&mut forged.invitation);
        let forged = Token::read(&forged.reveal()).unwrap();
        let refused = join(&forged, &secrets, "c1");
        assert!(refused.as_ref().is_err_and(|why| why.starts_with("client: invalid peer certificate")), "{refused:?}");
    }
}

#[test]
fn a_token_with_a_typing_mistake_is_refused_before_it_is_used_and_not_shown() {
    let ring = Ring::new();
    let text = token(&secrets(ring.0.path(), &['a']), "vm1", "vm2").reveal();
    assert!(text.len() < 90 && text.starts_with('A'), "{text}");
    let other = |char: u8| if char == b'x' { 'y' } else { 'x' };
    let mistyped =
        text.bytes().enumerate().map(|(at, char)| format!("{}{}{}", &text[..at], other(char), &text[at + 1..]));
    for wrong in mistyped.chain([text[1..].to_owned(), format!("{text}A"), String::new(), "经纪人".to_owned()]) {
        let error = Token::read(&wrong).unwrap_err();
        assert!(matches!(error, TokenError::Damaged), "{wrong}");
    }
    assert!(!format!("{:?}", Token::read(&text).unwrap()).contains("key"));
}

#[test]
fn the_name_of_a_member_is_no_invitation() {
    let digits = "0".repeat(26);
    for name in [
        identity("vm1", "c1").dns_name(),
        identity("a.join", "c1").dns_name(),
        "vm1".to_owned(),
        format!("{digits}.vm2.vm1.join.rocketmq-agent.internal"),
        "join.rocketmq-agent.internal".to_owned(),
        "é.join.rocketmq-agent.internal".to_owned(),
    ] {
        assert_eq!(Invitation::from_dns_name(&name), None, "{name}");
    }
}

#[test]
fn a_secret_from_notepad_and_a_token_from_a_chat_are_the_same() {
    let ring = Ring::new();
    let (clean, path) = (secrets(ring.0.path(), &['a']), ring.0.path().join("secret"));
    let made = token(&clean, "vm1", "vm2");
    let text = format!("\u{feff}# 密钥\r\n{}\u{200b}\r\n", test_secret('a').to_uppercase());
    for bytes in [text.encode_utf16().flat_map(u16::to_le_bytes).collect(), text.into_bytes()] {
        fs::write(&path, bytes).unwrap();
        assert!(made.follows_from(&Secrets::find(&path).unwrap().unwrap(), &cluster("c1")));
    }
    let pasted = Token::read(&format!("“{}\u{200b}”", made.reveal())).unwrap();
    assert_eq!(pasted.reveal(), made.reveal());
}
