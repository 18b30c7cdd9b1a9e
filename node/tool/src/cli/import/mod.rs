//! `messenger import`: imports an export of Slack, Mattermost, Stream or a tenant.
//!
//! Owns: its arguments, the upload, and following the task until it ends.
//! Must not know: archive formats; the cluster reads the archive.

mod people;
mod proposals;
mod report;
mod user_map;

use super::identity::{Bearer, Whose};
use super::{CliError, DataArgs, Output, ServerArgs, terminal};
use clap::Args;
use indicatif::ProgressBar;
use messenger_client::accounts::Session;
use messenger_client::files::TransferError;
use messenger_client::integrations::{ImportOptions, Task, TaskState};
use messenger_client::{Rest, RestConfig, TokenSource};
use messenger_proto::asset::AssetId;
use messenger_proto::ids::DeviceId;
use proposals::ConfirmArgs;
use serde_json::json;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::time::{Instant, sleep};

const POLL_EVERY: Duration = Duration::from_millis(500);
/// How often progress is printed where no bar can be drawn.
const LINE_EVERY: Duration = Duration::from_secs(10);
/// How long the cluster may be unavailable before the command stops waiting.
const PATIENCE: Duration = Duration::from_mins(5);

const EXAMPLES: &str = "Examples:
  messenger import slack-export.zip --as ann
  messenger import slack-export.zip --as ann --download-files
  messenger import mattermost.zip --as ann --source chat.example.com --user-map users.txt
  messenger import stream.jsonl --token BACKEND_KEY --download-files
  messenger import north.zip --token BACKEND_KEY --team north
  messenger import --as ann --confirm TASK_ID --reject U024BE7LH
  messenger import --as ann --follow TASK_ID
  messenger import --as ann --mail-links --origin https://chat.example.com
  messenger import --as ann --save-links links.csv --origin https://chat.example.com
  messenger import --as ann --people

It needs an admin or a backend key. Conversations become server-readable threads. If existing accounts have the addresses of
the export's users, the command shows these matches for you to confirm before it imports anything. The other users get
new accounts. Importing the same archive again creates nothing twice. The import continues if this command is
interrupted.";

/// Import an export of Slack, Mattermost, Stream or a tenant
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ImportArgs {
    /// The export: a zip archive, or a JSON file of Mattermost or Stream
    #[arg(value_name = "FILE", required_unless_present_any = ["follow", "confirm", "cancel", "people", "mail_links", "save_links"])]
    archive: Option<PathBuf>,
    /// Admin to import as: an account signed in with `messenger login`; with --token, the token's user id, not a username
    #[arg(long = "as", value_name = "USER", required_unless_present = "token")]
    user: Option<String>,
    /// Name of the installation that wrote the export; required to keep several Mattermost servers apart
    #[arg(long, value_name = "NAME")]
    source: Option<String>,
    /// Import only this team of a Stream file or a tenant export [default with a key of one tenant: the tenant's name]
    #[arg(long, value_name = "NAME", requires = "archive")]
    #[arg(conflicts_with_all = ["follow", "cancel", "confirm", "people", "links"])]
    team: Option<String>,
    /// Text or CSV file that assigns up to 100,000 users, one per line: a Slack id, username or email address, then a user id of the cluster (not a username)
    #[arg(long, value_name = "FILE")]
    user_map: Option<PathBuf>,
    /// Also propose matches by username
    #[arg(long)]
    match_usernames: bool,
    /// Have the cluster download the files that an export of Slack or Stream only links to
    #[arg(long)]
    download_files: bool,
    /// Store users' custom properties in their profiles, where other users can read them [default: true for Mattermost, false for Slack]
    #[arg(long, value_name = "BOOL")]
    profile_properties: Option<bool>,
    /// Follow an import that was started earlier
    #[arg(long, value_name = "TASK_ID", conflicts_with_all = ["archive", "cancel"])]
    follow: Option<String>,
    /// Cancel an import; what it has imported stays
    #[arg(long, value_name = "TASK_ID", conflicts_with = "archive")]
    cancel: Option<String>,
    #[command(flatten)]
    decision: ConfirmArgs,
    #[command(flatten)]
    invitations: people::PeopleArgs,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    output: Output,
    /// Bearer token of an admin, or a backend key for Stream's files and tenant exports
    #[arg(long, env = "MESSENGER_TOKEN", hide_env_values = true)]
    token: Option<String>,
    #[command(flatten)]
    server: ServerArgs,
    #[command(flatten)]
    data: DataArgs,
}

impl ImportArgs {
    fn api_key(&self) -> Option<&str> {
        self.token.as_deref().filter(|token| token.starts_with("mk_"))
    }

    /// Returns the client, and the session that keeps an account's tokens valid.
    async fn connect(&self) -> Result<(Rest, Option<Session>), CliError> {
        let servers = self.server.servers(&self.data)?;
        if let Some(key) = self.api_key() {
            if self.user.is_some() {
                let why = "--token or MESSENGER_TOKEN contains an API key: omit either the key or --as";
                return Err(CliError::Usage(why.into()));
            }
            return Ok((Rest::new(RestConfig::new(servers, TokenSource::fixed(key))), None));
        }
        let device = DeviceId::new("import").map_err(|error| CliError::Failed(error.to_string()))?;
        let who = Whose { name: self.user.as_deref(), device: &device, token: self.token.as_deref(), data: &self.data };
        let Bearer { token, session, .. } = who.find(&servers).await?;
        Ok((Rest::new(RestConfig::new(servers, token)), session))
    }
}

/// Runs the command.
///
/// # Errors
/// [`CliError`]: the archive cannot be read, the cluster rejected the request, or the import did not succeed.
pub async fn run(args: ImportArgs) -> Result<(), CliError> {
    let mut options = ImportOptions::default();
    let entries = args.user_map.as_deref().map(user_map::read).transpose()?.flatten();
    let large_map = args.user_map.as_deref().filter(|_| entries.is_none());
    options.users = entries.unwrap_or_default();
    options.source.clone_from(&args.source);
    options.team.clone_from(&args.team);
    (options.match_usernames, options.download_files) = (args.match_usernames, args.download_files);
    options.profile_properties = args.profile_properties;
    let (rest, _session) = args.connect().await?;
    if args.invitations.is_requested() {
        return people::run(&rest, &args.invitations, args.output).await;
    }
    let mut task = match (&args.archive, &args.follow, &args.decision.confirm, &args.cancel) {
        (Some(archive), ..) => start(&rest, archive, large_map, options).await?,
        (_, Some(id), ..) => rest.task(id).await?,
        (.., Some(id), _) => args.decision.send(&rest, id).await?,
        (.., Some(id)) => rest.cancel_task(id).await?,
        (None, None, None, None) => return Err(CliError::Usage("specify the export's file".into())),
    };
    loop {
        let resume = format!("the import continues; follow it with `messenger import --follow {}`", task.id);
        task = tokio::select! {
            ended = follow(&rest, task, &resume) => ended?,
            _ = tokio::signal::ctrl_c() => return Err(CliError::Interrupted(resume.clone())),
        };
        let proposals = proposals::of(&rest, &task).await?;
        match (args.output, &proposals) {
            (Output::Text, Some(proposals)) => out!("{}", proposals::text(proposals)),
            (Output::Text, None) => {
                if let Some(result) = &task.result {
                    out!("{}", report::text(result, &task));
                    // A backend's import creates no accounts, so there are no people to invite.
                    if args.api_key().is_none() && result["users_created"].as_u64().is_some_and(|count| count > 0) {
                        outln!("\nInvite the imported people with the option --mail-links or --save-links.");
                    }
                }
            }
            (Output::Json, _) => {
                let error = task.error.as_ref().map(|error| json!({"code": error.code, "detail": error.detail}));
                let (id, url, result) = (&task.id, &task.url, &task.result);
                outln!("{}", json!({"id": id, "url": url, "result": result, "error": error, "proposals": proposals}));
            }
        }
        if proposals.is_none() {
            break;
        }
        if args.output == Output::Json || !proposals::is_confirmed().await? {
            return Err(CliError::Failed(format!(
                "nothing was imported yet; confirm the proposals with `messenger import{} --confirm {}`, and list \
                 exceptions with --accept or --reject",
                args.user.as_ref().map(|user| format!(" --as {user}")).unwrap_or_default(),
                task.id
            )));
        }
        task = ConfirmArgs::default().send(&rest, &task.id).await?;
    }
    match (task.state, task.error) {
        (TaskState::Ready, _) => Ok(()),
        (_, Some(error)) => Err(CliError::Failed(format!(
            "the import failed: {}",
            error.detail.lines().map(report::printable).collect::<Vec<_>>().join("\n")
        ))),
        _ if args.cancel.is_some() => Ok(()),
        _ => Err(CliError::Failed("the import was cancelled; import the archive again to complete it".into())),
    }
}

/// Uploads the archive and a large user map, and starts the import.
async fn start(rest: &Rest, archive: &Path, map: Option<&Path>, mut options: ImportOptions) -> Result<Task, CliError> {
    let archive = upload(rest, archive).await?;
    if let Some(map) = map {
        options.user_map = Some(upload(rest, map).await?);
    }
    let task = rest.import(archive, &options, &messenger_client::fresh_key()).await?;
    eprintln!("Started import {}.", task.id);
    Ok(task)
}

async fn upload(rest: &Rest, path: &Path) -> Result<AssetId, CliError> {
    let unreadable =
        |error: &dyn std::fmt::Display| CliError::Failed(format!("cannot read {}: {error}", path.display()));
    if !std::fs::metadata(path).map_err(|error| unreadable(&error))?.is_file() {
        return Err(CliError::Usage(format!("{} is not a file; zip the export first", path.display())));
    }
    let file = File::open(path).map_err(|error| unreadable(&error))?;
    let size = file.metadata().map_err(|error| unreadable(&error))?.len();
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let bar = terminal::count("Uploading (MiB)", size.div_ceil(1 << 20));
    let uploaded = rest.upload_readable_file(file, &name, |sent| bar.set_position(sent >> 20)).await;
    bar.finish_and_clear();
    uploaded.map(|file| file.id).map_err(|error| match error {
        TransferError::Client(error) => error.into(),
        other => unreadable(&other),
    })
}

/// Polls a task until it has ended, and shows its progress.
async fn follow(rest: &Rest, mut task: Task, resume: &str) -> Result<Task, CliError> {
    let bar = ClearOnDrop(terminal::count("Reading the archive", 1));
    let (mut reached_at, mut printed_at) = (Instant::now(), Instant::now());
    while task.state == TaskState::Running {
        if let Some(total) = task.progress.total {
            bar.0.set_message("Importing");
            bar.0.set_length(total);
            bar.0.set_position(task.progress.done);
            if bar.0.is_hidden() && printed_at.elapsed() >= LINE_EVERY {
                eprintln!("Imported {} of {total} users and messages.", task.progress.done);
                printed_at = Instant::now();
            }
        }
        bar.0.tick();
        sleep(POLL_EVERY).await;
        match rest.task(&task.id).await {
            Ok(current) => (task, reached_at) = (current, Instant::now()),
            Err(error) if !error.retryable() => return Err(error.into()),
            Err(_) if reached_at.elapsed() < PATIENCE => {}
            Err(error) => return Err(CliError::Unreachable(format!("{error}; {resume}"))),
        }
    }
    Ok(task)
}

struct ClearOnDrop(ProgressBar);

impl Drop for ClearOnDrop {
    fn drop(&mut self) {
        self.0.finish_and_clear();
    }
}
