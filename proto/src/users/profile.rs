//! Profiles of users.
//!
//! Owns: what a user says of itself; the commands and questions about it; the words by which search finds it.
//! Must not know: how a word is folded (a gateway does it, since programs of two versions may fold differently); who may see
//! what.

use crate::emoji::Emoji;
use crate::ids::{Millis, ThreadId, UserId};
use crate::limits::{NAME_PARTS_MAX, NAME_WORD_MAX, NAME_WORDS_MAX};
use crate::model::{PresenceAudience, SearchAudience, TextChange};
use crate::privacy::PresencePart;
use crate::wire::{Field, WireError};
use bytes::Bytes;
use prost::encoding::WireType;
use std::collections::BTreeSet;

/// A word of a name as search compares it: 1-64 bytes without NUL.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NameWord(String);

impl NameWord {
    /// Wraps a word that was folded; `None` if it is empty, too long or has a NUL.
    #[must_use]
    pub fn new(text: &str) -> Option<Self> {
        ((1..=NAME_WORD_MAX).contains(&text.len()) && !text.contains('\0')).then(|| Self(text.to_owned()))
    }

    /// The word.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl Field for NameWord {
    fn write(&self, tag: u32, buf: &mut Vec<u8>) {
        self.0.write(tag, buf);
    }
    fn merge(slot: &mut Option<Self>, wire_type: WireType, buf: &mut Bytes) -> Result<(), WireError> {
        let mut text = None;
        String::merge(&mut text, wire_type, buf)?;
        *slot = Some(Self::new(&text.unwrap_or_default()).ok_or(WireError::Invalid("name word"))?);
        Ok(())
    }
    fn missing() -> Option<Self> {
        None
    }
}

crate::wire_struct! {
    /// A name, and the words by which search finds it. The node's `service::profiles::name` makes one of a text.
    pub struct Name {
        /// As it is shown.
        1 => text: String,
        /// The words as version 7 folds them; up to [`NAME_WORDS_MAX`] are used.
        2 => words: Vec<NameWord>,
        /// The other search terms, such as those that start inside a word; up to [`NAME_PARTS_MAX`] are used.
        3 => parts: Vec<NameWord>,
    }
}

crate::wire_struct! {
    /// What a user says of itself.
    #[derive(Default)]
    pub struct Profile {
        /// Unique in the cluster; set with the account alone.
        1 => username: Option<Name>,
        2 => display_name: Option<Name>,
        3 => first_name: Option<Name>,
        4 => last_name: Option<Name>,
        /// Where a picture of the user is found, an `https` or `http` URL.
        5 => picture: Option<String>,
        6 => status_message: Option<String>,
        /// When any of it changed last; the shard sets it.
        7 => updated_at: Millis,
        /// Never empty.
        35 => metadata: Option<crate::metadata::Metadata>,
        /// The account is a guest. The shard sets it.
        770 => is_guest: bool,
        /// The user was deleted, and says nothing any more.
        140 => deleted: bool,
        620 => status_emoji: Option<Emoji>,
        /// When the status message and emoji are cleared. Set only together with one of them.
        621 => status_expires_at: Option<Millis>,
        /// The user was created as a bot.
        622 => is_bot: bool,
        /// Set while the user is deactivated.
        700 => deactivated_at: Option<Millis>,
        /// The user is a service account. The shard sets it.
        50 => is_service: bool,
        /// Set unless the user has the default role.
        2600 [Tenants] => role: Option<crate::user_roles::UserRole>,
        /// The fields that only the backend can change, in order.
        2601 [Tenants] => locked: Vec<crate::backend::ProfileField>,
    }
}

impl Profile {
    /// Removes the status message, its emoji and its expiry.
    pub fn clear_status(&mut self) {
        (self.status_message, self.status_emoji, self.status_expires_at) = (None, None, None);
    }

    /// Removes the status if it has expired. A stored profile keeps an expired status until its next change.
    pub fn expire_status(&mut self, now: Millis) {
        if self.status_expires_at.is_some_and(|at| at <= now) {
            self.clear_status();
        }
    }

    /// The words of all names, each once.
    #[must_use]
    pub fn words(&self) -> BTreeSet<&NameWord> {
        let words = self.names().flat_map(|name| name.words.iter().take(NAME_WORDS_MAX));
        words.chain(self.names().flat_map(|name| name.parts.iter().take(NAME_PARTS_MAX))).collect()
    }

    /// The names that are set.
    pub fn names(&self) -> impl Iterator<Item = &Name> {
        [&self.username, &self.display_name, &self.first_name, &self.last_name].into_iter().flatten()
    }

    /// The names that are set, for modification.
    pub fn names_mut(&mut self) -> impl Iterator<Item = &mut Name> {
        [&mut self.username, &mut self.display_name, &mut self.first_name, &mut self.last_name].into_iter().flatten()
    }
}

crate::wire_struct! {
    /// A name that is replaced; `None` takes it away.
    pub struct NameChange { 1 => to: Option<Box<Name>> }
}

crate::wire_struct! {
    /// To a user's shard: changes its profile; what is `None` stays as it is.
    pub struct UpdateProfile {
        1 => user: UserId,
        2 => display_name: Option<NameChange>,
        3 => first_name: Option<NameChange>,
        4 => last_name: Option<NameChange>,
        5 => picture: Option<TextChange>,
        6 => status_message: Option<TextChange>,
        /// Replaces the metadata.
        35 => metadata: Option<crate::metadata::Metadata>,
        620 => status: Option<Box<StatusChange>>,
        /// The update applies only if the profile is in one of these states.
        45 => if_match: Option<crate::precondition::Precondition>,
    }
}

crate::wire_struct! {
    /// Changes to the parts of a status other than its message. A value applies only if its flag is set.
    #[derive(Default)]
    pub struct StatusChange {
        1 => sets_emoji: bool,
        2 => emoji: Option<Emoji>,
        3 => sets_expiry: bool,
        4 => expires_at: Option<Millis>,
    }
}

crate::wire_struct! {
    /// To every shard: a page of the users that `viewer` can find, by name. Answer: [`SearchUsersAnswer`].
    pub struct PeopleDirectoryQuery {
        1 => viewer: UserId,
        2 => after: Option<NamePlace>,
        /// From 1 to one more than [`crate::limits::PAGE_MAX`].
        3 => limit: u32,
    }
}

crate::wire_struct! {
    /// To a user's shard: gives the user this profile if it has none.
    pub struct BeginProfile { 1 => user: UserId, 2 => profile: Box<Profile> }
}

crate::wire_struct! {
    /// A user's own profile, after the command.
    pub struct ProfileReply { 1 => profile: Box<Profile> }
}

crate::wire_struct! {
    /// To the shard of some users: what `viewer` is shown of them. Answer: [`ProfilesAnswer`].
    pub struct ProfilesQuery {
        1 => users: Vec<UserId>,
        2 => viewer: UserId,
        /// The viewer's threads, in order; whoever is in none of them does not show when it was active.
        3 => threads: Vec<ThreadId>,
    }
}

crate::wire_struct! {
    /// Those who have a profile, in the order asked.
    pub struct ProfilesAnswer { 1 => users: Vec<ShownUser> }
}

crate::wire_struct! {
    /// Where search found somebody, in the order of matches. It comes in that of its bytes.
    #[derive(PartialOrd, Ord)]
    pub struct NamePlace { 1 => word: NameWord, 2 => user: UserId }
}

crate::wire_struct! {
    /// To any shard: its users that `viewer` finds, those after a place. Answer: [`SearchUsersAnswer`].
    pub struct SearchUsers {
        /// Beginnings of words; of each, some name has one. The first is looked up, so it had better be rare.
        1 => words: Vec<NameWord>,
        2 => viewer: UserId,
        3 => after: Option<NamePlace>,
        /// From 1 to one more than [`crate::limits::PAGE_MAX`].
        4 => limit: u32,
        /// The same query in the current normalization, unless that equals `words`. A user who matches either is found.
        55 => terms: Vec<NameWord>,
    }
}

crate::wire_struct! {
    /// Those that were found, each once.
    pub struct SearchUsersAnswer {
        /// In order.
        1 => found: Vec<NamePlace>,
        /// How far the shard looked; `None` if there is no more.
        2 => searched_to: Option<NamePlace>,
    }
}

crate::wire_struct! {
    /// To a user's shard: what it shows, and to whom. Answer: [`PrivacySettings`].
    pub struct PrivacySettingsQuery { 1 => user: UserId }
}

crate::wire_struct! {
    /// What a user shows, and to whom.
    pub struct PrivacySettings {
        1 => presence: PresenceAudience,
        2 => search: SearchAudience,
        /// The part that is hidden although `presence` is `everyone`.
        3 => hidden_part: Option<PresencePart>,
        /// Whether the user sends no read receipts.
        4 => hides_reads: bool,
    }
}

crate::wire_struct! {
    /// A user's profile changed: told to its own devices, and in each of its threads to the others.
    pub struct ProfileEvent {
        1 => user: UserId,
        /// `None` for its own devices.
        2 => thread: Option<ThreadId>,
        /// Grows with every change, whichever thread it is told in.
        3 => version: u64,
        4 => profile: Box<Profile>,
        /// Members who are not told the status message, in order of name.
        5 => away: Vec<UserId>,
        /// Members who block the user, and are told nothing.
        6 => hidden_from: Vec<UserId>,
    }
}

crate::wire_struct! {
    /// A user as another one sees it.
    pub struct ShownUser {
        1 => user: UserId,
        /// Without the status message if the user blocks the viewer.
        2 => profile: Profile,
        /// Whether the viewer may know when the user was active.
        3 => shows_presence: bool,
        /// The part of the presence that is hidden from the viewer nevertheless.
        4 => hidden_part: Option<PresencePart>,
    }
}
