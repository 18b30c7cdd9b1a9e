//! Execution of stream calls on a shard's leader, and of chunks on its followers.
//!
//! Owns: the node's buffers, and running the query that authorizes a call.
//! Must not know: how a call arrives, or how a chunk is published.

use super::{Authorized, LiveStreams, Position};
use messenger_proto::ephemeral::Ephemeral;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::request::ShardQuery;
use messenger_proto::rpc::{NoticeCall, Redirect, ShardOutcome, ShardRequest};
use messenger_proto::streams::{Chunk, StreamCall, StreamQuery};
use messenger_raft::group::host::Host;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// The streamed replies of a node's replicas. Clones share them.
#[derive(Clone, Default)]
pub(in crate::rpc) struct StreamBuffers(Arc<Mutex<LiveStreams>>);

impl StreamBuffers {
    fn lock(&self) -> MutexGuard<'_, LiveStreams> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Executes a call if this node leads its shard. Also returns the chunk to publish, if any.
    pub(in crate::rpc) async fn call(
        &self,
        host: &Host,
        request: &ShardRequest,
        call: &StreamCall,
    ) -> (ShardOutcome, Option<Chunk>) {
        let redirect = |leader| (ShardOutcome::Redirect(Redirect { leader }), None);
        let Some(replica) = host.shard(request.shard) else { return redirect(None) };
        let Some(term) = replica.leading_term() else { return redirect(replica.leader()) };
        // The index is read before the query, so an entry that is applied in between prevents the result's reuse.
        let (position, at) =
            (Position { shard: request.shard, term, applied: replica.applied_index() }, Instant::now());
        let known = self.lock().reusable(&call.query, position, at);
        let authorized = if let Some(known) = known {
            known
        } else {
            let deadline = tokio::time::Instant::now() + Duration::from_millis(request.deadline_ms.into());
            let stored = match replica.query(&call.query.clone().into(), None, deadline).await {
                ShardOutcome::Answer(answer) => StreamQuery::answer_in(answer),
                refused => return (refused, None),
            };
            let Some(stored) = stored else {
                let mismatch = Refusal::new(ErrorCode::Internal, "the shard returned the wrong kind of response");
                return (ShardOutcome::Refused(mismatch), None);
            };
            Arc::new(Authorized { query: call.query.clone(), stored, position, at })
        };
        let result = match &call.append {
            Some(append) => self.lock().append(&authorized, append, Instant::now()),
            None => Ok((self.lock().read(&authorized, Instant::now()), None)),
        };
        match result {
            Ok((outcome, chunk)) => (ShardOutcome::Stream(outcome), chunk),
            Err(refusal) => (ShardOutcome::Refused(refusal), None),
        }
    }

    /// Copies the chunks of the shards that this node follows.
    pub(in crate::rpc) fn follow(&self, host: &Host, call: &NoticeCall) {
        let (NoticeCall::Deliver(batch) | NoticeCall::Forward(batch)) = call else { return };
        for notice in &batch.notices {
            if let Ephemeral::Chunk(chunk) = &notice.item
                && host.shard(chunk.shard).is_some_and(|replica| !replica.leads())
            {
                self.lock().follow(chunk, Instant::now());
            }
        }
    }
}
