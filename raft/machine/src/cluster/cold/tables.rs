//! Row access that includes offloaded rows.
//!
//! Owns: merging blocks into lookups and scans.
//! Must not know: what a request does with the rows, or how a block is fetched.
//! Invariants: a read returns what it would return if nothing were offloaded, or else it fails and records a block. A scan needs a
//! block only when it reaches it.

use super::codec::BlockRows;
use super::{ColdReads, FAMILIES, MESSAGE_PREFIX, THREAD_PREFIX, keys_of, message_of, numbers, outline, retagged};
use crate::engine::memo::Memos;
use crate::engine::rows;
use crate::engine::rows::client_seq::{ClientSeqKey, ClientSeqRow};
use crate::engine::rows::cold_block::{ColdBlockKey, ColdBlockRow};
use crate::engine::rows::cold_numbers::ColdNumbersKey;
use crate::engine::rows::cold_thread::ColdThreadKey;
use crate::engine::rows::key::{Key, KeyRange, KeyWriter};
use crate::engine::rows::message::MessageKey;
use crate::engine::rows::shard::{Followed, ShardKey, ShardRow};
use crate::engine::tables::{Decoder, Direction, Found, TableError, Tables, Visit, Writes, scan_over};
use bytes::Bytes;
use messenger_proto::cold::ColdBlock;
use messenger_proto::ids::Seq;
use messenger_proto::restore::Row;
use messenger_proto::wire::Wire;
use std::cell::RefCell;
use std::ops::ControlFlow;
use std::rc::Rc;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Detail {
    Full,
    Outline,
}

/// A decoded block row.
struct Stub {
    block: ColdBlock,
    outlines: Vec<(Seq, Bytes)>,
}

impl Stub {
    fn new(key: ColdBlockKey, row: &ColdBlockRow) -> Result<Self, TableError> {
        let outlines = outline::unpack(&row.outlines).ok_or_else(|| TableError("corrupt outlines".into()))?;
        Ok(Self { block: key.block(row), outlines })
    }

    fn outline(&self, seq: Seq) -> Option<&Bytes> {
        self.outlines.binary_search_by_key(&seq, |entry| entry.0).ok().map(|index| &self.outlines[index].1)
    }

    fn spans(&self, key: MessageKey) -> bool {
        let span = self.block.span;
        span.thread == key.thread && (span.first..=span.last).contains(&key.seq)
    }
}

/// The source of the offloaded rows in a range of one family.
enum Offloaded {
    Block(ColdBlockKey, ColdBlockRow),
    /// The outlines of `client_seq` rows.
    Numbers(BlockRows),
}

fn is_offloadable(tag: u8) -> bool {
    tag == ClientSeqKey::TAG || FAMILIES.contains(&tag)
}

fn number_outline(seq: Seq) -> Bytes {
    ClientSeqRow { seq, body_hash: 0 }.to_wire().into()
}

fn value_in(rows: &[Row], key: &[u8]) -> Option<Bytes> {
    rows.binary_search_by(|row| row.key[..].cmp(key)).ok().map(|index| rows[index].value.clone())
}

fn intersection(a: &KeyRange, b: &KeyRange) -> Option<KeyRange> {
    let (from, to) = (std::cmp::max(&a.from, &b.from), std::cmp::min(&a.to, &b.to));
    (from < to).then(|| KeyRange { from: from.clone(), to: to.clone() })
}

/// A shard's rows, including the offloaded ones.
pub struct ColdTables<'a> {
    base: &'a dyn Tables,
    reads: &'a ColdReads<'a>,
    has_cold: bool,
    /// Consecutive lookups usually concern one block.
    latest: RefCell<Option<Rc<Stub>>>,
}

impl<'a> ColdTables<'a> {
    /// Adds the offloaded rows to `base`, which must not change meanwhile.
    ///
    /// # Errors
    /// [`TableError`] when the shard's row cannot be read.
    pub fn open(base: &'a dyn Tables, reads: &'a ColdReads<'a>) -> Result<Self, TableError> {
        let own = rows::get(base, &ShardKey)?;
        let followed = own.as_ref().and_then(ShardRow::followed).map(Followed::shard).transpose()?.flatten();
        let has_cold = followed.or(own).is_some_and(|shard| shard.has_cold);
        Ok(Self { has_cold, ..Self::new(base, reads) })
    }

    /// As [`Self::open`], for a caller that has read the shard's row.
    pub(crate) fn new(base: &'a dyn Tables, reads: &'a ColdReads<'a>) -> Self {
        Self { base, reads, has_cold: true, latest: RefCell::new(None) }
    }

    /// As [`Tables::skip_missed_block`], and returns the block.
    #[must_use]
    pub fn take_missed_block(&self) -> Option<ColdBlock> {
        self.reads.take_required()
    }

    /// Fails like a read if a command wrote or deleted a row of an offloaded message without reading it.
    pub(crate) fn check_writes(&self, writes: &Writes) -> Result<(), TableError> {
        for key in writes.keys() {
            if let Some((stub, _)) = self.owner(key)? {
                return Err(self.reads.miss(&stub.block));
            }
        }
        Ok(())
    }

    fn may_be_cold(&self, key: &[u8]) -> bool {
        self.has_cold && key.first().copied().is_some_and(is_offloadable)
    }

    /// The offloaded message to which a key belongs, and its block.
    fn owner(&self, key: &[u8]) -> Result<Option<(Rc<Stub>, Seq)>, TableError> {
        if !self.may_be_cold(key) {
            return Ok(None);
        }
        let message = if key[0] == ClientSeqKey::TAG {
            let number = ClientSeqKey::decode(key)?;
            let Some(seq) = numbers::find(self.base, &number)? else { return Ok(None) };
            MessageKey { thread: number.thread, seq }
        } else {
            message_of(key)?
        };
        Ok(self.stub_at(message)?.filter(|stub| stub.outline(message.seq).is_some()).map(|stub| (stub, message.seq)))
    }

    /// The first block of the thread that ends at the message or later.
    fn stub_at(&self, message: MessageKey) -> Result<Option<Rc<Stub>>, TableError> {
        let latest = self.latest.borrow().clone().filter(|stub| stub.spans(message));
        let MessageKey { thread, seq } = message;
        if latest.is_some() || rows::get(self.base, &ColdThreadKey { thread })?.is_none_or(|row| row.through < seq) {
            return Ok(latest);
        }
        let range = KeyWriter::of::<ColdBlockKey>().thread(thread).numbers(seq, Seq(u64::MAX));
        let found = rows::collect::<ColdBlockKey>(self.base, &range, Direction::Forward, 1)?.pop();
        let stub = found.map(|(key, row)| Stub::new(key, &row).map(Rc::new)).transpose()?;
        self.latest.replace(stub.clone());
        Ok(stub)
    }

    fn read(&self, key: &[u8], detail: Detail) -> Result<Option<Bytes>, TableError> {
        if let Some(row) = self.base.get(key)? {
            return Ok(Some(row));
        }
        let Some((stub, seq)) = self.owner(key)? else { return Ok(None) };
        Ok(match (detail, key[0]) {
            (Detail::Outline, MessageKey::TAG) => stub.outline(seq).cloned(),
            (Detail::Outline, ClientSeqKey::TAG) => Some(number_outline(seq)),
            _ => value_in(&self.reads.rows(&stub.block)?, key),
        })
    }

    /// The first block row or run in `index`, with the keys of family `tag` that it covers.
    fn first_in(
        &self,
        tag: u8,
        index: &KeyRange,
        direction: Direction,
    ) -> Result<Option<(KeyRange, Offloaded)>, TableError> {
        if tag != ClientSeqKey::TAG {
            let found = rows::collect::<ColdBlockKey>(self.base, index, direction, 1)?.pop();
            return Ok(found.map(|(key, row)| (keys_of(tag, key.block(&row).span), Offloaded::Block(key, row))));
        }
        let Some((key, run)) = rows::collect::<ColdNumbersKey>(self.base, index, direction, 1)?.pop() else {
            return Ok(None);
        };
        let mut number = ClientSeqKey { thread: key.thread, user: key.user, device: key.device, client_seq: key.up_to };
        let (to, mut outlines) = ([number.encode(), vec![0]].concat(), Vec::new());
        for (client_seq, seq) in numbers::unpack(&run)? {
            number.client_seq = client_seq;
            outlines.push(Row { key: number.encode().into(), value: number_outline(seq) });
        }
        let from = outlines.first().ok_or_else(|| TableError("a run of numbers is empty".into()))?.key.to_vec();
        Ok(Some((KeyRange { from, to }, Offloaded::Numbers(outlines.into()))))
    }

    /// The first part of `range`, which is within family `tag`, that has offloaded rows.
    fn next_offloaded(
        &self,
        tag: u8,
        range: &KeyRange,
        direction: Direction,
    ) -> Result<Option<(KeyRange, Offloaded)>, TableError> {
        let (index, length) = if tag == ClientSeqKey::TAG {
            (ColdNumbersKey::TAG, usize::MAX)
        } else {
            (ColdBlockKey::TAG, MESSAGE_PREFIX)
        };
        let position = |key: &[u8]| retagged(index + u8::from(key[0] > tag), &key[..key.len().min(length)]);
        let (start, end) = (position(&range.from), position(&range.to));
        // An index row has the key of the last row that it covers, which can follow the range in the same thread.
        let limit =
            if end.len() > THREAD_PREFIX { [&end[..THREAD_PREFIX], &[u8::MAX; 9][..]].concat() } else { end.clone() };
        let seek =
            |from: Vec<u8>, to: Vec<u8>, direction: Direction| -> Result<Option<(KeyRange, Offloaded)>, TableError> {
                let found = self.first_in(tag, &KeyRange { from, to }, direction)?;
                Ok(found.and_then(|(keys, source)| Some((intersection(&keys, range)?, source))))
            };
        if direction == Direction::Forward {
            return seek(start, limit, direction);
        }
        match seek(end.clone(), limit, Direction::Forward)? {
            None => seek(start, end, direction),
            found => Ok(found),
        }
    }

    /// The offloaded rows of a part, and possibly others.
    fn rows_of(&self, part: &KeyRange, source: Offloaded, detail: Detail) -> Result<BlockRows, TableError> {
        let (key, row) = match source {
            Offloaded::Numbers(outlines) => return Ok(outlines),
            Offloaded::Block(key, row) => (key, row),
        };
        if detail == Detail::Full || part.from[0] != MessageKey::TAG {
            return self.reads.rows(&key.block(&row));
        }
        let to_row =
            |(seq, value): (Seq, Bytes)| Row { key: MessageKey { thread: key.thread, seq }.encode().into(), value };
        Ok(Stub::new(key, &row)?.outlines.into_iter().map(to_row).collect())
    }

    /// Scans the local rows of a range together with `cold`. Returns whether `visit` ended the scan.
    fn scan_part(
        &self,
        range: &KeyRange,
        cold: &[Row],
        (direction, detail): (Direction, Detail),
        visit: Visit<'_>,
    ) -> Result<bool, TableError> {
        let mut outcome: Result<bool, TableError> = Ok(false);
        let mut each = |key: &[u8], value: &[u8]| {
            // A run spans many blocks, so the values are read one at a time.
            outcome = if detail == Detail::Full && key[0] == ClientSeqKey::TAG && value_in(cold, key).is_some() {
                let missing = || TableError("an offloaded client_seq row is missing".into());
                self.read(key, detail).and_then(|row| row.ok_or_else(missing)).map(|row| visit(key, &row).is_break())
            } else {
                Ok(visit(key, value).is_break())
            };
            if matches!(outcome, Ok(false)) { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        };
        let position = |key: &[u8]| cold.partition_point(|row| row.key[..] < *key);
        let within =
            cold[position(&range.from)..position(&range.to)].iter().map(|row| (&row.key[..], Some(&row.value)));
        let local = |visit: Visit<'_>| self.base.scan(&range.from, &range.to, direction, visit);
        match direction {
            Direction::Forward => scan_over(within, direction, local, &mut each)?,
            Direction::Backward => scan_over(within.rev(), direction, local, &mut each)?,
        }
        outcome
    }

    fn scan_all(&self, from: &[u8], to: &[u8], how: (Direction, Detail), visit: Visit<'_>) -> Result<(), TableError> {
        let (direction, detail) = how;
        let tags = from.first().copied().unwrap_or(0)..=to.first().copied().unwrap_or(0);
        let mut tags: Vec<u8> = tags.filter(|tag| self.has_cold && is_offloadable(*tag)).collect();
        if tags.is_empty() {
            return self.base.scan(from, to, direction, visit);
        }
        if direction == Direction::Backward {
            tags.reverse();
        }
        let mut rest = KeyRange { from: from.to_vec(), to: to.to_vec() };
        for tag in tags {
            let family = KeyRange { from: vec![tag], to: vec![tag + 1] };
            while let Some(range) = intersection(&rest, &family) {
                let Some((part, source)) = self.next_offloaded(tag, &range, direction)? else { break };
                let below = KeyRange { from: rest.from, to: part.from.clone() };
                let above = KeyRange { from: part.to.clone(), to: rest.to };
                let (before, after) = if direction == Direction::Forward { (below, above) } else { (above, below) };
                if self.scan_part(&before, &[], how, visit)?
                    || self.scan_part(&part, &self.rows_of(&part, source, detail)?, how, visit)?
                {
                    return Ok(());
                }
                rest = after;
            }
        }
        self.base.scan(&rest.from, &rest.to, direction, visit)
    }
}

impl Tables for ColdTables<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, TableError> {
        self.read(key, Detail::Full)
    }

    fn get_outline(&self, key: &[u8]) -> Result<Option<Bytes>, TableError> {
        self.read(key, Detail::Outline)
    }

    fn scan(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), TableError> {
        self.scan_all(from, to, (direction, Detail::Full), visit)
    }

    fn scan_outlines(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), TableError> {
        self.scan_all(from, to, (direction, Detail::Outline), visit)
    }

    fn get_decoded(&self, key: &[u8], decoder: Decoder) -> Result<Option<Found>, TableError> {
        if self.may_be_cold(key) { Ok(self.get(key)?.map(Found::Encoded)) } else { self.base.get_decoded(key, decoder) }
    }

    fn cached_first_field(&self, key: &[u8]) -> Option<Bytes> {
        self.base.cached_first_field(key)
    }

    fn skip_missed_block(&self) -> bool {
        self.take_missed_block().is_some()
    }

    fn awaits_blocks(&self) -> bool {
        self.reads.awaits_blocks()
    }

    fn memos(&self) -> Option<&dyn Memos> {
        self.base.memos()
    }
}
