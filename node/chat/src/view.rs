//! Text rendering of a conversation.
//!
//! Owns: the text of messages, receipts and notices. Pure: state and event in, lines out.
//! Must not know: terminals, but for whether colours are wanted.
//! Invariants: control characters in what others wrote are shown as such, never passed on.

use super::clock::{LocalTime, day};
use super::names::Names;
use jiff::civil::Date;
use messenger_client::e2e::{Record, RecordKind};
use messenger_client::files::MessageFile;
use messenger_client::messenger::Author;
use messenger_client::{
    Participant, PresenceFrame, ReactionFrame, ReceiptFrame, Recipient, Thread, ThreadChange, ThreadFrame, TypingFrame,
};
use messenger_proto::ids::{MessageId, UserId};
use messenger_proto::model::ReceiptKind;
use std::collections::{HashMap, HashSet, VecDeque};
use std::fmt::Write;

/// Own messages remembered for receipts.
const OWN_MAX: usize = 1000;
/// Characters of a message that a receipt quotes.
const QUOTE_MAX: usize = 30;
/// Lines after the first stand under its text.
pub(super) const INDENT: &str = "\n        ";

/// Whether to colour.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Style {
    /// ANSI colours.
    pub colours: bool,
}

impl Style {
    pub(super) fn paint(self, code: &str, text: &str) -> String {
        if self.colours { format!("\x1b[{code}m{text}\x1b[0m") } else { text.to_owned() }
    }

    pub(super) fn dim(self, text: &str) -> String {
        self.paint("2", text)
    }

    fn own(self, text: &str) -> String {
        self.paint("1;32", text)
    }

    /// A colour of its own for each name.
    pub(super) fn name(self, name: &str) -> String {
        const COLOURS: [&str; 5] = ["1;36", "1;35", "1;33", "1;34", "1;31"];
        let sum: usize = name.bytes().map(usize::from).sum();
        self.paint(COLOURS[sum % COLOURS.len()], name)
    }
}

#[derive(Debug, Clone, Copy, Default)]
struct Marks {
    delivered: MessageId,
    read: MessageId,
}

/// A conversation as one user sees it.
#[derive(Debug)]
pub struct View {
    pub(super) me: UserId,
    pub(super) style: Style,
    pub(super) clock: LocalTime,
    day: Option<Date>,
    own: VecDeque<(MessageId, String)>,
    marks: HashMap<UserId, Marks>,
    /// Who was shown to be typing, until they wrote or stopped.
    typing: HashSet<UserId>,
    there: HashMap<UserId, String>,
    /// Files on screen, each with its number.
    pub(super) files: VecDeque<(usize, MessageFile)>,
    /// What people are called.
    pub names: Names,
    /// Whether the server can read the conversation. It is then labelled as a whole, and not message by message.
    pub(super) is_readable: bool,
}

/// Text that cannot do anything to a terminal. Tabs stay, Windows line ends become plain ones, and any other control
/// character shows as `\u{fffd}`.
#[must_use]
pub(super) fn printable(text: &str) -> String {
    let hidden = |c: char| {
        (c.is_control() && !matches!(c, '\n' | '\t')) || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
    };
    let text = text.replace("\r\n", "\n");
    let text = text.strip_suffix('\r').unwrap_or(&text);
    text.chars().map(|c| if hidden(c) { '\u{fffd}' } else { c }).collect()
}

/// The same on one line.
pub(super) fn title(text: &str) -> String {
    printable(text).replace(['\n', '\t'], " ")
}

fn content(record: &Record) -> String {
    match record.kind {
        RecordKind::Encrypted | RecordKind::Plain => printable(&record.text),
        RecordKind::Unreadable => format!("(cannot be decrypted: {})", printable(&record.text)),
        RecordKind::Absent => "(not sent to this device)".into(),
        RecordKind::Deleted => "(deleted)".into(),
        RecordKind::Expired => "(disappeared)".into(),
    }
}

/// What is said about a message behind it.
fn remarks(record: &Record, names: &Names, is_readable: bool) -> String {
    let mut text = String::new();
    if record.kind == RecordKind::Plain && !is_readable {
        text.push_str(" (not encrypted)");
    }
    let is_gone = matches!(record.kind, RecordKind::Deleted | RecordKind::Expired);
    if !record.edited_at.is_empty() && !is_gone {
        text.push_str(" (edited)");
    }
    for reaction in record.reactions.iter().filter(|reaction| super::reactions::is_shown(&reaction.emoji)) {
        // Writing to a String cannot fail.
        let _ = write!(text, " [{} {}]", printable(&reaction.emoji), names.of(&reaction.by));
    }
    text
}

fn quote(text: &str) -> String {
    if text.is_empty() {
        return "a file".into();
    }
    let line = text.lines().next().unwrap_or("");
    let short: String = line.chars().take(QUOTE_MAX).collect();
    if short.len() < text.len() { format!("“{short}…”") } else { format!("“{short}”") }
}

impl View {
    /// An empty view.
    #[must_use]
    pub fn new(me: UserId, style: Style, clock: LocalTime) -> Self {
        Self {
            me,
            style,
            clock,
            day: None,
            own: VecDeque::new(),
            marks: HashMap::new(),
            typing: HashSet::new(),
            there: HashMap::new(),
            files: VecDeque::new(),
            names: Names::default(),
            is_readable: false,
        }
    }

    /// A dimmed line of the program's own; what it tells of may come from elsewhere.
    #[must_use]
    pub fn notice(&self, text: &str) -> String {
        let text: Vec<_> = text.lines().map(|line| printable(line.trim_start())).collect();
        self.style.dim(&format!("-- {}", text.join(INDENT)))
    }

    /// An own message that is not yet in the thread.
    #[must_use]
    pub fn waiting(&self, text: &str) -> String {
        let body = printable(text).trim_end().replace('\n', INDENT);
        self.style.dim(&format!("  ... you: {body} (waiting to be sent)"))
    }

    /// An own message that will not be in the thread, or perhaps not.
    #[must_use]
    pub fn unsent(&self, text: &str, perhaps: bool, why: &str) -> String {
        let perhaps = if perhaps { "possibly " } else { "" };
        self.notice(&format!("{perhaps}not sent: {}: {why}", quote(&printable(text))))
    }

    /// An own message that is sent another time.
    #[must_use]
    pub fn kept(&self, text: &str) -> String {
        self.notice(&format!("queued until you next open this chat: {}", quote(&printable(text))))
    }

    /// What stands above a conversation.
    #[must_use]
    pub fn header(&self, thread: &Thread) -> String {
        let others: Vec<_> = thread.participants.iter().map(|p| self.names.of(&p.user_id)).collect();
        let names = match &thread.title {
            Some(name) if thread.is_channel() => format!("#{}", title(name)),
            Some(name) => format!("{} ({})", title(name), others.join(", ")),
            None => others.join(", "),
        };
        let kind = if self.is_readable {
            self.style.paint(
                "1;33",
                "-- not encrypted: the server can read and search this conversation; /help lists commands",
            )
        } else {
            self.notice("your messages are end-to-end encrypted; /verify checks identities, /help lists commands")
        };
        format!("{}\n{}\n{kind}", self.style.paint("1", &names), self.notice(&format!("thread {}", thread.id)))
    }

    /// [`Self::record_by`] for a message that its sender wrote.
    pub fn record(&mut self, record: &Record) -> String {
        self.record_by(record, &Author::User)
    }

    /// A message, and the day before it if that is a new one.
    pub(super) fn record_by(&mut self, record: &Record, author: &Author) -> String {
        let mut text = String::new();
        let (date, minute) = match self.clock.read(&record.created_at) {
            Some((date, minute)) => (Some(date), minute),
            None => (None, "--:--".into()),
        };
        if let Some(date) = date.filter(|_| date != self.day) {
            self.day = Some(date);
            let _ = writeln!(text, "{}", self.notice(&day(date)));
        }
        let content = content(record);
        let own = record.sender == self.me && *author == Author::User;
        let who = if own { self.style.own("you") } else { self.style.name(&self.author_name(&record.sender, author)) };
        if *author == Author::System {
            // No text that a participant controls starts a line, so this prefix cannot be imitated.
            text.push_str("== ");
        }
        let body = content.trim_end().replace('\n', INDENT);
        let _ = write!(text, "{} {who}: {body}", self.style.dim(&minute));
        let remarks = remarks(record, &self.names, self.is_readable);
        if !remarks.is_empty() {
            text.push_str(&self.style.dim(&remarks));
        }
        self.typing.remove(&record.sender);
        if own {
            // What is shown again is known already.
            if self.last_own() < Some(record.id) {
                self.own.push_back((record.id, content));
            }
            if self.own.len() > OWN_MAX {
                self.own.pop_front();
            }
        }
        text
    }

    pub(super) fn name_of(&self, user: &UserId) -> String {
        if *user == self.me { "you".into() } else { self.names.of(user).to_owned() }
    }

    /// The name to display for the author of a message.
    pub(super) fn author_name(&self, sender: &UserId, author: &Author) -> String {
        match author {
            Author::System => "system".into(),
            Author::IncomingWebhook(name) => format!("{} (webhook)", title(name)),
            _ => self.name_of(sender),
        }
    }

    /// Reports an edit.
    #[must_use]
    pub fn edited(&self, before: &Record, after: &Record, author: &Author) -> String {
        let plain = if after.kind == RecordKind::Plain && !self.is_readable { ", not encrypted" } else { "" };
        let (who, was, is) =
            (self.author_name(&after.sender, author), quote(&content(before)), printable(&content(after)));
        self.notice(&format!("{who} changed {was} to “{}”{plain}", is.trim_end().replace('\n', INDENT)))
    }

    /// Reports that a message was deleted or has expired.
    #[must_use]
    pub fn gone(&self, before: &Record, after: &Record, author: &Author) -> String {
        let (who, at) = (self.author_name(&after.sender, author), self.clock.minute(&before.created_at));
        self.notice(&match after.kind {
            RecordKind::Expired => format!("the message from {who} at {at} has disappeared"),
            _ if *author != Author::User => format!("the message from {who} at {at} was deleted"),
            _ => format!("{who} deleted the message sent at {at}"),
        })
    }

    /// Reports that the server has lost a message, or has it again.
    pub(super) fn lost(&self, record: &Record, is_lost: bool) -> String {
        let (what, at) = (quote(&content(record)), self.clock.minute(&record.created_at));
        self.notice(&format!("the server {} {what}, sent at {at}", if is_lost { "lost" } else { "recovered" }))
    }

    /// An emoji came or went.
    #[must_use]
    pub fn reaction(&self, record: &Record, reaction: &ReactionFrame) -> String {
        let (who, emoji, what) = (self.name_of(&reaction.by), printable(&reaction.emoji), quote(&content(record)));
        self.notice(&match reaction.op.as_str() {
            "added" => format!("{who}: {emoji} on {what}"),
            _ => format!("{who} removed {emoji} from {what}"),
        })
    }

    /// Somebody begins to type; once, until they write or stop.
    pub fn typing(&mut self, typing: &TypingFrame) -> Option<String> {
        if typing.ttl_s == 0 {
            self.typing.remove(&typing.user_id);
            return None;
        }
        let is_news = typing.user_id != self.me && self.typing.insert(typing.user_id.clone());
        is_news.then(|| self.notice(&format!("{} is typing…", self.names.of(&typing.user_id))))
    }

    /// Somebody came, is away or went, if that was not known.
    pub fn presence(&mut self, there: &PresenceFrame) -> Option<String> {
        if there.user_id == self.me {
            return None;
        }
        let before = self.there.insert(there.user_id.clone(), there.status.clone());
        if before.as_ref() == Some(&there.status) || (before.is_none() && there.status == "offline") {
            return None;
        }
        let user = self.names.of(&there.user_id);
        let text = match (there.status.as_str(), &there.last_seen) {
            ("online", _) => format!("{user} is online"),
            ("away", _) => format!("{user} is away"),
            (_, Some(at)) => format!("{user} is offline, last seen {}", self.clock.minute(at)),
            (_, None) => format!("{user} is offline"),
        };
        Some(self.notice(&text))
    }

    /// What stands above messages that could not be read where they first stood.
    #[must_use]
    pub fn readable_now(&self, count: usize) -> String {
        self.notice(&match count {
            1 => "a previously unreadable message was decrypted:".to_owned(),
            _ => format!("{count} previously unreadable messages were decrypted:"),
        })
    }

    /// A receipt, if it says something new about a message of the user's own.
    pub fn receipt(&mut self, receipt: &ReceiptFrame) -> Option<String> {
        if receipt.by == self.me {
            return None;
        }
        let marks = self.marks.entry(receipt.by.clone()).or_default();
        let mark = match receipt.kind {
            ReceiptKind::Delivered => &mut marks.delivered,
            ReceiptKind::Read => &mut marks.read,
        };
        let before = std::mem::replace(mark, receipt.up_to.max(*mark));
        let covered = self.own.iter().rev().find(|(id, _)| *id <= receipt.up_to && *id > before)?;
        let (tick, verb) = match receipt.kind {
            ReceiptKind::Delivered => ("✓", "delivered to"),
            ReceiptKind::Read => ("✓✓", "read by"),
        };
        let at = self.clock.minute(&receipt.at);
        Some(self.style.dim(&format!("{at}   {tick} {verb} {}: {}", self.names.of(&receipt.by), quote(&covered.1))))
    }

    /// A change of the thread.
    #[must_use]
    pub fn change(&self, frame: &ThreadFrame) -> Option<String> {
        let called =
            |user: &str| UserId::new(user).map_or_else(|_| printable(user), |user| self.names.of(&user).to_owned());
        let text = match frame.change() {
            ThreadChange::Created => return None,
            ThreadChange::Added(user) => format!("{} joined", called(user)),
            ThreadChange::Removed(user) if user == self.me.as_str() => "you are no longer in this thread".into(),
            ThreadChange::Removed(user) => format!("{} left", called(user)),
            ThreadChange::Other(op) => format!("the thread changed: {}", printable(op)),
        };
        Some(self.notice(&text))
    }

    /// Who is in the thread, and how far each got with the user's newest message.
    #[must_use]
    pub fn who(&self, participants: &[Participant], recipients: &[Recipient]) -> String {
        let lines = participants.iter().map(|participant| {
            let name = self.names.of(&participant.user_id);
            let you = if participant.user_id == self.me { " (you)" } else { "" };
            let state = recipients.iter().find(|r| r.recipient_id == participant.user_id);
            let state = state.map_or(String::new(), |recipient| self.state(recipient));
            let there =
                self.there.get(&participant.user_id).map_or(String::new(), |status| format!(", {}", printable(status)));
            format!("  {}{you}, {}{there}{state}", self.style.name(name), printable(&participant.role))
        });
        lines.collect::<Vec<_>>().join("\n")
    }

    fn state(&self, recipient: &Recipient) -> String {
        let at =
            |time: &Option<String>| time.as_deref().map_or(String::new(), |t| format!(" at {}", self.clock.minute(t)));
        match recipient.state.as_str() {
            "READ" => format!("; ✓✓ read your last message{}", at(&recipient.read_at)),
            "DELIVERED" => format!("; ✓ received your last message{}", at(&recipient.delivered_at)),
            "FAILED" => "; ✗ your last message did not reach them".into(),
            _ => "; · your last message is not delivered yet".into(),
        }
    }

    /// The user's newest message on screen.
    #[must_use]
    pub fn last_own(&self) -> Option<MessageId> {
        self.own.back().map(|(id, _)| *id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_client::e2e::RecordReaction;
    use messenger_proto::ids::{ClientSeq, DeviceId, ThreadId};
    use proptest::prelude::*;

    fn user(name: &str) -> UserId {
        UserId::new(name).unwrap()
    }

    fn view() -> View {
        View::new(user("alice"), Style { colours: false }, LocalTime::utc())
    }

    fn message(id: u128, sender: &str, text: &str) -> Record {
        Record {
            id: MessageId(id),
            thread: ThreadId([1; 16]),
            seq: 1,
            sender: user(sender),
            sender_device: DeviceId::new("d").unwrap(),
            number: ClientSeq(1),
            created_at: "2030-01-01T10:30:00.000Z".into(),
            kind: RecordKind::Encrypted,
            text: text.into(),
            edited_at: String::new(),
            reactions: Vec::new(),
            hash: Vec::new().into(),
        }
    }

    fn receipt(kind: ReceiptKind, by: &str, up_to: u128) -> ReceiptFrame {
        let up_to = MessageId(up_to);
        ReceiptFrame { kind, thread_id: ThreadId([1; 16]), up_to, by: user(by), at: "2030-01-01T10:31:00Z".into() }
    }

    #[test]
    fn messages_show_time_sender_and_the_day_once() {
        let mut view = view();
        assert_eq!(view.record(&message(1, "bob", "hi")), "-- Tuesday, 1 January 2030\n10:30 bob: hi");
        assert_eq!(view.record(&message(2, "alice", "one\ntwo\n")), "10:30 you: one\n        two");
    }

    #[test]
    fn what_others_wrote_does_nothing_to_the_terminal() {
        let mut view = view();
        view.record(&message(1, "bob", ""));
        let shown = view.record(&message(2, "bob", "\x1b[2Jx\u{202e}\r\x07y"));
        assert_eq!(shown, "10:30 bob: \u{fffd}[2Jx\u{fffd}\u{fffd}\u{fffd}y");
    }

    #[test]
    fn tabs_and_windows_line_ends_are_shown_as_what_they_are() {
        let mut view = view();
        view.record(&message(1, "bob", ""));
        let shown = view.record(&message(2, "bob", "name\tsize\r\na\t1\r\n"));
        assert_eq!(shown, "10:30 bob: name\tsize\n        a\t1");
        assert_eq!(view.record(&message(3, "bob", "cut at its end\r")), "10:30 bob: cut at its end");
        assert_eq!(title("a\tb\r\nc"), "a b c");
    }

    #[test]
    fn what_a_node_says_does_nothing_to_the_terminal_and_looks_like_no_message() {
        let view = view();
        assert_eq!(view.notice("\x1b[1Ano\n10:31 bob: hi"), "-- \u{fffd}[1Ano\n        10:31 bob: hi");
        assert_eq!(title("a\n10:31 bob: hi"), "a 10:31 bob: hi");
    }

    #[test]
    fn what_waits_or_was_not_sent_is_told_from_messages() {
        let view = view();
        assert_eq!(view.waiting("hi\nthere"), "  ... you: hi\n        there (waiting to be sent)");
        assert_eq!(view.unsent("hi", false, "no"), "-- not sent: “hi”: no");
        assert_eq!(view.unsent("\x1b[2J", true, "who knows"), "-- possibly not sent: “\u{fffd}[2J”: who knows");
    }

    #[test]
    fn receipts_speak_of_own_messages_and_only_of_news() {
        let mut view = view();
        assert_eq!(view.receipt(&receipt(ReceiptKind::Read, "bob", 9)), None);
        view.record(&message(10, "alice", "hello"));
        view.record(&message(11, "bob", "hey"));
        let delivered = view.receipt(&receipt(ReceiptKind::Delivered, "bob", 10)).unwrap();
        assert_eq!(delivered, "10:31   ✓ delivered to bob: “hello”");
        assert_eq!(view.receipt(&receipt(ReceiptKind::Delivered, "bob", 10)), None);
        let read = view.receipt(&receipt(ReceiptKind::Read, "bob", 11)).unwrap();
        assert_eq!(read, "10:31   ✓✓ read by bob: “hello”");
        assert_eq!(view.receipt(&receipt(ReceiptKind::Read, "bob", 5)), None);
        assert_eq!(view.receipt(&receipt(ReceiptKind::Read, "alice", 20)), None);
    }

    #[test]
    fn what_is_not_a_readable_encrypted_message_says_so() {
        let mut view = view();
        view.record(&message(1, "bob", ""));
        let mut shown = |kind, text: &str| view.record(&Record { kind, ..message(2, "bob", text) });
        assert_eq!(shown(RecordKind::Plain, "hi"), "10:30 bob: hi (not encrypted)");
        assert_eq!(shown(RecordKind::Unreadable, "no\x07 key"), "10:30 bob: (cannot be decrypted: no\u{fffd} key)");
        assert_eq!(shown(RecordKind::Absent, ""), "10:30 bob: (not sent to this device)");
        assert_eq!(shown(RecordKind::Deleted, ""), "10:30 bob: (deleted)");
        assert_eq!(shown(RecordKind::Expired, ""), "10:30 bob: (disappeared)");
        let reactions =
            [":+1:", "you fool"].map(|emoji| RecordReaction { emoji: emoji.into(), by: user("alice") }).to_vec();
        let edited = Record { edited_at: "x".into(), reactions, ..message(3, "bob", "hi") };
        assert_eq!(view.record(&edited), "10:30 bob: hi (edited) [:+1: alice]");
    }

    #[test]
    fn a_system_message_and_the_post_of_a_webhook_are_not_attributed_to_their_sender() {
        let (mut view, paid) = (view(), message(2, "alice", "Paid"));
        view.record(&message(1, "bob", ""));
        assert_eq!(view.record_by(&paid, &Author::System), "== 10:30 system: Paid");
        let webhook = Author::IncomingWebhook("CI\n== 10:30 system".into());
        assert_eq!(view.record_by(&paid, &webhook), "10:30 CI == 10:30 system (webhook): Paid");
        assert_eq!(view.last_own(), None);
        let deleted = Record { kind: RecordKind::Deleted, ..paid.clone() };
        assert_eq!(view.gone(&paid, &deleted, &Author::System), "-- the message from system at 10:30 was deleted");
    }

    #[test]
    fn changes_to_messages_are_told_briefly() {
        let view = view();
        let (before, after) = (message(1, "bob", "helo"), message(1, "bob", "hello"));
        assert_eq!(view.edited(&before, &after, &Author::User), "-- bob changed “helo” to “hello”");
        let plain = Record { kind: RecordKind::Plain, ..after.clone() };
        assert_eq!(view.edited(&before, &plain, &Author::User), "-- bob changed “helo” to “hello”, not encrypted");
        let gone = |kind| view.gone(&before, &Record { kind, ..after.clone() }, &Author::User);
        assert_eq!(gone(RecordKind::Deleted), "-- bob deleted the message sent at 10:30");
        assert_eq!(gone(RecordKind::Expired), "-- the message from bob at 10:30 has disappeared");
        let reaction = |op: &str| ReactionFrame {
            thread_id: ThreadId([1; 16]),
            id: MessageId(1),
            emoji: "\x1b+".into(),
            by: user("alice"),
            op: op.into(),
        };
        assert_eq!(view.reaction(&after, &reaction("added")), "-- you: \u{fffd}+ on “hello”");
        assert_eq!(view.reaction(&after, &reaction("removed")), "-- you removed \u{fffd}+ from “hello”");
    }

    #[test]
    fn who_types_and_who_is_there_is_said_once() {
        let mut view = view();
        let typing = |ttl_s| TypingFrame { thread_id: ThreadId([1; 16]), user_id: user("bob"), ttl_s };
        assert_eq!(view.typing(&typing(5)).as_deref(), Some("-- bob is typing…"));
        assert_eq!(view.typing(&typing(5)), None);
        assert_eq!(view.typing(&typing(0)), None);
        assert!(view.typing(&typing(5)).is_some());
        view.record(&message(1, "bob", "hi"));
        assert!(view.typing(&typing(5)).is_some(), "after a message they begin anew");

        let there = |status: &str, last_seen: Option<&str>| PresenceFrame {
            user_id: user("bob"),
            status: status.into(),
            last_seen: last_seen.map(str::to_owned),
        };
        assert_eq!(view.presence(&there("offline", None)), None, "nobody missed them");
        assert_eq!(view.presence(&there("online", None)).as_deref(), Some("-- bob is online"));
        assert_eq!(view.presence(&there("online", None)), None);
        let at = Some("2030-01-01T10:31:00Z");
        assert_eq!(view.presence(&there("offline", at)).as_deref(), Some("-- bob is offline, last seen 10:31"));
    }

    #[test]
    fn colours_come_only_when_wanted() {
        let mut plain = view();
        assert!(!plain.record(&message(1, "bob", "hi")).contains('\x1b'));
        let mut coloured = View::new(user("alice"), Style { colours: true }, LocalTime::utc());
        assert!(coloured.record(&message(1, "bob", "hi")).contains("\x1b[1;"));
    }

    #[test]
    fn long_messages_are_quoted_short() {
        assert_eq!(quote("short"), "“short”");
        assert_eq!(quote("first\nsecond"), "“first…”");
        assert_eq!(quote(&"é".repeat(40)), format!("“{}…”", "é".repeat(30)));
    }

    proptest! {
        #[test]
        fn nothing_printable_holds_a_control_character(text in "(?s)([\\x00-\\x9f]|.)*") {
            prop_assert!(printable(&text).chars().all(|c| !c.is_control() || matches!(c, '\n' | '\t')));
        }
    }
}
