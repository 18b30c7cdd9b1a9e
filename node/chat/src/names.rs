//! Names of people in a conversation.
//!
//! Owns: what each is called on screen: the username of an account, or the user id; and who is called so.
//! Must not know: how names are shown.
//! Invariants: nobody waits long for a name on screen. The id of an account means that account, whatever others call themselves.

use super::view::printable;
use http::Method;
use messenger_client::accounts::User;
use messenger_client::{Call, ClientError, Rest};
use messenger_proto::ids::UserId;
use messenger_service::users::names::Username;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::collections::HashMap;
use std::time::Duration;
use tokio::time::timeout;

/// Users that one question names at most.
const ASKED_MAX: usize = 100;
/// Pages of a search that are looked through for a username. They begin with those who have the very word in a name.
const PAGES_MAX: usize = 10;
/// So long is waited for names that are shown.
const SOON: Duration = Duration::from_secs(2);

/// What people are called; whoever is not known is called by the user id.
#[derive(Debug, Default)]
pub struct Names(HashMap<UserId, String>);

#[derive(Deserialize)]
struct Users {
    users: Vec<User>,
    #[serde(default)]
    next_cursor: Option<String>,
}

impl Names {
    /// What somebody is called.
    #[must_use]
    pub fn of<'a>(&'a self, user: &'a UserId) -> &'a str {
        self.0.get(user).map_or(user.as_str(), String::as_str)
    }

    /// Asks for those that are not known. Where the cluster doesn't say soon, their ids have to do.
    pub async fn learn(&mut self, rest: &Rest, users: impl Iterator<Item = &UserId>) {
        let mut unknown: Vec<&str> = users.filter(|user| !self.0.contains_key(user)).map(UserId::as_str).collect();
        unknown.sort_unstable();
        unknown.dedup();
        let asking = async {
            for some in unknown.chunks(ASKED_MAX) {
                let Ok(Users { users, .. }) = by_ids(rest, some).await else { return };
                for User { user_id, username, .. } in users {
                    if let Ok(user) = UserId::new(&user_id) {
                        self.0.insert(user, username.map_or(user_id, |username| printable(&username)));
                    }
                }
            }
        };
        // What came by then is known.
        let _ = timeout(SOON, asking).await;
    }
}

async fn get<T: DeserializeOwned>(rest: &Rest, path: String) -> Result<T, ClientError> {
    let answer = rest.call(Call::new(Method::GET, path)).await?;
    serde_json::from_slice(&answer.body).map_err(|error| ClientError::Protocol(error.to_string()))
}

async fn by_ids(rest: &Rest, ids: &[&str]) -> Result<Users, ClientError> {
    get(rest, format!("/v1/users?ids={}", ids.join(","))).await
}

/// The user whose account has a username, unless it chose not to be found.
///
/// # Errors
/// [`ClientError`].
pub async fn called(rest: &Rest, name: &str) -> Result<Option<UserId>, ClientError> {
    let Ok(wanted) = Username::new(name) else { return Ok(None) };
    let mut similar = None;
    let search = format!("/v1/users/search?page_size=100&q={}", utf8_percent_encode(wanted.shown(), NON_ALPHANUMERIC));
    let mut cursor: Option<String> = None;
    for _ in 0..PAGES_MAX {
        let from = cursor
            .map(|cursor| format!("&cursor={}", utf8_percent_encode(&cursor, NON_ALPHANUMERIC)))
            .unwrap_or_default();
        let Users { users, next_cursor } = get(rest, format!("{search}{from}")).await?;
        for user in users {
            let Some(username) = user.username.and_then(|username| Username::new(&username).ok()) else { continue };
            // Two accounts from before version 8 can have the same canonical id, so the exact spelling takes precedence.
            if username.legacy_id() == wanted.legacy_id() {
                return Ok(UserId::new(&user.user_id).ok());
            }
            if username.id() == wanted.id() {
                similar = UserId::new(&user.user_id).ok();
            }
        }
        cursor = next_cursor;
        if cursor.is_none() {
            break;
        }
    }
    Ok(similar)
}

/// Whom somebody means by a username or a user id, of those whom the cluster knows. A username first, as nobody knows the ids of
/// accounts by heart.
///
/// # Errors
/// [`ClientError`].
pub async fn find(rest: &Rest, name: &str) -> Result<Option<UserId>, ClientError> {
    let by_id = match UserId::new(name.trim()) {
        Ok(id) => by_ids(rest, &[id.as_str()]).await?.users.pop().map(|user| (id, user.username.is_some())),
        Err(_) => None,
    };
    match by_id {
        Some((id, true)) => Ok(Some(id)),
        by_id => Ok(called(rest, name).await?.or(by_id.map(|(id, _)| id))),
    }
}
