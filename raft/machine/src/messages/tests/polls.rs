//! Tests of polls.

use crate::engine::tests::*;
use crate::messages::polls::ERASED_MAX;
use crate::notifications::tests::wake::jobs;
use crate::users::tests::blocks::tell;
use crate::users::tests::deletion::settle_outbox;
use messenger_proto::channel::{ChannelSettings, ChannelVisibility};
use messenger_proto::command::ReplyBody;
use messenger_proto::event::ThreadEventBody;
use messenger_proto::leaving::{EraseMember, LeftMessages};
use messenger_proto::model::Encryption;
use messenger_proto::polls::{Ballot, ClosePoll, ERASE_VOTES, EraseVotes, NewPoll, Poll, Vote, VotesQuery};
use messenger_proto::replies::SendExtras;

/// A readable thread of the admin ann, and of bob and cid.
pub(crate) fn readable(kind: ThreadKind) -> Shard {
    let mut shard = Shard::new();
    let Op::CreateThread(op) = create(GROUP, kind, "ann", &["bob", "cid"]) else { unreachable!() };
    let settings = ChannelSettings {
        visibility: ChannelVisibility::Public,
        is_default: false,
        archived: false,
        hides_members: false,
    };
    let channel = (kind == ThreadKind::Channel).then_some(settings);
    shard.run(CreateThread { encryption: Encryption::Server, channel, ..op }.into()).unwrap();
    settle_outbox(&mut shard);
    shard
}

/// A message of bob.
pub(crate) fn saying(shard: &Shard, text: &str) -> SendMessage {
    let Op::SendMessage(op) = send(GROUP, "bob", shard.log.len() as u64) else { unreachable!() };
    SendMessage { readable: true, ciphertext: text.to_owned().into(), ..op }
}

pub(crate) fn editing(id: MessageId, text: &str) -> Op {
    let Op::EditMessage(op) = edit("bob", id, text) else { unreachable!() };
    messenger_proto::command::EditMessage { readable: true, ..op }.into()
}

pub(crate) fn seen(shard: &Shard, viewer: &str) -> Message {
    shard.history(GROUP, viewer).unwrap().remove(0)
}

pub(crate) fn replayed(shard: &Shard, viewer: &str) -> Vec<ThreadEventBody> {
    shard.resume_one(GROUP, viewer, None, None).events.into_iter().map(|event| event.body).collect()
}

pub(crate) fn copies_of_canary(shard: &Shard) -> usize {
    shard.tables.0.values().filter(|row| row.windows(6).any(|at| at == b"canary")).count()
}

fn asking(shard: &Shard, options: &[&str], multiple: bool, anonymous: bool) -> SendMessage {
    let poll = Some(NewPoll { options: options.iter().map(|text| (*text).to_owned()).collect(), multiple, anonymous });
    SendMessage { extras: SendExtras { poll, ..SendExtras::default() }.if_any(), ..saying(shard, "Which?") }
}

fn ask(shard: &mut Shard, multiple: bool, anonymous: bool) -> MessageId {
    let op = asking(shard, &["canary", "b", "c"], multiple, anonymous);
    message(shard.run(op.into())).id
}

fn vote(name: &str, id: MessageId, options: &[u32]) -> Op {
    Vote { id, actor: user(name), ballot: Ballot::of(options.iter().copied()) }.into()
}

fn close(name: &str, id: MessageId) -> Op {
    ClosePoll { id, actor: user(name) }.into()
}

fn result(poll: Option<&Poll>) -> (Vec<u32>, u32) {
    (poll.unwrap().options.iter().map(|option| option.votes).collect(), poll.unwrap().voters)
}

/// Reads all pages, one vote at a time.
fn voters(shard: &Shard, viewer: &str, id: MessageId) -> Result<Vec<UserId>, ErrorCode> {
    let (mut all, mut after) = (Vec::new(), None);
    loop {
        let answer = shard.ask(&VotesQuery { id, viewer: user(viewer), after, limit: 1 }.into());
        let Answer::Votes(page) = answer.map_err(|refusal| refusal.code)? else { panic!("another answer") };
        all.extend(page.votes.into_iter().map(|vote| vote.user));
        after = page.next;
        if after.is_none() {
            return Ok(all);
        }
    }
}

fn vote_rows(shard: &Shard) -> usize {
    shard.tables.0.keys().filter(|key| (0x58..=0x5a).contains(&key[0])).count()
}

#[test]
fn a_vote_is_replaced_or_withdrawn_and_counted_once() {
    let mut shard = readable(ThreadKind::Group);
    let id = ask(&mut shard, true, false);
    for (name, options) in [("ann", &[0, 1][..]), ("bob", &[1]), ("cid", &[2]), ("ann", &[1, 2]), ("cid", &[])] {
        shard.run(vote(name, id, options)).unwrap();
    }
    let events = shard.thread_events(GROUP).len();
    assert_eq!(result(message(shard.run(vote("bob", id, &[1]))).poll()), (vec![0, 2, 1], 2));
    assert_eq!(shard.thread_events(GROUP).len(), events);
    let own = |name| seen(&shard, name).poll().unwrap().own;
    assert_eq!([own("ann"), own("cid")], [Some(Ballot::of([1, 2])), Some(Ballot::default())]);
    assert_eq!(voters(&shard, "cid", id), Ok(users(&["ann", "bob"])));
}

#[test]
fn invalid_polls_and_votes_are_rejected() {
    let mut shard = readable(ThreadKind::Group);
    for options in [&["a"][..], &["a", " "], &["a", "a "]] {
        assert_eq!(shard.refused(asking(&shard, options, false, false).into()), ErrorCode::InvalidRequest);
    }
    shard.run(create(PAIR, ThreadKind::OneToOne, "bob", &["ann"])).unwrap();
    let encrypted = SendMessage { thread: PAIR, readable: false, ..asking(&shard, &["a", "b"], false, false) };
    assert_eq!(shard.run(encrypted.into()).unwrap_err().field.as_deref(), Some("poll"));
    let id = ask(&mut shard, false, false);
    assert_eq!(shard.refused(vote("ann", id, &[0, 1])), ErrorCode::InvalidRequest);
    assert_eq!(shard.refused(vote("ann", id, &[3])), ErrorCode::InvalidRequest);
    assert_eq!(shard.refused(vote("eve", id, &[0])), ErrorCode::NotAMember);
}

#[test]
fn the_sender_or_an_admin_closes_a_poll_and_votes_fix_its_question() {
    for closer in ["bob", "ann"] {
        let mut shard = readable(ThreadKind::Group);
        let id = ask(&mut shard, false, false);
        shard.run(editing(id, "Which one?")).unwrap();
        shard.run(vote("cid", id, &[0])).unwrap();
        assert_eq!(shard.refused(editing(id, "Which not?")), ErrorCode::Forbidden);
        assert_eq!(shard.refused(close("cid", id)), ErrorCode::Forbidden);
        assert!(message(shard.run(close(closer, id))).poll().unwrap().closed);
        for op in [vote("cid", id, &[1]), vote("cid", id, &[]), vote("ann", id, &[0])] {
            assert_eq!(shard.refused(op), ErrorCode::PollClosed);
        }
        shard.run(vote("cid", id, &[0])).expect("a retry succeeds");
    }
}

#[test]
fn an_anonymous_poll_names_no_voter() {
    let mut shard = readable(ThreadKind::Group);
    let id = ask(&mut shard, false, true);
    shard.events.clear();
    shard.run(vote("cid", id, &[1])).unwrap();
    let [event] = &shard.thread_events(GROUP)[..] else { panic!("{:?}", shard.events) };
    let ThreadEventBody::Poll(changed) = &event.body else { panic!("{event:?}") };
    assert_eq!((result(changed.poll.as_deref()), changed.poll.as_ref().unwrap().own), ((vec![0, 1, 0], 1), None));
    assert!(!format!("{event:?}").contains("cid"));
    for viewer in ["ann", "bob", "cid"] {
        assert_eq!(voters(&shard, viewer, id), Err(ErrorCode::Forbidden));
    }
}

#[test]
fn a_legal_hold_preserves_a_deleted_poll_without_its_voters() {
    let mut shard = readable(ThreadKind::Group);
    shard.run(crate::moderation::tests::retention::hold(true)).unwrap();
    let id = ask(&mut shard, false, true);
    shard.run(vote("cid", id, &[1])).unwrap();
    shard.run(delete("ann", id)).unwrap();
    let query =
        messenger_proto::preserved::PreservedVersionsQuery { thread: GROUP, after: None, limit: 9, viewer: None };
    let versions = crate::threads::tests::group_admin::ask(&shard, query).unwrap().versions;
    let [version] = &versions[..] else { panic!("{versions:?}") };
    assert_eq!(result(version.message.poll()), (vec![0, 1, 0], 1));
    assert!(!format!("{version:?}").contains("cid"));
}

#[test]
fn a_replay_has_the_latest_result_but_none_from_after_the_user_left() {
    let mut shard = readable(ThreadKind::Group);
    let id = ask(&mut shard, false, false);
    shard.run(vote("cid", id, &[0])).unwrap();
    shard.run(remove("cid", "cid")).unwrap();
    let before = shard.thread(GROUP, "ann").unwrap().last_seq.0;
    shard.run(vote("bob", id, &[1])).unwrap();
    let results = |name| -> Vec<_> {
        let of = |body| match body {
            ThreadEventBody::Poll(changed) => Some(result(changed.poll.as_deref())),
            ThreadEventBody::Message(message) => Some(result(message.poll())),
            _ => None,
        };
        replayed(&shard, name).into_iter().filter_map(of).collect()
    };
    assert_eq!(results("ann"), [(vec![1, 1, 0], 2), (vec![1, 1, 0], 2)]);
    assert_eq!(results("cid"), [(vec![0, 0, 0], 0)]);
    assert_eq!(result(shard.changed(GROUP, "ann", before).unwrap()[0].poll()), (vec![1, 1, 0], 2));
    assert_eq!(shard.refused(vote("cid", id, &[])), ErrorCode::NotAMember);
}

#[test]
fn blocked_and_deleted_voters_are_counted_but_not_listed() {
    let mut shard = readable(ThreadKind::Group);
    let id = ask(&mut shard, false, false);
    shard.run(tell("ann", 9, &["cid"])).unwrap();
    shard.run(vote("cid", id, &[0])).unwrap();
    assert_eq!([voters(&shard, "ann", id), voters(&shard, "bob", id)], [Ok(vec![]), Ok(users(&["cid"]))]);
    shard.run(EraseMember { thread: GROUP, user: user("cid"), messages: LeftMessages::Erase }.into()).unwrap();
    assert_eq!((vote_rows(&shard), result(seen(&shard, "ann").poll())), (0, (vec![1, 0, 0], 1)));
}

#[test]
fn a_cursor_never_names_a_hidden_voter() {
    let mut shard = readable(ThreadKind::Group);
    let id = ask(&mut shard, false, false);
    shard.run(tell("cid", 9, &["ann"])).unwrap();
    for name in ["ann", "bob", "cid"] {
        shard.run(vote(name, id, &[0])).unwrap();
    }
    let answer = shard.ask(&VotesQuery { id, viewer: user("cid"), after: None, limit: 1 }.into());
    let Ok(Answer::Votes(page)) = answer else { panic!("expected a page of votes") };
    assert_eq!(page.next, Some(user("bob")));
    assert_eq!(voters(&shard, "cid", id), Ok(users(&["bob", "cid"])));
}

#[test]
fn deletion_erases_the_options_at_once_and_the_votes_in_batches() {
    let mut shard = readable(ThreadKind::Channel);
    let id = ask(&mut shard, false, false);
    let names: Vec<String> = (0..=ERASED_MAX).map(|number| format!("m{number}")).collect();
    for name in &names {
        shard.run(add("ann", &[name])).unwrap();
        settle_outbox(&mut shard);
        shard.run(vote(name, id, &[0])).unwrap();
    }
    assert_eq!(copies_of_canary(&shard), 1);
    shard.run(delete("bob", id)).unwrap();
    assert_eq!((copies_of_canary(&shard), jobs(&shard, &ERASE_VOTES).len()), (0, 1));
    assert_eq!(voters(&shard, "ann", id), Err(ErrorCode::NotFound));
    for (more, rows) in [(true, 3), (false, 0)] {
        let reply = shard.run(EraseVotes { thread: GROUP }.into()).unwrap();
        assert!(matches!(reply.body, ReplyBody::RetentionProgress(progress) if progress.more == more));
        assert_eq!(vote_rows(&shard), rows);
    }
}

#[test]
fn an_expired_poll_is_hidden_before_it_is_erased() {
    let mut shard = readable(ThreadKind::Group);
    let op = SendMessage { ttl_s: Some(1), ..asking(&shard, &["canary", "b"], false, false) };
    let id = message(shard.run(op.into())).id;
    shard.run(vote("ann", id, &[0])).unwrap();
    shard.now += 2_000;
    assert!(!format!("{:?}", (seen(&shard, "ann"), replayed(&shard, "cid"))).contains("canary"));
    assert_eq!(voters(&shard, "ann", id), Err(ErrorCode::NotFound));
    assert_eq!(shard.refused(vote("cid", id, &[0])), ErrorCode::MessageDeleted);
}
