//! JSON of API keys, for operators.
//!
//! Owns: what `/admin/keys` takes and answers.
//! Must not know: how keys are kept.

use super::Hidden;
use crate::api::time::Rfc3339;
use serde::{Deserialize, Serialize};

/// Keys of all shards, in an order of the cluster's own. Who shows them as they came reads rows as raw JSON.
#[derive(Debug, Serialize, Deserialize)]
pub struct ApiKeyList<Row = ApiKeyRow> {
    /// The page.
    pub keys: Vec<Row>,
    /// Where the next page begins, if there is more.
    pub next_cursor: Option<String>,
}

/// A key, without its secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiKeyRow {
    /// Whose it is.
    pub user_id: String,
    /// The device that it is.
    pub device_id: String,
    /// What it is for.
    pub name: Option<String>,
    /// What it lets its bearer do.
    pub scopes: Vec<String>,
    /// Where it may be used from; anywhere, if there are none.
    pub networks: Vec<String>,
    /// When it was made.
    pub created_at: Rfc3339,
    /// Until when it is good, if not for ever.
    pub expires_at: Option<Rfc3339>,
    /// When it was last used, to within minutes.
    pub last_used_at: Option<Rfc3339>,
}

/// A key to be made.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct ApiKeyRequest {
    /// Whose: a username of the cluster's own accounts, or a user id.
    pub user: String,
    /// In place of `user`, a user id whatever others are called.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub user_id: Option<String>,
    /// What it is for.
    pub name: Option<String>,
    /// What it lets its bearer do.
    pub scopes: Vec<String>,
    /// Where it may be used from, as `10.0.0.0/8`.
    pub networks: Vec<String>,
    /// For how long it is good, if not for ever.
    pub seconds: Option<u64>,
    /// The display name of an owner who has no profile yet, and who is then marked as a bot.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub display_name: Option<String>,
}

/// A key that was made.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiKeyMade {
    /// Whose it is.
    pub user_id: String,
    /// The device that it is.
    pub device_id: String,
    /// The key, which is never told again.
    pub key: Hidden,
}

/// A key that is no longer good.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiKeyRevoked {
    /// Whose it was.
    pub user_id: String,
    /// The device that it was.
    pub device_id: String,
    /// The number of webhooks that were moved to the key's successor, if the request named one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub moved_webhooks: Option<usize>,
}
