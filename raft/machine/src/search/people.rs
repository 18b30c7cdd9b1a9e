//! Search for users by the words of their names.
//!
//! Owns: who of a shard's users is found, in the order of words, and how much is looked at for it.
//! Must not know: other shards, or how a word matches.
//! Invariants: a user is found once, by the first of its words that match; nobody finds whoever keeps them away. A question looks
//! at [`SEARCHED_NAMES_MAX`] names at most and says how far it got, so its cost does not grow with the users there are.

use crate::engine::rows::key::KeyRange;
use crate::engine::rule::Lookup;
use crate::engine::step::{Stop, refuse};
use crate::engine::tables::{TableError, Tables};
use crate::tenants::indexes::NameIndex;
use crate::users::blocks;
use crate::users::profiles;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::Millis;
use messenger_proto::limits::{PAGE_MAX, SEARCHED_NAMES_MAX};
use messenger_proto::profile::{NamePlace, NameWord, SearchUsers, SearchUsersAnswer};
use messenger_text::names;
use std::ops::ControlFlow;

impl Lookup for SearchUsers {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<SearchUsersAnswer, Stop> {
        if self.words.is_empty() {
            return refuse(ErrorCode::InvalidRequest, "the search query is empty");
        }
        let limit = self.limit.clamp(1, PAGE_MAX + 1) as usize;
        let (mut found, mut looked_at, mut searched_to) = (Vec::new(), 0, self.after.clone());
        for mut range in ranges(self) {
            // The ranges can overlap, and the cursor can lie before this one.
            if let Some(place) = &searched_to {
                range = NameIndex::Words.after(&self.viewer, range, place);
            }
            if range.from >= range.to {
                continue;
            }
            NameIndex::Words.scan(tables, &self.viewer, &range, |place| {
                if looked_at == SEARCHED_NAMES_MAX || found.len() == limit {
                    return Ok(ControlFlow::Break(()));
                }
                looked_at += 1;
                if finds(tables, self, &place)? {
                    found.push(place.clone());
                }
                searched_to = Some(place);
                Ok(ControlFlow::Continue(()))
            })?;
        }
        let is_whole = looked_at < SEARCHED_NAMES_MAX && found.len() < limit;
        Ok(SearchUsersAnswer { found, searched_to: searched_to.filter(|_| !is_whole) })
    }
}

/// The index rows at which a match of the query's first word can begin, sorted by their first keys.
fn ranges(query: &SearchUsers) -> Vec<KeyRange> {
    let (mut ranges, prefix) = (Vec::new(), NameIndex::Words.prefix(&query.viewer));
    for first in query.words.first().into_iter().chain(query.terms.first()) {
        ranges.push(prefix.clone().name_prefix(first).range());
        let parts = names::leading_parts(first.as_str()).filter_map(NameWord::new);
        ranges.extend(parts.map(|part| prefix.clone().part(&part).range()));
    }
    ranges.sort_unstable_by(|a, b| a.from.cmp(&b.from));
    ranges
}

/// Whether the viewer finds a user at this index row, which must be the user's first row that matches.
fn finds(tables: &dyn Tables, query: &SearchUsers, NamePlace { word, user }: &NamePlace) -> Result<bool, TableError> {
    let profile = profiles::of(tables, user)?.unwrap_or_default();
    let stored = profile.words();
    let first = [&query.words, &query.terms].into_iter().filter_map(|words| names::find(words, &stored)).min();
    Ok(first == Some(word) && blocks::own::of(tables, user)?.binary_search(&query.viewer).is_err())
}
