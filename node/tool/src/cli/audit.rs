//! `messenger audit`: queries the audit log and verifies its files.
//!
//! Owns: asking for records of writes page by page, showing them, and checking a node's files.
//! Must not know: how records are kept.

use super::operators::{AdminArgs, PARTIAL, Query, warn_of_silence, when};
use super::people::{Usernames, filtered};
use super::{CliError, Output};
use clap::{Args, Subcommand};
use messenger_base::api::time;
use messenger_base::operator_api::AuditRecords;
use messenger_client::Call;
use messenger_proto::audit::AuditQuery;
use messenger_proto::ids::{DeviceId, MessageId, Millis, ThreadId, UserId};
use messenger_service::moderation::audit::record::{Chain, parse_chain};
use messenger_service::moderation::audit::segment::Stream;
use messenger_service::moderation::audit::verify::{Found, verify_with};
use serde_json::Value;
use serde_json::value::RawValue;
use std::fmt::Write;
use std::path::PathBuf;

const EXAMPLES: &str = "\
Examples:
  messenger audit --since 15m
  messenger audit --user alice --since 2026-05-30T00:00:00Z --until 2026-05-31T00:00:00Z --output json
  messenger audit --address 203.0.113.9 --status 403 --limit 20
  messenger audit verify .messenger/node-1/data";

const VERIFY_EXAMPLES: &str = "\
Examples:
  messenger audit verify .messenger/node-1/data
  messenger audit verify /var/lib/messenger/audit --end writes:4711:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08";

/// Rows asked for at a time.
const PAGE: u64 = 200;

pub(super) const MORE_RESULTS: &str = "messenger: more results are available; increase --limit";

/// Query the audit log: who made each write, when and from where (never message content)
#[derive(Debug, Args)]
#[command(after_help = format!("{EXAMPLES}\n\n{PARTIAL}"), args_conflicts_with_subcommands = true)]
pub struct AuditArgs {
    #[command(subcommand)]
    command: Option<AuditCommand>,
    #[command(flatten)]
    list: ListArgs,
}

#[derive(Debug, Subcommand)]
enum AuditCommand {
    Verify(VerifyArgs),
}

#[derive(Debug, Args)]
struct ListArgs {
    /// Filter by acting or target user: a username, email address or user id
    #[arg(long)]
    user: Option<String>,
    #[command(flatten)]
    filter: FilterArgs,
    /// Output format; json prints one object per line
    #[arg(long, value_enum, default_value_t)]
    output: Output,
    #[command(flatten)]
    admin: AdminArgs,
}

#[derive(Debug, Args)]
pub(super) struct FilterArgs {
    /// Start time: a timestamp, or an age such as 15m, 24h or 7d
    #[arg(long, value_name = "TIME", value_parser = when)]
    since: Option<String>,
    /// End time (exclusive)
    #[arg(long, value_name = "TIME", value_parser = when)]
    until: Option<String>,
    /// Filter by acting or target device
    #[arg(long)]
    device: Option<DeviceId>,
    /// Filter by thread
    #[arg(long, value_name = "ID")]
    thread: Option<ThreadId>,
    /// Filter by message
    #[arg(long, value_name = "ID")]
    message: Option<MessageId>,
    /// Filter by client IP address
    #[arg(long)]
    address: Option<std::net::IpAddr>,
    /// Filter by HTTP status, such as 403
    #[arg(long, value_name = "STATUS", value_parser = http_status)]
    status: Option<u16>,
    /// Filter by trace id
    #[arg(long, value_name = "TRACE")]
    trace: Option<String>,
    /// Maximum number of results, oldest first; at least 1
    #[arg(long, value_name = "N", default_value_t = 1_000, value_parser = clap::value_parser!(u64).range(1..))]
    pub(super) limit: u64,
}

impl FilterArgs {
    /// The filters, for records that this process reads itself.
    pub(super) fn query(&self, user: Option<UserId>) -> AuditQuery {
        AuditQuery {
            since: self.since.as_deref().and_then(time::parse).unwrap_or_default(),
            until: self.until.as_deref().and_then(time::parse).unwrap_or(Millis(u64::MAX)),
            user,
            device: self.device.clone(),
            thread: self.thread,
            message: self.message,
            address: self.address.map(|address| address.to_string()),
            status: self.status.map(u32::from),
            trace: self.trace.clone(),
            ..AuditQuery::default()
        }
    }
}

/// Verify that a node's audit files have not been modified
#[derive(Debug, Args)]
#[command(after_help = VERIFY_EXAMPLES)]
struct VerifyArgs {
    /// The node's data directory, or its `audit` subdirectory
    dir: PathBuf,
    /// A checkpoint saved earlier from `ends` of GET /admin/audit; that record must be present and unchanged
    #[arg(long, value_name = "LOG:N:CHAIN", value_parser = end)]
    end: Vec<(Stream, u64, Chain)>,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    output: Output,
}

fn http_status(text: &str) -> Result<u16, String> {
    let status = text.parse().ok().filter(|status| (100..=599).contains(status));
    status.ok_or_else(|| "expected an HTTP status from 100 to 599".to_owned())
}

fn end(text: &str) -> Result<(Stream, u64, Chain), String> {
    let mut parts = text.split(':');
    let (log, n, chain) = (parts.next(), parts.next(), parts.next());
    let stream = Stream::ALL.into_iter().find(|stream| Some(stream.name()) == log);
    let read = || Some((stream?, n?.parse().ok()?, parse_chain(chain?)?));
    read()
        .filter(|_| parts.next().is_none())
        .ok_or_else(|| format!("invalid checkpoint {text:?}: expected writes:4711:9f86… or refused:…"))
}

/// Runs the command.
///
/// # Errors
/// [`CliError`] when no admin listener answers, or a file is not as it was written.
pub async fn run(args: AuditArgs) -> Result<(), CliError> {
    match args.command {
        None => list(&args.list).await,
        Some(AuditCommand::Verify(args)) => check(&args),
    }
}

async fn list(args: &ListArgs) -> Result<(), CliError> {
    let (mut cursor, mut left): (Option<String>, u64) = (None, args.filter.limit);
    let (mut silent, mut usernames) = (Vec::new(), Usernames::default());
    let user = filtered(&args.admin, args.user.as_ref()).await?;
    while left > 0 {
        let query = Query::default()
            .with("since", args.filter.since.as_ref())
            .with("until", args.filter.until.as_ref())
            .with("user", user.as_ref())
            .with("device", args.filter.device.as_ref())
            .with("thread_id", args.filter.thread.as_ref())
            .with("message_id", args.filter.message.as_ref())
            .with("address", args.filter.address)
            .with("status", args.filter.status)
            .with("trace_id", args.filter.trace.as_ref())
            .with("page_size", Some(left.min(PAGE)))
            .with("cursor", cursor.as_ref());
        let said = args.admin.ask(&Call::new(http::Method::GET, query.of("/admin/audit"))).await?;
        let page: AuditRecords = said.read()?;
        left = left.saturating_sub(page.records.len() as u64);
        match args.output {
            Output::Json => page.records.iter().for_each(|record| outln!("{record}")),
            Output::Text => {
                let read = |record: &RawValue| serde_json::from_str(record.get()).unwrap_or_default();
                let records: Vec<Value> = page.records.iter().map(|record| read(record)).collect();
                usernames.learn(&args.admin, records.iter().flat_map(people_of)).await;
                for record in &records {
                    outln!("{}", line(record, &usernames));
                }
            }
        }
        silent.extend(page.unanswered);
        cursor = page.next_cursor;
        if cursor.is_none() {
            break;
        }
    }
    silent.sort_unstable();
    silent.dedup();
    warn_of_silence("nodes", &silent);
    if cursor.is_some() {
        eprintln!("{MORE_RESULTS}");
    }
    Ok(())
}

/// Members of a record that are user ids.
const PEOPLE: [&str; 3] = ["user", "acted_by", "target_user"];

/// Who is in a record.
fn people_of(record: &Value) -> impl Iterator<Item = String> {
    PEOPLE.into_iter().filter_map(|name| record[name].as_str().map(str::to_owned))
}

/// A record for people.
pub(super) fn line(record: &Value, usernames: &Usernames) -> String {
    let text = |name: &str| match &record[name] {
        Value::Null => None,
        Value::String(id) if PEOPLE.contains(&name) => Some(usernames.beside(id)),
        Value::String(text) => Some(text.clone()),
        other => Some(other.to_string()),
    };
    let or_dash = |name: &str| text(name).unwrap_or_else(|| "-".into());
    let who = match (text("user"), text("device"), text("operator")) {
        (Some(user), Some(device), _) => format!("{user}/{device}"),
        (.., Some(operator)) => format!("operator {operator}"),
        _ => "-".into(),
    };
    let mut line = format!(
        "{}  {}  {:<21} {:<15} {} {} {}",
        or_dash("at"),
        or_dash("node"),
        who,
        or_dash("address"),
        or_dash("status"),
        text("method").or_else(|| text("kind")).unwrap_or_default(),
        text("route").unwrap_or_default(),
    );
    for name in [
        "acted_by",
        "code",
        "thread_id",
        "message_id",
        "target_user",
        "target_device",
        "report_id",
        "count",
        "trace_id",
    ] {
        if let Some(value) = text(name) {
            // Writing to a String cannot fail.
            let _ = write!(line, "  {name}={value}");
        }
    }
    // A detail contains spaces, so it keeps its quotes.
    if let Some(detail) = record.get("detail").filter(|detail| !detail.is_null()) {
        let _ = write!(line, "  detail={detail}");
    }
    line
}

fn check(args: &VerifyArgs) -> Result<(), CliError> {
    let within = messenger_service::moderation::audit::directory(&args.dir);
    let dir = if within.is_dir() { within } else { args.dir.clone() };
    let found = verify_with(&dir, &args.end).map_err(|e| CliError::Failed(format!("{}: {e}", dir.display())))?;
    if found.logs.is_empty() {
        return Err(CliError::Usage(format!("no audit log found in {}", dir.display())));
    }
    match args.output {
        Output::Text => out!("{}", render(&found)),
        Output::Json => outln!("{}", serde_json::to_string(&found).map_err(|e| CliError::Failed(e.to_string()))?),
    }
    if found.problems.is_empty() {
        return Ok(());
    }
    Err(CliError::CorruptData(format!("the audit log in {} failed verification", dir.display())))
}

fn render(found: &Found) -> String {
    let mut text = String::new();
    for log in &found.logs {
        let _ = writeln!(
            text,
            "{:<7}  {} segments, records {} to {}\n         end {}:{}:{}",
            log.log, log.segments, log.first, log.last, log.log, log.last, log.chain
        );
    }
    for (what, lines) in [("problem", &found.problems), ("note", &found.remarks)] {
        for line in lines {
            let _ = writeln!(text, "{what}: {line}");
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_record_is_a_line() {
        let record = json!({"n": 7, "at": "2026-05-30T17:42:11.000Z", "node": 2, "kind": "request", "user": "alice",
            "device": "phone", "address": "127.0.0.1", "method": "POST", "route": "/v1/threads", "status": 403,
            "code": "not_a_member", "trace_id": "01"});
        let text = line(&record, &Usernames::known(&[("alice", "Al")]));
        assert!(
            text.contains("Al (alice)/phone") && text.contains("403 POST /v1/threads  code=not_a_member"),
            "{text}"
        );
        let note = line(
            &json!({"n": 1, "at": "2026-05-30T17:42:11.000Z", "node": 2, "kind": "lost", "count": 3}),
            &Usernames::default(),
        );
        assert!(note.contains(" lost ") && note.ends_with("count=3"), "{note}");
        let repair = line(&json!({"detail": "action=rename from=a to=b"}), &Usernames::default());
        assert!(repair.ends_with("  detail=\"action=rename from=a to=b\""), "{repair}");
    }

    #[test]
    fn an_end_is_read() {
        let chain = "ab".repeat(32);
        assert_eq!(end(&format!("writes:7:{chain}")), Ok((Stream::Writes, 7, [0xab; 32])));
        for text in ["", "writes:7", "reads:7:ab", &format!("writes:7:{chain}:")] {
            assert!(end(text).is_err(), "{text}");
        }
    }
}
