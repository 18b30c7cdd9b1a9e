//! Channels in the terminal chat.
//!
//! Owns: finding a channel by its name or id, joining it, and the member list.
//! Must not know: how messages are sent or shown. A channel is a readable conversation.
//! Invariants: a channel is joined only if the name matches exactly one public channel, because anyone can reuse a name.

use super::conversation::{ChatError, Conversation};
use super::view::View;
use messenger_client::readable::{ChannelQuery, ThreadInfo};
use messenger_client::{ClientError, Rest};
use messenger_proto::ids::{ThreadId, UserId};

/// Pages of a list that are searched.
const PAGES_MAX: usize = 100;
const PAGE_SIZE: u32 = 100;

/// Returns the user's channel with this name or id, or else joins the public one.
pub(super) async fn open(rest: &Rest, name: &str) -> Result<ThreadInfo, ChatError> {
    let name = name.strip_prefix('#').unwrap_or(name);
    let mut found = match name.parse::<ThreadId>() {
        Ok(id) => vec![id],
        Err(_) => own_named(rest, name).await?,
    };
    if found.is_empty() {
        found = public_named(rest, name).await?;
    }
    let id = match found[..] {
        [id] => id,
        [] => return Err(ChatError::NoChannel(name.to_owned())),
        _ => return Err(ChatError::AmbiguousChannel(found.iter().map(ToString::to_string).collect())),
    };
    // A member needs no write permission to read, and can still open an archived channel.
    if !rest.channel(id).await?.joined {
        rest.join_channel(id).await?;
    }
    Ok(rest.thread_info(id).await?)
}

async fn own_named(rest: &Rest, name: &str) -> Result<Vec<ThreadId>, ClientError> {
    let (mut found, mut cursor) = (Vec::new(), None);
    for _ in 0..PAGES_MAX {
        let page = rest.threads(Some(PAGE_SIZE), cursor.as_deref()).await?;
        let channels = page.threads.iter().map(|listed| &listed.thread).filter(|thread| thread.is_channel());
        found.extend(channels.filter(|channel| channel.title.as_deref() == Some(name)).map(|channel| channel.id));
        cursor = page.next_cursor;
        if cursor.is_none() {
            break;
        }
    }
    Ok(found)
}

async fn public_named(rest: &Rest, name: &str) -> Result<Vec<ThreadId>, ClientError> {
    let (mut found, mut query) = (Vec::new(), ChannelQuery::default());
    (query.words, query.page_size) = (Some(name.to_owned()), Some(PAGE_SIZE));
    for _ in 0..PAGES_MAX {
        let page = rest.channels(&query).await?;
        found.extend(page.channels.iter().filter(|channel| channel.title.as_deref() == Some(name)).map(|it| it.id));
        query.cursor = page.next_cursor;
        if query.cursor.is_none() {
            break;
        }
    }
    Ok(found)
}

/// The first page of a channel's members, and their total number.
pub(super) async fn who(rest: &Rest, view: &mut View, channel: ThreadId) -> Result<String, ClientError> {
    let page = rest.members(channel, Some(PAGE_SIZE), None).await?;
    view.names.learn(rest, page.participants.iter().map(|member| &member.user_id)).await;
    let total = view.notice(&format!("showing {} of {} members", page.participants.len(), page.member_count));
    Ok(format!("{}\n{total}", view.who(&page.participants, &[])))
}

impl Conversation {
    /// Looks up a user's name when it is first needed, because a channel does not list its members.
    pub(super) async fn learn_channel_member(&mut self, user: &UserId) {
        if self.thread.is_channel() {
            self.view.names.learn(&self.rest, std::iter::once(user)).await;
        }
    }
}
