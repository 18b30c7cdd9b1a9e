//! The task that reads the realtime connection.
//!
//! Owns: the connection's state, what each frame triggers, and filling gaps.
//! Must not know: how the connection is kept up, or whether the application reads events.
//! Invariants: a frame is acknowledged only after its effects are stored. A gap is acknowledged only after it was read completely,
//! or after the server has rejected the request for it with a 4xx status.

use super::outbox::AuthFailures;
use super::{Activity, Error, Event, Inner, Result, State, Task, blocking};
use crate::e2e::Reload;
use crate::live_task::ConnectionHistory;
use crate::socket::FrameDetail;
use crate::{Backoff, Gap, GapReader, Live, LiveEvent, ServerFrame};
use messenger_proto::ids::{MessageId, ThreadId};
use messenger_proto::model::ReceiptKind;
use std::collections::HashMap;
use std::sync::Arc;

/// The number of a gap's messages that are sorted together. In a longer gap, an edited message can be reported late.
const SORTED_MAX: usize = 100_000;

/// The number of threads whose last gap is remembered.
const GAPS_MAX: usize = 1_024;

/// The last gap that was read in each thread. If the connection broke meanwhile, the server repeats the gap, and only its end is read.
/// Each has the position's number of history changes, because another history can have a gap at the same `seq`.
type ReadGaps = HashMap<ThreadId, (u64, GapReader)>;

/// The retry policy of the requests that must complete before a frame is acknowledged.
pub(super) struct FrameRetries<'a> {
    inner: &'a Inner,
    backoff: Backoff,
    failures: AuthFailures,
}

impl<'a> FrameRetries<'a> {
    pub(super) fn new(inner: &'a Inner) -> Self {
        Self {
            inner,
            backoff: Backoff::new(inner.options.timeouts.task_backoff(), 1),
            failures: AuthFailures::default(),
        }
    }

    pub(super) fn reset(&mut self) {
        self.backoff.reset();
        self.failures.reset();
    }

    /// Waits and returns true if the request must be repeated, and returns false if the server rejected it. Fails if the error must
    /// end the client.
    pub(super) async fn wait(&mut self, error: Error) -> Result<bool> {
        if self.failures.allows_retry(&error)? {
            tokio::time::sleep(self.backoff.next_random().max(error.required_pause())).await;
            return Ok(true);
        }
        match error.status() {
            // The user is no longer a member, or the thread was deleted.
            Some(403 | 404) => {}
            Some(400..=499) => self.inner.events.emit(Event::Error { task: Task::Connection, error }),
            _ => return Err(error),
        }
        Ok(false)
    }
}

pub(super) async fn run(inner: Arc<Inner>, mut live: Live) {
    let (mut was_online, mut gaps) = (false, ReadGaps::new());
    // The position's number of changes, if the current connection began with a reload.
    let mut reloaded = None;
    loop {
        let next = tokio::select! {
            biased;
            () = inner.stopped.cancelled() => None,
            next = live.next_detailed() => next,
        };
        let Some((event, detail)) = next else {
            // This does nothing if the client has already stopped.
            inner.end(Error::internal());
            return live.close().await;
        };
        let mut result = Ok(());
        match event {
            LiveEvent::Connected { server, .. } => {
                reloaded = None;
                result = inner.write(|it| Ok(it.key_store.save_position()?)).await;
                inner.connected(server, std::mem::replace(&mut was_online, true));
            }
            LiveEvent::Disconnected { reason } => {
                inner.upkeep.set_caught_up(false);
                inner.set_state(State::Offline { reason });
            }
            LiveEvent::Ended(reason) => inner.end(reason.into()),
            LiveEvent::Frame(frame) => {
                if let (Some(changes), ServerFrame::Message(message)) = (reloaded, &frame) {
                    // The connection may have read this frame before the reload was stored.
                    inner.key_store.position().observe(changes, message.id);
                }
                result = match (&detail.history, &detail.json) {
                    (Some(history), Some(json)) => {
                        inner.take_reload(history, json).await.map(|changes| reloaded = Some(changes))
                    }
                    _ => inner.frame(frame, detail, &mut gaps).await,
                };
            }
        }
        if let Err(error) = result {
            inner.end(error);
            return live.abandon().await;
        }
    }
}

impl Inner {
    fn connected(&self, server: String, is_again: bool) {
        self.key_store.replays();
        // Devices may have changed while the client was offline.
        self.e2e.forget_all();
        self.upkeep.connected(is_again);
        self.outbox.hurry();
        self.set_state(State::Online { server });
    }

    /// Handles a `reload` frame, and then lets its connection carry sends.
    async fn take_reload(self: &Arc<Self>, history: &ConnectionHistory, frame: &serde_json::Value) -> Result<u64> {
        let text = |name: &str| frame[name].as_str().map(str::to_owned);
        let reload =
            Reload { presented: history.presented.changes, token: text("history"), branched_at: text("branched_at") };
        let changes = self.write(move |it| it.reload(&reload)).await?;
        Ok(*history.changes.get_or_init(|| changes))
    }

    /// Runs work that writes to the store.
    pub(super) async fn write<T: Send + 'static>(
        self: &Arc<Self>,
        work: impl FnOnce(&Arc<Self>) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        let inner = Arc::clone(self);
        blocking(move || work(&inner)).await
    }

    async fn frame(
        self: &Arc<Self>,
        frame: ServerFrame,
        FrameDetail { readable, json, .. }: FrameDetail,
        gaps: &mut ReadGaps,
    ) -> Result<()> {
        match frame {
            ServerFrame::Message(message) => self.write(move |it| it.take_message(&message, readable.as_ref())).await?,
            ServerFrame::Edit(edit) => self.write(move |it| it.take_edit(&edit, readable.as_ref())).await?,
            ServerFrame::Delete(deletion) => self.write(move |it| it.take_deletion(&deletion)).await?,
            ServerFrame::Reaction(reaction) => self.write(move |it| it.take_reaction(*reaction)).await?,
            ServerFrame::Thread(frame) => self.write(move |it| it.take_thread(*frame)).await?,
            ServerFrame::CaughtUp => self.write(|it| it.take_caught_up()).await?,
            ServerFrame::Gap(gap) => self.unless_stopped(self.fill(&gap, gaps)).await?,
            ServerFrame::Receipt(receipt) => self.events.emit(match receipt.kind {
                ReceiptKind::Delivered => Event::Delivered(*receipt),
                ReceiptKind::Read => Event::Read(*receipt),
            }),
            ServerFrame::Typing(typing) => self.events.emit(Event::Typing(*typing)),
            ServerFrame::Presence(presence) => self.events.emit(Event::Presence(*presence)),
            ServerFrame::Devices(user) => {
                self.e2e.forget(&user);
                if user == *self.key_store.user() {
                    // This adopts an account key that another device has replaced, and then checks the user's devices.
                    self.upkeep.check_keys();
                } else if matches!(self.e2e.has_warning(&user), Ok(true)) {
                    self.upkeep.recover();
                }
                self.outbox.hurry();
            }
            ServerFrame::PrekeysLow(_) => self.upkeep.refill_keys(),
            // A read marker can refer to a message that no longer exists, as after a restore.
            ServerFrame::Error { problem, .. } if problem.code == "not_found" => {}
            ServerFrame::Error { problem, .. } => {
                let error = crate::ClientError::Refused(problem).into();
                self.events.emit(Event::Error { task: Task::Connection, error });
            }
            _ => {
                let Some(json) = json else { return Ok(()) };
                if json["t"] == "metadata" {
                    return self.write(move |it| it.take_metadata(&json)).await;
                }
                if json["t"] == "changed" && json["what"] == "trust" {
                    self.upkeep.check_keys();
                }
                if json["t"] == "me" {
                    self.unless_stopped(self.apply_deletions(&json)).await?;
                }
                self.interactions.offer(&json);
                self.events.emit(Event::Other(*json));
            }
        }
        Ok(())
    }

    async fn unless_stopped(&self, work: impl Future<Output = Result<()>>) -> Result<()> {
        self.stopped.run_until_cancelled(Box::pin(work)).await.unwrap_or_else(|| Err(Error::closed()))
    }

    /// Fetches what the replay left out, including changes to stored messages.
    async fn fill(self: &Arc<Self>, gap: &Gap, gaps: &mut ReadGaps) -> Result<()> {
        let (thread, after) = (gap.thread_id, gap.after_id.as_deref().and_then(|id| id.parse::<MessageId>().ok()));
        let changes = self.key_store.position().get().changes;
        let earlier = gaps.remove(&thread).filter(|(read_in, _)| *read_in == changes).map(|(_, reader)| reader);
        let (mut reader, mut new) = (GapReader::resume(earlier, gap), Vec::new());
        let mut retries = FrameRetries::new(self);
        loop {
            match reader.next(&self.rest).await.map_err(Error::from) {
                Ok(Some(mut page)) => {
                    retries.reset();
                    page.retain(|message| message.thread_id == thread);
                    let stored = self.write(move |it| it.take_page(&page)).await?;
                    new.extend(stored.into_iter().filter(|id| Some(*id) > after));
                    self.report(Activity::GapPage);
                }
                Ok(None) => break,
                Err(error) => {
                    if !retries.wait(error).await? {
                        break;
                    }
                }
            }
            if new.len() >= SORTED_MAX {
                let ids = std::mem::take(&mut new);
                self.write(move |it| it.announce_all(thread, ids)).await?;
            }
        }
        // The gap may have included changes of members.
        self.upkeep.check_members(thread);
        if gaps.len() >= GAPS_MAX {
            gaps.clear();
        }
        gaps.insert(thread, (changes, reader));
        self.write(move |it| it.announce_all(thread, new)).await
    }
}
