//! Cold history: rules and row access for messages that are stored in file storage.
//!
//! Messages 1 to 128 of a thread are offloaded, and one block row replaces their rows. A history query reads them through
//! [`ColdTables`], which finds that row and requests the block from the node's cache. If the cache lacks it, the read fails and
//! [`ColdReads`] records the block, which the replica fetches before it repeats the query. A reaction to message 5 fails in the same
//! way on every replica, because commands have no cache. The leader then proposes the block's rows, and the router retries the reaction.
//!
//! Owns: the formats of blocks and segments, the choice of blocks, and the commands that offload and recall them.
//! Must not know: how a segment is transferred or cached.
//! Invariants: a row is in the shard or in the span of a block, never in both. The blocks of a thread do not overlap. Rows are dropped
//! only if they have the checksum of the stored rows. No rule or lookup sees an offloaded row as missing.

mod candidates;
pub mod codec;
mod discard;
pub(crate) mod gaps;
mod numbers;
mod offload;
mod outline;
mod pacing;
pub mod parts;
mod reads;
pub mod salvage;
mod schedule;
mod segments;
mod tables;
#[cfg(test)]
pub(crate) mod tests;

pub use offload::offloaded_bytes;
pub(crate) use outline::{Outlines, expect_meta, full_bytes, full_row, is_outline, meta_at};
pub(crate) use pacing::paced;
pub use reads::{BlockSource, ColdReads, optional};
pub use segments::readable_blocks_after;
pub use tables::ColdTables;

use crate::engine::rows::envelopes::EnvelopesKey;
use crate::engine::rows::key::{Key, KeyRange};
use crate::engine::rows::message::{self, MessageKey};
use crate::engine::rows::message_version::MessageVersionKey;
use crate::engine::rows::version_envelopes::VersionEnvelopesKey;
use crate::engine::tables::TableError;
use crate::threads::rows::member::SeqRange;
use messenger_proto::cold::BlockSpan;
use messenger_proto::command::{Command, CommandResult, Op};

/// The families whose rows a block holds, in addition to each message's `client_seq` row. Their keys begin like a [`MessageKey`].
/// The list is part of the format.
const FAMILIES: [u8; 4] = [MessageKey::TAG, EnvelopesKey::TAG, MessageVersionKey::TAG, VersionEnvelopesKey::TAG];
/// The length of a key through its thread.
const THREAD_PREFIX: usize = 19;
/// The length of a [`MessageKey`].
const MESSAGE_PREFIX: usize = 27;

/// The same key in another family.
fn retagged(tag: u8, key: &[u8]) -> Vec<u8> {
    [&[tag][..], key.get(1..).unwrap_or_default()].concat()
}

/// The message that a key of one of the [`FAMILIES`] belongs to.
fn message_of(key: &[u8]) -> Result<MessageKey, TableError> {
    MessageKey::decode(&retagged(MessageKey::TAG, &key[..key.len().min(MESSAGE_PREFIX)]))
}

/// A block's keys in one of the [`FAMILIES`].
fn keys_of(tag: u8, BlockSpan { thread, first, last }: BlockSpan) -> KeyRange {
    let KeyRange { from, to } = message::messages(thread, SeqRange { first, last });
    KeyRange { from: retagged(tag, &from), to: retagged(tag, &to) }
}

/// Whether a send follows one of the same device and thread that waits for a block. Executing it would reorder pipelined sends.
pub(crate) fn would_overtake(command: &Command, batch: &[Command], results: &[CommandResult]) -> bool {
    let Op::SendMessage(send) = &command.op else { return false };
    batch.iter().zip(results).any(|(earlier, result)| match (&earlier.op, result) {
        (Op::SendMessage(earlier), Err(refusal)) if refusal.cold.is_some() => {
            (earlier.thread, &earlier.sender, &earlier.device) == (send.thread, &send.sender, &send.device)
        }
        _ => false,
    })
}
