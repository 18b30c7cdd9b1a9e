//! Use cases of a thread's invite links and requests to join.
//!
//! Owns: the text form of a code; creating, listing, revoking, previewing and accepting an invite; deciding a request.
//! Must not know: when an invite is valid, which the thread's shard decides on every use.
//! Invariants: a code is returned once, and only its hash is sent to a shard.

use crate::access::credentials::CreatingSession;
use crate::access::revocations;
use crate::actor::Actor;
use crate::threads;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use futures_util::future::try_join_all;
use messenger_base::auth::Holder;
use messenger_proto::accounts::AccountQuery;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{MessageId, Millis, ThreadId, UserId};
use messenger_proto::model::Thread;
use messenger_proto::query::ThreadCapacityQuery;
use messenger_proto::slot::Slot;
use messenger_proto::thread_invite::{
    AcceptThreadInvite, CreateThreadInvite, DecideJoinRequest, InvitePreview, InvitePreviewQuery, JoinRequest,
    JoinRequestsQuery, RevokeThreadInvite, ThreadInvite, ThreadInviteId, ThreadInvitesQuery,
};
use messenger_proto::user_roles::Permission;
use sha2::{Digest, Sha256};

/// The beginning of every code, by which clients distinguish it from an invitation to create an account.
const CODE_PREFIX: &str = "ti_";

/// The code of an invite. It names its thread, and therefore the shard that can verify it.
pub struct InviteCode {
    thread: ThreadId,
    random: [u8; 20],
}

impl InviteCode {
    fn parse(text: &str) -> Result<Self, Refusal> {
        let parsed = || {
            // Earlier clients also send the secret that follows the code of a signed group.
            let bytes = URL_SAFE_NO_PAD.decode(text.strip_prefix(CODE_PREFIX)?.split('.').next()?).ok()?;
            let (thread, random) = bytes.split_first_chunk::<16>()?;
            Some(Self { thread: ThreadId(*thread), random: random.try_into().ok()? })
        };
        parsed().ok_or_else(|| Refusal::new(ErrorCode::InvalidInvitation, "The invite link is incomplete or mistyped."))
    }

    /// The text, which only the invite's creator receives.
    #[must_use]
    pub fn text(&self) -> String {
        format!("{CODE_PREFIX}{}", URL_SAFE_NO_PAD.encode([&self.thread.0[..], &self.random].concat()))
    }

    fn hash(&self) -> Bytes {
        Bytes::copy_from_slice(&Sha256::digest(self.random))
    }
}

/// The limits of a new invite.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct InviteLimits {
    /// Its lifetime in seconds, or `None` if it does not expire.
    pub lifetime_s: Option<u32>,
    /// How many users can join with it, or `None` for any number.
    pub max_uses: Option<u32>,
    /// Whether an admin must approve each user.
    pub requires_approval: bool,
}

/// Creates an invite.
///
/// # Errors
/// The shard's refusal.
pub async fn create(
    actor: Actor<'_>,
    thread: ThreadId,
    limits: InviteLimits,
    now: Millis,
) -> Result<(ThreadInvite, InviteCode), Refusal> {
    actor.refuse_guest().await?;
    actor.permit(Permission::Invite).await?;
    let code = InviteCode { thread, random: rand::random() };
    let api_key = matches!(actor.identity.holder, Holder::Key { .. }).then(|| actor.identity.bearer());
    // The thread's shard does not know when a key expires.
    let key_expiry = Some(actor.identity.expires_at).filter(|at| api_key.is_some() && at.0 < MessageId::MS_MAX);
    let own_expiry = limits.lifetime_s.map(|seconds| Millis(now.0.saturating_add(u64::from(seconds) * 1_000)));
    let invite = ThreadInvite {
        id: ThreadInviteId(rand::random()),
        creator: actor.identity.user.clone(),
        hash: code.hash(),
        created_at: now,
        expires_at: own_expiry.into_iter().chain(key_expiry).min(),
        max_uses: limits.max_uses,
        uses: 0,
        requires_approval: limits.requires_approval,
        api_key,
        issuer: CreatingSession::of(actor).await?.issuer,
    };
    actor.do_once(CreateThreadInvite { thread, invite: Box::new(invite.clone()) }).await?;
    Ok((invite, code))
}

/// Returns the invites of a thread that the actor may revoke, and whether each can admit a user.
///
/// # Errors
/// The shard's refusal.
pub async fn list(actor: Actor<'_>, thread: ThreadId, now: Millis) -> Result<Vec<(ThreadInvite, bool)>, Refusal> {
    actor.refuse_guest().await?;
    let invites = actor.ask(ThreadInvitesQuery { thread, viewer: actor.identity.user.clone() }).await?.invites;
    let listed = invites.into_iter().map(|invite| async move {
        let is_active = is_active(actor, &invite, now).await?;
        Ok((invite, is_active))
    });
    try_join_all(listed).await
}

/// Whether a listed invite can admit a user. The shard does not list those that ended with a session.
async fn is_active(actor: Actor<'_>, invite: &ThreadInvite, now: Millis) -> Result<bool, Refusal> {
    if invite.expires_at.is_some_and(|at| at <= now) || invite.max_uses.is_some_and(|max| invite.uses >= max) {
        return Ok(false);
    }
    match &invite.api_key {
        Some(key) => revocations::is_accepted(actor.router, &invite.creator, key.clone(), actor.deadline).await,
        None => Ok(!actor.router.ask(AccountQuery { user: invite.creator.clone() }, actor.deadline).await?.suspended),
    }
}

/// Revokes an invite. Succeeds if it does not exist.
///
/// # Errors
/// The shard's refusal.
pub async fn revoke(actor: Actor<'_>, thread: ThreadId, id: ThreadInviteId) -> Result<(), Refusal> {
    actor.refuse_guest().await?;
    actor.do_once(RevokeThreadInvite { thread, actor: actor.identity.user.clone(), id }).await.map(drop)
}

/// Describes the thread of an invite.
///
/// # Errors
/// [`ErrorCode::InvalidInvitation`], [`ErrorCode::Banned`].
pub async fn preview(actor: Actor<'_>, code: &str) -> Result<InvitePreview, Refusal> {
    actor.refuse_guest().await?;
    let code = InviteCode::parse(code)?;
    actor.ask(InvitePreviewQuery { thread: code.thread, viewer: actor.identity.user.clone(), hash: code.hash() }).await
}

/// Joins the thread of an invite. Returns its id, and the thread unless the actor now waits for approval.
/// `entry` is appended to the membership log of a signed group.
///
/// # Errors
/// As [`preview`]; [`ErrorCode::Conflict`] if the actor is in too many threads; the shard's refusal.
pub async fn accept(actor: Actor<'_>, code: &str, entry: Option<Bytes>) -> Result<(ThreadId, Option<Thread>), Refusal> {
    actor.refuse_guest().await?;
    let code = InviteCode::parse(code)?;
    let thread = code.thread;
    let access = Some(threads::prepare_join(actor, thread).await?);
    let membership = entry.map(|content| Box::new(threads::membership_log::entry_of(actor, content)));
    let op = AcceptThreadInvite { thread, user: actor.identity.user.clone(), hash: code.hash(), access, membership };
    Ok((thread, actor.do_once(op).await?.map(|reply| actor.redact_thread(reply.thread, &[], [false; 3]))))
}

/// Returns the pending requests to join a thread.
///
/// # Errors
/// The shard's refusal.
pub async fn requests(actor: Actor<'_>, thread: ThreadId) -> Result<Vec<JoinRequest>, Refusal> {
    actor.refuse_guest().await?;
    Ok(actor.ask(JoinRequestsQuery { thread, viewer: actor.identity.user.clone() }).await?.requests)
}

/// Approves, declines or withdraws a request to join.
///
/// # Errors
/// [`ErrorCode::UserDeleted`]; [`ErrorCode::Conflict`] if the user is in too many threads; the shard's refusal.
pub async fn decide(actor: Actor<'_>, thread: ThreadId, user: UserId, approve: bool) -> Result<(), Refusal> {
    actor.refuse_guest().await?;
    if approve {
        actor.permit(Permission::Invite).await?;
        // The user asked to join, so the user's settings about who may add them do not apply.
        let query = ThreadCapacityQuery { users: vec![user.clone()], thread, creates: false, pair: false };
        let capacity = actor.router.ask_at(Slot::of_user(&user), query, actor.deadline).await?;
        if !capacity.deleted.is_empty() {
            return Err(Refusal::new(ErrorCode::UserDeleted, "The user was deleted. Decline the request."));
        }
        if !capacity.full.is_empty() {
            return Err(Refusal::new(ErrorCode::Conflict, "The user has reached the limit of threads."));
        }
    }
    actor.do_once(DecideJoinRequest { thread, actor: actor.identity.user.clone(), user, approve }).await.map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn a_code_round_trips_and_no_other_length_is_accepted(
            thread in any::<[u8; 16]>(),
            random in any::<[u8; 20]>(),
            cut in 0_usize..51,
        ) {
            let text = InviteCode { thread: ThreadId(thread), random }.text();
            let parsed = InviteCode::parse(&text).ok().map(|code| (code.thread.0, code.random));
            prop_assert_eq!(parsed, Some((thread, random)));
            prop_assert!(InviteCode::parse(&text[..cut]).is_err());
            prop_assert!(InviteCode::parse(&(text + "AAAA")).is_err());
        }
    }
}
