//! Messages that disappear, as a queue.
//!
//! Owns: having those taken away whose time has come, many by one command.
//! Must not know: what taking away means.
//! Invariants: one command is under way at a time, and what it names is idempotent.
//!
//! This is not a replicated job, which would cost two more rows per message. The index by time has all the state, and a row that is
//! left behind is found again.

use super::queue::{Look, PAUSE_FAILED, Queue};
use crate::group::outcome::Proposed;
use crate::group::proposer::Proposer;

use crate::store::GroupReader;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use messenger_machine::tables::TableError;
use messenger_proto::expiry::{DueMessage, ExpireMessages};
use messenger_proto::ids::Millis;
use messenger_proto::request::CommandHeader;
use std::time::Duration;

/// Messages taken away by one command.
const BATCH: usize = 256;
/// Between two looks that find something to do.
const PAUSE: Duration = Duration::from_millis(10);

/// The messages of a group that are to disappear.
pub(super) struct Messages<'a> {
    pub(super) reader: &'a GroupReader,
    pub(super) proposer: &'a Proposer,
}

impl Queue for Messages<'_> {
    type Item = Vec<DueMessage>;

    fn look(&self, now: Millis, under_way: &[Self::Item]) -> Result<Look<Self::Item>, TableError> {
        if !under_way.is_empty() {
            return Ok(Look { due: Vec::new(), next: None });
        }
        let mut first = messenger_machine::due_messages(&self.reader.view(), BATCH)?;
        let later = first.split_off(first.partition_point(|message| message.at <= now));
        let next = later.first().map(|message| message.at);
        Ok(Look { due: if first.is_empty() { Vec::new() } else { vec![first] }, next })
    }

    fn work(&self, due: Self::Item) -> BoxFuture<'_, Duration> {
        self.take_away(due).boxed()
    }
}

impl Messages<'_> {
    async fn take_away(&self, due: Vec<DueMessage>) -> Duration {
        let first = due.first().cloned();
        let command = CommandHeader::INTERNAL.with(ExpireMessages { due });
        match self.proposer.propose_own(&command).await {
            Ok(Proposed::Applied(Ok(_))) => {
                // By the shard's time, which a clock that is wrong may have left behind, it was too early.
                let is_there = |left: Vec<DueMessage>| left.first() == first.as_ref();
                let in_vain = messenger_machine::due_messages(&self.reader.view(), 1).is_ok_and(is_there);
                if in_vain { PAUSE_FAILED } else { PAUSE }
            }
            // Some of the messages have moved to a child shard, and the next look finds the others.
            Ok(Proposed::Applied(Err(refusal))) if refusal.is_wrong_shard() => Duration::ZERO,
            // A leader that takes nothing for a moment may stay one, and nobody would wake it.
            Ok(Proposed::Applied(Err(_)) | Proposed::NotLeader(_) | Proposed::Overloaded | Proposed::ShortOfDisk)
            | Err(_) => PAUSE_FAILED,
        }
    }
}
