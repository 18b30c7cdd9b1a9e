//! JSON views of a user.
//!
//! Owns: the JSON of a user as another one sees it, with its schema.
//! Must not know: how it was read, or who may see what.

use crate::api::time::Rfc3339;
use messenger_proto::backend::ProfileField;
use messenger_proto::emoji::Emoji;
use messenger_proto::ids::{Millis, UserId};
use messenger_proto::profile::{Name, Profile};
use messenger_proto::user_roles::UserRole;
use schemars::JsonSchema;
use serde::Serialize;

/// What a user says of itself; what it does not say, or not to the viewer, is null.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "Profile")]
#[expect(clippy::struct_excessive_bools, reason = "they are independent members of the JSON")]
pub struct ProfileView<'a> {
    user_id: &'a UserId,
    /// Unique within the cluster.
    username: Option<&'a str>,
    display_name: Option<&'a str>,
    first_name: Option<&'a str>,
    last_name: Option<&'a str>,
    /// The URL of the profile picture.
    picture: Option<&'a str>,
    status_message: Option<&'a str>,
    /// An emoji, or a name such as `:palm_tree:`. Absent if it is not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    status_emoji: Option<&'a str>,
    /// When the status message and emoji expire. No frame is sent at that time. Absent if they do not expire.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Rfc3339")]
    status_expires_at: Option<Rfc3339>,
    /// Present and true if the user is a guest.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_guest: bool,
    /// Present and true if the user was created as a bot.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    bot: bool,
    /// Present and true if an admin has designated the user as a service account.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_service: bool,
    /// Present and true while the user is deactivated, and so cannot sign in.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_deactivated: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "super::MetadataView")]
    metadata: Option<super::MetadataView<'a>>,
    /// Whether the user was deleted. If so, all other profile fields are null, and the user's messages are anonymous.
    deleted: bool,
}

impl<'a> ProfileView<'a> {
    /// The view of a user with this profile, with or without the status message.
    #[must_use]
    pub fn of(user: &'a UserId, profile: &'a Profile, has_status: bool) -> Self {
        let text = |name: &'a Option<Name>| name.as_ref().map(|name| name.text.as_str());
        Self {
            user_id: user,
            username: text(&profile.username),
            is_guest: profile.is_guest,
            display_name: text(&profile.display_name),
            first_name: text(&profile.first_name),
            last_name: text(&profile.last_name),
            picture: profile.picture.as_deref(),
            status_message: profile.status_message.as_deref().filter(|_| has_status),
            status_emoji: profile.status_emoji.as_ref().filter(|_| has_status).map(Emoji::as_str),
            status_expires_at: profile.status_expires_at.filter(|_| has_status).map(Rfc3339),
            metadata: super::MetadataView::of(profile.metadata.as_ref()).filter(|_| has_status),
            bot: profile.is_bot,
            is_service: profile.is_service,
            is_deactivated: profile.deactivated_at.is_some(),
            deleted: profile.deleted,
        }
    }

    fn size_hint(&self) -> usize {
        let names = [self.username, self.display_name, self.first_name, self.last_name];
        let texts = names.into_iter().chain([self.picture, self.status_message]);
        256 + texts.flatten().map(str::len).sum::<usize>()
    }
}

/// A user. Fields that are unknown or not visible to you are null.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "User")]
pub struct UserView<'a> {
    #[serde(flatten)]
    profile: ProfileView<'a>,
    /// Visible only to users who can see this user's presence.
    last_active_at: Option<Rfc3339>,
    /// The fields that a directory or the application's backend manages, which you cannot change. Only `GET /v1/users/me` returns
    /// it, and only if there are any.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    managed_fields: Vec<&'static str>,
    /// The role that restricts what the user can do. `GET /v1/users/me` returns it unless it is `member`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "UserRole")]
    role: Option<UserRole>,
}

impl<'a> UserView<'a> {
    /// The view of a user with this profile, who was active last at a time, if that is known and shown.
    #[must_use]
    pub fn of(user: &'a UserId, profile: &'a Profile, last_active_at: Option<Millis>) -> Self {
        Self {
            profile: ProfileView::of(user, profile, true),
            last_active_at: last_active_at.map(Rfc3339),
            managed_fields: Vec::new(),
            role: None,
        }
    }

    /// The view for a user whose account a directory manages.
    #[must_use]
    pub fn managed(self, includes_password: bool) -> Self {
        let mut managed_fields = vec!["username", "email", "display_name", "first_name", "last_name"];
        managed_fields.extend(includes_password.then_some("password"));
        Self { managed_fields, ..self }
    }

    /// Adds the user's role and the fields that the backend has locked.
    #[must_use]
    pub fn restricted(mut self, role: UserRole, locked: &[ProfileField]) -> Self {
        for field in locked {
            let name = if *field == ProfileField::Status { "status_message" } else { field.as_str() };
            if !self.managed_fields.contains(&name) {
                self.managed_fields.push(name);
            }
        }
        Self { role: role.stored(), ..self }
    }

    /// About how many bytes it takes as JSON, unless there is much to escape.
    #[must_use]
    pub fn size_hint(&self) -> usize {
        64 + self.profile.size_hint()
    }
}
