//! Use cases of channels.
//!
//! Owns: the directory across shards, previews, joining, settings, pages of members, and the default channels of a new account.
//! Must not know: who is a server admin. The caller checks that.
//! Invariants: a page of the directory fails if a shard does not respond, so following the cursors never skips a channel.

mod defaults;
pub mod names;
mod workspace_name;

pub use defaults::{DefaultsLookup, join_defaults};

use crate::actor::Actor;
use crate::actor::idempotency::Origin;
use crate::{threads, users};
use messenger_proto::channel::{
    ChannelChange, ChannelEntry, ChannelPlace, ChannelPreview, ChannelPreviewQuery, ChannelVisibility, ChannelsAnswer,
    ChannelsQuery, DEFAULT_CHANNELS_MAX, DefaultChannelsQuery, JoinBasis, JoinChannel, MemberPlace, MembersAnswer,
    MembersQuery, UpdateChannel,
};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::model::{Role, Thread};
use messenger_proto::user_roles::Permission;

/// The channels to list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listing {
    /// The result of [`words`].
    pub words: Vec<String>,
    /// Includes private channels. Only for server admins and backends.
    pub private_too: bool,
    /// Includes archived channels.
    pub archived_too: bool,
    /// The end of the previous page.
    pub after: Option<ChannelPlace>,
    /// The maximum number of channels.
    pub limit: u32,
}

/// Splits a search text into the words that a channel must contain. A leading `#` is ignored.
#[must_use]
pub fn words(text: &str) -> Vec<String> {
    let words = text.split_whitespace().map(|word| word.trim_start_matches(['#', '＃']).to_lowercase());
    words.filter(|word| !word.is_empty()).collect()
}

/// Returns a page of the directory, sorted by title, and the position after which the next page starts.
///
/// # Errors
/// A shard's refusal.
pub async fn list(actor: Actor<'_>, listing: Listing) -> Result<(Vec<ChannelEntry>, Option<ChannelPlace>), Refusal> {
    actor.refuse_guest().await?;
    actor.permit(Permission::FindChannels).await?;
    let Listing { words, private_too, archived_too, after, limit } = listing;
    let viewer = actor.identity.user.clone();
    let mut query = ChannelsQuery { viewer, visibility: ChannelVisibility::Public, words, archived_too, after, limit };
    let mut results = actor.router.ask_all(&query, actor.deadline).await;
    if private_too {
        query.visibility = ChannelVisibility::Private;
        results.extend(actor.router.ask_all(&query, actor.deadline).await);
    }
    let parts = results.into_iter().map(|(_, result)| result).collect::<Result<Vec<_>, _>>()?;
    Ok(merge(parts, limit as usize))
}

fn merge(parts: Vec<ChannelsAnswer>, limit: usize) -> (Vec<ChannelEntry>, Option<ChannelPlace>) {
    // Beyond the position at which a shard stopped, that shard may have channels that it has not returned.
    let mut next = parts.iter().filter_map(|part| part.stopped_at.clone()).min();
    let mut found: Vec<_> = parts.into_iter().flat_map(|part| part.channels).collect();
    found.retain(|channel| next.as_ref().is_none_or(|next| channel.place <= *next));
    found.sort_unstable_by(|a, b| a.place.cmp(&b.place));
    found.dedup_by(|a, b| a.place == b.place);
    if found.len() > limit {
        found.truncate(limit);
        next = found.last().map(|last| last.place.clone());
    }
    (found.into_iter().map(|channel| channel.entry).collect(), next)
}

/// Returns a channel that is public or has the actor as a member, with up to `limit` of its newest messages. A guest or a
/// restricted user must be a member.
///
/// # Errors
/// A shard's refusal.
pub async fn preview(actor: Actor<'_>, thread: ThreadId, limit: u32) -> Result<ChannelPreview, Refusal> {
    if actor.sees_only_members().await? {
        threads::one(actor, thread).await?;
    }
    let blocked = if limit == 0 { Vec::new() } else { users::blocks(actor).await? };
    let (viewer, device) = (actor.identity.user.clone(), actor.identity.device.clone());
    actor.ask(ChannelPreviewQuery { thread, viewer, device, limit, blocked }).await
}

/// Joins a public channel. A server admin can join any channel, and becomes one of its admins.
///
/// # Errors
/// [`ErrorCode::Conflict`] if the actor is in too many threads; a shard's refusal.
pub async fn join(actor: Actor<'_>, thread: ThreadId, as_server_admin: bool) -> Result<Thread, Refusal> {
    actor.refuse_guest().await?;
    actor.permit(Permission::FindChannels).await?;
    let access = Some(threads::prepare_join(actor, thread).await?);
    let basis = if as_server_admin { JoinBasis::ServerAdmin } else { JoinBasis::Public };
    let reply = actor.do_once(JoinChannel { thread, user: actor.identity.user.clone(), basis, access }).await?;
    Ok(actor.redact_thread(reply.thread, &[], [false; 3]))
}

/// Changes a channel.
///
/// # Errors
/// [`ErrorCode::QuotaExceeded`] if there are too many default channels; a shard's refusal.
pub async fn update(
    actor: Actor<'_>,
    thread: ThreadId,
    change: ChannelChange,
    as_server_admin: bool,
) -> Result<ChannelEntry, Refusal> {
    actor.refuse_guest().await?;
    if change.visibility == Some(ChannelVisibility::Public) {
        actor.permit(Permission::PublishChannels).await?;
    }
    if as_server_admin && change.is_default == Some(true) {
        check_default_limit(actor, thread).await?;
    }
    if change.archived == Some(true) || (as_server_admin && change.is_default == Some(false)) {
        Box::pin(workspace_name::keep(actor, thread, as_server_admin)).await?;
    }
    let access = if as_server_admin { Some(threads::begin(actor, thread).await?) } else { None };
    let may_name = change.title.is_some() || change.visibility.is_some();
    let op = UpdateChannel {
        thread,
        actor: actor.identity.user.clone(),
        change,
        as_server_admin,
        access,
        name_permit: None,
    };
    let title = op.change.title.as_ref().and_then(|title| title.to.as_deref());
    let run = |name_permit| actor.run(Origin::unremembered(), 0, UpdateChannel { name_permit, ..op.clone() });
    Ok(actor.redact_channel(names::with_permit(actor, (thread, may_name, title), run).await?.body))
}

/// Rejects making `thread` a default channel if there are too many.
pub(crate) async fn check_default_limit(actor: Actor<'_>, thread: ThreadId) -> Result<(), Refusal> {
    let mut others = 0;
    for (_, result) in actor.router.ask_all(&DefaultChannelsQuery {}, actor.deadline).await {
        others += result?.threads.iter().filter(|other| **other != thread).count();
    }
    if others >= DEFAULT_CHANNELS_MAX {
        let detail = format!("A cluster can have at most {DEFAULT_CHANNELS_MAX} default channels.");
        return Err(Refusal::new(ErrorCode::QuotaExceeded, detail));
    }
    Ok(())
}

/// Rejects a write to an archived channel that no shard would reject, such as a private message.
///
/// # Errors
/// [`ErrorCode::Forbidden`].
pub fn check_open(thread: &Thread) -> Result<(), Refusal> {
    if thread.channel.is_some_and(|channel| channel.settings.archived) {
        return Err(Refusal::new(ErrorCode::Forbidden, "The channel is archived."));
    }
    Ok(())
}

/// The members to list.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct MemberFilter {
    /// Only members with this role.
    pub role: Option<Role>,
    /// Only these users, unless the list is empty.
    pub users: Vec<UserId>,
}

/// Returns a page of the members of a thread of any kind.
///
/// # Errors
/// The shard's refusal.
pub async fn members(
    actor: Actor<'_>,
    thread: ThreadId,
    MemberFilter { role, users }: MemberFilter,
    after: Option<MemberPlace>,
    limit: u32,
) -> Result<MembersAnswer, Refusal> {
    actor.ask(MembersQuery { thread, viewer: actor.identity.user.clone(), role, users, after, limit }).await
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::channel::{ChannelSettings, PlacedChannel};
    use messenger_proto::ids::Millis;

    fn place(n: u8) -> ChannelPlace {
        ChannelPlace { name: vec![n].into(), thread: ThreadId([n; 16]) }
    }

    fn part(found: &[u8], stopped_at: Option<u8>) -> ChannelsAnswer {
        let settings = ChannelSettings {
            visibility: ChannelVisibility::Public,
            is_default: false,
            archived: false,
            hides_members: false,
        };
        let entry = |n: u8| ChannelEntry {
            id: ThreadId([n; 16]),
            title: None,
            description: None,
            picture: None,
            settings,
            members: n.into(),
            created_at: Millis(0),
            created_by: UserId::new("alice").unwrap(),
            last_message_at: None,
            joined: false,
        };
        let channels = found.iter().map(|n| PlacedChannel { place: place(*n), entry: entry(*n) }).collect();
        ChannelsAnswer { channels, stopped_at: stopped_at.map(place) }
    }

    fn merged(parts: Vec<ChannelsAnswer>, limit: usize) -> (Vec<u32>, Option<ChannelPlace>) {
        let (entries, next) = merge(parts, limit);
        (entries.iter().map(|entry| entry.members).collect(), next)
    }

    #[test]
    fn a_page_ends_at_its_limit_or_where_the_first_shard_stopped() {
        assert_eq!(merged(vec![part(&[1, 4], None), part(&[2, 3], None)], 4), (vec![1, 2, 3, 4], None));
        assert_eq!(merged(vec![part(&[1, 4], None), part(&[2, 3], None)], 3), (vec![1, 2, 3], Some(place(3))));
        assert_eq!(merged(vec![part(&[1, 9], None), part(&[2], Some(5))], 4), (vec![1, 2], Some(place(5))));
        assert_eq!(merged(vec![part(&[9], None), part(&[], Some(5))], 4), (vec![], Some(place(5))));
    }

    #[test]
    fn a_search_ignores_case_and_a_leading_hash() {
        assert_eq!(words("  #Team  BÜRO # "), ["team", "büro"]);
    }
}
