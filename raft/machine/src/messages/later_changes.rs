//! The changes to a message between a backup and the message's removal.
//!
//! Owns: following a message's events back to the backup, and removing from the backup's row what users have since withdrawn.
//! Must not know: whether the message returns.
//! Invariants: it reads only events, which outlive both an erased thread and a discarded block. If it cannot reach the backup, it
//! assumes that everything was withdrawn.

use super::rows::event::{ERASED_EMOJI, EventKey};
use super::rows::message::MessageRow;
use super::{link_previews, reactions};
use crate::engine::rows;
use crate::engine::tables::{TableError, Tables};
use messenger_proto::event::ThreadEventBody;
use messenger_proto::ids::{Seq, ThreadId};

/// The maximum number of events that are read for one message.
pub(super) const EVENTS_MAX: usize = 256;

/// The events that changed a message after a backup.
pub(super) struct LaterChanges {
    events: Vec<ThreadEventBody>,
    /// False if there are too many, if one precedes version 12, or if the backup is from another timeline.
    pub(super) is_complete: bool,
}

impl LaterChanges {
    /// Reads a message's events from `latest` back to `saved`, which is its last change in the backup.
    pub(super) fn read(tables: &dyn Tables, thread: ThreadId, saved: Seq, latest: Seq) -> Result<Self, TableError> {
        let (mut events, mut next) = (Vec::new(), Some(latest));
        while let Some(seq) = next.filter(|seq| *seq > saved && events.len() < EVENTS_MAX) {
            let Some(event) = rows::get(tables, &EventKey { thread, seq })? else { break };
            next = event.previous;
            events.push(event.body);
        }
        Ok(Self { events, is_complete: next == Some(saved) })
    }

    /// Whether the events show that the author replaced the text or the metadata of `saved`.
    pub(super) fn has_edit(&self, saved: &MessageRow) -> bool {
        let has_metadata = saved.extras.as_ref().is_some_and(|extras| extras.metadata.is_some());
        self.events.iter().any(|event| {
            matches!(event, ThreadEventBody::Edited(_))
                || (has_metadata && matches!(event, ThreadEventBody::Metadata(_)))
        })
    }

    fn may_have(&self, is_wanted: fn(&ThreadEventBody) -> bool) -> bool {
        !self.is_complete || self.events.iter().any(is_wanted)
    }

    /// Removes from the backup's row what may have been withdrawn. Returns whether the backup's votes are still valid.
    pub(super) fn withdraw(&self, row: &mut MessageRow) -> bool {
        self.withdraw_reactions(row);
        if self.may_have(|event| matches!(event, ThreadEventBody::Previews(_))) {
            link_previews::strip(row);
        }
        let Some(extras) = &mut row.extras else { return true };
        if !self.is_complete {
            (extras.metadata, extras.metadata_changed) = (None, None);
        }
        // A poll's event does not name the voter, so any vote may be the one that changed.
        let has_votes = !self.may_have(|event| matches!(event, ThreadEventBody::Poll(_)));
        if let Some(poll) = &mut extras.poll {
            // Without the list of voters, users could vote twice.
            poll.closed |= !has_votes && poll.voters > 0;
        }
        has_votes
    }

    fn withdraw_reactions(&self, row: &mut MessageRow) {
        if !self.is_complete {
            row.reactions.clear();
        }
        for event in &self.events {
            if let ThreadEventBody::Reacted(reacted) = event
                && !reacted.present
            {
                let is_erased = reacted.emoji.as_str() == ERASED_EMOJI;
                for reaction in row.reactions.iter_mut().filter(|it| is_erased || it.emoji == reacted.emoji) {
                    reaction.retain(|by| *by != reacted.by);
                }
            }
        }
        row.reactions.retain(|reaction| !reaction.by.is_empty());
        row.guarded.retain(|guarded| reactions::has(&row.reactions, &guarded.emoji, &guarded.by));
    }
}
