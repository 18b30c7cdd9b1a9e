//! Requests to shards, by type: whose shard answers each, and with what.
//!
//! Owns: the table of queries and the table of commands. An entry names a request's wire tag, its type, the type of its answer,
//! its [feature](crate::feature), its routing key and, if a client determines its size, its weight in memory. Encoding, gating, routing,
//! admission and the dispatch of the state machine follow from it.
//! Must not know: how a request travels, or what comes of it.
//! Invariants: a tag stands in logs and between nodes, so it never means another request.
//!
//! Routing keys: `thread`, `user`, `reporter`, `name`, `app`, `asset`, `message`, `subject` and `job` name the member of the request that its slot
//! comes from; `webhooks` is the slot of the registry of webhooks. A request `for_shard` is about several threads or users of one shard, which its sender names.
//! It must declare its slots in [`crate::reach`].

mod commands;
mod queries;
mod target;

pub use target::{Target, UNKNOWN_THREAD};

use crate::command::{Bearer, Command, Op, ReplyBody, Retention};
use crate::ids::CommandId;
use crate::query::{Answer, Query};
use crate::slot::Slot;
use crate::wire::Wire;

/// A question to one shard, and the type of its answer.
pub trait ShardQuery: Into<Query> + Wire {
    /// What it is answered with.
    type Answer;
    /// Takes that out of an answer; `None` if it is of another kind.
    fn answer_in(answer: Answer) -> Option<Self::Answer>;
}

/// What a command does, and the type of its reply.
pub trait Operation: Into<Op> + Wire {
    /// What it is replied to with.
    type Reply: ReplyType;
}

/// A request that says itself whose shard it is for.
pub trait Routed {
    /// The slot of the thread or the user that it is about.
    fn slot(&self) -> Slot;
}

/// What a command may be replied to with.
pub trait ReplyType: Sized {
    /// Takes it out of a reply; `None` if that is of another kind.
    fn reply_in(body: ReplyBody) -> Option<Self>;
}

/// Of a command that is just done in some cases.
impl<R: ReplyType> ReplyType for Option<R> {
    fn reply_in(body: ReplyBody) -> Option<Self> {
        match body {
            ReplyBody::Done(_) => Some(None),
            body => R::reply_in(body).map(Some),
        }
    }
}

/// All of a command but its operation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommandHeader {
    /// As [`Command::id`].
    pub id: CommandId,
    /// How long the id is remembered.
    pub retention: Retention,
    /// As [`Command::body_hash`].
    pub body_hash: u64,
    /// As [`Command::bearer`].
    pub bearer: Option<Bearer>,
}

impl CommandHeader {
    /// Of a command that the cluster gives by itself, and that may be carried out twice.
    pub const INTERNAL: Self = Self { id: CommandId([0; 16]), retention: Retention::None, body_hash: 0, bearer: None };
    /// The header of acknowledgements that the leader may hold until it proposes another command. The marker is the body hash, which
    /// they do not use otherwise.
    pub const HOLDABLE: Self = Self { body_hash: 1, ..Self::INTERNAL };

    /// The whole command.
    #[must_use]
    pub fn with(self, op: impl Into<Op>) -> Command {
        let Self { id, retention, body_hash, bearer } = self;
        Command { id, retention, body_hash, nonce: 0, bearer, op: op.into() }
    }
}

impl Command {
    /// Whether these are acknowledgements with the marker of [`CommandHeader::HOLDABLE`].
    #[must_use]
    pub fn is_holdable(&self) -> bool {
        matches!(self.op, Op::Acknowledge(_)) && self.body_hash == CommandHeader::HOLDABLE.body_hash
    }
}

/// What a command did, by type.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Replied<R> {
    /// As [`crate::command::Reply::replayed`].
    pub replayed: bool,
    /// The answer.
    pub body: R,
}

/// Implements [`Routed`] by a routing key of the tables.
#[doc(hidden)]
#[macro_export]
macro_rules! routed {
    (for_shard $request:ty) => {};
    (thread $request:ty) => {
        $crate::routed!(@ $request, |request| $crate::slot::Slot::of_thread(request.thread));
    };
    (user $request:ty) => {
        $crate::routed!(@ $request, |request| $crate::slot::Slot::of_user(&request.user));
    };
    (reporter $request:ty) => {
        $crate::routed!(@ $request, |request| $crate::slot::Slot::of_user(&request.reporter));
    };
    (name $request:ty) => {
        $crate::routed!(@ $request, |request| $crate::slot::Slot::of(&request.name.0));
    };
    (app $request:ty) => {
        $crate::routed!(@ $request, |request| $crate::slot::Slot::of(&request.app.0));
    };
    (asset $request:ty) => {
        $crate::routed!(@ $request, |request| request.asset.slot());
    };
    (message $request:ty) => {
        $crate::routed!(@ $request, |request| $crate::slot::Slot::of_message(request.id));
    };
    (subject $request:ty) => {
        $crate::routed!(@ $request, |request| request.subject.slot());
    };
    (webhooks $request:ty) => {
        $crate::routed!(@ $request, |_| $crate::webhook::registry_slot());
    };
    (job $request:ty) => {
        $crate::routed!(@ $request, |request| request.id.slot());
    };
    (@ $request:ty, $slot:expr) => {
        impl $crate::request::Routed for $request {
            fn slot(&self) -> $crate::slot::Slot {
                let slot: fn(&$request) -> $crate::slot::Slot = $slot;
                slot(self)
            }
        }
    };
}
