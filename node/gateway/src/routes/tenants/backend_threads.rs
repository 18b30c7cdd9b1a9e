//! Routes of the threads that a backend creates and lists.
//!
//! Owns: their requests and views.
//! Must not know: how a backend reads or changes one thread, for which it calls the routes of members.

use super::{BACKEND_READ, BACKEND_WRITE};
use crate::GatewayState;
use crate::parse::body::read_with;
use crate::parse::cursor::{self, CursorSeal, NextCursor, invalid_cursor};
use crate::parse::extract::{Caller, Params};
use crate::parse::input::{Complaint, Object};
use crate::parse::metadata::MetadataInput;
use crate::parse::read::{Members, request};
use crate::parse::values::{Bounded, ID_FORM, List};
use crate::routes::operation::{CURSOR, DONE, Operation, PAGE_SIZE, Parameter, Shape, Verb, body, parameter, success};
use crate::routes::respond::{json, no_content};
use crate::routes::threads::thread_list::filter;
use crate::routes::threads::{check_channel, size_hint, take_channel, without_repeats};
use crate::routing::on;
use axum::extract::rejection::PathRejection;
use axum::extract::{Path, Request, State};
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::schema::inline_schema;
use messenger_base::api::time::{self, Rfc3339};
use messenger_base::api::view::ThreadView;
use messenger_proto::backend::{BackendThreadsQuery, EXTERNAL_ID_MAX, ManagedThread, ThreadPosition, is_external_id};
use messenger_proto::channel::ChannelVisibility;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{LocalUserId, Millis, UserId};
use messenger_proto::limits::{DESCRIPTION_MAX, THREAD_MEMBERS_MAX, TITLE_MAX};
use messenger_proto::model::{Encryption, Thread, ThreadKind};
use messenger_proto::wire::Wire;
use messenger_service::actor::idempotency::BodyHash;
use messenger_service::tenants::backend_threads;
use messenger_service::threads::{self, NewThread, deletion};
use schemars::{JsonSchema, json_schema};
use serde::Serialize;
use serde_json::json;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/backend/threads",
        handler: |method| on(method, list),
        id: "listBackendThreads",
        summary: "List the threads of a tenant",
        about: "Includes every thread that has not been deleted, regardless of its creator. All filters must match.",
        query: &[
            parameter::<UserId>("member", "Lists only threads in which this user is a participant."),
            filter::TYPE,
            filter::METADATA_KEY,
            filter::METADATA_VALUE,
            parameter::<Rfc3339>("active_since", "Lists only threads whose `updated_at` is this time or later."),
            parameter::<Rfc3339>("active_before", "Lists only threads whose `updated_at` is before this time."),
            ORDER,
            PAGE_SIZE,
            CURSOR,
        ],
        successes: &[success::<BackendThreadPage>(200, "A page of threads.")],
        errors: &[E::InvalidCursor, E::Conflict],
        ..BACKEND_READ
    },
    Operation {
        verb: Verb::Put,
        path: "/v1/backend/threads/{external_id}",
        handler: |method| on(method, create),
        id: "createBackendThread",
        summary: "Create a thread under your own id",
        about: "If the tenant already has a thread with this id, it is returned unchanged. The participants' privacy \
            settings do not apply, and the thread is never a message request. No participant inherits its admin role.",
        body: body::<NewBackendThread>(
            || json!({ "type": "GROUP", "title": "Visit 42", "participants": ["bob", "carol"] }),
        ),
        successes: &[
            success::<BackendThreadView>(201, "The new thread."),
            success::<BackendThreadView>(200, "The thread that already has this id."),
        ],
        errors: &[E::Conflict, E::UserDeleted, E::Forbidden, E::ChannelNameTaken],
        ..BACKEND_WRITE
    },
    Operation {
        path: "/v1/backend/threads/{external_id}",
        handler: |method| on(method, one),
        id: "getBackendThread",
        summary: "Get a thread by your own id",
        about: "Use its `id` with the other routes of threads and messages.",
        successes: &[success::<BackendThreadView>(200, "The thread.")],
        errors: &[E::NotFound],
        ..BACKEND_READ
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/backend/threads/{external_id}/restore",
        handler: |method| on(method, restore),
        id: "restoreBackendThread",
        summary: "Restore a deleted thread by your own id",
        about: "The participants return with their roles and history. A thread can be restored until its erasure starts.",
        successes: DONE,
        errors: &[E::NotFound, E::Conflict],
        ..BACKEND_WRITE
    },
];

const ORDER: Parameter = Parameter {
    name: "order",
    about: "`activity` lists the most recently active threads first. A thread that becomes active meanwhile can be missing \
        from later pages, and the request fails with 409 if a shard has more than 10,000 threads to sort. By default, the \
        order is arbitrary but stable.",
    shape: Shape::inline(|_| json_schema!({ "type": "string", "enum": ["activity"] })),
    is_required: false,
};

/// The application's own id of a thread.
pub(crate) struct ExternalId(String);

impl JsonSchema for ExternalId {
    inline_schema!("ExternalId", _generator => json_schema!({
        "type": "string", "pattern": format!("^[A-Za-z0-9_!][A-Za-z0-9_.~:@!-]{{0,{}}}$", EXTERNAL_ID_MAX - 1),
    }));
}

impl ExternalId {
    fn of(path: Result<Path<String>, PathRejection>) -> Result<Self, ApiError> {
        path.ok().map(|Path(id)| id).filter(|id| is_external_id(id)).map(Self).ok_or_else(|| {
            let complaint = format!(
                "must be 1-{EXTERNAL_ID_MAX} characters from A-Z a-z 0-9 _ . ~ : @ ! - and start with a letter, a digit, _ or !"
            );
            ApiError::field("external_id", complaint)
        })
    }
}

type Participants = List<LocalUserId, 0, THREAD_MEMBERS_MAX>;

request! {
    /// The thread to create.
    struct NewBackendThread {
        r#type: ThreadKind,
        /// Exactly two for a `1_TO_1`. Together with `admins`, up to 250; add the other members of a channel afterward.
        participants: Option<Participants>,
        /// Participants who are admins. They need not be listed in `participants` too.
        admins: Option<Participants>,
        title: Option<Bounded<TITLE_MAX>>,
        description: Option<Bounded<DESCRIPTION_MAX>>,
        /// The default is `server`, because the backend cannot read an end-to-end encrypted thread.
        encryption: Option<Encryption>,
        /// Only for a channel. The default is `private`.
        visibility: Option<ChannelVisibility>,
        metadata: Option<MetadataInput>,
    }
}

/// A thread, as the backend sees it.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "BackendThread")]
struct BackendThreadView<'a> {
    #[serde(flatten)]
    thread: ThreadView<'a>,
    /// Null unless the backend created the thread.
    external_id: Option<&'a str>,
}

/// A page of a tenant's threads.
#[derive(Serialize, JsonSchema)]
struct BackendThreadPage<'a> {
    threads: Vec<BackendThreadView<'a>>,
    next_cursor: NextCursor,
}

fn respond(state: &GatewayState, status: StatusCode, thread: &Thread, id: &str) -> Result<Response, ApiError> {
    json(state, status, &BackendThreadView { thread: ThreadView::of(thread), external_id: Some(id) }, size_hint(thread))
}

/// Reads a new thread and its admins.
fn take_new(object: &mut Object<'_>, backend: &UserId, has_usernames: bool) -> Option<(NewThread, Vec<UserId>)> {
    let new = NewBackendThread::take(object)?;
    let users = |list: Option<Participants>| list.map(|List(ids)| backend.peers(&ids)).unwrap_or_default();
    let (kind, admins) = (new.r#type, users(new.admins));
    let named = [users(new.participants), admins.clone()].concat();
    let others = without_repeats(&named, None);
    if kind == ThreadKind::OneToOne && !admins.is_empty() {
        object.complain("admins", "is not accepted for a 1_TO_1");
    } else if kind == ThreadKind::OneToOne && others.len() != 2 {
        object.complain("participants", "must have exactly two users for a 1_TO_1");
    } else if others.len() > THREAD_MEMBERS_MAX {
        object.complain("participants", format!("must have at most {THREAD_MEMBERS_MAX} users, including the admins"));
    }
    let (title, description) = (new.title.map(|Bounded(text)| text), new.description.map(|Bounded(text)| text));
    let (channel, encryption) =
        (take_channel(object, kind, new.visibility, None), new.encryption.unwrap_or(Encryption::Server));
    if channel.is_some() {
        check_channel(object, encryption, title.as_deref());
    }
    let (metadata, membership) = (new.metadata.and_then(|MetadataInput(metadata)| metadata.stored()), None);
    let new =
        NewThread { kind, named, others, title, description, encryption, metadata, channel, membership, has_usernames };
    Some((new, admins))
}

/// `PUT /v1/backend/threads/{external_id}`
async fn create(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: Result<Path<String>, PathRejection>,
    request: Request,
) -> Result<Response, ApiError> {
    let ExternalId(id) = ExternalId::of(path)?;
    let (new, admins) = read_with(&state, request, |object| take_new(object, &who.user, state.has_accounts())).await?;
    let managed = ManagedThread { external_id: id.clone(), admins };
    let reply =
        backend_threads::create(state.actor(&who), (&state.secret()?, state.allowed_threads()), managed, new).await?;
    respond(&state, if reply.created { StatusCode::CREATED } else { StatusCode::OK }, &reply.thread, &id)
}

/// `GET /v1/backend/threads/{external_id}`
async fn one(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: Result<Path<String>, PathRejection>,
) -> Result<Response, ApiError> {
    let ExternalId(id) = ExternalId::of(path)?;
    let thread = state.secret()?.external(who.user.tenant().as_ref(), &id);
    respond(&state, StatusCode::OK, &threads::one(state.actor(&who), thread).await?, &id)
}

/// `POST /v1/backend/threads/{external_id}/restore`
async fn restore(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: Result<Path<String>, PathRejection>,
) -> Result<Response, ApiError> {
    let ExternalId(id) = ExternalId::of(path)?;
    let thread = state.secret()?.external(who.user.tenant().as_ref(), &id);
    deletion::restore(state.actor(&who), thread, false).await?;
    Ok(no_content())
}

fn parse_time(text: &str) -> Result<Millis, Complaint> {
    time::parse(text).ok_or_else(|| "must be a timestamp, such as 2030-01-01T00:00:00Z".into())
}

/// `GET /v1/backend/threads`
async fn list(State(state): State<GatewayState>, Caller(who): Caller, uri: Uri) -> Result<Response, ApiError> {
    let mut params = Params::of(&uri)?;
    let member = params.take("member", |text| who.user.parse_peer(text).map_err(|_| ID_FORM.into()));
    let order =
        params.take(ORDER.name, |text| if text == "activity" { Ok(()) } else { Err("must be activity".into()) });
    let mut query = BackendThreadsQuery {
        viewer: who.user.clone(),
        among: None,
        filter: filter::take(&mut params),
        active_since: params.take("active_since", parse_time),
        active_before: params.take("active_before", parse_time),
        by_activity: order.is_some(),
        after: None,
        limit: 0,
    };
    let mut hash = BodyHash::new("backend threads");
    hash.bytes(&query.to_wire());
    hash.optional(member.as_ref().map(UserId::as_str));
    query.limit = params.page_size();
    let cursor = params.take("cursor", |text| Ok(text.to_owned()));
    params.finish()?;
    let seal = CursorSeal::new(&state.secret()?, &who.user, cursor::List::Admin(hash.finish()));
    if let Some(cursor) = cursor {
        query.after = Some(ThreadPosition::from_wire(&seal.open(&cursor)?).map_err(|_| invalid_cursor())?);
    }
    let (found, next) = backend_threads::list(state.actor(&who), query, member.as_ref()).await?;
    let size = 128 + found.iter().map(|listed| size_hint(&listed.thread)).sum::<usize>();
    let threads = found.iter().map(|listed| BackendThreadView {
        thread: ThreadView::of(&listed.thread),
        external_id: listed.external_id.as_deref(),
    });
    let next_cursor = NextCursor(next.map(|position| seal.seal(&position.to_wire())));
    json(&state, StatusCode::OK, &BackendThreadPage { threads: threads.collect(), next_cursor }, size)
}
