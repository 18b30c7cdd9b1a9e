//! Route for pages of a thread's messages.
//!
//! Owns: `GET /v1/threads/{id}/messages`: its parameters, its orders, its cursors.
//! Must not know: how messages are stored.
//! Invariants: a page goes on exactly where the last one ended; a cursor is good for the list it came from alone.

mod direct;
mod filter;

use crate::GatewayState;
use crate::parse::cursor::{CursorSeal, List, NextCursor, invalid_cursor};
use crate::parse::extract::{Caller, Params, ThreadPath};
use crate::parse::input::Complaint;
use crate::routes::devices::backup_device;
use crate::routes::operation::{
    CURSOR, Operation, PAGE_SIZE, PROGRAM_READ, Parameter, Shape, UNCHANGED, parameter, success,
};
use crate::routes::respond::json_tagged;
use crate::routing::on;
use axum::extract::State;
use axum::http::{HeaderMap, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::time;
use messenger_base::api::view::MessageView;
use messenger_base::auth::Identity;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{MessageId, Millis, Seq, ThreadId};
use messenger_proto::model::Message;
use messenger_proto::query::{HistoryRange, IdBound, SeqBound, TimeBound};
use messenger_proto::replies::HistoryFilter;
use messenger_proto::slot::Slot;
use messenger_service::actor::idempotency::BodyHash;
use messenger_service::messages::history as use_cases;
use schemars::{JsonSchema, json_schema};
use serde::Serialize;

/// What comes first, and so where a list goes on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Order {
    Newest,
    Oldest,
    OldestChange,
}

impl Order {
    fn code(self) -> u8 {
        match self {
            Self::Newest => 0,
            Self::Oldest => 1,
            Self::OldestChange => 2,
        }
    }

    fn of_code(code: u8) -> Option<Self> {
        [Self::Newest, Self::Oldest, Self::OldestChange].into_iter().find(|order| order.code() == code)
    }
}

/// Where a list begins, as its parameters say.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Start {
    End,
    Before(MessageId),
    SinceMessage(MessageId),
    SinceTime(Millis),
    ChangedSince(Seq),
}

impl Start {
    fn order(self) -> Order {
        match self {
            Self::End | Self::Before(_) => Order::Newest,
            Self::SinceMessage(_) | Self::SinceTime(_) => Order::Oldest,
            Self::ChangedSince(_) => Order::OldestChange,
        }
    }

    fn range(self) -> HistoryRange {
        match self {
            Self::End => HistoryRange::NewestBefore(SeqBound { seq: Seq(0) }),
            Self::Before(id) => HistoryRange::NewestBeforeMessage(IdBound { id }),
            Self::SinceMessage(id) => HistoryRange::OldestAfterMessage(IdBound { id }),
            Self::SinceTime(at) => HistoryRange::OldestAfterTime(TimeBound { at }),
            Self::ChangedSince(seq) => HistoryRange::ChangedAfter(SeqBound { seq }),
        }
    }

    /// A number that tells this list from the others of the thread.
    fn list(self) -> u64 {
        let mut hash = BodyHash::new("history");
        let (kind, bound) = match self {
            Self::End => (0, 0),
            Self::Before(id) => (1, id.0),
            Self::SinceMessage(id) => (2, id.0),
            Self::SinceTime(at) => (3, u128::from(at.0)),
            Self::ChangedSince(seq) => (4, u128::from(seq.0)),
        };
        hash.integer(kind);
        hash.bytes(&bound.to_be_bytes());
        hash.finish()
    }
}

/// The optional bounds of a list.
#[derive(Debug, Clone, Copy)]
struct Bounds {
    start: Option<Start>,
    /// The id before which an oldest-first list ends.
    until: Option<MessageId>,
    filter: Option<HistoryFilter>,
}

/// Where a page begins: what a cursor holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Place {
    order: Order,
    list: u64,
    seq: Seq,
    until: Option<MessageId>,
}

impl Place {
    fn bytes(self) -> Vec<u8> {
        let mut bytes = vec![self.order.code()];
        bytes.extend_from_slice(&self.list.to_be_bytes());
        bytes.extend_from_slice(&self.seq.0.to_be_bytes());
        bytes.extend(self.until.into_iter().flat_map(|until| until.0.to_be_bytes()));
        bytes
    }

    fn of_bytes(bytes: &[u8]) -> Option<Self> {
        let (code, rest) = bytes.split_first()?;
        let (list, rest) = rest.split_first_chunk()?;
        let (seq, rest) = rest.split_first_chunk()?;
        let until = if rest.is_empty() { None } else { Some(MessageId(u128::from_be_bytes(rest.try_into().ok()?))) };
        let order = Order::of_code(*code)?;
        Some(Self { order, list: u64::from_be_bytes(*list), seq: Seq(u64::from_be_bytes(*seq)), until })
    }

    fn range(self) -> HistoryRange {
        let bound = SeqBound { seq: self.seq };
        match self.order {
            Order::Newest => HistoryRange::NewestBefore(bound),
            Order::Oldest => HistoryRange::OldestAfter(bound),
            Order::OldestChange => HistoryRange::ChangedAfter(bound),
        }
    }
}

const A_MESSAGE_OR_TIME: &str =
    r"^([0-7][0-9A-HJKMNP-TV-Za-hjkmnp-tv-z]{25}|\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d))$";

const OTHER_THREAD: &str = "must be the id of a message in this thread";

pub(crate) const OPERATIONS: &[Operation] = &[OPERATION, direct::OPERATION];

const OPERATION: Operation = Operation {
    path: "/v1/threads/{thread_id}/messages",
    handler: |method| on(method, history),
    id: "listMessages",
    tag: "messages",
    summary: "List messages",
    about: "Returns a thread's messages, newest first. With `since`, they are returned oldest first; with \
        `changed_since`, in order of their latest change. Specify at most one of `before`, `since` and \
        `changed_since`. `until` can be used alone or with `since`. Specify at most one of the filters `root_id`, \
        `replies` and `media`, and none with `changed_since`.",
    query: &[
        PAGE_SIZE,
        CURSOR,
        filter::ROOT,
        filter::REPLIES,
        filter::MEDIA,
        parameter::<MessageId>("before", "Return messages before this message, newest first."),
        Parameter {
            name: "since",
            about: "Return messages after this message id or RFC 3339 timestamp, oldest first.",
            shape: Shape::inline(|_| json_schema!({ "type": "string", "pattern": A_MESSAGE_OR_TIME })),
            is_required: false,
        },
        Parameter {
            name: "until",
            about: "Return messages before this message id or RFC 3339 timestamp.",
            shape: Shape::inline(|_| json_schema!({ "type": "string", "pattern": A_MESSAGE_OR_TIME })),
            is_required: false,
        },
        Parameter {
            name: "changed_since",
            about: "Return messages sent or changed after this sequence number, oldest change first. To continue \
                later, save the thread's `last_seq` before you request the first page.",
            shape: Shape::inline(|_| json_schema!({ "type": "integer", "format": "int64", "minimum": 0 })),
            is_required: false,
        },
        backup_device::PARAMETER,
    ],
    successes: &[success::<Page>(200, "A page of messages."), UNCHANGED],
    errors: &[E::NotFound, E::NotAMember, E::InvalidCursor],
    ..PROGRAM_READ
};

/// A page of messages.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "MessagePage")]
struct Page<'a> {
    messages: Vec<MessageView<'a>>,
    next_cursor: NextCursor,
}

/// `GET /v1/threads/{id}/messages`
pub(crate) async fn history(
    State(state): State<GatewayState>,
    Caller(viewer): Caller,
    path: ThreadPath,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let mut params = Params::of(&uri)?;
    let thread = path.among(&mut params);
    let limit = params.page_size();
    let cursor = params.take("cursor", |text| Ok(text.to_owned()));
    let bounds = take_bounds(&mut params, thread);
    let viewer = backup_device::viewer(viewer, &mut params)?;
    let thread = params.finish_with(thread)?;
    let (messages, next_cursor) = read_page(&state, &viewer, thread, bounds, cursor, limit).await?;
    let size = 128 + messages.iter().map(MessageView::size_hint).sum::<usize>();
    let messages = messages.iter().map(MessageView::of).collect();
    json_tagged(&state, &headers, &Page { messages, next_cursor }, size)
}

/// Reads the page that the query string of `uri` describes.
pub(crate) async fn find(
    state: &GatewayState,
    viewer: &Identity,
    thread: ThreadId,
    uri: &Uri,
    limit: u32,
) -> Result<(Vec<Message>, Option<String>), ApiError> {
    let mut params = Params::of(uri)?;
    let cursor = params.take("cursor", |text| Ok(text.to_owned()));
    let bounds = take_bounds(&mut params, Some(thread));
    params.finish()?;
    let (messages, NextCursor(next)) = read_page(state, viewer, thread, bounds, cursor, limit).await?;
    Ok((messages, next))
}

/// Reads the first page of a list, or the page that a cursor leads to.
async fn read_page(
    state: &GatewayState,
    viewer: &Identity,
    thread: ThreadId,
    Bounds { start, until, filter }: Bounds,
    cursor: Option<String>,
    limit: u32,
) -> Result<(Vec<Message>, NextCursor), ApiError> {
    let seal = CursorSeal::new(&state.secret()?, &viewer.user, List::Messages(thread));
    let (range, order, list, until, filter) = match cursor {
        None => {
            let start = start.unwrap_or(Start::End);
            (start.range(), start.order(), start.list(), until, filter)
        }
        Some(cursor) => {
            let bytes = seal.open(&cursor)?;
            let (kept, position) = filter::split(&bytes).ok_or_else(invalid_cursor)?;
            let place = Place::of_bytes(position).ok_or_else(invalid_cursor)?;
            // The cursor says all there is to say, so the parameters may be left out, but must not say otherwise.
            let is_same = |start: Start| {
                // `until` without `since` reads as `Before`.
                place.until.is_some_and(|id| start == Start::Before(id)) || start.list() == place.list
            };
            if !start.is_none_or(is_same)
                || (until.is_some() && until != place.until)
                || (filter.is_some() && filter != kept)
            {
                return Err(invalid_cursor());
            }
            (place.range(), place.order, place.list, place.until, kept)
        }
    };
    let actor = state.actor(viewer);
    let answer = match until {
        Some(until) => use_cases::page_until(actor, thread, (range, filter), until, limit).await?,
        None => use_cases::page(actor, thread, (range, filter), limit).await?,
    };
    let next =
        answer.next.map(|seq| seal.seal(&[filter::prefix(filter), Place { order, list, seq, until }.bytes()].concat()));
    Ok((answer.messages, NextCursor(next)))
}

fn take_bounds(params: &mut Params, thread: Option<ThreadId>) -> Bounds {
    let start = take_start(params, thread);
    let until = params.take("until", |text| until(text, thread));
    let filter = filter::take(params, thread);
    if filter.is_some() && matches!(start, Some(Start::ChangedSince(_))) {
        params.complain("changed_since", "must not be given together with root_id, replies or media");
    }
    match start {
        None => Bounds { start: until.map(Start::Before), until: None, filter },
        Some(given) => {
            if until.is_some() && given.order() != Order::Oldest {
                params.complain("until", "must not be given together with before or changed_since");
            }
            Bounds { start, until, filter }
        }
    }
}

/// Message ids are held against the thread, if that is known.
fn take_start(params: &mut Params, thread: Option<ThreadId>) -> Option<Start> {
    let starts = [
        ("before", params.take("before", |text| message_of(text, thread).map(Start::Before))),
        ("since", params.take("since", |text| since(text, thread))),
        ("changed_since", params.take("changed_since", changed_since)),
    ];
    let mut given = starts.into_iter().filter_map(|(name, start)| start.map(|start| (name, start)));
    let first = given.next();
    for (name, _) in given {
        params.complain(name, "must not be given together with before or since");
    }
    first.map(|(_, start)| start)
}

fn message_of(text: &str, thread: Option<ThreadId>) -> Result<MessageId, Complaint> {
    let id: MessageId = text.parse().map_err(|_| "must be a message id")?;
    let fits = thread.is_none_or(|thread| id.slot() == Slot::of_thread(thread));
    if fits { Ok(id) } else { Err(OTHER_THREAD.into()) }
}

fn since(text: &str, thread: Option<ThreadId>) -> Result<Start, Complaint> {
    if text.parse::<MessageId>().is_ok() {
        return message_of(text, thread).map(Start::SinceMessage);
    }
    time::parse(text).map(Start::SinceTime).ok_or_else(|| "must be a message id or an RFC 3339 timestamp".into())
}

/// A timestamp becomes the lowest id that a message of the thread can have at that time.
fn until(text: &str, thread: Option<ThreadId>) -> Result<MessageId, Complaint> {
    if text.parse::<MessageId>().is_ok() {
        return message_of(text, thread);
    }
    let at = time::parse(text).ok_or("must be a message id or an RFC 3339 timestamp")?;
    let at = Millis(at.0.min(MessageId::MS_MAX));
    Ok(thread.map_or(MessageId::floor(at), |thread| MessageId::new(at, Slot::of_thread(thread), 0, 0)))
}

fn changed_since(text: &str) -> Result<Start, Complaint> {
    let is_number = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    // Clients keep it in 64 bits with a sign.
    let seq = text.parse::<i64>().ok().filter(|_| is_number).and_then(|seq| u64::try_from(seq).ok());
    seq.map(|seq| Start::ChangedSince(Seq(seq))).ok_or_else(|| "must be a non-negative sequence number".into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn a_place_comes_back(code in 0u8..3, list in any::<u64>(), seq in any::<u64>(), until in any::<Option<u128>>()) {
            let place = Place { order: Order::of_code(code).unwrap(), list, seq: Seq(seq), until: until.map(MessageId) };
            prop_assert_eq!(Place::of_bytes(&place.bytes()), Some(place));
        }

        #[test]
        fn other_bytes_are_no_place(bytes in proptest::collection::vec(any::<u8>(), 0..40)) {
            let valid = matches!(bytes.len(), 17 | 33) && bytes[0] < 3;
            prop_assert_eq!(Place::of_bytes(&bytes).is_some(), valid);
        }
    }

    #[test]
    fn lists_are_told_apart() {
        let id = MessageId(7);
        let starts = [
            Start::End,
            Start::Before(id),
            Start::SinceMessage(id),
            Start::SinceTime(Millis(7)),
            Start::SinceTime(Millis(8)),
            Start::ChangedSince(Seq(7)),
        ];
        for (at, start) in starts.iter().enumerate() {
            assert!(starts[..at].iter().all(|other| other.list() != start.list()), "{start:?}");
        }
    }
}
