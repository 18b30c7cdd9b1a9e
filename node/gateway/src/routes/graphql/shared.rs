//! The parts of REST handlers that GraphQL fields also use.
//!
//! Owns: typed entry points to those handlers' validation and pagination.
//! Must not know: the GraphQL schema. The caller has already checked the scope and the rate limit.

use super::Client;
use crate::GatewayState;
use crate::parse::body::parse_with;
use crate::parse::envelopes::MessageChange;
use crate::parse::metadata::MetadataInput;
use crate::parse::read::{FromJson, Members};
use crate::routes::search::{message_search, people};
use crate::routes::threads::{member_list, thread_list};
use crate::routes::{channels, threads};
use axum::http::Uri;
use messenger_base::api::error::ApiError;
use messenger_base::auth::Identity;
use messenger_proto::channel::ChannelEntry;
use messenger_proto::command::ThreadReply;
use messenger_proto::ids::{MessageId, ThreadId};
use messenger_proto::inbox::ThreadList;
use messenger_proto::message_search::Hit;
use messenger_proto::metadata::ThreadFilter;
use messenger_proto::model::{Message, Participant, ThreadSummary};
use messenger_proto::precondition::{self, Precondition};
use messenger_proto::request::Replied;
use messenger_service::actor::idempotency::IdempotencyKey;
use messenger_service::channels::{Listing, MemberFilter};
use messenger_service::messages;
use messenger_service::users::profiles::SeenUser;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::value::RawValue;
use std::fmt::Write;

/// One page of a list.
#[derive(Debug)]
pub struct Page<T> {
    /// The page's items.
    pub items: Vec<T>,
    /// The cursor of the next page; `None` on the last page.
    pub next: Option<String>,
    /// Whether items may be missing because a shard did not respond.
    pub partial: bool,
}

/// The query parameters of `GET /v1/search/messages`, by name. Those without a value are left out.
pub type MessageFilter<'a> = &'a [(&'static str, Option<String>)];

/// Creates a thread from the JSON body of `POST /v1/threads`, and charges a new one to the limit on threads.
///
/// # Errors
/// Those of that route.
pub async fn create_thread(
    state: &GatewayState,
    client: &Client,
    key: Option<IdempotencyKey>,
    body: &[u8],
) -> Result<Replied<ThreadReply>, ApiError> {
    threads::create_from(state, (&*client.identity, client.address), Ok(key), body, &mut None).await
}

/// Updates a message from the JSON body of `PATCH /v1/messages/{id}`. With `expected`, the update applies only if the message's
/// metadata equals that JSON object.
///
/// # Errors
/// Those of that route.
pub async fn edit_message(
    state: &GatewayState,
    editor: &Identity,
    id: MessageId,
    body: &[u8],
    expected: Option<&str>,
) -> Result<Message, ApiError> {
    let change = parse_with(body, MessageChange::take)?;
    let if_match = expected.map(|json| expecting(id, json)).transpose()?;
    Ok(messages::update(state.actor(editor), state.send_hook(), id, change.into_update(&editor.user, false, if_match))
        .await?)
}

/// The precondition that a message's metadata equals a JSON object.
fn expecting(id: MessageId, json: &str) -> Result<Precondition, ApiError> {
    let parsed = serde_json::from_str::<&RawValue>(json).ok().and_then(|json| MetadataInput::from_json(json).ok());
    let MetadataInput(expected) =
        parsed.ok_or_else(|| ApiError::field("expectedMetadata", "must be a metadata object"))?;
    Ok(Precondition { digests: vec![precondition::of_message_metadata(id, Some(&expected))] })
}

/// Returns a page of `GET /v1/threads`.
///
/// # Errors
/// Those of that route.
pub async fn list_threads(
    state: &GatewayState,
    viewer: &Identity,
    list: ThreadList,
    cursor: Option<String>,
    limit: u32,
) -> Result<Page<ThreadSummary>, ApiError> {
    let (items, next) = thread_list::page(state, viewer, list, cursor, limit as usize).await?;
    Ok(Page { items, next, partial: false })
}

/// Returns a page of the viewer's accepted threads that match a filter.
///
/// # Errors
/// Those of `GET /v1/threads`.
pub async fn filter_threads(
    state: &GatewayState,
    viewer: &Identity,
    filter: &ThreadFilter,
    cursor: Option<String>,
    limit: u32,
) -> Result<Page<ThreadSummary>, ApiError> {
    let selection = (ThreadList::Accepted, Some(filter));
    let (items, next) = thread_list::filtered_page(state, viewer, selection, cursor, limit as usize).await?;
    Ok(Page { items, next, partial: false })
}

/// Returns a page of `GET /v1/channels`.
///
/// # Errors
/// Those of that route.
pub async fn list_channels(
    state: &GatewayState,
    viewer: &Identity,
    (query, archived_too): (&str, bool),
    cursor: Option<String>,
    limit: u32,
) -> Result<Page<ChannelEntry>, ApiError> {
    let words = channels::parse_words(query).map_err(|complaint| ApiError::field("query", complaint))?;
    let listing = Listing { words, private_too: false, archived_too, after: None, limit };
    let (items, next) = channels::read_page(state, viewer, listing, cursor).await?;
    Ok(Page { items, next, partial: false })
}

/// Returns a page of `GET /v1/threads/{id}/participants`.
///
/// # Errors
/// Those of that route.
pub async fn list_participants(
    state: &GatewayState,
    viewer: &Identity,
    thread: ThreadId,
    cursor: Option<String>,
    limit: u32,
) -> Result<Page<Participant>, ApiError> {
    let (found, next) = member_list::read_page(state, viewer, (thread, MemberFilter::default()), cursor, limit).await?;
    Ok(Page { items: found.participants, next, partial: false })
}

/// Returns a page of `GET /v1/users/search`.
///
/// # Errors
/// Those of that route.
pub async fn search_users(
    state: &GatewayState,
    viewer: &Identity,
    query: &str,
    cursor: Option<String>,
    limit: u32,
) -> Result<Page<SeenUser>, ApiError> {
    let (items, next) = people::page(state, viewer, query, cursor, limit).await?;
    Ok(Page { items, next, partial: false })
}

/// Returns a page of `GET /v1/search/messages`.
///
/// # Errors
/// Those of that route.
pub async fn search_messages(
    state: &GatewayState,
    viewer: &Identity,
    filter: MessageFilter<'_>,
) -> Result<Page<Hit>, ApiError> {
    let mut uri = String::from("/?");
    for (name, value) in filter {
        let Some(value) = value else { continue };
        // Writing to a string cannot fail.
        let _ = write!(uri, "&{name}={}", utf8_percent_encode(value, NON_ALPHANUMERIC));
    }
    let uri = Uri::try_from(uri).map_err(|_| ApiError::field("q", "is too long"))?;
    let found = message_search::find(state, viewer, &uri).await?;
    Ok(Page { items: found.results, next: found.next_cursor, partial: found.partial })
}
