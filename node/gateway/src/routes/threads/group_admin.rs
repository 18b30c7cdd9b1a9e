//! Routes for running a group or channel: roles, rules and bans.
//!
//! Owns: `PATCH /v1/threads/{id}/participants/{user}`, `PATCH /v1/threads/{id}/rules` and `/v1/threads/{id}/bans`.
//! Must not know: who is an admin; the thread's shard does.

use crate::GatewayState;
use crate::parse::body::JsonBody;
use crate::parse::cursor::{CursorSeal, List, NextCursor, invalid_cursor};
use crate::parse::extract::{Caller, MemberPath, Params, ThreadPath};
use crate::parse::read::request;
use crate::routes::operation::{CURSOR, DONE, Operation, PAGE_SIZE, PROGRAM_READ, PROGRAM_WRITE, Verb, body, success};
use crate::routes::respond::{json, no_content};
use crate::routes::threads::answer_done;
use crate::routing::on;
use axum::extract::State;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_base::api::view::ThreadView;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::UserId;
use messenger_proto::model::Role;
use messenger_proto::thread_policy::{Audience, BansAnswer, RulesChange};
use messenger_service::threads::groups;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

/// The errors of an operation that only the admins of a group or channel may use.
pub(crate) const OF_ADMINS: &[E] = &[E::NotFound, E::NotAMember, E::Forbidden, E::NotAGroup];
const ONE_BAN: &str = "/v1/threads/{thread_id}/bans/{user_id}";

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        verb: Verb::Patch,
        path: "/v1/threads/{thread_id}/participants/{user_id}",
        handler: |method| on(method, set_role),
        id: "updateParticipant",
        tag: "threads",
        summary: "Appoint or dismiss an admin",
        about: "Admins can change the role of any participant, including their own. The last admin cannot be \
            dismissed.",
        body: body::<ParticipantChange>(|| json!({ "role": "admin" })),
        successes: &[success::<ThreadView>(200, "The updated thread.")],
        errors: &[E::NotFound, E::NotAMember, E::Forbidden, E::NotAGroup, E::LastAdmin],
        ..PROGRAM_WRITE
    },
    Operation {
        verb: Verb::Patch,
        path: "/v1/threads/{thread_id}/rules",
        handler: |method| on(method, set_rules),
        id: "updateThreadRules",
        tag: "threads",
        summary: "Change who may do what",
        about: "Only admins can change the rules of a group or channel. Reserving `add_members` for admins revokes the \
            invite links of other participants.",
        body: body::<ThreadRulesChange>(|| json!({ "post": "admins" })),
        successes: &[success::<ThreadView>(200, "The updated thread.")],
        errors: OF_ADMINS,
        ..PROGRAM_WRITE
    },
    Operation {
        path: "/v1/threads/{thread_id}/bans",
        handler: |method| on(method, list_bans),
        id: "listBans",
        tag: "threads",
        summary: "List banned users",
        about: "Only admins can list the bans of a group or channel.",
        query: &[PAGE_SIZE, CURSOR],
        successes: &[success::<BanPage>(200, "A page of bans, in order of user id.")],
        errors: &[E::NotFound, E::NotAMember, E::Forbidden, E::NotAGroup, E::InvalidCursor],
        ..PROGRAM_READ
    },
    Operation {
        verb: Verb::Put,
        path: ONE_BAN,
        handler: |method| on(method, ban),
        id: "banUser",
        tag: "threads",
        summary: "Ban a user",
        about: "Removes the user if they are a participant, and prevents them from joining or being added until an \
            admin lifts the ban.",
        successes: DONE,
        errors: &[E::NotFound, E::NotAMember, E::Forbidden, E::NotAGroup, E::QuotaExceeded],
        ..PROGRAM_WRITE
    },
    Operation {
        verb: Verb::Delete,
        path: ONE_BAN,
        handler: |method| on(method, unban),
        id: "unbanUser",
        tag: "threads",
        summary: "Lift a ban",
        about: "The user is not added again. Lifting a ban that does not exist also returns 204.",
        successes: DONE,
        errors: OF_ADMINS,
        ..PROGRAM_WRITE
    },
];

request! {
    /// The participant's new role.
    struct ParticipantChange { role: Role }
}

request! {
    /// The rules to change. Omitted rules are unchanged.
    struct ThreadRulesChange {
        post: Option<Audience>,
        add_members: Option<Audience>,
        pin: Option<Audience>,
        edit_details: Option<Audience>,
        mention_all: Option<Audience>,
    }
}

/// A user who is banned from a thread.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Ban")]
struct BanView {
    user_id: UserId,
    banned_by: UserId,
    created_at: Rfc3339,
}

/// A page of bans.
#[derive(Serialize, JsonSchema)]
struct BanPage {
    bans: Vec<BanView>,
    next_cursor: NextCursor,
}

/// `PATCH /v1/threads/{id}/participants/{user}`
async fn set_role(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    MemberPath(thread, user): MemberPath,
    JsonBody(ParticipantChange { role }): JsonBody<ParticipantChange>,
) -> Result<Response, ApiError> {
    answer_done(&state, StatusCode::OK, &groups::set_role(state.actor(&who), thread, user, role).await?)
}

/// `PATCH /v1/threads/{id}/rules`
async fn set_rules(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: ThreadPath,
    JsonBody(ThreadRulesChange { post, add_members, pin, edit_details, mention_all }): JsonBody<ThreadRulesChange>,
) -> Result<Response, ApiError> {
    let change = RulesChange { post, add_members, pin, edit_details, mention_all };
    answer_done(&state, StatusCode::OK, &groups::set_rules(state.actor(&who), path.id()?, change).await?)
}

/// `GET /v1/threads/{id}/bans`
async fn list_bans(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: ThreadPath,
    uri: Uri,
) -> Result<Response, ApiError> {
    let thread = path.id()?;
    let mut params = Params::of(&uri)?;
    let limit = params.page_size();
    let cursor = params.take("cursor", |text| Ok(text.to_owned()));
    params.finish()?;
    let seal = CursorSeal::new(&state.secret()?, &who.user, List::Bans(thread));
    let user = |place: Vec<u8>| UserId::from_internal(&String::from_utf8_lossy(&place)).map_err(|_| invalid_cursor());
    let after = cursor.map(|cursor| seal.open(&cursor).and_then(user)).transpose()?;
    let BansAnswer { bans, more } = groups::bans(state.actor(&who), thread, after, limit).await?;
    let next_cursor = NextCursor(bans.last().filter(|_| more).map(|last| seal.seal(last.user.as_str().as_bytes())));
    let size = 192 + 224 * bans.len();
    let bans =
        bans.into_iter().map(|ban| BanView { user_id: ban.user, banned_by: ban.by, created_at: Rfc3339(ban.at) });
    json(&state, StatusCode::OK, &BanPage { bans: bans.collect(), next_cursor }, size)
}

/// `PUT /v1/threads/{id}/bans/{user}`
async fn ban(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    MemberPath(thread, user): MemberPath,
) -> Result<Response, ApiError> {
    groups::set_ban(state.actor(&who), thread, user, true).await?;
    Ok(no_content())
}

/// `DELETE /v1/threads/{id}/bans/{user}`
async fn unban(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    MemberPath(thread, user): MemberPath,
) -> Result<Response, ApiError> {
    groups::set_ban(state.actor(&who), thread, user, false).await?;
    Ok(no_content())
}
