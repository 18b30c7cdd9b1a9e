//! Row of a member's devices, as the user's shard reported them.
//!
//! Layout: `1b | thread | user NUL`.
//! Owns: what a message's envelopes are held against.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields; only members in the thread now have one.

use crate::engine::rows::key::row_key;
use messenger_proto::decision::Level;
use messenger_proto::ids::{DeviceId, ThreadId, UserId};
use messenger_proto::member_snapshot::{MemberSnapshot, SnapshotDevice};
use messenger_proto::message_filter::Keyword;
use messenger_proto::user_roles::Permission;

row_key! {
    pub struct MemberDevicesKey[0x1b, slot(thread)] => MemberDevicesRow {
        thread: ThreadId,
        /// The member.
        user: UserId,
    }
}

messenger_proto::wire_struct! {
    /// The devices.
    pub struct MemberDevicesRow {
        /// Of the member snapshot that was taken last.
        1 => version: u64,
        2 => devices_version: u64,
        3 => devices: Vec<SnapshotDevice>,
        /// The version in which its profile changed last.
        4 => profile_version: u64,
        /// Devices that can be woken.
        5 => pushes: Vec<DeviceId>,
        /// Whether the member sends no read receipts.
        6 => hides_reads: bool,
        /// The member's default level for this kind of thread, unless it is the built-in one.
        600 => default_level: Option<Level>,
        /// The member's keywords, if the thread is readable.
        601 => keywords: Vec<Keyword>,
        /// `None` in an older row that [`crate::migrations::backfill`] has not refreshed yet.
        7 => status: Option<MemberStatus>,
        8 => suspended: bool,
    }
}

impl MemberDevicesRow {
    /// Whether the member is not expected to read messages: a bot, or a user who cannot sign in.
    pub(crate) fn is_passive(&self) -> bool {
        self.suspended
            || !matches!(
                self.status,
                None | Some(MemberStatus::Person | MemberStatus::Guest | MemberStatus::Restricted)
            )
    }
}

messenger_proto::wire_code! {
    /// The state of a member's account, as far as it affects [`crate::threads::succession`] and receipt counts.
    pub enum MemberStatus {
        1 => Person = "person",
        2 => Bot = "bot",
        3 => Guest = "guest",
        4 => Deactivated = "deactivated",
        5 => Deleted = "deleted",
        /// A person whose role does not inherit the admin role.
        6 [Tenants] => Restricted = "restricted",
    }
}

impl MemberStatus {
    pub(crate) fn of(snapshot: &MemberSnapshot) -> Self {
        match &snapshot.profile {
            // An operator can deactivate a user who has never made a request, and so has no profile to record it.
            None if snapshot.access.as_ref().is_some_and(|it| it.suspended && it.revoked_at.is_some()) => {
                Self::Deactivated
            }
            Some(profile) if profile.deleted => Self::Deleted,
            Some(profile) if profile.deactivated_at.is_some() => Self::Deactivated,
            Some(profile) if profile.is_guest => Self::Guest,
            Some(profile) if profile.is_bot => Self::Bot,
            Some(profile) if profile.role.is_some_and(|role| !role.allows(Permission::InheritAdmin)) => {
                Self::Restricted
            }
            _ => Self::Person,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::Key;
    use crate::engine::rows::testing::row_round_trips;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn rows_round_trip(version: u64, devices_version: u64, profile_version: u64, registration: u64, pushes: bool) {
            let device = DeviceId::new("phone").unwrap();
            let pushes = vec![device.clone(); usize::from(pushes)];
            let registration = messenger_proto::ids::RegistrationId(registration);
            let devices = vec![SnapshotDevice { device, registration }];
            let hides_reads = version % 2 == 0;
            let default_level = hides_reads.then_some(Level::None);
            let keywords = Keyword::new("deploy").into_iter().filter(|_| hides_reads).collect();
            row_round_trips(&MemberDevicesRow {
                version, devices_version, devices, profile_version, pushes, hides_reads, default_level, keywords,
                status: hides_reads.then_some(MemberStatus::Guest), suspended: hides_reads,
            });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = MemberDevicesKey { thread: ThreadId([7; 16]), user: UserId::new("al").unwrap() };
        let bytes: [&[u8]; 4] = [&[0x1b], &[0x0a, 0x73], &[7; 16], b"al\0"];
        assert_eq!(key.encode(), bytes.concat());
    }
}
