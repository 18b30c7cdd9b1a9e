//! The end of disappearing messages.
//!
//! Owns: the command that takes messages away whose time has come.
//! Must not know: who keeps the time.

use crate::ids::{Millis, Seq, ThreadId};

crate::wire_struct! {
    /// Takes away what messages say whose time has come; those whose time has not, and those already gone, are left alone.
    pub struct ExpireMessages { 1 => due: Vec<DueMessage> }
}

crate::wire_struct! {
    /// A message and when it disappears.
    pub struct DueMessage { 1 => at: Millis, 2 => thread: ThreadId, 3 => seq: Seq }
}
