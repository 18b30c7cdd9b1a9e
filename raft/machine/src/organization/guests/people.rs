//! The people whom a guest sees.
//!
//! Owns: whether users are in one of a guest's threads, the members of those threads, and the search among them.
//! Must not know: other shards.
//! Invariants: a guest's search reads only rows of the people in the guest's threads, so neither its pages nor its cursors depend
//! on anyone else.

use crate::channels::{member_count, roster};
use crate::engine::rows;
use crate::engine::rule::Lookup;
use crate::engine::step::Stop;
use crate::engine::tables::{TableError, Tables};
use crate::search::people_directory;
use crate::threads::rows::user_thread::UserThreadKey;
use crate::threads::view::View;
use crate::threads::{list, membership};
use crate::users::rows::user::UserKey;
use crate::users::{blocks, privacy, profiles};
use messenger_proto::guests::{GUEST_PEOPLE_MAX, SearchAmong, SharingQuery, ThreadPeopleQuery, UserIds};
use messenger_proto::ids::{Millis, ThreadId, UserId};
use messenger_proto::limits::PAGE_MAX;
use messenger_proto::model::Role;
use messenger_proto::model::SearchAudience;
use messenger_proto::profile::{NamePlace, NameWord, SearchUsersAnswer};
use messenger_text::names;
use std::collections::BTreeSet;

/// Whether a user is in one of `threads`, which are sorted. It reads the shorter of the two lists.
fn is_in_any(tables: &dyn Tables, user: &UserId, threads: &[ThreadId]) -> Result<bool, TableError> {
    let count = rows::get(tables, &UserKey { user: user.clone() })?.map_or(0, |row| row.threads as usize);
    if count < threads.len() {
        return Ok(list::index(tables, user)?.iter().any(|(key, _)| threads.binary_search(&key.thread).is_ok()));
    }
    for thread in threads {
        if rows::get(tables, &UserThreadKey { user: user.clone(), thread: *thread })?.is_some() {
            return Ok(true);
        }
    }
    Ok(false)
}

impl Lookup for SharingQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<UserIds, Stop> {
        let mut users = Vec::new();
        for user in self.users.iter().collect::<BTreeSet<_>>() {
            if is_in_any(tables, user, &self.threads)? {
                users.push(user.clone());
            }
        }
        Ok(UserIds { users })
    }
}

impl Lookup for ThreadPeopleQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<UserIds, Stop> {
        let mut threads = Vec::new();
        for thread in &self.threads {
            let view = View::find(tables, *thread, &self.viewer)?;
            threads.extend(view.map(|view| (view.head.members, view.head.channel, *thread)));
        }
        threads.sort_unstable();
        let (mut users, mut left) = (BTreeSet::new(), GUEST_PEOPLE_MAX);
        for (_, is_channel, thread) in threads {
            if left == 0 {
                break;
            }
            let members: Vec<UserId> = if is_channel {
                // A guest is never an admin.
                let role = member_count::hides_members(tables, thread)?.then_some(Role::Admin);
                roster::places(tables, thread, role, None, left)?.into_iter().map(|place| place.user).collect()
            } else {
                let present = membership::members(tables, thread)?.into_iter().filter(|(_, row)| row.present());
                present.map(|(user, _)| user).take(left).collect()
            };
            left -= members.len();
            users.extend(members);
        }
        Ok(UserIds { users: users.into_iter().collect() })
    }
}

/// The word under which the query lists a user, if the user matches and lets the viewer find them.
fn listed_under(tables: &dyn Tables, query: &SearchAmong, user: &UserId) -> Result<Option<NameWord>, TableError> {
    let Some(profile) = profiles::of(tables, user)? else { return Ok(None) };
    let word = if query.words.is_empty() {
        people_directory::listed_name(&profile)
    } else {
        let stored = profile.words();
        [&query.words, &query.terms].into_iter().filter_map(|words| names::find(words, &stored)).min().cloned()
    };
    let is_listed = word.is_some()
        && privacy::of(tables, user)?.search != Some(SearchAudience::Nobody)
        && blocks::own::of(tables, user)?.binary_search(&query.viewer).is_err();
    Ok(word.filter(|_| is_listed))
}

impl Lookup for SearchAmong {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<SearchUsersAnswer, Stop> {
        let mut found = Vec::new();
        for user in self.users.iter().take(GUEST_PEOPLE_MAX) {
            let place = listed_under(tables, self, user)?.map(|word| NamePlace { word, user: user.clone() });
            found.extend(place.filter(|place| Some(place) > self.after.as_ref()));
        }
        found.sort_unstable();
        // The caller requests one more than a page, so a list that is cut here is also cut there.
        found.truncate(self.limit.clamp(1, PAGE_MAX + 1) as usize);
        Ok(SearchUsersAnswer { found, searched_to: None })
    }
}
