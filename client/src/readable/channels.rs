//! Typed REST calls for channels, and for the paged member list.
//!
//! Owns: their paths and JSON types.
//! Must not know: how messages are sent or received. A channel is a readable thread, and uses the same calls for that.
//! Invariants: every POST carries an `Idempotency-Key`; unknown members of a response are ignored.

use super::calls::with_query;
use crate::call::{Call, IDEMPOTENCY_KEY, from_json, json_text, key_value};
use crate::error::ClientError;
use crate::model::{Message, MessagePage};
use crate::model::{Participant, Thread};
use crate::rest::Rest;
use crate::text::shown;
use http::Method;
use messenger_proto::ids::{ThreadId, UserId};
use serde::{Deserialize, Serialize};
use serde_json::json;

/// Who can find and join a channel.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Visibility {
    /// Every user.
    Public,
    /// Only users who are added or invited. An unknown value is read as this.
    #[serde(other)]
    Private,
}

/// A channel to create.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct NewChannel {
    /// Its name.
    pub title: String,
    /// Who can find and join it.
    pub visibility: Visibility,
    /// What it is for.
    pub description: Option<String>,
    /// Up to 249 initial members besides the creator.
    pub participants: Vec<UserId>,
    /// Whether new accounts join it. Only server admins may set this.
    pub is_default: bool,
}

impl NewChannel {
    /// A channel whose only member is its creator.
    #[must_use]
    pub fn new(title: impl Into<String>, visibility: Visibility) -> Self {
        Self { title: title.into(), visibility, description: None, participants: Vec::new(), is_default: false }
    }
}

/// An entry of the channel directory.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct Channel {
    /// The id of its thread.
    #[serde(with = "shown")]
    pub id: ThreadId,
    /// Its name.
    #[serde(default)]
    pub title: Option<String>,
    /// What it is for.
    #[serde(default)]
    pub description: Option<String>,
    /// Who can find and join it.
    pub visibility: Visibility,
    /// Whether new accounts join it.
    #[serde(rename = "default")]
    pub is_default: bool,
    /// Whether it is read-only.
    pub archived: bool,
    /// The number of members.
    pub member_count: u32,
    /// Whether the user is a member.
    pub joined: bool,
}

/// Which public channels to list.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct ChannelQuery {
    /// Words that must all occur in the title or the description.
    pub words: Option<String>,
    /// Whether to include archived channels.
    pub archived: bool,
    /// The page size, from 1 to 100.
    pub page_size: Option<u32>,
    /// The `next_cursor` of the previous page.
    pub cursor: Option<String>,
}

/// A page of the channel directory.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ChannelPage {
    /// The channels, sorted by title.
    pub channels: Vec<Channel>,
    /// The cursor of the next page, or `None` on the last page.
    #[serde(default)]
    pub next_cursor: Option<String>,
}

/// A change to a channel's settings. `None` leaves a setting unchanged.
#[derive(Debug, Clone, Default, Serialize)]
#[non_exhaustive]
pub struct ChannelChange {
    /// Who can find and join it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub visibility: Option<Visibility>,
    /// Whether it is read-only.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub archived: Option<bool>,
    /// Whether new accounts join it. Only server admins may change this.
    #[serde(rename = "default", skip_serializing_if = "Option::is_none")]
    pub is_default: Option<bool>,
    /// Whether only its admins can list its members.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hide_members: Option<bool>,
}

/// A page of the members of a channel or a group.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct MemberPage {
    /// Admins first, and then in order of joining.
    pub participants: Vec<Participant>,
    /// The number of members on all pages.
    pub member_count: u32,
    /// The cursor of the next page, or `None` on the last page.
    #[serde(default)]
    pub next_cursor: Option<String>,
}

impl Thread {
    /// Whether this is a channel. Its `participants` are then only the user and some admins; [`Rest::members`] lists everyone.
    #[must_use]
    pub fn is_channel(&self) -> bool {
        self.kind == "CHANNEL"
    }
}

impl Rest {
    /// Creates a channel. Repeating the call with the same key returns the same channel.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn create_channel(&self, channel: &NewChannel, key: &str) -> Result<Thread, ClientError> {
        let participants: Vec<&str> = channel.participants.iter().map(UserId::as_str).collect();
        let mut body = json!({"type": "CHANNEL", "title": channel.title, "visibility": channel.visibility});
        body["participants"] = participants.into();
        if let Some(description) = &channel.description {
            body["description"] = description.as_str().into();
        }
        if channel.is_default {
            body["default"] = true.into();
        }
        let call = Call::new(Method::POST, "/v1/threads").body(body.to_string());
        from_json(&self.call(call.header(IDEMPOTENCY_KEY, key_value(key)?)).await?)
    }

    /// Returns a page of the public channels.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn channels(&self, query: &ChannelQuery) -> Result<ChannelPage, ClientError> {
        let parameters = [
            ("q", query.words.clone()),
            ("archived", query.archived.then(|| "true".to_owned())),
            ("page_size", query.page_size.map(|size| size.to_string())),
            ("cursor", query.cursor.clone()),
        ];
        self.read(with_query("/v1/channels".into(), &parameters)).await
    }

    /// Returns a public channel, or a private one that the user is a member of.
    ///
    /// # Errors
    /// [`ClientError`]; the code `not_found` for any other id.
    pub async fn channel(&self, channel: ThreadId) -> Result<Channel, ClientError> {
        self.read(format!("/v1/channels/{channel}")).await
    }

    /// Returns the newest messages of a public channel, newest first, without joining it.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn preview_channel(&self, channel: ThreadId, count: u32) -> Result<Vec<Message>, ClientError> {
        let page: MessagePage = self.read(format!("/v1/channels/{channel}/messages?page_size={count}")).await?;
        Ok(page.messages)
    }

    /// Joins a public channel. It changes nothing for a member. To leave, use [`Rest::remove_participant`].
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn join_channel(&self, channel: ThreadId) -> Result<Thread, ClientError> {
        let call = Call::new(Method::POST, format!("/v1/channels/{channel}/join"));
        from_json(&self.call(call.header(IDEMPOTENCY_KEY, key_value(&crate::fresh_key())?)).await?)
    }

    /// Changes a channel's settings, as one of its admins or as a server admin.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn update_channel(&self, channel: ThreadId, change: &ChannelChange) -> Result<Channel, ClientError> {
        let call = Call::new(Method::PATCH, format!("/v1/channels/{channel}")).body(json_text(change)?);
        from_json(&self.call(call).await?)
    }

    /// Returns a page of the members of a channel or a group.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn members(
        &self,
        thread: ThreadId,
        page_size: Option<u32>,
        cursor: Option<&str>,
    ) -> Result<MemberPage, ClientError> {
        let parameters = [("page_size", page_size.map(|size| size.to_string())), ("cursor", cursor.map(str::to_owned))];
        self.read(with_query(format!("/v1/threads/{thread}/participants"), &parameters)).await
    }
}
