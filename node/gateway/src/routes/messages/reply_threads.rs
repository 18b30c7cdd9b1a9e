//! Routes for reply threads.
//!
//! Owns: a user's state under one root, and the two lists of reply threads.
//! Must not know: who follows a root automatically, or how unread replies are counted.
//! Invariants: replies themselves are sent and listed through the routes for messages.

use crate::GatewayState;
use crate::parse::body::read_with;
use crate::parse::extract::{Caller, MessagePath, Params, ThreadPath};
use crate::parse::read::{Members, request};
use crate::routes::operation::{
    A_MESSAGE, OF_MESSAGE, OF_THREAD, Operation, PAGE_SIZE, PROGRAM_READ, PROGRAM_WRITE, Parameter, Verb, body,
    parameter, success,
};
use crate::routes::respond::{json, json_done};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::view::ReplyThreadView;
use messenger_proto::ids::MessageId;
use messenger_proto::replies::ReplyThreadsAnswer;
use messenger_service::messages::replies;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

const LIMIT: Parameter = Parameter { about: "The maximum number of reply threads in a page.", ..PAGE_SIZE };

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/messages/{message_id}/reply-thread",
        handler: |method| on(method, one),
        id: "getReplyThread",
        tag: "messages",
        summary: "Retrieve a reply thread",
        about: "Returns the root message, the number of replies under it, and your own state. To get the replies, \
            list the thread's messages with `root_id`.",
        successes: &[success::<ReplyThreadView>(200, "The reply thread.")],
        errors: OF_MESSAGE,
        ..PROGRAM_READ
    },
    Operation {
        verb: Verb::Patch,
        path: "/v1/messages/{message_id}/reply-thread",
        handler: |method| on(method, update),
        id: "updateReplyThread",
        tag: "messages",
        summary: "Follow a reply thread or mark it as read",
        about: "Followers are notified of new replies, and have an unread count for them. You follow a reply thread \
            automatically if you wrote its root, reply in it, are mentioned in a reply, or if it is in a one-to-one \
            thread. The read position never moves backward, and other users cannot see it.",
        body: body::<ReplyThreadChange>(|| json!({ "following": true, "read_up_to_msg_id": A_MESSAGE })),
        successes: &[success::<ReplyThreadView>(200, "The reply thread, without `root`.")],
        errors: OF_MESSAGE,
        ..PROGRAM_WRITE
    },
    Operation {
        path: "/v1/threads/{thread_id}/reply-threads",
        handler: |method| on(method, of_thread),
        id: "listReplyThreads",
        tag: "messages",
        summary: "List a thread's reply threads",
        about: "Returns the messages that have replies, newest root first.",
        query: &[LIMIT, parameter::<MessageId>("before", "The `root_id` of the last item of the previous page.")],
        successes: &[success::<Page>(200, "A page of reply threads.")],
        errors: OF_THREAD,
        ..PROGRAM_READ
    },
    Operation {
        path: "/v1/reply-threads",
        handler: |method| on(method, followed),
        id: "listFollowedReplyThreads",
        tag: "messages",
        summary: "List the reply threads that you follow",
        about: "Returns reply threads from all your threads, latest reply first. In each thread, only the 2,000 newest \
            roots that you have followed are considered.",
        query: &[LIMIT, parameter::<MessageId>("before", "The `last_reply_id` of the last item of the previous page.")],
        successes: &[success::<Page>(200, "A page of reply threads.")],
        ..PROGRAM_READ
    },
];

request! {
    /// Changes to your state in a reply thread. Omitted fields are unchanged.
    struct ReplyThreadChange {
        following: Option<bool>,
        /// Marks the replies up to this one as read.
        read_up_to_msg_id: Option<MessageId>,
    }
}

/// A page of reply threads.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ReplyThreadPage")]
struct Page<'a> {
    reply_threads: Vec<ReplyThreadView<'a>>,
    /// Whether another page follows. Request it with `before`.
    has_more: bool,
    /// Present and true if the search for roots stopped at a limit, so that some may be missing.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    partial: bool,
}

fn respond(state: &GatewayState, answer: &ReplyThreadsAnswer) -> Result<Response, ApiError> {
    let size = 64 + answer.threads.iter().map(ReplyThreadView::size_hint).sum::<usize>();
    let reply_threads = answer.threads.iter().map(ReplyThreadView::of).collect();
    json(state, StatusCode::OK, &Page { reply_threads, has_more: answer.has_more, partial: answer.partial }, size)
}

fn take_before(params: &mut Params) -> Option<MessageId> {
    params.take("before", |text| text.parse().map_err(|_| "must be a message id".into()))
}

/// `GET /v1/messages/{id}/reply-thread`
async fn one(
    State(state): State<GatewayState>,
    Caller(viewer): Caller,
    path: MessagePath,
) -> Result<Response, ApiError> {
    let thread = replies::one(state.actor(&viewer), path.id()?).await?;
    json(&state, StatusCode::OK, &ReplyThreadView::of(&thread), ReplyThreadView::size_hint(&thread))
}

/// `PATCH /v1/messages/{id}/reply-thread`
async fn update(
    State(state): State<GatewayState>,
    Caller(actor): Caller,
    path: MessagePath,
    request: Request,
) -> Result<Response, ApiError> {
    let (root, change) =
        read_with(&state, request, |object| path.beside(object).zip(ReplyThreadChange::take(object))).await?;
    let thread = replies::update(state.actor(&actor), root, change.following, change.read_up_to_msg_id).await?;
    json_done(&state, StatusCode::OK, &ReplyThreadView::of(&thread), ReplyThreadView::size_hint(&thread))
}

/// `GET /v1/threads/{id}/reply-threads`
async fn of_thread(
    State(state): State<GatewayState>,
    Caller(viewer): Caller,
    path: ThreadPath,
    uri: Uri,
) -> Result<Response, ApiError> {
    let mut params = Params::of(&uri)?;
    let thread = path.among(&mut params);
    let (limit, before) = (params.page_size(), take_before(&mut params));
    let thread = params.finish_with(thread)?;
    respond(&state, &replies::of_thread(state.actor(&viewer), thread, before, limit).await?)
}

/// `GET /v1/reply-threads`
async fn followed(State(state): State<GatewayState>, Caller(viewer): Caller, uri: Uri) -> Result<Response, ApiError> {
    let mut params = Params::of(&uri)?;
    let (limit, before) = (params.page_size(), take_before(&mut params));
    params.finish()?;
    respond(&state, &replies::followed(state.actor(&viewer), before, limit).await?)
}
