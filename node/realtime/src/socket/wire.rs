//! WebSocket transport with little memory and one task.
//!
//! Owns: reading and writing at once, without a lock or a second task; the bounds on buffers and frames; closing.
//! Must not know: what frames say.
//! Invariants: text is handed over only when the socket took all that came before; a connection that ends, ends with the
//! close code that was asked for, as far as the peer reads it.

use futures_util::{Sink, Stream};
use hyper::upgrade::Upgraded;
use hyper_util::rt::TokioIo;
use messenger_base::auth::TOKEN_MAX;
use messenger_proto::limits::BODY_MAX;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::error::CapacityError;
use tokio_tungstenite::tungstenite::protocol::frame::FrameHeader;
use tokio_tungstenite::tungstenite::protocol::frame::coding::{CloseCode, Data, OpCode};
use tokio_tungstenite::tungstenite::protocol::{CloseFrame, Role, WebSocketConfig};
use tokio_tungstenite::tungstenite::{Error, Message, Utf8Bytes};

/// Bytes read at a time: what an idle socket keeps.
const READ_BUFFER: usize = 1024;
/// A longer text is sent in fragments, because some clients limit a WebSocket frame to less than a message.
const FRAGMENT_MAX: usize = 4 * 1024;
/// The longest header of such a fragment.
const HEADER_MAX: usize = 4;
/// A larger write buffer is freed as soon as it has been written. A smaller one is reused until [`Wire::trim`].
const WRITE_BUFFER_KEPT: usize = 8 * 1024;
/// The most bytes of control frames in the library's buffer. Beyond that, only the latest ping gets a pong (RFC 6455, section 5.5.3).
const CONTROL_BUFFER_MAX: usize = 1024;
/// Bytes handed over to the socket at a time.
pub(super) const BURST: usize = 16 * 1024;

/// Bytes of a message from a client: room for a `send` with as many envelopes as a request may have, and so for a
/// `subscribe` that names as many threads as there may be.
const MESSAGE_MAX: usize = BODY_MAX;
/// Bytes from a client that nobody knows yet: room for a token, and a little more.
const STRANGER_MAX: usize = TOKEN_MAX + 2 * 1024;

/// A transport with a write buffer and a limit on reading.
///
/// Text frames are encoded directly into this buffer, because the WebSocket library's own never shrinks. The library's control frames
/// pass through it too, so that no frame is written into the middle of another.
struct Buffered<S> {
    inner: S,
    /// Whole frames.
    output: Vec<u8>,
    /// The bytes of `output` that the transport has accepted.
    offset: usize,
    /// All bytes that the transport has accepted.
    written: u64,
    /// Bytes that may still be read; `None` for any number. One read may go beyond it.
    left: Option<usize>,
}

impl<S: AsyncRead + Unpin> AsyncRead for Buffered<S> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if self.left == Some(0) {
            return Poll::Ready(Err(io::Error::other("too much data before authentication")));
        }
        let before = buf.filled().len();
        let outcome = Pin::new(&mut self.inner).poll_read(cx, buf);
        let read = buf.filled().len() - before;
        self.left = self.left.map(|left| left.saturating_sub(read));
        outcome
    }
}

impl<S: AsyncWrite + Unpin> Buffered<S> {
    /// Passes the whole buffer to the transport.
    fn poll_drain(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        while self.offset < self.output.len() {
            let written = ready!(Pin::new(&mut self.inner).poll_write(cx, &self.output[self.offset..]))?;
            if written == 0 {
                return Poll::Ready(Err(io::ErrorKind::WriteZero.into()));
            }
            self.offset += written;
            self.written += written as u64;
        }
        self.offset = 0;
        self.output.clear();
        if self.output.capacity() > WRITE_BUFFER_KEPT {
            self.output = Vec::new();
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Buffered<S> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        ready!(self.poll_drain(cx))?;
        self.output.extend_from_slice(buf);
        Poll::Ready(Ok(buf.len()))
    }
    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.poll_drain(cx))?;
        Pin::new(&mut self.inner).poll_flush(cx)
    }
    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.poll_drain(cx))?;
        Pin::new(&mut self.inner).poll_shutdown(cx)
    }
}

/// Why and how a connection is closed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Close {
    /// The close code.
    pub code: u16,
    /// The reason that is sent with it.
    pub reason: &'static str,
}

impl Close {
    pub(super) const DRAINING: Self = Self { code: 1001, reason: "the node is draining" };
    pub(super) const CUT_OFF: Self = Self { code: 1001, reason: "the node is cut off from its peers" };
    pub(super) const REWOUND: Self = Self { code: 1001, reason: "reconnect to receive older messages" };
    pub(super) const UNCONFIRMED: Self = Self { code: 1001, reason: "the device cannot be verified right now" };
    pub(super) const PROTOCOL: Self = Self { code: 1002, reason: "not a WebSocket frame" };
    pub(super) const BINARY: Self = Self { code: 1003, reason: "frames must be text" };
    pub(super) const NOT_UTF8: Self = Self { code: 1007, reason: "frames must be UTF-8" };
    pub(super) const ABUSE: Self = Self { code: 1008, reason: "too many malformed frames" };
    pub(super) const TOO_BIG: Self = Self { code: 1009, reason: "a frame must be at most 1 MiB" };
    pub(super) const UNAUTHENTICATED: Self = Self { code: 4401, reason: "a valid token is required" };
    pub(super) const EXPIRED: Self = Self { code: 4401, reason: "the token has expired" };
    pub(super) const REVOKED: Self = Self { code: 4401, reason: "the token or API key was revoked" };
    pub(super) const SUSPENDED: Self = Self { code: 4401, reason: "the user or the device is suspended" };
    pub(super) const DELETED: Self = Self { code: 4401, reason: "the account was deleted" };
    pub(super) const NO_PONG: Self = Self { code: 4408, reason: "no pong" };
    pub(super) const REPLACED: Self = Self { code: 4409, reason: "replaced by a newer connection" };
    pub(super) const LIMITED: Self = Self { code: 4429, reason: "rate limit exceeded" };
    pub(super) const OVERLOADED: Self = Self { code: 4429, reason: "the node is overloaded" };
    pub(super) const STALLED: Self = Self { code: 4429, reason: "the client stopped reading" };
}

/// What the peer did.
#[derive(Debug)]
pub(super) enum Heard {
    Text(Utf8Bytes),
    /// It broke the rules.
    Broken(Close),
    /// It closed, or is gone.
    Gone,
}

/// What came of waiting.
#[derive(Debug)]
pub(super) enum WireEvent {
    Heard(Heard),
    /// All that was handed over is written.
    Flushed,
}

/// One socket.
pub(super) struct Wire<S = TokioIo<Upgraded>> {
    socket: WebSocketStream<Buffered<S>>,
    /// Something was handed over and is not written yet.
    unflushed: bool,
    /// Reading has ended.
    ended: bool,
}

impl Wire {
    pub(super) async fn new(upgraded: Upgraded) -> Self {
        Self::over(TokioIo::new(upgraded)).await
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> Wire<S> {
    async fn over(inner: S) -> Self {
        let config = WebSocketConfig::default()
            .read_buffer_size(READ_BUFFER)
            // The library requires this size to be below the maximum.
            .write_buffer_size(CONTROL_BUFFER_MAX - 1)
            .max_write_buffer_size(CONTROL_BUFFER_MAX)
            .max_message_size(Some(MESSAGE_MAX))
            .max_frame_size(Some(MESSAGE_MAX));
        let buffered = Buffered { inner, output: Vec::new(), offset: 0, written: 0, left: Some(STRANGER_MAX) };
        let socket = WebSocketStream::from_raw_socket(buffered, Role::Server, Some(config)).await;
        Self { socket, unflushed: false, ended: false }
    }

    /// The client is known: it may say as much as it likes from now on.
    pub(super) fn trust(&mut self) {
        self.socket.get_mut().left = None;
    }

    /// Bytes the transport took so far.
    pub(super) fn written(&self) -> u64 {
        self.socket.get_ref().written
    }

    /// Whether the socket took all that was handed over.
    pub(super) fn is_clear(&self) -> bool {
        !self.unflushed
    }

    /// Queues a text. [`Wire::poll`] writes it, and reports a failure.
    pub(super) fn hand_over(&mut self, text: &str) {
        let (output, last) = (&mut self.socket.get_mut().output, text.len().saturating_sub(1) / FRAGMENT_MAX);
        output.reserve(text.len() + (last + 1) * HEADER_MAX);
        for index in 0..=last {
            let fragment = &text.as_bytes()[index * FRAGMENT_MAX..text.len().min((index + 1) * FRAGMENT_MAX)];
            let opcode = OpCode::Data(if index == 0 { Data::Text } else { Data::Continue });
            let header = FrameHeader { opcode, is_final: index == last, ..FrameHeader::default() };
            // Writing to memory does not fail.
            let _ = header.format(fragment.len() as u64, output);
            output.extend_from_slice(fragment);
        }
        self.unflushed = true;
    }

    /// Frees the write buffer if it is empty.
    pub(super) fn trim(&mut self) {
        let output = &mut self.socket.get_mut().output;
        if output.is_empty() {
            *output = Vec::new();
        }
    }

    /// Ready once everything that was handed over is written, or cannot be.
    fn poll_written(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Error>> {
        if self.unflushed {
            ready!(Pin::new(&mut self.socket).poll_flush(cx))?;
            // The library does not flush the transport after its reply to a close frame.
            if self.ended {
                ready!(Pin::new(self.socket.get_mut()).poll_flush(cx))?;
            }
            self.unflushed = false;
        }
        Poll::Ready(Ok(()))
    }

    /// Writes what was handed over and, if `listen`, reads. Cancel-safe.
    pub(super) fn poll(&mut self, cx: &mut Context<'_>, listen: bool) -> Poll<WireEvent> {
        if self.unflushed
            && let Poll::Ready(outcome) = self.poll_written(cx)
        {
            self.unflushed = false;
            return Poll::Ready(outcome.map_or(WireEvent::Heard(Heard::Gone), |()| WireEvent::Flushed));
        }
        self.poll_heard(cx, listen).map(WireEvent::Heard)
    }

    /// What has come already, if there is anything.
    pub(super) fn heard_already(&mut self, cx: &mut Context<'_>, listen: bool) -> Option<Heard> {
        match self.poll_heard(cx, listen) {
            Poll::Ready(heard) => Some(heard),
            Poll::Pending => None,
        }
    }

    fn poll_heard(&mut self, cx: &mut Context<'_>, listen: bool) -> Poll<Heard> {
        if !listen || self.ended {
            return Poll::Pending;
        }
        loop {
            let heard = match ready!(Pin::new(&mut self.socket).poll_next(cx)) {
                Some(Ok(Message::Text(text))) => Heard::Text(text),
                Some(Ok(Message::Binary(_))) => Heard::Broken(Close::BINARY),
                // The library answers a ping by itself.
                Some(Ok(Message::Ping(_) | Message::Pong(_) | Message::Frame(_))) => continue,
                Some(Ok(Message::Close(_))) | None => Heard::Gone,
                Some(Err(Error::Io(_))) if self.socket.get_ref().left == Some(0) => Heard::Broken(Close::TOO_BIG),
                Some(Err(error)) => broken(&error),
            };
            self.ended = !matches!(heard, Heard::Text(_));
            return Poll::Ready(heard);
        }
    }

    /// Sends a close frame; [`Wire::poll_closed`] brings it to its end, if there is anything to bring.
    pub(super) fn start_close(&mut self, close: Close) -> bool {
        let frame = CloseFrame { code: CloseCode::from(close.code), reason: Utf8Bytes::from_static(close.reason) };
        self.unflushed = true;
        Pin::new(&mut self.socket).start_send(Message::Close(Some(frame))).is_ok()
    }

    /// The peer closed, and the library has its answer ready; see [`Wire::poll_closed`].
    pub(super) fn answer_close(&mut self) -> bool {
        self.unflushed = true;
        true
    }

    /// Ready once everything is written and the peer has closed too, or is gone.
    pub(super) fn poll_closed(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        if ready!(self.poll_written(cx)).is_err() {
            return Poll::Ready(());
        }
        if self.ended {
            return Poll::Ready(());
        }
        // What the peer said before it saw the close frame is read and dropped.
        while let Some(Ok(message)) = ready!(Pin::new(&mut self.socket).poll_next(cx)) {
            if message.is_close() {
                break;
            }
        }
        self.ended = true;
        Poll::Ready(())
    }
}

fn broken(error: &Error) -> Heard {
    match error {
        Error::Utf8(_) => Heard::Broken(Close::NOT_UTF8),
        Error::Capacity(CapacityError::MessageTooLong { .. }) => Heard::Broken(Close::TOO_BIG),
        Error::Protocol(tokio_tungstenite::tungstenite::error::ProtocolError::ResetWithoutClosingHandshake)
        | Error::Io(_)
        | Error::ConnectionClosed
        | Error::AlreadyClosed => Heard::Gone,
        _ => Heard::Broken(Close::PROTOCOL),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::Bytes;
    use futures_util::{FutureExt, SinkExt, StreamExt};
    use std::future::poll_fn;
    use std::time::Duration;
    use tokio::io::{DuplexStream, duplex};
    use tokio::time::timeout;

    const PATIENCE: Duration = Duration::from_secs(1);

    /// A server and its client, over a transport that holds 1 KiB.
    async fn pair() -> (Wire<DuplexStream>, WebSocketStream<DuplexStream>) {
        let (server, client) = duplex(1_024);
        (Wire::over(server).await, WebSocketStream::from_raw_socket(client, Role::Client, None).await)
    }

    /// Writes everything that is queued, and returns the first `count` messages that the client receives.
    async fn exchange(
        wire: &mut Wire<DuplexStream>,
        client: &mut WebSocketStream<DuplexStream>,
        count: usize,
    ) -> Vec<Message> {
        let received = client.take(count).map(Result::unwrap).collect::<Vec<_>>();
        let both = async { tokio::join!(poll_fn(|cx| wire.poll(cx, true)), received) };
        let (event, messages) = timeout(PATIENCE, both).await.unwrap();
        assert!(matches!(event, WireEvent::Flushed));
        messages
    }

    #[tokio::test(start_paused = true)]
    async fn a_burst_leaves_no_buffer_and_a_small_one_is_kept_until_it_is_trimmed() {
        let (mut wire, mut client) = pair().await;
        let texts = [0, 126, FRAGMENT_MAX, 70_000].map(|length| "x".repeat(length));
        for text in &texts {
            wire.hand_over(text);
        }
        assert_eq!(exchange(&mut wire, &mut client, 4).await, texts.map(Message::text));
        assert_eq!(wire.socket.get_ref().output.capacity(), 0);

        wire.hand_over("small");
        wire.trim();
        assert_eq!(exchange(&mut wire, &mut client, 1).await, [Message::text("small")]);
        assert!(wire.socket.get_ref().output.capacity() > 0);
        wire.trim();
        assert_eq!(wire.socket.get_ref().output.capacity(), 0);
    }

    #[tokio::test(start_paused = true)]
    async fn a_pong_waits_for_the_end_of_a_partly_written_frame() {
        let ((mut wire, mut client), text) = (pair().await, "x".repeat(5_000));
        wire.hand_over(&text);
        client.send(Message::Ping(Bytes::from_static(b"ping"))).await.unwrap();
        assert!(poll_fn(|cx| wire.poll(cx, true)).now_or_never().is_none());
        assert_eq!(wire.written(), 1_024);
        let expected = [Message::text(text), Message::Pong(Bytes::from_static(b"ping"))];
        assert_eq!(exchange(&mut wire, &mut client, 2).await, expected);
    }

    #[tokio::test(start_paused = true)]
    async fn pongs_do_not_accumulate_for_a_client_that_does_not_read() {
        let (mut wire, mut client) = pair().await;
        wire.trust();
        for _ in 0..200 {
            timeout(PATIENCE, client.send(Message::Ping(Bytes::from_static(&[0; 100])))).await.unwrap().unwrap();
            assert!(poll_fn(|cx| wire.poll(cx, true)).now_or_never().is_none());
        }
        wire.hand_over("last");
        let flushed = async move {
            assert!(matches!(poll_fn(|cx| wire.poll(cx, false)).await, WireEvent::Flushed));
            drop(wire);
        };
        let received = client.take_while(|message| std::future::ready(message.is_ok())).count();
        let ((), count) = timeout(PATIENCE, async { tokio::join!(flushed, received) }).await.unwrap();
        assert!((10..40).contains(&count), "{count} messages");
    }

    #[tokio::test(start_paused = true)]
    async fn the_reply_to_a_close_follows_the_queued_text() {
        let (mut wire, mut client) = pair().await;
        client.close(None).await.unwrap();
        assert!(matches!(poll_fn(|cx| wire.poll(cx, true)).await, WireEvent::Heard(Heard::Gone)));
        wire.hand_over("last");
        assert!(wire.answer_close());
        timeout(PATIENCE, poll_fn(|cx| wire.poll_closed(cx))).await.unwrap();
        drop(wire);
        let received: Vec<_> = client.take(2).map(Result::unwrap).collect().await;
        assert_eq!(received, [Message::text("last"), Message::Close(None)]);
    }
}
