//! The directory of a shard's channels.
//!
//! Owns: the index by title and the index of default channels, and the queries that read them.
//! Must not know: how the pages of several shards are merged, or who may list private channels.
//! Invariants: every channel has one row in its tenant's index by title. A deleted channel keeps that row until it is erased, which
//! reserves its name, but is not listed. A page examines a bounded number of channels, all of the requested visibility, so its
//! cursor reveals nothing about the others. Only channels outside tenants are default channels.

use crate::channels::rows::channel_name::ChannelNameKey;
use crate::channels::rows::default_channel::DefaultChannelKey;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::Lookup;
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::tenants::indexes;
use crate::threads::rows::head::HeadKey;
use crate::threads::rows::member::MemberKey;
use crate::threads::rows::thread::{ThreadKey, ThreadRow};
use crate::threads::thread_policy;
use crate::users::blocks::hidden;
use messenger_proto::channel::{
    ChannelEntry, ChannelVisibility, ChannelsAnswer, ChannelsQuery, DEFAULT_CHANNELS_MAX, DefaultChannels,
    DefaultChannelsQuery, PlacedChannel,
};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{Millis, ThreadId, UserId};
use messenger_proto::limits::PAGE_MAX;
use messenger_proto::workspace::{ChannelWorkspaceName, WORKSPACE_NAME_KEY};
use messenger_text::fold;
use std::ops::ControlFlow;

/// The number of channels that one page examines in a shard.
const EXAMINED_MAX: usize = 1_000;

fn name_key(thread: ThreadId, row: &ThreadRow) -> Option<ChannelNameKey> {
    row.channel.map(|channel| ChannelNameKey::new(channel.visibility, row.title.as_deref().unwrap_or_default(), thread))
}

fn is_default(row: &ThreadRow) -> bool {
    row.created_by.tenant_name().is_none() && row.channel.is_some_and(|channel| channel.is_default && !channel.archived)
}

/// Lists a channel. Has no effect for other threads.
pub(crate) fn insert(step: &mut Step<'_>, thread: ThreadId, row: &ThreadRow) {
    if let Some(key) = name_key(thread, row) {
        indexes::set_channel(step, row.created_by.tenant().as_ref(), &key, true);
    }
    if is_default(row) {
        step.put(&DefaultChannelKey { thread }, &rows::Nothing {});
    }
}

/// Reverses [`insert`]. `row` is the row before the change.
pub(crate) fn remove(step: &mut Step<'_>, thread: ThreadId, row: &ThreadRow) {
    if let Some(key) = name_key(thread, row) {
        indexes::set_channel(step, row.created_by.tenant().as_ref(), &key, false);
    }
    remove_default(step, thread, row);
}

/// Removes a channel only from the index of default channels.
pub(crate) fn remove_default(step: &mut Step<'_>, thread: ThreadId, row: &ThreadRow) {
    if is_default(row) {
        step.delete(&DefaultChannelKey { thread });
    }
}

/// Up to `limit` public channels of the viewer's tenant, including archived and deleted ones. Reads only the index.
pub(crate) fn public(tables: &dyn Tables, viewer: &UserId, limit: usize) -> Result<Vec<ThreadId>, TableError> {
    let mut found = Vec::new();
    indexes::scan_channels(tables, (viewer.tenant().as_ref(), ChannelVisibility::Public), None, |key| {
        if found.len() == limit {
            return Ok(ControlFlow::Break(()));
        }
        found.push(key.thread);
        Ok(ControlFlow::Continue(()))
    })?;
    Ok(found)
}

/// Whether a thread exists in the viewer's tenant and is not deleted.
pub(crate) fn exists_for(tables: &dyn Tables, thread: ThreadId, viewer: &UserId) -> Result<bool, TableError> {
    let head = rows::get_shared(tables, &HeadKey { thread })?;
    Ok(head.is_some_and(|head| head.deletion.is_none() && viewer.is_in(head.tenant.as_ref())))
}

/// The entry of a channel that exists, without any check of the viewer's access.
pub(super) fn entry(tables: &dyn Tables, thread: ThreadId, viewer: &UserId) -> Result<ChannelEntry, TableError> {
    describe(tables, thread, rows::expect(tables, &ThreadKey { thread })?, viewer)
}

fn describe(
    tables: &dyn Tables,
    thread: ThreadId,
    row: ThreadRow,
    viewer: &UserId,
) -> Result<ChannelEntry, TableError> {
    let settings = row.channel.ok_or_else(|| TableError("a listed thread is not a channel".into()))?;
    let head = rows::expect(tables, &HeadKey { thread })?;
    let member = rows::get(tables, &MemberKey { thread, user: viewer.clone() })?;
    Ok(ChannelEntry {
        id: thread,
        title: row.title,
        description: row.description,
        picture: row.picture,
        settings,
        members: head.members,
        created_at: row.created_at,
        created_by: row.created_by,
        last_message_at: head.last.as_ref().map(|last| last.id.created_at()),
        joined: member.is_some_and(|member| member.present()) && !hidden::is_hidden(tables, &head, thread, viewer)?,
    })
}

/// Whether each folded word occurs in the title or the description.
fn has_words(row: &ThreadRow, words: &[String]) -> bool {
    let mut missing: Vec<&String> = words.iter().collect();
    for text in row.title.iter().chain(&row.description) {
        if !missing.is_empty() {
            let text = fold(text);
            missing.retain(|word| word.is_empty() || !text.contains(word.as_str()));
        }
    }
    missing.is_empty()
}

impl Lookup for ChannelsQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<ChannelsAnswer, Stop> {
        let after = self.after.as_ref().and_then(|place| ChannelNameKey::at(self.visibility, place));
        if after.is_none() && self.after.is_some() {
            return refuse(ErrorCode::InvalidCursor, "the position in the directory is not valid");
        }
        let limit = self.limit.clamp(1, PAGE_MAX) as usize;
        let mut answer = ChannelsAnswer { channels: Vec::new(), stopped_at: None };
        let words: Vec<String> = self.words.iter().map(|word| fold(word)).collect();
        let (mut examined, mut last) = (0, None);
        indexes::scan_channels(tables, (self.viewer.tenant().as_ref(), self.visibility), after.as_ref(), |key| {
            if answer.channels.len() == limit || examined == EXAMINED_MAX {
                answer.stopped_at = last.as_ref().map(ChannelNameKey::place);
                return Ok(ControlFlow::Break(()));
            }
            let row = rows::expect(tables, &ThreadKey { thread: key.thread })?;
            let is_listed = self.archived_too || !row.channel.is_some_and(|channel| channel.archived);
            if is_listed && has_words(&row, &words) && exists_for(tables, key.thread, &self.viewer)? {
                let entry = describe(tables, key.thread, row, &self.viewer)?;
                answer.channels.push(PlacedChannel { place: key.place(), entry });
            }
            (examined, last) = (examined + 1, Some(key));
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(answer)
    }
}

impl Lookup for DefaultChannelsQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<DefaultChannels, Stop> {
        let range = KeyWriter::of::<DefaultChannelKey>().range();
        // Concurrent requests can exceed the limit, which is checked before a command is proposed.
        let found = rows::collect::<DefaultChannelKey>(tables, &range, Direction::Forward, 2 * DEFAULT_CHANNELS_MAX)?;
        let threads: Vec<_> = found.into_iter().map(|(key, _)| key.thread).collect();
        let mut workspace_names = Vec::new();
        for thread in &threads {
            workspace_names.extend(workspace_name(tables, *thread)?);
        }
        Ok(DefaultChannels { threads, workspace_names })
    }
}

fn workspace_name(tables: &dyn Tables, thread: ThreadId) -> Result<Option<ChannelWorkspaceName>, TableError> {
    let (Some(head), Some(row)) = (rows::get(tables, &HeadKey { thread })?, rows::get(tables, &ThreadKey { thread })?)
    else {
        return Ok(None);
    };
    let metadata = thread_policy::of(tables, thread, &head)?.and_then(|policy| policy.metadata).unwrap_or_default();
    let entry = metadata.entries.into_iter().find(|entry| entry.key == WORKSPACE_NAME_KEY);
    Ok(entry.map(|entry| ChannelWorkspaceName { created_at: row.created_at, json: entry.json }))
}
