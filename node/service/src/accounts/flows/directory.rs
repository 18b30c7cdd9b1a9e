//! The limits that an organization's directory places on local accounts.
//!
//! Owns: who may use a local password, who is an emergency admin, and the names by which a provider finds a provisioned account.
//! Must not know: how accounts are provisioned.
//! Invariants: an emergency admin must be named in the configuration and have the admin role, so registering the name is not enough.

use super::{AccountContext, refused};
use crate::accounts::names::fold_directory_name;
use crate::accounts::{Person, Username};
use crate::organization::people::ownership::{self, Claim, Evidence};
use crate::organization::people::{self, Conflict, Known, spellings};
use messenger_base::config::ProvisionedRule;
use messenger_proto::accounts::{Account, AccountQuery, NameId, ServerRole};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::ids::UserId;
use messenger_proto::people::Source;
use messenger_proto::profile::Profile;

const TURNED_OFF: &str = "Password sign-in is turned off. Sign in through your organization.";

/// The unique names under which SCIM and LDAP would have provisioned a provider's user.
pub(crate) fn provisioned_names(
    rule: ProvisionedRule,
    subject: Option<&str>,
    user_name: Option<&str>,
) -> Vec<(Source, NameId, Evidence)> {
    let sources = [Source::Scim, Source::Ldap];
    match (rule, subject, user_name) {
        (ProvisionedRule::UserName, _, Some(name)) => sources
            .map(|source| (source, source.user_name_id(&fold_directory_name(name)), Evidence::DirectoryName(source)))
            .into(),
        (ProvisionedRule::ExternalId, Some(subject), _) => spellings::all(subject)
            .iter()
            .flat_map(|id| sources.map(|source| (source, source.external_id(id), Evidence::DirectoryId)))
            .collect(),
        _ => Vec::new(),
    }
}

/// Rejects a user's change to a username or an address that a directory controls.
pub(super) fn check_unmanaged(account: &Account) -> Result<(), Refusal> {
    if account.is_managed() {
        return refused(ErrorCode::Forbidden, "Your organization's directory manages your username and email address.");
    }
    Ok(())
}

/// Whether an entry of `emergency_admins` names the account with this user id and username.
#[must_use]
pub fn is_emergency_entry_for(entry: &str, user_id: &str, username: Option<&str>) -> bool {
    let id = |name: &str| Username::new(name).ok().map(|name| name.legacy_id());
    entry == user_id || username.and_then(id).is_some_and(|own| id(entry) == Some(own))
}

impl AccountContext<'_> {
    /// Whether the configuration names this admin in `emergency_admins`.
    pub(crate) fn is_emergency_admin(&self, user: &UserId, account: &Account, profile: Option<&Profile>) -> bool {
        let username = profile.and_then(|profile| profile.username.as_ref()).map(|name| name.text.as_str());
        let is_named = |entry: &String| is_emergency_entry_for(entry, user.as_str(), username);
        account.role() == ServerRole::Admin && self.accounts.config().emergency_admins.iter().any(is_named)
    }

    /// Whether a directory controls a user's username, names and address.
    ///
    /// # Errors
    /// The shard's refusal.
    pub async fn is_managed(&self, user: &UserId) -> Result<bool, Refusal> {
        if !self.router.has(Feature::Provisioning) {
            return Ok(false);
        }
        Ok(self.ask(AccountQuery { user: user.clone() }).await?.account.is_some_and(|account| account.is_managed()))
    }

    fn provisioned_rule(&self, issuer: &str) -> ProvisionedRule {
        let providers = self.accounts.config().providers.values();
        providers
            .filter(|provider| provider.issuer == issuer)
            .map(|provider| provider.provisioned)
            .find(|rule| *rule != ProvisionedRule::Never)
            .unwrap_or_default()
    }

    /// Whether a provider's user owns the account that a rule has selected. It fails if only an admin can decide that.
    pub(super) async fn is_owner(&self, vouched: &Person, user: &UserId, evidence: Evidence) -> Result<bool, Refusal> {
        let Some(known) = Known::read(self.router, user, self.deadline).await? else { return Ok(false) };
        let person = &people::Person {
            external_id: Some(vouched.subject.clone()),
            user_name: vouched.claims.preferred_username.clone().unwrap_or_default(),
            display_name: vouched.claims.name.clone(),
            first_name: vouched.claims.given_name.clone(),
            last_name: vouched.claims.family_name.clone(),
            email: vouched.email.as_ref().map(|email| email.as_str().to_owned()),
            active: true,
            ..people::Person::default()
        };
        let shares_ids = self.provisioned_rule(&vouched.identity.issuer) == ProvisionedRule::ExternalId;
        match ownership::check(&known, Claim { person, evidence, shares_ids }) {
            Ok(()) => Ok(true),
            Err(Conflict::SimilarName) if evidence == Evidence::Address => Ok(false),
            Err(Conflict::Deactivated) => refused(ErrorCode::Suspended, "The account is deactivated."),
            Err(conflict) => Err(Refusal::new(ErrorCode::InvalidSignIn, conflict.to_string())),
        }
    }

    /// The provisioned account that a provider's rule selects for a person, unless it has another identity of that provider.
    pub(super) async fn provisioned_account(&self, person: &Person) -> Result<Option<(UserId, Account)>, Refusal> {
        let issuer = &person.identity.issuer;
        let rule = self.provisioned_rule(issuer);
        let user_name = person.claims.preferred_username.as_deref();
        for (source, name, evidence) in provisioned_names(rule, Some(&person.subject), user_name) {
            if let Some((user, account)) = self.find(name).await?
                && account.directories.contains(&source)
                && account.identities.iter().all(|known| known.issuer != *issuer)
                && self.is_owner(person, &user, evidence).await?
            {
                return Ok(Some((user, account)));
            }
        }
        Ok(None)
    }

    /// Rejects a registration with a password while password sign-in is turned off.
    ///
    /// # Errors
    /// [`ErrorCode::Forbidden`].
    pub fn require_password_sign_in(&self) -> Result<(), Refusal> {
        if self.accounts.config().password_sign_in { Ok(()) } else { refused(ErrorCode::Forbidden, TURNED_OFF) }
    }

    /// Whether an account may use a local password, or a passkey alone. Either would bypass its directory.
    pub(super) async fn allows_local_sign_in(&self, user: &UserId, account: &Account) -> Result<bool, Refusal> {
        let uses_ldap = self.accounts.directory().is_some() && account.directories.contains(&Source::Ldap);
        if self.accounts.config().password_sign_in && !uses_ldap {
            return Ok(true);
        }
        Ok(self.is_emergency_admin(user, account, Some(&self.profile(user).await?)))
    }

    /// Whether a user's account may have a local password.
    ///
    /// # Errors
    /// [`ErrorCode::NotFound`]; the shard's refusal.
    pub async fn may_set_password(&self, user: &UserId) -> Result<bool, Refusal> {
        self.allows_local_sign_in(user, &self.account(user).await?).await
    }

    /// Rejects what [`Self::allows_local_sign_in`] does not allow.
    pub(super) async fn check_local_sign_in(&self, user: &UserId, account: &Account) -> Result<(), Refusal> {
        if self.allows_local_sign_in(user, account).await? {
            return Ok(());
        }
        self.require_password_sign_in()?;
        refused(
            ErrorCode::Forbidden,
            "This account signs in with its directory password, which only the directory can change.",
        )
    }
}
