//! The methods about users, bots and the workspace.
//!
//! Owns: their arguments and responses.
//! Must not know: which profiles the bot may see.

use super::listing::{QUERIES_MAX, page, page_size};
use super::{Call, Outcome, SlackError};
use crate::{ids, render};
use messenger_gateway::routes::slack_api;
use messenger_proto::ephemeral::PresenceStatus;
use messenger_proto::error::ErrorCode as E;
use messenger_service::integrations::slack_apps::{App, app_id, bot_id};
use messenger_service::users::profiles::{self, SeenUser};
use serde_json::{Value, json};

const TEAM_NAME: &str = "Messenger";

fn described(seen: &SeenUser) -> Value {
    render::user(&seen.user, Some(&seen.profile))
}

/// The user in the argument `user`, or else the bot.
async fn user(call: Call<'_>) -> Result<SeenUser, SlackError> {
    let id = call.args.text("user").map_or_else(|| Some(call.identity().user.clone()), |id| ids::parse_user(&id));
    let id = id.ok_or_else(|| SlackError::new("user_not_found"))?;
    let seen = profiles::one(call.actor(), id, call.gateway().now()).await;
    seen.map_err(|error| SlackError::naming(error, &[(E::NotFound, "user_not_found")]))
}

pub(super) async fn auth_test(call: Call<'_>) -> Outcome {
    crate::auth::note_base_url(call.slack, call.caller).await;
    let bot = described(&profiles::own(call.actor(), call.gateway().now()).await?);
    Ok(json!({
        "url": format!("{}/", call.caller.base_url),
        "team": TEAM_NAME,
        "team_id": ids::TEAM,
        "user": bot["name"],
        "user_id": bot["id"],
        "bot_id": bot_id(&call.identity().user),
        "is_enterprise_install": false,
    }))
}

pub(super) async fn team(call: Call<'_>) -> Outcome {
    let url = format!("{}/", call.caller.base_url);
    Ok(json!({ "team": { "id": ids::TEAM, "name": TEAM_NAME, "url": url, "domain": "messenger", "icon": {} } }))
}

pub(super) async fn info(call: Call<'_>) -> Outcome {
    call.args.required("user")?;
    Ok(json!({ "user": described(&user(call).await?) }))
}

pub(super) async fn profile(call: Call<'_>) -> Outcome {
    let user = described(&user(call).await?);
    Ok(json!({ "profile": user["profile"] }))
}

pub(super) async fn presence(call: Call<'_>) -> Outcome {
    let is_active = user(call).await?.status == Some(PresenceStatus::Online);
    Ok(json!({ "presence": if is_active { "active" } else { "away" } }))
}

pub(super) async fn list(call: Call<'_>) -> Outcome {
    let limit = call.args.limit(1_000)?;
    let (mut members, mut cursor) = (Vec::new(), call.args.text("cursor").map(String::from));
    for _ in 0..QUERIES_MAX {
        let size = page_size(limit, members.len());
        let found = slack_api::list_users(call.gateway(), call.identity(), cursor, size).await?;
        members.extend(found.items.iter().map(described));
        cursor = found.next;
        if cursor.is_none() || members.len() >= limit {
            break;
        }
    }
    Ok(page("members", members, cursor))
}

pub(super) async fn bot(call: Call<'_>) -> Outcome {
    let not_found = || SlackError::new("bot_not_found");
    let id = call.args.required("bot")?;
    let id = id.strip_prefix('B').and_then(|digits| format!("A{digits}").parse().ok()).ok_or_else(not_found)?;
    let app = App::find(call.gateway().router(), id, call.gateway().deadline()).await?.ok_or_else(not_found)?;
    let seen = profiles::one(call.actor(), app.bot, call.gateway().now()).await?;
    let user = described(&seen);
    Ok(json!({
        "bot": {
            "id": bot_id(&seen.user),
            "app_id": app_id(&seen.user),
            "user_id": user["id"],
            "name": user["real_name"],
            "deleted": user["deleted"],
            "updated": user["updated"],
            "icons": {},
        },
    }))
}
