//! The impact of a request: what it has written, which decides the error codes that it may return.
//!
//! A registration creates an account, and then fails to open a session because a shard has no leader. That step returns
//! `unavailable`, which is true of the step but not of the request. The gateway runs the request in [`observe`], which reports
//! [`Impact::Change`], so the client receives `outcome_unknown`.
//!
//! Owns: recording the writes of a future, and the rule for which errors they contradict.
//! Must not know: use cases, or how an error is rendered.
//! Invariants: a write counts unless it is known to have been rejected. A write counts for every enclosing [`observe`], and for no
//! future that runs beside them. Recording does not allocate.

use crate::retry::AttemptResult;
use crate::transport::CallError;
use futures_util::FutureExt;
use messenger_proto::command::Op;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::rpc::{CommandOutcome, ShardCall, ShardOutcome};
use std::cell::Cell;
use std::future::poll_fn;
use std::pin::pin;

thread_local! {
    /// The impact of the innermost observed future that this thread is polling. Outside such a poll, the value is meaningless.
    static CURRENT: Cell<Impact> = const { Cell::new(Impact::None) };
}

/// The most that a request has done, or may have done.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Impact {
    /// It wrote nothing.
    None,
    /// It reserved a key or a name, counted an attempt, or stored or attached a file. A retry reuses or repeats such steps.
    Preparation,
    /// It made any other change.
    Change,
}

impl Impact {
    /// Whether an error must be reported as `outcome_unknown` after this impact.
    ///
    /// `unavailable` and `overloaded` deny every effect. A temporary error that names its cause, such as `storage_full` or an
    /// inactive version, is often found only after a preparation, and denies only a change. A permanent error is never replaced,
    /// because a retry would not help.
    #[must_use]
    pub fn contradicts(self, code: ErrorCode, is_version_inactive: bool) -> bool {
        match self {
            Self::None => false,
            Self::Preparation => matches!(code, ErrorCode::Unavailable | ErrorCode::Overloaded) && !is_version_inactive,
            Self::Change => code.retryable() && !code.may_have_had_effects(),
        }
    }

    /// Adds this impact to the current request. Call it before handing a write to another task, which [`observe`] does not follow.
    pub fn record(self) {
        CURRENT.set(CURRENT.get().max(self));
    }

    fn of_call(call: &ShardCall) -> Self {
        match call {
            ShardCall::Command(command) => Self::of_op(&command.op),
            ShardCall::Run(_) => Self::Change,
            ShardCall::Stream(call) if call.append.is_some() => Self::Change,
            // The registration of a connection ends with the connection.
            ShardCall::Stream(_) | ShardCall::Session(_) | ShardCall::Query(_) | ShardCall::Presence(_) => Self::None,
        }
    }

    fn of_op(op: &Op) -> Self {
        match op {
            Op::ClaimKey(_)
            | Op::ReleaseKey(_)
            | Op::ClaimName(_)
            | Op::ClaimNames(_)
            | Op::SettleName(_)
            | Op::ReleaseName(_)
            | Op::ClaimChannelName(_)
            | Op::BeginThread(_)
            | Op::UseFactor(_)
            | Op::CountExport(_)
            | Op::BeginAsset(_)
            | Op::ExtendAsset(_)
            | Op::AttachAsset(_)
            // A failed upload deletes its file.
            | Op::DeleteAsset(_) => Self::Preparation,
            // The server keeps these records for any request, including a read.
            Op::BeginProfile(_) | Op::UpdateGap(_) | Op::NoteApiKeyUse(_) => Self::None,
            _ => Self::Change,
        }
    }
}

/// A write in flight. It is recorded when it is dropped, so it also counts if a timeout abandons it.
#[must_use]
pub struct PendingWrite(Impact);

impl PendingWrite {
    /// Begins a write that does not pass through the router.
    pub fn begin() -> Self {
        Self(Impact::Change)
    }

    /// Ends a write that certainly had no effect.
    pub fn rejected(mut self) {
        self.0 = Impact::None;
    }

    /// Begins one attempt of a call.
    pub(crate) fn of(call: &ShardCall) -> Self {
        Self(Impact::of_call(call))
    }

    /// Ends that attempt.
    pub(crate) fn end(self, result: &AttemptResult) {
        let is_rejection = |refusal: &Refusal| !refusal.code.may_have_had_effects();
        let is_rejected = match result {
            Err(CallError::NotSent(_)) | Ok(ShardOutcome::Redirect(_)) => true,
            Ok(ShardOutcome::Refused(refusal)) => is_rejection(refusal),
            Ok(ShardOutcome::Run(run)) => {
                run.outcomes.iter().all(|outcome| matches!(outcome, CommandOutcome::Refused(why) if is_rejection(why)))
            }
            _ => false,
        };
        if is_rejected {
            self.rejected();
        }
    }
}

impl Drop for PendingWrite {
    fn drop(&mut self) {
        self.0.record();
    }
}

/// An error that is reported to a client.
pub trait ReportedError {
    /// Returns `outcome_unknown` if the effect [contradicts](Impact::contradicts) this error, and otherwise the error itself.
    #[must_use]
    fn after(self, impact: Impact) -> Self;
}

impl ReportedError for Refusal {
    fn after(self, impact: Impact) -> Self {
        if impact.contradicts(self.code, self.is_version_inactive()) {
            Self { code: ErrorCode::OutcomeUnknown, ..self }
        } else {
            self
        }
    }
}

/// Runs a future, and also returns its effect. It takes a closure, because an `async fn` stores a future argument twice.
pub async fn observe<F: Future>(begin: impl FnOnce() -> F) -> (F::Output, Impact) {
    // `fuse` drops the future during its last poll, which records the writes that it still has in flight.
    let mut work = pin!(begin().fuse());
    let mut impact = Impact::None;
    poll_fn(|context| {
        let enclosing = CURRENT.replace(impact);
        let polled = work.as_mut().poll(context);
        impact = CURRENT.get();
        enclosing.record();
        polled.map(|output| (output, impact))
    })
    .await
}

/// Runs a request, or an item of a batch, whose error must not deny its effect.
///
/// # Errors
/// The future's error, or `outcome_unknown` in its place.
pub fn guard<T, E: ReportedError, F: Future<Output = Result<T, E>>>(
    begin: impl FnOnce() -> F,
) -> impl Future<Output = Result<T, E>> {
    observe(begin).map(|(result, impact)| result.map_err(|error| error.after(impact)))
}
