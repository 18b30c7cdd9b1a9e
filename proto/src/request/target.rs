//! The thread, message or user that a request is routed by.
//!
//! Owns: deriving it from the routing keys of the request tables, and replacing it with an id that does not exist.
//! Must not know: why a shard hides a thread from a request.

use crate::ids::{MessageId, ThreadId, UserId};

/// An id that no thread has.
pub const UNKNOWN_THREAD: ThreadId = ThreadId([0xff; 16]);

/// What a request is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Target<'a> {
    /// One thread.
    Thread(ThreadId),
    /// One message.
    Message(MessageId),
    /// One user.
    User(&'a UserId),
    /// Anything else, such as several threads.
    Other,
}

/// Implements `target` and `with_unknown_target` for an enum of requests.
#[doc(hidden)]
#[macro_export]
macro_rules! targets {
    (@get thread $request:ident) => { $crate::request::Target::Thread($request.thread) };
    (@get message $request:ident) => { $crate::request::Target::Message($request.id) };
    (@get user $request:ident) => { $crate::request::Target::User(&$request.user) };
    (@get $key:ident $request:ident) => { $crate::request::Target::Other };
    (@clear thread $request:ident) => { $request.thread = $crate::request::UNKNOWN_THREAD };
    (@clear message $request:ident) => { $request.id = $crate::ids::MessageId(0) };
    (@clear $key:ident $request:ident) => { () };
    ($name:ident: $($variant:ident $key:ident)*) => {
        #[allow(clippy::match_same_arms, clippy::too_many_lines, reason = "each entry of the table has one arm")]
        impl $name {
            /// What the request is about.
            #[must_use]
            pub fn target(&self) -> $crate::request::Target<'_> {
                match self {
                    $(Self::$variant(_request) => $crate::targets!(@get $key _request),)*
                }
            }

            /// The same request about a thread or a message that does not exist.
            #[must_use]
            pub fn with_unknown_target(mut self) -> Self {
                match &mut self {
                    $(Self::$variant(_request) => $crate::targets!(@clear $key _request),)*
                }
                self
            }
        }
    };
}
