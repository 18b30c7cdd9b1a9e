//! The settings of the workspace that a cluster hosts.
//!
//! Owns: their command, query and limits.
//! Must not know: who is a server admin.

/// The maximum length of the workspace's name, in bytes.
pub const WORKSPACE_NAME_MAX: usize = 256;

crate::wire_struct! {
    /// The workspace's settings.
    #[derive(Default)]
    pub struct Workspace { 1 => name: Option<String> }
}

crate::wire_struct! {
    /// Sets or removes the workspace's name. The gateway has checked that the caller is a server admin.
    pub struct SetWorkspaceName { 1 => name: Option<String> }
}

crate::wire_struct! {
    /// Reads the [`Workspace`].
    pub struct WorkspaceQuery {}
}
