//! Tests of deleting, restoring and erasing threads.

use super::fixtures::*;
use crate::cluster::tests::split::divide;
use crate::engine::tests::properties::family;
use crate::engine::tests::*;
use crate::first_jobs;
use crate::messages::rows::client_seq::ClientSeqKey;
use crate::tenants::rows::tenant_thread::TenantThreadKey;
use crate::users::tests::deletion::settle_outbox;
use messenger_proto::channel::{ChannelSettings, ChannelVisibility};
use messenger_proto::event::ThreadEventBody;
use messenger_proto::retention::{EraseOldMessages, SetLegalHold};
use messenger_proto::slot::Slot;
use messenger_proto::thread_deletion::{
    ContinueThreadDeletion, DeleteThread, RESTORABLE_MS, RestoreThread, THREAD_DELETION,
};

fn delete_thread(thread: ThreadId, actor: &str) -> Op {
    DeleteThread { thread, actor: user(actor), as_server_admin: false, erases_now: false }.into()
}

fn restore(thread: ThreadId, actor: &str) -> Op {
    RestoreThread { thread, actor: user(actor), as_server_admin: false }.into()
}

/// Does what the thread's job does.
fn run_job(shard: &mut Shard, thread: ThreadId, held: &[&str]) {
    for _ in 0..100 {
        let reply = shard.run(ContinueThreadDeletion { thread, held_members: users(held) }.into()).unwrap();
        if matches!(reply.body, ReplyBody::RetentionProgress(progress) if !progress.more) {
            return;
        }
    }
    panic!("the job does not end");
}

fn has_secret(shard: &Shard) -> bool {
    let contains = |bytes: &[u8]| bytes.windows(6).any(|part| part.eq_ignore_ascii_case(b"secret"));
    shard.tables.0.iter().any(|(key, value)| contains(key) || contains(value))
}

#[test]
fn a_deleted_group_is_hidden_at_once_and_returns_with_its_roles_and_history() {
    let mut shard = with_group();
    let sent = message(shard.run(text(GROUP, "a:ann", 1)));
    assert_eq!(shard.refused(delete_thread(GROUP, "a:bob")), ErrorCode::Forbidden);
    shard.run(delete_thread(GROUP, "a:ann")).unwrap();
    shard.run(delete_thread(GROUP, "a:ann")).unwrap();
    for name in ["a:ann", "a:bob", BACKEND] {
        assert_eq!(shard.thread(GROUP, name).unwrap_err().code, ErrorCode::NotFound);
        assert_eq!(shard.refused(text(GROUP, name, 2)), ErrorCode::NotFound);
    }
    let missed = shard.resume_one(GROUP, "a:bob", None, None);
    let [ThreadEvent { body: ThreadEventBody::ParticipantRemoved(removed), .. }] = &missed.events[..] else {
        panic!("{missed:?}")
    };
    assert_eq!((&removed.user, removed.is_deletion, missed.left), (&user("a:bob"), true, true));

    shard.now += RESTORABLE_MS - 1;
    run_job(&mut shard, GROUP, &[]);
    assert_eq!(shard.refused(restore(GROUP, "a:bob")), ErrorCode::NotFound);
    shard.run(restore(GROUP, "a:ann")).unwrap();
    shard.now += RESTORABLE_MS;
    run_job(&mut shard, GROUP, &[]);
    assert_eq!(roles(&shard.thread(GROUP, "a:bob").unwrap()), [("ann", "admin"), ("bob", "member")]);
    assert_eq!(shard.history(GROUP, "a:bob").unwrap()[0].ciphertext, sent.ciphertext);
}

#[test]
fn after_a_day_no_row_has_a_deleted_threads_text_unless_a_hold_applies() {
    let mut shard = with_group();
    for client_seq in 0..150 {
        shard.run(text(GROUP, "a:ann", client_seq)).unwrap();
    }
    shard.run(title("a:ann", Some("Another secret"))).unwrap();
    shard.run(delete_thread(GROUP, BACKEND)).unwrap();
    let hold = |held| Op::from(SetLegalHold { thread: GROUP, actor: user(BACKEND), held, reason: None });
    shard.run(hold(true)).unwrap();
    shard.now += RESTORABLE_MS;
    run_job(&mut shard, GROUP, &[]);
    let mut copy = shard.clone();
    copy.run(restore(GROUP, BACKEND)).unwrap();
    assert_eq!(copy.history(GROUP, "a:bob").unwrap().iter().filter(|message| !message.deleted).count(), 150);

    shard.run(hold(false)).unwrap();
    assert!(has_secret(&shard));
    run_job(&mut shard, GROUP, &[]);
    assert!(!has_secret(&shard));
    assert_eq!(shard.refused(restore(GROUP, BACKEND)), ErrorCode::Conflict);
    assert_eq!(shard.resume_one(GROUP, "a:bob", None, None).events.len(), 1);
}

#[test]
fn a_pair_can_chat_again_once_its_deleted_thread_is_erased() {
    let mut shard = shard();
    let open = || Op::from(CreateThread { title: None, ..readable(PAIR, ThreadKind::OneToOne, "a:ann", &["a:bob"]) });
    shard.run(open()).unwrap();
    let old = message(shard.run(text(PAIR, "a:ann", 1)));
    assert_eq!(shard.refused(delete_thread(PAIR, "a:ann")), ErrorCode::Forbidden);
    shard.run(delete_thread(PAIR, BACKEND)).unwrap();
    shard.now += RESTORABLE_MS;
    run_job(&mut shard, PAIR, &["a:bob"]);
    assert!(has_secret(&shard));
    assert_eq!(shard.refused(open()), ErrorCode::Conflict);

    // The members' shards confirm the joins, so the thread knows that no snapshot with a hold is on its way.
    shard.clear::<crate::engine::rows::outbox::OutboxRowKey>();
    run_job(&mut shard, PAIR, &[]);
    assert!(!has_secret(&shard));
    assert!(thread_of(&shard.run(open()).unwrap()).1);
    let new = message(shard.run(text(PAIR, "a:bob", 1)));
    assert!(new.seq > old.seq);
    assert_eq!(shard.history(PAIR, "a:ann").unwrap().iter().map(|message| message.id).collect::<Vec<_>>(), [new.id]);
}

#[test]
fn a_large_channel_is_hidden_at_once_and_loses_and_regains_its_members_in_batches() {
    let mut shard = shard();
    let visibility = ChannelVisibility::Private;
    let channel = Some(ChannelSettings { visibility, is_default: false, archived: false, hides_members: false });
    shard.run(CreateThread { channel, ..readable(GROUP, ThreadKind::Channel, "a:ann", &[]) }.into()).unwrap();
    let names: Vec<String> = (0..300).map(|number| format!("a:u{number:03}")).collect();
    shard.run(add("a:ann", &names.iter().map(String::as_str).collect::<Vec<_>>())).unwrap();
    shard.run(delete_thread(GROUP, "a:ann")).unwrap();
    assert_eq!(shard.thread(GROUP, "a:u299").unwrap_err().code, ErrorCode::NotFound);
    assert_eq!(shard.resume_one(GROUP, "a:u299", None, None).events, []);
    run_job(&mut shard, GROUP, &[]);
    assert!(shard.resume_one(GROUP, "a:u299", None, None).left);
    shard.run(restore(GROUP, "a:ann")).unwrap();
    run_job(&mut shard, GROUP, &[]);
    assert_eq!(shard.thread(GROUP, "a:u299").unwrap().channel.unwrap().members, 301);
}

fn erase_now(thread: ThreadId) -> Op {
    DeleteThread { thread, actor: user(BACKEND), as_server_admin: false, erases_now: true }.into()
}

#[test]
fn an_erasure_removes_reactions_devices_and_the_hashes_of_sends() {
    let mut shard = with_group();
    let Op::SendMessage(op) = text(GROUP, "a:ann", 1) else { unreachable!() };
    shard.run(SendMessage { device: device("secret"), ..op }.into()).unwrap();
    // A maximum age erases the first message before the deletion.
    shard.now += 5_000;
    shard.run(EraseOldMessages { thread: GROUP, cluster_max_age_s: Some(1), run: None }.into()).unwrap();
    let sent = message(shard.run(text(GROUP, "a:ann", 2)));
    shard.run(react("a:bob", sent.id, ":secret:", true)).unwrap();
    shard.run(erase_now(GROUP)).unwrap();
    run_job(&mut shard, GROUP, &[]);
    assert!(!has_secret(&shard));
    assert!(family::<ClientSeqKey>(&shard.tables).is_empty());
}

#[test]
fn a_reused_id_accepts_old_client_seqs_and_clears_the_history_on_devices() {
    let mut shard = shard();
    let open = || managed(GROUP, &["a:ann", "a:bob"], &[]);
    shard.run(open()).unwrap();
    settle_outbox(&mut shard);
    let old = message(shard.run(text(GROUP, "a:ann", 1)));
    let known = shard.resume_one(GROUP, "a:bob", None, None).position;
    shard.run(erase_now(GROUP)).unwrap();
    run_job(&mut shard, GROUP, &[]);
    shard.run(open()).unwrap();
    settle_outbox(&mut shard);

    let new = message(shard.run(text(GROUP, "a:ann", 1)));
    assert!(new.seq > old.seq && new.ciphertext.is_some());
    assert_eq!(message(shard.run(text(GROUP, "a:ann", 1))).id, new.id);
    let cleared = shard.thread(GROUP, "a:bob").unwrap().settings.unwrap().cleared;
    assert!(old.seq <= cleared && cleared < new.seq);
    let missed = shard.resume_one(GROUP, "a:bob", Some(known), None).events;
    assert!(matches!(missed[0].body, ThreadEventBody::ParticipantAdded(_)), "{missed:?}");
    assert!(missed.iter().any(|event| event.seq == Some(new.seq)));
}

#[test]
fn an_erasure_that_is_interrupted_after_any_batch_ends_in_the_half_that_gets_the_thread() {
    let mut shard = with_group();
    for client_seq in 0..150 {
        shard.run(text(GROUP, "a:ann", client_seq)).unwrap();
    }
    shard.run(erase_now(GROUP)).unwrap();
    let is_listed = |shard: &Shard| !family::<TenantThreadKey>(&shard.tables).is_empty();
    let mut batches = 0;
    while is_listed(&shard) {
        let [lower, mut upper] = divide(&shard, Slot::of_thread(GROUP).get().into());
        let jobs = |half: &Shard| first_jobs(&half.tables, &THREAD_DELETION, 9).unwrap().len();
        assert_eq!((jobs(&lower), jobs(&upper), is_listed(&lower), is_listed(&upper)), (0, 1, false, true));
        // A tenant's erasure that resumes after a crash can repeat the deletion.
        upper.run(erase_now(GROUP)).unwrap();
        run_job(&mut upper, GROUP, &[]);
        assert!(!has_secret(&lower) && !has_secret(&upper) && !is_listed(&upper), "after {batches} batches");

        shard.run(ContinueThreadDeletion { thread: GROUP, held_members: Vec::new() }.into()).unwrap();
        batches += 1;
    }
    assert_eq!(batches, 4);
}
