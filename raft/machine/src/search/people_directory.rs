//! The directory of a shard's users, by name.
//!
//! Owns: the name under which a user is sorted, and the query for a page.
//! Must not know: other shards, or how words are folded.
//! Invariants: the directory has the users that a search can find, each once. A page examines up to [`SEARCHED_NAMES_MAX`] users.

use crate::engine::rule::Lookup;
use crate::engine::step::Stop;
use crate::engine::tables::Tables;
use crate::tenants::indexes::NameIndex;
use crate::users::blocks;
use messenger_proto::ids::Millis;
use messenger_proto::limits::{NAME_WORD_MAX, PAGE_MAX, SEARCHED_NAMES_MAX};
use messenger_proto::profile::{NameWord, PeopleDirectoryQuery, Profile, SearchUsersAnswer};
use std::ops::ControlFlow;

/// The name under which a user is listed: the display name, or else the first and last names, or else the username.
pub(crate) fn listed_name(profile: &Profile) -> Option<NameWord> {
    let choices = [vec![&profile.display_name], vec![&profile.first_name, &profile.last_name], vec![&profile.username]];
    choices.into_iter().find_map(|names| {
        let words: Vec<_> = names.into_iter().flatten().flat_map(|name| &name.words).map(NameWord::as_str).collect();
        let name = words.join(" ");
        NameWord::new(&name[..name.floor_char_boundary(NAME_WORD_MAX)])
    })
}

impl Lookup for PeopleDirectoryQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<SearchUsersAnswer, Stop> {
        let mut range = NameIndex::Directory.prefix(&self.viewer).range();
        if let Some(place) = &self.after {
            range = NameIndex::Directory.after(&self.viewer, range, place);
        }
        let limit = self.limit.clamp(1, PAGE_MAX + 1) as usize;
        let (mut found, mut examined, mut searched_to) = (Vec::new(), 0, None);
        NameIndex::Directory.scan(tables, &self.viewer, &range, |place| {
            examined += 1;
            if blocks::own::of(tables, &place.user)?.binary_search(&self.viewer).is_err() {
                found.push(place.clone());
            }
            if found.len() < limit && examined < SEARCHED_NAMES_MAX {
                return Ok(ControlFlow::Continue(()));
            }
            searched_to = Some(place);
            Ok(ControlFlow::Break(()))
        })?;
        Ok(SearchUsersAnswer { found, searched_to })
    }
}
