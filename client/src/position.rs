//! A device's position in the server's history.
//!
//! Owns: the position in memory, which the connection, the sends and the store share, and its text form.
//! Must not know: how it is stored, or what a change of history requires.
//! Invariants: an update names the [`Position::changes`] under which the server vouched for it. A late frame or response from a
//! previous history therefore changes nothing.

use http::HeaderName;
use messenger_proto::ids::MessageId;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The request header with a position, and the response header with the server's token.
pub(crate) const HEADER: HeaderName = HeaderName::from_static("messenger-history");
const TOKEN_MAX: usize = 64;

messenger_proto::wire_struct! {
    /// What a device has seen of the server's history.
    #[derive(Default)]
    pub(crate) struct Position {
        /// The number of history changes that this device has handled.
        1 => changes: u64,
        /// The server's history token; empty if there is none yet.
        2 => token: String,
        /// The greatest id from a frame or a send. An id from a fetched page does not count, because the page may be from another
        /// history, and its id would then conceal the loss of an earlier message.
        3 => newest: Option<MessageId>,
    }
}

impl Position {
    /// Returns the text that the server checks, or `None` without a token.
    pub(crate) fn text(&self) -> Option<String> {
        let text = self.newest.map_or_else(|| self.token.clone(), |id| format!("{}.{id}", self.token));
        (!self.token.is_empty()).then_some(text)
    }
}

/// Returns a token if it is well formed. Storing any other would make every later request invalid.
pub(crate) fn valid_token(token: Option<&str>) -> Option<&str> {
    let is_safe = |byte: u8| byte.is_ascii_graphic() && byte != b'.';
    token.filter(|token| (1..=TOKEN_MAX).contains(&token.len()) && token.bytes().all(is_safe))
}

/// The current position. It can be ahead of the stored one, except for `changes`.
#[derive(Default)]
pub(crate) struct SharedPosition(Mutex<Position>);

impl SharedPosition {
    fn lock(&self) -> MutexGuard<'_, Position> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn get(&self) -> Position {
        self.lock().clone()
    }

    /// Continues from a stored position, unless that history is already the current one or an earlier one.
    pub(crate) fn load(&self, stored: Position) {
        let mut current = self.lock();
        if stored.changes > current.changes || *current == Position::default() {
            *current = stored;
        }
    }

    /// Records the id of a message from a frame or a send.
    pub(crate) fn observe(&self, changes: u64, id: MessageId) {
        let mut current = self.lock();
        if current.changes == changes {
            current.newest = current.newest.max(Some(id));
        }
    }

    /// Adopts the token with which the server accepted `presented`, unless another response has replaced that position's token.
    pub(crate) fn adopt(&self, presented: &Position, token: Option<&str>) {
        let mut current = self.lock();
        if let Some(token) = valid_token(token)
            && (current.changes, &current.token) == (presented.changes, &presented.token)
        {
            token.clone_into(&mut current.token);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn late_or_malformed_updates_change_nothing() {
        let shared = SharedPosition::default();
        let first = shared.get();
        shared.adopt(&first, Some("with.dot"));
        assert_eq!(shared.get().text(), None);
        shared.adopt(&first, Some("run2"));
        shared.adopt(&first, Some("run1"));
        shared.observe(0, MessageId(2));
        shared.observe(0, MessageId(1));
        assert_eq!(shared.get().text(), Some(format!("run2.{}", MessageId(2))));

        let before = shared.get();
        shared.load(Position { changes: 1, token: "restored".into(), newest: None });
        shared.observe(0, MessageId(3));
        shared.adopt(&before, Some("run3"));
        shared.load(before);
        assert_eq!(shared.get().text().as_deref(), Some("restored"));
    }
}
