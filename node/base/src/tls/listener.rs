//! TLS of a listener, with replaceable certificates.
//!
//! Owns: the certificate that those who connect are shown, and putting another in its place.
//! Must not know: who connects, what is served.
//! Invariants: a connection that is not agreed on within its time is given up; of plain HTTP nothing is carried out.

use super::pem::{self, Certified, TlsFileError};
use crate::config::CertifiedFiles;
use arc_swap::ArcSwap;
use rustls::ServerConfig;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt, copy, sink};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

/// What is agreed on within TLS (RFC 7301).
const ALPN: [&[u8]; 2] = [b"h2", b"http/1.1"];
/// How long agreeing may take.
const HANDSHAKE_WITHIN: Duration = Duration::from_secs(10);

/// What who speaks plain HTTP is told.
const HTTPS_ONLY: &str = "This port requires TLS: use https:// instead of http://.\n";
/// Bytes of a plain request that are read to the end, at most, and for how long.
const UNREAD_MAX: u64 = 64 << 10;
const UNREAD_WITHIN: Duration = Duration::from_secs(1);

/// TLS of a listener; clones share what is replaced.
#[derive(Clone)]
pub struct ListenerTls(Arc<ArcSwap<ServerConfig>>);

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
        Ok(Self(Arc::new(config(&files.cert, pem::certified(files)?)?)))
    }
}

fn config(path: &Path, (chain, key): Certified) -> Result<ServerConfig, TlsFileError> {
    let unusable = |error: rustls::Error| TlsFileError::Unusable { path: path.to_owned(), reason: error.to_string() };
    let builder = ServerConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()));
    let builder = builder.with_safe_default_protocol_versions().map_err(unusable)?.with_no_client_auth();
    let mut config = builder.with_single_cert(chain, key).map_err(unusable)?;
    config.alpn_protocols = ALPN.map(<[u8]>::to_vec).to_vec();
    Ok(config)
}

impl ListenerTls {
    /// Shows this from now on.
    #[must_use]
    pub fn new(fresh: &Fresh) -> Self {
        Self(Arc::new(ArcSwap::new(Arc::clone(&fresh.0))))
    }

    /// Shows something else from now on; connections that are open stay.
    pub fn replace(&self, fresh: &Fresh) {
        self.0.store(Arc::clone(&fresh.0));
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
            TlsAcceptor::from(self.0.load_full()).accept(stream).await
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
