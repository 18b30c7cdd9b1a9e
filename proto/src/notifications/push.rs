//! Push: how devices are woken that have no connection.
//!
//! Owns: where a device is reached, what a user wants to be woken for, and the commands and questions about both.
//! Must not know: the services that carry pushes, or when a device is woken.
//! Invariants: a device has one target; both lie in the user's shard.

use crate::decision::Facts;
use crate::ids::{DeviceId, Millis, ThreadId, UserId};
use crate::message_filter::MessageFilter;
use bytes::Bytes;

/// Bytes of a device's token, or of the URL that it is reached at.
pub const PUSH_ADDRESS_MAX: usize = 2_048;
/// Bytes of what an app says of its version.
pub const APP_VERSION_MAX: usize = 64;
/// Bytes of a time zone's name.
pub const TIME_ZONE_MAX: usize = 64;
/// Threads that an app's icon counts at most.
pub const WOKEN_COUNTED: usize = 1_000;
/// Minutes of a day.
pub const DAY_MINUTES: u32 = 24 * 60;

crate::wire_code! {
    /// Whose service reaches a device.
    pub enum PushPlatform { 1 => Ios = "ios", 2 => Android = "android", 3 => Web = "web", 4 => UnifiedPush = "unifiedpush" }
}

crate::wire_struct! {
    /// Where a device is reached.
    pub struct PushTarget {
        1 => platform: PushPlatform,
        /// The token that the service gave the app, or the URL of a subscription.
        2 => address: String,
        /// Of a subscription: what pushes to it are encrypted for (RFC 8291).
        3 => keys: Option<PushKeys>,
        4 => app_version: Option<String>,
        5 => registered_at: Millis,
    }
}

crate::wire_struct! {
    /// What a push is encrypted for.
    pub struct PushKeys {
        /// A point of P-256, uncompressed.
        1 => public_key: Bytes,
        /// 16 bytes.
        2 => auth: Bytes,
    }
}

crate::wire_struct! {
    /// To a user's shard: a device is reached there from now on.
    pub struct SetPushTarget { 1 => user: UserId, 2 => device: DeviceId, 3 => target: PushTarget }
}

crate::wire_struct! {
    /// To a user's shard: a device is reached no more.
    pub struct DropPushTarget {
        1 => user: UserId,
        2 => device: DeviceId,
        /// Only if it still is reached there: its service said that it is not.
        3 => address: Option<String>,
    }
}

crate::wire_struct! {
    /// What a user wants to be woken for. Single threads are muted by their own settings.
    #[derive(Default)]
    pub struct PushPreferences {
        /// For nothing.
        1 => none: bool,
        2 => no_direct: bool,
        3 => no_groups: bool,
        /// Then pushes make no sound.
        4 => quiet: Option<QuietHours>,
        /// Nothing notifies the user before this time, which may be in the past.
        5 => paused_until: Option<Millis>,
        /// `None` for the built-in levels and no keywords.
        6 => filter: Option<Box<MessageFilter>>,
    }
}

impl PushPreferences {
    /// Whether the user wants to hear of messages in a group, or in a thread of two.
    #[must_use]
    pub fn wants(&self, is_group: bool) -> bool {
        !(self.none || if is_group { self.no_groups } else { self.no_direct })
    }

    /// Whether the user has paused notifications at this time.
    #[must_use]
    pub fn is_paused(&self, now: Millis) -> bool {
        self.paused_until > Some(now)
    }

    /// Adds the facts that only the user's shard has to those from the thread's shard. Quiet hours need a time zone database, so
    /// the caller evaluates them.
    #[must_use]
    pub fn complete(&self, facts: Facts, is_group: bool, now: Millis, quiet_hours: bool) -> Facts {
        Facts { disabled: !self.wants(is_group), paused: self.is_paused(now), quiet_hours, ..facts }
    }
}

crate::wire_struct! {
    /// Some hours of every day, by a time zone's clock; across midnight if they end before they begin.
    pub struct QuietHours {
        /// In minutes from midnight; included.
        1 => from: u32,
        /// Not included.
        2 => to: u32,
        /// Its IANA name.
        3 => time_zone: String,
    }
}

crate::wire_struct! {
    /// To a user's shard: replaces the basic preferences, and ignores the others. See also
    /// [`crate::message_filter::UpdatePushPreferences`].
    pub struct SetPushPreferences { 1 => user: UserId, 2 => preferences: PushPreferences }
}

crate::wire_struct! {
    /// How a user is woken. Answer: [`PushAnswer`].
    pub struct PushQuery {
        1 => user: UserId,
        /// Also how far it was woken for this thread.
        2 => thread: Option<ThreadId>,
    }
}

crate::wire_struct! {
    /// See [`PushQuery`].
    pub struct PushAnswer {
        /// Without those that are suspended.
        1 => devices: Vec<DevicePush>,
        2 => preferences: PushPreferences,
        /// Threads that the user was woken for and has not read since, [`WOKEN_COUNTED`] at most.
        3 => woken: u32,
        /// [`crate::wake::Burst::until`] of the latest burst of the thread for which a push was left, unless it was read since.
        4 => latest: Option<Millis>,
    }
}

crate::wire_struct! {
    /// A device that can be woken.
    pub struct DevicePush { 1 => device: DeviceId, 2 => target: PushTarget }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn preferences_are_for_threads_of_two_and_for_groups() {
        let all = PushPreferences::default();
        let of = |preferences: &PushPreferences| [preferences.wants(false), preferences.wants(true)];
        assert_eq!(of(&all), [true, true]);
        assert_eq!(of(&PushPreferences { no_groups: true, ..all.clone() }), [true, false]);
        assert_eq!(of(&PushPreferences { no_direct: true, ..all.clone() }), [false, true]);
        assert_eq!(of(&PushPreferences { none: true, ..all }), [false, false]);
    }
}
