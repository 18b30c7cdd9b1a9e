//! JSON of suspensions and deletions of users.
//!
//! Owns: the JSON of `GET /admin/users/{user_id}`, with which changes are answered too; what a deletion takes and answers.
//! Must not know: what follows from it.

use crate::api::time::Rfc3339;
use serde::{Deserialize, Serialize};

/// A user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserState {
    /// The user.
    pub user_id: String,
    /// Whether it has an account, a profile, an API key or a device with keys, or was ever in a thread; it may have a token all the
    /// same.
    pub known: bool,
    /// With all its devices.
    pub suspended: bool,
    /// Since when, if it is.
    pub since: Option<Rfc3339>,
    /// Those that are suspended by themselves.
    pub devices: Vec<SuspendedDevice>,
    /// When the user was deactivated. Absent for an active user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deactivated_at: Option<Rfc3339>,
    /// The causes of the deactivation: `admin`, `scim`, `ldap`, `saml` or `expiry`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub deactivated_by: Vec<String>,
    /// Whether the user is a service account. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_service: bool,
    /// Bytes that its photos and files take, where the cluster keeps any.
    #[serde(default)]
    pub files_bytes: Option<u64>,
    /// As many as they may take.
    #[serde(default)]
    pub files_bytes_max: Option<u64>,
}

/// A device that is suspended by itself.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SuspendedDevice {
    /// The device.
    pub device_id: String,
    /// Since when.
    pub since: Rfc3339,
}

/// How a user is deleted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct DeletionRequest {
    /// Whether its messages go as well; they are kept otherwise, without a name on them.
    pub erase_messages: bool,
}

/// A user who was deleted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserDeleted {
    /// Nobody is it again.
    pub user_id: String,
}
