//! Replica placement of a test cluster, and operators' commands for it.
//!
//! Owns: their commands, and waiting for what these bring about.
//! Must not know: how a replica moves.

use super::Cluster;
use crate::wait::PAUSE;
use serde_json::Value;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

/// How long it may take until all is where it should be, on a busy machine.
pub const SETTLED_WITHIN: Duration = Duration::from_mins(1);

/// What a cluster's status says of a node; empty if it knows none.
#[must_use]
pub fn state_of(status: &Value, node: u16) -> String {
    let nodes = status["nodes"].as_array().cloned().unwrap_or_default();
    let row = nodes.iter().find(|row| row["id"] == node);
    row.and_then(|row| row["state"].as_str()).unwrap_or_default().to_owned()
}

/// Whether nothing moves, nor is to.
#[must_use]
pub fn is_settled(status: &Value) -> bool {
    status["moves"]["in_flight"] == 0 && status["moves"]["to_move"] == 0
}

/// Whether every shard has so many replicas, all of them following, and each of so many nodes its share of them.
#[must_use]
pub fn is_even(status: &Value, nodes: usize, replicas: usize) -> bool {
    let shards = status["shards"].as_array().cloned().unwrap_or_default();
    let mut held: BTreeMap<u64, usize> = BTreeMap::new();
    for shard in &shards {
        let placed = shard["replicas"].as_array().cloned().unwrap_or_default();
        let follows = |row: &Value| matches!(row["role"].as_str(), Some("leader" | "follower"));
        if placed.len() != replicas || !placed.iter().all(follows) {
            return false;
        }
        for row in &placed {
            *held.entry(row["node"].as_u64().unwrap_or(0)).or_default() += 1;
        }
    }
    let share = (shards.len() * replicas).div_ceil(nodes);
    held.len() == nodes && held.values().all(|count| *count <= share)
}

/// Whether a node is active at these client, peer and admin addresses, and in this zone.
#[must_use]
pub fn is_located(status: &Value, node: u16, addresses: [SocketAddr; 3], zone: &str) -> bool {
    let row = &status["nodes"][usize::from(node - 1)];
    let mut recorded = ["client_addr", "peer_addr", "admin_addr"].into_iter().zip(addresses);
    row["state"] == "active"
        && row["zone"] == zone
        && recorded.all(|(key, address)| row[key].as_str().and_then(|text| text.parse().ok()) == Some(address))
}

impl Cluster {
    /// What `messenger cluster …` comes to for an operator who asks one node: its exit status and what it says.
    ///
    /// # Panics
    /// When it is ended by a signal.
    #[must_use]
    pub fn operate(&self, asked: u16, arguments: &[&str]) -> (i32, String) {
        let admin = format!("http://{}", self.admin_addr(asked));
        let output = self.messenger_as("dana", &[&["cluster"], arguments, &["--admin", &admin]].concat());
        let said = [output.stdout, output.stderr].concat();
        (output.status.code().expect("it exits by itself"), String::from_utf8(said).expect("it is UTF-8"))
    }

    /// Has an operator do something that the cluster does not refuse; what it says.
    ///
    /// # Panics
    /// When it is refused.
    pub fn does(&self, asked: u16, arguments: &[&str]) -> String {
        let (status, said) = self.operate(asked, arguments);
        assert_eq!(status, 0, "{arguments:?}: {said}");
        said
    }

    /// Has the cluster refuse something, for a reason that names `named`.
    ///
    /// # Panics
    /// When it does it, or gives another reason.
    pub fn refuses(&self, asked: u16, arguments: &[&str], named: &str) {
        let (status, said) = self.operate(asked, arguments);
        assert!(status == 9 && said.contains(named), "{arguments:?}: {status}: {said}");
    }

    /// Waits until the cluster's status, asked of one node, is as wanted.
    ///
    /// # Panics
    /// When that takes too long; it shows the last one.
    pub fn status_when(&self, asked: u16, what: &str, reached: impl Fn(&Value) -> bool) -> Value {
        let deadline = Instant::now() + SETTLED_WITHIN;
        loop {
            let status = self.status(asked);
            if reached(&status) {
                return status;
            }
            assert!(Instant::now() < deadline, "waited {SETTLED_WITHIN:?} in vain: {what}: {status:#}");
            std::thread::sleep(PAUSE);
        }
    }

    /// Waits until each shard has so many replicas, spread evenly over so many nodes.
    ///
    /// # Panics
    /// When that takes too long.
    pub fn wait_even(&self, asked: u16, nodes: usize, replicas: usize) {
        let what = format!("{replicas} replicas of each shard are spread over {nodes} nodes");
        self.status_when(asked, &what, |status| is_even(status, nodes, replicas));
    }

    /// Waits until one node leads every group, including the meta group, and the other is an up-to-date learner of each.
    ///
    /// # Panics
    /// When that takes too long.
    pub fn wait_pair(&self, voter: u16, learner: u16) {
        let has_roles = |group: &Value| {
            let rows = &group["replicas"];
            [(voter, "leader"), (learner, "learner")].into_iter().all(|(node, role)| {
                rows.as_array().is_some_and(|rows| rows.iter().any(|row| row["node"] == node && row["role"] == role))
            })
        };
        self.status_when(voter, &format!("node {voter} is the voter and node {learner} the learner"), |status| {
            is_settled(status)
                && status["redundancy"]["learner"]["shards_behind"] == 0
                && has_roles(&status["meta"])
                && status["shards"].as_array().is_some_and(|shards| shards.iter().all(has_roles))
        });
    }

    /// Removes a node as soon as that may be.
    ///
    /// # Panics
    /// When it may not for too long, or something else is wrong.
    pub fn remove(&self, asked: u16, node: u16) {
        crate::wait::until("the node may be removed", SETTLED_WITHIN, || {
            let (status, said) = self.operate(asked, &["remove", &node.to_string()]);
            // Refused, or, while the meta group's leader is another one, not decided.
            assert!(matches!(status, 0 | 8 | 9), "{status}: {said}");
            (status == 0).then_some(())
        });
    }
}
