//! Tests of outages, races, the choice of blocks, and the schedule.

use super::*;
use crate::engine::rows;
use crate::engine::rows::activity::ActivityKey;
use crate::engine::rows::cold_numbers::ColdNumbersKey;
use crate::engine::rows::message::MessageKey;
use crate::engine::step::run_one;
use crate::saved_threads;
use messenger_proto::cold::{
    AdvanceColdHeartbeat, BlockLocation, COLD_OFFLOAD, COLD_SCHEDULE, ColdHeartbeat, ColdHeartbeatQuery,
    ColdUsageQuery, ContinueColdPass, ContinueColdSchedule, DiscardBlock, SetColdPolicy, StartColdPasses,
};
use messenger_proto::feature::Feature;
use messenger_proto::query::SummariesQuery;
use messenger_proto::replies::{Audience, SendExtras};
use messenger_proto::thread_restore::{RestorableMessagesQuery, SavedBatch};

fn cold_with(messages: u64) -> (ColdShard, Vec<MessageId>) {
    let (shard, ids) = shard_with(messages);
    let mut cold = ColdShard::of(&shard);
    cold.offload(true);
    (cold, ids)
}

fn page_before(seq: Seq) -> HistoryQuery {
    let range = HistoryRange::NewestBefore(SeqBound { seq });
    HistoryQuery { thread: GROUP, viewer: user("bob"), device: device("phone"), range, limit: 100 }
}

fn offloaded(cold: &ColdShard) -> u64 {
    cold.local(ColdUsageQuery {}, FAR_FUTURE).messages
}

#[test]
fn sends_receipts_lists_and_recent_history_need_no_bucket() {
    let (mut cold, ids) = cold_with(10);
    let now = Millis(cold.now);
    let pair = create(PAIR, ThreadKind::OneToOne, "ann", &["bob"]);
    for op in [pair, send(GROUP, "ann", 99), send(GROUP, "ann", 1), ack("bob", 5, None), read("bob", ids[4])] {
        cold.once(op).unwrap();
    }
    let list = cold.local(SummariesQuery { viewer: user("bob"), device: device("phone"), threads: vec![GROUP] }, now);
    assert_eq!((list.summaries[0].unread, offloaded(&cold)), (4, 9));
    let recent = cold.local(page_before(Seq(0)), now);
    assert_eq!(recent.messages.len(), 3);
    let older = answer(&cold.tables, &page_before(recent.next.unwrap()).into(), now).unwrap();
    assert!(older.unwrap_err().cold.is_some());
    let threads = [GROUP, PAIR].map(|thread| ResumeFrom { thread, position: None, unless_new: false }).to_vec();
    let resumed = cold.local(
        ResumeQuery { user: user("bob"), device: device("new"), threads, last_seen: None, max_bytes: 9_999 },
        now,
    );
    assert_eq!(resumed.threads.iter().map(|it| it.thread).collect::<Vec<_>>(), [GROUP, PAIR]);
    let seqs: Vec<_> = resumed.threads[0].events.iter().filter_map(|event| event.seq).collect();
    assert_eq!(seqs, [Seq(1)], "the events stop before the first offloaded message");
}

#[test]
fn a_page_needs_two_blocks_even_if_the_thread_grew_slowly() {
    let mut cold = cold_with(0).0;
    for number in 0..330 {
        cold.once(send(GROUP, "ann", number)).unwrap();
        if number % 30 == 29 {
            cold.offload(true);
        }
    }
    assert_eq!(offloaded(&cold), 329);
    let fetches = (10..330).step_by(13).map(|seq| cold.ask(&page_before(Seq(seq)).into()).1);
    assert_eq!(fetches.max(), Some(2));
}

#[test]
fn young_recalled_and_disappearing_messages_stay_local() {
    let (mut shard, ids) = shard_with(3);
    shard.run(send_for("ann", 50, 3_600)).unwrap();
    shard.send(GROUP, "ann", 51);
    shard.send(GROUP, "ann", 52);
    let mut cold = ColdShard::of(&shard);
    assert!(cold.candidates(Millis(shard.now + 999), true).is_empty());
    cold.offload(true);
    assert_eq!(offloaded(&cold), 4);
    cold.now += 5_000;
    cold.command(&CommandHeader::INTERNAL.with(react("bob", ids[0], "👍", true)));
    assert_eq!([5_999, 6_000].map(|later| cold.candidates(Millis(shard.now + later), true).len()), [0, 1]);
}

#[test]
fn a_block_of_large_messages_fits_in_a_log_entry() {
    let mut cold = cold_with(0).0;
    for number in 0..16 {
        let Op::SendMessage(op) = send(GROUP, "ann", number) else { unreachable!() };
        cold.once(SendMessage { ciphertext: vec![7_u8; 65_536].into(), ..op }).unwrap();
    }
    let sizes: Vec<usize> =
        cold.candidates(FAR_FUTURE, true).iter().map(|block| block.content.len() / 65_536).collect();
    assert_eq!(sizes, [7, 7, 1]);
}

#[test]
fn a_late_commit_drops_nothing() {
    let (shard, ids) = shard_with(4);
    let mut cold = ColdShard::of(&shard);
    let blocks = cold.candidates(FAR_FUTURE, true);
    let commit = cold.upload(&blocks).unwrap();
    let [mut edited, mut dropped, mut turned_off] = [cold.clone(), cold.clone(), cold.clone()];
    edited.once(edit("ann", ids[0], "new")).unwrap();
    dropped.clean();
    turned_off.set_age(None);
    for (mut shard, expected) in
        [(cold, (true, 3)), (edited, (true, 0)), (dropped, (false, 0)), (turned_off, (true, 0))]
    {
        assert_eq!((shard.once(commit.clone()).is_ok(), offloaded(&shard)), expected);
    }
}

#[test]
fn a_rule_can_neither_ignore_nor_overwrite_an_offloaded_row() {
    let (cold, key) = (cold_with(3).0, MessageKey { thread: GROUP, seq: Seq(2) });
    let batch = CommandBatch {
        stamp: Millis(cold.now),
        version: cold.version,
        commands: Vec::new(),
        traced: Vec::new(),
        history: None,
    };
    for writes in [false, true] {
        let mut overlay = Overlay::new(&cold.tables);
        let result = run_one(&mut overlay, &batch, &mut Applied::default(), |step| {
            if writes {
                step.delete(&key);
            } else {
                assert!(step.get(&key).is_err());
            }
            Ok(crate::engine::apply::Outcome::done(None).reply)
        });
        assert!(result.unwrap().unwrap_err().cold.is_some() && overlay.writes().is_empty());
    }
}

#[test]
fn a_pipelined_send_does_not_overtake_a_reply_to_an_offloaded_message() {
    let (mut cold, ids) = cold_with(3);
    let Op::SendMessage(mut reply) = send(GROUP, "ann", 10) else { unreachable!() };
    let audience = Audience { root: Some(ids[0]), ..Audience::default() };
    reply.extras = Some(Box::new(SendExtras { audience, ..SendExtras::default() }));
    let ops = [Op::from(reply), send(GROUP, "ann", 11), send(GROUP, "bob", 11)];
    let results = cold.batch(ops.map(|op| CommandHeader::INTERNAL.with(op)).to_vec()).results;
    let codes: Vec<_> = results.into_iter().map(|result| result.err().map(|refusal| refusal.code)).collect();
    assert_eq!(codes, [Some(ErrorCode::Unavailable), Some(ErrorCode::Unavailable), None]);
}

#[test]
fn repeated_jobs_have_one_successor_and_a_stale_setting_is_ignored() {
    let mut cold = cold_with(0).0;
    cold.once(SetColdPolicy { after_s: Some(60) }).unwrap();
    let job = crate::first_jobs(&cold.tables, &COLD_SCHEDULE, 9).unwrap()[0].0.id;
    for (after_s, at) in [(None, 9), (Some(60), 8)] {
        cold.once(StartColdPasses { thread: GROUP, policy: ColdPolicy { after_s, changed_at: Millis(at) } }).unwrap();
        cold.once(ContinueColdSchedule { job }).unwrap();
        cold.once(ContinueColdPass { thread: GROUP, kind: COLD_OFFLOAD, payload: Bytes::new() }).unwrap();
    }
    assert_eq!(
        [COLD_SCHEDULE, COLD_OFFLOAD].map(|kind| crate::first_jobs(&cold.tables, &kind, 9).unwrap().len()),
        [2, 2]
    );
    assert_eq!(cold.local(ColdUsageQuery {}, FAR_FUTURE).policy.after_s, None);
}

#[test]
fn heartbeats_continue_between_passes_and_never_go_back() {
    let mut cold = cold_with(0).0;
    cold.once(SetColdPolicy { after_s: Some(4 * 180) }).unwrap();
    let row = |cold: &ColdShard| rows::expect(&cold.tables, &ColdPolicyKey).unwrap();
    for starts_passes in [false, false, true, false] {
        cold.now += 60_000;
        let job = row(&cold).job;
        cold.once(ContinueColdSchedule { job }).unwrap();
        assert_eq!(row(&cold).passes_at.is_none(), starts_passes);
    }
    for (number, nonce) in [(2, 7), (2, 8), (1, 9)] {
        cold.once(AdvanceColdHeartbeat { heartbeat: ColdHeartbeat { number, nonce } }).unwrap();
    }
    cold.once(SetColdPolicy { after_s: Some(1) }).unwrap();
    let state = cold.local(ColdHeartbeatQuery {}, FAR_FUTURE);
    assert_eq!((state.heartbeat.nonce, state.period_ms), (7, 60_000));
}

#[test]
fn a_discarded_block_leaves_deleted_messages_with_their_numbers() {
    let (mut cold, ids) = cold_with(4);
    for op in [react("bob", ids[0], "👍", true), delete("bob", ids[1]), edit("ann", ids[2], "new")] {
        cold.command(&CommandHeader::INTERNAL.with(op)).results.remove(0).unwrap();
    }
    let blocks = cold.candidates(FAR_FUTURE, true);
    let commit = cold.upload(&blocks).unwrap();
    let ColdBlock { span, location } = commit.blocks[0];
    cold.once(commit).unwrap();
    for (location, remaining) in [(BlockLocation { offset: 0, ..location }, 3), (location, 0), (location, 0)] {
        cold.once(DiscardBlock { thread: GROUP, last: span.last, location }).unwrap();
        assert_eq!(offloaded(&cold), remaining);
    }
    let page = cold.local(page_before(Seq(0)), Millis(cold.now)).messages;
    let found: Vec<_> = page.iter().map(|message| (message.id, message.client_seq.0, message.deleted)).collect();
    assert_eq!(found, [(ids[3], 3, false), (ids[2], 2, true), (ids[1], 1, true), (ids[0], 0, true)]);
    assert!(cold.tables.0.keys().all(|key| ![ActivityKey::TAG, ColdNumbersKey::TAG].contains(&key[0])));
}

#[test]
fn the_replaced_text_of_a_discarded_message_is_not_restored() {
    let current = Feature::ThreadRestore.version();
    // Events before version 12 are not linked, so the reaction hides the edit.
    for (version, expected) in [(current, (2, 1, 0)), (Version(current.0 - 1), (2, 0, 1))] {
        let mut shard = Shard { version, ..Shard::settled(&["ann", "bob"]) };
        let ids: Vec<MessageId> = (0..4).map(|number| shard.send(GROUP, "ann", number).id).collect();
        shard.run(edit("ann", ids[0], "before the backup")).unwrap();
        let created_at = saved_threads::thread(&shard.tables, GROUP).unwrap().unwrap().created_at;
        let messages = saved_threads::messages(&shard.tables, GROUP, Seq(0)).unwrap();
        shard.run(edit("ann", ids[1], "after the backup")).unwrap();
        shard.run(react("bob", ids[1], "x", true)).unwrap();

        let mut cold = ColdShard { version: current, ..ColdShard::of(&shard) };
        let blocks = cold.candidates(FAR_FUTURE, true);
        let commit = cold.upload(&blocks).unwrap();
        let ColdBlock { span, location } = commit.blocks[0];
        cold.once(commit).unwrap();
        cold.once(DiscardBlock { thread: GROUP, last: span.last, location }).unwrap();
        let batch = SavedBatch { created_at, messages, erased_senders: Vec::new(), max_age_s: None };
        let result = cold.local(RestorableMessagesQuery { thread: GROUP, batch }, Millis(cold.now));
        assert_eq!((result.restored.len(), result.edited_later, result.unknown), expected);
    }
}
