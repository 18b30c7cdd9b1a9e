//! Outlines: the parts of offloaded rows that stay in the shard.
//!
//! The outline of a message row is its [`MessageMeta`], and that of a `client_seq` row is its `seq`. Receipts, unread counts and
//! retention read only outlines, so they work without file storage.
//!
//! A packed entry is a byte of flags, up to six varints, and the last six bytes of the id. The varints are the differences from the
//! previous entry in `seq`, `rev` and the id's time, the XOR of the ids' slots and counters, `changed`, and the index of a template
//! with all other fields. Bit N of the flags is set if varint N is present. Otherwise it is the same as in the previous entry, or 0 in
//! the first.
//!
//! Owns: that format, and typed reads of outlines.
//! Must not know: where blocks are stored.

use crate::engine::caching::first_field;
use crate::engine::rows;
use crate::engine::rows::cold_block::PackedOutlines;
use crate::engine::rows::key::Key;
use crate::engine::rows::message::{self, MessageKey, MessageMeta, MessageRow};
use crate::engine::tables::{Direction, TableError, Tables, Visit};
use bytes::Bytes;
use messenger_proto::ids::{MessageId, Rev, Seq};
use messenger_proto::wire::{Field, Wire, write_delimited, write_varint};
use prost::encoding::{decode_varint, encode_varint};

/// The encoded length of the id, which is the first field of [`MessageMeta`].
const ID_FIELD: usize = 18;

/// Tables that return the outline of an offloaded row, and all of any other row.
pub(crate) struct Outlines<'a>(pub(crate) &'a dyn Tables);

impl Tables for Outlines<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, TableError> {
        self.0.get_outline(key)
    }

    fn scan(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), TableError> {
        self.0.scan_outlines(from, to, direction, visit)
    }
}

/// The metadata of a message.
pub(crate) fn meta_at(tables: &dyn Tables, key: MessageKey) -> Result<Option<MessageMeta>, TableError> {
    tables.get_outline(key.encode_inline().as_bytes())?.map(|row| message::meta_of(&row)).transpose()
}

/// The metadata of a message that another row references.
pub(crate) fn expect_meta(tables: &dyn Tables, key: MessageKey) -> Result<MessageMeta, TableError> {
    meta_at(tables, key)?.ok_or_else(|| TableError("a message row is missing".into()))
}

/// Whether a message that was read through [`Outlines`] is offloaded.
pub(crate) fn is_outline(row: &[u8]) -> bool {
    first_field(row).is_some_and(|meta| meta.len() == row.len())
}

/// The whole row of a message that was read through [`Outlines`].
pub(crate) fn full_row(tables: &dyn Tables, key: MessageKey, row: &[u8]) -> Result<MessageRow, TableError> {
    rows::decode::<MessageKey>(full_bytes(tables, key, row)?)
}

/// As [`full_row`], without decoding it.
pub(crate) fn full_bytes(tables: &dyn Tables, key: MessageKey, row: &[u8]) -> Result<Bytes, TableError> {
    if !is_outline(row) {
        return Ok(Bytes::copy_from_slice(row));
    }
    tables.get(key.encode_inline().as_bytes())?.ok_or_else(|| TableError("a message row is missing".into()))
}

/// The values from which the next entry differs.
#[derive(Default)]
struct Counters {
    seq: u64,
    rev: u64,
    time: u64,
    middle: u64,
}

/// Advances `last` and `numbers` by the entry at the start of `rest`, and returns its id. `None` if the bytes are corrupt.
fn read_entry(rest: &mut &[u8], last: &mut Counters, numbers: &mut [u64; 6]) -> Option<u128> {
    let flags = *rest.split_off_first()?;
    for (bit, number) in numbers.iter_mut().enumerate() {
        if flags & (1_u8 << bit) != 0 {
            *number = decode_varint(&mut *rest).ok()?;
        }
    }
    let [seq, rev, time, middle, ..] = *numbers;
    *last = Counters {
        seq: last.seq.wrapping_add(seq),
        rev: last.rev.wrapping_add(rev),
        time: last.time.wrapping_add(time),
        middle: last.middle ^ middle,
    };
    let high = (u128::from(last.time) << 32) | u128::from(last.middle);
    Some(rest.split_off(..6)?.iter().fold(high, |id, byte| (id << 8) | u128::from(*byte)))
}

/// Adds the outlines of later messages. `None` if the existing bytes are corrupt.
pub(super) fn append(packed: PackedOutlines, messages: Vec<(Seq, MessageMeta)>) -> Option<PackedOutlines> {
    let (mut rest, mut last, mut previous) = (&packed.entries[..], Counters::default(), [0_u64; 6]);
    while !rest.is_empty() {
        read_entry(&mut rest, &mut last, &mut previous)?;
    }
    let (mut entries, mut templates) = (packed.entries.to_vec(), packed.templates);
    for (seq, meta) in messages {
        let (id, changed) = (meta.id.0, meta.changed.0);
        let next =
            Counters { seq: seq.0, rev: meta.rev.0, time: (id >> 80) as u64, middle: u64::from((id >> 48) as u32) };
        let template = Bytes::from(MessageMeta { rev: Rev(0), changed: Seq(0), ..meta }.to_wire()).slice(ID_FIELD..);
        let index = templates.iter().position(|known| *known == template).unwrap_or(templates.len());
        if index == templates.len() {
            templates.push(template);
        }
        let numbers = [
            next.seq.wrapping_sub(last.seq),
            next.rev.wrapping_sub(last.rev),
            next.time.wrapping_sub(last.time),
            next.middle ^ last.middle,
            changed,
            index as u64,
        ];
        let flags_at = entries.len();
        entries.push(0);
        for (bit, number) in numbers.into_iter().enumerate().filter(|(bit, number)| previous[*bit] != *number) {
            entries[flags_at] |= 1_u8 << bit;
            encode_varint(number, &mut entries);
        }
        entries.extend_from_slice(&id.to_be_bytes()[10..]);
        (last, previous) = (next, numbers);
    }
    Some(PackedOutlines { entries: entries.into(), templates })
}

/// Each message's outline, encoded as the first field of its row. `None` if the bytes are corrupt.
pub(super) fn unpack(packed: &PackedOutlines) -> Option<Vec<(Seq, Bytes)>> {
    let (mut rest, mut last, mut outlines) = (&packed.entries[..], Counters::default(), Vec::new());
    let mut numbers = [0_u64; 6];
    while !rest.is_empty() {
        let id = read_entry(&mut rest, &mut last, &mut numbers)?;
        let [.., changed, index] = numbers;
        let template = packed.templates.get(usize::try_from(index).ok()?)?;
        let mut row = Vec::with_capacity(2 * ID_FIELD + template.len());
        write_delimited(1, &mut row, |meta| {
            Field::write(&MessageId(id), 1, meta);
            write_varint(last.rev, 2, meta);
            write_varint(changed, 5, meta);
            meta.extend_from_slice(template);
        });
        outlines.push((Seq(last.seq), row.into()));
    }
    Some(outlines)
}
