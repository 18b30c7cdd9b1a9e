//! Execution of client frames.
//!
//! Owns: carrying out client frames: what is charged, what is sent to which shard, and what waits for what.
//! Must not know: how frames are read, or when.
//! Invariants: nothing is done for a frame that its sender's scope or limits do not allow; sends of a thread begin in frame
//! order.

use super::super::inbound::RequestId;
use super::super::sends::{Admitted, Send};
use super::super::work::{Done, SendOutcome};
use super::Connection;
use super::Over;
use super::recorded::{ending_of_read, ending_of_send};
use crate::mailbox::CloseReason;
use crate::presence::greeting;
use crate::session::{FrameSeq, Progress};
use crate::{Realtime, encode};
use axum::http::HeaderMap;
use messenger_admission::overload::Priority;
use messenger_admission::rates::Class;
use messenger_base::api::error::ApiError;
use messenger_base::auth::{Identity, Scope};
use messenger_base::traces;
use messenger_erased::boxed;
use messenger_gateway::check_not_demoted;
use messenger_gateway::parse::send::SendRequest;
use messenger_proto::command::MessageReply;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{MessageId, ThreadId};
use messenger_proto::request::Replied;
use messenger_router::impact;
use messenger_service::actor::idempotency::{IdempotencyKey, Origin};
use messenger_service::messages;
use messenger_service::moderation::audit::Payload;
use opentelemetry::context::FutureExt;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// A send that has less time left when its turn comes is not begun: its outcome would hardly be known in time.
const LEAST: Duration = Duration::from_millis(50);
/// Rejected sends keep their place in the socket's bounded queue for this long, which limits how fast a flooding client is read.
const REJECTION_DELAY: Duration = Duration::from_secs(1);

/// Executes sends to one thread in their order, and returns one outcome for each.
async fn execute(
    node: &Realtime,
    identity: &Identity,
    thread: ThreadId,
    mut run: Vec<Send>,
) -> (Vec<SendOutcome>, Admitted) {
    let least = tokio::time::Instant::now() + LEAST;
    // Deadlines increase along a run.
    let late = run.iter().take_while(|send| send.until < least).count();
    let timed_out = |_| Err(Refusal::new(ErrorCode::Unavailable, "the request timed out behind earlier sends"));
    let mut outcomes = Vec::with_capacity(run.len());
    outcomes.extend(run.drain(..late).map(timed_out));
    let Some(first) = run.first() else { return (outcomes, Admitted::InTime) };
    let (actor, rates, hook) = (node.actor(identity, first.until), node.rates(), node.send_hook());
    let turn = match rates.enter_sends(identity, run.len(), first.arrived).await {
        Ok(turn) => turn,
        Err(overloaded) => {
            Box::pin(tokio::time::sleep(REJECTION_DELAY)).await;
            outcomes.extend(run.iter().map(|_| Err(overloaded.clone())));
            return (outcomes, Admitted::Rejected);
        }
    };
    let is_late = turn.has_waited() && first.arrived.elapsed() > Priority::Send.wait_max() / 2;
    if run.len() == 1 {
        let Send { key, draft, .. } = run.remove(0);
        outcomes.push(impact::guard(|| messages::send(actor, rates, hook, key.as_ref(), thread, draft)).await);
    } else {
        let drafts = run.into_iter().map(|send| (send.key, send.draft)).collect();
        outcomes.extend(Box::pin(messages::send_each(actor, rates, hook, thread, drafts)).await);
    }
    let failure = outcomes.last().and_then(|outcome| Some(outcome.as_ref().err()?.code));
    // These sends waited for a leader, which is not a sign of load.
    if failure == Some(ErrorCode::Unavailable) {
        turn.release();
    }
    let admitted = match failure {
        Some(ErrorCode::Overloaded) => Admitted::Rejected,
        _ if is_late => Admitted::Late,
        _ => Admitted::InTime,
    };
    (outcomes, admitted)
}

impl Connection {
    pub(super) fn answer_send(&mut self, request_id: &RequestId, outcome: Result<Replied<MessageReply>, Refusal>) {
        match outcome {
            Ok(Replied { replayed, body: MessageReply { message, duplicate } }) => {
                self.session.push(encode::sent(request_id.as_deref(), &message, replayed || duplicate));
            }
            Err(refusal) => self.refuse(request_id, &ApiError::from(refusal)),
        }
    }

    pub(super) fn refuse(&mut self, request_id: &RequestId, error: &ApiError) {
        match error.code() {
            ErrorCode::DeviceRevoked => self.mailbox.close(CloseReason::Revoked),
            ErrorCode::Suspended => self.mailbox.close(CloseReason::Suspended),
            ErrorCode::AccountDeleted => self.mailbox.close(CloseReason::Deleted),
            _ => {}
        }
        self.session.push(encode::error(request_id.as_deref(), error, self.node.now()));
    }

    pub(super) fn acknowledge(&mut self, request_id: &RequestId, frame: FrameSeq) -> Result<(), Over> {
        match self.session.ack(frame) {
            Ok(progress) => {
                self.tally.acknowledge(frame);
                if !progress.is_empty() {
                    let is_channel = |thread| self.session.is_channel(thread);
                    self.node.acks().note(&self.identity.user, &self.identity.device, &progress, is_channel);
                }
                Ok(())
            }
            Err(error) => self.strike(request_id, &ApiError::field("frame_seq", error.to_string())),
        }
    }

    pub(super) fn subscribe(&mut self, request_id: &RequestId, threads: BTreeSet<ThreadId>) {
        if self.may_ask(request_id, Class::Reads).is_err() {
            return;
        }
        let subscribed = encode::subscribed(request_id.as_deref(), threads.iter());
        self.session.narrow(threads);
        self.session.push(subscribed);
    }

    pub(super) fn may_write(&mut self, request_id: &RequestId, class: Class) -> Result<(), ErrorCode> {
        if !self.identity.scopes.contains(Scope::Write) {
            self.refuse(request_id, &ApiError::missing_scope(Scope::Write.as_str()));
            return Err(ErrorCode::MissingScope);
        }
        self.may_ask(request_id, class)
    }

    /// Charges a frame to the same limits that requests are charged to.
    pub(super) fn may_ask(&mut self, request_id: &RequestId, class: Class) -> Result<(), ErrorCode> {
        let outcome = self.node.rates().charge_frame(class, &self.identity, self.address).outcome;
        self.tally.is_paid = outcome.is_ok();
        if let Err(error) = &outcome {
            self.refuse(request_id, error);
        }
        outcome.map_err(|error| error.code())
    }

    pub(super) fn send(
        &mut self,
        request_id: RequestId,
        thread: ThreadId,
        key: Option<IdempotencyKey>,
        request: SendRequest,
        payload: Payload,
    ) {
        if let Err(code) = self.may_write(&request_id, Class::Sends) {
            self.record_refused("send", Some(payload), Some(thread), code);
            return;
        }
        if let Err(error) = check_not_demoted(self.node.router()) {
            self.refuse(&request_id, &error);
            self.record_refused("send", Some(payload), Some(thread), error.code());
            return;
        }
        let (bytes, until) = (request.size(), self.until());
        let draft = request.numbered(&self.identity.user, thread, key.as_ref()).into_draft(&self.identity.user);
        self.sends.enter(Send {
            thread,
            request_id,
            key,
            draft,
            payload,
            bytes,
            arrived: tokio::time::Instant::now(),
            until,
        });
    }

    /// Begins all sends that wait for no others.
    pub(super) fn begin_sends(&mut self) {
        while let Some(run) = self.sends.begin() {
            self.begin_run(run);
        }
    }

    /// Sends to one thread, in their order.
    fn begin_run(&mut self, mut run: Vec<Send>) {
        let Some(Send { thread, .. }) = run.first() else { return };
        let (thread, bytes) = (*thread, run.iter().map(|send| send.bytes).sum());
        let request_ids: Vec<RequestId> = run.iter_mut().map(|send| send.request_id.take()).collect();
        let records: Vec<_> = run.iter().map(|send| self.begin_record("send", send.payload, thread)).collect();
        let (node, identity) = (self.node.clone(), Arc::clone(&self.identity));
        // On a task of its own: they are sent also when their device has left meanwhile.
        let sending = self.node.tasks().spawn(boxed(async move {
            let (trace, context) = traces::enter(&HeaderMap::new(), || "send".to_owned());
            let (outcomes, admitted) = execute(&node, &identity, thread, run).with_context(context).await;
            for (record, outcome) in records.into_iter().zip(&outcomes) {
                let (ending, message) = ending_of_send(outcome);
                record.end(node.now(), ending, |record| (record.target.message, record.trace) = (message, trace));
            }
            (outcomes, admitted)
        }));
        self.work.push(Box::pin(async move {
            let panicked = || Err(Refusal::new(ErrorCode::OutcomeUnknown, "a send's task panicked"));
            let (outcomes, admitted) =
                sending.await.unwrap_or_else(|_| (request_ids.iter().map(|_| panicked()).collect(), Admitted::InTime));
            Done::Sent { thread, bytes, request_ids, outcomes, admitted }
        }));
    }

    /// Finds out who is there, behind what the device missed.
    pub(super) fn greet(&mut self, greeting: u32, threads: Vec<ThreadId>) {
        // Later lookups follow a change of blocks or privacy settings on a live connection.
        let priority = crate::turns::priority(greeting > 1);
        let (user, prefetched) = (self.identity.user.clone(), self.hints.prefetch.end());
        let lookup = greeting::greet(self.node.clone(), user, self.presence_scope(threads), prefetched, priority);
        self.work.push(Box::pin(async move { Done::Greeted(greeting, lookup.await) }));
    }

    /// Looks up the users whom a partial lookup omitted.
    pub(super) fn complete_greeting(&mut self, greeting: u32) {
        let scope = self.presence_scope(self.presence_threads());
        let lookup = greeting::complete(self.node.clone(), self.identity.user.clone(), scope);
        self.work.push(Box::pin(async move { Done::Completed(greeting, lookup.await) }));
    }

    /// The threads whose members a complete lookup covers. A watched thread that still awaits its own lookup is left to that.
    pub(super) fn presence_threads(&self) -> Vec<ThreadId> {
        let mut threads = self.session.heard_threads();
        let is_greeted = |thread| self.watched.as_ref().is_none_or(|watched| watched.is_greeted(thread));
        threads.retain(|thread| !self.session.is_channel(*thread) && is_greeted(*thread));
        threads
    }

    pub(super) fn types(&mut self, request_id: &RequestId, thread: ThreadId, stop: bool) {
        if self.may_write(request_id, Class::Writes).is_err() {
            return;
        }
        // The thread may be dormant. Only its resume shows whether it is a message request.
        if let Some(watched) = &mut self.watched
            && (!self.session.follows(thread) || (!stop && self.session.is_catching_up(thread)))
        {
            return watched.defer_typing(thread, stop);
        }
        match self.session.is_in(thread) {
            // Whoever has not accepted the thread gives no sign of itself there.
            Some(true) if self.session.is_request(thread) => {}
            Some(true) => self.hints.typing(&self.node, &self.session, &self.identity.user, thread, stop),
            Some(false) => {
                let error =
                    ApiError::new(ErrorCode::NotAMember, "Only participants can send typing indicators in a thread.");
                self.refuse(request_id, &error);
            }
            // It is not known yet, and by then it will be late.
            None => {}
        }
    }

    pub(super) fn read(&mut self, request_id: RequestId, thread: ThreadId, up_to: MessageId, payload: Payload) {
        if let Err(code) = self.may_write(&request_id, Class::Writes) {
            self.record_refused("read", Some(payload), Some(thread), code);
            return;
        }
        let (node, identity, until) = (self.node.clone(), Arc::clone(&self.identity), self.until());
        let pending = self.begin_record("read", payload, thread);
        self.note(request_id, async move {
            let outcome =
                messages::mark_read(node.actor(&identity, until), Origin::unremembered(), thread, up_to).await;
            pending.end(node.now(), ending_of_read(&outcome), |record| record.target.message = Some(up_to));
            outcome.map(drop).map_err(ApiError::from)
        });
    }

    /// Carries out what a client is told nothing of unless it fails: also when it has left meanwhile, since it will not say so
    /// again.
    fn note(
        &mut self,
        request_id: RequestId,
        noting: impl Future<Output = Result<(), ApiError>> + std::marker::Send + 'static,
    ) {
        let noted = self.node.tasks().spawn(boxed(impact::guard(|| noting)));
        self.work.push(Box::pin(async move {
            let outcome = noted.await.unwrap_or_else(|_| Err(ApiError::internal("a frame's task panicked")));
            Done::Noted { request_id, outcome }
        }));
    }

    /// What came by another way counts as delivered, too.
    pub(super) fn deliver(&mut self, request_id: RequestId, thread: ThreadId, up_to: MessageId) {
        if self.may_ask(&request_id, Class::Writes).is_err() {
            return;
        }
        let (node, identity, until) = (self.node.clone(), Arc::clone(&self.identity), self.until());
        let is_channel = self.session.is_channel(thread);
        self.note(request_id, async move {
            let message = messages::one_of(node.actor(&identity, until), thread, up_to).await?;
            let progress = Progress { thread, delivered: message.seq, position: None };
            node.acks().note(&identity.user, &identity.device, &[progress], |_| is_channel);
            Ok(())
        });
    }
}
