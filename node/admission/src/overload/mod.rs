//! Admission control: the node's single queue for client work.
//!
//! Every request, socket send and resume holds a [`Turn`] while it runs. Without overload it gets one immediately. Otherwise it waits
//! in the `queue`, and background work slows to its minimum share. If the threads are saturated too, shard leaders write fewer
//! log entries.
//!
//! Owns: waiting for a turn, the measurement of the wait before a handler, and the reports to background work.
//! Must not know: routes, frames or rate limits.
//! Invariants: a turn that is granted immediately allocates nothing. A canceled wait leaves nothing behind. No task or timer runs
//! while the node is idle.

mod lag;
mod queue;
mod resumes;
mod usage;
mod window;

pub use queue::Priority;

use messenger_proto::ids::UserId;
use messenger_raft::background::{self, Background};
use messenger_raft::blocking;
use queue::{Arrival, Grant, Queue, Request, Ticket};
use std::num::NonZeroU64;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, timeout_at};
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The interval at which waiting requests are reconsidered, because limits also change with time.
const TICK: Duration = Duration::from_millis(5);
/// A send is delayed if it takes this many times as long as a fast one, plus [`DELAY_SLACK`].
const DELAY_FACTOR: u32 = 4;
const DELAY_SLACK: Duration = Duration::from_millis(2);

/// The admission control of one node. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Admission(Arc<Mutex<State>>);

struct State {
    queue: Queue<oneshot::Sender<Turn>>,
    began: Instant,
    background: Background,
    /// An estimate of the tenth percentile of the duration of sends.
    fast_send: Option<Duration>,
    /// The last value of [`background::applied_messages`].
    applied_messages: u64,
    is_ticking: bool,
}

impl State {
    /// Makes resumes yield to sends from any node, because they compete for this node's replicas.
    fn watch_replicas(&mut self, now: Duration) {
        let applied = background::applied_messages();
        if std::mem::replace(&mut self.applied_messages, applied) != applied {
            self.queue.resumes.note_send(now);
        }
    }
}

/// The permission to run a request. Drop it when the request ends.
#[must_use]
pub struct Turn {
    admission: Admission,
    grant: Grant,
    is_measured: bool,
    has_waited: bool,
}

impl Turn {
    /// Whether the request was queued before it got this turn.
    #[must_use]
    pub fn has_waited(&self) -> bool {
        self.has_waited
    }

    /// Ends the turn without measuring it. Use this if the request does not run, or if its client determines its duration.
    pub fn release(mut self) {
        self.is_measured = false;
    }
}

impl std::fmt::Debug for Turn {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.grant.fmt(formatter)
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        let (mut state, now) = self.admission.lock();
        state.queue.finish(self.grant, self.is_measured, now);
        self.admission.notify(state, now);
    }
}

/// Removes a request from the queue if its wait is canceled.
struct Place<'a>(&'a Admission, Ticket);

impl Drop for Place<'_> {
    fn drop(&mut self) {
        self.0.lock().0.queue.leave(self.1);
    }
}

/// The user or the network that a request counts for.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Client<'a> {
    name: &'a [u8],
    tenant: Option<&'a str>,
}

impl<'a> Client<'a> {
    pub(crate) fn user(user: &'a UserId) -> Self {
        Self { name: user.as_str().as_bytes(), tenant: user.tenant_name() }
    }

    /// A client outside tenants.
    pub(crate) fn named(name: &'a [u8]) -> Self {
        Self { name, tenant: None }
    }
}

fn request(priority: Priority, client: Client<'_>, count: u32) -> Request {
    // The seeds differ, because a user outside tenants can have the name of a tenant.
    let seed = priority as u64;
    let tenant = client.tenant.and_then(|name| NonZeroU64::new(xxh3_64_with_seed(name.as_bytes(), !seed)));
    Request { priority, client: xxh3_64_with_seed(client.name, seed), tenant, count, is_paced: false }
}

impl Admission {
    pub(crate) fn new() -> Self {
        Self(Arc::new(Mutex::new(State {
            queue: Queue::new(blocking::cores()),
            began: Instant::now(),
            background: Background::default(),
            fast_send: None,
            applied_messages: background::applied_messages(),
            is_ticking: false,
        })))
    }

    /// The state and the current time, which is read under the lock so that it never decreases.
    fn lock(&self) -> (MutexGuard<'_, State>, Duration) {
        let state = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let now = state.began.elapsed();
        (state, now)
    }

    pub(crate) fn govern(&self, background: Background) {
        self.lock().0.background = background;
    }

    pub(crate) fn background(&self) -> Background {
        self.lock().0.background.clone()
    }

    /// Adds the further items of a batch to its client's usage.
    pub(crate) fn add_usage(&self, priority: Priority, client: Client<'_>, count: u32) {
        let (mut state, now) = self.lock();
        state.queue.add_usage(request(priority, client, count), now);
    }

    /// Allows for one round trip to the leader and one to a majority.
    pub(crate) fn allow_for(&self, round_trip: Duration) {
        let (mut state, _) = self.lock();
        state.queue.window.transit = 2 * round_trip;
        state.background.set_transit(2 * round_trip);
    }

    /// Waits for a turn for a request. Returns `None` if it is rejected.
    pub(crate) fn enter(&self, priority: Priority, client: Client<'_>) -> impl Future<Output = Option<Turn>> {
        self.enter_since(request(priority, client, 1), Instant::now())
    }

    /// Like [`Self::enter`], for `count` sends from a socket that arrived at `since`.
    pub(crate) fn enter_sends(
        &self,
        client: Client<'_>,
        count: u32,
        since: Instant,
    ) -> impl Future<Output = Option<Turn>> {
        self.enter_since(Request { is_paced: true, ..request(Priority::Send, client, count) }, since)
    }

    async fn enter_since(&self, request: Request, since: Instant) -> Option<Turn> {
        match self.arrive(request) {
            (Arrival::Started(grant), _) => Some(self.turn(grant)),
            (Arrival::Waiting(ticket), Some(granted)) => {
                Box::pin(self.wait(ticket, granted, since + request.priority.wait_max())).await
            }
            _ => None,
        }
    }

    pub(crate) fn rejects(&self, priority: Priority, client: Client<'_>, is_crowded: bool) -> bool {
        let (mut state, now) = self.lock();
        state.queue.rejects(request(priority, client, 1), is_crowded, now)
    }

    fn turn(&self, grant: Grant) -> Turn {
        Turn { admission: self.clone(), grant, is_measured: true, has_waited: false }
    }

    fn arrive(&self, request: Request) -> (Arrival, Option<oneshot::Receiver<Turn>>) {
        let (mut state, now) = self.lock();
        if request.priority == Priority::Resume {
            state.watch_replicas(now);
        }
        let mut granted = None;
        let arrival = state.queue.arrive(request, now, || {
            let (sender, receiver) = oneshot::channel();
            granted = Some(receiver);
            sender
        });
        if !matches!(arrival, Arrival::Started(_)) {
            state.background.record_request(true);
        }
        let must_tick = granted.is_some() || state.queue.is_shedding(now);
        let starts_ticking = must_tick && !std::mem::replace(&mut state.is_ticking, true);
        // Tasks take no time in a simulation.
        let probes = !blocking::is_here() && state.queue.starts_probe(request.count, now);
        drop(state);
        if starts_ticking {
            messenger_erased::spawn(self.clone().tick());
        }
        if probes {
            messenger_erased::spawn(self.clone().probe());
        }
        (arrival, granted)
    }

    async fn wait(&self, ticket: Ticket, granted: oneshot::Receiver<Turn>, until: Instant) -> Option<Turn> {
        let (_place, queued) = (Place(self, ticket), Instant::now());
        let outcome = timeout_at(until, granted).await;
        // A send that spent most of its time behind its own thread does not show that this queue is long.
        if outcome.is_err() && queued.elapsed() >= Priority::Send.wait_max() / 2 {
            let (mut state, now) = self.lock();
            state.queue.time_out(ticket, now);
        }
        let mut turn = outcome.ok()?.ok()?;
        turn.has_waited = true;
        Some(turn)
    }

    /// Passes on the queue's decisions. The lock is released first, because a turn that has no receiver is dropped here.
    fn notify(&self, mut state: MutexGuard<'_, State>, now: Duration) {
        if state.queue.is_empty() {
            return;
        }
        let decisions: Vec<_> = std::iter::from_fn(|| state.queue.decide(now)).collect();
        drop(state);
        for (waiter, grant) in decisions {
            if let Some(Err(unused)) = grant.map(|grant| waiter.send(self.turn(grant))) {
                unused.release();
            }
        }
    }

    async fn tick(self) {
        loop {
            sleep(TICK).await;
            let (mut state, now) = self.lock();
            state.background.set_overloaded(state.queue.is_overloaded(now));
            if state.queue.is_empty() && !state.queue.is_shedding(now) {
                state.is_ticking = false;
                return;
            }
            state.watch_replicas(now);
            self.notify(state, now);
        }
    }

    /// Measures how long a task waits behind the other tasks of the runtime.
    async fn probe(self) {
        tokio::task::yield_now().await;
        let (mut state, now) = self.lock();
        let lag = state.queue.lag.end_probe(now);
        state.queue.window.lag = (state.queue.window.lag + lag) / 2;
        tracing::trace!(?lag, limit = state.queue.window.limit(now), "measured the wait for a thread");
    }

    /// Records the time from routing a send until its reply, which includes every queue on this node and on the shard's replicas.
    pub(crate) fn record_send(&self, took: Duration) {
        let (mut state, now) = self.lock();
        state.queue.resumes.note_send(now);
        let fast = state.fast_send.unwrap_or(took).max(Duration::from_micros(100));
        // The steps balance when one send in ten is faster.
        state.fast_send = Some(if took < fast { fast * 982 / 1_000 } else { fast * 1_002 / 1_000 });
        state.background.record_request(took > fast * DELAY_FACTOR + DELAY_SLACK + state.queue.window.transit);
    }
}

#[cfg(test)]
mod tests;
