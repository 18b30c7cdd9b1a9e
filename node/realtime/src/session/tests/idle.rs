//! Tests of the limit on the threads that a session follows.

use super::super::idle::FOLLOWED_MAX;
use super::super::*;
use super::world::{phone, user};
use messenger_proto::service_accounts::RECENT_THREADS_MAX;

fn thread(number: usize) -> ThreadId {
    ThreadId((number as u128).to_be_bytes())
}

/// Announces the first event of a thread, and brings the session up to date with it.
fn follow(session: &mut Session, thread: ThreadId) {
    session.joined(thread, Seq(1));
    assert_eq!(session.take_listen(), [thread]);
    session.listening(thread);
    session.take_behind(1);
    let position = Position { seq: Seq(1), rev: Rev(1) };
    let events = Vec::new();
    session.resumed(&Resumed { thread, events, position, more: false, gap: None, left: false, hidden: false });
}

#[test]
fn idle_threads_are_dropped_at_the_limit_and_return_with_their_next_message() {
    let mut session = Session::new(user("support"), phone());
    session.index(&[], &[]);
    for number in 0..FOLLOWED_MAX - 1 {
        follow(&mut session, thread(number));
    }
    // This message is announced, but has not arrived on the thread's stream yet.
    session.joined(thread(0), Seq(2));
    assert!(session.take_forget().is_empty());

    follow(&mut session, thread(FOLLOWED_MAX));
    let dropped = session.take_forget();
    assert_eq!((session.threads().count(), dropped.len()), (RECENT_THREADS_MAX, FOLLOWED_MAX - RECENT_THREADS_MAX));
    assert!(dropped.contains(&thread(1)) && !dropped.contains(&thread(0)));

    session.joined(thread(1), Seq(2));
    assert_eq!(session.take_listen(), [thread(1)]);
}
