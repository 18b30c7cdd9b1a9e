//! Tests of imported history.

mod metadata;
mod quiet;

use crate::engine::tests::*;
use crate::outbox_scan;
use messenger_proto::command::{IndexMembership, OutboxDelivered};
use messenger_proto::event::ThreadEventBody;
use messenger_proto::import::{
    CreateImportedThread, ImportMessages, ImportStatusQuery, ImportedMessage, PublishImportedThread,
    RecordImportedAuthors,
};
use messenger_proto::leaving::{DeleteUser, EraseMember, EraseUser, LeftMessages};
use messenger_proto::model::{Reaction, Role};
use messenger_proto::query::TimeBound;
use messenger_proto::slot::Slot;
use messenger_proto::unread::UnreadQuery;

fn id_at(thread: ThreadId, ms: u64) -> MessageId {
    MessageId::new(Millis(ms), Slot::of_thread(thread), 0, 7)
}

fn imported(thread: ThreadId, sender: &str, ms: u64) -> ImportedMessage {
    ImportedMessage {
        id: id_at(thread, ms),
        sender: user(sender),
        text: format!("at {ms}").into(),
        content_type: ContentType::Text,
        attachments: Vec::new(),
        assets: Vec::new(),
        reply_to: None,
        edited_at: None,
        reactions: Vec::new(),
        audience: None,
        pin: None,
        metadata: None,
    }
}

fn store(thread: ThreadId, messages: &[(&str, u64)]) -> Op {
    let messages = messages.iter().map(|(sender, ms)| imported(thread, sender, *ms)).collect();
    ImportMessages { thread, run: 5, messages, quiet: false }.into()
}

fn open(thread: ThreadId, partner: Option<&str>) -> Op {
    let kind = if partner.is_some() { ThreadKind::OneToOne } else { ThreadKind::Group };
    let (creator, partner, created_at) = (user("ann"), partner.map(user), Millis(50));
    CreateImportedThread {
        thread,
        kind,
        creator,
        partner,
        title: None,
        description: None,
        created_at,
        metadata: None,
        external_id: None,
    }
    .into()
}

fn publish(members: &[&str]) -> Op {
    PublishImportedThread {
        thread: GROUP,
        members: users(members),
        admins: users(&["gone"]),
        channel: None,
        has_more: false,
        name: None,
    }
    .into()
}

fn live(thread: ThreadId, sender: &str, client_seq: u64) -> Op {
    let Op::SendMessage(op) = send(thread, sender, client_seq) else { unreachable!() };
    SendMessage { readable: true, ..op }.into()
}

fn unread(shard: &Shard, thread: ThreadId, viewer: &str) -> u32 {
    let query = UnreadQuery { viewer: user(viewer), threads: vec![thread] };
    let answer = crate::messages::query::unread::count(&shard.tables, &query, Millis(shard.now), 1_000).unwrap();
    answer.threads.iter().map(|thread| thread.unread).sum()
}

fn times(shard: &Shard, thread: ThreadId, viewer: &str) -> Vec<u64> {
    shard.history(thread, viewer).unwrap().iter().map(|message| message.id.created_at().0).collect()
}

/// A published group of Ann and Bob with three messages, one of them by a user who is not a member.
fn group() -> Shard {
    let mut shard = Shard::new();
    shard.run(open(GROUP, None)).unwrap();
    shard.run(store(GROUP, &[("ann", 100), ("gone", 200), ("bob", 300)])).unwrap();
    shard.run(publish(&["bob", "ann"])).unwrap();
    deliver_outbox(&mut shard);
    shard
}

fn deliver_outbox(shard: &mut Shard) {
    let rows = outbox_scan(&shard.tables, None, 1_000).unwrap().into_iter().map(|(key, _)| key).collect();
    shard.run(OutboxDelivered { rows, members: Vec::new() }.into()).unwrap();
}

#[test]
fn an_import_cannot_contain_a_system_message() {
    let mut shard = Shard::new();
    shard.run(open(GROUP, None)).unwrap();
    let messages = vec![ImportedMessage { content_type: ContentType::System, ..imported(GROUP, "ann", 100) }];
    let import = ImportMessages { thread: GROUP, run: 5, messages, quiet: false };
    assert_eq!(shard.refused(import.into()), ErrorCode::InvalidRequest);
}

#[test]
fn a_group_is_invisible_until_it_is_published() {
    let mut shard = Shard::new();
    shard.run(open(GROUP, None)).unwrap();
    shard.run(store(GROUP, &[("ann", 100)])).unwrap();
    assert_eq!(shard.thread(GROUP, "ann").unwrap_err().code, ErrorCode::NotAMember);
    assert_eq!(shard.refused(live(GROUP, "ann", 1)), ErrorCode::NotAMember);
    assert!(outbox_scan(&shard.tables, None, 10).unwrap().is_empty());
}

#[test]
fn members_see_the_history_with_its_original_times_as_read() {
    let mut shard = group();
    assert_eq!(times(&shard, GROUP, "bob"), [100, 200, 300]);
    let since = shard.page(GROUP, "ann", HistoryRange::OldestAfterTime(TimeBound { at: Millis(100) }), 10).unwrap();
    assert_eq!(since.messages.iter().map(|message| message.sender.as_str()).collect::<Vec<_>>(), ["gone", "bob"]);
    let thread = shard.thread(GROUP, "ann").unwrap();
    assert_eq!(thread.created_at, Millis(50));
    assert_eq!(thread.participants.iter().map(|member| member.role).collect::<Vec<_>>(), [Role::Member, Role::Admin]);
    assert_eq!((unread(&shard, GROUP, "ann"), unread(&shard, GROUP, "bob")), (0, 0));
    let recipients = shard.recipients(id_at(GROUP, 100), "ann").unwrap();
    assert!(recipients.iter().all(|recipient| recipient.read_at.is_none()), "no read receipt is invented");
    let events = shard.resume_one(GROUP, "bob", None, None).events;
    assert!(matches!(&events[0].body, ThreadEventBody::Created(created) if created.thread.participants.len() == 2));
    assert!(events.windows(2).all(|pair| pair[0].rev < pair[1].rev));

    let sent = message(shard.run(live(GROUP, "ann", 1)));
    assert!(sent.id > id_at(GROUP, 300));
    assert_eq!((sent.seq, unread(&shard, GROUP, "bob")), (Seq(5), 1));
}

#[test]
fn repeating_an_import_changes_nothing_even_after_a_deletion_or_a_departure() {
    let mut shard = group();
    shard
        .run(DeleteMessage { id: id_at(GROUP, 200), actor: user("bob"), moderates: true, cluster_limits: None }.into())
        .unwrap();
    shard.run(remove("ann", "ann")).unwrap();
    let (history, events) = (shard.history(GROUP, "bob").unwrap(), shard.events.len());
    for op in [open(GROUP, None), store(GROUP, &[("ann", 100), ("gone", 200), ("bob", 300)]), publish(&["ann", "eve"])]
    {
        shard.run(op).unwrap();
    }
    assert_eq!((shard.history(GROUP, "bob").unwrap(), shard.events.len()), (history, events));
    assert!(shard.thread(GROUP, "ann").is_err() && shard.thread(GROUP, "eve").is_err());
    let ids = vec![id_at(GROUP, 150), id_at(GROUP, 200)];
    let Ok(Answer::ImportStatus(status)) = shard.ask(&ImportStatusQuery { ids, ..ImportStatusQuery::of(GROUP) }.into())
    else {
        panic!()
    };
    assert_eq!(status.last, Some(id_at(GROUP, 300)));
    assert_eq!(
        status.stored.iter().map(|stored| (stored.id, stored.run)).collect::<Vec<_>>(),
        [(id_at(GROUP, 200), 5)]
    );
}

#[test]
fn a_batch_that_would_break_the_order_of_ids_stores_nothing() {
    let mut shard = group();
    assert_eq!(shard.refused(store(GROUP, &[("ann", 400), ("ann", 350)])), ErrorCode::Conflict);
    assert_eq!(shard.refused(store(GROUP, &[("ann", 400), ("ann", shard.now)])), ErrorCode::Unavailable);
    let elsewhere = ImportMessages { thread: GROUP, run: 5, messages: vec![imported(PAIR, "ann", 400)], quiet: false };
    assert_eq!(shard.refused(elsewhere.into()), ErrorCode::InvalidRequest);
    shard.run(live(GROUP, "ann", 1)).unwrap();
    assert_eq!(shard.refused(store(GROUP, &[("ann", 400)])), ErrorCode::Conflict);
    assert_eq!(times(&shard, GROUP, "bob"), [100, 200, 300, shard.now]);
}

#[test]
fn an_encrypted_thread_accepts_no_import() {
    let mut shard = Shard::new();
    shard.run(create(GROUP, ThreadKind::Group, "ann", &["bob"])).unwrap();
    assert_eq!(shard.refused(open(GROUP, None)), ErrorCode::Conflict);
    assert_eq!(shard.refused(store(GROUP, &[("ann", 100)])), ErrorCode::InvalidRequest);
}

#[test]
fn an_import_into_a_live_thread_keeps_unread_messages_unread() {
    let mut shard = Shard::new();
    shard.run(open(PAIR, Some("bob"))).unwrap();
    shard.run(store(PAIR, &[("ann", 100), ("bob", 200)])).unwrap();
    assert_eq!((unread(&shard, PAIR, "ann"), unread(&shard, PAIR, "bob")), (0, 0));
    shard.run(live(PAIR, "ann", 1)).unwrap();
    shard.now += 10;
    shard.run(store(PAIR, &[("bob", shard.now - 5)])).unwrap();
    assert_eq!((unread(&shard, PAIR, "ann"), unread(&shard, PAIR, "bob")), (0, 1));
}

#[test]
fn replies_and_reactions_are_kept_and_a_reply_to_a_missing_message_is_unlinked() {
    let mut shard = group();
    let reactions = vec![Reaction { emoji: Emoji::new("👍").unwrap(), by: users(&["gone"]), at: Vec::new() }];
    let messages = vec![
        ImportedMessage { reply_to: Some(id_at(GROUP, 100)), reactions, ..imported(GROUP, "bob", 400) },
        ImportedMessage { reply_to: Some(id_at(GROUP, 150)), ..imported(GROUP, "bob", 500) },
    ];
    shard.run(ImportMessages { thread: GROUP, run: 6, messages, quiet: false }.into()).unwrap();
    shard.run(react("ann", id_at(GROUP, 400), "👍", true)).unwrap();
    let history = shard.history(GROUP, "ann").unwrap();
    assert_eq!((history[3].reply_to, history[4].reply_to), (Some(id_at(GROUP, 100)), None));
    assert_eq!(history[3].reactions[0].by, users(&["gone", "ann"]));
    assert_eq!(unread(&shard, GROUP, "ann"), 0);
}

#[test]
fn deleting_an_author_who_is_not_a_member_erases_the_messages() {
    let mut shard = group();
    let (gone, messages) = (user("gone"), LeftMessages::Erase);
    shard.run(RecordImportedAuthors { thread: GROUP, users: vec![gone.clone()] }.into()).unwrap();
    shard.run(DeleteUser { user: gone.clone(), messages }.into()).unwrap();
    let reply = shard.run(EraseUser { user: gone.clone(), released: Vec::new(), left: Vec::new() }.into()).unwrap();
    assert!(matches!(reply.body, ReplyBody::LeftToErase(left) if left.threads == [GROUP]));
    shard.run(EraseMember { thread: GROUP, user: gone, messages }.into()).unwrap();
    let deleted: Vec<bool> = shard.history(GROUP, "ann").unwrap().iter().map(|message| message.deleted).collect();
    assert_eq!(deleted, [false, true, false]);
}

#[test]
fn a_recorded_author_can_still_join() {
    let mut shard = Shard::new();
    let record = || RecordImportedAuthors { thread: GROUP, users: users(&["ann"]) }.into();
    shard.run(record()).unwrap();
    let (thread, source_seq) = (GROUP, Seq(1));
    let join = IndexMembership {
        user: user("ann"),
        thread,
        source_seq,
        present: true,
        requested: false,
        readable: true,
        channel: false,
        active_at: None,
        mark: None,
    };
    shard.run(join.into()).unwrap();
    shard.run(record()).unwrap();
    assert_eq!(crate::threads::list::index(&shard.tables, &user("ann")).unwrap().len(), 1);
}

#[test]
fn a_restore_tells_an_author_who_is_not_a_member_about_the_thread() {
    let shard = crate::cluster::tests::restore::restored(&group().tables, 2_000_000);
    let posted = outbox_scan(&shard.tables, None, 10).unwrap();
    let posted: Vec<_> = posted.iter().map(|(_, change)| (change.user.as_str(), change.present)).collect();
    assert_eq!(posted, [("gone", false), ("ann", true), ("bob", true)]);
}
