//! `messenger export`: creates a compliance export and downloads it.
//!
//! Owns: its arguments, waiting for the task, and the summary.
//! Must not know: the format of the archive; the cluster writes it.

mod download;

use super::identity::{Bearer, Whose};
use super::{CliError, DataArgs, Output, ServerArgs};
use clap::Args;
use download::Downloader;
use http::{HeaderName, HeaderValue, Method};
use messenger_client::integrations::{Task, TaskState};
use messenger_client::{Call, Rest, RestConfig};
use messenger_proto::export::TaskId;
use messenger_proto::ids::{DeviceId, ThreadId, UserId};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use std::time::Duration;

const EXPORTS: &str = "/v1/admin/compliance-exports";
/// How long the command waits for the task.
const PATIENCE: Duration = Duration::from_hours(6);

const EXAMPLES: &str = "Examples:
  messenger export case-17 --as ann --user USER_ID --from 2026-01-01 --to 2026-07-01
  messenger export case-17 --as ann --thread THREAD_ID --reason 'Case 17'
  messenger export case-17 --as ann --follow TASK_ID

The user in --as must be an admin. The export covers every thread that a --user is or was in, and each --thread.
End-to-end encrypted threads are only listed. The request and each download are recorded in the audit log.";

/// Export the messages and files of users and threads for a compliance review
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ExportArgs {
    /// Directory for the zip archives; it is created if necessary
    #[arg(value_name = "DIR")]
    directory: PathBuf,
    /// Admin to export as: an account signed in with `messenger login`; with --token, the token's user id, not a username
    #[arg(long = "as", value_name = "USER", required_unless_present = "token")]
    admin: Option<String>,
    /// Id of a user whose threads to export (not a username); repeatable
    #[arg(long = "user", value_name = "USER_ID", required_unless_present_any = ["threads", "follow"])]
    users: Vec<UserId>,
    /// Id of a channel or other thread to export; repeatable
    #[arg(long = "thread", value_name = "THREAD_ID")]
    threads: Vec<ThreadId>,
    /// Export only messages sent at or after this RFC 3339 time; a date means its start in UTC
    #[arg(long, value_name = "TIME", value_parser = timestamp)]
    from: Option<String>,
    /// Export only messages sent before this RFC 3339 time; a date means its start in UTC
    #[arg(long, value_name = "TIME", value_parser = timestamp)]
    to: Option<String>,
    /// Note for the manifest, such as a case number
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,
    /// Download an export that was created earlier, except the parts that DIR already contains
    #[arg(long, value_name = "TASK_ID", conflicts_with_all = ["users", "threads", "from", "to", "reason"])]
    follow: Option<TaskId>,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    output: Output,
    /// Bearer token of an admin
    #[arg(long, env = "MESSENGER_TOKEN", hide_env_values = true)]
    token: Option<String>,
    #[command(flatten)]
    server: ServerArgs,
    #[command(flatten)]
    data: DataArgs,
}

fn timestamp(text: &str) -> Result<String, String> {
    let full = if text.contains('T') { text.to_owned() } else { format!("{text}T00:00:00Z") };
    match messenger_base::api::time::parse(&full) {
        Some(_) => Ok(full),
        None => Err("use a date, such as 2026-07-01, or a time, such as 2026-07-01T09:00:00Z".into()),
    }
}

/// Runs the command.
///
/// # Errors
/// [`CliError`]: the cluster rejected a request, the export failed, or an archive cannot be written.
pub async fn run(args: ExportArgs) -> Result<(), CliError> {
    std::fs::create_dir_all(&args.directory).map_err(|error| download::unwritable(&args.directory, &error))?;
    let servers = args.server.servers(&args.data)?;
    let device = DeviceId::new("export").map_err(|error| CliError::Failed(error.to_string()))?;
    let who = Whose { name: args.admin.as_deref(), device: &device, token: args.token.as_deref(), data: &args.data };
    let Bearer { token, session: _session, .. } = who.find(&servers).await?;
    let rest = Rest::new(RestConfig::new(servers.clone(), token.clone()));
    let id = match args.follow {
        Some(id) => id,
        None => start(&rest, &args).await?,
    };
    let resume = format!("messenger export {} --follow {id}", args.directory.display());
    let downloader = Downloader { servers, token };
    let (result, files) = tokio::select! {
        fetched = fetch(&rest, &downloader, id, &args.directory) => fetched?,
        _ = tokio::signal::ctrl_c() => return Err(CliError::Interrupted(format!("continue with `{resume}`"))),
    };
    if let Some(skipped) = result["skipped"].as_u64().filter(|skipped| *skipped > 0) {
        eprintln!(
            "warning: nothing was found for {skipped} of the users and threads; manifest.json lists them. Check that \
             --user is an id, not a username."
        );
    }
    match args.output {
        Output::Text => print_summary(&result, &files),
        Output::Json => outln!("{}", json!({"id": id.to_string(), "result": result, "files": files})),
    }
    Ok(())
}

async fn start(rest: &Rest, args: &ExportArgs) -> Result<TaskId, CliError> {
    let body = json!({
        "user_ids": args.users.iter().map(ToString::to_string).collect::<Vec<_>>(),
        "thread_ids": args.threads.iter().map(ToString::to_string).collect::<Vec<_>>(),
        "from": args.from,
        "to": args.to,
        "reason": args.reason,
    });
    let key = HeaderValue::from_str(&messenger_client::fresh_key());
    let key = key.map_err(|error| CliError::Failed(error.to_string()))?;
    let call = Call::new(Method::POST, EXPORTS).body(body.to_string());
    let answer = rest.call(call.header(HeaderName::from_static("idempotency-key"), key)).await?;
    let id = serde_json::from_slice::<Task>(&answer.body).ok().and_then(|task| task.id.parse::<TaskId>().ok());
    let id = id.ok_or_else(|| CliError::Failed("the server's response is not a task".into()))?;
    eprintln!("Started export {id}. If this command ends early, repeat it with --follow {id} instead of the criteria.");
    Ok(id)
}

/// Waits for the task and downloads its parts. Returns the task's result and the paths of the archives.
async fn fetch(
    rest: &Rest,
    downloader: &Downloader,
    id: TaskId,
    directory: &Path,
) -> Result<(Value, Vec<String>), CliError> {
    let task = rest.wait_for_task(&id.to_string(), PATIENCE).await?;
    if task.kind != "compliance_export" {
        return Err(CliError::Usage(format!("task {id} is not a compliance export")));
    }
    if task.state != TaskState::Ready {
        let cause = task.error.map_or_else(|| "it was cancelled".to_owned(), |error| error.detail);
        return Err(CliError::Failed(format!("the export failed: {cause}")));
    }
    let (result, mut files) = (task.result.unwrap_or_default(), Vec::new());
    let parts = result["parts"].as_u64().unwrap_or(1);
    for part in 1..=parts {
        let path = directory.join(format!("compliance-export-{id}-part-{part}.zip"));
        if !path.exists() {
            eprintln!("Downloading part {part} of {parts}.");
            downloader.save(&format!("{EXPORTS}/{id}/archive?part={part}"), &path).await?;
        }
        files.push(path.display().to_string());
    }
    Ok((result, files))
}

fn print_summary(result: &Value, files: &[String]) {
    for (label, field) in [
        ("Threads", "threads"),
        ("Messages", "messages"),
        ("Earlier versions", "earlier_versions"),
        ("Preserved versions", "preserved_versions"),
        ("Attachments", "attachments"),
        ("Encrypted threads, not included", "encrypted_threads"),
        ("Skipped users and threads", "skipped"),
    ] {
        outln!("{label}: {}", result[field]);
    }
    outln!("\nThe manifest.json of each archive lists what it omits.");
    for file in files {
        outln!("{file}");
    }
}
