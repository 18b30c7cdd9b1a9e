//! Row that lists a deleted thread that can be restored.
//!
//! Layout: `a5 | thread`.
//! Owns: the list of a shard's restorable threads.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change.

use crate::engine::rows::Nothing;
use crate::engine::rows::key::row_key;
use messenger_proto::ids::ThreadId;

row_key! {
    #[derive(Copy)]
    pub struct DeletedThreadKey[0xa5, slot(thread)] => Nothing { thread: ThreadId }
}
