//! The division of a block into parts, each of which one command offloads.
//!
//! Messages 1 to 128 are stored as one block. The first command verifies and drops messages 1 to 16, and records a *partial* block
//! with that span. Each later command extends the span. If message 40 is edited meanwhile, its part and all later ones are skipped.
//! The block then ends at 32, and the rest of its stored content is ignored until the block is recalled.
//!
//! Owns: the message that each row of a block belongs to, and the boundaries of parts.
//! Must not know: how the size of a part is chosen.
//! Invariants: the parts cover the block's span without gaps, and each has at least one message.

use super::{codec, message_of};
use crate::engine::rows;
use crate::engine::rows::client_seq::ClientSeqKey;
use crate::engine::rows::key::Key;
use crate::engine::tables::TableError;
use messenger_proto::cold::{BlockContent, BlockPart};
use messenger_proto::ids::Seq;
use messenger_proto::restore::{Row, Rows};
use messenger_proto::wire::Wire;
use std::collections::BTreeMap;

/// The limits of one command. A single message may exceed them.
#[derive(Debug, Clone, Copy)]
pub struct CommandSize {
    /// The number of messages.
    pub messages: usize,
    /// The bytes of their rows.
    pub bytes: usize,
}

/// The message that a row of a block belongs to.
pub(super) fn seq_of(Row { key, value }: &Row) -> Result<Seq, TableError> {
    if key.first() == Some(&ClientSeqKey::TAG) {
        return Ok(rows::decode::<ClientSeqKey>(value.clone())?.seq);
    }
    Ok(message_of(key)?.seq)
}

/// Divides a block into parts of up to `size`.
///
/// # Errors
/// [`TableError`] if the content is not a block.
pub fn divide(block: &BlockContent, size: CommandSize) -> Result<Vec<BlockPart>, TableError> {
    let content = Rows::decode_from(block.content.clone()).map_err(|error| TableError(error.to_string()))?;
    let mut messages: BTreeMap<Seq, Vec<Row>> = BTreeMap::new();
    for row in content.rows {
        messages.entry(seq_of(&row)?).or_default().push(row);
    }
    let length = |rows: &[Row]| rows.iter().map(|row| row.key.len() + row.value.len()).sum::<usize>();
    let (mut messages, mut first, mut parts) = (messages.into_iter().peekable(), block.span.first, Vec::new());
    while let Some((mut last, mut rows)) = messages.next() {
        let mut bytes = length(&rows);
        for _ in 1..size.messages {
            let Some((seq, more)) = messages.next_if(|(_, more)| bytes + length(more) <= size.bytes) else { break };
            (last, bytes) = (seq, bytes + length(&more));
            rows.extend(more);
        }
        rows.sort_unstable_by(|a, b| a.key.cmp(&b.key));
        parts.push(BlockPart { first, last, checksum: codec::checksum(&Rows { rows }.to_wire()) });
        first = last.next();
    }
    Ok(parts)
}
