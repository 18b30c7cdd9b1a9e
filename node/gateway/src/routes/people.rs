//! Route for the search for people.
//!
//! Owns: `GET /v1/users/search`: its parameters and its cursor.
//! Must not know: who is found by whom, where users live.

use super::operation::{CURSOR, Operation, PAGE_SIZE, Parameter, READ, Shape, success};
use super::profiles::view;
use super::respond::json;
use crate::GatewayState;
use crate::parse::cursor::{CursorSeal, List, NextCursor, invalid_cursor};
use crate::parse::extract::{Caller, Params};
use axum::extract::State;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use axum::routing::on;
use messenger_base::api::error::ApiError;
use messenger_base::api::view::UserView;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::limits::PROFILE_NAME_MAX;
use messenger_proto::profile::NameWord;
use messenger_proto::wire::Wire;
use messenger_service::access::rates::Class;
use messenger_service::use_cases::profiles;
use messenger_service::use_cases::profiles::{NamePlace, Search};
use schemars::JsonSchema;
use schemars::json_schema;
use serde::Serialize;
use xxhash_rust::xxh3::Xxh3;

pub(crate) const OPERATIONS: &[Operation] = &[Operation {
    path: "/v1/users/search",
    handler: |method| on(method, search),
    limit: Class::Searches,
    id: "searchUsers",
    tag: "users",
    summary: "Search for users",
    about: "Matches prefixes of usernames and of display, first and last names, ignoring case and accents. If the \
        query has several words, each must be a prefix of a word in these names. Users who opted out of search, and \
        users who have blocked you, are not returned.",
    query: &[
        Parameter {
            name: "q",
            about: "One or more word prefixes, up to 256 bytes in total.",
            shape: Shape::inline(|_| json_schema!({ "type": "string", "minLength": 1 })),
            is_required: true,
        },
        PAGE_SIZE,
        CURSOR,
    ],
    successes: &[success::<Page>(200, "A page of users.")],
    errors: &[E::InvalidCursor],
    ..READ
}];

/// A page of users.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "UserPage")]
struct Page<'a> {
    users: Vec<UserView<'a>>,
    next_cursor: NextCursor,
}

/// `GET /v1/users/search`
pub(crate) async fn search(
    State(state): State<GatewayState>,
    Caller(viewer): Caller,
    uri: Uri,
) -> Result<Response, ApiError> {
    let mut params = Params::of(&uri)?;
    let words = params.take("q", |text| {
        if text.len() > PROFILE_NAME_MAX {
            return Err(format!("must be at most {PROFILE_NAME_MAX} bytes").into());
        }
        let words = profiles::words(text);
        if words.is_empty() { Err("must contain a letter or a digit".into()) } else { Ok(words) }
    });
    let words = params.required("q", words);
    let limit = params.page_size();
    let cursor = params.take("cursor", |text| Ok(text.to_owned()));
    params.finish()?;
    let words = words.ok_or_else(|| ApiError::internal("query string passed validation but was not parsed"))?;
    let seal = CursorSeal::new(&state.secret()?, &viewer.user, List::People(hash(&words)));
    let place = |cursor: String| NamePlace::from_wire(&seal.open(&cursor)?).map_err(|_| invalid_cursor());
    let after = cursor.map(place).transpose()?;
    let (found, next) = profiles::search(state.actor(&viewer), Search { words, after, limit }, state.now()).await?;
    let users: Vec<UserView> = found.iter().map(view).collect();
    let size = 256 + users.iter().map(UserView::size_hint).sum::<usize>();
    let next_cursor = NextCursor(next.map(|place| seal.seal(&place.to_wire())));
    json(&state, StatusCode::OK, &Page { users, next_cursor }, size)
}

/// Tells one search from another.
fn hash(words: &[NameWord]) -> u64 {
    let mut hash = Xxh3::new();
    for word in words {
        hash.update(word.as_str().as_bytes());
        hash.update(&[0]);
    }
    hash.digest()
}
