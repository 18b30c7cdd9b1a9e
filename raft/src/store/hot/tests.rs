//! Tests of the row cache against the rows that it caches.
//!
//! Owns: a group in memory that counts its database accesses.
//! Must not know: RocksDB.

use super::*;
use messenger_machine::rows::client_seq::ClientSeqKey;
use messenger_machine::rows::dedupe::DedupeKey;
use messenger_machine::rows::expiry::ExpiryKey;
use messenger_machine::rows::head::HeadKey;
use messenger_machine::rows::key::Key;
use messenger_machine::rows::message::MessageKey;
use messenger_machine::rows::message_id::MessageIdKey;
use messenger_machine::rows::thread::ThreadKey;
use messenger_machine::tables::{Direction, MemoryTables, Visit};
use proptest::prelude::*;
use std::cell::Cell;

const TAGS: [u8; 7] = [
    HeadKey::TAG,
    ThreadKey::TAG,
    MessageKey::TAG,
    MessageIdKey::TAG,
    ClientSeqKey::TAG,
    DedupeKey::TAG,
    ExpiryKey::TAG,
];

#[derive(Default)]
struct Database {
    rows: MemoryTables,
    accesses: Cell<usize>,
}

impl Tables for Database {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, TableError> {
        self.accesses.set(self.accesses.get() + 1);
        self.rows.get(key)
    }

    fn scan(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), TableError> {
        self.accesses.set(self.accesses.get() + 1);
        self.rows.scan(from, to, direction, visit)
    }
}

struct Group {
    database: Database,
    hot: HotRows,
    generation: Generation,
}

impl Group {
    fn new(cache: &Arc<RowCache>) -> Self {
        Self { database: Database::default(), hot: HotRows::new(cache), generation: Generation::FIRST }
    }

    fn alone() -> Self {
        Self::new(&Arc::new(RowCache::new(8 << 20)))
    }

    /// The decoded form of a row is its bytes.
    fn get_decoded(&self, key: &[u8]) -> Option<Found> {
        self.hot.get_decoded(self.generation, key, |value| Ok(Arc::new(value)), &self.database).unwrap()
    }

    /// Looks a row up and compares it with the database.
    fn check(&self, key: &[u8]) {
        let stored = self.database.rows.get(key).unwrap();
        let found = if AccessPattern::of(key) == AccessPattern::Decoded {
            self.get_decoded(key).map(|found| match found {
                Found::Encoded(value) => value,
                Found::Decoded(row) => row.downcast_ref::<Bytes>().unwrap().clone(),
            })
        } else {
            self.hot.get(self.generation, key, &self.database).unwrap()
        };
        assert_eq!(found, stored, "{key:?}");
        if let Some(field) = self.hot.first_field(self.generation, key) {
            assert_eq!(Some(&field[..]), stored.as_deref().and_then(first_field), "{key:?}");
        }
    }

    fn write_directly(&mut self, key: &[u8], value: Option<Bytes>) {
        match value {
            Some(value) => self.database.rows.0.insert(key.to_vec(), value),
            None => self.database.rows.0.remove(key),
        };
    }

    fn write(&mut self, key: &[u8], value: Option<Bytes>) {
        // A restore writes rows without decoding them.
        let has_decoded = |value: &Bytes| AccessPattern::of(key) == AccessPattern::Decoded && value.len() % 3 == 1;
        let decoded = value.clone().filter(has_decoded).map(|value| -> Decoded { Arc::new(value) });
        self.hot.written(self.generation, [(key, &Write { value: value.clone(), decoded })].into_iter());
        self.write_directly(key, value);
    }

    /// Looks each key up and then puts it, as a send does. Returns the number of database accesses.
    fn insert_all(&mut self, keys: impl Iterator<Item = Vec<u8>>) -> usize {
        self.database.accesses.set(0);
        for key in keys {
            self.check(&key);
            self.write(&key, Some(row(1, 0)));
        }
        self.database.accesses.get()
    }
}

fn key(tag: u8, number: u64) -> Vec<u8> {
    [&[tag][..], &number.to_be_bytes()].concat()
}

/// A row whose first field has `field` bytes, followed by `rest` bytes.
fn row(field: u8, rest: usize) -> Bytes {
    [vec![0x0a, field], vec![field; usize::from(field) + rest]].concat().into()
}

proptest! {
    #[test]
    fn a_lookup_always_returns_the_stored_row(
        bytes in prop_oneof![Just(0_usize), Just(16 << 10), Just(1 << 20)],
        steps in proptest::collection::vec(
            (0_usize..2, 0_u8..100, 0..TAGS.len(), prop_oneof![9 => 0_u64..8, 1 => Just(u64::MAX)], 0_u8..128),
            1..600,
        ),
    ) {
        let cache = Arc::new(RowCache::new(bytes));
        let mut groups = [Group::new(&cache), Group::new(&cache)];
        for (group, action, tag, number, field) in steps {
            let (group, key) = (&mut groups[group], key(TAGS[tag], number));
            match action {
                0..3 => {
                    group.write_directly(&key, field.is_multiple_of(2).then(|| row(field, 0)));
                    if action == 0 {
                        group.hot = HotRows::new(&cache);
                    } else {
                        group.generation.0 += 1;
                    }
                }
                3..6 => group.write(&key, Some(row(field, ROW_BYTES))),
                6..25 => group.write(&key, Some(row(field, 3))),
                25..40 => group.write(&key, None),
                _ => {}
            }
            if !action.is_multiple_of(4) {
                group.check(&key);
            }
        }
    }
}

#[test]
fn existing_and_absent_rows_are_read_once() {
    let mut group = Group::alone();
    let keys = || (0..5_000).map(|number| key(HeadKey::TAG, number));
    assert_eq!(group.insert_all(keys().step_by(2)), 2_500);
    for _ in 0..3 {
        keys().for_each(|key| group.check(&key));
    }
    assert_eq!(group.database.accesses.get(), 5_000);
}

#[test]
fn a_row_is_decoded_once_per_generation() {
    let (mut group, head) = (Group::alone(), key(HeadKey::TAG, 1));
    let decoded = |group: &Group| match group.get_decoded(&head) {
        Some(Found::Decoded(row)) => row,
        other => panic!("{other:?}"),
    };
    group.write(&head, Some(row(1, 0)));
    let first = decoded(&group);
    assert!(Arc::ptr_eq(&first, &decoded(&group)));
    let written: Decoded = Arc::new(row(2, 0));
    let write = Write { value: Some(row(2, 0)), decoded: Some(Arc::clone(&written)) };
    group.hot.written(group.generation, [(&head[..], &write)].into_iter());
    assert!(Arc::ptr_eq(&written, &decoded(&group)));
    group.write_directly(&head, Some(row(3, 0)));
    group.generation.0 += 1;
    assert_eq!(decoded(&group).downcast_ref(), Some(&row(3, 0)));
}

#[test]
fn a_new_message_is_found_without_the_database() {
    let mut group = Group::alone();
    let (message, id) = (key(MessageKey::TAG, 1), key(MessageIdKey::TAG, 1));
    group.write(&message, Some(row(40, 65_536)));
    group.write(&id, Some(row(20, 0)));
    assert_eq!(group.hot.first_field(group.generation, &message), Some(row(40, 0)));
    group.check(&id);
    assert_eq!(group.database.accesses.get(), 0);
}

#[test]
fn new_command_ids_are_recognized_and_stored_ones_are_never_missed() {
    let mut group = Group::alone();
    let id = |number: u64| key(DedupeKey::TAG, number.wrapping_mul(0x9e37_79b9_7f4a_7c15));
    assert!(group.insert_all((0..10_000).map(id)) < 500);
    group.generation.0 += 1;
    // The filter is rebuilt, and outgrown, while old ids are looked up.
    for round in 0..100 {
        group.insert_all([id(10_000 + round)].into_iter());
        (0..10_000).skip(round as usize).step_by(50).for_each(|number| group.check(&id(number)));
    }
    assert!(group.insert_all((20_000..21_000).map(id)) < 50);
}

#[test]
fn a_group_that_exceeds_the_filter_budget_returns_it() {
    // The filters have 4 KiB, which is one filter of the smallest size.
    let cache = Arc::new(RowCache::new(16 << 10));
    let (mut large, mut small) = (Group::new(&cache), Group::new(&cache));
    let ids = |count: u64| (0..count).map(|number| key(DedupeKey::TAG, number));
    assert!(large.insert_all(ids(6_000)) > 1_900);
    ids(6_000).for_each(|key| large.check(&key));
    assert!(small.insert_all(ids(1_000)) < 50);
}
