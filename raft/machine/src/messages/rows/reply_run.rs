//! Row of a finished [run of replies](crate::messages::reply_runs).
//!
//! Layout: `2f | thread | last`.
//! Owns: the first and the last event of the run.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change.

use crate::engine::rows::key::row_key;
use messenger_proto::ids::{Seq, ThreadId};

row_key! {
    pub struct ReplyRunKey[0x2f, slot(thread)] => ReplyRunRow { thread: ThreadId, last: Seq }
}

messenger_proto::wire_struct! {
    /// The start of a run.
    pub struct ReplyRunRow { 1 => first: Seq }
}
