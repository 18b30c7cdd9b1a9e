//! The stored position, and the reconciliation that a history change leaves to be done.
//!
//! Owns: storing the position, and adopting the token of another history.
//! Must not know: how positions are presented, or how messages are compared with the server's.
//! Invariants: the token of another history is stored in the write that discards the group keys and makes a reconciliation due. The
//! position is stored in the write that stores a message.

use super::forget_deliveries;
use crate::call::Caller;
use crate::e2e::E2e;
use crate::e2e::deleted_for_me::forget_applied;
use crate::e2e::key_store::KeyStore;
use crate::e2e::rows::ONLY;
use crate::position::{Position, SharedPosition, valid_token};
use crate::store::{StoreError, Table, Tx};
use messenger_proto::ids::MessageId;
use std::collections::BTreeSet;
use std::sync::Arc;

/// One row: the [`Position`].
const POSITION: Table = Table::new("position");
/// One row: the last [`Reconciliation`].
const RECONCILIATION: Table = Table::new("reconciliation");

messenger_proto::wire_struct! {
    /// The comparison of the stored messages with the server's after a history change.
    #[derive(Default)]
    pub(crate) struct Reconciliation {
        1 => is_due: bool,
        /// The [`Position::changes`] of the history to compare with.
        2 => changes: u64,
        /// No message before this time, in RFC 3339, was lost. It is empty if the time is unknown.
        3 => branched_at: String,
        /// The newest message that is known to be from the previous history.
        4 => last_before: Option<MessageId>,
    }
}

/// The server's report that a position is from another history.
pub(crate) struct Reload {
    /// The [`Position::changes`] of the rejected position.
    pub(crate) presented: u64,
    pub(crate) token: Option<String>,
    pub(crate) branched_at: Option<String>,
}

fn stored_position(tx: &Tx<'_>) -> Result<Position, StoreError> {
    Ok(tx.get(POSITION, ONLY)?.unwrap_or_default())
}

impl KeyStore {
    pub(crate) fn position(&self) -> &Arc<SharedPosition> {
        &self.position
    }

    pub(in crate::e2e) fn load_position(&self) -> Result<(), StoreError> {
        self.position.load(self.store.read(|view| view.get(POSITION, ONLY))?.unwrap_or_default());
        Ok(())
    }

    /// Stores the current position if it has advanced.
    pub(in crate::e2e) fn put_position(&self, tx: &mut Tx<'_>) -> Result<(), StoreError> {
        let (current, stored) = (self.position.get(), stored_position(tx)?);
        if current.changes == stored.changes && current != stored { tx.put(POSITION, ONLY, &current) } else { Ok(()) }
    }

    pub(crate) fn save_position(&self) -> Result<(), StoreError> {
        let stored: Position = self.store.read(|view| view.get(POSITION, ONLY))?.unwrap_or_default();
        if stored == self.position.get() { Ok(()) } else { self.store.write(|tx| self.put_position(tx)) }
    }

    pub(crate) fn due_reconciliation(&self) -> Result<Option<Reconciliation>, StoreError> {
        Ok(self.store.read(|view| view.get::<Reconciliation>(RECONCILIATION, ONLY))?.filter(|row| row.is_due))
    }

    /// Records that a reconciliation is complete, unless the history has changed again.
    pub(crate) fn reconciled(&self, done: &Reconciliation) -> Result<(), StoreError> {
        self.store.write(|tx| match tx.get::<Reconciliation>(RECONCILIATION, ONLY)? {
            Some(row) if row == *done => tx.put(RECONCILIATION, ONLY, &Reconciliation { is_due: false, ..row }),
            _ => Ok(()),
        })
    }

    fn adopt_history(&self, tx: &mut Tx<'_>, reload: &Reload) -> Result<Position, StoreError> {
        self.put_position(tx)?;
        let (before, token) = (stored_position(tx)?, valid_token(reload.token.as_deref()));
        // The connection and every send in flight report the same change.
        if before.changes != reload.presented && token.is_none_or(|token| token == before.token) {
            return Ok(before);
        }
        forget_deliveries(tx)?;
        forget_applied(tx)?;
        let earlier: Reconciliation = tx.get(RECONCILIATION, ONLY)?.unwrap_or_default();
        let mut due = Reconciliation {
            is_due: true,
            changes: before.changes + 1,
            branched_at: reload.branched_at.clone().unwrap_or_default(),
            last_before: before.newest.or(earlier.last_before),
        };
        if earlier.is_due {
            due.branched_at = due.branched_at.min(earlier.branched_at);
            due.last_before = earlier.last_before.or(due.last_before);
        }
        let position = Position { changes: due.changes, token: token.unwrap_or_default().to_owned(), newest: None };
        tx.put(RECONCILIATION, ONLY, &due)?;
        tx.put(POSITION, ONLY, &position).map(|()| position)
    }
}

impl<C: Caller> E2e<C> {
    /// Does what [`E2e::history_changed`] does, and adopts the new history. Returns its [`Position::changes`].
    pub(crate) fn reload(&self, reload: &Reload) -> Result<u64, StoreError> {
        let store = &self.key_store;
        let current = store.position.get();
        if current.changes == reload.presented || reload.token.as_ref().is_some_and(|token| *token != current.token) {
            store.mark_all(&BTreeSet::new())?;
        }
        let position = store.store.write(|tx| store.adopt_history(tx, reload))?;
        self.forget_all();
        // Only now can a send present the new token.
        let changes = position.changes;
        store.position.load(position);
        Ok(changes)
    }
}
