//! The output of repairs.
//!
//! Owns: the text of a report, and the totals of a run.
//! Must not know: how a repair is requested.

use crate::cli::{CliError, Output};
use messenger_base::api::repair::{AccountLink, RepairAction, RepairReport};

/// A link on one line. Values from a directory are escaped, because they may contain control characters.
pub(super) fn link(link: &AccountLink) -> String {
    let mut parts = vec![link.provider.clone().unwrap_or_else(|| link.protocol.clone())];
    for (label, value) in [("issuer", &link.issuer), ("id", &link.external_id), ("user name", &link.user_name)] {
        parts.extend(value.as_ref().map(|value| format!("{label} {}", value.escape_debug())));
    }
    parts.extend(link.is_removed.then(|| "deleted by the directory".to_owned()));
    parts.join(", ")
}

pub(super) fn account(username: Option<&str>, user_id: &str) -> String {
    match username {
        Some(name) if user_id.is_empty() => name.to_owned(),
        Some(name) => format!("{name} ({user_id})"),
        None => user_id.to_owned(),
    }
}

fn render(report: &RepairReport) -> String {
    let action = match (report.action, report.dry_run) {
        (RepairAction::Rename, false) => "renamed",
        (RepairAction::Rename, true) => "would rename",
        (RepairAction::Detach, false) => "detached",
        (RepairAction::Detach, true) => "would detach",
        (RepairAction::Relink, false) => "relinked",
        (RepairAction::Relink, true) => "would relink",
        (RepairAction::Unchanged, _) => "no change to",
        (RepairAction::Conflict, _) => "cannot change",
    };
    let mut lines = vec![format!("{action} {}", account(report.username.as_deref(), &report.user_id))];
    lines.extend(report.reason.clone());
    lines.extend(report.new_username.as_ref().map(|name| format!("new username: {name}")));
    lines.extend(report.released_email.as_ref().map(|email| format!("released address: {email}")));
    lines.extend(report.removed.iter().map(|removed| format!("removed link: {}", link(removed))));
    lines.extend(report.added.as_ref().map(|added| format!("new link: {}", link(added))));
    lines.extend(report.kept.iter().map(|kept| format!("still linked: {}", link(kept))));
    lines.extend(report.replaced.as_ref().map(|other| {
        let effect = if other.deactivated { "deactivated" } else { "signed out" };
        let verb = if report.dry_run { "would be" } else { "is" };
        format!("taken from: {}, which {verb} {effect}", account(other.username.as_deref(), &other.user_id))
    }));
    let sessions = if report.dry_run { "sessions: would end" } else { "sessions: ended" };
    lines.extend(report.signed_out.then(|| sessions.to_owned()));
    lines.join("\n  ")
}

pub(super) fn print(report: &RepairReport, output: Output) {
    match output {
        Output::Json => outln!("{}", serde_json::json!(report)),
        Output::Text => outln!("{}", render(report)),
    }
}

/// The number of accounts of a run, by result.
#[derive(Default)]
pub(super) struct Totals {
    changed: u64,
    unchanged: u64,
    conflicts: u64,
}

impl Totals {
    /// Counts and prints a report. The text format omits unchanged accounts.
    pub(super) fn add(&mut self, report: &RepairReport, output: Output) {
        match report.action {
            RepairAction::Unchanged => self.unchanged += 1,
            RepairAction::Conflict => self.conflicts += 1,
            _ => self.changed += 1,
        }
        if report.action != RepairAction::Unchanged || output == Output::Json {
            print(report, output);
        }
    }

    pub(super) fn finish(self, dry_run: bool) -> Result<(), CliError> {
        let Self { changed, unchanged, conflicts } = self;
        let verb = if dry_run { "would change" } else { "changed" };
        eprintln!("accounts: {changed} {verb}, {unchanged} unchanged, {conflicts} in conflict");
        if conflicts > 0 {
            return Err(CliError::Refused("resolve the conflicts, and run the command again".into()));
        }
        Ok(())
    }
}
