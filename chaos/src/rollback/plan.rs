//! The steps of a round: fixed cases, and plans that are drawn from a seed.
//!
//! Owns: which mistakes exist, and their parameters.
//! Must not know: how a step is executed, or how the cluster responds.
//! Invariants: the same seed gives the same plan.

use crate::workload::{Actor, Seed};
use rand::RngExt;
use rand::rngs::StdRng;
use std::fmt;

/// The number of mistakes in a random round.
const MISTAKES: usize = 2;

/// One round.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Plan {
    /// The size of the cluster: 1 or 3.
    pub nodes: u16,
    /// Each step is followed by a repair and a checkpoint.
    pub steps: Vec<Step>,
}

/// An ordinary restart or a mistake.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// All nodes stop, and start again on their own disks.
    Restart(Stop),
    /// Nodes start on old copies of their disks.
    OldCopy(OldCopy),
    /// Nodes start on empty disks.
    Empty {
        /// Which nodes.
        nodes: Nodes,
        /// What the other nodes do meanwhile.
        others: Others,
        /// Whether file storage is emptied too.
        storage: bool,
    },
    /// A backup is restored into a new cluster on the same file storage, although the old cluster has newer messages.
    Restore {
        /// Whether a second restore follows, to the end of the old cluster's continuous backup.
        twice: bool,
        /// Whether the nodes of the replaced cluster start again afterward.
        old_nodes_boot: bool,
    },
}

/// The parameters of [`Step::OldCopy`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OldCopy {
    /// Which nodes.
    pub nodes: Nodes,
    /// Whether they are frozen for the copy, as by a volume snapshot. Otherwise they are stopped and restarted.
    pub frozen: bool,
    /// Whether file storage is copied and put back too.
    pub storage: bool,
    /// How nodes stop before the copies are put back.
    pub stop: Stop,
    /// What the other nodes do meanwhile.
    pub others: Others,
}

/// A subset of the cluster's current nodes. Bit 0 is the node with the lowest id.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Nodes(u8);

impl Nodes {
    /// Splits the cluster's nodes into this subset and the others.
    pub(super) fn split(self, all: &[u16]) -> (Vec<u16>, Vec<u16>) {
        let has = |node: &u16| all.iter().enumerate().any(|(bit, own)| own == node && self.0 >> bit & 1 == 1);
        all.iter().copied().partition(has)
    }
}

impl fmt::Debug for Nodes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.split(&[1, 2, 3]).0.fmt(f)
    }
}

/// How nodes are stopped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stop {
    /// With `SIGTERM`.
    Clean,
    /// With `SIGKILL`.
    Crash,
}

/// What the nodes that keep their disks do during a mistake.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Others {
    /// They keep running.
    Run,
    /// They restart together with the affected nodes.
    Restart,
    /// They are down at first, and return later.
    ReturnLater,
    /// The same, except for one that has been down since before the copy was made. It forms a majority with the copy.
    OneIsOutdated,
}

/// A fixed round.
#[derive(Debug)]
pub struct Case {
    /// Its name on the command line.
    pub name: &'static str,
    /// What happens.
    pub about: &'static str,
    nodes: u16,
    steps: &'static [Step],
}

const COPY: OldCopy =
    OldCopy { nodes: Nodes(0b001), frozen: false, storage: false, stop: Stop::Clean, others: Others::Restart };

/// The fixed rounds.
pub const CASES: [Case; 8] = [
    Case {
        name: "single-copy",
        about: "a single server restarts, and then starts on an old copy",
        nodes: 1,
        steps: &[Step::Restart(Stop::Crash), Step::OldCopy(COPY), Step::Restart(Stop::Clean)],
    },
    Case {
        name: "single-snapshot",
        about: "a single server goes back to a snapshot of its disk and file storage",
        nodes: 1,
        steps: &[Step::OldCopy(OldCopy { frozen: true, storage: true, stop: Stop::Crash, ..COPY })],
    },
    Case {
        name: "single-empty",
        about: "a single server starts on an empty disk",
        nodes: 1,
        steps: &[Step::Empty { nodes: Nodes(0b001), others: Others::Restart, storage: false }],
    },
    Case {
        name: "restore-twice",
        about: "a backup is restored, then the continuous backup, and then the replaced server starts again",
        nodes: 1,
        steps: &[Step::Restore { twice: true, old_nodes_boot: true }],
    },
    Case {
        name: "all-copies",
        about: "three nodes restart, and then all start on old copies",
        nodes: 3,
        steps: &[Step::Restart(Stop::Clean), Step::OldCopy(OldCopy { nodes: Nodes(0b111), ..COPY })],
    },
    Case {
        name: "old-majority",
        about: "an old copy and an outdated node form a majority, and file storage has gone back too",
        nodes: 3,
        steps: &[Step::OldCopy(OldCopy { storage: true, others: Others::OneIsOutdated, ..COPY })],
    },
    Case {
        name: "two-copies",
        about: "two of three nodes start on old copies while the third is down",
        nodes: 3,
        steps: &[Step::OldCopy(OldCopy { nodes: Nodes(0b011), others: Others::ReturnLater, ..COPY })],
    },
    Case {
        name: "all-empty",
        about: "three nodes start on empty disks and empty file storage",
        nodes: 3,
        steps: &[Step::Empty { nodes: Nodes(0b111), others: Others::Restart, storage: true }],
    },
];

impl Case {
    /// The case with this name.
    #[must_use]
    pub fn named(name: &str) -> Option<&'static Self> {
        CASES.iter().find(|case| case.name == name)
    }

    /// Its plan.
    #[must_use]
    pub fn plan(&self) -> Plan {
        Plan { nodes: self.nodes, steps: self.steps.to_vec() }
    }
}

impl Plan {
    /// Draws the mistakes, and an ordinary restart before, between or after them.
    #[must_use]
    pub fn draw(seed: Seed) -> Self {
        let random = &mut seed.actor(Actor::Director, 0);
        let nodes = if random.random_bool(0.3) { 1 } else { 3 };
        let mut steps: Vec<Step> = (0..MISTAKES).map(|_| mistake(random, nodes)).collect();
        steps.insert(random.random_range(0..=MISTAKES), Step::Restart(stop(random)));
        Self { nodes, steps }
    }
}

fn stop(random: &mut StdRng) -> Stop {
    if random.random() { Stop::Clean } else { Stop::Crash }
}

fn mistake(random: &mut StdRng, size: u16) -> Step {
    let nodes = Nodes(random.random_range(1..1 << size));
    let unaffected = u32::from(size) - nodes.0.count_ones();
    let choices: &[Others] = match unaffected {
        0 => &[Others::Restart],
        1 => &[Others::Run, Others::Restart, Others::ReturnLater],
        _ => &[Others::Run, Others::Restart, Others::ReturnLater, Others::OneIsOutdated, Others::OneIsOutdated],
    };
    let others = choices[random.random_range(0..choices.len())];
    // File storage is replaced only while no node uses it.
    let storage = others != Others::Run && random.random();
    match random.random_range(0..5) {
        0 => Step::Restore { twice: random.random(), old_nodes_boot: random.random() },
        // Losing file storage while nodes keep their disks is a different fault, with its own procedure.
        1 => Step::Empty { nodes, others, storage: storage && unaffected == 0 },
        _ => Step::OldCopy(OldCopy { nodes, frozen: random.random(), storage, stop: stop(random), others }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn a_seed_determines_its_plan_and_seeds_cover_every_subset_of_nodes() {
        let (mut copied, mut emptied) = (BTreeSet::new(), BTreeSet::new());
        for seed in (0..500).map(Seed) {
            let plan = Plan::draw(seed);
            assert_eq!(plan, Plan::draw(seed));
            for step in plan.steps {
                match step {
                    Step::OldCopy(copy) => copied.extend([(plan.nodes, copy.nodes.0, copy.frozen, copy.storage)]),
                    Step::Empty { nodes, .. } => emptied.extend([(plan.nodes, nodes.0)]),
                    Step::Restart(_) | Step::Restore { .. } => {}
                }
            }
        }
        assert_eq!((copied.len(), emptied.len()), (8 * 2 * 2, 8));
    }
}
