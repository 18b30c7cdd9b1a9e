//! Routes by which admins manage user groups.
//!
//! Owns: `/v1/admin/user-groups`, and what the audit log records of each request.
//! Must not know: which fields a directory manages, or how channels and roles follow a group.

use super::{GROUP_BYTES, GroupView, group_id, groups_for, titles};
use crate::GatewayState;
use crate::parse::body::{JsonBody, read_body};
use crate::parse::read::request;
use crate::parse::values::{Bounded, Change, List};
use crate::routes::moderation::admin::values::PathParams;
use crate::routes::moderation::admin::{ADMIN_WRITE, Admin, Staff};
use crate::routes::operation::{DONE, Operation, Success, Verb, body, success};
use crate::routes::respond::{json_done, no_content};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_proto::accounts::ServerRole;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{LocalUserId, ThreadId, UserId};
use messenger_proto::user_groups::{GROUP_DESCRIPTION_MAX, GROUP_NAME_MAX, MEMBER_CHANGES_MAX, UserGroup};
use messenger_service::organization::groups::{GroupUpdate, NewGroup};
use messenger_service::users::mistaken_names;
use serde_json::json as example;

const ONE: &str = "/v1/admin/user-groups/{group_id}";
const CHANNEL: &str = "/v1/admin/user-groups/{group_id}/channels/{thread_id}";
const CHANGED: &[Success] = &[success::<GroupView>(200, "The group after the change.")];
/// The number of added users, and of removed users, whose ids an audit record has.
const AUDITED_USERS_MAX: usize = 5;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        verb: Verb::Post,
        path: "/v1/admin/user-groups",
        handler: |method| on(method, create),
        id: "createUserGroup",
        summary: "Create a user group",
        about: "The name must be unique among the groups that admins manage, so a repeated request fails with \
            `user_group_exists`.",
        body: body::<NewUserGroup>(|| example!({ "name": "Design", "handle": "design" })),
        successes: &[success::<GroupView>(201, "The new group.")],
        errors: &[E::Forbidden, E::UserGroupExists, E::UserGroupLimit],
        ..ADMIN_WRITE
    },
    Operation {
        verb: Verb::Patch,
        path: ONE,
        handler: |method| on(method, update),
        id: "updateUserGroup",
        summary: "Update a user group",
        about: "Only the handle and the role of a directory's group can be changed.",
        body: body::<UserGroupChange>(|| example!({ "description": "Product and brand design", "role": "moderator" })),
        successes: CHANGED,
        errors: &[E::Forbidden, E::NotFound, E::UserGroupExists, E::UserGroupManaged],
        ..ADMIN_WRITE
    },
    Operation {
        verb: Verb::Delete,
        path: ONE,
        handler: |method| on(method, delete),
        id: "deleteUserGroup",
        summary: "Delete a user group",
        about: "Its members leave the channels that they joined through it, and lose its role. A directory that \
            still has the group may create it again.",
        successes: DONE,
        errors: &[E::Forbidden, E::NotFound],
        ..ADMIN_WRITE
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/admin/user-groups/{group_id}/members",
        handler: |method| on(method, change_members),
        id: "changeUserGroupMembers",
        summary: "Add and remove members of a user group",
        about: "Channels and roles follow shortly after the response. The request can be repeated.",
        body: body::<UserGroupMembersChange>(|| example!({ "add": ["bob"] })),
        successes: CHANGED,
        errors: &[E::Forbidden, E::NotFound, E::UserDeleted, E::UserGroupManaged, E::UserGroupLimit],
        ..ADMIN_WRITE
    },
    Operation {
        verb: Verb::Put,
        path: CHANNEL,
        handler: |method| on(method, attach),
        id: "attachUserGroupChannel",
        summary: "Attach a channel to a user group",
        about: "The group's members join the channel shortly after the response, except guests and banned users. If \
            the channel is already attached, the members who could not join are tried again.",
        successes: CHANGED,
        errors: &[E::Forbidden, E::NotFound, E::UserGroupLimit],
        ..ADMIN_WRITE
    },
    Operation {
        verb: Verb::Delete,
        path: CHANNEL,
        handler: |method| on(method, detach),
        id: "detachUserGroupChannel",
        summary: "Detach a channel from a user group",
        about: "Members who joined the channel through a group leave it, unless another of their groups is attached.",
        successes: CHANGED,
        errors: &[E::Forbidden, E::NotFound],
        ..ADMIN_WRITE
    },
];

/// These bound the bytes. The use case checks the characters.
type Name = Bounded<{ 4 * GROUP_NAME_MAX }>;
type Description = Bounded<{ 4 * GROUP_DESCRIPTION_MAX }>;
type Users = List<LocalUserId, 0, MEMBER_CHANGES_MAX>;

request! {
    /// A user group to create.
    struct NewUserGroup {
        /// 1 to 256 characters.
        name: Name,
        /// 2 to 32 letters, digits and `. _ -`, starting and ending with a letter or a digit. It must differ from all
        /// usernames. The default is derived from the name.
        handle: Option<Name>,
        /// Up to 1,024 characters.
        description: Option<Description>,
        /// The role of the members. `user` is the same as none.
        role: Option<ServerRole>,
    }
}

request! {
    /// The fields to change. The others are unchanged, and null removes a description or a role.
    struct UserGroupChange {
        name: Option<Name>,
        handle: Option<Name>,
        #[schemars(with = "Option<Description>")]
        description: Change<Description>,
        #[schemars(with = "Option<ServerRole>")]
        role: Change<ServerRole>,
    }
}

request! {
    /// The users to add and to remove. A user in both lists is removed.
    struct UserGroupMembersChange {
        add: Option<Users>,
        remove: Option<Users>,
    }
}

async fn respond(
    state: &GatewayState,
    staff: &Staff,
    status: StatusCode,
    group: UserGroup,
) -> Result<Response, ApiError> {
    let titles = titles(groups_for(state, &staff.who), std::slice::from_ref(&group)).await;
    json_done(state, status, &GroupView::of(group, Some(&titles)), GROUP_BYTES)
}

/// `POST /v1/admin/user-groups`
async fn create(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    JsonBody(NewUserGroup { name: Bounded(name), handle, description, role }): JsonBody<NewUserGroup>,
) -> Result<Response, ApiError> {
    let (handle, description) = (handle.map(|Bounded(text)| text), description.map(|Bounded(text)| text));
    let new = NewGroup { handle, name, description, external_id: None, role };
    let group = groups_for(&state, &staff.who).create(new).await?;
    staff.note(format!("group={} role={}", group.id, role.unwrap_or_default().as_str()));
    respond(&state, &staff, StatusCode::CREATED, group).await
}

/// `PATCH /v1/admin/user-groups/{group_id}`
async fn update(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    path: PathParams,
    request: Request,
) -> Result<Response, ApiError> {
    let id = group_id(&path)?;
    let UserGroupChange { name, handle, description, role } = read_body(&state, request).await?;
    let update = GroupUpdate {
        handle: handle.map(|Bounded(text)| text),
        name: name.map(|Bounded(text)| text),
        description: description.text(|Bounded(text)| text).map(|change| change.to),
        external_id: None,
        role: match role {
            Change::Stays => None,
            Change::To(role) => Some(role),
        },
    };
    let role = update.role.map_or("unchanged", |role| role.unwrap_or_default().as_str());
    staff.note(format!("group={id} role={role}"));
    let group = groups_for(&state, &staff.who).update(id, update).await?;
    respond(&state, &staff, StatusCode::OK, group).await
}

/// `DELETE /v1/admin/user-groups/{group_id}`
async fn delete(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    path: PathParams,
) -> Result<Response, ApiError> {
    groups_for(&state, &staff.who).delete(group_id(&path)?).await?;
    Ok(no_content())
}

/// The number of users, and the first of their ids.
pub(crate) fn audited(users: &[UserId]) -> String {
    let first: Vec<&str> = users.iter().take(AUDITED_USERS_MAX).map(UserId::as_str).collect();
    format!("{}[{}]", users.len(), first.join(","))
}

/// `POST /v1/admin/user-groups/{group_id}/members`
async fn change_members(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    path: PathParams,
    request: Request,
) -> Result<Response, ApiError> {
    let id = group_id(&path)?;
    let UserGroupMembersChange { add, remove } = read_body(&state, request).await?;
    let [add, remove] =
        [add, remove].map(|users| users.map_or_else(Vec::new, |List(users)| staff.who.user.peers(&users)));
    staff.note(format!("group={id} add={} remove={}", audited(&add), audited(&remove)));
    let groups = groups_for(&state, &staff.who);
    let actor = state.actor(&staff.who);
    mistaken_names::reject(actor, "add", &add).await?;
    for user in &remove {
        // An id that is a member can always be removed.
        if let Err(refusal) = mistaken_names::reject(actor, "remove", std::slice::from_ref(user)).await
            && !groups.groups_of(user).await?.iter().any(|group| group.id == id)
        {
            return Err(refusal.into());
        }
    }
    groups.reject_deleted(&add).await?;
    let group = groups.change_members(id, &add, &remove).await?.group;
    respond(&state, &staff, StatusCode::OK, group).await
}

fn thread_id(path: &PathParams) -> Result<ThreadId, ApiError> {
    path.get("thread_id", "must be a thread id", |text| text.parse().ok())
}

/// `PUT /v1/admin/user-groups/{group_id}/channels/{thread_id}`
async fn attach(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    path: PathParams,
) -> Result<Response, ApiError> {
    let group = groups_for(&state, &staff.who).attach(group_id(&path)?, thread_id(&path)?).await?;
    respond(&state, &staff, StatusCode::OK, group).await
}

/// `DELETE /v1/admin/user-groups/{group_id}/channels/{thread_id}`
async fn detach(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    path: PathParams,
) -> Result<Response, ApiError> {
    let group = groups_for(&state, &staff.who).detach(group_id(&path)?, thread_id(&path)?).await?;
    respond(&state, &staff, StatusCode::OK, group).await
}
