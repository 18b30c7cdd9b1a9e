//! Route for abuse reports.
//!
//! Owns: `POST /v1/reports`: what may be reported by whom, and what the cluster adds to it.
//! Must not know: who reads reports, how they are kept; the reporter's shard does.
//! Invariants: who reports a thing can see it at that moment; nothing of what a message says is taken along.

use crate::GatewayState;
use crate::middleware::audited::Told;
use crate::parse::body::read_with;
use crate::parse::extract::{Caller, idempotency_key};
use crate::parse::input::Object;
use crate::parse::read::{OneOf, request};
use crate::parse::values::Bounded;
use crate::routes::operation::{A_MESSAGE, Key, Operation, Verb, WRITE, body, success};
use crate::routes::respond::{json_done, replayed};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use messenger_admission::rates::Class;
use messenger_base::api::error::ApiError;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{LocalUserId, MessageId, ReportId, ThreadId, UserId};
use messenger_proto::limits::REPORT_NOTE_MAX;
use messenger_proto::moderation::ReportReason;
use messenger_proto::request::Replied;
use messenger_service::moderation::reports::{self, Reported};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

pub(crate) const OPERATIONS: &[Operation] = &[Operation {
    verb: Verb::Post,
    path: "/v1/reports",
    handler: |method| on(method, file),
    limit: Class::Reports,
    id: "report",
    tag: "users",
    summary: "Report a message, thread or user",
    about: "You can report a thread that you participate in, a message in such a thread, or a user who shares a \
        thread with you. Moderators see who sent the message, when, and in which thread. They can read it only if the \
        server can, and until it is deleted. Reports are kept for 90 days, up to the latest 100 per user.",
    key: Key::Honoured,
    body: body::<NewReport>(|| json!({ "message_id": A_MESSAGE, "reason": "spam", "note": "Sells watches." })),
    successes: &[success::<View>(202, "The report was stored.")],
    errors: &[E::NotFound, E::NotAMember, E::Forbidden],
    ..WRITE
}];

const SUBJECTS: OneOf = OneOf { names: &["message_id", "thread_id", "user_id"], usual: "message_id" };

request! {
    /// A new report. Specify exactly one of a message, a thread and a user.
    struct NewReport {
        message_id: Option<MessageId>,
        thread_id: Option<ThreadId>,
        user_id: Option<LocalUserId>,
        reason: ReportReason,
        note: Option<Bounded<REPORT_NOTE_MAX>>,
    }
    one_of SUBJECTS;
}

/// A stored report.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Report")]
struct View {
    report_id: ReportId,
}

const SIZE: usize = 48;

/// Reads a report of this user's.
fn take_new(object: &mut Object<'_>, reporter: &UserId) -> Option<reports::NewReport> {
    let (message, thread, user, reason, note) = NewReport::parts(object);
    let user = user.map(|user| user.map(|user| reporter.peer(&user)));
    if user.as_ref().is_some_and(|user| user.as_ref() == Some(reporter)) {
        object.complain("user_id", "must not be your own user id");
    }
    let named = match (message?, thread?, user?) {
        (Some(message), None, None) => Reported::Message(message),
        (None, Some(thread), None) => Reported::Thread(thread),
        (None, None, Some(user)) => Reported::User(user),
        _ => return None,
    };
    Some(reports::NewReport { of: named, reason: reason?, note: note?.map(|Bounded(note)| note) })
}

/// `POST /v1/reports`
pub(crate) async fn file(
    State(state): State<GatewayState>,
    Caller(reporter): Caller,
    request: Request,
) -> Result<Response, ApiError> {
    let key = idempotency_key(request.headers());
    let (asked, key) =
        read_with(&state, request, |object| take_new(object, &reporter.user).zip(object.beside(key))).await?;
    let Replied { replayed: was_replayed, body: id } =
        reports::file(state.actor(&reporter), key.as_ref(), asked).await?;
    let mut response = json_done(&state, StatusCode::ACCEPTED, &View { report_id: id }, SIZE)?;
    response.extensions_mut().insert(Told { report: Some(id), ..Told::default() });
    Ok(replayed(response, was_replayed))
}
