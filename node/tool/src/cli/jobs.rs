//! `messenger jobs`.
//!
//! Owns: asking admin listeners for jobs, dead ones above all, having these run again or forgotten, and trying the queue.
//! Must not know: how jobs are kept or run.

use super::operators::{AdminArgs, Query, all_answered};
use super::{CliError, Output};
use clap::{Args, Subcommand};
use http::Method;
use messenger_base::operator_api::{DeadJobRow, DeadJobs, JobKindRow, Jobs, JobsAdded};
use messenger_client::Call;
use messenger_proto::job::JobId;
use messenger_proto::job::JobKind;
use serde_json::value::RawValue;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const LIST_EXAMPLES: &str = "\
Examples:
  messenger jobs list
  messenger jobs list --output json";

const DEAD_EXAMPLES: &str = "\
Examples:
  messenger jobs dead
  messenger jobs dead --kind mail --output json";

const RETRY_EXAMPLES: &str = "\
Examples:
  messenger jobs retry 01HZ3V5K8QXW6T2B9M4R7N0C1D
  messenger jobs retry --kind mail";

const DROP_EXAMPLES: &str = "\
Examples:
  messenger jobs drop 01HZ3V5K8QXW6T2B9M4R7N0C1D
  messenger jobs drop --kind check";

const CHECK_EXAMPLES: &str = "\
Examples:
  messenger jobs check
  messenger jobs check --fail    # leaves a dead job in every shard: use it to test alerting";

/// What the help says of commands that may miss some shards.
const PARTIAL: &str = "If a shard does not respond, the command prints the remaining results,
names the shard on standard error, and exits with status 8.";

/// Dead jobs asked for at a time.
const PAGE: u64 = 200;
/// Between two looks at whether all have run.
const LOOK_EVERY: Duration = Duration::from_millis(100);

/// Inspect, retry and drop background jobs
#[derive(Debug, Args)]
pub struct JobsArgs {
    #[command(subcommand)]
    command: JobsCommand,
}

#[derive(Debug, Subcommand)]
enum JobsCommand {
    /// Show the number of waiting, due and dead jobs of each kind
    #[command(after_help = format!("{LIST_EXAMPLES}\n\n{PARTIAL}"))]
    List(ListArgs),
    /// List permanently failed jobs with their last errors
    #[command(after_help = format!("{DEAD_EXAMPLES}\n\n{PARTIAL}"))]
    Dead(DeadArgs),
    /// Retry dead jobs
    #[command(after_help = format!("{RETRY_EXAMPLES}\n\n{PARTIAL}"))]
    Retry(ChangeArgs),
    /// Delete dead jobs
    #[command(after_help = format!("{DROP_EXAMPLES}\n\n{PARTIAL}"))]
    Drop(ChangeArgs),
    /// Run a no-op job on every shard to test the job queue
    #[command(after_help = CHECK_EXAMPLES)]
    Check(CheckArgs),
}

#[derive(Debug, Args)]
struct ListArgs {
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    output: Output,
    #[command(flatten)]
    admin: AdminArgs,
}

#[derive(Debug, Args)]
struct DeadArgs {
    /// Filter by job kind
    #[arg(long)]
    kind: Option<JobKind>,
    /// Output format; json prints one object per line
    #[arg(long, value_enum, default_value_t)]
    output: Output,
    #[command(flatten)]
    admin: AdminArgs,
}

#[derive(Debug, Args)]
struct ChangeArgs {
    #[command(flatten)]
    which: WhichArgs,
    #[command(flatten)]
    admin: AdminArgs,
}

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
struct WhichArgs {
    /// Job ids
    jobs: Vec<JobId>,
    /// Select all dead jobs of this kind
    #[arg(long)]
    kind: Option<JobKind>,
}

#[derive(Debug, Args)]
struct CheckArgs {
    /// Make the jobs fail, to test alerting; delete them afterwards with `messenger jobs drop --kind check`
    #[arg(long)]
    fail: bool,
    /// Seconds that they may take
    #[arg(long, value_name = "SECONDS", default_value_t = 30)]
    timeout: u64,
    #[command(flatten)]
    admin: AdminArgs,
}

/// Runs the command.
///
/// # Errors
/// [`CliError`] when no admin listener answers, or the cluster refuses.
pub async fn run(args: JobsArgs) -> Result<(), CliError> {
    match args.command {
        JobsCommand::List(args) => list(&args).await,
        JobsCommand::Dead(args) => dead(&args).await,
        JobsCommand::Retry(args) => change(&args, "retry").await,
        JobsCommand::Drop(args) => change(&args, "drop").await,
        JobsCommand::Check(args) => check(&args).await,
    }
}

async fn list(args: &ListArgs) -> Result<(), CliError> {
    let said = args.admin.ask(&Call::new(Method::GET, "/admin/jobs")).await?;
    let jobs: Jobs = said.read()?;
    match args.output {
        Output::Json => outln!("{said}"),
        Output::Text => out!("{}", table(&jobs.kinds)),
    }
    all_answered("shards", &jobs.unanswered_shards)
}

fn table(kinds: &[JobKindRow]) -> String {
    let row = |kind: &str, numbers: [&str; 3], next: &str| {
        let [waiting, due, dead] = numbers;
        format!("{kind:<32}  {waiting:>8}  {due:>8}  {dead:>8}  {next}\n")
    };
    let mut text = row("kind", ["waiting", "due", "dead"], "next");
    for of in kinds {
        let numbers = [of.waiting, of.due, of.dead].map(|number| number.to_string());
        let next = of.next_at.map_or_else(|| "-".to_owned(), |at| at.to_string());
        text += &row(&of.kind, [&numbers[0], &numbers[1], &numbers[2]], &next);
    }
    text
}

/// Reads all dead jobs, page by page; what is shown first may be gone when the next page comes. It fails in the end if a shard did
/// not answer.
async fn each_page(
    admin: &AdminArgs,
    kind: Option<&JobKind>,
    mut show: impl AsyncFnMut(Vec<Box<RawValue>>) -> Result<(), CliError>,
) -> Result<(), CliError> {
    let (mut cursor, mut silent) = (None::<String>, BTreeSet::new());
    loop {
        let query = Query::default().with("kind", kind).with("page_size", Some(PAGE)).with("cursor", cursor.as_ref());
        let said = admin.ask(&Call::new(Method::GET, query.of("/admin/jobs/dead"))).await?;
        let page: DeadJobs<Box<RawValue>> = said.read()?;
        show(page.jobs).await?;
        silent.extend(page.unanswered_shards);
        cursor = page.next_cursor;
        if cursor.is_none() {
            return all_answered("shards", &silent.into_iter().collect::<Vec<_>>());
        }
    }
}

fn read(job: &RawValue) -> Result<DeadJobRow, CliError> {
    serde_json::from_str(job.get()).map_err(|e| CliError::Failed(format!("invalid job in the response: {e}")))
}

async fn dead(args: &DeadArgs) -> Result<(), CliError> {
    each_page(&args.admin, args.kind.as_ref(), async |jobs| {
        for job in &jobs {
            match args.output {
                Output::Json => outln!("{job}"),
                Output::Text => outln!("{}", line(&read(job)?)),
            }
        }
        Ok(())
    })
    .await
}

/// A job for people; what the error says is escaped, so that nothing in it acts on the terminal.
fn line(job: &DeadJobRow) -> String {
    let subject = match (&job.thread_id, &job.user_id) {
        (Some(thread), _) => format!("thread {thread}"),
        (None, Some(user)) => format!("user {user}"),
        (None, None) => "-".to_owned(),
    };
    let at = job.added_at.map_or_else(|| "-".to_owned(), |at| at.to_string());
    let error = job.error.as_deref().unwrap_or("-").escape_debug();
    format!("{at}  {}  {:<12} for {subject}, failed {} times: {error}", job.job_id, job.kind, job.failures)
}

async fn change(args: &ChangeArgs, what: &str) -> Result<(), CliError> {
    let ask = async |id: &str| {
        let said = args.admin.ask(&Call::new(Method::POST, format!("/admin/jobs/{id}/{what}"))).await?;
        outln!("{said}");
        Ok::<(), CliError>(())
    };
    for job in &args.which.jobs {
        ask(&job.to_string()).await?;
    }
    let Some(kind) = &args.which.kind else { return Ok(()) };
    let mut found = false;
    each_page(&args.admin, Some(kind), async |jobs| {
        for job in &jobs {
            found = true;
            ask(&read(job)?.job_id).await?;
        }
        Ok(())
    })
    .await?;
    if !found {
        eprintln!("messenger: no dead jobs of kind {kind}");
    }
    Ok(())
}

async fn check(args: &CheckArgs) -> Result<(), CliError> {
    let begun = Instant::now();
    let path = Query::default().with("fail", args.fail.then_some(true)).of("/admin/jobs/check");
    let added: JobsAdded = args.admin.ask(&Call::new(Method::POST, path)).await?.read()?;
    loop {
        let jobs: Jobs = args.admin.ask(&Call::new(Method::GET, "/admin/jobs")).await?.read()?;
        let of = jobs.kinds.iter().find(|of| of.kind == "check");
        let waiting = of.map_or(0, |of| of.waiting);
        if waiting == 0 && jobs.unanswered_shards.is_empty() {
            let dead = of.map_or(0, |of| of.dead);
            outln!("{} shards ran a job within {} ms; {dead} are dead", added.added, begun.elapsed().as_millis());
            return all_answered("shards", &added.unanswered_shards);
        }
        if begun.elapsed() >= Duration::from_secs(args.timeout) {
            all_answered("shards", &jobs.unanswered_shards)?;
            return Err(CliError::Failed(format!("timed out after {} s: {waiting} jobs have not run", args.timeout)));
        }
        sleep(LOOK_EVERY).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dead_job_is_a_line_and_its_error_does_nothing_to_the_terminal() {
        let told = r#"{"job_id":"01","kind":"mail","added_at":"2026-05-30T17:42:11.000Z","user_id":"ann","failures":10,
            "error":"x\u001b[31m","later":1}"#;
        let text = line(&serde_json::from_str(told).unwrap());
        assert!(text.starts_with("2026-05-30T17:42:11.000Z  01  mail"), "{text}");
        assert!(text.contains("for user ann, failed 10 times: x") && !text.contains('\u{1b}'), "{text}");
    }

    #[test]
    fn the_usage_names_either_way_to_say_which() {
        let mut command = ChangeArgs::augment_args(clap::Command::new("retry"));
        let usage = command.render_usage().to_string();
        assert!(usage.contains("<JOBS|--kind <KIND>>") || usage.contains("<JOBS...|--kind <KIND>>"), "{usage}");
        let is_taken =
            |arguments: &[&str]| command.clone().no_binary_name(true).try_get_matches_from(arguments).is_ok();
        let id = "01HZ3V5K8QXW6T2B9M4R7N0C1D";
        assert!(is_taken(&[id, id]) && is_taken(&["--kind", "mail"]));
        assert!(!is_taken(&[]) && !is_taken(&[id, "--kind", "mail"]));
    }

    #[test]
    fn kinds_are_a_table() {
        let row = JobKindRow { kind: "mail".into(), waiting: 7, due: 2, dead: 1, next_at: None };
        let text = table(&[row]);
        let lines: Vec<Vec<&str>> = text.lines().map(|line| line.split_whitespace().collect()).collect();
        assert_eq!(lines, [["kind", "waiting", "due", "dead", "next"], ["mail", "7", "2", "1", "-"]]);
    }
}
