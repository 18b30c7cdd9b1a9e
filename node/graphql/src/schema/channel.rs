//! The `Channel` type, which is a channel as the directory shows it, and the settings of a conversation that is a channel.
//!
//! Owns: their fields.
//! Must not know: who may see a channel.

use super::connection::page_size;
use super::message::Message;
use super::scalars::{ChannelVisibility, DateTime};
use crate::failure::Failure;
use crate::run::Run;
use async_graphql::{Context, ID, Object, SimpleObject};
use messenger_base::api::error::ApiError;
use messenger_base::api::view::MessageView;
use messenger_proto::channel::{self, ChannelEntry};
use messenger_service::channels;
use std::sync::Arc;

/// The settings of a channel.
#[derive(SimpleObject)]
pub(crate) struct ChannelSettings {
    visibility: ChannelVisibility,
    /// Whether new accounts join the channel.
    is_default: bool,
    /// Whether the channel is read-only.
    archived: bool,
    /// Whether only its admins can list its members.
    hide_members: bool,
}

impl From<channel::ChannelSettings> for ChannelSettings {
    fn from(settings: channel::ChannelSettings) -> Self {
        let channel::ChannelSettings { visibility, is_default, archived, hides_members } = settings;
        Self { visibility: visibility.into(), is_default, archived, hide_members: hides_members }
    }
}

#[derive(Debug, Clone)]
pub(crate) struct Channel(pub(super) Arc<ChannelEntry>);

/// A channel in the directory. Once you have joined it, it is the conversation with the same id.
#[Object]
impl Channel {
    async fn id(&self) -> ID {
        ID(self.0.id.to_string())
    }

    async fn title(&self) -> Option<&str> {
        self.0.title.as_deref()
    }

    async fn description(&self) -> Option<&str> {
        self.0.description.as_deref()
    }

    async fn settings(&self) -> ChannelSettings {
        self.0.settings.into()
    }

    async fn member_count(&self) -> i32 {
        self.0.members.try_into().unwrap_or(i32::MAX)
    }

    /// Whether you are a member.
    async fn joined(&self) -> bool {
        self.0.joined
    }

    async fn created_at(&self) -> DateTime {
        DateTime(self.0.created_at)
    }

    async fn last_message_at(&self) -> Option<DateTime> {
        self.0.last_message_at.map(DateTime)
    }

    /// The newest messages, newest first. A public channel does not require membership.
    async fn recent_messages(&self, ctx: &Context<'_>, first: Option<i32>) -> Result<Vec<Message>, Failure> {
        let (run, limit) = (Run::of(ctx), page_size(first)?);
        let _turn = run.begin_read("previewChannel").await?;
        let messages = channels::preview(run.actor(), self.0.id, limit).await?.messages;
        run.add_loaded(messages.iter().map(MessageView::size_hint).sum());
        Ok(messages.iter().map(Message::of).collect::<Result<_, ApiError>>()?)
    }
}
