//! The settings of the workspace that a cluster hosts.
//!
//! Owns: their command, query and limits.
//! Must not know: who is a server admin.

/// The maximum length of the workspace's name, in bytes.
pub const WORKSPACE_NAME_MAX: usize = 256;

/// The metadata key in which a default channel has the workspace's name. Release 0.5.0 stored the name only there.
pub const WORKSPACE_NAME_KEY: &str = "messenger.workspace";

crate::wire_struct! {
    /// The workspace's settings.
    #[derive(Default)]
    pub struct Workspace { 1 => name: Option<String> }
}

crate::wire_struct! {
    /// Sets or removes the workspace's name. The proposer has checked the caller's authority.
    pub struct SetWorkspaceName {
        1 => name: Option<String>,
        /// An existing name is kept.
        2 => only_if_absent: bool,
    }
}

crate::wire_struct! {
    /// The value of [`WORKSPACE_NAME_KEY`] in a default channel.
    pub struct ChannelWorkspaceName {
        /// When the channel was created. The oldest channel names the workspace.
        1 => created_at: crate::ids::Millis,
        /// The value, as compact JSON.
        2 => json: String,
    }
}

crate::wire_struct! {
    /// Reads the [`Workspace`].
    pub struct WorkspaceQuery {}
}
