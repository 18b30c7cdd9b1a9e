//! Use cases of users: presence, privacy, blocks and devices.
//!
//! Owns: what they show each other, and who is told that it changed.
//! Must not know: how those are told.

use super::Actor;
use super::idempotency::{BodyHash, Origin};
use super::threads;
use crate::access::revocations::Revocations;
use messenger_proto::command::{SetBlock, SetPrivacy};
use messenger_proto::ephemeral::{
    AskPresence, BlockChange, Ephemeral, Presence, PresenceCall, PresenceStatus, PrivacyChange,
};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{DeviceId, ThreadId, UserId};
use messenger_proto::keys::{DeleteDevice, DeviceInfo, DevicesQuery};
use messenger_proto::model::{PresenceAudience, SearchAudience};
use messenger_proto::moderation::Suspend;
use messenger_proto::profile::{PrivacySettings, PrivacySettingsQuery};
use messenger_proto::query::{BlocksQuery, PrivacyQuery};
use messenger_proto::request::CommandHeader;
use messenger_proto::slot::Slot;
use messenger_proto::version::Version;
use messenger_router::Router;
use std::collections::BTreeSet;
use tokio::time::Instant;

/// Whether two users are in some thread together.
///
/// # Errors
/// A shard's refusal.
pub async fn share_a_thread(actor: Actor<'_>, user: &UserId) -> Result<bool, Refusal> {
    let (theirs, own) = tokio::try_join!(threads::of_user(actor, user), threads::of_user(actor, &actor.identity.user))?;
    let own: BTreeSet<ThreadId> = own.into_iter().collect();
    Ok(theirs.iter().any(|thread| own.contains(thread)))
}

/// Whether two users are in some thread together that both of them accepted.
async fn know_each_other(actor: Actor<'_>, user: &UserId) -> Result<bool, Refusal> {
    let own = &actor.identity.user;
    let (theirs, own) = tokio::try_join!(threads::accepted_by(actor, user), threads::accepted_by(actor, own))?;
    let own: BTreeSet<ThreadId> = own.into_iter().collect();
    Ok(theirs.iter().any(|thread| own.contains(thread)))
}

/// How a user is.
///
/// # Errors
/// [`ErrorCode::Forbidden`] and [`ErrorCode::PresenceHidden`]; a shard's refusal.
pub async fn presence(actor: Actor<'_>, user: UserId) -> Result<Presence, Refusal> {
    let own = &actor.identity.user;
    if user != *own {
        if !know_each_other(actor, &user).await? {
            let detail = "You can only see the presence of users who share a thread with you.";
            return Err(Refusal::new(ErrorCode::Forbidden, detail));
        }
        let (theirs, ours) = tokio::try_join!(hides(actor, &user, Some(own)), hides(actor, own, Some(&user)))?;
        if theirs || ours {
            let detail = "Presence is not visible if either user hides their presence or has blocked the other.";
            return Err(Refusal::new(ErrorCode::PresenceHidden, detail));
        }
    }
    let shard = actor.router.shard_of(Slot::of_user(&user));
    let call = PresenceCall::Ask(AskPresence { users: vec![user.clone()] });
    let answer = actor.router.presence(shard, call, actor.deadline).await?;
    let unknown = || Presence { user, status: PresenceStatus::Offline, last_seen: None };
    Ok(answer.people.into_iter().next().unwrap_or_else(unknown))
}

/// Whether a user shows its presence to nobody, or keeps the viewer away, if there is one.
pub(super) async fn hides(actor: Actor<'_>, user: &UserId, viewer: Option<&UserId>) -> Result<bool, Refusal> {
    let query = PrivacyQuery { users: vec![user.clone()], viewer: viewer.cloned() };
    let answer = actor.router.ask_at(Slot::of_user(user), query, actor.deadline).await?;
    Ok(!answer.hidden.is_empty())
}

/// What the actor shows, and to whom.
///
/// # Errors
/// The shard's refusal.
pub async fn privacy(actor: Actor<'_>) -> Result<PrivacySettings, Refusal> {
    let user = &actor.identity.user;
    if actor.router.version() >= Version::SEVEN {
        return actor.ask(PrivacySettingsQuery { user: user.clone() }).await;
    }
    let presence = if hides(actor, user, None).await? { PresenceAudience::Nobody } else { PresenceAudience::Everyone };
    Ok(PrivacySettings { presence, search: SearchAudience::Everyone })
}

/// Changes who is shown the actor's presence, and tells those who show it; and who finds the actor, unless that is to stay.
/// Gives what holds then.
///
/// # Errors
/// The shard's refusal.
pub async fn set_privacy(
    actor: Actor<'_>,
    tell: impl Fn(&Ephemeral),
    presence: PresenceAudience,
    search: Option<SearchAudience>,
) -> Result<PrivacySettings, Refusal> {
    let mut hash = BodyHash::new("privacy");
    hash.bytes(presence.as_str().as_bytes());
    hash.optional(search.map(SearchAudience::as_str));
    let user = actor.identity.user.clone();
    actor.run(Origin::minted(), hash.finish(), SetPrivacy { user: user.clone(), presence, search }).await?;
    tell(&Ephemeral::Privacy(PrivacyChange { user }));
    match search {
        Some(search) => Ok(PrivacySettings { presence, search }),
        None => Ok(PrivacySettings { presence, ..privacy(actor).await? }),
    }
}

/// Whom the actor keeps away, in order of name.
///
/// # Errors
/// The shard's refusal.
pub async fn blocks(actor: Actor<'_>) -> Result<Vec<UserId>, Refusal> {
    Ok(actor.ask(BlocksQuery { user: actor.identity.user.clone() }).await?.users)
}

/// Keeps a user away, or does so no longer, and tells those who show typing and presence.
///
/// # Errors
/// [`ErrorCode::InvalidRequest`] for the actor itself; the shard's refusal.
pub async fn set_block(
    actor: Actor<'_>,
    tell: impl Fn(&Ephemeral),
    other: UserId,
    present: bool,
) -> Result<(), Refusal> {
    let user = actor.identity.user.clone();
    let done = actor.do_once(SetBlock { user: user.clone(), other: other.clone(), present }).await;
    // Whether or not it is known to be done. What is told goes by the list as it is now, and word of it may be overtaken by
    // word of another change, so the version goes with it.
    let (present, version) = match actor.ask(BlocksQuery { user: user.clone() }).await {
        Ok(list) => (list.users.binary_search(&other).is_ok(), list.version),
        Err(_) => (present, 0),
    };
    // Who shares no thread with the user was shown nothing to take back.
    let now_blocked = present && share_a_thread(actor, &other).await.unwrap_or(false);
    tell(&Ephemeral::Block(BlockChange { user, other, now_blocked, version }));
    done.map(drop)
}

/// A user's devices, taking nothing.
///
/// # Errors
/// The shard's refusal.
pub async fn devices(actor: Actor<'_>, user: UserId) -> Result<Vec<DeviceInfo>, Refusal> {
    Ok(actor.ask(DevicesQuery { user }).await?.devices)
}

/// Deletes a device of the actor's.
///
/// # Errors
/// The shard's refusal.
pub async fn delete_device(actor: Actor<'_>, revocations: &Revocations, device: DeviceId) -> Result<(), Refusal> {
    let user = actor.identity.user.clone();
    let done = actor.do_once(DeleteDevice { user: user.clone(), device: device.clone() }).await;
    // Whether or not it is known to be done: what is known of the device is out of date.
    revocations.forget_everywhere(&user, &device).await;
    done.map(drop)
}

/// Has a user, or one of its devices, use the cluster no longer, or again. Returns once all nodes go by that.
///
/// # Errors
/// The shard's refusal.
pub async fn suspend(
    router: &Router,
    revocations: &Revocations,
    user: &UserId,
    device: Option<DeviceId>,
    suspended: bool,
    deadline: Instant,
) -> Result<(), Refusal> {
    let Origin { id, retention } = Origin::minted();
    let header = CommandHeader { id, retention, ..CommandHeader::INTERNAL };
    let done = router.run(header, Suspend { user: user.clone(), device, suspended }, deadline).await;
    // Whether or not it is known to be done: what nodes know of the user is out of date.
    revocations.forget_user_everywhere(user).await;
    done.map(drop)
}
