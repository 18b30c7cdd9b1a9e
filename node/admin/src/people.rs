//! Lookup of people by what operators call them.
//!
//! Owns: `GET /admin/people`: whom a username, an email address or a user id means, and what some users are called.
//! Must not know: what is then done about them.
//! Invariants: nobody is taken for somebody else by calling itself as that one's id: a name means the user whom the cluster knows by
//! that id, and else the account that is called so.

pub(super) mod repair;

use super::AdminContext;
use super::answer::{Asked, Problem, json};
use super::routes::Route;
use super::users::{is_known, state_of};
use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use futures_util::future::join_all;
use messenger_base::api::error::ApiError;
use messenger_base::auth::Role;
use messenger_base::operator_api::{People, PersonRow};
use messenger_erased::Opaque;
use messenger_gateway::routing::get;
use messenger_identity::accounts::flows::Login;
use messenger_proto::accounts::{AccountAnswer, AccountQuery};
use messenger_proto::error::Refusal;
use messenger_proto::ids::UserId;
use messenger_proto::limits::PROFILES_MAX;
use messenger_proto::slot::Slot;

pub(super) const ROUTES: &[Route] =
    &[Route { path: "/admin/people", methods: || get(people), role: Role::Full, recorded: true }];

/// Bytes of a name at most: an email address fits.
const NAME_MAX: usize = 1_024;

/// All whom a name may mean, the one it does mean first.
pub(super) async fn candidates(context: &AdminContext, name: &str) -> Result<Vec<UserId>, Problem> {
    let mut found = Vec::new();
    if let Ok(id) = UserId::from_internal(name.trim()) {
        let suspended = state_of(context, &id).await?;
        if suspended.since.is_some() || !suspended.devices.is_empty() || is_known(context, &id).await? {
            found.push(id);
        }
    }
    if let (Ok(accounts), Ok(login)) = (context.accounts(), Login::new(name)) {
        found.extend(accounts.user_of(&login).await?.filter(|user| !found.contains(user)));
    }
    Ok(found)
}

/// Who is meant; where nobody is known, perhaps the user who is to have the id.
pub(super) async fn meant(context: &AdminContext, name: &str) -> Result<Option<UserId>, Problem> {
    Ok(candidates(context, name).await?.into_iter().next().or_else(|| UserId::from_internal(name.trim()).ok()))
}

fn row(user: &UserId, known: &AccountAnswer) -> PersonRow {
    let AccountAnswer { account, profile, .. } = known;
    let username = profile.as_ref().and_then(|profile| profile.username.as_ref());
    PersonRow {
        user_id: user.to_string(),
        username: username.map(|name| name.text.clone()),
        email: account.as_ref().and_then(|account| account.email.clone()),
        has_account: account.is_some(),
        role: account.as_ref().map(|account| account.role().as_str().to_owned()),
        is_active: account.is_some().then_some(!known.suspended),
        has_password: account.as_ref().map(|account| account.password.is_some()),
    }
}

/// What some users are called, each as far as its shard answers.
async fn rows(context: &AdminContext, users: &[UserId]) -> Vec<Result<PersonRow, Refusal>> {
    let deadline = AdminContext::deadline();
    let ask = |user: &UserId| context.router.ask_at(Slot::of_user(user), AccountQuery { user: user.clone() }, deadline);
    let answers = join_all(users.iter().map(ask)).await;
    users.iter().zip(answers).map(|(user, answer)| Ok(row(user, &answer?))).collect()
}

fn ids(text: &str) -> Option<Vec<UserId>> {
    let ids: Vec<UserId> = text.split(',').map(UserId::from_internal).collect::<Result<_, _>>().ok()?;
    (ids.len() <= PROFILES_MAX).then_some(ids)
}

/// `GET /admin/people`
async fn people(State(context): State<Opaque<AdminContext>>, uri: Uri) -> Result<Response, Problem> {
    let mut asked = Asked::of(&uri)?;
    let short = |text: &str| (text.len() <= NAME_MAX).then(|| text.to_owned());
    let name = asked.take("name", "must be a single username, email address or user id", short);
    let ids = asked.take("ids", "must be up to 100 user ids, separated by commas", ids);
    asked.finish()?;
    let people = match (name, ids) {
        // One who is left out would be taken for nobody.
        (Some(name), None) => {
            rows(&context, &candidates(&context, &name).await?).await.into_iter().collect::<Result<_, _>>()?
        }
        (None, Some(ids)) => rows(&context, &ids).await.into_iter().flatten().collect(),
        _ => return Err(ApiError::field("name", "is required unless ids is given").into()),
    };
    json(&People { people, has_accounts: context.accounts.is_some() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hundred_ids_are_taken_at_a_time() {
        assert_eq!(ids("ann,ben").map(|ids| ids.len()), Some(2));
        assert!(ids(&vec!["x"; PROFILES_MAX].join(",")).is_some());
        for wrong in ["", "ann,", "a b", &vec!["x"; PROFILES_MAX + 1].join(",")] {
            assert!(ids(wrong).is_none(), "{wrong}");
        }
    }
}
