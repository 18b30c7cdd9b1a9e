//! Tests of the rows that a message and its acknowledgement write.

use crate::engine::rows::families::FAMILIES;
use crate::engine::tests::*;
use crate::notifications::tests::wake::world_in;
use messenger_proto::ids::Rev;

/// A send with an idempotency key.
pub(crate) fn keyed(key: u64, op: Op) -> Command {
    let id = CommandId(u128::from(key).to_be_bytes());
    Command { id, retention: Retention::Keyed, body_hash: 1, nonce: 0, bearer: None, op }
}

/// A command as a socket sends it.
pub(crate) fn unremembered(op: Op) -> Command {
    Command { retention: Retention::None, ..keyed(0, op) }
}

/// A device's acknowledgement of everything up to an event.
pub(crate) fn received(name: &str, on: &str, seq: Seq) -> Command {
    let position = Some(Position { seq, rev: Rev(seq.0) });
    let item = Acknowledgement { thread: GROUP, user: user(name), device: device(on), delivered: seq, position };
    unremembered(Op::Acknowledge(Acknowledge { items: vec![item] }))
}

/// A shard with a thread of ann and others. It is a 1:1 thread if there is only one other member.
pub(crate) fn thread_with(version: Version, others: &[&str]) -> Shard {
    let mut shard = Shard { version, ..Shard::new() };
    let kind = if others.len() == 1 { ThreadKind::OneToOne } else { ThreadKind::Group };
    shard.command(unremembered(create(GROUP, kind, "ann", others))).unwrap();
    shard
}

/// Runs a command, and returns the family of each row that it puts or deletes. The shard's row is left out, because it is written
/// once for all the commands that are applied together.
fn written(shard: &mut Shard, command: Command) -> Vec<&'static str> {
    shard.now += 1;
    let batch = CommandBatch {
        stamp: Millis(shard.now),
        version: shard.version,
        commands: vec![command],
        traced: vec![],
        history: None,
    };
    let mut overlay = Overlay::new(&shard.tables);
    apply(&mut overlay, LogIndex(1), &batch).unwrap().results.remove(0).unwrap();
    let writes = overlay.into_writes();
    let family = |key: &[u8]| FAMILIES.iter().find(|(tag, ..)| *tag == key[0]).unwrap().1;
    let families = writes.iter().map(|(key, _)| family(key)).filter(|name| *name != "shard").collect();
    shard.tables.absorb(writes);
    families
}

const SEND: [&str; 4] = ["head", "message", "message_id", "client_seq"];

#[test]
fn version_9_writes_ten_rows() {
    let mut shard = thread_with(Version::NINE, &["bob"]);
    assert_eq!(written(&mut shard, keyed(1, send(GROUP, "ann", 1))), [&SEND[..], &["dedupe", "expiry"]].concat());
    assert_eq!(written(&mut shard, received("bob", "phone", Seq(2))), ["head", "watermark", "history", "position"]);
    assert_eq!(written(&mut shard, unremembered(send(GROUP, "ann", 2))), SEND);
}

#[test]
fn version_10_writes_five_rows_and_one_for_an_idempotency_key() {
    let mut shard = thread_with(Version::TEN, &["bob"]);
    assert_eq!(written(&mut shard, unremembered(send(GROUP, "ann", 1))), SEND);
    assert_eq!(written(&mut shard, received("bob", "phone", Seq(2))), ["head"]);
    assert_eq!(written(&mut shard, keyed(1, send(GROUP, "bob", 1))), [&SEND[..], &["dedupe"]].concat());
    assert_eq!(written(&mut shard, received("ann", "phone", Seq(3))), ["head"]);
    assert_eq!(written(&mut shard, received("ann", "tablet", Seq(3))), ["position"]);
    assert_eq!(written(&mut shard, received("ann", "phone", Seq(3))), [""; 0]);
}

#[test]
fn a_receipt_in_a_group_also_writes_the_watermark() {
    let mut shard = thread_with(Version::TEN, &["bob", "cid"]);
    let sent = shard.send(GROUP, "ann", 1);
    assert_eq!(written(&mut shard, received("bob", "phone", sent.seq)), ["head", "watermark"]);
    assert_eq!(written(&mut shard, unremembered(read("cid", sent.id))), ["head", "watermark"]);
}

#[test]
fn the_first_message_of_a_burst_adds_a_job_if_a_member_has_a_push_target() {
    let mut shard = world_in(Shard { version: Version::TEN, ..Shard::new() });
    assert_eq!(
        written(&mut shard, unremembered(send(GROUP, "ann", 1))),
        [&SEND[..], &["job", "subject_jobs"]].concat()
    );
    assert_eq!(written(&mut shard, unremembered(send(GROUP, "ann", 2))), SEND);
}

#[test]
fn history_and_expiry_are_amortized() {
    // The writes of 320 messages, and of 320 more after the keys of the first have expired.
    let totals = |version| {
        let mut shard = thread_with(version, &["bob"]);
        [1..=320, 321..=640].map(|numbers| {
            shard.now += 100_000_000;
            let exchange = |number| {
                written(&mut shard, keyed(number, send(GROUP, "ann", number))).len()
                    + written(&mut shard, received("bob", "phone", Seq(number + 1))).len()
            };
            numbers.map(exchange).sum::<usize>()
        })
    };
    assert_eq!(totals(Version::NINE), [320 * 10, 320 * 12]);
    // A bucket holds 16 keys, and a history row holds 22 steps that are this close together.
    assert_eq!(totals(Version::TEN), [320 * 6 + 19 + 14, 320 * 7 + 2 * 19 + 15]);
}

#[test]
fn version_9_writes_the_bytes_that_its_release_wrote() {
    let mut shard = thread_with(Version::NINE, &["bob"]);
    for number in 1..300 {
        shard.now += if number % 70 == 0 { 50_000_000 } else { number * 20 };
        let (sender, receiver) = if number % 5 == 0 { ("bob", "ann") } else { ("ann", "bob") };
        let sent = message(shard.command(keyed(1 + number % 200, send(GROUP, sender, number))));
        shard.command(received(receiver, if number % 7 == 0 { "tablet" } else { "phone" }, sent.seq)).unwrap();
        if number % 3 == 0 {
            shard.run(read(receiver, sent.id)).unwrap();
        }
    }
    let empty = MemoryTables::default();
    let mut overlay = Overlay::with_digest(&empty, 0);
    for batch in &shard.log {
        apply(&mut overlay, LogIndex(1), batch).unwrap();
    }
    assert_eq!(overlay.digest(), 16_736_963_041_199_739_617);
}
