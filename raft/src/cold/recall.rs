//! Recalling the block that a command lacked.
//!
//! Owns: proposing the block's rows, and the refusal that the command's caller receives.
//! Must not know: what the command does.
//! Invariants: the refused command had no effect, whatever the outcome of the recall is.

use crate::group::outcome::{Lost, Proposed};
use crate::group::proposer::Proposer;
use crate::metric_names::COLD_RECALLS;
use messenger_erased::boxed;
use messenger_proto::cold::{BlockContent, ColdBlock, RecallBlocks};
use messenger_proto::command::Command;
use messenger_proto::error::Refusal;
use messenger_proto::request::CommandHeader;

impl Proposer {
    /// Recalls a block. Returns the error of file storage, or else a refusal that the router retries.
    pub(crate) async fn recall(&self, block: ColdBlock) -> Refusal {
        let content = match self.blocks.fetch(&block).await {
            Ok(loaded) => loaded.content,
            Err(refusal) => return refusal,
        };
        let recall = RecallBlocks { blocks: vec![BlockContent { span: block.span, content }], is_awaited: true };
        if let Ok(Proposed::Applied(Ok(_))) = self.propose(&CommandHeader::INTERNAL.with(recall)).await {
            metrics::counter!(COLD_RECALLS).increment(1);
        }
        Refusal::awaits_cold(None)
    }

    /// Proposes a command of the leader's own work. If it lacks a block, the block is recalled for the caller's next attempt.
    pub(crate) async fn propose_own(&self, command: &Command) -> Result<Proposed, Lost> {
        match self.propose(command).await {
            Ok(Proposed::Applied(Err(Refusal { cold: Some(block), .. }))) => {
                Ok(Proposed::Applied(Err(boxed(self.recall(*block)).await)))
            }
            outcome => outcome,
        }
    }
}
