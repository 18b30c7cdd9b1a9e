//! The decision whether a person is the owner of an existing account.
//!
//! John leaves, and Jane later receives his user name and address. The SCIM provider finds John's user by that name and sets
//! `active: true`. Nothing in that request shows who has returned, so `history` marks the account as unconfirmed. From then on,
//! `replacement` rejects Jane's attributes in any number of requests, and [`check`] lets no name or address open the account.
//!
//! Owns: that decision for SCIM, LDAP, SAML, other providers, imports and mail.
//! Must not know: how a candidate account is found or changed.
//! Invariants: a permanent id is the only proof that survives a deactivation. Names and addresses are compared as they are spelled,
//! although their indexes fold them. Only an admin overrides a decision.

mod history;
mod replacement;

pub(crate) use history::{Witness, confirm, forget_former_identity, is_pending, visible_attributes};
pub(crate) use replacement::{Replacement, contested};

use super::resolve::Known;
use super::{Conflict, spellings, usernames};
use history::Departure;
use messenger_proto::accounts::Account;
use messenger_proto::error::Refusal;
use messenger_proto::ids::UserId;
use messenger_proto::people::{Person, Source};
use messenger_proto::profile::Name;
use messenger_router::Router;
use tokio::time::Instant;

/// What selected an account for a person.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Evidence {
    /// The id that this source has already linked to the account.
    Link(Source),
    /// The identity at another provider that is already linked to the account.
    Identity,
    /// The account's id in another directory.
    DirectoryId,
    /// The account's whole user name in this directory.
    DirectoryName(Source),
    /// The account's username.
    Username,
    /// The account's verified address.
    Address,
}

/// A person's claim to an account.
#[derive(Clone, Copy)]
pub(crate) struct Claim<'a> {
    pub(crate) person: &'a Person,
    pub(crate) evidence: Evidence,
    /// Whether the operator has stated that the person's provider uses the ids of the directories.
    pub(crate) shares_ids: bool,
}

/// Accepts a claim, or returns why the account may belong to someone else.
pub(crate) fn check(known: &Known, claim: Claim<'_>) -> Result<(), Conflict> {
    let Claim { person, evidence, shares_ids } = claim;
    // A sign-in to a deactivated account fails in the same way for everyone.
    let reused = if known.causes.is_empty() || evidence == Evidence::Link(Source::Ldap) {
        Conflict::ReusedId
    } else {
        Conflict::Deactivated
    };
    let unless = |is_reused: bool| if is_reused { Err(reused) } else { Ok(()) };
    match evidence {
        Evidence::Link(source) => return unless(is_reused_id(known, source, person)),
        Evidence::Identity => {
            return unless(
                has_reusable_id(person) && known.is_in_doubt() && compare_names(known, person) != Some(true),
            );
        }
        _ => {}
    }
    // Other ids, such as numbers and addresses, can coincide between two directories.
    let id = subject(person).filter(|id| shares_ids || spellings::is_guid(id));
    if let Some(source) = Source::ALL.iter().find(|source| id.is_some_and(|id| known.has_id(**source, id))) {
        return unless(is_reused_id(known, *source, person));
    }
    if !is_spelled_alike(known, claim) {
        return Err(Conflict::SimilarName);
    }
    let has_directory_id =
        known.entries.iter().any(|entry| entry.source != Source::Saml && entry.person.external_id.is_some());
    if (shares_ids && has_directory_id) || (evidence == Evidence::Username && is_namesake(known, person)) {
        return Err(Conflict::OtherIdentity);
    }
    check_present(known)?;
    let account = &known.account;
    // An import of an earlier release did not record who had left, but gave those accounts no address.
    let may_have_left =
        account.import.is_none() && account.role.is_none() && account.email.is_none() && !account.has_sign_in_method();
    if (may_have_left || known.was_absent()) && has_other_names(known, person) {
        return Err(Conflict::FormerEmployee);
    }
    Ok(())
}

/// Whether mail to an account's address reaches its owner, as far as the server can know.
pub(crate) async fn trusts_address(
    router: &Router,
    (user, account): (&UserId, &Account),
    deadline: Instant,
) -> Result<bool, Refusal> {
    if account.revoked_at.is_none() {
        return Ok(!left_before_claim(account));
    }
    let verdict = Known::read(router, user, deadline).await?.as_ref().map(check_present);
    if verdict == Some(Err(Conflict::Unconfirmed)) {
        tracing::warn!(%user, "mail withheld after an unconfirmed reactivation; run `messenger user reactivate`");
    }
    Ok(verdict == Some(Ok(())))
}

/// Whether an export lists the owner of an unclaimed account as deactivated.
fn left_before_claim(account: &Account) -> bool {
    account.import.as_ref().is_some_and(|import| import.has_left && !import.is_claimed)
}

/// Rejects an account whose names and address may have passed to someone else.
fn check_present(known: &Known) -> Result<(), Conflict> {
    if !known.causes.is_empty() {
        return Err(Conflict::Deactivated);
    }
    if left_before_claim(&known.account) {
        return Err(Conflict::FormerEmployee);
    }
    if known.is_unconfirmed() { Err(Conflict::Unconfirmed) } else { Ok(()) }
}

/// A person's id without its issuer.
pub(super) fn subject(person: &Person) -> Option<&str> {
    person.external_id.as_deref().map(spellings::subject)
}

/// Whether an id is a person's user name or address, with or without the domain.
fn is_name_of(id: &str, person: &Person) -> bool {
    // Only a SAML id has an issuer. Without a username attribute, that user's name is the id, however opaque it is.
    let is_saml = person.external_id.as_deref() != subject(person);
    let user_name = if is_saml { usernames::basis(Source::Saml, person) } else { &person.user_name };
    let mut names = [Some(user_name), person.email.as_deref()].into_iter().flatten();
    let id = usernames::local_part(id);
    names.any(|name| spellings::is_same_name(id, usernames::local_part(usernames::without_deletion_prefix(name))))
}

/// Whether a person's id is a name, which an organization can give to someone else.
pub(super) fn has_reusable_id(person: &Person) -> bool {
    subject(person).is_some_and(|id| !spellings::is_guid(id) && is_name_of(id, person))
}

/// Whether a SAML user's id is a name that the account does not have in its directories, as after a rename.
pub(super) fn is_former_name(known: &Known, person: &Person) -> bool {
    let lacks = |id| known.entries.iter().all(|entry| entry.source == Source::Saml || !is_name_of(id, &entry.person));
    known.account.is_managed() && has_reusable_id(person) && subject(person).is_some_and(lacks)
}

/// Whether an id that is a name arrives without its owner's personal names, after the owner has left or was renamed.
fn is_reused_id(known: &Known, source: Source, person: &Person) -> bool {
    let Some(entry) = known.entry(source) else { return false };
    let is_dismissal = !person.active && (entry.person.active || entry.person == *person);
    if is_dismissal || !(has_reusable_id(person) || has_reusable_id(&entry.person)) {
        return false;
    }
    let was_renamed = source == Source::Saml && is_former_name(known, person) && has_other_names(known, person);
    (known.is_in_doubt() || was_renamed) && !Departure::of_entry(entry).has_names_of(person)
}

fn is_spelled_alike(known: &Known, Claim { person, evidence, .. }: Claim<'_>) -> bool {
    match evidence {
        Evidence::Link(_) | Evidence::Identity | Evidence::DirectoryId => true,
        Evidence::DirectoryName(source) => {
            known.entry(source).is_some_and(|entry| spellings::is_same_name(&entry.person.user_name, &person.user_name))
        }
        Evidence::Username => (known.profile.username.as_ref())
            .is_some_and(|own| spellings::is_same_name(&own.text, usernames::local_part(&person.user_name))),
        Evidence::Address => {
            known.account.email_verified && compare_addresses(known.account.email.as_deref(), person) == Some(true)
        }
    }
}

/// Whether an address is a person's, if both are known.
fn compare_addresses(address: Option<&str>, person: &Person) -> Option<bool> {
    Some(spellings::is_same_address(address?, person.email.as_deref()?))
}

/// Whether the profile has a person's given and family name, if either can be compared.
fn compare_names(known: &Known, person: &Person) -> Option<bool> {
    let compare = |own: Option<&Name>, sent: Option<&str>| Some(spellings::is_same_name(&own?.text, sent?));
    let given = compare(known.profile.first_name.as_ref(), person.first_name.as_deref());
    let family = compare(known.profile.last_name.as_ref(), person.last_name.as_deref());
    given.into_iter().chain(family).min()
}

fn has_other_names(known: &Known, person: &Person) -> bool {
    compare_names(known, person) == Some(false)
}

/// Whether an account has a person's username by coincidence: in another domain, with an appended number, or from before a rename.
fn is_namesake(known: &Known, person: &Person) -> bool {
    let has_other_domain =
        |other: &Person| match (usernames::domain(&person.user_name), usernames::domain(&other.user_name)) {
            (None, None) => false,
            (Some((sign, ours)), Some((other_sign, theirs))) if sign == other_sign => ours != theirs,
            // `CORP\ann` cannot be compared with `ann` or `ann@corp.example`.
            _ => compare_addresses(other.email.as_deref(), person) == Some(false),
        };
    if known.entries.iter().any(|entry| has_other_domain(&entry.person)) {
        return true;
    }
    let own = known.account.email.as_deref().filter(|_| known.account.email_verified);
    if compare_addresses(own, person) == Some(true) {
        return false;
    }
    let name = usernames::local_part(&person.user_name);
    let mut bases = known.entries.iter().map(|entry| usernames::basis(entry.source, &entry.person));
    if !known.entries.is_empty() && !bases.any(|basis| spellings::is_same_name(usernames::local_part(basis), name)) {
        return true;
    }
    // A first sign-in through a provider appends a digit to a taken username, and records nothing about it.
    if known.entries.is_empty() && !known.account.identities.is_empty() && name.ends_with(usernames::PROVIDER_SUFFIXES)
    {
        return compare_addresses(own, person) == Some(false) || compare_names(known, person) != Some(true);
    }
    // A local account often has a private address and a nickname, so only a colleague's address is a sign of another person.
    let is_colleague =
        own.zip(person.email.as_deref()).is_some_and(|(own, sent)| usernames::domain(own) == usernames::domain(sent));
    is_colleague && has_other_names(known, person)
}
