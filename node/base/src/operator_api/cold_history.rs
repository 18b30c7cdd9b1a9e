//! Cold history, for operators.
//!
//! Owns: the request and the response of `/admin/cold-history`.
//! Must not know: how messages are offloaded.

use serde::{Deserialize, Serialize};

/// The body of `POST /admin/cold-history/on`.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ColdHistoryRequest {
    /// The age at which messages move to file storage.
    pub after_seconds: u64,
}

/// The state of the feature.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ColdHistoryState {
    /// Old messages move to file storage.
    On,
    /// They are being moved back.
    Recalling,
    /// All messages are on the nodes.
    Off,
}

/// The response of `GET /admin/cold-history`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ColdHistoryStatus {
    /// The state.
    pub state: ColdHistoryState,
    /// The age at which messages move to file storage, while the feature is on.
    pub after_seconds: Option<u32>,
    /// The number of messages in file storage.
    pub messages: u64,
    /// Their size.
    pub bytes: u64,
    /// This cluster's folder in file storage.
    pub folder: Option<String>,
    /// Why this node cannot use file storage for cold history. Segments are not checked.
    pub storage_error: Option<String>,
}

/// The body of `POST /admin/cold-history/discard`.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ColdDiscardRequest {
    /// The id of the segment.
    pub segment: String,
    /// Without it, the lost blocks are only reported.
    #[serde(default)]
    pub confirm: bool,
}

/// The response to a [`ColdDiscardRequest`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ColdDiscardReport {
    /// The threads of the lost blocks.
    pub threads: Vec<String>,
    /// The number of blocks that were discarded.
    pub discarded: usize,
    /// The number of lost blocks that remain.
    pub remaining: usize,
}
