//! Row of a present or former member of a thread.
//!
//! Layout: `12 | thread | user NUL`.
//! Owns: the member's role, the spans of its membership, and with them who sees which event; its own settings of the thread.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change, the value only gains fields; spans are in order and do not meet,
//! and only the last may be open. A span begins with the event that added the member and ends with the one that
//! removed it; both belong to it, so that the member hears of its own removal and of nothing after. What the member cleared is
//! out of its sight, and it was there all the same: others' receipts don't change.

use super::head::LastMessage;
use crate::engine::rows::key::row_key;
use messenger_proto::ids::{DeviceId, Millis, Position, Rev, Seq, ThreadId, UserId};
use messenger_proto::inbox::{ThreadSettings, ThreadState};
use messenger_proto::model::Role;

row_key! {
    pub struct MemberKey[0x12, slot(thread)] => MemberRow {
        thread: ThreadId,
        /// The member.
        user: UserId,
    }
}

messenger_proto::wire_struct! {
    /// A member, now or before.
    pub struct MemberRow {
        /// As of the last span.
        1 => role: Role,
        2 => spans: Vec<Span>,
        /// Tokens issued up to then may be of devices that may not write: [`crate::devices::rows::member_access`] says.
        3 => look_up_to: Millis,
        /// What it made of the thread for itself, if anything.
        4 => settings: Option<SettingsRow>,
        /// The thread is a channel, so the member also sees what happened before and between the stays.
        30 => sees_history: bool,
        /// The member of a group was given its earlier messages, without being their recipient.
        31 [SharedHistory] => has_history: bool,
    }
}

messenger_proto::wire_struct! {
    /// A member's own settings.
    #[derive(Default)]
    pub struct SettingsRow {
        1 => muted_until: Option<Millis>,
        /// The thread's last event when it was archived: a message after that brings it back.
        2 => archived_at: Option<Seq>,
        3 => favourite: bool,
        /// Hidden until there is a message after [`Self::cleared`].
        4 => hidden: bool,
        /// Everything up to here is out of the member's sight.
        5 => cleared: Position,
        /// The latest change, by which devices that missed it are told.
        6 => rev: Rev,
        7 => at: Millis,
        /// The device that made the change, unless that device must be notified too.
        8 => device: Option<DeviceId>,
        /// The thread is a request that the member has not accepted, or has declined.
        9 => requested: bool,
        /// How far its devices have taken and read a request, which nobody is told before it is accepted.
        10 => delivered: Seq,
        11 => read: Option<LastMessage>,
        40 => marked_unread: bool,
        /// The number of the member's last row in [`crate::messages::rows::own_deletion_log`].
        41 => deleted_for_me: u64,
        /// The thread's own notification level.
        600 => level: Option<messenger_proto::decision::Level>,
    }
}

impl SettingsRow {
    /// What the member is shown; `last` is the last message in its sight.
    #[must_use]
    pub fn shown(&self, last: Option<&LastMessage>) -> ThreadSettings {
        // What came while the thread was muted does not bring it back, then or later.
        let brings_back = |archived_at: Seq| {
            last.is_some_and(|last| last.seq > archived_at && self.muted_until <= Some(last.id.created_at()))
        };
        ThreadSettings {
            muted_until: self.muted_until,
            archived: self.archived_at.is_some_and(|at| !brings_back(at)),
            favourite: self.favourite,
            hidden: self.hidden && last.is_none(),
            marked_unread: self.marked_unread,
            deleted_for_me: self.deleted_for_me,
            cleared: self.cleared.seq,
            level: self.level,
            state: if self.requested { ThreadState::Requested } else { ThreadState::Accepted },
        }
    }
}

messenger_proto::wire_struct! {
    /// One stay in the thread.
    pub struct Span {
        /// The event that added the member; it sees this one and those after.
        1 => joined_seq: Seq,
        2 => joined_rev: Rev,
        3 => joined_at: Millis,
        /// `None` while it stays.
        4 => end: Option<SpanEnd>,
    }
}

messenger_proto::wire_struct! {
    /// Where a stay ended.
    pub struct SpanEnd {
        /// The first event no longer seen: one past the removal.
        1 => left_seq: Seq,
        /// The removal's revision.
        2 => rev: Rev,
    }
}

/// Events `first..=last`, not empty.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SeqRange {
    /// The first event.
    pub first: Seq,
    /// The last event.
    pub last: Seq,
}

impl Span {
    fn last_seq(&self) -> Seq {
        Seq(self.end.as_ref().map_or(u64::MAX, |end| end.left_seq.0.saturating_sub(1)))
    }
}

impl MemberRow {
    /// The open span, while the member is present.
    #[must_use]
    pub fn current(&self) -> Option<&Span> {
        self.spans.last().filter(|span| span.end.is_none())
    }

    /// Whether the member is in the thread now.
    #[must_use]
    pub fn present(&self) -> bool {
        self.current().is_some()
    }

    /// The event by which the last stay ended, if it did.
    #[must_use]
    pub fn removal(&self) -> Option<Seq> {
        self.spans.last().filter(|span| span.end.is_some()).map(Span::last_seq)
    }

    /// Whether the thread is a request that the member has not accepted.
    #[must_use]
    pub fn is_request(&self) -> bool {
        self.settings.as_ref().is_some_and(|settings| settings.requested)
    }

    /// Everything up to here is out of the member's sight, though it was there.
    #[must_use]
    pub fn cleared(&self) -> Position {
        self.settings.as_ref().map_or_else(Position::default, |settings| settings.cleared)
    }

    /// Whether the member was there when the event happened. For a member who sees the history, all events before leaving count.
    #[must_use]
    pub fn was_there(&self, seq: Seq) -> bool {
        self.is_recipient(seq) || (self.has_history && self.spans.last().is_some_and(|span| seq <= span.last_seq()))
    }

    /// [`Self::was_there`], without the history of a group that the member was given.
    #[must_use]
    pub fn is_recipient(&self, seq: Seq) -> bool {
        self.spans.iter().any(|span| (self.sees_history || span.joined_seq <= seq) && seq <= span.last_seq())
    }

    /// The row with which a backend acts in a thread of its tenant. It is never stored.
    pub(crate) fn of_backend() -> Self {
        let span = Span { joined_seq: Seq(0), joined_rev: Rev(0), joined_at: Millis(0), end: None };
        Self {
            role: Role::Admin,
            spans: vec![span],
            look_up_to: Millis(0),
            settings: None,
            sees_history: false,
            has_history: true,
        }
    }

    /// Whether the event is in the member's sight: it was there, and has not cleared the thread since.
    #[must_use]
    pub fn sees(&self, seq: Seq) -> bool {
        seq > self.cleared().seq && self.was_there(seq)
    }

    /// What the member sees of the events after `after` up to `up_to`, in order.
    #[must_use]
    pub fn visible(&self, after: Seq, up_to: Seq) -> Vec<SeqRange> {
        let Some(span) = self.spans.last().filter(|_| self.sees_history || self.has_history) else {
            return self.followed(after, up_to);
        };
        let (after, last) = (after.max(self.cleared().seq), span.last_seq().min(up_to));
        if after < last { vec![SeqRange { first: after.next(), last }] } else { Vec::new() }
    }

    /// The part of [`Self::visible`] that the member's devices receive as events, which excludes a channel's earlier history.
    #[must_use]
    pub fn followed(&self, after: Seq, up_to: Seq) -> Vec<SeqRange> {
        self.attended(after.max(self.cleared().seq), up_to)
    }

    /// For which of the events after `after` up to `up_to` the member was there, in order.
    #[must_use]
    pub fn attended(&self, after: Seq, up_to: Seq) -> Vec<SeqRange> {
        self.attended_ranges(after, up_to).collect()
    }

    /// As [`Self::attended`], without an allocation.
    pub(crate) fn attended_ranges(&self, after: Seq, up_to: Seq) -> impl DoubleEndedIterator<Item = SeqRange> {
        self.spans.iter().filter_map(move |span| {
            let first = span.joined_seq.max(Seq(after.0.saturating_add(1)));
            let last = span.last_seq().min(up_to);
            (after < up_to && first <= last).then_some(SeqRange { first, last })
        })
    }

    /// If an event happened between two stays, the removal that ended the earlier one.
    pub(crate) fn absent_since(&self, seq: Seq) -> Option<Seq> {
        let (earlier, later) = self.spans.split_at(self.spans.partition_point(|span| span.joined_seq <= seq));
        earlier.last().map(Span::last_seq).filter(|removal| *removal < seq && !later.is_empty())
    }

    /// The place just before the first event in the member's sight: its joining, or what followed when it cleared the thread.
    #[must_use]
    pub fn start(&self) -> Position {
        let joined = self.spans.first().map_or_else(Position::default, |span| Position {
            seq: Seq(span.joined_seq.0.saturating_sub(1)),
            rev: Rev(span.joined_rev.0.saturating_sub(1)),
        });
        // Both are places in one thread, so one is behind the other.
        joined.max(self.cleared())
    }

    /// The place at which nothing more will come, for one that left.
    #[must_use]
    pub fn end(&self) -> Option<Position> {
        let end = self.spans.last()?.end.as_ref()?;
        Some(Position { seq: Seq(end.left_seq.0.saturating_sub(1)), rev: end.rev })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::Key;
    use crate::engine::rows::testing::row_round_trips;
    use messenger_proto::ids::MessageId;
    use proptest::prelude::*;

    /// Stays of the given lengths, each followed by an absence; the last may be open.
    fn row() -> impl Strategy<Value = MemberRow> {
        (proptest::collection::vec((1u64..5, 1u64..5), 1..4), any::<bool>()).prop_map(|(lengths, open)| {
            let (mut at, mut spans) = (0, Vec::new());
            for (absent, stays) in lengths {
                let joined = at + absent;
                at = joined + stays;
                let end = Some(SpanEnd { left_seq: Seq(at), rev: Rev(at * 2) });
                let (joined_seq, joined_rev) = (Seq(joined), Rev(joined * 2));
                spans.push(Span { joined_seq, joined_rev, joined_at: Millis(joined), end });
            }
            if let (true, Some(last)) = (open, spans.last_mut()) {
                last.end = None;
            }
            MemberRow {
                role: Role::Member,
                spans,
                look_up_to: Millis(at),
                settings: None,
                sees_history: false,
                has_history: false,
            }
        })
    }

    fn settings() -> impl Strategy<Value = SettingsRow> {
        let flags = (any::<bool>(), any::<bool>(), any::<bool>());
        (any::<Option<u64>>(), any::<Option<u64>>(), flags, 0u64..40, any::<u64>()).prop_map(
            |(until, archived_at, (favourite, hidden, device), cleared, at)| SettingsRow {
                muted_until: until.map(Millis),
                archived_at: archived_at.map(Seq),
                favourite,
                hidden,
                cleared: Position { seq: Seq(cleared), rev: Rev(cleared * 2) },
                rev: Rev(at),
                at: Millis(at / 2),
                device: device.then(|| DeviceId::new("phone").unwrap()),
                requested: device,
                delivered: Seq(at),
                read: until.map(|id| LastMessage { id: MessageId(id.into()), seq: Seq(at) }),
                marked_unread: false,
                level: None,
                deleted_for_me: 0,
            },
        )
    }

    proptest! {
        #[test]
        fn what_is_cleared_is_out_of_sight_though_the_member_was_there(
            row in row(), settings in settings(), after in 0u64..40, up_to in 0u64..40,
        ) {
            let cleared = settings.cleared.seq.0;
            let row = MemberRow { settings: Some(settings), ..row };
            row_round_trips(&row);
            let list = |ranges: Vec<SeqRange>| {
                ranges.iter().flat_map(|range| range.first.0..=range.last.0).collect::<Vec<u64>>()
            };
            let attended = list(row.attended(Seq(after), Seq(up_to)));
            prop_assert!(attended.iter().all(|seq| row.was_there(Seq(*seq))));
            let seen: Vec<u64> = attended.into_iter().filter(|seq| *seq > cleared).collect();
            prop_assert!(seen.iter().all(|seq| row.sees(Seq(*seq))) && !row.sees(Seq(cleared)));
            prop_assert_eq!(list(row.visible(Seq(after), Seq(up_to))), seen);
            prop_assert!(row.start().seq.0 >= cleared && !row.sees(row.start().seq));
        }

        #[test]
        fn rows_round_trip(row in row()) {
            row_round_trips(&row);
        }

        #[test]
        fn visible_ranges_are_what_the_member_sees(row in row(), after in 0u64..40, up_to in 0u64..40) {
            let listed: Vec<u64> =
                row.visible(Seq(after), Seq(up_to)).iter().flat_map(|range| range.first.0..=range.last.0).collect();
            let seen: Vec<u64> = (after + 1..=up_to).filter(|seq| row.sees(Seq(*seq))).collect();
            prop_assert_eq!(listed, seen);
            prop_assert_eq!(row.present(), row.sees(Seq(1_000)));
            prop_assert!(row.sees(row.start().seq.next()) && !row.sees(row.start().seq));
            if let Some(end) = row.end() {
                prop_assert!(row.sees(end.seq) && !row.sees(end.seq.next()));
            }
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = MemberKey { thread: ThreadId([7; 16]), user: UserId::new("al").unwrap() };
        let bytes: [&[u8]; 4] = [&[0x12], &[0x0a, 0x73], &[7; 16], b"al\0"];
        assert_eq!(key.encode(), bytes.concat());
    }
}
