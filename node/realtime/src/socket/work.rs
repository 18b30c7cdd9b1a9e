//! Futures that a connection's task drives beside its socket.
//!
//! Owns: the futures a connection's one task drives beside its socket, and what comes of them.
//! Must not know: what is done about it.

use super::inbound::RequestId;
use super::replay::Answered;
use super::sends::Admitted;
use crate::presence::greeting::Found;
use futures_util::stream::FuturesUnordered;
use messenger_admission::overload::Turn;
use messenger_base::api::error::ApiError;
use messenger_base::auth::Identity;
use messenger_integrations::streams::Appended;
use messenger_proto::command::MessageReply;
use messenger_proto::error::Refusal;
use messenger_proto::ids::{MessageId, ThreadId};
use messenger_proto::privacy::ThreadUsers;
use messenger_proto::request::Replied;
use messenger_proto::user_state::UserStateAnswer;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;

/// The futures; each is boxed, so that an idle connection holds none of their state.
pub(super) type Work = FuturesUnordered<Pin<Box<dyn Future<Output = Done> + Send>>>;

/// What came of a send.
pub(super) type SendOutcome = Result<Replied<MessageReply>, Refusal>;

/// What came of one.
#[allow(clippy::large_enum_variant)] // nearly all are sends, and each is moved once or twice
pub(super) enum Done {
    /// The connection is registered, or will be tried again elsewhere.
    Registered,
    /// The device's gaps in cold history were probed.
    Probed,
    /// The user's shard was asked.
    Indexed(Result<Box<UserStateAnswer>, Refusal>),
    /// The attempt to add a new device to its user's list has ended.
    Listed,
    /// The user is in these threads, among those that the client has named.
    Checked(Vec<ThreadId>),
    /// The streams carry these threads.
    Listening(Vec<ThreadId>),
    /// A shard has responded to a resume, with the contacts that were requested.
    Resumed(Answered, Vec<ThreadUsers>),
    /// The node has admitted the next step of the replay.
    Turn(Turn),
    /// Sends to a thread have ended that were begun together.
    Sent { thread: ThreadId, bytes: usize, request_ids: Vec<RequestId>, outcomes: Vec<SendOutcome>, admitted: Admitted },
    /// Append frames of one stream were executed together.
    Appended { at: (ThreadId, MessageId), request_ids: Vec<RequestId>, outcome: Result<Appended, Refusal> },
    /// Who is there was found out for the so manieth time.
    Greeted(u32, Found),
    /// The partial presence lookup with this number was repeated in full.
    Completed(u32, Found),
    /// A read or a delivery was noted, or not.
    Noted { request_id: RequestId, outcome: Result<(), ApiError> },
    /// The so manieth fresh token was looked at.
    Renewed { request_id: RequestId, number: u32, outcome: Result<Arc<Identity>, ApiError> },
}
