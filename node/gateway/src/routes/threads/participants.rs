//! Routes for a thread's participants.
//!
//! Owns: `POST /v1/threads/{id}/participants` and `DELETE /v1/threads/{id}/participants/{uid}`.
//! Must not know: who may change it; the thread's shard does.

use crate::GatewayState;
use crate::middleware::limited::peer_of;
use crate::parse::body::read_with;
use crate::parse::extract::{Caller, MemberPath, ThreadPath, idempotency_key};
use crate::parse::read::{Members, request};
use crate::parse::values::List;
use crate::routes::operation::{DONE, Key, Operation, PROGRAM_WRITE, Verb, body, success};
use crate::routes::respond::{no_content, replayed};
use crate::routes::threads::{Users, answer_done, without_repeats};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use messenger_admission::rates::Class;
use messenger_base::api::error::ApiError;
use messenger_base::api::view::ThreadView;
use messenger_base::auth::Scope;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::request::Replied;
use messenger_service::threads;
use messenger_service::users::service_accounts;
use serde_json::json;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        verb: Verb::Post,
        path: "/v1/threads/{thread_id}/participants",
        handler: |method| on(method, add),
        limit: Class::Threads,
        id: "addParticipants",
        tag: "threads",
        summary: "Add participants to a group",
        about: "By default, only admins can add participants; see the thread's `rules`. Users who are already participants are unchanged.",
        key: Key::Honoured,
        body: body::<NewParticipants>(|| json!({ "user_ids": ["dave"] })),
        successes: &[success::<ThreadView>(200, "The thread, including the new participants.")],
        errors: &[
            E::NotFound,
            E::NotAMember,
            E::Forbidden,
            E::NotAGroup,
            E::ThreadFull,
            E::Banned,
            E::Conflict,
            E::ContactRefused,
            E::UserDeleted,
        ],
        ..PROGRAM_WRITE
    },
    Operation {
        verb: Verb::Delete,
        path: "/v1/threads/{thread_id}/participants/{user_id}",
        handler: |method| on(method, remove),
        id: "removeParticipant",
        tag: "threads",
        summary: "Remove a participant or leave a group",
        about: "Admins can remove other participants. Any participant can leave by passing their own user id (`me` is \
            not accepted). When the last active admin leaves, another active participant becomes admin. Removing a \
            user who has already left also returns 204.",
        successes: DONE,
        errors: &[E::NotFound, E::NotAMember, E::Forbidden, E::NotAGroup],
        ..PROGRAM_WRITE
    },
];

request! {
    /// The users to add.
    struct NewParticipants {
        user_ids: Users,
        /// Lets the new participants of a server-readable group read its earlier messages. You must be able to read all of them
        /// yourself. The members of a channel always can.
        history: Option<bool>,
    }
}

/// `POST /v1/threads/{id}/participants`
pub(crate) async fn add(
    State(state): State<GatewayState>,
    Caller(actor): Caller,
    path: ThreadPath,
    request: Request,
) -> Result<Response, ApiError> {
    let key = idempotency_key(request.headers());
    let address = state.rates().client_address(peer_of(&request), request.headers());
    let ((NewParticipants { user_ids: List(named), history }, thread), key) = read_with(&state, request, |object| {
        NewParticipants::take(object).zip(path.beside(object)).zip(object.beside(key))
    })
    .await?;
    let named = actor.user.peers(&named);
    let users = without_repeats(&named, None);
    let thread = (thread, history.unwrap_or_default());
    let policy = (state.asks_consent(), state.has_accounts());
    let added = threads::add_participants(state.actor(&actor), policy, key.as_ref(), thread, &named, users);
    // Handing conversations over is the ordinary work of a backend or a service account. If the query fails, the request counts.
    let is_exempt = async {
        actor.scopes.contains(Scope::Backend)
            || service_accounts::is_service(state.router(), &actor.user, state.deadline()).await.unwrap_or_default()
    };
    let (added, is_exempt) = tokio::join!(added, is_exempt);
    let Replied { replayed: was_replayed, body: thread } = added?;
    if is_exempt {
        state.rates().refund(Class::Threads, &actor, address);
    }
    Ok(replayed(answer_done(&state, StatusCode::OK, &thread)?, was_replayed))
}

/// `DELETE /v1/threads/{id}/participants/{uid}`
pub(crate) async fn remove(
    State(state): State<GatewayState>,
    Caller(actor): Caller,
    MemberPath(thread, user): MemberPath,
) -> Result<Response, ApiError> {
    threads::remove_participant(state.actor(&actor), thread, user).await?;
    Ok(no_content())
}
