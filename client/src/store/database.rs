//! Store engine of programs: a redb database.
//!
//! Owns: what the store asks for, in redb's terms.
//! Must not know: where the database lies.
//! Invariants: those of [`Engine`]; redb copies on write, and has two checked roots and an fsync per commit.

use super::StoreError;
use super::engine::{Changes, Engine, Look, Order, Rows, Table};
use redb::{
    Builder, Database, ReadTransaction, ReadableDatabase, ReadableTable, StorageBackend, TableDefinition, TableError,
    TransactionError, WriteTransaction,
};
use std::fs::File;
use std::sync::{PoisonError, RwLock};

/// Bytes of the database that are kept in memory at most.
const CACHE: usize = 8 * 1024 * 1024;

type Bytes = &'static [u8];

fn definition(table: Table) -> TableDefinition<'static, Bytes, Bytes> {
    TableDefinition::new(table.name())
}

/// The database, and the lock on its directory, which the system releases however the process ends. `None` once closed.
pub(super) struct Redb(RwLock<Option<(Database, Option<File>)>>);

impl Redb {
    /// Opens a database, and creates it if the storage is empty.
    pub(super) fn open(backend: impl StorageBackend) -> Result<Self, StoreError> {
        Self::open_locked(backend, None)
    }

    pub(super) fn open_locked(backend: impl StorageBackend, lock: Option<File>) -> Result<Self, StoreError> {
        let mut builder = Builder::new();
        builder.set_cache_size(CACHE);
        let database = builder.create_with_backend(backend).map_err(StoreError::database)?;
        Ok(Self(RwLock::new(Some((database, lock)))))
    }

    fn begin<T>(&self, begin: impl FnOnce(&Database) -> Result<T, TransactionError>) -> Result<T, StoreError> {
        match &*self.0.read().unwrap_or_else(PoisonError::into_inner) {
            Some((database, _)) => begin(database).map_err(StoreError::database),
            None => Err(StoreError::database(super::CLOSED)),
        }
    }
}

impl Engine for Redb {
    fn read(&self) -> Result<Box<dyn Rows + '_>, StoreError> {
        Ok(Box::new(self.begin(Database::begin_read)?))
    }

    fn write(&self) -> Result<Box<dyn Changes + '_>, StoreError> {
        Ok(Box::new(self.begin(Database::begin_write)?))
    }

    fn close(&self) {
        let mut open = self.0.write().unwrap_or_else(PoisonError::into_inner);
        if let Some((database, lock)) = open.take() {
            // This waits for a write in progress, which must not outlive the lock.
            drop(database.begin_write());
            drop(database);
            drop(lock);
        }
    }
}

/// What a transaction calls a table; `None` if there is none.
trait Tables {
    fn table(&self, table: Table) -> Result<Option<impl ReadableTable<Bytes, Bytes>>, StoreError>;
}

impl Tables for ReadTransaction {
    fn table(&self, table: Table) -> Result<Option<impl ReadableTable<Bytes, Bytes>>, StoreError> {
        match self.open_table(definition(table)) {
            Ok(opened) => Ok(Some(opened)),
            // An older program made the store, before there was such a table.
            Err(TableError::TableDoesNotExist(_)) => Ok(None),
            Err(error) => Err(StoreError::database(error)),
        }
    }
}

impl Tables for WriteTransaction {
    fn table(&self, table: Table) -> Result<Option<impl ReadableTable<Bytes, Bytes>>, StoreError> {
        self.open_table(definition(table)).map(Some).map_err(StoreError::database)
    }
}

impl<T: Tables> Rows for T {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StoreError> {
        let Some(opened) = self.table(table)? else { return Ok(None) };
        let row = opened.get(key).map_err(StoreError::database)?;
        Ok(row.map(|row| row.value().to_vec()))
    }

    fn range(
        &self,
        table: Table,
        (first, end): (&[u8], &[u8]),
        order: Order,
        count: usize,
        look: Look<'_>,
    ) -> Result<(), StoreError> {
        let Some(opened) = self.table(table)? else { return Ok(()) };
        let mut rows = opened.range::<&[u8]>(first..end).map_err(StoreError::database)?;
        for _ in 0..count {
            let Some(row) = (if order == Order::LastFirst { rows.next_back() } else { rows.next() }) else { break };
            let (key, value) = row.map_err(StoreError::database)?;
            look(key.value(), value.value())?;
        }
        Ok(())
    }

    fn keys(&self, table: Table, look: &mut dyn FnMut(&[u8])) -> Result<(), StoreError> {
        let Some(opened) = self.table(table)? else { return Ok(()) };
        for row in opened.iter().map_err(StoreError::database)? {
            look(row.map_err(StoreError::database)?.0.value());
        }
        Ok(())
    }
}

impl Changes for WriteTransaction {
    fn create(&mut self, table: Table) -> Result<(), StoreError> {
        self.open_table(definition(table)).map(drop).map_err(StoreError::database)
    }

    fn insert(&mut self, table: Table, key: &[u8], value: &[u8]) -> Result<(), StoreError> {
        let mut opened = self.open_table(definition(table)).map_err(StoreError::database)?;
        opened.insert(key, value).map(drop).map_err(StoreError::database)
    }

    fn remove(&mut self, table: Table, key: &[u8]) -> Result<(), StoreError> {
        let mut opened = self.open_table(definition(table)).map_err(StoreError::database)?;
        opened.remove(key).map(drop).map_err(StoreError::database)
    }

    fn commit(self: Box<Self>) -> Result<(), StoreError> {
        WriteTransaction::commit(*self).map_err(StoreError::database)
    }
}
