//! Members' own settings of a thread, and requests.
//!
//! Owns: muting, archiving and favourites; hiding a 1:1 with everything that was said in it; accepting and declining what a
//! stranger brought a user into.
//! Must not know: how a member's devices are told; who is a stranger.
//! Invariants: nobody else hears of them. An archived or hidden thread comes back by itself: whether it is away follows from its
//! last message, which so costs nothing more, however many have put the thread away. What changes nothing is no event. Until a
//! member accepts a request, which whoever writes in it does, the others hear of no receipt of its.

use super::membership;
use super::rows::head::{HeadKey, HeadRow};
use super::rows::member::{MemberKey, MemberRow, SettingsRow};
use super::rows::thread::ThreadKey;
use crate::devices::access;
use crate::engine::apply::Outcome;
use crate::engine::outbox;
use crate::engine::outbox::Word;
use crate::engine::rows;
use crate::engine::rows::dedupe::{DoneRef, Reference};
use crate::engine::rule::Rule;
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::TableError;
use crate::messages::receipts;
use crate::messages::rows::event::{EventKey, EventRow};
use crate::notifications::{subscribers, withdrawal};
use crate::threads::view::View;
use crate::users::blocks;
use crate::users::rows::thread_view::ThreadViewKey;
use messenger_proto::command::{Command, OutboxBarrier, RemoveParticipant, Reply, ReplyBody};
use messenger_proto::error::ErrorCode;
use messenger_proto::event::{Shown, ThreadEventBody};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{DeviceId, Seq, ThreadId, UserId};
use messenger_proto::inbox::{SetThreadSettings, SettingsChanged, ThreadSettings, ThreadSettingsReply, ThreadState};
use messenger_proto::model::ThreadKind;

/// What a new member's row says: nothing, unless the thread is a request.
pub(crate) fn of_newcomer(requests: &[UserId], user: &UserId) -> Option<SettingsRow> {
    requests.contains(user).then(|| SettingsRow { requested: true, ..SettingsRow::default() })
}

/// Adds to a returning member's settings the number of messages that the member deleted earlier. A new device receives those
/// messages in its replay, and erases them only if the settings count them.
pub(crate) fn with_former_deletions(
    step: &Step<'_>,
    (thread, head): (ThreadId, &HeadRow),
    user: &UserId,
    settings: Option<SettingsRow>,
) -> Result<Option<SettingsRow>, Stop> {
    if !head.has_own_deletions || !step.has(Feature::DeviceSync) {
        return Ok(settings);
    }
    Ok(match step.get(&MemberKey { thread, user: user.clone() })?.and_then(|former| former.settings) {
        Some(SettingsRow { deleted_for_me, rev, at, .. }) if deleted_for_me > 0 => {
            Some(SettingsRow { rev, at, deleted_for_me, ..settings.unwrap_or_default() })
        }
        _ => settings,
    })
}

impl Rule for SetThreadSettings {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        if self.state == Some(ThreadState::Declined) && is_declined(step, self)? {
            return Ok(done(DECLINED, None));
        }
        let member = View::open(&step.rows, self.thread, &self.user)?.member;
        access::check_member(step, (self.thread, &self.user), &member)?;
        let kind = rows::expect(&step.rows, &ThreadKey { thread: self.thread })?.kind;
        if self.hidden == Some(true) && kind != ThreadKind::OneToOne {
            return refuse(ErrorCode::NotAPair, "a group cannot be hidden; archive or leave it instead");
        }
        withdrawal::settings_changed(step, self, &member, command.id)?;
        match self.state {
            Some(ThreadState::Declined) if member.is_request() => decline(step, self, kind),
            Some(ThreadState::Declined) => {
                refuse(ErrorCode::Conflict, "only a request can be declined; leave a group or hide a 1:1 instead")
            }
            Some(ThreadState::Accepted) => {
                let barrier = accept(step, self.thread, &self.user)?;
                Ok(done(change(step, self)?, barrier))
            }
            // Nobody takes back that it let a thread in.
            Some(ThreadState::Requested) | None => Ok(done(change(step, self)?, None)),
        }
    }
}

/// What whoever declined a thread is answered, who sees nothing more of it.
const DECLINED: ThreadSettings = ThreadSettings {
    muted_until: None,
    archived: false,
    favourite: false,
    hidden: false,
    state: ThreadState::Declined,
    marked_unread: false,
    deleted_for_me: 0,
    cleared: Seq(0),
    level: None,
};

/// Whether a member declined the thread before: whoever had no answer asks again.
fn is_declined(step: &Step<'_>, op: &SetThreadSettings) -> Result<bool, TableError> {
    let (thread, user) = (op.thread, op.user.clone());
    let member = step.get(&MemberKey { thread, user: user.clone() })?.filter(MemberRow::is_request);
    let view = step.get(&ThreadViewKey { thread, user })?;
    Ok(member.is_some_and(|member| !member.present() || view.is_some_and(|view| view.declined)))
}

fn done(settings: ThreadSettings, barrier: Option<OutboxBarrier>) -> Outcome {
    let body = ReplyBody::ThreadSettings(ThreadSettingsReply { settings });
    let reference = Some(Reference::Done(DoneRef { barrier: barrier.clone() }));
    Outcome { reply: Reply { replayed: false, body, barrier }, reference }
}

/// A user turns to a thread of its: it lets a request in, and a 1:1 is not hidden any more.
pub(crate) fn turn_to(step: &mut Step<'_>, thread: ThreadId, user: &UserId) -> Result<(), Stop> {
    accept(step, thread, user)?;
    let member = step.get(&MemberKey { thread, user: user.clone() })?;
    if member.and_then(|member| member.settings).is_some_and(|settings| settings.hidden) {
        let (muted_until, archived, favourite, hidden, state) = (None, None, None, Some(false), None);
        let user = user.clone();
        change(
            step,
            &SetThreadSettings {
                thread,
                user,
                muted_until,
                archived,
                favourite,
                hidden,
                state,
                marked_unread: None,
                level: None,
            },
        )?;
    }
    Ok(())
}

/// Lets a request in, if the thread is one; an answer may wait until the user's index says so.
pub(crate) fn accept(step: &mut Step<'_>, thread: ThreadId, user: &UserId) -> Result<Option<OutboxBarrier>, Stop> {
    let member = step.get(&MemberKey { thread, user: user.clone() })?;
    let Some(member) = member.filter(|member| member.present() && member.is_request()) else { return Ok(None) };
    let settings = member.settings.clone().unwrap_or_default();
    let kept = (settings.delivered, settings.read.clone());
    let mut head = step.head(thread)?;
    // The index goes by events. This one is told to nobody.
    let (seq, rev) = head.next_event()?;
    let body = ThreadEventBody::Shown(Shown { to: Vec::new() });
    step.put(&EventKey { thread, seq }, &EventRow { rev, at: step.now, body: body.clone(), previous: None });
    step.emit(thread, rev, Some(seq), step.now, body);
    outbox::post(step, thread, seq, user, Word::Accepted);
    let last = View::open(&step.rows, thread, user)?.last_message()?;
    let settings = SettingsRow { requested: false, delivered: Seq(0), read: None, ..settings };
    let shown = settings.shown(last.as_ref());
    let member = store(step, (thread, user), (head, member), settings, &shown)?;
    receipts::accepted(step, (thread, user), &member, kept)?;
    Ok(Some(outbox::barrier(thread, seq, std::slice::from_ref(user))))
}

/// Has a member leave a group that it did not let in, and hear no more of a 1:1.
fn decline(step: &mut Step<'_>, op: &SetThreadSettings, kind: ThreadKind) -> Result<Outcome, Stop> {
    if kind != ThreadKind::OneToOne {
        let leave = RemoveParticipant { thread: op.thread, actor: op.user.clone(), user: op.user.clone() };
        return Ok(done(DECLINED, membership::remove(step, &leave)?.reply.barrier));
    }
    let View { mut head, member, .. } = View::open(&step.rows, op.thread, &op.user)?;
    blocks::hidden::decline(step, op.thread, &mut head, &op.user)?;
    let stored = member.settings.clone().unwrap_or_default();
    store(step, (op.thread, &op.user), (head, member), stored, &DECLINED)?;
    Ok(done(DECLINED, None))
}

/// Changes what is to be changed, and gives the settings as they are then.
fn change(step: &mut Step<'_>, op: &SetThreadSettings) -> Result<ThreadSettings, Stop> {
    let view = View::open(&step.rows, op.thread, &op.user)?;
    let last = view.last_message()?;
    let (head, member) = (view.head, view.member);
    let stored = member.settings.clone().unwrap_or_default();
    let before = stored.shown(last.as_ref());
    let hidden = op.hidden.unwrap_or(before.hidden);
    let settings = SettingsRow {
        muted_until: op.muted_until.as_ref().map_or(stored.muted_until, |change| change.to),
        // As of now: no earlier message brings it back, or puts it away again, because it is muted otherwise from now on.
        archived_at: op.archived.unwrap_or(before.archived).then_some(head.seq),
        favourite: op.favourite.unwrap_or(stored.favourite),
        marked_unread: op.marked_unread.unwrap_or(stored.marked_unread),
        level: op.level.as_ref().map_or(stored.level, |change| change.to),
        hidden,
        cleared: if hidden && !before.hidden { head.end() } else { stored.cleared },
        ..stored
    };
    let after = settings.shown(last.filter(|_| !hidden).as_ref());
    if after != before {
        store(step, (op.thread, &op.user), (head, member), settings, &after)?;
    }
    if after.level != before.level {
        subscribers::reindex(step, op.thread, &op.user, &[])?;
    }
    Ok(after)
}

/// Sends the settings to all of a member's devices again, so that they fetch a change of the thread that has no event.
pub(crate) fn notify_devices(step: &mut Step<'_>, thread: ThreadId, user: &UserId) -> Result<(), Stop> {
    let Some(view) = View::find(&step.rows, thread, user)? else { return Ok(()) };
    let settings = view.member.settings.clone().unwrap_or_default();
    let shown = settings.shown(view.last_message()?.as_ref());
    let rows = (view.head, view.member);
    store_from(step, (thread, user), rows, settings, &shown, None).map(drop)
}

/// Stores a member's settings, notifies their devices, and returns the updated member.
pub(crate) fn store(
    step: &mut Step<'_>,
    ids: (ThreadId, &UserId),
    rows: (HeadRow, MemberRow),
    settings: SettingsRow,
    shown: &ThreadSettings,
) -> Result<MemberRow, Stop> {
    let device = step.bearer.as_ref().map(|bearer| bearer.device.clone());
    store_from(step, ids, rows, settings, shown, device)
}

/// Like [`store`]. `device` has made the change, and receives the settings in the response.
fn store_from(
    step: &mut Step<'_>,
    (thread, user): (ThreadId, &UserId),
    (mut head, member): (HeadRow, MemberRow),
    settings: SettingsRow,
    shown: &ThreadSettings,
    device: Option<DeviceId>,
) -> Result<MemberRow, Stop> {
    let (rev, at) = (head.next_rev()?, step.now);
    // A device is not notified of its own change, unless it may have messages to erase. It can crash before it handles the response
    // to a deletion, and a replay has only the latest change, which would hide another device's deletion.
    let deleted_before = member.settings.as_ref().map_or(0, |before| before.deleted_for_me);
    let device = device.filter(|_| settings.deleted_for_me == deleted_before);
    let settings = SettingsRow { rev, at, device: device.clone().filter(|_| deleted_before == 0), ..settings };
    let member = MemberRow { settings: Some(settings), ..member };
    step.put(&MemberKey { thread, user: user.clone() }, &member);
    step.put(&HeadKey { thread }, &head);
    let changed = SettingsChanged { user: user.clone(), device, settings: shown.clone() };
    step.emit(thread, rev, None, at, ThreadEventBody::Settings(changed));
    Ok(member)
}
