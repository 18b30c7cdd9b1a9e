//! Idle time of a connection.
//!
//! HTTP/2 keeps a connection open for as long as its client answers pings, whether or not it asks anything.
//!
//! Owns: what is under way on a connection, from a request's head to the last byte of its answer, and how long nothing was.
//! Must not know: what is asked, how a connection ends.

use crate::middleware::held::Small;
use axum::body::{Body, Bytes, HttpBody};
use hyper::body::{Frame, SizeHint};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::time::sleep;

/// What a connection is used for.
#[derive(Debug, Default)]
pub(crate) struct Uses {
    begun: AtomicU64,
    ended: AtomicU64,
}

/// A request under way, for as long as it is kept.
#[derive(Debug)]
pub(crate) struct Use(Arc<Uses>);

impl Drop for Use {
    fn drop(&mut self) {
        self.0.ended.fetch_add(1, Ordering::Relaxed);
    }
}

impl Uses {
    /// A request has come.
    pub(crate) fn begin(self: &Arc<Self>) -> Use {
        self.begun.fetch_add(1, Ordering::Relaxed);
        Use(Arc::clone(self))
    }

    /// Whether there ever was one.
    pub(crate) fn any(&self) -> bool {
        self.begun.load(Ordering::Relaxed) > 0
    }

    /// Ready when nothing was under way for `time`, and before that was so for twice as long.
    pub(crate) async fn idle(&self, time: Duration) {
        let look = || (self.ended.load(Ordering::Relaxed), self.begun.load(Ordering::Relaxed));
        let mut before = look();
        loop {
            sleep(time).await;
            let now = look();
            if now == before && now.0 == now.1 {
                return;
            }
            before = now;
        }
    }
}

/// The body of an answer, which is under way until it was taken.
pub(crate) struct Answered {
    body: Body,
    _use: Use,
    small: Option<Small>,
}

impl Use {
    /// Lasts until the body is gone; `small`, until its last byte is.
    pub(crate) fn until_taken(self, body: Body, small: Option<Small>) -> Answered {
        Answered { body, _use: self, small }
    }
}

impl HttpBody for Answered {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        let frame = std::task::ready!(Pin::new(&mut self.body).poll_frame(context));
        let keep = |data| match &self.small {
            Some(small) => small.piece(data),
            None => data,
        };
        Poll::Ready(frame.map(|frame| frame.map(|frame| frame.map_data(keep))))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
