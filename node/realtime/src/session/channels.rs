//! A session's state in channels.
//!
//! Owns: which of the session's threads are channels, which of those are archived, and which of the user's own read markers the
//! device has received.
//! Must not know: how a marker is encoded, or how it reached the node.
//! Invariants: on one connection a channel's marker only moves forward, and a device never receives its own; a marker is held
//! while the channel is replayed, so that it follows the replayed messages.

use super::{Feed, Session};
use crate::event::OwnRead;
use bytes::Bytes;
use messenger_proto::ids::{MessageId, ThreadId};

/// A session's state in one channel.
#[derive(Debug, Default)]
pub(super) struct ChannelState {
    is_archived: bool,
    /// The user's read marker.
    up_to: Option<MessageId>,
    /// The frame for `up_to`, until it is queued.
    unsent: Option<Bytes>,
}

impl Session {
    /// Records that a thread is a channel, with the stored marker. Call it before [`Session::resumed`], which sends the marker.
    pub fn mark_channel(&mut self, thread: ThreadId, read: Option<&OwnRead>) {
        if !self.threads.contains_key(&thread) {
            return;
        }
        let marker = self.channels.entry(thread).or_default();
        if let Some(read) = read.filter(|read| marker.up_to < Some(read.up_to)) {
            marker.up_to = Some(read.up_to);
            marker.unsent = (read.device.as_ref() != Some(&self.device)).then(|| read.body.clone());
        }
    }

    /// Handles a read of the session's user that arrived on a shard's stream.
    pub fn own_read(&mut self, read: &OwnRead) {
        self.mark_channel(read.thread, Some(read));
        if self.threads.get(&read.thread).is_some_and(|cursor| matches!(cursor.feed, Feed::Live)) {
            self.send_marker(read.thread);
        }
    }

    /// Whether the thread is a channel. It is `false` until the thread has been resumed once.
    #[must_use]
    pub fn is_channel(&self, thread: ThreadId) -> bool {
        self.channels.contains_key(&thread)
    }

    /// Records whether a channel is archived, as a resume or a live event reports it.
    pub fn set_archived(&mut self, thread: ThreadId, is_archived: bool) {
        if self.threads.contains_key(&thread) {
            self.channels.entry(thread).or_default().is_archived = is_archived;
        }
    }

    /// The state is current only while the session receives the channel's events.
    pub(super) fn is_archived(&self, thread: ThreadId) -> bool {
        self.channels.get(&thread).is_some_and(|channel| channel.is_archived)
    }

    pub(super) fn send_marker(&mut self, thread: ThreadId) {
        if let Some(frame) = self.channels.get_mut(&thread).and_then(|marker| marker.unsent.take()) {
            self.push(frame);
        }
    }
}
