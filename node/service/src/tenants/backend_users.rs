//! The backend's use cases of users: creating, changing, banning and deleting them.
//!
//! Owns: the rule that a backend changes only users who have no built-in account.
//! Must not know: how a profile is stored, or what a deletion erases.
//! Invariants: when a use case returns, every node applies the user's new role or ban.

use crate::access::revocations::Revocations;
use crate::actor::Actor;
use crate::users::profiles::{self, ProfileChange};
use crate::users::{self, deletion};
use messenger_proto::accounts::AccountQuery;
use messenger_proto::asset::AssetId;
use messenger_proto::backend::{ManageUser, ProfileField};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::UserId;
use messenger_proto::leaving::LeftMessages;
use messenger_proto::moderation::SuspensionQuery;
use messenger_proto::profile::Profile;
use messenger_proto::request::CommandHeader;
use messenger_proto::user_roles::UserRole;

/// A user as the backend sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ManagedUser {
    /// It includes the role and the locked fields.
    pub profile: Profile,
    /// Whether the user's tokens are rejected.
    pub is_banned: bool,
}

/// Rejects a user whom the server's admins manage. Otherwise a backend key could lock them out.
async fn check_managed(actor: Actor<'_>, user: &UserId) -> Result<(), Refusal> {
    if user.is_backend() {
        return Err(Refusal::new(ErrorCode::Forbidden, "A backend key is not a user. Name the user by id."));
    }
    if user.tenant_name().is_none() && actor.ask(AccountQuery { user: user.clone() }).await?.account.is_some() {
        return Err(Refusal::new(
            ErrorCode::Forbidden,
            "This user has a built-in account, which only an admin can change.",
        ));
    }
    Ok(())
}

async fn with_ban(actor: Actor<'_>, user: &UserId, profile: Profile) -> Result<ManagedUser, Refusal> {
    Ok(ManagedUser { profile, is_banned: actor.ask(SuspensionQuery { user: user.clone() }).await?.is_locked() })
}

/// Returns a user.
///
/// # Errors
/// [`ErrorCode::NotFound`] if the user has no profile; the shard's refusal.
pub async fn one(actor: Actor<'_>, user: &UserId) -> Result<ManagedUser, Refusal> {
    let seen = profiles::without_presence(actor, std::slice::from_ref(user)).await?.pop();
    let seen =
        seen.ok_or_else(|| Refusal::new(ErrorCode::NotFound, "The user does not exist or has never signed in."))?;
    with_ban(actor, user, seen.profile).await
}

/// Creates or changes a user.
///
/// # Errors
/// [`ErrorCode::Forbidden`] for a built-in account; [`ErrorCode::UserDeleted`]; the shard's refusal.
pub async fn update(
    (actor, revocations): (Actor<'_>, &Revocations),
    user: &UserId,
    change: ProfileChange,
    (role, locked): (Option<UserRole>, Option<Vec<ProfileField>>),
) -> Result<ManagedUser, Refusal> {
    check_managed(actor, user).await?;
    if change.picture.as_ref().and_then(|picture| picture.to.as_deref()).and_then(AssetId::at).is_some() {
        let refusal = Refusal::new(ErrorCode::InvalidRequest, "must be an https or http URL");
        return Err(Refusal { field: Some("picture".into()), ..refusal });
    }
    let op = ManageUser { user: user.clone(), change: Some(Box::new(change.into_command(user.clone()))), role, locked };
    let done = actor.router.run(CommandHeader::INTERNAL, op, actor.deadline).await;
    if role.is_some() {
        revocations.forget_user_everywhere(user).await;
    }
    with_ban(actor, user, *done?.body.profile).await
}

/// Rejects or accepts a user's tokens from now on.
///
/// # Errors
/// [`ErrorCode::Forbidden`] for a built-in account; the shard's refusal.
pub async fn set_ban(
    (actor, revocations): (Actor<'_>, &Revocations),
    user: &UserId,
    is_banned: bool,
) -> Result<(), Refusal> {
    check_managed(actor, user).await?;
    users::suspend(actor.router, revocations, user, None, is_banned, actor.deadline).await
}

/// Deletes a user permanently.
///
/// # Errors
/// [`ErrorCode::Forbidden`] for a built-in account; the shard's refusal.
pub async fn delete(
    (actor, revocations): (Actor<'_>, &Revocations),
    user: &UserId,
    messages: LeftMessages,
) -> Result<(), Refusal> {
    check_managed(actor, user).await?;
    deletion::delete(actor.router, revocations, (user, None), messages, actor.deadline).await
}
