//! Tests of whom users let near, and of who is a stranger.

use crate::engine::tests::*;
use messenger_proto::command::IndexMembership;
use messenger_proto::inbox::{Contacts, ContactsQuery, SetContacts, StrangersQuery};
use messenger_proto::query::{ThreadCapacityQuery, UserThreadsQuery};

fn set(name: &str, contacts: Contacts) -> Op {
    Op::SetContacts(SetContacts { user: user(name), contacts })
}

/// The user is in a thread, which it has accepted or not.
fn index(name: &str, thread: u8, source_seq: u64, requested: bool) -> Op {
    let (thread, source_seq) = (ThreadId([thread; 16]), Seq(source_seq));
    Op::IndexMembership(IndexMembership {
        user: user(name),
        thread,
        source_seq,
        present: true,
        requested,
        readable: false,
        channel: false,
        active_at: None,
        mark: None,
    })
}

fn strangers(shard: &Shard, names: &[&str], threads: &[u8]) -> Vec<UserId> {
    let threads = threads.iter().map(|thread| ThreadId([*thread; 16])).collect();
    match shard.ask(&Query::Strangers(StrangersQuery { users: users(names), threads })).unwrap() {
        Answer::Strangers(answer) => answer.strangers,
        other => panic!("{other:?}"),
    }
}

#[test]
fn two_know_each_other_by_a_thread_that_the_one_asked_about_accepted() {
    let mut shard = Shard::new();
    for op in
        [index("ann", 1, 1, false), index("ann", 2, 1, false), index("bob", 1, 1, true), index("cid", 3, 1, false)]
    {
        shard.run(op).unwrap();
    }
    let names = ["ann", "bob", "cid", "dan"];
    // Fewer threads than the user is in, and more.
    for threads in [&[1_u8][..], &[1, 4, 5, 6]] {
        assert_eq!(strangers(&shard, &names, threads), users(&["bob", "cid", "dan"]), "{threads:?}");
    }
    assert_eq!(strangers(&shard, &names, &[]), users(&names));
    let accepted = |shard: &Shard| {
        let query = UserThreadsQuery { user: user("bob"), left_since: None, accepted: true };
        match shard.ask(&Query::UserThreads(query)).unwrap() {
            Answer::UserThreads(answer) => answer.threads.len(),
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(accepted(&shard), 0);
    shard.run(index("bob", 1, 2, false)).unwrap();
    shard.run(index("bob", 1, 1, true)).unwrap();
    assert_eq!(
        (strangers(&shard, &["bob"], &[1]), accepted(&shard)),
        (vec![], 1),
        "word that comes late changes nothing"
    );
}

#[test]
fn a_choice_is_kept_and_told_to_whoever_would_bring_the_user_into_a_thread() {
    let mut shard = Shard::new();
    shard.run(set("ann", Contacts::Known)).unwrap();
    shard.run(set("bob", Contacts::Nobody)).unwrap();
    shard.run(index("bob", 2, 1, false)).unwrap();
    let said = |thread: u8| {
        let (users, thread) = (users(&["ann", "bob", "cid"]), ThreadId([thread; 16]));
        match shard
            .ask(&Query::ThreadCapacity(ThreadCapacityQuery { users, thread, creates: true, pair: true }))
            .unwrap()
        {
            Answer::ThreadCapacity(answer) => (answer.closed, answer.wary, answer.full),
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(said(1), (users(&["bob"]), users(&["ann"]), vec![]));
    assert_eq!(said(2), (vec![], users(&["ann"]), vec![]), "of a thread that the user is in nothing is said");
    let of = |shard: &Shard| match shard.ask(&Query::Contacts(ContactsQuery { user: user("ann") })).unwrap() {
        Answer::Contacts(answer) => answer.contacts,
        other => panic!("{other:?}"),
    };
    assert_eq!(of(&shard), Contacts::Known);
    shard.run(set("ann", Contacts::Everyone)).unwrap();
    assert_eq!(of(&shard), Contacts::Everyone);
}
