//! The `User` type.
//!
//! Owns: its fields.
//! Must not know: who may see which part of a profile; the service layer has already removed the rest.
//! Invariants: the profile is read only if a field other than `id` is selected.

use super::scalars::DateTime;
use crate::failure::Failure;
use crate::loaders::Loaders;
use crate::run::Run;
use async_graphql::{Context, ID, Object};
use messenger_proto::ephemeral::PresenceStatus;
use messenger_proto::ids::{LocalUserId, UserId};
use messenger_proto::profile::{Name, Profile};
use messenger_service::users::profiles::SeenUser;
use std::sync::Arc;

#[derive(Debug, Clone)]
pub(crate) struct User {
    /// Resolved in the viewer's tenant when the profile is read.
    id: LocalUserId,
    seen: Option<Arc<SeenUser>>,
}

impl From<SeenUser> for User {
    fn from(seen: SeenUser) -> Self {
        Self { id: seen.user.local_id(), seen: Some(Arc::new(seen)) }
    }
}

impl User {
    pub(super) fn of(id: &UserId) -> Self {
        Self::named(id.local_id())
    }

    /// The user whom an argument or the JSON of a message names.
    pub(super) fn named(id: LocalUserId) -> Self {
        Self { id, seen: None }
    }

    /// `None` for a user who has never signed in.
    pub(super) async fn seen(&self, ctx: &Context<'_>) -> Result<Option<Arc<SeenUser>>, Failure> {
        if let Some(seen) = &self.seen {
            return Ok(Some(Arc::clone(seen)));
        }
        let user = Run::of(ctx).client.identity.user.peer(&self.id);
        Ok(Loaders::of(ctx).users.load_one(user).await?.flatten())
    }

    async fn name(&self, ctx: &Context<'_>, pick: fn(&Profile) -> Option<&Name>) -> Result<Option<String>, Failure> {
        Ok(self.seen(ctx).await?.and_then(|seen| pick(&seen.profile).map(|name| name.text.as_str().to_owned())))
    }
}

/// A user, as you may see them.
#[Object]
impl User {
    async fn id(&self) -> ID {
        ID(self.id.as_str().to_owned())
    }

    /// Empty if the user has none.
    async fn username(&self, ctx: &Context<'_>) -> Result<String, Failure> {
        Ok(self.name(ctx, |profile| profile.username.as_ref()).await?.unwrap_or_default())
    }

    /// Whether the user is a guest.
    async fn is_guest(&self, ctx: &Context<'_>) -> Result<bool, Failure> {
        Ok(self.seen(ctx).await?.is_some_and(|seen| seen.profile.is_guest))
    }

    /// Whether an admin has designated the user as a service account.
    async fn is_service(&self, ctx: &Context<'_>) -> Result<bool, Failure> {
        Ok(self.seen(ctx).await?.is_some_and(|seen| seen.profile.is_service))
    }

    /// Empty if it is unknown.
    async fn first_name(&self, ctx: &Context<'_>) -> Result<String, Failure> {
        Ok(self.name(ctx, |profile| profile.first_name.as_ref()).await?.unwrap_or_default())
    }

    /// Empty if it is unknown.
    async fn last_name(&self, ctx: &Context<'_>) -> Result<String, Failure> {
        Ok(self.name(ctx, |profile| profile.last_name.as_ref()).await?.unwrap_or_default())
    }

    async fn display_name(&self, ctx: &Context<'_>) -> Result<Option<String>, Failure> {
        self.name(ctx, |profile| profile.display_name.as_ref()).await
    }

    async fn profile_picture_url(&self, ctx: &Context<'_>) -> Result<Option<String>, Failure> {
        Ok(self.seen(ctx).await?.and_then(|seen| seen.profile.picture.clone()))
    }

    async fn status_message(&self, ctx: &Context<'_>) -> Result<Option<String>, Failure> {
        Ok(self.seen(ctx).await?.and_then(|seen| seen.profile.status_message.clone()))
    }

    /// An emoji, or a name such as `:palm_tree:`.
    async fn status_emoji(&self, ctx: &Context<'_>) -> Result<Option<String>, Failure> {
        Ok(self.seen(ctx).await?.and_then(|seen| seen.profile.status_emoji.as_ref().map(ToString::to_string)))
    }

    /// When the status message and emoji expire.
    async fn status_expires_at(&self, ctx: &Context<'_>) -> Result<Option<DateTime>, Failure> {
        Ok(self.seen(ctx).await?.and_then(|seen| seen.profile.status_expires_at).map(DateTime))
    }

    /// Null if it is unknown or hidden from you.
    async fn last_active_at(&self, ctx: &Context<'_>) -> Result<Option<DateTime>, Failure> {
        Ok(self.seen(ctx).await?.and_then(|seen| seen.last_active_at).map(DateTime))
    }

    /// False if the user is away or offline, or their online status is hidden from you.
    async fn is_online(&self, ctx: &Context<'_>) -> Result<bool, Failure> {
        Ok(self.seen(ctx).await?.is_some_and(|seen| seen.status == Some(PresenceStatus::Online)))
    }

    /// Whether the account is deactivated.
    async fn is_deactivated(&self, ctx: &Context<'_>) -> Result<bool, Failure> {
        Ok(self.seen(ctx).await?.is_some_and(|seen| seen.profile.deactivated_at.is_some()))
    }

    /// Whether the account was deleted.
    async fn deleted(&self, ctx: &Context<'_>) -> Result<bool, Failure> {
        Ok(self.seen(ctx).await?.is_some_and(|seen| seen.profile.deleted))
    }
}
