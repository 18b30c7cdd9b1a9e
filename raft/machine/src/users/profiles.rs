//! Profiles of users, and the index of their names' words.
//!
//! Owns: changing and telling what a user says of itself; the words by which search finds it, in the same shard (see
//! [`crate::search::people`]).
//! Must not know: how words are folded; who may set a username, which the shard of the name decides.
//! Invariants: the index has each word of the names of those who may be found once, and no other; a change that changes nothing
//! writes nothing.

use super::blocks;
use super::privacy;
use super::rows::imported_metadata::ImportedMetadataKey;
use super::rows::profile::ProfileKey;
use super::rows::user::UserKey;
use super::service_accounts;
use crate::engine::apply::Outcome;
use crate::engine::rows::dedupe::Reference;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rows::{self, Nothing};
use crate::engine::rule::{Lookup, Replay, Rule, reused};
use crate::engine::step::{Step, Stop, refuse, refuse_field};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::files::profile_pictures;
use crate::organization::guests;
use crate::search::people_directory;
use crate::tenants::indexes::NameIndex;
use crate::threads::member_snapshot;
use crate::threads::rows::user_thread::UserThreadKey;
use bytes::Bytes;
use messenger_proto::backend::{ManageUser, ProfileField};
use messenger_proto::command::{Command, Reply, ReplyBody};
use messenger_proto::error::ErrorCode;
use messenger_proto::event::Event;
use messenger_proto::ids::{Millis, ThreadId, UserId};
use messenger_proto::limits::{PICTURE_MAX, PROFILE_NAME_MAX, STATUS_MESSAGE_MAX};
use messenger_proto::model::{PresenceAudience, SearchAudience, TextChange};
use messenger_proto::profile::{
    BeginProfile, Name, NameChange, NameWord, Profile, ProfileEvent, ProfileReply, ProfilesAnswer, ProfilesQuery,
    ShownUser, UpdateProfile,
};
use std::collections::BTreeSet;
use std::ops::ControlFlow;

/// Threads that one question looks through at most, to find whom the viewer shares one with; whoever comes after that does not
/// show when it was active.
const COMPARED_MAX: usize = 20_000;

/// Replaces a user's profile, and has search find it by its new names. When it changed is set here.
pub(crate) fn put(step: &mut Step<'_>, user: &UserId, profile: Profile) -> Result<(), Stop> {
    check(&profile)?;
    let key = ProfileKey { user: user.clone() };
    let former = step.get(&key)?;
    let updated_at = former.as_ref().map_or(Millis(0), |former| former.updated_at);
    let is_guest = !profile.deleted && guests::is_guest(&step.rows, user)?;
    let is_service = service_accounts::is_service(&step.rows, user)?;
    let mut profile = Profile { updated_at, is_guest, is_service, ..profile };
    if former.is_none() && !step.is_version_10() {
        let waiting = ImportedMetadataKey { user: user.clone() };
        if let Some(metadata) = step.get(&waiting)? {
            step.delete(&waiting);
            profile.metadata = profile.metadata.or(Some(metadata).filter(|_| !profile.deleted));
        }
    }
    profile.expire_status(step.now);
    if profile.status_message.is_none() && profile.status_emoji.is_none() {
        profile.clear_status();
    }
    if former.as_ref() == Some(&profile) {
        return Ok(());
    }
    let former_picture = former.as_ref().and_then(|former| former.picture.as_ref());
    profile_pictures::change(step, user, former_picture, profile.picture.as_ref())?;
    // An empty profile is announced only in a tenant, whose threads appoint no admin whose role they do not know.
    let is_news = former.is_some() || profile != Profile::default() || user.tenant_name().is_some();
    let listed = index(&step.rows, user)?;
    step.put(&key, &Profile { updated_at: step.now, ..profile });
    relist(step, user, &listed)?;
    if is_news { tell(step, user) } else { Ok(()) }
}

/// Has the user's devices and its threads told what it says of itself now.
fn tell(step: &mut Step<'_>, user: &UserId) -> Result<(), Stop> {
    // Who asks for a profile is answered by this shard, so no answer waits until others were told.
    member_snapshot::changed(step, user, member_snapshot::Change::Profile)?;
    let version = step.get(&UserKey { user: user.clone() })?.unwrap_or_default().profile_version;
    let profile = of(&step.rows, user)?.unwrap_or_default();
    let (user, away, hidden_from) = (user.clone(), Vec::new(), Vec::new());
    step.emit_event(Event::Profile(ProfileEvent {
        user,
        thread: None,
        version,
        profile: profile.into(),
        away,
        hidden_from,
    }));
    Ok(())
}

/// Has search find a user by its names as they are now, if it may be found; it was `listed` until now.
pub(crate) fn relist(step: &mut Step<'_>, user: &UserId, listed: &Listing) -> Result<(), Stop> {
    let now = index(&step.rows, user)?;
    listed.words.difference(&now.words).for_each(|word| NameIndex::Words.set(step, user, word, false));
    now.words.difference(&listed.words).for_each(|word| NameIndex::Words.set(step, user, word, true));
    if let Some(name) = listed.entry.as_ref().filter(|_| now.entry != listed.entry) {
        NameIndex::Directory.set(step, user, name, false);
    }
    // An unchanged entry is written too, because a profile from before version 9 has no row yet.
    if let Some(name) = &now.entry {
        NameIndex::Directory.set(step, user, name, true);
    }
    Ok(())
}

/// A user's rows of the index, as its profile and its choice have them.
pub(crate) fn index(tables: &dyn Tables, user: &UserId) -> Result<Listing, TableError> {
    let is_found = !user.is_backend() && privacy::of(tables, user)?.search != Some(SearchAudience::Nobody);
    let profile = of(tables, user)?.filter(|profile| is_found && profile.deactivated_at.is_none()).unwrap_or_default();
    let words = profile.words().into_iter().cloned().collect();
    Ok(Listing { words, entry: people_directory::listed_name(&profile) })
}

/// The rows by which the search and the directory find a user.
pub(crate) struct Listing {
    words: BTreeSet<NameWord>,
    entry: Option<NameWord>,
}

/// A user's profile, if it has one.
pub(crate) fn of(tables: &dyn Tables, user: &UserId) -> Result<Option<Profile>, TableError> {
    rows::get(tables, &ProfileKey { user: user.clone() })
}

fn check(profile: &Profile) -> Result<(), Stop> {
    let name = |name: &Option<Name>| name.as_ref().map_or(0, |name| name.text.len());
    let text = |text: &Option<String>| text.as_ref().map_or(0, String::len);
    for (field, length, most) in [
        ("username", name(&profile.username), PROFILE_NAME_MAX),
        ("display_name", name(&profile.display_name), PROFILE_NAME_MAX),
        ("first_name", name(&profile.first_name), PROFILE_NAME_MAX),
        ("last_name", name(&profile.last_name), PROFILE_NAME_MAX),
        ("picture", text(&profile.picture), PICTURE_MAX),
        ("status_message", text(&profile.status_message), STATUS_MESSAGE_MAX),
    ] {
        if length > most {
            return refuse_field(field, &format!("must be at most {most} bytes"));
        }
    }
    Ok(())
}

impl Rule for UpdateProfile {
    fn own_user(&self) -> Option<&UserId> {
        Some(&self.user)
    }

    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let mut profile = of(&step.rows, &self.user)?.unwrap_or_default();
        // A new status must not inherit the parts of an expired one.
        profile.expire_status(step.now);
        check_managed(&step.rows, self, &profile)?;
        let before = profile.clone();
        change(&mut profile, self)?;
        check_locked(&before, &profile)?;
        put(step, &self.user, profile)?;
        let reply = Reply { replayed: false, body: own(&step.rows, &self.user)?, barrier: None };
        Ok(Outcome { reply, reference: Some(Reference::Profile(Nothing {})) })
    }

    fn replay(&self, step: &Step<'_>, _: &Command, done: Reference) -> Result<Replay, Stop> {
        match done {
            Reference::Profile(_) => Ok((own(&step.rows, &self.user)?, None)),
            _ => reused(),
        }
    }
}

impl Rule for ManageUser {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let mut profile = of(&step.rows, &self.user)?.unwrap_or_default();
        if profile.deleted {
            return refuse(ErrorCode::UserDeleted, "the user was deleted, and the id is never reused");
        }
        profile.expire_status(step.now);
        if let Some(op) = &self.change {
            change(&mut profile, op)?;
        }
        if let Some(role) = self.role {
            profile.role = role.stored();
        }
        if let Some(locked) = &self.locked {
            profile.locked = ProfileField::ALL.iter().copied().filter(|field| locked.contains(field)).collect();
        }
        put(step, &self.user, profile)?;
        // A repeat sets the same values, so the command is not remembered.
        Ok(Outcome {
            reply: Reply { replayed: false, body: own(&step.rows, &self.user)?, barrier: None },
            reference: None,
        })
    }
}

fn change(profile: &mut Profile, op: &UpdateProfile) -> Result<(), Stop> {
    if let Some(if_match) = &op.if_match {
        if_match.check(&[messenger_proto::precondition::of_profile(&op.user, profile)])?;
    }
    rename(&mut profile.display_name, op.display_name.as_ref());
    rename(&mut profile.first_name, op.first_name.as_ref());
    rename(&mut profile.last_name, op.last_name.as_ref());
    rewrite(&mut profile.picture, op.picture.as_ref());
    rewrite(&mut profile.status_message, op.status_message.as_ref());
    if let Some(status) = &op.status {
        if status.sets_emoji {
            profile.status_emoji.clone_from(&status.emoji);
        }
        if status.sets_expiry {
            profile.status_expires_at = status.expires_at;
        }
    }
    if let Some(metadata) = &op.metadata {
        crate::threads::thread_policy::check_metadata(metadata)?;
        profile.metadata = metadata.stored();
    }
    Ok(())
}

/// Rejects a change to a field that the backend has locked.
fn check_locked(before: &Profile, after: &Profile) -> Result<(), Stop> {
    let differs = |a: &Option<Name>, b: &Option<Name>| a.as_ref().map(|it| &it.text) != b.as_ref().map(|it| &it.text);
    let is_changed = |field: &&ProfileField| match field {
        ProfileField::DisplayName => differs(&before.display_name, &after.display_name),
        ProfileField::FirstName => differs(&before.first_name, &after.first_name),
        ProfileField::LastName => differs(&before.last_name, &after.last_name),
        ProfileField::Picture => before.picture != after.picture,
        ProfileField::Status => {
            (&before.status_message, &before.status_emoji, before.status_expires_at)
                != (&after.status_message, &after.status_emoji, after.status_expires_at)
        }
        ProfileField::Metadata => before.metadata != after.metadata,
    };
    before.locked.iter().find(is_changed).map_or(Ok(()), |field| {
        refuse(ErrorCode::Forbidden, &format!("The application manages your {}.", field.as_str().replace('_', " ")))
    })
}

/// Rejects a change to a name that a directory controls.
fn check_managed(tables: &dyn Tables, op: &UpdateProfile, profile: &Profile) -> Result<(), Stop> {
    let differs = |change: &Option<NameChange>, name: &Option<Name>| {
        change.as_ref().is_some_and(|change| change.to.as_ref().map(|to| &to.text) != name.as_ref().map(|it| &it.text))
    };
    let renames = differs(&op.display_name, &profile.display_name)
        || differs(&op.first_name, &profile.first_name)
        || differs(&op.last_name, &profile.last_name);
    if renames && crate::accounts::of(tables, &op.user)?.is_some_and(|account| account.is_managed()) {
        return refuse(ErrorCode::Forbidden, "Your organization's directory manages your name.");
    }
    Ok(())
}

fn rename(name: &mut Option<Name>, change: Option<&NameChange>) {
    if let Some(NameChange { to }) = change {
        *name = to.as_deref().cloned();
    }
}

fn rewrite(text: &mut Option<String>, change: Option<&TextChange>) {
    if let Some(TextChange { to }) = change {
        text.clone_from(to);
    }
}

fn own(tables: &dyn Tables, user: &UserId) -> Result<ReplyBody, TableError> {
    Ok(ReplyBody::Profile(ProfileReply { profile: of(tables, user)?.unwrap_or_default().into() }))
}

impl Rule for BeginProfile {
    fn own_user(&self) -> Option<&UserId> {
        Some(&self.user)
    }

    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        if of(&step.rows, &self.user)?.is_none() {
            put(step, &self.user, (*self.profile).clone())?;
        }
        Ok(Outcome::done(None))
    }
}

impl Lookup for ProfilesQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<ProfilesAnswer, Stop> {
        let (mut users, mut left) = (Vec::new(), COMPARED_MAX);
        for user in &self.users {
            let Some(mut profile) = of(tables, user)? else { continue };
            // The profile of a guest from an import has no label until it changes.
            profile.is_guest = guests::is_guest(tables, user)?;
            if *user == self.viewer {
                users.push(ShownUser { user: user.clone(), profile, shows_presence: true, hidden_part: None });
                continue;
            }
            let is_blocked = blocks::own::of(tables, user)?.binary_search(&self.viewer).is_ok();
            if is_blocked {
                profile.clear_status();
                profile.metadata = None;
            }
            if self.threads.is_empty() {
                users.push(ShownUser { user: user.clone(), profile, shows_presence: false, hidden_part: None });
                continue;
            }
            let privacy = privacy::of(tables, user)?;
            let hides = is_blocked || profile.deleted || privacy.presence == PresenceAudience::Nobody;
            let shows_presence = !hides && meets(tables, user, &self.threads, &mut left)?;
            users.push(ShownUser { user: user.clone(), profile, shows_presence, hidden_part: privacy.hidden_part });
        }
        Ok(ProfilesAnswer { users })
    }

    fn conceal(&self, answer: &mut ProfilesAnswer, now: Millis) {
        answer.users.iter_mut().for_each(|shown| shown.profile.expire_status(now));
    }
}

/// Whether a user has accepted one of `threads`, which are sorted. `left` limits the number of rows that are read.
fn meets(tables: &dyn Tables, user: &UserId, threads: &[ThreadId], left: &mut usize) -> Result<bool, TableError> {
    let own = rows::get(tables, &UserKey { user: user.clone() })?.map_or(0, |row| row.threads as usize);
    let Some(rest) = left.checked_sub(own.min(threads.len())) else { return Ok(false) };
    *left = rest;
    if own <= threads.len() {
        let (range, mut is_found) = (KeyWriter::of::<UserThreadKey>().slotted_user(user).range(), false);
        rows::scan::<UserThreadKey>(tables, &range, Direction::Forward, |key, value| {
            let decode = || rows::decode::<UserThreadKey>(Bytes::copy_from_slice(value));
            is_found = threads.binary_search(&key.thread).is_ok() && !decode()?.requested;
            Ok(if is_found { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
        })?;
        return Ok(is_found);
    }
    for thread in threads {
        if rows::get(tables, &UserThreadKey { user: user.clone(), thread: *thread })?.is_some_and(|row| !row.requested)
        {
            return Ok(true);
        }
    }
    Ok(false)
}
