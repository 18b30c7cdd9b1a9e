//! Route for message search.
//!
//! Owns: `GET /v1/search/messages`: its parameters, its cursor and its response.
//! Must not know: how messages are found, or who may read them.
//! Invariants: a cursor is valid only for the user and the conditions that it came from.

use crate::GatewayState;
use crate::parse::cursor::{CursorSeal, List, NextCursor, invalid_cursor};
use crate::parse::extract::{Caller, Params};
use crate::parse::input::Complaint;
use crate::routes::operation::{CURSOR, Operation, PROGRAM_READ, Parameter, Shape, parameter, success};
use crate::routes::respond::json;
use crate::routing::on;
use axum::extract::State;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_admission::budgets::Claimant;
use messenger_admission::rates::Class;
use messenger_base::api::error::ApiError;
use messenger_base::api::time;
use messenger_base::api::view::MessageView;
use messenger_base::auth::Identity;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{MessageId, Millis, ThreadId, UserId};
use messenger_proto::limits::PAGE_MAX;
use messenger_proto::message_search::{Criteria, Has, Hit, QUERY_BYTES_MAX, RESULTS_DEFAULT, Rank};
use messenger_proto::wire::Wire;
use messenger_raft::search::Query;
use messenger_service::actor::idempotency::BodyHash;
use messenger_service::search::message_search::{self, Search};
use schemars::{JsonSchema, json_schema};
use serde::Serialize;

const MESSAGE_OR_TIME: Shape = Shape::inline(|_| {
    json_schema!({
        "type": "string",
        "pattern": r"^([0-7][0-9A-HJKMNP-TV-Za-hjkmnp-tv-z]{25}|\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d))$",
    })
});

pub(crate) const OPERATIONS: &[Operation] = &[Operation {
    path: "/v1/search/messages",
    handler: |method| on(method, search),
    limit: Class::Searches,
    id: "searchMessages",
    tag: "messages",
    summary: "Search messages",
    about: "Searches the messages that you can read in your server-readable threads, ignoring case and accents. It also \
        searches public channels that you have not joined, unless you are a guest or use an API key or an app. Results \
        are ordered by score, and then newest first. End-to-end encrypted threads are not searched. To request the next \
        page, repeat the same parameters with `cursor`.",
    query: &[
        Parameter {
            name: "q",
            about: "Words that must all occur, up to 512 bytes and 64 words. Use `\"double quotes\"` for a phrase and a \
                trailing `*` for a prefix. It can be empty or omitted if `thread_id`, `from`, `since`, `until` or `has` is set.",
            shape: Shape::inline(|_| json_schema!({ "type": "string", "maxLength": QUERY_BYTES_MAX })),
            is_required: false,
        },
        parameter::<ThreadId>("thread_id", "Search only this thread."),
        parameter::<UserId>("from", "Return only messages that this user or incoming webhook wrote."),
        Parameter {
            name: "since",
            about: "Return only messages after this message id or RFC 3339 timestamp.",
            shape: MESSAGE_OR_TIME,
            is_required: false,
        },
        Parameter {
            name: "until",
            about: "Return only messages before this message id or RFC 3339 timestamp.",
            shape: MESSAGE_OR_TIME,
            is_required: false,
        },
        Parameter {
            name: "has",
            about: "Return only messages with an attachment, or with an HTTP or HTTPS link.",
            shape: Shape::inline(|_| json_schema!({ "type": "string", "enum": ["attachment", "link"] })),
            is_required: false,
        },
        Parameter {
            name: "limit",
            about: "The maximum number of results in a page. A page may have fewer without being the last.",
            shape: Shape::inline(|_| {
                json_schema!({
                    "type": "integer", "format": "int32", "minimum": 1, "maximum": PAGE_MAX, "default": RESULTS_DEFAULT,
                })
            }),
            is_required: false,
        },
        CURSOR,
        parameter::<bool>(
            "joined_only",
            "Whether to omit public channels that you have not joined. The default is false.",
        ),
    ],
    successes: &[success::<Page>(200, "A page of results.")],
    errors: &[E::NotFound, E::NotAMember, E::NotSearchable, E::InvalidCursor],
    ..PROGRAM_READ
}];

/// A page of search results.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "MessageSearchPage")]
struct Page<'a> {
    results: Vec<HitView<'a>>,
    next_cursor: NextCursor,
    /// Whether matches may be missing, for example because a shard did not respond or its index is being rebuilt.
    partial: bool,
}

/// A message that matches a search.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "MessageSearchResult")]
struct HitView<'a> {
    message: MessageView<'a>,
    /// The relevance. Higher is better. Scores are comparable only within one search.
    score: f64,
    /// The parts of `content` that match, in order.
    highlights: Vec<HighlightView>,
}

/// A range of a message's `content`, in UTF-16 code units.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Highlight")]
struct HighlightView {
    /// The offset of the first code unit.
    start: u32,
    /// The offset after the last code unit.
    end: u32,
}

/// A page of results, with its cursor.
#[derive(Debug, Clone)]
pub struct Found {
    /// The hits, best first.
    pub results: Vec<Hit>,
    /// The cursor of the next page.
    pub next_cursor: Option<String>,
    /// Whether matches may be missing.
    pub partial: bool,
}

/// `GET /v1/search/messages`
async fn search(State(state): State<GatewayState>, Caller(viewer): Caller, uri: Uri) -> Result<Response, ApiError> {
    let Found { results, next_cursor, partial } = find(&state, &viewer, &uri).await?;
    let size = |hit: &Hit| 64 + MessageView::size_hint(&hit.message) + 32 * hit.highlights.len();
    let size = 128 + results.iter().map(size).sum::<usize>();
    let results = results.iter().map(view).collect();
    json(&state, StatusCode::OK, &Page { results, next_cursor: NextCursor(next_cursor), partial }, size)
}

fn view(hit: &Hit) -> HitView<'_> {
    let highlights = hit.highlights.iter().map(|range| HighlightView { start: range.start, end: range.end }).collect();
    HitView { message: MessageView::of(&hit.message), score: hit.relevance(), highlights }
}

/// Runs the search that the query string of `uri` describes.
pub(crate) async fn find(state: &GatewayState, viewer: &Identity, uri: &Uri) -> Result<Found, ApiError> {
    let mut params = Params::of(uri)?;
    let criteria = Criteria {
        text: params.take("q", words).unwrap_or_default(),
        sender: params.take("from", |text| viewer.user.parse_peer(text).map_err(|_| "must be a user id".into())),
        after: params.take("since", since),
        before: params.take("until", |text| bound(text, first_id_at)),
        has: params.take("has", |text| Has::parse(text).ok_or_else(|| "must be attachment or link".into())),
    };
    let thread: Option<ThreadId> =
        params.take("thread_id", |text| text.parse().map_err(|_| "must be a thread id".into()));
    let limit = params.take("limit", limit).unwrap_or(RESULTS_DEFAULT);
    let cursor = params.take("cursor", |text| Ok(text.to_owned()));
    let joined_only =
        params.take("joined_only", |text| text.parse::<bool>().map_err(|_| "must be true or false".into()));
    let joined_only = joined_only.unwrap_or(false);
    params.finish()?;
    if thread.is_none() && criteria == Criteria::default() {
        return Err(ApiError::field("q", "is required unless a filter is set"));
    }

    let mut hash = BodyHash::new(if joined_only { "joined search" } else { "search" });
    hash.bytes(&criteria.to_wire());
    hash.bytes(thread.as_ref().map_or(&[], |thread| &thread.0));
    let seal = CursorSeal::new(&state.secret()?, &viewer.user, List::Search(hash.finish()));
    let rank = |cursor: String| Rank::from_wire(&seal.open(&cursor)?).map_err(|_| invalid_cursor());
    let after = cursor.map(rank).transpose()?;
    let place = state.in_flight().searches.enter_alone(Claimant::default().signed_in(&viewer.user));
    let busy = |_| ApiError::rate_limited("This user has too many searches in progress. Retry later.".into(), 1);
    let _place = tokio::time::timeout_at(state.deadline(), place).await.map_err(busy)?;
    let found =
        message_search::search(state.actor(viewer), Search { thread, joined_only, criteria, after, limit }).await?;
    let next_cursor = found.next.map(|rank| seal.seal(&rank.to_wire()));
    Ok(Found { results: found.hits, next_cursor, partial: found.partial })
}

fn words(text: &str) -> Result<String, Complaint> {
    if text.len() <= QUERY_BYTES_MAX && text.trim().is_empty() {
        return Ok(String::new());
    }
    Query::parse(text).map(|_| text.to_owned()).map_err(|error| error.to_string().into())
}

fn limit(text: &str) -> Result<u32, Complaint> {
    let is_number = text.bytes().all(|byte| byte.is_ascii_digit());
    let limit = text.parse().ok().filter(|limit| is_number && (1..=PAGE_MAX).contains(limit));
    limit.ok_or_else(|| format!("must be an integer from 1 to {PAGE_MAX}").into())
}

/// A time stands for the last id of its millisecond.
fn since(text: &str) -> Result<MessageId, Complaint> {
    bound(text, |at| MessageId(first_id_at(Millis(at.0.saturating_add(1))).0 - 1))
}

fn bound(text: &str, of_time: impl FnOnce(Millis) -> MessageId) -> Result<MessageId, Complaint> {
    let id = text.parse().ok().or_else(|| time::parse(text).map(of_time));
    id.ok_or_else(|| "must be a message id or an RFC 3339 timestamp".into())
}

fn first_id_at(at: Millis) -> MessageId {
    if at.0 > MessageId::MS_MAX { MessageId(u128::MAX) } else { MessageId::floor(at) }
}
