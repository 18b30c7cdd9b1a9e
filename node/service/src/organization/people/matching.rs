//! The choice of an account for a person whom a source sends without a user id.
//!
//! Owns: finding an account by any spelling of an external id, and the operator's rules for linking.
//! Must not know: what changes in the account.
//! Invariants: nothing is written. An account is linked only by a rule of the operator, never by an unverified address, and never
//! if it is a bot's, a guest's or an emergency admin's, or has belonged to another person of the same source. A rule only selects
//! a candidate, which `ownership` accepts or rejects.

use super::ownership::{self, Claim, Evidence, Replacement, has_reusable_id, subject};
use super::resolve::{Known, address};
use super::{Conflict, People, spellings, usernames};
use crate::accounts::flows::provisioned_names;
use messenger_base::config::{LinkRule, ProvisionedRule};
use messenger_proto::error::Refusal;
use messenger_proto::people::{DirectoryEntry, Person, Source};

/// Keeps the stored spellings of a SAML user. Nodes of earlier releases find only the stored id, and a change of the other values
/// would overwrite the names that the user has edited.
fn with_stored_spellings(mut person: Person, known: &Known) -> Person {
    let Some(DirectoryEntry { person: stored, .. }) = known.entry(Source::Saml) else { return person };

    person.external_id.clone_from(&stored.external_id);
    if spellings::are_equal(&person.user_name, &stored.user_name) {
        person.user_name.clone_from(&stored.user_name);
    }
    if person.email.as_deref().zip(stored.email.as_deref()).is_some_and(|(new, old)| spellings::is_same_name(new, old))
    {
        person.email.clone_from(&stored.email);
    }
    person
}

impl People<'_> {
    /// The account whose entry has this external id, in any spelling.
    pub(super) async fn with_external_id(&self, id: &str) -> Result<Option<Known>, Refusal> {
        // An LDAP server always returns the same spelling.
        let count = if self.source == Source::Ldap { 2 } else { usize::MAX };
        for spelling in spellings::all(id).into_iter().take(count) {
            let found = self.holder(self.source.external_id(&spelling)).await?;
            if found.as_ref().is_some_and(|known| known.has_id(self.source, id)) {
                return Ok(found);
            }
        }
        Ok(None)
    }

    /// The account that the source has already linked to a person.
    pub(super) async fn own_account(&self, person: &Person) -> Result<Option<Known>, Refusal> {
        let Some(id) = &person.external_id else { return self.holder(self.user_name_id(person)).await };
        let found = self.with_external_id(id).await?;
        if found.is_some() || self.source != Source::Saml || !spellings::has_domain(spellings::subject(id)) {
            return Ok(found);
        }
        // An earlier release may have indexed the id in any capitals, so only the account's other names can find it.
        let mut candidates = Vec::from_iter(self.provisioned_elsewhere(person).await?.map(|(known, _)| known));
        if let Some(email) = address(person) {
            candidates.extend(self.address_owner(&email).await?);
        }
        for username in usernames::candidates(&person.user_name) {
            candidates.extend(self.username_owner(&username).await?);
        }
        Ok(candidates.into_iter().find(|known| known.has_id(self.source, id)))
    }

    /// The account that SCIM or LDAP provisioned for a person who signs in with SAML.
    async fn provisioned_elsewhere(&self, person: &Person) -> Result<Option<(Known, Evidence)>, Refusal> {
        for (source, name, evidence) in provisioned_names(self.provisioned, subject(person), Some(&person.user_name)) {
            if let Some(known) = self.holder(name).await?.filter(|known| known.account.directories.contains(&source)) {
                return Ok(Some((known, evidence)));
            }
        }
        Ok(None)
    }

    /// The account that SCIM provisioned for a SAML user, even if SCIM has deleted that user.
    async fn scim_account(&self, person: &Person) -> Result<Option<Known>, Refusal> {
        let Some(id) = subject(person) else { return Ok(None) };
        let scim = People { source: Source::Scim, ..*self };
        scim.with_external_id(id).await
    }

    /// Whether SCIM or LDAP has deactivated the account with a SAML user's id. An earlier release may have given that user a second
    /// account, which the deactivation does not reach.
    pub(crate) async fn is_dismissed(&self, person: &Person) -> Result<bool, Refusal> {
        if self.provisioned != ProvisionedRule::ExternalId {
            return Ok(false);
        }
        let found = match self.provisioned_elsewhere(person).await? {
            Some((known, _)) => Some(known),
            None => Box::pin(self.scim_account(person)).await?,
        };
        Ok(found.is_some_and(|known| {
            known.entry(self.source).is_none()
                && known.entries.iter().any(|entry| known.causes.contains(&entry.source.cause()))
        }))
    }

    fn check_owner(&self, known: &Known, person: &Person, evidence: Evidence) -> Result<(), Conflict> {
        ownership::check(known, Claim { person, evidence, shares_ids: self.provisioned == ProvisionedRule::ExternalId })
    }

    /// Whether SCIM or LDAP has given a person's user name or address to another account.
    async fn has_successor(&self, known: &Known, person: &Person) -> Result<bool, Refusal> {
        let by_name = People { provisioned: ProvisionedRule::UserName, ..*self }.provisioned_elsewhere(person).await?;
        let by_address = match address(person) {
            Some(email) => self.address_owner(&email).await?,
            None => None,
        };
        let mut holders = by_name.map(|(other, _)| other).into_iter().chain(by_address);
        Ok(holders.any(|other| other.user != known.user && other.account.is_managed()))
    }

    /// The person to store for an account that the source has already linked to the person's id.
    pub(super) async fn returning(&self, known: &Known, person: &Person) -> Result<Result<Person, Conflict>, Refusal> {
        if let Some(entry) = known.entry(Source::Scim).filter(|_| self.source == Source::Scim && known.is_in_doubt())
            && (has_reusable_id(person) || has_reusable_id(&entry.person))
        {
            return Ok(Replacement::new(known, &entry.person, true)
                .check(person.clone())
                .map_err(|_| Conflict::ReusedId));
        }
        let checked = self.check_owner(known, person, Evidence::Link(self.source));
        if self.source != Source::Saml {
            return Ok(checked.map(|()| person.clone()));
        }
        if checked.is_ok() && ownership::is_former_name(known, person) && self.has_successor(known, person).await? {
            return Ok(Err(Conflict::ReusedId));
        }
        Ok(checked.map(|()| with_stored_spellings(person.clone(), known)))
    }

    /// The existing account for a person who is new to the source, if there is one.
    pub(super) async fn linked(&self, person: &Person) -> Result<Result<Option<Known>, Conflict>, Refusal> {
        let selected = |known: Known, evidence| self.check_owner(&known, person, evidence).map(|()| Some(known));
        if let Some((known, evidence)) = self.provisioned_elsewhere(person).await? {
            return Ok(if known.entry(self.source).is_some() {
                Err(Conflict::Exists)
            } else {
                selected(known, evidence)
            });
        }
        // An account of the same source belongs to another person, so the newcomer receives another username.
        let is_foreign = |known: &Known| known.entry(self.source).is_none();
        let by_username = match usernames::exact(&person.user_name) {
            Some(username) => self.username_owner(&username).await?.filter(is_foreign),
            None => None,
        };
        let by_address = match address(person) {
            Some(email) => self.address_owner(&email).await?.filter(is_foreign),
            None => None,
        };
        let is_linkable = |known: &Known| {
            let Known { user, account, profile, .. } = known;
            !account.is_bot(profile)
                && !account.is_guest
                && !self.context.is_emergency_admin(user, account, Some(profile))
        };
        Ok(match (self.link, by_username, by_address) {
            (LinkRule::Username, Some(known), _) if is_linkable(&known) => selected(known, Evidence::Username),
            (LinkRule::VerifiedEmail, _, Some(known)) if is_linkable(&known) => selected(known, Evidence::Address),
            (_, Some(_), _) => Err(Conflict::UsernameTaken),
            (_, _, Some(_)) => Err(Conflict::EmailTaken),
            (_, None, None) => Ok(None),
        })
    }
}
