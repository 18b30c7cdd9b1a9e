//! The requests to shards of a job whose work grows with the stored data.
//!
//! Owns: passing each request through admission control, and its deadline.
//! Must not know: what the job does.
//! Invariants: a deadline starts after the wait for admission, so a slowed job does not fail.

use messenger_proto::error::Refusal;
use messenger_proto::request::{CommandHeader, Operation, Routed};
use messenger_raft::background::{Background, WorkKind};
use messenger_router::Router;
use std::time::Duration;
use tokio::time::Instant;

/// The time limit of one step.
const STEP_WITHIN: Duration = Duration::from_secs(10);

/// Admission control for the steps of one kind of work. Cheap to clone.
#[derive(Debug, Clone)]
pub struct BulkWork {
    background: Background,
    kind: WorkKind,
}

impl BulkWork {
    /// Work that is charged to `kind`.
    #[must_use]
    pub fn new(background: &Background, kind: WorkKind) -> Self {
        Self { background: background.clone(), kind }
    }

    /// Waits for admission, runs a step with its deadline, and charges its duration.
    pub async fn step<F: Future>(&self, step: impl FnOnce(Instant) -> F) -> F::Output {
        self.background.run(self.kind, async { step(Instant::now() + STEP_WITHIN).await }).await
    }

    /// Executes a repeatable command as one step.
    pub(crate) async fn execute<O: Operation + Routed>(&self, router: &Router, op: O) -> Result<O::Reply, Refusal> {
        Ok(self.step(|deadline| router.run(CommandHeader::INTERNAL, op, deadline)).await?.body)
    }

    /// See [`Background::batch_size`].
    pub(crate) fn batch_size(&self, most: usize) -> usize {
        self.background.batch_size(most)
    }
}
