//! The direct messages and mentions that members have missed, in a thread's shard.
//!
//! Owns: a thread's windows for mail digests, and which of a window's messages a member's digest reports.
//! Must not know: who has an address, or when a digest is sent; see [`super::digest`].
//! Invariants: a thread opens one window at a time, and none while digests are off. A send is never refused because of a digest. No
//! answer contains the content of an encrypted or a disappearing message.

use super::facts::{Recipient, Texts};
use super::wake;
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rows::shard::ShardKey;
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::messages::rows::message::{MessageKey, MessageMeta};
use crate::threads::rows::head::{HeadKey, HeadRow};
use crate::threads::rows::member::MemberKey;
use crate::threads::rows::thread::ThreadKey;
use messenger_proto::command::Command;
use messenger_proto::decision::{Decision, Facts, decide};
use messenger_proto::digest::{
    DIGEST_QUOTED_MAX, DIGEST_WITHIN_MS, DigestWindow, DigestWindowQuery, FIND_MISSED, MISSED_PAGE_MAX, Missed,
    MissedBy, MissedByQuery, MissedPage, MissedQuery, SetDigestWindow,
};
use messenger_proto::ids::{CommandId, Millis, Seq, ThreadId, UserId};
use messenger_proto::job::NewJob;
use messenger_proto::model::ThreadKind;
use messenger_proto::push::PushPreferences;
use messenger_proto::replies::Audience;
use messenger_proto::wake::Burst;
use messenger_proto::wire::Wire;
use std::collections::BTreeSet;

fn has_mentions(meta: &MessageMeta) -> bool {
    meta.audience.as_deref().is_some_and(Audience::has_mentions)
}

/// Opens a window for a new message, unless one is open or the message cannot be in a digest.
pub(crate) fn sent(
    step: &mut Step<'_>,
    (thread, head): (ThreadId, &mut HeadRow),
    (seq, meta): (Seq, &MessageMeta),
    command: CommandId,
) -> Result<(), Stop> {
    let (at, window_ms) = (meta.id.created_at(), step.shard.digest_window_ms);
    // The job reads the thread's kind, so that a send does not have to.
    let may_be_direct = !head.channel && head.members == 2;
    let is_open = head.digest_until.is_some_and(|until| at < until);
    // Digests go to built-in accounts, which exist only outside tenants.
    if window_ms == 0 || head.tenant.is_some() || is_open || meta.control || !(may_be_direct || has_mentions(meta)) {
        return Ok(());
    }
    let until = Millis(at.0.saturating_add(window_ms));
    let page = MissedPage { window: Burst { after: Seq(seq.0.saturating_sub(1)), until }, after: None, only: None };
    let job = NewJob { kind: FIND_MISSED, subject: thread.into(), due: until, payload: page.to_wire().into() };
    if wake::leave(step, job, command)? {
        head.digest_until = Some(until);
    }
    Ok(())
}

/// The messages of a window that a digest can report.
struct Window {
    is_direct: bool,
    messages: Vec<(Seq, MessageMeta)>,
    texts: Texts,
}

impl Window {
    /// Of the messages up to `read`, it keeps only the replies, which have separate read positions.
    fn read(tables: &dyn Tables, thread: ThreadId, window: &Burst, read: Seq, now: Millis) -> Result<Self, Stop> {
        let is_direct = rows::get(tables, &ThreadKey { thread })?.is_some_and(|row| row.kind == ThreadKind::OneToOne);
        let oldest = Millis(now.0.saturating_sub(DIGEST_WITHIN_MS));
        let wanted =
            |meta: &MessageMeta| !meta.deleted && meta.id.created_at() >= oldest && (is_direct || has_mentions(meta));
        let mut messages = Vec::new();
        if window.after < read && rows::get(tables, &HeadKey { thread })?.is_some_and(|head| head.has_replies) {
            messages = wake::messages_of(tables, thread, window, |meta| meta.root().is_some() && wanted(meta))?;
            messages.retain(|(seq, _)| *seq <= read);
        }
        // Only the first messages of a window are examined, so those that were read must not count.
        let unread = Burst { after: window.after.max(read), until: window.until };
        messages.extend(wake::messages_of(tables, thread, &unread, wanted)?);
        Ok(Self { is_direct, messages, texts: Texts::default() })
    }

    /// The first addressed users after `after`: a page, and one more if there is another page.
    fn addressed(
        &self,
        tables: &dyn Tables,
        thread: ThreadId,
        after: Option<&UserId>,
    ) -> Result<Vec<UserId>, TableError> {
        let audiences = || self.messages.iter().filter_map(|(_, meta)| meta.audience.as_deref());
        if self.is_direct || audiences().any(|audience| audience.everyone) {
            let mut range = KeyWriter::of::<MemberKey>().thread(thread).range();
            if let Some(user) = after.cloned() {
                range = range.after(&MemberKey { thread, user });
            }
            let members = rows::collect::<MemberKey>(tables, &range, Direction::Forward, MISSED_PAGE_MAX + 1)?;
            return Ok(members.into_iter().map(|(key, _)| key.user).collect());
        }
        let mentioned = audiences().flat_map(Audience::users);
        let users: BTreeSet<&UserId> = mentioned.filter(|user| Some(*user) > after).collect();
        Ok(users.into_iter().take(MISSED_PAGE_MAX + 1).cloned().collect())
    }

    /// The messages that a member has missed, oldest first.
    fn missed_by(
        &mut self,
        member: &Recipient<'_>,
        preferences: &PushPreferences,
        now: Millis,
    ) -> Result<Vec<Seq>, TableError> {
        let mut missed = Vec::new();
        for (seq, meta) in &self.messages {
            if !self.is_direct && !meta.mentions(member.view.visibility.viewer()) {
                continue;
            }
            let Some(facts) = member.facts(*seq, meta, &mut self.texts)? else { continue };
            // A pause delays the digest instead, and quiet hours concern only sounds.
            let facts = Facts { paused: false, ..preferences.complete(facts, !self.is_direct, now, false) };
            // Silent messages and message requests are not mailed, except for mentions in channels.
            if decide(facts) == Decision::Sound {
                missed.push(*seq);
            }
        }
        Ok(missed)
    }
}

impl Lookup for MissedByQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<MissedBy, Stop> {
        let mut window = Window::read(tables, self.thread, &self.page.window, Seq(0), now)?;
        let mut addressed = match &self.page.only {
            Some(user) => vec![user.clone()],
            None => window.addressed(tables, self.thread, self.page.after.as_ref())?,
        };
        let has_more = addressed.len() > MISSED_PAGE_MAX;
        addressed.truncate(MISSED_PAGE_MAX);
        let next = addressed.last().filter(|_| has_more).cloned();
        let mut users = Vec::new();
        for user in addressed {
            let Some(member) = Recipient::find(tables, self.thread, &user, now)? else { continue };
            if !window.missed_by(&member, &PushPreferences::default(), now)?.is_empty() {
                users.push(user);
            }
        }
        Ok(MissedBy { users, next })
    }
}

impl Lookup for MissedQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<Missed, Stop> {
        let Some(member) = Recipient::find(tables, self.thread, &self.user, now)? else { return Ok(Missed::default()) };
        let (view, mut window) = (&member.view, Window::read(tables, self.thread, &self.window, member.read, now)?);
        let mut missed = Missed {
            is_direct: window.is_direct,
            is_readable: view.head.readable,
            title: view.thread()?.title,
            through: window.messages.last().map_or(self.window.after, |(seq, _)| *seq),
            ..Missed::default()
        };
        for seq in window.missed_by(&member, &self.notifications, now)? {
            let key = MessageKey { thread: self.thread, seq };
            // An unavailable message is counted, but not quoted.
            let Some(row) = crate::cold::optional(tables, rows::expect(tables, &key))? else {
                missed.count += 1;
                continue;
            };
            if row.expires_at.is_some_and(|expiry| expiry <= now) {
                continue;
            }
            missed.count += 1;
            if missed.messages.len() < DIGEST_QUOTED_MAX {
                let mut message = view.message(None, key, row)?;
                // A mail would outlive a disappearing message.
                if !view.head.readable || message.expires_at.is_some() {
                    message.ciphertext = None;
                }
                missed.messages.push(message.with_card(None));
            }
        }
        Ok(missed)
    }
}

impl Rule for SetDigestWindow {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        step.shard.digest_window_ms = self.window_ms;
        // The step stores the shard's row by itself only if it wrote another row.
        let shard = step.shard.clone();
        step.put(&ShardKey, &shard);
        Ok(Outcome::done(None))
    }
}

impl Lookup for DigestWindowQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<DigestWindow, Stop> {
        Ok(DigestWindow { window_ms: rows::get(tables, &ShardKey)?.map_or(0, |shard| shard.digest_window_ms) })
    }
}
