//! Accounts for the users of an import.
//!
//! Owns: finding an account by its verified address, and creating one without a password.
//! Must not know: archive formats, or which account an imported user is assigned to.
//! Invariants: no mail or webhook event is queued. An existing account changes only by losing its claim to an unverified address.

use super::{AccountContext, Login};
use crate::accounts::{Email, Username};
use crate::users::profiles;
use messenger_proto::accounts::{Account, CreateAccount, NameId};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::UserId;
use messenger_proto::import::ImportAccount;
use messenger_proto::profile::Profile;

impl AccountContext<'_> {
    /// The account that has verified an address. Anyone can enter an address without verifying it.
    pub(crate) async fn verified_owner(&self, email: &Email) -> Result<Option<UserId>, Refusal> {
        let found = self.find_login(&Login::Email(email.clone())).await?;
        // A sign-in also accepts an earlier spelling, under which different domains can coincide.
        let is_same = |account: &Account| super::addresses::current(account).is_some_and(|own| own.id() == email.id());
        Ok(found.filter(|(_, account)| account.email_verified && is_same(account)).map(|(user, _)| user))
    }

    /// Claims all of these ids, and returns whether they were free.
    async fn try_claim(&self, ids: &[NameId], user: &UserId) -> Result<bool, Refusal> {
        let claims: Vec<_> = ids.iter().map(|id| (*id, ErrorCode::UsernameTaken)).collect();
        match self.claim_all(&claims, user).await {
            Err(refusal) if refusal.code == ErrorCode::UsernameTaken => Ok(false),
            claimed => claimed.map(|()| true),
        }
    }

    /// Creates an account with the first free username, and with the address as verified unless another account has verified it.
    /// Returns whether the address was taken over from an account that had not verified it.
    pub(crate) async fn create_imported(
        &self,
        user: &UserId,
        (usernames, email): (&[Username], Option<&Email>),
        mut profile: Profile,
        is_guest: bool,
    ) -> Result<bool, Refusal> {
        let mut account = Account { is_guest, ..Account::default() };
        for username in usernames {
            let skeletons = self.skeletons(username);
            match self.reject_confusable(&skeletons, user).await {
                Err(refusal) if refusal.code == ErrorCode::UsernameTaken => continue,
                checked => checked?,
            }
            let ids = [username.ids(), skeletons].concat();
            if self.try_claim(&ids, user).await? {
                account.names = ids;
                profile.username = Some(profiles::name(username.shown().to_owned()));
                break;
            }
        }
        let mut is_taken_over = false;
        if let Some(email) = email {
            let claimed = async {
                let was_listed = !self.unverified_holders(email, user).await?.is_empty();
                Ok::<_, Refusal>((self.claim_address(email, true, user).await?, was_listed))
            };
            match claimed.await {
                Ok((ids, was_listed)) => {
                    account.names.extend(ids);
                    (account.email, account.email_verified) = (Some(email.as_str().to_owned()), true);
                    is_taken_over = was_listed;
                }
                Err(refusal) if refusal.code == ErrorCode::EmailTaken => {}
                // The other account changed meanwhile. Unlike a conflict of the creation itself, this is temporary.
                Err(refusal) if refusal.code == ErrorCode::Conflict => {
                    return Err(Refusal::new(ErrorCode::Unavailable, refusal.detail));
                }
                Err(refusal) => return Err(refusal),
            }
        }
        let create = CreateAccount { user: user.clone(), account: account.into(), profile: profile.into() };
        self.run_once(None, ImportAccount { user: user.clone(), create: create.into() }).await?;
        Ok(is_taken_over)
    }
}
