//! The methods that read user groups.
//!
//! Owns: their arguments and Slack's user group object.
//! Must not know: how groups are changed.
//! Invariants: these methods have no cursor in Slack, so a response is complete or an error.

use super::args::invalid;
use super::{Call, Outcome, SlackError};
use crate::ids;
use futures_util::future::try_join_all;
use messenger_proto::error::{ErrorCode as E, Refusal};
use messenger_proto::user_groups::{GROUP_MEMBERS_MAX, GROUPS_PAGE_MAX};
use messenger_service::actor::Actor;
use messenger_service::organization::groups::{self, GroupFilter, GroupSource, Groups, UserGroup};
use serde_json::{Value, json};

/// The maximum number of groups in a list that includes their members.
const EXPANDED_MAX: usize = 1_000;
/// The number of groups whose members are read concurrently.
const READS_MAX: usize = 16;

/// The groups, unless the bot is a guest.
pub(super) async fn readable(bot: Actor<'_>) -> Result<Groups<'_>, Refusal> {
    groups::check_reader(bot).await?;
    Ok(Groups { router: bot.router, source: GroupSource::Manual, deadline: bot.deadline })
}

/// The attached channels are omitted, because they can be private.
fn described(group: &UserGroup) -> Value {
    json!({
        "id": ids::group(group.id),
        "team_id": ids::TEAM,
        "is_usergroup": true,
        "is_subteam": true,
        "is_external": false,
        "is_idp_group": group.source != GroupSource::Manual,
        "name": group.name,
        "handle": group.handle,
        "description": group.description.as_deref().unwrap_or_default(),
        "date_create": group.created_at.0 / 1_000,
        "date_update": group.updated_at.0 / 1_000,
        "date_delete": 0,
        "auto_type": null,
        "auto_provision": false,
        "created_by": "",
        "updated_by": "",
        "deleted_by": null,
        "prefs": { "channels": [], "groups": [] },
        "user_count": group.members,
        "channel_count": 0,
    })
}

/// `usergroups.list`
pub(super) async fn list(call: Call<'_>) -> Outcome {
    let (groups, mut all, mut after) = (readable(call.actor()).await?, Vec::new(), None);
    loop {
        let page = groups.list(GroupFilter { after, limit: GROUPS_PAGE_MAX, ..GroupFilter::default() }).await?;
        all.extend(page.groups);
        after = page.next;
        if after.is_none() {
            break;
        }
    }
    let mut objects: Vec<Value> = all.iter().map(described).collect();
    if call.args.flag("include_users") == Some(true) {
        if all.len() > EXPANDED_MAX || all.iter().map(|group| group.members as usize).sum::<usize>() > GROUP_MEMBERS_MAX
        {
            return Err(invalid(
                "include_users supports up to 1,000 groups and 100,000 members; use usergroups.users.list",
            ));
        }
        for (some, objects) in all.chunks(READS_MAX).zip(objects.chunks_mut(READS_MAX)) {
            let reads: Vec<_> = some.iter().map(|group| groups.all_members(group.id)).collect();
            for (users, object) in try_join_all(reads).await?.into_iter().zip(objects) {
                object["users"] = users.iter().map(ids::user).collect();
            }
        }
    }
    Ok(json!({ "usergroups": objects }))
}

/// `usergroups.users.list`
pub(super) async fn members(call: Call<'_>) -> Outcome {
    const UNKNOWN: &str = "no_such_subteam";
    let id = ids::parse_group(&call.args.required("usergroup")?).ok_or_else(|| SlackError::new(UNKNOWN))?;
    let users = readable(call.actor()).await?.all_members(id).await;
    let users = users.map_err(|error| SlackError::naming(error, &[(E::NotFound, UNKNOWN)]))?;
    Ok(json!({ "users": users.iter().map(ids::user).collect::<Value>() }))
}
