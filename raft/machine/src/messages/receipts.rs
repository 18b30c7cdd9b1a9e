//! Delivered and read watermarks of members.
//!
//! Owns: when the watermarks of members move. See [`super::watermarks`] and [`super::positions`] for their storage.
//! Must not know: sockets and acknowledgement frames.
//! Invariants: marks and positions only move forward; `read` is never ahead of `delivered`; each step of a mark takes
//! one `rev`, produces one receipt and is added to the history, so the time at which any message was passed is
//! exact. A read that runs ahead of delivery moves both marks at once, with one receipt, of kind read, which implies
//! the other. One's own messages are never delivered to oneself: an acknowledgement that covers no others moves nothing.
//! What a member takes and reads of a request moves no mark before it accepts the thread, and so nobody is told; see [`accepted`].
//! Who left a thread still takes what it saw of it, up to its removal, which its devices may hear of later.
//! A member who sends no read receipts moves a private mark instead of `read`. It leaves no history, and only the member's own
//! devices receive its event. A channel has no receipts; see [`crate::channels::reads`].

use super::resend::{self, Taken};
use super::rows::message_id::MessageIdKey;
use super::rows::resent::ResentKey;
use super::rows::watermark::{Mark, WatermarkRow};
use super::senders::Senders;
use super::{positions, watermarks};
use crate::channels;
use crate::devices::rows::member_devices::MemberDevicesKey;
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rule::Rule;
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{TableError, Tables};
use crate::notifications::wake;
use crate::threads::rows::head::{HeadKey, HeadRow, LastMessage};
use crate::threads::rows::member::{MemberKey, MemberRow, SettingsRow};
use crate::threads::{inbox, membership};
use crate::users::blocks::visibility::Visibility;
use messenger_proto::bug_injection::{self, Bug};
use messenger_proto::command::{Acknowledge, Command, MarkRead};
use messenger_proto::error::ErrorCode;
use messenger_proto::event::{Receipt, ThreadEventBody};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{DeviceId, MessageId, Position, Seq, ThreadId, UserId};
use messenger_proto::model::ReceiptKind;
use std::ops::ControlFlow;

/// Messages that one step of a mark looks at for their senders; beyond it everyone is told.
const SENDERS_SCAN: usize = 256;
/// Messages that it steps over since the marks don't speak of them; beyond it what lies before them stays as it is.
const HIDDEN_SCAN: usize = 2_000;

impl Rule for MarkRead {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        if is_rejoining(step, self)? {
            return refuse(ErrorCode::Unavailable, "the reader is still rejoining the thread");
        }
        wake::read(step, self, command.id)?;
        mark_read(step, self)
    }
}

/// Whether the reader was added again and the thread does not know the reader's privacy setting yet. On a first join there is
/// no such window, because queries return no message to the member until the setting has arrived.
fn is_rejoining(step: &Step<'_>, op: &MarkRead) -> Result<bool, TableError> {
    let (thread, user) = (op.thread, op.user.clone());
    Ok(step.get(&MemberKey { thread, user: user.clone() })?.is_some_and(|row| row.present() && row.spans.len() > 1)
        && step.get(&MemberDevicesKey { thread, user })?.is_none()
        && membership::is_arriving(&step.rows, thread, &op.user)?)
}

/// Moves a member's read mark.
fn mark_read(step: &mut Step<'_>, op: &MarkRead) -> Result<Outcome, Stop> {
    let mut head = step.head(op.thread)?;
    let member = membership::present_shared(step, op.thread, &op.user)?;
    let place = step.get(&MessageIdKey { id: op.up_to })?.filter(|place| place.thread == op.thread);
    let Some(place) = place else {
        return refuse(ErrorCode::NotFound, "there is no such message in the thread");
    };
    if !member.was_there(place.seq) {
        return refuse(ErrorCode::Forbidden, "the message was sent while the reader was not a participant");
    }
    let visibility = Visibility::of(&step.rows, op.thread, &head, &op.user)?;
    if visibility.hides_at(&step.rows, place.seq)? {
        return refuse(ErrorCode::NotFound, "there is no such message in the thread");
    }
    if member.is_request() {
        let read = LastMessage { id: op.up_to, seq: place.seq };
        keep_to_itself(step, (op.thread, &op.user), &member, (place.seq, Some(read)));
        let before = member.settings.as_ref().and_then(|settings| settings.read.as_ref());
        if step.has(Feature::DeviceSync) && before.is_none_or(|before| before.seq < place.seq) {
            inbox::notify_devices(step, op.thread, &op.user)?;
        }
        return Ok(Outcome::done(None));
    }
    if head.channel {
        channels::reads::advance(step, op, &head, place.seq)?;
        return Ok(Outcome::done(None));
    }
    let mut marks = watermarks::get(&step.rows, (op.thread, &head), &op.user)?;
    // A read that is already recorded as private stays private after the member turns receipts on again.
    let is_private = marks.private_read.as_ref().is_some_and(|mark| place.seq <= mark.seq);
    let known = step.get(&MemberDevicesKey { thread: op.thread, user: op.user.clone() })?;
    if is_private || known.is_some_and(|row| row.hides_reads) {
        read_privately(step, op, (head, &member), place.seq)?;
        return Ok(Outcome::done(None));
    }
    let again = resend::read(step, &head, (op.thread, &op.user), place.seq)?;
    if place.seq <= marks.read_seq() && !bug_injection::is(Bug::WatermarkGoesBack) {
        let progress = Progress::Read(op.device.as_ref());
        if let Some(marks) = touch(step, (op.thread, &mut head), progress, (&op.user, marks), again)? {
            watermarks::store(step, (op.thread, &mut head), &op.user, marks)?;
        }
        return Ok(Outcome::done(None));
    }
    let reader =
        Member { thread: op.thread, user: &op.user, row: &member, visibility: &visibility, resent: head.resent };
    let covered = covered(&step.rows, &mut Senders::default(), &reader, (marks.public_read_seq(), place.seq))?;
    let mark = Mark { seq: place.seq, id: op.up_to, at: step.now, rev: head.next_rev()? };
    if place.seq > marks.delivered_seq() {
        marks.delivered = Some(mark.clone());
        watermarks::record(step, (op.thread, &op.user), &mut marks, ReceiptKind::Delivered, &mark);
    }
    marks.read = Some(mark.clone());
    marks.private_read = None;
    marks.reader.clone_from(&op.device);
    watermarks::record(step, (op.thread, &op.user), &mut marks, ReceiptKind::Read, &mark);
    watermarks::store(step, (op.thread, &mut head), &op.user, marks)?;
    tell(step, (op.thread, head.members), Progress::Read(op.device.as_ref()), &op.user, &mark, covered.senders());
    Ok(Outcome::done(None))
}

/// Records a read without a receipt. The other members see only that the messages were delivered.
fn read_privately(
    step: &mut Step<'_>,
    op: &MarkRead,
    (mut head, member): (HeadRow, &MemberRow),
    seq: Seq,
) -> Result<(), Stop> {
    deliver(step, &mut head, (op.thread, &op.user), seq, member, &mut Senders::default())?;
    let mut marks = watermarks::get(&step.rows, (op.thread, &head), &op.user)?;
    if seq <= marks.read_seq() {
        return Ok(());
    }
    let rev = head.next_rev()?;
    marks.private_read = Some(Mark { seq, id: op.up_to, at: step.now, rev });
    marks.reader.clone_from(&op.device);
    watermarks::store(step, (op.thread, &mut head), &op.user, marks)?;
    let receipt = Receipt {
        kind: ReceiptKind::Read,
        by: op.user.clone(),
        up_to: op.up_to,
        up_to_seq: seq,
        senders: Some(Vec::new()),
        members: head.members,
        device: op.device.clone(),
        private: true,
    };
    step.emit(op.thread, rev, None, step.now, ThreadEventBody::Receipt(receipt));
    Ok(())
}

impl Rule for Acknowledge {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        acknowledge(step, self)
    }
}

/// Takes what the devices behind one gateway acknowledged; whatever makes no sense is left out.
fn acknowledge(step: &mut Step<'_>, op: &Acknowledge) -> Result<Outcome, Stop> {
    // Members of one group take the same messages.
    let mut senders = Senders::default();
    for item in &op.items {
        let Some(mut head) = step.get(&HeadKey { thread: item.thread })? else { continue };
        // Only another history has such a position. Clamping it would acknowledge messages that the device has not received.
        let is_beyond = |seq: Seq| seq > head.seq;
        if step.has(Feature::Timelines)
            && (is_beyond(item.delivered) || item.position.is_some_and(|at| is_beyond(at.seq) || at.rev > head.rev))
        {
            continue;
        }
        let key = MemberKey { thread: item.thread, user: item.user.clone() };
        let Some(member) = rows::get_shared(&step.rows, &key)? else { continue };
        let mut moved = None;
        if member.is_request() {
            keep_to_itself(step, (item.thread, &item.user), &member, (item.delivered.min(head.seq), None));
        } else if item.delivered > Seq(0) {
            moved = move_delivered(step, &mut head, (item.thread, &item.user), item.delivered, &member, &mut senders)?;
        }
        if let Some(position) = item.position {
            let end = member.end().unwrap_or_else(|| head.end());
            let position = Position { seq: position.seq.min(end.seq), rev: position.rev.min(end.rev) };
            positions::advance(step, &mut head, item, position, moved.as_mut())?;
        }
        if let Some(marks) = moved {
            watermarks::store(step, (item.thread, &mut head), &item.user, marks)?;
        }
    }
    Ok(Outcome::done(None))
}

/// Notes how far a member has taken a request, and perhaps read it.
fn keep_to_itself(
    step: &mut Step<'_>,
    (thread, user): (ThreadId, &UserId),
    member: &MemberRow,
    (delivered, read): (Seq, Option<LastMessage>),
) {
    let Some(stored) = &member.settings else { return };
    let read_seq = |read: &Option<LastMessage>| read.as_ref().map_or(Seq(0), |read| read.seq);
    let settings = SettingsRow {
        delivered: stored.delivered.max(delivered),
        read: if read_seq(&read) > read_seq(&stored.read) { read } else { stored.read.clone() },
        ..stored.clone()
    };
    if settings != *stored {
        let row = MemberRow { settings: Some(settings), ..member.clone() };
        step.put(&MemberKey { thread, user: user.clone() }, &row);
    }
}

/// A member accepted a request: what it has taken and read of it so far is told from now on.
pub(crate) fn accepted(
    step: &mut Step<'_>,
    (thread, user): (ThreadId, &UserId),
    member: &MemberRow,
    (delivered, read): (Seq, Option<LastMessage>),
) -> Result<(), Stop> {
    if delivered > Seq(0) {
        let mut head = step.head(thread)?;
        deliver(step, &mut head, (thread, user), delivered, member, &mut Senders::default())?;
    }
    if let Some(read) = read {
        mark_read(step, &MarkRead { thread, user: user.clone(), up_to: read.id, device: None })?;
    }
    Ok(())
}

fn deliver(
    step: &mut Step<'_>,
    head: &mut HeadRow,
    (thread, user): (ThreadId, &UserId),
    delivered: Seq,
    member: &MemberRow,
    senders: &mut Senders,
) -> Result<(), Stop> {
    if let Some(marks) = move_delivered(step, head, (thread, user), delivered, member, senders)? {
        watermarks::store(step, (thread, head), user, marks)?;
    }
    Ok(())
}

/// Emits the receipt for a delivery and returns the new watermark, which the caller must store. Returns `None` if nothing is new.
fn move_delivered(
    step: &mut Step<'_>,
    head: &mut HeadRow,
    (thread, user): (ThreadId, &UserId),
    delivered: Seq,
    member: &MemberRow,
    senders: &mut Senders,
) -> Result<Option<WatermarkRow>, Stop> {
    if head.channel {
        return Ok(None);
    }
    let mut marks = watermarks::get(&step.rows, (thread, head), user)?;
    let up_to = delivered.min(head.seq);
    let again = resend::delivered(step, head, (thread, user), (marks.delivered_seq(), up_to))?;
    let visibility = Visibility::of(&step.rows, thread, head, user)?;
    let taker = Member { thread, user, row: member, visibility: &visibility, resent: head.resent };
    let mut covered = covered(&step.rows, senders, &taker, (marks.delivered_seq(), up_to))?;
    let Some((seq, id)) = covered.highest else {
        return touch(step, (thread, head), Progress::Delivered, (user, marks), again);
    };
    for sender in &again.senders {
        covered.add_sender(sender);
    }
    let mark = Mark { seq, id, at: step.now, rev: head.next_rev()? };
    marks.delivered = Some(mark.clone());
    watermarks::record(step, (thread, user), &mut marks, ReceiptKind::Delivered, &mark);
    tell(step, (thread, head.members), Progress::Delivered, user, &mark, covered.senders());
    Ok(Some(marks))
}

/// What a device says of the messages up to one.
#[derive(Clone, Copy)]
enum Progress<'a> {
    /// It has them.
    Delivered,
    /// Its user has read them; on this device, if it is known.
    Read(Option<&'a DeviceId>),
}

fn tell(
    step: &mut Step<'_>,
    (thread, members): (ThreadId, u32),
    progress: Progress<'_>,
    by: &UserId,
    mark: &Mark,
    senders: Option<Vec<UserId>>,
) {
    if !step.has_audience() {
        step.omitted.receipts += 1;
        return;
    }
    let (kind, device) = match progress {
        Progress::Delivered => (ReceiptKind::Delivered, None),
        Progress::Read(device) => (ReceiptKind::Read, device.cloned()),
    };
    let (by, up_to, up_to_seq) = (by.clone(), mark.id, mark.seq);
    let receipt = Receipt { kind, by, up_to, up_to_seq, senders, members, device, private: false };
    step.emit(thread, mark.rev, None, mark.at, ThreadEventBody::Receipt(receipt));
}

/// What a step of a mark newly covers.
#[derive(Default)]
struct Covered {
    /// The highest message of someone else that the member saw; any visible one when there were too many to look at.
    highest: Option<(Seq, MessageId)>,
    /// In order, without duplicates.
    others: Vec<UserId>,
    too_many: bool,
}

impl Covered {
    fn senders(self) -> Option<Vec<UserId>> {
        (!self.too_many).then_some(self.others)
    }

    fn add_sender(&mut self, sender: &UserId) {
        if let Err(index) = self.others.binary_search(sender) {
            self.others.insert(index, sender.clone());
        }
    }
}

/// A member, and what it sees.
struct Member<'a> {
    thread: ThreadId,
    user: &'a UserId,
    row: &'a MemberRow,
    visibility: &'a Visibility,
    /// Some message was sent again, which has a standing of its own.
    resent: bool,
}

impl Member<'_> {
    /// Whether a message is none that its marks speak of.
    fn passes_over(&self, tables: &dyn Tables, sender: &UserId, seq: Seq) -> Result<bool, TableError> {
        if self.visibility.hides(tables, sender, seq)? {
            return Ok(true);
        }
        let key = ResentKey { thread: self.thread, seq, user: self.user.clone() };
        Ok(self.resent && rows::get(tables, &key)?.is_some())
    }
}

fn covered(
    tables: &dyn Tables,
    senders: &mut Senders,
    member: &Member<'_>,
    (after, up_to): (Seq, Seq),
) -> Result<Covered, TableError> {
    let (mut covered, mut newest) = (Covered::default(), None);
    let (mut left, mut hidden) = (SENDERS_SCAN, HIDDEN_SCAN);
    for range in member.row.attended_ranges(after, up_to).rev() {
        if covered.too_many {
            break;
        }
        senders.newest_first(tables, member.thread, range, |sent| {
            if left == 0 || hidden == 0 {
                covered.too_many = true;
                return Ok(ControlFlow::Break(()));
            }
            if member.passes_over(tables, &sent.sender, sent.seq)? {
                hidden -= 1;
                return Ok(ControlFlow::Continue(()));
            }
            left -= 1;
            newest = newest.or(Some((sent.seq, sent.id)));
            if sent.sender != *member.user {
                covered.highest = covered.highest.or(Some((sent.seq, sent.id)));
                covered.add_sender(&sent.sender);
            }
            Ok(ControlFlow::Continue(()))
        })?;
    }
    if covered.too_many {
        covered.highest = covered.highest.or(newest);
    }
    Ok(covered)
}

/// Tells that messages which came twice were taken or read, where no mark moves. The mark says so anew, so that whoever
/// misses it is told of the mark; where there is none yet, it begins at the last of them, as nothing before is missing.
/// Returns the new watermark, which the caller must store.
fn touch(
    step: &mut Step<'_>,
    (thread, head): (ThreadId, &mut HeadRow),
    progress: Progress<'_>,
    (user, mut marks): (&UserId, WatermarkRow),
    taken: Taken,
) -> Result<Option<WatermarkRow>, Stop> {
    let Some((seq, id)) = taken.highest else { return Ok(None) };
    let (at, rev) = (step.now, head.next_rev()?);
    let told = Mark { seq, id, at, rev };
    let moved = |mark: Option<Mark>| match mark {
        Some(mark) if mark.seq >= seq => (Mark { at, rev, ..mark }, false),
        _ => (told.clone(), true),
    };
    let delivered = moved(marks.delivered.take());
    let mut steps = vec![(ReceiptKind::Delivered, delivered.clone())];
    if let Progress::Read(device) = progress {
        marks.reader = device.cloned();
        let read = moved(marks.read.take());
        steps.push((ReceiptKind::Read, read.clone()));
        marks.read = Some(read.0);
    }
    marks.delivered = Some(delivered.0);
    for (kind, (mark, moved)) in &steps {
        if *moved {
            watermarks::record(step, (thread, user), &mut marks, *kind, mark);
        }
    }
    tell(step, (thread, head.members), progress, user, &told, Some(taken.senders.into_iter().collect()));
    Ok(Some(marks))
}
