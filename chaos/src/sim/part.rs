//! Runtime that the simulation's scheduler runs in turns.
//!
//! Owns: a runtime, and for how long it can be left alone.
//! Must not know: what runs on it, or who else takes turns.
//! Invariants: a turn lasts until nothing is left to do in it; none is left out in which there is something to do, which begins
//! with a timer or with what somebody says.

use super::machine::{Page, Rest};
use std::cell::Cell;
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::{Builder, Runtime};
use tokio::sync::Notify;
use tokio::task::LocalSet;

const READABLE: &str = "the machine's page can be read and written";

thread_local! {
    static RUNNING: Cell<u16> = const { Cell::new(0) };
}

/// The number of the part whose turn it is; 0 on other threads.
pub fn running() -> u16 {
    RUNNING.get()
}

/// See the module.
#[derive(Debug)]
pub struct Part {
    number: u16,
    page: Arc<Page>,
    runtime: Runtime,
    rests: Arc<Notify>,
    rest: Rest,
    /// The number of its turns in which a timer was due.
    pub timer_wakeups: u64,
}

impl Part {
    /// One that has yet to have a turn: 0 for all around the nodes, or a node's number.
    ///
    /// # Panics
    /// When the system has no room for it.
    #[must_use]
    pub fn new(number: u16, page: &Arc<Page>) -> Self {
        let rests = Arc::new(Notify::new());
        let (seen, told) = (Arc::clone(page), Arc::clone(&rests));
        let look = move || {
            if seen.look(number).expect(READABLE).is_some() {
                told.notify_one();
            }
        };
        let runtime = Builder::new_current_thread().enable_all().on_thread_park(look).build();
        let rest = Rest { wake: Duration::ZERO, said: 0 };
        Self {
            number,
            page: Arc::clone(page),
            runtime: runtime.expect("a runtime starts"),
            rests,
            rest,
            timer_wakeups: 0,
        }
    }

    /// What it runs on.
    #[must_use]
    pub fn runtime(&self) -> &Runtime {
        &self.runtime
    }

    /// When it has something to do.
    #[must_use]
    pub fn wakes(&self) -> Duration {
        if self.rest.said == self.page.said(self.number) { self.rest.wake } else { Duration::ZERO }
    }

    /// It has something to do at once, which nobody said to it.
    pub fn rouse(&mut self) {
        self.rest.wake = Duration::ZERO;
    }

    /// Has its turn.
    ///
    /// # Panics
    /// When something in `scene` does, which runs with it.
    pub fn live(&mut self, now: Duration, end: Duration, scene: Option<&LocalSet>) {
        RUNNING.set(self.number);
        self.timer_wakeups += u64::from(self.rest.wake < end);
        self.page.turn(self.number, now, end).expect(READABLE);
        loop {
            let rests = self.rests.notified();
            match scene {
                Some(scene) => scene.block_on(&self.runtime, rests),
                None => self.runtime.block_on(rests),
            }
            // What it was told at the end of the turn before says nothing of this one.
            if let Some(rest) = self.page.look(self.number).expect(READABLE) {
                self.rest = rest;
                return;
            }
        }
    }
}
