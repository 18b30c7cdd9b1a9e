//! The roles that restrict what users can do themselves.
//!
//! Owns: the roles, and which permissions each has.
//! Must not know: where a role is stored or enforced.

crate::wire_code! {
    /// A set of permissions, which a token's claim or the backend chooses for a user.
    #[derive(Default)]
    pub enum UserRole {
        /// Has every permission.
        #[default]
        1 => Member = "member",
        /// Has every permission except publishing channels.
        2 => Collaborator = "collaborator",
        /// Can start one-to-one chats with the members of their threads.
        3 => Contact = "contact",
        /// Can only take part in the threads to which they were added or invited.
        4 => Participant = "participant",
    }
}

/// Something that a role can withhold.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Permission {
    /// See users with whom one shares no thread.
    FindPeople,
    /// List, read and join public channels, whose members would then be visible.
    FindChannels,
    /// Create one-to-one threads.
    StartChats,
    /// Create private channels.
    CreateChannels,
    /// Create public channels, and make channels public.
    PublishChannels,
    /// Create groups, add members, and create invites.
    Invite,
    /// Become the admin of a thread whose last admin has left.
    InheritAdmin,
}

impl UserRole {
    /// Whether the role has a permission.
    #[must_use]
    pub fn allows(self, permission: Permission) -> bool {
        match self {
            Self::Member => true,
            Self::Collaborator => permission != Permission::PublishChannels,
            Self::Contact => permission == Permission::StartChats,
            Self::Participant => false,
        }
    }

    /// The role as a profile stores it, which omits the default.
    #[must_use]
    pub fn stored(self) -> Option<Self> {
        (self != Self::Member).then_some(self)
    }
}

impl Permission {
    /// The action, as it continues "cannot" in an error message.
    #[must_use]
    pub fn action(self) -> &'static str {
        match self {
            Self::FindPeople => "find people",
            Self::FindChannels => "find or join channels",
            Self::StartChats => "start chats",
            Self::CreateChannels => "create channels",
            Self::PublishChannels => "publish channels",
            Self::Invite => "create groups or invite users",
            Self::InheritAdmin => "inherit the admin role",
        }
    }
}
