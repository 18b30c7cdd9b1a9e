//! The results of commands.
//!
//! Owns: the reply to a command, and the table of its bodies.
//! Must not know: how a command is executed.
//! Invariants: the tag of a reply body is used between nodes, so it never changes.

use crate::accounts::{NameHolder, NameSettled, SignedIn};
use crate::asset::KeptAsset;
use crate::barrier::OutboxBarrier;
use crate::error::Refusal;
use crate::export::Export;
use crate::inbox::ThreadSettingsReply;
use crate::keys::{Bundles, KeyCounts};
use crate::leaving::{LeftToErase, MemberErased};
use crate::member_snapshot::{KnownAccess, MemberSnapshot};
use crate::model::{Message, Thread};
use crate::moderation::ReportReply;
use crate::pins::PinsReply;
use crate::profile::ProfileReply;
use crate::request::ReplyType;
use crate::restore::Loaded;

/// The outcome of one command.
pub type CommandResult = Result<Reply, Refusal>;

crate::wire_struct! {
    /// What a command did.
    pub struct Reply {
        /// True when the command's id was seen before: nothing was done, and `body` is the first answer again.
        1 => replayed: bool,
        2 => body: ReplyBody,
        /// The answer may be given once other shards were told what follows from the command.
        3 => barrier: Option<OutboxBarrier>,
    }
}

macro_rules! define_replies {
    ($($tag:literal $([$feature:ident])? => $variant:ident($reply:ty),)*) => {
        crate::wire_enum! {
            /// What there is to say of it.
            pub enum ReplyBody { $($tag $([$feature])? => $variant($reply)),* }
        }

        $(impl ReplyType for $reply {
            fn reply_in(body: ReplyBody) -> Option<Self> {
                match body {
                    ReplyBody::$variant(reply) => Some(reply),
                    _ => None,
                }
            }
        })*
    };
}
define_replies! {
    1 => Thread(ThreadReply),
    2 => Message(MessageReply),
    3 => Done(Done),
    4 => Pins(PinsReply),
    2680 [Tenants] => TenantUserReleased(crate::tenant_usage::TenantUserReleased),
    2800 [ThreadRestore] => RestoredMessages(crate::thread_restore::RestoredMessages),
    660 => Reminder(crate::later::Reminder),
    661 => Scheduled(crate::later::ScheduledMessage),
    662 => Claimed(crate::later::ClaimedMessage),
    5 => MemberSnapshot(MemberSnapshot),
    6 => Access(KnownAccess),
    20 => KeyCounts(KeyCounts),
    21 => Bundles(Bundles),
    720 => UserGroup(crate::user_groups::MembersChanged),
    727 => GroupsFollowed(crate::group_sync::GroupsFollowed),
    728 => GroupRoleSet(crate::group_sync::GroupRoleSet),
    70 => Report(ReportReply),
    2470 [AuditSearch] => Deleted(crate::moderation::DeletedMessage),
    95 => Loaded(Loaded),
    2850 [Standby] => Followed(crate::standby::FollowedShard),
    1884 => OpenedSegment(crate::cold::OpenedSegment),
    110 => Profile(ProfileReply),
    100 => NameHolder(NameHolder),
    102 => NameSettled(NameSettled),
    622 => ChannelClaim(crate::channel_names::ChannelClaim),
    623 => ChannelNaming(crate::channel_names::ChannelNaming),
    106 => SignedIn(SignedIn),
    430 => FactorRejected(crate::two_factor::FactorRejected),
    120 => ThreadSettings(ThreadSettingsReply),
    141 => LeftToErase(LeftToErase),
    142 => MemberErased(MemberErased),
    143 => Export(Export),
    160 => Asset(KeptAsset),
    280 => Task(crate::task::TaskReply),
    285 => SentMessages(crate::message_batch::SentMessages),
    340 => RetentionProgress(crate::retention::RetentionProgress),
    257 => Queued(crate::delivery::Queued),
    310 => Channel(crate::channel::ChannelEntry),
}

crate::wire_struct! {
    /// A thread, after the command.
    pub struct ThreadReply {
        1 => thread: Thread,
        /// Whether the command (or the one it repeats) made it.
        2 => created: bool,
    }
}

crate::wire_struct! {
    /// A message, after the command.
    pub struct MessageReply {
        1 => message: Message,
        /// The `client_seq` was seen before with the same body, under another command id.
        2 => duplicate: bool,
    }
}

crate::wire_struct! {
    /// Nothing to say but that it is done.
    pub struct Done {}
}
