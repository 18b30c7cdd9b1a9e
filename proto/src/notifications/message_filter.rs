//! The preferences that select which messages notify a user: default levels and keywords.
//!
//! Owns: their stored form, and the command that changes any of a user's notification preferences.
//! Must not know: how a thread's shard uses them.
//! Invariants: a level that equals the built-in default is not stored.

use crate::decision::Level;
use crate::ids::UserId;
use crate::inbox::TimeChange;
use crate::keywords;
use crate::model::ThreadKind;
use crate::push::{PushPreferences, QuietHours};
use xxhash_rust::xxh3::xxh3_64;

crate::wire_struct! {
    /// A user's default levels and keywords. Member snapshots carry them to the shards of the user's threads.
    #[derive(Default)]
    pub struct MessageFilter {
        1 => direct: Option<Level>,
        2 => group: Option<Level>,
        3 => channel: Option<Level>,
        /// Up to [`keywords::KEYWORDS_MAX`].
        4 => keywords: Vec<Keyword>,
    }
}

impl MessageFilter {
    /// The user's default level for a kind of thread, unless it is the built-in one.
    #[must_use]
    pub fn chosen(&self, kind: ThreadKind) -> Option<Level> {
        match kind {
            ThreadKind::OneToOne => self.direct,
            ThreadKind::Group => self.group,
            ThreadKind::Channel => self.channel,
        }
    }

    /// The level of a thread of this kind that has no level of its own.
    #[must_use]
    pub fn level(&self, kind: ThreadKind) -> Level {
        self.chosen(kind).unwrap_or(built_in_level(kind == ThreadKind::Channel))
    }
}

/// The level of a user who has chosen none.
#[must_use]
pub fn built_in_level(is_channel: bool) -> Level {
    if is_channel { Level::Mentions } else { Level::All }
}

crate::wire_struct! {
    /// A word or phrase that notifies a user.
    pub struct Keyword {
        /// As the user wrote it.
        1 => text: String,
        /// The [`term`] of its longest word, which the service layer normalizes.
        2 => term: u64,
    }
}

impl Keyword {
    /// Trims the text and computes its term as version 9 does. `None` if it has no letter or digit. Replicated rules must not call this.
    #[must_use]
    pub fn new(text: &str) -> Option<Self> {
        let longest = keywords::legacy_words(text).into_iter().max_by_key(String::len)?;
        Some(Self { text: text.trim().to_owned(), term: term(&longest) })
    }
}

/// The term under which a channel indexes the members whose level is [`Level::All`].
pub const EVERY_MESSAGE: u64 = 0;

/// The term under which a channel indexes the keywords with this word. It is stored, so the hash must never change.
#[must_use]
pub fn term(word: &str) -> u64 {
    xxh3_64(word.as_bytes()).max(EVERY_MESSAGE + 1)
}

crate::wire_struct! {
    /// A thread's new level. `None` returns the thread to the user's default.
    pub struct LevelChange { 1 => to: Option<Level> }
}

crate::wire_struct! {
    /// New quiet hours. `None` removes them.
    pub struct QuietHoursChange { 1 => to: Option<QuietHours> }
}

crate::wire_struct! {
    /// The list that replaces a user's keywords.
    pub struct KeywordsChange { 1 => to: Vec<Keyword> }
}

crate::wire_struct! {
    /// Changes to [`PushPreferences`]. `None` leaves a preference unchanged.
    #[derive(Default)]
    pub struct PreferencesChange {
        1 => none: Option<bool>,
        2 => no_direct: Option<bool>,
        3 => no_groups: Option<bool>,
        4 => quiet: Option<QuietHoursChange>,
        5 => paused_until: Option<TimeChange>,
        6 => direct: Option<Level>,
        7 => group: Option<Level>,
        8 => channel: Option<Level>,
        9 => keywords: Option<KeywordsChange>,
    }
}

impl PreferencesChange {
    /// The preferences after this change.
    #[must_use]
    pub fn applied_to(&self, before: &PushPreferences) -> PushPreferences {
        let stored = before.filter.as_deref().cloned().unwrap_or_default();
        let level =
            |new: Option<Level>, old, is_channel| new.or(old).filter(|level| *level != built_in_level(is_channel));
        let filter = MessageFilter {
            direct: level(self.direct, stored.direct, false),
            group: level(self.group, stored.group, false),
            channel: level(self.channel, stored.channel, true),
            keywords: self.keywords.as_ref().map_or(stored.keywords, |change| change.to.clone()),
        };
        PushPreferences {
            none: self.none.unwrap_or(before.none),
            no_direct: self.no_direct.unwrap_or(before.no_direct),
            no_groups: self.no_groups.unwrap_or(before.no_groups),
            quiet: self.quiet.as_ref().map_or(&before.quiet, |change| &change.to).clone(),
            paused_until: self.paused_until.as_ref().map_or(before.paused_until, |change| change.to),
            filter: (filter != MessageFilter::default()).then(|| Box::new(filter)),
        }
    }
}

crate::wire_struct! {
    /// To a user's shard: changes some of the user's notification preferences.
    pub struct UpdatePushPreferences { 1 => user: UserId, 2 => change: PreferencesChange }
}

crate::wire_struct! {
    /// Examines the next page of a shard's users for keywords whose terms are not normalized.
    pub struct OutdatedKeywordsQuery { 1 => after: Option<UserId> }
}

crate::wire_struct! {
    /// See [`OutdatedKeywordsQuery`].
    pub struct OutdatedKeywords {
        1 => upgrades: Vec<UpgradeKeywords>,
        /// `after` of the next page, if there may be one.
        2 => next: Option<UserId>,
    }
}

crate::wire_struct! {
    /// To a user's shard: replaces the terms of those of these keywords that the user still has.
    pub struct UpgradeKeywords { 1 => user: UserId, 2 => keywords: Vec<Keyword> }
}

/// The approximate size of keywords, in bytes.
#[must_use]
pub fn weight(keywords: &[Keyword]) -> usize {
    keywords.iter().map(|keyword| size_of::<Keyword>() + keyword.text.len()).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn terms_are_pinned() {
        assert_eq!(term("a"), 0xe6c6_32b6_1e96_4e1f);
        assert_eq!(Keyword::new(" A! "), Some(Keyword { text: "A!".into(), term: term("a") }));
    }

    #[test]
    fn the_built_in_levels_are_not_stored() {
        let change = |channel| PreferencesChange { channel: Some(channel), ..PreferencesChange::default() };
        let changed = change(Level::All).applied_to(&PushPreferences::default());
        assert_eq!(changed.filter.as_ref().unwrap().level(ThreadKind::Channel), Level::All);
        assert_eq!(PreferencesChange::default().applied_to(&changed), changed);
        assert_eq!(change(Level::Mentions).applied_to(&changed), PushPreferences::default());
    }
}
