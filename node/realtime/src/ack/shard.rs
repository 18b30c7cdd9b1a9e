//! The acknowledgement commands of one shard.
//!
//! A quiet shard's leader holds a *holdable* command until another command can share its log entry. A device that reconnects
//! meanwhile would receive its events again, so its departure sends a second command, which is not holdable and releases the first.
//!
//! Owns: when a command may be sent, and whether the leader may hold it.
//! Must not know: tokio, the router, or how long the leader holds a command.
//! Invariants: one command is in flight, plus one that releases it. An acknowledgement that has waited behind a held command is not
//! held again.

use super::pending::{Key, PendingAcks};
use messenger_proto::command::Acknowledgement;
use messenger_proto::ids::{Seq, ThreadId};
use std::time::{Duration, Instant};

/// How overdue a batch can be and still be holdable. It allows for a late timer and for the commit of the previous command.
const OVERDUE_MAX: Duration = Duration::from_millis(25);

/// The contents of one command.
pub(super) struct Batch {
    pub items: Vec<Acknowledgement>,
    /// Whether the leader may hold the command.
    pub is_holdable: bool,
}

/// A shard's pending acknowledgements and commands in flight.
#[derive(Default)]
pub(super) struct ShardAcks {
    pub pending: PendingAcks,
    in_flight: usize,
    /// The sorted threads of the command in flight, while the leader may be holding it.
    held: Vec<ThreadId>,
    /// Whether a pending acknowledgement was hastened.
    is_urgent: bool,
}

impl ShardAcks {
    /// Whether the commands in flight permit another one.
    pub(super) fn may_send(&self) -> bool {
        self.in_flight == 0 || (self.is_urgent && !self.held.is_empty())
    }

    /// Flushes a leaving device's acknowledgement, whether it is pending or held.
    pub(super) fn hasten(&mut self, key: &Key, now: Instant) {
        if self.held.binary_search(&key.thread).is_ok() {
            // This entry changes no row. It only gives the releasing command a thread by which to find the shard.
            self.pending.note(key.clone(), Seq(0), None, now);
        }
        self.is_urgent |= self.pending.hasten(key, now);
    }

    /// Flushes all pending acknowledgements.
    pub(super) fn hasten_all(&mut self, now: Instant) {
        self.pending.hasten_all(now);
        self.is_urgent = !self.pending.is_empty();
    }

    /// Takes the next command, if one is due and permitted. Call [`Self::finish`] when it ends.
    pub(super) fn take(&mut self, now: Instant) -> Option<Batch> {
        let due = self.pending.due().filter(|due| *due <= now && self.may_send())?;
        let batch = Batch { items: self.pending.take(now), is_holdable: !self.is_urgent && now <= due + OVERDUE_MAX };
        // A full batch can leave hastened entries behind.
        self.is_urgent &= self.pending.due().is_some_and(|due| due <= now);
        self.in_flight += 1;
        self.held.clear();
        if batch.is_holdable {
            self.held.extend(batch.items.iter().map(|item| item.thread));
            debug_assert!(self.held.is_sorted());
        }
        Some(batch)
    }

    /// Records that a command has succeeded or failed.
    pub(super) fn finish(&mut self) {
        self.in_flight = self.in_flight.saturating_sub(1);
        self.held.clear();
    }

    /// Whether nothing is pending or in flight.
    pub(super) fn is_idle(&self) -> bool {
        self.in_flight == 0 && self.pending.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ack::pending::DELIVERY_LINGER;
    use messenger_proto::ids::{DeviceId, UserId};

    fn key(thread: u8) -> Key {
        Key { thread: ThreadId([thread; 16]), user: UserId::new("u").unwrap(), device: DeviceId::new("d").unwrap() }
    }

    /// A shard whose leader holds a delivery in thread 1, and the time at which it was sent.
    fn holding() -> (ShardAcks, Instant) {
        let (mut acks, start) = (ShardAcks::default(), Instant::now());
        acks.pending.note(key(1), Seq(3), None, start);
        assert!(acks.take(start).is_none());
        assert!(acks.take(start + DELIVERY_LINGER).unwrap().is_holdable);
        (acks, start + DELIVERY_LINGER)
    }

    #[test]
    fn an_acknowledgement_that_waited_behind_a_held_command_is_not_held_again() {
        for (overdue, is_holdable) in [(OVERDUE_MAX, true), (OVERDUE_MAX * 2, false)] {
            let (mut acks, sent) = holding();
            acks.pending.note(key(2), Seq(1), None, sent);
            let now = sent + DELIVERY_LINGER + overdue;
            assert!(acks.take(now).is_none());
            acks.finish();
            assert_eq!(acks.take(now).unwrap().is_holdable, is_holdable);
        }
    }

    #[test]
    fn a_leaving_device_releases_only_a_command_with_one_of_its_threads() {
        let (mut acks, now) = holding();
        acks.hasten(&key(2), now);
        assert!(acks.take(now).is_none());
        acks.hasten(&key(1), now);
        let Batch { items, is_holdable } = acks.take(now).unwrap();
        assert!(!is_holdable);
        assert_eq!(items.iter().map(|item| (item.delivered, item.position)).collect::<Vec<_>>(), [(Seq(0), None)]);
        acks.finish();
        assert!(!acks.is_idle(), "a flush waits for both commands");
        acks.finish();
        assert!(acks.is_idle());
        acks.pending.note(key(1), Seq(4), None, now);
        assert!(acks.take(now + DELIVERY_LINGER).unwrap().is_holdable);
    }

    #[test]
    fn hastened_acknowledgements_pass_a_held_command_but_no_other() {
        let (mut acks, now) = holding();
        acks.pending.note(key(2), Seq(1), None, now);
        acks.hasten(&key(2), now);
        assert!(!acks.take(now).unwrap().is_holdable);
        acks.pending.note(key(3), Seq(1), None, now);
        acks.hasten_all(now);
        for _ in 0..2 {
            assert!(acks.take(now).is_none());
            acks.finish();
        }
        assert!(!acks.take(now).unwrap().is_holdable);
    }
}
