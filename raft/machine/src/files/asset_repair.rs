//! The position of a restored shard in the [check of its file references](messenger_proto::asset_repair).
//!
//! Owns: which references are checked next.
//! Must not know: the assets, which are in other shards.
//! Invariants: the position only advances. It is in key order, so it stays valid in both halves of a split.

use super::rows::thread_asset::ThreadAssetKey;
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rows::key::{Key, KeyWriter};
use crate::engine::rows::shard::ShardKey;
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop};
use crate::engine::tables::{Direction, Tables};
use messenger_proto::asset_repair::{
    AssetReference, MarkAssetsChecked, UNCHECKED_ASSETS_MAX, UncheckedAssets, UncheckedAssetsQuery,
};
use messenger_proto::command::Command;
use messenger_proto::ids::Millis;

fn key_of(AssetReference { thread, asset }: AssetReference) -> ThreadAssetKey {
    ThreadAssetKey { thread, asset }
}

impl Lookup for UncheckedAssetsQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<UncheckedAssets, Stop> {
        let Some(load) = rows::get(tables, &ShardKey)?.and_then(|shard| shard.load) else {
            return Ok(UncheckedAssets { references: Vec::new() });
        };
        let mut range = KeyWriter::of::<ThreadAssetKey>().range();
        if let Some(checked) = load.assets_checked {
            range = range.after(&key_of(checked));
        }
        let page = rows::collect::<ThreadAssetKey>(tables, &range, Direction::Forward, UNCHECKED_ASSETS_MAX)?;
        let references = page.into_iter().map(|(key, _)| AssetReference { thread: key.thread, asset: key.asset });
        Ok(UncheckedAssets { references: references.collect() })
    }
}

impl Rule for MarkAssetsChecked {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let last = AssetReference { thread: self.thread, asset: self.asset };
        if let Some(load) = &mut step.shard.load
            && load.assets_checked.is_none_or(|checked| key_of(checked).encode() < key_of(last).encode())
        {
            load.assets_checked = Some(last);
            let shard = step.shard.clone();
            step.put(&ShardKey, &shard);
        }
        Ok(Outcome::done(None))
    }
}
