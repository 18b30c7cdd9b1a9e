//! Hands events to a foreign consumer without losing one to cancellation.
//!
//! The generated bindings discard the result of an asynchronous call if the caller is cancelled just as it completes. An event is
//! therefore never such a result: the asynchronous call only makes it ready, and a synchronous call takes it.
//!
//! Owns: which event is ready, and whether the consumer has taken it.
//! Must not know: what an event means.
//! Invariants: an event is acknowledged only after the consumer has taken it, or if the interface cannot represent it.

use crate::error::Result;
use crate::event::Event;
use messenger_client::messenger::{self as rust, Messenger};
use std::sync::{Mutex, MutexGuard, PoisonError};

#[derive(Default)]
enum Slot {
    #[default]
    Empty,
    Ready(Box<Event>),
    /// Not yet acknowledged.
    Taken,
}

#[derive(Default)]
pub(crate) struct Inbox {
    slot: Mutex<Slot>,
    /// The task of a cancelled wait may still be running. Without this lock it could fill the slot again with a taken event.
    waiting: tokio::sync::Mutex<()>,
    /// Without this lock, the slower of two acknowledgements could apply to the next event.
    acknowledging: tokio::sync::Mutex<()>,
}

impl Inbox {
    pub(crate) async fn wait(&self, messenger: &Messenger) -> Result<bool> {
        let _waiting = self.waiting.lock().await;
        loop {
            let acknowledged = self.acknowledge(messenger).await;
            if matches!(messenger.state(), rust::State::Closed) {
                return Ok(false);
            }
            acknowledged?;
            if !matches!(*self.slot(), Slot::Empty) {
                return Ok(true);
            }
            let Some(event) = messenger.peek_event().await else { return Ok(false) };
            *self.slot() = Event::from_rust(event).map_or(Slot::Taken, |event| Slot::Ready(Box::new(event)));
        }
    }

    pub(crate) fn take(&self) -> Option<Event> {
        let mut slot = self.slot();
        match std::mem::replace(&mut *slot, Slot::Taken) {
            Slot::Ready(event) => Some(*event),
            unchanged => {
                *slot = unchanged;
                None
            }
        }
    }

    pub(crate) async fn acknowledge(&self, messenger: &Messenger) -> rust::Result<()> {
        let _acknowledging = self.acknowledging.lock().await;
        if matches!(*self.slot(), Slot::Taken) {
            messenger.acknowledge().await?;
            *self.slot() = Slot::Empty;
        }
        Ok(())
    }

    fn slot(&self) -> MutexGuard<'_, Slot> {
        self.slot.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
