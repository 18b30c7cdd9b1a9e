//! The order in which waiting requests start or are rejected.
//!
//! A request's *rank* is its client's recent usage, multiplied by a factor for its priority. The lowest rank starts first. Once a
//! request has waited for too long, here or for a thread, the queue is *shedding*: it rejects the highest ranks immediately.
//!
//! Owns: the waiting and running requests.
//! Must not know: the clock, tasks, or what a request does.
//! Invariants: nothing is rejected until shedding starts or the node is crowded. Every waiting request gets one decision,
//! unless it leaves. The limits on requests in flight and on connections bound the queue before it sheds.

use super::lag::Lag;
use super::resumes::Resumes;
use super::usage::{Usage, level_of};
use super::window::{Sample, Window};
use std::collections::BTreeMap;
use std::num::NonZeroU64;
use std::time::Duration;

/// While the queue is shedding, it holds the requests that complete in this time.
const SHEDDING_BACKLOG: Duration = Duration::from_millis(500);
/// Shedding ends this long after the last rejection.
const SHEDDING_TIME: Duration = Duration::from_secs(3);
/// With fewer requests than this, a long wait for a thread has another cause.
const LAGGING_REQUESTS_MIN: u32 = 64;
/// A client with fewer recent requests is never heavy.
const HEAVY_REQUESTS_MIN: u32 = 3;
const SHEDDING_LENGTH_MIN: usize = 16;
/// Waiting requests are rejected only if the queue is this many times too long, because rejecting one on arrival costs less.
const OVERFULL: u8 = 2;
/// A request is light if its rank is lower than the highest by this much. Ranks are logarithms, so this is a factor of 4.
const LIGHT: f64 = 2.0 * std::f64::consts::LN_2;
/// A request replaces the last one in a full queue if its rank is lower by this much, which is half of the usage.
const REPLACES: f64 = std::f64::consts::LN_2;
/// Light requests may exceed the limit by this factor, so they need not wait for heavy ones to complete.
const HEADROOM: f64 = 1.5;
/// A read ranks like a send from a client with four times the usage.
const READ_PENALTY: f64 = 2.0 * std::f64::consts::LN_2;

/// The kinds of client work that wait for admission. Consensus and acknowledgements never wait.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Priority {
    /// A message or another write.
    Send,
    /// A read.
    Read,
    /// A replay, or another step of a device that is connecting.
    Resume,
}

impl Priority {
    fn penalty(self) -> f64 {
        if self == Self::Send { 0.0 } else { READ_PENALTY }
    }

    /// The longest wait for admission.
    #[must_use]
    pub fn wait_max(self) -> Duration {
        Duration::from_secs(if self == Self::Resume { 5 } else { 2 })
    }
}

/// Requests of one client that run together.
#[derive(Debug, Clone, Copy)]
pub(super) struct Request {
    pub(super) priority: Priority,
    /// A hash of the client and the priority.
    pub(super) client: u64,
    /// A hash of the client's tenant and the priority.
    pub(super) tenant: Option<NonZeroU64>,
    pub(super) count: u32,
    /// Whether the requests come from a socket, which is read more slowly when they wait.
    pub(super) is_paced: bool,
}

/// A place in the queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Ticket {
    /// The bits of a non-negative `f64`, which have the same order as its value.
    rank: u64,
    number: u64,
}

/// A running request.
#[derive(Debug, Clone, Copy)]
pub(super) struct Grant {
    pub(super) request: Request,
    pub(super) at: Duration,
    running: u32,
}

/// The result of a request's arrival.
#[derive(Debug)]
pub(super) enum Arrival {
    Started(Grant),
    Waiting(Ticket),
    Rejected,
}

/// The queue. `W` is the handle by which a waiting request is notified.
#[derive(Debug)]
pub(super) struct Queue<W> {
    pub(super) window: Window,
    pub(super) resumes: Resumes,
    pub(super) lag: Lag,
    usage: Usage,
    requests: BTreeMap<Ticket, (Request, W)>,
    /// Resumes also need a slot, so they wait apart and never block a request.
    resuming: BTreeMap<Ticket, (Request, W)>,
    /// The total count in `requests`.
    waiting: u32,
    running: u32,
    arrivals: u64,
    highest_rank: f64,
    sheds_until: Duration,
}

impl<W> Queue<W> {
    pub(super) fn new(cores: usize) -> Self {
        Self {
            window: Window::default(),
            resumes: Resumes::new(cores),
            lag: Lag::default(),
            usage: Usage::new(),
            requests: BTreeMap::new(),
            resuming: BTreeMap::new(),
            waiting: 0,
            running: 0,
            arrivals: 0,
            highest_rank: 0.0,
            sheds_until: Duration::ZERO,
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.requests.is_empty() && self.resuming.is_empty()
    }

    pub(super) fn is_shedding(&self, now: Duration) -> bool {
        now < self.sheds_until
    }

    /// Whether requests wait or are rejected while the threads are busy.
    pub(super) fn is_overloaded(&self, now: Duration) -> bool {
        (self.waiting > 0 || self.is_shedding(now)) && self.window.is_busy()
    }

    /// Counts requests, and returns whether the caller must start a probe of the wait for a thread.
    pub(super) fn starts_probe(&mut self, count: u32, now: Duration) -> bool {
        self.lag.starts_probe(count, self.is_shedding(now), now)
    }

    /// Starts, queues or rejects a request. `waiter` is called only if it is queued.
    pub(super) fn arrive(&mut self, request: Request, now: Duration, waiter: impl FnOnce() -> W) -> Arrival {
        self.arrivals += 1;
        if self.rejects(request, false, now) {
            return Arrival::Rejected;
        }
        let levels = self.usage.after(request.client, request.tenant, request.count, now);
        let rank = levels.effective + request.priority.penalty();
        let ticket = Ticket { rank: rank.to_bits(), number: self.arrivals };
        let is_resume = request.priority == Priority::Resume;
        self.usage.store(levels);
        self.highest_rank = self.highest_rank.max(rank);
        let is_eligible = !is_resume || self.resumes.has_slot(self.window.transit, now);
        if is_eligible && self.first(now).is_none_or(|first| ticket < first) && self.has_room(ticket, now) {
            return Arrival::Started(self.start(request, now));
        }
        if is_resume {
            self.resuming.insert(ticket, (request, waiter()));
        } else {
            self.waiting += request.count;
            self.requests.insert(ticket, (request, waiter()));
        }
        Arrival::Waiting(ticket)
    }

    /// Whether a request is rejected on arrival. It then still counts toward its client's usage.
    pub(super) fn rejects(
        &mut self,
        Request { priority, client, tenant, count, is_paced }: Request,
        is_crowded: bool,
        now: Duration,
    ) -> bool {
        if self.running + self.waiting >= LAGGING_REQUESTS_MIN && self.lag.is_lasting(now) {
            self.sheds_until = now + SHEDDING_TIME;
        }
        if priority == Priority::Resume || !(is_crowded || self.is_shedding(now)) {
            return false;
        }
        let levels = self.usage.after(client, tenant, count, now);
        let rank = levels.effective + priority.penalty();
        let is_heavy = levels.effective > level_of(HEAVY_REQUESTS_MIN, now) && rank + LIGHT >= self.highest_rank;
        // A slightly lower rank does not replace the last request, because rejecting one that has been queued costs more.
        let is_last = |last: &Ticket| rank + REPLACES > f64::from_bits(last.rank);
        // A request that must wait adds no work yet. It starts with others, and they share the cost of a log entry.
        let adds_work = f64::from(self.running) < self.window.limit(now);
        // A paced request has already been parsed, so rejecting it would save the threads little.
        let is_lagging = !is_paced && (self.lag.is_swamped(now) || (adds_work && self.lag.is_slow(now)));
        let rejects = (is_heavy && (is_crowded || is_lagging))
            || (self.is_full(count, 1, now) && self.requests.keys().next_back().is_some_and(is_last));
        if rejects {
            self.usage.store(levels);
            self.sheds_until = now + SHEDDING_TIME;
        }
        rejects
    }

    pub(super) fn add_usage(&mut self, Request { client, tenant, count, .. }: Request, now: Duration) {
        if count > 0 {
            self.usage.store(self.usage.after(client, tenant, count, now));
        }
    }

    /// Whether the queue, with `more` requests, would exceed its length for shedding times `factor`.
    fn is_full(&self, more: u32, factor: u8, now: Duration) -> bool {
        self.is_shedding(now)
            && self.requests.len() + usize::from(more > 0) > usize::from(factor) * SHEDDING_LENGTH_MIN
            && f64::from(self.waiting + more) > f64::from(factor) * self.window.completed_in(SHEDDING_BACKLOG)
    }

    /// The waiting request that is next to start.
    fn first(&self, now: Duration) -> Option<Ticket> {
        if self.is_empty() {
            return None;
        }
        let resume = self.resuming.keys().next().filter(|_| self.resumes.has_slot(self.window.transit, now));
        self.requests.keys().next().into_iter().chain(resume).min().copied()
    }

    fn has_room(&self, ticket: Ticket, now: Duration) -> bool {
        let is_light = f64::from_bits(ticket.rank) + LIGHT < self.highest_rank;
        f64::from(self.running) < self.window.limit(now) * if is_light { HEADROOM } else { 1.0 }
    }

    fn start(&mut self, request: Request, now: Duration) -> Grant {
        if request.priority == Priority::Resume {
            self.resumes.start(now);
        }
        self.running += request.count;
        Grant { request, at: now, running: self.running }
    }

    /// The next waiting request that starts, or that is rejected if it has no grant.
    pub(super) fn decide(&mut self, now: Duration) -> Option<(W, Option<Grant>)> {
        if let Some(first) = self.first(now).filter(|first| self.has_room(*first, now)) {
            let (request, waiter) = self.leave(first)?;
            return Some((waiter, Some(self.start(request, now))));
        }
        if !self.is_full(0, OVERFULL, now) {
            return None;
        }
        let last = *self.requests.keys().next_back()?;
        self.leave(last).map(|(_, waiter)| (waiter, None))
    }

    /// Removes a request, if it is still waiting.
    pub(super) fn leave(&mut self, ticket: Ticket) -> Option<(Request, W)> {
        let Some((request, waiter)) = self.requests.remove(&ticket) else { return self.resuming.remove(&ticket) };
        self.waiting -= request.count;
        Some((request, waiter))
    }

    /// Removes a request that has waited for too long, and starts shedding.
    pub(super) fn time_out(&mut self, ticket: Ticket, now: Duration) -> Option<(Request, W)> {
        if self.requests.contains_key(&ticket) {
            self.sheds_until = now + SHEDDING_TIME;
        }
        self.leave(ticket)
    }

    /// Ends a running request. `is_measured` is false if its duration does not depend on the load.
    pub(super) fn finish(&mut self, Grant { request, at, running }: Grant, is_measured: bool, now: Duration) {
        if request.priority == Priority::Resume {
            self.resumes.finish(at, self.resuming.len(), self.window.transit, now);
        }
        if is_measured {
            let demand = if self.is_shedding(now) { u32::MAX } else { self.running + self.waiting };
            self.window.record(Sample { count: request.count, took: now.saturating_sub(at), running }, demand, now);
        }
        self.running -= request.count;
    }
}
