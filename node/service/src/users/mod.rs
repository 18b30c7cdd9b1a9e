//! Use cases of users: presence, privacy, blocks and devices.
//!
//! Owns: what they show each other, and who is told that it changed.
//! Must not know: how those are told.

pub mod contacts;
pub mod deletion;
pub mod exports;
pub mod mistaken_names;
pub mod name_schemas;
pub mod names;
pub mod presence;
pub mod profiles;
pub mod service_accounts;
pub mod sidebar;
pub mod spellings;

use crate::access::credentials;
use crate::access::revocations::Revocations;
use crate::actor::Actor;
use crate::actor::idempotency::Origin;
use crate::threads;
use messenger_proto::command::SetBlock;
use messenger_proto::ephemeral::{AskPresence, BlockChange, Ephemeral, Presence, PrivacyChange};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{DeviceId, UserId};
use messenger_proto::keys::{DeleteDevice, DeviceInfo, DevicesQuery};
use messenger_proto::moderation::Suspend;
use messenger_proto::privacy::{PresencePart, PrivacyUpdate, UpdatePrivacy};
use messenger_proto::profile::{PrivacySettings, PrivacySettingsQuery};
use messenger_proto::query::{BlocksQuery, PrivacyAnswer, PrivacyQuery};
use messenger_proto::request::CommandHeader;
use messenger_proto::slot::Slot;
use messenger_router::Router;
use tokio::time::Instant;

/// Whether two users are in some thread together.
///
/// # Errors
/// A shard's refusal.
pub async fn share_a_thread(actor: Actor<'_>, user: &UserId) -> Result<bool, Refusal> {
    Ok(!threads::shared(actor, user, false).await?.is_empty())
}

/// Whether two users are in some thread together that both of them accepted.
async fn know_each_other(actor: Actor<'_>, user: &UserId) -> Result<bool, Refusal> {
    Ok(!threads::shared(actor, user, true).await?.is_empty())
}

/// Returns a user's presence, without the part that the user hides.
///
/// # Errors
/// [`ErrorCode::Forbidden`] and [`ErrorCode::PresenceHidden`]; a shard's refusal.
pub async fn presence(actor: Actor<'_>, user: UserId) -> Result<Presence, Refusal> {
    let own = &actor.identity.user;
    let mut hidden_part = None;
    if user != *own {
        if !know_each_other(actor, &user).await? {
            let detail = "You can only see the presence of users who share a thread with you.";
            return Err(Refusal::new(ErrorCode::Forbidden, detail));
        }
        let (theirs, ours) = tokio::try_join!(hidden(actor, &user, Some(own)), hides(actor, own, Some(&user)))?;
        if !theirs.hidden.is_empty() || ours {
            let detail = "Presence is not visible if either user hides their presence or has blocked the other.";
            return Err(Refusal::new(ErrorCode::PresenceHidden, detail));
        }
        hidden_part = theirs.partly_hidden.first().map(|hidden| hidden.part);
    }
    let published = hidden_part == Some(PresencePart::OnlineStatus);
    let ask = AskPresence { users: vec![user.clone()], published, is_subscribed: false };
    let group = actor.router.presence_of(ask, actor.deadline).await.pop();
    let found = group.map(|group| group.result).transpose()?.and_then(|answer| answer.people.into_iter().next());
    let unknown = Presence::unknown(user);
    Ok(match (found, hidden_part) {
        (None, _) => unknown,
        (Some(found), None) => found,
        (Some(found), Some(PresencePart::LastSeen)) => Presence { last_seen: None, ..found },
        (Some(found), Some(PresencePart::OnlineStatus)) => Presence { last_seen: found.last_seen, ..unknown },
    })
}

/// Whether a user shows its presence to nobody, or keeps the viewer away, if there is one.
pub(crate) async fn hides(actor: Actor<'_>, user: &UserId, viewer: Option<&UserId>) -> Result<bool, Refusal> {
    Ok(!hidden(actor, user, viewer).await?.hidden.is_empty())
}

async fn hidden(actor: Actor<'_>, user: &UserId, viewer: Option<&UserId>) -> Result<PrivacyAnswer, Refusal> {
    let query = PrivacyQuery { users: vec![user.clone()], viewer: viewer.cloned() };
    actor.router.ask_at(Slot::of_user(user), query, actor.deadline).await
}

/// What the actor shows, and to whom.
///
/// # Errors
/// The shard's refusal.
pub async fn privacy(actor: Actor<'_>) -> Result<PrivacySettings, Refusal> {
    actor.ask(PrivacySettingsQuery { user: actor.identity.user.clone() }).await
}

/// Changes the actor's privacy settings, notifies the nodes that show presence, and returns the new settings.
///
/// # Errors
/// The shard's refusal.
pub async fn set_privacy(
    actor: Actor<'_>,
    tell: impl Fn(&Ephemeral),
    update: PrivacyUpdate,
) -> Result<PrivacySettings, Refusal> {
    let user = actor.identity.user.clone();
    let done = actor.do_once(UpdatePrivacy { user: user.clone(), update }).await;
    // A command that timed out may have been applied.
    if !done.as_ref().is_err_and(|refusal| refusal.code != ErrorCode::OutcomeUnknown) {
        tell(&Ephemeral::Privacy(PrivacyChange { user }));
    }
    done?;
    privacy(actor).await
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
    // An entry that is on the list can always be removed.
    if let Err(refusal) = Box::pin(mistaken_names::reject(actor, "user_id", std::slice::from_ref(&other))).await
        && (present || !blocks(actor).await?.contains(&other))
    {
        return Err(refusal);
    }
    let done = actor.do_once(SetBlock { user: user.clone(), other: other.clone(), present }).await;
    // Whether or not it is known to be done. What is told goes by the list as it is now, and word of it may be overtaken by
    // word of another change, so the version goes with it.
    let (present, version) = match actor.ask(BlocksQuery { user: user.clone() }).await {
        Ok(list) => (list.users.binary_search(&other).is_ok(), list.version),
        Err(_) => (present, 0),
    };
    // Who shares no thread with the user was shown nothing to take back.
    let now_blocked = present && share_a_thread(actor, &other).await.unwrap_or(false);
    tell(&Ephemeral::Block(BlockChange { user, other: other.clone(), now_blocked, version }));
    done?;
    Box::pin(service_accounts::await_block(actor, &other, present)).await
}

/// A user's devices, taking nothing.
///
/// # Errors
/// The shard's refusal.
pub async fn devices(actor: Actor<'_>, user: UserId) -> Result<Vec<DeviceInfo>, Refusal> {
    if !actor.sees(&user).await? {
        return Ok(Vec::new());
    }
    Ok(actor.ask(DevicesQuery { user }).await?.devices)
}

/// Deletes a device of the actor's.
///
/// # Errors
/// The shard's refusal.
pub async fn delete_device(actor: Actor<'_>, revocations: &Revocations, device: DeviceId) -> Result<(), Refusal> {
    let user = actor.identity.user.clone();
    let done = actor.do_once(DeleteDevice { user: user.clone(), device: device.clone() }).await;
    if device.is_backup() {
        // It has no tokens or credentials that a node could have cached.
        return done.map(drop);
    }
    // Whether or not it is known to be done: what is known of the device is out of date.
    revocations.forget_everywhere(&user, &device).await;
    if device != actor.identity.device {
        credentials::standing_changed((actor.router, revocations), &user, actor.deadline).await;
    }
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
    credentials::standing_changed((router, revocations), user, deadline).await;
    done.map(drop)
}
