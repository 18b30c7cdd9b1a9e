//! History changes of the fake cluster.
//!
//! Owns: losing and returning messages, and checking positions.
//! Must not know: routes and sockets.
//! Invariants: a rollback reuses sequence numbers, but not ids.

use super::{FakeCluster, Memory};
use serde_json::{Value, json};

#[derive(Default)]
pub(super) struct History {
    number: usize,
    pub(super) lost: Vec<Value>,
    pub(super) branched_at: Option<String>,
}

impl Memory {
    pub(super) fn token(&self) -> String {
        format!("history{}", self.history.number)
    }

    fn lose_from(&mut self, kept: usize) {
        let lost = self.messages.split_off(kept);
        let is_kept = |value: &Value| lost.iter().all(|message| message["id"] != value["id"]);
        self.events.retain(is_kept);
        self.by_key.retain(|_, message| is_kept(message));
        self.acked.values_mut().for_each(|acked| *acked = self.events.len().min(*acked));
        self.history.lost.extend(lost);
    }

    /// Records a presented position, and returns whether it is from another history.
    pub(super) fn is_other_history(&mut self, position: Option<&str>) -> bool {
        self.positions.push(position.map(str::to_owned));
        position.is_some_and(|position| position != "new" && position.split('.').next() != Some(&self.token()))
    }
}

impl FakeCluster {
    /// Starts a new history that has only the first `kept` messages, and closes all sockets. `branched_at` is reported to clients.
    pub fn roll_back(&self, kept: usize, branched_at: Option<&str>) {
        let memory = &mut *self.memory();
        memory.lose_from(kept);
        memory.history.number += 1;
        memory.history.branched_at = branched_at.map(str::to_owned);
        self.show(json!({"t": "close"}));
    }

    /// Returns to the history before one rollback, as a restore of a later backup does. The messages since then are lost instead.
    pub fn roll_forward(&self) {
        let memory = &mut *self.memory();
        let returned = std::mem::take(&mut memory.history.lost);
        let kept = returned.first().map_or(usize::MAX, |first| first["seq"].as_u64().unwrap() as usize - 1);
        memory.lose_from(kept.min(memory.messages.len()));
        memory.messages.extend(returned);
        memory.history.number += 1;
        self.show(json!({"t": "close"}));
    }
}
