//! Search for people.
//!
//! Owns: asking every shard for its first matches, and merging them into a page.
//! Must not know: who is found by whom; the found user's shard does.
//! Invariants: matches come in the order of their words, each user once; a page ends where the first shard stopped looking, so
//! that nobody is passed over.

use crate::actor::Actor;
use crate::threads;
use crate::users::profiles::{SeenUser, several};
use messenger_proto::error::Refusal;
use messenger_proto::guests::{GUEST_PEOPLE_MAX, SearchAmong, ThreadPeopleQuery};
use messenger_proto::ids::{Millis, UserId};
use messenger_proto::limits::PAGE_MAX;
use messenger_proto::profile::{NameWord, PeopleDirectoryQuery, SearchUsers, SearchUsersAnswer};
use messenger_proto::slot::Slot;
use messenger_text::{legacy, names};
use std::cmp::Reverse;
use std::collections::BTreeSet;

pub use messenger_proto::profile::NamePlace;

/// The folded words of a query. Each must match the start of a name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SearchWords {
    /// In the legacy normalization, which names that are not upgraded yet have. There is at least one.
    words: Vec<NameWord>,
    /// In the current normalization, unless that gives the same words.
    terms: Vec<NameWord>,
}

impl SearchWords {
    /// Returns `None` if the text has nothing to search for.
    #[must_use]
    pub fn of(text: &str) -> Option<Self> {
        let [mut words, mut terms] = [legacy::words(text), names::words(text)].map(|mut words| {
            // The longest word is shared by the fewest users, so it is the one that is looked up.
            words.sort_by_key(|word| Reverse(word.as_str().len()));
            words
        });
        if words.is_empty() || words == terms {
            words = std::mem::take(&mut terms);
        }
        (!words.is_empty()).then_some(Self { words, terms })
    }

    /// The words that identify the query in a cursor.
    #[must_use]
    pub fn as_slice(&self) -> &[NameWord] {
        &self.words
    }
}

/// What is searched for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Search {
    /// The query.
    pub words: SearchWords,
    /// Where the page before ended.
    pub after: Option<NamePlace>,
    /// Users of a page at most.
    pub limit: u32,
}

/// A page of those who are found, and where the next one begins unless it is the last.
///
/// # Errors
/// A shard's refusal.
pub async fn search(
    actor: Actor<'_>,
    search: Search,
    now: Millis,
) -> Result<(Vec<SeenUser>, Option<NamePlace>), Refusal> {
    let (users, next) = find(actor, search).await?;
    Ok((several(actor, &users, now).await?, next))
}

/// Returns a page of the users that a search can find, by name, and the position after which the next page starts.
///
/// # Errors
/// A shard's refusal.
pub async fn directory(
    actor: Actor<'_>,
    after: Option<NamePlace>,
    limit: u32,
    now: Millis,
) -> Result<(Vec<SeenUser>, Option<NamePlace>), Refusal> {
    let query = PeopleDirectoryQuery { viewer: actor.identity.user.clone(), after, limit: limit.saturating_add(1) };
    let answers = if actor.sees_only_members().await? {
        let PeopleDirectoryQuery { viewer, after, limit } = query;
        let unfiltered = SearchUsers { words: Vec::new(), terms: Vec::new(), viewer, after, limit };
        Box::pin(search_own_threads(actor, &unfiltered)).await?
    } else {
        let answers = actor.router.ask_all(&query, actor.deadline).await;
        answers.into_iter().map(|(_, answer)| answer).collect::<Result<_, _>>()?
    };
    let (found, next) = merge(answers, limit as usize);
    let users: Vec<_> = found.into_iter().map(|place| place.user).collect();
    Ok((several(actor, &users, now).await?, next))
}

/// The number of matches, up to [`PAGE_MAX`], and whether that is all of them.
///
/// # Errors
/// A shard's refusal.
pub async fn count_matches(actor: Actor<'_>, words: SearchWords) -> Result<(usize, bool), Refusal> {
    let (users, next) = find(actor, Search { words, after: None, limit: PAGE_MAX }).await?;
    Ok((users.len(), next.is_none()))
}

async fn find(actor: Actor<'_>, search: Search) -> Result<(Vec<UserId>, Option<NamePlace>), Refusal> {
    let Search { words: SearchWords { words, terms }, after, limit } = search;
    // One more than the page holds, so that a full page is known to be the last one.
    let query =
        SearchUsers { words, terms, viewer: actor.identity.user.clone(), after, limit: limit.saturating_add(1) };
    let answers = if actor.sees_only_members().await? {
        Box::pin(search_own_threads(actor, &query)).await?
    } else {
        let answers = actor.router.ask_all(&query, actor.deadline).await;
        answers.into_iter().map(|(_, answer)| answer).collect::<Result<_, _>>()?
    };
    let (found, next) = merge(answers, limit as usize);
    Ok((found.into_iter().map(|place| place.user).collect(), next))
}

/// Runs a search among the members of the actor's threads. Without words, it lists them by name.
async fn search_own_threads(actor: Actor<'_>, search: &SearchUsers) -> Result<Vec<SearchUsersAnswer>, Refusal> {
    let viewer = &actor.identity.user;
    let own = threads::of_user(actor, viewer).await?;
    let parts = threads::ask_shards(actor, &own, |threads| ThreadPeopleQuery { viewer: viewer.clone(), threads }).await;
    let mut parts = parts.into_iter().collect::<Result<Vec<_>, _>>()?;
    parts.sort_by_key(|part| part.users.len());
    let mut people = BTreeSet::from([viewer.clone()]);
    for user in parts.into_iter().flat_map(|part| part.users) {
        if people.len() < GUEST_PEOPLE_MAX {
            people.insert(user);
        }
    }
    let query = |users| {
        let SearchUsers { words, terms, viewer, after, limit } = search.clone();
        SearchAmong { users, viewer, words, terms, after, limit }
    };
    let people: Vec<UserId> = people.into_iter().collect();
    actor.router.ask_grouped(people, Slot::of_user, query, actor.deadline).await.into_iter().collect()
}

/// The first matches of all, and where to go on.
fn merge(answers: Vec<SearchUsersAnswer>, limit: usize) -> (Vec<NamePlace>, Option<NamePlace>) {
    let mut next = answers.iter().filter_map(|answer| answer.searched_to.clone()).min();
    let mut found: Vec<NamePlace> = answers.into_iter().flat_map(|answer| answer.found).collect();
    found.sort_unstable();
    if let Some(next) = &next {
        found.retain(|place| place <= next);
    }
    if found.len() > limit {
        found.truncate(limit);
        next = found.last().cloned();
    }
    (found, next)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn place((word, user): &(String, String)) -> NamePlace {
        NamePlace { word: NameWord::new(word).unwrap(), user: UserId::new(user).unwrap() }
    }

    /// A shard that looks at a few rows of its own at a time, some of which don't match.
    fn ask(rows: &[(NamePlace, bool)], after: Option<&NamePlace>, limit: usize, looks: usize) -> SearchUsersAnswer {
        let (mut found, mut seen) = (Vec::new(), None);
        let left: Vec<_> = rows.iter().filter(|(place, _)| Some(place) > after).collect();
        for (place, matches) in left.iter().take(looks) {
            seen = Some(place.clone());
            found.extend(matches.then(|| place.clone()));
            if found.len() == limit {
                break;
            }
        }
        let whole = left.last().is_none_or(|(last, _)| Some(last) == seen.as_ref());
        SearchUsersAnswer { found, searched_to: seen.filter(|_| !whole) }
    }

    proptest! {
        #[test]
        fn pages_have_every_match_once_and_in_order(
            rows in prop::collection::btree_map(("[ab]{1,3}", "[uv]{1,3}"), (0_usize..3, any::<bool>()), 0..60),
            limit in 1_usize..6,
            looks in 1_usize..6,
        ) {
            let mut shards = vec![Vec::new(); 3];
            for (row, (shard, matches)) in &rows {
                shards[*shard].push((place(row), *matches));
            }
            let (mut after, mut seen, mut pages) = (None, Vec::new(), 0);
            loop {
                let answers = shards.iter().map(|rows| ask(rows, after.as_ref(), limit, looks)).collect();
                let (found, next) = merge(answers, limit);
                prop_assert!(found.len() <= limit);
                seen.extend(found);
                pages += 1;
                prop_assert!(pages <= rows.len() + 1, "every page gets on");
                if next.is_none() { break }
                after = next;
            }
            let expected: Vec<_> = rows.iter().filter(|(_, (_, matches))| *matches).map(|(row, _)| place(row)).collect();
            prop_assert_eq!(seen, expected);
        }
    }
}
