//! Tools for users.
//!
//! Owns: `get_me` and `search_users`, and reading the profiles that other results name.
//! Must not know: whose profile a caller may see.

use super::{Tool, given, page_size};
use crate::call::Call;
use crate::views::{Names, Notice, UserView};
use messenger_base::api::error::ApiError;
use messenger_gateway::routes::graphql as rest;
use messenger_proto::ids::UserId;
use messenger_proto::limits::PROFILES_MAX;
use messenger_service::users::profiles;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Reads the profiles of some users. Each batch is charged as the REST request that would read it.
pub(super) async fn names(call: &Call, mut users: Vec<UserId>) -> Result<Names, ApiError> {
    users.sort_unstable();
    users.dedup();
    let mut names = Names::default();
    for batch in users.chunks(PROFILES_MAX) {
        call.admit("listUsers").await?;
        names.extend(profiles::without_presence(call.actor(), batch).await?);
    }
    Ok(names)
}

#[derive(Deserialize, JsonSchema)]
pub(super) struct GetMe {}

impl Tool for GetMe {
    const NAME: &'static str = "get_me";
    const TITLE: &'static str = "Get the signed-in user";
    const ABOUT: &'static str = "Returns the id and the names of the user on whose behalf you act.";
    const OPERATION: &'static str = "getMe";
    type Output = UserView;

    async fn run(self, call: &Call) -> Result<UserView, ApiError> {
        let user = &call.identity().user;
        Ok(names(call, vec![user.clone()]).await?.view(user))
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct SearchUsers {
    /// The beginning of a name or a username.
    query: String,
    /// The maximum number of users. The default is 20.
    #[schemars(range(min = 1, max = 50))]
    limit: Option<u32>,
    /// The `next_cursor` of the previous page.
    cursor: Option<String>,
}

#[derive(Serialize, JsonSchema)]
#[allow(clippy::struct_field_names, reason = "the fields are the members of the JSON result")]
pub(super) struct Users {
    notice: Notice,
    users: Vec<UserView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    next_cursor: Option<String>,
}

impl Tool for SearchUsers {
    const NAME: &'static str = "search_users";
    const TITLE: &'static str = "Search for users";
    const ABOUT: &'static str = "Finds users by name. Use their ids to mention them, or to search for their messages.";
    const OPERATION: &'static str = "searchUsers";
    type Output = Users;

    async fn run(self, call: &Call) -> Result<Users, ApiError> {
        let (cursor, limit) = (given(self.cursor), page_size(self.limit)?);
        let page = rest::search_users(&call.gateway, call.identity(), &self.query, cursor, limit).await?;
        let users = page.items.iter().map(|seen| UserView::of(&seen.user, Some(&seen.profile))).collect();
        Ok(Users { notice: Notice::default(), users, next_cursor: page.next })
    }
}
