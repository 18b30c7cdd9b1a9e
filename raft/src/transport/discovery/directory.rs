//! Addresses of peers that differ from the listed ones.
//!
//! Owns: hints, which are unverified addresses, and the addresses at which peers have responded.
//! Must not know: sockets.
//! Invariants: a node has one hint per source; a located address applies only while the listed address is unchanged.

use super::DiscoveryConfig;
use crate::transport::identity::Peers;
use messenger_proto::ids::NodeId;
use messenger_proto::limits::{ADDRESS_MAX, NODES_MAX};
use std::collections::BTreeMap;
use tokio::sync::watch;

const HINTS_MAX: usize = 3 * NODES_MAX;

/// Where a hint came from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Source {
    Configuration,
    NodeItself,
    OtherNode,
}

/// A peer that responded at another address than its listed one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Relocated {
    listed: String,
    actual: String,
}

/// What a node knows about the addresses of its peers, in addition to the list.
#[derive(Debug)]
pub(crate) struct Directory {
    pub(super) hints: watch::Sender<BTreeMap<(NodeId, Source), String>>,
    located: watch::Sender<BTreeMap<NodeId, Relocated>>,
    /// Set once a round of the search has found nothing new.
    pub(super) searched: watch::Sender<bool>,
}

impl Directory {
    pub(crate) fn new(config: &DiscoveryConfig) -> Self {
        let hints = config.configured.iter().map(|(node, addr)| ((*node, Source::Configuration), addr.clone()));
        Self {
            hints: watch::Sender::new(hints.collect()),
            located: watch::Sender::default(),
            searched: watch::Sender::default(),
        }
    }

    pub(crate) fn watch_located(&self) -> watch::Receiver<BTreeMap<NodeId, Relocated>> {
        self.located.subscribe()
    }

    pub(crate) fn is_located(&self, node: NodeId) -> bool {
        self.located.borrow().contains_key(&node)
    }

    /// The list, with the addresses that links should use.
    pub(crate) fn resolve(&self, listed: &Peers) -> Peers {
        let mut peers = listed.clone();
        self.located.send_if_modified(|located| {
            located.retain(|node, moved| {
                let Some(peer) = peers.get_mut(node).filter(|peer| peer.addr == moved.listed) else { return false };
                peer.addr.clone_from(&moved.actual);
                true
            });
            false
        });
        peers
    }

    /// Records an address at which a node may be.
    pub(super) fn hint(&self, node: NodeId, source: Source, addr: &str) {
        self.hints.send_if_modified(|hints| {
            let is_known = hints.get(&(node, source)).is_some_and(|known| known == addr);
            if is_known || !(1..=ADDRESS_MAX).contains(&addr.len()) {
                return false;
            }
            hints.insert((node, source), addr.to_owned());
            if hints.len() > HINTS_MAX {
                // Ids only grow, so the lowest is the most likely to have been removed.
                hints.pop_first();
            }
            true
        });
    }

    /// The addresses at which listed nodes may be instead.
    pub(super) fn candidates(&self, listed: &Peers) -> Vec<(NodeId, String)> {
        let mut all: Vec<(NodeId, String)> =
            self.hints.borrow().iter().map(|((node, _), addr)| (*node, addr.clone())).collect();
        all.extend(self.located.borrow().iter().map(|(node, moved)| (*node, moved.actual.clone())));
        all.retain(|(node, addr)| listed.get(node).is_some_and(|peer| peer.addr != *addr));
        all
    }

    /// The addresses of nodes that other nodes are connected to, but that the list lacks.
    pub(super) fn unlisted(&self, listed: &Peers) -> Vec<String> {
        let hints = self.hints.borrow();
        let unlisted =
            hints.iter().filter(|((node, source), _)| *source == Source::OtherNode && !listed.contains_key(node));
        unlisted.map(|(_, addr)| addr.clone()).collect()
    }

    /// Directs a node's link to `actual`. Returns whether that is a change.
    pub(super) fn locate(&self, node: NodeId, listed: &str, actual: &str) -> bool {
        self.located.send_if_modified(|located| {
            if actual == listed {
                return located.remove(&node).is_some();
            }
            let moved = Relocated { listed: listed.to_owned(), actual: actual.to_owned() };
            located.insert(node, moved.clone()) != Some(moved)
        })
    }
}
