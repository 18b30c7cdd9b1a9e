//! Reading and changing messages that were sent.
//!
//! Owns: the exported calls for history, edits, deletion, reactions and read markers.
//! Must not know: whether a thread is encrypted.

use crate::client::Client;
use crate::convert::{convert_all, parse, parse_optional, signed, unsigned};
use crate::error::Result;
use crate::message::Message;
use messenger_client::messenger as rust;

/// One version of an edited message.
#[derive(uniffi::Record)]
pub struct MessageVersion {
    pub version: i64,
    pub edited_at: String,
    pub reason: Option<String>,
    /// Absent if this device cannot read the version.
    pub text: Option<String>,
}

impl From<rust::Version> for MessageVersion {
    fn from(it: rust::Version) -> Self {
        Self { version: signed(it.version), edited_at: it.edited_at, reason: it.reason, text: it.text }
    }
}

#[uniffi::export]
impl Client {
    /// Returns the last `count` messages (up to 1,000) before the message `before`, oldest first.
    pub async fn history(&self, thread: String, count: i32, before: Option<String>) -> Result<Vec<Message>> {
        let (thread, count, before) = (parse(&thread)?, unsigned("count", count)?, parse_optional(before.as_deref())?);
        self.call(move |messenger| async move { Ok(convert_all(messenger.history(thread, count, before).await?)) })
            .await
    }

    /// Returns history from this device's store, without a request.
    pub async fn stored_history(&self, thread: String, count: i32, before: Option<String>) -> Result<Vec<Message>> {
        let (thread, count, before) = (parse(&thread)?, unsigned("count", count)?, parse_optional(before.as_deref())?);
        self.call_blocking(move |messenger| Ok(convert_all(messenger.stored_history(thread, count, before)?))).await
    }

    /// Returns one message.
    pub async fn get_message(&self, thread: String, id: String) -> Result<Option<Message>> {
        let (thread, id) = (parse(&thread)?, parse(&id)?);
        self.call(move |messenger| async move { Ok(messenger.message(thread, id).await?.map(Message::from)) }).await
    }

    /// Replaces the text of one of the user's messages.
    pub async fn edit(&self, thread: String, id: String, text: String, reason: Option<String>) -> Result<()> {
        let (thread, id) = (parse(&thread)?, parse(&id)?);
        self.call(move |messenger| async move { Ok(messenger.edit(thread, id, &text, reason.as_deref()).await?) }).await
    }

    /// Returns the versions of a message.
    pub async fn edits(&self, thread: String, id: String) -> Result<Vec<MessageVersion>> {
        let (thread, id) = (parse(&thread)?, parse(&id)?);
        self.call(move |messenger| async move { Ok(convert_all(messenger.edits(thread, id).await?)) }).await
    }

    /// Deletes a message for all members.
    pub async fn delete(&self, id: String) -> Result<()> {
        self.call(|messenger| async move { Ok(messenger.delete(parse(&id)?).await?) }).await
    }

    /// Adds a reaction.
    pub async fn react(&self, id: String, emoji: String) -> Result<()> {
        self.call(|messenger| async move { Ok(messenger.react(parse(&id)?, &emoji).await?) }).await
    }

    /// Removes a reaction.
    pub async fn unreact(&self, id: String, emoji: String) -> Result<()> {
        self.call(|messenger| async move { Ok(messenger.unreact(parse(&id)?, &emoji).await?) }).await
    }

    /// Marks a thread as read up to and including a message.
    pub async fn mark_read(&self, thread: String, up_to: String) -> Result<()> {
        let (thread, up_to) = (parse(&thread)?, parse(&up_to)?);
        self.call(move |messenger| async move { Ok(messenger.mark_read(thread, up_to).await?) }).await
    }
}
