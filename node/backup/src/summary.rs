//! The summaries of chunks, from which a writer with only the public key makes the next backup.
//!
//! Owns: which parts of rows and of lists of chunks a summary may contain.
//! Must not know: how a summary is encrypted.
//! Invariants: a summary has only ids, sizes and checksums. It has no message, file name, user id, search word or credential.

use super::frames::KnownChunk;
use super::manifest::ChunkEntry;
use bytes::Bytes;
use messenger_machine::rows::asset::AssetKey;
use messenger_machine::rows::cold_block::{ColdBlockKey, ColdBlockRow, PackedOutlines};
use messenger_machine::rows::key::Key;
use messenger_machine::rows::message::MessageKey;
use messenger_proto::asset::{Asset, AssetAbout};
use messenger_proto::ids::{Millis, UserId};
use messenger_proto::restore::{Row, Rows};
use messenger_proto::wire::Wire;

/// The row of a file or a block, reduced to what locates and verifies its objects.
fn reference(Row { key, value }: Row) -> Option<Row> {
    let tag = *key.first()?;
    let value = if tag == AssetKey::TAG {
        let Asset { size, received, parts, sha256, is_over, .. } = Asset::decode_from(value).ok()?;
        let anonymous = Asset::begun(UserId::new("-").ok()?, AssetAbout::default(), size, Millis(0));
        Asset { received, parts, sha256, is_over, ..anonymous }.to_wire()
    } else if tag == ColdBlockKey::TAG {
        ColdBlockRow { outlines: PackedOutlines::default(), ..ColdBlockRow::decode_from(value).ok()? }.to_wire()
    } else {
        return None;
    };
    Some(Row { key, value: value.into() })
}

/// The summary of a chunk of rows, which is itself a chunk of rows.
pub(super) fn of_rows(content: &Bytes) -> Bytes {
    let rows = Rows::decode_from(content.clone()).map(|all| all.rows).unwrap_or_default();
    Rows { rows: rows.into_iter().filter_map(reference).collect() }.to_wire().into()
}

/// The summary of a list of chunks. Other row keys than those that consist of ids are reduced to their family.
pub(super) fn of_list(chunks: &[ChunkEntry]) -> Vec<ChunkEntry> {
    let hide = |chunk: &ChunkEntry| match chunk.first.first() {
        Some(tag) if ![MessageKey::TAG, AssetKey::TAG, ColdBlockKey::TAG].contains(tag) => {
            ChunkEntry { first: chunk.first.slice(..1), ..chunk.clone() }
        }
        _ => chunk.clone(),
    };
    chunks.iter().map(hide).collect()
}

/// Prepares the summary of a list for [`super::prior::Prior`]. A chunk whose first key is hidden is merged into the preceding one,
/// which loses its name, so that the node reads the rows of both again.
#[must_use]
pub fn without_hidden_keys(chunks: Vec<KnownChunk>) -> Vec<KnownChunk> {
    let mut kept: Vec<KnownChunk> = Vec::new();
    for chunk in chunks {
        if chunk.first.len() > 1 {
            kept.push(chunk);
        } else if let Some(previous) = kept.last_mut() {
            previous.name = Bytes::new();
        } else {
            kept.push(KnownChunk { name: Bytes::new(), ..chunk });
        }
    }
    kept
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::BackupFile;
    use crate::chunks::ChunkName;
    use crate::prior::Prior;
    use messenger_proto::asset::AssetId;

    #[test]
    fn a_summary_locates_a_file_without_its_name_its_owner_or_other_rows() {
        let about = AssetAbout { name: Some("private name".into()), ..AssetAbout::default() };
        let mut asset = Asset::begun(UserId::new("private-owner").unwrap(), about, 9, Millis(1));
        (asset.received, asset.parts, asset.sha256) = (9, vec![7], Some(vec![1; 32].into()));
        let file = Row { key: AssetKey { asset: AssetId(7) }.encode().into(), value: asset.to_wire().into() };
        let message = Row { key: vec![MessageKey::TAG, 1].into(), value: "private message".into() };
        let summary = of_rows(&Rows { rows: vec![message, file.clone()] }.to_wire().into());
        assert!(!String::from_utf8_lossy(&summary).contains("private"));
        let found: Vec<_> = Rows::decode_from(summary).unwrap().rows.into_iter().map(BackupFile::in_row).collect();
        assert_eq!(found, [Some(BackupFile::in_row(file).unwrap())]);
    }

    #[test]
    fn a_chunk_is_reused_unread_only_if_both_of_its_ends_are_in_the_summary() {
        let message = |number: u8| vec![MessageKey::TAG, number];
        let keys = [b"\x01private".to_vec(), message(1), message(2), b"\x20private".to_vec(), vec![AssetKey::TAG, 1]];
        let entry =
            |key: &Vec<u8>| ChunkEntry { name: ChunkName::of(key), bytes: 1, rows: 1, first: key.clone().into() };
        let summary = of_list(&keys.iter().map(entry).collect::<Vec<_>>());
        assert!(summary.iter().all(|chunk| !chunk.first.ends_with(b"private")));
        let known = |it: ChunkEntry| KnownChunk { name: it.name.0.to_vec().into(), bytes: 1, rows: 1, first: it.first };
        let prior = Prior::new(without_hidden_keys(summary.into_iter().map(known).collect()), |_, _| false);
        assert_eq!(prior.beginning_with(b""), None);
        assert_eq!(keys.map(|key| prior.beginning_with(&key).is_some()), [false, true, false, false, true]);
    }
}
