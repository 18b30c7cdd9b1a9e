//! The order of the first attempts to a Slack app.
//!
//! Owns: chaining the pending deliveries of each thread or user, within a batch and across batches.
//! Must not know: how a delivery is sent, or when a courier passes its turn early.
//! Invariants: a pending delivery begins only after its predecessor has passed its turn. Retries are not ordered, so a failure
//! holds back nothing.

use super::attempts::Attempt;
use crate::group::jobs::courier::Turn;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use messenger_proto::delivery::{Attempted, DeliveryId, DeliveryStatus, Parcel};
use std::collections::{BTreeMap, BTreeSet};
use tokio::sync::watch;

/// The maximum length of a chain. One slow thread must not fill the deliveries in flight, which would stop all reads.
const CHAIN_MAX: usize = 16;

/// Whether each pending delivery in flight has passed its turn.
#[derive(Default)]
pub(super) struct Chains(BTreeMap<DeliveryId, watch::Receiver<bool>>);

impl Chains {
    /// The attempts to start. `due` is the beginning of the queue, including the deliveries in flight.
    pub(super) fn extend(
        &mut self,
        due: Vec<Parcel>,
        in_flight: &BTreeSet<DeliveryId>,
        deliver: impl Fn(Parcel, Turn) -> BoxFuture<'static, Vec<Attempted>>,
    ) -> Vec<Attempt> {
        self.0.retain(|id, _| in_flight.contains(id));
        let (mut batch, mut chains) = (Vec::new(), BTreeMap::<_, Vec<DeliveryId>>::new());
        for parcel in due {
            let (id, event, mut previous) = (parcel.delivery.id, &parcel.delivery.event, None);
            if parcel.delivery.status == DeliveryStatus::Pending {
                let user = event.user.clone().filter(|_| event.thread.is_none());
                let chain = chains.entry((event.thread, user)).or_default();
                if chain.len() == CHAIN_MAX {
                    continue;
                }
                previous = chain.last().and_then(|last| self.0.get(last)).cloned();
                chain.push(id);
            }
            if !in_flight.contains(&id) {
                let turn = Turn::default();
                self.0.insert(id, turn.0.subscribe());
                batch.push((id, after(previous, deliver(parcel, turn.clone()), turn).boxed()));
            }
        }
        batch
    }
}

async fn after(
    previous: Option<watch::Receiver<bool>>,
    attempt: BoxFuture<'static, Vec<Attempted>>,
    turn: Turn,
) -> Vec<Attempted> {
    if let Some(mut previous) = previous {
        let has_passed = previous.wait_for(|has_passed| *has_passed).await.is_ok();
        if !has_passed {
            return Vec::new();
        }
    }
    let outcomes = attempt.await;
    if !outcomes.is_empty() {
        turn.pass();
    }
    outcomes
}
