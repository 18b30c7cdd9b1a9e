//! Tests of the invariant of channels: ann sends m1 and m2, and bob joins between them.

use super::oracle;
use messenger_chaos::history::changes::{Event, What};
use messenger_chaos::history::channel::{Backlog, ChannelRecord};
use messenger_chaos::history::members::{Members, Seen, Turn};
use messenger_chaos::history::receipts::Receipt;
use messenger_chaos::history::{Fate, Origin, Outcome, Record, Send, Stored, Tick};
use messenger_chaos::oracle::channel;

const MESSAGES: [(&str, u64); 2] = [("m1", 2), ("m2", 4)];

fn origin(seq: u64) -> Origin {
    Origin { user: "ann".into(), device: "pen".into(), client_seq: seq }
}

fn event((id, seq): (&str, u64)) -> Event {
    Event { connection: 1, seq, what: What::Message { id: id.into(), body: None, deleted: false } }
}

fn receipt(by: &str, read: bool) -> Receipt {
    Receipt { at: Tick(50), connection: 1, thread: "t".into(), read, by: by.into(), up_to: "m2".into() }
}

fn sound() -> Record {
    let send = |(id, seq): (&str, u64)| Send {
        thread: "t".into(),
        origin: origin(seq),
        body: id.into(),
        began: Tick(10 * seq),
        ended: Tick(10 * seq + 5),
        outcome: Outcome::Accepted { id: id.into(), seq },
    };
    let turn = |add, at| Turn { user: "bob".into(), add, began: Tick(at), ended: Tick(at), fate: Fate::Acknowledged };
    let stored = MESSAGES.map(|(id, seq)| Stored { id: id.into(), seq, origin: origin(seq), body: id.into() });
    let seen = Seen { listed: true, history: Some(stored.into()) };
    let users = vec!["ann".to_owned(), "bob".to_owned()];
    let members = Members {
        turns: vec![turn(false, 0), turn(true, 30)],
        sights: Vec::new(),
        sends: MESSAGES.map(send).into(),
        participants: [(1, users.clone())].into(),
        told: users.iter().map(|user| (user.clone(), [(1, seen.clone())].into())).collect(),
        heard: [("ann".into(), MESSAGES.map(event).into()), ("bob".into(), vec![event(MESSAGES[1])])].into(),
        users,
    };
    let channel = ChannelRecord {
        members,
        backlogs: vec![Backlog { user: "bob".into(), began: Tick(31), seqs: vec![2], complete: true }],
        counts: [(1, 2)].into(),
        receipts: [("bob".into(), vec![receipt("bob", true)])].into(),
    };
    Record { channel, ..Record::default() }
}

/// Modifies a sound record, and asserts that the check reports a violation that contains `text`.
#[track_caller]
fn caught(text: &str, modify: impl FnOnce(&mut ChannelRecord)) {
    let mut record = sound();
    modify(&mut record.channel);
    let found = channel::check(&record);
    assert!(found.iter().any(|violation| violation.contains(text)), "{found:?}");
    assert!(!oracle::judge(&record).is_empty());
}

fn history<'a>(record: &'a mut ChannelRecord, user: &str) -> &'a mut Vec<Stored> {
    let seen = record.members.told.get_mut(user).and_then(|nodes| nodes.get_mut(&1));
    seen.and_then(|seen| seen.history.as_mut()).expect("the user is a member")
}

#[test]
fn a_sound_record_passes() {
    assert_eq!(oracle::judge(&sound()), []);
}

#[test]
fn hidden_earlier_history_is_caught() {
    caught("different histories", |record| drop(history(record, "bob").remove(0)));
    caught("could not read message 2", |record| record.backlogs[0].seqs.clear());
    caught("could not read message 4", |record| record.backlogs[0].began = Tick(46));
}

#[test]
fn a_page_need_not_reach_the_oldest_message() {
    let mut record = sound();
    record.channel.backlogs[0] = Backlog { user: "bob".into(), began: Tick(46), seqs: vec![4], complete: false };
    assert_eq!(oracle::judge(&record), []);
}

#[test]
fn a_lost_or_reordered_message_is_caught() {
    let both = |record: &mut ChannelRecord, change: fn(&mut Vec<Stored>)| {
        change(history(record, "ann"));
        change(history(record, "bob"));
    };
    caught("the history lacks", |record| both(record, |history| drop(history.pop())));
    caught("out of order", |record| both(record, |history| history.reverse()));
}

#[test]
fn a_missing_delivery_or_a_replay_from_before_the_join_is_caught() {
    caught("never heard m2", |record| drop(record.members.heard.remove("bob")));
    caught("was no member", |record| drop(record.members.heard.insert("bob".into(), MESSAGES.map(event).into())));
}

#[test]
fn a_lost_join_or_a_wrong_count_is_caught() {
    caught("is a member", |record| record.members.participants = [(1, vec!["ann".into()])].into());
    caught("counts 3 members", |record| record.counts = [(1, 3)].into());
}

#[test]
fn a_receipt_from_another_member_is_caught() {
    for read in [false, true] {
        caught("ann received", |record| record.receipts = [("ann".into(), vec![receipt("bob", read)])].into());
    }
}
