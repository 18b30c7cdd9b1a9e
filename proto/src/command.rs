//! Commands of a shard's log, and the batches in which they are replicated.
//!
//! Owns: commands and their batches.
//! Must not know: how a command is carried out.
//! Invariants: a command carries everything that applying it needs (time comes with the batch, entropy with the id), so
//! every replica computes the same rows; a batch's replies stand in the order of its commands.

use crate::accounts::{
    ChangeAccount, ClaimName, CreateAccount, EndSignIns, NameHolder, NameSettled, RefreshSignIn, ReleaseName,
    SettleName, SignIn, SignedIn,
};
use crate::api_key::{CreateApiKey, DeleteApiKey, NoteApiKeyUse};
use crate::app::{CreateApp, DeleteApp};
use crate::asset::{
    AssetId, AttachAsset, BeginAsset, DeleteAsset, DetachAsset, EndAsset, ExtendAsset, ForgetAsset,
    ForgetReleasedAssets, KeptAsset, ProcessedAsset,
};
use crate::emoji::Emoji;
use crate::envelope::Envelopes;
use crate::expiry::ExpireMessages;
use crate::export::{BeginExport, CountExport, Export};
use crate::ids::{ClientSeq, CommandId, DeviceId, MessageId, Millis, Position, Seq, ThreadId, UserId};
use crate::inbox::{SetContacts, SetThreadSettings, ThreadSettingsReply};
use crate::job::{DropJob, NewJob, RetryJob, SettleJob};
use crate::keys::{Bundles, DeleteDevice, KeyCounts, ListDevice, PublishKeys, TakePrekeys};
use crate::leaving::{DeleteUser, EraseMember, EraseUser, LeftToErase, MemberErased};
use crate::member_snapshot::{
    KnownAccess, MemberSnapshot, MemberSnapshotDelivered, NewMember, TellAccess, UpdateMemberSnapshot,
};
use crate::meta::MetaCommand;
use crate::model::{ContentType, Encryption, PresenceAudience, SearchAudience, ThreadKind};
use crate::moderation::{FileReport, ReportReply, Suspend};
use crate::name_upgrade::UpgradeNames;
use crate::pins::{PinMessage, PinsReply};
use crate::privacy::UpdatePrivacy;
use crate::private_data::ChangeData;
use crate::profile::{BeginProfile, ProfileReply, UpdateProfile};
use crate::push::{DropPushTarget, SetPushPreferences, SetPushTarget};
use crate::request::Operation;
use crate::restore::{LoadRows, Loaded};
use crate::thread_update::UpdateThread;
use crate::trace::SpanName;
use crate::version::Version;
use crate::wake::{EndWake, Notify, Wake, WithdrawNotification};
use crate::weight::{
    BASE, ITEM, of_change, of_delivered, of_keys, of_member_snapshot, of_new_thread, of_profile, of_profile_change,
    of_sent, of_text, of_texts, of_upgraded_names,
};
use crate::wire::{Field, read_key, skip};
use bytes::Bytes;

pub use crate::barrier::{AllBarrier, MarksBarrier, MemberSnapshotBarrier, OutboxBarrier, ThreadBarrier};
pub use crate::command_result::{CommandResult, Done, MessageReply, Reply, ReplyBody, ThreadReply};

crate::wire_struct! {
    /// One log entry: the commands that waited together at a shard's leader.
    pub struct CommandBatch {
        /// Those of its commands that are traced; they do what the others do. It stands first.
        4 => traced: Vec<TracedCommand>,
        /// The leader's hybrid clock when it made the batch.
        1 => stamp: Millis,
        /// The version in force as the leader knew it. It stands before the commands.
        3 => version: Version,
        /// The cluster's history as the leader knew it.
        5 [Timelines] => history: Option<crate::timeline::HistoryStamp>,
        2 => commands: Vec<Command>,
    }
}

impl CommandBatch {
    /// The version of an encoded batch, whose commands may be unreadable here.
    #[must_use]
    pub fn version_of(batch: &Bytes) -> Version {
        const VERSION: u32 = 3;
        const COMMANDS: u32 = 2;
        let (mut rest, mut version) = (batch.clone(), None);
        while let Ok(Some((tag, wire_type))) = read_key(&mut rest) {
            let read = match tag {
                COMMANDS => break,
                VERSION => Version::merge(&mut version, wire_type, &mut rest),
                _ => skip(tag, wire_type, &mut rest),
            };
            if read.is_err() {
                break;
            }
        }
        version.unwrap_or(Version::FIRST)
    }
}

crate::wire_struct! {
    /// A command of a batch, by its position, and the span that led to it.
    pub struct TracedCommand { 1 => position: u32, 2 => span: SpanName }
}

crate::wire_code! {
    /// How long a command's id is remembered.
    pub enum Retention {
        /// For [`crate::limits::KEYED_RETENTION`]: a client's Idempotency-Key.
        1 => Keyed = "keyed",
        /// For [`crate::limits::MINTED_RETENTION`]: a gateway's own retries.
        2 => Minted = "minted",
        /// Not at all: the operation is idempotent by itself.
        3 => None = "none",
    }
}

crate::wire_struct! {
    /// An operation with its identity.
    pub struct Command {
        /// Also the source of the entropy in the ids it makes.
        1 => id: CommandId,
        2 => retention: Retention,
        /// Hash of the request's canonical body: the same id with another hash is refused. See also [`Self::is_holdable`].
        3 => body_hash: u64,
        /// Under whose token it was asked for; `None` for what the cluster does by itself.
        5 => bearer: Option<Bearer>,
        /// A random number that is the same in all attempts of one router call, so that the shard can distinguish the router's own
        /// retry from a client's repeated request. It is zero for commands that bypass the router.
        6 => nonce: u32,
        4 => op: Op,
    }
}

crate::wire_struct! {
    /// The device that bears a token; whose device it is, the operation says.
    pub struct Bearer { 1 => device: DeviceId, 2 => issued_at: Millis }
}

/// Makes `Op` of a table of commands, with what [`crate::request`] promises of each.
#[doc(hidden)]
#[macro_export]
macro_rules! define_commands {
    ($($tag:literal => $variant:ident($op:ty) -> $reply:ty, $feature:ident, $key:ident $(, $weight:expr)?;)*) => {
        $crate::wire_enum! {
            /// What to do.
            pub enum Op { $($tag [$feature] => $variant($op)),* }
        }

        $crate::targets!(Op: $($variant $key)*);

        impl Op {
            /// About how many bytes it takes.
            #[must_use]
            pub fn weight(&self) -> usize {
                BASE + match self {
                    $(Self::$variant(_op) => 0 $(+ {
                        let weight: fn(&$op) -> usize = $weight;
                        weight(_op)
                    })?,)*
                }
            }
        }

        $(
            impl From<$op> for Op {
                fn from(op: $op) -> Self {
                    Self::$variant(op)
                }
            }

            impl Operation for $op {
                type Reply = $reply;
            }

            $crate::routed!($key $op);
        )*
    };
}
crate::command_table!(define_commands);

impl Command {
    /// A version that is certainly active, because the command's sender relies on it.
    #[must_use]
    pub fn in_force(&self) -> Version {
        // Routers send a command only after they have seen its version.
        let stated = match &self.op {
            Op::UpdateMemberSnapshot(op) => Some(op.snapshot.in_force),
            Op::OutboxDelivered(op) => op.members.iter().map(|new| new.snapshot.in_force).max(),
            _ => None,
        };
        self.requires().max(stated.unwrap_or_default())
    }
}

impl Op {
    /// The version that its feature and the features of its fields require.
    #[must_use]
    pub fn since(&self) -> Version {
        self.requires()
    }
}

crate::wire_struct! {
    /// Has the command's id and body remembered, and does nothing else: for a request whose own shard depends on its
    /// body, so that the id under another body is refused wherever that one would go.
    pub struct ClaimKey {}
}

crate::wire_struct! {
    /// Deletes the [`ClaimKey`] of a rejected request, so that its key can be used with another body. It has no effect on the
    /// record of an executed command, or on the claim of another body.
    pub struct ReleaseKey {
        /// The id of the claim.
        1 => id: CommandId,
        /// The body that it was claimed for.
        2 => body_hash: u64,
    }
}

crate::wire_struct! {
    /// To a user's shard, before a thread's is asked to make one: from now on that one is told what changes of the user's
    /// access.
    pub struct BeginThread { 1 => user: UserId, 2 => thread: ThreadId }
}

crate::wire_struct! {
    /// Makes a thread, or answers with the one that exists under the id.
    pub struct CreateThread {
        1 => thread: ThreadId,
        2 => kind: ThreadKind,
        3 => creator: UserId,
        /// Without the creator, without repeats.
        4 => others: Vec<UserId>,
        5 => title: Option<String>,
        6 => description: Option<String>,
        /// What [`BeginThread`] was answered with.
        7 => access: Option<KnownAccess>,
        /// Those of the others for whom it is a request: the creator is a stranger to them.
        8 => requests: Vec<UserId>,
        9 => encryption: Encryption,
        /// Ignored if the thread exists.
        35 => metadata: Option<crate::metadata::Metadata>,
        /// Set exactly if the kind is a channel.
        30 => channel: Option<crate::channel::ChannelSettings>,
        620 => name_permit: Option<Box<crate::channel_names::NamePermit>>,
        /// The first entry of a signed group's membership log.
        860 => membership: Option<Box<crate::membership_log::MembershipEntry>>,
        /// Set exactly if the creator is a backend, which does not become a member.
        2600 [Tenants] => managed: Option<Box<crate::backend::ManagedThread>>,
    }
}

crate::wire_struct! {
    /// Adds members; those present already stay as they are.
    pub struct AddParticipants {
        1 => thread: ThreadId,
        2 => actor: UserId,
        3 => users: Vec<UserId>,
        /// As in [`CreateThread`].
        4 => requests: Vec<UserId>,
        /// The new members of a server-readable group also see its earlier messages.
        5 [SharedHistory] => shares_history: bool,
    }
}

crate::wire_struct! {
    /// Removes a member, or lets it leave.
    pub struct RemoveParticipant { 1 => thread: ThreadId, 2 => actor: UserId, 3 => user: UserId }
}

crate::wire_struct! {
    /// Stores a message.
    pub struct SendMessage {
        1 => thread: ThreadId,
        2 => sender: UserId,
        3 => device: DeviceId,
        4 => client_seq: ClientSeq,
        /// Empty when there are envelopes, unless they name a device list.
        5 => ciphertext: Bytes,
        6 => content_type: ContentType,
        7 => attachments: Vec<String>,
        8 => reply_to: Option<MessageId>,
        /// Seconds after which it disappears, up to [`crate::limits::TTL_MAX`]; `None` for never.
        9 => ttl_s: Option<u32>,
        /// A ciphertext for each device, in place of one for all.
        10 => envelopes: Option<Envelopes>,
        /// The attachments that the cluster stores.
        11 => assets: Vec<AssetId>,
        /// One of them is missing: only a repeat of what was sent is answered.
        12 => lacks_asset: bool,
        /// How it makes itself heard; `None` as usual.
        13 => notify: Option<Notify>,
        /// `ciphertext` is UTF-8 text for a readable thread.
        14 => readable: bool,
        /// The bot whose slash command the text starts with.
        15 => invokes: Option<UserId>,
        40 => extras: Option<Box<crate::replies::SendExtras>>,
    }
}

crate::wire_struct! {
    /// Replaces what a message says.
    pub struct EditMessage {
        1 => id: MessageId,
        2 => actor: UserId,
        /// Empty when there are envelopes, unless they name a device list.
        3 => ciphertext: Bytes,
        4 => envelopes: Option<Envelopes>,
        /// The actor's; commands of before there were envelopes name none.
        5 => device: Option<DeviceId>,
        /// As [`SendMessage::readable`].
        6 => readable: bool,
        /// Why the message was edited.
        7 => reason: Option<String>,
        /// The cluster's limits, or `None` for the defaults.
        660 => cluster_limits: Option<crate::thread_limits::Limits>,
        /// The JSON of the new card. `None` removes the card.
        800 => card: Option<String>,
        /// The JSON from which a Slack app's text and card were converted.
        1870 => slack_source: Option<String>,
    }
}

crate::wire_struct! {
    /// Takes away what a message says; a message that was deleted stays so.
    pub struct DeleteMessage {
        1 => id: MessageId,
        2 => actor: UserId,
        /// The actor moderates the whole cluster, and need not be in the thread.
        3 => moderates: bool,
        /// The cluster's limits, or `None` for the defaults.
        660 => cluster_limits: Option<crate::thread_limits::Limits>,
    }
}

crate::wire_struct! {
    /// Puts an emoji of a member's on a message, or takes it off.
    pub struct React {
        1 => id: MessageId,
        2 => actor: UserId,
        3 => emoji: Emoji,
        4 => present: bool,
        /// As [`EditMessage::device`].
        5 => device: Option<DeviceId>,
    }
}

crate::wire_struct! {
    /// Moves a member's read watermark, and with it the delivery watermark.
    pub struct MarkRead {
        1 => thread: ThreadId,
        2 => user: UserId,
        3 => up_to: MessageId,
        /// The user's device that read, if the caller named one.
        4 => device: Option<DeviceId>,
    }
}

crate::wire_struct! {
    /// What the devices of one gateway took since its last acknowledgement to this shard.
    pub struct Acknowledge { 1 => items: Vec<Acknowledgement> }
}

crate::wire_struct! {
    /// One device's progress in one thread; ignored when its user never was a member, and cut to what it saw of it.
    pub struct Acknowledgement {
        1 => thread: ThreadId,
        2 => user: UserId,
        3 => device: DeviceId,
        /// The user has every message up to here; 0 when nothing new was delivered.
        4 => delivered: Seq,
        /// The device's position to keep; `None` leaves what is stored.
        5 => position: Option<Position>,
    }
}

crate::wire_struct! {
    /// Drops outbox rows that their receivers have applied, and takes what those answered.
    pub struct OutboxDelivered { 1 => rows: Vec<OutboxKey>, 2 => members: Vec<NewMember> }
}

crate::wire_struct! {
    /// Names one outbox row: the change to `user`'s index that event `seq` of `thread` made.
    pub struct OutboxKey { 1 => thread: ThreadId, 2 => seq: Seq, 3 => user: UserId }
}

crate::wire_struct! {
    /// To a user's shard: the user is, or is no longer, a member of a thread.
    pub struct IndexMembership {
        1 => user: UserId,
        2 => thread: ThreadId,
        /// The thread event that changed it; a lower one than stored is ignored.
        3 => source_seq: Seq,
        4 => present: bool,
        /// The thread is a request that the user has not accepted.
        5 => requested: bool,
        /// The server can read the thread.
        6 => readable: bool,
        /// The thread is a channel.
        30 => channel: bool,
        /// If set, the membership is unchanged: the thread reports its latest activity to a service account.
        50 => active_at: Option<Millis>,
        /// If set, the membership is unchanged: the thread marks the user, which ends the dormancy that began at this time.
        51 [Dormancy] => mark: Option<Millis>,
    }
}

crate::wire_struct! {
    /// To a user's shard: who may see whether the user is there, and who finds it.
    pub struct SetPrivacy {
        1 => user: UserId,
        2 => presence: PresenceAudience,
        /// `None` leaves it as it is.
        3 => search: Option<SearchAudience>,
    }
}

crate::wire_struct! {
    /// To a user's shard: the user keeps another one away, or does so no longer.
    pub struct SetBlock { 1 => user: UserId, 2 => other: UserId, 3 => present: bool }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::Wire;

    #[test]
    fn a_batch_s_version_is_read_though_its_commands_can_t_be() {
        for version in [Version::FIRST, Version(9)] {
            let mut batch =
                CommandBatch { traced: vec![], stamp: Millis(7), version, commands: vec![], history: None }.to_wire();
            // A command with an operation that is not known here.
            batch.extend([0x12, 4, 0x0a, 2, 0x22, 0]);
            assert!(CommandBatch::from_wire(&batch).is_err());
            assert_eq!(CommandBatch::version_of(&batch.into()), version);
        }
        assert_eq!(CommandBatch::version_of(&Bytes::from_static(b"\xff\xff")), Version::FIRST);
    }
}
