//! Row of the scrubber's state.
//!
//! Layout: `f3 | registry slot BE16`.
//! Owns: the key.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::scrub::ScrubState;

row_key! {
    pub struct ScrubStateKey[0xf3, registry()] => ScrubState;
}
