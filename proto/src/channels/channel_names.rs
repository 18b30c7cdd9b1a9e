//! Unique names of public channels.
//!
//! A name's shard records the last channel that claimed the name. To take the claim over, a node first revokes the holder's permits in
//! the holder's shard, and checks that the holder does not have the name. A command that was delayed, or whose node crashed, can
//! therefore never apply a name that another channel has claimed since.
//!
//! Owns: the claims, the permits, and the query that finds channels by name.
//! Must not know: how names are normalized. A node does that, because builds may differ in their Unicode version.
//! Invariants: claims are never released: the channels' titles decide whether a name is in use. Each tenant has separate names.

use crate::accounts::NameId;
use crate::channel::ChannelPlace;
use crate::ids::{TenantId, ThreadId};

crate::wire_struct! {
    /// Part of a command that may give a public channel a new name. Without it, the name is not checked.
    #[derive(Default)]
    pub struct NamePermit {
        /// The title that was claimed, if any.
        1 => title: Option<String>,
        /// [`ChannelNaming::epoch`] before the claim was made.
        2 => epoch: u64,
    }
}

crate::wire_struct! {
    /// To a thread's shard. Answer: [`ChannelNaming`].
    pub struct ChannelNamingQuery { 1 => thread: ThreadId }
}

crate::wire_struct! {
    /// To a thread's shard: revokes all earlier permits, even if the thread does not exist. Reply: [`ChannelNaming`].
    pub struct RevokeNamePermits { 1 => thread: ThreadId }
}

crate::wire_struct! {
    /// The name of a thread, which need not exist.
    pub struct ChannelNaming {
        1 => title: Option<String>,
        2 => is_public: bool,
        /// Increases when permits are revoked, and when one is used to change a channel.
        3 => epoch: u64,
    }
}

crate::wire_struct! {
    /// To a name's shard: claims it if it is unclaimed, if `thread` holds it, or if the number of the current claim is `instead_of`.
    pub struct ClaimChannelName { 1 => name: NameId, 2 => thread: ThreadId, 3 => instead_of: Option<u64> }
}

crate::wire_struct! {
    /// The claim after [`ClaimChannelName`].
    pub struct ChannelClaim {
        1 => thread: ThreadId,
        /// Increases with every successful claim of the name.
        2 => number: u64,
        3 => age_ms: u64,
    }
}

crate::wire_struct! {
    /// To every shard: whether one of its public channels other than `except` has a name. Answer: [`NameInUse`].
    pub struct NameInUseQuery {
        /// One of the normalized forms of a title.
        1 => name: String,
        2 => except: ThreadId,
        3 => after: Option<ChannelPlace>,
        /// The tenant whose channels are examined.
        2620 [Tenants] => tenant: Option<TenantId>,
    }
}

crate::wire_struct! {
    /// See [`NameInUseQuery`].
    pub struct NameInUse {
        1 => found: bool,
        /// The last position that was examined, if the shard has more channels.
        2 => stopped_at: Option<ChannelPlace>,
    }
}
