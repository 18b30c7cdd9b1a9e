//! Counters of the bytes on links, by zone.
//!
//! Owns: their labels, and the socket wrapper that counts.
//! Must not know: what the bytes mean.
//! Invariants: only the node that opened a connection counts it, in both directions, so a sum over all nodes has each byte once.

use crate::metric_names::{CONNECTION, PEER_LINK_BYTES, PEER_ZONE};
use crate::transport::identity::Peer;
use crate::transport::tls::Wire;
use metrics::{Counter, counter};
use std::io;
use std::pin::Pin;
use std::sync::OnceLock;
use std::task::{Context, Poll, ready};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::watch;

/// Indexed by [`Purpose`], and then by whether the peer is in another zone.
static COUNTERS: OnceLock<[[Counter; 2]; 2]> = OnceLock::new();

/// One of the two connections of a link.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Purpose {
    /// Raft messages and calls.
    Calls,
    /// Events and snapshots.
    Streams,
}

pub(super) fn register() {
    let by_zone = |connection: &'static str| {
        ["same", "other"].map(|zone| counter!(PEER_LINK_BYTES, CONNECTION => connection, PEER_ZONE => zone))
    };
    COUNTERS.get_or_init(|| ["calls", "streams"].map(by_zone));
}

/// A connection that counts its bytes.
pub(crate) struct Metered {
    wire: Wire,
    purpose: Purpose,
    /// A connection can open before its peer's zone is known.
    peer: watch::Receiver<Peer>,
}

impl Metered {
    pub(crate) fn new(wire: Wire, purpose: Purpose, peer: watch::Receiver<Peer>) -> Self {
        Self { wire, purpose, peer }
    }

    fn count(&self, bytes: usize) {
        if let Some(counters) = COUNTERS.get() {
            counters[self.purpose as usize][usize::from(self.peer.borrow().is_in_other_zone)].increment(bytes as u64);
        }
    }
}

impl AsyncRead for Metered {
    fn poll_read(mut self: Pin<&mut Self>, context: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let before = buf.filled().len();
        ready!(Pin::new(&mut self.wire).poll_read(context, buf))?;
        self.count(buf.filled().len() - before);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Metered {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        let written = ready!(Pin::new(&mut self.wire).poll_write(context, buf))?;
        self.count(written);
        Poll::Ready(Ok(written))
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bufs: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let written = ready!(Pin::new(&mut self.wire).poll_write_vectored(context, bufs))?;
        self.count(written);
        Poll::Ready(Ok(written))
    }

    fn is_write_vectored(&self) -> bool {
        self.wire.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.wire).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.wire).poll_shutdown(context)
    }
}
