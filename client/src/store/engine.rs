//! Interface between the encrypted store and the engine that keeps its rows.
//!
//! Owns: tables, and what can be done with their rows in a read and in a write.
//! Must not know: that values are sealed, and how they lie on a disk.
//! Invariants: rows have the order of their keys; a table that nobody wrote to is empty; a write is on disk, whole, when its
//! commit comes back, and leaves nothing without one.

use super::StoreError;

/// A named set of rows.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Table(&'static str);

impl Table {
    pub(crate) const fn new(name: &'static str) -> Self {
        Self(name)
    }

    pub(super) fn name(self) -> &'static str {
        self.0
    }

    /// A key among those of all tables. No name has a zero in it.
    pub(super) fn place(self, key: &[u8]) -> Vec<u8> {
        [self.0.as_bytes(), &[0], key].concat()
    }
}

/// In which order rows are looked at.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Order {
    FirstFirst,
    LastFirst,
    /// In that which takes the least time.
    Any,
}

/// Looks at the key and value of a row.
pub(super) type Look<'l> = &'l mut dyn FnMut(&[u8], &[u8]) -> Result<(), StoreError>;

/// One state of all rows.
pub(super) trait Rows {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StoreError>;

    /// Looks at so many rows at most from the first key up to the second, which is not among them.
    fn range(
        &self,
        table: Table,
        keys: (&[u8], &[u8]),
        order: Order,
        count: usize,
        look: Look<'_>,
    ) -> Result<(), StoreError>;

    /// Looks at every key, in order.
    fn keys(&self, table: Table, look: &mut dyn FnMut(&[u8])) -> Result<(), StoreError>;
}

/// A write under way, which sees what it did.
pub(super) trait Changes: Rows {
    /// Makes a table that is there though it has no rows.
    fn create(&mut self, table: Table) -> Result<(), StoreError>;
    fn insert(&mut self, table: Table, key: &[u8], value: &[u8]) -> Result<(), StoreError>;
    fn remove(&mut self, table: Table, key: &[u8]) -> Result<(), StoreError>;
    fn commit(self: Box<Self>) -> Result<(), StoreError>;
}

pub(super) trait Engine: Send + Sync {
    fn read(&self) -> Result<Box<dyn Rows + '_>, StoreError>;
    /// Waits for another write to end.
    fn write(&self) -> Result<Box<dyn Changes + '_>, StoreError>;

    /// Releases the storage. Later reads and writes fail.
    #[cfg(feature = "os")]
    fn close(&self) {}
}
