//! Row of a thread's counters, which every message rewrites.
//!
//! Layout: `11 | thread`.
//! Owns: the counters of a thread.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use super::member::SeqRange;
use crate::engine::rows::key::row_key;
use crate::engine::tables::TableError;
use crate::messages::rows::watermark::InlineWatermark;
use messenger_proto::ids::{MessageId, Millis, Position, Rev, Seq, TenantId, ThreadId, UserId};
use messenger_proto::import::ImportedSpan;
use std::sync::Arc;

row_key! {
    #[derive(Copy)]
    pub struct HeadKey[0x11, slot(thread)] => HeadRow { thread: ThreadId }
}

messenger_proto::wire_struct! {
    /// A thread's counters; the thread exists when this row does.
    #[derive(Default)]
    pub struct HeadRow {
        /// The last event's number.
        1 => seq: Seq,
        /// The last event's or receipt's revision.
        2 => rev: Rev,
        /// Members present.
        3 => members: u32,
        4 => last: Option<LastMessage>,
        /// Pairs of which one keeps the other away now.
        10 => blocks: u32,
        /// Some pair once was one.
        11 => is_hidden: bool,
        /// Some message was sent again.
        12 => resent: bool,
        /// From this event on a block hides edits, reactions and titles as well; the first change since version 7.
        13 => changes_hidden_from: Option<Seq>,
        /// Members present from whom the thread is hidden.
        14 => hidden: u32,
        /// Some member once could be woken.
        15 => pushes: bool,
        /// Messages before then are looked after: see [`messenger_proto::wake::Burst`].
        16 => burst_until: Option<Millis>,
        /// The end of the latest window for mail digests.
        680 => digest_until: Option<Millis>,
        /// When the latest job that withdraws notifications is due. It covers all deletions until then.
        236 => withdrawal_due: Option<Millis>,
        /// The thread is a channel that has had a row in [`crate::notifications::rows::channel_subscriber`].
        600 => has_subscribers: bool,
        /// The server can read the thread's messages. Never changes.
        17 => readable: bool,
        /// Some message has replies.
        40 => has_replies: bool,
        /// Some member has deleted a message for themselves.
        41 => has_own_deletions: bool,
        620 => activity: Option<crate::messages::rows::activity::LatestActivity>,
        /// The thread has a row in [`super::thread_policy`].
        35 => has_policy: bool,
        /// The thread is a channel. Never changes.
        30 => channel: bool,
        /// Of a 1:1: one of the two was deleted, and nobody writes there any more.
        140 => deserted: bool,
        /// Numbers that no event has, in order: one range for each timeline that the thread has entered.
        95 => skipped: Vec<Skipped>,
        /// The numbers of quiet imported messages, in order; see `imports::quiet`.
        50 => quiet: Vec<Skipped>,
        /// The quiet messages that the members have not been notified of.
        51 => unannounced: Option<ImportedSpan>,
        /// The thread is an imported channel that has not received its last members.
        52 => awaits_members: bool,
        /// The watermarks of up to two members; see [`crate::messages::watermarks`].
        60 => first_watermark: Option<Arc<InlineWatermark>>,
        61 => second_watermark: Option<Arc<InlineWatermark>>,
        /// The number of current members who are not expected to read messages. Always 0 in a channel.
        62 => passive: u32,
        /// The current members whose shards receive [`crate::threads::activity_reports`].
        53 => tracked: Vec<UserId>,
        /// Set once the thread has been [dormant](crate::threads::dormancy).
        54 [Dormancy] => dormancy: Option<Arc<Dormancy>>,
        /// The first message of the current [run of replies](crate::messages::reply_runs).
        55 [ReplyRuns] => reply_run_from: Option<Seq>,
        /// Never changes.
        56 [Tenants] => tenant: Option<TenantId>,
        /// Set while the thread is [deleted](crate::threads::deletion).
        57 [ThreadDeletion] => deletion: Option<Arc<Deletion>>,
        /// Some message has returned from a backup.
        58 [ThreadRestore] => has_restored: bool,
    }
}

messenger_proto::wire_struct! {
    /// The state of a deleted thread.
    pub struct Deletion {
        1 => by: UserId,
        2 => at: Millis,
        3 => erase_at: Millis,
        /// Set once erasure has started. The events up to this one contain no title.
        4 => blanked_to: Option<Seq>,
        5 => is_erased: bool,
        /// The thread was erased, and an operator is [rebuilding](crate::threads::deletion::rebuild) it.
        6 => is_rebuilding: bool,
    }
}

messenger_proto::wire_struct! {
    /// A thread's latest period of dormancy.
    #[derive(Copy)]
    pub struct Dormancy {
        /// When it began. It is later for each period.
        1 => since: Millis,
        /// The thread's revision during the period.
        2 => rev: Rev,
        /// `None` while the thread is dormant.
        3 => ended_at: Option<Millis>,
        /// The outbox still has marks of this period.
        4 => has_marks: bool,
    }
}

messenger_proto::wire_struct! {
    /// Consecutive event numbers that a replay skips.
    pub struct Skipped { 1 => after: Seq, 2 => numbers: u64 }
}

impl Skipped {
    /// The last of the numbers.
    #[must_use]
    pub fn last(&self) -> Seq {
        Seq(self.after.0.saturating_add(self.numbers))
    }

    /// What is left of a range without them.
    pub fn cut(&self, range: SeqRange) -> impl Iterator<Item = SeqRange> + use<> {
        let before = SeqRange { last: range.last.min(self.after), ..range };
        let next = Seq(self.last().0.saturating_add(1));
        let behind = SeqRange { first: range.first.max(next), ..range };
        [before, behind].into_iter().filter(|range| range.first <= range.last)
    }
}

messenger_proto::wire_struct! {
    /// The newest message.
    pub struct LastMessage { 1 => id: MessageId, 2 => seq: Seq }
}

impl HeadRow {
    /// Counts a receipt.
    ///
    /// # Errors
    /// [`TableError`] when the counter is corrupt: no thread gets that far.
    pub fn next_rev(&mut self) -> Result<Rev, TableError> {
        let rev = self.rev.0.checked_add(1).ok_or_else(|| TableError("corrupt rev".into()))?;
        self.rev = Rev(rev);
        Ok(self.rev)
    }

    /// Skips the event numbers up to `floor`, if the thread has not reached it.
    pub fn skip_to(&mut self, floor: Seq) {
        if self.seq < floor {
            self.skipped.push(Skipped { after: self.seq, numbers: floor.0 - self.seq.0 });
            self.seq = floor;
        }
    }

    /// Counts an event.
    ///
    /// # Errors
    /// As [`HeadRow::next_rev`].
    pub fn next_event(&mut self) -> Result<(Seq, Rev), TableError> {
        let seq = self.seq.0.checked_add(1).ok_or_else(|| TableError("corrupt seq".into()))?;
        self.seq = Seq(seq);
        Ok((self.seq, self.next_rev()?))
    }

    /// The device's place once it has everything.
    #[must_use]
    pub fn end(&self) -> Position {
        Position { seq: self.seq, rev: self.rev }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::Key;
    use crate::engine::rows::testing::row_round_trips;
    use crate::messages::rows::watermark::WatermarkRow;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn rows_round_trip(seq: u64, rev: u64, members: u32, last: Option<(u128, u64)>) {
            let last = last.map(|(id, seq)| LastMessage { id: MessageId(id), seq: Seq(seq) });
            let (blocks, is_hidden, resent) = (members / 2, members % 2 == 0, seq % 2 == 0);
            let skipped = vec![Skipped { after: Seq(rev), numbers: seq }; members as usize % 3];
            let (changes_hidden_from, hidden) = (Some(Seq(rev)).filter(|_| is_hidden), members / 3);
            let inline = Some(Arc::new(InlineWatermark { user: "ann".parse().unwrap(), marks: WatermarkRow::default() }));
            row_round_trips(&HeadRow {
                tenant: resent.then(|| "clinic".parse().unwrap()),
                deletion: None,
                has_restored: resent,
                activity: None,
                dormancy: resent.then(|| Arc::new(Dormancy { since: Millis(seq), rev: Rev(rev), ended_at: None, has_marks: is_hidden })),
                first_watermark: inline.clone().filter(|_| resent),
                second_watermark: inline.filter(|_| is_hidden),
                readable: true,
                seq: Seq(seq),
                rev: Rev(rev),
                members,
                last,
                blocks,
                is_hidden,
                resent,
                changes_hidden_from,
                hidden,
                passive: hidden,
                reply_run_from: resent.then_some(Seq(seq)),
                tracked: vec!["ann".parse().unwrap(); members as usize % 3],
                pushes: is_hidden,
                burst_until: Some(Millis(seq)).filter(|_| resent),
                withdrawal_due: resent.then_some(Millis(seq)),
                digest_until: resent.then_some(Millis(rev)),
                deserted: resent,
                quiet: skipped.clone(),
                unannounced: resent.then_some(ImportedSpan { after: None, last: MessageId(seq.into()) }),
                awaits_members: resent,
                has_subscribers: resent,
                skipped, channel: false, has_policy: false, has_replies: false, has_own_deletions: false
            });
        }
    }

    #[test]
    fn counters_at_the_end_of_their_range_are_corrupt() {
        let mut head = HeadRow { seq: Seq(1), rev: Rev(u64::MAX), ..HeadRow::default() };
        assert!(head.next_rev().is_err() && head.next_event().is_err());
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = HeadKey { thread: ThreadId([7; 16]) };
        let bytes: [&[u8]; 3] = [&[0x11], &[0x0a, 0x73], &[7; 16]];
        assert_eq!(key.encode(), bytes.concat());
    }
}
