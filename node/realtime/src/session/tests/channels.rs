//! Tests of read markers and typing indicators in channels.

use super::super::*;
use super::world::{phone, thread_id, user};
use crate::encode;
use crate::event::OwnRead;
use messenger_proto::ephemeral::Typing;
use messenger_proto::ids::MessageId;

fn read(thread: ThreadId, up_to: u128, device: Option<DeviceId>) -> OwnRead {
    OwnRead { thread, device, up_to: MessageId(up_to), body: Bytes::from(up_to.to_string()) }
}

fn resuming() -> (Session, ThreadId) {
    let (mut session, thread) = (Session::new(user("me-1"), phone()), thread_id(1));
    session.index(&[(thread, Seq(1))], &[]);
    session.listening(thread);
    session.take_behind(1);
    (session, thread)
}

fn resume(session: &mut Session, thread: ThreadId, stored: Option<&OwnRead>, more: bool) {
    let position = Position { seq: Seq(1), rev: Rev(1) };
    session.mark_channel(thread, stored);
    session.resumed(&Resumed { thread, events: Vec::new(), position, more, gap: None, left: false, hidden: false });
}

fn frames(session: &mut Session) -> Vec<String> {
    let name = |frame: Frame| match frame.body {
        FrameBody::Plain(text) => String::from_utf8_lossy(&text).into_owned(),
        other => format!("{other:?}"),
    };
    std::iter::from_fn(|| session.next_frame()).map(name).collect()
}

#[test]
fn the_newest_marker_is_sent_at_the_end_of_the_replay() {
    let (mut session, thread) = resuming();
    session.own_read(&read(thread, 7, None));
    resume(&mut session, thread, Some(&read(thread, 5, None)), true);
    assert_eq!(session.pending(), 0);
    session.take_behind(1);
    resume(&mut session, thread, Some(&read(thread, 6, None)), false);
    assert_eq!(frames(&mut session), ["7", "CaughtUp"]);
}

#[test]
fn a_marker_never_moves_back_repeats_or_returns_to_its_device() {
    let (mut session, thread) = resuming();
    resume(&mut session, thread, None, false);
    for (up_to, device) in [(2, None), (2, None), (1, None), (4, Some(phone())), (3, None), (5, None)] {
        session.own_read(&read(thread, up_to, device));
    }
    session.own_read(&read(thread_id(2), 9, None));
    assert_eq!(frames(&mut session), ["CaughtUp", "2", "5"]);
    assert!(session.is_channel(thread) && !session.is_channel(thread_id(2)));
}

#[test]
fn a_lost_marker_is_recovered_from_storage() {
    let (mut session, thread) = resuming();
    resume(&mut session, thread, Some(&read(thread, 2, None)), false);
    for stored in [2, 3] {
        session.lost(thread);
        session.take_behind(1);
        resume(&mut session, thread, Some(&read(thread, stored, None)), false);
    }
    assert_eq!(frames(&mut session), ["2", "CaughtUp", "3"]);
}

#[test]
fn an_archived_channel_shows_only_the_end_of_typing() {
    let (mut session, thread) = resuming();
    let typing = |stop| {
        encode::typing(&Typing { thread, user: user("other"), stop, away: Vec::new(), version: 0, channel: true })
    };
    session.set_archived(thread, true);
    resume(&mut session, thread, None, false);
    assert!(!session.show(&typing(false)));
    assert!(session.show(&typing(true)));
    for (n, archived, is_shown) in [(2, Some(false), true), (3, Some(true), false), (4, None, false)] {
        session.live(&Arc::new(SharedEvent {
            at: messenger_proto::ids::Millis(0),
            thread,
            rev: Rev(n),
            seq: Some(Seq(n)),
            kind: EventKind::Thread { removed: None, hidden_from: Vec::new(), archived },
            body: Bytes::new(),
            for_sender: Bytes::new(),
            for_device: Bytes::new(),
            span: None,
        }));
        assert_eq!(session.show(&typing(false)), is_shown, "after event {n}");
    }
}
