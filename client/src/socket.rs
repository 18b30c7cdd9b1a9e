//! One realtime connection.
//!
//! Owns: the handshake, reading and writing typed frames, close codes.
//! Must not know: reconnection, acknowledgements, what frames are for.
//! Invariants: every write has a deadline; after a close nothing is read.

use crate::address::ServerUrl;
use crate::error::{ClientError, Problem};
use crate::frames::{ClientFrame, Incoming, ServerFrame};
use crate::http1::TransportError;
use crate::live_task::ConnectionHistory;
use crate::model::encode_query;
use crate::readable::Readable;
use crate::rest::bearer;
use crate::wire::{self, Wire};
use bytes::Bytes;
use futures_util::{SinkExt, StreamExt};
use http::header::{AUTHORIZATION, RETRY_AFTER};
use messenger_proto::ids::{DeviceId, MessageId};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::client::IntoClientRequest;
use tokio_tungstenite::tungstenite::protocol::WebSocketConfig;
use tokio_tungstenite::tungstenite::{self, Message as WsMessage};
use tokio_tungstenite::{WebSocketStream, client_async_with_config};

/// A write that takes longer means the peer is gone.
const WRITE_LIMIT: Duration = Duration::from_secs(10);

/// The settings of a [`Socket`].
#[derive(Debug, Clone)]
pub struct SocketConfig {
    /// The node to connect to.
    pub server: ServerUrl,
    /// The bearer token that authenticates the connection.
    pub token: Arc<str>,
    /// The device to connect as. It must be the device that the token was issued for.
    pub device: DeviceId,
    /// The last message that the device processed. If later messages were already acknowledged, the server replays them
    /// too.
    pub last_seen: Option<MessageId>,
    /// The timeout for opening the connection.
    pub limit: Duration,
}

/// Why a connection ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CloseReason {
    /// The WebSocket close code, or `None` if the connection ended without one.
    pub code: Option<u16>,
    /// The reason in the close frame, or a description of the failure.
    pub reason: String,
}

impl CloseReason {
    /// The close code for a token that has expired or was revoked.
    pub const UNAUTHENTICATED: u16 = 4401;
    /// The close code for a connection that a newer one of the same device has replaced.
    pub const REPLACED: u16 = 4409;
    /// The close code for a protocol violation, such as too many invalid frames.
    pub const POLICY: u16 = 1008;

    fn broken(reason: impl Into<String>) -> Self {
        Self { code: None, reason: reason.into() }
    }
}

impl fmt::Display for CloseReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.code, self.reason.as_str()) {
            (Some(code), "") => write!(f, "closed with {code}"),
            (Some(code), reason) => write!(f, "closed with {code}: {reason}"),
            (None, reason) => f.write_str(reason),
        }
    }
}

/// The result of reading from a [`Socket`].
#[derive(Debug)]
pub enum SocketItem {
    /// A frame from the server.
    Frame(Incoming),
    /// The connection ended, or the server sent an invalid frame.
    Closed(CloseReason),
}

/// What a frame contains beyond its [`ServerFrame`].
#[derive(Default)]
pub(crate) struct FrameDetail {
    pub(crate) readable: Option<Readable>,
    /// The whole frame, if it is `hello` or its kind is unknown.
    pub(crate) json: Option<Box<serde_json::Value>>,
    /// The text of a `sent` frame. It is empty for other kinds.
    pub(crate) sent: Bytes,
    /// For a `reload` frame, the history of its connection.
    pub(crate) history: Option<Arc<ConnectionHistory>>,
}

/// The plain text of a frame that has no ciphertext. An edit is parsed again for it.
fn readable_of(frame: &ServerFrame, text: &str) -> Option<Readable> {
    match frame {
        ServerFrame::Message(message) if message.ciphertext.is_none() => message.readable.clone(),
        ServerFrame::Edit(edit) if edit.ciphertext.is_none() => Readable::of(&serde_json::from_str(text).ok()?),
        _ => None,
    }
}

/// A single WebSocket connection to the realtime API.
///
/// The caller must reply to pings, acknowledge frames and reconnect. [`Live`](crate::Live) does that automatically.
///
/// # Examples
///
/// ```no_run
/// use messenger_client::{ClientFrame, ServerFrame, Socket, SocketConfig, SocketItem};
/// use std::time::Duration;
///
/// # async fn example(token: &str) -> Result<(), Box<dyn std::error::Error>> {
/// let config = SocketConfig {
///     server: "https://chat.example".parse()?,
///     token: token.into(),
///     device: "laptop".parse()?,
///     last_seen: None,
///     limit: Duration::from_secs(5),
/// };
/// let mut socket = Socket::connect(&config).await?;
/// while let SocketItem::Frame(incoming) = socket.next().await {
///     let reply = match incoming.frame {
///         ServerFrame::Ping => ClientFrame::Pong,
///         frame => {
///             println!("{frame:?}");
///             ClientFrame::ClientAck { frame_seq: incoming.frame_seq }
///         }
///     };
///     socket.send(&reply).await.map_err(|reason| reason.to_string())?;
/// }
/// # Ok(())
/// # }
/// ```
pub struct Socket {
    stream: WebSocketStream<Wire>,
}

impl Socket {
    /// Opens a connection. The token is sent in the `Authorization` header.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the server rejects the connection, is unreachable or does not respond in time.
    pub async fn connect(config: &SocketConfig) -> Result<Self, ClientError> {
        Self::connect_resuming(config, None).await
    }

    /// Connects like [`Socket::connect`], and requests `revisions` in the `caught_up` frame. Pass `new` as `resume_id` for the first
    /// connection, and afterward the last `revisions.resume_id`.
    ///
    /// # Errors
    /// The same as [`Socket::connect`].
    pub async fn connect_resuming(config: &SocketConfig, resume_id: Option<&str>) -> Result<Self, ClientError> {
        Self::connect_at(config, resume_id, None).await
    }

    /// Connects like [`Socket::connect_resuming`], and presents a position: the `history` token of an earlier `hello`, optionally
    /// followed by a dot and the greatest message id seen. If it is from another history, a `reload` frame follows `hello`.
    ///
    /// # Errors
    /// The same as [`Socket::connect`].
    pub async fn connect_at(
        config: &SocketConfig,
        resume_id: Option<&str>,
        position: Option<&str>,
    ) -> Result<Self, ClientError> {
        Self::open(config, [("resume_id", resume_id), ("history", position)]).await
    }

    /// Connects like [`Socket::connect_resuming`], with `activity=watched`. The server then skips the threads that have not changed,
    /// and guarantees typing and presence only for the threads of the last `watch` frame.
    ///
    /// # Errors
    /// The same as [`Socket::connect`].
    pub async fn connect_watching(config: &SocketConfig, resume_id: Option<&str>) -> Result<Self, ClientError> {
        Self::open(config, [("resume_id", resume_id), ("activity", Some("watched"))]).await
    }

    async fn open(config: &SocketConfig, parameters: [(&str, Option<&str>); 2]) -> Result<Self, ClientError> {
        timeout(config.limit, Self::handshake(config, parameters))
            .await
            .map_err(|_| ClientError::TimedOut(config.limit))?
    }

    async fn handshake(config: &SocketConfig, parameters: [(&str, Option<&str>); 2]) -> Result<Self, ClientError> {
        let unreachable = |reason| ClientError::Unreachable { server: config.server.to_string(), reason };
        let mut url = format!("ws://{}/v1/realtime?device_id=", config.server.authority());
        encode_query(config.device.as_str(), &mut url);
        if let Some(id) = config.last_seen {
            url.push_str("&last_seen_id=");
            url.push_str(&id.to_string());
        }
        for (name, value) in parameters {
            if let Some(value) = value {
                url.extend(["&", name, "="]);
                encode_query(value, &mut url);
            }
        }
        let mut request = url.into_client_request().map_err(|e| ClientError::Protocol(e.to_string()))?;
        request.headers_mut().insert(AUTHORIZATION, bearer(&config.token)?);
        let stream = wire::open(&config.server, config.limit).await.map_err(|e| match e {
            TransportError::NotSent(reason) | TransportError::Lost(reason) => unreachable(reason),
        })?;
        // Small buffers: a bench holds thousands of these.
        let limits = WebSocketConfig::default().read_buffer_size(8 * 1024).write_buffer_size(0);
        match client_async_with_config(request, stream, Some(limits)).await {
            Ok((stream, _)) => Ok(Self { stream }),
            Err(tungstenite::Error::Http(answer)) => {
                let status = answer.status().as_u16();
                let seconds = answer.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok()?.parse().ok());
                let body = Bytes::from(answer.into_body().unwrap_or_default());
                Err(ClientError::Refused(Box::new(Problem::from_answer(
                    status,
                    seconds.map(Duration::from_secs),
                    &body,
                ))))
            }
            Err(other) => Err(unreachable(other.to_string())),
        }
    }

    /// Waits for the next frame. It is cancel-safe.
    pub async fn next(&mut self) -> SocketItem {
        self.next_full().await.0
    }

    /// Like [`Socket::next`], but also returns the text if the frame is a message or an edit in a readable thread.
    pub async fn next_full(&mut self) -> (SocketItem, Option<Readable>) {
        let (item, detail) = self.next_detailed().await;
        (item, detail.readable)
    }

    pub(crate) async fn next_detailed(&mut self) -> (SocketItem, FrameDetail) {
        match self.next_text().await {
            Err(reason) => (SocketItem::Closed(reason), FrameDetail::default()),
            Ok(text) => match Incoming::parse(&text) {
                Ok(incoming) => {
                    let readable = readable_of(&incoming.frame, &text);
                    let needs_json = matches!(incoming.frame, ServerFrame::Other(_) | ServerFrame::Hello(_));
                    let json = needs_json.then(|| serde_json::from_str(&text).ok()).flatten();
                    let is_sent = matches!(incoming.frame, ServerFrame::Sent { .. });
                    let sent = if is_sent { Bytes::from(text) } else { Bytes::new() };
                    (SocketItem::Frame(incoming), FrameDetail { readable, json, sent, history: None })
                }
                Err(e) => (SocketItem::Closed(CloseReason::broken(e.to_string())), FrameDetail::default()),
            },
        }
    }

    /// Waits for the next frame, and returns its text without parsing it.
    ///
    /// # Errors
    /// Returns [`CloseReason`] if the connection has ended.
    pub async fn next_text(&mut self) -> Result<tungstenite::Utf8Bytes, CloseReason> {
        loop {
            match self.stream.next().await {
                Some(Ok(WsMessage::Text(text))) => return Ok(text),
                Some(Ok(WsMessage::Close(Some(frame)))) => {
                    return Err(CloseReason { code: Some(frame.code.into()), reason: frame.reason.to_string() });
                }
                Some(Ok(WsMessage::Close(None))) => return Err(CloseReason::broken("closed without a code")),
                Some(Ok(WsMessage::Binary(_))) => return Err(CloseReason::broken("unexpected binary frame")),
                // Protocol-level pings are answered by the library.
                Some(Ok(WsMessage::Ping(_) | WsMessage::Pong(_) | WsMessage::Frame(_))) => {}
                Some(Err(e)) => return Err(CloseReason::broken(e.to_string())),
                None => return Err(CloseReason::broken("the connection ended")),
            }
        }
    }

    /// Sends a frame.
    ///
    /// # Errors
    /// Returns [`CloseReason`] if the connection has ended or the write takes longer than ten seconds.
    pub async fn send(&mut self, frame: &ClientFrame) -> Result<(), CloseReason> {
        self.send_text(frame.to_json()).await
    }

    /// Sends text without checking that it is a valid frame.
    ///
    /// # Errors
    /// The same as for [`Socket::send`].
    pub async fn send_text(&mut self, text: impl Into<tungstenite::Utf8Bytes>) -> Result<(), CloseReason> {
        self.send_raw(WsMessage::Text(text.into())).await
    }

    /// Sends any WebSocket message. This is intended for tests with invalid input.
    ///
    /// # Errors
    /// The same as for [`Socket::send`].
    pub async fn send_raw(&mut self, message: WsMessage) -> Result<(), CloseReason> {
        match timeout(WRITE_LIMIT, self.stream.send(message)).await {
            Err(_) => Err(CloseReason::broken("the server stopped reading")),
            Ok(Err(e)) => Err(CloseReason::broken(e.to_string())),
            Ok(Ok(())) => Ok(()),
        }
    }

    /// Closes the connection, and waits up to one second for the server to confirm.
    pub async fn close(mut self) {
        let farewell = async {
            if self.stream.close(None).await.is_ok() {
                while let Some(Ok(_)) = self.stream.next().await {}
            }
        };
        // Nothing is owed to a peer that does not answer.
        let _ = timeout(Duration::from_secs(1), farewell).await;
    }
}
