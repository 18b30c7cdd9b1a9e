//! API keys, at their users' shards.
//!
//! Owns: which keys a user has, and when each was last used.
//! Must not know: how a key is written down or verified.
//! Invariants: a key goes with its device, and the device with its key, so that nothing that the key let in outlives it.

use super::rows::api_key::ApiKeyKey;
use crate::accounts;
use crate::devices::keys;
use crate::devices::rows::device_past::DevicePastKey;
use crate::engine::apply::Outcome;
use crate::engine::jobs;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::moderation::suspension;
use crate::threads::member_snapshot;
use crate::users::deletion;
use messenger_proto::account_kind::AccountKind;
use messenger_proto::api_key::{
    API_KEY_USE_EVERY_MS, API_KEYS_MAX, API_KEYS_PAGE_MAX, ApiKey, ApiKeyAnswer, ApiKeyPlace, ApiKeyQuery,
    ApiKeysAnswer, ApiKeysQuery, CreateApiKey, DeleteApiKey, END_API_KEY, KeyScope, ListedApiKey, NoteApiKeyUse,
};
use messenger_proto::command::{Command, OutboxBarrier};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{CommandId, DeviceId, Millis, UserId};
use messenger_proto::job::NewJob;
use messenger_proto::keys::DeleteDevice;

pub(crate) fn of_user(tables: &dyn Tables, user: &UserId) -> Result<Vec<(ApiKeyKey, ApiKey)>, TableError> {
    let mut all = KeyWriter::of::<ApiKeyKey>();
    rows::collect::<ApiKeyKey>(tables, &all.slotted_user(user).range(), Direction::Forward, API_KEYS_MAX)
}

/// Whether an admin other than its owner created a key.
pub(crate) fn is_by_another(key: &ApiKey, owner: &UserId) -> bool {
    key.issuer.as_ref().is_some_and(|issuer| issuer.user != *owner)
}

/// Deletes some of a user's keys with their devices. The reply must wait for the returned barrier.
pub(crate) fn delete_where(
    step: &mut Step<'_>,
    user: &UserId,
    matches: impl Fn(&ApiKey) -> bool,
) -> Result<Option<OutboxBarrier>, Stop> {
    let mut barrier = None;
    for (ApiKeyKey { user, device }, _) in of_user(&step.rows, user)?.into_iter().filter(|(_, key)| matches(key)) {
        barrier = keys::delete(step, &DeleteDevice { user, device })?.reply.barrier.or(barrier);
    }
    Ok(barrier)
}

/// Schedules the deletion of a device that belongs to an expiring API key. Otherwise senders would keep encrypting for it.
pub(crate) fn end_at_expiry(
    step: &mut Step<'_>,
    (user, device): (&UserId, &DeviceId),
    command: CommandId,
) -> Result<(), Stop> {
    let key = step.get(&ApiKeyKey { user: user.clone(), device: device.clone() })?;
    let Some(due) = key.and_then(|key| key.expires_at) else { return Ok(()) };
    let payload = device.as_str().to_owned().into();
    jobs::add(step, NewJob { kind: END_API_KEY, subject: user.clone().into(), due, payload }, command)
}

impl Rule for CreateApiKey {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        if self.user.is_backend() != self.key.scopes.contains(&KeyScope::Backend) {
            return refuse(ErrorCode::Forbidden, "a key has the backend scope exactly if it belongs to a backend");
        }
        if deletion::is_deleted(&step.rows, &self.user)? {
            return refuse(ErrorCode::UserDeleted, "the user was deleted");
        }
        if suspension::of(&step.rows, &self.user)?.deactivation.is_some() {
            return refuse(ErrorCode::Conflict, "the user is deactivated; reactivate the user first");
        }
        // The bot may have received a password since the gateway checked.
        if is_by_another(&self.key, &self.user)
            && accounts::kind::of(&step.rows, &self.user)? == Some(AccountKind::Person)
        {
            return refuse(ErrorCode::Forbidden, "an admin cannot create an API key for another person");
        }
        let key = ApiKeyKey { user: self.user.clone(), device: self.device.clone() };
        let past = DevicePastKey { user: self.user.clone(), device: self.device.clone() };
        if step.get(&key)?.is_some() || step.get(&past)?.is_some() {
            return refuse(ErrorCode::Conflict, "the user has or had a device with this id");
        }
        if of_user(&step.rows, &self.user)?.len() >= API_KEYS_MAX {
            return refuse(ErrorCode::Conflict, "the user has reached the limit of 64 API keys; revoke an unused one");
        }
        let expires_at = accounts::provider_sessions::key_expiry(step, &self.user, &self.key)?;
        step.put(&key, &ApiKey { created_at: step.now, expires_at, used_at: None, ..(*self.key).clone() });
        Ok(Outcome::done(None))
    }
}

impl Rule for DeleteApiKey {
    fn own_user(&self) -> Option<&UserId> {
        Some(&self.user)
    }

    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let (user, device) = (self.user.clone(), self.device.clone());
        if step.get(&ApiKeyKey { user: user.clone(), device: device.clone() })?.is_none() {
            super::key_takeover::forget(step, &user, &device)?;
            // It may have been deleted a moment ago.
            return Ok(Outcome::done(member_snapshot::outstanding(step, &user)?));
        }
        keys::delete(step, &DeleteDevice { user, device })
    }
}

impl Rule for NoteApiKeyUse {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let key = ApiKeyKey { user: self.user.clone(), device: self.device.clone() };
        if let Some(row) = step.get(&key)?
            && row.used_at.is_none_or(|at| step.now.0 >= at.0.saturating_add(API_KEY_USE_EVERY_MS))
        {
            step.put(&key, &ApiKey { used_at: Some(step.now), ..row });
        }
        Ok(Outcome::done(None))
    }
}

impl Lookup for ApiKeyQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<ApiKeyAnswer, Stop> {
        let Self { user, device } = self.clone();
        let past = rows::get(tables, &DevicePastKey { user: user.clone(), device: device.clone() })?;
        Ok(ApiKeyAnswer {
            key: rows::get(tables, &ApiKeyKey { user, device })?.map(Box::new),
            revoked: past.is_some_and(|past| past.revoked_at.is_some()),
        })
    }
}

impl Lookup for ApiKeysQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<ApiKeysAnswer, Stop> {
        let mut of = KeyWriter::of::<ApiKeyKey>();
        let range = match &self.user {
            Some(user) => of.slotted_user(user).range(),
            None => of.range(),
        };
        let place = |ApiKeyPlace { user, device }: ApiKeyPlace| ApiKeyKey { user, device };
        let range = match self.after.clone() {
            Some(after) => range.after(&place(after)),
            None => range,
        };
        let limit = self.limit.min(API_KEYS_PAGE_MAX) as usize;
        let found = rows::collect::<ApiKeyKey>(tables, &range, Direction::Forward, limit)?;
        let last = found.last().filter(|_| found.len() == limit);
        let next = last.map(|(key, _)| ApiKeyPlace { user: key.user.clone(), device: key.device.clone() });
        let listed = |(ApiKeyKey { user, device }, key)| ListedApiKey { user, device, key };
        Ok(ApiKeysAnswer { keys: found.into_iter().map(listed).collect(), next })
    }
}
