//! Record of the workload for channels.
//!
//! Owns: the shapes of that part of the record.
//! Must not know: how the record was produced, or what is allowed.

use super::Tick;
use super::members::Members;
use super::receipts::Receipt;
use std::collections::BTreeMap;

/// The newest page of the channel's history, read by a user whose join had just been acknowledged.
#[derive(Debug, Clone)]
pub struct Backlog {
    /// The user.
    pub user: String,
    /// Before the request.
    pub began: Tick,
    /// The `seq` of each message.
    pub seqs: Vec<u64>,
    /// Whether the node reported no further page.
    pub complete: bool,
}

/// The whole record of the workload.
#[derive(Debug, Clone, Default)]
pub struct ChannelRecord {
    /// Joins, leaves, messages and deliveries. A user who is not an initial member has a removal at time zero.
    pub members: Members,
    /// What users read after joining.
    pub backlogs: Vec<Backlog>,
    /// The member count that each node reports after the run.
    pub counts: BTreeMap<u16, usize>,
    /// The receipts that each user's device received for the channel.
    pub receipts: BTreeMap<String, Vec<Receipt>>,
}
