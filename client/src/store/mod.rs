//! Encrypted store of a device: a small database in a directory of its own, or in whatever storage it is given.
//!
//! Owns: the directory and its modes, the lock that keeps a second process out, the key that every value is sealed with,
//! and atomic writes.
//! Must not know: what the values mean.
//! Invariants: a write is on disk, whole, when it is reported, and not at all before; nothing is readable without the key file; no
//! file is readable by others.
//!
//! Rows are kept by an [`Engine`]: by redb in programs, and by a [journal] in WebAssembly, which every browser has to load.

#[cfg(not(feature = "os"))]
mod backend;
#[cfg(feature = "os")]
mod database;
#[cfg(feature = "os")]
mod directory;
mod engine;
#[cfg(any(test, not(feature = "os")))]
mod journal;
mod seal;

#[cfg(not(feature = "os"))]
pub use backend::StorageBackend;
use bytes::Bytes;
#[cfg(feature = "os")]
use database::Redb as Standard;
pub(crate) use engine::Table;
use engine::{Changes, Engine, Order, Rows};
#[cfg(not(feature = "os"))]
use journal::Journal as Standard;
use messenger_proto::wire::{Wire, WireError};
#[cfg(feature = "os")]
pub use redb::StorageBackend;
#[cfg(feature = "os")]
use redb::backends::FileBackend;
use seal::Seal;
#[cfg(feature = "os")]
use std::path::Path;
use std::path::PathBuf;

/// An error of a device's local store.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// Another process or client has the store open.
    #[error("{} is in use by another chat on this device; close that chat or choose another device", .0.display())]
    InUse(PathBuf),
    /// A file or directory could not be read or created.
    #[error("{}: {source}", path.display())]
    Io {
        /// The path of the file or directory.
        path: PathBuf,
        /// The operating system's error.
        source: std::io::Error,
    },
    /// The database cannot be read or written.
    #[error("the local store failed: {0}")]
    Database(String),
    /// The key is missing or does not decrypt the store. The value is the path of the key file.
    #[error(
        "{} cannot decrypt the store in its directory; move the directory away to start with new keys",
        .0.display()
    )]
    Key(PathBuf),
    /// The store contains invalid data.
    #[error("the local store is damaged: {0}")]
    Damaged(&'static str),
}

impl StoreError {
    pub(crate) fn database(error: impl std::fmt::Display) -> Self {
        Self::Database(error.to_string())
    }
}

impl From<WireError> for StoreError {
    fn from(_: WireError) -> Self {
        Self::Damaged("a row cannot be read")
    }
}

/// The text of the [`StoreError::Database`] that a closed store returns.
#[cfg(feature = "os")]
pub(crate) const CLOSED: &str = "it was closed";

/// An open store.
pub(crate) struct Store {
    engine: Box<dyn Engine>,
    seal: Seal,
}

impl Store {
    /// Opens the store in a directory, which is made if there is none.
    #[cfg(feature = "os")]
    pub(crate) fn open(path: &Path, tables: &[Table]) -> Result<Self, StoreError> {
        Self::open_with(path, None, tables)
    }

    /// The same with the caller's key, if there is one, in place of a key file.
    #[cfg(feature = "os")]
    pub(crate) fn open_with(path: &Path, key: Option<[u8; 32]>, tables: &[Table]) -> Result<Self, StoreError> {
        directory::make(path)?;
        let lock = directory::lock(path)?;
        let key = key.map_or_else(|| directory::key(path), Ok)?;
        let database = directory::database(path, |file| Self::make(&key, file, tables))?;
        let store = Self::on(Standard::open_locked(directory::backend(database, path)?, Some(lock))?, &key);
        store.check(tables).map_err(|error| match error {
            StoreError::Damaged(_) => StoreError::Key(directory::key_path(path)),
            other => other,
        })?;
        Ok(store)
    }

    /// Releases the directory, even if the store is still referenced.
    #[cfg(feature = "os")]
    pub(crate) fn close(&self) {
        self.engine.close();
    }

    /// Opens the store on any storage, which may be empty. Keeping others out is up to the caller.
    pub(crate) fn over(backend: impl StorageBackend, key: &[u8; 32], tables: &[Table]) -> Result<Self, StoreError> {
        let store = Self::on(Standard::open(backend)?, key);
        store.check(tables)?;
        Ok(store)
    }

    /// The same as it is in WebAssembly.
    #[cfg(test)]
    pub(crate) fn journal(backend: impl StorageBackend, key: &[u8; 32], tables: &[Table]) -> Result<Self, StoreError> {
        let store = Self::on(journal::Journal::open(backend)?, key);
        store.check(tables)?;
        Ok(store)
    }

    fn on(engine: impl Engine + 'static, key: &[u8; 32]) -> Self {
        Self { engine: Box::new(engine), seal: Seal::new(key) }
    }

    /// A new database with its tables.
    #[cfg(feature = "os")]
    fn make(key: &[u8; 32], backend: FileBackend, tables: &[Table]) -> Result<(), StoreError> {
        Self::on(Standard::open(backend)?, key).create(tables)
    }

    fn create(&self, tables: &[Table]) -> Result<(), StoreError> {
        self.write(|tx| {
            for table in tables {
                tx.inner.create(*table)?;
            }
            tx.put_bytes(CHECK, CHECK_KEY, CHECK_VALUE)
        })
    }

    /// That the key opens what is there.
    fn check(&self, tables: &[Table]) -> Result<(), StoreError> {
        match self.read(|view| view.rows().get(CHECK, CHECK_KEY))?.as_deref() {
            Some(CHECK_VALUE) => Ok(()),
            Some(_) => Err(StoreError::Damaged("its format is not supported")),
            // A database that was made and never written.
            None => self.create(tables),
        }
    }

    /// All that `change` does, or nothing of it when it fails; it is on disk when this comes back. One write or read at a time:
    /// `change` must not ask the store itself for another.
    pub(crate) fn write<T, E: From<StoreError>>(
        &self,
        change: impl FnOnce(&mut Tx<'_>) -> Result<T, E>,
    ) -> Result<T, E> {
        let mut tx = Tx { inner: self.engine.write()?, seal: &self.seal };
        // Left without a commit, nothing is changed.
        let done = change(&mut tx)?;
        tx.inner.commit()?;
        Ok(done)
    }

    /// Looks at one state of the store. As in a write, `look` must not ask for another.
    pub(crate) fn read<T>(&self, look: impl FnOnce(&View<'_>) -> Result<T, StoreError>) -> Result<T, StoreError> {
        look(&View { inner: self.engine.read()?, seal: &self.seal })
    }
}

const CHECK: Table = Table::new("check");
const CHECK_KEY: &[u8] = b"format";
const CHECK_VALUE: &[u8] = b"1";

/// Rows whose values are open.
struct OpenRows<'r> {
    rows: &'r dyn Rows,
    seal: &'r Seal,
}

impl OpenRows<'_> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        self.rows.get(table, key)?.map(|sealed| self.seal.open(table, key, &sealed)).transpose()
    }

    /// See [`Rows::range`].
    fn range(
        &self,
        table: Table,
        keys: (&[u8], &[u8]),
        order: Order,
        count: usize,
    ) -> Result<Vec<(Vec<u8>, Bytes)>, StoreError> {
        let mut found = Vec::new();
        self.rows.range(table, keys, order, count, &mut |key, sealed| {
            found.push((key.to_vec(), self.seal.open(table, key, sealed)?));
            Ok(())
        })?;
        Ok(found)
    }
}

fn decoded<T: Wire>(rows: Vec<(Vec<u8>, Bytes)>) -> Result<Vec<(Vec<u8>, T)>, StoreError> {
    rows.into_iter().map(|(key, bytes)| Ok((key, T::decode_from(bytes)?))).collect()
}

/// A write under way.
pub(crate) struct Tx<'s> {
    inner: Box<dyn Changes + 's>,
    seal: &'s Seal,
}

impl Tx<'_> {
    fn rows(&self) -> OpenRows<'_> {
        OpenRows { rows: &*self.inner, seal: self.seal }
    }

    pub(crate) fn get<T: Wire>(&self, table: Table, key: &[u8]) -> Result<Option<T>, StoreError> {
        self.rows().get(table, key)?.map(|bytes| Ok(T::decode_from(bytes)?)).transpose()
    }

    pub(crate) fn put<T: Wire>(&mut self, table: Table, key: &[u8], value: &T) -> Result<(), StoreError> {
        self.put_bytes(table, key, &value.to_wire())
    }

    fn put_bytes(&mut self, table: Table, key: &[u8], value: &[u8]) -> Result<(), StoreError> {
        let sealed = self.seal.seal(table, key, value)?;
        self.inner.insert(table, key, &sealed)
    }

    pub(crate) fn delete(&mut self, table: Table, key: &[u8]) -> Result<(), StoreError> {
        self.inner.remove(table, key)
    }

    /// Every row whose key begins so, in order.
    pub(crate) fn with_prefix<T: Wire>(&self, table: Table, prefix: &[u8]) -> Result<Vec<(Vec<u8>, T)>, StoreError> {
        self.first_with_prefix(table, prefix, usize::MAX)
    }

    /// The first rows whose key begins so, in order.
    pub(crate) fn first_with_prefix<T: Wire>(
        &self,
        table: Table,
        prefix: &[u8],
        count: usize,
    ) -> Result<Vec<(Vec<u8>, T)>, StoreError> {
        decoded(self.rows().range(table, (prefix, &end_of(prefix)), Order::FirstFirst, count)?)
    }
}

/// One state of the store.
pub(crate) struct View<'s> {
    inner: Box<dyn Rows + 's>,
    seal: &'s Seal,
}

impl View<'_> {
    fn rows(&self) -> OpenRows<'_> {
        OpenRows { rows: &*self.inner, seal: self.seal }
    }

    pub(crate) fn get<T: Wire>(&self, table: Table, key: &[u8]) -> Result<Option<T>, StoreError> {
        self.rows().get(table, key)?.map(|bytes| Ok(T::decode_from(bytes)?)).transpose()
    }

    /// Every row whose key begins so, in order.
    pub(crate) fn with_prefix<T: Wire>(&self, table: Table, prefix: &[u8]) -> Result<Vec<(Vec<u8>, T)>, StoreError> {
        decoded(self.rows().range(table, (prefix, &end_of(prefix)), Order::FirstFirst, usize::MAX)?)
    }

    /// Looks at every key of a table, in order.
    pub(crate) fn keys(&self, table: Table, mut look: impl FnMut(&[u8])) -> Result<(), StoreError> {
        self.inner.keys(table, &mut look)
    }

    /// The last row before a key, among those whose key begins so.
    pub(crate) fn last_before<T: Wire>(
        &self,
        table: Table,
        prefix: &[u8],
        key: &[u8],
    ) -> Result<Option<(Vec<u8>, T)>, StoreError> {
        Ok(self.last_between(table, prefix, key, 1)?.pop())
    }

    /// Looks at every row whose key begins so, one at a time and in any order.
    pub(crate) fn each<T: Wire>(&self, table: Table, prefix: &[u8], mut look: impl FnMut(T)) -> Result<(), StoreError> {
        self.inner.range(table, (prefix, &end_of(prefix)), Order::Any, usize::MAX, &mut |key, sealed| {
            look(T::decode_from(self.seal.open(table, key, sealed)?)?);
            Ok(())
        })
    }

    /// Returns the first rows from `first` up to but excluding `end`, in order.
    #[cfg(feature = "os")]
    pub(crate) fn first_between<T: Wire>(
        &self,
        table: Table,
        first: &[u8],
        end: &[u8],
        count: usize,
    ) -> Result<Vec<(Vec<u8>, T)>, StoreError> {
        decoded(self.rows().range(table, (first, end), Order::FirstFirst, count)?)
    }

    /// The last rows between two keys, the second not among them; the very last first.
    pub(crate) fn last_between<T: Wire>(
        &self,
        table: Table,
        first: &[u8],
        end: &[u8],
        count: usize,
    ) -> Result<Vec<(Vec<u8>, T)>, StoreError> {
        decoded(self.rows().range(table, (first, end), Order::LastFirst, count)?)
    }

    /// The last rows whose key begins so, the very last first.
    pub(crate) fn last_with_prefix<T: Wire>(
        &self,
        table: Table,
        prefix: &[u8],
        count: usize,
    ) -> Result<Vec<(Vec<u8>, T)>, StoreError> {
        self.last_between(table, prefix, &end_of(prefix), count)
    }
}

/// After every key that begins so.
fn end_of(prefix: &[u8]) -> Vec<u8> {
    // No key goes on with 0xff: what follows a prefix is a name or a number far from its end.
    [prefix, &[0xff; 17]].concat()
}

#[cfg(feature = "os")]
#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    const ROWS: Table = Table::new("rows");

    messenger_proto::wire_struct! { struct Row { 1 => text: String } }

    fn row(text: &str) -> Row {
        Row { text: text.into() }
    }

    fn get(store: &Store, key: &[u8]) -> Option<String> {
        store.read(|view| view.get::<Row>(ROWS, key)).unwrap().map(|row| row.text)
    }

    #[test]
    fn what_was_written_is_there_after_an_end_without_notice() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("deep/er");
        for round in 0..3u8 {
            let store = Store::open(&path, &[ROWS]).unwrap();
            store.write(|tx| tx.put(ROWS, &[round], &row("x"))).unwrap();
            let failed: Result<(), StoreError> = store.write(|tx| {
                tx.put(ROWS, b"never", &row("y"))?;
                Err(StoreError::Damaged("on purpose"))
            });
            assert!(failed.is_err());
            assert_eq!(store.read(|view| view.with_prefix::<Row>(ROWS, b"")).unwrap().len(), usize::from(round) + 1);
        }
    }

    #[test]
    fn a_second_opener_is_refused_and_files_are_ones_own() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("store");
        let store = Store::open(&path, &[ROWS]).unwrap();
        let refused = Store::open(&path, &[ROWS]).err().unwrap();
        assert!(matches!(refused, StoreError::InUse(_)), "{refused}");
        for entry in std::fs::read_dir(&path).unwrap() {
            let entry = entry.unwrap();
            let mode = entry.metadata().unwrap().permissions().mode() & 0o777;
            assert_eq!(mode, 0o600, "{:?}", entry.file_name());
        }
        assert_eq!(std::fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o700);
        drop(store);
        Store::open(&path, &[ROWS]).unwrap();
    }

    #[test]
    fn without_the_key_nothing_is_read() {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open(dir.path(), &[ROWS]).unwrap();
        store.write(|tx| tx.put(ROWS, b"k", &row("a very particular secret"))).unwrap();
        assert_eq!(get(&store, b"k").as_deref(), Some("a very particular secret"));
        drop(store);
        let raw = std::fs::read(dir.path().join("store")).unwrap();
        assert!(!raw.windows(10).any(|window| window == b"particular"));
        let key = dir.path().join("key");
        let kept = std::fs::read(&key).unwrap();
        std::fs::write(&key, [7; 32]).unwrap();
        assert!(matches!(Store::open(dir.path(), &[ROWS]).err().unwrap(), StoreError::Key(_)));
        std::fs::remove_file(&key).unwrap();
        assert!(matches!(Store::open(dir.path(), &[ROWS]).err().unwrap(), StoreError::Key(_)));
        std::fs::write(&key, kept).unwrap();
        assert!(get(&Store::open(dir.path(), &[ROWS]).unwrap(), b"k").is_some());
    }

    #[test]
    fn a_value_is_bound_to_its_place() {
        let seal = Seal::new(&[1; 32]);
        let sealed = seal.seal(ROWS, b"a", b"value").unwrap();
        assert_eq!(&seal.open(ROWS, b"a", &sealed).unwrap()[..], b"value");
        assert!(seal.open(ROWS, b"b", &sealed).is_err());
        assert!(seal.open(Table::new("other"), b"a", &sealed).is_err());
        assert!(seal.open(ROWS, b"a", &sealed[..9]).is_err());
    }

    #[test]
    fn the_last_rows_come_first() {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open(dir.path(), &[ROWS]).unwrap();
        for key in ["a1", "a2", "a3", "b1"] {
            store.write(|tx| tx.put(ROWS, key.as_bytes(), &row(key))).unwrap();
        }
        let last = store.read(|view| view.last_with_prefix::<Row>(ROWS, b"a", 2)).unwrap();
        assert_eq!(last.iter().map(|(_, row)| row.text.as_str()).collect::<Vec<_>>(), ["a3", "a2"]);
        let before = |key: &[u8]| store.read(|view| view.last_before::<Row>(ROWS, b"a", key)).unwrap();
        assert_eq!(before(b"a3").map(|(_, row)| row.text).as_deref(), Some("a2"));
        assert_eq!(before(b"a1"), None);
    }
}
