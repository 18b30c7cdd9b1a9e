//! Missed events of a device, as its user may see them.
//!
//! Owns: reading a thread's messages and its other events, and putting into them what is to be told now: what a message says,
//! the thread for whoever joined it.
//! Must not know: where the device is, receipts, which of the events are in sight.
//! Invariants: memory is bounded by the budget and one event; a message is told as it is now, but for what others did to it
//! after the user had left. Of the events between two stays, only changes to messages from before the absence are returned.

use super::super::rows::event::{EventKey, EventRow};
use super::super::rows::message::{self, MessageKey, MessageRow};
use super::super::{disappear, link_previews, polls, updates};
use super::resume::{Budget, Missed};
use crate::cold::{self, Outlines};
use crate::engine::rows;
use crate::engine::rows::key::{Key, KeyWriter};
use crate::engine::tables::{Direction, TableError};
use crate::imports::quiet;
use crate::threads::rows::member::SeqRange;
use crate::threads::view::View;
use bytes::Bytes;
use messenger_proto::event::{Created, Edited, ParticipantAdded, ThreadEvent, ThreadEventBody};
use messenger_proto::ids::{Position, Rev, Seq};
use messenger_proto::link_previews::CurrentPreviews;
use messenger_proto::model::{Message, Thread};
use messenger_proto::weight;
use std::ops::ControlFlow;

/// What an event takes beyond its row, about.
pub(crate) const EVENT_OVERHEAD: usize = 64;

/// The assumed size of an event whose block has not been fetched yet, which limits the blocks that one response requests.
const UNLOADED_BYTES: usize = 256;

/// An event that a device has missed.
#[allow(clippy::large_enum_variant, reason = "nearly every item is an event")]
pub(crate) enum Item {
    Event(ThreadEvent),
    /// The event happened while the user was not a member, and only advances the position.
    Withheld(Position),
    /// The event needs a message whose block is unavailable.
    Unavailable {
        at: Position,
        message: Seq,
    },
}

impl Item {
    pub(crate) fn rev(&self) -> Rev {
        match self {
            Self::Event(event) => event.rev,
            Self::Withheld(at) | Self::Unavailable { at, .. } => at.rev,
        }
    }
}

/// An item and its approximate size in bytes.
pub(crate) type Sized = (Item, usize);

/// Messages, then other events, of each until they take more than the budget; and whether that was all.
pub(crate) fn collect(missed: &Missed<'_>, after: Seq, budget: &Budget) -> Result<(Vec<Sized>, bool), TableError> {
    let stays = quiet::exclude(&missed.head, missed.member.followed(after, missed.end.seq));
    let whole = (after < missed.end.seq).then(|| SeqRange { first: after.next(), last: missed.end.seq });
    let whole = quiet::exclude(&missed.head, Vec::from_iter(whole));
    let (mut events, all_messages) = scan::<MessageKey>(missed, &stays, budget, |key, row| missed.message(key, row))?;
    let (others, all_others) = scan::<EventKey>(missed, &whole, budget, |key, row| missed.other(key, row))?;
    events.extend(others);
    Ok((events, all_messages && all_others))
}

fn scan<K: Key>(
    missed: &Missed<'_>,
    ranges: &[SeqRange],
    budget: &Budget,
    event: impl Fn(K, &[u8]) -> Result<Option<Sized>, TableError>,
) -> Result<(Vec<Sized>, bool), TableError> {
    let (mut events, mut left, mut all) = (Vec::new(), budget.left, true);
    for range in ranges {
        let range = KeyWriter::of::<K>().thread(missed.thread).numbers(range.first, range.last);
        rows::scan::<K>(&Outlines(missed.tables), &range, Direction::Forward, |key, row| {
            if left == 0 && !events.is_empty() {
                all = false;
                return Ok(ControlFlow::Break(()));
            }
            if let Some((event, bytes)) = event(key, row)? {
                left = left.saturating_sub(bytes);
                events.push((event, bytes));
            }
            Ok(ControlFlow::Continue(()))
        })?;
        if !all {
            break;
        }
    }
    Ok((events, all))
}

impl Missed<'_> {
    /// Whether a message says something since the user left that it did not say before.
    fn was_edited_later(&self, row: &MessageRow) -> bool {
        let is_later = |edited_at| self.left_at.is_some_and(|left_at| edited_at >= left_at);
        let written_at = row.edited_at.or(row.stream().map(|stream| stream.written_at));
        row.meta.changed > self.end.seq && written_at.is_some_and(is_later)
    }

    /// A message as its user's device sees it, without what others did to it after the user had left.
    fn shown(&self, key: MessageKey, mut row: MessageRow) -> Result<Message, TableError> {
        if self.left_at.is_some() && row.meta.changed > self.end.seq {
            row.reactions.clear();
        }
        if let Some(extras) = row.extras.as_mut().filter(|_| self.left_at.is_some()) {
            extras.replies = None;
        }
        if self.was_edited_later(&row) {
            (row.ciphertext, row.enveloped, row.edited_at) = (None, false, None);
            crate::integrations::cards::set(&mut row, None);
        }
        let has_changed_later = self.left_at.is_some() && row.meta.changed > self.end.seq;
        let mut message = self.visibility.message(self.tables, Some(&self.query.device), key, row)?;
        if let Some(extras) = message.extras.as_mut().filter(|_| has_changed_later) {
            extras.hide_later_changes();
        }
        Ok(message)
    }

    fn unavailable(&self, at: Position, message: Seq) -> Sized {
        (Item::Unavailable { at, message }, if self.tables.awaits_blocks() { UNLOADED_BYTES } else { 0 })
    }

    fn message(&self, key: MessageKey, row: &[u8]) -> Result<Option<Sized>, TableError> {
        if !self.visibility.is_open() && self.visibility.hides(self.tables, &message::meta_of(row)?.sender, key.seq)? {
            return Ok(None);
        }
        let Some(row) = cold::optional(self.tables, cold::full_bytes(self.tables, key, row))? else {
            return Ok(Some(self.unavailable(Position { seq: key.seq, rev: message::meta_of(row)?.rev }, key.seq)));
        };
        let bytes = row.len() + EVENT_OVERHEAD;
        let row = rows::decode::<MessageKey>(row)?;
        let (rev, at, enveloped) = (row.meta.rev, row.meta.id.created_at(), row.enveloped);
        let message = self.shown(key, row)?;
        let sealed = if enveloped { text_bytes(message.ciphertext.as_ref()) } else { 0 };
        let body = ThreadEventBody::Message(message);
        Ok(Some((Item::Event(ThreadEvent::new(key.thread, rev, Some(key.seq), at, body)), bytes + sealed)))
    }

    fn other(&self, key: EventKey, row: &[u8]) -> Result<Option<Sized>, TableError> {
        let event = rows::decode::<EventKey>(Bytes::copy_from_slice(row))?;
        let (at, subject) = (Position { seq: key.seq, rev: event.rev }, event.body.subject().map(|of| of.seq));
        let filled = cold::optional(self.tables, self.fill(key, event, row.len() + EVENT_OVERHEAD))?;
        Ok(filled.or_else(|| Some(self.unavailable(at, subject.unwrap_or(at.seq)))))
    }

    /// Whether an event of the absence that followed `removal` changes a message that the user's devices may have stored.
    fn changes_stored_message(&self, body: &ThreadEventBody, removal: Seq) -> Result<bool, TableError> {
        if matches!(body, ThreadEventBody::Imported(imported) if imported.is_restored) {
            return Ok(true);
        }
        let Some(of) = body.subject().filter(|of| of.seq < removal && self.member.sees(of.seq)) else {
            return Ok(false);
        };
        // An edit was encrypted only for the members at that time.
        let is_encrypted_edit = matches!(body, ThreadEventBody::Edited(_))
            && rows::expect(self.tables, &MessageKey { thread: self.thread, seq: of.seq })?.enveloped;
        Ok(!is_encrypted_edit)
    }

    /// Adds the current state of its subject to a stored event.
    fn fill(&self, key: EventKey, event: EventRow, mut bytes: usize) -> Result<Sized, TableError> {
        let EventRow { rev, at, mut body, .. } = event;
        if let Some(removal) = self.member.absent_since(key.seq)
            && !self.changes_stored_message(&body, removal)?
        {
            return Ok((Item::Withheld(Position { seq: key.seq, rev }), bytes));
        }
        match &mut body {
            ThreadEventBody::Edited(edited) if self.member.sees(edited.of.seq) => {
                self.tell_edited(edited)?;
                bytes += text_bytes(edited.ciphertext.as_ref()) + edited.card.as_ref().map_or(0, String::len);
            }
            // These events carry a complete state, so only the latest of each message is filled in and replayed.
            ThreadEventBody::Poll(changed) => {
                let row = rows::expect(self.tables, &MessageKey { thread: self.thread, seq: changed.of.seq })?;
                changed.poll = polls::as_of(row, key.seq, self.now);
                bytes += changed.poll.as_ref().map_or(0, |poll| poll.weight());
            }
            ThreadEventBody::Metadata(changed) => {
                let row = rows::expect(self.tables, &MessageKey { thread: self.thread, seq: changed.of.seq })?;
                changed.current = updates::as_of(&row, key.seq, self.now);
                bytes += messenger_proto::metadata::size_of(changed.current.as_ref());
            }
            ThreadEventBody::Previews(changed) => {
                changed.current = self.previews_as_of(changed.of.seq, key.seq)?;
                bytes += changed.current.as_ref().map_or(0, CurrentPreviews::weight);
            }
            ThreadEventBody::Created(Created { thread })
                // The event of an imported channel was stored before the channel had its members and its settings.
                if (self.head.channel && thread.participants.is_empty())
                    || self.visibility.hides_change(self.tables, &thread.created_by, key.seq)? =>
            {
                if let Some(now) = self.thread_now()? {
                    *thread = now;
                }
            }
            ThreadEventBody::Created(Created { thread }) if self.member.settings.is_some() => {
                thread.settings = self.thread_now()?.and_then(|now| now.settings);
            }
            ThreadEventBody::ParticipantAdded(ParticipantAdded { participant, thread, .. })
                if participant.user == self.query.user && self.joined() == Some(key.seq) =>
            {
                *thread = self.thread_now()?.map(Box::new);
                bytes += thread.as_deref().map_or(0, weight::of_thread);
            }
            ThreadEventBody::Resent(resent)
                if resent.to.contains(&self.query.user) && !self.visibility.hides_at(self.tables, resent.of.seq)? =>
            {
                let key = MessageKey { thread: self.thread, seq: resent.of.seq };
                let message = self.shown(key, rows::expect(self.tables, &key)?)?;
                bytes += text_bytes(message.ciphertext.as_ref());
                body = ThreadEventBody::Message(message);
            }
            _ => {}
        }
        Ok((Item::Event(ThreadEvent::new(key.thread, rev, Some(key.seq), at, body)), bytes))
    }

    /// The previews as `event` left them, or `None` if a later event has replaced them or the message has expired.
    fn previews_as_of(&self, message: Seq, event: Seq) -> Result<Option<CurrentPreviews>, TableError> {
        let key = MessageKey { thread: self.thread, seq: message };
        let row = rows::expect(self.tables, &key)?;
        let is_latest = link_previews::stored(&row).is_some_and(|stored| stored.changed == event);
        if !is_latest || disappear::is_over(row.expires_at, self.now) {
            return Ok(None);
        }
        let message = self.visibility.message(self.tables, None, key, row)?;
        Ok(Some(CurrentPreviews {
            previews: message.link_previews().to_vec(),
            card_pictures: message.card_pictures().to_vec(),
        }))
    }

    /// The event that began the user's stay.
    fn joined(&self) -> Option<Seq> {
        self.member.current().map(|stay| stay.joined_seq)
    }

    /// The thread as it is now; `None` when the user has left it.
    fn thread_now(&self) -> Result<Option<Thread>, TableError> {
        View::find(self.tables, self.thread, &self.query.user)?.map(|view| view.thread()).transpose()
    }

    /// Puts into an edit what its message says now.
    fn tell_edited(&self, edited: &mut Edited) -> Result<(), TableError> {
        let key = MessageKey { thread: self.thread, seq: edited.of.seq };
        let row = rows::expect(self.tables, &key)?;
        if disappear::is_over(row.expires_at, self.now) || self.was_edited_later(&row) {
            return Ok(());
        }
        let message = self.visibility.message(self.tables, Some(&self.query.device), key, row)?;
        edited.stream = edited.stream.and(message.stream());
        edited.card = message.card().map(str::to_owned);
        edited.ciphertext = message.ciphertext;
        edited.kind = message.enveloped.and_then(|enveloped| enveloped.kind);
        Ok(())
    }
}

fn text_bytes(ciphertext: Option<&Bytes>) -> usize {
    ciphertext.map_or(0, Bytes::len)
}
