//! Sign-ins by other providers, and which of them an account has.
//!
//! Owns: whose account somebody gets whom a provider vouches for.
//! Must not know: how a provider is asked.
//! Invariants: an account never loses its last way in; a submitted token signs in on one device alone.

use super::{AccountContext, Admitted, Authenticated, NewAccount, NewDevice, new_user, refused};
use crate::accounts::{Attempt, Person, Provider, ReturnedIssuer};
use crate::organization::people::ownership::{self, Witness};
use crate::organization::saml;
use messenger_base::api::error::ApiError;
use messenger_base::auth::Identity;
use messenger_proto::accounts::{Account, AccountChange, AccountQuery, LinkedIdentity, UnlinkName};
use messenger_proto::command::{ClaimKey, Retention};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{CommandId, DeviceId, UserId};
use messenger_proto::request::CommandHeader;
use messenger_proto::slot::Slot;
use messenger_service::users::names::Username;
use messenger_service::users::profiles;
use std::time::Duration;
use tokio::time::sleep;
use xxhash_rust::xxh3::xxh3_64;

/// Sign-ins of one new person at the same moment wait so often for the first of them.
const TRIES: usize = 20;
/// Between two looks.
const PAUSE: Duration = Duration::from_millis(100);

/// By what a provider vouches for somebody.
pub enum Proof {
    /// The person came back from the provider with a code.
    Code {
        /// The code.
        code: String,
        /// What came with it.
        state: String,
        /// What the client has kept since the beginning.
        session: String,
        /// The `iss` parameter of the redirect (RFC 9207).
        issuer: ReturnedIssuer,
    },
    /// An app got a token of its platform.
    IdToken {
        /// The token.
        token: String,
        /// What the app had it made for.
        nonce: String,
    },
    /// An access token that a native app obtained from an OAuth 2.0 provider.
    AccessToken(String),
}

/// Where somebody signs in, and what the client keeps meanwhile.
pub struct Begun {
    /// To be opened in a browser.
    pub authorization_url: String,
    /// To be handed back.
    pub session: String,
    /// The value that the `iss` parameter of the redirect must have.
    pub issuer: String,
    /// Whether the provider always sends that parameter.
    pub iss_required: bool,
}

impl AccountContext<'_> {
    pub(super) fn provider(&self, id: &str) -> Result<&Provider, Refusal> {
        let missing = || Refusal::new(ErrorCode::NotFound, "There is no such provider; see GET /v1/auth/providers.");
        self.accounts.providers().get(id).ok_or_else(missing)
    }

    /// Begins a sign-in at a provider.
    ///
    /// # Errors
    /// [`ErrorCode::NotFound`], [`ErrorCode::InvalidRequest`] for a redirect URI that is not listed,
    /// [`ErrorCode::ProviderUnavailable`], [`ErrorCode::Overloaded`].
    pub async fn begin_at_provider(&self, provider: &str, redirect_uri: &str) -> Result<Begun, Refusal> {
        let provider = self.provider(provider)?;
        if !provider.allows(self.accounts.config(), redirect_uri) {
            let detail = "is not listed in the provider's redirect_uris or, if it has none, in accounts.redirect_uris";
            let field = Some("redirect_uri".to_owned());
            return Err(Refusal { field, ..Refusal::new(ErrorCode::InvalidRequest, detail) });
        }
        let (secrets, now) = (self.accounts.secrets()?, self.accounts.now());
        let attempt = Attempt::new(provider.id(), redirect_uri, now);
        let (authorization_url, iss_required) = provider.authorization_url(&attempt, now).await?;
        let (session, issuer) = (secrets.enclose(&attempt, now), provider.issuer().to_owned());
        Ok(Begun { authorization_url, session, issuer, iss_required })
    }

    /// Whom a provider vouches for.
    ///
    /// # Errors
    /// [`ErrorCode::NotFound`], [`ErrorCode::InvalidSignIn`], [`ErrorCode::ProviderUnavailable`],
    /// [`ErrorCode::Overloaded`].
    pub async fn vouched(&self, provider: &str, proof: Proof) -> Result<crate::accounts::Vouched, Refusal> {
        let (provider, now) = (self.provider(provider)?, self.accounts.now());
        match proof {
            Proof::Code { code, state, session, issuer } => {
                let secrets = self.accounts.secrets()?;
                let Some(attempt) = secrets.disclose(&session) else {
                    return refused(ErrorCode::InvalidSignIn, "The session was not issued by this cluster.");
                };
                attempt.check(provider.id(), &state, now).map_err(|why| Refusal::new(ErrorCode::InvalidSignIn, why))?;
                Ok(provider.redeem(&attempt, (&code, &issuer), &secrets, now).await?)
            }
            Proof::IdToken { token, nonce } => Ok(provider.read_token(&token, &nonce, now).await?),
            Proof::AccessToken(token) => Ok(provider.read_access_token(&token, now).await?),
        }
    }

    /// Records the device that uses a submitted token, so that other devices cannot use it.
    async fn use_up(&self, person: &Person, device: &DeviceId) -> Result<(), Refusal> {
        let Some(id) = person.token_hash else { return Ok(()) };
        if self.claim_key(id, xxh3_64(device.as_str().as_bytes())).await? {
            return Ok(());
        }
        refused(ErrorCode::InvalidSignIn, "The token was already used on another device.")
    }

    /// Claims a key in the whole cluster for 24 hours. Returns false if another holder has claimed it.
    pub(crate) async fn claim_key(&self, id: [u8; 16], holder: u64) -> Result<bool, Refusal> {
        let header = CommandHeader { id: CommandId(id), retention: Retention::Keyed, body_hash: holder, bearer: None };
        match self.router.run_at(Slot::of(&id), header, ClaimKey {}, self.deadline).await {
            Err(refusal) if refusal.code == ErrorCode::IdempotencyKeyReused => Ok(false),
            other => other.map(|_| true),
        }
    }

    /// Signs in whom a provider vouches for; says whether an account was made for it.
    ///
    /// # Errors
    /// [`ErrorCode::RegistrationClosed`] and [`ErrorCode::InvalidInvitation`] for somebody new, [`ErrorCode::InvalidSignIn`]
    /// for an ID token that was used; [`ErrorCode::EmailTaken`] and [`ErrorCode::UsernameTaken`] if an account may be
    /// the person's; as for [`Self::sign_in`].
    pub async fn sign_in_vouched(
        &self,
        person: &Person,
        invitation: Option<&str>,
        device: NewDevice,
    ) -> Result<(Admitted, bool), ApiError> {
        if let Some(asserted) = &person.saml {
            let is_invited_guest = invitation.is_some() && self.invites_guest(invitation).await?;
            return saml::sign_in(self, asserted, is_invited_guest, device).await;
        }
        self.use_up(person, &device.id).await?;
        for _ in 0..TRIES {
            if let Some((user, account)) = Box::pin(self.linked_account(person)).await? {
                let first = Authenticated::by_provider(user).with_account(&account);
                return Ok((self.sign_in(first, device).await?, false));
            }
            let got = match Box::pin(self.unlinked_account(person)).await? {
                Some((user, account)) if !self.admits_without_factor(&user, &account).await? => {
                    let (first, link) = (Authenticated::by_provider(user), Some(self.identity_to_link(person).await?));
                    return Ok((self.sign_in_and_link(first, device, link).await?, false));
                }
                Some((user, account)) => {
                    Box::pin(self.link_provisioned(person, &user, &account)).await.map(|()| (user, false))
                }
                None => self.welcome(person, invitation).await.map(|user| (user, true)),
            };
            match got {
                Ok((user, is_new)) => {
                    return Ok((self.sign_in(Authenticated::by_provider(user), device).await?, is_new));
                }
                // The same person signs in elsewhere at this moment, or the account was changed.
                Err(refusal) if matches!(refusal.code, ErrorCode::IdentityTaken | ErrorCode::Conflict) => {
                    sleep(PAUSE).await;
                }
                Err(refusal) => return Err(refusal.into()),
            }
        }
        Err(Refusal::new(ErrorCode::Unavailable, "another sign-in for the same identity is in progress").into())
    }

    /// Links a provider's user to the account that has the same permanent id. That id also confirms a return.
    async fn link_provisioned(&self, person: &Person, user: &UserId, account: &Account) -> Result<(), Refusal> {
        self.add_identity(None, user, account, &self.identity_to_link(person).await?).await?;
        if account.revoked_at.is_some() {
            ownership::confirm(self.router, user, Witness::Provider, self.deadline).await?;
        }
        Ok(())
    }

    /// Whether an invitation is valid and creates a guest.
    async fn invites_guest(&self, invitation: Option<&str>) -> Result<bool, Refusal> {
        match self.registration_permit(invitation).await {
            Ok(permit) => Ok(permit.guest.is_some()),
            Err(refusal) if refusal.code.retryable() => Err(refusal),
            Err(_) => Ok(false),
        }
    }

    async fn add_identity(
        &self,
        who: Option<&Identity>,
        user: &UserId,
        account: &Account,
        identity: &LinkedIdentity,
    ) -> Result<(), Refusal> {
        let claims: Vec<_> = identity.names().into_iter().map(|name| (name, ErrorCode::IdentityTaken)).collect();
        self.claim_all(&claims, user).await?;
        self.change(who, user, account.version, AccountChange::Link(identity.clone())).await
    }

    /// Whether a provider alone can sign in to an account. Otherwise, its identity must not be linked yet.
    async fn admits_without_factor(&self, user: &UserId, account: &Account) -> Result<bool, Refusal> {
        Ok(!account.has_two_factor()
            && !self.requires_two_factor(account.role())
            && !self.ask(AccountQuery { user: user.clone() }).await?.suspended)
    }

    /// Links the identity of a sign-in whose second factor was accepted, unless the account has one of that provider.
    pub(super) async fn link_after_factor(&self, user: &UserId, identity: &LinkedIdentity) -> Result<(), Refusal> {
        let account = self.account(user).await?;
        if account.identities.iter().any(|known| known.issuer == identity.issuer) {
            return Ok(());
        }
        self.add_identity(None, user, &account, identity).await
    }

    /// Makes an account for somebody new, with what is free of what the provider says.
    async fn welcome(&self, person: &Person, invitation: Option<&str>) -> Result<UserId, Refusal> {
        let identity = self.identity_to_link(person).await?;
        let (permit, user) = (self.registration_permit(invitation).await?, new_user(rand::random()));
        self.count_use(&permit, &user).await?;
        let mut usernames = usernames(person.claims.preferred_username.as_deref()).into_iter();
        let (mut username, mut email) = (usernames.next(), person.email.clone());
        loop {
            let account = NewAccount {
                user: user.clone(),
                username: username.clone(),
                email: email.clone().map(|email| (email, true)),
                password: None,
                identity: Some(identity.clone()),
                invitation: permit.invitation,
                role: permit.role,
                profile: profiles::of_claims(&person.claims),
            };
            match self.create_as(account, permit.guest.clone()).await {
                Err(refusal) if refusal.code == ErrorCode::UsernameTaken => username = usernames.next(),
                // The account with this address belongs to another person.
                Err(refusal) if refusal.code == ErrorCode::EmailTaken => email = None,
                done => {
                    done?;
                    self.complete_use(&permit, &user).await;
                    return Ok(user);
                }
            }
        }
    }

    /// The providers by which somebody signs in, as far as they are known: issuer URLs.
    ///
    /// # Errors
    /// [`ErrorCode::NotFound`] for who has no account here; the shard's refusal.
    pub async fn identities(&self, who: &Identity) -> Result<Vec<LinkedIdentity>, Refusal> {
        Ok(self.account(&who.user).await?.identities)
    }

    /// Has somebody who is signed in sign in by a provider, too.
    ///
    /// # Errors
    /// [`ErrorCode::IdentityTaken`], [`ErrorCode::Conflict`] where it is linked to somebody else there,
    /// [`ErrorCode::InvalidSignIn`] for an ID token that was used; a shard's refusal.
    pub async fn link(&self, who: &Identity, person: &Person) -> Result<(), Refusal> {
        if let Some(asserted) = &person.saml {
            return Box::pin(saml::link(self, who, asserted)).await;
        }
        self.use_up(person, &who.device).await?;
        let account = self.account(&who.user).await?;
        match account.identities.iter().find(|known| known.issuer == person.identity.issuer) {
            Some(known) if known.name == person.identity.name => Ok(()),
            Some(_) => refused(
                ErrorCode::Conflict,
                "Your account is linked to another identity from this provider; unlink it first.",
            ),
            // The person's dismissal would not reach this account.
            None if self.provisioned_account(person).await?.is_some_and(|other| other.user != who.user) => {
                refused(ErrorCode::IdentityTaken, "Your organization has set up another account for this identity.")
            }
            None => self.add_identity(Some(who), &who.user, &account, &self.identity_to_link(person).await?).await,
        }
    }

    /// Has somebody sign in by a provider no longer.
    ///
    /// # Errors
    /// [`ErrorCode::NotFound`], [`ErrorCode::LastSignIn`]; a shard's refusal.
    pub async fn unlink(&self, who: &Identity, provider: &str) -> Result<(), Refusal> {
        let issuer = self.provider(provider)?.issuer();
        let account = self.account(&who.user).await?;
        let Some(known) = account.identities.iter().find(|known| known.issuer == issuer) else {
            return refused(ErrorCode::NotFound, "Your account is not linked to this provider.");
        };
        if account.password.is_none() && !account.has_directory_sign_in() && account.identities.len() == 1 {
            return refused(
                ErrorCode::LastSignIn,
                "You have no password; set one first (POST /v1/auth/password/forgot).",
            );
        }
        let (name, names) = (known.name, known.names());
        self.change(Some(who), &who.user, account.version, AccountChange::Unlink(UnlinkName { name })).await?;
        self.release_all(&names, &who.user).await;
        Ok(())
    }
}

/// What somebody may be called who is called this elsewhere: the same, or with a number. Of an address it is what stands
/// before the `@`.
fn usernames(preferred: Option<&str>) -> Vec<Username> {
    let Some(name) = preferred.and_then(|name| name.trim().split('@').next()) else { return Vec::new() };
    let numbered = (2..=4).map(|number| format!("{name}{number}"));
    std::iter::once(name.to_owned()).chain(numbered).filter_map(|name| Username::new(&name).ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn somebody_new_is_called_as_elsewhere_or_with_a_number() {
        let names = |preferred: Option<&str>| -> Vec<String> {
            usernames(preferred).iter().map(|name| name.shown().to_owned()).collect()
        };
        assert_eq!(names(Some(" Ann ")), ["Ann", "Ann2", "Ann3", "Ann4"]);
        assert_eq!(names(Some("ann@example.com"))[0], "ann");
        for none in [None, Some(""), Some("Ann Smith"), Some("@"), Some("\u{1f600}")] {
            assert_eq!(names(none), Vec::<String>::new(), "{none:?}");
        }
    }
}
