//! Reading and changing messages that were sent.
//!
//! Owns: the exported calls for history, edits, deletion, reactions and read markers.
//! Must not know: whether a thread is encrypted.

use crate::client::Client;
use crate::convert::{convert_all, parse, parse_all, parse_optional, signed, unsigned};
use crate::error::{Result, SdkError};
use crate::message::Message;
use messenger_client::messenger as rust;
use std::time::{Duration, UNIX_EPOCH};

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

/// A reaction and its time.
#[derive(uniffi::Record)]
pub struct TimedReaction {
    pub emoji: String,
    pub user_id: String,
    /// Absent if the reaction was added before cluster version 8.
    pub reacted_at: Option<String>,
}

impl From<rust::TimedReaction> for TimedReaction {
    fn from(it: rust::TimedReaction) -> Self {
        Self { emoji: it.emoji, user_id: it.by.to_string(), reacted_at: it.at }
    }
}

/// An exclusive bound of a range of messages.
#[derive(uniffi::Enum)]
pub enum HistoryBound {
    Id { id: String },
    Time { unix_ms: i64 },
}

impl HistoryBound {
    fn parse(self) -> Result<rust::Bound> {
        Ok(match self {
            Self::Id { id } => rust::Bound::Message(parse(&id)?),
            Self::Time { unix_ms } => {
                rust::Bound::Time(UNIX_EPOCH + Duration::from_millis(unix_ms.try_into().unwrap_or(0)))
            }
        })
    }
}

/// A subset of a thread's messages.
#[derive(uniffi::Enum)]
pub enum HistoryFilter {
    /// The replies under a root message.
    Replies {
        root_id: String,
    },
    WithoutReplies,
    /// The messages that have files.
    Media,
}

impl HistoryFilter {
    fn parse(self) -> Result<rust::Filter> {
        Ok(match self {
            Self::Replies { root_id } => rust::Filter::Replies(parse(&root_id)?),
            Self::WithoutReplies => rust::Filter::WithoutReplies,
            Self::Media => rust::Filter::Media,
        })
    }
}

#[uniffi::export]
impl Client {
    /// Returns up to `count` messages (1,000 at most), oldest first: the first ones if `after` is set, and otherwise the last ones.
    pub async fn history(
        &self,
        thread: String,
        count: i32,
        before: Option<HistoryBound>,
        after: Option<HistoryBound>,
        filter: Option<HistoryFilter>,
    ) -> Result<Vec<Message>> {
        let (thread, mut query) = (parse(&thread)?, rust::MessageQuery::new(unsigned("count", count)?));
        query.until = before.map(HistoryBound::parse).transpose()?;
        query.since = after.map(HistoryBound::parse).transpose()?;
        query.filter = filter.map(HistoryFilter::parse).transpose()?;
        self.call(move |messenger| async move { Ok(convert_all(messenger.messages(thread, query).await?)) }).await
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

    /// Replaces the metadata of one of the user's messages with a JSON object.
    pub async fn set_metadata(&self, thread: String, id: String, metadata_json: String) -> Result<()> {
        let (thread, id) = (parse(&thread)?, parse(&id)?);
        let metadata: serde_json::Map<String, serde_json::Value> =
            serde_json::from_str(&metadata_json).map_err(|_| SdkError::invalid("metadata must be a JSON object"))?;
        self.call(move |messenger| async move { Ok(messenger.set_metadata(thread, id, metadata).await?) }).await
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

    /// Permanently deletes messages from all of the user's devices. The other members still see them.
    pub async fn delete_for_me(&self, thread: String, ids: Vec<String>) -> Result<()> {
        let (thread, ids) = (parse(&thread)?, parse_all(&ids)?);
        self.call(move |messenger| async move { Ok(messenger.delete_for_me(thread, &ids).await?) }).await
    }

    /// Returns the reactions to a message, with the time of each.
    pub async fn reactions(&self, id: String) -> Result<Vec<TimedReaction>> {
        self.call(|messenger| async move { Ok(convert_all(messenger.reactions(parse(&id)?).await?)) }).await
    }

    /// Adds a reaction.
    pub async fn react(&self, id: String, emoji: String) -> Result<()> {
        self.call(|messenger| async move { Ok(messenger.react(parse(&id)?, &emoji).await?) }).await
    }

    /// Removes a reaction.
    pub async fn unreact(&self, id: String, emoji: String) -> Result<()> {
        self.call(|messenger| async move { Ok(messenger.unreact(parse(&id)?, &emoji).await?) }).await
    }

    /// Sets or clears a thread's unread marker on all of the user's devices. Reading does not clear it.
    pub async fn mark_unread(&self, thread: String, is_marked: bool) -> Result<()> {
        self.call(move |messenger| async move { Ok(messenger.mark_unread(parse(&thread)?, is_marked).await?) }).await
    }

    /// Marks a thread as read up to and including a message.
    pub async fn mark_read(&self, thread: String, up_to: String) -> Result<()> {
        let (thread, up_to) = (parse(&thread)?, parse(&up_to)?);
        self.call(move |messenger| async move { Ok(messenger.mark_read(thread, up_to).await?) }).await
    }
}
