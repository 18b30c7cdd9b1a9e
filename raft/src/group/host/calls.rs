//! Calls and subscriptions to the replicas of this node.
//!
//! Owns: which replica takes a call, and the rejection of shard-wide requests that were routed before a split.
//! Must not know: how a call is carried out, or who sends it.
//! Invariants: a request about all of a shard never succeeds for a caller whose slot table lacks the shard's last split.

use super::Host;
use crate::forwarded::read_bundle;
use crate::group::outcome::Lost;
use crate::group::reads;
use crate::group::replica::Replica;
use crate::group::replica::bundles::respond;
use crate::group::tail::Subscriber;
use crate::transport::Parts;
use crate::types::GroupId;
use bytes::Bytes;
use futures_util::stream::BoxStream;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::ShardId;
use messenger_proto::rpc::{InterestChange, Redirect, ShardCall, ShardOutcome, ShardRequest, StreamItem, Witness};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::Instant;

fn is_shard_wide(call: &ShardCall) -> bool {
    match call {
        ShardCall::Command(command) => command.op.is_shard_wide(),
        ShardCall::Run(run) => run.commands.iter().any(|command| command.op.is_shard_wide()),
        ShardCall::Query(query) => query.is_shard_wide(),
        ShardCall::Session(_) | ShardCall::Presence(_) | ShardCall::Stream(_) => false,
    }
}

impl Host {
    /// The live events of a shard, if it has a replica here.
    #[must_use]
    pub fn subscribe(&self, shard: ShardId) -> Option<Subscriber> {
        self.voice(shard).map(|replica| replica.tail().subscribe())
    }

    /// [`Host::subscribe`] for a caller that has the channel for changes.
    #[must_use]
    pub fn follow(
        &self,
        shard: ShardId,
        changes: mpsc::Receiver<InterestChange>,
    ) -> Option<BoxStream<'static, StreamItem>> {
        self.voice(shard).map(|replica| replica.tail().follow(changes))
    }

    /// Whether this node accepts subscriptions to a shard.
    #[must_use]
    pub fn accepts_subscribers(&self, shard: ShardId) -> bool {
        self.voice(shard).is_some()
    }

    /// A shard's replica, if it runs on this node and is current enough to serve subscriptions.
    fn voice(&self, shard: ShardId) -> Option<Replica> {
        self.shard(shard).filter(|replica| replica.votes() && replica.is_level() && !self.inner.stall.is_stuck())
    }

    /// The leader that this node's replica follows now, as a witness for one query that has already started.
    #[must_use]
    pub fn witness(&self, group: GroupId) -> Option<Witness> {
        self.group(group)?;
        // The store has a vote before any candidate can count it. The core's metrics can still show the previous leader then.
        reads::witness(self.node(), self.inner.parts.store.vote(group).ok()??)
    }

    /// ③ Executes a bundle of commands for a group that this node may lead. The caller drops the future at `deadline`.
    ///
    /// # Errors
    /// If the bundle is malformed. No command was executed then.
    pub async fn bundle(
        &self,
        group: GroupId,
        bundle: Bytes,
        deadline: Instant,
        parts: &mut Parts,
    ) -> Result<(), String> {
        let requests = read_bundle(bundle).map_err(|error| format!("malformed bundle: {error}"))?;
        if let Some(replica) = self.group(group) {
            replica.bundle(&requests, deadline, parts).await;
            return Ok(());
        }
        for position in 0..requests.len() {
            respond(parts, &requests, position, ShardOutcome::Redirect(Redirect { leader: None }));
        }
        parts.flush().await;
        Ok(())
    }

    /// ③ Carries out a call to a group that this node may lead.
    ///
    /// # Errors
    /// [`Lost`] when it may have had effects.
    pub async fn call(&self, group: GroupId, request: &ShardRequest) -> Result<ShardOutcome, Lost> {
        let deadline = Instant::now() + Duration::from_millis(request.deadline_ms.into());
        let Some(replica) = self.group(group) else {
            return Ok(ShardOutcome::Redirect(Redirect { leader: None }));
        };
        let outcome = match &request.call {
            ShardCall::Command(command) => replica.command(command, deadline).await,
            ShardCall::Run(run) => replica.run(&run.commands, deadline).await,
            ShardCall::Query(query) => Ok(replica.query(query, request.witness.as_ref(), deadline).await),
            ShardCall::Session(_) | ShardCall::Presence(_) | ShardCall::Stream(_) => {
                let detail = "session, presence and stream calls are handled by the node, not by a replica";
                Ok(ShardOutcome::Refused(Refusal::new(ErrorCode::Internal, detail)))
            }
        }?;
        // Checked afterward, because the shard can split while the request waits. Shard-wide commands are idempotent.
        let is_answered = !matches!(outcome, ShardOutcome::Redirect(_));
        if is_answered
            && is_shard_wide(&request.call)
            && replica.extent().is_some_and(|it| it.is_newer_than(request.known_shards))
        {
            return Ok(ShardOutcome::Refused(Refusal::wrong_shard()));
        }
        Ok(outcome)
    }
}
