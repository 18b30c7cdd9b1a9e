//! TCP and TLS connections to a server, and which certificates are trusted.
//!
//! Owns: opening a connection, plain or by TLS, and whom a client believes.
//! Must not know: what is said over it.
//! Invariants: over `https` nothing is said before the server has shown a certificate for the host of its address, by an
//! authority that is believed; there is no way to do without.

use crate::address::ServerUrl;
use crate::http1::TransportError;
use rustls::ClientConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use std::fmt;
use std::io;
use std::sync::{Arc, LazyLock};
use std::time::Duration;
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_util::either::Either;

/// The error for CA certificates that are missing or invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invalid CA certificates: {0}")]
pub struct InvalidTrust(String);

/// The certificate authorities that are trusted to verify a server's TLS certificate.
#[derive(Clone, Default)]
pub enum Trust {
    /// The operating system's certificate authorities.
    #[default]
    Platform,
    /// Only the authorities in this TLS configuration; see [`Trust::only`].
    Only(Arc<ClientConfig>),
}

impl fmt::Debug for Trust {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Platform => "Platform",
            Self::Only(_) => "Only",
        })
    }
}

impl PartialEq for Trust {
    fn eq(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Platform, Self::Platform) => true,
            (Self::Only(one), Self::Only(other)) => Arc::ptr_eq(one, other),
            _ => false,
        }
    }
}

impl Eq for Trust {}

impl Trust {
    /// Trusts only the given authorities. `pem` contains one or more certificates in PEM format (RFC 7468).
    ///
    /// # Errors
    /// Returns [`InvalidTrust`] if `pem` contains no certificate or an invalid one.
    pub fn only(pem: &[u8]) -> Result<Self, InvalidTrust> {
        let certificates: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
        let certificates = certificates.map_err(|error| InvalidTrust(error.to_string()))?;
        for certificate in &certificates {
            messenger_trust::check(certificate).map_err(|error| InvalidTrust(error.to_string()))?;
        }
        if certificates.is_empty() {
            return Err(InvalidTrust("no certificate found".into()));
        }
        Ok(Self::Only(config(certificates)))
    }

    fn config(&self) -> Result<Arc<ClientConfig>, String> {
        static PLATFORM: LazyLock<Result<Arc<ClientConfig>, String>> = LazyLock::new(|| {
            let certificates = messenger_trust::system_certificates();
            if certificates.is_empty() {
                return Err("the system has no trusted CA certificates; specify a CA file".into());
            }
            Ok(config(certificates))
        });
        match self {
            Self::Platform => PLATFORM.clone(),
            Self::Only(config) => Ok(Arc::clone(config)),
        }
    }
}

fn config(trusted: Vec<CertificateDer<'static>>) -> Arc<ClientConfig> {
    Arc::new(messenger_trust::trusting(trusted).with_no_client_auth())
}

/// A connection, as it is or encrypted.
pub(crate) type Wire = Either<TcpStream, Box<TlsStream<TcpStream>>>;

/// Connects within `limit`.
///
/// # Errors
/// [`TransportError::NotSent`].
pub(crate) async fn open(server: &ServerUrl, limit: Duration) -> Result<Wire, TransportError> {
    let late = |_| TransportError::NotSent(format!("connection timed out after {} s", limit.as_secs_f32()));
    timeout(limit, dial(server)).await.map_err(late)?
}

async fn dial(server: &ServerUrl) -> Result<Wire, TransportError> {
    let not_sent = |e: io::Error| TransportError::NotSent(e.to_string());
    let stream = TcpStream::connect(server.authority()).await.map_err(not_sent)?;
    // Without Nagle's delay.
    stream.set_nodelay(true).map_err(not_sent)?;
    let Some(trust) = server.trust() else { return Ok(Wire::Left(stream)) };
    let config = trust.config().map_err(TransportError::NotSent)?;
    let name = ServerName::try_from(server.host().to_owned()).map_err(|e| TransportError::NotSent(e.to_string()))?;
    let stream = TlsConnector::from(config).connect(name, stream).await;
    stream.map(|stream| Wire::Right(Box::new(stream))).map_err(|e| TransportError::NotSent(handshake_failure(&e)))
}

/// Describes a failed handshake, with its cause if the library's text does not name it.
fn handshake_failure(error: &io::Error) -> String {
    use rustls::CertificateError::{BadSignature, UnknownIssuer};
    match error.get_ref().and_then(|source| source.downcast_ref()) {
        Some(rustls::Error::InvalidMessage(rustls::InvalidMessage::InvalidContentType)) => {
            "TLS: this port does not use TLS".to_owned()
        }
        // Two clusters have authorities with the same name and different keys.
        Some(rustls::Error::InvalidCertificate(UnknownIssuer | BadSignature)) => {
            format!("TLS: {error} (not issued by a trusted authority)")
        }
        _ => format!("TLS: {error}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rcgen::{BasicConstraints, CertificateParams, IsCa, KeyPair, date_time_ymd};
    use rustls::ServerConfig;
    use rustls::pki_types::PrivatePkcs8KeyDer;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;
    use tokio_rustls::TlsAcceptor;

    const LIMIT: Duration = Duration::from_secs(10);

    /// A server that answers every connection with a word; its address and its certificate in PEM.
    async fn server(name: &str) -> (u16, String) {
        self_signed_server(CertificateParams::new([name.to_owned()]).unwrap()).await
    }

    async fn self_signed_server(params: CertificateParams) -> (u16, String) {
        let signing_key = KeyPair::generate().unwrap();
        let cert = params.self_signed(&signing_key).unwrap();
        let key = PrivatePkcs8KeyDer::from(signing_key.serialize_der());
        let config = ServerConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()));
        let config = config.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
        let config = config.with_single_cert(vec![cert.der().clone()], key.into()).unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        tokio::spawn(async move {
            let acceptor = TlsAcceptor::from(Arc::new(config));
            while let Ok((stream, _)) = listener.accept().await {
                let acceptor = acceptor.clone();
                tokio::spawn(async move {
                    if let Ok(mut stream) = acceptor.accept(stream).await {
                        let _ = stream.write_all(b"well").await;
                        let _ = stream.shutdown().await;
                    }
                });
            }
        });
        (port, cert.pem())
    }

    fn url(port: u16) -> ServerUrl {
        format!("https://127.0.0.1:{port}").parse().unwrap()
    }

    #[tokio::test]
    async fn a_server_is_believed_by_its_authority_and_for_its_own_name_alone() {
        let (port, pem) = server("127.0.0.1").await;
        let trust = Trust::only(pem.as_bytes()).unwrap();
        let mut wire = open(&url(port).trusting(&trust), LIMIT).await.unwrap();
        let mut said = String::new();
        wire.read_to_string(&mut said).await.unwrap();
        assert_eq!(said, "well");
        let (other, other_pem) = server("elsewhere.example").await;
        let name = open(&url(other).trusting(&Trust::only(other_pem.as_bytes()).unwrap()), LIMIT).await;
        let authority = open(&url(other).trusting(&trust), LIMIT).await;
        let platform = open(&url(port), LIMIT).await;
        for refused in [name, authority, platform] {
            assert!(matches!(refused, Err(TransportError::NotSent(_))), "{refused:?}");
        }
    }

    #[tokio::test]
    async fn a_trusted_authority_can_be_the_server_under_its_own_name_and_dates() {
        let (_, unrelated) = server("127.0.0.1").await;
        for (name, years, is_trusted, problem) in [
            ("127.0.0.1", (2000, 4000), true, None),
            ("127.0.0.1", (2000, 4000), false, Some("CaUsedAsEndEntity")),
            ("elsewhere.example", (2000, 4000), true, Some("not valid for name")),
            ("127.0.0.1", (2000, 2001), true, Some("expired")),
            ("127.0.0.1", (3999, 4000), true, Some("not valid yet")),
        ] {
            let mut params = CertificateParams::new([name.to_owned()]).unwrap();
            params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
            (params.not_before, params.not_after) = (date_time_ymd(years.0, 1, 1), date_time_ymd(years.1, 1, 1));
            let (port, pem) = self_signed_server(params).await;
            let trust = Trust::only(if is_trusted { pem.as_bytes() } else { unrelated.as_bytes() }).unwrap();
            match (open(&url(port).trusting(&trust), LIMIT).await, problem) {
                (Ok(_), None) => {}
                (Err(error), Some(problem)) => assert!(error.to_string().contains(problem), "{error}"),
                (result, _) => panic!("{name} {years:?}: {result:?}"),
            }
        }
    }

    #[tokio::test]
    async fn a_failed_handshake_names_a_plain_port_or_another_authority() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let plain = url(listener.local_addr().unwrap().port());
        tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.unwrap();
            stream.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n").await.unwrap();
            let _ = stream.read_to_end(&mut Vec::new()).await;
        });
        let ((port, _), (_, other)) = (server("127.0.0.1").await, server("127.0.0.1").await);
        let trust = Trust::only(other.as_bytes()).unwrap();
        for (server, cause) in [(plain, "does not use TLS"), (url(port), "not issued by a trusted authority")] {
            let error = open(&server.trusting(&trust), LIMIT).await.unwrap_err();
            assert!(error.to_string().contains(cause), "{error}");
        }
    }

    #[test]
    fn what_is_no_authority_is_refused() {
        for pem in ["", "text", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"] {
            assert!(Trust::only(pem.as_bytes()).is_err(), "{pem:?}");
        }
    }
}
