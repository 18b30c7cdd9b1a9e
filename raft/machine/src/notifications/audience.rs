//! The members that a message notifies.
//!
//! Owns: whether a message notifies a member, and paging through the members that a channel's messages may notify.
//! Must not know: which devices lack a message, or how they are notified.
//! Invariants: a mention notifies even in a muted thread. A reply notifies only followers and mentioned users, and so does every
//! message in a channel. Only a mention of everyone makes a page read the channel's members.

use super::{wake, withdrawal};
use crate::devices::rows::member_devices::MemberDevicesKey;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::Lookup;
use crate::engine::step::Stop;
use crate::engine::tables::{Direction, TableError, Tables};
use crate::messages::rows::followed_root::FollowedRootKey;
use crate::messages::rows::message::MessageMeta;
use crate::messages::rows::message_id::MessageIdKey;
use crate::messages::rows::root_follower::RootFollowerKey;
use crate::threads::view::View;
use messenger_proto::channel_wake::{WAKE_PAGE_MAX, WakePageAnswer, WakePageQuery};
use messenger_proto::ids::{Millis, Seq, ThreadId, UserId};
use messenger_proto::wake::Notify;
use std::collections::BTreeSet;

/// How a message that is visible to the viewer notifies the viewer, if it does. Muting is not considered.
pub(crate) fn notifies<T: Tables>(
    view: &View<'_, T>,
    seq: Seq,
    meta: &MessageMeta,
) -> Result<Option<Notify>, TableError> {
    let user = view.visibility.viewer();
    let requested = meta.notify.unwrap_or_default();
    let notify = if meta.mentions(user) && requested != Notify::Silent { Notify::Urgent } else { requested };
    let Some(id) = meta.root() else {
        return Ok((!view.head.channel || meta.mentions(user)).then_some(notify));
    };
    let root = rows::expect(view.tables, &MessageIdKey { id })?.seq;
    let state = rows::get(view.tables, &FollowedRootKey { thread: view.id, user: user.clone(), root })?;
    let state = state.unwrap_or_default();
    let is_unread = state.read.is_none_or(|read| read.seq < seq);
    Ok((is_unread && (meta.mentions(user) || (state.following && view.sees(root)?))).then_some(notify))
}

/// The first users after `after` that these messages may notify: a page, and one more if there is another page.
fn candidates(
    tables: &impl Tables,
    thread: ThreadId,
    messages: &[(Seq, MessageMeta)],
    after: Option<&UserId>,
) -> Result<Vec<UserId>, TableError> {
    let audiences = || messages.iter().filter_map(|(_, meta)| meta.audience.as_deref());
    if audiences().any(|audience| audience.everyone) {
        let mut range = KeyWriter::of::<MemberDevicesKey>().thread(thread).range();
        if let Some(user) = after.cloned() {
            range = range.after(&MemberDevicesKey { thread, user });
        }
        let members = rows::collect::<MemberDevicesKey>(tables, &range, Direction::Forward, WAKE_PAGE_MAX + 1)?;
        return Ok(members.into_iter().map(|(key, _)| key.user).collect());
    }
    let mentioned = audiences().flat_map(|audience| &audience.mentions);
    let mut users: BTreeSet<UserId> = mentioned.filter(|user| Some(*user) > after).cloned().collect();
    for id in audiences().filter_map(|audience| audience.root).collect::<BTreeSet<_>>() {
        let root = rows::expect(tables, &MessageIdKey { id })?.seq;
        let mut range = KeyWriter::of::<RootFollowerKey>().thread(thread).seq(root).range();
        if let Some(user) = after.cloned() {
            range = range.after(&RootFollowerKey { thread, root, user });
        }
        let followers = rows::collect::<RootFollowerKey>(tables, &range, Direction::Forward, WAKE_PAGE_MAX + 1)?;
        users.extend(followers.into_iter().map(|(key, _)| key.user));
    }
    Ok(users.into_iter().take(WAKE_PAGE_MAX + 1).collect())
}

impl Lookup for WakePageQuery {
    fn look_up<T: Tables>(&self, tables: &T, now: Millis) -> Result<WakePageAnswer, Stop> {
        let (thread, withdraws) = (self.thread, self.page.withdraws);
        let wanted = |meta: &MessageMeta| meta.audience.is_some() && meta.deleted == withdraws;
        let messages = wake::messages_of(tables, thread, &self.page.burst, wanted)?;
        let mut users = candidates(tables, thread, &messages, self.page.after.as_ref())?;
        let mut answer = WakePageAnswer::default();
        if users.len() > WAKE_PAGE_MAX {
            users.truncate(WAKE_PAGE_MAX);
            answer.next = users.last().cloned();
        }
        let newest = if withdraws { withdrawal::newest_messages(tables, thread)? } else { Vec::new() };
        for user in users {
            let devices = rows::get(tables, &MemberDevicesKey { thread, user: user.clone() })?;
            let Some(targets) = devices.map(|row| row.pushes).filter(|targets| !targets.is_empty()) else { continue };
            if withdraws {
                let found = withdrawal::unread_of(tables, thread, user, &newest, now)?;
                answer.withdraw.extend(found.deleted.is_some().then_some(found));
            } else {
                let found = wake::to_wake(tables, thread, user, &messages, now)?;
                answer.wake.extend(found.filter(|found| targets.iter().any(|device| !found.reached.contains(device))));
            }
        }
        Ok(answer)
    }
}
