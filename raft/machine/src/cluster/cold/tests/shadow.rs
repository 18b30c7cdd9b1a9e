//! Repeats the requests of all other tests on a copy of their shard whose history is offloaded, and compares the results. A new rule
//! or lookup is therefore tested with cold history by its own tests.

use super::*;
use crate::engine::rows;
use crate::engine::rows::shard::ShardRow;
use crate::engine::tables::Writes;
use std::cell::Cell;

/// Larger shards, and later requests of a test, are not checked, because each check copies the shard.
const ROWS_MAX: usize = 300;

thread_local! {
    static CHECKS_LEFT: Cell<u32> = const { Cell::new(60) };
}

fn offloaded(shard: &Shard) -> Option<ColdShard> {
    let has_messages =
        shard.tables.0.range(vec![rows::message::MessageKey::TAG]..vec![rows::event::EventKey::TAG]).nth(1);
    if shard.tables.0.len() > ROWS_MAX || has_messages.is_none() {
        return None;
    }
    // Offloading writes a thread's rows, and so would end its dormancy.
    let recorded = rows::dormant_member::DormantMemberKey::TAG;
    if shard.tables.0.range(vec![recorded]..vec![recorded + 1]).next().is_some() {
        return None;
    }
    CHECKS_LEFT.set(CHECKS_LEFT.get().checked_sub(1)?);
    let row = rows::get(&shard.tables, &ShardKey).ok()??;
    if row.has_cold || row.is_sealed || row.extent.is_some() || row.load.as_ref().is_some_and(|load| !load.whole) {
        return None;
    }
    let mut cold = ColdShard::of(shard);
    cold.offload(true);
    // Opening the segment has used a message id.
    cold.tables.0.insert(ShardKey.encode(), ShardRow { has_cold: true, ..row }.to_wire().into());
    Some(cold)
}

pub(crate) fn check_batch(before: &Shard, commands: &[Command], expected: &Applied, writes: &Writes) {
    let [command] = commands else { return };
    // With cold history, this command does its work in more steps.
    if matches!(command.op, Op::EraseMember(_)) {
        return;
    }
    let Some(mut cold) = offloaded(before) else { return };
    assert_eq!(cold.command(command), *expected, "with cold history: {command:?}");
    let mut after = before.tables.clone();
    after.absorb(writes.clone());
    assert!(cold.read(all_rows) == all_rows(&after), "the rows differ with cold history: {command:?}");
}

pub(crate) fn check_query(shard: &Shard, query: &Query, expected: &QueryResult) {
    if let Some(cold) = offloaded(shard) {
        assert_eq!(cold.ask(query).0, *expected, "with cold history: {query:?}");
    }
}
