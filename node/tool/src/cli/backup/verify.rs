//! `messenger backup verify`.
//!
//! Owns: what is printed about the integrity of a location, and the exit status.
//! Must not know: how a backup is checked.

use super::super::{CliError, Output, terminal};
use super::{VerifyArgs, audit, key, line, size};
use messenger_backup::manifest::Manifest;
use messenger_backup::{BackupStore, LocalFiles, Scope, Verification, Verified, remove_damaged};
use messenger_storage::media::{Media, Pace};
use serde_json::json;

pub(super) async fn run(args: &VerifyArgs) -> Result<(), CliError> {
    let store = args.place.open().await?;
    let media = match &args.media {
        Some(place) => Some(LocalFiles(
            Media::at(place).await.map_err(|error| CliError::Usage(error.to_string()))?,
            Pace::default(),
        )),
        None => None,
    };
    let spinner = terminal::spinner("reading the backups");
    let found =
        Verification { scope: args.backup.map_or(Scope::All, Scope::Backup), media: media.as_ref(), repairs: false }
            .run(&store)
            .await;
    spinner.finish_and_clear();
    let mut found = found?;
    let (audit_faults, locked) =
        if args.backup.is_none() { Box::pin(audit::find_damage(&store)).await? } else { (Vec::new(), Vec::new()) };
    found.locked.extend(locked);
    let (audited, unlocked) = (audit::verdict(&audit_faults), key::verdict(&found.locked));
    if args.remove_damaged {
        for path in Box::pin(remove_damaged(&store, &found)).await? {
            eprintln!("deleted the damaged object {path}");
        }
    }
    let Some(newest) = found.backups.last() else {
        return match found.faults.first() {
            Some(why) => Err(CliError::CorruptData(why.clone())),
            None => unlocked.and(Err(CliError::Usage(format!("no backup found in {store}")))),
        };
    };
    let Verified { faults, log_faults, files, file_bytes, missing_files, damaged_files, .. } = &found;
    let omitted: Vec<String> = found.omitted_files.iter().map(ToString::to_string).collect();
    if args.place.output == Output::Json {
        let of_files = |list: &[String]| json!((newest.files().is_some() || !list.is_empty()).then_some(list));
        let result = json!({
            "backup_id": newest.backup_id.to_string(), "faults": faults, "files": files, "file_bytes": file_bytes,
            "log_faults": log_faults, "missing_files": media.is_some().then_some(missing_files),
            "damaged_files": of_files(damaged_files), "omitted_files": of_files(&omitted),
            "pending_files": found.pending_files, "backups": found.backups.len(),
            "needed_keys": needed_keys(&store), "locked": found.locked,
            "audit_faults": audit_faults, "intact": found.is_intact() && missing_files.is_empty() && audited.is_ok(),
        });
        outln!("{result}");
        return verdict(newest, &found).and(audited).and(unlocked).and_then(|()| completeness(&found, media.is_some()));
    }
    for problem in found.damage().chain(missing_files) {
        outln!("{problem}");
    }
    for file in omitted {
        outln!("{file} has no copy: file storage had lost it, or it was not backed up");
    }
    verdict(newest, &found)?;
    print_success(newest, &found);
    if args.backup.is_none() && unlocked.is_ok() {
        for (key, is_used) in store.key_usage() {
            outln!("key {key} is {}", if is_used { "needed" } else { "not needed by these backups or their log" });
        }
    }
    if media.is_some() {
        outln!("all {files} photos and files are present, {}", size(*file_bytes));
    }
    audited.and(unlocked)?;
    completeness(&found, media.is_some())
}

fn needed_keys(store: &BackupStore) -> Vec<String> {
    store.key_usage().into_iter().filter(|(_, is_used)| *is_used).map(|(key, _)| key.to_string()).collect()
}

/// With `--media`, files that have no copy are expected, and [`verdict`] covers those that file storage lacks.
fn completeness(found: &Verified, has_media: bool) -> Result<(), CliError> {
    if has_media || found.omitted_files.is_empty() {
        return Ok(());
    }
    Err(CliError::Incomplete(format!(
        "the backups refer to {} files that have no copy in this location. If you back up file storage by other means, \
         check it with --media",
        found.omitted_files.len()
    )))
}

fn print_success(newest: &Manifest, found: &Verified) {
    if !found.is_intact() {
        if found.omitted_files.is_empty() {
            outln!("{}: no damage found", line(newest));
        }
        if found.pending_files > 0 {
            outln!("the nodes have not yet copied {} files, which a restore would lack", found.pending_files);
        }
        return;
    }
    for backup in &found.backups {
        outln!("{}: intact", line(backup));
    }
    if found.has_log {
        outln!("the log that follows it is intact");
    }
}

fn verdict(newest: &Manifest, found: &Verified) -> Result<(), CliError> {
    let advice = "`messenger backup create --full` stores everything that the cluster still has";
    let problem = if found.damage().next().is_some() && !found.is_newest_damaged {
        format!(
            "can be restored, but other backups or parts of the log are damaged or missing (objects: {})",
            found.damage().count()
        )
    } else if !found.faults.is_empty() {
        format!(
            "cannot be fully restored: {} chunks or manifests in the location are damaged or missing. {advice}",
            found.faults.len()
        )
    } else if found.damaged_files.iter().any(|line| line.starts_with("history/")) {
        format!("has damaged or missing segments of cold history. {advice}")
    } else if !found.damaged_files.is_empty() {
        format!(
            "can be restored, but the copies of {} files or segments are damaged or missing. {advice}",
            found.damaged_files.len()
        )
    } else if !found.log_faults.is_empty() {
        "can be restored, but the log that follows it is damaged. Create a new backup".to_owned()
    } else if !found.missing_files.is_empty() {
        format!(
            "can be restored, but {} of its {} photos and files are missing: they were deleted after the backup, or lost",
            found.missing_files.len(),
            found.files
        )
    } else {
        return Ok(());
    };
    Err(CliError::CorruptData(format!("backup {} {problem}", found.unreadable_newest.unwrap_or(newest.backup_id))))
}
