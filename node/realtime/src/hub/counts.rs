//! Combines a channel's quiet joins and departures, so that their cost does not grow with the number of listeners.
//!
//! Owns: the combined event of each channel, and when it is due.
//! Must not know: tokio, sessions or streams.
//! Invariants: only consecutive events are combined, and the result names every user who left in them. The caller delivers it before
//! any other event of the channel.

use crate::event::{EventKind, SharedEvent};
use messenger_proto::ids::ThreadId;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// A count waits this long for each listener, which limits a channel's counts to 100 frames per second up to [`DELAY_MAX`].
const DELAY_PER_LISTENER: Duration = Duration::from_millis(10);
const DELAY_MIN: Duration = Duration::from_secs(1);
pub(super) const DELAY_MAX: Duration = Duration::from_secs(10);
/// The most departures in one combined event.
const LEFT_MAX: usize = 1_024;

/// The counts that a shard's hub holds back, each with the time at which it is due.
#[derive(Debug, Default)]
pub(super) struct HeldCounts(BTreeMap<ThreadId, (Instant, SharedEvent)>);

impl HeldCounts {
    /// Holds an [`EventKind::Members`]. Returns the previous one if they cannot be combined; it must be delivered now.
    pub(super) fn hold(&mut self, mut event: SharedEvent, listeners: usize, now: Instant) -> Option<SharedEvent> {
        let delay = DELAY_PER_LISTENER.saturating_mul(u32::try_from(listeners).unwrap_or(u32::MAX));
        let (mut due, mut previous) = (now + delay.clamp(DELAY_MIN, DELAY_MAX), None);
        if let Some((held_due, mut held)) = self.0.remove(&event.thread) {
            if combine(&mut held, &mut event) {
                due = held_due;
            } else {
                previous = Some(held);
            }
        }
        self.0.insert(event.thread, (due, event));
        previous
    }

    /// Removes a channel's count, because another event follows it.
    pub(super) fn take_of(&mut self, thread: ThreadId) -> Option<SharedEvent> {
        self.0.remove(&thread).map(|(_, event)| event)
    }

    /// When the next count is due.
    pub(super) fn due(&self) -> Option<Instant> {
        self.0.values().map(|(due, _)| *due).min()
    }

    /// Removes the counts that are due.
    pub(super) fn take(&mut self, now: Instant) -> Vec<SharedEvent> {
        self.0.extract_if(.., |_, (due, _)| *due <= now).map(|(_, (_, event))| event).collect()
    }
}

/// Extends `later` back to the start of `earlier`, if it follows directly and there is room.
fn combine(earlier: &mut SharedEvent, later: &mut SharedEvent) -> bool {
    let (EventKind::Members { after: first, left: all }, EventKind::Members { after, left }) =
        (&mut earlier.kind, &mut later.kind)
    else {
        return false;
    };
    if *after != earlier.rev || all.len() + left.len() > LEFT_MAX {
        return false;
    }
    for user in left.drain(..) {
        all.insert(all.partition_point(|other| *other < user), user);
    }
    (*after, *left) = (*first, std::mem::take(all));
    true
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::Bytes;
    use messenger_proto::ids::{Millis, Rev, Seq, UserId};

    const CHANNEL: ThreadId = ThreadId([1; 16]);

    fn change(after: u64, rev: u64, left: &[&str]) -> SharedEvent {
        let left = left.iter().map(|name| UserId::new(name).unwrap()).collect();
        SharedEvent {
            thread: CHANNEL,
            rev: Rev(rev),
            seq: Some(Seq(rev)),
            at: Millis(0),
            kind: EventKind::Members { after: Rev(after), left },
            body: Bytes::from(rev.to_string()),
            for_sender: Bytes::new(),
            for_device: Bytes::new(),
            span: None,
        }
    }

    #[test]
    fn consecutive_changes_become_one_event_that_is_due_later_with_more_listeners() {
        for (listeners, seconds) in [(1, 1), (300, 3), (50_000, 10)] {
            let (mut held, now) = (HeldCounts::default(), Instant::now());
            let due = now + Duration::from_secs(seconds);
            assert_eq!(held.hold(change(4, 5, &["zoe"]), listeners, now), None);
            assert_eq!(held.hold(change(5, 6, &[]), listeners, due), None);
            assert_eq!(held.hold(change(6, 7, &["ann"]), listeners, due), None);
            assert_eq!((held.due(), held.take(now)), (Some(due), Vec::new()));
            assert_eq!(held.take(due), [change(4, 7, &["ann", "zoe"])]);
            assert_eq!(held.due(), None);
        }
        let combined = change(4, 7, &[]);
        assert_eq!([3, 4, 6, 7].map(|rev| combined.follows(Rev(rev))), [false, true, true, false]);
    }

    #[test]
    fn changes_are_not_combined_across_a_lost_event_or_beyond_the_limit() {
        let (mut held, now) = (HeldCounts::default(), Instant::now());
        held.hold(change(1, 2, &[]), 1, now);
        assert_eq!(held.hold(change(3, 4, &[]), 1, now), Some(change(1, 2, &[])));
        let last = 5 + LEFT_MAX as u64;
        let released: Vec<_> = (5..=last).filter_map(|rev| held.hold(change(rev - 1, rev, &["ann"]), 1, now)).collect();
        assert_eq!(released, [change(3, last - 1, &["ann"; LEFT_MAX])]);
        assert_eq!(held.take_of(CHANNEL), Some(change(last - 1, last, &["ann"])));
    }
}
