//! The queries of a connecting device, each of which combines several others on one view of a shard.
//!
//! Owns: those queries and their responses.
//! Must not know: sessions, or how a shard executes the parts.

use crate::ids::{DeviceId, Millis, UserId};
use crate::keys::DeviceStatus;
use crate::privacy::ThreadUsers;
use crate::query::{BlocksAnswer, PrivacyAnswer, ResumeAnswer, ResumeQuery, UserThreadsAnswer};

crate::wire_struct! {
    /// To a user's shard: the user's threads, blocks and presence setting, and optionally the status of a device.
    pub struct UserStateQuery {
        1 => user: UserId,
        /// As in [`crate::query::UserThreadsQuery`].
        2 => left_since: Option<Millis>,
        /// As in [`crate::query::UserThreadsQuery`].
        3 => accepted: bool,
        4 => device: Option<DeviceId>,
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
    }
}

crate::wire_struct! {
    /// A resume that also returns up to `contacts_max` users who share presence through the resumed threads.
    pub struct WakeQuery { 1 => resume: ResumeQuery, 2 => contacts_max: u32 }
}

crate::wire_struct! {
    /// The response to [`WakeQuery`].
    pub struct WakeAnswer {
        1 => resumed: ResumeAnswer,
        /// As in [`crate::privacy::PresenceMembers`], for the resumed threads that the user has accepted and not left.
        2 => contacts: Vec<ThreadUsers>,
    }
}
