//! Routes for finding, previewing, joining and configuring channels.
//!
//! Owns: `/v1/channels` and the paths below it, and which callers count as server admins there.
//! Must not know: who may see or join a channel; its shard decides that.
//! Invariants: the account's shard decides who is a server admin, and an API key or an app never acts as one.

pub(crate) mod admin;

use super::operation::{CURSOR, Operation, PAGE_SIZE, PROGRAM_READ, PROGRAM_WRITE, Verb, body, parameter, success};
use super::respond::{json, json_done};
use super::threads::answer_done;
use crate::GatewayState;
use crate::parse::body::read_with;
use crate::parse::cursor::{CursorSeal, List, NextCursor, invalid_cursor};
use crate::parse::extract::{Caller, Params, ThreadPath};
use crate::parse::input::Complaint;
use crate::parse::read::{Members, request};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_admission::rates::Class;
use messenger_base::api::error::ApiError;
use messenger_base::api::view::{ChannelView, MessageView, ThreadView};
use messenger_base::auth::{Holder, Identity, Scope};
use messenger_proto::accounts::ServerRole;
use messenger_proto::channel::{ChannelChange, ChannelEntry, ChannelPlace, ChannelVisibility};
use messenger_proto::error::ErrorCode as E;
use messenger_proto::limits::TITLE_MAX;
use messenger_proto::wire::Wire;
use messenger_service::channels::{self, Listing};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;
use xxhash_rust::xxh3::xxh3_64;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/channels",
        handler: |method| on(method, list),
        limit: Class::Searches,
        id: "listChannels",
        tag: "channels",
        summary: "List and search public channels",
        about: "Channels are sorted by title. To create one, use `POST /v1/threads` with the type `CHANNEL`. A backend \
            key also receives the private channels.",
        query: &[
            parameter::<String>(
                "q",
                "Words that must each occur in the title or the description, ignoring case. Up to 256 bytes.",
            ),
            parameter::<bool>("archived", "Whether to include archived channels. The default is false."),
            PAGE_SIZE,
            CURSOR,
        ],
        successes: &[success::<ChannelPage>(200, "A page of channels.")],
        errors: &[E::InvalidCursor],
        ..PROGRAM_READ
    },
    Operation {
        path: "/v1/channels/{thread_id}",
        handler: |method| on(method, one),
        id: "getChannel",
        tag: "channels",
        summary: "Retrieve a channel",
        about: "A public channel does not require membership. A private channel returns 404 unless you are a member.",
        successes: &[success::<ChannelView>(200, "The channel.")],
        errors: &[E::NotFound, E::Banned],
        ..PROGRAM_READ
    },
    Operation {
        verb: Verb::Patch,
        path: "/v1/channels/{thread_id}",
        handler: |method| on(method, update),
        id: "updateChannel",
        tag: "channels",
        summary: "Change or archive a channel",
        about: "Requires an admin of the channel or a server admin. Only a server admin can change `default`. Omitted \
            fields are unchanged.",
        body: body::<SettingsChange>(|| json!({ "archived": true })),
        successes: &[success::<ChannelView>(200, "The updated channel.")],
        errors: &[E::NotFound, E::NotAMember, E::Forbidden, E::QuotaExceeded, E::ChannelNameTaken],
        ..PROGRAM_WRITE
    },
    Operation {
        path: "/v1/channels/{thread_id}/messages",
        handler: |method| on(method, preview),
        id: "previewChannel",
        tag: "channels",
        summary: "Preview a channel's newest messages",
        about: "A public channel does not require membership. Join the channel to read older messages and to download \
            its files.",
        query: &[PAGE_SIZE],
        successes: &[success::<Preview>(200, "The newest messages, newest first.")],
        errors: &[E::NotFound, E::Banned],
        ..PROGRAM_READ
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/channels/{thread_id}/join",
        handler: |method| on(method, join),
        limit: Class::Threads,
        id: "joinChannel",
        tag: "channels",
        summary: "Join a public channel",
        about: "Joining again has no effect. You can read the earlier history, and it does not count as unread. To \
            leave, remove yourself from the participants.",
        successes: &[success::<ThreadView>(200, "The channel's thread.")],
        errors: &[E::NotFound, E::Forbidden, E::Banned, E::ThreadFull, E::Conflict],
        ..PROGRAM_WRITE
    },
];

request! {
    /// Changes to a channel's settings. Omitted fields are unchanged.
    #[schemars(rename = "ChannelChange")]
    struct SettingsChange {
        /// Making a channel public lets every user read its whole history.
        visibility: Option<ChannelVisibility>,
        /// Whether the channel is read-only.
        archived: Option<bool>,
        /// Whether new accounts join the channel.
        default: Option<bool>,
        /// Whether only the channel's admins can list its members.
        hide_members: Option<bool>,
    }
}

/// A page of channels, sorted by title.
#[derive(Serialize, JsonSchema)]
pub(crate) struct ChannelPage<'a> {
    channels: Vec<ChannelView<'a>>,
    next_cursor: NextCursor,
}

/// The newest messages of a channel.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ChannelPreview")]
struct Preview<'a> {
    messages: Vec<MessageView<'a>>,
}

/// Whether the caller is a server admin on one of their own devices, with a token that can also read.
pub(crate) async fn is_server_admin(state: &GatewayState, who: &Identity) -> Result<bool, ApiError> {
    let is_person = who.holder == Holder::Device && who.scopes.contains(Scope::Read);
    match state.accounts() {
        Ok(accounts) if is_person => Ok(accounts.role(&who.user).await? == ServerRole::Admin),
        _ => Ok(false),
    }
}

/// Splits a search text into words.
pub(crate) fn parse_words(text: &str) -> Result<Vec<String>, Complaint> {
    if text.len() > TITLE_MAX {
        return Err(format!("must be at most {TITLE_MAX} bytes").into());
    }
    Ok(channels::words(text))
}

/// `GET /v1/channels`
async fn list(State(state): State<GatewayState>, Caller(viewer): Caller, uri: Uri) -> Result<Response, ApiError> {
    page(&state, &viewer, &uri, false).await
}

/// Responds with a page of the directory. `private_too` is only for server admins.
pub(crate) async fn page(
    state: &GatewayState,
    viewer: &Identity,
    uri: &Uri,
    private_too: bool,
) -> Result<Response, ApiError> {
    let mut params = Params::of(uri)?;
    let words = params.take("q", parse_words).unwrap_or_default();
    let archived = params.take("archived", |text| text.parse::<bool>().map_err(|_| "must be true or false".into()));
    let limit = params.page_size();
    let cursor = params.take("cursor", |text| Ok(text.to_owned()));
    params.finish()?;
    let listing = Listing { words, private_too, archived_too: archived.unwrap_or(private_too), after: None, limit };
    let (entries, next) = read_page(state, viewer, listing, cursor).await?;
    let size = 128 + entries.iter().map(ChannelView::size_hint).sum::<usize>();
    let page = ChannelPage { channels: entries.iter().map(ChannelView::of).collect(), next_cursor: NextCursor(next) };
    json(state, StatusCode::OK, &page, size)
}

/// Returns the channels after a cursor, and the cursor of the next page.
pub(crate) async fn read_page(
    state: &GatewayState,
    viewer: &Identity,
    listing: Listing,
    cursor: Option<String>,
) -> Result<(Vec<ChannelEntry>, Option<String>), ApiError> {
    let listing = Listing { private_too: listing.private_too || viewer.user.is_backend(), ..listing };
    let filter = format!("{} {} {}", listing.private_too, listing.archived_too, listing.words.join(" "));
    let seal = CursorSeal::new(&state.secret()?, &viewer.user, List::Channels(xxh3_64(filter.as_bytes())));
    let place = |cursor: String| ChannelPlace::from_wire(&seal.open(&cursor)?).map_err(|_| invalid_cursor());
    let after = cursor.map(place).transpose()?;
    let (entries, next) = channels::list(state.actor(viewer), Listing { after, ..listing }).await?;
    Ok((entries, next.map(|place| seal.seal(&place.to_wire()))))
}

/// `GET /v1/channels/{id}`
async fn one(
    State(state): State<GatewayState>,
    Caller(viewer): Caller,
    path: ThreadPath,
) -> Result<Response, ApiError> {
    let entry = channels::preview(state.actor(&viewer), path.id()?, 0).await?.entry;
    json(&state, StatusCode::OK, &ChannelView::of(&entry), ChannelView::size_hint(&entry))
}

/// `GET /v1/channels/{id}/messages`
async fn preview(
    State(state): State<GatewayState>,
    Caller(viewer): Caller,
    path: ThreadPath,
    uri: Uri,
) -> Result<Response, ApiError> {
    let mut params = Params::of(&uri)?;
    let thread = path.among(&mut params);
    let limit = params.page_size();
    let thread = params.finish_with(thread)?;
    let messages = channels::preview(state.actor(&viewer), thread, limit).await?.messages;
    let size = 64 + messages.iter().map(MessageView::size_hint).sum::<usize>();
    json(&state, StatusCode::OK, &Preview { messages: messages.iter().map(MessageView::of).collect() }, size)
}

/// `POST /v1/channels/{id}/join`
async fn join(State(state): State<GatewayState>, Caller(who): Caller, path: ThreadPath) -> Result<Response, ApiError> {
    let thread = channels::join(state.actor(&who), path.id()?, false).await?;
    answer_done(&state, StatusCode::OK, &thread)
}

/// `PATCH /v1/channels/{id}`
async fn update(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: ThreadPath,
    request: Request,
) -> Result<Response, ApiError> {
    let (thread, SettingsChange { visibility, archived, default, hide_members: hides_members }) =
        read_with(&state, request, |object| path.beside(object).zip(SettingsChange::take(object))).await?;
    let change = ChannelChange { visibility, archived, is_default: default, hides_members, ..ChannelChange::default() };
    let as_server_admin = is_server_admin(&state, &who).await?;
    let entry = channels::update(state.actor(&who), thread, change, as_server_admin).await?;
    json_done(&state, StatusCode::OK, &ChannelView::of(&entry), ChannelView::size_hint(&entry))
}
