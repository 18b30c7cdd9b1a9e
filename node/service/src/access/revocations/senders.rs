//! The devices whose sends need no status query.
//!
//! Owns: a compact record of the devices whose last known status allowed them, and whose users have a profile.
//! Must not know: how a status is obtained, or when it changes.
//! Invariants: an entry does not expire, so it never authorizes anything; the thread's shard does. The number of entries is bounded.

use messenger_proto::ids::{DeviceId, Millis, UserId};
use std::collections::BTreeMap;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The maximum number of devices. Each has 16 bytes, plus the overhead of the tree.
const DEVICES_MAX: usize = 1 << 19;
/// The bits of a key that depend on the device. The others depend only on the user, so a user's devices are adjacent.
const DEVICE_BITS: u64 = (1 << 24) - 1;

/// The time of each device's last revocation, by a hash of the user and the device.
#[derive(Debug)]
pub(super) struct KnownSenders {
    /// The value is the earliest valid `iat`.
    devices: BTreeMap<u64, Millis>,
    capacity: usize,
    /// Prevents clients from choosing ids that collide.
    seed: u64,
}

impl KnownSenders {
    pub(super) fn new() -> Self {
        Self { devices: BTreeMap::new(), capacity: DEVICES_MAX, seed: rand::random() }
    }

    fn user_hash(&self, user: &UserId) -> u64 {
        xxh3_64_with_seed(user.as_str().as_bytes(), self.seed)
    }

    fn key(&self, user: &UserId, device: &DeviceId) -> u64 {
        let user = self.user_hash(user);
        (user & !DEVICE_BITS) | (xxh3_64_with_seed(device.as_str().as_bytes(), user) & DEVICE_BITS)
    }

    /// Whether the device is recorded, and its token was issued after its last revocation.
    pub(super) fn contains(&self, user: &UserId, device: &DeviceId, issued_at: Millis) -> bool {
        self.devices.get(&self.key(user, device)).is_some_and(|earliest| issued_at >= *earliest)
    }

    /// Records a device. If the table is full, this evicts the entry with the next hash, which is a random one.
    pub(super) fn insert(&mut self, user: &UserId, device: &DeviceId, revoked_at: Option<Millis>) {
        let key = self.key(user, device);
        if self.devices.len() >= self.capacity {
            let next = self.devices.range(key..).next().or(self.devices.first_key_value()).map(|(key, _)| *key);
            self.devices.remove(&next.unwrap_or(key));
        }
        self.devices.insert(key, Millis(revoked_at.map_or(0, |at| at.0.saturating_add(1))));
    }

    pub(super) fn remove(&mut self, user: &UserId, device: &DeviceId) {
        self.devices.remove(&self.key(user, device));
    }

    pub(super) fn remove_user(&mut self, user: &UserId) {
        let first = self.user_hash(user) & !DEVICE_BITS;
        while let Some((&key, _)) = self.devices.range(first..=first | DEVICE_BITS).next() {
            self.devices.remove(&key);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ids(user: usize, device: &str) -> (UserId, DeviceId) {
        (UserId::new(&format!("u{user}")).unwrap(), DeviceId::new(device).unwrap())
    }

    #[test]
    fn removal_affects_only_the_named_device_or_user() {
        let mut senders = KnownSenders { seed: 1, ..KnownSenders::new() };
        let all = [ids(1, "phone"), ids(1, "desk"), ids(2, "phone"), ids(2, "desk")];
        for (user, device) in &all {
            senders.insert(user, device, Some(Millis(5)));
        }
        let known =
            |senders: &KnownSenders, at| all.each_ref().map(|(user, it)| senders.contains(user, it, Millis(at)));
        assert_eq!((known(&senders, 5), known(&senders, 6)), ([false; 4], [true; 4]));
        senders.remove(&all[2].0, &all[2].1);
        assert_eq!(known(&senders, 6), [true, true, false, true]);
        senders.remove_user(&all[0].0);
        assert_eq!(known(&senders, 6), [false, false, false, true]);
    }

    #[test]
    fn a_full_table_evicts_one_entry_for_each_new_device() {
        let mut senders = KnownSenders { capacity: 10, seed: 1, ..KnownSenders::new() };
        for number in 0..100 {
            let (user, device) = ids(number, "phone");
            for _ in 0..2 {
                senders.insert(&user, &device, None);
            }
            assert!(senders.contains(&user, &device, Millis(0)));
            assert_eq!(senders.devices.len(), (number + 1).min(10));
        }
    }
}
