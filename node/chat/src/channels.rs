//! Channels in the terminal chat.
//!
//! Owns: the member list, and looking up the names of members.
//! Must not know: how messages are sent or shown. A channel is a readable conversation.

use super::conversation::Conversation;
use super::view::View;
use messenger_client::{ClientError, Rest};
use messenger_proto::ids::{ThreadId, UserId};

/// The number of members that `/who` lists.
const PAGE_SIZE: u32 = 100;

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
            self.view.names.learn(self.messenger.rest(), std::iter::once(user)).await;
        }
    }
}
