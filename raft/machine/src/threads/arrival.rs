//! Pending joins: members whose block list their thread does not have yet.
//!
//! Owns: what of a thread is not read for a user until the user's shard has answered that it joined.
//! Must not know: who waits for that answer, or how long.
//! Invariants: as long as the word of a joining is in the outbox, nothing of its thread is answered to who joined: neither
//! from that stay nor from one before it. The member snapshot comes with the command that takes the word away, so whatever is
//! read afterwards is read by the user's list; and a session follows a thread live only from where it was read.

use super::membership::is_arriving;
use crate::engine::memo::{self, ThreadReads};
use crate::engine::rows;
use crate::engine::tables::{TableError, Tables};
use crate::messages::rows::message_id::MessageIdKey;
use messenger_proto::ids::{MessageId, ThreadId, UserId};

/// Those of some threads that may be shown to a user.
pub(crate) fn shown<I>(
    tables: &dyn Tables,
    items: Vec<I>,
    user: &UserId,
    thread: impl Fn(&I) -> ThreadId,
) -> Result<Vec<I>, TableError> {
    let mut kept = Vec::with_capacity(items.len());
    for item in items {
        if has_arrived(tables, thread(&item), user)? {
            kept.push(item);
        }
    }
    Ok(kept)
}

fn has_arrived(tables: &dyn Tables, thread: ThreadId, user: &UserId) -> Result<bool, TableError> {
    if memo::recall(tables, thread, |memo| Some(memo.viewer(user)?.has_arrived)) == Some(true) {
        return Ok(true);
    }
    let reads = ThreadReads::new(tables, thread);
    let has_arrived = !is_arriving(&reads, thread, user)?;
    reads.remember(|memo| memo.update_viewer(user, |viewer| viewer.has_arrived = has_arrived));
    Ok(has_arrived)
}

/// Whether the thread of a message is not to be shown to a user yet.
pub(crate) fn is_arriving_at(tables: &dyn Tables, message: MessageId, viewer: &UserId) -> Result<bool, TableError> {
    let place = rows::get(tables, &MessageIdKey { id: message })?;
    place.map_or(Ok(false), |place| is_arriving(tables, place.thread, viewer))
}
