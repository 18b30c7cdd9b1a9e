//! The pacing of commands that erase many offloaded messages of a thread.
//!
//! Owns: starting a pass over the thread after a few recalls, and how long erasure waits for it.
//! Must not know: which messages are erased.
//! Invariants: a pass starts only after a command has succeeded, so it cannot keep removing the blocks that the command needs.

use crate::engine::jobs;
use crate::engine::rows::cold_thread::{ColdThreadKey, ColdThreadRow};
use crate::engine::step::{Step, Stop, refuse};
use messenger_proto::cold::{COLD_OFFLOAD, OffloadCursor};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{CommandId, Millis, Seq, ThreadId};
use messenger_proto::job::NewJob;
use messenger_proto::wire::Wire;

/// The number of recalled blocks after which a pass starts.
const RECALLED_MAX: u32 = 4;
/// After this time, the refusal names file storage, so that the caller stops waiting for the thread.
const STALLED_MS: u64 = 2 * 60 * 1_000;
/// Erasure continues after this time, so that file storage that rejects writes cannot prevent it.
const WAIT_MAX_MS: u64 = 60 * 60 * 1_000;

/// Runs one step of an erasure, unless the blocks of earlier steps are still being offloaded. It then refuses with
/// [`ErrorCode::RateLimited`], and the caller continues with other threads and returns shortly.
pub(crate) fn paced<T>(
    step: &mut Step<'_>,
    thread: ThreadId,
    command: CommandId,
    erase: impl FnOnce(&mut Step<'_>) -> Result<T, Stop>,
) -> Result<T, Stop> {
    let key = ColdThreadKey { thread };
    let Some(row) = step.get(&key)? else { return erase(step) };
    let has_pass = jobs::waiting(&step.rows, &thread.into(), &COLD_OFFLOAD)? > 0;
    let waited_ms = row.pass_started_at.filter(|_| has_pass).map(|at| step.now.0.saturating_sub(at.0));
    if let Some(waited_ms) = waited_ms.filter(|waited_ms| *waited_ms < WAIT_MAX_MS) {
        let code = if waited_ms < STALLED_MS { ErrorCode::RateLimited } else { ErrorCode::StorageUnavailable };
        return refuse(code, "older messages are being returned to file storage; try again shortly");
    }
    let erased = erase(step)?;
    if !has_pass && row.recalled >= RECALLED_MAX {
        let payload = OffloadCursor { thread: Some(thread), from: Seq(0) }.to_wire().into();
        jobs::add(step, NewJob { kind: COLD_OFFLOAD, subject: thread.into(), due: step.now, payload }, command)?;
        // A pass skips a thread with a recent recall.
        let row = ColdThreadRow { recalled_at: Millis(0), recalled: 0, pass_started_at: Some(step.now), ..row };
        step.put(&key, &row);
    }
    Ok(erased)
}
