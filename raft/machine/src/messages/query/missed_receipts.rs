//! Missed receipts of a device, as current state.
//!
//! Owns: which members' marks moved since the device's place, and whom that concerns.
//! It tells of the user's own settings in the same way, as they are kept like marks.
//! Must not know: how events and receipts are put together.
//! Invariants: at most one receipt of each kind per member, the latest; of the user's own marks only how far it has read,
//! unless this device told the server so; a delivery that a read implied is told by the read alone; deliveries are told only
//! to those who sent something they cover. A private read is returned only to the reader.

use super::super::rows::client_seq::ClientSeqKey;
use super::super::rows::resent::ResentKey;
use super::super::rows::watermark::Mark;
use super::super::watermarks;
use super::resume::Missed;
use crate::cold::Outlines;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::tables::{Direction, TableError};
use crate::threads::rows::member::SettingsRow;
use crate::threads::view::View;
use crate::users::blocks;
use messenger_proto::event::{Receipt, ThreadEvent, ThreadEventBody};
use messenger_proto::ids::{Millis, Rev, Seq, UserId};
use messenger_proto::inbox::SettingsChanged;
use messenger_proto::model::ReceiptKind;

/// Messages of the user that are looked at to find its first; with more, it is told of deliveries it need not be.
const OWN_SCAN: usize = 64;

/// The receipts after the device's place.
pub(crate) fn collect(missed: &Missed<'_>) -> Result<Vec<ThreadEvent>, TableError> {
    let mut events = Vec::new();
    if missed.start.rev >= missed.end.rev {
        return Ok(events);
    }
    let is_missed = |rev: Rev, at: Millis| {
        missed.start.rev < rev
            && rev <= missed.end.rev
            && !missed.behind.is_some_and(|behind| behind.covers_receipt(rev, at))
    };
    let is_new = |mark: &Mark| is_missed(mark.rev, mark.at);
    if let Some(settings) = missed.member.settings.as_ref().filter(|settings| is_missed(settings.rev, settings.at)) {
        events.extend(changed_settings(missed, settings)?);
    }
    if missed.head.channel {
        return Ok(events);
    }
    let mut own = None;
    for (by, marks) in watermarks::all(missed.tables, (missed.thread, &missed.head))? {
        let own_read = by == missed.query.user;
        if own_read && marks.reader.as_ref() == Some(&missed.query.device) {
            continue;
        }
        let read = if own_read { marks.own_read().cloned() } else { marks.read.clone() };
        let implied = marks.read.as_ref().map(|read| read.rev);
        if let Some(mark) = marks.delivered.filter(|mark| !own_read && is_new(mark) && Some(mark.rev) != implied) {
            let known = match own.take() {
                Some(own) => own,
                None => Own::of(missed)?,
            };
            if own.insert(known).sent_up_to(missed, mark.seq, &by)? {
                let senders = Some(vec![missed.query.user.clone()]);
                events.push(event(missed, ReceiptKind::Delivered, &by, &mark, senders));
            }
        }
        if let Some(mark) = read.filter(is_new) {
            events.push(event(missed, ReceiptKind::Read, &by, &mark, None));
        }
    }
    Ok(events)
}

/// The user's own settings as they are now, unless this device changed them last.
fn changed_settings(missed: &Missed<'_>, settings: &SettingsRow) -> Result<Option<ThreadEvent>, TableError> {
    let user = &missed.query.user;
    if settings.device.as_ref() == Some(&missed.query.device) {
        return Ok(None);
    }
    let Some(view) = View::find(missed.tables, missed.thread, user)? else { return Ok(None) };
    let shown = settings.shown(view.last_message()?.as_ref());
    let changed = SettingsChanged { user: user.clone(), device: settings.device.clone(), settings: shown };
    let body = ThreadEventBody::Settings(changed);
    Ok(Some(ThreadEvent::new(missed.thread, settings.rev, None, settings.at, body)))
}

fn event(
    missed: &Missed<'_>,
    kind: ReceiptKind,
    by: &UserId,
    mark: &Mark,
    senders: Option<Vec<UserId>>,
) -> ThreadEvent {
    let (by, up_to, up_to_seq) = (by.clone(), mark.id, mark.seq);
    let receipt = Receipt { kind, by, up_to, up_to_seq, senders, members: 0, device: None, private: false };
    let body = ThreadEventBody::Receipt(receipt);
    ThreadEvent::new(missed.thread, mark.rev, None, mark.at, body)
}

/// What the user sent in the thread.
struct Own {
    /// In order.
    messages: Vec<Seq>,
    too_many: bool,
}

impl Own {
    fn of(missed: &Missed<'_>) -> Result<Self, TableError> {
        let range = KeyWriter::of::<ClientSeqKey>().thread(missed.thread).user(&missed.query.user).range();
        let rows = rows::collect::<ClientSeqKey>(&Outlines(missed.tables), &range, Direction::Forward, OWN_SCAN)?;
        let (mut messages, too_many) = (Vec::new(), rows.len() == OWN_SCAN);
        messages.extend(rows.into_iter().map(|(_, row)| row.seq));
        messages.sort_unstable();
        Ok(Self { messages, too_many })
    }

    /// Whether a message of the user's that did not fail for `by` may be among those up to `seq`.
    fn sent_up_to(&self, missed: &Missed<'_>, seq: Seq, by: &UserId) -> Result<bool, TableError> {
        if self.too_many {
            return Ok(true);
        }
        for own in self.messages.iter().take_while(|own| **own <= seq) {
            let user = &missed.query.user;
            if !blocks::has_failed(missed.tables, &missed.head, (missed.thread, user), by, *own)? {
                return Ok(true);
            }
            let again = ResentKey { thread: missed.thread, seq: *own, user: by.clone() };
            if missed.head.resent && rows::get(missed.tables, &again)?.is_some_and(|row| row.delivered_at.is_some()) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
