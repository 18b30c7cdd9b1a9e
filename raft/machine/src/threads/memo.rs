//! The contents of a thread's [memo](crate::engine::memo).
//!
//! Owns: the results that are kept for a thread, its viewers and their devices, and the memory that they take.
//! Must not know: how a result is computed, or when a memo is dropped.
//! Invariants: a memo stops growing at [`BYTES_MAX`]. Queries that it has no result for read the rows.

use bytes::Bytes;
use messenger_proto::channel_reads::ResumedChannel;
use messenger_proto::ids::{DeviceId, Millis, Position, UserId};
use messenger_proto::inbox::ThreadList;
use messenger_proto::unread::UnreadThread;
use std::sync::Arc;

/// Enough for about a thousand viewers. It keeps one large channel from displacing many other threads.
const BYTES_MAX: usize = 256 * 1024;

/// The results of queries about a thread since its last change.
#[derive(Debug, Clone, Default)]
pub struct ThreadMemo {
    /// Sorted by user.
    viewers: Vec<ViewerMemo>,
    /// The members who share their presence through the thread.
    pub(crate) accepted: Option<Arc<[UserId]>>,
    viewer_bytes: usize,
}

/// The results that depend on the viewer.
#[derive(Debug, Clone)]
pub(crate) struct ViewerMemo {
    user: UserId,
    /// No join of the viewer is pending; see [`super::arrival`].
    pub(crate) has_arrived: bool,
    /// The viewer can see the thread, and it is not a channel.
    pub(crate) shares_presence: Option<bool>,
    pub(crate) listing: Option<Listing>,
    pub(crate) unread: Option<Unread>,
    devices: Vec<DeviceMemo>,
}

/// A thread's place in its viewer's lists.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Listing {
    pub(crate) list: Option<ThreadList>,
    pub(crate) active_at: Millis,
}

/// A thread's contribution to its viewer's unread counts.
#[derive(Debug, Clone)]
pub(crate) enum Unread {
    Nothing,
    /// The counts, and the end of the mute. Their `muted` field is set when they are returned.
    Counted(Box<(UnreadThread, Option<Millis>)>),
}

/// The results that depend on the viewer's device.
#[derive(Debug, Clone)]
pub(crate) struct DeviceMemo {
    device: DeviceId,
    pub(crate) caught_up: Option<CaughtUp>,
    /// The encoded row of the thread list.
    pub(crate) summary: Option<Bytes>,
}

/// The result of a resume that found nothing to replay.
#[derive(Debug, Clone)]
pub(crate) struct CaughtUp {
    /// The time of the `last_seen` that the device presented. An earlier one could replay acknowledged events.
    pub(crate) seen_at: Millis,
    pub(crate) position: Position,
    pub(crate) requested: bool,
    pub(crate) channel: Option<Box<ResumedChannel>>,
}

impl ThreadMemo {
    /// The approximate bytes that the memo holds on the heap.
    #[must_use]
    pub fn heap_bytes(&self) -> usize {
        self.viewer_bytes + self.accepted.as_deref().map_or(0, size_of_val)
    }

    fn find(&self, user: &UserId) -> Result<usize, usize> {
        self.viewers.binary_search_by(|viewer| viewer.user.cmp(user))
    }

    pub(crate) fn viewer(&self, user: &UserId) -> Option<&ViewerMemo> {
        self.viewers.get(self.find(user).ok()?)
    }

    pub(crate) fn device(&self, user: &UserId, device: &DeviceId) -> Option<&DeviceMemo> {
        self.viewer(user)?.devices.iter().find(|memo| memo.device == *device)
    }

    /// Changes a viewer's results, unless the memo is full.
    pub(crate) fn update_viewer(&mut self, user: &UserId, update: impl FnOnce(&mut ViewerMemo)) {
        if self.viewer_bytes >= BYTES_MAX {
            return;
        }
        let index = self.find(user).unwrap_or_else(|index| {
            let viewer = ViewerMemo::new(user.clone());
            self.viewer_bytes += viewer.bytes();
            // Most threads have a few viewers, so doubling the capacity would waste much of the cache.
            self.viewers.reserve_exact(1);
            self.viewers.insert(index, viewer);
            index
        });
        let viewer = &mut self.viewers[index];
        self.viewer_bytes -= viewer.bytes();
        update(viewer);
        self.viewer_bytes += viewer.bytes();
    }

    /// Changes a device's results, unless the memo is full.
    pub(crate) fn update_device(&mut self, user: &UserId, device: &DeviceId, update: impl FnOnce(&mut DeviceMemo)) {
        self.update_viewer(user, |viewer| {
            let index = viewer.devices.iter().position(|memo| memo.device == *device).unwrap_or_else(|| {
                viewer.devices.reserve_exact(1);
                viewer.devices.push(DeviceMemo { device: device.clone(), caught_up: None, summary: None });
                viewer.devices.len() - 1
            });
            update(&mut viewer.devices[index]);
        });
    }
}

impl ViewerMemo {
    fn new(user: UserId) -> Self {
        Self { user, has_arrived: false, shares_presence: None, listing: None, unread: None, devices: Vec::new() }
    }

    fn bytes(&self) -> usize {
        let unread = match &self.unread {
            Some(Unread::Counted(counted)) => size_of_val(&**counted),
            Some(Unread::Nothing) | None => 0,
        };
        size_of::<Self>() + unread + self.devices.iter().map(DeviceMemo::bytes).sum::<usize>()
    }
}

impl DeviceMemo {
    fn bytes(&self) -> usize {
        let channel = self.caught_up.as_ref().and_then(|caught_up| caught_up.channel.as_deref());
        size_of::<Self>() + channel.map_or(0, size_of_val) + self.summary.as_ref().map_or(0, Bytes::len)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::tests::{device, user};

    #[test]
    fn a_memo_accounts_for_its_contents_and_stops_growing_at_its_limit() {
        let (mut memo, phone) = (ThreadMemo::default(), device("phone"));
        for number in (0..5_000).rev() {
            for length in [900, 100] {
                let summary = Some(Bytes::from(vec![0; length]));
                memo.update_device(&user(&format!("u{number}")), &phone, |memo| memo.summary = summary);
            }
        }
        assert_eq!(memo.heap_bytes(), memo.viewers.iter().map(ViewerMemo::bytes).sum::<usize>());
        assert!((BYTES_MAX..BYTES_MAX + 2_000).contains(&memo.heap_bytes()), "{}", memo.heap_bytes());
        let summary = |name| memo.device(&user(name), &phone).and_then(|memo| memo.summary.as_ref().map(Bytes::len));
        assert_eq!((summary("u4999"), summary("u0")), (Some(100), None));
    }
}
