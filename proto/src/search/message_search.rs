//! Search in the messages of server-readable threads.
//!
//! Owns: the queries, their answers, and the order of results.
//! Must not know: the query syntax, the index, or how a score is computed.
//! Invariants: a [`Rank`] depends only on the query and on one message, so ranks from
//! different shards and pages are comparable. An answer contains no rank of a message that the viewer cannot read.

use crate::ids::{DeviceId, MessageId, ThreadId, UserId};
use crate::model::Message;
use std::cmp::Ordering;

/// The maximum size of a search query, in bytes.
pub const QUERY_BYTES_MAX: usize = 512;
/// The number of results in a page, unless the client sets it.
pub const RESULTS_DEFAULT: u32 = 20;
/// The value of [`Rank::score`] that the API shows as 1.
pub const SCORE_UNIT: u32 = 1_000;

crate::wire_code! {
    /// Something that a message must contain.
    pub enum Has { 1 => Attachment = "attachment", 2 => Link = "link" }
}

crate::wire_struct! {
    /// The conditions that a message must meet.
    #[derive(Default)]
    pub struct Criteria {
        /// Words, phrases and prefixes, as the user typed them. It can be empty, which matches every message.
        1 => text: String,
        /// The id of the user or the incoming webhook that wrote the message.
        2 => sender: Option<UserId>,
        /// Only messages with a greater id.
        3 => after: Option<MessageId>,
        /// Only messages with a smaller id.
        4 => before: Option<MessageId>,
        5 => has: Option<Has>,
    }
}

crate::wire_struct! {
    /// The position of a message in the results. Smaller ranks come first: higher scores, and then newer messages.
    #[derive(Copy)]
    pub struct Rank { 1 => score: u32, 2 => id: MessageId }
}

impl Ord for Rank {
    fn cmp(&self, other: &Self) -> Ordering {
        (other.score, other.id).cmp(&(self.score, self.id))
    }
}

impl PartialOrd for Rank {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

crate::wire_struct! {
    /// A range of a message's text that matches, in UTF-16 code units. `end` is exclusive.
    #[derive(Copy)]
    pub struct Highlight { 1 => start: u32, 2 => end: u32 }
}

crate::wire_struct! {
    /// A message that matches, as the viewer sees it.
    pub struct Hit { 1 => message: Message, 2 => score: u32, 3 => highlights: Vec<Highlight> }
}

impl Hit {
    /// Its position in the results.
    #[must_use]
    pub fn rank(&self) -> Rank {
        Rank { score: self.score, id: self.message.id }
    }

    /// Its score as the API shows it.
    #[must_use]
    pub fn relevance(&self) -> f64 {
        f64::from(self.score) / f64::from(SCORE_UNIT)
    }
}

crate::wire_struct! {
    /// Requests the best matches in some threads of one shard.
    pub struct SearchMessages {
        1 => viewer: UserId,
        2 => device: DeviceId,
        3 => threads: Vec<ThreadId>,
        /// The user named the thread, so it is an error if it cannot be searched. Otherwise such threads are skipped.
        4 => is_explicit: bool,
        5 => criteria: Criteria,
        /// Only results that follow this one.
        6 => after: Option<Rank>,
        /// From 1 to [`crate::limits::PAGE_MAX`].
        7 => limit: u32,
        /// If set, public channels require no membership, and a search that is not explicit covers all of them.
        8 => public: Option<PublicAccess>,
    }
}

crate::wire_struct! {
    /// What a shard needs to show its public channels to a user who has not joined them.
    pub struct PublicAccess {
        /// The users whom the viewer blocks, sorted. The shard knows the block lists only of members.
        1 => blocked: Vec<UserId>,
    }
}

crate::wire_struct! {
    /// The best matches of one shard.
    #[derive(Default)]
    pub struct SearchMessagesAnswer {
        /// In order of rank.
        1 => hits: Vec<Hit>,
        /// More results follow the last hit.
        2 => has_more: bool,
        /// Some matches may be missing.
        3 => partial: bool,
    }
}

crate::wire_struct! {
    /// Requests the readable threads of a user from the user's shard.
    pub struct ReadableThreadsQuery { 1 => user: UserId }
}

crate::wire_struct! {
    /// The readable threads of a user, in order of id.
    pub struct ReadableThreads {
        1 => threads: Vec<ThreadId>,
        /// As in [`crate::query::UserThreadsAnswer`].
        50 => is_partial: bool,
    }
}
