//! Checks that every request in every test touches only the rows of the slots that it names.
//!
//! If a request read or wrote the row of another slot, it would behave differently once a split separates the two. This also
//! verifies the division that each row family declares.

use crate::engine::rows::division::Division;
use crate::engine::rows::families;
use crate::engine::rows::key::Key;
use crate::engine::tables::{Direction, MemoryTables, TableError, Tables, Visit, Writes};
use crate::messages::rows::message_id::MessageIdKey;
use bytes::Bytes;
use messenger_proto::command::{Command, Op};
use messenger_proto::query::Query;
use messenger_proto::reach::Reach;
use messenger_proto::slot::Slot;

macro_rules! define_command_slots {
    ($($tag:literal => $variant:ident($op:ty) -> $reply:ty, $feature:ident, $key:ident $(, $weight:expr)?;)*) => {
        pub(crate) fn command_slots(op: &Op) -> Vec<Slot> {
            match op {
                $(Op::$variant(op) => op.slots().collect(),)*
            }
        }
    };
}
messenger_proto::command_table!(define_command_slots);

macro_rules! define_query_slots {
    ($($tag:literal => $variant:ident($query:ty) -> $answer:ident($content:ty), $feature:ident, $key:ident $(, $weight:expr)?;)*) => {
        pub(crate) fn query_slots(query: &Query) -> Vec<Slot> {
            match query {
                $(Query::$variant(query) => query.slots().collect(),)*
            }
        }
    };
}
messenger_proto::query_table!(define_query_slots);

/// Tables that panic when a row of another slot is used.
pub(crate) struct Fenced<'a> {
    tables: &'a MemoryTables,
    /// `None` for a shard-wide request.
    slots: Option<Vec<Slot>>,
}

impl<'a> Fenced<'a> {
    pub(crate) fn for_commands(tables: &'a MemoryTables, commands: &[Command]) -> Self {
        let is_shard_wide = commands.iter().any(|command| command.op.is_shard_wide());
        let slots = (!is_shard_wide).then(|| commands.iter().flat_map(|command| command_slots(&command.op)).collect());
        Self { tables, slots }
    }

    pub(crate) fn for_query(tables: &'a MemoryTables, query: &Query) -> Self {
        Self { tables, slots: (!query.is_shard_wide()).then(|| query_slots(query)) }
    }

    /// Deletions are not checked, because a command may clean up old rows of the whole shard.
    pub(crate) fn check_writes(&self, writes: &Writes) {
        for (key, value) in writes {
            if let Some(value) = value {
                self.check(key, value);
            }
        }
    }

    /// Families that are not ordered by slot are scanned for the shard's oldest rows. A message id from a client may belong to
    /// another thread, which the rules treat like a message that does not exist.
    fn check_read(&self, key: &[u8]) {
        // No shard has rows of the id that replaces a hidden thread.
        let is_unknown = key.get(3..19) == Some(&messenger_proto::request::UNKNOWN_THREAD.0[..]);
        if key[0] != MessageIdKey::TAG && !is_unknown && matches!(families::division(key), Ok(Division::Prefix)) {
            self.check(key, &[]);
        }
    }

    fn check(&self, key: &[u8], value: &[u8]) {
        let slot = families::division(key).unwrap().slot_of(key, value).unwrap();
        if let Some((slot, named)) = slot.zip(self.slots.as_ref()) {
            assert!(named.contains(&slot), "a row of family {:02x} is in {slot:?}, not in {named:?}", key[0]);
        }
    }
}

impl Tables for Fenced<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, TableError> {
        Ok(self.tables.get(key)?.inspect(|_| self.check_read(key)))
    }

    fn scan(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), TableError> {
        self.tables.scan(from, to, direction, &mut |key, value| {
            self.check_read(key);
            visit(key, value)
        })
    }
}
