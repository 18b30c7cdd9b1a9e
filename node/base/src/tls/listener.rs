//! TLS of a listener, with replaceable certificates.
//!
//! Owns: the certificate that those who connect are shown, and putting another in its place.
//! Must not know: who connects, what is served.
//! Invariants: a connection that is not agreed on within its time is given up; of plain HTTP nothing is carried out.

use super::managed::{ACME_ALPN, ManagedCertificates};
use super::pem::{self, TlsFileError};
use crate::config::CertifiedFiles;
use arc_swap::ArcSwap;
use rustls::ServerConfig;
use rustls::crypto::ring::default_provider;
use rustls::server::Acceptor;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt, copy, sink};
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::time::timeout;
use tokio_rustls::LazyConfigAcceptor;
use tokio_rustls::server::TlsStream;

/// What is agreed on within TLS (RFC 7301).
pub(super) const ALPN: [&[u8]; 2] = [b"h2", b"http/1.1"];
/// How long agreeing may take.
const HANDSHAKE_WITHIN: Duration = Duration::from_secs(10);

/// What who speaks plain HTTP is told.
const HTTPS_ONLY: &str = "This port requires TLS: use https:// instead of http://.\n";
/// Bytes of a plain request that are read to the end, at most, and for how long.
const UNREAD_MAX: u64 = 64 << 10;
const UNREAD_WITHIN: Duration = Duration::from_secs(1);

/// TLS of a listener; clones share what is replaced.
#[derive(Clone)]
pub struct ListenerTls {
    configured: Arc<ArcSwap<ServerConfig>>,
    managed: watch::Sender<ManagedCertificates>,
}

impl std::fmt::Debug for ListenerTls {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ListenerTls").finish_non_exhaustive()
    }
}

/// A certificate that was read and found good, to be shown from now on.
pub struct Fresh(Arc<ServerConfig>);

impl Fresh {
    /// Reads a certificate and its key.
    ///
    /// # Errors
    /// [`TlsFileError`].
    pub fn read(files: &CertifiedFiles) -> Result<Self, TlsFileError> {
        let (chain, key) = pem::certified(files)?;
        let config = CertifiedKey::from_der(chain, key, &default_provider()).and_then(|key| server_config(key, &ALPN));
        config.map(Self).map_err(|error| TlsFileError::Unusable { path: files.cert.clone(), reason: error.to_string() })
    }
}

pub(super) fn server_config(key: CertifiedKey, protocols: &[&[u8]]) -> Result<Arc<ServerConfig>, rustls::Error> {
    let builder = ServerConfig::builder_with_provider(Arc::new(default_provider()));
    let builder = builder.with_safe_default_protocol_versions()?.with_no_client_auth();
    let mut config = builder.with_cert_resolver(Arc::new(SingleCertAndKey::from(key)));
    config.alpn_protocols = protocols.iter().map(|protocol| protocol.to_vec()).collect();
    Ok(Arc::new(config))
}

impl ListenerTls {
    /// Shows this from now on.
    #[must_use]
    pub fn new(fresh: &Fresh) -> Self {
        Self { configured: Arc::new(ArcSwap::new(Arc::clone(&fresh.0))), managed: watch::Sender::default() }
    }

    /// Shows something else from now on; connections that are open stay.
    pub fn replace(&self, fresh: &Fresh) {
        self.configured.store(Arc::clone(&fresh.0));
    }

    /// Replaces the certificates that are selected by server name. Open connections are not affected.
    pub fn replace_managed(&self, managed: ManagedCertificates) {
        self.managed.send_replace(managed);
    }

    async fn handshake(&self, stream: TcpStream) -> io::Result<TlsStream<TcpStream>> {
        let start = LazyConfigAcceptor::new(Acceptor::default(), stream).await?;
        let hello = start.client_hello();
        let name = hello.server_name().unwrap_or_default().trim_end_matches('.');
        if !hello.alpn().is_some_and(|offered| offered.eq([ACME_ALPN])) {
            let managed = self.managed.borrow().certificates.get(name).cloned();
            return start.into_stream(managed.unwrap_or_else(|| self.configured.load_full())).await;
        }
        // The certificate authority can connect before replication has delivered the challenge. The handshake timeout ends the wait.
        let mut managed = self.managed.subscribe();
        let challenge =
            managed.wait_for(|it| it.challenges.contains_key(name)).await.map(|it| Arc::clone(&it.challenges[name]));
        start.into_stream(challenge.map_err(io::Error::other)?).await?.shutdown().await?;
        // A validation ends with the handshake.
        Err(ErrorKind::UnexpectedEof.into())
    }

    /// Agrees with who has connected.
    ///
    /// # Errors
    /// Whatever the other end did wrong, or that it took too long.
    pub async fn accept(&self, mut stream: TcpStream) -> io::Result<Box<TlsStream<TcpStream>>> {
        let agreed = async {
            if speaks_http(&stream).await? {
                refuse(&mut stream).await?;
                return Err(io::Error::new(ErrorKind::InvalidData, "plain HTTP request on an HTTPS port"));
            }
            Box::pin(self.handshake(stream)).await
        };
        timeout(HANDSHAKE_WITHIN, agreed).await.map_err(|_| io::Error::from(ErrorKind::TimedOut))?.map(Box::new)
    }
}

/// Whether a connection begins with a method of HTTP, whose letters are capitals; TLS begins with a byte that is none.
async fn speaks_http(stream: &TcpStream) -> io::Result<bool> {
    let mut first = [0];
    Ok(stream.peek(&mut first).await? == 1 && first[0].is_ascii_uppercase())
}

/// Says what is wrong to who speaks plain HTTP.
async fn refuse(stream: &mut TcpStream) -> io::Result<()> {
    let head = "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close";
    let answer = format!("{head}\r\nContent-Length: {}\r\n\r\n{HTTPS_ONLY}", HTTPS_ONLY.len());
    stream.write_all(answer.as_bytes()).await?;
    stream.shutdown().await?;
    // A connection that is closed with something unread may take the answer with it.
    let (mut rest, mut nowhere) = (stream.take(UNREAD_MAX), sink());
    let _ = timeout(UNREAD_WITHIN, copy(&mut rest, &mut nowhere)).await;
    Ok(())
}
