//! Snapshot of a member for the shards of its threads: its devices, their write access, and its blocks.
//!
//! Owns: the form in which a user's shard tells the shards of the user's threads which devices it has, which of them
//! may not write, and whom it blocks.
//! Must not know: keys, threads' rules.
//! Invariants: a member snapshot is whole, never a change to one, so the highest version is all there is to know.

use crate::command::Bearer;
use crate::error::ErrorCode;
use crate::ids::{DeviceId, Millis, RegistrationId, ThreadId, UserId};
use crate::profile::Profile;
use crate::version::Version;

crate::wire_struct! {
    /// A user as its threads know it.
    #[derive(Default)]
    pub struct MemberSnapshot {
        /// Grows with every change; 0 when there never was anything to tell.
        1 => version: u64,
        /// The version in which a device came, went, or changed its registration or identity last.
        2 => devices_version: u64,
        /// Devices that have keys published, in order of name, up to [`crate::limits::USER_DEVICES_MAX`] and the backup device.
        3 => devices: Vec<SnapshotDevice>,
        /// Whom the user blocks, in order of name, at most [`crate::limits::USER_BLOCKS_MAX`].
        4 => blocks: Vec<UserId>,
        /// Which devices may not write; `None` when all may.
        5 => access: Option<Access>,
        /// The version of the user's shard. The shards of threads adopt it before they apply the member snapshot.
        6 => in_force: Version,
        /// The version in which its profile changed last; 0 when it never had one.
        7 => profile_version: u64,
        /// What it says of itself, for its threads to tell.
        8 => profile: Option<Box<Profile>>,
        /// Devices that can be woken, in order of name. One that can't any more may be there until the next change.
        9 => pushes: Vec<DeviceId>,
        /// Whether the user sends no read receipts.
        10 => hides_reads: bool,
        /// Whether the user has registered slash commands.
        30 => has_commands: bool,
        /// The user's default notification levels and keywords.
        600 => filter: Option<Box<crate::message_filter::MessageFilter>>,
        /// The user's threads must report their activity to the user's shard.
        50 => is_tracked: bool,
        /// The user's one-to-one threads are under a legal hold.
        2470 [UserHolds] => is_held: bool,
    }
}

crate::wire_struct! {
    /// Which devices of a user may not write.
    #[derive(Default)]
    pub struct Access {
        /// In order of name; no more than are remembered, see [`crate::limits::DELETED_DEVICES_MAX`].
        1 => deleted: Vec<DeletedDevice>,
        /// The user with all devices.
        2 => suspended: bool,
        /// In order of name, at most [`crate::limits::SUSPENDED_DEVICES_MAX`].
        3 => suspended_devices: Vec<DeviceId>,
        /// Which of the user's invite links are still valid.
        40 => standing: Option<Box<crate::credentials::Standing>>,
        /// A deactivation revoked the tokens of all devices that were issued up to this time.
        700 => revoked_at: Option<Millis>,
    }
}

crate::wire_struct! {
    /// [`Access`], as of a version of the user's member snapshot: the highest is all there is to know.
    pub struct KnownAccess { 1 => version: u64, 2 => access: Access }
}

crate::wire_struct! {
    /// A device whose tokens issued up to some time are worth nothing; later ones are as good as any other's.
    pub struct DeletedDevice { 1 => device: DeviceId, 2 => at: Millis }
}

impl Access {
    /// Why a token's bearer may not write, if it may not.
    #[must_use]
    pub fn refuses(&self, bearer: &Bearer) -> Option<ErrorCode> {
        let is_void = |deleted: &DeletedDevice| deleted.device == bearer.device && bearer.issued_at <= deleted.at;
        if self.deleted.iter().any(is_void) || self.revoked_at.is_some_and(|at| bearer.issued_at <= at) {
            Some(ErrorCode::DeviceRevoked)
        } else if self.suspended || self.suspended_devices.contains(&bearer.device) {
            Some(ErrorCode::Suspended)
        } else {
            None
        }
    }

    /// Tokens issued later are good, whichever device has them.
    #[must_use]
    pub fn concerns(&self) -> Millis {
        if self.suspended || !self.suspended_devices.is_empty() {
            return Millis(u64::MAX);
        }
        self.deleted.iter().map(|deleted| deleted.at).chain(self.revoked_at).max().unwrap_or(Millis(0))
    }
}

crate::wire_struct! {
    /// One of a user's devices.
    pub struct SnapshotDevice { 1 => device: DeviceId, 2 => registration: RegistrationId }
}

crate::wire_struct! {
    /// To a shard of threads: what it has to know of a user. Threads the user is not in now take no notice.
    pub struct UpdateMemberSnapshot {
        1 => user: UserId,
        2 => snapshot: MemberSnapshot,
        /// At most [`crate::limits::MEMBER_SNAPSHOT_THREADS_MAX`].
        3 => threads: Vec<ThreadId>,
    }
}

crate::wire_struct! {
    /// To a user's own shard: all the threads that were the user's have the member snapshot up to a version.
    pub struct MemberSnapshotDelivered { 1 => user: UserId, 2 => version: u64 }
}

crate::wire_struct! {
    /// To a shard of users, since version 7: has threads told of deletions and suspensions from before it, so many at a time.
    pub struct TellAccess {}
}

crate::wire_struct! {
    /// Queues the snapshots of a shard's next users, so that their threads record who can become an admin.
    pub struct RefreshMembers {}
}

crate::wire_struct! {
    /// What a user's shard answered when it was told that the user is a member of a thread.
    pub struct NewMember { 1 => thread: ThreadId, 2 => user: UserId, 3 => snapshot: MemberSnapshot }
}

impl MemberSnapshot {
    /// Whether there never was anything to tell.
    #[must_use]
    pub fn is_blank(&self) -> bool {
        self.version == 0
    }
}
