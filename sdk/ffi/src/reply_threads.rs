//! Reply threads.
//!
//! Owns: their exported records and calls.
//! Must not know: the replies themselves, which are part of the history.

use crate::client::Client;
use crate::convert::{convert_all, optional_id, parse, signed};
use crate::error::Result;
use crate::message::Message;
use messenger_client::messenger as rust;

/// The replies under a root message, and the user's state in them.
#[derive(uniffi::Record)]
pub struct ReplyThread {
    pub thread_id: String,
    pub root_id: String,
    /// Absent after `set_following` and `mark_replies_read`, and if this device lacks the message.
    pub root: Option<Message>,
    /// Excludes deleted replies.
    pub reply_count: i64,
    pub last_reply_id: Option<String>,
    pub last_reply_at: Option<String>,
    pub following: bool,
    pub last_read_id: Option<String>,
    /// Up to 100. It is 0 unless the user follows the reply thread.
    pub unread_count: i64,
    pub unread_mentions: i64,
}

impl From<rust::ReplyThread> for ReplyThread {
    fn from(it: rust::ReplyThread) -> Self {
        Self {
            thread_id: it.thread_id.to_string(),
            root_id: it.root_id.to_string(),
            root: it.root.map(Message::from),
            reply_count: signed(it.reply_count),
            last_reply_id: optional_id(it.last_reply_id),
            last_reply_at: it.last_reply_at,
            following: it.following,
            last_read_id: optional_id(it.last_read_id),
            unread_count: it.unread_count.into(),
            unread_mentions: it.unread_mentions.into(),
        }
    }
}

/// A page of reply threads.
#[derive(uniffi::Record)]
pub struct ReplyThreadPage {
    pub reply_threads: Vec<ReplyThread>,
    pub next_cursor: Option<String>,
}

impl From<rust::ReplyThreadPage> for ReplyThreadPage {
    fn from(page: rust::ReplyThreadPage) -> Self {
        Self { reply_threads: convert_all(page.reply_threads), next_cursor: page.next_cursor }
    }
}

#[uniffi::export]
impl Client {
    /// Returns the state of the reply thread under a message.
    pub async fn reply_thread(&self, root_id: String) -> Result<ReplyThread> {
        self.call(|messenger| async move { Ok(messenger.reply_thread(parse(&root_id)?).await?.into()) }).await
    }

    /// Returns a page of a thread's reply threads, newest root first.
    pub async fn reply_threads(&self, thread: String, cursor: Option<String>) -> Result<ReplyThreadPage> {
        let thread = parse(&thread)?;
        self.call(move |messenger| async move { Ok(messenger.reply_threads(thread, cursor.as_deref()).await?.into()) })
            .await
    }

    /// Returns a page of the reply threads that the user follows, latest reply first.
    pub async fn followed(&self, cursor: Option<String>) -> Result<ReplyThreadPage> {
        self.call(|messenger| async move { Ok(messenger.followed(cursor.as_deref()).await?.into()) }).await
    }

    /// Starts or stops notifications and the unread count for the replies under a message.
    pub async fn set_following(&self, root_id: String, is_following: bool) -> Result<ReplyThread> {
        let root = parse(&root_id)?;
        self.call(move |messenger| async move { Ok(messenger.set_following(root, is_following).await?.into()) }).await
    }

    /// Marks the replies under a message as read, up to and including one of them.
    pub async fn mark_replies_read(&self, root_id: String, up_to: String) -> Result<ReplyThread> {
        let (root, up_to) = (parse(&root_id)?, parse(&up_to)?);
        self.call(move |messenger| async move { Ok(messenger.mark_replies_read(root, up_to).await?.into()) }).await
    }
}
