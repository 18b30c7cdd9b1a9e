//! The methods that read messages.
//!
//! Owns: the bounds `oldest` and `latest`, cursors, and filling a page from several queries.
//! Must not know: which messages the bot may read.
//! Invariants: a page takes a bounded number of queries and bytes, so it can be shorter than its limit.

use super::lookup::{self, HISTORY};
use super::{Call, Outcome, SlackError};
use crate::ids::Ts;
use crate::render::{self, Authors};
use messenger_proto::ids::{MessageId, Seq, ThreadId};
use messenger_proto::limits::{PAGE_BYTES_MAX, PAGE_MAX};
use messenger_proto::model::{Message, Thread};
use messenger_proto::query::{HistoryRange, IdBound, SeqBound};
use messenger_proto::replies::HistoryFilter;
use messenger_service::messages::{history, pins};
use serde_json::{Value, json};

const QUERIES_MAX: usize = 12;
/// The prefix of a cursor in the usual direction of its method.
const CURSOR: &str = "seq_";
/// The prefix of a cursor that pages forward through a channel.
const FORWARD_CURSOR: &str = "after_";

/// The messages between two positions.
struct Window {
    oldest: Option<Ts>,
    latest: Option<Ts>,
    inclusive: bool,
}

impl Window {
    fn of(call: Call<'_>) -> Result<Self, SlackError> {
        let bound = |name: &str, error: &'static str| -> Result<Option<Ts>, SlackError> {
            let text = call.args.text(name).filter(|text| !text.bytes().all(|byte| matches!(byte, b'0' | b'.')));
            text.map(|text| Ts::parse(&text).ok_or_else(|| SlackError::new(error))).transpose()
        };
        let (oldest, latest) = (bound("oldest", "invalid_ts_oldest")?, bound("latest", "invalid_ts_latest")?);
        Ok(Self { oldest, latest, inclusive: call.args.flag("inclusive") == Some(true) })
    }

    /// An id that precedes the window.
    fn start(&self, thread: ThreadId) -> Option<MessageId> {
        self.oldest?.predecessors(thread).first().copied()
    }

    fn is_too_old(&self, ts: Ts) -> bool {
        self.oldest.is_some_and(|oldest| ts < oldest || (ts == oldest && !self.inclusive))
    }

    fn is_too_new(&self, ts: Ts) -> bool {
        self.latest.is_some_and(|latest| ts > latest || (ts == latest && !self.inclusive))
    }
}

/// The prefix of the cursor, and the position after which a page continues.
fn cursor(call: Call<'_>) -> Result<Option<(&'static str, Seq)>, SlackError> {
    let parse = |text: &str| {
        [CURSOR, FORWARD_CURSOR]
            .into_iter()
            .find_map(|prefix| Some((prefix, Seq(text.strip_prefix(prefix)?.parse().ok()?))))
    };
    call.args.text("cursor").map(|text| parse(&text).ok_or_else(|| SlackError::new("invalid_cursor"))).transpose()
}

fn is_forward(range: &HistoryRange) -> bool {
    matches!(range, HistoryRange::OldestAfter(_) | HistoryRange::OldestAfterMessage(_))
}

/// A deleted message is listed only as the root of its replies.
fn is_listed(message: &Message) -> bool {
    !message.deleted || message.extras.as_ref().is_some_and(|extras| extras.replies.is_some())
}

/// Reads a channel's messages or the replies under `root`, in the direction of `range`. Also returns where to continue.
async fn read(
    call: Call<'_>,
    (thread, root): (ThreadId, Option<MessageId>),
    (mut range, window): (HistoryRange, &Window),
    limit: usize,
) -> Result<(Vec<Message>, Option<Seq>), SlackError> {
    let ascends = is_forward(&range);
    let filter = HistoryFilter { root, without_replies: root.is_none(), with_attachments: false };
    let (actor, mut found, mut bytes, mut next) = (call.actor(), Vec::<Message>::new(), 0, None);
    for _ in 0..QUERIES_MAX {
        // One more than is needed shows whether the window ends with this page.
        let size = PAGE_MAX.min((limit - found.len()) as u32 + 1);
        let page = history::page(actor, thread, (range, Some(filter)), size).await?;
        for message in page.messages {
            let ts = Ts::of(message.id);
            let (is_too_old, is_too_new) = (window.is_too_old(ts), window.is_too_new(ts));
            let has_ended = if ascends { is_too_new } else { is_too_old };
            if has_ended {
                return Ok((found, None));
            }
            if is_too_old || is_too_new || !is_listed(&message) {
                continue;
            }
            if found.len() == limit || bytes > PAGE_BYTES_MAX {
                let last = found.last().map(|last| last.seq);
                return Ok((found, last));
            }
            let converted = message.content().map_or(0, str::len) + message.card().map_or(0, str::len);
            bytes += converted.max(message.slack_source().map_or(0, str::len));
            bytes += message.content().map_or(0, render::elements_size);
            bytes += message.reactions.iter().map(|reaction| 32 * reaction.by.len()).sum::<usize>();
            found.push(message);
        }
        next = page.next;
        let Some(seq) = next else { break };
        let bound = SeqBound { seq };
        range = if ascends { HistoryRange::OldestAfter(bound) } else { HistoryRange::NewestBefore(bound) };
    }
    Ok((found, next))
}

async fn respond(call: Call<'_>, thread: &Thread, messages: Vec<Message>, next: Option<String>) -> Outcome {
    let authors = Authors::load(call.actor(), call.app(), &messages, &call.caller.base_url).await?.in_thread(thread);
    let mut messages: Vec<Value> = messages.iter().map(|message| render::message(message, &authors)).collect();
    if call.args.flag("include_all_metadata") != Some(true) {
        for metadata in messages.iter_mut().filter_map(|message| message.get_mut("metadata")) {
            *metadata = json!({ "event_type": metadata["event_type"] });
        }
    }
    let (has_more, cursor) = (next.is_some(), next.unwrap_or_default());
    Ok(json!({ "messages": messages, "has_more": has_more, "response_metadata": { "next_cursor": cursor } }))
}

/// `conversations.history`. As in Slack, `oldest` without `latest` pages forward, and each page is still newest first.
pub(super) async fn of_channel(call: Call<'_>) -> Outcome {
    let (window, limit) = (Window::of(call)?, call.args.limit(100)?);
    let thread = lookup::channel_with(call, HISTORY).await?;
    let range = match (cursor(call)?, window.latest, window.start(thread.id)) {
        (Some((FORWARD_CURSOR, seq)), ..) => HistoryRange::OldestAfter(SeqBound { seq }),
        (Some((_, seq)), ..) => HistoryRange::NewestBefore(SeqBound { seq }),
        (None, Some(latest), _) => HistoryRange::NewestBeforeMessage(IdBound { id: latest.successor(thread.id) }),
        (None, None, Some(id)) => HistoryRange::OldestAfterMessage(IdBound { id }),
        (None, None, None) => HistoryRange::NewestBefore(SeqBound { seq: Seq::default() }),
    };
    let prefix = if is_forward(&range) { FORWARD_CURSOR } else { CURSOR };
    let (mut messages, next) = read(call, (thread.id, None), (range, &window), limit).await?;
    if prefix == FORWARD_CURSOR {
        messages.reverse();
    }
    let pin_count = pins::list(call.actor(), thread.id).await?.len();
    let mut response = respond(call, &thread, messages, next.map(|seq| format!("{prefix}{seq}"))).await?;
    response["pin_count"] = pin_count.into();
    Ok(response)
}

/// `conversations.replies`. As in Slack, every page starts with the root, and the `ts` of a reply returns only that reply.
pub(super) async fn of_thread(call: Call<'_>) -> Outcome {
    let (window, limit) = (Window::of(call)?, call.args.limit(1_000)?);
    let channel = lookup::channel_with(call, HISTORY).await?;
    let thread = channel.id;
    let not_found = || SlackError::new("thread_not_found");
    let ts = Ts::parse(&call.args.required("ts")?).ok_or_else(not_found)?;
    let root = lookup::message_at(call.actor(), thread, ts).await?.filter(is_listed).ok_or_else(not_found)?;
    if lookup::root_of(&root) != root.id {
        return respond(call, &channel, vec![root], None).await;
    }
    let range = match (cursor(call)?.map(|(_, seq)| seq), window.start(thread)) {
        (None, Some(id)) => HistoryRange::OldestAfterMessage(IdBound { id }),
        (seq, _) => HistoryRange::OldestAfter(SeqBound { seq: seq.unwrap_or_default() }),
    };
    let (mut messages, next) = read(call, (thread, Some(root.id)), (range, &window), limit).await?;
    messages.insert(0, root);
    respond(call, &channel, messages, next.map(|seq| format!("{CURSOR}{seq}"))).await
}
