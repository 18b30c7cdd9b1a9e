//! Sign-ins of an account's devices, at the user's shard.
//!
//! Owns: which devices are signed in, and which refresh token of each is good.
//! Must not know: how tokens are made or signed.
//! Invariants: a sign-in goes with its device, and the device with its sign-in, so that no token, socket or key outlives
//! either; a refresh token is good once, and whoever uses it a second time ends the sign-in, but within [`REFRESH_REPEAT_MS`],
//! when it is told the same.

use super::{check_version, said};
use crate::apply::Outcome;
use crate::keys;
use crate::rows;
use crate::rows::device_past::DevicePastKey;
use crate::rows::key::KeyWriter;
use crate::rows::sign_in::{SignInKey, SignInRow};
use crate::rule::{Lookup, Rule};
use crate::step::{Step, Stop, refuse};
use crate::suspension;
use crate::tables::{Direction, TableError, Tables};
use messenger_proto::accounts::{
    EndSignIns, KeptSignIn, REFRESH_REPEAT_MS, RefreshSignIn, SIGN_INS_MAX, SignIn, SignInsAnswer, SignInsQuery,
    SignedIn,
};
use messenger_proto::command::{Command, OutboxBarrier, ReplyBody};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{DeviceId, Millis, UserId};
use messenger_proto::keys::DeleteDevice;

fn all(tables: &impl Tables, user: &UserId) -> Result<Vec<(SignInKey, SignInRow)>, TableError> {
    let mut all = KeyWriter::of::<SignInKey>();
    rows::collect::<SignInKey>(tables, &all.slotted_user(user).range(), Direction::Forward, SIGN_INS_MAX)
}

/// What is said once the user's threads know of the devices that went.
fn waiting(body: ReplyBody, barrier: Option<OutboxBarrier>) -> Outcome {
    let mut outcome = said(body);
    outcome.reply.barrier = barrier;
    outcome
}

/// Ends those that `which` names, and deletes their devices; an answer waits for what is returned.
pub(super) fn end<T: Tables>(
    step: &mut Step<'_, T>,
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

/// Whether the code that lets an app in did so before. The same sign-in may come again, as its answer may have been lost.
fn was_used<T: Tables>(step: &Step<'_, T>, op: &SignIn, before: Option<&SignInRow>) -> Result<bool, TableError> {
    let past = DevicePastKey { user: op.user.clone(), device: op.device.clone() };
    Ok(match before {
        Some(row) => row.id != op.id,
        None => step.get(&past)?.is_some(),
    })
}

impl Rule for SignIn {
    fn carry_out<T: Tables>(&self, step: &mut Step<'_, T>, _: &Command) -> Result<Outcome, Stop> {
        check_version(step)?;
        let Some(account) = super::of(&step.rows, &self.user)? else {
            return refuse(ErrorCode::WrongCredentials, "the account no longer exists");
        };
        if suspension::of(&step.rows, &self.user)?.covers(&self.device) {
            return refuse(ErrorCode::Suspended, "the user or the device is suspended");
        }
        let key = SignInKey { user: self.user.clone(), device: self.device.clone() };
        let before = step.get(&key)?;
        if self.app.is_some() && was_used(step, self, before.as_ref())? {
            let ended = end(step, &self.user, |device| *device == self.device)?;
            let signed_in = SignedIn { generation: None, role: account.role(), at: step.now };
            return Ok(waiting(ReplyBody::SignedIn(signed_in), ended));
        }
        let mut barrier = None;
        if before.is_none() {
            let known = all(&step.rows, &self.user)?;
            let unused = known.iter().min_by_key(|(_, row)| row.used_at).filter(|_| known.len() >= SIGN_INS_MAX);
            if let Some((unused, _)) = unused {
                barrier = end(step, &self.user, |device| *device == unused.device)?;
            }
        }
        let (device_type, platform) = (self.device_type.clone(), self.platform.clone());
        let (created_at, used_at) = (step.now, step.now);
        let (id, app) = (self.id, self.app.clone());
        step.put(&key, &SignInRow { id, created_at, used_at, generation: 0, device_type, platform, app });
        let signed_in = SignedIn { generation: Some(0), role: account.role(), at: step.now };
        Ok(waiting(ReplyBody::SignedIn(signed_in), barrier))
    }
}

impl Rule for RefreshSignIn {
    fn carry_out<T: Tables>(&self, step: &mut Step<'_, T>, _: &Command) -> Result<Outcome, Stop> {
        let key = SignInKey { user: self.user.clone(), device: self.device.clone() };
        let account = super::of(&step.rows, &self.user)?;
        let Some((row, account)) = step.get(&key)?.filter(|row| row.id == self.id).zip(account) else {
            return refuse(ErrorCode::InvalidRefreshToken, "the session has ended; sign in again");
        };
        if suspension::of(&step.rows, &self.user)?.covers(&self.device) {
            return refuse(ErrorCode::Suspended, "the user or the device is suspended");
        }
        let next = self.generation.saturating_add(1);
        let is_repeat = next == row.generation && step.now.0.saturating_sub(row.used_at.0) <= REFRESH_REPEAT_MS;
        let (generation, barrier) = if is_repeat {
            (Some(next), None)
        } else if self.generation < row.generation {
            let ended = end(step, &self.user, |device| *device == self.device)?;
            (None, ended)
        } else {
            // A later one than the last is as good: a backup was taken in that is older.
            step.put(&key, &SignInRow { generation: next, used_at: step.now, ..row });
            (Some(next), None)
        };
        let signed_in = SignedIn { generation, role: account.role(), at: step.now };
        Ok(waiting(ReplyBody::SignedIn(signed_in), barrier))
    }
}

impl Rule for EndSignIns {
    fn own_user(&self) -> Option<&UserId> {
        Some(&self.user)
    }

    fn carry_out<T: Tables>(&self, step: &mut Step<'_, T>, _: &Command) -> Result<Outcome, Stop> {
        match self.device.clone() {
            Some(device) => keys::delete(step, &DeleteDevice { user: self.user.clone(), device }),
            None => Ok(Outcome::done(end(step, &self.user, |device| self.keep.as_ref() != Some(device))?)),
        }
    }
}

impl Lookup for SignInsQuery {
    fn look_up<T: Tables>(&self, tables: &T, _: Millis) -> Result<SignInsAnswer, Stop> {
        let kept = |(key, row): (SignInKey, SignInRow)| {
            let SignInRow { id, created_at, used_at, device_type, platform, app, .. } = row;
            KeptSignIn { device: key.device, id, created_at, used_at, device_type, platform, app }
        };
        Ok(SignInsAnswer { sign_ins: all(tables, &self.user)?.into_iter().map(kept).collect() })
    }
}
