//! Privacy settings of users.
//!
//! Owns: the user's choice of who sees its presence and who finds it, and telling who made which.
//! Must not know: whether a user is there; whoever asks acts on the answer.
//! Invariants: a user without a row shows everything; a choice that changes nothing writes nothing.

use super::apply::Outcome;
use super::blocks;
use super::profiles;
use super::rows::privacy::{PrivacyKey, PrivacyRow};
use super::rows::{self};
use super::rule::{Lookup, Rule};
use super::step::{Step, Stop, refuse};
use super::tables::{TableError, Tables};
use messenger_proto::command::{Command, SetPrivacy};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{Millis, UserId};
use messenger_proto::model::{PresenceAudience, SearchAudience};
use messenger_proto::profile::{PrivacySettings, PrivacySettingsQuery};
use messenger_proto::query::{PrivacyAnswer, PrivacyQuery};
use messenger_proto::version::Version;

/// What a user without a row shows.
const OPEN: PrivacyRow = PrivacyRow { presence: PresenceAudience::Everyone, search: None };

impl Rule for SetPrivacy {
    fn own_user(&self) -> Option<&UserId> {
        Some(&self.user)
    }

    fn carry_out<T: Tables>(&self, step: &mut Step<'_, T>, _: &Command) -> Result<Outcome, Stop> {
        set(step, self)
    }
}

/// Takes a choice.
fn set<T: Tables>(step: &mut Step<'_, T>, op: &SetPrivacy) -> Result<Outcome, Stop> {
    if op.search.is_some() && step.shard.version < Version::SEVEN {
        return refuse(ErrorCode::Unavailable, "search requires version 7, which is not active yet");
    }
    let key = PrivacyKey { user: op.user.clone() };
    let stored = step.get(&key)?.unwrap_or(OPEN);
    let search = op.search.or(stored.search).filter(|search| *search != SearchAudience::Everyone);
    let chosen = PrivacyRow { presence: op.presence, search };
    if chosen == stored {
        return Ok(Outcome::done(None));
    }
    // The index names those who may be found, and goes by the row.
    let listed = profiles::index(&step.rows, &op.user)?;
    if chosen == OPEN {
        step.delete(&key);
    } else {
        step.put(&key, &chosen);
    }
    profiles::relist(step, &op.user, &listed)?;
    Ok(Outcome::done(None))
}

/// What a user shows.
pub(crate) fn of(tables: &impl Tables, user: &UserId) -> Result<PrivacyRow, TableError> {
    Ok(rows::get(tables, &PrivacyKey { user: user.clone() })?.unwrap_or(OPEN))
}

impl Lookup for PrivacySettingsQuery {
    fn look_up<T: Tables>(&self, tables: &T, _: Millis) -> Result<PrivacySettings, Stop> {
        let PrivacyRow { presence, search } = of(tables, &self.user)?;
        Ok(PrivacySettings { presence, search: search.unwrap_or(SearchAudience::Everyone) })
    }
}

impl Lookup for PrivacyQuery {
    fn look_up<T: Tables>(&self, tables: &T, _: Millis) -> Result<PrivacyAnswer, Stop> {
        hidden(tables, self)
    }
}

/// Which of the users show their presence to nobody, or not to the viewer, whom they keep away.
pub(crate) fn hidden(tables: &impl Tables, query: &PrivacyQuery) -> Result<PrivacyAnswer, Stop> {
    let mut hidden = Vec::new();
    for user in &query.users {
        let nobody = of(tables, user)?.presence == PresenceAudience::Nobody;
        let away = |viewer| Ok::<_, TableError>(blocks::own::of(tables, user)?.binary_search(viewer).is_ok());
        if nobody || query.viewer.as_ref().map_or(Ok(false), away)? {
            hidden.push(user.clone());
        }
    }
    Ok(PrivacyAnswer { hidden })
}
