//! Tests of the invariants of old copies, emptied disks and restores.

use messenger_chaos::history::rollback::{
    Acknowledged, Boot, Checkpoint, Message, Mistake, Quorum, Received, Rollbacks,
};
use messenger_chaos::history::{Record, Replica, Span, Tick};
use messenger_chaos::oracle;
use messenger_chaos::oracle::rollback::{delivery, durable, empty_disk, quorum, restarts, sequence, superseded};
use std::collections::{BTreeMap, BTreeSet};

/// Message `n` is sent at time `10 * n`. Those after the mistake continue with a higher `seq`.
fn message(n: u64) -> Message {
    Message { thread: "t".into(), id: format!("id-{n}"), seq: if n > 3 { 1_000 + n } else { n } }
}

fn receives(n: u64) -> (Tick, Received) {
    (Tick(10 * n + 3), Received::Message(message(n)))
}

fn checkpoint(at: u64, stored: &[u64]) -> Checkpoint {
    let ids: BTreeSet<String> = stored.iter().map(|n| message(*n).id).collect();
    Checkpoint { covers: Tick(at - 1), at: Tick(at), stored: BTreeMap::from([(1, ids.clone()), (2, ids)]) }
}

/// A copy from after message 1 is put back after message 3. The device reloads after message 4, and receives 5 and 6.
fn sound() -> Rollbacks {
    let sent = |n: u64| Acknowledged { message: message(n), during: Span { from: Tick(10 * n), to: Tick(10 * n + 2) } };
    let received = vec![receives(1), receives(2), receives(3), (Tick(45), Received::Reload), receives(5), receives(6)];
    Rollbacks {
        mistakes: vec![Mistake { at: Tick(35), undoes_from: Some(Tick(15)), is_detectable: true }],
        acknowledged: (1..=6).map(sent).collect(),
        checkpoints: vec![checkpoint(34, &[1, 2, 3]), checkpoint(70, &[1, 4, 5, 6])],
        reads: vec![checkpoint(45, &[1, 4])],
        devices: BTreeMap::from([("phone".into(), received)]),
        emptied: vec![(1, Boot::Exited(Some(9))), (2, Boot::Waiting), (3, Boot::Ready { is_empty: false })],
        superseded: vec![(1, Boot::Exited(Some(9)))],
        quorums: vec![Quorum { id: message(6).id, voters: 3, running: vec![replica(2), replica(3)] }],
    }
}

fn replica(node: u16) -> Replica {
    Replica { shard: 0, node, applied: 9, digest: "same".into() }
}

fn phone(record: &mut Rollbacks) -> &mut Vec<(Tick, Received)> {
    record.devices.get_mut("phone").expect("the record has this device")
}

fn lose(record: &mut Rollbacks, checkpoint: usize, n: u64) {
    record.checkpoints[checkpoint].stored.get_mut(&2).expect("the record has this node").remove(&message(n).id);
}

/// Asserts that a change to the sound record violates exactly these invariants.
#[track_caller]
fn violates(expected: &[&str], change: impl FnOnce(&mut Rollbacks)) {
    let mut rollbacks = sound();
    change(&mut rollbacks);
    let violations = oracle::judge(&Record { rollbacks, ..Record::default() });
    let found: BTreeSet<&str> = violations.iter().map(|violation| violation.invariant).collect();
    assert_eq!(found, expected.iter().copied().collect(), "{violations:?}");
}

#[test]
fn a_sound_record_passes() {
    violates(&[], |_| ());
    violates(&[], |record| phone(record)[3].1 = Received::NewResumeId);
}

#[test]
fn a_message_that_is_lost_after_the_mistake_or_before_the_copy_is_detected() {
    violates(&[durable::PROMISE], |record| lose(record, 1, 4));
    violates(&[durable::PROMISE], |record| lose(record, 1, 1));
    violates(&[durable::PROMISE], |record| record.reads[0] = checkpoint(45, &[1]));
}

#[test]
fn a_loss_that_no_mistake_explains_is_detected() {
    violates(&[durable::PROMISE], |record| record.mistakes[0].undoes_from = None);
    violates(&[durable::PROMISE], |record| lose(record, 0, 2));
}

#[test]
fn a_message_that_is_missed_after_a_reload_or_without_one_is_detected() {
    violates(&[delivery::PROMISE], |record| drop(phone(record).remove(4)));
    violates(&[delivery::PROMISE], |record| *phone(record) = vec![receives(1), receives(2), receives(3)]);
}

#[test]
fn a_message_that_arrives_after_the_checkpoint_counts_as_missed() {
    violates(&[delivery::PROMISE], |record| phone(record)[5].0 = Tick(71));
}

#[test]
fn a_device_that_keeps_lost_messages_without_a_reload_is_detected() {
    violates(&[delivery::PROMISE], |record| phone(record)[3] = receives(4));
}

#[test]
fn a_device_that_never_had_the_lost_messages_needs_no_reload() {
    violates(&[], |record| {
        record.checkpoints.remove(0);
        *phone(record) = [1, 4, 5, 6].map(receives).to_vec();
    });
}

#[test]
fn a_seq_that_names_two_messages_or_goes_back_on_a_device_is_detected() {
    for seq in [message(5).seq, message(4).seq] {
        violates(&[sequence::PROMISE], |record| phone(record)[5].1 = Received::Message(Message { seq, ..message(6) }));
    }
}

#[test]
fn a_seq_may_be_redelivered_and_may_be_reused_after_a_reload() {
    violates(&[], |record| phone(record).push((Tick(65), receives(5).1)));
    violates(&[], |record| phone(record)[4].1 = Received::Message(Message { seq: 2, ..message(5) }));
}

#[test]
fn an_acknowledged_seq_may_go_back_only_if_the_servers_cannot_detect_the_mistake() {
    violates(&[sequence::PROMISE], |record| record.acknowledged[3].message.seq = 3);
    violates(&[], |record| {
        record.acknowledged[3].message.seq = 3;
        record.mistakes[0].is_detectable = false;
    });
}

#[test]
fn a_reload_without_a_mistake_is_detected_but_a_new_resume_id_is_allowed() {
    violates(&[restarts::PROMISE], |record| phone(record).push((Tick(80), Received::Reload)));
    violates(&[restarts::PROMISE], |record| phone(record).insert(0, (Tick(5), Received::Reload)));
    violates(&[], |record| phone(record).push((Tick(80), Received::NewResumeId)));
}

#[test]
fn an_emptied_disk_that_becomes_an_empty_cluster_is_detected() {
    violates(&[empty_disk::PROMISE], |record| record.emptied[0].1 = Boot::Ready { is_empty: true });
}

#[test]
fn a_superseded_node_that_does_not_exit_with_status_9_is_detected() {
    for boot in [Boot::Ready { is_empty: false }, Boot::Waiting, Boot::Exited(Some(1)), Boot::Exited(None)] {
        violates(&[superseded::PROMISE], |record| record.superseded[0].1 = boot);
    }
}

#[test]
fn an_acknowledgement_without_a_majority_of_equal_replicas_is_detected() {
    violates(&[quorum::PROMISE], |record| record.quorums[0].running[0].digest = "other".into());
    violates(&[quorum::PROMISE], |record| record.quorums[0].voters = 5);
}
