//! Accounts for the users of an import.
//!
//! Owns: finding the account of a person in an export, and creating one without a password.
//! Must not know: archive formats, or which account an imported user is assigned to.
//! Invariants: no mail or webhook event is queued. An existing account changes only by losing its claim to an unverified address.

use super::{AccountContext, Login};
use crate::accounts::{Email, Username};
use crate::organization::people::ownership::{self, Claim, Evidence};
use crate::organization::people::{Known, Person};
use crate::users::profiles;
use messenger_proto::accounts::{Account, CreateAccount, NameId};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::ids::UserId;
use messenger_proto::import::ImportAccount;
use messenger_proto::profile::Profile;

impl AccountContext<'_> {
    /// The existing accounts that belong to an active person of an export: by a verified address, and then by the username.
    pub(crate) async fn accounts_of_imported(
        &self,
        person: &Person,
        by_username: bool,
    ) -> Result<Vec<UserId>, Refusal> {
        let email = person.email.as_deref().and_then(|email| Email::new(email).ok()).map(Login::Email);
        let username = Username::new(&person.user_name).ok().filter(|_| by_username).map(Login::Username);
        let mut owned = Vec::new();
        for (login, evidence) in [(email, Evidence::Address), (username, Evidence::Username)] {
            if let Some(login) = login
                && let Some(user) = self.user_of(&login).await?
                && let Some(known) = Known::read(self.router, &user, self.deadline).await?
                && ownership::check(&known, Claim { person, evidence, shares_ids: false }).is_ok()
            {
                owned.push(user);
            }
        }
        Ok(owned)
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
        let import = (email.is_some() && self.router.has(Feature::ClaimLinks)).then(Box::default);
        let mut account = Account { is_guest, import, ..Account::default() };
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
