//! Use cases of message batches.
//!
//! Owns: sending the items of a batch in their order, either independently or atomically.
//! Must not know: what a message contains, or how a result is encoded.
//! Invariants: there is one outcome per item. An item is deduplicated exactly as a single send with the same key.

use crate::actor::Actor;
use crate::actor::idempotency::{IdempotencyKey, Origin};
use crate::messages::send_hook::SendHook;
use crate::messages::{self, Draft};
use messenger_admission::rates::Rates;
use messenger_proto::command::MessageReply;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{ClientSeq, ThreadId};
use messenger_proto::message_batch::{ATOMIC_BYTES_MAX, BatchedSend, SendMessages, SentMessage, item_at_fault};
use messenger_proto::request::Replied;
use messenger_router::impact::{self, ReportedError};
use tokio::time::Instant;

/// The result of one item.
pub type Outcome = Result<Replied<MessageReply>, Refusal>;

/// The messages to send to one thread, each with its idempotency key.
pub type Items = Vec<(Option<IdempotencyKey>, Draft)>;

/// Sends each item independently of the others. The items that succeed are stored in their order.
pub async fn send(
    actor: Actor<'_>,
    (rates, hook): (&Rates, &SendHook),
    thread: ThreadId,
    mut items: Items,
) -> Vec<Outcome> {
    let mut outcomes = Vec::with_capacity(items.len());
    while !items.is_empty() {
        if Instant::now() >= actor.deadline {
            let late = Refusal::new(ErrorCode::Unavailable, "the batch ran out of time before this item was sent");
            outcomes.extend(items.iter().map(|_| Err(late.clone())));
            break;
        }
        let rest = items.split_off(ascending(&items));
        outcomes.extend(messages::send_each(actor, rates, hook, thread, std::mem::replace(&mut items, rest)).await);
    }
    redacted(actor, outcomes)
}

/// The number of leading items that can be sent at once. A leader sorts the sends that it receives together by the numbers that the
/// client gave them, so those must ascend.
fn ascending(items: &[(Option<IdempotencyKey>, Draft)]) -> usize {
    let mut last = ClientSeq(0);
    let numbers = items.iter().map(|(_, draft)| draft.client_seq);
    numbers.take_while(|number| number.is_picked() || std::mem::replace(&mut last, *number) <= *number).count()
}

/// Stores all items in one log entry, or none. If an item is rejected, the others have [`ErrorCode::Conflict`].
///
/// # Errors
/// A refusal that concerns the whole batch: [`ErrorCode::BodyTooLarge`], or the shard's.
pub async fn send_atomically(
    actor: Actor<'_>,
    (rates, hook): (&Rates, &SendHook),
    thread: ThreadId,
    items: Items,
) -> Result<Vec<Outcome>, Refusal> {
    let count = items.len();
    let mut batch = SendMessages { thread, items: Vec::with_capacity(count) };
    let (prepared, impact) = impact::observe(|| messages::prepare_each(actor, hook, thread, items)).await;
    for (index, prepared) in prepared.into_iter().enumerate() {
        match prepared {
            Ok((header, message)) => {
                batch.items.push(BatchedSend { id: header.id, body_hash: header.body_hash, message });
            }
            Err(refusal) => return Ok(aborted(count, &(index, refusal.after(impact)))),
        }
    }
    if batch.content_size() > ATOMIC_BYTES_MAX {
        let detail = format!("The messages of an atomic batch must total at most {ATOMIC_BYTES_MAX} bytes.");
        return Err(Refusal::new(ErrorCode::BodyTooLarge, detail));
    }
    let routed = tokio::time::Instant::now();
    let sent = actor.run(Origin::unremembered(), 0, batch).await;
    rates.record_sends(std::slice::from_ref(&sent), routed);
    let stored =
        |SentMessage { message, replayed }| Ok(Replied { replayed, body: MessageReply { message, duplicate: false } });
    let outcomes = match sent {
        Ok(sent) => sent.body.items.into_iter().map(stored).collect(),
        Err(refusal) => match item_at_fault(&refusal) {
            // A temporary error is not the item's fault, and the client must retry the whole batch.
            Some(rejected) if !refusal.code.retryable() => aborted(count, &rejected),
            _ => return Err(Refusal { field: None, ..refusal }),
        },
    };
    Ok(redacted(actor, outcomes))
}

/// The outcomes of an atomic batch of `count` items in which one item was rejected.
fn aborted(count: usize, (rejected, refusal): &(usize, Refusal)) -> Vec<Outcome> {
    (0..count).map(|index| Err(if index == *rejected { refusal.clone() } else { not_stored(*rejected) })).collect()
}

/// The refusal of an item whose atomic batch failed because of the item at `index`.
#[must_use]
pub fn not_stored(index: usize) -> Refusal {
    Refusal::new(ErrorCode::Conflict, format!("The atomic batch was not stored because item {index} was rejected."))
}

/// Removes what a caller without `chat.read` must not see.
fn redacted(actor: Actor<'_>, mut outcomes: Vec<Outcome>) -> Vec<Outcome> {
    for outcome in &mut outcomes {
        match outcome {
            Ok(Replied { replayed, body }) if *replayed || body.duplicate => actor.redact_repeated(&mut body.message),
            Ok(_) => {}
            Err(refusal) => refusal.existing = refusal.existing.take().map(|other| actor.redact_message(*other).into()),
        }
    }
    outcomes
}
