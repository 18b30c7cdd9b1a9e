//! Assigning the users of an export to users of the cluster.
//!
//! Owns: the order of the ways to match a user, and the accounts of those who match none.
//! Must not know: conversations.
//! Invariants: an assignment is permanent. It is stored as a claim on a name that only imports can derive, so a later import finds
//! the same user after a change of address, and does not recreate a user who was deleted. A username alone matches only on request,
//! because anyone can register one. Neither a username nor an address matches the account of a person who has left.

use super::mapping::Mapping;
use super::report::{Journal, NAME_MAX, Notes};
use super::{Import, clipped, deadline, profile, retried};
use crate::access::revocations::Revocations;
use crate::accounts::flows::{AccountContext, Login, new_user};
use crate::accounts::{Email, Username};
use crate::integrations::tasks::Halt;
use futures_util::future::try_join_all;
use messenger_archive::{Reason, User};
use messenger_proto::accounts::{Account, AccountAnswer, AccountQuery, ClaimName, NameId, NameQuery, ServerRole};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::ids::UserId;
use messenger_proto::import::MarkImportedGuest;
use messenger_proto::people::Person;
use messenger_raft::background::WorkKind;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

/// Users that are assigned concurrently.
const AT_ONCE: usize = 16;

/// The cluster's user for each user of the export, or `None` if that user was deleted.
pub(super) type Users = Vec<Option<UserId>>;

/// The username in the export of each assigned user.
pub(super) type Usernames = BTreeMap<UserId, String>;

struct Assigned {
    user: UserId,
    is_deleted: bool,
    /// This task created the account.
    is_created: bool,
    notes: Notes,
}

/// The names by which the user map can refer to a user, in order of precedence.
pub(super) fn names(person: &User) -> impl Iterator<Item = String> {
    [Some(&person.key), person.email.as_ref(), Some(&person.username)]
        .into_iter()
        .flatten()
        .map(|name| name.to_lowercase())
}

/// Finds the username in the export of each assigned user.
pub(super) fn usernames(import: &Import, users: &Users) -> Usernames {
    let assigned = users.iter().zip(&import.export.users);
    assigned.filter_map(|(user, person)| Some((user.clone()?, person.username.clone()))).collect()
}

/// Rejects a user map that has an account's username in place of a user id. The username is not resolved, because the value may
/// be the id of a token user who has not connected yet, and anyone can register that name.
pub(super) async fn check_map(import: &Import) -> Result<(), Halt> {
    let revocations = Revocations::new(import.router.clone());
    for entries in import.options.users.chunks(AT_ONCE) {
        let mut steps = Vec::new();
        for entry in entries {
            let (user, revocations) = (&entry.user, &revocations);
            steps.push(retried(move || mistaken_account(import, revocations, user)));
        }
        for (entry, account) in entries.iter().zip(try_join_all(steps).await?) {
            if let Some(account) = account {
                let (name, user) = (&entry.name, &entry.user);
                let detail = format!(
                    "The user map assigns {name} to {user}, which is a username and not a known user id. Write {account} \
                     for that account. If {user} is the id of a user who signs in with a token, have that user connect \
                     once. Nothing was imported."
                );
                return Err(Halt::failed(ErrorCode::InvalidRequest, detail));
            }
        }
    }
    Ok(())
}

/// The account that has this id as its username, unless the id itself belongs to a known user.
async fn mistaken_account(
    import: &Import,
    revocations: &Revocations,
    user: &UserId,
) -> Result<Option<UserId>, Refusal> {
    let Ok(username) = Username::new(user.as_str()) else { return Ok(None) };
    let router = &import.router;
    let known = router.ask(AccountQuery { user: user.clone() }, deadline()).await?;
    if known.account.is_some() || known.profile.is_some() {
        return Ok(None);
    }
    let context = AccountContext { accounts: &import.node.accounts, router, revocations, deadline: deadline() };
    context.user_of(&Login::Username(username)).await
}

/// Assigns every user of the export. A resumed run finds the earlier assignments, and does not report them again.
pub(super) async fn assign(import: &Import, journal: &mut Journal) -> Result<Users, Halt> {
    let mapping = Mapping::of(&import.options.users);
    let revocations = Revocations::new(import.router.clone());
    let (mut users, reported) = (Users::new(), journal.state.users);
    let departed = departed(import).await?;
    for people in import.export.users.chunks(AT_ONCE) {
        let mut steps = Vec::new();
        for person in people {
            let (mapped, revocations) = (mapping.user_of(person), &revocations);
            let departed = &departed;
            steps.push(retried(move || assign_one(import, revocations, person, mapped, departed)));
        }
        for (person, assigned) in people.iter().zip(try_join_all(steps).await?) {
            users.push((!assigned.is_deleted).then(|| assigned.user.clone()));
            if users.len() > reported {
                report(journal, person, assigned, mapping.user_of(person));
            }
        }
        journal.save_if_due().await?;
    }
    mapping.report_unused(import, journal).await?;
    Ok(users)
}

fn report(journal: &mut Journal, person: &User, assigned: Assigned, mapped: Option<&UserId>) {
    let mut notes = assigned.notes;
    notes.counts.users_created = assigned.is_created.into();
    notes.counts.users_matched = (!assigned.is_created && !assigned.is_deleted).into();
    if person.is_guest && !assigned.is_deleted {
        notes.skip(Reason::Guest, 1, &person.username);
        journal.list_guest(&person.username);
    }
    notes.skip(Reason::MappingIgnored, mapped.is_some_and(|user| *user != assigned.user).into(), &person.username);
    journal.write(&json!({
        "type": "user",
        "source_id": clipped(&person.key, NAME_MAX),
        "name": clipped(&person.username, NAME_MAX),
        "user_id": assigned.user.as_str(),
        "created": assigned.is_created,
        "guest": person.is_guest,
    }));
    journal.add(notes);
    journal.state.users += 1;
    journal.state.done += 1;
}

/// The user to whom an earlier import assigned a key.
pub(super) async fn holder(import: &Import, key: &str) -> Result<Option<UserId>, Refusal> {
    let name = NameId(import.derive("assignment", key).0);
    Ok(import.router.ask(NameQuery { name }, deadline()).await?.holder.map(|holder| holder.user))
}

/// The users to whom earlier imports assigned the people that this export lists as deactivated.
async fn departed(import: &Import) -> Result<BTreeSet<UserId>, Halt> {
    let people: Vec<&User> = import.export.users.iter().filter(|person| person.is_deactivated).collect();
    let mut users = BTreeSet::new();
    for people in people.chunks(AT_ONCE) {
        let mut steps = Vec::new();
        for person in people {
            let key = person.key.as_str();
            steps.push(retried(move || holder(import, key)));
        }
        users.extend(try_join_all(steps).await?.into_iter().flatten());
    }
    Ok(users)
}

/// A user of the export in the terms of a directory.
fn described(person: &User) -> Person {
    Person {
        user_name: person.username.clone(),
        first_name: person.first_name.clone(),
        last_name: person.last_name.clone(),
        email: person.email.clone(),
        active: true,
        ..Person::default()
    }
}

/// The key under which a user is assigned. An integration has an account for each name that it posted under. Which of them has the
/// integration's own key depends on the period that was imported first.
async fn key_of(import: &Import, person: &User) -> Result<String, Refusal> {
    let (Some(base), Some(named)) = (&person.integration, person.named_key()) else { return Ok(person.key.clone()) };
    if holder(import, &named).await?.is_some() {
        return Ok(named);
    }
    let user = new_user(import.derive("user", base).0);
    let Some(existing) = import.router.ask(AccountQuery { user }, deadline()).await?.profile else {
        return Ok(person.key.clone());
    };
    let [theirs, ours] =
        [existing.display_name, profile::display_name(person)].map(|name| name.map(|name| name.text.to_lowercase()));
    // A deleted account has no name, and must not be created again.
    Ok(if theirs == ours || (existing.deleted && person.key == *base) { base.clone() } else { named })
}

/// Reports a user who has more or less access here than in the export. `is_own` means that an import created the account.
fn compare_access(person: &User, (user, is_own): (&UserId, bool), known: &AccountAnswer, notes: &mut Notes) {
    if known.suspended || known.profile.as_ref().is_some_and(|profile| profile.deleted) {
        return;
    }
    let (account, label) = (known.account.as_deref(), format!("{} ({user})", person.username));
    let has_login = account.is_some_and(|account| account.email.is_some() || account.has_sign_in_method());
    notes.skip(Reason::AccountStillActive, (person.is_deactivated && (has_login || !is_own)).into(), &label);
    let lacks_role = account.is_none_or(|account| account.role() != ServerRole::Admin);
    notes.skip(Reason::AdminNotPromoted, (person.is_admin && person.is_active && lacks_role).into(), &label);
}

/// Whether an account that an import created lacks what the export says about its owner. Bots and external users have no owner.
fn needs_mark(person: &User, account: &Account) -> bool {
    match &account.import {
        Some(record) => person.is_deactivated && !record.has_left,
        None => person.is_active || person.is_deactivated,
    }
}

async fn assign_one(
    import: &Import,
    revocations: &Revocations,
    person: &User,
    mapped: Option<&UserId>,
    departed: &BTreeSet<UserId>,
) -> Result<Assigned, Refusal> {
    let router = &import.router;
    let context = AccountContext { accounts: &import.node.accounts, router, revocations, deadline: deadline() };
    let key = key_of(import, person).await?;
    let name = NameId(import.derive("assignment", &key).0);
    let own = new_user(import.derive("user", &key).0);
    // An inactive user's address may belong to another person now, and would let a former employee reset the password.
    let email = person.email.as_deref().filter(|_| person.is_active).and_then(|email| Email::new(email).ok());
    let mut holder = holder(import, &key).await?;
    if holder.is_none() {
        let mut found = mapped.cloned();
        if found.is_none() && person.is_active {
            let owned = context.accounts_of_imported(&described(person), import.options.match_usernames).await?;
            found = owned.into_iter().find(|user| !departed.contains(user));
        }
        let user = found.unwrap_or_else(|| own.clone());
        holder = Some(import.run(ClaimName { name, user, instead_of: None }).await?.user);
    }
    let user = holder.unwrap_or_else(|| own.clone());
    let mut known = router.ask(AccountQuery { user: user.clone() }, deadline()).await?;
    let mut notes = Notes::default();
    if user == own && known.profile.is_none() {
        let new = profile::of(import, person, &user, &mut notes).await?;
        // The picture may have taken long to download, and admission control can wait too.
        let context = AccountContext { deadline: deadline() + messenger_raft::background::WAIT_MAX, ..context };
        let usernames = profile::usernames(person, &user);
        let create = context.create_imported(&user, (&usernames, email.as_ref()), new, person.is_guest);
        match import.node.background.run(WorkKind::Import, Box::pin(create)).await {
            // Another import created it, or one of its names was taken over after a crash. The id is valid without an account.
            Err(refusal) if refusal.code == ErrorCode::Conflict => {}
            created => notes.skip(Reason::EmailTakenOver, created?.into(), &person.username),
        }
        known = router.ask(AccountQuery { user: user.clone() }, deadline()).await?;
    } else if user == own
        && let Some(existing) = known.profile.as_ref().filter(|existing| !existing.deleted)
    {
        let lacks_picture = person.picture.is_some() && existing.picture.is_none();
        let place = format!("{} (the account already exists)", person.username);
        notes.skip(Reason::ProfilePictureSkipped, lacks_picture.into(), &place);
    }
    profile::complete(import, person, (&user, known.profile.as_deref()), &mut notes).await?;
    compare_access(person, (&user, user == own), &known, &mut notes);
    let account = known.account.filter(|_| user == own);
    if person.is_guest && account.as_ref().is_some_and(|account| !account.is_guest) {
        import.run(MarkImportedGuest { user: user.clone() }).await?;
        context.revocations.forget_user_everywhere(&user).await;
    }
    if account.as_ref().is_some_and(|account| needs_mark(person, account)) && router.has(Feature::ClaimLinks) {
        AccountContext { deadline: deadline(), ..context }.mark_imported(&user, person.is_deactivated).await?;
    }
    let created = account.filter(|account| account.created_at >= import.started_at);
    if let Some(account) = &created {
        let reason = if person.is_active { Reason::EmailNotSet } else { Reason::InactiveUser };
        notes.skip(reason, (person.email.is_some() && account.email.is_none()).into(), &person.username);
        let username = known.profile.as_ref().and_then(|profile| profile.username.as_ref());
        if let Some(name) = username.filter(|name| person.is_active && name.text != person.username) {
            notes.skip(Reason::UsernameChanged, 1, &format!("{} is {}", person.username, name.text));
        }
    }
    let is_deleted = known.profile.is_some_and(|profile| profile.deleted);
    Ok(Assigned { user, is_deleted, is_created: created.is_some(), notes })
}
