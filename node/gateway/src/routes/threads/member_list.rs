//! Route for the pages of a thread's participants.
//!
//! Owns: `GET /v1/threads/{id}/participants`: its filters, its cursor and its JSON.
//! Must not know: how members are indexed.

use crate::GatewayState;
use crate::parse::cursor::{CursorSeal, List, NextCursor, invalid_cursor};
use crate::parse::extract::{Caller, Params, ThreadPath};
use crate::parse::input::Complaint;
use crate::routes::operation::{CURSOR, Operation, PAGE_SIZE, PROGRAM_READ, parameter, success};
use crate::routes::respond::json;
use crate::routing::on;
use axum::extract::State;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::view::ParticipantView;
use messenger_base::auth::Identity;
use messenger_proto::channel::{MemberPlace, MembersAnswer};
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::limits::PAGE_MAX;
use messenger_proto::model::Role;
use messenger_proto::wire::Wire;
use messenger_service::channels::{self, MemberFilter};
use schemars::JsonSchema;
use serde::Serialize;

pub(crate) const OPERATIONS: &[Operation] = &[Operation {
    path: "/v1/threads/{thread_id}/participants",
    handler: |method| on(method, list),
    id: "listParticipants",
    tag: "threads",
    summary: "List a thread's participants",
    about: "Admins come first, and then the other participants, each in the order in which they joined. This is the only \
        complete list of a channel's members. If the channel has `hide_members` and you are not its admin, it has only the \
        admins and you.",
    query: &[
        parameter::<Role>("role", "Return only participants with this role."),
        parameter::<String>(
            "user_ids",
            "Return only these users, if they are participants. Up to 100 ids, separated by commas.",
        ),
        PAGE_SIZE,
        CURSOR,
    ],
    successes: &[success::<Page>(200, "A page of participants.")],
    errors: &[E::NotFound, E::NotAMember, E::InvalidCursor],
    ..PROGRAM_READ
}];

/// A page of participants.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ParticipantPage")]
struct Page<'a> {
    participants: Vec<ParticipantView<'a>>,
    /// The number of participants in the thread, regardless of the filters.
    member_count: u32,
    next_cursor: NextCursor,
}

fn parse_users(viewer: &UserId, text: &str) -> Result<Vec<UserId>, Complaint> {
    let users: Option<Vec<UserId>> = text.split(',').map(|id| viewer.parse_peer(id).ok()).collect();
    let users = users.filter(|users| users.len() <= PAGE_MAX as usize);
    users.ok_or_else(|| format!("must be 1 to {PAGE_MAX} user ids, separated by commas").into())
}

/// `GET /v1/threads/{id}/participants`
async fn list(
    State(state): State<GatewayState>,
    Caller(viewer): Caller,
    path: ThreadPath,
    uri: Uri,
) -> Result<Response, ApiError> {
    let mut params = Params::of(&uri)?;
    let thread = path.among(&mut params);
    let role = params.take("role", |text| Role::parse(text).ok_or_else(|| "must be one of admin, member".into()));
    let users = params.take("user_ids", |text| parse_users(&viewer.user, text)).unwrap_or_default();
    let limit = params.page_size();
    let cursor = params.take("cursor", |text| Ok(text.to_owned()));
    let thread = params.finish_with(thread)?;
    let (found, next) = read_page(&state, &viewer, (thread, MemberFilter { role, users }), cursor, limit).await?;
    let participants: Vec<_> = found.participants.iter().map(ParticipantView::of).collect();
    let size = 256 + 128 * participants.len();
    json(
        &state,
        StatusCode::OK,
        &Page { participants, member_count: found.members, next_cursor: NextCursor(next) },
        size,
    )
}

/// Returns the participants after a cursor, and the cursor of the next page.
pub(crate) async fn read_page(
    state: &GatewayState,
    viewer: &Identity,
    (thread, filter): (ThreadId, MemberFilter),
    cursor: Option<String>,
    limit: u32,
) -> Result<(MembersAnswer, Option<String>), ApiError> {
    let seal = CursorSeal::new(&state.secret()?, &viewer.user, List::Members(thread, filter.role));
    let place = |cursor: String| MemberPlace::from_wire(&seal.open(&cursor)?).map_err(|_| invalid_cursor());
    let after = cursor.map(place).transpose()?;
    let found = channels::members(state.actor(viewer), thread, filter, after, limit).await?;
    let next = found.next.as_ref().map(|place| seal.seal(&place.to_wire()));
    Ok((found, next))
}
