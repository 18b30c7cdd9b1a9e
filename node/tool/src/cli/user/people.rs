//! People on operators' command lines: whom a name means, and names beside user ids.
//!
//! Owns: the arguments that name somebody, asking an admin listener who that is, and how people are shown.
//! Must not know: what a command does about them; in which order names are looked up.
//! Invariants: a command about somebody says whom it meant. A name that nobody has ends it, but where users are there by being named,
//! in a cluster without accounts.

use crate::cli::CliError;
use crate::cli::operators::{AdminArgs, Query};
use clap::Args;
use http::Method;
use messenger_base::operator_api::{People, PersonRow};
use messenger_client::Call;
use messenger_proto::ids::UserId;
use std::collections::{BTreeSet, HashMap};

/// Users whose names are asked for at once at most.
const ASKED_MAX: usize = 100;

/// The user that a command applies to.
#[derive(Debug, Args)]
pub struct PersonArgs {
    /// Username, email address or user id; `TENANT:ID` for a user of a tenant
    #[arg(value_name = "USER", required_unless_present = "id")]
    user: Option<String>,
    /// Specify the user by id, without a name lookup; the cluster need not know the user yet
    #[arg(long, value_name = "USER_ID", conflicts_with = "user", value_parser = UserId::from_internal)]
    id: Option<UserId>,
}

/// Somebody who was found.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Person {
    /// Who it is.
    pub id: UserId,
    row: PersonRow,
}

/// Whom a name may mean.
struct Candidates {
    /// The one whom it does mean first.
    people: Vec<Person>,
    /// Somebody may be meant all the same who is yet to come.
    id: Option<UserId>,
}

impl PersonArgs {
    /// Finds out who it is.
    ///
    /// # Errors
    /// [`CliError::Usage`] when it is nobody.
    pub async fn find(&self, admin: &AdminArgs) -> Result<Person, CliError> {
        match (&self.id, &self.user) {
            (Some(id), _) => Ok(Person::unnamed(id.clone())),
            (None, name) => somebody(admin, name.as_deref().unwrap_or_default()).await,
        }
    }

    /// The same for what can't be taken back.
    ///
    /// # Errors
    /// [`CliError::Usage`], also when it may be one or another.
    pub async fn find_the_only(&self, admin: &AdminArgs) -> Result<Person, CliError> {
        if let (None, Some(name)) = (&self.id, &self.user)
            && let [one, other, ..] = &candidates(admin, name).await?.people[..]
        {
            let why = format!("{name} matches both {one} and {other}: use --id {} or --id {}", one.id, other.id);
            return Err(CliError::Usage(why));
        }
        self.find(admin).await
    }
}

impl Person {
    fn unnamed(id: UserId) -> Self {
        Self { row: PersonRow { user_id: id.to_string(), ..PersonRow::default() }, id }
    }

    /// The name that the account is found by, if there is an account.
    #[must_use]
    pub fn login(&self) -> Option<&str> {
        let PersonRow { username, email, has_account, .. } = &self.row;
        username.as_deref().or(email.as_deref()).filter(|_| *has_account)
    }
}

/// `ann (u5f…)`, or the id of somebody without a username.
impl std::fmt::Display for Person {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&named(self.row.username.as_deref(), &self.row.user_id))
    }
}

fn named(username: Option<&str>, id: &str) -> String {
    username.map_or_else(|| id.to_owned(), |username| format!("{username} ({id})"))
}

async fn candidates(admin: &AdminArgs, name: &str) -> Result<Candidates, CliError> {
    let id = UserId::from_internal(name.trim()).ok();
    let by_id = |id: &Option<UserId>| id.clone().map(Person::unnamed).into_iter().collect();
    let call = Call::new(Method::GET, Query::default().with("name", Some(name)).of("/admin/people"));
    let People { people, has_accounts } = admin.ask(&call).await?.read()?;
    if people.is_empty() && !has_accounts {
        return Ok(Candidates { people: by_id(&id), id });
    }
    let person = |row: PersonRow| Some(Person { id: UserId::from_internal(&row.user_id).ok()?, row });
    Ok(Candidates { people: people.into_iter().filter_map(person).collect(), id })
}

/// Like [`somebody`], for a command that has no `--id` option.
pub(super) async fn existing(admin: &AdminArgs, name: &str) -> Result<Person, CliError> {
    let mut people = candidates(admin, name).await?.people.into_iter();
    let person = people.next().ok_or_else(|| CliError::Usage(format!("there is no account {name}")))?;
    if let Some(other) = people.next() {
        eprintln!("messenger: {name} was interpreted as a user id; for {other}, use its user id");
    }
    Ok(person)
}

/// Who a name means.
///
/// # Errors
/// [`CliError::Usage`] when nobody has it.
pub async fn somebody(admin: &AdminArgs, name: &str) -> Result<Person, CliError> {
    let Candidates { people, id } = candidates(admin, name).await?;
    let mut people = people.into_iter();
    let Some(person) = people.next() else {
        let yet = id.map(|id| format!(", and no user with that id (for a user who does not exist yet, use --id {id})"));
        return Err(CliError::Usage(format!("there is no account {name}{}", yet.unwrap_or_default())));
    };
    if let Some(other) = people.next() {
        eprintln!("messenger: {name} was interpreted as a user id; for {other}, use --id {}", other.id);
    }
    Ok(person)
}

/// The account that a name means, and the name by which it is found.
///
/// # Errors
/// [`CliError::Usage`] when there is none.
pub async fn account(admin: &AdminArgs, name: &str) -> Result<(Person, String), CliError> {
    let people = candidates(admin, name).await?.people.into_iter();
    let mut accounts = people.filter_map(|person| Some((person.login()?.to_owned(), person)));
    let Some((login, person)) = accounts.next() else {
        return Err(CliError::Usage(format!("there is no account {name}")));
    };
    Ok((person, login))
}

/// Whom a filter names. Records may tell of ids that nobody has, as of refused requests.
///
/// # Errors
/// [`CliError::Usage`] when it can't be an id, either.
pub async fn filtered(admin: &AdminArgs, name: Option<&String>) -> Result<Option<UserId>, CliError> {
    let Some(name) = name else { return Ok(None) };
    let Candidates { people, id } = candidates(admin, name).await?;
    if let Some(person) = people.into_iter().next() {
        return Ok(Some(person.id));
    }
    let id = id.ok_or_else(|| CliError::Usage(format!("there is no account {name}")))?;
    eprintln!("messenger: there is no account {name}; showing results for that user id");
    Ok(Some(id))
}

/// What some users are called.
#[derive(Debug, Default)]
pub struct Usernames(HashMap<String, String>);

impl Usernames {
    /// Asks for those that are not known yet. Where no node says, ids have to do.
    pub async fn learn(&mut self, admin: &AdminArgs, ids: impl IntoIterator<Item = String>) {
        let unknown: BTreeSet<String> = ids.into_iter().filter(|id| !self.0.contains_key(id)).collect();
        let unknown: Vec<String> = unknown.into_iter().filter(|id| UserId::from_internal(id).is_ok()).collect();
        for some in unknown.chunks(ASKED_MAX) {
            let query = Query::default().with("ids", Some(some.join(",")));
            let said = admin.ask(&Call::new(Method::GET, query.of("/admin/people"))).await;
            let Ok(People { people, .. }) = said.and_then(|said| said.read()) else { return };
            self.0.extend(people.into_iter().filter_map(|person| Some((person.user_id, person.username?))));
        }
    }

    /// `ann (u5f…)`, or the id of somebody without a username.
    #[must_use]
    pub fn beside(&self, id: &str) -> String {
        named(self.0.get(id).map(String::as_str), id)
    }

    /// As if they had been asked for.
    #[cfg(test)]
    #[must_use]
    pub fn known(pairs: &[(&str, &str)]) -> Self {
        Self(pairs.iter().map(|(id, username)| ((*id).to_owned(), (*username).to_owned())).collect())
    }
}
