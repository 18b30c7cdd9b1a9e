//! Use cases of accounts: registration, signing in and out, passwords and names.
//!
//! Owns: the steps of each over several shards, in an order that leaves nothing half done.
//! Must not know: HTTP, JSON; how mail is sent.
//! Invariants: a name is claimed before the account that lists it is made or changed, and released after; whoever finds a name
//! claimed that no account lists takes it over. An unknown name and a wrong password are answered alike, after as long.

mod addresses;
pub mod apps;
pub mod batch;
mod claims;
mod codes;
mod confusables;
mod directory;
mod factors;
mod identities;
pub mod imported;
mod kinds;
mod managed;
mod names;
mod owners;
mod passwords;
mod permit;
mod provider_sessions;
mod registration;
mod schemas;
mod second_step;
mod sessions;
mod totp_secrets;

pub use claims::{CLAIM_LINKS_MAX, ClaimStatus, ClaimTerms, IssuedLink, NoLink};
pub use codes::OneTimeCode;
pub use directory::is_emergency_entry_for;
pub use factors::AddedFactor;
pub use identities::{Begun, Proof};
pub use passwords::{Authenticated, Candidate};
pub use permit::RegistrationPermit;
pub use registration::Applicant;
pub use second_step::{Consent, FactorAnswer};
pub use totp_secrets::Reencrypted;

use crate::accounts::{AccessToken, Accounts};
use futures_util::future::try_join_all;
use messenger_base::auth::Identity;
use messenger_base::config::Registration;
use messenger_erased::{BoxFuture, boxed};
use messenger_proto::accounts::{
    Account, AccountChange, AccountQuery, ChangeAccount, LinkedIdentity, ListedAccount, NameHolder, NameId, NameQuery,
    NewRole, PasswordHash, ServerRole,
};
use messenger_proto::command::{Bearer, Retention};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{CommandId, DeviceId, UserId};
use messenger_proto::profile::Profile;
use messenger_proto::provider_sessions::ProviderSession;
use messenger_proto::request::{CommandHeader, Operation, Routed, ShardQuery};
use messenger_router::Router;
use messenger_service::access::credentials;
use messenger_service::access::revocations::Revocations;
use messenger_service::users::names::{Email, Username};
use std::time::Duration;
use tokio::time::Instant;

/// The time limit for one step of a pass over all accounts.
const STEP_WITHIN: Duration = Duration::from_secs(10);

pub(crate) fn step_deadline() -> Instant {
    Instant::now() + STEP_WITHIN
}

/// What these use cases go by.
#[derive(Clone, Copy)]
pub struct AccountContext<'a> {
    /// How names, passwords and tokens are handled.
    pub accounts: &'a Accounts,
    /// The way to the shards.
    pub router: &'a Router,
    /// Which devices were deleted.
    pub revocations: &'a Revocations,
    /// When it must have ended.
    pub deadline: Instant,
}

/// The device on which somebody signs in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewDevice {
    /// Its id.
    pub id: DeviceId,
    /// As `mobile`.
    pub device_type: Option<String>,
    /// As `ios`.
    pub platform: Option<String>,
    /// The session at the identity provider that authenticated the user, if one did.
    pub provider: Option<ProviderSession>,
}

/// An account to be made.
pub struct NewAccount {
    /// Who it will be.
    pub user: UserId,
    /// What others call it.
    pub username: Option<Username>,
    /// Where its mail goes, and whether that is known to arrive.
    pub email: Option<(Email, bool)>,
    /// The hash of its password, if it signs in by one.
    pub password: Option<PasswordHash>,
    /// Who it is at another provider, if it signs in by one.
    pub identity: Option<LinkedIdentity>,
    /// The invitation that it uses up, if it takes one.
    pub invitation: Option<NameId>,
    /// What it may do on the whole cluster.
    pub role: ServerRole,
    /// What it says of itself, without the username.
    pub profile: Profile,
}

/// Somebody who signed in.
pub struct Admitted {
    /// Who.
    pub user: UserId,
    /// On which device.
    pub device: DeviceId,
    /// To use the API with.
    pub access: AccessToken,
    /// To get the next one with.
    pub refresh: String,
    /// Identifies this client at its next sign-in with a password; see [`crate::accounts::device_tokens`].
    pub device_token: Option<String>,
    /// The profile, if it was read while the session was written; see [`AccountContext::profile_of`].
    profile: Option<Box<Profile>>,
}

/// What somebody names the account by.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Login {
    /// Its username.
    Username(Username),
    /// Its address.
    Email(Email),
}

impl Login {
    /// Reads either: an address has an `@`, and a username has none.
    ///
    /// # Errors
    /// What is wrong with it.
    pub fn new(typed: &str) -> Result<Self, &'static str> {
        if typed.contains(['@', '\u{ff20}']) {
            Email::new(typed).map(Self::Email)
        } else {
            Username::new(typed).map(Self::Username)
        }
    }

    /// The canonical id of the name.
    #[must_use]
    pub fn id(&self) -> NameId {
        match self {
            Self::Username(username) => username.id(),
            Self::Email(email) => email.id(),
        }
    }
}

fn refused<T>(code: ErrorCode, detail: &'static str) -> Result<T, Refusal> {
    Err(Refusal::new(code, detail))
}

/// An id for somebody new.
#[must_use]
pub fn new_user(seed: [u8; 16]) -> UserId {
    UserId::new(&format!("u{:024x}", u128::from_be_bytes(seed) >> 32)).expect("letters and digits")
}

impl AccountContext<'_> {
    pub(crate) async fn ask<Q: ShardQuery + Routed>(&self, query: Q) -> Result<Q::Answer, Refusal> {
        self.router.ask(query, self.deadline).await
    }

    /// For what may come twice.
    ///
    /// # Errors
    /// A shard's refusal.
    pub async fn run<O: Operation + Routed>(&self, op: O) -> Result<O::Reply, Refusal> {
        Ok(self.router.run(CommandHeader::INTERNAL, op, self.deadline).await?.body)
    }

    /// For what is to happen once.
    ///
    /// # Errors
    /// A shard's refusal.
    pub async fn run_once<O: Operation + Routed>(&self, bearer: Option<Bearer>, op: O) -> Result<O::Reply, Refusal> {
        let id = CommandId(rand::random());
        let header = CommandHeader { id, retention: Retention::Minted, body_hash: 0, bearer };
        Ok(self.router.run(header, op, self.deadline).await?.body)
    }

    /// Deletes the API keys that have ended with a session or the role of the admin who created them.
    async fn standing_changed(&self, user: &UserId) {
        credentials::standing_changed((self.router, self.revocations), user, self.deadline).await;
    }

    /// Returns when every node rejects the tokens and keys that a new password or a change of factors may have ended.
    async fn sessions_ended(&self, user: &UserId) {
        self.revocations.forget_user_everywhere(user).await;
        self.standing_changed(user).await;
    }

    /// The account of somebody.
    ///
    /// # Errors
    /// [`ErrorCode::NotFound`]; the shard's refusal.
    pub async fn account(&self, user: &UserId) -> Result<Account, Refusal> {
        let known = self.ask(AccountQuery { user: user.clone() }).await?;
        let missing = || {
            Refusal::new(
                ErrorCode::NotFound,
                "The user has no built-in account and signs in through an external identity provider.",
            )
        };
        known.account.map(|account| *account).ok_or_else(missing)
    }

    /// What somebody says of itself.
    ///
    /// # Errors
    /// The shard's refusal.
    pub async fn profile(&self, user: &UserId) -> Result<Profile, Refusal> {
        Ok(self.ask(AccountQuery { user: user.clone() }).await?.profile.map(|profile| *profile).unwrap_or_default())
    }

    /// The account that has a name.
    async fn find(&self, name: NameId) -> Result<Option<(UserId, Account)>, Refusal> {
        let holder = self.ask(NameQuery { name }).await?.holder;
        // Somebody is asked about in any case, so that the time does not say whether there is such a name.
        let user = holder.map_or_else(|| new_user(name.0), |NameHolder { user, .. }| user);
        let account = self.ask(AccountQuery { user: user.clone() }).await?.account;
        // A claim alone says nothing.
        Ok(account.filter(|account| account.names.contains(&name)).map(|account| (user, *account)))
    }

    /// The account that a username or an address signs in to. The exact spelling takes precedence over the canonical one.
    async fn find_login(&self, login: &Login) -> Result<Option<(UserId, Account)>, Refusal> {
        let (ids, email) = match login {
            Login::Username(username) => (username.ids(), None),
            Login::Email(email) => (email.ids(), Some(email)),
        };
        let found = try_join_all(ids.into_iter().map(|id| self.find(id))).await?;
        // Before version 8, an account also listed its pending address.
        Ok(found.into_iter().flatten().find(|(_, account)| email.is_none_or(|email| addresses::has(account, email))))
    }

    /// Whose account has a name.
    ///
    /// # Errors
    /// A shard's refusal.
    pub async fn user_of(&self, login: &Login) -> Result<Option<UserId>, Refusal> {
        Ok(self.find_login(login).await?.map(|(user, _)| user))
    }

    /// The profile of a user who has just signed in.
    ///
    /// # Errors
    /// The shard's refusal.
    pub async fn profile_of(&self, admitted: &Admitted) -> Result<Profile, Refusal> {
        match &admitted.profile {
            Some(profile) => Ok(Profile::clone(profile)),
            None => self.profile(&admitted.user).await,
        }
    }

    /// Reads a profile during a write. A failed read does not interrupt the write.
    async fn with_profile<T>(
        &self,
        user: &UserId,
        write: BoxFuture<'_, Result<T, Refusal>>,
    ) -> Result<(T, Option<Box<Profile>>), Refusal> {
        tokio::try_join!(write, boxed(async { Ok(self.profile(user).await.ok().map(Box::new)) }))
    }

    /// Whether somebody may register, and the name of the invitation that is used up by it.
    ///
    /// # Errors
    /// [`ErrorCode::RegistrationClosed`] and [`ErrorCode::InvalidInvitation`].
    pub fn invited(&self, invitation: Option<&str>) -> Result<Option<NameId>, Refusal> {
        match (self.accounts.config().registration, invitation) {
            (Registration::Closed, _) => {
                refused(ErrorCode::RegistrationClosed, "Only operators can create accounts on this cluster.")
            }
            (Registration::Open, None) => Ok(None),
            (Registration::Invitation, None) => refused(
                ErrorCode::InvalidInvitation,
                "Registration requires an invitation. Ask the cluster's operator for one, and send it as `invitation`.",
            ),
            (_, Some(invitation)) => {
                let name = self.accounts.secrets()?.invitation(invitation, self.accounts.now());
                let refusal =
                    || Refusal::new(ErrorCode::InvalidInvitation, "The invitation is invalid or has expired.");
                name.map(Some).ok_or_else(refusal)
            }
        }
    }

    async fn change(
        &self,
        who: Option<&Identity>,
        user: &UserId,
        based_on: u64,
        change: AccountChange,
    ) -> Result<(), Refusal> {
        let op = ChangeAccount { user: user.clone(), based_on, change, names: None };
        self.run_once(who.map(Identity::bearer), op).await.map(drop)
    }

    /// What somebody may do on the whole cluster; who has no account here may do what everybody may.
    ///
    /// # Errors
    /// The shard's refusal.
    pub async fn role(&self, user: &UserId) -> Result<ServerRole, Refusal> {
        let known = self.ask(AccountQuery { user: user.clone() }).await?;
        Ok(known.account.map(|account| account.role()).unwrap_or_default())
    }

    /// Gives an account a role.
    ///
    /// # Errors
    /// [`ErrorCode::NotFound`]; a shard's refusal.
    pub async fn set_role(&self, login: &Login, role: ServerRole) -> Result<ListedAccount, Refusal> {
        let Some((user, account)) = self.find_login(login).await? else {
            return refused(ErrorCode::NotFound, "No account has this name.");
        };
        self.change(None, &user, account.version, AccountChange::Role(NewRole { role })).await?;
        self.standing_changed(&user).await;
        self.listed(&user).await
    }
}
