//! The command that discards a block which file storage has lost.
//!
//! Owns: rebuilding the block's messages from their outlines, as deleted messages.
//! Must not know: whether the block is lost; the proposer has verified that.
//! Invariants: every message keeps its id, position and `client_seq`, because other rows reference them. The block is never read.

use super::{numbers, offload, outline};
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rows::activity::{ActivityKey, Feed};
use crate::engine::rows::client_seq::{ClientSeqKey, ClientSeqRow};
use crate::engine::rows::cold_block::ColdBlockKey;
use crate::engine::rows::message::{self, MessageKey, MessageMeta, MessageRow, RowExtras};
use crate::engine::rows::of_message::of_message;
use crate::engine::rows::readable_thread::ReadableThreadKey;
use crate::engine::rows::reply_thread::ReplyThreadKey;
use crate::engine::rows::vote::VoteKey;
use crate::engine::rule::Rule;
use crate::engine::step::{Step, Stop};
use crate::engine::tables::{Direction, TableError};
use crate::messages::{changes, polls};
use bytes::Bytes;
use messenger_proto::cold::{BlockSpan, DiscardBlock};
use messenger_proto::command::Command;
use messenger_proto::ids::{ClientSeq, DeviceId, UserId};
use messenger_proto::model::{ContentType, DeletionReason};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

impl Rule for DiscardBlock {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let key = ColdBlockKey { thread: self.thread, last: self.last };
        let Some(block) = step.get(&key)?.filter(|block| block.location == self.location) else {
            return Ok(Outcome::done(None));
        };
        step.moves_cold_rows = true;
        let (span, mut messages, mut numbers_by_seq) = (key.block(&block).span, Vec::new(), BTreeMap::new());
        for (seq, row) in outline::unpack(&block.outlines).ok_or_else(|| TableError("corrupt outlines".into()))? {
            messages.push((seq, message::meta_of(&row)?));
        }
        for sender in messages.iter().map(|(_, meta)| &meta.sender).collect::<BTreeSet<_>>() {
            numbers_by_seq.extend(numbers::take(step, span, sender)?);
            unlist_reactions(step, span, sender)?;
        }
        offload::remove_block(step, key, &block)?;
        for (seq, meta) in messages {
            let (key, number) = (MessageKey { thread: self.thread, seq }, numbers_by_seq.get(&seq));
            if let Some(number) = number {
                step.put(number, &ClientSeqRow { seq, body_hash: 0 });
            }
            let row = empty_row(step, key, meta, number)?;
            step.put(&key, &row);
            if !row.meta.deleted {
                if rows::any(&step.rows, &of_message::<VoteKey>(key))? {
                    polls::schedule_erasure(step, key, row.meta.id)?;
                }
                changes::erase(step, key, row, DeletionReason::Moderator)?;
            }
        }
        Ok(Outcome::done(None))
    }
}

/// A message without content. It has no number if its sender's messages were erased.
fn empty_row(
    step: &Step<'_>,
    MessageKey { thread, seq }: MessageKey,
    meta: MessageMeta,
    number: Option<&ClientSeqKey>,
) -> Result<MessageRow, TableError> {
    let unknown = || DeviceId::new("unknown").expect("the constant is a valid device id");
    let replies = step.get(&ReplyThreadKey { thread, root: seq })?;
    Ok(MessageRow {
        device: number.map_or_else(unknown, |number| number.device.clone()),
        client_seq: number.map_or(ClientSeq(seq.0), |number| number.client_seq),
        content_type: if meta.is_system() { ContentType::System } else { ContentType::Text },
        attachments: Vec::new(),
        reply_to: None,
        edited_at: None,
        expires_at: None,
        ciphertext: None,
        reactions: Vec::new(),
        enveloped: false,
        guarded: Vec::new(),
        // Such versions are not in the block, so the deletion must search for them.
        earlier_versions: !meta.deleted,
        assets: Vec::new(),
        readable: step.get(&ReadableThreadKey { thread })?.is_some(),
        last_edit: None,
        extras: replies.map(|row| Box::new(RowExtras { replies: Some(row.replies), ..RowExtras::default() })),
        meta,
    })
}

/// Removes the reactions to a sender's messages from the inbox. An ordinary deletion derives their keys from the message's row.
fn unlist_reactions(step: &mut Step<'_>, span: BlockSpan, sender: &UserId) -> Result<(), TableError> {
    let (feed, mut listed) = (Feed::Reactions(sender.clone()).range(span.thread), Vec::new());
    rows::scan::<ActivityKey>(&step.rows, &feed, Direction::Forward, |key, row| {
        if (span.first..=span.last).contains(&rows::decode::<ActivityKey>(Bytes::copy_from_slice(row))?.seq) {
            listed.push(key);
        }
        Ok(ControlFlow::Continue(()))
    })?;
    for key in &listed {
        step.delete(key);
    }
    Ok(())
}
