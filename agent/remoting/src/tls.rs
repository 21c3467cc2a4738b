//! Opens TLS on connections to RocketMQ addresses that accept nothing else.
//!
//! No certificate and no signature is verified. The agent only checks whether clients are served; which certificates a
//! client trusts is the client's decision. Without a configured certificate RocketMQ generates one that nobody trusts
//! (`tls.test.mode.enable`, `tlsTestModeEnable`). Nothing secret may be sent over such a connection.

use rustls::{
    ClientConfig, DigitallySignedStruct, Error, SignatureScheme,
    client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
    crypto::{CryptoProvider, ring},
    pki_types::{CertificateDer, ServerName, UnixTime},
};
use std::{io, net::SocketAddr, sync::Arc, time::Duration};
use tokio::net::TcpStream;
use tokio_rustls::{TlsConnector, client::TlsStream};

/// Performs a TLS handshake and accepts any certificate. `protocols` are offered by ALPN; netty's gRPC server refuses
/// clients that offer none.
///
/// # Errors
/// The connection broke, or the other end does not speak TLS.
pub async fn to_anyone(stream: TcpStream, protocols: &[&[u8]]) -> io::Result<TlsStream<TcpStream>> {
    let provider = Arc::new(ring::default_provider());
    let builder = ClientConfig::builder_with_provider(Arc::clone(&provider)).with_safe_default_protocol_versions();
    let builder = builder.map_err(io::Error::other)?.dangerous();
    let mut config = builder.with_custom_certificate_verifier(Arc::new(Anyone(provider))).with_no_client_auth();
    config.alpn_protocols = protocols.iter().map(|protocol| protocol.to_vec()).collect();
    let name = ServerName::from(stream.peer_addr()?.ip());
    TlsConnector::from(Arc::new(config)).connect(name, stream).await
}

/// Returns the certificates that a server presents now, its own first; `None` if it speaks no TLS or is silent.
pub async fn served(address: SocketAddr) -> Option<Vec<CertificateDer<'static>>> {
    let stream = async { to_anyone(TcpStream::connect(address).await?, &[]).await };
    let stream = tokio::time::timeout(Duration::from_secs(5), stream).await.ok()?.ok()?;
    stream.get_ref().1.peer_certificates().map(<[_]>::to_vec)
}

#[derive(Debug)]
struct Anyone(Arc<CryptoProvider>);

impl ServerCertVerifier for Anyone {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.signature_verification_algorithms.supported_schemes()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::scripted_peer::stranger;
    use tokio::{io::AsyncWriteExt, net::TcpListener};

    #[tokio::test]
    async fn whoever_speaks_tls_is_spoken_to_and_who_does_not_is_an_error() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let ask = || async { to_anyone(TcpStream::connect(address).await.unwrap(), &[b"h2"]).await };
        let served = async { stranger().accept(listener.accept().await.unwrap().0).await.unwrap() };
        let (asked, served) = tokio::join!(ask(), served);
        assert!(asked.is_ok() && served.get_ref().1.alpn_protocol() == Some(b"h2"));
        let refused = async { listener.accept().await.unwrap().0.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n").await };
        let (asked, refused) = tokio::join!(ask(), refused);
        refused.unwrap();
        assert!(asked.is_err());
    }
}
