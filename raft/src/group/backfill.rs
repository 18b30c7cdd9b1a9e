//! Runs the backfills of member snapshots that rows of earlier formats require.
//!
//! Owns: when the next rows are looked at.
//! Must not know: which rows, or what threads are told (see [`messenger_machine::Backfill`]).
//! Invariants: only a leader acts, and the shard's rows say how far it is, so a death or a change of leader loses nothing; few
//! users are queued at a time, so that changes made meanwhile don't wait behind all of them; ends once there is nothing to do.

use super::outcome::Proposed;
use super::proposer::Proposer;
use crate::store::GroupReader;
use messenger_machine::Backfill;
use messenger_machine::tables::{TableError, Tables};
use messenger_proto::command::Op;
use messenger_proto::member_snapshot::{RefreshMembers, TellAccess};
use messenger_proto::request::CommandHeader;
use messenger_proto::rpc::Backoff;
use std::pin::pin;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The time between two checks, which grows while this replica has nothing to do.
const PAUSES: Backoff = Backoff { min: Duration::from_millis(50), max: Duration::from_secs(10) };
/// With so many users to be told of, no more are queued.
const QUEUE: usize = 256;
/// For so long: some may have threads in a shard that does not answer, and others are not to wait for it.
const PATIENCE: Duration = Duration::from_secs(30);

type Progress = fn(&dyn Tables) -> Result<Backfill, TableError>;

/// Runs each backfill while `leads` holds. Ends when all are done, or `stopped` resolves.
pub async fn work(
    reader: GroupReader,
    proposer: Proposer,
    leads: impl Fn() -> bool + Send + Sync,
    stopped: impl Future<Output = ()> + Send,
) {
    let (reader, proposer, leads) = (&reader, &proposer, &leads);
    let pass = move |progress: Progress, op: Op| async move {
        let (mut idle_checks, mut queued) = (0_u32, None::<Instant>);
        loop {
            let is_full =
                || messenger_machine::member_snapshots_due(&reader.view(), None, QUEUE).map(|due| due.len() == QUEUE);
            let look = progress(&reader.view()).and_then(|state| Ok((state, is_full()?)));
            let is_due = match look {
                Ok((Backfill::Done, _)) => return,
                Ok((Backfill::Early, _)) => false,
                Ok((Backfill::Due, is_full)) => {
                    let waits = is_full && queued.is_none_or(|queued| queued.elapsed() < PATIENCE);
                    if leads() && !waits {
                        tell(proposer, op.clone()).await;
                        queued = Some(Instant::now());
                    }
                    leads()
                }
                Err(error) => return reader.fail("reading members to backfill", &error.to_string()),
            };
            idle_checks = if is_due { 0 } else { idle_checks.saturating_add(1) };
            sleep(PAUSES.step(idle_checks)).await;
        }
    };
    let run = futures_util::future::join(
        pass(messenger_machine::backfill, TellAccess {}.into()),
        pass(messenger_machine::status_backfill, RefreshMembers {}.into()),
    );
    let (run, stopped) = (pin!(run), pin!(stopped));
    futures_util::future::select(run, stopped).await;
}

/// Whatever becomes of it, the rows say what is left.
async fn tell(proposer: &Proposer, op: Op) {
    let command = CommandHeader::INTERNAL.with(op);
    if !matches!(proposer.propose(&command).await, Ok(Proposed::Applied(Ok(_)))) {
        sleep(PAUSES.min).await;
    }
}
