//! Tests of streamed replies.

use super::webhooks::{ALL, deliveries, lookup, register, webhook};
use crate::engine::tests::*;
use crate::messages::tests::polls::{copies_of_canary, editing, readable, replayed, saying, seen};
use crate::moderation::tests::retention::hold;
use crate::notifications::tests::wake::{self, bursts, jobs, pushes};
use crate::users::tests::blocks::tell;
use messenger_proto::edit_history::EditsQuery;
use messenger_proto::event::ThreadEventBody;
use messenger_proto::link_previews::LINK_PREVIEWS;
use messenger_proto::member_snapshot::UpdateMemberSnapshot;
use messenger_proto::preserved::PreservedVersionsQuery;
use messenger_proto::replies::SendExtras;
use messenger_proto::streams::StreamState::{Finished, Open, Stopped, TimedOut};
use messenger_proto::streams::{
    CLOSE_STREAM, Readers, StoredStream, StreamAccess, StreamQuery, StreamStart, StreamState, StreamStatus,
    StreamedText, WriteStream, offset_of,
};
use messenger_proto::wake::ToWakeQuery;
use messenger_proto::webhook::EventType;

fn starting(shard: &Shard) -> SendMessage {
    let extras = SendExtras { stream: Some(StreamStart::after("")), ..SendExtras::default() }.if_any();
    SendMessage { extras, ..saying(shard, "") }
}

/// Starts an empty stream of bob.
fn start(shard: &mut Shard) -> MessageId {
    let op = starting(shard);
    message(shard.run(op.into())).id
}

fn writing(actor: Option<&str>, id: MessageId, state: StreamState, text: &str) -> WriteStream {
    let text = Some(StreamedText { content: text.to_owned(), offset: offset_of(text) });
    WriteStream {
        id,
        actor: actor.map(user),
        device: None,
        state,
        text,
        card: None,
        superseded: None,
        slack_source: None,
    }
}

fn write(shard: &mut Shard, id: MessageId, state: StreamState, text: &str) {
    shard.run(writing(Some("bob"), id, state, text).into()).unwrap();
}

fn query(name: &str, id: MessageId, access: StreamAccess) -> StreamQuery {
    StreamQuery { id, thread: GROUP, user: Some(user(name)), access }
}

fn appending(shard: &Shard, id: MessageId) -> StoredStream {
    lookup(shard, query("bob", id, StreamAccess::Append))
}

fn shown(shard: &Shard, viewer: &str) -> (String, Option<StreamState>) {
    let message = seen(shard, viewer);
    (message.content().unwrap_or_default().to_owned(), message.stream().map(|stream| stream.state))
}

/// A group in which ann has a device that receives pushes.
fn with_pushes() -> Shard {
    let mut shard = readable(ThreadKind::Group);
    let Op::SetPushTarget(mut target) = wake::register("phone") else { unreachable!() };
    target.user = user("ann");
    shard.run(Op::SetPushTarget(target)).unwrap();
    let snapshot = crate::member_snapshot_of(&shard.tables, &user("ann")).unwrap();
    shard.run(UpdateMemberSnapshot { user: user("ann"), snapshot, threads: vec![GROUP] }.into()).unwrap();
    shard
}

/// The message for which each pending burst notifies ann.
fn notified(shard: &Shard) -> Vec<MessageId> {
    let members = |burst| lookup(shard, ToWakeQuery { thread: GROUP, burst, user: None }).members;
    bursts(shard).into_iter().flat_map(members).map(|member| member.message).collect()
}

#[test]
fn a_thousand_chunks_cost_at_most_eight_commands_and_one_notification_however_slowly_they_arrive() {
    for pause_ms in [1, 50, 1_000, 59_000] {
        let mut shard = with_pushes();
        shard.run(register(webhook(ALL, None))).unwrap();
        let before = shard.log.len();
        let id = start(&mut shard);
        let job = crate::first_jobs(&shard.tables, &CLOSE_STREAM, 9).unwrap();
        for chunks in 1..=1_000 {
            shard.now += pause_ms;
            if appending(&shard, id).checkpoint_in_ms == Some(0) {
                write(&mut shard, id, Open, &"x".repeat(chunks));
            }
        }
        assert_eq!((job.len(), &job), (1, &crate::first_jobs(&shard.tables, &CLOSE_STREAM, 9).unwrap()));
        assert!(notified(&shard).is_empty());
        write(&mut shard, id, Finished, &"x".repeat(1_000));
        assert!(shard.log.len() - before <= 8, "{} commands with pauses of {pause_ms} ms", shard.log.len() - before);
        assert_eq!((notified(&shard), jobs(&shard, &CLOSE_STREAM).len()), (vec![id], 0));
        let events: Vec<_> = deliveries(&shard, ALL, None).iter().map(|delivery| delivery.event.kind).collect();
        assert_eq!(events, [EventType::MessageCreated, EventType::MessageUpdated]);
        let versions = lookup(&shard, EditsQuery { id, viewer: user("ann"), device: device("phone") }).versions;
        assert_eq!((versions.len(), seen(&shard, "ann").edited_at), (1, None));
    }
}

#[test]
fn the_shard_stores_no_outdated_and_no_seventh_checkpoint() {
    let mut shard = readable(ThreadKind::Group);
    let id = start(&mut shard);
    for text in ["ab", "a", "ab", "abc", "abcd", "abcde", "abcdef", "abcdefg", "abcdefgh"] {
        write(&mut shard, id, Open, text);
    }
    assert_eq!((shown(&shard, "ann"), appending(&shard, id).checkpoint_in_ms), (("abcdefg".into(), Some(Open)), None));
    shard.run(writing(None, id, TimedOut, "abc").into()).unwrap();
    assert_eq!(shown(&shard, "ann"), ("abcdefg".into(), Some(TimedOut)));
}

#[test]
fn a_stream_notifies_separately_from_the_messages_around_it_and_reading_it_ends_the_notification() {
    let mut shard = with_pushes();
    let from_cid = |shard: &mut Shard| {
        let op = SendMessage { sender: user("cid"), ..saying(shard, "question") };
        message(shard.run(op.into())).id
    };
    let question = from_cid(&mut shard);
    shard.now += 10;
    let id = start(&mut shard);
    assert_eq!(notified(&shard), [question]);
    let later = from_cid(&mut shard);
    shard.now += 60_000;
    write(&mut shard, id, Finished, "answer");
    assert_eq!(notified(&shard), [later, id]);
    for burst in bursts(&shard) {
        let Op::Wake(mut op) = wake::wake(&burst, &[]) else { unreachable!() };
        op.user = user("ann");
        shard.run(Op::Wake(op)).unwrap();
    }
    assert_eq!(pushes(&shard).len(), 2);
    let read = Some(messenger_proto::wake::ReadUpTo { message: id, device: None });
    shard.run(messenger_proto::wake::EndWake { user: user("ann"), thread: GROUP, read, until: None }.into()).unwrap();
    assert_eq!(crate::notifications::wake::woken(&shard.tables, &user("ann")).unwrap(), 0);
}

#[test]
fn only_the_sender_writes_any_reader_stops_and_a_closed_stream_never_changes() {
    let mut shard = readable(ThreadKind::Group);
    let id = start(&mut shard);
    for state in [Open, Finished] {
        assert_eq!(shard.refused(writing(Some("ann"), id, state, "x").into()), ErrorCode::Forbidden);
    }
    assert_eq!(shard.ask(&query("ann", id, StreamAccess::Append).into()).unwrap_err().code, ErrorCode::Forbidden);
    assert_eq!(shard.refused(writing(Some("eve"), id, Stopped, "x").into()), ErrorCode::NotAMember);
    assert_eq!(shard.refused(editing(id, "edit")), ErrorCode::Conflict);
    shard.run(writing(Some("cid"), id, Stopped, "so far").into()).unwrap();
    let events = shard.thread_events(GROUP).len();
    write(&mut shard, id, Finished, "all of it");
    assert_eq!((shown(&shard, "ann"), shard.thread_events(GROUP).len()), (("so far".into(), Some(Stopped)), events));
    shard.run(editing(id, "edit")).unwrap();
    assert_eq!(shown(&shard, "ann"), ("edit".into(), None));
}

#[test]
fn a_stream_needs_a_readable_thread() {
    let mut shard = readable(ThreadKind::Group);
    shard.run(create(PAIR, ThreadKind::OneToOne, "bob", &["ann"])).unwrap();
    for readable in [true, false] {
        let op = SendMessage { thread: PAIR, readable, ..starting(&shard) };
        assert_eq!(shard.refused(op.into()), ErrorCode::InvalidRequest);
    }
}

#[test]
fn new_text_is_hidden_from_members_who_joined_later_left_or_block_the_sender() {
    let mut shard = readable(ThreadKind::Group);
    let id = start(&mut shard);
    write(&mut shard, id, Open, "seen");
    shard.run(add("ann", &["dan"])).unwrap();
    shard.run(tell("ann", 9, &["bob"])).unwrap();
    shard.run(remove("cid", "cid")).unwrap();
    assert_eq!(appending(&shard, id).readers, Readers { is_inverted: false, users: users(&["bob"]) });
    assert!(lookup(&shard, query("ann", id, StreamAccess::Read)).is_frozen);
    shard.now += 1;
    write(&mut shard, id, Finished, "seen canary");
    assert_eq!(lookup(&shard, query("ann", id, StreamAccess::Read)).content, "seen");
    for name in ["ann", "cid"] {
        assert!(!format!("{:?}", replayed(&shard, name)).contains("canary"), "{name}");
    }
}

#[test]
fn a_channel_lists_only_the_members_who_block_the_sender() {
    let mut shard = readable(ThreadKind::Channel);
    let id = start(&mut shard);
    shard.run(tell("ann", 9, &["bob"])).unwrap();
    assert_eq!(appending(&shard, id).readers, Readers { is_inverted: true, users: users(&["ann"]) });
}

#[test]
fn a_replayed_checkpoint_carries_the_current_text_and_state() {
    let mut shard = readable(ThreadKind::Group);
    let id = start(&mut shard);
    write(&mut shard, id, Open, "see https://a.te");
    assert!(jobs(&shard, &LINK_PREVIEWS).is_empty(), "a link may be incomplete");
    write(&mut shard, id, Finished, "see https://a.test");
    assert_eq!(jobs(&shard, &LINK_PREVIEWS).len(), 1);
    let edits = replayed(&shard, "ann").into_iter().filter_map(|body| match body {
        ThreadEventBody::Edited(edited) => Some((edited.ciphertext, edited.stream)),
        _ => None,
    });
    let current = (Some(Bytes::from("see https://a.test")), Some(StreamStatus { state: Finished, offset: 18 }));
    assert_eq!(edits.collect::<Vec<_>>(), [current.clone(), current]);
}

#[test]
fn deletion_ends_a_stream_and_erases_its_text() {
    let mut shard = readable(ThreadKind::Group);
    let id = start(&mut shard);
    write(&mut shard, id, Open, "canary");
    shard.run(delete("ann", id)).unwrap();
    assert_eq!(shard.refused(writing(None, id, TimedOut, "canary, later").into()), ErrorCode::MessageDeleted);
    assert_eq!((copies_of_canary(&shard), shown(&shard, "ann")), (0, (String::new(), None)));
}

#[test]
fn a_legal_hold_preserves_text_that_the_final_text_replaces() {
    let mut shard = readable(ThreadKind::Group);
    shard.run(hold(true)).unwrap();
    let id = start(&mut shard);
    write(&mut shard, id, Open, "draft");
    let superseded = Some("draft and more".to_owned());
    shard.run(WriteStream { superseded, ..writing(Some("bob"), id, Finished, "final") }.into()).unwrap();
    shard.run(delete("bob", id)).unwrap();
    let versions =
        lookup(&shard, PreservedVersionsQuery { thread: GROUP, after: None, limit: 9, viewer: None }).versions;
    let texts: Vec<_> = versions.iter().map(|version| version.message.content().unwrap()).collect();
    assert_eq!(texts, ["final", "draft and more"]);
}
