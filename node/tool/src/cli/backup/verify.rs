//! `messenger backup verify`.
//!
//! Owns: what is printed about a backup's integrity, and the exit status.
//! Must not know: how a backup is checked.

use super::super::{CliError, Output, terminal};
use super::{VerifyArgs, chosen, line, size};
use messenger_service::cluster::backup::manifest::Manifest;
use messenger_service::cluster::backup::{BackupStore, Verified, log, verify};
use messenger_service::files::media::Media;
use serde_json::json;

pub(super) async fn run(args: &VerifyArgs) -> Result<(), CliError> {
    let store = args.place.open().await?;
    let manifest = chosen(&store, args.backup).await?;
    let media = match &args.media {
        Some(place) => Some(Media::at(place).await.map_err(|error| CliError::Usage(error.to_string()))?),
        None => None,
    };
    let bar = terminal::count("shards", manifest.shards.len() as u64);
    let found = verify(&store, &manifest, media.as_ref(), || bar.inc(1)).await?;
    let log_faults = log::verify(&store, &manifest).await?;
    bar.finish_and_clear();
    let Verified { faults, files, file_bytes, missing_files, damaged_files, omitted_files } = &found;
    let omitted: Vec<String> = omitted_files.iter().map(ToString::to_string).collect();
    if args.place.output == Output::Json {
        let result = json!({
            "backup_id": manifest.backup_id.to_string(), "faults": faults, "files": files, "file_bytes": file_bytes,
            "log_faults": log_faults,
            "missing_files": media.is_some().then_some(missing_files),
            "damaged_files": manifest.files().map(|_| damaged_files),
            "omitted_files": manifest.files().map(|_| &omitted),
        });
        outln!("{result}");
        return verdict(&manifest, &found, &log_faults);
    }
    for problem in faults.iter().chain(damaged_files).chain(missing_files).chain(&log_faults) {
        outln!("{problem}");
    }
    for file in omitted {
        outln!("{file} is not included: it was missing or damaged in file storage when the backup was made");
    }
    verdict(&manifest, &found, &log_faults)?;
    outln!("{}: intact", line(&manifest));
    if log_window(&store, &manifest).await.is_some() {
        outln!("the log that follows it is intact");
    }
    if media.is_some() {
        outln!("all {files} photos and files are present, {}", size(*file_bytes));
    } else if *files > 0 && manifest.files().is_none() {
        outln!(
            "the backup references {files} photos and files, {}, which are stored separately; check them with \
             --media PLACE, or include them with `messenger backup create --files`",
            size(*file_bytes)
        );
    }
    Ok(())
}

/// The restorable period that follows a backup. It is only informative, so a read error does not fail the verification.
async fn log_window(store: &BackupStore, manifest: &Manifest) -> Option<log::Window> {
    let finished = manifest.finished_at?.0;
    let histories = log::History::read_all(store).await.ok()?;
    let history = histories.iter().find(|history| history.origin() == manifest.origin())?;
    history.windows().into_iter().find(|window| (window.from..=window.to).contains(&finished))
}

fn verdict(manifest: &Manifest, found: &Verified, log_faults: &[String]) -> Result<(), CliError> {
    let problem = if !found.faults.is_empty() {
        format!(
            "cannot be restored: {} chunks are damaged or missing. Delete the damaged chunks; the next backup \
             rewrites the data that the cluster still has",
            found.faults.len()
        )
    } else if found.damaged_files.iter().any(|line| line.starts_with("history/")) {
        "has damaged or missing segments of cold history. Delete any damaged copies, repair file storage with \
         `messenger files restore` from another backup if it has lost them too, and back up again. Without them, \
         `messenger restore` needs --allow-missing-history"
            .to_owned()
    } else if !found.damaged_files.is_empty() {
        format!(
            "can be restored, but its copies of {} files are damaged or missing. Delete the damaged copies; the next \
             backup rewrites the files that the cluster still has",
            found.damaged_files.len()
        )
    } else if !found.missing_files.is_empty() {
        format!(
            "can be restored, but {} of its {} photos and files are missing: they were deleted after the backup, or \
             lost",
            found.missing_files.len(),
            found.files
        )
    } else if !log_faults.is_empty() {
        "can be restored, but the log that follows it is damaged. Create a new backup".to_owned()
    } else {
        return Ok(());
    };
    Err(CliError::CorruptData(format!("backup {} {problem}", manifest.backup_id)))
}
