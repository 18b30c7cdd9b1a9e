//! Tests for the journal against a map in memory: any commits, and crashes at any write that leave any part of what was not synced.

use super::super::database::Redb;
use super::super::engine::{Changes, Engine, Order, Rows, Table};
use super::super::{StorageBackend, StoreError};
use super::{Journal, SMALLEST};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use redb::backends::InMemoryBackend;
use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex};
use xxhash_rust::xxh3::xxh3_64;

const TABLES: [Table; 3] = [Table::new("a"), Table::new("aa"), Table::new("b")];
/// What a crash may leave of a write by itself.
const SECTOR: usize = 64;

type Model = BTreeMap<(usize, Vec<u8>), Vec<u8>>;

#[derive(Debug, Clone)]
enum Change {
    Length(usize),
    Write(usize, Vec<u8>),
}

impl Change {
    fn apply(&self, image: &mut Vec<u8>) {
        match self {
            Self::Length(length) => image.resize(*length, 0),
            Self::Write(at, bytes) => {
                image.resize(image.len().max(at + bytes.len()), 0);
                image[*at..at + bytes.len()].copy_from_slice(bytes);
            }
        }
    }
}

#[derive(Debug, Default)]
struct Platter {
    synced: Vec<u8>,
    unsynced: Vec<Change>,
    /// What a process sees.
    image: Vec<u8>,
    /// So many changes and syncs are still done; then the process dies.
    left: Option<usize>,
    /// Bytes that were read and written.
    moved: usize,
}

impl Platter {
    fn step(&mut self) -> io::Result<()> {
        match &mut self.left {
            Some(0) => Err(io::Error::other("it died")),
            Some(left) => {
                *left -= 1;
                Ok(())
            }
            None => Ok(()),
        }
    }

    fn change(&mut self, change: Change) -> io::Result<()> {
        let done = self.step();
        if done.is_ok() {
            change.apply(&mut self.image);
        }
        // One that was under way may have arrived too.
        self.unsynced.push(change);
        done
    }

    /// The power failed: of what was not synced any sectors are there, and one of them in part.
    fn fail(&mut self, random: &mut StdRng) {
        for change in std::mem::take(&mut self.unsynced) {
            match change {
                Change::Length(_) if random.random() => change.apply(&mut self.synced),
                Change::Length(_) => {}
                Change::Write(at, bytes) => {
                    let (all, torn) = (random.random_bool(0.3), random.random_range(0..=bytes.len()));
                    for (number, sector) in bytes.chunks(SECTOR).enumerate() {
                        let first = number * SECTOR;
                        let kept = if all {
                            sector.len()
                        } else if (first..first + SECTOR).contains(&torn) {
                            torn - first
                        } else {
                            sector.len() * usize::from(random.random::<bool>())
                        };
                        if kept > 0 {
                            Change::Write(at + first, sector[..kept.min(sector.len())].to_vec())
                                .apply(&mut self.synced);
                        }
                    }
                }
            }
        }
        self.image = self.synced.clone();
    }
}

#[derive(Debug, Clone, Default)]
struct Disk(Arc<Mutex<Platter>>);

impl Disk {
    fn of(image: Vec<u8>) -> Self {
        Self(Arc::new(Mutex::new(Platter { synced: image.clone(), image, ..Platter::default() })))
    }
}

impl StorageBackend for Disk {
    fn len(&self) -> io::Result<u64> {
        Ok(self.0.lock().unwrap().image.len() as u64)
    }
    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        let mut platter = self.0.lock().unwrap();
        platter.moved += out.len();
        let part = platter.image.get(offset as usize..offset as usize + out.len());
        out.copy_from_slice(part.ok_or(io::ErrorKind::UnexpectedEof)?);
        Ok(())
    }
    fn set_len(&self, len: u64) -> io::Result<()> {
        self.0.lock().unwrap().change(Change::Length(len as usize))
    }
    fn sync_data(&self) -> io::Result<()> {
        let mut platter = self.0.lock().unwrap();
        platter.step()?;
        platter.synced = platter.image.clone();
        platter.unsynced.clear();
        Ok(())
    }
    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        let mut platter = self.0.lock().unwrap();
        assert!(offset as usize + data.len() <= platter.image.len(), "beyond the end");
        platter.moved += data.len();
        platter.change(Change::Write(offset as usize, data.to_vec()))
    }
}

fn some_key(random: &mut StdRng) -> (usize, Vec<u8>) {
    let length = random.random_range(0..3);
    (random.random_range(0..TABLES.len()), (0..length).map(|_| random.random_range(0..5)).collect())
}

fn some_value(random: &mut StdRng) -> Vec<u8> {
    // Most are small, some larger than what is read or copied at once.
    let length = if random.random_bool(0.05) { random.random_range(0..900) } else { random.random_range(0..60) };
    vec![random.random(); length]
}

/// Puts and removes some rows, and looks at others meanwhile.
fn change(changes: &mut dyn Changes, model: &mut Model, random: &mut StdRng) {
    for _ in 0..random.random_range(1..6) {
        let (table, key) = some_key(random);
        if random.random_bool(0.4) {
            changes.remove(TABLES[table], &key).unwrap();
            model.remove(&(table, key));
        } else {
            let value = some_value(random);
            changes.insert(TABLES[table], &key, &value).unwrap();
            model.insert((table, key), value);
        }
        look(changes, model, random);
    }
}

fn look(rows: &dyn Rows, model: &Model, random: &mut StdRng) {
    let (table, first) = some_key(random);
    assert_eq!(rows.get(TABLES[table], &first).unwrap().as_ref(), model.get(&(table, first.clone())));
    let (_, end) = some_key(random);
    let order = [Order::FirstFirst, Order::LastFirst, Order::Any][random.random_range(0..3)];
    let count = random.random_range(0..20);
    let mut found = Vec::new();
    let mut note = |key: &[u8], value: &[u8]| {
        found.push((key.to_vec(), value.to_vec()));
        Ok(())
    };
    rows.range(TABLES[table], (&first, &end), order, count, &mut note).unwrap();
    let within = model.iter().filter(|((of, key), _)| *of == table && *key >= first && *key < end);
    let mut expected: Vec<_> = within.map(|((_, key), value)| (key.clone(), value.clone())).collect();
    if order == Order::LastFirst {
        expected.reverse();
    }
    expected.truncate(count);
    if order == Order::Any {
        found.sort_unstable();
    }
    assert_eq!(found, expected);
}

fn all(engine: &dyn Engine) -> Model {
    let (rows, mut model) = (engine.read().unwrap(), Model::new());
    for (number, table) in TABLES.into_iter().enumerate() {
        let mut keys = Vec::new();
        rows.keys(table, &mut |key| keys.push(key.to_vec())).unwrap();
        for key in keys {
            let value = rows.get(table, &key).unwrap().unwrap();
            model.insert((number, key), value);
        }
    }
    model
}

fn live(model: &Model) -> usize {
    model.iter().map(|((_, key), value)| 8 + 3 + key.len() + value.len()).sum()
}

#[test]
fn both_engines_answer_as_a_map_does() {
    let engines: [Box<dyn Engine>; 2] =
        [Box::new(Redb::open(InMemoryBackend::new()).unwrap()), Box::new(Journal::open(Disk::default()).unwrap())];
    for engine in engines {
        let (mut random, mut model) = (StdRng::seed_from_u64(1), Model::new());
        for _ in 0..100 {
            let (mut changes, mut next) = (engine.write().unwrap(), model.clone());
            change(&mut *changes, &mut next, &mut random);
            if random.random_bool(0.8) {
                changes.commit().unwrap();
                model = next;
            } else {
                drop(changes);
            }
            look(&*engine.read().unwrap(), &model, &mut random);
        }
        assert_eq!(all(&*engine), model);
    }
}

#[test]
fn a_commit_is_whole_or_absent_after_any_crash() {
    let (mut committed, mut lost) = (0, 0);
    for seed in 0..100 {
        let mut random = StdRng::seed_from_u64(seed);
        let (disk, mut model) = (Disk::default(), Model::new());
        for _ in 0..12 {
            // Often while it is opened.
            let steps = if random.random() { 0..4 } else { 0..60 };
            disk.0.lock().unwrap().left = Some(random.random_range(steps));
            // What it may be after the failure: as it was, or with the commit that was under way.
            let mut next = model.clone();
            while let Ok(journal) = Journal::open(disk.clone()) {
                assert_eq!(all(&journal), model, "seed {seed}");
                // After some commits it is closed.
                let failed = (0..random.random_range(1..20)).any(|_| {
                    next = model.clone();
                    let mut changes = journal.write().unwrap();
                    change(&mut *changes, &mut next, &mut random);
                    if random.random_bool(0.2) {
                        drop(changes);
                        next = model.clone();
                    } else if changes.commit().is_err() {
                        assert_eq!(all(&journal), model, "seed {seed}: it failed and is seen");
                        return true;
                    }
                    model = next.clone();
                    false
                });
                let length = disk.0.lock().unwrap().image.len();
                assert!(length <= 16_384 + 8 * live(&model), "seed {seed}: {length} bytes for {}", live(&model));
                if failed {
                    break;
                }
            }
            let mut platter = disk.0.lock().unwrap();
            platter.left = None;
            // Else the system still has all that the process wrote; the power may fail after the next one has read it.
            if random.random() {
                platter.fail(&mut random);
            }
            drop(platter);
            let found = all(&Journal::open(disk.clone()).unwrap());
            assert!(found == model || found == next, "seed {seed}");
            committed += usize::from(found != model);
            lost += usize::from(found != next);
            model = found;
        }
    }
    assert!(committed > 10 && lost > 10, "{committed} {lost}");
}

fn put(journal: &Journal, key: &[u8], value: &[u8]) -> Result<(), StoreError> {
    let mut changes = journal.write()?;
    changes.insert(TABLES[0], key, value)?;
    changes.commit()
}

#[test]
fn a_file_that_is_no_journal_is_left_as_it_is() {
    let mut long = b"redb".to_vec();
    long.resize(20_000, 1);
    for image in [b"hello".to_vec(), b"msgstor2".to_vec(), vec![0; 20_000], long] {
        let disk = Disk::of(image.clone());
        let refused = Journal::open(disk.clone()).err().unwrap().to_string();
        assert!(refused.contains("has an unknown format"), "{refused}");
        assert_eq!(disk.0.lock().unwrap().image, image);
    }
}

#[test]
fn a_file_whose_first_write_was_cut_is_empty() {
    let disk = Disk::default();
    drop(Journal::open(disk.clone()).unwrap());
    let image = disk.0.lock().unwrap().image.clone();
    for written in 0..48 {
        for length in [written, 100, image.len()] {
            let mut cut = image[..written].to_vec();
            cut.resize(length.max(written), 0);
            put(&Journal::open(Disk::of(cut)).unwrap(), b"key", b"value").unwrap();
        }
    }
}

#[test]
fn a_record_that_was_cut_stays_absent() {
    let disk = Disk::default();
    put(&Journal::open(disk.clone()).unwrap(), b"key", b"it is filled up with zeros").unwrap();
    let mut image = disk.0.lock().unwrap().image.clone();
    let end = image.iter().rposition(|byte| *byte != 0).unwrap() + 1;
    assert_ne!(end % 8, 0, "the last byte of the record is a zero");
    image.truncate(end);
    let disk = Disk::of(image);
    assert!(all(&Journal::open(disk.clone()).unwrap()).is_empty());
    // As for the next record, whose writing then fails.
    disk.set_len(10_000).unwrap();
    assert!(all(&Journal::open(disk).unwrap()).is_empty());
}

#[test]
fn a_record_of_an_older_log_is_none_of_the_newer_one() {
    let disk = Disk::default();
    put(&Journal::open(disk.clone()).unwrap(), b"key", b"value").unwrap();
    let mut image = disk.0.lock().unwrap().image.clone();
    // A new log begins where that one did, and of its first record no more than the mark reached the disk.
    let mark = 7u64.to_le_bytes();
    image[16..24].copy_from_slice(&mark);
    let checksum = xxh3_64(&image[..40]).to_le_bytes();
    image[40..48].copy_from_slice(&checksum);
    image[8200..8208].copy_from_slice(&mark);
    assert!(all(&Journal::open(Disk::of(image)).unwrap()).is_empty());
}

#[test]
fn damage_is_told_from_a_cut_end() {
    let disk = Disk::default();
    let journal = Journal::open(disk.clone()).unwrap();
    for key in 0..9 {
        put(&journal, &[key], b"a value that is written once").unwrap();
    }
    drop(journal);
    let image = disk.0.lock().unwrap().image.clone();
    let end = image.iter().rposition(|byte| *byte != 0).unwrap();
    let record = (end + 1 - 8192).div_ceil(9);
    for at in (8192..end).step_by(5) {
        let mut damaged = image.clone();
        damaged[at] ^= 1;
        let opened = Journal::open(Disk::of(damaged));
        // Only the last commit may have been cut.
        assert_eq!(opened.is_ok(), at >= 8192 + 8 * record, "byte {at} of {end}");
    }
    for at in 0..48 {
        let mut damaged = image.clone();
        damaged[at] ^= 1;
        assert!(Journal::open(Disk::of(damaged)).is_err());
    }
}

#[test]
fn a_compacted_log_is_not_read_as_a_shorter_one() {
    let disk = Disk::default();
    let journal = Journal::open(disk.clone()).unwrap();
    put(&journal, b"kept", b"what was there before").unwrap();
    while disk.0.lock().unwrap().image[4096] == 0 {
        put(&journal, b"key", &[7; 100]).unwrap();
    }
    drop(journal);
    let image = disk.0.lock().unwrap().image.clone();
    assert_eq!(image[..48], [0; 48], "one header is left");
    let value = image.windows(10).rposition(|window| window == b"what was t").unwrap();
    let mut damaged = image;
    damaged[value] ^= 1;
    assert!(matches!(Journal::open(Disk::of(damaged)).err(), Some(StoreError::Damaged(_))));
}

#[test]
fn what_failed_to_reach_the_disk_is_not_built_upon() {
    let disk = Disk::default();
    let journal = Journal::open(disk.clone()).unwrap();
    put(&journal, b"a", b"1").unwrap();
    // The record is written, and its sync fails.
    disk.0.lock().unwrap().left = Some(1);
    assert!(put(&journal, b"b", b"2").is_err());
    disk.0.lock().unwrap().left = None;
    let refused = put(&journal, b"c", b"3").err().unwrap().to_string();
    assert!(refused.contains("reopen the store"), "{refused}");
    assert_eq!(journal.read().unwrap().get(TABLES[0], b"a").unwrap().as_deref(), Some(&b"1"[..]));
    drop(journal);
    put(&Journal::open(disk).unwrap(), b"c", b"3").unwrap();
}

#[test]
fn the_work_of_a_commit_does_not_grow_with_what_is_stored() {
    let mut moved = Vec::new();
    for rows in [1_000u32, 4_000] {
        let disk = Disk::default();
        let journal = Journal::open(disk.clone()).unwrap();
        for row in 0..rows {
            // As with a message: a new row, and one that is written anew each time.
            put(&journal, &row.to_be_bytes(), &[1; 30]).unwrap();
            put(&journal, b"ratchet", &[2; 100]).unwrap();
        }
        moved.push(disk.0.lock().unwrap().moved / rows as usize);
        assert!(disk.0.lock().unwrap().image.len() as u64 > SMALLEST);
    }
    assert!(moved[0] > 200 && moved[1] < moved[0] * 5 / 4, "{moved:?} bytes a commit");
}

#[test]
fn rows_in_any_order_are_read_together() {
    let disk = Disk::default();
    let journal = Journal::open(disk.clone()).unwrap();
    let mut changes = journal.write().unwrap();
    // As messages of several conversations: neighbours on the disk are none in the table.
    for number in 0..200u8 {
        changes.insert(TABLES[0], &[number % 10, number], &[number; 10]).unwrap();
    }
    changes.commit().unwrap();
    let moved = |order| {
        let before = disk.0.lock().unwrap().moved;
        let (rows, mut seen) = (journal.read().unwrap(), 0);
        let mut note = |_: &[u8], _: &[u8]| {
            seen += 1;
            Ok(())
        };
        rows.range(TABLES[0], (b"", &[255]), order, usize::MAX, &mut note).unwrap();
        assert_eq!(seen, 200);
        disk.0.lock().unwrap().moved - before
    };
    let (together, one_by_one) = (moved(Order::Any), moved(Order::FirstFirst));
    assert!(together * 4 < one_by_one * 3, "{together} {one_by_one}");
}
