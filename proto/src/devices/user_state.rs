//! The queries of a connecting device, each of which combines several others on one view of a shard.
//!
//! Owns: those queries and their responses, and the command that sets a device's resume id.
//! Must not know: sessions, or how a shard executes the parts.

use crate::dormancy::{IdleThread, OmitDormant};
use crate::ids::{DeviceId, Millis, UserId};
use crate::keys::DeviceStatus;
use crate::privacy::ThreadUsers;
use crate::query::{BlocksAnswer, PrivacyAnswer, ResumeAnswer, ResumeQuery, UserThreadsAnswer};
use crate::wire::{Wire, WireError};
use bytes::Bytes;

crate::wire_struct! {
    /// To a user's shard: the user's threads, blocks and presence setting, and optionally the status of a device.
    pub struct UserStateQuery {
        1 => user: UserId,
        /// As in [`crate::query::UserThreadsQuery`].
        2 => left_since: Option<Millis>,
        /// As in [`crate::query::UserThreadsQuery`].
        3 => accepted: bool,
        4 => device: Option<DeviceId>,
        5 [Dormancy] => dormant: Option<OmitDormant>,
    }
}

crate::wire_struct! {
    /// The response to [`UserStateQuery`].
    pub struct UserStateAnswer {
        1 => index: UserThreadsAnswer,
        2 => blocks: BlocksAnswer,
        /// What the user hides from everyone.
        3 => privacy: PrivacyAnswer,
        /// Present if the query named a device.
        4 => status: Option<DeviceStatus>,
        /// Present if the query named a device, and the shard counts changes.
        65 => revisions: Option<Revisions>,
        /// Whether the shard has applied the query's `dormant`. Without a device, it does so only if it has stored a copy for the user.
        5 [Dormancy] => omits_dormant: bool,
    }
}

crate::wire_struct! {
    /// Counters that increase with each change of a user's data that is not replayed. They are comparable only while a device's
    /// resume id stays the same.
    #[derive(Copy)]
    pub struct Revisions {
        /// Every [`crate::changed::Collection`].
        1 => collections: u64,
        /// The account, the profile, the devices and the blocks.
        2 => account: u64,
        3 => private_data: u64,
        /// The last value of [`SetResumeId`] for the device.
        4 => resume_id: Option<u64>,
    }
}

crate::wire_struct! {
    /// Records which client acknowledges a device's events from now on. `None` stands for a client that has no resume id.
    pub struct SetResumeId { 1 => user: UserId, 2 => device: DeviceId, 3 => id: Option<u64> }
}

impl Wire for Box<UserStateAnswer> {
    fn encode_to(&self, buf: &mut Vec<u8>) {
        UserStateAnswer::encode_to(self, buf);
    }

    fn decode_from(buf: Bytes) -> Result<Self, WireError> {
        UserStateAnswer::decode_from(buf).map(Self::new)
    }
}

crate::wire_struct! {
    /// A resume that also returns up to `contacts_max` users who share presence through the resumed threads.
    pub struct WakeQuery {
        1 => resume: ResumeQuery,
        2 => contacts_max: u32,
        /// Requests the idle threads. A thread that has left dormancy is not idle for this many milliseconds.
        3 [Dormancy] => active_ms: Option<u64>,
    }
}

crate::wire_struct! {
    /// The response to [`WakeQuery`].
    pub struct WakeAnswer {
        1 => resumed: ResumeAnswer,
        /// As in [`crate::privacy::PresenceMembers`], for the resumed threads that the user has accepted and not left.
        2 => contacts: Vec<ThreadUsers>,
        3 [Dormancy] => idle: Vec<IdleThread>,
    }
}
