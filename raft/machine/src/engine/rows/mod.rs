//! Row families of a shard: their keys and values on disk.
//!
//! Owns: the key codec, the tag of every family, and typed access to rows.
//! Must not know: what a command means, RocksDB, groups.
//! Invariants: no two families share a tag; tags and layouts are pinned by golden tests; within a family keys are ordered by
//! slot, then as the key structs are; no encoded key is a prefix of another; a row's value is a protobuf message, so fields can
//! be added; bytes that are no row of their family are a [`TableError`], never a panic.
//!
//! A key is `tag u8`, then its parts: a thread is `slot BE16 | id 16`, a user at the head of a key `slot BE16 | name`,
//! so that a shard divides by ranges of slots; names end in a NUL, which no name holds; numbers are big-endian.
//!
//! `families.rs` lists the families, and how each is divided when its shard [splits](crate::cluster::split): by the slot after the tag
//! (`prefix`), by a slot derived from another part of the row (`by`), `copied` to both halves, or copied and then `corrected`.
//!
//! `messages/tests/row_counts.rs` lists the rows that a message and its acknowledgement write.

pub mod dead_jobs;
pub mod dedupe;
pub(crate) mod division;
pub mod expiry;
pub(crate) mod families;
pub mod job;
pub mod key;
pub mod key_part;
pub(crate) mod of_message;
pub(crate) mod of_user;
pub mod outbox;
pub mod shard;
pub mod subject_jobs;

pub use families::modules::*;

use super::caching;
use super::tables::{Decoded, Direction, Found, Overlay, TableError, Tables};
use bytes::Bytes;
use key::{Key, KeyRange};
use messenger_proto::wire::Wire;
use std::ops::ControlFlow;
use std::sync::Arc;

messenger_proto::wire_struct! {
    /// The value of rows whose key says everything.
    pub struct Nothing {}
}

/// Reads a value of family `K`.
///
/// # Errors
/// [`TableError`] when the bytes are not one.
pub fn decode<K: Key>(value: Bytes) -> Result<K::Row, TableError> {
    K::Row::decode_from(value).map_err(|error| TableError(format!("corrupt row of family {:02x}: {error}", K::TAG)))
}

/// The row at a key.
///
/// # Errors
/// [`TableError`] when storage fails or the row is corrupt.
pub fn get<K: Key>(tables: &dyn Tables, key: &K) -> Result<Option<K::Row>, TableError> {
    let key = key.encode_inline();
    if const { !caching::is_decoded(K::TAG) } {
        return tables.get(key.as_bytes())?.map(decode::<K>).transpose();
    }
    match tables.get_decoded(key.as_bytes(), decode_shared::<K>)? {
        Some(Found::Decoded(row)) => row.downcast_ref::<K::Row>().cloned().map(Some).ok_or_else(|| mismatch(K::TAG)),
        Some(Found::Encoded(value)) => decode::<K>(value).map(Some),
        None => Ok(None),
    }
}

/// As [`get`], but a row that is cached in decoded form is not copied.
///
/// # Errors
/// [`TableError`] when storage fails or the row is corrupt.
pub fn get_shared<K: Key>(tables: &dyn Tables, key: &K) -> Result<Option<Arc<K::Row>>, TableError> {
    match tables.get_decoded(key.encode_inline().as_bytes(), decode_shared::<K>)? {
        Some(Found::Decoded(row)) => row.downcast().map(Some).map_err(|_| mismatch(K::TAG)),
        Some(Found::Encoded(value)) => Ok(Some(Arc::new(decode::<K>(value)?))),
        None => Ok(None),
    }
}

fn decode_shared<K: Key>(value: Bytes) -> Result<Decoded, TableError> {
    Ok(Arc::new(decode::<K>(value)?))
}

fn mismatch(tag: u8) -> TableError {
    TableError(format!("a cached row of family {tag:02x} has the wrong type"))
}

/// The row at a key that another row says is there.
///
/// # Errors
/// [`TableError`] as [`get`], and when it is not.
pub fn expect<K: Key>(tables: &dyn Tables, key: &K) -> Result<K::Row, TableError> {
    get(tables, key)?.ok_or_else(|| TableError(format!("a row of family {:02x} is missing", K::TAG)))
}

/// Puts a row.
pub fn put<K: Key>(overlay: &mut Overlay<'_>, key: &K, row: &K::Row) {
    let decoded: Option<Decoded> =
        if const { caching::is_decoded(K::TAG) } { Some(Arc::new(row.clone())) } else { None };
    // Otherwise a replica that has the row cached would diverge from one that reads it from disk.
    #[cfg(test)]
    assert!(decoded.is_none() || K::Row::from_wire(&row.to_wire()).as_ref() == Ok(row), "the row must round-trip");
    overlay.put_encoded(key.encode_inline().as_bytes(), &|buf| row.encode_to(buf), decoded);
}

/// Calls `visit` for the rows of a range until it breaks or fails; the value is yet to be decoded.
///
/// # Errors
/// [`TableError`] when storage fails, a key is corrupt, or `visit` says so.
pub fn scan<K: Key>(
    tables: &dyn Tables,
    range: &KeyRange,
    direction: Direction,
    mut visit: impl FnMut(K, &[u8]) -> Result<ControlFlow<()>, TableError>,
) -> Result<(), TableError> {
    scan_bytes(tables, range, direction, &mut |key, value| visit(K::decode(key)?, value))
}

type TryVisit<'a> = &'a mut dyn FnMut(&[u8], &[u8]) -> Result<ControlFlow<()>, TableError>;

fn scan_bytes(
    tables: &dyn Tables,
    range: &KeyRange,
    direction: Direction,
    visit: TryVisit<'_>,
) -> Result<(), TableError> {
    let mut failure = None;
    tables.scan(&range.from, &range.to, direction, &mut |key, value| match visit(key, value) {
        Ok(flow) => flow,
        Err(error) => {
            failure = Some(error);
            ControlFlow::Break(())
        }
    })?;
    failure.map_or(Ok(()), Err)
}

/// The first `limit` rows of a range.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn collect<K: Key>(
    tables: &dyn Tables,
    range: &KeyRange,
    direction: Direction,
    limit: usize,
) -> Result<Vec<(K, K::Row)>, TableError> {
    let mut rows = Vec::new();
    if limit == 0 {
        return Ok(rows);
    }
    scan::<K>(tables, range, direction, |key, value| {
        rows.push((key, decode::<K>(Bytes::copy_from_slice(value))?));
        Ok(if rows.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
    })?;
    Ok(rows)
}

/// Whether a range holds any row.
///
/// # Errors
/// [`TableError`] when storage fails.
pub fn any(tables: &dyn Tables, range: &KeyRange) -> Result<bool, TableError> {
    let mut found = false;
    tables.scan(&range.from, &range.to, Direction::Forward, &mut |_, _| {
        found = true;
        ControlFlow::Break(())
    })?;
    Ok(found)
}

#[cfg(test)]
pub(crate) mod testing {
    //! Checks that every family's tests share.

    use messenger_proto::wire::Wire;
    use std::fmt::Debug;

    /// A row comes back from its bytes.
    pub(crate) fn row_round_trips<R: Wire + PartialEq + Debug>(row: &R) {
        assert_eq!(&R::from_wire(&row.to_wire()).unwrap(), row);
    }
}
