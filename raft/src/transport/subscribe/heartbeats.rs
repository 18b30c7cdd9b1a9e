//! Heartbeats on an event stream, in a cluster of more than six nodes.
//!
//! A subscriber must notice a silent source within seconds, because revocations arrive as events. An empty message from the source
//! achieves that with a third of the writes of HTTP/2 pings, and a busy stream needs none.
//!
//! Owns: how heartbeats are requested, when they are sent, and when they are overdue.
//! Must not know: channels, or what follows from a silent source.

use crate::transport::config::TransportConfig;
use futures_util::StreamExt;
use futures_util::stream::{self, BoxStream};
use messenger_proto::rpc::pb::ChannelFrames;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

/// The metadata key with which a subscriber requests heartbeats.
pub(crate) const REQUEST_KEY: &str = "messenger-heartbeats";

type Messages = BoxStream<'static, ChannelFrames>;

/// Inserts an empty message after half of the silence that [`require`] allows.
pub(crate) fn insert(messages: Messages, config: &TransportConfig) -> Messages {
    let period = (config.keepalive_interval + config.keepalive_timeout) / 2;
    let with_heartbeats = stream::unfold(messages, move |mut messages| async move {
        let next = timeout(period, messages.next()).await.unwrap_or_else(|_| Some(ChannelFrames::default()));
        Some((next?, messages))
    });
    with_heartbeats.fuse().boxed()
}

/// Ends the stream and sets `failed` if no message arrives in time.
pub(super) fn require(messages: Messages, config: &TransportConfig, failed: CancellationToken) -> Messages {
    // If this process was paused during the first wait, it reads its socket during the second.
    let waits = [config.keepalive_timeout, config.keepalive_interval];
    let checked = stream::unfold((messages, failed), move |(mut messages, failed)| async move {
        for wait in waits {
            let next = timeout(wait, messages.next()).await;
            if let Ok(next) = next {
                return Some((next?, (messages, failed)));
            }
        }
        failed.cancel();
        None
    });
    checked.boxed()
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::time::Instant;

    #[tokio::test(start_paused = true)]
    async fn an_idle_stream_lasts_until_six_seconds_after_its_last_heartbeat() {
        let (config, failed, start) = (TransportConfig::default(), CancellationToken::new(), Instant::now());
        let source = insert(stream::pending().boxed(), &config).take(10).chain(stream::pending());
        assert_eq!(require(source.boxed(), &config, failed.clone()).count().await, 10);
        assert_eq!((start.elapsed().as_secs(), failed.is_cancelled()), (10 * 3 + 6, true));
    }
}
