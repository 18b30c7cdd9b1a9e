//! JSON of Slack apps, for admins and operators.
//!
//! Owns: the responses of `/admin/slack-apps` and `/v1/admin/slack-apps`.
//! Must not know: how apps are stored.

use crate::api::time::Rfc3339;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A Slack app, without its secrets.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "SlackApp")]
pub struct SlackAppRow {
    /// The app id.
    pub id: String,
    /// The name in the manifest.
    pub name: String,
    /// The description in the manifest.
    pub description: Option<String>,
    /// The user id of the bot. Add it to a thread like any other user.
    pub bot_user_id: String,
    /// The scopes of the bot token.
    pub scopes: Vec<String>,
    /// The events that the app receives.
    pub events: Vec<String>,
    /// The slash commands, each with its slash.
    pub commands: Vec<String>,
    /// Whether the app uses Socket Mode instead of HTTP.
    pub socket_mode: bool,
    /// The endpoint of the Events API.
    pub request_url: Option<String>,
    /// Whether that endpoint has answered a challenge.
    pub request_url_verified: bool,
    /// The endpoint of clicks and forms.
    pub interactivity_url: Option<String>,
    /// Why the app receives no events: `unauthorized` or `failing`.
    pub disabled_reason: Option<String>,
    /// When the app was created.
    pub created_at: Rfc3339,
    /// The supported parts of the manifest, as JSON text.
    pub manifest: String,
}

/// All Slack apps.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct SlackAppList {
    /// Oldest first.
    pub apps: Vec<SlackAppRow>,
}

/// The secrets of a Slack app. They cannot be retrieved again.
#[derive(Serialize, Deserialize, JsonSchema)]
pub struct SlackAppCredentials {
    /// The token for the Web API.
    pub bot_token: String,
    /// The token for Socket Mode.
    pub app_token: String,
    /// The secret that signs HTTP requests to the app.
    pub signing_secret: String,
}

/// A Slack app after a change.
#[derive(Serialize, Deserialize, JsonSchema)]
pub struct SavedSlackApp {
    /// The app.
    pub app: SlackAppRow,
    /// Present if the request created or replaced them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub credentials: Option<SlackAppCredentials>,
    /// The parts of the manifest that were ignored or added, or why a verification failed.
    pub warnings: Vec<String>,
}
