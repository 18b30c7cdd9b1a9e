//! Tests of the feed of webhook events, from which deliveries are derived since version 10.

use super::deliveries::{due, failed, rejected, settle, stats, stores, succeeded, sweep};
use super::webhooks::{ALL, deliveries, lookup, register, webhook};
use crate::cluster::tests::restore::restored;
use crate::cluster::tests::split::divide;
use crate::engine::tests::*;
use crate::integrations::webhooks::{Work, changes_queues, due_parcels, next_work};
use messenger_proto::delivery::{
    Attempted, BATCH_MAX, DELIVERED_KEPT, Delivery, DeliveryId, DeliveryStatus as Status, ParcelQuery, QueuesQuery,
    Redeliver, SettleDeliveries, SweepDeliveries,
};
use messenger_proto::slot::{SLOT_COUNT, Slot};
use messenger_proto::webhook::{DeleteWebhook, EventType, PayloadVersion, Webhook, WebhookId};
use proptest::prelude::*;
use std::ops::RangeInclusive;

const MINUTE_MS: u64 = 60_000;
const DAY_MS: u64 = 24 * 60 * MINUTE_MS;
const OTHER: WebhookId = WebhookId(2);
const DELIVERY_ROWS: RangeInclusive<u8> = 0xb3..=0xb3;
const FEED_ROWS: RangeInclusive<u8> = 0xb7..=0xb8;
const WEBHOOK_ROWS: RangeInclusive<u8> = 0xb2..=0xb9;

fn of_messages(id: WebhookId) -> Webhook {
    Webhook { events: vec![EventType::MessageCreated], backlog_max: 10_000, ..webhook(id, None) }
}

/// A shard with these webhooks, and with one group in each half of the slots. The first group is in the upper half.
fn shard_with(version: Version, webhooks: impl IntoIterator<Item = Webhook>) -> (Shard, [ThreadId; 2]) {
    let is_upper = |id: &ThreadId| Slot::of_thread(*id).get() >= SLOT_COUNT / 2;
    let threads = [true, false].map(|upper| (0..=255).map(|n| ThreadId([n; 16])).find(|id| is_upper(id) == upper));
    let (mut shard, threads) = (Shard { version, ..Shard::new() }, threads.map(Option::unwrap));
    for thread in threads {
        shard.run(create(thread, ThreadKind::Group, "ann", &["bob"])).unwrap();
    }
    for webhook in webhooks {
        shard.run(register(webhook)).unwrap();
    }
    (shard, threads)
}

fn rows(shard: &Shard, tags: RangeInclusive<u8>) -> usize {
    shard.tables.0.keys().filter(|key| tags.contains(&key[0])).count()
}

fn batch_of(shard: &Shard, id: WebhookId, limit: usize) -> Vec<Delivery> {
    let parcels = due_parcels(&shard.tables, &webhook(id, None), limit, Millis(shard.now)).unwrap();
    parcels.into_iter().map(|parcel| parcel.delivery).collect()
}

/// Delivers everything that is due for a webhook, and returns the messages in the order of their attempts.
fn deliver(shard: &mut Shard, webhook: WebhookId) -> Vec<MessageId> {
    let mut messages = Vec::new();
    loop {
        let batch = batch_of(shard, webhook, BATCH_MAX);
        if batch.is_empty() {
            return messages;
        }
        messages.extend(batch.iter().map(|delivery| delivery.event.message.as_ref().unwrap().id));
        shard.run(SettleDeliveries { webhook, outcomes: batch.iter().map(succeeded).collect() }.into()).unwrap();
    }
}

/// Runs the due sweeps of all webhooks.
fn sweep_all(shard: &mut Shard) {
    for _ in 0..20 {
        let mut work = next_work(&shard.tables).unwrap().into_iter().filter(|(_, due)| due.0 <= shard.now);
        let Some((Work::Sweep(webhook), _)) = work.find(|(work, _)| matches!(work, Work::Sweep(_))) else { return };
        shard.run(SweepDeliveries { webhook }.into()).unwrap();
    }
    panic!("sweeping does not end");
}

/// The webhook rows that 32 sends put or delete, and those that their delivery does, once the delivery log is full. Each send has
/// a separate log entry, and each webhook's outcomes have one command.
fn writes_of_32_messages(version: Version, webhooks: u128) -> [usize; 2] {
    let ids = || (1..=webhooks).map(WebhookId);
    let (mut shard, [thread, _]) = shard_with(version, ids().map(of_messages));
    let writes_of = |shard: &mut Shard, op: Op| {
        let mut tables = shard.tables.clone();
        shard.run(op).unwrap();
        let mut overlay = Overlay::new(&tables);
        apply(&mut overlay, LogIndex(0), shard.log.last().unwrap()).unwrap();
        let writes = overlay.into_writes();
        assert_eq!(changes_queues(&writes), webhooks > 0, "the leader is woken");
        let count = writes.keys().filter(|key| WEBHOOK_ROWS.contains(&key[0])).count();
        tables.absorb(writes);
        assert_eq!(tables, shard.tables);
        count
    };
    let mut counts = [0; 2];
    for round in 0..8 {
        counts = [0; 2];
        for number in 0..32 {
            shard.now += 1;
            counts[0] += writes_of(&mut shard, send(thread, "ann", round * 32 + number));
        }
        for webhook in ids() {
            let outcomes = batch_of(&shard, webhook, BATCH_MAX).iter().map(succeeded).collect();
            counts[1] += writes_of(&mut shard, SettleDeliveries { webhook, outcomes }.into());
        }
    }
    counts
}

#[test]
fn the_rows_of_a_send_do_not_depend_on_the_number_of_webhooks() {
    let counts = |version| [0, 1, 5].map(|webhooks| writes_of_32_messages(version, webhooks));
    assert_eq!(counts(Version::NINE), [[0, 0], [64, 97], [320, 485]]);
    // A send writes its event and the cursors. A batch writes four rows, and the last webhook deletes the events.
    assert_eq!(counts(Version::TEN), [[0, 0], [64, 32 + 4], [64, 32 + 5 * 4]]);
}

#[test]
fn events_of_one_millisecond_are_attempted_in_order_and_none_falls_behind_the_cursor() {
    let (mut shard, threads) = shard_with(Version::TEN, [of_messages(ALL)]);
    let mut sent: Vec<_> = (0..4).map(|number| shard.send(threads[number % 2], "ann", number as u64).id).collect();
    let first = due(&shard, 3);
    settle(&mut shard, first.iter().map(succeeded).collect());
    sent.push(shard.send(threads[1], "ann", 9).id);
    assert_eq!(deliver(&mut shard, ALL), sent[3..]);
    assert_eq!((rows(&shard, DELIVERY_ROWS), rows(&shard, FEED_ROWS)), (0, 0));
}

#[test]
fn a_new_webhook_receives_no_earlier_event_even_with_a_reused_bit() {
    let (mut shard, [thread, _]) = shard_with(Version::TEN, [of_messages(ALL), of_messages(OTHER)]);
    let (third, early) = (WebhookId(3), shard.send(thread, "ann", 1).id);
    shard.run(DeleteWebhook { id: ALL }.into()).unwrap();
    shard.run(register(of_messages(third))).unwrap();
    let late = shard.send(thread, "ann", 2).id;
    assert_eq!([third, OTHER].map(|id| deliver(&mut shard, id)), [vec![late], vec![early, late]]);
}

#[test]
fn a_stalled_webhook_gets_rows_and_releases_the_feed() {
    let (mut shard, [thread, _]) = shard_with(Version::TEN, [Webhook { backlog_max: 2, ..of_messages(OTHER) }]);
    shard.run(register(of_messages(ALL))).unwrap();
    let sent: Vec<_> = (0..1_100).map(|number| shard.send(thread, "ann", number).id).collect();
    assert_eq!(deliver(&mut shard, ALL), sent);
    let waiting = batch_of(&shard, OTHER, 9);
    assert_eq!((waiting.len(), rows(&shard, FEED_ROWS)), (2, 1_101));
    shard.now += 11 * MINUTE_MS;
    sweep_all(&mut shard);
    assert_eq!((rows(&shard, DELIVERY_ROWS), rows(&shard, FEED_ROWS)), (2, 0));
    assert_eq!(batch_of(&shard, OTHER, 9), waiting);
    assert_eq!(deliveries(&shard, ALL, None).len(), DELIVERED_KEPT as usize);
}

#[test]
fn deleting_the_last_webhook_deletes_its_backlog() {
    let (mut shard, [thread, _]) = shard_with(Version::TEN, [of_messages(ALL)]);
    for number in 0..1_600 {
        shard.send(thread, "ann", number);
    }
    shard.run(DeleteWebhook { id: ALL }.into()).unwrap();
    sweep(&mut shard);
    assert_eq!(rows(&shard, WEBHOOK_ROWS), 0);
}

#[test]
fn a_rare_event_behind_a_long_gap_gets_a_row_and_keeps_its_order() {
    let bot = Webhook { owner: Some(user("bot")), all_threads: false, ..of_messages(OTHER) };
    let (mut shard, [busy, quiet]) = shard_with(Version::TEN, [of_messages(ALL), bot]);
    shard.run(add_to(quiet, "bot")).unwrap();
    let (mut sent, mut number) = (Vec::new(), 0);
    for (gap, delivery_rows) in [(0, 0), (63, 0), (64, 1), (0, 2)] {
        for _ in 0..gap {
            number += 1;
            shard.send(busy, "ann", number);
        }
        sent.push(shard.send(quiet, "ann", sent.len() as u64).id);
        assert_eq!(rows(&shard, DELIVERY_ROWS), delivery_rows);
    }
    assert_eq!(deliver(&mut shard, OTHER), sent);
}

fn add_to(thread: ThreadId, name: &str) -> Op {
    let Op::AddParticipants(mut op) = add("ann", &[name]) else { unreachable!() };
    op.thread = thread;
    op.into()
}

#[test]
fn a_deleted_text_is_neither_sent_nor_kept_in_a_response() {
    let (mut shard, [thread, _]) = shard_with(Version::TEN, [of_messages(ALL)]);
    let ids = [1, 2].map(|number| shard.send(thread, "ann", number).id);
    let batch = due(&shard, 9);
    settle(&mut shard, vec![Attempted { response: Some("echo".into()), ..succeeded(&batch[0]) }]);
    assert_eq!(deliveries(&shard, ALL, Some(Status::Delivered))[0].response.as_deref(), Some("echo"));
    for id in ids {
        shard.run(delete("ann", id)).unwrap();
    }
    assert!(!stores(&shard, "echo") && !stores(&shard, "ann 2"));
    for delivery in batch {
        let parcel = lookup(&shard, ParcelQuery { webhook: ALL, id: delivery.id });
        assert_eq!((parcel.message.unwrap().ciphertext, parcel.delivery.response), (None, None));
    }
}

#[test]
fn deliveries_of_version_9_and_of_a_backup_precede_later_events() {
    let (mut shard, [thread, _]) = shard_with(Version::NINE, [of_messages(ALL)]);
    let mut sent = vec![shard.send(thread, "ann", 1).id];
    assert_eq!(rows(&shard, 0xb7..=0xb9), 0);
    shard.version = Version::TEN;
    sent.push(shard.send(thread, "ann", 2).id);
    let mut restored = restored(&shard.tables, shard.now + 1_000);
    assert_eq!(due(&restored, 9), due(&shard, 9));
    sent.push(restored.send(thread, "ann", 3).id);
    assert_eq!(stats(&restored).waiting, 3);
    assert_eq!(deliver(&mut restored, ALL), sent);
}

#[test]
fn each_half_of_a_split_continues_with_its_own_deliveries() {
    let (mut shard, threads) = shard_with(Version::TEN, [of_messages(ALL)]);
    let mut sent = [Vec::new(), Vec::new()];
    for number in 0..1_200 {
        let index = usize::from(number % 100 == 1);
        sent[index].push(shard.send(threads[index], "ann", number).id);
    }
    let first = due(&shard, 2);
    settle(&mut shard, first.iter().map(succeeded).collect());
    let [parent, child] = divide(&shard, u32::from(SLOT_COUNT / 2));
    for (index, mut half) in [child, parent].into_iter().enumerate() {
        let delivered = deliveries(&half, ALL, Some(Status::Delivered));
        assert_eq!(delivered.iter().map(|it| it.id).collect::<Vec<_>>(), [first[index].id]);
        sent[index].push(half.send(threads[index], "ann", 9_999).id);
        assert_eq!(deliver(&mut half.clone(), ALL), sent[index][1..], "before the sweeps");
        sweep(&mut half);
        assert_eq!((stats(&half).waiting as usize, rows(&half, FEED_ROWS)), (sent[index].len() - 1, 0));
        assert_eq!(deliver(&mut half, ALL), sent[index][1..]);
    }
}

#[derive(Debug, Clone)]
enum Action {
    Send(usize),
    /// A webhook, and a result for each due delivery. Some results skip their delivery, as if it were still in flight.
    Settle(u128, Vec<u8>),
    Resend(u128, usize),
    Wait(u64),
}

fn action() -> impl Strategy<Value = Action> {
    prop_oneof![
        6 => (0..2_usize).prop_map(Action::Send),
        4 => (1..=2_u128, proptest::collection::vec(0..5_u8, 1..6)).prop_map(|(id, results)| Action::Settle(id, results)),
        1 => (1..=2_u128, any::<usize>()).prop_map(|(id, which)| Action::Resend(id, which)),
        1 => proptest::sample::select(vec![5_000, 12 * MINUTE_MS, 3 * DAY_MS, 20 * DAY_MS]).prop_map(Action::Wait),
    ]
}

fn perform(shard: &mut Shard, threads: [ThreadId; 2], number: u64, action: &Action) {
    shard.now += 1;
    // The versions need different numbers of sweeps, and a message's id depends on its command's.
    shard.minted = u128::from(number + 2) << 100 | u128::from(number) << 16;
    match action {
        Action::Send(thread) => drop(shard.send(threads[*thread], "ann", number)),
        Action::Settle(id, results) => {
            let outcome = |(delivery, result): (&Delivery, &u8)| match result {
                0 => None,
                1 => Some(rejected(delivery)),
                2 => Some(failed(delivery, shard.now + 2_000)),
                _ => Some(Attempted { response: Some("echo".into()), ..succeeded(delivery) }),
            };
            let webhook = WebhookId(*id);
            let outcomes: Vec<_> = batch_of(shard, webhook, 9).iter().zip(results).filter_map(outcome).collect();
            // An outcome applies once, also if it is repeated in its command or in a later one.
            for outcomes in [[outcomes.clone(), outcomes.clone()].concat(), outcomes] {
                shard.run(SettleDeliveries { webhook, outcomes }.into()).unwrap();
            }
        }
        Action::Resend(id, which) => {
            let all = deliveries(shard, WebhookId(*id), None);
            if let Some(delivery) = all.get(which % all.len().max(1)) {
                drop(shard.run(Redeliver { webhook: WebhookId(*id), id: delivery.id }.into()));
            }
        }
        Action::Wait(ms) => {
            shard.now += ms;
            sweep_all(shard);
        }
    }
}

/// What the API and the leader see, with only the times of ids, which differ between versions.
fn observed(shard: &Shard) -> String {
    let timed = |mut all: Vec<Delivery>| {
        for delivery in &mut all {
            delivery.id = DeliveryId(delivery.id.queued_at().0.into());
        }
        all
    };
    let lists = [ALL, OTHER].map(|id| {
        let logged = deliveries(shard, id, None);
        for delivery in &logged {
            assert_eq!(lookup(shard, ParcelQuery { webhook: id, id: delivery.id }).delivery, *delivery);
        }
        (timed(logged), timed(batch_of(shard, id, 9)))
    });
    let mut sends = next_work(&shard.tables).unwrap();
    sends.retain(|(work, _)| matches!(work, Work::Send(_)));
    format!("{lists:#?}\n{sends:?}\n{:?}", lookup(shard, QueuesQuery {}))
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn the_feed_behaves_like_a_row_per_delivery(actions in proptest::collection::vec(action(), 1..50), upgrade_at in 0..12_u64) {
        let dual = Webhook { next_version: Some(PayloadVersion::Preview), backlog_max: 9, ..of_messages(OTHER) };
        let (mut old, threads) = shard_with(Version::NINE, [Webhook { backlog_max: 6, ..of_messages(ALL) }, dual]);
        let mut new = old.clone();
        for (number, action) in (0..).zip(&actions) {
            if number == upgrade_at {
                new.version = Version::TEN;
            }
            perform(&mut old, threads, number, action);
            perform(&mut new, threads, number, action);
            prop_assert_eq!(observed(&new), observed(&old));
        }
        for id in [ALL, OTHER] {
            new.run(DeleteWebhook { id }.into()).unwrap();
        }
        sweep_all(&mut new);
        prop_assert_eq!(rows(&new, WEBHOOK_ROWS), 0);
    }
}
