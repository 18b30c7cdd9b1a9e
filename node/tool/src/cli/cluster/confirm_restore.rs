//! `messenger cluster confirm-restore`.
//!
//! Owns: the review of a new timeline, its confirmation, and the lines of `cluster status` about the cluster's history.
//! Must not know: how the cluster postpones work.

use super::ChangeArgs;
use crate::cli::backup::restore::{PATIENCE, insist};
use crate::cli::operators::{AdminArgs, Query};
use crate::cli::{CliError, Output};
use clap::Args;
use http::Method;
use messenger_base::operator_api::{
    ClusterStatus, ConfirmationPreview, PostponedJobs, PostponedMessage, RestoreConfirmed,
};
use messenger_client::Call;
use messenger_proto::later::SCHEDULED_MESSAGE;
use serde::Serialize;
use serde_json::{Value, json};
use std::fmt::Write;

pub(super) const EXAMPLES: &str = "Examples:
  messenger cluster confirm-restore --dry-run
  messenger cluster confirm-restore

A restore, a recovery or a rollback starts a new timeline, which lacks the later revocations, cancellations and legal
holds. Until you confirm it, restored credentials admit no users, and nothing is erased or sent.

The command lists what takes effect, and the credentials that may have been revoked since. Review that list with
--dry-run and repeat the lost changes first, because the confirmation cannot be undone.";

const PATH: &str = "/admin/restore/confirm";
/// The number of entries of each list that the text names.
const NAMES_SHOWN: usize = 20;
/// The number of pages of each kind that are read.
const PAGES_MAX: usize = 100;

/// A list of the operator API whose entries grant access.
struct CredentialList {
    title: &'static str,
    path: &'static str,
    /// The member of the response that has the entries.
    member: &'static str,
    /// The members that name an entry.
    label: &'static [&'static str],
    revoke: &'static str,
}

const CREDENTIALS: [CredentialList; 5] = [
    CredentialList {
        title: "API keys",
        path: "/admin/keys",
        member: "keys",
        label: &["user_id", "device_id", "name"],
        revoke: "messenger key revoke",
    },
    CredentialList {
        title: "accounts",
        path: "/admin/accounts",
        member: "accounts",
        label: &["username", "role"],
        revoke: "messenger user deactivate",
    },
    CredentialList {
        title: "OAuth apps",
        path: "/admin/apps",
        member: "apps",
        label: &["client_id", "name"],
        revoke: "messenger app delete",
    },
    CredentialList {
        title: "Slack apps",
        path: "/admin/slack-apps",
        member: "apps",
        label: &["id", "name"],
        revoke: "messenger slack-app delete",
    },
    CredentialList {
        title: "webhooks",
        path: "/admin/webhooks",
        member: "webhooks",
        label: &["id", "url"],
        revoke: "messenger webhooks delete",
    },
];

#[derive(Debug, Args)]
pub(super) struct ConfirmArgs {
    /// Only list what the confirmation would cause
    #[arg(long)]
    dry_run: bool,
    /// Confirm even if file storage or the backup location is unavailable, or the old cluster still runs on it, which then stops
    #[arg(long, conflicts_with = "dry_run")]
    force: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

/// The restored credentials of one kind.
#[derive(Serialize)]
struct Restored {
    kind: &'static str,
    names: Vec<String>,
    /// False if there are more than `names`.
    is_complete: bool,
    revoke_with: &'static str,
}

pub(super) async fn run(args: &ConfirmArgs) -> Result<(), CliError> {
    let (admin, is_text) = (&args.change.admin, args.change.output == Output::Text);
    let reviewed = review(admin).await;
    let (preview, restored) = match reviewed {
        Err(error) if args.force => {
            eprintln!("warning: cannot list the effects: {error}");
            (None, Vec::new())
        }
        reviewed => reviewed.map(|(preview, restored)| (Some(preview), restored))?,
    };
    if let Some(preview) = preview.as_ref().filter(|preview| is_text && preview.is_waiting) {
        outln!("{}", review_text(preview, &restored));
    }
    let was_waiting = if args.dry_run {
        preview.as_ref().is_some_and(|preview| preview.is_waiting)
    } else {
        let call = Call::new(Method::POST, Query::default().with("force", args.force.then_some(true)).of(PATH));
        insist::<RestoreConfirmed>(admin, &call, PATIENCE).await?.was_waiting
    };
    match (is_text, was_waiting, args.dry_run) {
        (false, ..) => outln!("{}", json!({ "was_waiting": was_waiting, "effects": preview, "credentials": restored })),
        (true, false, _) => outln!("nothing was changed: no timeline is waiting for confirmation"),
        (true, true, true) => outln!("nothing was changed: run the command without --dry-run to confirm"),
        (true, true, false) => outln!("the timeline is confirmed: users can connect, and postponed work resumes"),
    }
    Ok(())
}

async fn review(admin: &AdminArgs) -> Result<(ConfirmationPreview, Vec<Restored>), CliError> {
    let preview: ConfirmationPreview = admin.ask(&Call::new(Method::GET, PATH)).await?.read()?;
    let mut restored = Vec::new();
    for list in CREDENTIALS.iter().filter(|_| preview.is_waiting) {
        match read(admin, list).await {
            Ok(found) if !found.names.is_empty() => restored.push(found),
            // The cluster does not have this feature.
            Ok(_) | Err(CliError::Refused(_) | CliError::Usage(_)) => {}
            Err(error) => return Err(error),
        }
    }
    Ok((preview, restored))
}

async fn read(admin: &AdminArgs, list: &CredentialList) -> Result<Restored, CliError> {
    let mut restored = Restored { kind: list.title, names: Vec::new(), is_complete: false, revoke_with: list.revoke };
    let mut cursor = None;
    for _ in 0..PAGES_MAX {
        let page: Value =
            admin.ask(&Call::new(Method::GET, Query::default().with("cursor", cursor).of(list.path))).await?.read()?;
        for entry in page[list.member].as_array().into_iter().flatten() {
            let parts: Vec<_> = list.label.iter().filter_map(|member| entry[member].as_str()).collect();
            restored.names.push(parts.join(" / ").replace(char::is_control, " "));
        }
        cursor = page["next_cursor"].as_str().map(str::to_owned);
        restored.is_complete = cursor.is_none();
        if restored.is_complete {
            break;
        }
    }
    Ok(restored)
}

/// What the jobs of a kind do.
fn effect_of(kind: &str) -> &str {
    match kind {
        "scheduled_message" => "scheduled messages are sent, even if they were cancelled or already sent",
        "reminder" => "reminders are sent",
        "asset" => "files are checked, and only those that nothing refers to are deleted",
        "thread_retention" | "tenant_retention" | "cluster_retention" => "maximum ages erase old messages",
        "erase_preserved" => "preserved versions are erased in threads without a legal hold",
        "erase_user" => "deleted users are erased",
        _ => "jobs run",
    }
}

fn push_entries(text: &mut String, entries: &[String]) {
    for entry in entries.iter().take(NAMES_SHOWN) {
        let _ = writeln!(text, "    {entry}");
    }
    if entries.len() > NAMES_SHOWN {
        text.push_str("    and more, which --output json lists\n");
    }
}

fn review_text(preview: &ConfirmationPreview, restored: &[Restored]) -> String {
    let mut text = format!("Timeline {}\n\nWhat takes effect:\n", preview.timeline);
    text.push_str("  Users can connect, and waiting webhook deliveries are sent.\n");
    if let Some(seconds) = preview.max_age_seconds {
        let _ = writeln!(
            text,
            "  Messages older than {seconds} seconds are erased with their files, except in held threads."
        );
    }
    let _ = writeln!(
        text,
        "  Erasure resumes, except in {} held threads. Later holds are lost.",
        preview.held_threads.len()
    );
    if !preview.held_users.is_empty() {
        let _ = writeln!(text, "  The one-to-one threads of {} users stay held too.", preview.held_users.len());
    }
    for PostponedJobs { kind, waiting } in &preview.jobs {
        let _ = writeln!(text, "  {kind}: {} ({waiting} waiting)", effect_of(kind));
        if kind == SCHEDULED_MESSAGE.as_str() {
            let line = |it: &PostponedMessage| format!("{} from {} at {}", it.id, it.user_id, it.send_at);
            push_entries(&mut text, &preview.scheduled_messages.iter().map(line).collect::<Vec<_>>());
        }
    }
    text.push_str("\nWhat may have been revoked since:\n");
    for Restored { kind, names, is_complete, revoke_with } in restored {
        let more = if *is_complete { "" } else { "over " };
        let _ = writeln!(text, "  {kind}: {more}{} (`{revoke_with}`)", names.len());
        push_entries(&mut text, names);
    }
    text + "  Passwords, sessions, devices, suspensions, roles, thread members, invite links and incoming webhooks.\n"
}

pub(super) fn status_text(status: &ClusterStatus) -> String {
    let timeline = status.timeline.iter().filter(|it| it.parent.is_some()).map(|it| format!("timeline: {it}\n"));
    let troubles = status.history_troubles().into_iter().map(|it| format!("history: {}. {}\n", it.what, it.advice));
    let standby = status.standby.iter().map(|it| format!("standby: {it}\n"));
    timeline.chain(standby).chain(troubles).collect()
}
