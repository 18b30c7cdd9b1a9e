//! The loop that works off rows in order of their time.
//!
//! Owns: when to look at the rows, what is under way, and ending it when this replica leads no more.
//! Must not know: which rows they are, or what is done with them.
//! Invariants: nothing is under way twice; while nothing is due it sleeps until the first row is, or until it is woken.

use super::Means;
use crate::store::GroupReader;
use crate::types::Vote;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use futures_util::stream::{FuturesUnordered, StreamExt};
use messenger_machine::tables::TableError;
use messenger_proto::ids::Millis;
use std::future::pending;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

/// Before the next look when the last one came to nothing.
pub(super) const PAUSE_FAILED: Duration = Duration::from_millis(250);
/// The longest sleep: wall time may be set.
const SLEEP_MAX: Duration = Duration::from_mins(1);

/// Rows that are worked off in order of their time.
pub(super) trait Queue: Sync {
    /// What is worked off at once, by name.
    type Item: Clone + PartialEq + Send;

    /// What may begin now, beside what is under way.
    fn look(&self, now: Millis, under_way: &[Self::Item]) -> Result<Look<Self::Item>, TableError>;

    /// Works it off; how long to leave the rows alone after it.
    fn work(&self, item: Self::Item) -> BoxFuture<'_, Duration>;
}

/// What a look at the rows found.
pub(super) struct Look<I> {
    /// To begin now.
    pub(super) due: Vec<I>,
    /// When the first of the others is due.
    pub(super) next: Option<Millis>,
}

async fn at(time: Option<Instant>) {
    match time {
        Some(time) => sleep_until(time).await,
        None => pending().await,
    }
}

/// Works rows off for as long as somebody can wake it.
pub(super) async fn work_off<Q: Queue, L: Fn() -> Option<Vote>>(
    queue: &Q,
    reader: &GroupReader,
    means: &Means<L>,
    mut woken: watch::Receiver<()>,
) {
    let (mut under_way, mut items) = (FuturesUnordered::new(), Vec::new());
    let (mut leads, mut not_before) = (None, Instant::now());
    loop {
        woken.mark_unchanged();
        let now = (means.leads)();
        if now != leads {
            // Whoever leads next finds the rows where they are, this one too if it is chosen again.
            (under_way, items, leads) = (FuturesUnordered::new(), Vec::new(), now);
        }
        let next = if leads.is_none() {
            None
        } else if Instant::now() < not_before {
            Some(not_before)
        } else {
            let now = means.clock.agreed();
            match queue.look(now, &items) {
                Ok(Look { due, next }) => {
                    for item in due {
                        items.push(item.clone());
                        under_way.push(queue.work(item.clone()).map(|pause| (item, pause)));
                    }
                    let sleep = |next: Millis| Duration::from_millis(next.0.saturating_sub(now.0)).min(SLEEP_MAX);
                    next.map(|next| Instant::now() + sleep(next))
                }
                Err(error) => {
                    reader.fail("reading due jobs", &error.to_string());
                    Some(Instant::now() + SLEEP_MAX)
                }
            }
        };
        tokio::select! {
            changed = woken.changed() => if changed.is_err() { return },
            Some((item, pause)) = under_way.next() => {
                items.retain(|other| *other != item);
                not_before = Instant::now() + pause;
            }
            () = at(next) => {}
        }
    }
}
