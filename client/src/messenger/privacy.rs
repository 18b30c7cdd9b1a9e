//! The user's privacy settings.
//!
//! Owns: reading and changing them.
//! Must not know: how the server enforces them.

use super::{Messenger, Result};
use serde::{Deserialize, Serialize};
use serde_json::json;

const PATH: &str = "/v1/users/me/privacy";

/// Who can see something about the user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Audience {
    /// All other users.
    Everyone,
    /// No other user.
    Nobody,
}

/// The user's privacy settings.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct Privacy {
    /// Who can see when the user was last online.
    pub last_seen: Audience,
    /// Who can see whether the user is online now.
    pub online_status: Audience,
    /// Who can see which messages the user has read.
    pub read_receipts: Audience,
    /// Who can find the user by name.
    pub search: Audience,
}

/// New values for fields of [`Privacy`]. `None` keeps the current value.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
#[allow(missing_docs, reason = "the fields are those of `Privacy`")]
pub struct PrivacyChange {
    pub last_seen: Option<Audience>,
    pub online_status: Option<Audience>,
    pub read_receipts: Option<Audience>,
    pub search: Option<Audience>,
}

impl Messenger {
    /// Fetches the user's privacy settings.
    ///
    /// # Errors
    /// The request failed.
    pub async fn privacy(&self) -> Result<Privacy> {
        self.request_as("GET", PATH, None).await
    }

    /// Changes some privacy settings, and returns all of them.
    ///
    /// # Errors
    /// The request failed.
    pub async fn set_privacy(&self, change: PrivacyChange) -> Result<Privacy> {
        if change == PrivacyChange::default() {
            return self.privacy().await;
        }
        self.request_as("PUT", PATH, Some(&json!(change))).await
    }
}
