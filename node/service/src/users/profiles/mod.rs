//! Use cases of profiles.
//!
//! Owns: reading and changing what users say of themselves; giving those a profile who have none; what a text that a user
//! wrote comes to as a name.
//! Must not know: who is shown what; the user's shard does.
//! Invariants: when somebody was active is told to those alone who may see the user's presence, by the same rules.

mod claims;
mod mutual_contacts;
mod text;

pub use crate::search::people::{NamePlace, Search, SearchWords, count_matches, directory, search};
pub use claims::{begin, introduce, is_picture, of_claims};
pub use messenger_text::legacy::words as legacy_words;
pub use messenger_text::names::name;
pub use mutual_contacts::mutual_contacts;
pub use text::tidy;

use crate::actor::Actor;
use crate::files::assets;
use crate::users::names::Username;
use crate::{threads, users};
use messenger_proto::asset::AssetId;
use messenger_proto::ephemeral::{AskPresence, Presence, PresenceStatus};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{Millis, ThreadId, UserId};
use messenger_proto::limits::COMPARED_THREADS_MAX;
use messenger_proto::model::TextChange;
use messenger_proto::precondition::{self, Precondition};
use messenger_proto::privacy::PresencePart;
use messenger_proto::profile::{
    BeginProfile, NameChange, Profile, ProfilesQuery, ShownUser, StatusChange, UpdateProfile,
};
use messenger_proto::query::BlocksQuery;
use messenger_proto::request::CommandHeader;
use messenger_proto::slot::Slot;
use messenger_router::Router;
use std::collections::HashMap;
use std::time::Duration;
use tokio::time::Instant;

/// How long the answer waits for when users were active.
const PRESENCE_TIME: Duration = Duration::from_secs(1);

/// A user as the actor sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SeenUser {
    /// The user.
    pub user: UserId,
    /// What it says of itself, as far as the actor may know.
    pub profile: Profile,
    /// When it was active last, if that is known and the actor may know it.
    pub last_active_at: Option<Millis>,
    /// The online status, if it is known and the actor may see it.
    pub status: Option<PresenceStatus>,
}

/// What one changes of one's own profile; what is `None` stays as it is.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ProfileChange {
    /// In full.
    pub display_name: Option<TextChange>,
    /// The given name.
    pub first_name: Option<TextChange>,
    /// The family name.
    pub last_name: Option<TextChange>,
    /// A URL.
    pub picture: Option<TextChange>,
    /// What one is up to.
    pub status_message: Option<TextChange>,
    /// The emoji and the expiry of the status.
    pub status: StatusChange,
    /// Replaces the metadata.
    pub metadata: Option<messenger_proto::metadata::Metadata>,
    /// The states of the profile in which the change applies.
    pub if_match: Option<Precondition>,
}

impl ProfileChange {
    /// The command that makes this change to a user's profile.
    pub(crate) fn into_command(self, user: UserId) -> UpdateProfile {
        let status = (self.status != StatusChange::default()).then(|| Box::new(self.status));
        let tidied = |change: TextChange| TextChange { to: change.to.as_deref().and_then(tidy) };
        let named = |change: Option<TextChange>| {
            change.map(|change| NameChange { to: tidied(change).to.map(name).map(Box::new) })
        };
        UpdateProfile {
            user,
            display_name: named(self.display_name),
            first_name: named(self.first_name),
            last_name: named(self.last_name),
            picture: self.picture,
            status_message: self.status_message.map(tidied),
            metadata: self.metadata,
            status,
            if_match: self.if_match,
        }
    }
}

/// The first profile of a bot.
#[must_use]
pub fn of_bot(display_name: Option<&str>, username: Option<&Username>) -> Profile {
    let display_name = display_name.and_then(tidy).or_else(|| username.map(|username| username.shown().to_owned()));
    Profile { display_name: display_name.map(name), is_bot: true, ..Profile::default() }
}

/// Gives a display name to a bot that has no account. Has no effect if the user already has a profile.
///
/// # Errors
/// [`ErrorCode::InvalidRequest`] for a name that is too long; the shard's refusal.
pub async fn name_bot(router: &Router, user: UserId, display_name: &str, deadline: Instant) -> Result<(), Refusal> {
    let profile = Box::new(of_bot(Some(display_name), None));
    router.run(CommandHeader::INTERNAL, BeginProfile { user, profile }, deadline).await.map(drop)
}

/// One user.
///
/// # Errors
/// [`ErrorCode::NotFound`] for one without a profile; a shard's refusal.
pub async fn one(actor: Actor<'_>, user: UserId, now: Millis) -> Result<SeenUser, Refusal> {
    let found = several(actor, std::slice::from_ref(&user), now).await?.pop();
    found.ok_or_else(|| Refusal::new(ErrorCode::NotFound, "The user does not exist or has never signed in."))
}

/// The actor itself, who gets a profile if it has none.
///
/// # Errors
/// The shard's refusal.
pub async fn own(actor: Actor<'_>, now: Millis) -> Result<SeenUser, Refusal> {
    let user = &actor.identity.user;
    if let Some(seen) = several(actor, std::slice::from_ref(user), now).await?.pop() {
        return Ok(seen);
    }
    begin(actor).await?;
    one(actor, user.clone(), now).await
}

/// Those of some users who have a profile and whom the actor sees, in the order asked; none twice, unless it is asked for twice.
///
/// # Errors
/// A shard's refusal.
pub async fn several(actor: Actor<'_>, users: &[UserId], now: Millis) -> Result<Vec<SeenUser>, Refusal> {
    let visible = actor.visible(users).await?;
    let users = visible.as_slice();
    let own = &actor.identity.user;
    let viewer = if users.iter().all(|user| user == own) { Viewer::default() } else { Viewer::of(actor).await? };
    let query = |users| ProfilesQuery { users, viewer: own.clone(), threads: viewer.threads.clone() };
    let profiles = actor.router.ask_grouped(users.to_vec(), Slot::of_user, query, actor.deadline);
    let (answers, current) = tokio::join!(profiles, presences(actor, users.to_vec(), false));
    let mut found = HashMap::with_capacity(users.len());
    let mut appear_offline = Vec::new();
    for answer in answers {
        for ShownUser { user, profile, shows_presence, hidden_part } in answer?.users {
            let is_shown = shows_presence && viewer.away.binary_search(&user).is_err();
            if is_shown && hidden_part == Some(PresencePart::OnlineStatus) {
                appear_offline.push(user.clone());
            }
            let presence = current.get(&user).filter(|_| is_shown && hidden_part != Some(PresencePart::OnlineStatus));
            let active_at = |of: &Presence| if of.status == PresenceStatus::Offline { of.last_seen } else { Some(now) };
            let last_active_at = presence.filter(|_| hidden_part.is_none()).and_then(active_at);
            let status = presence.map(|presence| presence.status);
            found.insert(user.clone(), SeenUser { user, profile, last_active_at, status });
        }
    }
    for (user, published) in presences(actor, appear_offline, true).await {
        found.entry(user).and_modify(|seen| seen.last_active_at = published.last_seen);
    }
    Ok(users.iter().filter_map(|user| found.get(user).cloned()).collect())
}

/// As [`several`], but without presence, which costs most of that call.
///
/// # Errors
/// A shard's refusal.
pub async fn without_presence(actor: Actor<'_>, users: &[UserId]) -> Result<Vec<SeenUser>, Refusal> {
    let users = actor.visible(users).await?;
    let query = |users| ProfilesQuery { users, viewer: actor.identity.user.clone(), threads: Vec::new() };
    let mut found = HashMap::with_capacity(users.len());
    for answer in actor.router.ask_grouped(users.clone(), Slot::of_user, query, actor.deadline).await {
        found.extend(answer?.users.into_iter().map(|shown| (shown.user, shown.profile)));
    }
    let seen = |user: &UserId| {
        let profile = found.get(user)?.clone();
        Some(SeenUser { user: user.clone(), profile, last_active_at: None, status: None })
    };
    Ok(users.iter().filter_map(seen).collect())
}

/// What decides on the actor's side whose presence it is shown.
#[derive(Default)]
struct Viewer {
    /// The first threads that the viewer has accepted, in order. Empty if the viewer hides their own presence.
    threads: Vec<ThreadId>,
    /// Whom it keeps away, in order.
    away: Vec<UserId>,
}

impl Viewer {
    async fn of(actor: Actor<'_>) -> Result<Self, Refusal> {
        let user = &actor.identity.user;
        let blocks = actor.ask(BlocksQuery { user: user.clone() });
        let (mut threads, hides, blocks) =
            tokio::try_join!(threads::accepted_by(actor, user), users::hides(actor, user, None), blocks)?;
        threads.truncate(if hides { 0 } else { COMPARED_THREADS_MAX });
        Ok(Self { threads, away: blocks.users })
    }
}

/// The presence of users, omitting shards that time out. With `published`, it is what other users were sent
/// last, which does not reveal a hidden online status.
async fn presences(actor: Actor<'_>, users: Vec<UserId>, published: bool) -> HashMap<UserId, Presence> {
    let until = actor.deadline.min(Instant::now() + PRESENCE_TIME);
    let groups = actor.router.presence_of(AskPresence { users, published, is_subscribed: false }, until).await;
    groups
        .into_iter()
        .filter_map(|group| group.result.ok())
        .flat_map(|answer| answer.people)
        .map(|of| (of.user.clone(), of))
        .collect()
}

/// Checks a precondition ahead of [`update`], for a request that first changes the username.
///
/// # Errors
/// [`ErrorCode::PreconditionFailed`]; the shard's refusal.
pub async fn check_precondition(actor: Actor<'_>, if_match: Option<&Precondition>, now: Millis) -> Result<(), Refusal> {
    let Some(if_match) = if_match else { return Ok(()) };
    let digest = precondition::of_profile(&actor.identity.user, &own(actor, now).await?.profile);
    if_match.check(&[digest])
}

/// Changes the actor's profile.
///
/// # Errors
/// [`ErrorCode::InvalidRequest`] for a name that is too long; the shard's refusal.
pub async fn update(actor: Actor<'_>, change: ProfileChange, now: Millis) -> Result<SeenUser, Refusal> {
    // Or what its token says of it would never be looked at.
    let current = own(actor, now).await?.profile;
    let picture = change.picture.as_ref().and_then(|change| change.to.as_deref());
    if let Some(picture) = picture.filter(|url| Some(*url) != current.picture.as_deref()).and_then(AssetId::at) {
        assets::check_picture(actor, picture).await?;
    }
    let user = actor.identity.user.clone();
    let op = change.into_command(user.clone());
    let profile = *actor.do_once(op).await?.profile;
    Ok(SeenUser { user, profile, last_active_at: Some(now), status: None })
}
