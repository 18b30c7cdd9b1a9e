//! Generated sequences in which the feed, with or without pages, must behave like the row per delivery of version 9.

use super::deliveries::{failed, rejected, succeeded};
use super::feed::{DAY_MS, MINUTE_MS, OTHER, PAGES, WEBHOOK_ROWS, batch_of, of_messages, rows, shard_with, sweep_all};
use super::webhooks::{ALL, deliveries, lookup};
use crate::cluster::tests::restore::restored_into;
use crate::cluster::tests::split::divide;
use crate::engine::tests::*;
use crate::integrations::webhooks::{Work, next_work};
use messenger_proto::delivery::{
    Attempted, DeliveriesQuery, Delivery, DeliveryId, ParcelQuery, QueuesQuery, Redeliver, SettleDeliveries,
};
use messenger_proto::slot::SLOT_COUNT;
use messenger_proto::webhook::{CopyWebhooks, PayloadVersion, Registry, Webhook, WebhookId};
use proptest::prelude::*;

/// More than a page.
const BATCH: usize = 24;

#[derive(Debug, Clone)]
enum Action {
    /// The thread of each message.
    Send(Vec<usize>),
    /// A webhook, and a result for each due delivery. Some results skip their delivery, as if it were still in flight.
    Settle(u128, Vec<u8>),
    Resend(u128, usize),
    /// Deletes the message of a delivery.
    Delete(usize),
    Wait(u64),
    Restore,
    /// Continues with the half that has this thread, and restores it from a backup before its sweeps if the flag is set.
    Split(usize, bool),
}

fn action() -> impl Strategy<Value = Action> {
    use proptest::collection::vec;
    let results = prop_oneof![vec(0..5_u8, 1..6), vec(0..12_u8, 1..BATCH)];
    prop_oneof![
        12 => prop_oneof![vec(0..2_usize, 1), vec(0..2_usize, 1..BATCH)].prop_map(Action::Send),
        12 => (1..=2_u128, results).prop_map(|(id, results)| Action::Settle(id, results)),
        3 => (1..=2_u128, any::<usize>()).prop_map(|(id, which)| Action::Resend(id, which)),
        1 => any::<usize>().prop_map(Action::Delete),
        3 => proptest::sample::select(vec![5_000, 12 * MINUTE_MS, 3 * DAY_MS, 20 * DAY_MS]).prop_map(Action::Wait),
        1 => Just(Action::Restore),
        1 => (0..2_usize, any::<bool>()).prop_map(|(thread, restores)| Action::Split(thread, restores)),
    ]
}

fn pick(shard: &Shard, webhook: WebhookId, which: usize) -> Option<Delivery> {
    let all = deliveries(shard, webhook, None);
    all.get(which % all.len().max(1)).cloned()
}

fn restore(shard: &mut Shard) {
    *shard = restored_into(Shard { version: shard.version, ..Shard::new() }, &shard.tables, shard.now);
}

fn perform((shard, threads): &mut (Shard, [ThreadId; 2]), number: u64, action: &Action) {
    shard.now += 1;
    // The versions need different numbers of sweeps, and a message's id depends on its command's.
    shard.minted = u128::from(number + 2) << 110 | u128::from(number) << 16;
    match action {
        Action::Send(messages) => {
            for thread in messages {
                shard.now += 1;
                shard.send(threads[*thread], "ann", shard.now);
            }
        }
        Action::Settle(id, results) => {
            let outcome = |(delivery, result): (&Delivery, &u8)| match result {
                0 => None,
                1 => Some(rejected(delivery)),
                2 => Some(failed(delivery, shard.now + 2_000)),
                _ => Some(Attempted { response: Some("echo".into()), ..succeeded(delivery) }),
            };
            let webhook = WebhookId(*id);
            let outcomes: Vec<_> = batch_of(shard, webhook, BATCH).iter().zip(results).filter_map(outcome).collect();
            // An outcome applies once, also if it is repeated in its command or in a later one.
            for outcomes in [[outcomes.clone(), outcomes.clone()].concat(), outcomes] {
                shard.run(SettleDeliveries { webhook, outcomes }.into()).unwrap();
            }
        }
        Action::Resend(id, which) => {
            if let Some(delivery) = pick(shard, WebhookId(*id), *which) {
                drop(shard.run(Redeliver { webhook: WebhookId(*id), id: delivery.id }.into()));
            }
        }
        Action::Delete(which) => {
            if let Some(delivery) = pick(shard, ALL, *which) {
                drop(shard.run(delete("ann", delivery.event.message.unwrap().id)));
            }
        }
        Action::Wait(ms) => {
            shard.now += ms;
            sweep_all(shard);
        }
        Action::Restore => restore(shard),
        Action::Split(..) if threads[0] == threads[1] => {}
        Action::Split(thread, restores) => {
            *shard = divide(shard, u32::from(SLOT_COUNT / 2))[1 - thread].clone();
            *threads = [threads[*thread]; 2];
            if *restores {
                restore(shard);
            }
            sweep_all(shard);
        }
    }
}

/// A webhook's delivery log, followed by its next batch.
fn listed(shard: &Shard, webhook: WebhookId) -> [Vec<Delivery>; 2] {
    let logged = deliveries(shard, webhook, None);
    for delivery in &logged {
        assert_eq!(lookup(shard, ParcelQuery { webhook, id: delivery.id }).delivery, *delivery);
    }
    for page in logged.rchunks(12) {
        let (last, earlier) = page.split_last().unwrap();
        let query = DeliveriesQuery { webhook, status: None, before: Some(last.id), limit: earlier.len() as u32 };
        assert!(lookup(shard, query).deliveries.iter().rev().eq(earlier));
    }
    [logged, batch_of(shard, webhook, BATCH)]
}

/// What the API and the leader see.
fn observed(shard: &Shard) -> (Vec<Vec<Delivery>>, String) {
    let mut sends = next_work(&shard.tables).unwrap();
    sends.retain(|(work, _)| matches!(work, Work::Send(_)));
    ([ALL, OTHER].map(|id| listed(shard, id)).concat(), format!("{sends:?}\n{:?}", lookup(shard, QueuesQuery {})))
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn the_feed_behaves_like_a_row_per_delivery(
        actions in proptest::collection::vec(action(), 1..30),
        (feed_at, pages_after) in (0..4_u64, 0..6_u64),
        backlog_max in proptest::sample::select(vec![6_u32, 60, 60]),
    ) {
        let dual = Webhook { next_version: Some(PayloadVersion::Preview), backlog_max: backlog_max + 3, ..of_messages(OTHER) };
        let first = shard_with(Version::NINE, [Webhook { backlog_max, ..of_messages(ALL) }, dual]);
        let mut shards = [first.clone(), first.clone(), first];
        for (number, action) in (0..).zip(&actions) {
            if number >= feed_at {
                shards[1].0.version = Version::TEN;
                shards[2].0.version = if number >= feed_at + pages_after { PAGES } else { Version::TEN };
            }
            let [mut in_rows, mut in_feed, in_pages] = shards.each_mut().map(|shard| {
                perform(shard, number, action);
                observed(&shard.0)
            });
            prop_assert_eq!(&in_pages, &in_feed);
            // The ids of version 9 agree with later ones only in their time.
            for delivery in in_rows.0.iter_mut().chain(&mut in_feed.0).flatten() {
                delivery.id = DeliveryId(delivery.id.queued_at().0.into());
            }
            prop_assert_eq!(in_feed, in_rows);
        }
        for (mut shard, _) in shards {
            shard.run(CopyWebhooks { registry: Registry { version: u64::MAX, webhooks: Vec::new() } }.into()).unwrap();
            sweep_all(&mut shard);
            prop_assert_eq!(rows(&shard, WEBHOOK_ROWS), 0);
        }
    }
}
