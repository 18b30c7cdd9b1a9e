//! Sending.
//!
//! Owns: the exported calls and records of the outbox.
//! Must not know: how messages are stored, ordered or retried.

use crate::bots::parse_card;
use crate::client::Client;
use crate::convert::{convert_all, optional_id, parse, parse_optional, signed, unsigned};
use crate::error::{Result, SdkError};
use crate::files::FileInfo;
use crate::message::Message;
use messenger_client::messenger as rust;
use messenger_proto::ids::ClientSeq;

/// The optional parts of a new message.
#[derive(uniffi::Record)]
pub struct SendOptions {
    /// The message to quote.
    #[uniffi(default = None)]
    pub reply_to: Option<String>,
    /// The first message of the reply thread to post in.
    #[uniffi(default = None)]
    pub root_id: Option<String>,
    #[uniffi(default = false)]
    pub parse_mentions: bool,
    /// Files that were uploaded to the same thread.
    #[uniffi(default = [])]
    pub files: Vec<FileInfo>,
    /// An idempotency key. A repeated call with the same thread and key queues nothing, even after a restart.
    #[uniffi(default = None)]
    pub key: Option<String>,
    /// The application's data, as a JSON object of up to 32 keys and 4,096 bytes. Readable threads only.
    #[uniffi(default = None)]
    pub metadata_json: Option<String>,
    /// A card, as a JSON object. The text is its fallback, and may be empty. Readable threads only.
    #[uniffi(default = None)]
    pub card_json: Option<String>,
    /// Starts a streamed message. Readable threads only.
    #[uniffi(default = false)]
    pub streaming: bool,
}

impl SendOptions {
    fn parse(self) -> Result<rust::SendOptions> {
        let mut options = rust::SendOptions::default();
        options.reply_to = parse_optional(self.reply_to.as_deref())?;
        options.root_id = parse_optional(self.root_id.as_deref())?;
        options.parse_mentions = self.parse_mentions;
        options.files = self.files.into_iter().map(FileInfo::parse).collect::<Result<_>>()?;
        options.key = self.key;
        options.metadata = serde_json::from_str(self.metadata_json.as_deref().unwrap_or("{}"))
            .map_err(|_| SdkError::invalid("metadata must be a JSON object"))?;
        options.card = self.card_json.as_deref().map(parse_card).transpose()?;
        options.streaming = self.streaming;
        Ok(options)
    }
}

/// A message in the outbox.
#[derive(uniffi::Record)]
pub struct QueuedMessage {
    pub client_seq: i64,
    pub thread_id: String,
    pub text: String,
    pub reply_to: Option<String>,
    pub root_id: Option<String>,
    pub files: Vec<FileInfo>,
    /// The error code, if the message was rejected.
    pub failure: Option<String>,
}

impl From<rust::QueuedMessage> for QueuedMessage {
    fn from(message: rust::QueuedMessage) -> Self {
        Self {
            client_seq: signed(message.client_seq.0),
            thread_id: message.thread_id.to_string(),
            text: message.text,
            reply_to: optional_id(message.reply_to),
            root_id: optional_id(message.root_id),
            files: convert_all(message.files),
            failure: message.failure,
        }
    }
}

fn parse_client_seq(number: i64) -> Result<ClientSeq> {
    unsigned("client_seq", number).map(ClientSeq)
}

#[uniffi::export]
impl Client {
    /// Stores a message in the outbox and returns its `client_seq`.
    pub async fn queue(&self, thread: String, text: String, options: SendOptions) -> Result<i64> {
        let (thread, options) = (parse(&thread)?, options.parse()?);
        self.call(move |messenger| async move { Ok(signed(messenger.queue(thread, &text, options).await?.0)) }).await
    }

    /// Queues a message and waits until it is committed. Cancelling the call leaves the message queued.
    pub async fn send(&self, thread: String, text: String, options: SendOptions) -> Result<Message> {
        let (thread, options) = (parse(&thread)?, options.parse()?);
        self.call(move |messenger| async move { Ok(messenger.send(thread, &text, options).await?.into()) }).await
    }

    /// Sends a copy of a message and its files to the thread `to`, and waits until it is committed.
    pub async fn forward(
        &self,
        thread: String,
        id: String,
        to: String,
        root_id: Option<String>,
        key: Option<String>,
    ) -> Result<Message> {
        let (thread, id, to) = (parse(&thread)?, parse(&id)?, parse(&to)?);
        let mut options = rust::ForwardOptions::default();
        (options.root_id, options.key) = (parse_optional(root_id.as_deref())?, key);
        self.call(move |messenger| async move { Ok(messenger.forward(thread, id, to, options).await?.into()) }).await
    }

    /// Waits until a queued message is committed.
    pub async fn sent(&self, thread: String, client_seq: i64) -> Result<Message> {
        let (thread, client_seq) = (parse(&thread)?, parse_client_seq(client_seq)?);
        self.call(move |messenger| async move { Ok(messenger.sent(thread, client_seq).await?.into()) }).await
    }

    /// Queues a reply and returns its `client_seq`. The same reply to the same message is queued only once.
    pub async fn reply(&self, thread: String, id: String, text: String) -> Result<i64> {
        let (thread, id) = (parse(&thread)?, parse(&id)?);
        self.call(move |messenger| async move { Ok(signed(messenger.reply_to(thread, id, &text).await?.0)) }).await
    }

    /// Waits until the outbox contains only rejected messages.
    pub async fn flush(&self) -> Result<()> {
        self.call(|messenger| async move { Ok(messenger.flush().await?) }).await
    }

    /// Returns the messages in the outbox, oldest first.
    pub async fn waiting(&self) -> Result<Vec<QueuedMessage>> {
        self.call(|messenger| async move { Ok(convert_all(messenger.waiting().await?)) }).await
    }

    /// Sends a rejected message again.
    pub async fn retry(&self, client_seq: i64) -> Result<()> {
        let client_seq = parse_client_seq(client_seq)?;
        self.call(move |messenger| async move { Ok(messenger.retry(client_seq).await?) }).await
    }

    /// Removes a message from the outbox.
    pub async fn discard(&self, client_seq: i64) -> Result<()> {
        let client_seq = parse_client_seq(client_seq)?;
        self.call(move |messenger| async move { Ok(messenger.discard(client_seq).await?) }).await
    }
}
