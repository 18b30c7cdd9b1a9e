//! `messenger backup list`.
//!
//! Owns: what is printed about the backups of a location, and the exit status.
//! Must not know: how manifests are read.

use super::{ListArgs, key, line, row};
use crate::cli::{CliError, Output};
use messenger_backup::log::History;
use messenger_base::api::time::Rfc3339;
use serde_json::json;
use std::collections::BTreeMap;

pub(super) async fn run(args: &ListArgs) -> Result<(), CliError> {
    let store = args.place.open().await?;
    let catalog = store.catalog().await?;
    let mut lines: BTreeMap<_, _> = catalog.backups.iter().map(|it| (it.backup_id, line(it))).collect();
    let (mut unreadable, mut damaged, mut locked) = (Vec::new(), 0_usize, Vec::new());
    for (id, why) in &catalog.unreadable {
        let state = if catalog.locked.contains(id) {
            locked.push(why.clone());
            "locked"
        } else {
            eprintln!("warning: {why}");
            damaged += 1;
            "damaged"
        };
        lines.insert(*id, format!("{id}  ({state})"));
        unreadable.push(json!({ "backup_id": id.to_string(), "state": state, "error": why }));
    }
    if args.place.output == Output::Text {
        if lines.is_empty() {
            eprintln!("no backup found in {store}");
        }
        for text in lines.values() {
            outln!("{text}");
        }
    }
    let mut windows = Vec::new();
    for history in History::of_backups(&store, &catalog.backups).await? {
        let cluster = history.origin().cluster.to_string();
        if history.has_damaged_progress() {
            eprintln!(
                "warning: the log of cluster {cluster} has a damaged index, so restorable times may be missing here; \
                 `messenger restore` does not need that index"
            );
        }
        for window in history.windows() {
            if args.place.output == Output::Text {
                outln!("restorable with --at: {window}  cluster {cluster}");
            }
            windows.push(json!({ "cluster_id": cluster, "from": Rfc3339(window.from), "to": Rfc3339(window.to) }));
        }
    }
    if args.place.output == Output::Json {
        let rows: Vec<_> = catalog.backups.iter().map(row).collect();
        outln!("{}", json!({ "backups": rows, "unreadable": unreadable, "windows": windows }));
    }
    let unlocked = key::verdict(&locked);
    if damaged > 0 {
        return Err(CliError::CorruptData(format!(
            "backups with a damaged manifest: {damaged}. Repair them, or delete them with `messenger backup delete`"
        )));
    }
    unlocked
}

#[cfg(test)]
mod tests {
    use super::super::{KeyArgs, PlaceArgs};
    use super::*;
    use messenger_proto::ids::BackupId;

    #[tokio::test]
    async fn a_damaged_manifest_fails_the_listing() {
        let directory = tempfile::tempdir().unwrap();
        let (place, key) = (directory.path().display().to_string(), KeyArgs { key_file: None });
        let args = ListArgs { place: PlaceArgs { place, output: Output::Json, as_of: None, key } };
        run(&args).await.unwrap();
        std::fs::create_dir(directory.path().join("backups")).unwrap();
        std::fs::write(directory.path().join(format!("backups/{}.json", BackupId(1))), "damaged").unwrap();
        assert!(matches!(run(&args).await, Err(CliError::CorruptData(_))));
    }
}
