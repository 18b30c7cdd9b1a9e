//! View of a thread for one of its members.
//!
//! Owns: who may look, and what of the thread is in sight.
//! Must not know: which query asks.
//! Invariants: a view exists only for current members and for the backend of the thread's tenant, and shows no message from outside their stays, nor what a block hides
//! from them: a whole thread, messages, edits, reactions, titles, pictures.

use crate::channels::roster;
use crate::cold::{self, Outlines};
use crate::engine::rows;
use crate::engine::rule::Lookup;
use crate::engine::step::{Stop, refuse};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::messages::rows::message::{self, MessageKey, MessageMeta, MessageRow};
use crate::threads::membership::is_arriving;
use crate::threads::membership::members;
use crate::threads::rows::head::{HeadKey, HeadRow, LastMessage};
use crate::threads::rows::member::{MemberKey, MemberRow};
use crate::threads::rows::thread::{ThreadKey, ThreadRow};
use crate::users::blocks::visibility::Visibility;
use crate::users::blocks::{hidden, titles, versions};
use messenger_proto::channel::ChannelInfo;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{DeviceId, Millis, Seq, ThreadId, UserId};
use messenger_proto::inbox::ThreadList;
use messenger_proto::model::{Encryption, Message, Thread};
use messenger_proto::pins::Pin;
use messenger_proto::query::ThreadQuery;
use std::ops::ControlFlow;

/// Hidden messages that a search steps over.
const HIDDEN_MAX: usize = 2_000;

/// A member's look at a thread.
pub(crate) struct View<'a> {
    pub(crate) tables: &'a dyn Tables,
    pub(crate) id: ThreadId,
    pub(crate) head: HeadRow,
    pub(crate) member: MemberRow,
    pub(crate) visibility: Visibility,
}

impl<'a> View<'a> {
    /// A view for `viewer`; refused with `not_found` or `not_a_member`.
    pub(crate) fn open(tables: &'a dyn Tables, thread: ThreadId, viewer: &UserId) -> Result<Self, Stop> {
        let is_shown = |head: &HeadRow| head.deletion.is_none() && viewer.is_in(head.tenant.as_ref());
        let Some(head) = rows::get(tables, &HeadKey { thread })?.filter(is_shown) else {
            return refuse(ErrorCode::NotFound, "there is no such thread");
        };
        if viewer.is_backend() {
            let visibility = Visibility::of(tables, thread, &head, viewer)?;
            return Ok(Self { tables, id: thread, head, member: MemberRow::of_backend(), visibility });
        }
        match rows::get(tables, &MemberKey { thread, user: viewer.clone() })? {
            Some(member) if member.present() && !hidden::is_hidden(tables, &head, thread, viewer)? => {
                let visibility = Visibility::of(tables, thread, &head, viewer)?.with_own_deletions(tables, &head)?;
                Ok(Self { tables, id: thread, head, member, visibility })
            }
            _ => refuse(ErrorCode::NotAMember, "only participants can view the thread"),
        }
    }

    /// The view of a member, or nothing where it would be refused.
    pub(crate) fn find(tables: &'a dyn Tables, thread: ThreadId, viewer: &UserId) -> Result<Option<Self>, TableError> {
        match Self::open(tables, thread, viewer) {
            Ok(view) => Ok(Some(view)),
            Err(Stop::Refused(_)) => Ok(None),
            Err(Stop::Failed(error)) => Err(error),
        }
    }

    /// A message in sight as the viewer sees it from a device, without counts of receipts.
    pub(crate) fn message(
        &self,
        device: Option<&DeviceId>,
        key: MessageKey,
        row: MessageRow,
    ) -> Result<Message, TableError> {
        self.visibility.message(self.tables, device, key, row)
    }

    /// The newest message in sight.
    pub(crate) fn last_message(&self) -> Result<Option<LastMessage>, TableError> {
        let Some(last) = &self.head.last else { return Ok(None) };
        if self.sees(last.seq)? {
            return Ok(Some(last.clone()));
        }
        self.last_message_up_to(last.seq)
    }

    /// Whether a message is in sight.
    pub(crate) fn sees(&self, message: Seq) -> Result<bool, TableError> {
        Ok(self.member.sees(message) && !self.visibility.hides_at(self.tables, message)?)
    }

    /// The newest message in sight up to an event; none if those before it are hidden by the thousand.
    pub(crate) fn last_message_up_to(&self, up_to: Seq) -> Result<Option<LastMessage>, TableError> {
        self.newest_except(up_to, |_, _| Ok(false))
    }

    /// The message that represents the thread in a list: the newest visible one that is not a control message.
    pub(crate) fn preview(&self) -> Result<Option<(MessageKey, MessageRow)>, TableError> {
        let load = |last: Option<LastMessage>| -> Result<Option<(MessageKey, MessageRow)>, TableError> {
            let Some(key) = last.map(|last| MessageKey { thread: self.id, seq: last.seq }) else { return Ok(None) };
            Ok(cold::optional(self.tables, rows::expect(self.tables, &key))?.map(|row| (key, row)))
        };
        let is_control =
            |key: MessageKey, meta: &MessageMeta| versions::is_control(self.tables, &self.visibility, key, meta);
        match load(self.last_message()?)? {
            Some((key, row)) if is_control(key, &row.meta)? => load(self.newest_except(key.seq, is_control)?),
            last => Ok(last),
        }
    }

    fn newest_except(
        &self,
        up_to: Seq,
        is_skipped: impl Fn(MessageKey, &MessageMeta) -> Result<bool, TableError>,
    ) -> Result<Option<LastMessage>, TableError> {
        let (mut found, mut hidden) = (None, 0);
        for range in self.member.visible(Seq(0), up_to).into_iter().rev() {
            let range = message::messages(self.id, range);
            rows::scan::<MessageKey>(&Outlines(self.tables), &range, Direction::Backward, |key, row| {
                let meta = message::meta_of(row)?;
                if is_skipped(key, &meta)? || self.visibility.hides(self.tables, &meta.sender, key.seq)? {
                    hidden += 1;
                    return Ok(if hidden < HIDDEN_MAX { ControlFlow::Continue(()) } else { ControlFlow::Break(()) });
                }
                found = Some(LastMessage { id: meta.id, seq: key.seq });
                Ok(ControlFlow::Break(()))
            })?;
            if found.is_some() || hidden >= HIDDEN_MAX {
                break;
            }
        }
        Ok(found)
    }

    /// The thread's pins in sight, in the order in which they were made.
    pub(crate) fn pins(&self) -> Result<Vec<Pin>, TableError> {
        let pins = rows::expect(self.tables, &ThreadKey { thread: self.id })?.pins;
        let mut seen = Vec::new();
        for pinned in pins {
            if self.sees(pinned.seq)? {
                seen.push(pinned.pin);
            }
        }
        Ok(seen)
    }

    /// The list of the member's that the thread is on; none if it has hidden it, and nothing was said since.
    pub(crate) fn list(&self) -> Result<Option<ThreadList>, TableError> {
        let was_hidden = self.member.settings.as_ref().is_some_and(|settings| settings.hidden);
        if was_hidden && self.last_message()?.is_none() {
            return Ok(None);
        }
        Ok(Some(if self.member.is_request() { ThreadList::Requested } else { ThreadList::Accepted }))
    }

    /// The thread, with those present in order of joining, then of name.
    pub(crate) fn thread(&self) -> Result<Thread, TableError> {
        let row = rows::expect(self.tables, &ThreadKey { thread: self.id })?;
        let last = self.last_message()?;
        let settings = self.member.settings.as_ref().map(|settings| settings.shown(last.as_ref()));
        let (title, description) = titles::seen_by(self.tables, &self.visibility, self.id, &row)?;
        let picture = titles::picture_seen_by(self.tables, &self.visibility, &row)?;
        let mut thread = whole(self.tables, self.id, &self.head, row, last.as_ref())?;
        let viewer = self.visibility.viewer();
        let is_member = !viewer.is_backend();
        if self.head.channel && is_member && thread.participants.iter().all(|participant| participant.user != *viewer) {
            thread.participants.extend(roster::participant(self.tables, self.id, viewer, &self.member)?);
        }
        if !self.visibility.is_open() {
            thread.policy = crate::threads::thread_policy::seen_by(self)?;
        }
        Ok(Thread { title, description, settings, picture, ..thread })
    }
}

/// A thread without any member's settings or blocks, whose newest visible message is `last`. Of a channel, only some admins
/// are listed.
pub(crate) fn whole(
    tables: &dyn Tables,
    id: ThreadId,
    head: &HeadRow,
    row: ThreadRow,
    last: Option<&LastMessage>,
) -> Result<Thread, TableError> {
    let mut present = Vec::new();
    for (user, member) in if head.channel { roster::listed_admins(tables, id)? } else { members(tables, id)? } {
        if let Some(span) = member.current() {
            present.extend(roster::participant(tables, id, &user, &member)?.map(|it| (span.joined_seq, it)));
        }
    }
    // Member rows are in order of name, and the sort is stable.
    present.sort_by_key(|(joined, _)| *joined);
    let active = last.map_or(row.updated_at, |last| last.id.created_at());
    Ok(Thread {
        id,
        kind: row.kind,
        title: row.title,
        description: row.description,
        created_at: row.created_at,
        updated_at: row.updated_at.max(active),
        created_by: row.created_by,
        participants: present.into_iter().map(|(_, participant)| participant).collect(),
        last_message: last.map(|last| last.id),
        last_seq: head.seq,
        rev: head.rev,
        settings: None,
        picture: row.picture,
        encryption: Encryption::of(head.readable),
        channel: row.channel.map(|settings| ChannelInfo { settings, members: head.members }),
        policy: crate::threads::thread_policy::of(tables, id, head)?,
    })
}

impl Lookup for ThreadQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<Thread, Stop> {
        Ok(View::open(tables, self.thread, &self.viewer)?.thread()?)
    }

    fn answerable(self, tables: &dyn Tables) -> Result<Option<Self>, TableError> {
        Ok((!is_arriving(tables, self.thread, &self.viewer)?).then_some(self))
    }
}
