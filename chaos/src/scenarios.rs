//! Named faults, and the scenarios made of them.
//!
//! Owns: the names of faults and of scenarios, which faults each is made of, and how long a thread may accept nothing.
//! Must not know: when a fault strikes, or whom.

use crate::churn;
use crate::faults::{Cut, Fault, MachineFault};
use crate::testbed::Testbed;
use messenger_tests::cluster::Cluster;
use std::time::Duration;

/// A fault by name.
#[derive(Debug)]
pub struct Kind {
    /// Its name, in plans and reports.
    pub name: &'static str,
    /// How long a thread may accept nothing for it; `None` where so many nodes are gone that none can.
    pub bound: Option<Duration>,
    fault: for<'a> fn(&'a Testbed) -> Fault<'a>,
}

impl Kind {
    /// Whether it can strike a cluster once more.
    #[must_use]
    pub fn is_possible(&self, cluster: &Cluster) -> bool {
        !self.name.starts_with("guest") || churn::has_room(cluster)
    }

    /// The fault, at a place.
    #[must_use]
    pub fn at<'a>(&self, testbed: &'a Testbed) -> Fault<'a> {
        (self.fault)(testbed)
    }
}

/// What others take over at once, since the connection to it breaks.
const GONE: Option<Duration> = Some(Duration::from_secs(3));
/// What others have to find out.
const SILENT: Option<Duration> = Some(Duration::from_secs(5));

/// What keeps everybody busy for almost as long.
const CROWDED: Option<Duration> = Some(Duration::from_secs(10));

/// Every fault.
pub const KINDS: [Kind; 24] = [
    Kind { name: "kill", bound: GONE, fault: |_| Fault::KillOne },
    Kind { name: "kill-all", bound: None, fault: |_| Fault::KillAll },
    Kind { name: "restart", bound: GONE, fault: |_| Fault::Restart },
    Kind { name: "power", bound: None, fault: |testbed| Fault::PowerLoss(&testbed.disks) },
    Kind { name: "freeze", bound: SILENT, fault: |_| Fault::Freeze },
    Kind { name: "pause", bound: SILENT, fault: |_| Fault::Pause },
    Kind { name: "stalled-disk", bound: SILENT, fault: |_| Fault::Machine(MachineFault::StalledDisk) },
    Kind { name: "full-disk", bound: SILENT, fault: |_| Fault::Machine(MachineFault::FullDisk) },
    Kind { name: "broken-disk", bound: SILENT, fault: |_| Fault::Machine(MachineFault::BrokenDisk) },
    Kind { name: "clock", bound: SILENT, fault: |_| Fault::Machine(MachineFault::Clock) },
    Kind { name: "apart", bound: SILENT, fault: |testbed| Fault::Network(&testbed.links, Cut::Apart) },
    Kind { name: "isolated", bound: SILENT, fault: |testbed| Fault::Network(&testbed.links, Cut::Isolated) },
    Kind { name: "deaf", bound: SILENT, fault: |testbed| Fault::Network(&testbed.links, Cut::Deaf) },
    Kind { name: "mute", bound: SILENT, fault: |testbed| Fault::Network(&testbed.links, Cut::Mute) },
    Kind { name: "one-way", bound: SILENT, fault: |testbed| Fault::Network(&testbed.links, Cut::OneWay) },
    Kind { name: "slow", bound: SILENT, fault: |testbed| Fault::Network(&testbed.links, Cut::Slow) },
    Kind { name: "half-open", bound: SILENT, fault: |testbed| Fault::Network(&testbed.links, Cut::Forgotten) },
    Kind { name: "flood", bound: CROWDED, fault: |_| Fault::Flood },
    Kind { name: "damage", bound: GONE, fault: |_| Fault::Damage },
    Kind { name: "guest", bound: SILENT, fault: |testbed| Fault::Guest(&testbed.links) },
    Kind { name: "guest-power", bound: None, fault: |testbed| Fault::GuestInTheDark(&testbed.disks) },
    Kind { name: "split", bound: GONE, fault: |_| Fault::Split },
    Kind { name: "split-fault", bound: SILENT, fault: |testbed| Fault::SplitDuringFault(&testbed.links) },
    Kind { name: "split-power", bound: None, fault: |testbed| Fault::SplitDuringOutage(&testbed.disks) },
];

/// A fault by its name.
#[must_use]
pub fn kind(name: &str) -> Option<&'static Kind> {
    KINDS.iter().find(|kind| kind.name == name)
}

/// A run's theme: faults to draw from.
#[derive(Debug)]
pub struct Scenario {
    /// Its name.
    pub name: &'static str,
    /// What happens, in a few words.
    pub about: &'static str,
    /// The faults, by name.
    pub kinds: &'static [&'static str],
}

/// Every scenario.
pub const SCENARIOS: [Scenario; 12] = [
    Scenario { name: "kill", about: "nodes are killed, one at a time and all at once", kinds: &["kill", "kill-all"] },
    Scenario { name: "restart", about: "nodes are restarted one by one, as for an upgrade", kinds: &["restart"] },
    Scenario { name: "power", about: "power fails and unsynced data is lost", kinds: &["power"] },
    Scenario { name: "pause", about: "nodes are paused and resumed", kinds: &["freeze", "pause"] },
    Scenario {
        name: "disk",
        about: "disks stall, fill up, reject writes or return corrupt data",
        kinds: &["stalled-disk", "full-disk", "broken-disk", "damage"],
    },
    Scenario { name: "clock", about: "clocks jump forward and backward", kinds: &["clock"] },
    Scenario {
        name: "partition",
        about: "nodes are partitioned, in one or both directions",
        kinds: &["apart", "isolated", "deaf", "mute", "one-way"],
    },
    Scenario {
        name: "network",
        about: "the network is slow and silently drops connections",
        kinds: &["slow", "half-open"],
    },
    Scenario { name: "flood", about: "the load exceeds the cluster's capacity", kinds: &["flood"] },
    Scenario {
        name: "guest",
        about: "nodes join, leave or fail while other nodes have faults",
        kinds: &["guest", "guest-power"],
    },
    Scenario {
        name: "split",
        about: "shards split, also while nodes are killed, partitioned or lose power",
        kinds: &["split", "split-fault", "split-power"],
    },
    Scenario {
        name: "mixed",
        about: "all fault kinds, one after another",
        kinds: &[
            "kill",
            "kill-all",
            "restart",
            "power",
            "freeze",
            "pause",
            "stalled-disk",
            "full-disk",
            "broken-disk",
            "clock",
            "apart",
            "isolated",
            "deaf",
            "mute",
            "one-way",
            "slow",
            "half-open",
            "flood",
            "damage",
            "guest",
            "guest-power",
            "split",
            "split-fault",
            "split-power",
        ],
    },
];

/// A scenario by its name.
#[must_use]
pub fn scenario(name: &str) -> Option<&'static Scenario> {
    SCENARIOS.iter().find(|scenario| scenario.name == name)
}
