//! Row of the workspace's settings.
//!
//! Layout: `5e | slot BE16`, with the slot of the cluster's registries.
//! Owns: the settings.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::workspace::Workspace;

row_key! {
    #[derive(Copy)]
    pub struct WorkspaceKey[0x5e, registry()] => Workspace;
}
