//! A standby's loop, which applies the primary's shipped log.
//!
//! The primary's three shards are shipped through 12:00:07, 12:00:04 and 12:00:09. The meta group's leader records the target
//! 12:00:04, sends each shard its entries from before that time, copies their files, and records 12:00:04 as the cut.
//!
//! Owns: the order of a round's steps, and what the status reports when one fails.
//! Must not know: what an entry does.
//! Invariants: the location is only read. A target is recorded before any of its entries is applied, and the shards store their
//! positions, so a new leader continues the round, and two leaders at once are harmless.

pub(super) mod demotion;
mod files;
mod inbox;
mod shipped;

pub use demotion::record_demotion;
pub use shipped::{PrimaryState, is_shipped_after, observe_primary};

use super::super::standby::run_on_all;
use super::super::store::{BackupStore, BackupStoreError};
use super::super::timelines::{Location, backup_store};
use super::progress::Progress;
use super::segments::Downloads;
use futures_util::future::try_join_all;
use inbox::Inbox;
use messenger_base::rpc::meta::MetaClient;
use messenger_proto::error::Refusal;
use messenger_proto::ids::{Millis, ShardId};
use messenger_proto::meta::{BeginSplit, ClusterState, MetaCommand};
use messenger_proto::request::CommandHeader;
use messenger_proto::standby::{FILE_CHANGES_MAX, FollowLog, FollowedShard, StandbyProgress, StandbyState};
use messenger_raft::group::host::Host;
use messenger_raft::types::META_GROUP;
use messenger_router::Router;
use messenger_storage::media::Media;
use shipped::Polled;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// The time between two reads of the primary's progress.
const POLL_EVERY: Duration = Duration::from_secs(1);
/// The time limit of a request to a shard or the meta group, and of reading the primary's progress.
const REQUEST_WITHIN: Duration = Duration::from_secs(10);
/// The time limit of a few transfers from the location.
const TRANSFER_WITHIN: Duration = Duration::from_mins(2);
/// The number of shards that apply entries concurrently.
const SHARDS_AT_ONCE: usize = 16;
/// The number of characters of a problem that the cluster record stores.
const PROBLEM_CHARS_MAX: usize = 600;
const CREATE_AGAIN: &str = "create the standby again from the primary's next backup";

/// Why a round did not end.
#[derive(Debug)]
enum Interrupted {
    /// The standby's own shards are not ready for it.
    Retry(String),
    /// An operator may have to act.
    Problem(String),
}

impl From<BackupStoreError> for Interrupted {
    fn from(error: BackupStoreError) -> Self {
        Self::Problem(error.to_string())
    }
}

impl From<Refusal> for Interrupted {
    fn from(refusal: Refusal) -> Self {
        if refusal.code.retryable() { Self::Retry(refusal.detail) } else { Self::Problem(refusal.detail) }
    }
}

fn deadline() -> Instant {
    Instant::now() + REQUEST_WITHIN
}

async fn within<T>(
    limit: Duration,
    work: impl Future<Output = Result<T, BackupStoreError>>,
) -> Result<T, BackupStoreError> {
    let silent = |_| BackupStoreError::Unusable("the backup location or file storage did not respond".into());
    timeout(limit, Box::pin(work)).await.map_err(silent)?
}

/// The parts of a node that follow the log while it leads the meta group.
pub struct Follower {
    /// The node's groups.
    pub host: Host,
    /// The standby's shards.
    pub router: Router,
    /// The standby's cluster record.
    pub meta: MetaClient,
    /// These include the primary's backup location.
    pub locations: Vec<Location>,
    /// The standby's file storage.
    pub media: Option<Media>,
}

impl Follower {
    /// Runs until it is dropped.
    pub async fn run(&self) {
        loop {
            self.wait_for_role(true).await;
            tokio::select! {
                () = Box::pin(self.lead()) => {}
                () = self.wait_for_role(false) => {}
            }
        }
    }

    async fn wait_for_role(&self, leads: bool) {
        while self.host.group(META_GROUP).is_some_and(|meta| meta.leads()) != leads {
            sleep(POLL_EVERY / 4).await;
        }
    }

    async fn lead(&self) {
        let (mut inbox, mut polled, mut settled) = (Inbox::default(), Polled::default(), None);
        loop {
            match self.step(&mut inbox, &mut polled, &mut settled).await {
                Ok(()) => {}
                Err(Interrupted::Retry(why)) => tracing::debug!(why, "the standby is waiting for its shards"),
                Err(Interrupted::Problem(why)) => {
                    (inbox, settled) = (Inbox::default(), None);
                    self.report_problem(&why).await;
                    sleep(POLL_EVERY).await;
                }
            }
            sleep(POLL_EVERY).await;
        }
    }

    /// Runs a round, unless the primary's progress equals `settled`, which left nothing to do.
    async fn step(
        &self,
        inbox: &mut Inbox,
        polled: &mut Polled,
        settled: &mut Option<Progress>,
    ) -> Result<(), Interrupted> {
        let record = self.meta.record(deadline()).await?;
        let Some(standby) = record.standby().filter(|standby| !standby.is_promoted) else { return Ok(()) };
        let store = within(REQUEST_WITHIN, backup_store(&self.locations)).await?;
        let (timeline, shipped) =
            within(REQUEST_WITHIN, shipped::read_current(&store, &record, standby, polled)).await?;
        if shipped.shards.is_empty() {
            return Err(Interrupted::Problem(
                "the primary has shipped no log: set backup.continuous = true there".into(),
            ));
        }
        if settled.as_ref() == Some(&shipped) {
            return Ok(());
        }
        let round = Round { follower: self, store: &store, record: &record, standby, timeline, shipped: &shipped };
        let is_settled = round.run(inbox).await?;
        *settled = is_settled.then_some(shipped);
        Ok(())
    }

    async fn decide(&self, command: MetaCommand) -> Result<(), Interrupted> {
        self.meta.decide(command, deadline()).await.map_err(|refusal| Interrupted::Retry(refusal.detail))
    }

    async fn report_problem(&self, why: &str) {
        let record = self.host.record().borrow().clone();
        let Some(known) = record.standby().map(|standby| &standby.progress) else { return };
        let problem: Option<String> = Some(why.replace('\n', " ").chars().take(PROBLEM_CHARS_MAX).collect());
        if known.problem != problem {
            tracing::error!(why, "the standby cannot follow its primary");
            // The next attempt reports it again.
            let _ = self.decide(MetaCommand::ReportStandby(StandbyProgress { problem, ..known.clone() })).await;
        }
    }
}

/// One attempt to reach the latest consistent cut.
struct Round<'a> {
    follower: &'a Follower,
    store: &'a BackupStore,
    record: &'a ClusterState,
    standby: &'a StandbyState,
    /// The followed timeline, as the segments name it.
    timeline: u64,
    shipped: &'a Progress,
}

fn positions(shards: &[FollowedShard]) -> Vec<u64> {
    shards.iter().map(|shard| shard.applied).collect()
}

impl Round<'_> {
    /// Returns whether nothing is left to do until the primary ships more.
    async fn run(&self, inbox: &mut Inbox) -> Result<bool, Interrupted> {
        let mut shards = run_on_all(&self.follower.router, &FollowLog::default(), deadline()).await?;
        let known = &self.standby.progress;
        let mut progress = StandbyProgress { problem: None, ..known.clone() };
        let cutoff = shipped::cutoff(self.shipped, &positions(&shards));
        if cutoff > known.cut && cutoff >= known.target {
            progress.target = cutoff;
            Box::pin(self.advance(&mut shards, inbox, &progress)).await?;
            progress.cut = cutoff;
        } else if let Some(shard) = shipped::first_gap(self.shipped, &positions(&shards)) {
            return Err(Interrupted::Problem(format!("the shipped log of shard {shard} has a gap: {CREATE_AGAIN}")));
        } else if known.cut < known.target {
            return Err(Interrupted::Problem("the shipped log does not reach the end of the current round".into()));
        }
        for (shard, state) in (0..).zip(&mut shards) {
            match self.settle_files(shard, state).await {
                Ok(()) => {}
                Err(Interrupted::Problem(why)) => {
                    progress.problem = Some(why.chars().take(PROBLEM_CHARS_MAX).collect());
                    break;
                }
                Err(retry) => return Err(retry),
            }
        }
        let has_seals = shards.iter().all(|shard| shard.is_sealed);
        let demoted_at = demotion::demoted_at(self.store, shipped::origin(self.standby));
        progress.is_sealed = has_seals && within(REQUEST_WITHIN, demoted_at).await?.is_some_and(|at| at < progress.cut);
        progress.pending_files = shards.iter().map(|shard| shard.files.len() as u32).sum();
        // A demotion can be cancelled before anything more is shipped.
        let is_settled = progress.pending_files == 0 && progress.problem.is_none() && !has_seals;
        if progress != *known {
            self.follower.decide(MetaCommand::ReportStandby(progress)).await?;
        }
        Ok(is_settled)
    }

    /// Applies the entries from before the target of `progress`.
    async fn advance(
        &self,
        shards: &mut [FollowedShard],
        inbox: &mut Inbox,
        progress: &StandbyProgress,
    ) -> Result<(), Interrupted> {
        let listing = Downloads::since(self.store, shipped::origin(self.standby), self.standby.complete_until());
        let mut downloads = inbox.unseen(within(TRANSFER_WITHIN, listing).await?);
        let source = (self.timeline, self.record.version);
        // These usually are all segments of the round, so an outage of the location rarely leaves it incomplete.
        within(TRANSFER_WITHIN, inbox.fill(&mut downloads, source, &positions(shards))).await?;
        self.follower.decide(MetaCommand::ReportStandby(progress.clone())).await?;
        loop {
            let (count, mut behind) = (shards.len(), None);
            for (first, states) in (0_u32..).step_by(SHARDS_AT_ONCE).zip(shards.chunks_mut(SHARDS_AT_ONCE)) {
                let mut feeds = Vec::new();
                for (shard, state) in (first..).zip(states) {
                    feeds.push(self.feed(shard, state, inbox, progress.target));
                }
                let results = try_join_all(feeds).await?;
                behind = behind.or(results.iter().position(|is_done| !is_done).map(|index| first as usize + index));
            }
            // Splits are repeated in the order of their children, so that each child gets the same id.
            let next = shards.iter().filter_map(|it| it.split).find(|split| split.child.0 as usize == count);
            if let Some(split) = next {
                let begin = BeginSplit { parent: split.parent, at: split.at, automatic: false };
                self.follower.decide(MetaCommand::FollowSplit(begin)).await?;
                return Err(Interrupted::Retry(format!("shard {} is splitting", split.parent)));
            }
            let applied = positions(shards);
            inbox.discard(&applied);
            let Some(shard) = behind else { return Ok(()) };
            if !within(TRANSFER_WITHIN, inbox.fill(&mut downloads, source, &applied)).await? {
                let index = applied[shard] + 1;
                let why = format!("log entry {index} of shard {shard} is damaged or was pruned: {CREATE_AGAIN}");
                return Err(Interrupted::Problem(why));
            }
        }
    }

    /// Sends a shard the downloaded entries from before `cutoff`, and returns whether those were all.
    async fn feed(
        &self,
        shard: u32,
        state: &mut FollowedShard,
        inbox: &Inbox,
        cutoff: Millis,
    ) -> Result<bool, Interrupted> {
        while state.split.is_none() {
            let last = shipped::last_entry(self.shipped, shard, state.applied);
            let (batches, are_all) = inbox.entries(shard, (state.applied, last), cutoff);
            if batches.is_empty() {
                return Ok(are_all);
            }
            if state.files.len() >= FILE_CHANGES_MAX {
                self.settle_files(shard, state).await?;
            }
            if state.files.len() >= FILE_CHANGES_MAX {
                return Err(Interrupted::Problem("the primary has not shipped the files of its messages yet".into()));
            }
            *state = self.send(shard, FollowLog { after: state.applied, batches, settled: Vec::new() }).await?;
        }
        Ok(false)
    }

    async fn send(&self, shard: u32, op: FollowLog) -> Result<FollowedShard, Interrupted> {
        Ok(self.follower.router.run_on(ShardId(shard), CommandHeader::INTERNAL, op, deadline()).await?.body)
    }
}
