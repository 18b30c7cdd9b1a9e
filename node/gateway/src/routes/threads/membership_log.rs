//! Routes for the membership log of a signed group.
//!
//! Owns: `/v1/threads/{id}/membership-log` and its JSON.
//! Must not know: what an entry contains.

use crate::GatewayState;
use crate::parse::body::JsonBody;
use crate::parse::count::Count;
use crate::parse::extract::{Caller, Params, ThreadPath};
use crate::parse::read::request;
use crate::parse::values::Blob;
use crate::routes::operation::{
    DONE, OF_THREAD, Operation, PROGRAM_READ, PROGRAM_WRITE, Verb, body, parameter, success,
};
use crate::routes::respond::{json, no_content};
use crate::routing::on;
use axum::extract::State;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::view::Base64;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::UserId;
use messenger_proto::membership_log::{LOG_ENTRIES_MAX, LOG_ENTRY_MAX};
use messenger_service::threads::membership_log;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

const PATH: &str = "/v1/threads/{thread_id}/membership-log";

type Position = Count<LOG_ENTRIES_MAX, 0>;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: PATH,
        handler: |method| on(method, read),
        id: "getMembershipLog",
        tag: "threads",
        summary: "Read the membership log",
        about: "In a signed group, clients share keys only with the participants whom this log adds. The SDKs read and \
            verify it automatically. The log of any other thread is empty.",
        query: &[parameter::<Position>("start", "The position of the first entry to return. By default, 0.")],
        successes: &[success::<LogView>(200, "Up to 100 consecutive entries.")],
        errors: OF_THREAD,
        ..PROGRAM_READ
    },
    Operation {
        verb: Verb::Post,
        path: PATH,
        handler: |method| on(method, append),
        id: "appendToMembershipLog",
        tag: "threads",
        summary: "Append to the membership log",
        about: "The server does not verify the entry, and does not change the participants. Repeating a request also \
            returns 204. A log holds up to 10,000 entries and 4 MiB. A participant who is not an admin can append up to \
            256 entries and 64 KiB.",
        body: body::<NewMembershipEntry>(|| json!({ "position": 1, "entry": "c2lnbmVk" })),
        successes: DONE,
        errors: &[E::NotFound, E::NotAMember, E::Conflict, E::QuotaExceeded],
        ..PROGRAM_WRITE
    },
];

request! {
    /// The entry to append.
    struct NewMembershipEntry {
        /// The current length of the log.
        position: Position,
        entry: Blob<LOG_ENTRY_MAX>,
    }
}

/// A part of a membership log.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "MembershipLog")]
struct LogView<'a> {
    entries: Vec<EntryView<'a>>,
    /// The number of entries in the whole log.
    length: u32,
}

/// An entry, and the user who appended it.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "MembershipEntry")]
struct EntryView<'a> {
    user_id: &'a UserId,
    entry: Base64<'a, LOG_ENTRY_MAX>,
}

/// `GET /v1/threads/{id}/membership-log`
async fn read(
    State(state): State<GatewayState>,
    Caller(viewer): Caller,
    path: ThreadPath,
    uri: Uri,
) -> Result<Response, ApiError> {
    let mut params = Params::of(&uri)?;
    let thread = path.among(&mut params);
    let start = params.take("start", |text| {
        let start = text.parse::<u32>().ok().filter(|start| *start <= LOG_ENTRIES_MAX);
        start.ok_or_else(|| format!("must be an integer from 0 to {LOG_ENTRIES_MAX}").into())
    });
    let thread = params.finish_with(thread)?;
    let page = membership_log::read(state.actor(&viewer), thread, start.unwrap_or(0)).await?;
    let size = 64 + page.entries.iter().map(|entry| 96 + entry.content.len() * 4 / 3).sum::<usize>();
    let entries = page.entries.iter().map(|it| EntryView { user_id: &it.author, entry: Base64(&it.content) }).collect();
    json(&state, StatusCode::OK, &LogView { entries, length: page.length }, size)
}

/// `POST /v1/threads/{id}/membership-log`
async fn append(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: ThreadPath,
    JsonBody(new): JsonBody<NewMembershipEntry>,
) -> Result<Response, ApiError> {
    membership_log::append(state.actor(&who), path.id()?, new.position.0, new.entry.0).await?;
    Ok(no_content())
}
