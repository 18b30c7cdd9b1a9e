//! Tests of members' own settings of a thread.

use crate::engine::tests::*;
use messenger_proto::event::ThreadEventBody;
use messenger_proto::ids::Rev;
use messenger_proto::inbox::{SetThreadSettings, SettingsChanged, ThreadList, ThreadSettings, ThreadState, TimeChange};
use messenger_proto::model::{DeliveryState, ThreadSummary};
use messenger_proto::query::{ActivityQuery, MessageQuery, SummariesQuery};

/// A change of nothing.
fn keep(name: &str) -> SetThreadSettings {
    SetThreadSettings {
        thread: PAIR,
        user: user(name),
        muted_until: None,
        archived: None,
        favourite: None,
        hidden: None,
        state: None,
        marked_unread: None,
        level: None,
    }
}

fn mute(name: &str, until: Option<u64>) -> SetThreadSettings {
    SetThreadSettings { muted_until: Some(TimeChange { to: until.map(Millis) }), ..keep(name) }
}

fn archive(name: &str) -> SetThreadSettings {
    SetThreadSettings { archived: Some(true), ..keep(name) }
}

fn hide(name: &str) -> SetThreadSettings {
    SetThreadSettings { hidden: Some(true), ..keep(name) }
}

/// Two who write to each other.
fn pair() -> Shard {
    let mut shard = Shard::new();
    shard.run(create(PAIR, ThreadKind::OneToOne, "ann", &["bob"])).unwrap();
    shard
}

impl Shard {
    fn change(&mut self, op: SetThreadSettings) -> ThreadSettings {
        match self.run(Op::SetThreadSettings(op)).unwrap().body {
            ReplyBody::ThreadSettings(reply) => reply.settings,
            other => panic!("{other:?}"),
        }
    }

    fn settings(&self, name: &str) -> ThreadSettings {
        self.thread(PAIR, name).unwrap().settings.unwrap_or_default()
    }

    fn summary(&self, name: &str) -> ThreadSummary {
        let query = SummariesQuery { viewer: user(name), device: device("phone"), threads: vec![PAIR] };
        match self.ask(&Query::Summaries(query)).unwrap() {
            Answer::Summaries(mut answer) => answer.summaries.pop().unwrap(),
            other => panic!("{other:?}"),
        }
    }

    /// Whether the pair is on the user's list, and among its requests.
    fn lists(&self, name: &str) -> [bool; 2] {
        [ThreadList::Accepted, ThreadList::Requested].map(|list| {
            let (threads, as_of) = (vec![PAIR], Millis(u64::MAX));
            let query = ActivityQuery { viewer: user(name), threads, as_of, list: Some(list), filter: None };
            match self.ask(&Query::Activity(query)).unwrap() {
                Answer::Activity(answer) => !answer.threads.is_empty(),
                other => panic!("{other:?}"),
            }
        })
    }

    fn is_listed(&self, name: &str) -> bool {
        self.lists(name)[0]
    }
}

#[test]
fn settings_are_one_s_own() {
    let mut shard = pair();
    let rows = shard.tables.clone();
    assert_eq!(shard.change(keep("ann")), ThreadSettings::default());
    shard.change(SetThreadSettings { archived: Some(false), hidden: Some(false), ..mute("ann", None) });
    assert!(
        shard.thread_events(PAIR).len() == 1 && rows.0.len() + 2 == shard.tables.0.len(),
        "two remembered commands"
    );
    let set = SetThreadSettings { favourite: Some(true), ..mute("ann", Some(5)) };
    let expected = ThreadSettings { muted_until: Some(Millis(5)), favourite: true, ..ThreadSettings::default() };
    assert_eq!((shard.change(set), shard.settings("ann")), (expected.clone(), expected.clone()));
    assert_eq!(shard.summary("ann").thread.settings, Some(expected));
    assert_eq!(shard.settings("bob"), ThreadSettings::default());
    let told = shard.thread_events(PAIR).pop().unwrap();
    assert_eq!((told.seq, told.rev), (None, Rev(2)));
    assert!(told.concerns(&user("ann"), &device("phone")) && !told.concerns(&user("bob"), &device("phone")));
}

#[test]
fn an_archived_thread_comes_back_with_the_next_message() {
    let mut shard = pair();
    // The commands below then share one expiry bucket.
    shard.now += 1;
    shard.send(PAIR, "bob", 1);
    assert!(shard.change(archive("ann")).archived);
    shard.run(read_in(PAIR, "bob", shard.thread(PAIR, "bob").unwrap().last_message.unwrap())).unwrap();
    assert!(shard.settings("ann").archived, "a receipt is no message");
    let rows = shard.tables.0.len();
    shard.now += 1;
    shard.send(PAIR, "bob", 2);
    assert!(!shard.settings("ann").archived && !shard.summary("ann").thread.settings.unwrap().archived);
    let sent = shard.tables.0.len() - rows;
    shard.send(PAIR, "bob", 3);
    assert_eq!(shard.tables.0.len() - rows, 2 * sent, "that cost the message nothing");
    assert!(shard.change(archive("ann")).archived && shard.settings("ann").archived, "again");
}

#[test]
fn what_comes_while_a_thread_is_muted_leaves_it_archived() {
    let mut shard = pair();
    let over = shard.now + 1_000;
    shard.change(archive("ann"));
    shard.change(mute("ann", Some(over)));
    shard.now += 1;
    shard.send(PAIR, "bob", 1);
    assert!(shard.settings("ann").archived);
    shard.now = over + 1;
    assert!(shard.settings("ann").archived, "what came meanwhile does not bring it back later");
    shard.send(PAIR, "bob", 2);
    assert!(!shard.settings("ann").archived);
    shard.change(mute("ann", Some(over * 2)));
    assert!(!shard.settings("ann").archived, "nor does muting put away what is there");
    shard.change(archive("ann"));
    shard.now += 1;
    shard.send(PAIR, "bob", 3);
    assert!(shard.change(mute("ann", None)).archived, "and unmuting brings nothing back");
    shard.now += 1;
    shard.send(PAIR, "bob", 4);
    assert!(!shard.settings("ann").archived);
}

#[test]
fn a_hidden_pair_begins_anew_with_the_next_message() {
    let mut shard = pair();
    let old = shard.send(PAIR, "bob", 1);
    shard.send(PAIR, "ann", 1);
    assert!(shard.is_listed("ann") && shard.change(hide("ann")).hidden);
    assert!(!shard.is_listed("ann") && shard.is_listed("bob"));
    assert_eq!(shard.history(PAIR, "ann").unwrap(), []);
    assert_eq!(shard.changed(PAIR, "ann", 0).unwrap(), []);
    assert_eq!((shard.history(PAIR, "bob").unwrap().len(), shard.summary("ann").unread), (2, 0));
    let query = MessageQuery { id: old.id, viewer: user("ann"), device: device("phone") };
    assert_eq!(shard.ask(&Query::Message(query)).unwrap_err().code, ErrorCode::NotFound);
    // What happens to what she does not see is not told to her.
    shard.run(edit("bob", old.id, "new")).unwrap();
    assert!(!shard.thread_events(PAIR).pop().unwrap().concerns(&user("ann"), &device("phone")));
    assert!(shard.settings("ann").hidden);
    shard.now += 1;
    let new = shard.send(PAIR, "bob", 2);
    assert!(shard.is_listed("ann") && !shard.settings("ann").hidden);
    assert_eq!(shard.history(PAIR, "ann").unwrap(), [Message { receipts: None, ..new.clone() }]);
    assert_eq!((shard.summary("ann").unread, shard.summary("ann").thread.last_message), (1, Some(new.id)));
}

#[test]
fn a_sender_does_not_notice_that_its_messages_were_cleared() {
    let mut shard = pair();
    let sent = shard.send(PAIR, "bob", 1);
    shard.change(hide("ann"));
    let state = |shard: &Shard| shard.recipients(sent.id, "bob").unwrap()[0].state;
    assert_eq!(state(&shard), DeliveryState::Sent);
    let item = Acknowledgement {
        thread: PAIR,
        user: user("ann"),
        device: device("phone"),
        delivered: sent.seq,
        position: None,
    };
    shard.run(Op::Acknowledge(Acknowledge { items: vec![item] })).unwrap();
    assert_eq!(state(&shard), DeliveryState::Delivered, "by a device that had it before");
    shard.run(read_in(PAIR, "ann", sent.id)).unwrap();
    assert_eq!(state(&shard), DeliveryState::Read);
}

#[test]
fn whoever_turns_to_a_hidden_pair_has_it_on_its_list_and_no_history_back() {
    let mut shard = pair();
    shard.send(PAIR, "bob", 1);
    let cleared = shard.change(hide("ann")).cleared;
    shard.run(create(PAIR, ThreadKind::OneToOne, "bob", &["ann"])).unwrap();
    assert!(!shard.is_listed("ann"), "the other did");
    let reply = shard.run(create(PAIR, ThreadKind::OneToOne, "ann", &["bob"])).unwrap();
    assert_eq!(thread_of(&reply).0.settings, Some(ThreadSettings { cleared, ..ThreadSettings::default() }));
    assert!(shard.is_listed("ann") && shard.history(PAIR, "ann").unwrap().is_empty());
    shard.change(hide("ann"));
    assert!(!shard.change(SetThreadSettings { hidden: Some(false), ..keep("ann") }).hidden && shard.is_listed("ann"));
}

#[test]
fn a_device_that_was_away_is_told_the_settings_as_they_are() {
    let mut shard = pair();
    let sent = shard.send(PAIR, "bob", 1);
    let at = Some(Position { seq: sent.seq, rev: Rev(2) });
    shard.change(archive("ann"));
    shard.change(hide("ann"));
    let on = |phone: &str| {
        let id = CommandId([phone.len() as u8; 16]);
        let bearer = Some(messenger_proto::command::Bearer { device: device(phone), issued_at: Millis(1) });
        let op = Op::SetThreadSettings(mute("ann", Some(9)));
        Command { id, retention: Retention::Minted, body_hash: 1, nonce: 0, bearer, op }
    };
    let told = |shard: &Shard, name: &str| {
        let events = shard.resume_one(PAIR, name, at, None).events;
        let settings = events.into_iter().filter_map(|event| match event.body {
            ThreadEventBody::Settings(SettingsChanged { settings, .. }) => Some(settings),
            _ => None,
        });
        settings.collect::<Vec<_>>()
    };
    let cleared = shard.settings("ann").cleared;
    let hidden = ThreadSettings { archived: true, hidden: true, cleared, ..ThreadSettings::default() };
    assert_eq!((told(&shard, "ann"), told(&shard, "bob")), (vec![hidden.clone()], vec![]));
    settle(&mut shard);
    shard.command(on("tablet")).unwrap();
    assert_eq!(told(&shard, "ann"), [ThreadSettings { muted_until: Some(Millis(9)), ..hidden }]);
    shard.now += 10;
    shard.send(PAIR, "bob", 2);
    let now = ThreadSettings { muted_until: Some(Millis(9)), cleared, ..ThreadSettings::default() };
    assert_eq!(told(&shard, "ann"), [now], "as they are by now");
    shard.run(Op::SetThreadSettings(mute("ann", None))).unwrap();
    shard.command(on("phone")).unwrap();
    assert_eq!(told(&shard, "ann"), [], "this device did it");
}

/// The members' shards answer that they joined.
fn settle(shard: &mut Shard) {
    let rows = crate::outbox_scan(&shard.tables, None, 99).unwrap().into_iter().map(|(row, _)| row).collect();
    let delivered = messenger_proto::command::OutboxDelivered { rows, members: Vec::new() };
    shard.run(Op::OutboxDelivered(delivered)).unwrap();
}

/// A stranger writes to ann.
fn request() -> (Shard, Message) {
    let mut shard = Shard::new();
    let Op::CreateThread(made) = create(PAIR, ThreadKind::OneToOne, "eve", &["ann"]) else { panic!() };
    shard.run(Op::CreateThread(CreateThread { requests: users(&["ann"]), ..made })).unwrap();
    settle(&mut shard);
    let sent = shard.send(PAIR, "eve", 1);
    (shard, sent)
}

fn answer(state: ThreadState) -> SetThreadSettings {
    SetThreadSettings { state: Some(state), ..keep("ann") }
}

/// What the others are told, since an event.
fn told(shard: &Shard, since: usize, name: &str) -> Vec<ThreadEventBody> {
    let events = shard.thread_events(PAIR).into_iter().skip(since);
    events.filter(|event| event.concerns(&user(name), &device("phone"))).map(|event| event.body).collect()
}

fn take(seq: Seq) -> Op {
    let item =
        Acknowledgement { thread: PAIR, user: user("ann"), device: device("phone"), delivered: seq, position: None };
    Op::Acknowledge(Acknowledge { items: vec![item] })
}

#[test]
fn nobody_is_told_how_far_a_request_was_taken_and_read_before_it_is_accepted() {
    let (mut shard, sent) = request();
    assert_eq!(
        (shard.settings("ann").state, shard.settings("eve").state),
        (ThreadState::Requested, ThreadState::Accepted)
    );
    let since = shard.thread_events(PAIR).len();
    shard.run(take(sent.seq)).unwrap();
    shard.run(read_in(PAIR, "ann", sent.id)).unwrap();
    let state = |shard: &Shard| shard.recipients(sent.id, "eve").unwrap()[0].state;
    assert_eq!((state(&shard), told(&shard, since, "eve")), (DeliveryState::Sent, vec![]));
    assert_eq!(
        (shard.summary("ann").unread, shard.summary("ann").last_read),
        (0, Some(sent.id)),
        "for herself it is read"
    );
    shard.now += 7;
    assert_eq!(shard.change(answer(ThreadState::Accepted)).state, ThreadState::Accepted);
    let recipient = shard.recipients(sent.id, "eve").unwrap().remove(0);
    assert_eq!((recipient.state, recipient.delivered_at), (DeliveryState::Read, Some(Millis(shard.now))), "as of now");
    let receipts = told(&shard, since, "eve");
    assert!(receipts.iter().all(|body| matches!(body, ThreadEventBody::Receipt(_) | ThreadEventBody::Shown(_))));
    assert!(receipts.iter().any(|body| matches!(body, ThreadEventBody::Receipt(_))), "{receipts:?}");
    assert_eq!((shard.summary("ann").unread, shard.summary("ann").last_read), (0, Some(sent.id)));
    let events = shard.events.len();
    shard.change(answer(ThreadState::Accepted));
    assert_eq!(shard.events.len(), events, "again");
}

#[test]
fn reading_a_request_notifies_the_devices_of_its_reader_once() {
    let (mut shard, sent) = request();
    shard.version = messenger_proto::version::Versions::SPOKEN.newest;
    let since = shard.thread_events(PAIR).len();
    for _ in 0..2 {
        shard.run(read_in(PAIR, "ann", sent.id)).unwrap();
    }
    assert!(matches!(told(&shard, since, "ann")[..], [ThreadEventBody::Settings(_)]));
    assert_eq!(told(&shard, since, "eve"), []);
}

#[test]
fn a_request_is_on_a_list_of_its_own_until_its_user_writes_there() {
    let (mut shard, _) = request();
    assert_eq!((shard.lists("ann"), shard.lists("eve")), ([false, true], [true, false]));
    shard.send(PAIR, "ann", 1);
    assert_eq!((shard.lists("ann"), shard.settings("ann").state), ([true, false], ThreadState::Accepted));
    let index = crate::outbox_scan(&shard.tables, None, 9).unwrap().remove(0).1;
    assert_eq!((index.user, index.present, index.requested), (user("ann"), true, false), "her index hears of it");
}

#[test]
fn a_declined_pair_stays_away_until_its_user_turns_to_it() {
    let (mut shard, sent) = request();
    let since = shard.thread_events(PAIR).len();
    for _ in 0..2 {
        assert_eq!(shard.change(answer(ThreadState::Declined)).state, ThreadState::Declined);
    }
    assert_eq!(told(&shard, since, "eve"), [], "the other is not told");
    shard.send(PAIR, "eve", 2);
    assert_eq!(shard.lists("ann"), [false, false]);
    assert_eq!(shard.thread(PAIR, "ann").unwrap_err().code, ErrorCode::NotAMember);
    let resumed = shard.resume_one(PAIR, "ann", None, None);
    assert!(resumed.hidden && resumed.events.is_empty());
    assert_eq!(shard.recipients(sent.id, "eve").unwrap()[0].state, DeliveryState::Sent);
    shard.run(create(PAIR, ThreadKind::OneToOne, "ann", &["eve"])).unwrap();
    assert_eq!((shard.lists("ann"), shard.history(PAIR, "ann").unwrap().len()), ([true, false], 2));
    assert_eq!(shard.refused(Op::SetThreadSettings(answer(ThreadState::Declined))), ErrorCode::Conflict, "no request");
}

#[test]
fn whoever_declines_a_group_leaves_it() {
    let mut shard = Shard::new();
    shard.run(create(GROUP, ThreadKind::Group, "eve", &["bob"])).unwrap();
    let Op::AddParticipants(added) = add("eve", &["ann"]) else { panic!() };
    shard.run(Op::AddParticipants(AddParticipants { requests: users(&["ann"]), ..added })).unwrap();
    settle(&mut shard);
    assert_eq!(shard.thread(GROUP, "ann").unwrap().settings.unwrap().state, ThreadState::Requested);
    for _ in 0..2 {
        shard.change(SetThreadSettings { thread: GROUP, ..answer(ThreadState::Declined) });
    }
    assert_eq!(shard.thread(GROUP, "eve").unwrap().participants.len(), 2);
    assert_eq!(shard.thread(GROUP, "ann").unwrap_err().code, ErrorCode::NotAMember);
}

#[test]
fn only_members_have_settings_and_only_pairs_are_hidden() {
    let mut shard = pair();
    let refused = |shard: &mut Shard, op| shard.refused(Op::SetThreadSettings(op));
    assert_eq!(refused(&mut shard, archive("eve")), ErrorCode::NotAMember);
    assert_eq!(refused(&mut shard, SetThreadSettings { thread: GROUP, ..archive("ann") }), ErrorCode::NotFound);
    shard.run(create(GROUP, ThreadKind::Group, "ann", &["bob"])).unwrap();
    assert_eq!(refused(&mut shard, SetThreadSettings { thread: GROUP, ..hide("ann") }), ErrorCode::NotAPair);
    shard.change(SetThreadSettings { thread: GROUP, ..archive("bob") });
    shard.run(remove("bob", "bob")).unwrap();
    shard.run(add("ann", &["bob"])).unwrap();
    assert_eq!(shard.thread(GROUP, "bob").unwrap().settings, None, "a new stay");
}
