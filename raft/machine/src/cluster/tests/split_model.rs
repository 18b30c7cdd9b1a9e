//! Property test: a shard that splits at any slot and at any point of its log behaves like one that does not split.

use super::split::divide;
use crate::cluster::split::{Side, side_of};
use crate::engine::tests::reach::{command_slots, query_slots};
use crate::engine::tests::*;
use crate::integrations::tests::feed::move_to_rows;
use crate::integrations::tests::webhooks::{ALL, deliveries, lookup, register, webhook};
use crate::{due_messages, first_jobs, member_snapshot_of, member_snapshots_due, outbox_scan};
use messenger_proto::accounts::{ClaimName, NameId};
use messenger_proto::asset::BeginAsset;
use messenger_proto::command::OutboxDelivered;
use messenger_proto::delivery::{Attempt, Attempted, DeadReason, QueuesQuery, Redeliver, SettleDeliveries};
use messenger_proto::export::BeginExport;
use messenger_proto::ids::{KeyId, RegistrationId, ReportId};
use messenger_proto::job::{JobAgain, JobCountsQuery, JobDead, JobDone, JobKind, JobOutcome, NewJob, SettleJob};
use messenger_proto::keys::{DeleteDevice, DevicesQuery, Prekey, PublishKeys, PublishedKeys, TakePrekeys};
use messenger_proto::member_snapshot::{MemberSnapshotDelivered, NewMember, UpdateMemberSnapshot};
use messenger_proto::moderation::{ReportsQuery, Suspend};
use messenger_proto::profile::{NameWord, SearchUsers};
use messenger_proto::query::{SummariesQuery, UserThreadsQuery};
use messenger_proto::slot::{SLOT_COUNT, Slot};
use proptest::prelude::*;
use std::collections::BTreeMap;

const NAMES: [&str; 5] = ["ann", "bob", "cy", "dee", "flo"];
const THREADS: [ThreadId; 4] = [ThreadId([1; 16]), ThreadId([2; 16]), ThreadId([3; 16]), ThreadId([4; 16])];
const WORK: JobKind = JobKind::of("work");

/// A kind of command, and three numbers that choose its subjects.
type Choice = (u8, usize, usize, usize);

/// The same log in one shard and, from some point on, in two.
struct Twins {
    whole: Shard,
    halves: Option<(u32, [Shard; 2])>,
    commands: Vec<Command>,
    sent: Vec<(ThreadId, MessageId)>,
}

fn pick<T: Clone>(items: &[T], index: usize) -> Option<T> {
    items.get(index % items.len().max(1)).cloned()
}

fn publish(name: &str, registration: u64) -> Op {
    let key = |id| Prekey { id: KeyId(id), public_key: "key".into(), signature: None };
    let keys = PublishedKeys {
        registration: RegistrationId(registration),
        identity_key: registration.to_string().into(),
        signed_prekey: key(0),
        one_time: (1..4).map(key).collect(),
        pq_one_time: Vec::new(),
        last_resort: None,
        pq_last_resort: None,
        attestation: None,
    };
    PublishKeys { user: user(name), device: device("phone"), issued_at: Millis(u64::MAX), keys: keys.into() }.into()
}

impl Twins {
    fn new() -> Self {
        let mut twins = Self { whole: Shard::new(), halves: None, commands: Vec::new(), sent: Vec::new() };
        twins.run(register(webhook(ALL, None)));
        for thread in &THREADS[1..] {
            twins.run(create(*thread, ThreadKind::Group, "ann", &NAMES[1..4]));
        }
        twins
    }

    fn run(&mut self, op: impl Into<Op>) -> Option<ReplyBody> {
        let id = CommandId((self.commands.len() as u128).to_be_bytes());
        self.commands.push(Command {
            id,
            retention: Retention::Keyed,
            body_hash: 1,
            nonce: 0,
            bearer: None,
            op: op.into(),
        });
        self.command(self.commands.last()?.clone())
    }

    fn command(&mut self, command: Command) -> Option<ReplyBody> {
        // Each shard counts the ids of one millisecond, so they are equal only if no two commands share one.
        self.whole.now += 1;
        let expected = self.whole.batch(vec![command.clone()]);
        if let Some((at, halves)) = &mut self.halves {
            let is_upper = u32::from(command_slots(&command.op)[0].get()) >= *at;
            for (index, half) in halves.iter_mut().enumerate() {
                half.now = self.whole.now;
                let applied = half.batch(vec![command.clone()]);
                if index == usize::from(is_upper) {
                    assert_eq!(applied, expected, "{command:?}");
                } else {
                    assert_eq!(applied.results, [Err(Refusal::wrong_shard())], "{command:?}");
                }
            }
        }
        let reply = expected.results.into_iter().next()?.ok()?;
        if let (Op::SendMessage(op), ReplyBody::Message(reply)) = (command.op, &reply.body) {
            self.sent.push((op.thread, reply.message.id));
        }
        Some(reply.body)
    }

    fn step(&mut self, choice: Choice) {
        match choice.0 {
            0..12 => self.in_thread(choice),
            12..22 => self.of_user(choice),
            _ => self.as_leader(choice),
        };
    }

    fn in_thread(&mut self, (kind, a, b, c): Choice) -> Option<ReplyBody> {
        let (name, other, thread) = (pick(&NAMES, a)?, pick(&NAMES, b)?, pick(&THREADS, c)?);
        let (actor, sent) = (user(name), pick(&self.sent, c));
        let op = match kind {
            0 => create(thread, ThreadKind::Group, name, &[other]),
            1 => AddParticipants {
                shares_history: false,
                thread,
                actor: user("ann"),
                users: users(&[other]),
                requests: Vec::new(),
            }
            .into(),
            2 => RemoveParticipant { thread, actor: actor.clone(), user: actor }.into(),
            3..7 => {
                let Op::SendMessage(op) = send(thread, name, self.commands.len() as u64) else { unreachable!() };
                SendMessage { ttl_s: (kind == 3).then_some(60), ..op }.into()
            }
            7 => edit(name, sent?.1, "edited"),
            8 if b % 2 == 0 => delete(name, sent?.1),
            8 => react(name, sent?.1, "👍", true),
            9 => read_in(sent?.0, name, sent?.1),
            10 => PinMessage { thread: sent?.0, id: sent?.1, actor, present: true, cluster_limits: None }.into(),
            _ => {
                let (device, delivered) = (device("phone"), Seq(b as u64 % 9));
                Acknowledge { items: vec![Acknowledgement { thread, user: actor, device, delivered, position: None }] }
                    .into()
            }
        };
        self.run(op)
    }

    fn of_user(&mut self, (kind, a, b, c): Choice) -> Option<ReplyBody> {
        let (name, other) = (pick(&NAMES, a)?, pick(&NAMES, b)?);
        let (taker, user) = (user(other), user(name));
        let op = match kind {
            12 => publish(name, 1 + c as u64 % 2),
            13 => TakePrekeys { user, device: None, taker, taker_device: device("tablet") }.into(),
            14 if c % 2 == 0 => DeleteDevice { user, device: device("phone") }.into(),
            14 => Suspend { user, device: None, suspended: b % 2 == 0 }.into(),
            15 => crate::users::tests::blocks::block(name, other, c % 3 > 0),
            16 => crate::search::tests::people::called(name, &["alex", other]),
            17 => crate::moderation::tests::reports::report(name, "spam"),
            18 => ClaimName { name: NameId([c as u8 % 4; 16]), user, instead_of: None }.into(),
            19 if c % 2 == 0 => BeginExport { user }.into(),
            19 => BeginAsset { user, about: Box::default(), size: 10, room: 25 }.into(),
            _ => {
                let subject = if kind == 20 { user.into() } else { pick(&THREADS, c)?.into() };
                NewJob { kind: WORK, subject, due: Millis(b as u64), payload: Bytes::new() }.into()
            }
        };
        self.run(op)
    }

    /// The threads of a shard share a member's snapshot. Updating all threads together keeps the unsplit shard from receiving
    /// a snapshot earlier than a half.
    fn tell_all(&mut self, user: &UserId) {
        let snapshot = member_snapshot_of(&self.whole.tables, user).unwrap();
        for thread in THREADS {
            self.run(UpdateMemberSnapshot { user: user.clone(), snapshot: snapshot.clone(), threads: vec![thread] });
        }
    }

    /// The work of a leader's runners, and retries.
    fn as_leader(&mut self, (kind, a, b, _): Choice) -> Option<ReplyBody> {
        let tables = &self.whole.tables;
        match kind {
            22..26 => {
                let (key, change) = pick(&outbox_scan(tables, None, 99).unwrap(), a)?;
                let members = match self.run(change)? {
                    ReplyBody::MemberSnapshot(snapshot) => {
                        self.tell_all(&key.user);
                        vec![NewMember { thread: key.thread, user: key.user.clone(), snapshot }]
                    }
                    _ => Vec::new(),
                };
                self.run(OutboxDelivered { rows: vec![key], members })
            }
            26 | 27 => {
                let (user, version) = pick(&member_snapshots_due(tables, None, 9).unwrap(), a)?;
                self.tell_all(&user);
                self.run(MemberSnapshotDelivered { user, version })
            }
            28 => {
                let due = pick(&due_messages(tables, 9).unwrap(), a)?;
                self.whole.now += 30_000;
                self.run(expire(vec![due]))
            }
            29 => {
                let (place, _) = pick(&first_jobs(tables, &WORK, 9).unwrap(), a)?;
                let outcomes = [
                    JobOutcome::Done(JobDone {}),
                    JobOutcome::Again(JobAgain { due: Millis(7), error: "later".into() }),
                    JobOutcome::Dead(JobDead { error: "never".into() }),
                ];
                self.run(SettleJob { place, outcome: pick(&outcomes, b)? })
            }
            30 | 31 => {
                let delivery = pick(&deliveries(&self.whole, ALL, None), a)?;
                if b % 4 == 3 {
                    return self.run(Redeliver { webhook: ALL, id: delivery.id });
                }
                let outcome = Attempted {
                    id: delivery.id,
                    earlier: delivery.attempts.len() as u32,
                    attempt: Attempt { at: Millis(1), duration_ms: 1, status: Some(500), error: None },
                    response: Some("body".into()),
                    retry_at: (b % 4 == 1).then_some(Millis(a as u64)),
                    dead: (b % 4 == 2).then_some(DeadReason::Rejected),
                    url_revision: None,
                };
                self.run(SettleDeliveries { webhook: ALL, outcomes: vec![outcome] })
            }
            _ => self.command(pick(&self.commands, a)?),
        }
    }
}

fn queries() -> Vec<Query> {
    let mut queries = Vec::new();
    for viewer in users(&NAMES) {
        queries.push(DevicesQuery { user: viewer.clone() }.into());
        queries.push(UserThreadsQuery { user: viewer.clone(), left_since: Some(Millis(0)), accepted: false }.into());
        for thread in THREADS {
            let (viewer, device, range) =
                (viewer.clone(), device("phone"), HistoryRange::OldestAfter(SeqBound { seq: Seq(0) }));
            queries
                .push(SummariesQuery { viewer: viewer.clone(), device: device.clone(), threads: vec![thread] }.into());
            queries.push(HistoryQuery { thread, viewer, device, range, limit: 100 }.into());
        }
    }
    queries
}

/// The merged answers of some shards to the shard-wide queries.
fn totals(shards: &[Shard]) -> String {
    let (mut counts, mut reports, mut found, mut queued) = (BTreeMap::new(), Vec::new(), Vec::new(), Vec::new());
    let mut count = |name: String, by: u64| *counts.entry(name).or_insert(0) += by;
    for shard in shards {
        for jobs in lookup(shard, JobCountsQuery {}).kinds {
            count(format!("waiting {}", jobs.kind), jobs.waiting);
            count(format!("dead {}", jobs.kind), jobs.dead);
        }
        for queue in lookup(shard, QueuesQuery {}).queues {
            count("waiting deliveries".into(), queue.waiting.into());
            count("dead deliveries".into(), queue.dead.into());
            count("attempts".into(), queue.history.periods.iter().map(|period| u64::from(period.attempts)).sum());
        }
        reports.extend(
            lookup(shard, ReportsQuery { after: ReportId(0), before: ReportId(u128::MAX), limit: 100, tenant: None })
                .reports,
        );
        let words = vec![NameWord::new("al").unwrap()];
        let users =
            lookup(shard, SearchUsers { words, terms: vec![], viewer: user("ann"), after: None, limit: 9 }).found;
        found.extend(users.into_iter().map(|place| place.user));
        queued.extend(deliveries(shard, ALL, None));
    }
    reports.sort_by_key(|report| report.id);
    found.sort();
    queued.sort_by_key(|delivery| delivery.id);
    format!("{counts:?}\n{reports:?}\n{found:?}\n{queued:?}")
}

/// Any slot, but mostly one that has rows or the one after it.
fn positions() -> impl Strategy<Value = u32> {
    let used = users(&NAMES).iter().map(Slot::of_user).chain(THREADS.map(Slot::of_thread)).collect::<Vec<_>>();
    let beside = (prop::sample::select(used), 0_u16..2).prop_map(|(slot, after)| slot.get() + after);
    prop_oneof![3 => beside, 1 => 1..SLOT_COUNT].prop_map(u32::from)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn two_halves_behave_like_the_unsplit_shard(
        choices in prop::collection::vec((0_u8..35, 0_usize..999, 0_usize..999, 0_usize..999), 1..160),
        cut: prop::sample::Index,
        at in positions(),
    ) {
        let (mut twins, (before, after)) = (Twins::new(), choices.split_at(cut.index(choices.len())));
        for choice in before {
            twins.step(*choice);
        }
        let mut halves = divide(&twins.whole, at);
        halves.iter_mut().for_each(crate::integrations::tests::deliveries::sweep);
        twins.halves = Some((at, halves));
        for choice in after {
            twins.step(*choice);
        }
        let (whole, (_, mut halves)) = (twins.whole, twins.halves.unwrap());
        for half in &mut halves {
            half.now = whole.now;
        }

        for query in queries() {
            let own = usize::from(u32::from(query_slots(&query)[0].get()) >= at);
            prop_assert_eq!(halves[own].ask(&query), whole.ask(&query));
            prop_assert_eq!(halves[1 - own].ask(&query), Err(Refusal::wrong_shard()));
        }
        prop_assert_eq!(totals(&halves), totals(std::slice::from_ref(&whole)));
        let rows = |shard: &Shard, side| {
            // Only the halves have swept their feeds.
            let mut shard = shard.clone();
            move_to_rows(&mut shard);
            let mut rows = shard.tables.0;
            rows.retain(|key, value| side_of(key, value, at).unwrap() == side);
            rows
        };
        for (half, own, other) in [(&halves[0], Side::Lower, Side::Upper), (&halves[1], Side::Upper, Side::Lower)] {
            prop_assert_eq!(rows(half, own), rows(&whole, own));
            prop_assert!(rows(half, other).is_empty());
        }
    }
}
