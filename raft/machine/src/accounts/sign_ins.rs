//! Sign-ins of an account's devices, at the user's shard.
//!
//! Owns: which devices are signed in, and which refresh token of each is good.
//! Must not know: how tokens are made or signed.
//! Invariants: a sign-in goes with its device, and the device with its sign-in, so that no token, socket or key outlives
//! either. A refresh token can be repeated until one of its successors is used, and any other reuse ends the sign-in.
//! A sign-in revokes the tokens of the sign-in that it replaces, and is
//! rejected if the password has changed since the user was authenticated.

use super::{provider_sessions, said, standing};
use crate::accounts::rows::sign_in::{SignInKey, SignInRow, TokenExchange};
use crate::devices::keys;
use crate::devices::rows::device_past::DevicePastKey;
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::moderation::suspension;
use crate::threads::member_snapshot;
use messenger_proto::accounts::{
    Account, EndSignIns, KeptSignIn, REFRESH_REPEAT_MS, RefreshSignIn, SIGN_INS_MAX, SignIn, SignInId, SignInsAnswer,
    SignInsQuery, SignedIn,
};
use messenger_proto::app::{AppDevicesAnswer, AppDevicesQuery};
use messenger_proto::command::{Command, OutboxBarrier, ReplyBody};
use messenger_proto::envelope::DeviceName;
use messenger_proto::error::ErrorCode;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{DeviceId, Millis, UserId};
use messenger_proto::keys::DeleteDevice;

/// The number of sign-ins that one [`AppDevicesQuery`] examines.
const SCANNED_MAX: usize = 1_000;
/// A sign-in id that no refresh token has.
pub(super) const EXPIRED: SignInId = SignInId([0xff; 16]);

pub(super) fn all(tables: &dyn Tables, user: &UserId) -> Result<Vec<(SignInKey, SignInRow)>, TableError> {
    let mut all = KeyWriter::of::<SignInKey>();
    rows::collect::<SignInKey>(tables, &all.slotted_user(user).range(), Direction::Forward, SIGN_INS_MAX)
}

/// The reply to a sign-in or a refresh. It is sent once the user's threads know of the revocations behind `barrier`.
fn reply(
    step: &Step<'_>,
    (key, account): (&SignInKey, &Account),
    (generation, expires_at): (Option<u64>, Option<Millis>),
    barrier: Option<OutboxBarrier>,
) -> Result<Outcome, Stop> {
    let mut signed_in =
        SignedIn { generation, role: account.role(), at: step.now, has_revoked_tokens: false, expires_at };
    let past = step.get(&DevicePastKey { user: key.user.clone(), device: key.device.clone() })?;
    let revoked_at = past.and_then(|past| past.revoked_at).max(account.revoked_at);
    // A revocation later in the same millisecond must still cover the token.
    signed_in.at = Millis(step.now.0.saturating_sub(1)).max(revoked_at.unwrap_or_default());
    signed_in.has_revoked_tokens = revoked_at.is_some();
    let mut outcome = said(ReplyBody::SignedIn(signed_in));
    outcome.reply.barrier = barrier;
    Ok(outcome)
}

/// Ends those that `which` names, and deletes their devices; an answer waits for what is returned.
pub(super) fn end(
    step: &mut Step<'_>,
    user: &UserId,
    which: impl Fn(&DeviceId) -> bool,
) -> Result<Option<OutboxBarrier>, Stop> {
    let mut barrier = None;
    for (key, _) in all(&step.rows, user)?.into_iter().filter(|(key, _)| which(&key.device)) {
        let deleted = keys::delete(step, &DeleteDevice { user: user.clone(), device: key.device })?;
        barrier = deleted.reply.barrier.or(barrier);
    }
    Ok(barrier)
}

/// Invalidates the refresh tokens of the user's own devices, except one. The devices keep their keys, and can sign in again.
pub(super) fn expire(step: &mut Step<'_>, user: &UserId, keep: Option<&DeviceId>) -> Result<(), Stop> {
    for (key, row) in all(&step.rows, user)? {
        if row.app.is_none() && keep != Some(&key.device) {
            step.put(&key, &SignInRow { id: EXPIRED, ..row });
        }
    }
    Ok(())
}

/// Deletes the devices of apps, and revokes the access tokens of the user's own devices, except one.
pub(super) fn revoke(step: &mut Step<'_>, user: &UserId, keep: Option<&DeviceId>) -> Result<(), Stop> {
    for (SignInKey { user, device }, row) in all(&step.rows, user)? {
        if row.app.is_some() {
            keys::delete(step, &DeleteDevice { user, device })?;
        } else if keep != Some(&device) {
            keys::revoke_tokens(step, &user, &device)?;
        }
    }
    Ok(())
}

/// Whether a sign-in was authenticated with all that the account requires now.
fn is_current(mark: Option<u64>, account: &Account) -> bool {
    if account.has_two_factor() {
        return mark == Some(account.factor_mark());
    }
    mark.is_none_or(|mark| mark == account.password_mark())
}

/// Whether the code that lets an app in did so before. The same sign-in may come again, as its answer may have been lost.
fn was_used(step: &Step<'_>, op: &SignIn, before: Option<&SignInRow>) -> Result<bool, TableError> {
    let past = DevicePastKey { user: op.user.clone(), device: op.device.clone() };
    Ok(match before {
        Some(row) => row.id != op.id,
        None => step.get(&past)?.is_some(),
    })
}

impl Rule for SignIn {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let Some(account) = super::of(&step.rows, &self.user)? else {
            return refuse(ErrorCode::WrongCredentials, "the account no longer exists");
        };
        if !is_current(self.password_mark, &account) {
            return refuse(ErrorCode::WrongCredentials, "The name or password is incorrect.");
        }
        let suspension = suspension::of(&step.rows, &self.user)?;
        if suspension.deactivation.is_some() {
            return refuse(ErrorCode::Suspended, "the account is deactivated");
        }
        if suspension.covers(&self.device) {
            return refuse(ErrorCode::Suspended, "the user or the device is suspended");
        }
        let key = SignInKey { user: self.user.clone(), device: self.device.clone() };
        let before = step.get(&key)?;
        if self.app.is_some() && was_used(step, self, before.as_ref())? {
            let ended = end(step, &self.user, |device| *device == self.device)?;
            return reply(step, (&key, &account), (None, None), ended);
        }
        let mut barrier = None;
        if let Some(before) = before {
            provider_sessions::unschedule(step, &before)?;
            if before.id == self.id {
                // The router repeats a command whose reply was lost.
                barrier = member_snapshot::outstanding(step, &self.user)?;
            } else {
                barrier = keys::revoke_tokens(step, &self.user, &self.device)?;
            }
        } else {
            let known = all(&step.rows, &self.user)?;
            let unused = known.iter().min_by_key(|(_, row)| row.used_at).filter(|_| known.len() >= SIGN_INS_MAX);
            if let Some((unused, _)) = unused {
                barrier = end(step, &self.user, |device| *device == unused.device)?;
            }
        }
        let (device_type, platform) = (self.device_type.clone(), self.platform.clone());
        let (created_at, used_at) = (step.now, step.now);
        let (id, app, origin, expiry_job) = (self.id, self.app.clone(), self.origin, None);
        let mut row = SignInRow {
            id,
            created_at,
            used_at,
            generation: 0,
            device_type,
            platform,
            app,
            origin,
            expiry_job,
            exchange: None,
        };
        provider_sessions::schedule(step, &self.user, &mut row, command.id)?;
        step.put(&key, &row);
        let expires_at = provider_sessions::of(&row).map(|session| session.expires_at);
        reply(step, (&key, &account), (Some(0), expires_at), barrier)
    }
}

/// Exchanges the refresh token of the generation `used`. Returns the generation of its successor, or `None` if the token was superseded.
fn rotate(step: &mut Step<'_>, key: &SignInKey, mut row: SignInRow, used: u64) -> Option<u64> {
    let (previous, first_successor) = match row.exchange {
        Some(exchange) => (Some(exchange.used), exchange.first_successor),
        None => (row.generation.checked_sub(1), row.generation),
    };
    let allows_retry = step.has(Feature::RefreshRetry);
    // `used` exceeds the row's generation after the restore of an older backup.
    let next = used.max(row.generation).saturating_add(1);
    if used >= first_successor {
        row.used_at = step.now;
        row.exchange = allows_retry.then_some(TokenExchange { used, first_successor: next });
    } else if previous != Some(used) {
        return None;
    } else if step.now.0.saturating_sub(row.used_at.0) <= REFRESH_REPEAT_MS {
        return Some(row.generation);
    } else if allows_retry {
        // A late repeat gets a separate successor. With a shared one, a thief and the device could take turns without being detected.
        // The earlier successors stay valid, because this request may be a delayed duplicate whose response is never read.
        row.exchange = Some(TokenExchange { used, first_successor });
    } else {
        return None;
    }
    row.generation = next;
    step.put(key, &row);
    Some(next)
}

impl Rule for RefreshSignIn {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let key = SignInKey { user: self.user.clone(), device: self.device.clone() };
        let account = super::of(&step.rows, &self.user)?;
        let Some((mut row, account)) = step.get(&key)?.filter(|row| row.id == self.id).zip(account) else {
            // The web client looks for "deactivated" in this text, to tell the user why they were signed out.
            if suspension::of(&step.rows, &self.user)?.deactivation.is_some() {
                return refuse(ErrorCode::InvalidRefreshToken, "the account is deactivated");
            }
            return refuse(ErrorCode::InvalidRefreshToken, "the session has ended; sign in again");
        };
        if suspension::of(&step.rows, &self.user)?.covers(&self.device) {
            return refuse(ErrorCode::Suspended, "the user or the device is suspended");
        }
        if let Some(age_ms) = self.unknown_origin_age_ms.filter(|_| row.origin.is_none()) {
            provider_sessions::adopt(step, (&self.user, &account), (&mut row, age_ms), command.id)?;
            step.put(&key, &row);
        }
        let expires_at = provider_sessions::of(&row).map(|session| session.expires_at);
        if expires_at.is_some_and(|end| end <= step.now) {
            let ended = provider_sessions::end(step, &key, row)?;
            return reply(step, (&key, &account), (None, expires_at), ended);
        }
        let generation = rotate(step, &key, row, self.generation);
        let mut barrier = None;
        if generation.is_none() {
            standing::session_revoked(step, (&self.user, &self.device), command.id)?;
            barrier = end(step, &self.user, |device| *device == self.device)?;
        }
        reply(step, (&key, &account), (generation, generation.and(expires_at)), barrier)
    }
}

impl Rule for EndSignIns {
    fn own_user(&self) -> Option<&UserId> {
        Some(&self.user)
    }

    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        match self.device.clone() {
            Some(device) => DeleteDevice { user: self.user.clone(), device }.carry_out(step, command),
            None => Ok(Outcome::done(end(step, &self.user, |device| self.keep.as_ref() != Some(device))?)),
        }
    }
}

impl Lookup for SignInsQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<SignInsAnswer, Stop> {
        let kept = |(key, row): (SignInKey, SignInRow)| {
            let SignInRow { id, created_at, used_at, device_type, platform, app, origin, .. } = row;
            KeptSignIn { device: key.device, id, created_at, used_at, device_type, platform, app, origin }
        };
        Ok(SignInsAnswer { sign_ins: all(tables, &self.user)?.into_iter().map(kept).collect() })
    }
}

impl Lookup for AppDevicesQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<AppDevicesAnswer, Stop> {
        let mut range = KeyWriter::of::<SignInKey>().range();
        if let Some(DeviceName { user, device }) = self.after.clone() {
            range = range.after(&SignInKey { user, device });
        }
        let found = rows::collect::<SignInKey>(tables, &range, Direction::Forward, SCANNED_MAX)?;
        let name =
            |(key, _): &(SignInKey, SignInRow)| DeviceName { user: key.user.clone(), device: key.device.clone() };
        let of_app = found.iter().filter(|(_, row)| row.app.as_ref().is_some_and(|grant| grant.app == self.app));
        let next = found.last().filter(|_| found.len() == SCANNED_MAX).map(name);
        Ok(AppDevicesAnswer { devices: of_app.map(name).collect(), next })
    }
}
