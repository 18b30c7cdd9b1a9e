//! Routes for creating, reading and changing threads.
//!
//! Owns: `POST /v1/threads`, `GET /v1/threads/{id}` and its PATCH.
//! Must not know: who may see a thread; its shard does.
//! Invariants: a pair has one thread id, a retried creation the id of its first try; an Idempotency-Key is good for one
//! body, whichever shard that body leads to.

pub(crate) mod deletion;
pub(crate) mod group_admin;
pub(crate) mod inbox;
pub(crate) mod member_list;
pub(crate) mod membership_log;
pub(crate) mod participants;
pub(crate) mod thread_invites;
pub(crate) mod thread_limits;
pub(crate) mod thread_list;

use super::channels::is_server_admin;
use super::etag::{self, IF_MATCH};
use super::operation::{
    Key, OF_THREAD, Operation, PROGRAM_READ, PROGRAM_WRITE, UNCHANGED, Verb, body, located, success,
};
use super::respond::{self, json_done, json_editable, json_updated, replayed};
use crate::GatewayState;
use crate::middleware::limited::peer_of;
use crate::parse::body::{parse_with, read_with};
use crate::parse::extract::{Caller, ThreadPath, idempotency_key, json_body};
use crate::parse::input::{Complaint, Object};
use crate::parse::metadata::MetadataInput;
use crate::parse::read::{Members, request};
use crate::parse::values::{Blob, Bounded, Change, List, Picture};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use messenger_admission::rates::{Charged, Class, Standing};
use messenger_base::api::error::{ApiError, FieldError};
use messenger_base::api::view::ThreadView;
use messenger_base::auth::Identity;
use messenger_erased::boxed;
use messenger_proto::channel::{ChannelSettings, ChannelVisibility};
use messenger_proto::command::ThreadReply;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{LocalUserId, UserId};
use messenger_proto::limits::{DESCRIPTION_MAX, THREAD_MEMBERS_MAX, TITLE_MAX};
use messenger_proto::membership_log::LOG_ENTRY_MAX;
use messenger_proto::model::{Encryption, Thread, ThreadKind};
use messenger_proto::precondition;
use messenger_proto::request::Replied;
use messenger_service::actor::idempotency::IdempotencyKey;
use messenger_service::threads;
use messenger_service::users::service_accounts;
use serde_json::json;
use std::net::IpAddr;

/// Elements of a list of users at most: room for everyone, some twice.
const USER_LIST_MAX: usize = 4 * THREAD_MEMBERS_MAX;
const NO_OTHER_USER: &str = "must include a user other than the creator";

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        verb: Verb::Post,
        path: "/v1/threads",
        handler: |method| on(method, create),
        id: "createThread",
        tag: "threads",
        summary: "Create a thread",
        about: "The creator is always a participant, whether listed or not. Two users have only one one-to-one \
            thread of each `encryption`: creating it again returns 200 with the existing thread. If message requests are enabled, the \
            thread is a request for each user who shares no thread with the creator. An `Idempotency-Key` that \
            created a group never expires: reusing it with a different body returns 422 `idempotency_key_reused`. \
            Only a new thread counts toward the `threads` rate limit, from which service accounts are exempt. \
            A `CHANNEL` is always server-readable, requires a title, and can start without other participants.",
        key: Key::Honoured,
        body: body::<NewThread>(|| json!({ "type": "GROUP", "participants": ["bob", "carol"], "title": "Lunch" })),
        successes: &[
            located::<ThreadView>(201, "The thread was created."),
            success::<ThreadView>(200, "The one-to-one thread already exists."),
        ],
        errors: &[
            E::Forbidden,
            E::NotFound,
            E::Conflict,
            E::ContactRefused,
            E::UserDeleted,
            E::QuotaExceeded,
            E::ChannelNameTaken,
        ],
        ..PROGRAM_WRITE
    },
    Operation {
        path: "/v1/threads/{thread_id}",
        handler: |method| on(method, one),
        id: "getThread",
        tag: "threads",
        summary: "Retrieve a thread",
        successes: &[success::<ThreadView>(200, "The thread."), UNCHANGED],
        errors: OF_THREAD,
        ..PROGRAM_READ
    },
    Operation {
        verb: Verb::Patch,
        path: "/v1/threads/{thread_id}",
        handler: |method| on(method, update),
        id: "updateThread",
        tag: "threads",
        summary: "Update a group",
        about: "By default, only admins can change the title, description, picture and metadata; see the thread's \
            `rules`. In a one-to-one thread, either participant can change the metadata and nothing else. Omitted fields are unchanged, and \
            null clears a field.",
        headers: IF_MATCH,
        body: body::<ThreadChange>(|| json!({ "title": "Dinner", "description": null })),
        successes: &[success::<ThreadView>(200, "The updated thread.")],
        errors: &[
            E::NotFound,
            E::NotAMember,
            E::Forbidden,
            E::NotAGroup,
            E::AssetProcessing,
            E::ChannelNameTaken,
            E::PreconditionFailed,
        ],
        ..PROGRAM_WRITE
    },
];

/// Users whom a request names, some perhaps twice.
pub(crate) type Users = List<LocalUserId, 1, USER_LIST_MAX>;

request! {
    /// The thread to create.
    struct NewThread {
        r#type: ThreadKind,
        #[schemars(
            description = format!("Up to {THREAD_MEMBERS_MAX}, including the creator. For a 1_TO_1, the other user. Optional only for a CHANNEL.")
        )]
        participants: Option<List<LocalUserId, 0, USER_LIST_MAX>>,
        title: Option<Bounded<TITLE_MAX>>,
        description: Option<Bounded<DESCRIPTION_MAX>>,
        /// `e2e`, the default: only the participants' devices can read the messages. `server`: the server can read and
        /// search them. It cannot be changed later.
        encryption: Option<Encryption>,
        /// Only for a channel. `private`, the default: users must be added or invited. `public`: every user can find, read
        /// and join it.
        visibility: Option<ChannelVisibility>,
        /// Only for a channel: whether new accounts join it. Requires a server admin.
        default: Option<bool>,
        /// Ignored if the one-to-one thread already exists.
        metadata: Option<MetadataInput>,
        /// Only for an encrypted group: the first entry of its membership log, which makes it a signed group. The SDKs set it.
        membership_entry: Option<Blob<LOG_ENTRY_MAX>>,
    }
}

request! {
    /// Changes to a group's title, description and picture. Omitted fields are unchanged.
    struct ThreadChange {
        #[schemars(with = "Option<Bounded<TITLE_MAX>>")]
        title: Change<Bounded<TITLE_MAX>>,
        #[schemars(with = "Option<Bounded<DESCRIPTION_MAX>>")]
        description: Change<Bounded<DESCRIPTION_MAX>>,
        #[schemars(with = "Option<Picture>")]
        picture: Change<Picture>,
        /// Replaces the whole object.
        #[schemars(with = "Option<MetadataInput>")]
        metadata: Change<MetadataInput>,
    }
}

/// `POST /v1/threads`
pub(crate) async fn create(
    State(state): State<GatewayState>,
    Caller(creator): Caller,
    request: Request,
) -> Result<Response, ApiError> {
    let key = idempotency_key(request.headers());
    let address = state.rates().client_address(peer_of(&request), request.headers());
    let body = json_body(&state, request).await?;
    let mut standing = None;
    let created = create_from(&state, (&*creator, address), key, &body, &mut standing).await;
    let mut response = created.and_then(|created| created_response(&state, &created)).into_response();
    if let Some(standing) = standing {
        response.extensions_mut().insert(standing);
    }
    Ok(response)
}

fn created_response(state: &GatewayState, created: &Replied<ThreadReply>) -> Result<Response, ApiError> {
    let reply = &created.body;
    let status = if reply.created { StatusCode::CREATED } else { StatusCode::OK };
    let response = replayed(answer_done(state, status, &reply.thread)?, created.replayed);
    Ok(if reply.created { respond::located(response, &format!("/v1/threads/{}", reply.thread.id)) } else { response })
}

/// Validates a JSON request body and creates the thread. The caller has charged the request as a write. If it also counts toward
/// [`Class::Threads`], `standing` is set, even on failure.
pub(crate) async fn create_from(
    state: &GatewayState,
    (creator, address): (&Identity, Option<IpAddr>),
    key: Result<Option<IdempotencyKey>, FieldError>,
    body: &[u8],
    standing: &mut Option<Standing>,
) -> Result<Replied<ThreadReply>, ApiError> {
    let (asked, key) =
        parse_with(body, |object| take_new(object, &creator.user, state.has_accounts()).zip(object.beside(key)))?;
    if asked.channel.is_some_and(|channel| channel.is_default) && !is_server_admin(state, creator).await? {
        return Err(ApiError::new(E::Forbidden, "Only a server admin can create a default channel."));
    }
    let is_charged = charge_new_thread(state, (creator, address), &asked, standing).await?;
    let (asks, allowed) = (state.asks_consent(), state.allowed_threads());
    let created = threads::create(state.actor(creator), &state.secret()?, asks, allowed, key.as_ref(), asked).await?;
    if is_charged && (created.replayed || !created.body.created) {
        state.rates().refund(Class::Threads, creator, address);
        *standing = None;
    }
    Ok(created)
}

/// Charges a creation, and returns false if it is exempt instead. That takes a query, so it is checked only when the quota runs low.
async fn charge_new_thread(
    state: &GatewayState,
    (creator, address): (&Identity, Option<IpAddr>),
    new: &threads::NewThread,
    standing: &mut Option<Standing>,
) -> Result<bool, ApiError> {
    let rates = state.rates();
    rates.pace(Class::Threads, Some(creator), address).await;
    if rates.allows(Class::Threads, creator, address)
        && let Charged { standing: remaining, outcome: Ok(()) } = rates.charge_frame(Class::Threads, creator, address)
    {
        // Adding participants uses the same quota, so a service account's new threads must not use it up.
        if remaining.as_ref().is_some_and(Standing::is_mostly_used)
            && boxed(service_accounts::is_service(state.router(), &creator.user, state.deadline())).await?
        {
            rates.refund(Class::Threads, creator, address);
            return Ok(false);
        }
        *standing = remaining;
        return Ok(true);
    }
    let secret = state.secret()?;
    if boxed(threads::is_exempt_from_limit(state.actor(creator), &secret, new)).await? {
        return Ok(false);
    }
    let charged = rates.charge_frame(Class::Threads, creator, address);
    *standing = charged.standing;
    charged.outcome.map(|()| true)
}

/// `GET /v1/threads/{id}`
pub(crate) async fn one(
    State(state): State<GatewayState>,
    Caller(viewer): Caller,
    path: ThreadPath,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let thread = path.id()?;
    let thread = threads::one(state.actor(&viewer), thread).await?;
    json_editable(&state, &headers, precondition::of_thread(&thread), &ThreadView::of(&thread), size_hint(&thread))
}

/// `PATCH /v1/threads/{id}`: members that are left out stay as they are, null takes them away.
pub(crate) async fn update(
    State(state): State<GatewayState>,
    Caller(actor): Caller,
    path: ThreadPath,
    request: Request,
) -> Result<Response, ApiError> {
    let if_match = etag::if_match(request.headers());
    let (thread, ThreadChange { title, description, picture, metadata }) =
        read_with(&state, request, |object| path.beside(object).zip(ThreadChange::take(object))).await?;
    let change = threads::ThreadChange {
        title: title.text(|Bounded(text)| text),
        description: description.text(|Bounded(text)| text),
        picture: picture.text(|Picture(url)| url),
        metadata: metadata.metadata(),
        if_match,
    };
    let thread = threads::update(state.actor(&actor), thread, change).await?;
    json_updated(&state, &actor, precondition::of_thread(&thread), &ThreadView::of(&thread), size_hint(&thread))
}

/// Reads a thread to be made by this user.
fn take_new(object: &mut Object<'_>, creator: &UserId, has_usernames: bool) -> Option<threads::NewThread> {
    let (kind, named, title, description, encryption, visibility, default, metadata, entry) = NewThread::parts(object);
    let named = take_participants(object, kind, named?).map(|named| creator.peers(&named));
    let (kind, named) = (kind?, named?);
    let others = without_repeats(&named, Some(creator));
    // The last active member of a signed group must be able to continue it.
    let starts_alone = others.is_empty() && kind == ThreadKind::Group && matches!(entry, Some(Some(_)));
    if !starts_alone && let Err(complaint) = check_count(kind, others.len()) {
        object.complain("participants", complaint);
    }
    let (title, description) = (title?.map(|Bounded(text)| text), description?.map(|Bounded(text)| text));
    let channel = take_channel(object, kind, visibility?, default?);
    let encryption = encryption?.unwrap_or(if channel.is_some() { Encryption::Server } else { Encryption::default() });
    if channel.is_some() {
        check_channel(object, encryption, title.as_deref());
    }
    let metadata = metadata?.and_then(|MetadataInput(metadata)| metadata.stored());
    let membership = entry?.map(|Blob(entry)| entry);
    if membership.is_some() && (kind != ThreadKind::Group || encryption.is_readable()) {
        object.complain("membership_entry", "is accepted only for an end-to-end encrypted GROUP");
    }
    Some(threads::NewThread {
        kind,
        named,
        others,
        title,
        description,
        encryption,
        metadata,
        channel,
        membership,
        has_usernames,
    })
}

/// Only a channel can be created without participants.
fn take_participants(
    object: &mut Object<'_>,
    kind: Option<ThreadKind>,
    given: Option<List<LocalUserId, 0, USER_LIST_MAX>>,
) -> Option<Vec<LocalUserId>> {
    let named = given.map(|List(named)| named);
    if kind == Some(ThreadKind::Channel) || named.as_ref().is_some_and(|named| !named.is_empty()) {
        return Some(named.unwrap_or_default());
    }
    object.complain(
        "participants",
        if named.is_some() { NO_OTHER_USER } else { "is required unless the type is CHANNEL" },
    );
    None
}

/// Notes what a new channel lacks.
pub(crate) fn check_channel(object: &mut Object<'_>, encryption: Encryption, title: Option<&str>) {
    if !encryption.is_readable() {
        object.complain("encryption", "must be server for a CHANNEL");
    }
    if title.is_none_or(|title| title.trim().is_empty()) {
        object.complain("title", "must not be empty for a channel");
    }
}

/// The settings of a new channel. Other kinds of thread must not have any.
pub(crate) fn take_channel(
    object: &mut Object<'_>,
    kind: ThreadKind,
    visibility: Option<ChannelVisibility>,
    is_default: Option<bool>,
) -> Option<ChannelSettings> {
    if kind == ThreadKind::Channel {
        let visibility = visibility.unwrap_or(ChannelVisibility::Private);
        return Some(ChannelSettings {
            visibility,
            is_default: is_default.unwrap_or(false),
            archived: false,
            hides_members: false,
        });
    }
    for (name, is_given) in [("visibility", visibility.is_some()), ("default", is_default.is_some())] {
        if is_given {
            object.complain(name, "is accepted only for a CHANNEL");
        }
    }
    None
}

/// The users in their order, each once, perhaps less one of them.
pub(crate) fn without_repeats(users: &[UserId], but: Option<&UserId>) -> Vec<UserId> {
    let mut seen = std::collections::HashSet::with_capacity(users.len());
    users.iter().filter(|user| Some(*user) != but && seen.insert(*user)).cloned().collect()
}

fn check_count(kind: ThreadKind, others: usize) -> Result<(), Complaint> {
    match (kind, others) {
        (ThreadKind::OneToOne | ThreadKind::Group, 0) => Err(NO_OTHER_USER.into()),
        (ThreadKind::OneToOne, 2..) => Err("must include exactly one other user for a 1_TO_1".into()),
        (ThreadKind::Group | ThreadKind::Channel, THREAD_MEMBERS_MAX..) => {
            Err(format!("must have at most {THREAD_MEMBERS_MAX} users, including the creator").into())
        }
        _ => Ok(()),
    }
}

/// The thread that a command answers with.
pub(crate) fn answer_done(state: &GatewayState, status: StatusCode, thread: &Thread) -> Result<Response, ApiError> {
    json_done(state, status, &ThreadView::of(thread), size_hint(thread))
}

pub(crate) fn size_hint(thread: &Thread) -> usize {
    640 + 128 * thread.participants.len()
}
