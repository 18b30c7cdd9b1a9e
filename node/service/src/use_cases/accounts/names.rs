//! Unique names of accounts, over the shards that they lie in.
//!
//! Owns: claiming a name before an account lists it, and releasing it after; making an account, and giving it other names.
//! Must not know: how a name is folded.
//! Invariants: whoever finds a name claimed that no account lists takes it over.

use super::{AccountContext, NewAccount};
use crate::accounts::{Email, Username};
use crate::use_cases::profiles;
use messenger_base::auth::Identity;
use messenger_proto::accounts::{
    Account, AccountChange, AccountQuery, ClaimName, CreateAccount, NameId, NewEmail, NewUsername, ReleaseName,
    SettleName,
};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::UserId;
use messenger_proto::profile::Profile;

/// A name that was claimed, and listed by no account for so long, is not about to be.
const SETTLE_AFTER_MS: u64 = 10_000;
/// Others who may take a name over at the same moment before it is given up.
const CLAIMS: usize = 4;

impl AccountContext<'_> {
    /// Has a user hold a name; `false` if it is an account's.
    async fn claim(&self, name: NameId, user: &UserId) -> Result<bool, Refusal> {
        let mut instead_of = None;
        for _ in 0..CLAIMS {
            let holder = self.run(ClaimName { name, user: user.clone(), instead_of: instead_of.take() }).await?;
            if holder.user == *user {
                return Ok(true);
            }
            if self.accounts.now().0 < holder.since.0.saturating_add(SETTLE_AFTER_MS) {
                return Ok(false);
            }
            if self.run(SettleName { user: holder.user.clone(), name }).await?.listed {
                return Ok(false);
            }
            instead_of = Some(holder.user);
        }
        Ok(false)
    }

    /// Claims all names, or none.
    pub(super) async fn claim_all(&self, names: &[(NameId, ErrorCode)], user: &UserId) -> Result<(), Refusal> {
        for (at, (name, taken)) in names.iter().enumerate() {
            let claimed = self.claim(*name, user).await;
            if let Ok(true) = claimed {
                continue;
            }
            for (name, _) in &names[..at] {
                self.release(*name, user).await;
            }
            claimed?;
            return Err(Refusal::new(*taken, "It is already used by another account."));
        }
        Ok(())
    }

    /// Has a user hold a name no longer, unless the account lists it. One that is not released can be taken over all the same, only
    /// later.
    pub(super) async fn release(&self, name: NameId, user: &UserId) {
        let released = match self.ask(AccountQuery { user: user.clone() }).await {
            Ok(known) if known.account.as_ref().is_some_and(|account| account.names.contains(&name)) => return,
            Ok(_) => self.run(ReleaseName { name, user: user.clone() }).await.map(drop),
            Err(refusal) => Err(refusal),
        };
        if let Err(refusal) = released {
            tracing::debug!(%refusal, "failed to release a name");
        }
    }

    /// Makes an account.
    ///
    /// # Errors
    /// [`ErrorCode::UsernameTaken`], [`ErrorCode::EmailTaken`], [`ErrorCode::IdentityTaken`], [`ErrorCode::InvalidInvitation`];
    /// a shard's refusal.
    pub async fn create(&self, new: NewAccount) -> Result<(), Refusal> {
        let NewAccount { user, username, email, password, identity, invitation, role, profile } = new;
        let mut claims: Vec<_> = identity.iter().map(|known| (known.name, ErrorCode::IdentityTaken)).collect();
        claims.extend(invitation.map(|invitation| (invitation, ErrorCode::InvalidInvitation)));
        claims.extend(username.as_ref().map(|username| (username.id(), ErrorCode::UsernameTaken)));
        claims.extend(email.as_ref().map(|(email, _)| (email.id(), ErrorCode::EmailTaken)));
        self.claim_all(&claims, &user).await?;
        let account = Account {
            names: claims.iter().map(|(name, _)| *name).collect(),
            email_verified: email.as_ref().is_some_and(|(_, verified)| *verified),
            email: email.map(|(email, _)| email.as_str().to_owned()),
            password,
            role: Some(role),
            identities: identity.into_iter().collect(),
            invitation,
            ..Account::default()
        };
        let profile =
            Profile { username: username.map(|username| profiles::name(username.shown().to_owned())), ..profile };
        self.run_once(None, CreateAccount { user, account: account.into(), profile: profile.into() }).await.map(drop)
    }

    /// Changes what others call somebody.
    ///
    /// # Errors
    /// [`ErrorCode::UsernameTaken`]; a shard's refusal.
    pub async fn rename(&self, who: &Identity, username: &Username) -> Result<(), Refusal> {
        let account = self.account(&who.user).await?;
        let known = self.profile(&who.user).await?.username;
        let old = known.and_then(|name| Username::new(&name.text).ok()).map(|old| old.id());
        let name = username.id();
        self.claim_all(&[(name, ErrorCode::UsernameTaken)], &who.user).await?;
        let change = NewUsername { username: profiles::name(username.shown().to_owned()), name, old };
        self.change(Some(who), &who.user, account.version, AccountChange::Username(change)).await?;
        if let Some(old) = old.filter(|old| *old != name) {
            self.release(old, &who.user).await;
        }
        Ok(())
    }

    /// Whether this is the address that somebody named last.
    ///
    /// # Errors
    /// [`ErrorCode::NotFound`] for who has no account here; the shard's refusal.
    pub async fn is_told(&self, user: &UserId, email: &Email) -> Result<bool, Refusal> {
        let account = self.account(user).await?;
        let own = account.email.as_deref().and_then(|own| Email::new(own).ok()).map(|own| own.id());
        Ok(account.next_email.map(|next| next.name).or(own) == Some(email.id()))
    }

    /// Changes where somebody's mail goes; the new address is yet to be verified, and a verified one counts until then.
    ///
    /// # Errors
    /// [`ErrorCode::EmailTaken`]; a shard's refusal.
    pub async fn change_email(&self, who: &Identity, email: &Email) -> Result<(), Refusal> {
        let account = self.account(&who.user).await?;
        let old = account.email.as_deref().and_then(|old| Email::new(old).ok()).map(|old| old.id());
        let (name, next) = (email.id(), account.next_email.map(|next| next.name));
        if next.or(old) == Some(name) {
            return Ok(());
        }
        self.claim_all(&[(name, ErrorCode::EmailTaken)], &who.user).await?;
        let change = AccountChange::Email(NewEmail { email: email.as_str().to_owned(), name, old });
        self.change(Some(who), &who.user, account.version, change).await?;
        if let Some(dropped) = if account.email_verified { next } else { old } {
            self.release(dropped, &who.user).await;
        }
        Ok(())
    }
}
