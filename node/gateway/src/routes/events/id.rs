//! Event ids: the history that a device has seen, and its positions since its acknowledgements were last stored.
//!
//! Owns: the content of an id, its size limit and its encoding.
//! Must not know: how positions are stored, or how an id is sent.
//! Invariants: an id never covers an event that was not recorded in it; it names up to [`THREADS_MAX`] threads.

use super::source::Received;
use crate::parse::cursor::CursorSeal;
use messenger_base::api::error::ApiError;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{Millis, Position, Rev, Seq, ThreadId};
use messenger_proto::slot::Slot;
use messenger_proto::timeline::TimelineId;
use messenger_service::devices::history::{HistoryPosition, HistoryToken};
use std::collections::BTreeMap;

/// A thread adds about 30 characters to an id, and never more than 63, so an id fits the 8 KiB header line of common proxies.
pub(super) const THREADS_MAX: usize = 100;
/// The first byte of an id without a history, which the cluster issues before version 12.
const FORMAT: u8 = 1;
/// The first byte of an id with one.
const WITH_HISTORY: u8 = 2;

/// The positions that an id acknowledges.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct EventId {
    pub(super) threads: BTreeMap<ThreadId, Received>,
    /// The history that the positions belong to. It outlives them, so an empty id detects a rollback too.
    pub(super) history: Option<HistoryPosition>,
}

impl EventId {
    /// Whether an event can be recorded without exceeding [`THREADS_MAX`].
    pub(super) fn fits(&self, received: Option<&Received>) -> bool {
        received.is_none_or(|received| self.threads.len() < THREADS_MAX || self.threads.contains_key(&received.thread))
    }

    /// Records an event that [`EventId::fits`].
    pub(super) fn record(&mut self, received: Received) {
        debug_assert!(self.fits(Some(&received)));
        if let Some(history) = &mut self.history
            && received.at > history.newest.map_or(Millis(0), |(at, _)| at)
        {
            history.newest = Some((received.at, Slot::of_thread(received.thread)));
        }
        let entry = self.threads.entry(received.thread).or_insert(Received { at: Millis(0), ..received });
        entry.delivered = entry.delivered.max(received.delivered);
        // An entry that was carried over from the presented id can be ahead of a repeated event.
        entry.position = entry.position.into_iter().chain(received.position).max_by_key(|position| position.rev);
    }

    pub(super) fn threads(&self) -> impl Iterator<Item = Received> {
        self.threads.values().copied()
    }

    pub(super) fn remove(&mut self, thread: ThreadId) {
        self.threads.remove(&thread);
    }

    /// Drops entries until half of the id is free. Their events will be delivered again.
    pub(super) fn leave_space(&mut self) {
        while self.threads.len() > THREADS_MAX / 2 {
            self.threads.pop_last();
        }
    }

    /// The id as clients see it.
    pub(super) fn sealed(&self, seal: &CursorSeal) -> String {
        seal.seal(&self.encode())
    }

    /// Reads an id that a client presents.
    pub(super) fn open(seal: &CursorSeal, text: &str) -> Result<Self, ApiError> {
        let detail = "The event id was not issued to this device. Pass an id from GET /v1/events unchanged, or omit it to \
            resume after the last acknowledgement.";
        let id = seal.open(text).ok().and_then(|bytes| Self::decode(&bytes));
        id.ok_or_else(|| ApiError::new(ErrorCode::InvalidCursor, detail))
    }

    /// The format; with a history, the timeline and three varints; then for each thread its id and three varints. Time 0 stands for
    /// no event, and revision 0 for no position.
    fn encode(&self) -> Vec<u8> {
        let mut bytes = vec![if self.history.is_some() { WITH_HISTORY } else { FORMAT }];
        if let Some(HistoryPosition { token, newest }) = self.history {
            bytes.extend_from_slice(&token.timeline.0);
            let (at, slot) = newest.map_or((0, 0), |(at, slot)| (at.0, slot.get().into()));
            for number in [token.run.0, at, slot] {
                put_varint(&mut bytes, number);
            }
        }
        for Received { thread, delivered, position, .. } in self.threads() {
            bytes.extend_from_slice(&thread.0);
            let Position { seq, rev } = position.unwrap_or_default();
            for number in [delivered.0, seq.0, rev.0] {
                put_varint(&mut bytes, number);
            }
        }
        bytes
    }

    fn decode(bytes: &[u8]) -> Option<Self> {
        let (&format, mut rest) = bytes.split_first().filter(|(format, _)| [FORMAT, WITH_HISTORY].contains(format))?;
        let mut id = Self::default();
        if format == WITH_HISTORY {
            let (timeline, numbers) = rest.split_first_chunk()?;
            rest = numbers;
            let token = HistoryToken { timeline: TimelineId(*timeline), run: Millis(take_varint(&mut rest)?) };
            let (at, slot) = (take_varint(&mut rest)?, u16::try_from(take_varint(&mut rest)?).ok()?);
            let newest = (at > 0).then(|| (Millis(at), Slot::from_low_bits(slot)));
            id.history = Some(HistoryPosition { token, newest });
        }
        while !rest.is_empty() {
            let (thread, numbers) = rest.split_first_chunk()?;
            rest = numbers;
            let delivered = Seq(take_varint(&mut rest)?);
            let position = Position { seq: Seq(take_varint(&mut rest)?), rev: Rev(take_varint(&mut rest)?) };
            let position = (position.rev.0 > 0).then_some(position);
            let received = Received { thread: ThreadId(*thread), delivered, position, at: Millis(0) };
            if !id.fits(Some(&received)) {
                return None;
            }
            id.record(received);
        }
        Some(id)
    }
}

fn put_varint(bytes: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        bytes.push(number.to_le_bytes()[0] | 0x80);
        number >>= 7;
    }
    bytes.push(number.to_le_bytes()[0]);
}

fn take_varint(bytes: &mut &[u8]) -> Option<u64> {
    let mut number = 0;
    for shift in (0..u64::BITS).step_by(7) {
        let (byte, rest) = bytes.split_first()?;
        *bytes = rest;
        number |= u64::from(byte & 0x7f) << shift;
        if byte & 0x80 == 0 {
            return Some(number);
        }
    }
    None
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::parse::cursor::List;
    use messenger_proto::ids::UserId;
    use messenger_proto::thread_id::ClusterSecret;
    use proptest::prelude::*;

    pub(in super::super) fn seal() -> CursorSeal {
        CursorSeal::new(&ClusterSecret([7; 32]), &UserId::new("bob").unwrap(), List::Events(1))
    }

    pub(in super::super) fn received(thread: usize, seq: u64) -> Received {
        let position = Some(Position { seq: Seq(seq), rev: Rev(seq) });
        Received { thread: ThreadId((thread as u128).to_be_bytes()), delivered: Seq(seq), position, at: Millis(0) }
    }

    #[test]
    fn a_full_id_of_the_largest_numbers_fits_a_header_and_accepts_no_other_thread() {
        let mut id = EventId::default();
        (0..THREADS_MAX).for_each(|thread| id.record(received(thread, u64::MAX)));
        let text = id.sealed(&seal());
        assert!(text.len() < 8_000, "{}", text.len());
        assert_eq!(EventId::open(&seal(), &text).unwrap(), id);
        assert!(id.fits(None) && id.fits(Some(&received(0, 1))) && !id.fits(Some(&received(THREADS_MAX, 1))));
        id.leave_space();
        assert!(id.fits(Some(&received(THREADS_MAX, 1))));
    }

    #[test]
    fn an_entry_never_moves_backward() {
        let mut id = EventId::default();
        for next in [received(1, 9), received(1, 4), Received { position: None, ..received(1, 0) }] {
            id.record(next);
        }
        assert_eq!(id.threads().collect::<Vec<_>>(), [received(1, 9)]);
    }

    proptest! {
        #[test]
        fn an_id_round_trips(entries in prop::collection::vec((0..THREADS_MAX, any::<[u64; 3]>(), 0..64_u32), 0..200), history: Option<([u8; 16], u64)>) {
            let token = history.map(|(timeline, run)| HistoryToken { timeline: TimelineId(timeline), run: Millis(run) });
            let mut id = EventId { history: token.map(|token| HistoryPosition { token, newest: None }), ..EventId::default() };
            for (thread, numbers, shift) in entries {
                let [delivered, seq, rev] = numbers.map(|number| number >> shift);
                let position = (rev > 0).then_some(Position { seq: Seq(seq), rev: Rev(rev) });
                id.record(Received { position, at: Millis(seq), ..received(thread, delivered) });
            }
            prop_assert_eq!(EventId::open(&seal(), &id.sealed(&seal())).unwrap(), id);
        }

        #[test]
        fn arbitrary_bytes_never_panic_or_exceed_the_limit(bytes in prop::collection::vec(any::<u8>(), 0..4_000), format in FORMAT..=WITH_HISTORY) {
            let id = EventId::decode(&[&[format], &bytes[..]].concat());
            prop_assert!(id.is_none_or(|id| id.threads().count() <= THREADS_MAX));
        }
    }
}
