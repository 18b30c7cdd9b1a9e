//! Routes for polls.
//!
//! Owns: voting, closing a poll, and listing its votes.
//! Must not know: who may do each; the thread's shard decides.
//! Invariants: a poll is created through the routes for sending messages.

use crate::GatewayState;
use crate::parse::body::read_with;
use crate::parse::cursor::{self, CursorSeal, NextCursor, invalid_cursor};
use crate::parse::extract::{Caller, MessagePath, Params, idempotency_key};
use crate::parse::input::integer;
use crate::parse::read::{FromJson, Members, Wrong, request};
use crate::parse::values::List;
use crate::routes::operation::{CURSOR, Key, Operation, PAGE_SIZE, PROGRAM_READ, PROGRAM_WRITE, Verb, body, success};
use crate::routes::respond::{json, json_done, replayed};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::view::{BallotView, PollView};
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::UserId;
use messenger_proto::polls::{Ballot, POLL_OPTIONS_MAX};
use messenger_service::messages::polls;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;
use serde_json::value::RawValue;

/// Requests to this route are not audited, because a record would identify a voter in an anonymous poll.
pub(crate) const VOTE_PATH: &str = "/v1/messages/{message_id}/poll/vote";

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        verb: Verb::Put,
        path: VOTE_PATH,
        handler: |method| on(method, vote),
        id: "voteInPoll",
        tag: "messages",
        summary: "Vote in a poll",
        about: "Replaces your vote. An empty list withdraws it. All participants receive a `poll` frame with the new \
            counts, which does not identify you.",
        body: body::<NewVote>(|| json!({ "options": [0] })),
        successes: &[success::<PollView>(200, "The poll, including your vote.")],
        errors: &[E::NotFound, E::NotAMember, E::Forbidden, E::MessageDeleted, E::PollClosed],
        ..PROGRAM_WRITE
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/messages/{message_id}/poll/close",
        handler: |method| on(method, close),
        id: "closePoll",
        tag: "messages",
        summary: "Close a poll",
        about: "Permanently ends the voting. The sender and the thread's admins can close a poll. Closing it again has \
            no effect.",
        key: Key::Honoured,
        successes: &[success::<PollView>(200, "The closed poll.")],
        errors: &[E::NotFound, E::NotAMember, E::Forbidden, E::MessageDeleted],
        ..PROGRAM_WRITE
    },
    Operation {
        path: "/v1/messages/{message_id}/poll/votes",
        handler: |method| on(method, votes),
        id: "listPollVotes",
        tag: "messages",
        summary: "List the votes in a poll",
        about: "Returns votes in order of user id, except those of deleted users and those cast while you blocked the \
            voter. Fails with 403 if the poll is anonymous.",
        query: &[PAGE_SIZE, CURSOR],
        successes: &[success::<Page>(200, "A page of votes.")],
        errors: &[E::NotFound, E::NotAMember, E::Forbidden, E::InvalidCursor],
        ..PROGRAM_READ
    },
];

request! {
    /// Your vote in a poll.
    struct NewVote {
        /// The indexes of the chosen options, starting at 0.
        options: List<OptionIndex, 0, POLL_OPTIONS_MAX>,
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, JsonSchema)]
#[schemars(inline)]
struct OptionIndex(#[schemars(range(max = POLL_OPTIONS_MAX - 1))] u32);

impl FromJson for OptionIndex {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let index = integer(value, POLL_OPTIONS_MAX as u64 - 1)?;
        Ok(Self(u32::try_from(index).map_err(|_| "is too large")?))
    }
}

/// A page of the votes in a poll.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "PollVotePage")]
struct Page<'a> {
    votes: Vec<VoteView<'a>>,
    next_cursor: NextCursor,
}

/// One user's vote.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "PollVote")]
struct VoteView<'a> {
    user_id: &'a UserId,
    /// The indexes of the chosen options.
    options: BallotView,
}

/// `PUT /v1/messages/{id}/poll/vote`
async fn vote(
    State(state): State<GatewayState>,
    Caller(actor): Caller,
    path: MessagePath,
    request: Request,
) -> Result<Response, ApiError> {
    let (id, NewVote { options: List(options) }) =
        read_with(&state, request, |object| path.beside(object).zip(NewVote::take(object))).await?;
    let ballot = Ballot::of(options.into_iter().map(|OptionIndex(index)| index));
    let poll = polls::vote(state.actor(&actor), id, ballot).await?;
    json_done(&state, StatusCode::OK, &PollView::of(&poll), poll.weight())
}

/// `POST /v1/messages/{id}/poll/close`
async fn close(
    State(state): State<GatewayState>,
    Caller(actor): Caller,
    path: MessagePath,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let id = path.id()?;
    let key = idempotency_key(&headers).map_err(|error| ApiError::fields(vec![error]))?;
    let closed = polls::close(state.actor(&actor), key.as_ref(), id).await?;
    let response = json_done(&state, StatusCode::OK, &PollView::of(&closed.body), closed.body.weight())?;
    Ok(replayed(response, closed.replayed))
}

/// `GET /v1/messages/{id}/poll/votes`
async fn votes(
    State(state): State<GatewayState>,
    Caller(viewer): Caller,
    path: MessagePath,
    uri: Uri,
) -> Result<Response, ApiError> {
    let (id, mut params) = (path.id()?, Params::of(&uri)?);
    let limit = params.page_size();
    let cursor = params.take("cursor", |text| Ok(text.to_owned()));
    params.finish()?;
    let seal = CursorSeal::new(&state.secret()?, &viewer.user, cursor::List::Votes(id));
    let user = |cursor: String| -> Result<UserId, ApiError> {
        UserId::from_internal(&String::from_utf8_lossy(&seal.open(&cursor)?)).map_err(|_| invalid_cursor())
    };
    let found = polls::votes(state.actor(&viewer), id, cursor.map(user).transpose()?, limit).await?;
    let next_cursor = NextCursor(found.next.as_ref().map(|user| seal.seal(user.as_str().as_bytes())));
    let votes = found.votes.iter().map(|vote| VoteView { user_id: &vote.user, options: BallotView(vote.ballot) });
    json(&state, StatusCode::OK, &Page { votes: votes.collect(), next_cursor }, 192 + 128 * found.votes.len())
}
