//! User groups, for operators.
//!
//! Owns: `/admin/user-groups`.
//! Must not know: which fields a directory manages, or how channels and roles follow a group.
//! Invariants: operators have the same rights as admins. A name that matches no known user is never added to a group.

use super::accounts::body;
use super::answer::{Asked, Problem, json, json_about};
use super::auth::Named;
use super::routes::Route;
use super::{AdminContext, people};
use axum::Json;
use axum::extract::rejection::JsonRejection;
use axum::extract::{RawPathParams, State};
use axum::http::Uri;
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::auth::Role;
use messenger_base::operator_api::{
    UserGroupChannel, UserGroupFields, UserGroupList, UserGroupMembers, UserGroupMembersChange, UserGroupRow,
};
use messenger_erased::Opaque;
use messenger_gateway::routing::{get, post};
use messenger_proto::accounts::ServerRole;
use messenger_proto::ids::UserId;
use messenger_service::organization::groups::{GroupFilter, GroupSource, GroupUpdate, Groups, NewGroup, UserGroup};
use std::str::FromStr;

pub(super) const ROUTES: &[Route] = &[
    Route { path: "/admin/user-groups", methods: || get(list).merge(post(create)), role: Role::Full, recorded: true },
    Route { path: "/admin/user-groups/{group_id}", methods: || post(update), role: Role::Full, recorded: true },
    Route { path: "/admin/user-groups/{group_id}/delete", methods: || post(delete), role: Role::Full, recorded: true },
    Route {
        path: "/admin/user-groups/{group_id}/members",
        methods: || get(members).merge(post(change_members)),
        role: Role::Full,
        recorded: true,
    },
    Route {
        path: "/admin/user-groups/{group_id}/channels/{thread_id}/attach",
        methods: || post(attach),
        role: Role::Full,
        recorded: true,
    },
    Route {
        path: "/admin/user-groups/{group_id}/channels/{thread_id}/detach",
        methods: || post(detach),
        role: Role::Full,
        recorded: true,
    },
];

/// The maximum number of names in one request, each of which is looked up separately.
const NAMES_MAX: usize = 100;

fn groups(context: &AdminContext) -> Groups<'_> {
    Groups { router: &context.router, source: GroupSource::Manual, deadline: AdminContext::deadline() }
}

fn id<T: FromStr>(params: &RawPathParams, name: &'static str) -> Result<T, ApiError> {
    let text = params.iter().find(|(param, _)| *param == name).map_or("", |(_, text)| text);
    text.parse().map_err(|_| ApiError::field(name, "must be an id"))
}

fn role(text: Option<&str>) -> Result<Option<ServerRole>, ApiError> {
    let invalid = || ApiError::field("role", "must be one of user, moderator, admin");
    text.map(|text| ServerRole::parse(text).ok_or_else(invalid)).transpose()
}

fn row(group: UserGroup) -> UserGroupRow {
    let channels = group.channels.iter();
    let channels = channels.map(|it| UserGroupChannel { thread_id: it.thread.to_string(), skipped_full: it.skipped });
    UserGroupRow {
        id: group.id.to_string(),
        channels: channels.collect(),
        handle: group.handle,
        name: group.name,
        description: group.description,
        source: group.source.as_str().to_owned(),
        role: group.role.map(|role| role.as_str().to_owned()),
        member_count: group.members,
    }
}

/// `GET /admin/user-groups`
async fn list(State(context): State<Opaque<AdminContext>>, uri: Uri) -> Result<Response, Problem> {
    let mut asked = Asked::of(&uri)?;
    let handle = asked.take("handle", "must be a single handle", |text| Some(text.to_owned()));
    let filter = GroupFilter { after: asked.id("cursor"), limit: asked.page_size(), ..GroupFilter::default() };
    asked.finish()?;
    let (found, next): (Vec<UserGroup>, _) = if let Some(handle) = handle {
        (groups(&context).find_by_handle(&handle).await?.into_iter().collect(), None)
    } else {
        let page = groups(&context).list(filter).await?;
        (page.groups, page.next)
    };
    json(&UserGroupList {
        user_groups: found.into_iter().map(row).collect(),
        next_cursor: next.map(|id| id.to_string()),
    })
}

/// `POST /admin/user-groups`
async fn create(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    request: Result<Json<UserGroupFields>, JsonRejection>,
) -> Result<Response, Problem> {
    let fields = body(request)?;
    let new = NewGroup {
        role: role(fields.role.as_deref())?,
        handle: fields.handle,
        name: fields.name.unwrap_or_default(),
        description: fields.description,
        external_id: None,
    };
    json(&row(groups(&context).create(new).await?))
}

/// `POST /admin/user-groups/{group_id}`
async fn update(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
    request: Result<Json<UserGroupFields>, JsonRejection>,
) -> Result<Response, Problem> {
    let fields = body(request)?;
    let update = GroupUpdate {
        role: role(fields.role.as_deref())?.map(Some),
        handle: fields.handle,
        name: fields.name,
        description: fields.description.map(Some),
        external_id: None,
    };
    json(&row(groups(&context).update(id(&params, "group_id")?, update).await?))
}

/// `POST /admin/user-groups/{group_id}/delete`
async fn delete(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
) -> Result<Response, Problem> {
    let group = groups(&context).require(id(&params, "group_id")?).await?;
    groups(&context).delete(group.id).await?;
    json(&row(group))
}

/// `GET /admin/user-groups/{group_id}/members`
async fn members(
    State(context): State<Opaque<AdminContext>>,
    params: RawPathParams,
    uri: Uri,
) -> Result<Response, Problem> {
    let mut asked = Asked::of(&uri)?;
    let (after, limit) = (asked.id("cursor"), asked.page_size());
    asked.finish()?;
    let page = groups(&context).members(id(&params, "group_id")?, after, limit).await?;
    let members = page.users.iter().map(ToString::to_string).collect();
    json(&UserGroupMembers { members, next_cursor: page.next.map(|user| user.to_string()) })
}

/// `POST /admin/user-groups/{group_id}/members`
async fn change_members(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
    request: Result<Json<UserGroupMembersChange>, JsonRejection>,
) -> Result<Response, Problem> {
    let (group, change) = (id(&params, "group_id")?, body(request)?);
    if change.add.len() + change.remove.len() > NAMES_MAX {
        return Err(ApiError::field("add", "must have at most 100 elements together with remove").into());
    }
    let (mut add, mut remove) = (Vec::new(), Vec::new());
    for name in &change.add {
        let user = people::candidates(&context, name).await?.into_iter().find(UserId::is_plain);
        add.push(user.ok_or_else(|| ApiError::field("add", format!("has an unknown user, {name}")))?);
    }
    for name in &change.remove {
        remove.extend(people::meant(&context, name).await?);
    }
    groups(&context).reject_deleted(&add).await?;
    let changed = row(groups(&context).change_members(group, &add, &remove).await?.group);
    match add.first().or(remove.first()) {
        Some(user) => json_about(user, &changed),
        None => json(&changed),
    }
}

/// `POST /admin/user-groups/{group_id}/channels/{thread_id}/attach`
async fn attach(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
) -> Result<Response, Problem> {
    json(&row(groups(&context).attach(id(&params, "group_id")?, id(&params, "thread_id")?).await?))
}

/// `POST /admin/user-groups/{group_id}/channels/{thread_id}/detach`
async fn detach(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
) -> Result<Response, Problem> {
    json(&row(groups(&context).detach(id(&params, "group_id")?, id(&params, "thread_id")?).await?))
}
