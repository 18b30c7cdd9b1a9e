//! Tests for the recovery of unreadable messages.

use super::super::{KeyStore, RecordKind};
use super::THREAD;
use super::world::{Disk, Sent, World, user};
use messenger_proto::ids::MessageId;
use proptest::prelude::*;
use std::time::Duration;

fn kept(key_store: &KeyStore, id: MessageId) -> (RecordKind, String) {
    let record = key_store.record(THREAD, id).unwrap().unwrap();
    (record.kind, record.text)
}

fn readable(text: &str) -> (RecordKind, String) {
    (RecordKind::Encrypted, text.to_owned())
}

/// Alice writes something and has it back.
fn write(world: &mut World, text: &str) -> Sent {
    let sent = world.send(0, THREAD, text);
    world.deliver(0, &sent);
    sent
}

#[test]
fn a_device_with_new_keys_is_sent_again_what_it_missed_and_has_read_no_more_than_it_was_shown() {
    let mut world = World::new(&[("alice", "phone"), ("bob", "phone"), ("carol", "phone")]);
    let before = write(&mut world, "before");
    world.deliver(1, &before);
    let sent = [write(&mut world, "one"), write(&mut world, "two")];
    world.lose(1);
    let after = write(&mut world, "after");
    for sent in &sent {
        assert_eq!(world.deliver(1, sent).record.kind, RecordKind::Unreadable);
    }
    assert_eq!(world.deliver(1, &after).record.text, "after");
    let read = |world: &World| world.key_stores[1].read_up_to(THREAD, after.message.id).unwrap();
    assert_eq!(read(&world), None, "nothing that this device has stands before what misses");

    let settled = world.settle();
    let requested: Vec<_> = settled.iter().filter(|(_, control)| control.requested > 0).collect();
    assert!(matches!(requested.as_slice(), [(0, control)] if control.requested == 2 && !control.is_held));
    let restored: Vec<_> =
        settled.iter().flat_map(|(at, control)| control.restored.iter().map(move |r| (*at, &r.1.text))).collect();
    assert_eq!(restored.len(), 2, "once each");
    for (sent, text) in sent.iter().zip(["one", "two"]) {
        assert_eq!(kept(&world.key_stores[1], sent.message.id), readable(text));
        assert!(!world.deliver(1, sent).is_new);
        assert_eq!(kept(&world.key_stores[1], sent.message.id), readable(text));
    }
    assert_eq!(read(&world), Some(after.message.id));
    let order: Vec<_> = world.key_stores[1].history(THREAD, 9).unwrap().into_iter().map(|record| record.text).collect();
    assert_eq!(order, ["one", "two", "after"], "in their place, and nothing of how they came there");
}

#[test]
fn a_folder_that_was_set_back_costs_neither_side_a_message() {
    let mut world = World::new(&[("alice", "phone"), ("bob", "phone")]);
    let first = write(&mut world, "first");
    world.deliver(1, &first);
    let old = world.disks[1].image();
    for text in ["one", "two"] {
        let his = world.send(1, THREAD, text);
        world.deliver(0, &his);
        let hers = write(&mut world, text);
        world.deliver(1, &hers);
    }
    world.reopen(1, Disk::of(old));
    let (his, hers) = (world.send(1, THREAD, "his"), write(&mut world, "hers"));
    world.deliver(1, &his);
    assert_eq!(world.deliver(0, &his).record.kind, RecordKind::Unreadable);
    world.deliver(1, &hers);
    world.settle();
    assert_eq!(kept(&world.key_stores[0], his.message.id), readable("his"));
    assert_eq!(kept(&world.key_stores[1], hers.message.id), readable("hers"));
}

#[test]
fn a_new_device_gets_what_its_user_has_not_read_and_somebody_new_gets_nothing() {
    let mut world = World::new(&[("alice", "phone"), ("bob", "phone")]);
    let (read, unread) = (write(&mut world, "read"), write(&mut world, "unread"));
    world.join("bob", "tablet");
    world.join("carol", "phone");
    for at in [2, 3] {
        for sent in [&read, &unread] {
            assert_eq!(world.deliver(at, sent).record.kind, RecordKind::Absent);
        }
        assert_eq!(world.key_stores[at].read_up_to(THREAD, unread.message.id).unwrap(), None);
        assert!(world.settle().is_empty(), "who knows whether it was read");
    }
    world.key_stores[2].read_elsewhere(THREAD, Some(read.message.id)).unwrap();
    world.key_stores[3].read_elsewhere(THREAD, None).unwrap();
    world.settle();
    assert_eq!(kept(&world.key_stores[2], read.message.id).0, RecordKind::Absent);
    assert_eq!(kept(&world.key_stores[2], unread.message.id), readable("unread"));
    for sent in [&read, &unread] {
        assert_eq!(kept(&world.key_stores[3], sent.message.id).0, RecordKind::Absent, "it was not for her");
    }
    for at in [2, 3] {
        let read_to = world.key_stores[at].read_up_to(THREAD, unread.message.id).unwrap();
        assert_eq!(read_to, Some(unread.message.id), "nothing more is to come");
    }
}

#[test]
fn keys_that_came_after_numbers_were_compared_get_nothing_again_unless_the_person_agrees() {
    let mut world = World::new(&[("alice", "phone"), ("bob", "phone")]);
    let first = write(&mut world, "first");
    world.deliver(1, &first);
    world.key_stores[0].compared(&user("bob")).unwrap();
    let sent = write(&mut world, "secret");
    world.lose(1);
    world.deliver(1, &sent);
    let settled = world.settle();
    assert!(settled.iter().any(|(at, control)| *at == 0 && control.requested == 1 && control.is_held));
    assert_eq!(kept(&world.key_stores[1], sent.message.id).0, RecordKind::Unreadable);
    world.restart(0);
    assert!(world.settle().is_empty());
    assert_eq!(world.key_stores[0].agree_to_resend().unwrap().into_iter().collect::<Vec<_>>(), [world.whose(1)]);
    world.settle();
    assert_eq!(kept(&world.key_stores[1], sent.message.id), readable("secret"));
    assert!(world.key_stores[0].agree_to_resend().unwrap().is_empty());
}

#[test]
fn looking_at_the_new_number_is_no_word_to_send_anything_again() {
    let mut world = World::new(&[("alice", "phone"), ("bob", "phone")]);
    let first = write(&mut world, "first");
    world.deliver(1, &first);
    world.key_stores[0].compared(&user("bob")).unwrap();
    let sent = write(&mut world, "secret");
    world.lose(1);
    world.deliver(1, &sent);
    world.settle();
    world.key_stores[0].compared(&user("bob")).unwrap();
    assert!(world.settle().is_empty());
    assert_eq!(world.key_stores[0].agree_to_resend().unwrap().into_iter().collect::<Vec<_>>(), [world.whose(1)]);
    world.settle();
    assert_eq!(kept(&world.key_stores[1], sent.message.id), readable("secret"));
}

#[test]
fn it_is_known_when_there_is_something_to_ask_for() {
    let mut world = World::new(&[("alice", "phone"), ("bob", "phone")]);
    let sent = [write(&mut world, "one"), write(&mut world, "two")];
    let next = |world: &World| world.key_stores[1].next_request().unwrap();
    assert_eq!(next(&world), None);
    world.lose(1);
    world.deliver(1, &sent[0]);
    assert_eq!(next(&world), Some(Duration::ZERO));
    assert_eq!(world.key_stores[1].awaited(THREAD).unwrap().into_iter().collect::<Vec<_>>(), [sent[0].message.id]);
    assert_eq!(world.key_stores[1].queue_control().unwrap().len(), 1);
    let hours = |count| Duration::from_hours(count);
    assert!(next(&world).is_some_and(|wait| wait > hours(23) && wait <= hours(24)), "it was asked for");
    world.deliver(1, &sent[1]);
    let wait = next(&world).unwrap();
    assert!(wait <= hours(24), "{wait:?}");
    world.settle();
    assert_eq!((next(&world), world.key_stores[1].awaited(THREAD).unwrap().len()), (None, 0));
}

#[test]
fn an_answer_is_for_the_keys_that_asked() {
    let mut world = World::new(&[("alice", "phone"), ("bob", "phone")]);
    let first = write(&mut world, "first");
    world.deliver(1, &first);
    for is_sealed in [false, true] {
        let sent = write(&mut world, "secret");
        world.lose(1);
        world.deliver(1, &sent);
        assert_eq!(world.settle_once(1).len(), 2);
        // Somebody else takes the device's place before the answer is on its way.
        let queued = if is_sealed { world.key_stores[0].queue_control().unwrap() } else { Vec::new() };
        world.lose(1);
        world.deliver(1, &sent);
        world.send(0, THREAD, "to whoever it is");
        let restored = world.settle_once(0).into_iter().map(|(_, control)| control.restored.len()).sum::<usize>();
        assert_eq!((restored, queued.len()), (0, usize::from(is_sealed)));
        assert_eq!(kept(&world.key_stores[1], sent.message.id).0, RecordKind::Unreadable);
    }
}

#[test]
fn what_was_deleted_or_never_said_is_not_waited_for() {
    let mut world = World::new(&[("alice", "phone"), ("bob", "phone")]);
    let sent = write(&mut world, "gone soon");
    world.lose(1);
    world.deliver(1, &sent);
    world.lose(0);
    world.settle();
    assert_eq!(kept(&world.key_stores[1], sent.message.id).0, RecordKind::Unreadable);
    assert_eq!(world.key_stores[1].read_up_to(THREAD, sent.message.id).unwrap(), Some(sent.message.id));
}

#[test]
fn devices_that_cannot_read_each_other_do_not_go_on_about_it() {
    let mut world = World::new(&[("alice", "phone"), ("bob", "phone")]);
    let mut last = write(&mut world, "hello");
    let mut said = 0;
    for reader in [1, 0].into_iter().cycle().take(20) {
        for envelope in &mut last.envelopes {
            let mut bytes = envelope.ciphertext.to_vec();
            *bytes.last_mut().unwrap() ^= 1;
            envelope.ciphertext = bytes.into();
        }
        world.deliver(reader, &last);
        let Some((thread, number)) = world.key_stores[reader].queue_control().unwrap().pop() else { break };
        said += 1;
        let draft = world.seal(reader, number);
        last = world.commit(reader, thread, &draft);
        let _own = world.receive(reader, &last);
    }
    assert!((1..=4).contains(&said), "{said}");
}

/// Damages a message, so that no other device can decrypt it.
fn damaged(mut sent: Sent) -> Sent {
    for envelope in &mut sent.envelopes {
        let mut bytes = envelope.ciphertext.to_vec();
        *bytes.last_mut().unwrap() ^= 1;
        envelope.ciphertext = bytes.into();
    }
    sent
}

/// Leaves each of two devices unable to read one message of the other, and the other's request for a resend. Returns the messages.
fn cross_unreadable_requests(world: &mut World) -> [Sent; 2] {
    for writer in [0, 1] {
        let hello = world.send(writer, THREAD, "hello");
        world.deliver(0, &hello);
        world.deliver(1, &hello);
    }
    let sent = [0, 1].map(|writer| damaged(world.send(writer, THREAD, "lost")));
    for message in &sent {
        world.deliver(0, message);
        world.deliver(1, message);
    }
    let requests = [0, 1].map(|writer| {
        let (thread, number) = world.key_stores[writer].queue_control().unwrap().pop().unwrap();
        let draft = world.seal(writer, number);
        damaged(world.commit(writer, thread, &draft))
    });
    for request in &requests {
        world.deliver(0, request);
        world.deliver(1, request);
    }
    for key_store in &world.key_stores {
        assert_eq!(key_store.awaited(THREAD).unwrap().len(), 2);
    }
    world.much_later();
    sent
}

#[test]
fn devices_that_each_miss_a_request_of_the_other_recover_and_stop() {
    let mut world = World::new(&[("alice", "phone"), ("bob", "phone")]);
    let sent = cross_unreadable_requests(&mut world);
    world.settle();
    for (reader, sent) in [(1, &sent[0]), (0, &sent[1])] {
        assert_eq!(kept(&world.key_stores[reader], sent.message.id), readable("lost"));
        assert!(world.key_stores[reader].awaited(THREAD).unwrap().is_empty());
    }
}

#[test]
fn unapproved_devices_that_each_miss_a_request_of_the_other_stop_and_resend_nothing() {
    let mut world = World::new(&[("alice", "phone"), ("alice", "laptop")]);
    let sent = cross_unreadable_requests(&mut world);
    world.settle();
    for (reader, sent) in [(1, &sent[0]), (0, &sent[1])] {
        assert_eq!(kept(&world.key_stores[reader], sent.message.id).0, RecordKind::Unreadable);
        assert_eq!(Vec::from_iter(world.key_stores[reader].awaited(THREAD).unwrap()), [sent.message.id]);
        world.key_stores[reader].agree_to_resend().unwrap();
    }
    world.settle();
    for (reader, sent) in [(1, &sent[0]), (0, &sent[1])] {
        assert_eq!(kept(&world.key_stores[reader], sent.message.id), readable("lost"));
    }
}

#[derive(Debug, Clone)]
enum Step {
    Write {
        by: usize,
    },
    /// It hears all it has not heard.
    Hear {
        by: usize,
    },
    /// Its folder is lost.
    Lose {
        who: usize,
    },
    /// Its folder is copied, and put back later.
    Copy {
        who: usize,
    },
    SetBack {
        who: usize,
    },
    Settle,
}

const DEVICES: usize = 3;

fn step() -> impl Strategy<Value = Step> {
    let device = 0..DEVICES;
    prop_oneof![
        8 => device.clone().prop_map(|by| Step::Write { by }),
        6 => device.clone().prop_map(|by| Step::Hear { by }),
        1 => device.clone().prop_map(|who| Step::Lose { who }),
        1 => device.clone().prop_map(|who| Step::Copy { who }),
        1 => device.prop_map(|who| Step::SetBack { who }),
        1 => Just(Step::Settle),
    ]
}

/// Runs the steps, lets the devices recover, and checks what each has.
fn check_recovery(steps: Vec<Step>) -> Result<(), TestCaseError> {
    let mut world = World::new(&[("alice", "phone"), ("alice", "laptop"), ("bob", "phone")]);
    let mut copies: Vec<_> = world.disks.iter().map(Disk::image).collect();
    let mut sent: Vec<(usize, Sent, String)> = Vec::new();
    let (mut heard, mut has_lost) = ([0; DEVICES], [false; DEVICES]);
    for step in steps {
        match step {
            Step::Write { by } => {
                let text = format!("{} by {by}", sent.len());
                let message = world.send(by, THREAD, &text);
                world.deliver(by, &message);
                sent.push((by, message, text));
            }
            Step::Hear { by } => {
                for (_, message, _) in &sent[heard[by]..] {
                    world.deliver(by, message);
                }
                heard[by] = sent.len();
            }
            Step::Lose { who } => {
                world.lose(who);
                world.catch_up(who);
                has_lost[who] = true;
            }
            Step::Copy { who } => copies[who] = world.disks[who].image(),
            Step::SetBack { who } => {
                let registration = world.key_stores[who].registration().unwrap();
                let now = std::mem::replace(&mut copies[who], world.disks[who].image());
                world.reopen(who, Disk::of(now));
                // A folder of other keys than the cluster has publishes those.
                if world.key_stores[who].registration().unwrap() != registration {
                    world.publish(who);
                }
                world.catch_up(who);
                has_lost[who] = true;
            }
            Step::Settle => drop(world.settle()),
        }
    }
    for by in 0..DEVICES {
        for (_, message, _) in &sent {
            world.deliver(by, message);
        }
    }
    for _ in 0..3 {
        world.settle();
        // Alice's devices are not linked, so she approves each on the other.
        for by in 0..2 {
            world.key_stores[by].agree_to_resend().unwrap();
        }
        world.settle();
        world.much_later();
    }
    for (writer, message, text) in &sent {
        for by in 0..DEVICES {
            let (kind, kept) = kept(&world.key_stores[by], message.message.id);
            prop_assert!(kind != RecordKind::Encrypted || kept == *text);
            prop_assert!(has_lost[*writer] || kind == RecordKind::Encrypted, "{by} lacks {text:?}: {kept}");
        }
    }
    Ok(())
}

/// Each of Alice's devices is restored from a copy, and then cannot read the other's response to a request of Bob's.
#[test]
fn two_restored_devices_of_one_user_stop_requesting() {
    use Step::{Copy, Hear, Lose, SetBack, Settle, Write};
    let exchange = || [Write { by: 0 }, Hear { by: 1 }, Write { by: 1 }, Hear { by: 0 }];
    let miss = |writer, who| [Write { by: writer }, Lose { who: 2 }, Hear { by: 2 }, SetBack { who }, Settle];
    let steps: [&[Step]; 6] = [&exchange(), &miss(0, 1), &[Copy { who: 0 }], &exchange(), &exchange(), &miss(1, 0)];
    check_recovery(steps.concat()).unwrap();
}

/// The laptop receives the first message of the phone's lost keys after it has fetched the new ones.
#[test]
fn a_late_message_of_lost_keys_does_not_block_requests_of_the_new_keys() {
    use Step::{Lose, Write};
    check_recovery(vec![Write { by: 0 }, Write { by: 1 }, Lose { who: 0 }, Write { by: 1 }]).unwrap();
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    /// Whatever devices lose: in the end each has what was written by those that lost nothing, and nobody anything wrong.
    #[test]
    fn what_is_still_there_is_read_by_all(steps in proptest::collection::vec(step(), 1..50)) {
        check_recovery(steps)?;
    }
}
