//! Profiles as Slack's user objects.
//!
//! Owns: the choice of names, and the fields that have no equivalent here.
//! Must not know: who may see a profile.

use super::emoji_name;
use crate::ids;
use messenger_proto::ids::UserId;
use messenger_proto::profile::{Name, Profile};
use messenger_service::integrations::slack_apps::bot_id;
use serde_json::{Value, json};

fn text(name: Option<&Name>) -> Option<&str> {
    name.map(|name| name.text.as_str())
}

/// A user. One who has no profile is named by the id.
pub(crate) fn user(id: &UserId, profile: Option<&Profile>) -> Value {
    let empty = Profile::default();
    let profile = profile.unwrap_or(&empty);
    let name = text(profile.username.as_ref()).unwrap_or(id.as_str());
    let (first, last) = (text(profile.first_name.as_ref()), text(profile.last_name.as_ref()));
    let full = [first, last].into_iter().flatten().collect::<Vec<_>>().join(" ");
    let display_name = text(profile.display_name.as_ref());
    let real_name = if full.is_empty() { display_name.unwrap_or(name) } else { full.as_str() };
    let status_emoji = profile.status_emoji.as_ref().map(|emoji| format!(":{}:", emoji_name(emoji.as_str())));
    let mut object = json!({
        "id": ids::user(id),
        "team_id": ids::TEAM,
        "name": name,
        "real_name": real_name,
        "deleted": profile.deleted || profile.deactivated_at.is_some(),
        "is_bot": profile.is_bot,
        "is_app_user": false,
        "is_admin": false,
        "is_owner": false,
        "is_primary_owner": false,
        "is_restricted": profile.is_guest,
        "is_ultra_restricted": false,
        "tz": "UTC",
        "tz_label": "Coordinated Universal Time",
        "tz_offset": 0,
        "updated": profile.updated_at.0 / 1_000,
        "profile": {
            "team": ids::TEAM,
            "real_name": real_name,
            "real_name_normalized": real_name,
            "display_name": display_name.unwrap_or_default(),
            "display_name_normalized": display_name.unwrap_or_default(),
            "first_name": first.unwrap_or_default(),
            "last_name": last.unwrap_or_default(),
            "status_text": profile.status_message.as_deref().unwrap_or_default(),
            "status_emoji": status_emoji.unwrap_or_default(),
            "status_expiration": profile.status_expires_at.map_or(0, |at| at.0 / 1_000),
        },
    });
    if profile.is_bot {
        object["profile"]["bot_id"] = bot_id(id).into();
    }
    object
}
