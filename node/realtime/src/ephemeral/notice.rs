//! A notice: an ephemeral item with the number and time of its publication.
//!
//! Owns: its conversion to and from the wire, its topics, and the order of a user's presence changes.
//! Must not know: which nodes receive it.

use messenger_proto::ephemeral::{Ephemeral, PresenceChange};
use messenger_proto::ids::{Leadership, ShardId, ThreadId};
use messenger_proto::rpc::NumberedNotice;
use messenger_router::Topic;
use std::borrow::Borrow;
use std::time::{Duration, Instant};

/// The age up to which a notice is replayed.
const RECENT: Duration = Duration::from_mins(5);

#[derive(Debug, Clone)]
pub(crate) struct Notice {
    /// See [`NumberedNotice::number`].
    pub(super) number: u64,
    pub(super) published: Instant,
    pub(super) item: Ephemeral,
}

/// Orders the presence changes of one user. A split moves a user to a higher shard, and a leadership lies within one process.
pub(super) type Rank = (ShardId, Leadership, u64);

impl Notice {
    pub(super) fn received(NumberedNotice { number, age_ms, item }: NumberedNotice) -> Self {
        let now = Instant::now();
        Self { number, published: now.checked_sub(Duration::from_millis(age_ms.into())).unwrap_or(now), item }
    }

    pub(super) fn to_wire(&self) -> NumberedNotice {
        let age_ms = u32::try_from(self.published.elapsed().as_millis()).unwrap_or(u32::MAX);
        NumberedNotice { number: self.number, age_ms, item: self.item.clone() }
    }

    pub(super) fn is_recent(&self) -> bool {
        self.published.elapsed() < RECENT
    }

    /// `None` unless it is a presence change.
    pub(super) fn rank(&self) -> Option<Rank> {
        let Ephemeral::Presence(change) = &self.item else { return None };
        Some((change.shard, change.leadership(), self.number))
    }

    /// The topics whose listeners need it.
    pub(super) fn topics(&self) -> Vec<Topic> {
        match &self.item {
            Ephemeral::Typing(typing) => vec![Topic::Thread(typing.thread)],
            Ephemeral::Chunk(chunk) => vec![Topic::Thread(chunk.thread)],
            Ephemeral::Presence(change) => {
                let threads = change.threads.iter().copied().map(Topic::Thread);
                threads.chain([Topic::Presence(change.of.user.clone())]).collect()
            }
            Ephemeral::Privacy(change) => vec![Topic::User(change.user.clone())],
            Ephemeral::Block(change) => vec![Topic::User(change.user.clone()), Topic::User(change.other.clone())],
        }
    }

    /// A copy in which a presence change lists only these threads.
    pub(super) fn narrowed(&self, threads: Vec<ThreadId>) -> Self {
        let Ephemeral::Presence(change) = &self.item else { return self.clone() };
        let change = PresenceChange { threads, of: change.of.clone(), away: change.away.clone(), ..*change };
        Self { item: Ephemeral::Presence(change), ..*self }
    }
}

impl Borrow<Ephemeral> for Notice {
    fn borrow(&self) -> &Ephemeral {
        &self.item
    }
}
