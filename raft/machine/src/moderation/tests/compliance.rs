//! Tests of the reads of a compliance export.

use super::retention::hold;
use crate::engine::tests::*;
use crate::threads::tests::group_admin::{ask, group};
use crate::users::tests::deletion::settle_outbox;
use messenger_proto::compliance::{
    ExportedThreadQuery, ExportedVersion, ExportedVersionsQuery, ExportedVotesQuery, JoinedThreadsQuery,
};
use messenger_proto::edit_history::VERSIONS_MAX;
use messenger_proto::model::{DeletionReason, Encryption};
use messenger_proto::polls::{Ballot, NewPoll, Vote};
use messenger_proto::preserved::VersionPosition;
use messenger_proto::replies::SendExtras;

fn readable() -> Shard {
    let mut shard = Shard::new();
    let Op::CreateThread(op) = create(GROUP, ThreadKind::Group, "ann", &["bob", "cid"]) else { unreachable!() };
    shard.run(CreateThread { encryption: Encryption::Server, ..op }.into()).unwrap();
    settle_outbox(&mut shard);
    shard
}

fn say_with(shard: &mut Shard, text: &str, change: impl FnOnce(&mut SendMessage)) -> Message {
    let Op::SendMessage(op) = send(GROUP, "bob", shard.log.len() as u64) else { unreachable!() };
    let mut op = SendMessage { readable: true, ciphertext: text.to_owned().into(), ..op };
    change(&mut op);
    message(shard.run(op.into()))
}

fn say(shard: &mut Shard, text: &str) -> Message {
    say_with(shard, text, |_| {})
}

fn rewrite(shard: &mut Shard, id: MessageId, text: &str) {
    let Op::EditMessage(op) = edit("bob", id, text) else { unreachable!() };
    shard.run(EditMessage { readable: true, ..op }.into()).unwrap();
}

/// The versions of the messages `after < seq <= last`, and the number of omitted messages.
fn between(shard: &Shard, after: Seq, last: Seq) -> (Vec<ExportedVersion>, u64) {
    let (mut all, mut deleted, mut next) = (Vec::new(), 0, Some(VersionPosition::end_of(after)));
    while let Some(after) = next {
        let page = ask(shard, ExportedVersionsQuery { thread: GROUP, after, last }).unwrap();
        assert!(page.versions.len() <= 100);
        all.extend(page.versions);
        (deleted, next) = (deleted + page.deleted, page.next);
    }
    (all, deleted)
}

fn exported(shard: &Shard) -> (Vec<ExportedVersion>, u64) {
    between(shard, Seq(0), Seq(u64::MAX))
}

fn texts(versions: &[ExportedVersion]) -> Vec<&str> {
    versions.iter().map(|version| version.message.content().unwrap()).collect()
}

#[test]
fn deleted_and_expired_messages_are_exported_only_while_a_hold_preserves_them() {
    let mut shard = readable();
    let early = say(&mut shard, "deleted before the hold").id;
    shard.run(delete("bob", early)).unwrap();
    shard.run(hold(true)).unwrap();
    let deleted = say(&mut shard, "deleted").id;
    shard.run(delete("bob", deleted)).unwrap();
    say_with(&mut shard, "expired", |op| op.ttl_s = Some(1));
    shard.now += 5_000;
    say(&mut shard, "current");

    // The expired message is not erased yet.
    let (versions, omitted) = exported(&shard);
    assert_eq!((texts(&versions), omitted), (vec!["deleted", "expired", "current"], 1));
    let marks: Vec<_> = versions.iter().map(|version| (version.is_preserved, version.deletion)).collect();
    assert_eq!(marks, [(true, Some(DeletionReason::Sender)), (true, Some(DeletionReason::Expired)), (false, None)]);

    // Neither are the copies of a released hold.
    shard.run(hold(false)).unwrap();
    let (versions, omitted) = exported(&shard);
    assert_eq!((texts(&versions), omitted), (vec!["current"], 3));
}

#[test]
fn each_version_is_exported_once_and_in_order_across_pages() {
    for (is_held, padding) in [(false, 0), (true, 0), (false, 60_000), (true, 60_000)] {
        let mut shard = readable();
        let text = |number: u32| format!("{number}{}", " ".repeat(padding));
        let (id, edits) = (say(&mut shard, &text(0)).id, VERSIONS_MAX + 60);
        for number in 1..=edits {
            rewrite(&mut shard, id, &text(number));
            if number == 3 {
                shard.run(hold(is_held)).unwrap();
            }
        }
        let (versions, _) = exported(&shard);
        let first = if is_held { 0 } else { edits + 1 - VERSIONS_MAX };
        assert!(versions.iter().map(|version| version.number).eq(first..=edits), "{is_held} {padding}");
        for version in &versions {
            assert_eq!(version.message.content().unwrap(), text(version.number));
            assert_eq!(version.is_replaced(), version.number < edits);
            assert_eq!(version.is_preserved, is_held && version.is_replaced());
        }
    }
}

#[test]
fn a_period_includes_its_start_and_excludes_its_end() {
    let mut shard = readable();
    let mut times = Vec::new();
    for text in ["a", "b", "c", "d"] {
        shard.now += 10;
        times.push(say(&mut shard, text).id.created_at());
    }
    let period = |from: Option<Millis>, to: Option<Millis>| {
        let thread = ask(&shard, ExportedThreadQuery { thread: GROUP, from, to, members: None, viewer: None }).unwrap();
        texts(&between(&shard, thread.after, thread.last).0).concat()
    };
    assert_eq!(period(None, None), "abcd");
    assert_eq!(period(Some(times[1]), Some(times[3])), "bc");
    assert_eq!(period(None, Some(times[0])), "");
    assert_eq!(period(Some(Millis(times[3].0 + 1)), None), "");
}

#[test]
fn a_user_who_left_still_has_the_thread() {
    let mut shard = readable();
    shard.run(remove("ann", "bob")).unwrap();
    settle_outbox(&mut shard);
    let joined = |name: &str, after| ask(&shard, JoinedThreadsQuery { user: user(name), after }).unwrap().threads;
    for name in ["ann", "bob"] {
        assert_eq!((joined(name, None), joined(name, Some(GROUP))), (vec![GROUP], vec![]));
    }
    let query = ExportedThreadQuery { thread: GROUP, from: None, to: None, members: Some(Vec::new()), viewer: None };
    let members = ask(&shard, query).unwrap().members;
    let left: Vec<_> = members.iter().map(|member| (member.user.as_str(), member.has_left)).collect();
    assert_eq!(left, [("ann", false), ("bob", true), ("cid", false)]);
}

#[test]
fn the_voters_of_an_anonymous_poll_and_ciphertexts_are_never_returned() {
    let mut shard = readable();
    for anonymous in [false, true] {
        let poll = Some(NewPoll { options: vec!["a".into(), "b".into()], multiple: false, anonymous });
        let sent =
            say_with(&mut shard, "Which?", |op| op.extras = SendExtras { poll, ..SendExtras::default() }.if_any());
        shard.run(Vote { id: sent.id, actor: user("cid"), ballot: Ballot::of([1]) }.into()).unwrap();
        let votes = ask(&shard, ExportedVotesQuery { thread: GROUP, message: sent.seq, after: None }).unwrap().votes;
        assert_eq!(votes.len(), usize::from(!anonymous));
    }
    let query = ExportedVersionsQuery { thread: GROUP, after: VersionPosition::end_of(Seq(0)), last: Seq(9) };
    assert_eq!(ask(&group(), query), Err(ErrorCode::NotFound));
}
