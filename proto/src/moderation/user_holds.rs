//! Legal holds on all one-to-one threads of a user.
//!
//! Owns: their command and queries.
//! Must not know: what a hold preserves, or who is a server admin.
//! Invariants: the hold is a row in the user's shard. Threads receive it in the user's [`crate::member_snapshot::MemberSnapshot`].

use crate::ids::{Millis, ThreadId, UserId};
use crate::retention::LegalHold;

crate::wire_struct! {
    /// Places a user's hold, replaces its reason, or releases it. The gateway has checked that the actor is a server admin.
    pub struct SetUserHold { 1 => user: UserId, 2 => actor: UserId, 3 => held: bool, 4 => reason: Option<String> }
}

crate::wire_struct! {
    /// Lists up to `limit` of a shard's held users, in order of slot and id.
    pub struct UserHoldsQuery {
        1 => after: Option<UserId>,
        2 => limit: u32,
        /// Lists only the holds in this user's tenant. `None` lists those of all tenants.
        2660 [Tenants] => viewer: Option<UserId>,
    }
}

crate::wire_struct! {
    /// A user and the user's hold.
    pub struct HeldUser { 1 => user: UserId, 2 => hold: LegalHold }
}

crate::wire_struct! {
    /// See [`UserHoldsQuery`].
    pub struct UserHolds {
        1 => users: Vec<HeldUser>,
        /// The `after` of the next query, or `None` at the end of the shard.
        2 => next: Option<UserId>,
    }
}

crate::wire_struct! {
    /// Examines a bounded number of a shard's threads for up to `limit` that a user's hold covers.
    pub struct HeldPairsQuery { 1 => user: UserId, 2 => after: Option<ThreadId>, 3 => limit: u32 }
}

crate::wire_struct! {
    /// A one-to-one thread that a user's hold covers.
    pub struct HeldPair {
        1 => thread: ThreadId,
        2 => participants: Vec<UserId>,
        3 => is_readable: bool,
        4 => created_at: Millis,
    }
}

crate::wire_struct! {
    /// See [`HeldPairsQuery`].
    pub struct HeldPairs {
        1 => threads: Vec<HeldPair>,
        /// The `after` of the next query, or `None` at the end of the shard.
        2 => next: Option<ThreadId>,
    }
}
