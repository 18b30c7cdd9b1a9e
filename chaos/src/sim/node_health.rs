//! Faulty nodes of a simulation, and the periods in which a majority was healthy and nothing changed.
//!
//! Owns: the list of the ill, and the times in which most nodes were well and nothing changed.
//! Must not know: what is wrong with any of them.

use crate::history::{Clock, Span, Tick};
use std::collections::BTreeSet;

/// See the module.
pub struct NodeHealth {
    clock: Clock,
    gone: BTreeSet<u16>,
    struck: Vec<u16>,
    since: Tick,
    calm: Vec<Span>,
}

impl NodeHealth {
    /// A cluster with no faults.
    #[must_use]
    pub fn new(clock: Clock) -> Self {
        Self { clock, gone: BTreeSet::new(), struck: Vec::new(), since: clock.now(), calm: Vec::new() }
    }

    /// Replaces the set of running nodes that have a fault.
    pub fn strike(&mut self, nodes: impl IntoIterator<Item = u16>) {
        self.turn(self.clock.now());
        self.struck = nodes.into_iter().collect();
    }

    /// A node is gone.
    pub fn lose(&mut self, node: u16) {
        self.turn(self.clock.now());
        self.gone.insert(node);
    }

    /// Those who are gone come back.
    #[must_use]
    pub fn bring_back(&mut self) -> BTreeSet<u16> {
        self.turn(self.clock.now());
        std::mem::take(&mut self.gone)
    }

    /// Whether nobody is gone.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.gone.is_empty()
    }

    /// The times in which most nodes were well and nothing changed: nothing will any more.
    #[must_use]
    pub fn calm(mut self) -> Vec<Span> {
        self.turn(Tick(u64::MAX));
        self.calm
    }

    fn turn(&mut self, now: Tick) {
        let ill = self.gone.iter().chain(&self.struck).collect::<BTreeSet<_>>().len();
        // Any two nodes can hold a majority of a shard's three replicas.
        if ill < 2 {
            self.calm.push(Span { from: self.since, to: now });
        }
        self.since = now;
    }
}
