//! The facts about one member and one message that a thread's shard has, as the input of [`messenger_proto::decision::decide`].
//!
//! Owns: gathering them from the member's settings, snapshot, read positions and blocks, and from the message.
//! Must not know: the decision, or the facts that only the user's shard has: its switches, pause and quiet hours.
//! Invariants: only queries use this, because keyword matching depends on the build's Unicode version. The text of an encrypted
//! thread is never examined.

use super::wake;
use crate::devices::rows::member_devices::{MemberDevicesKey, MemberDevicesRow};
use crate::engine::rows;
use crate::engine::tables::{TableError, Tables};
use crate::messages::query::reply_threads;
use crate::messages::rows::followed_root::FollowedRootKey;
use crate::messages::rows::message::{MessageKey, MessageMeta};
use crate::messages::rows::message_id::MessageIdKey;
use crate::search::message_search::searched_text;
use crate::threads::rows::head::HeadRow;
use crate::threads::rows::member::MemberRow;
use crate::threads::view::View;
use messenger_proto::decision::{Facts, Level, Reply};
use messenger_proto::ids::{Millis, Seq, ThreadId, UserId};
use messenger_proto::keywords::legacy_words;
use messenger_proto::message_filter::{built_in_level, term};
use messenger_proto::wake::Notify;
use messenger_text::keywords::Text;
use std::collections::BTreeMap;

/// The amount of text after which a query searches no further messages for keywords, in bytes.
const SEARCHED_BYTES_MAX: usize = 256 << 10;

/// A member's level in a thread: the thread's own, or else the member's default for its kind.
pub(crate) fn level(head: &HeadRow, member: &MemberRow, known: Option<&MemberDevicesRow>) -> Level {
    let own = member.settings.as_ref().and_then(|settings| settings.level);
    own.or(known.and_then(|known| known.default_level)).unwrap_or(built_in_level(head.channel))
}

/// The texts of one thread's messages, which a query reads once for all members.
#[derive(Default)]
pub(crate) struct Texts {
    /// Each text as search reads it, and normalized.
    loaded: BTreeMap<Seq, Option<(String, Text)>>,
    bytes: usize,
}

impl Texts {
    /// The text of a readable message. `None` if it has none, or if [`SEARCHED_BYTES_MAX`] has been reached.
    fn get(&mut self, tables: &dyn Tables, key: MessageKey) -> Result<Option<&(String, Text)>, TableError> {
        if self.bytes < SEARCHED_BYTES_MAX && !self.loaded.contains_key(&key.seq) {
            let row = rows::get(tables, &key)?.filter(|row| row.readable);
            let searched = row.as_ref().and_then(|row| {
                let poll = row.extras.as_ref().and_then(|extras| extras.poll.as_deref());
                Some(searched_text(str::from_utf8(row.ciphertext.as_deref()?).ok()?, poll))
            });
            let text = searched.as_deref();
            self.bytes += text.map_or(0, str::len);
            self.loaded.insert(key.seq, text.map(|text| (text.to_owned(), Text::new(text))));
        }
        Ok(self.loaded.get(&key.seq).and_then(Option::as_ref))
    }

    /// The terms under which a channel may index the keywords in a message, including keywords that have not been upgraded.
    pub(crate) fn terms(&mut self, tables: &dyn Tables, key: MessageKey) -> Result<Vec<u64>, TableError> {
        let Some((sent, text)) = self.get(tables, key)? else { return Ok(Vec::new()) };
        Ok(text.terms().iter().copied().chain(legacy_words(sent).iter().map(String::as_str).map(term)).collect())
    }
}

/// A member whom messages may notify.
pub(crate) struct Recipient<'a> {
    pub(crate) view: View<'a>,
    /// How far the member has read the thread.
    pub(crate) read: Seq,
    level: Level,
    keywords: Vec<Text>,
    muted: bool,
}

impl<'a> Recipient<'a> {
    /// `None` unless the user is a member who may see the thread.
    pub(crate) fn find(
        tables: &'a dyn Tables,
        thread: ThreadId,
        user: &UserId,
        now: Millis,
    ) -> Result<Option<Self>, TableError> {
        let Some(view) = View::find(tables, thread, user)? else { return Ok(None) };
        let known = rows::get(tables, &MemberDevicesKey { thread, user: user.clone() })?;
        Ok(Some(Self {
            read: wake::read_seq(tables, thread, user, &view.member)?,
            level: level(&view.head, &view.member, known.as_ref()),
            keywords: known.iter().flat_map(|known| &known.keywords).map(|keyword| Text::new(&keyword.text)).collect(),
            muted: view.member.settings.as_ref().is_some_and(|settings| settings.muted_until > Some(now)),
            view,
        }))
    }

    /// The facts about a message. `None` if it is a control message, a silent system message or the member's own, or if the member has
    /// read it or may not see it. A deleted message has facts too, so that its notification can be withdrawn.
    pub(crate) fn facts(&self, seq: Seq, meta: &MessageMeta, texts: &mut Texts) -> Result<Option<Facts>, TableError> {
        let (view, user) = (&self.view, self.view.visibility.viewer());
        let is_read = seq <= self.read && meta.root().is_none();
        let never_notifies = meta.control || (meta.is_system() && meta.notify == Some(Notify::Silent));
        if never_notifies || is_read || meta.is_written_by(user) || !view.member.sees(seq) {
            return Ok(None);
        }
        if view.visibility.hides(view.tables, &meta.sender, seq)? {
            return Ok(None);
        }
        let mut reply = Reply::No;
        if let Some(id) = meta.root() {
            let root = rows::expect(view.tables, &MessageIdKey { id })?.seq;
            let state = rows::get(view.tables, &FollowedRootKey { thread: view.id, user: user.clone(), root })?;
            let state = state.unwrap_or_default();
            reply = if state.following && view.sees(root)? { Reply::Followed } else { Reply::Unfollowed };
            // As in the inbox, reading the thread does not read the replies that the member follows.
            let read_in_thread = reply == Reply::Unfollowed && seq <= self.read;
            if read_in_thread || seq <= reply_threads::read_up_to(view, root, &state) {
                return Ok(None);
            }
        }
        let mentioned = meta.mentions(user);
        Ok(Some(Facts {
            level: self.level,
            reply,
            mentioned,
            keyword: self.has_keyword(seq, meta, texts)?,
            muted: self.muted,
            // A new member of a team shares no thread with the colleague who adds them to a channel.
            request: view.member.is_request() && !(view.head.channel && mentioned),
            ..Facts::ordinary(meta.notify.unwrap_or_default())
        }))
    }

    fn has_keyword(&self, seq: Seq, meta: &MessageMeta, texts: &mut Texts) -> Result<bool, TableError> {
        if self.keywords.is_empty() {
            return Ok(false);
        }
        // The text of a deleted message is gone, and a notification may still show it.
        if meta.deleted {
            return Ok(true);
        }
        let text = texts.get(self.view.tables, MessageKey { thread: self.view.id, seq })?;
        Ok(text.is_some_and(|(_, text)| self.keywords.iter().any(|keyword| text.contains(keyword))))
    }
}
