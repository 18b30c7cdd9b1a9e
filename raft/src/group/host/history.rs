//! Replicas of groups that have two histories.
//!
//! Owns: halting such a replica, discarding it on an operator's command, and keeping the terms of two histories apart.
//! Must not know: how a contradiction is detected, or which history an operator should keep.
//! Invariants: a halted replica neither votes nor acknowledges, and is not removed, until the process ends. Its data is deleted only by
//! [`Host::discard`], after the need for a new timeline is on disk.

use super::{Host, HostError};
use crate::store::{GroupReader, StoreError};
use crate::types::{GroupId, Vote};
use futures_util::future::try_join_all;
use messenger_erased::boxed;
use messenger_machine::history;
use messenger_proto::bug_injection::{self, Bug};
use messenger_proto::ids::{Millis, NodeId};
use messenger_proto::timeline::{BeginTimeline, HaltedReplica};
use openraft::storage::RaftLogStorage;
use std::collections::BTreeMap;
use std::sync::{Arc, PoisonError};
use tokio::sync::watch;

/// The halted replicas of a node.
pub type HaltedReplicas = BTreeMap<GroupId, HaltedReplica>;

impl Host {
    /// Raises the term of every stored voter to the current time in seconds. Call it before any group starts, if no other node is ready.
    ///
    /// Nodes on old copies have forgotten the terms in which they voted. They would otherwise use those terms again, and write other
    /// entries under the same log ids. This also makes the later of two histories win every election.
    ///
    /// # Errors
    /// [`HostError`] when storage fails.
    pub async fn skip_terms(&self, now: Millis) -> Result<(), HostError> {
        let (store, this, term) = (&self.inner.parts.store, self.node().0, now.0 / 1_000);
        let skip = async |group: GroupId| {
            let mut log = store.log(group)?;
            let is_voter = store.membership(group).is_some_and(|it| it.membership().voter_ids().any(|id| id == this));
            if is_voter && log.vote().is_some_and(|vote| vote.leader_id.term < term) {
                let saved = log.save_vote(&Vote::new(term, this)).await;
                saved.map_err(|error| HostError::Raft { group, message: error.to_string() })?;
            }
            Ok(())
        };
        try_join_all(store.groups()?.into_iter().map(skip)).await.map(drop)
    }

    /// The time of the last change that any stored replica has applied.
    ///
    /// # Errors
    /// [`HostError`] when storage fails.
    pub fn last_change(&self) -> Result<Millis, HostError> {
        let mut last = Millis(0);
        for group in self.inner.parts.store.groups()? {
            let changed = history::last_change(&self.reader(group)?.view());
            last = last.max(changed.map_err(|error| StoreError::Corrupt(error.to_string()))?);
        }
        Ok(last)
    }

    /// The groups that this node has data of.
    ///
    /// # Errors
    /// [`HostError`] when storage fails.
    pub fn stored_groups(&self) -> Result<Vec<GroupId>, HostError> {
        Ok(self.inner.parts.store.groups()?)
    }

    /// The rows of a group, even if its replica is halted.
    ///
    /// # Errors
    /// [`HostError`] when storage fails.
    pub fn reader(&self, group: GroupId) -> Result<GroupReader, HostError> {
        Ok(self.inner.parts.store.reader(group)?)
    }

    /// The replicas that are halted.
    #[must_use]
    pub fn halted(&self) -> watch::Receiver<HaltedReplicas> {
        self.inner.halted.subscribe()
    }

    pub(super) fn is_halted(&self, group: GroupId) -> bool {
        self.inner.halted.borrow().contains_key(&group)
    }

    /// What a replica calls when a leader contradicts it.
    pub(super) fn contradiction_handler(&self, group: GroupId) -> Box<dyn Fn(NodeId) + Send + Sync> {
        let inner = Arc::downgrade(&self.inner);
        Box::new(move |leader| {
            let ignores = bug_injection::is(Bug::FalseMatch) && group.shard().is_some();
            let Some(inner) = inner.upgrade().filter(|_| !ignores) else { return };
            tracing::error!(
                %group, %leader,
                "the leader lacks entries that this replica has committed, so the replica stops; run `messenger cluster resolve`"
            );
            inner.parts.runtime.clone().spawn(boxed(async move {
                // A storage error stops the node.
                let _ = Self { inner }.halt(group, Some(leader)).await;
            }));
        })
    }

    /// Stops a replica until the process ends. Its rows no longer change when this returns.
    ///
    /// # Errors
    /// [`HostError`] when storage fails.
    pub async fn halt(&self, group: GroupId, contradicted_by: Option<NodeId>) -> Result<(), HostError> {
        let _no_start = self.inner.may_start.lock().await;
        let replica = self.inner.groups.write().unwrap_or_else(PoisonError::into_inner).remove(&group);
        self.inner.parts.registry.remove(group);
        self.inner.halted.send_modify(|halted| {
            let entry = halted.entry(group).or_insert(HaltedReplica { shard: group.shard(), contradicted_by });
            entry.contradicted_by = entry.contradicted_by.or(contradicted_by);
        });
        if let Some(replica) = replica {
            replica.stop().await;
        }
        Ok(self.inner.parts.store.settled(group).await?)
    }

    /// Halts replicas and deletes them, so that they receive the other history after a restart.
    ///
    /// # Errors
    /// [`HostError`] when storage fails. The call can be repeated.
    pub async fn discard(&self, groups: &[GroupId], timeline: &BeginTimeline) -> Result<(), HostError> {
        let store = &self.inner.parts.store;
        store.require_timeline(timeline)?;
        for &group in groups {
            self.halt(group, None).await?;
            store.discard_group(group).await?;
            if let Some(shard) = group.shard() {
                self.inner.search.remove(shard);
            }
            tracing::warn!(%group, "discarded the replica's history");
        }
        self.inner.discarded.notify_one();
        Ok(())
    }

    /// Resolves after a [`Host::discard`], when the node must restart.
    pub async fn discarded(&self) {
        self.inner.discarded.notified().await;
    }

    /// The timeline that the last [`Host::discard`] requires. It may have begun already.
    ///
    /// # Errors
    /// [`HostError`] when storage fails.
    pub fn required_timeline(&self) -> Result<Option<BeginTimeline>, HostError> {
        Ok(self.inner.parts.store.required_timeline()?)
    }

    /// Forgets the [`Host::required_timeline`].
    ///
    /// # Errors
    /// [`HostError`] when storage fails.
    pub fn clear_required_timeline(&self) -> Result<(), HostError> {
        Ok(self.inner.parts.store.clear_required_timeline()?)
    }
}
