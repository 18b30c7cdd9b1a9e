//! Mentions of user groups.
//!
//! Owns: resolving the groups that a message mentions to the participants whom they reach.
//! Must not know: what a mention causes. The thread's shard treats those participants like users who are mentioned by id.
//! Invariants: a message without group mentions causes no query. Membership counts as of the send. A tenant has no groups.

use super::check_reader;
use super::names::Handle;
use crate::actor::Actor;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::ThreadId;
use messenger_proto::replies::Audience;
use messenger_proto::user_groups::{
    FindUserGroups, GROUP_MENTIONS_MAX, GroupMentions, GroupMentionsQuery, MENTIONED_PARTICIPANTS_MAX, MentionedGroup,
    ParticipantsAmong,
};
use std::collections::{BTreeMap, BTreeSet};

/// Completes the groups of an audience with their handles and participants, and drops those that do not exist. The thread's shard
/// rejects too many participants, after it has recognized a repeated send.
pub(crate) async fn resolve(actor: Actor<'_>, thread: ThreadId, audience: &mut Audience) -> Result<(), Refusal> {
    if actor.identity.user.tenant_name().is_some() {
        audience.groups.clear();
        return Ok(());
    }
    check_reader(actor).await?;
    let query = GroupMentionsQuery { groups: audience.groups.iter().map(|group| group.id).collect() };
    let GroupMentions { groups, members } = actor.ask(query).await?;
    audience.groups = groups;
    if !members.is_empty() && !audience.everyone {
        let query = ParticipantsAmong { thread, viewer: actor.identity.user.clone(), users: members };
        audience.group_members = actor.ask(query).await?.users;
    }
    Ok(())
}

/// The groups that a text mentions, for a sender that cannot react to a rejection. There are none if the mention would be rejected.
/// `mentions` has the handles that each mention may stand for, of which the first that exists counts.
///
/// # Errors
/// A shard's refusal.
pub async fn by_handle(
    actor: Actor<'_>,
    thread: ThreadId,
    mentions: &[Vec<&str>],
) -> Result<Vec<MentionedGroup>, Refusal> {
    let key_of = |text: &str| Handle::new(text).ok().map(|handle| handle.0.id());
    let readings: Vec<Vec<_>> =
        mentions.iter().map(|handles| handles.iter().copied().filter_map(key_of).collect()).collect();
    let keys = readings.concat();
    if keys.is_empty() || actor.identity.user.tenant_name().is_some() {
        return Ok(Vec::new());
    }
    let found = actor.ask(FindUserGroups { ids: Vec::new(), keys }).await?.groups;
    let groups: BTreeMap<_, _> = found.iter().filter_map(|group| Some((key_of(&group.handle)?, group.id))).collect();
    let mut seen = BTreeSet::new();
    let longest = readings.iter().filter_map(|keys| keys.iter().find_map(|key| groups.get(key).copied()));
    let ids = longest.filter(|id| seen.insert(*id)).take(GROUP_MENTIONS_MAX).collect();
    let mut audience = Audience { groups: MentionedGroup::requested(ids), ..Audience::default() };
    if audience.groups.is_empty() {
        return Ok(Vec::new());
    }
    match resolve(actor, thread, &mut audience).await {
        Ok(()) if audience.group_members.len() <= MENTIONED_PARTICIPANTS_MAX => Ok(audience.groups),
        Err(refusal) if !matches!(refusal.code, ErrorCode::Forbidden | ErrorCode::InvalidRequest) => Err(refusal),
        _ => Ok(Vec::new()),
    }
}
