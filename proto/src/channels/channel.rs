//! Channels: server-readable threads with many members.
//!
//! Owns: a channel's settings, the commands and queries that only channels have, and their limits.
//! Must not know: who may join or change a channel, or how its members are indexed.
//! Invariants: no request or response grows with the number of members.

use crate::ids::{DeviceId, Millis, Seq, ThreadId, UserId};
use crate::job::JobKind;
use crate::member_snapshot::KnownAccess;
use crate::model::{Message, Participant, Role, TextChange};

/// The maximum number of members of a channel.
pub const CHANNEL_MEMBERS_MAX: usize = 1_000_000;
/// A larger channel announces the number of its members, instead of each one who joins or leaves.
pub const ANNOUNCED_MEMBERS_MAX: u32 = 250;
/// The maximum number of admins that a channel lists as participants, in addition to the viewer.
pub const LISTED_ADMINS_MAX: usize = 20;
/// The maximum number of default channels.
pub const DEFAULT_CHANNELS_MAX: usize = 20;
/// The maximum number of members whose slash commands a channel offers.
pub const CHANNEL_BOTS_MAX: usize = 249;

/// The kind of the job that adds a new account to the default channels. Its subject is the user.
pub const JOIN_DEFAULT_CHANNELS: JobKind = JobKind::of("join_default_channels");

/// The maximum number of members of a channel, depending on whether [`crate::feature::Feature::LargeChannels`] is active.
#[must_use]
pub const fn members_max(has_large_channels: bool) -> usize {
    if has_large_channels { CHANNEL_MEMBERS_MAX } else { 10_000 }
}

crate::wire_code! {
    /// Who can find and join a channel.
    pub enum ChannelVisibility {
        /// Every user.
        1 => Public = "public",
        /// Only users who are added or invited.
        2 => Private = "private",
    }
}

crate::wire_struct! {
    /// The settings that only a channel has.
    #[derive(Copy)]
    pub struct ChannelSettings {
        1 => visibility: ChannelVisibility,
        /// New accounts join the channel.
        2 => is_default: bool,
        /// The channel is read-only.
        3 => archived: bool,
        /// Members who are not admins see only the admins and themselves.
        4 [LargeChannels] => hides_members: bool,
    }
}

crate::wire_struct! {
    /// A channel's number of members, in the event of a join or a departure.
    #[derive(Copy)]
    pub struct MemberCount {
        /// The number of members after the event. A replay has the current number.
        1 => members: u32,
        /// Members other than the one who joined or left receive only that number.
        2 => is_quiet: bool,
    }
}

crate::wire_struct! {
    /// The part of a thread's description that only a channel has.
    #[derive(Copy)]
    pub struct ChannelInfo { 1 => settings: ChannelSettings, 2 => members: u32 }
}

crate::wire_struct! {
    /// A channel as the directory shows it.
    pub struct ChannelEntry {
        1 => id: ThreadId,
        2 => title: Option<String>,
        3 => description: Option<String>,
        4 => picture: Option<String>,
        5 => settings: ChannelSettings,
        6 => members: u32,
        7 => created_at: Millis,
        8 => created_by: UserId,
        9 => last_message_at: Option<Millis>,
        /// Whether the viewer is a member.
        10 => joined: bool,
    }
}

crate::wire_code! {
    /// The right by which a user joins a channel.
    pub enum JoinBasis {
        /// The channel is public.
        1 => Public = "public",
        /// The channel is a default channel, and the user has never been a member.
        2 => NewAccount = "new_account",
        /// The user is a server admin, and becomes an admin of the channel.
        3 => ServerAdmin = "server_admin",
    }
}

crate::wire_struct! {
    /// Adds a user to a channel without an invitation.
    pub struct JoinChannel {
        1 => thread: ThreadId,
        2 => user: UserId,
        3 => basis: JoinBasis,
        /// The reply to [`crate::command::BeginThread`].
        4 => access: Option<KnownAccess>,
    }
}

crate::wire_struct! {
    /// Changes to a channel. A field that is `None` is unchanged.
    #[derive(Default)]
    pub struct ChannelChange {
        1 => visibility: Option<ChannelVisibility>,
        2 => is_default: Option<bool>,
        3 => archived: Option<bool>,
        4 => title: Option<TextChange>,
        5 => description: Option<TextChange>,
        6 [LargeChannels] => hides_members: Option<bool>,
    }
}

crate::wire_struct! {
    /// Changes a channel.
    pub struct UpdateChannel {
        1 => thread: ThreadId,
        2 => actor: UserId,
        3 => change: ChannelChange,
        /// The actor is a server admin, and need not be a member.
        4 => as_server_admin: bool,
        /// The reply to [`crate::command::BeginThread`], for a server admin.
        5 => access: Option<KnownAccess>,
        620 => name_permit: Option<Box<crate::channel_names::NamePermit>>,
    }
}

crate::wire_struct! {
    /// A position in the directory. The directory is sorted by the fields in this order.
    #[derive(PartialOrd, Ord)]
    pub struct ChannelPlace {
        /// The start of the title, in lower case and of a fixed length.
        1 => name: bytes::Bytes,
        2 => thread: ThreadId,
    }
}

crate::wire_struct! {
    /// To every shard: a page of its channels of one visibility. Answer: [`ChannelsAnswer`].
    pub struct ChannelsQuery {
        1 => viewer: UserId,
        2 => visibility: ChannelVisibility,
        /// Lower-case words, each of which must occur in the title or the description after the shard has folded both.
        3 => words: Vec<String>,
        4 => archived_too: bool,
        5 => after: Option<ChannelPlace>,
        6 => limit: u32,
    }
}

crate::wire_struct! {
    /// A channel and its position in the directory.
    pub struct PlacedChannel { 1 => place: ChannelPlace, 2 => entry: ChannelEntry }
}

crate::wire_struct! {
    /// A shard's part of a page of the directory.
    pub struct ChannelsAnswer {
        1 => channels: Vec<PlacedChannel>,
        /// The last position that was examined, unless the shard has no more channels.
        2 => stopped_at: Option<ChannelPlace>,
    }
}

crate::wire_struct! {
    /// To every shard: its default channels that are not archived. Answer: [`DefaultChannels`].
    pub struct DefaultChannelsQuery {}
}

crate::wire_struct! {
    /// See [`DefaultChannelsQuery`].
    pub struct DefaultChannels {
        1 => threads: Vec<ThreadId>,
        /// The workspace names that those channels have in their metadata.
        2 [WorkspaceName] => workspace_names: Vec<crate::workspace::ChannelWorkspaceName>,
    }
}

crate::wire_struct! {
    /// A channel that is public or has the viewer as a member, with its newest messages. Answer: [`ChannelPreview`].
    pub struct ChannelPreviewQuery {
        1 => thread: ThreadId,
        2 => viewer: UserId,
        3 => device: DeviceId,
        /// The number of messages, up to [`crate::limits::PAGE_MAX`].
        4 => limit: u32,
        /// The users whom the viewer blocks, sorted. The shard knows the block lists only of members.
        5 => blocked: Vec<UserId>,
    }
}

crate::wire_struct! {
    /// See [`ChannelPreviewQuery`].
    pub struct ChannelPreview {
        1 => entry: ChannelEntry,
        /// Newest first.
        2 => messages: Vec<Message>,
    }
}

crate::wire_struct! {
    /// A position in the list of members, which has the admins first and is then sorted by the time of joining.
    #[derive(PartialOrd, Ord)]
    pub struct MemberPlace { 1 => role: Role, 2 => joined: Seq, 3 => user: UserId }
}

crate::wire_struct! {
    /// A page of the members of a thread of any kind. Answer: [`MembersAnswer`].
    pub struct MembersQuery {
        1 => thread: ThreadId,
        2 => viewer: UserId,
        3 => role: Option<Role>,
        /// Only these users, unless the list is empty.
        4 => users: Vec<UserId>,
        5 => after: Option<MemberPlace>,
        6 => limit: u32,
    }
}

crate::wire_struct! {
    /// See [`MembersQuery`].
    pub struct MembersAnswer {
        1 => participants: Vec<Participant>,
        /// The number of members, regardless of the filters.
        2 => members: u32,
        3 => next: Option<MemberPlace>,
    }
}

crate::wire_struct! {
    /// The members of a channel who have slash commands. Answer: [`ChannelBots`].
    pub struct ChannelBotsQuery { 1 => thread: ThreadId, 2 => viewer: UserId }
}

crate::wire_struct! {
    /// Up to [`CHANNEL_BOTS_MAX`] users.
    pub struct ChannelBots { 1 => users: Vec<UserId> }
}
