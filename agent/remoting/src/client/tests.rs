#![allow(clippy::unwrap_used, clippy::panic)]

use super::*;
use crate::scripted_peer::{HANDSHAKE, ScriptedPeer, TlsMode, answer_to};
use std::sync::atomic::{AtomicUsize, Ordering};
use tokio::net::TcpListener;

const LONG: Duration = Duration::from_secs(20);
const SHORT: Duration = Duration::from_millis(50);

fn request() -> Request {
    Request::new(RequestCode::GetBrokerConfig)
}

/// Starts a peer that answers with the connection's number, unless the request orders silence or a hang-up.
async fn counting_peer() -> ScriptedPeer {
    peer_in(&Arc::new(Mutex::new(TlsMode::Disabled))).await
}

/// Starts the same peer in a TLS mode that may change.
async fn peer_in(mode: &Arc<Mutex<TlsMode>>) -> ScriptedPeer {
    let connections = Arc::new(AtomicUsize::new(0));
    ScriptedPeer::taking(mode, move |mut peer| {
        let number = connections.fetch_add(1, Ordering::SeqCst) + 1;
        async move {
            while let Some(request) = peer.request().await {
                match request.ext_fields.get("do").map(String::as_str) {
                    Some("silence") => {}
                    Some("close") => return,
                    _ => {
                        let mut answer = answer_to(&request);
                        answer.ext_fields.insert("n".into(), number.to_string());
                        peer.send(&answer).await;
                    }
                }
            }
        }
    })
    .await
}

async fn connection_number(client: &Client, peer: &ScriptedPeer) -> String {
    let answer = client.call(&peer.address, request(), LONG).await.unwrap();
    answer.ext_fields["n"].clone()
}

#[tokio::test]
async fn calls_at_once_and_calls_later_share_one_connection() {
    let (client, peer) = (Client::new(LONG), counting_peer().await);
    let (one, two) = tokio::join!(connection_number(&client, &peer), connection_number(&client, &peer));
    let three = connection_number(&client.clone(), &peer).await;
    assert_eq!([one, two, three], ["1", "1", "1"]);
}

#[tokio::test]
async fn a_peer_that_hangs_up_is_connected_to_again() {
    let (client, peer) = (Client::new(LONG), counting_peer().await);
    connection_number(&client, &peer).await;
    let close = request().field("do", "close");
    let result = client.call(&peer.address, close, LONG).await;
    assert!(matches!(result, Err(RemotingError::Closed { .. })), "{result:?}");
    assert_eq!(connection_number(&client, &peer).await, "2");
}

#[tokio::test]
async fn tls_is_spoken_where_it_is_said_to_be_and_its_connection_is_kept() {
    let [tls, plain] = [TlsMode::Enforcing, TlsMode::Disabled].map(|mode| Arc::new(Mutex::new(mode)));
    let (client, tls, plain) = (Client::new(LONG), peer_in(&tls).await, peer_in(&plain).await);
    client.clone().speak_tls_to([tls.address.parse().unwrap()].into());
    for peer in [&tls, &plain, &tls, &plain] {
        assert_eq!(connection_number(&client, peer).await, "1");
    }
}

#[tokio::test]
async fn a_server_that_runs_otherwise_than_it_is_to_is_asked_the_other_way_until_it_does() {
    for (runs, is_to) in [(TlsMode::Enforcing, TlsMode::Disabled), (TlsMode::Disabled, TlsMode::Enforcing)] {
        let mode = Arc::new(Mutex::new(runs));
        let (client, peer) = (Client::new(LONG), peer_in(&mode).await);
        if is_to == TlsMode::Enforcing {
            client.speak_tls_to([peer.address.parse().unwrap()].into());
        }
        client.call(&peer.address, request(), LONG).await.unwrap_err();
        assert_eq!(connection_number(&client, &peer).await, "1");
        *mode.lock().unwrap() = is_to;
        client.call(&peer.address, request().field("do", "close"), LONG).await.unwrap_err();
        assert_eq!(connection_number(&client, &peer).await, "2");
    }
}

#[tokio::test]
async fn who_takes_neither_tls_nor_plain_text_is_mostly_asked_as_expected() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (client, address) = (Client::new(LONG), listener.local_addr().unwrap().to_string());
    let mut spoken = Vec::new();
    for _ in 0..4 {
        let shut_out = async {
            let (stream, mut first) = (listener.accept().await.unwrap().0, [0]);
            stream.peek(&mut first).await.unwrap();
            first == [HANDSHAKE]
        };
        let (asked, is_tls) = tokio::join!(client.call(&address, request(), LONG), shut_out);
        asked.unwrap_err();
        spoken.push(is_tls);
    }
    assert_eq!(spoken, [false, true, false, false]);
}

#[tokio::test]
async fn a_silent_peer_times_out_and_gets_a_new_connection() {
    let (client, peer) = (Client::new(LONG), counting_peer().await);
    let silence = request().field("do", "silence");
    let result = client.call(&peer.address, silence, SHORT).await;
    assert!(matches!(result, Err(RemotingError::Timeout { .. })), "{result:?}");
    assert_eq!(connection_number(&client, &peer).await, "2");
}

#[tokio::test]
async fn a_forgotten_address_is_connected_to_again() {
    let (client, peer) = (Client::new(LONG), counting_peer().await);
    connection_number(&client, &peer).await;
    client.forget(&peer.address);
    assert_eq!(connection_number(&client, &peer).await, "2");
}

#[tokio::test]
async fn a_port_without_a_listener_is_a_connect_error() {
    let address = {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        listener.local_addr().unwrap().to_string()
    };
    let result = Client::new(LONG).call(&address, request(), LONG).await;
    match result {
        Err(RemotingError::Connect { source, .. }) => {
            assert_eq!(source.kind(), io::ErrorKind::ConnectionRefused);
        }
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn an_address_that_is_none_is_a_connect_error() {
    let result = Client::new(LONG).call("10911", request(), LONG).await;
    assert!(matches!(result, Err(RemotingError::Connect { .. })), "{result:?}");
}

#[tokio::test]
async fn a_code_that_is_not_success_is_a_refusal_with_its_remark() {
    let peer = ScriptedPeer::answering(|request| {
        let mut answer = answer_to(request);
        answer.code = 16;
        answer.remark = Some("no way".into());
        Some(answer)
    })
    .await;
    let result = Client::new(LONG).call(&peer.address, request(), LONG).await;
    match result {
        Err(RemotingError::Refused { code, remark, .. }) => {
            assert_eq!((code, remark.as_str()), (ResponseCode::NO_PERMISSION, "no way"));
        }
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn a_peer_that_runs_with_a_former_key_is_asked_with_that() {
    let (former, asked) = (Credential::new("admin", "former"), Arc::new(AtomicUsize::new(0)));
    let (mut signed, counter) = (BTreeMap::new(), Arc::clone(&asked));
    former.sign(&mut signed, &[]);
    let peer = ScriptedPeer::answering(move |request| {
        counter.fetch_add(1, Ordering::SeqCst);
        Some(RemotingCommand { code: if request.ext_fields == signed { 0 } else { 16 }, ..answer_to(request) })
    })
    .await;
    for (present, is_wrong) in [(None, false), (Some(("renamed", "former")), false), (Some(("admin", "new")), true)] {
        let (client, former) = (Client::new(LONG), former.clone());
        client.sign_as(present.map(|(name, key)| Credential::new(name, key)));
        assert!(client.call(&peer.address, request(), LONG).await.unwrap_err().unauthorized().is_some());
        client.fall_back_on(Arc::new(move || vec![Credential::new("admin", "older"), former.clone()]));
        client.call(&peer.address, request(), LONG).await.unwrap();
        asked.store(0, Ordering::SeqCst);
        client.call(&peer.address, request(), LONG).await.unwrap();
        assert_eq!((asked.load(Ordering::SeqCst), client.wrong_key(&peer.address).is_some()), (1, is_wrong));
    }
}
