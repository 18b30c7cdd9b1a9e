//! Visibility of messages and changes to a member who blocks others.
//!
//! Owns: whether a message or a change is shown to a viewer that may have been keeping away whoever made it, and what of a
//! message is.
//! Must not know: membership; which query asks.
//! Invariants: what failed for the viewer by a block is hidden from it by whatever asks here, until it was sent again to
//! it; a thread in which nobody ever kept anybody away costs no look-up. Of a message in sight the viewer sees what it said
//! before the first edit that is hidden from it, and no reaction that is; what its sender deletes is gone for the viewer, too.

use super::{in_force, versions};
use crate::cold;
use crate::devices::envelopes;
use crate::devices::envelopes::Viewer;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::tables::{Direction, TableError, Tables};
use crate::messages::own_deletions;
use crate::messages::reactions;
use crate::messages::reply_counts;
use crate::messages::rows::message::{MessageKey, MessageMeta, MessageRow};
use crate::messages::rows::resent::ResentKey;
use crate::threads::rows::head::HeadRow;
use crate::users::rows::blocker::BlockerKey;
use crate::users::rows::seen_version::SeenVersionRow;
use messenger_proto::envelope::Enveloped;
use messenger_proto::event::{ThreadEvent, ThreadEventBody};
use messenger_proto::ids::{DeviceId, Seq, ThreadId, UserId};
use messenger_proto::model::Message;
use std::collections::BTreeSet;

/// A viewer's blocks in a thread.
#[derive(Debug)]
pub(crate) struct Visibility {
    thread: ThreadId,
    viewer: UserId,
    /// Whom it keeps away here or once did.
    blocked: BTreeSet<UserId>,
    /// Some message was sent again.
    resent: bool,
    /// From this event on it hides changes, too.
    changes_from: Option<Seq>,
    /// Messages that the viewer deleted for themselves are hidden too, and there are some.
    has_own_deletions: bool,
    is_channel: bool,
}

impl Visibility {
    /// The view of a thread's member.
    pub(crate) fn of(
        tables: &dyn Tables,
        thread: ThreadId,
        head: &HeadRow,
        viewer: &UserId,
    ) -> Result<Self, TableError> {
        let mut blocked = BTreeSet::new();
        if head.is_hidden {
            let range = KeyWriter::of::<BlockerKey>().thread(thread).user(viewer).range();
            let pairs = rows::collect::<BlockerKey>(tables, &range, Direction::Forward, usize::MAX)?;
            blocked.extend(pairs.into_iter().map(|(pair, _)| pair.blocked));
        }
        let (resent, changes_from) = (head.resent, head.changes_hidden_from);
        Ok(Self {
            thread,
            viewer: viewer.clone(),
            blocked,
            resent,
            changes_from,
            has_own_deletions: false,
            is_channel: head.channel,
        })
    }

    /// Also hides the messages that the viewer deleted for themselves. Receipts and replays do not, because the viewer's other
    /// devices and the senders are unaffected by such a deletion.
    pub(crate) fn with_own_deletions(self, tables: &dyn Tables, head: &HeadRow) -> Result<Self, TableError> {
        let has_own_deletions = head.has_own_deletions && own_deletions::count(tables, self.thread, &self.viewer)? > 0;
        Ok(Self { has_own_deletions, ..self })
    }

    fn is_own_deletion(&self, tables: &dyn Tables, seq: Seq) -> Result<bool, TableError> {
        Ok(self.has_own_deletions && own_deletions::contains(tables, self.thread, &self.viewer, seq)?)
    }

    /// Whose it is.
    pub(crate) fn viewer(&self) -> &UserId {
        &self.viewer
    }

    /// Whether no block can hide anything.
    pub(crate) fn is_open(&self) -> bool {
        self.blocked.is_empty()
    }

    /// Whether [`Self::hides`] can hold for any message.
    pub(crate) fn may_hide(&self) -> bool {
        self.has_own_deletions || !self.is_open()
    }

    /// Whether a message is hidden from the viewer.
    pub(crate) fn hides(&self, tables: &dyn Tables, sender: &UserId, seq: Seq) -> Result<bool, TableError> {
        if self.is_own_deletion(tables, seq)? {
            return Ok(true);
        }
        if !self.blocked.contains(sender) {
            return Ok(false);
        }
        if self.resent {
            let key = ResentKey { thread: self.thread, seq, user: self.viewer.clone() };
            if let Some(row) = rows::get(tables, &key)? {
                return Ok(row.hidden);
            }
        }
        in_force(tables, self.thread, sender, &self.viewer, seq)
    }

    /// Likewise of one whose sender is yet to be looked up.
    pub(crate) fn hides_at(&self, tables: &dyn Tables, seq: Seq) -> Result<bool, TableError> {
        if self.is_open() {
            return self.is_own_deletion(tables, seq);
        }
        let MessageMeta { sender, .. } = cold::expect_meta(tables, MessageKey { thread: self.thread, seq })?;
        self.hides(tables, &sender, seq)
    }

    /// Whether what somebody changed by an event is hidden from the viewer: an edit, a reaction, a title.
    pub(crate) fn hides_change(&self, tables: &dyn Tables, by: &UserId, at: Seq) -> Result<bool, TableError> {
        let may_hide = self.blocked.contains(by) && self.changes_from.is_some_and(|from| from <= at);
        Ok(may_hide && in_force(tables, self.thread, by, &self.viewer, at)?)
    }

    /// [`Self::hides_change`] for an edit of a message, its previews or its metadata.
    pub(crate) fn hides_edit(&self, tables: &dyn Tables, message: &MessageMeta, at: Seq) -> Result<bool, TableError> {
        Ok(!message.is_system() && self.hides_change(tables, &message.sender, at)?)
    }

    /// [`Self::hides_change`] for a title, a description or a picture. Those of a channel are the same for all members.
    pub(crate) fn hides_details(&self, tables: &dyn Tables, by: &UserId, at: Seq) -> Result<bool, TableError> {
        Ok(!self.is_channel && self.hides_change(tables, by, at)?)
    }

    /// Whether an event that was read from storage is hidden from the viewer.
    pub(crate) fn hides_event(&self, tables: &dyn Tables, event: &ThreadEvent) -> Result<bool, TableError> {
        let (false, Some(at)) = (self.is_open(), event.seq) else { return Ok(false) };
        if let ThreadEventBody::Updated(updated) = &event.body {
            let is_hideable = crate::threads::thread_policy::is_hideable(updated.policy.as_ref());
            return Ok(is_hideable && self.hides_details(tables, &updated.by, at)?);
        }
        let Some(of) = event.body.subject() else { return Ok(false) };
        let meta = cold::expect_meta(tables, MessageKey { thread: self.thread, seq: of.seq })?;
        if self.hides(tables, &meta.sender, of.seq)? {
            return Ok(true);
        }
        match &event.body {
            ThreadEventBody::Edited(_) | ThreadEventBody::Previews(_) | ThreadEventBody::Metadata(_) => {
                self.hides_edit(tables, &meta, at)
            }
            ThreadEventBody::Reacted(reacted) => {
                reacted.since.map_or(Ok(false), |since| self.hides_change(tables, &reacted.by, since))
            }
            _ => Ok(false),
        }
    }

    /// A message in sight as the viewer sees it from a device, without counts of receipts.
    pub(crate) fn message(
        &self,
        tables: &dyn Tables,
        device: Option<&DeviceId>,
        key: MessageKey,
        mut row: MessageRow,
    ) -> Result<Message, TableError> {
        self.hide_reactions(tables, &mut row)?;
        crate::messages::updates::hide_blocked(tables, self, &mut row)?;
        crate::messages::polls::add_own_vote(tables, key, &mut row, &self.viewer)?;
        let Some((seen, text)) = versions::seen_by(tables, self, key, &row)? else {
            let mut message = [row.into_message(key)];
            envelopes::open(tables, Viewer { user: &self.viewer, device }, &mut message)?;
            let [message] = message;
            return reply_counts::corrected(tables, message, Some(self));
        };
        if let Some(extras) = &mut row.extras {
            // They belong to the latest text, which is hidden from the viewer.
            extras.previews = None;
        }
        crate::integrations::cards::set(&mut row, text.as_ref().and_then(|text| text.card.clone()));
        let SeenVersionRow { edited_at, envelopes, shared_kind, .. } = seen;
        let is_enveloped = envelopes.is_some();
        let own = envelopes.unwrap_or_default().devices.into_iter().find(|stored| Some(&stored.device) == device);
        let (kind, sealed) = own.map_or((shared_kind, None), |stored| (stored.kind, Some(stored.ciphertext)));
        let ciphertext = sealed.or(text.map(|text| text.ciphertext));
        let enveloped = is_enveloped.then_some(Enveloped { kind });
        let message = Message { ciphertext, enveloped, edited_at, ..row.into_message(key) };
        reply_counts::corrected(tables, message, Some(self))
    }

    fn hide_reactions(&self, tables: &dyn Tables, row: &mut MessageRow) -> Result<(), TableError> {
        if self.is_open() {
            return Ok(());
        }
        for guarded in &row.guarded {
            if self.hides_change(tables, &guarded.by, guarded.at)? {
                reactions::take_off(&mut row.reactions, &guarded.emoji, &guarded.by);
            }
        }
        Ok(())
    }
}
