//! The preview of a channel, which does not require membership.
//!
//! Owns: who may see a channel's details and messages without joining it, in a preview or a search.
//! Must not know: where the viewer's block list comes from.
//! Invariants: a user who is not a member sees only the public channels of the user's tenant, and none that has banned the user. A
//! backend sees every channel of its tenant. No message or reaction of a user whom the viewer blocks is returned.

use super::{directory, missing};
use crate::cold::{self, Outlines};
use crate::engine::rows;
use crate::engine::rule::Lookup;
use crate::engine::step::Stop;
use crate::engine::tables::{TableError, Tables};
use crate::messages::rows::message;
use crate::messages::{disappear, own_deletions};
use crate::threads::rows::member::SeqRange;
use crate::threads::rows::thread::ThreadKey;
use messenger_proto::channel::{ChannelPreview, ChannelPreviewQuery, ChannelVisibility};
use messenger_proto::ids::{Millis, Seq, ThreadId, UserId};
use messenger_proto::limits::{PAGE_BYTES_MAX, PAGE_MAX};
use messenger_proto::model::Message;
use messenger_proto::weight;
use std::ops::ControlFlow;

/// The number of messages that a preview examines, including those that it omits.
const EXAMINED_MAX: usize = 1_000;

impl Lookup for ChannelPreviewQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<ChannelPreview, Stop> {
        if rows::get(tables, &ThreadKey { thread: self.thread })?.is_none_or(|row| row.channel.is_none()) {
            return missing();
        }
        let entry = directory::entry(tables, self.thread, &self.viewer)?;
        if !entry.joined && !self.viewer.is_backend() && entry.settings.visibility == ChannelVisibility::Private {
            return missing();
        }
        crate::threads::bans::check_in(tables, self.thread, &self.viewer)?;
        Ok(ChannelPreview { entry, messages: newest(tables, self)? })
    }

    fn conceal(&self, preview: &mut ChannelPreview, now: Millis) {
        preview.messages.iter_mut().for_each(|message| disappear::conceal(message, now));
    }
}

/// Whether a user may read a thread without joining it.
pub(crate) fn is_open_to(tables: &dyn Tables, thread: ThreadId, viewer: &UserId) -> Result<bool, TableError> {
    let channel = rows::get(tables, &ThreadKey { thread })?.and_then(|row| row.channel);
    let is_public = channel.is_some_and(|channel| channel.visibility == ChannelVisibility::Public);
    Ok(is_public
        && directory::exists_for(tables, thread, viewer)?
        && !crate::threads::bans::is_banned(tables, thread, viewer)?)
}

/// A message as a non-member sees it, unless it is hidden. `blocked` is the viewer's sorted block list.
pub(crate) fn shown(
    tables: &dyn Tables,
    mut message: Message,
    viewer: &UserId,
    blocked: &[UserId],
) -> Result<Option<Message>, TableError> {
    let is_shown = |user: &UserId| blocked.binary_search(user).is_err();
    let is_blocked = !message.is_system() && !is_shown(&message.sender);
    if is_blocked || own_deletions::contains(tables, message.thread, viewer, message.seq)? {
        return Ok(None);
    }
    message.reactions.iter_mut().for_each(|reaction| reaction.retain(is_shown));
    message.reactions.retain(|reaction| !reaction.by.is_empty());
    crate::messages::reply_counts::corrected(tables, message, None).map(Some)
}

fn newest(tables: &dyn Tables, query: &ChannelPreviewQuery) -> Result<Vec<Message>, TableError> {
    let limit = query.limit.min(PAGE_MAX) as usize;
    let (mut messages, mut examined, mut bytes, mut unloaded) = (Vec::new(), 0, 0, 0);
    if limit == 0 {
        return Ok(messages);
    }
    message::newest_first(
        &Outlines(tables),
        query.thread,
        SeqRange { first: Seq(1), last: Seq(u64::MAX) },
        |key, row| {
            let row = cold::optional(tables, cold::full_row(tables, key, row))?;
            unloaded += usize::from(row.is_none() && tables.awaits_blocks());
            if let Some(row) = row
                && let Some(message) = shown(tables, row.into_message(key), &query.viewer, &query.blocked)?
            {
                bytes += weight::BASE + weight::of_message(&message);
                messages.push(message);
            }
            examined += 1;
            let is_full = messages.len() + unloaded == limit || bytes >= PAGE_BYTES_MAX || examined == EXAMINED_MAX;
            Ok(if is_full { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
        },
    )?;
    Ok(messages)
}
