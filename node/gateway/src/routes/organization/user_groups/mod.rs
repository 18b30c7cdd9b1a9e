//! Routes for reading user groups.
//!
//! Owns: `/v1/user-groups`, and the JSON of a group.
//! Must not know: how groups are stored, or how channels follow them.
//! Invariants: only an admin sees a group's role, external id and channels, because a channel may be private.

pub(crate) mod admin;

use crate::GatewayState;
use crate::middleware::programs::check_person;
use crate::parse::cursor::{CursorSeal, List, NextCursor, invalid_cursor};
use crate::parse::extract::{Caller, Params};
use crate::routes::moderation::admin::values::PathParams;
use crate::routes::operation::{CURSOR, Operation, PAGE_SIZE, PROGRAM_READ, parameter, success};
use crate::routes::respond::json;
use crate::routing::on;
use axum::extract::State;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_base::auth::Identity;
use messenger_proto::accounts::ServerRole;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::user_groups::{GROUP_NAME_MAX, GroupId, GroupSource, UserGroup};
use messenger_service::organization::groups::{self, GroupFilter, Groups};
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/user-groups",
        handler: |method| on(method, list),
        id: "listUserGroups",
        tag: "users",
        summary: "List user groups",
        about: "Returns groups in order of creation. To mention one, send its id in `group_mentions`.",
        query: &[
            parameter::<String>("q", "Only groups whose handle or name contains this text, ignoring case."),
            parameter::<UserId>("user_id", "Only the groups of this user."),
            PAGE_SIZE,
            CURSOR,
        ],
        successes: &[success::<UserGroupPage>(200, "A page of groups.")],
        errors: &[E::InvalidCursor],
        ..PROGRAM_READ
    },
    Operation {
        path: "/v1/user-groups/{group_id}",
        handler: |method| on(method, retrieve),
        id: "getUserGroup",
        tag: "users",
        summary: "Retrieve a user group",
        about: "An admin also receives its role, external id and channels.",
        successes: &[success::<GroupView>(200, "The group.")],
        errors: &[E::NotFound],
        ..PROGRAM_READ
    },
    Operation {
        path: "/v1/user-groups/{group_id}/members",
        handler: |method| on(method, members),
        id: "listUserGroupMembers",
        tag: "users",
        summary: "List the members of a user group",
        about: "Returns user ids in ascending order.",
        query: &[PAGE_SIZE, CURSOR],
        successes: &[success::<UserGroupMemberPage>(200, "A page of members.")],
        errors: &[E::NotFound, E::InvalidCursor],
        ..PROGRAM_READ
    },
];

/// A user group.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "UserGroup")]
#[allow(clippy::option_option, reason = "a field for admins is absent, null or set")]
struct GroupView {
    id: GroupId,
    /// The word that follows `@` in a mention.
    handle: String,
    name: String,
    description: Option<String>,
    /// What manages the name, the description and the members.
    source: GroupSource,
    member_count: u32,
    created_at: Rfc3339,
    updated_at: Rfc3339,
    /// The directory's id of the group. Only for admins.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<String>")]
    external_id: Option<Option<String>>,
    /// The role of the members. Only for admins.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<ServerRole>")]
    role: Option<Option<ServerRole>>,
    /// The channels that the members join. Only for admins.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Vec<UserGroupChannel>")]
    channels: Option<Vec<UserGroupChannel>>,
}

/// A channel that is attached to a user group.
#[derive(Serialize, JsonSchema)]
struct UserGroupChannel {
    thread_id: ThreadId,
    /// Null if the channel has no title, or if its shard did not respond.
    title: Option<String>,
    /// How many members could not join, because the channel was full or archived or they were in too many threads. Attach
    /// the channel again to retry.
    skipped_full: u32,
}

/// A page of user groups.
#[derive(Serialize, JsonSchema)]
struct UserGroupPage {
    user_groups: Vec<GroupView>,
    next_cursor: NextCursor,
}

/// A page of a user group's members.
#[derive(Serialize, JsonSchema)]
struct UserGroupMemberPage {
    members: Vec<UserId>,
    next_cursor: NextCursor,
}

type Titles = BTreeMap<ThreadId, Option<String>>;

impl GroupView {
    /// The view for an admin if there are `titles`, and otherwise for any user.
    fn of(group: UserGroup, titles: Option<&Titles>) -> Self {
        let channels = titles.map(|titles| {
            let channels = group.channels.iter().map(|channel| UserGroupChannel {
                thread_id: channel.thread,
                title: titles.get(&channel.thread).cloned().flatten(),
                skipped_full: channel.skipped,
            });
            channels.collect()
        });
        Self {
            id: group.id,
            handle: group.handle,
            name: group.name,
            description: group.description,
            source: group.source,
            member_count: group.members,
            created_at: Rfc3339(group.created_at),
            updated_at: Rfc3339(group.updated_at),
            external_id: titles.map(|_| group.external_id),
            role: titles.map(|_| group.role),
            channels,
        }
    }
}

/// The approximate size of a group's JSON, in bytes.
const GROUP_BYTES: usize = 512;

fn groups_for<'a>(state: &'a GatewayState, who: &'a Identity) -> Groups<'a> {
    let actor = state.actor(who);
    Groups { router: actor.router, source: GroupSource::Manual, deadline: actor.deadline }
}

fn group_id(path: &PathParams) -> Result<GroupId, ApiError> {
    path.get("group_id", "must be a user group id", |text| text.parse().ok())
}

/// The titles of some groups' channels. They are omitted if a shard does not respond, so that groups can still be managed.
async fn titles(groups: Groups<'_>, of: &[UserGroup]) -> Titles {
    let threads: BTreeSet<ThreadId> = of.iter().flat_map(UserGroup::threads).collect();
    let found = groups.channel_titles(threads.into_iter().collect()).await.unwrap_or_default();
    found.into_iter().map(|channel| (channel.thread, channel.title)).collect()
}

/// The views of groups as the caller may see them.
async fn views(state: &GatewayState, who: &Identity, found: Vec<UserGroup>) -> Result<Vec<GroupView>, ApiError> {
    let is_admin = match state.accounts() {
        Ok(context) if check_person(who).is_ok() => context.current_role(&who.user).await? == ServerRole::Admin,
        _ => false,
    };
    let titles = if is_admin { Some(titles(groups_for(state, who), &found).await) } else { None };
    Ok(found.into_iter().map(|group| GroupView::of(group, titles.as_ref())).collect())
}

/// The paging of a list whose position is an id.
struct Paging<Id> {
    seal: CursorSeal,
    after: Option<Id>,
    limit: u32,
}

impl<Id: FromStr + ToString> Paging<Id> {
    /// Takes the last two parameters. `list` identifies the list and its filters.
    fn finish(state: &GatewayState, who: &Identity, mut params: Params, list: &str) -> Result<Self, ApiError> {
        let limit = params.page_size();
        let cursor = params.take("cursor", |text| Ok(text.to_owned()));
        params.finish()?;
        let list = List::UserGroups(xxhash_rust::xxh3::xxh3_64(list.as_bytes()));
        let seal = CursorSeal::new(&state.secret()?, &who.user, list);
        let after = match cursor {
            Some(cursor) => Some(String::from_utf8_lossy(&seal.open(&cursor)?).parse().map_err(|_| invalid_cursor())?),
            None => None,
        };
        Ok(Self { seal, after, limit })
    }

    fn cursor(&self, next: Option<Id>) -> NextCursor {
        NextCursor(next.map(|id| self.seal.seal(id.to_string().as_bytes())))
    }
}

/// `GET /v1/user-groups`
async fn list(State(state): State<GatewayState>, Caller(who): Caller, uri: Uri) -> Result<Response, ApiError> {
    let mut params = Params::of(&uri)?;
    let text = params.take("q", |text| {
        if text.chars().count() > GROUP_NAME_MAX {
            return Err("must have at most 256 characters".into());
        }
        Ok(text.trim().trim_start_matches('@').to_owned())
    });
    let member: Option<UserId> = params.take("user_id", |text| text.parse().map_err(|_| "must be a user id".into()));
    let list = format!("groups {} {}", member.as_ref().map_or("", UserId::as_str), text.as_deref().unwrap_or_default());
    let paging = Paging::<GroupId>::finish(&state, &who, params, &list)?;
    if who.user.tenant_name().is_some() {
        let empty = UserGroupPage { user_groups: Vec::new(), next_cursor: NextCursor(None) };
        return json(&state, StatusCode::OK, &empty, 64);
    }
    groups::check_reader(state.actor(&who)).await?;
    let filter = GroupFilter { text, after: paging.after, limit: paging.limit, ..GroupFilter::default() };
    let page = groups_for(&state, &who).list_of(member, filter).await?;
    let user_groups = views(&state, &who, page.groups).await?;
    let size = 64 + GROUP_BYTES * user_groups.len();
    json(&state, StatusCode::OK, &UserGroupPage { user_groups, next_cursor: paging.cursor(page.next) }, size)
}

/// `GET /v1/user-groups/{group_id}`
async fn retrieve(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: PathParams,
) -> Result<Response, ApiError> {
    let id = group_id(&path)?;
    groups::check_reader(state.actor(&who)).await?;
    let group = groups_for(&state, &who).require(id).await?;
    json(&state, StatusCode::OK, &views(&state, &who, vec![group]).await?.pop(), GROUP_BYTES)
}

/// `GET /v1/user-groups/{group_id}/members`
async fn members(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: PathParams,
    uri: Uri,
) -> Result<Response, ApiError> {
    let id = group_id(&path)?;
    let paging = Paging::<UserId>::finish(&state, &who, Params::of(&uri)?, &format!("members {id}"))?;
    groups::check_reader(state.actor(&who)).await?;
    let page = groups_for(&state, &who).members(id, paging.after.clone(), paging.limit).await?;
    let size = 128 + 40 * page.users.len();
    json(
        &state,
        StatusCode::OK,
        &UserGroupMemberPage { members: page.users, next_cursor: paging.cursor(page.next) },
        size,
    )
}
