//! Senders of messages that several members take together.
//!
//! Owns: who sent the messages of one thread, read from storage once for all who acknowledge them in one command.
//! Must not know: marks, members, who may see what.
//! Invariants: what it holds is every message between two events; no message comes, changes or goes while it is used.

use super::rows::message::{self, MessageKey};
use crate::cold::Outlines;
use crate::engine::rows::key::Key;
use crate::engine::tables::{TableError, Tables};
use crate::threads::rows::member::SeqRange;
use messenger_proto::ids::{MessageId, Seq, ThreadId, UserId};
use std::collections::VecDeque;
use std::ops::ControlFlow;

/// Messages beyond which it begins anew.
const HELD_MAX: usize = 4_096;

/// A message, as far as marks speak of it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Sent {
    pub(crate) seq: Seq,
    pub(crate) id: MessageId,
    pub(crate) sender: UserId,
}

/// The messages of a thread between two events.
#[derive(Debug, Default)]
pub(crate) struct Senders {
    known: Option<(ThreadId, SeqRange)>,
    messages: VecDeque<Sent>,
}

impl Senders {
    /// Calls `visit` for the messages of a range, from the newest on, until it breaks or fails.
    pub(crate) fn newest_first(
        &mut self,
        tables: &dyn Tables,
        thread: ThreadId,
        range: SeqRange,
        mut visit: impl FnMut(&Sent) -> Result<ControlFlow<()>, TableError>,
    ) -> Result<(), TableError> {
        let (known, held) = (self.known.take(), self.messages.len());
        let adjoins = |known: &SeqRange| known.first <= range.last.next() && range.first <= known.last.next();
        let known = known.filter(|(of, known)| *of == thread && adjoins(known) && held <= HELD_MAX);
        let Some((_, mut known)) = known else {
            self.messages.clear();
            let first = read(tables, thread, range, &mut self.messages, &mut visit)?;
            self.known = Some((thread, SeqRange { first: first.unwrap_or(range.first), last: range.last }));
            return Ok(());
        };
        let held_before = self.messages.partition_point(|sent| sent.seq <= range.last);
        if range.last > known.last {
            let newer = SeqRange { first: known.last.next().max(range.first), last: range.last };
            let mut messages = VecDeque::new();
            if let Some(first) = read(tables, thread, newer, &mut messages, &mut visit)? {
                self.messages = messages;
                self.known = Some((thread, SeqRange { first, last: range.last }));
                return Ok(());
            }
            self.messages.extend(messages);
            known.last = range.last;
        }
        for sent in self.messages.range(..held_before).rev().take_while(|sent| sent.seq >= range.first) {
            if visit(sent)?.is_break() {
                self.known = Some((thread, known));
                return Ok(());
            }
        }
        if range.first < known.first {
            let older = SeqRange { first: range.first, last: Seq(known.first.0 - 1).min(range.last) };
            let first = read(tables, thread, older, &mut self.messages, &mut visit)?;
            known.first = first.unwrap_or(range.first);
        }
        self.known = Some((thread, known));
        Ok(())
    }
}

/// Reads messages from storage, newest first, into the front of `messages`. Returns the message at which `visit` stopped.
fn read(
    tables: &dyn Tables,
    thread: ThreadId,
    range: SeqRange,
    messages: &mut VecDeque<Sent>,
    visit: &mut impl FnMut(&Sent) -> Result<ControlFlow<()>, TableError>,
) -> Result<Option<Seq>, TableError> {
    let mut broke = None;
    let mut visit_row = |key: MessageKey, row: &[u8]| -> Result<ControlFlow<()>, TableError> {
        let (id, sender) = message::sender_of(row)?;
        let sent = Sent { seq: key.seq, id, sender };
        let flow = visit(&sent)?;
        messages.push_front(sent);
        if flow.is_break() {
            broke = Some(key.seq);
        }
        Ok(flow)
    };
    // Most acknowledgements follow their messages closely, so storage still has the metadata in memory.
    for seq in (range.first.0..=range.last.0).rev().map(Seq) {
        let key = MessageKey { thread, seq };
        let Some(meta) = tables.cached_first_field(key.encode_inline().as_bytes()) else {
            message::newest_first(&Outlines(tables), thread, SeqRange { last: seq, ..range }, visit_row)?;
            break;
        };
        if visit_row(key, &meta)?.is_break() {
            break;
        }
    }
    Ok(broke)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::tables::{Direction, MemoryTables, Visit};
    use crate::messages::rows::message::{MessageMeta, MessageRow};
    use bytes::Bytes;
    use messenger_proto::ids::{ClientSeq, Rev};
    use messenger_proto::model::ContentType;
    use messenger_proto::wire::Wire;
    use proptest::prelude::*;
    use std::cell::Cell;

    const THREADS: [ThreadId; 2] = [ThreadId([1; 16]), ThreadId([2; 16])];

    fn row(seq: u64) -> Bytes {
        let meta = MessageMeta {
            id: MessageId(u128::from(seq)),
            rev: Rev(seq),
            sender: UserId::new(&format!("u{}", seq % 3)).unwrap(),
            deleted: false,
            changed: Seq(0),
            control: false,
            notify: None,
            audience: None,
            streamed: false,
            author: None,
        };
        MessageRow {
            meta,
            device: "d".parse().unwrap(),
            client_seq: ClientSeq(1),
            content_type: ContentType::Text,
            attachments: vec![],
            reply_to: None,
            edited_at: None,
            expires_at: None,
            ciphertext: None,
            reactions: vec![],
            enveloped: false,
            guarded: vec![],
            earlier_versions: false,
            assets: vec![],
            readable: false,
            last_edit: None,
            extras: None,
        }
        .to_wire()
        .into()
    }

    fn tables(seqs: impl IntoIterator<Item = u64>) -> MemoryTables {
        let mut tables = MemoryTables::default();
        for seq in seqs {
            tables.0.extend(THREADS.map(|thread| (MessageKey { thread, seq: Seq(seq) }.encode(), row(seq))));
        }
        tables
    }

    fn visited(
        senders: &mut Senders,
        tables: &dyn Tables,
        thread: ThreadId,
        range: SeqRange,
        most: usize,
    ) -> Vec<Sent> {
        let mut visited = Vec::new();
        senders
            .newest_first(tables, thread, range, |sent| {
                visited.push(sent.clone());
                Ok(if visited.len() == most { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
            })
            .unwrap();
        visited
    }

    proptest! {
        #[test]
        fn it_tells_what_storage_does_whatever_was_asked_before(
            seqs in proptest::collection::btree_set(1u64..40, 0..30),
            asked in proptest::collection::vec((0usize..2, 1u64..40, 0u64..30, 1usize..12), 1..20),
        ) {
            let tables = tables(seqs);
            let mut senders = Senders::default();
            for (thread, first, more, most) in asked {
                let range = SeqRange { first: Seq(first), last: Seq(first + more) };
                let fresh = visited(&mut Senders::default(), &tables, THREADS[thread], range, most);
                prop_assert_eq!(visited(&mut senders, &tables, THREADS[thread], range, most), fresh);
            }
        }
    }

    struct Counting(MemoryTables, Cell<usize>);

    impl Tables for Counting {
        fn get(&self, key: &[u8]) -> Result<Option<Bytes>, TableError> {
            self.1.set(self.1.get() + 1);
            self.0.get(key)
        }

        fn scan(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), TableError> {
            self.0.scan(from, to, direction, &mut |key, value| {
                self.1.set(self.1.get() + 1);
                visit(key, value)
            })
        }
    }

    /// Has the first field of the messages in the set in memory.
    struct Caching(Counting, std::collections::BTreeSet<u64>);

    impl Tables for Caching {
        fn get(&self, key: &[u8]) -> Result<Option<Bytes>, TableError> {
            self.0.get(key)
        }

        fn scan(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), TableError> {
            self.0.scan(from, to, direction, visit)
        }

        fn cached_first_field(&self, key: &[u8]) -> Option<Bytes> {
            let row = self.0.0.0.get(key).filter(|_| self.1.contains(&MessageKey::decode(key).unwrap().seq.0))?;
            crate::engine::caching::first_field(row).map(Bytes::copy_from_slice)
        }
    }

    proptest! {
        #[test]
        fn cached_metadata_gives_the_same_senders_without_reading_rows(
            seqs in proptest::collection::btree_set(1u64..12, 0..11),
            cached in proptest::collection::btree_set(1u64..12, 0..11),
            (first, more, most) in (1u64..12, 0u64..6, 1usize..8),
        ) {
            let range = SeqRange { first: Seq(first), last: Seq(first + more) };
            let all_cached = (first..=first + more).all(|seq| seqs.contains(&seq) && cached.contains(&seq));
            let caching = Caching(Counting(tables(seqs), Cell::new(0)), cached);
            let expected = visited(&mut Senders::default(), &caching.0.0, THREADS[0], range, most);
            for sent in &expected {
                let meta = message::meta_of(&row(sent.seq.0)).unwrap();
                prop_assert_eq!((sent.id, &sent.sender), (meta.id, &meta.sender));
            }
            prop_assert_eq!(visited(&mut Senders::default(), &caching, THREADS[0], range, most), expected);
            prop_assert!(!all_cached || caching.0.1.get() == 0);
        }
    }

    #[test]
    fn a_message_is_read_once_however_many_take_it() {
        let tables = Counting(tables(1..=100), Cell::new(0));
        let mut senders = Senders::default();
        for (first, last) in [(20, 90), (20, 90), (30, 100), (1, 95), (1, 100)] {
            let range = SeqRange { first: Seq(first), last: Seq(last) };
            let found = visited(&mut senders, &tables, THREADS[0], range, usize::MAX);
            assert_eq!(found.len() as u64, last - first + 1);
        }
        assert_eq!(tables.1.get(), 100);
    }
}
