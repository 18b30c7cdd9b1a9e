//! Registration with a password.
//!
//! It has four stages, and the steps of each run concurrently:
//!
//! 1. Claim the idempotency key, look for the account of an earlier attempt, and hash the password.
//! 2. Count the use of the invite, and claim the names.
//! 3. Create the account, and store its language.
//! 4. Sign in, mail the verification code, and complete the invite.
//!
//! Owns: that order, and recognizing a repeated request.
//! Must not know: HTTP, or how names are claimed.
//! Invariants: the user id is derived from the key, so a retry continues after a failure at any step. A key is not secret, so a
//! repeated request must have the account's current password.

use super::{
    AccountContext, Admitted, Authenticated, NewAccount, NewDevice, RegistrationPermit, addresses, new_user, refused,
};
use messenger_base::api::error::ApiError;
use messenger_erased::boxed;
use messenger_proto::accounts::{AccountAnswer, AccountQuery, PasswordHash, ServerRole};
use messenger_proto::command::{ClaimKey, Retention};
use messenger_proto::digest::SetMailPreferences;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{CommandId, UserId};
use messenger_proto::model::TextChange;
use messenger_proto::profile::Profile;
use messenger_proto::request::{CommandHeader, Replied};
use messenger_proto::slot::Slot;
use messenger_service::actor::idempotency::IdempotencyKey;
use messenger_service::users::names::{Email, Password, Username};

/// The version of an account that has not changed since its creation.
const FIRST_VERSION: u64 = 1;

/// The details that a new user has entered.
pub struct Applicant {
    /// The requested username.
    pub username: Username,
    /// The address, which is not verified yet.
    pub email: Option<Email>,
    /// The password.
    pub password: Password,
    /// The profile, without the username.
    pub profile: Profile,
    /// The language tag of mail to the user.
    pub language: Option<&'static str>,
    /// The device that is signed in.
    pub device: NewDevice,
}

/// The result of the first stage.
enum Progress {
    New(UserId, PasswordHash),
    Created(Authenticated),
}

impl AccountContext<'_> {
    /// Creates an account and signs in. The result is marked as replayed if an earlier request with the key created the account.
    ///
    /// # Errors
    /// [`ErrorCode::IdempotencyKeyReused`], [`ErrorCode::Overloaded`]; as [`Self::create`] and [`Self::sign_in`].
    pub async fn register(
        &self,
        permit: &RegistrationPermit,
        key: Option<&IdempotencyKey>,
        applicant: &Applicant,
    ) -> Result<Replied<Admitted>, ApiError> {
        let first = match boxed(self.progress(key, applicant)).await? {
            Progress::Created(first) => first,
            Progress::New(user, hash) => match boxed(self.register_new(permit, applicant, &user, hash)).await {
                // A delayed attempt has created the account meanwhile, and its hash has another salt.
                Err(error) if error.code() == ErrorCode::WrongCredentials => {
                    boxed(self.registered(&user, applicant)).await?.ok_or(error)?
                }
                admitted => return Ok(Replied { replayed: false, body: admitted? }),
            },
        };
        let user = first.user.clone();
        let (admitted, (), ()) = tokio::join!(
            boxed(self.sign_in(first, applicant.device.clone())),
            boxed(self.mail_first_code(applicant, &user, None)),
            boxed(self.erase_address(permit, &user)),
        );
        Ok(Replied { replayed: true, body: admitted? })
    }

    async fn progress(&self, key: Option<&IdempotencyKey>, applicant: &Applicant) -> Result<Progress, Refusal> {
        let Applicant { username, email, password, .. } = applicant;
        let hash = self.accounts.passwords().hash(password.clone());
        let Some(key) = key else { return Ok(Progress::New(new_user(rand::random()), hash.await?)) };
        let names: Vec<_> = std::iter::once(username.legacy_id()).chain(email.as_ref().map(Email::legacy_id)).collect();
        let (seed, body_hash) = self.accounts.secrets()?.registration(key.as_str(), &names, password);
        let user = new_user(seed);
        let header = CommandHeader { id: CommandId(seed), retention: Retention::Keyed, body_hash, bearer: None };
        let claim = self.router.run_at(Slot::of_user(&user), header, ClaimKey {}, self.deadline);
        let (claimed, progress) = tokio::join!(boxed(claim), async {
            match self.registered(&user, applicant).await? {
                Some(first) => Ok(Progress::Created(first)),
                None => hash.await.map(|hash| Progress::New(user.clone(), hash)),
            }
        });
        claimed.and(progress)
    }

    /// Authenticates the applicant for the account that an earlier attempt has created, if there is one.
    async fn registered(&self, user: &UserId, applicant: &Applicant) -> Result<Option<Authenticated>, Refusal> {
        let AccountAnswer { account, profile, .. } = self.ask(AccountQuery { user: user.clone() }).await?;
        if profile.is_none() {
            return Ok(None);
        }
        // A deleted user has a profile, but no account.
        let account = account.unwrap_or_default();
        let is_correct = self.accounts.passwords().verify(applicant.password.clone(), account.password.clone()).await?;
        let has_email = applicant.email.as_ref().is_none_or(|email| addresses::has(&account, email));
        if is_correct && has_email && account.names.contains(&applicant.username.legacy_id()) {
            return Ok(Some(Authenticated::by_password(user.clone(), &account)));
        }
        refused(ErrorCode::IdempotencyKeyReused, "The idempotency key was used for a different registration.")
    }

    async fn register_new(
        &self,
        permit: &RegistrationPermit,
        applicant: &Applicant,
        user: &UserId,
        hash: PasswordHash,
    ) -> Result<Admitted, ApiError> {
        let new = NewAccount {
            user: user.clone(),
            username: Some(applicant.username.clone()),
            email: applicant.email.clone().map(|email| (email, false)),
            password: Some(hash),
            identity: None,
            invitation: None,
            role: ServerRole::User,
            profile: applicant.profile.clone(),
        };
        let create = boxed(self.reserve_admitted(permit, new)).await?;
        let unverified_at = (!create.account.email_verified).then_some(FIRST_VERSION);
        let (created, ()) = tokio::join!(boxed(self.store(create)), boxed(self.store_language(applicant, user)));
        let first = created?;
        let (admitted, (), ()) = tokio::join!(
            boxed(self.sign_in(first, applicant.device.clone())),
            boxed(self.mail_first_code(applicant, user, unverified_at)),
            boxed(self.complete_use(permit, user)),
        );
        admitted
    }

    fn can_mail(&self, applicant: &Applicant) -> bool {
        self.accounts.mails() && applicant.email.is_some()
    }

    async fn store_language(&self, applicant: &Applicant, user: &UserId) {
        let Some(tag) = applicant.language.filter(|tag| *tag != "en" && self.can_mail(applicant)) else { return };
        let change = SetMailPreferences {
            user: user.clone(),
            digest: None,
            language: Some(TextChange { to: Some(tag.to_owned()) }),
        };
        if let Err(refusal) = self.router.run(CommandHeader::INTERNAL, change, self.deadline).await {
            tracing::debug!(%refusal, "failed to set the language of a new user");
        }
    }

    /// Mails a verification code. `unverified_at` is a version at which the account is known to need one, which saves a read.
    /// A failure is only logged, because the user can request another code.
    async fn mail_first_code(&self, applicant: &Applicant, user: &UserId, unverified_at: Option<u64>) {
        if !self.can_mail(applicant) {
            return;
        }
        if let Some(version) = unverified_at
            && self.issue_verification(user, version).await.is_ok()
        {
            return;
        }
        if let Err(refusal) = self.begin_verification(user).await {
            tracing::debug!(%refusal, "failed to send a verification code to a new user");
        }
    }
}
