//! Tests of the oracle: a sound record passes, and each doctored one fails by its own invariant.

mod blocks;
mod changes;
mod channel;
mod devices;
mod envelopes;
mod expiry;
mod keys;
mod members;
mod receipts;
mod rollback;
mod search;

use messenger_chaos::history::{Ear, Glance, Heard, Origin, Outcome, Record, Replica, Send, Span, Stored, Tick};
use messenger_chaos::oracle::{
    self, Check, delivery, durable, order, progress, reads, replicas, sequence, unknown, waits,
};
use std::collections::BTreeMap;

const COUNT: u64 = 6;

fn origin(n: u64) -> Origin {
    Origin { user: "ann".into(), device: "phone".into(), client_seq: n }
}

fn id(n: u64) -> String {
    format!("id-{n:03}")
}

/// Six sends one after the other; all but the fourth (unknown, and stored) are acknowledged, a seventh was refused.
fn sound() -> Record {
    let send = |n: u64| Send {
        thread: "t".into(),
        origin: origin(n),
        body: format!("body {n}"),
        began: Tick(n * 10),
        ended: Tick(n * 10 + 5),
        outcome: match n {
            4 => Outcome::Unknown,
            7 => Outcome::Refused,
            _ => Outcome::Accepted { id: id(n), seq: n + 1 },
        },
    };
    let stored = |n: u64| Stored { id: id(n), seq: n + 1, origin: origin(n), body: format!("body {n}") };
    let history: Vec<Stored> = (1..=COUNT).map(stored).collect();
    let told = BTreeMap::from([("t".to_owned(), (1..=3).map(|node| (node, history.clone())).collect())]);
    let frame = |connection: u32, n: u64| Heard { connection, id: id(n), seq: n + 1, body: Some(format!("body {n}")) };
    // Cut off after the third; the second connection replays from the second.
    let heard = [(1, 1), (1, 2), (1, 3), (2, 2), (2, 3), (2, 4), (2, 5), (2, 6)].map(|(c, n)| frame(c, n));
    let ear = Ear { user: "bob".into(), device: "phone".into() };
    Record {
        sends: (1..=COUNT + 1).map(send).collect(),
        glances: vec![Glance { thread: "t".into(), began: Tick(36), pages: vec![vec![4, 3], vec![2]], whole: true }],
        heard: BTreeMap::from([((ear, "t".to_owned()), heard.to_vec())]),
        told,
        replicas: vec![replica(0, 1, 9), replica(0, 2, 8), replica(0, 2, 9), replica(1, 1, 9), replica(1, 3, 4)],
        ..Record::default()
    }
}

fn replica(shard: u64, node: u16, applied: u64) -> Replica {
    Replica { shard, node, applied, digest: format!("{shard} {applied}") }
}

/// Doctors a sound record and asserts that `check` finds it, for every way it can be found.
#[track_caller]
fn caught(check: Check, doctor: impl FnOnce(&mut Record)) {
    let mut record = sound();
    doctor(&mut record);
    assert!(!check(&record).is_empty());
    assert!(!oracle::judge(&record).is_empty());
}

fn everywhere(record: &mut Record, change: impl Fn(&mut Vec<Stored>)) {
    for history in record.told.values_mut().flat_map(BTreeMap::values_mut) {
        change(history);
    }
}

fn on_node(record: &mut Record, node: u16) -> &mut Vec<Stored> {
    record.told.get_mut("t").and_then(|nodes| nodes.get_mut(&node)).expect("the record holds it")
}

fn heard(record: &mut Record) -> &mut Vec<Heard> {
    record.heard.values_mut().next().expect("one device listens")
}

#[test]
fn a_sound_record_passes() {
    assert_eq!(oracle::judge(&sound()), []);
}

#[test]
fn an_unknown_send_may_as_well_be_absent() {
    let mut record = sound();
    record.sends.push(Send { origin: origin(8), outcome: Outcome::Unknown, ..record.sends[3].clone() });
    assert_eq!(oracle::judge(&record), []);
}

#[test]
fn a_lost_acknowledged_message_is_caught() {
    caught(durable::check, |record| everywhere(record, |history| drop(history.pop())));
    caught(durable::check, |record| drop(on_node(record, 2).pop()));
    caught(durable::check, |record| record.told.clear());
}

#[test]
fn an_acknowledged_message_stored_twice_or_changed_is_caught() {
    caught(durable::check, |record| everywhere(record, |history| history.push(history[0].clone())));
    caught(durable::check, |record| everywhere(record, |history| history[0].body.push('!')));
    caught(durable::check, |record| everywhere(record, |history| history[0].seq += 1));
    caught(durable::check, |record| everywhere(record, |history| history[0].origin.device.push('!')));
}

#[test]
fn a_gap_or_a_difference_between_nodes_is_caught() {
    caught(sequence::check, |record| everywhere(record, |history| drop(history.remove(3))));
    caught(sequence::check, |record| everywhere(record, |history| history.swap(2, 3)));
    caught(sequence::check, |record| everywhere(record, |history| history[3].id = id(0)));
    caught(sequence::check, |record| drop(on_node(record, 3).pop()));
    caught(sequence::check, |record| on_node(record, 3)[3].body.push('!'));
}

#[test]
fn a_reordering_is_caught() {
    caught(order::check, |record| {
        everywhere(record, |history| {
            // The second and the fifth change places, each with the other's number.
            history.swap(1, 4);
            let (a, b) = (history[1].seq, history[4].seq);
            (history[1].seq, history[4].seq) = (b, a);
        });
    });
    // Those that overlap in time may stand either way.
    let mut record = sound();
    for send in &mut record.sends {
        send.ended = Tick(1_000);
    }
    everywhere(&mut record, |history| history.swap(1, 4));
    assert!(order::check(&record).is_empty());
}

#[test]
fn a_doubled_refused_or_invented_message_is_caught() {
    caught(unknown::check, |record| {
        everywhere(record, |history| {
            let again = Stored { id: id(9), seq: 8, ..history[3].clone() };
            history.push(again);
        });
    });
    let seventh = || Stored { id: id(7), seq: 8, origin: origin(7), body: "body 7".into() };
    caught(unknown::check, |record| everywhere(record, |history| history.push(seventh())));
    let invented = || Stored { origin: origin(99), ..seventh() };
    caught(unknown::check, |record| everywhere(record, |history| history.push(invented())));
    caught(unknown::check, |record| everywhere(record, |history| history[3].body.push('!')));
}

#[test]
fn a_replica_that_drifted_is_caught_and_one_that_lags_is_not() {
    assert_eq!(replicas::compared(&sound().replicas), 1, "the other shard's were never at one entry");
    caught(replicas::check, |record| record.replicas[2].digest.push('!'));
    caught(replicas::check, |record| record.replicas.push(Replica { digest: "!".into(), ..replica(1, 2, 4) }));
    caught(replicas::check, |record| {
        record.holdings = vec![replica(0, 1, 9), Replica { digest: "!".into(), ..replica(0, 2, 9) }];
    });
}

#[test]
fn a_thread_that_takes_nothing_any_more_is_caught() {
    caught(progress::check, |record| record.sends[3].ended = Tick(40 + 90_000_000));
    // Whoever gives up before is no proof of that, and whoever is lucky in the end of the contrary.
    let mut record = sound();
    record.sends[3].ended = Tick(40 + 89_999_999);
    record.sends[5].ended = Tick(60 + 90_000_001);
    assert!(progress::check(&record).is_empty());
}

#[test]
fn a_thread_that_takes_too_long_is_caught_unless_something_changed_meanwhile() {
    let soon = waits::SOON.as_secs();
    let span = |from: u64, to: u64| Span { from: Tick(from * 1_000_000), to: Tick(to * 1_000_000) };
    let wait = || vec![("t".to_owned(), span(10, 11 + soon))];
    caught(waits::check, |record| (record.waits, record.calm) = (wait(), vec![span(0, 4), span(9, 99)]));
    // Neither before the change nor after it.
    let mut record = Record { waits: wait(), calm: vec![span(0, 12), span(12, 99)], ..sound() };
    assert!(waits::check(&record).is_empty());
    assert_eq!(waits::longest(&record).as_secs(), soon - 1);
    // Too few were well.
    record.calm = vec![span(0, 11), span(10 + soon, 99)];
    assert!(waits::check(&record).is_empty());
}

#[test]
fn a_stale_read_is_caught() {
    caught(reads::check, |record| record.glances[0].pages = vec![vec![3, 2]]);
    caught(reads::check, |record| record.glances[0].pages.clear());
    caught(reads::check, |record| record.glances[0].began = Tick(56));
}

#[test]
fn pages_that_skip_repeat_or_end_early_are_caught() {
    caught(reads::check, |record| record.glances[0].pages[0].truncate(1));
    caught(reads::check, |record| record.glances[0].pages[1] = vec![3, 2]);
    caught(reads::check, |record| drop(record.glances[0].pages.pop()));
    // Who stops reading misses nothing.
    let mut record = sound();
    record.glances[0].pages.pop();
    record.glances[0].whole = false;
    assert!(reads::check(&record).is_empty());
}

#[test]
fn a_hole_a_jump_back_or_an_unheard_end_is_caught() {
    // A hole on one connection, and one between two.
    caught(delivery::check, |record| drop(heard(record).remove(1)));
    caught(delivery::check, |record| drop(heard(record).drain(2..5)));
    // Backwards on one connection.
    caught(delivery::check, |record| heard(record).swap(5, 6));
    // The end never came.
    caught(delivery::check, |record| drop(heard(record).pop()));
    caught(delivery::check, |record| heard(record).clear());
    // Another message than the one stored there.
    caught(delivery::check, |record| heard(record)[2].id = id(42));
    caught(delivery::check, |record| heard(record)[2].body = None);
    caught(delivery::check, |record| {
        heard(record).push(Heard { connection: 2, id: id(7), seq: 8, body: None });
    });
}

#[test]
fn a_wrong_presence_is_a_violation_only_for_a_connected_viewer() {
    let displays = messenger_chaos::history::presence::Displays::default();
    let violations = || {
        let mut record = sound();
        record.presence.wrong = displays.wrong();
        oracle::judge(&record).into_iter().map(|violation| violation.what).collect::<Vec<_>>()
    };
    displays.reconnect("ann", &["bob".into()]);
    displays.reconnect("bob", &["ann".into()]);
    displays.show("ann", "bob", true);
    assert_eq!(violations(), ["bob displays ann as offline, but that user is online"]);
    displays.disconnect("bob");
    assert_eq!(violations(), ["ann displays bob as online, but that user is offline"]);
    displays.show("ann", "bob", false);
    assert!(violations().is_empty());
}

#[test]
fn a_silent_connection_is_a_violation_only_while_most_nodes_deliver() {
    use messenger_chaos::history::starvation::{Beat, Witness};
    let violations = |others: Beat, released_at: usize| {
        let own = (0..20).map(|number| if number == released_at { Beat::Released } else { Beat::Silent }).collect();
        let witnesses =
            (1..).zip([own, vec![others; 20], vec![others; 20]]).map(|(node, beats)| Witness { node, beats });
        oracle::judge(&Record { witnesses: witnesses.collect(), ..sound() }).len()
    };
    assert_eq!(violations(Beat::Received, 15), 0);
    assert_eq!(violations(Beat::Received, 16), 1);
    assert_eq!(violations(Beat::Silent, 16), 0);
}

#[test]
fn a_phone_that_wakes_must_find_every_acknowledged_message() {
    use messenger_chaos::history::Tick;
    use messenger_chaos::history::waking::Wake;
    let violations = |missed: Option<Vec<u64>>, unread: Option<u32>| {
        oracle::judge(&Record { wakes: vec![Wake { at: Tick::default(), sent: 3, missed, unread }], ..sound() }).len()
    };
    assert_eq!(violations(Some(vec![]), Some(3)) + violations(None, None) + violations(None, Some(4)), 0);
    assert_eq!((violations(Some(vec![7]), Some(3)), violations(Some(vec![]), Some(2))), (1, 1));
}
