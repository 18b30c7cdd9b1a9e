//! One-time codes: to set a forgotten password anew, and to prove that mail arrives.
//!
//! Owns: how long each is good, and what it does.
//! Must not know: how a code is made, or mailed.
//! Invariants: a code is good once, and the last one alone.

use super::{AccountContext, Login, refused};
use crate::accounts::{Password, Purpose, Secrets};
use messenger_base::auth::Identity;
use messenger_proto::accounts::{AccountChange, Challenge, EmailVerified, NewCode, NewPassword, SignInId};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{Millis, UserId};

/// How long a code to reset a password is good.
const RESET_WITHIN_MS: u64 = 60 * 60 * 1_000;
/// No other one is mailed within this time, whoever asks for it: it would end the one that is on its way.
const RESET_EVERY_MS: u64 = 60 * 1_000;
/// How long a code to verify an address is good.
const VERIFY_WITHIN_MS: u64 = 24 * 60 * 60 * 1_000;

/// A code for somebody.
pub struct OneTimeCode {
    /// For whom.
    pub user: UserId,
    /// The code.
    pub code: String,
}

impl AccountContext<'_> {
    fn challenge(&self, within_ms: u64) -> Challenge {
        let expires = Millis(self.accounts.now().0.saturating_add(within_ms));
        Challenge { nonce: SignInId(rand::random()), expires }
    }

    /// A code to set a new password with, for the account that has this name, if there is one. Where it is to be mailed and
    /// can't be, or another one is a moment old, there is none either: the one before stays good, which an operator may have
    /// given.
    ///
    /// # Errors
    /// A shard's refusal.
    pub async fn begin_reset(&self, login: &Login, mailed: bool) -> Result<Option<OneTimeCode>, Refusal> {
        let Some((user, account)) = self.find(login.id()).await? else { return Ok(None) };
        let challenge = self.challenge(RESET_WITHIN_MS);
        let is_new = |known: &Challenge| challenge.expires.0 < known.expires.0.saturating_add(RESET_EVERY_MS);
        let can_be_mailed = self.accounts.mails() && account.email.is_some();
        if mailed && (!can_be_mailed || account.reset.as_ref().is_some_and(is_new)) {
            return Ok(None);
        }
        let code = self.accounts.secrets()?.code(Purpose::Reset, user.as_str(), &challenge);
        self.change(None, &user, account.version, AccountChange::Reset(NewCode { challenge, mailed })).await?;
        Ok(Some(OneTimeCode { user, code }))
    }

    /// Sets a new password by such a code; all devices are signed out.
    ///
    /// # Errors
    /// [`ErrorCode::InvalidCode`], also for a name that nobody has; a shard's refusal.
    pub async fn reset(&self, login: &Login, code: &str, new: Password) -> Result<(), Refusal> {
        let invalid =
            || refused(ErrorCode::InvalidCode, "The code is incorrect, already used or expired; request a new one.");
        let Some((user, account)) = self.find(login.id()).await? else { return invalid() };
        let (secrets, now): (Secrets, Millis) = (self.accounts.secrets()?, self.accounts.now());
        let is = |challenge: &Challenge| secrets.is_code(Purpose::Reset, user.as_str(), challenge, code, now);
        if !account.reset.as_ref().is_some_and(is) {
            return invalid();
        }
        let hash = self.accounts.passwords().hash(new).await?;
        let change = AccountChange::Password(NewPassword { hash, keep: None });
        let done = self.change(None, &user, account.version, change).await;
        self.revocations.forget_user_everywhere(&user).await;
        done
    }

    /// Has somebody mailed a code that proves that its mail arrives.
    ///
    /// # Errors
    /// [`ErrorCode::Conflict`] without an address, or when it is verified; a shard's refusal.
    pub async fn begin_verification(&self, who: &UserId) -> Result<(), Refusal> {
        let account = self.account(who).await?;
        if account.next_email.is_none() && (account.email.is_none() || account.email_verified) {
            return refused(ErrorCode::Conflict, "The account has no unverified email address.");
        }
        let challenge = self.challenge(VERIFY_WITHIN_MS);
        let change = AccountChange::Verification(NewCode { challenge, mailed: self.accounts.mails() });
        self.change(None, who, account.version, change).await
    }

    /// Takes such a code.
    ///
    /// # Errors
    /// [`ErrorCode::InvalidCode`]; a shard's refusal.
    pub async fn verify_email(&self, who: &Identity, code: &str) -> Result<(), Refusal> {
        let account = self.account(&who.user).await?;
        if account.email_verified && account.next_email.is_none() {
            return Ok(());
        }
        let (secrets, now) = (self.accounts.secrets()?, self.accounts.now());
        let is =
            |challenge: &Challenge| secrets.is_code(Purpose::Verification, who.user.as_str(), challenge, code, now);
        if !account.verification.as_ref().is_some_and(is) {
            return refused(
                ErrorCode::InvalidCode,
                "The code is incorrect, already used or expired; request a new one.",
            );
        }
        self.change(Some(who), &who.user, account.version, AccountChange::EmailVerified(EmailVerified {})).await?;
        if let Some(old) = account.next_email.and_then(|next| next.old) {
            self.release(old, &who.user).await;
        }
        Ok(())
    }
}
