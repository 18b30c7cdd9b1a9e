//! Configuration of requests: what becomes of threads that strangers open.
//!
//! Owns: the shape and the default of `[consent]`.
//! Must not know: who is a stranger.

use serde::{Deserialize, Serialize};

/// What strangers may do.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct ConsentConfig {
    /// Whether a thread that a stranger opens with a user, or a group that one takes it into, is a request until the user accepts
    /// it. The same on every node. Left out, it is one where the cluster has accounts of its own: whoever issues all tokens
    /// elsewhere knows who may write to whom.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub requests: Option<bool>,
}

impl ConsentConfig {
    pub(super) fn is_default(&self) -> bool {
        *self == Self::default()
    }

    /// Puts in what a file that says nothing means.
    pub(super) fn settle(&mut self, has_accounts: bool) {
        self.requests.get_or_insert(has_accounts);
    }

    /// Whether it is a request.
    #[must_use]
    pub fn asks(&self) -> bool {
        self.requests.unwrap_or_default()
    }
}
