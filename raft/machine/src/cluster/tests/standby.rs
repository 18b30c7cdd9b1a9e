//! Tests of a standby's shard, and of the seal of a demoted one.

use super::restore::{keys, load, parts, publish};
use crate::cluster::replay::Replay;
use crate::engine::rows;
use crate::engine::rows::key::Key;
use crate::engine::rows::shard::ShardKey;
use crate::engine::tables::{Direction, Tables};
use crate::engine::tests::*;
use crate::files::tests::assets::upload;
use messenger_proto::asset::{ASSET_KEPT_MS, EndAsset};
use messenger_proto::ids::{BackupId, ShardId};
use messenger_proto::keys::TakePrekeys;
use messenger_proto::request::CommandHeader;
use messenger_proto::slot::{SLOT_COUNT, Slot};
use messenger_proto::split::{CommitSplit, PrepareSplit, Split};
use messenger_proto::standby::{BeginFollowing, FileChange, FollowLog, FollowedShard, PromoteShard, SealShard};
use messenger_proto::timeline::HistoryStamp;
use messenger_proto::version::Versions;
use messenger_proto::wire::Wire;
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;

const VERSION: Version = Versions::SPOKEN.newest;

fn internal(shard: &mut Shard, op: impl Into<Op>) -> CommandResult {
    shard.command(CommandHeader::INTERNAL.with(op))
}

fn primary() -> Shard {
    let mut shard = Shard { version: VERSION, ..Shard::new() };
    shard.run(create(GROUP, ThreadKind::Group, "ann", &["bob"])).unwrap();
    shard.send(GROUP, "ann", 1);
    shard
}

fn standby_of(primary: &Shard) -> Shard {
    let mut standby = Shard { version: VERSION, now: primary.now + 5_000, minted: 1 << 110, ..Shard::new() };
    internal(&mut standby, BeginFollowing { backup: BackupId(7), applied: primary.log.len() as u64 }).unwrap();
    assert_eq!(internal(&mut standby, FollowLog::default()).unwrap_err().code, ErrorCode::Overloaded);
    let (parts, whole) = parts(&primary.tables, primary.tables.0.len());
    internal(&mut standby, load(0, parts[0].clone(), Some(whole))).unwrap();
    standby
}

fn entries(primary: &Shard, after: usize) -> FollowLog {
    let batches = primary.log[after..].iter().map(|batch| batch.to_wire().into()).collect();
    FollowLog { after: after as u64, batches, settled: Vec::new() }
}

fn follow(standby: &mut Shard, op: FollowLog) -> FollowedShard {
    match internal(standby, op).unwrap().body {
        ReplyBody::Followed(followed) => followed,
        other => panic!("{other:?}"),
    }
}

/// All rows, with the primary's shard row in place of a following shard's own.
fn followed_rows(tables: &dyn Tables) -> BTreeMap<Vec<u8>, Bytes> {
    let mut all = BTreeMap::new();
    let mut visit = |key: &[u8], value: &[u8]| {
        all.insert(key.to_vec(), Bytes::copy_from_slice(value));
        ControlFlow::Continue(())
    };
    tables.scan(&[0], &[0xff], Direction::Forward, &mut visit).unwrap();
    let shard = rows::expect(tables, &ShardKey).unwrap();
    if let Some(followed) = shard.followed() {
        all.insert(ShardKey.encode(), followed.row.clone());
    }
    all
}

fn promote(standby: &mut Shard, is_lossless: bool) {
    let timeline = Millis(standby.now);
    let history = HistoryStamp { run: Millis(0), timeline, confirmed: timeline };
    for _ in 0..2 {
        internal(standby, PromoteShard { history, is_lossless }).unwrap();
    }
}

#[test]
fn a_standby_has_the_rows_of_its_primary_however_often_it_receives_an_entry() {
    let mut primary = primary();
    let mut standby = standby_of(&primary);
    primary.now += 10;
    let sent = primary.send(GROUP, "bob", 1);
    follow(&mut standby, entries(&primary, 2));
    primary.run(add("ann", &["cy"])).unwrap();
    primary.run(read_on("phone", "ann", sent.id)).unwrap();
    primary.run(send(PAIR, "ann", 1)).unwrap_err();
    assert_eq!(internal(&mut standby, entries(&primary, 4)).unwrap_err().code, ErrorCode::Conflict);
    for after in [0, 1, 3] {
        assert_eq!(follow(&mut standby, entries(&primary, after)).applied, 6);
        assert_eq!(followed_rows(&standby.tables), primary.tables.0);
    }
    assert!(primary.events.ends_with(&standby.events) && !standby.events.is_empty());
    assert_eq!(standby.refused(send(GROUP, "ann", 2)), ErrorCode::Overloaded);
    assert_eq!(standby.history(GROUP, "ann").unwrap_err(), crate::still_restoring());
}

#[test]
fn a_standby_applies_no_entry_of_a_later_version() {
    let mut primary = primary();
    let mut standby = standby_of(&primary);
    primary.version = Versions::SPOKEN.rehearsing().newest;
    primary.send(GROUP, "ann", 2);
    assert_eq!(internal(&mut standby, entries(&primary, 2)).unwrap_err().code, ErrorCode::Conflict);
    standby.version = primary.version;
    follow(&mut standby, entries(&primary, 2));
    assert_eq!(followed_rows(&standby.tables), primary.tables.0);
}

#[test]
fn a_standby_lists_the_changes_of_file_storage_until_they_are_settled() {
    let mut primary = primary();
    let mut standby = standby_of(&primary);
    let file = upload(&mut primary, 5_000);
    let added = FileChange { file, part: 5_000, is_deleted: false };
    assert_eq!(follow(&mut standby, entries(&primary, 0)).files, [added]);
    primary.now += 2 * ASSET_KEPT_MS;
    primary.run(EndAsset { asset: file }.into()).unwrap();
    let deleted = FileChange { is_deleted: true, ..added };
    assert_eq!(follow(&mut standby, entries(&primary, 0)).files, [deleted]);
    for (settled, left) in [(added, 1), (deleted, 0)] {
        let settle = FollowLog { settled: vec![settled], ..FollowLog::default() };
        assert_eq!(follow(&mut standby, settle).files.len(), left);
    }
}

#[test]
fn a_standby_stops_at_a_split_and_continues_in_both_halves() {
    let mut primary = primary();
    primary.run(create(PAIR, ThreadKind::OneToOne, "ann", &["bob"])).unwrap();
    let standby = standby_of(&primary);
    let at = u32::from(Slot::of_thread(GROUP).get().max(Slot::of_thread(PAIR).get()));
    let batch = |op: Op| -> Bytes {
        let commands = vec![CommandHeader::INTERNAL.with(op)];
        CommandBatch { stamp: Millis(2_000_000), version: VERSION, commands, traced: vec![], history: None }
            .to_wire()
            .into()
    };
    let split = |number| {
        let split = Split { number, parent: ShardId(0), child: ShardId(1), at };
        vec![batch(PrepareSplit { split, from: 0, to: SLOT_COUNT.into() }.into()), batch(CommitSplit { split }.into())]
    };
    let apply_all = |rows: &mut Replay, batches: &[Bytes]| {
        let children: Vec<_> = batches.iter().filter_map(|batch| rows.apply(LogIndex(1), batch).unwrap()).collect();
        children.into_iter().next().map(|(_, child)| child)
    };
    let sends = vec![batch(send(GROUP, "bob", 1)), batch(send(PAIR, "bob", 1))];
    let followed = |after, batches| [batch(FollowLog { after, batches, settled: Vec::new() }.into())];

    let [mut parent, mut own_parent] = [primary, standby].map(|shard| Replay::new(Arc::new(shard.tables)));
    let child = apply_all(&mut parent, &split(40)).unwrap();
    assert!(apply_all(&mut own_parent, &followed(3, [split(40), sends.clone()].concat())).is_none());
    let own_child = apply_all(&mut own_parent, &split(9)).unwrap();
    for (mut original, mut copy) in [(parent, own_parent), (child, own_child)] {
        let before = followed_rows(&original);
        assert_eq!(followed_rows(&copy), before);
        apply_all(&mut original, &sends);
        apply_all(&mut copy, &followed(5, sends.clone()));
        assert_ne!(followed_rows(&original), before, "each half has one of the threads");
        assert_eq!(followed_rows(&copy), followed_rows(&original));
    }
}

#[test]
fn a_sealed_shard_changes_nothing_and_its_promoted_standby_continues() {
    let mut primary = primary();
    let mut standby = standby_of(&primary);
    let last = primary.send(GROUP, "ann", 2);
    internal(&mut primary, SealShard { is_sealed: true }).unwrap();
    assert_eq!(primary.refused(send(GROUP, "ann", 3)), ErrorCode::Unavailable);
    assert!(follow(&mut standby, entries(&primary, 0)).is_sealed);

    promote(&mut standby, true);
    assert_eq!(standby.history(GROUP, "bob").unwrap(), primary.history(GROUP, "bob").unwrap());
    let next = standby.send(GROUP, "ann", 3);
    assert!(next.id > last.id && next.seq.0 > standby.now, "a new timeline reuses no number");
    assert_eq!(internal(&mut standby, entries(&primary, 0)).unwrap_err().code, ErrorCode::Overloaded);

    internal(&mut primary, SealShard { is_sealed: false }).unwrap();
    primary.send(GROUP, "ann", 3);
}

#[test]
fn one_time_keys_survive_a_switchover_but_not_a_failover() {
    let mut primary = primary();
    primary.run(publish("ann", keys(1, 1..4))).unwrap();
    let is_last_resort = |shard: &mut Shard| {
        let take = TakePrekeys { user: user("ann"), device: None, taker: user("bob"), taker_device: device("phone") };
        match shard.run(take.into()).unwrap().body {
            ReplyBody::Bundles(bundles) => bundles.devices[0].one_time.as_ref().unwrap().last_resort,
            other => panic!("{other:?}"),
        }
    };
    let mut switched = standby_of(&primary);
    promote(&mut switched, true);
    assert!(!is_last_resort(&mut switched));

    let mut failed_over = standby_of(&primary);
    promote(&mut failed_over, false);
    assert!(is_last_resort(&mut failed_over));
    assert_eq!(failed_over.refused(publish("ann", keys(1, 4..6))), ErrorCode::StaleRegistration);
    failed_over.run(publish("ann", keys(2, 1..4))).unwrap();
    assert!(!is_last_resort(&mut failed_over));
}
