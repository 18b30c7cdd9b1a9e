//! Server-sent events: a subscription as a `text/event-stream` body.
//!
//! Owns: the format of the stream, which events carry an id, keep-alive comments, and the final `close` event.
//! Must not know: how a session works, or how an id is stored.
//! Invariants: an id covers exactly the events up to the one that carries it; a batch is taken only when the client has
//! accepted the previous one; no frame can inject a line into the stream.

use super::id::EventId;
use super::source::{Event, Subscription};
use crate::parse::cursor::CursorSeal;
use axum::body::Body;
use futures_util::{StreamExt, stream};
use serde_json::json;
use std::convert::Infallible;
use std::time::Duration;
use tokio::time::timeout;

/// The longest silence on a stream. It keeps proxies from closing an idle connection.
const KEEP_ALIVE: Duration = Duration::from_secs(15);
/// How long an `EventSource` waits before it reconnects.
const RETRY: &str = "retry: 1000\n\n";

/// The body of a stream whose ids begin with the entries of `id`.
pub(super) fn body(subscription: Subscription, id: EventId, seal: CursorSeal, reloads: bool) -> Body {
    // The first event replaces the id that the client presented.
    // A client that stored the new id at `hello` could miss the `reload` that follows it.
    let writer = Writer { id, seal, is_changed: true, bytes_until_id: if reloads { usize::MAX } else { 0 } };
    let chunks = stream::unfold(Some((subscription, writer)), |state| async move {
        let (mut subscription, mut writer) = state?;
        let (text, is_open) = next_chunk(&mut subscription, &mut writer).await;
        Some((text, is_open.then_some((subscription, writer))))
    });
    Body::from_stream(stream::iter([RETRY.to_owned()]).chain(chunks).map(Ok::<_, Infallible>))
}

/// Returns the next part of the stream, and whether more follows.
async fn next_chunk(subscription: &mut Subscription, writer: &mut Writer) -> (String, bool) {
    match timeout(KEEP_ALIVE, subscription.batches.recv()).await {
        Err(_) => (": keep-alive\n\n".to_owned(), true),
        Ok(Some(batch)) => match writer.write(&batch.events) {
            (text, true) => (text, true),
            (text, false) => (text + "retry: 0\n" + &close(1000, "reconnect with the last event id"), false),
        },
        Ok(None) => match subscription.end.try_recv() {
            Ok(end) => (close(end.code, end.reason), false),
            Err(_) => (close(1001, "the session ended"), false),
        },
    }
}

fn close(code: u16, reason: &str) -> String {
    format!("event: close\ndata: {}\n\n", json!({ "code": code, "reason": reason }))
}

struct Writer {
    id: EventId,
    seal: CursorSeal,
    /// Whether the id has changed since it was last written.
    is_changed: bool,
    /// Within a batch, an id is written only after this many bytes of events, so long ids cannot dominate a replay.
    bytes_until_id: usize,
}

impl Writer {
    /// Formats the events that fit the id, and returns whether all of them did.
    fn write(&mut self, events: &[Event]) -> (String, bool) {
        let mut text = String::new();
        let mut events = events.iter().peekable();
        while let Some(event) = events.next_if(|event| self.id.fits(event.received.as_ref())) {
            if let Some(received) = event.received {
                self.id.record(received);
                self.is_changed = true;
            }
            self.bytes_until_id = self.bytes_until_id.saturating_sub(event.json.len());
            let is_last = events.peek().is_none_or(|next| !self.id.fits(next.received.as_ref()));
            if self.is_changed && (is_last || self.bytes_until_id == 0) {
                let id = self.id.sealed(&self.seal);
                (self.is_changed, self.bytes_until_id) = (false, id.len());
                text.extend(["id: ", &id, "\n"]);
            }
            text.push_str("data: ");
            // A frame can embed a client's JSON. A line break there is only white space, but here it would end the field.
            text.extend(event.json.split(['\r', '\n']));
            text.push_str("\n\n");
        }
        (text, events.peek().is_none())
    }
}

#[cfg(test)]
mod tests {
    use super::super::id::THREADS_MAX;
    use super::super::id::tests::{received, seal};
    use super::super::source::{Batch, End};
    use super::*;
    use http_body_util::BodyExt;
    use tokio::sync::{mpsc, oneshot};
    use tokio::time::Instant;

    async fn opened() -> (mpsc::Sender<Batch>, oneshot::Sender<End>, Body) {
        let ((batch_sender, batches), (end_sender, end)) = (mpsc::channel(1), oneshot::channel());
        let mut body = body(Subscription { batches, end }, EventId::default(), seal(), false);
        assert_eq!(chunk(&mut body).await, RETRY);
        (batch_sender, end_sender, body)
    }

    async fn chunk(body: &mut Body) -> String {
        String::from_utf8(body.frame().await.unwrap().unwrap().into_data().unwrap().to_vec()).unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn an_idle_stream_sends_comments_and_ends_with_its_reason() {
        let (batches, end, mut body) = opened().await;
        let start = Instant::now();
        assert_eq!((chunk(&mut body).await.as_str(), start.elapsed()), (": keep-alive\n\n", KEEP_ALIVE));
        end.send(End { code: 4401, reason: "expired", error: None }).unwrap();
        drop(batches);
        assert_eq!(chunk(&mut body).await, "event: close\ndata: {\"code\":4401,\"reason\":\"expired\"}\n\n");
        assert!(body.frame().await.is_none());
    }

    #[tokio::test]
    async fn line_breaks_in_a_frame_cannot_start_a_field() {
        let (batches, _end, mut body) = opened().await;
        let events = vec![Event { json: "{\"a\":\r\n\n[1,\r2]}".into(), received: None }];
        batches.send(Batch { events, caught_up: false }).await.unwrap();
        assert_eq!(chunk(&mut body).await.split_once('\n').unwrap().1, "data: {\"a\":[1,2]}\n\n");
    }

    #[tokio::test]
    async fn each_id_covers_the_events_up_to_it_and_a_full_id_ends_the_stream() {
        let (batches, _end, mut body) = opened().await;
        let event = |thread| Event { json: format!("{thread:0>200}"), received: Some(received(thread, 1)) };
        batches.send(Batch { events: (0..=THREADS_MAX).map(event).collect(), caught_up: false }).await.unwrap();
        let text = chunk(&mut body).await;
        let blocks: Vec<&str> = text.trim_end().split("\n\n").collect();
        let (close, events) = blocks.split_last().unwrap();
        assert!(close.starts_with("retry: 0\nevent: close\ndata: {\"code\":1000,"), "{close}");
        assert_eq!(events.len(), THREADS_MAX);
        assert!(events[THREADS_MAX - 1].starts_with("id: "), "the last event has an id");
        for (index, block) in events.iter().enumerate() {
            let Some(id) = block.lines().find_map(|line| line.strip_prefix("id: ")) else { continue };
            let covered = (0..=index).map(|thread| received(thread, 1));
            assert!(EventId::open(&seal(), id).unwrap().threads().eq(covered), "{index}");
        }
        assert!(text.len() < 3 * 200 * THREADS_MAX, "ids dominate: {} bytes", text.len());
        assert!(batches.is_closed() && body.frame().await.is_none());
    }
}
