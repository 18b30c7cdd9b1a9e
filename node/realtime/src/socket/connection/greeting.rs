//! The first frames of a connection.
//!
//! Owns: `hello`, and the `reload` that follows it.
//! Must not know: how a position is checked.

use super::Connection;
use crate::encode;
use messenger_service::devices::history::{HistoryToken, Reload};

impl Connection {
    pub(super) fn send_hello(&mut self, reload: Option<Reload>) {
        let (ping, history) = (self.node.tuning().ping.as_secs(), HistoryToken::current(self.node.router()));
        let (now, is_watched) = (self.node.now(), self.watched.is_some());
        self.session.push(encode::hello(&self.identity, self.id, now, ping, (history, reload.is_some()), is_watched));
        if let Some((history, reload)) = history.zip(reload) {
            self.session.push(encode::reload(history, reload));
        }
    }
}
