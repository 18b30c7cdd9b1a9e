//! Offloading on a node that is short of disk.
//!
//! Owns: which commands of cold history such a node still admits.
//! Must not know: how free space is measured.
//! Invariants: none of these commands carries messages.

use messenger_proto::cold::{COLD_CLEANUP, COLD_OFFLOAD, COLD_SCHEDULE};
use messenger_proto::command::Op;

/// Whether offloading or catching up depends on a command.
pub(crate) fn is_essential(op: &Op) -> bool {
    match op {
        Op::SetColdPolicy(_)
        | Op::ContinueColdSchedule(_)
        | Op::AdvanceColdHeartbeat(_)
        | Op::StartColdPasses(_)
        | Op::ContinueColdPass(_)
        | Op::OpenSegment(_)
        | Op::CommitBlocks(_)
        | Op::DropSegments(_)
        | Op::UpdateGap(_) => true,
        Op::SettleJob(job) => [COLD_SCHEDULE, COLD_OFFLOAD, COLD_CLEANUP].contains(&job.place.kind),
        _ => false,
    }
}
