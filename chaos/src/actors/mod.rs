//! Feature workloads of a run, beyond plain senders and listeners.
//!
//! Owns: one file per kind of part, each with its stage, its actors and what nodes say of it in the end.
//! Must not know: faults, or what is right.

mod audience;
pub mod blocks;
pub mod changes;
pub mod channel;
pub mod deletions;
pub mod envelopes;
pub mod expiry;
pub mod membership;
pub mod prekeys;
pub mod presence;
pub mod receipts;
pub mod reconnects;
pub mod search;
pub mod starvation;
pub mod waking;

pub use self::audience::Audience;

use crate::history::{Clock, Record, Thread};
use crate::readable::ReadableThreads;
use crate::workload::{Actor, Seed, Shape};
use messenger_tests::cluster::Endpoints;
use messenger_tests::device::Device;
use rand::RngExt;
use rand::rngs::StdRng;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

/// Everybody who does more than send and listen.
pub struct Actors {
    changes: changes::ChangeActors,
    prekeys: prekeys::PrekeyActors,
    receipts: receipts::ReceiptActors,
    blocks: blocks::BlockActors,
    membership: membership::MembershipActors,
    envelopes: envelopes::EnvelopeActors,
    expiry: expiry::ExpiryActors,
    deletions: deletions::DeletionActors,
    waking: waking::WakingActors,
    search: Option<search::SearchActors>,
    channel: Option<channel::ChannelActors>,
}

impl Actors {
    /// Sets each part's stage and begins; `threads` are of all `users`.
    pub async fn start(stage: &Stage, users: &[String], threads: &Arc<[Thread]>) -> Self {
        Self {
            // It starts first, because it creates many groups before its load begins.
            search: if stage.has_readable { Some(search::SearchActors::start(stage).await) } else { None },
            channel: if stage.has_readable { Some(channel::ChannelActors::start(stage).await) } else { None },
            changes: changes::ChangeActors::start(stage, users).await,
            prekeys: prekeys::PrekeyActors::start(stage).await,
            blocks: blocks::BlockActors::start(stage).await,
            membership: membership::MembershipActors::start(stage).await,
            envelopes: envelopes::EnvelopeActors::start(stage).await,
            expiry: expiry::ExpiryActors::start(stage).await,
            deletions: deletions::DeletionActors::start(stage).await,
            waking: waking::WakingActors::start(stage).await,
            receipts: receipts::ReceiptActors::start(stage, users, threads),
        }
    }

    /// Waits until all is done, and notes every node's word of it.
    pub async fn finish(self, stage: &Stage, record: &mut Record) {
        let reached;
        (record.changes, reached) = self.changes.finish(stage).await;
        record.keys = self.prekeys.finish(stage).await;
        record.receipts = self.receipts.finish(stage).await;
        for (user, reach) in reached {
            record.receipts.reached(&user, reach);
        }
        record.blocks = self.blocks.finish(stage).await;
        record.members = self.membership.finish(stage).await;
        record.envelopes = self.envelopes.finish(stage).await;
        record.expiry = self.expiry.finish(stage).await;
        record.devices = self.deletions.finish(stage).await;
        record.wakes = self.waking.finish().await;
        if let Some(channel) = self.channel {
            record.channel = channel.finish(stage).await;
        }
        if let Some(search) = self.search {
            record.search = search.finish(stage).await;
        }
    }
}

/// How long a run may go on for them after its last fault.
const LOAD_WITHIN: Duration = Duration::from_secs(30);

/// What every actor of a run has in common.
#[derive(Clone)]
pub struct Stage {
    /// Where it plays.
    pub cluster: Arc<Endpoints>,
    /// What it does.
    pub seed: Seed,
    /// The run's clock.
    pub clock: Clock,
    /// How long each actor rests after everything it did.
    pub rest: Duration,
    /// The threads that take `content` instead of `ciphertext`.
    pub readable: ReadableThreads,
    has_readable: bool,
    least: usize,
    stop: Arc<AtomicBool>,
    acknowledged: Arc<AtomicUsize>,
}

impl Stage {
    /// The stage of a run that begins.
    #[must_use]
    pub fn new(cluster: &Arc<Endpoints>, seed: Seed, clock: Clock, shape: Shape) -> Self {
        let Shape { rest, least, readable: has_readable, .. } = shape;
        let (readable, stop, acknowledged) = Default::default();
        Self { cluster: cluster.clone(), seed, clock, rest, readable, has_readable, least, stop, acknowledged }
    }

    /// Creates a workload's group number `n`. Encrypted and readable groups alternate, and the seed decides which kind is
    /// first, so a workload with only one group uses both kinds across rounds.
    pub async fn group(&self, n: usize, owner: &Device, title: &str, others: &[&str]) -> Thread {
        let starts_readable = self.seed.actor(Actor::ThreadKind, 0).random_bool(0.5);
        if self.has_readable && n.is_multiple_of(2) == starts_readable {
            self.readable.create(owner, title, others).await
        } else {
            owner.group(title, others).await
        }
    }

    /// Tells all actors that the load ends.
    pub fn stop(&self) {
        self.stop.store(true, Ordering::Relaxed);
    }

    /// Whether the load goes on.
    #[must_use]
    pub fn goes_on(&self) -> bool {
        !self.stop.load(Ordering::Relaxed)
    }

    /// Counts a message that was acknowledged to a sender.
    pub fn count(&self) {
        self.acknowledged.fetch_add(1, Ordering::Relaxed);
    }

    /// Waits until the run means something, which takes longer on a busy machine; no longer than that may take.
    pub async fn wait_for_some(&self) {
        let deadline = tokio::time::Instant::now() + LOAD_WITHIN;
        while self.acknowledged.load(Ordering::Relaxed) < self.least && tokio::time::Instant::now() < deadline {
            self.breathe().await;
        }
    }

    /// Between two things that one actor does, so that it is a load beside the senders and not instead of them.
    pub async fn breathe(&self) {
        tokio::time::sleep(Duration::from_millis(20) + self.rest).await;
    }

    /// The same for one that does so at random moments: after so many milliseconds, and its rest.
    pub async fn pause(&self, random: &mut StdRng, milliseconds: Range<u64>) {
        tokio::time::sleep(Duration::from_millis(random.random_range(milliseconds)) + self.rest).await;
    }
}
