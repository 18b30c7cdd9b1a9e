//! The first step of `messenger restore`: the backup to load, which may have to be built from the log.
//!
//! Owns: the note that the target cluster stores, so that a repeated command restores the same state.
//! Must not know: how a source is chosen, how the log is replayed, or how rows are loaded.
//! Invariants: a time is noted before the location is read, and a plan before the restore begins. The note does not bind the
//! cluster, so a rejected time can be corrected.

use super::as_of::{self, AsOf};
use super::moment::Moment;
use super::restore::{PATIENCE, insist};
use super::{PlaceArgs, line, row};
use crate::cli::operators::AdminArgs;
use crate::cli::{CliError, terminal};
use http::Method;
use messenger_backup::log::{History, Plan, SavedPlan, replay};
use messenger_backup::manifest::Manifest;
use messenger_backup::{BackupStore, Selected, Selection, Target, begun_at, select};
use messenger_base::api::time::Rfc3339;
use messenger_base::operator_api::RestoreKnown;
use messenger_client::Call;
use messenger_proto::ids::{BackupId, Millis};
use serde::{Deserialize, Serialize};
use std::str::FromStr;

/// The value of `--at`, as it was typed and as it is understood now.
#[derive(Debug, Clone)]
pub(super) struct At {
    text: String,
    moment: Moment,
}

impl At {
    /// What a restore without `--at` or `--backup` restores.
    pub(super) fn latest() -> Self {
        Self { text: "latest".into(), moment: Moment::Latest }
    }
}

impl FromStr for At {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        Ok(Self { moment: text.parse()?, text: text.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase() })
    }
}

/// A backup as the command prints it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Summary {
    pub(super) row: serde_json::Value,
    pub(super) line: String,
}

impl Summary {
    pub(super) fn of(manifest: &Manifest) -> Self {
        Self { row: row(manifest), line: line(manifest) }
    }
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Note {
    /// The text of `--at`, or else the backup that the plan replaces.
    requested: String,
    /// What that text meant in the first run.
    time: Option<u64>,
    /// The state of the location that the restore reads.
    as_of: Option<AsOf>,
    built: Option<(SavedPlan, Summary)>,
    warnings: Vec<String>,
    lacks_changes: bool,
}

impl Note {
    pub(super) fn parse(text: Option<&str>) -> Self {
        text.and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default()
    }

    /// The plan that produced a backup.
    pub(super) fn plan_of(&self, backup: BackupId) -> Option<&(SavedPlan, Summary)> {
        self.built.as_ref().filter(|(_, summary)| summary.row["backup_id"] == backup.to_string().as_str())
    }
}

pub(super) enum Source {
    /// A backup, and the view of the location that has it.
    Backup(BackupStore, Box<Manifest>),
    /// The cluster has already restored this point in time.
    Restored(Summary),
}

/// What the operator requested, and what earlier runs chose.
pub(super) struct Request<'a> {
    admin: &'a AdminArgs,
    at: Option<&'a At>,
    backup: Option<BackupId>,
    started: Option<BackupId>,
    note: Note,
}

impl<'a> Request<'a> {
    pub(super) async fn new(
        admin: &'a AdminArgs,
        at: Option<&'a At>,
        backup: Option<BackupId>,
    ) -> Result<Self, CliError> {
        let known: RestoreKnown = insist(admin, &Call::new(Method::GET, "/admin/restore"), PATIENCE).await?;
        let invalid = |_| CliError::Failed("the cluster returned an invalid backup id".into());
        let started = known.backup_id.map(|backup| backup.parse().map_err(invalid)).transpose()?;
        let mut request = Self { admin, at, backup, started, note: Note::parse(known.note.as_deref()) };
        if let Some(At { text, moment }) = at.filter(|at| started.is_none() && at.text != request.note.requested) {
            let time = if let Moment::Exact(time) | Moment::Relative(time) = moment { Some(time.0) } else { None };
            request.note = Note { requested: text.clone(), time, as_of: request.note.as_of.take(), ..Note::default() };
            request.save_unless_refused().await?;
        }
        Ok(request)
    }

    /// Opens the location in the same state as earlier runs did.
    pub(super) async fn open(&mut self, place: &PlaceArgs) -> Result<BackupStore, CliError> {
        let chosen = as_of::of_restore(place.as_of.as_ref(), self.note.as_of.as_ref(), self.started.is_some())?;
        if chosen != self.note.as_of {
            self.note.as_of = chosen;
            self.save_unless_refused().await?;
        }
        place.key.open_as_of(&place.place, self.note.as_of.as_ref()).await
    }

    /// A cluster with data is reported after any mistake in the time.
    async fn save_unless_refused(&self) -> Result<(), CliError> {
        match self.save().await {
            Err(CliError::Refused(_)) => Ok(()),
            saved => saved,
        }
    }

    /// Whether the result is known to have no change from after its time.
    pub(super) fn has_cutoff(&self) -> bool {
        self.note.time.is_some()
    }

    pub(super) fn warnings(&self) -> &[String] {
        &self.note.warnings
    }

    /// Whether the location has later changes that cannot be restored.
    pub(super) fn lacks_changes(&self) -> bool {
        self.note.lacks_changes
    }

    async fn save(&self) -> Result<(), CliError> {
        let note = serde_json::to_vec(&self.note).map_err(|error| CliError::Failed(error.to_string()))?;
        let _: serde_json::Value =
            insist(self.admin, &Call::new(Method::POST, "/admin/restore/note").body(note), PATIENCE).await?;
        Ok(())
    }

    /// A cluster that waits for a restore, or is in the middle of one, rejects this request.
    async fn has_data(&self) -> bool {
        self.admin.ask(&Call::new(Method::GET, "/admin/backup?splits=true")).await.is_ok()
    }

    pub(super) async fn resolve(&mut self, store: &BackupStore) -> Result<Source, CliError> {
        if let Some(started) = self.started {
            return self.resume(store, started).await;
        }
        let target = if let (None, Some(backup)) = (self.at, self.backup) {
            let (time, as_of) = (Some(begun_at(backup).0), self.note.as_of.take());
            self.note = Note { requested: backup.to_string(), time, as_of, ..Note::default() };
            Target::Backup(backup)
        } else {
            self.note.time.map_or(Target::Latest, |time| Target::Time(Millis(time)))
        };
        let Selection { selected, warnings, lacks_changes } = select(store, target, self.at.and(self.backup)).await?;
        for warning in &warnings {
            eprintln!("warning: {warning}");
        }
        (self.note.warnings, self.note.lacks_changes) = (warnings, lacks_changes);
        // Checking now avoids a long replay for nothing.
        if self.has_data().await {
            return Err(CliError::Refused(
                "the cluster already has data: a backup can only be restored into a new cluster".into(),
            ));
        }
        let (store, manifest) = match selected {
            Selected::Backup(manifest) => (store.clone(), manifest),
            Selected::Log(plan) => {
                let (store, manifest) = build(store, &plan).await?;
                self.note.built = Some((plan.save(), Summary::of(&manifest)));
                (store, manifest)
            }
        };
        self.save().await?;
        Ok(Source::Backup(store, Box::new(manifest)))
    }

    async fn resume(&self, store: &BackupStore, started: BackupId) -> Result<Source, CliError> {
        let other = || {
            CliError::Refused(format!(
                "the cluster already has all or part of backup {started}: create a new cluster to restore a different time"
            ))
        };
        let time = begun_at(started);
        match (self.at, self.backup) {
            // The cluster rejects it, and reports why.
            (None, Some(named)) if named != started && named.to_string() != self.note.requested => {
                return Ok(Source::Backup(store.clone(), Box::new(store.manifest(named).await?)));
            }
            (Some(At { text, moment: Moment::Exact(requested) }), _)
                if *requested != time && *text != self.note.requested =>
            {
                return Err(other());
            }
            _ => {}
        }
        for warning in self.warnings() {
            eprintln!("warning: {warning}");
        }
        let plan = if let Some((saved, summary)) = self.note.plan_of(started) {
            let plan = saved.load(store).await;
            self.report_earlier_choice(store, plan.as_ref().ok().map(Plan::base), time).await;
            if self.has_data().await {
                return Ok(Source::Restored(summary.clone()));
            }
            plan?
        } else if self.at.is_none() || store.backups().await?.contains(&started) {
            let manifest = store.manifest(started).await?;
            if self.at.is_some_and(|at| !(manifest.replayed || at.moment == Moment::Latest)) {
                return Err(other());
            }
            self.report_earlier_choice(store, Some(&manifest), manifest.made_at.0).await;
            return Ok(Source::Backup(store.clone(), Box::new(manifest)));
        } else {
            // Without a note, the id shows whether a new plan is the same.
            let target =
                if self.at.is_some_and(|at| at.moment == Moment::Latest) { Target::Latest } else { Target::Time(time) };
            match select(store, target, self.backup).await?.selected {
                Selected::Log(plan) if plan.id() == started => plan,
                _ => return Err(other()),
            }
        };
        build(store, &plan).await.map(|(store, manifest)| Source::Backup(store, Box::new(manifest)))
    }

    /// A later end of the log is not an error, because the log can grow after an interruption.
    async fn report_earlier_choice(&self, store: &BackupStore, base: Option<&Manifest>, time: Millis) {
        let Some(at) = self.at else { return };
        if let Some(base) = base.filter(|_| at.moment == Moment::Latest)
            && let Some(end) = end_of_log(store, base).await.filter(|end| *end > time)
        {
            let why = format!("this cluster's restore is to {}, but the log reaches {}", Rfc3339(time), Rfc3339(end));
            eprintln!("warning: {why}: create a new cluster to restore the later changes");
        }
        eprintln!("an earlier restore of this cluster chose the time {}", Rfc3339(time));
    }
}

/// Replays the log, and shows the progress.
pub(super) async fn build(store: &BackupStore, plan: &Plan) -> Result<(BackupStore, Manifest), CliError> {
    eprintln!("replaying the log from backup {} to {}", plan.base().backup_id, Rfc3339(plan.time()));
    let bar = terminal::count("shards", plan.last_entries().len() as u64);
    let built = replay(store, plan, || bar.inc(1)).await;
    bar.finish_and_clear();
    Ok(built?)
}

/// The last restorable time of a backup's cluster. It is only used for advice, so errors are ignored.
async fn end_of_log(store: &BackupStore, backup: &Manifest) -> Option<Millis> {
    let histories = History::read_all(store).await.ok()?;
    Some(histories.iter().find(|history| history.origin() == backup.origin())?.latest().time())
}

/// Warns if the location has changes that followed the backup that is about to be restored.
pub(super) async fn warn_of_later_changes(store: &BackupStore, manifest: &Manifest) {
    if let Some(end) = end_of_log(store, manifest).await.filter(|end| *end > manifest.made_at.0) {
        eprintln!("warning: {store} also has the changes up to {}; to include them, add `--at latest`", Rfc3339(end));
    }
}
