//! Tests of restoring messages, files and erased threads from a backup.

use super::link_previews::{fetched, is_downloadable};
use super::polls::{editing, readable, saying, seen};
use super::updates::{object, update};
use crate::engine::tests::*;
use crate::files::tests::assets::{is_named, known, send_with, upload};
use crate::messages::later_changes::EVENTS_MAX;
use crate::saved_threads;
use crate::search::message_search;
use crate::threads::rows::member::SeqRange;
use messenger_proto::asset::{ASSET_KEPT_MS, DeleteAsset, EndAsset, ForgetAsset};
use messenger_proto::channel::ChannelVisibility;
use messenger_proto::channel_names::NamePermit;
use messenger_proto::event::ThreadEventBody;
use messenger_proto::feature::Feature;
use messenger_proto::group_sync::FollowGroups;
use messenger_proto::leaving::{DeleteUser, EraseMember, LeftMessages};
use messenger_proto::link_previews::RemoveLinkPreview;
use messenger_proto::model::Role;
use messenger_proto::polls::{Ballot, EraseVotes, NewPoll, Vote, VotesQuery};
use messenger_proto::replies::{Audience, SendExtras};
use messenger_proto::retention::EraseOldMessages;
use messenger_proto::thread_deletion::{ContinueThreadDeletion, DeleteThread, RESTORABLE_MS, RestoreThread};
use messenger_proto::thread_policy::SetBan;
use messenger_proto::thread_restore::{
    FinishThreadRestore, RebuildThread, RemovedMembersQuery, RestorableMessagesQuery, RestoreAsset, RestoreMessages,
    RestoredMessages, SavedBatch, SavedThread, SelectReturningMembers, ThreadCondition, ThreadConditionAnswer,
    ThreadConditionQuery,
};

/// A readable thread of ann, bob and cid.
fn team(kind: ThreadKind) -> Shard {
    Shard { version: Feature::ThreadRestore.version(), ..readable(kind) }
}

fn say_with(shard: &mut Shard, text: &str, extras: SendExtras) -> Message {
    let op = SendMessage { extras: extras.if_any(), ..saying(shard, text) };
    message(shard.run(op.into()))
}

fn say(shard: &mut Shard, text: &str) -> Message {
    say_with(shard, text, SendExtras::default())
}

fn saved_thread(backup: &Shard) -> SavedThread {
    saved_threads::thread(&backup.tables, GROUP).unwrap().unwrap()
}

fn batch_of(backup: &Shard) -> SavedBatch {
    let messages = saved_threads::messages(&backup.tables, GROUP, Seq(0)).unwrap();
    SavedBatch { created_at: saved_thread(backup).created_at, messages, erased_senders: Vec::new(), max_age_s: None }
}

/// Restores a batch, and checks that the dry run has the same result.
fn restore(shard: &mut Shard, batch: SavedBatch) -> RestoredMessages {
    let planned = shard.ask(&RestorableMessagesQuery { thread: GROUP, batch: batch.clone() }.into()).unwrap();
    let body = shard.run(RestoreMessages { thread: GROUP, batch }.into()).unwrap().body;
    let ReplyBody::RestoredMessages(result) = body else { panic!("{body:?}") };
    assert_eq!(planned, Answer::RestorableMessages(result.clone()));
    result
}

fn erase_old(shard: &mut Shard) {
    shard.now += 2_000;
    shard.run(EraseOldMessages { thread: GROUP, cluster_max_age_s: Some(1), run: None }.into()).unwrap();
}

fn texts(shard: &Shard, viewer: &str) -> Vec<String> {
    shard.history(GROUP, viewer).unwrap().iter().filter_map(Message::content).map(str::to_owned).collect()
}

fn erase_thread(shard: &mut Shard) {
    let op = DeleteThread { thread: GROUP, actor: user("ann"), as_server_admin: false, erases_now: false };
    shard.run(op.into()).unwrap();
    finish_erasure(shard);
}

fn finish_erasure(shard: &mut Shard) {
    shard.now += RESTORABLE_MS;
    for _ in 0..4 {
        shard.run(ContinueThreadDeletion { thread: GROUP, held_members: Vec::new() }.into()).unwrap();
    }
}

fn condition(shard: &Shard, saved: &SavedThread) -> ThreadConditionAnswer {
    let query = ThreadConditionQuery { thread: GROUP, created_at: saved.created_at, after: saved.last_seq };
    let Ok(Answer::ThreadCondition(answer)) = shard.ask(&query.into()) else { panic!("the query failed") };
    answer
}

#[test]
fn messages_return_in_place_once_with_their_replies_reactions_pins_and_votes() {
    let mut shard = team(ThreadKind::Group);
    let root = say(&mut shard, "root");
    let audience = Audience { root: Some(root.id), ..Audience::default() };
    say_with(&mut shard, "reply", SendExtras { audience, ..SendExtras::default() });
    let poll = Some(NewPoll { options: vec!["a".into(), "b".into()], multiple: false, anonymous: false });
    let poll = say_with(&mut shard, "poll", SendExtras { poll, ..SendExtras::default() });
    let vote = Vote { id: poll.id, actor: user("cid"), ballot: Ballot::of([1]) };
    for op in [vote.into(), react("cid", root.id, "x", true), pin("ann", root.id, true)] {
        shard.run(op).unwrap();
    }
    let (backup, offline) = (shard.clone(), shard.resume_one(GROUP, "cid", None, None).position);
    erase_old(&mut shard);
    assert_eq!(
        shard.refused(RestoreMessages { thread: GROUP, batch: batch_of(&backup) }.into()),
        ErrorCode::Unavailable
    );
    shard.run(EraseVotes { thread: GROUP }.into()).unwrap();
    shard.run(add("ann", &["dan"])).unwrap();
    let newer = say(&mut shard, "newer");

    assert_eq!(restore(&mut shard, batch_of(&backup)).restored.len(), 3);
    assert_eq!(shard.history(GROUP, "cid").unwrap()[..3], backup.history(GROUP, "cid").unwrap()[..]);
    assert_eq!(shard.pins(GROUP, "cid"), backup.pins(GROUP, "cid"));
    assert_eq!(texts(&shard, "cid"), ["root", "reply", "poll", "newer"]);
    assert_eq!(texts(&shard, "dan"), ["newer"]);
    assert_eq!(shard.changed(GROUP, "cid", newer.seq.0).unwrap().len(), 3);
    let events = SeqRange { first: newer.seq.next(), last: shard.thread(GROUP, "ann").unwrap().last_seq };
    let indexed = message_search::changes(&shard.tables, GROUP, events, false, &mut 1_000_000).unwrap();
    assert_eq!(indexed.messages[&root.seq].texts, [Bytes::from_static(b"root")]);

    let missed = shard.resume_one(GROUP, "cid", Some(offline), None).events;
    assert!(!missed.iter().any(|event| matches!(event.body, ThreadEventBody::Deleted(_) | ThreadEventBody::Resent(_))));
    assert!(missed.iter().any(|event| matches!(&event.body, ThreadEventBody::Imported(it) if it.is_restored)));

    let events = shard.events.len();
    assert_eq!(restore(&mut shard, batch_of(&backup)), RestoredMessages { present: 3, ..RestoredMessages::default() });
    assert_eq!(shard.events.len(), events);
    erase_old(&mut shard);
    assert_eq!(texts(&shard, "cid"), [""; 0]);
}

#[test]
fn what_authors_deleted_or_replaced_never_returns() {
    let mut shard = team(ThreadKind::Group);
    let [own, after_admin, edited, after_age, moderated] =
        ["own", "after admin", "edited", "after age", "moderated"].map(|text| say(&mut shard, text));
    let disappearing = SendMessage { ttl_s: Some(1), ..saying(&shard, "disappearing") };
    shard.run(disappearing.into()).unwrap();
    let backup = shard.clone();
    for (name, id) in [("bob", own.id), ("ann", after_admin.id), ("bob", after_admin.id), ("ann", moderated.id)] {
        shard.run(delete(name, id)).unwrap();
    }
    shard.run(editing(edited.id, "replaced")).unwrap();
    erase_old(&mut shard);
    shard.run(delete("bob", after_age.id)).unwrap();

    let with_age = restore(&mut shard, SavedBatch { max_age_s: Some(1), ..batch_of(&backup) });
    assert_eq!((with_age.restored.len(), with_age.too_old), (0, 2));
    let mut without_user = shard.clone();
    without_user.run(EraseMember { thread: GROUP, user: user("bob"), messages: LeftMessages::Erase }.into()).unwrap();
    assert!(restore(&mut without_user, batch_of(&backup)).restored.is_empty());

    let result = restore(&mut shard, batch_of(&backup));
    assert_eq!((result.restored, result.deleted_by_authors, result.edited_later), (vec![moderated.seq], 4, 1));
    assert_eq!(texts(&shard, "cid"), ["moderated"]);
}

#[test]
fn an_author_s_deletion_counts_when_it_is_late_or_made_as_a_moderator() {
    let mut shard = team(ThreadKind::Group);
    let [late, moderated, other] = ["late", "moderated", "other"].map(|text| say(&mut shard, text));
    let backup = shard.clone();
    let op = DeleteMessage { id: moderated.id, actor: user("bob"), moderates: true, cluster_limits: None };
    shard.run(op.into()).unwrap();
    erase_old(&mut shard);
    shard.now += 24 * 3_600_000;
    shard.run(delete("bob", late.id)).unwrap();
    let result = restore(&mut shard, batch_of(&backup));
    assert_eq!((result.restored, result.deleted_by_authors), (vec![other.seq], 2));
}

#[test]
fn invalid_rows_and_those_of_another_thread_are_refused() {
    let mut shard = team(ThreadKind::Group);
    say(&mut shard, "text");
    let batch = batch_of(&shard);
    erase_old(&mut shard);
    let (mut corrupt, mut foreign) = (batch.clone(), batch.clone());
    corrupt.messages[0].row = Bytes::from_static(b"\xff");
    let (key, value) = shard.tables.0.first_key_value().unwrap();
    foreign.messages[0].related.push(messenger_proto::restore::Row { key: key.clone().into(), value: value.clone() });
    let reused = SavedBatch { created_at: Millis(1), ..batch };
    let codes = [corrupt, foreign, reused].map(|batch| shard.refused(RestoreMessages { thread: GROUP, batch }.into()));
    assert_eq!(codes, [ErrorCode::InvalidRequest, ErrorCode::InvalidRequest, ErrorCode::Conflict]);
}

#[test]
fn an_erased_channel_returns_with_its_bans_and_only_the_members_at_its_deletion() {
    let mut shard = team(ThreadKind::Channel);
    say(&mut shard, "budget");
    let before_ban = saved_thread(&shard);
    shard.run(SetBan { thread: GROUP, actor: user("ann"), user: user("eve"), banned: true }.into()).unwrap();
    let (backup, saved) = (shard.clone(), saved_thread(&shard));
    shard.run(remove("ann", "cid")).unwrap();
    erase_thread(&mut shard);
    assert!(condition(&shard, &before_ban).changed_at.is_some());
    let answer = condition(&shard, &saved);
    assert_eq!((answer.condition, answer.changed_at), (ThreadCondition::Erased, None));
    let Ok(Answer::RemovedMembers(removed)) = shard.ask(&RemovedMembersQuery { thread: GROUP, after: None }.into())
    else {
        panic!("the query failed")
    };
    let members: Vec<UserId> = removed.members.into_iter().map(|member| member.user).collect();
    assert_eq!(members, users(&["ann", "bob"]));

    shard.run(RebuildThread { thread: GROUP, saved: Box::new(saved.clone()) }.into()).unwrap();
    let select = SelectReturningMembers { thread: GROUP, members, admins: saved.admins, excluded: Vec::new() };
    shard.run(select.into()).unwrap();
    let of_erased_user = SavedBatch { erased_senders: users(&["bob"]), ..batch_of(&backup) };
    assert_eq!(restore(&mut shard, of_erased_user).deleted_by_authors, 1);
    assert_eq!(restore(&mut shard, batch_of(&backup)).restored.len(), 1);
    let early = RestoreThread { thread: GROUP, actor: user("ann"), as_server_admin: true };
    assert_eq!(shard.refused(early.into()), ErrorCode::Conflict);
    let mut abandoned = shard.clone();
    finish_erasure(&mut abandoned);
    assert!(!abandoned.tables.0.values().any(|row| row.windows(6).any(|part| part == b"budget")));

    let (mut published, title) = (shard.clone(), backup.thread(GROUP, "ann").unwrap().title);
    let finish = |epoch: u64| {
        let name_permit = Some(Box::new(NamePermit { title: title.clone(), epoch }));
        Op::from(FinishThreadRestore { thread: GROUP, name_permit })
    };
    assert_eq!(published.refused(finish(1)), ErrorCode::ChannelNameTaken);
    published.run(finish(0)).unwrap();
    let settings = published.thread(GROUP, "ann").unwrap().channel.unwrap().settings;
    assert_eq!(settings.visibility, ChannelVisibility::Public);

    shard.run(FinishThreadRestore { thread: GROUP, name_permit: None }.into()).unwrap();
    let thread = shard.thread(GROUP, "ann").unwrap();
    assert_eq!(thread.title, backup.thread(GROUP, "ann").unwrap().title);
    assert_eq!(thread.channel.unwrap().settings.visibility, ChannelVisibility::Private);
    assert!(thread.participants.iter().any(|it| it.user == user("ann") && it.role == Role::Admin));
    assert_eq!(texts(&shard, "bob"), ["budget"]);
    assert!(shard.history(GROUP, "cid").is_err());
    assert_eq!(shard.refused(add("ann", &["eve"])), ErrorCode::Banned);
    shard.run(EraseMember { thread: GROUP, user: user("bob"), messages: LeftMessages::Erase }.into()).unwrap();
    assert_eq!(texts(&shard, "ann"), [""; 0]);
}

#[test]
fn a_user_who_leaves_a_user_group_does_not_return_to_its_deleted_or_erased_channel() {
    let follow = |join: &[&str], leave: &[&str]| {
        Op::from(FollowGroups { thread: GROUP, revision: 1, join: users(join), leave: users(leave) })
    };
    let mut shard = team(ThreadKind::Channel);
    shard.run(follow(&["dan", "eve"], &[])).unwrap();
    let mut erased = shard.clone();
    let op = DeleteThread { thread: GROUP, actor: user("ann"), as_server_admin: false, erases_now: false };
    shard.run(op.into()).unwrap();
    erase_thread(&mut erased);
    for copy in [&mut shard, &mut erased] {
        copy.run(follow(&[], &["bob", "dan", "eve"])).unwrap();
        copy.run(follow(&["eve"], &[])).unwrap();
        let Ok(Answer::RemovedMembers(removed)) = copy.ask(&RemovedMembersQuery { thread: GROUP, after: None }.into())
        else {
            panic!("the query failed")
        };
        let members: Vec<UserId> = removed.members.into_iter().map(|member| member.user).collect();
        assert_eq!(members, users(&["ann", "bob", "cid", "eve"]));
    }

    shard.run(RestoreThread { thread: GROUP, actor: user("ann"), as_server_admin: false }.into()).unwrap();
    assert_eq!(["bob", "dan", "eve"].map(|name| shard.history(GROUP, name).is_ok()), [true, false, true]);
    shard.run(follow(&["dan"], &["eve"])).unwrap();
    assert_eq!(["dan", "eve"].map(|name| shard.history(GROUP, name).is_ok()), [true, false]);
}

#[test]
fn a_file_returns_unless_its_owner_was_erased_and_keeps_its_later_readers() {
    let mut shard = Shard { version: Feature::ThreadRestore.version(), ..Shard::with_group(&["ann", "bob"]) };
    let (kept, lost) = (upload(&mut shard, 10), upload(&mut shard, 10));
    let first = message(shard.run(send_with("bob", 1, vec![kept])));
    let backup = shard.clone();
    shard.run(add("ann", &["cid"])).unwrap();
    shard.run(send_with("ann", 1, vec![kept])).unwrap();
    shard.run(delete("ann", first.id)).unwrap();
    assert_eq!(restore(&mut shard, batch_of(&backup)).restored, [first.seq]);
    assert!(is_named(&shard, kept, Some("cid")));

    let row = saved_threads::file(&backup.tables, lost).unwrap().remove(0).asset;
    let restore_file = || Op::from(RestoreAsset { asset: lost, row: row.clone() });
    shard.now += ASSET_KEPT_MS;
    shard.run(EndAsset { asset: lost }.into()).unwrap();
    assert_eq!(shard.refused(restore_file()), ErrorCode::Unavailable);
    shard.run(ForgetAsset { asset: lost }.into()).unwrap();
    let mut without_owner = shard.clone();
    without_owner.run(DeleteUser { user: user("ann"), messages: LeftMessages::Erase }.into()).unwrap();
    without_owner.run(restore_file()).unwrap();
    assert_eq!(known(&without_owner, lost).0, None);
    shard.run(restore_file()).unwrap();
    shard.run(EndAsset { asset: lost }.into()).unwrap();
    assert!(known(&shard, lost).0.is_some_and(|asset| asset.is_whole() && asset.parts == row.parts));
}

#[test]
fn a_file_that_its_owner_deleted_does_not_return() {
    let mut shard = Shard { version: Feature::ThreadRestore.version(), ..Shard::with_group(&["ann", "bob"]) };
    let asset = upload(&mut shard, 10);
    let row = saved_threads::file(&shard.tables, asset).unwrap().remove(0).asset;
    let restore_file = || Op::from(RestoreAsset { asset, row: row.clone() });
    shard.run(DeleteAsset { asset, by: user("ann") }.into()).unwrap();
    shard.run(restore_file()).unwrap();
    assert!(known(&shard, asset).0.is_some_and(|asset| asset.is_over));
    shard.run(ForgetAsset { asset }.into()).unwrap();
    shard.run(restore_file()).unwrap();
    assert_eq!(known(&shard, asset).0, None);
}

#[test]
fn a_user_s_erasure_counts_in_an_erased_thread_although_the_batch_omits_it() {
    let mut shard = team(ThreadKind::Group);
    say(&mut shard, "text");
    let (batch, saved) = (batch_of(&shard), saved_thread(&shard));
    erase_thread(&mut shard);
    shard.run(RebuildThread { thread: GROUP, saved: Box::new(saved) }.into()).unwrap();
    for (messages, expected) in [(LeftMessages::Keep, (1, 0)), (LeftMessages::Erase, (0, 1))] {
        let mut shard = shard.clone();
        shard.run(EraseMember { thread: GROUP, user: user("bob"), messages }.into()).unwrap();
        let result = restore(&mut shard, batch.clone());
        assert_eq!((result.restored.len(), result.deleted_by_authors), expected);
    }
}

/// The emoji and the user of each reaction to the first message.
fn reactions(shard: &Shard) -> Vec<String> {
    let all = seen(shard, "ann").reactions;
    all.iter().flat_map(|it| it.by.iter().map(move |by| format!("{} {}", it.emoji.as_str(), by.as_str()))).collect()
}

#[test]
fn withdrawn_reactions_do_not_return_after_retention_or_a_thread_s_erasure() {
    let mut shard = team(ThreadKind::Group);
    let id = say(&mut shard, "text").id;
    for (name, emoji) in [("ann", "x"), ("cid", "x"), ("cid", "y")] {
        shard.run(react(name, id, emoji, true)).unwrap();
    }
    let (batch, saved) = (batch_of(&shard), saved_thread(&shard));
    shard.run(react("cid", id, "x", false)).unwrap();
    shard.run(react("bob", id, "z", true)).unwrap();
    let mut erased = shard.clone();
    erase_old(&mut shard);
    restore(&mut shard, batch.clone());
    assert_eq!(reactions(&shard), ["x ann", "y cid"]);

    erase_thread(&mut erased);
    erased.run(RebuildThread { thread: GROUP, saved: Box::new(saved) }.into()).unwrap();
    let members = users(&["ann", "bob", "cid"]);
    let select = SelectReturningMembers { thread: GROUP, members, admins: users(&["ann"]), excluded: Vec::new() };
    erased.run(select.into()).unwrap();
    restore(&mut erased, batch);
    erased.run(FinishThreadRestore { thread: GROUP, name_permit: None }.into()).unwrap();
    assert_eq!(reactions(&erased), ["x ann"]);
}

#[test]
fn a_withdrawn_vote_does_not_return() {
    let mut shard = team(ThreadKind::Group);
    let poll = Some(NewPoll { options: vec!["a".into(), "b".into()], multiple: false, anonymous: false });
    let id = say_with(&mut shard, "poll", SendExtras { poll, ..SendExtras::default() }).id;
    let vote = |ballot: Ballot| Op::from(Vote { id, actor: user("cid"), ballot });
    shard.run(vote(Ballot::of([1]))).unwrap();
    let batch = batch_of(&shard);
    shard.run(vote(Ballot::default())).unwrap();
    erase_old(&mut shard);
    assert_eq!(restore(&mut shard, batch).restored.len(), 1);
    let query = VotesQuery { id, viewer: user("ann"), after: None, limit: 10 };
    assert!(matches!(shard.ask(&query.into()), Ok(Answer::Votes(answer)) if answer.votes.is_empty()));
    assert_eq!(shard.refused(vote(Ballot::of([0]))), ErrorCode::PollClosed);
}

#[test]
fn removed_previews_and_replaced_metadata_do_not_return() {
    let mut shard = team(ThreadKind::Group);
    let link = say(&mut shard, "https://a.test");
    shard.run(fetched(&shard, link.id, &[("https://a.test", 1)])).unwrap();
    let order = say_with(&mut shard, "order", SendExtras { metadata: Some(object("sent")), ..SendExtras::default() });
    let batch = batch_of(&shard);
    shard.run(RemoveLinkPreview { id: link.id, actor: user("bob"), preview: 1 }.into()).unwrap();
    shard.run(update(order.id, "replaced").into()).unwrap();
    erase_old(&mut shard);
    let result = restore(&mut shard, batch);
    assert_eq!((result.restored, result.edited_later), (vec![link.seq], 1));
    assert!(seen(&shard, "ann").link_previews().is_empty() && !is_downloadable(&shard, 1));
}

#[test]
fn a_message_with_too_many_later_changes_returns_without_reactions_and_metadata() {
    let mut shard = team(ThreadKind::Group);
    let id = say_with(&mut shard, "text", SendExtras { metadata: Some(object("sent")), ..SendExtras::default() }).id;
    shard.run(react("cid", id, "x", true)).unwrap();
    let batch = batch_of(&shard);
    shard.run(react("cid", id, "x", false)).unwrap();
    for number in 0..EVENTS_MAX {
        shard.run(react("ann", id, "y", number % 2 == 0)).unwrap();
    }
    erase_old(&mut shard);
    restore(&mut shard, batch);
    assert_eq!(texts(&shard, "ann"), ["text"]);
    assert!(reactions(&shard).is_empty() && seen(&shard, "ann").metadata().is_none());
}
