//! JSON of third parties' apps, for operators.
//!
//! Owns: what `/admin/apps` takes and answers.
//! Must not know: how apps are kept.

use super::Hidden;
use crate::api::time::Rfc3339;
use serde::{Deserialize, Serialize};

/// Apps of all shards, in an order of the cluster's own. Who shows them as they came reads rows as raw JSON.
#[derive(Debug, Serialize, Deserialize)]
pub struct AppList<Row = AppRow> {
    /// The page.
    pub apps: Vec<Row>,
    /// Where the next page begins, if there is more.
    pub next_cursor: Option<String>,
}

/// An app, without its secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppRow {
    /// Its id, which is also the user that it is where it acts for itself.
    pub client_id: String,
    /// What it calls itself.
    pub name: String,
    /// Where people may be sent back to.
    pub redirect_uris: Vec<String>,
    /// What it may ask for.
    pub scopes: Vec<String>,
    /// Whether it has a secret.
    pub confidential: bool,
    /// When it was registered.
    pub created_at: Rfc3339,
}

/// An app to be registered.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct AppRequest {
    /// What people read.
    pub name: String,
    /// Where people may be sent back to.
    pub redirect_uris: Vec<String>,
    /// What it may ask for.
    pub scopes: Vec<String>,
    /// Whether it runs where it can't keep a secret: on people's own devices, or in a page.
    pub public: bool,
}

/// An app that was registered.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppMade {
    /// Its id.
    pub client_id: String,
    /// Its secret, if it has one, which is never told again.
    pub client_secret: Option<Hidden>,
}

/// An app that is registered no longer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppDeleted {
    /// Which.
    pub client_id: String,
}
