//! The rows whose older versions hold deleted content.
//!
//! Owns: finding them in an applied batch, their stored form, and their key ranges.
//! Must not know: where the description is stored, or when it is erased.
//! Invariants: a description is bounded. Beyond [`THREADS_MAX`] threads or [`USERS_MAX`] users, it covers all rows of the group.

use crate::store::{Erased, Note};
use messenger_machine::rows::account::AccountKey;
use messenger_machine::rows::channel_name::ChannelNameKey;
use messenger_machine::rows::delivery_response::DeliveryResponseKey;
use messenger_machine::rows::dormant_summary::DormantSummaryKey;
use messenger_machine::rows::earlier_text::EarlierTextKey;
use messenger_machine::rows::envelopes::EnvelopesKey;
use messenger_machine::rows::key::{Key, KeyWriter};
use messenger_machine::rows::member::SeqRange;
use messenger_machine::rows::message;
use messenger_machine::rows::message_version::MessageVersionKey;
use messenger_machine::rows::preserved_version::PreservedVersionKey;
use messenger_machine::rows::scheduled_message::ScheduledMessageKey;
use messenger_machine::rows::seen_version::SeenVersionKey;
use messenger_machine::rows::tenant_channel_name::TenantChannelNameKey;
use messenger_machine::rows::version_envelopes::VersionEnvelopesKey;
use messenger_machine::rows::vote::VoteKey;
use messenger_machine::rows::voted_poll::VotedPollKey;
use messenger_machine::tables::Writes;
use messenger_machine::{Applied, of_messages, places_of_user, says_again};
use messenger_proto::command::{Command, Op};
use messenger_proto::event::{Event, ThreadEventBody};
use messenger_proto::ids::{Seq, ThreadId, UserId};
use messenger_proto::polls::EraseVotes;
use messenger_proto::preserved::ErasePreserved;
use messenger_proto::thread_deletion::ContinueThreadDeletion;
use messenger_proto::wire::Wire;
use std::collections::{BTreeMap, BTreeSet};

/// The number of a group's threads that are described individually.
const THREADS_MAX: usize = 1_000;
/// The number of a group's deleted users that are described individually.
const USERS_MAX: usize = 100;

messenger_proto::wire_struct! {
    /// The stored form of [`Obsolete`].
    #[allow(clippy::struct_excessive_bools, reason = "the flags are independent")]
    struct ObsoleteRows {
        1 => spans: Vec<ObsoleteSpan>,
        2 => users: Vec<UserId>,
        3 => accounts: bool,
        4 => scheduled: bool,
        5 => all: bool,
        6 [Dormancy] => summaries: bool,
        7 [ThreadDeletion] => channel_names: bool,
    }
}

messenger_proto::wire_struct! {
    /// A range of a thread's messages.
    struct ObsoleteSpan { 1 => thread: ThreadId, 2 => first: Seq, 3 => last: Seq }
}

/// The rows that one group must erase.
#[derive(Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub(in crate::group) struct Obsolete {
    /// The first and the last message of each thread.
    spans: BTreeMap<ThreadId, (Seq, Seq)>,
    /// Users who were deleted.
    users: BTreeSet<UserId>,
    /// Secrets in accounts were replaced.
    accounts: bool,
    /// Scheduled messages were changed, sent or cancelled.
    scheduled: bool,
    /// Copies of dormant threads, which contain their last messages, were stored or dropped.
    summaries: bool,
    /// A channel was erased. The keys of its earlier names are unknown, so this covers all names.
    channel_names: bool,
    all: bool,
}

impl Obsolete {
    /// What a batch has made obsolete, or `None` if it has left nothing to erase, not even in the log.
    pub(in crate::group) fn of(commands: &[Command], applied: &Applied, writes: &Writes) -> Option<Self> {
        let (mut found, mut is_in_log) = (Self::default(), false);
        for event in &applied.events {
            match event {
                Event::Thread(event) => {
                    let seq = match &event.body {
                        ThreadEventBody::Deleted(deleted) => deleted.of.seq,
                        ThreadEventBody::Edited(edited) => edited.of.seq,
                        ThreadEventBody::Metadata(changed) => changed.of.seq,
                        _ => continue,
                    };
                    found.add_span(event.thread, seq, seq);
                }
                Event::Suspension(event) if event.deleted => found.add_user(event.user.clone()),
                _ => {}
            }
        }
        for (position, command) in commands.iter().enumerate() {
            match &command.op {
                // These emit no event.
                Op::ErasePreserved(ErasePreserved { thread })
                | Op::EraseVotes(EraseVotes { thread })
                | Op::ContinueThreadDeletion(ContinueThreadDeletion { thread, .. }) => {
                    found.add_span(*thread, Seq(0), Seq(u64::MAX));
                }
                Op::EncryptTotp(_) => found.accounts = true,
                // The log has the copies even if the shard has rejected them.
                Op::StoreDormant(_) => is_in_log = true,
                // The commands that a standby follows have no result here.
                op => is_in_log |= applied.results.get(position).is_none_or(|result| says_again(op, result)),
            }
        }
        // A scheduled message has a copy of its text in its owner's shard. A write does not show whether it replaces a row.
        let is_written = |tag: u8| writes.range([tag]..[tag + 1]).next().is_some();
        (found.scheduled, found.summaries) = (is_written(ScheduledMessageKey::TAG), is_written(DormantSummaryKey::TAG));
        found.channel_names = commands.iter().any(|command| matches!(command.op, Op::ContinueThreadDeletion(_)))
            && (is_written(ChannelNameKey::TAG) || is_written(TenantChannelNameKey::TAG));
        (is_in_log || found != Self::default()).then_some(found)
    }

    /// The stored form.
    pub(in crate::group) fn encode(self) -> Vec<u8> {
        let Self { spans, users, accounts, scheduled, summaries, channel_names, all } = self;
        let spans = spans.into_iter().map(|(thread, (first, last))| ObsoleteSpan { thread, first, last }).collect();
        ObsoleteRows { spans, users: users.into_iter().collect(), accounts, scheduled, summaries, channel_names, all }
            .to_wire()
    }

    /// Adds the rows of a stored note. A note that cannot be decoded covers all rows.
    pub(super) fn add(&mut self, note: Note<'_>) {
        let rows = match note {
            Note::Log => return,
            Note::All => None,
            Note::Rows(rows) => ObsoleteRows::from_wire(rows).ok(),
        };
        let Some(ObsoleteRows { spans, users, accounts, scheduled, summaries, channel_names, all: false }) = rows
        else {
            self.all = true;
            return;
        };
        for ObsoleteSpan { thread, first, last } in spans {
            self.add_span(thread, first, last);
        }
        for user in users {
            self.add_user(user);
        }
        self.accounts |= accounts;
        self.scheduled |= scheduled;
        self.summaries |= summaries;
        self.channel_names |= channel_names;
    }

    fn add_span(&mut self, thread: ThreadId, first: Seq, last: Seq) {
        if !self.all {
            let span = self.spans.entry(thread).or_insert((first, last));
            *span = (span.0.min(first), span.1.max(last));
            self.all = self.spans.len() > THREADS_MAX;
        }
    }

    fn add_user(&mut self, user: UserId) {
        if !self.all {
            self.users.insert(user);
            self.all = self.users.len() > USERS_MAX;
        }
    }

    /// The key ranges to compact.
    pub(super) fn rows(&self) -> Erased {
        if self.all {
            return Erased::All;
        }
        let rows = |(thread, (first, last)): (&ThreadId, &(Seq, Seq))| {
            let span = || SeqRange { first: *first, last: *last };
            let places = [
                message::messages(*thread, span()),
                of_messages::<EnvelopesKey>(*thread, span()),
                of_messages::<SeenVersionKey>(*thread, span()),
                of_messages::<EarlierTextKey>(*thread, span()),
                of_messages::<MessageVersionKey>(*thread, span()),
                of_messages::<VersionEnvelopesKey>(*thread, span()),
                of_messages::<DeliveryResponseKey>(*thread, span()),
                of_messages::<PreservedVersionKey>(*thread, span()),
                of_messages::<VoteKey>(*thread, span()),
                KeyWriter::of::<VotedPollKey>().thread(*thread).range(),
            ];
            let others = if *last == Seq(u64::MAX) { messenger_machine::places_of_thread(*thread) } else { Vec::new() };
            places.into_iter().chain(others).map(|range| range.from..range.to)
        };
        let families = [
            self.accounts.then(|| KeyWriter::of::<AccountKey>().range()),
            self.scheduled.then(|| KeyWriter::of::<ScheduledMessageKey>().range()),
            self.summaries.then(|| KeyWriter::of::<DormantSummaryKey>().range()),
            self.channel_names.then(|| KeyWriter::of::<ChannelNameKey>().range()),
            self.channel_names.then(|| KeyWriter::of::<TenantChannelNameKey>().range()),
        ];
        let others = self.users.iter().flat_map(places_of_user).chain(families.into_iter().flatten());
        Erased::Ranges(self.spans.iter().flat_map(rows).chain(others.map(|range| range.from..range.to)).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::command::{Reply, ReplyBody};
    use messenger_proto::request::CommandHeader;
    use messenger_proto::retention::RetentionProgress;
    use proptest::prelude::*;

    fn thread(n: u64) -> ThreadId {
        ThreadId(u128::from(n).to_be_bytes())
    }

    fn stored(n: u64, seq: u64) -> Vec<u8> {
        let mut one = Obsolete::default();
        one.add_span(thread(n), Seq(seq), Seq(seq));
        one.encode()
    }

    #[test]
    fn a_thread_is_covered_from_its_first_message_to_its_last() {
        let mut all = Obsolete::default();
        for (n, seq) in [(1, 5), (1, 3), (2, 1), (1, 9)] {
            all.add(Note::Rows(&stored(n, seq)));
        }
        assert_eq!(all.spans, BTreeMap::from([(thread(1), (Seq(3), Seq(9))), (thread(2), (Seq(1), Seq(1)))]));
        assert!(!all.all);
    }

    #[test]
    fn too_many_threads_or_an_unreadable_note_cover_all_rows() {
        let mut many = Obsolete::default();
        for n in 0..=THREADS_MAX as u64 {
            assert!(!many.all);
            many.add(Note::Rows(&stored(n, 1)));
        }
        many.add(Note::Rows(&stored(5_000, 1)));
        assert_eq!((many.rows(), many.spans.len()), (Erased::All, THREADS_MAX + 1));
        let mut unreadable = Obsolete::default();
        unreadable.add(Note::Rows(&[0xff]));
        assert_eq!(unreadable.rows(), Erased::All);
    }

    #[test]
    fn dropping_the_summary_of_a_dormant_thread_erases_it_from_the_disk() {
        let rows = messenger_machine::tables::MemoryTables::default();
        let mut overlay = messenger_machine::tables::Overlay::new(&rows);
        let (user, device) = ("ann".parse().unwrap(), "phone".parse().unwrap());
        let key = DormantSummaryKey { user, thread: thread(1), device }.encode();
        overlay.delete(&key);
        let erased = Obsolete::of(&[], &Applied::default(), overlay.writes()).unwrap().rows();
        assert!(matches!(erased, Erased::Ranges(ranges) if ranges.iter().any(|range| range.contains(&key))));
    }

    #[test]
    fn channel_names_are_compacted_only_if_an_erasure_removed_one() {
        let (thread, name) = (thread(1), vec![TenantChannelNameKey::TAG, 1]);
        let erasure = || Op::from(ContinueThreadDeletion { thread, held_members: Vec::new() });
        for (op, removes_name, expected) in [
            (erasure(), true, true),
            (erasure(), false, false),
            (ErasePreserved { thread }.into(), true, false),
            (EraseVotes { thread }.into(), false, false),
        ] {
            let rows = messenger_machine::tables::MemoryTables::default();
            let mut overlay = messenger_machine::tables::Overlay::new(&rows);
            if removes_name {
                overlay.delete(&name);
            }
            let body = ReplyBody::RetentionProgress(RetentionProgress { more: false });
            let results = vec![Ok(Reply { replayed: false, body, barrier: None })];
            let (commands, applied) = ([CommandHeader::INTERNAL.with(op)], Applied { results, ..Applied::default() });
            let mut read = Obsolete::default();
            read.add(Note::Rows(&Obsolete::of(&commands, &applied, overlay.writes()).unwrap().encode()));
            let Erased::Ranges(ranges) = read.rows() else { panic!("all rows are compacted") };
            assert_eq!(ranges.iter().any(|range| range.contains(&name)), expected, "{commands:?}");
        }
    }

    proptest! {
        #[test]
        fn a_description_survives_storage(spans: Vec<(u8, u64)>, accounts: bool, scheduled: bool, summaries: bool) {
            let mut written = Obsolete { accounts, scheduled, summaries, ..Obsolete::default() };
            for (n, seq) in spans {
                written.add_span(thread(n.into()), Seq(seq), Seq(seq));
            }
            let (expected, mut read) = (written.rows(), Obsolete::default());
            read.add(Note::Rows(&written.encode()));
            prop_assert_eq!(read.rows(), expected);
        }
    }
}
