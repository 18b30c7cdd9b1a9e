//! `messenger webhooks`: manage webhooks, replay their missed events, and receive events during development.
//!
//! Owns: the arguments, and how webhooks are shown.
//! Must not know: how events are queued or signed.

pub(super) mod api;
mod listen;

use super::operators::when;
use super::{CliError, Output};
use api::{Api, ApiArgs};
use clap::{Args, Subcommand, ValueEnum};
use http::Method;
use messenger_proto::webhook::WebhookId;
use serde::Deserialize;
use serde_json::json;
use serde_json::value::RawValue;
use std::fmt::Write;

const CREATE_EXAMPLES: &str = "Examples:
  messenger webhooks create --url https://crm.example.com/hooks
  messenger webhooks create --url https://archive.example.com/in --events 'message.*' --payload fat

Prints the signing secret once; it cannot be shown again.";

const LIST_EXAMPLES: &str = "Examples:
  messenger webhooks list
  messenger webhooks list --output json | jq .status.backlog";

const UPDATE_EXAMPLES: &str = "Examples:
  messenger webhooks update 01KT0ABCDEFGHJKMNPQRSTVWXY --url https://crm.example.com/v2/hooks
  messenger webhooks update 01KT0ABCDEFGHJKMNPQRSTVWXY --enable

Changing the URL or enabling the webhook retries its waiting deliveries immediately.";

const REPLAY_EXAMPLES: &str = "Examples:
  messenger webhooks replay 01KT0ABCDEFGHJKMNPQRSTVWXY
  messenger webhooks replay 01KT0ABCDEFGHJKMNPQRSTVWXY --since 24h --dead-letters

Missed events are kept for 30 days. Enable the webhook first. The replay continues in the background, and
`messenger webhooks list` shows its progress.";

const DELETE_EXAMPLES: &str = "Examples:
  messenger webhooks delete 01KT0ABCDEFGHJKMNPQRSTVWXY

Also deletes the webhook's waiting deliveries, missed events and dead letters.";

const LISTEN_EXAMPLES: &str = "Examples:
  messenger webhooks listen --forward-to http://localhost:3000/hooks
  messenger webhooks listen --forward-to localhost:3000/hooks --events message.created --payload fat
  MESSENGER_API_KEY=mk_… messenger webhooks listen --server https://chat.example.com --forward-to localhost:3000

Creates a temporary webhook, prints its signing secret, and then prints one line for each event. The cluster does not
need to reach this machine. Ctrl-C deletes the webhook.";

/// Manage webhooks, replay their missed events, or forward events to a local server
#[derive(Debug, Args)]
pub struct WebhooksArgs {
    #[command(subcommand)]
    command: WebhooksCommand,
}

#[derive(Debug, Subcommand)]
enum WebhooksCommand {
    /// Create a webhook and print its signing secret
    #[command(after_help = CREATE_EXAMPLES)]
    Create(CreateArgs),
    /// List webhooks with their backlog and dead letters
    #[command(after_help = LIST_EXAMPLES)]
    List(ListArgs),
    /// Change a webhook's URL, or enable or disable it
    #[command(after_help = UPDATE_EXAMPLES)]
    Update(UpdateArgs),
    /// Deliver the events that a webhook missed while it was disabled
    #[command(after_help = REPLAY_EXAMPLES)]
    Replay(ReplayArgs),
    /// Delete a webhook
    #[command(after_help = DELETE_EXAMPLES)]
    Delete(DeleteArgs),
    /// Forward live events to a local server
    #[command(after_help = LISTEN_EXAMPLES)]
    Listen(listen::ListenArgs),
}

/// How much a payload contains.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Payload {
    /// Ids only
    Thin,
    /// Also the message, thread, user or report
    Fat,
}

/// What a webhook receives.
#[derive(Debug, Args)]
struct Subscription {
    /// Event types or wildcards, comma-separated, such as message.created or thread.*; * selects all except receipts
    #[arg(long, value_name = "TYPE", value_delimiter = ',', default_value = "*")]
    events: Vec<String>,
    /// How much a payload contains
    #[arg(long, value_enum, default_value = "thin")]
    payload: Payload,
    /// Payload version [default: the current version]
    #[arg(long, value_name = "VERSION")]
    api_version: Option<String>,
}

impl Subscription {
    /// Creates a webhook, or a listener if there is no URL.
    async fn create(&self, api: &Api, url: Option<&str>, description: Option<&str>) -> Result<Created, CliError> {
        let body = json!({
            "url": url,
            "listener": url.is_none(),
            "description": description,
            "events": self.events,
            "payload": if self.payload == Payload::Fat { "fat" } else { "thin" },
            "api_version": self.api_version,
        });
        api.read(Method::POST, "", Some(body)).await
    }
}

#[derive(Debug, Args)]
struct CreateArgs {
    /// HTTPS endpoint that receives the events
    #[arg(long)]
    url: String,
    /// Label that describes the webhook's purpose
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    #[command(flatten)]
    subscription: Subscription,
    #[command(flatten)]
    api: ApiArgs,
}

#[derive(Debug, Args)]
struct ListArgs {
    /// Output format; json prints one object per line
    #[arg(long, value_enum, default_value_t)]
    output: Output,
    #[command(flatten)]
    api: ApiArgs,
}

#[derive(Debug, Args)]
struct UpdateArgs {
    /// Webhook id as shown by `messenger webhooks list`
    id: WebhookId,
    /// HTTPS endpoint that receives the events
    #[arg(long, required_unless_present_any = ["enable", "disable"])]
    url: Option<String>,
    /// Resume deliveries; missed events are delivered only by `messenger webhooks replay`
    #[arg(long, conflicts_with = "disable")]
    enable: bool,
    /// Stop deliveries
    #[arg(long)]
    disable: bool,
    #[command(flatten)]
    api: ApiArgs,
}

#[derive(Debug, Args)]
struct ReplayArgs {
    /// Webhook id as shown by `messenger webhooks list`
    id: WebhookId,
    /// Skip earlier events: a timestamp, or an age such as 15m, 24h or 7d
    #[arg(long, value_name = "TIME", value_parser = when)]
    since: Option<String>,
    /// Also replay the dead letters
    #[arg(long)]
    dead_letters: bool,
    #[command(flatten)]
    api: ApiArgs,
}

#[derive(Debug, Args)]
struct DeleteArgs {
    /// Webhook id as shown by `messenger webhooks list`
    id: WebhookId,
    #[command(flatten)]
    api: ApiArgs,
}

#[derive(Deserialize)]
struct Created {
    id: String,
    secret: String,
}

#[derive(Deserialize)]
struct Listed<Row> {
    webhooks: Vec<Row>,
}

#[derive(Deserialize)]
struct Row {
    id: String,
    url: Option<String>,
    owner_id: Option<String>,
    disabled_reason: Option<String>,
    failing_since: Option<String>,
    status: Status,
}

#[derive(Deserialize)]
struct Status {
    backlog: u64,
    dead_letters: u64,
    /// Nodes before 0.5.0 omit this and the next field.
    #[serde(default)]
    missed: u64,
    #[serde(default)]
    is_replaying: bool,
    dropped: u64,
    is_complete: bool,
}

/// Runs the command.
///
/// # Errors
/// [`CliError`] if no node responds, or the cluster rejects the request.
pub async fn run(args: WebhooksArgs) -> Result<(), CliError> {
    match args.command {
        WebhooksCommand::Create(CreateArgs { url, description, subscription, api }) => {
            let created = subscription.create(&api.connect().await?, Some(&url), description.as_deref()).await?;
            outln!("{}", created.secret);
            eprintln!("created webhook {}; the signing secret above is shown only once", created.id);
        }
        WebhooksCommand::List(ListArgs { output: Output::Json, api }) => {
            let listed: Listed<Box<RawValue>> = api.connect().await?.read(Method::GET, "", None).await?;
            listed.webhooks.iter().for_each(|row| outln!("{row}"));
        }
        WebhooksCommand::List(ListArgs { output: Output::Text, api }) => {
            let listed: Listed<Row> = api.connect().await?.read(Method::GET, "", None).await?;
            out!("{}", table(&listed.webhooks));
            if listed.webhooks.iter().any(|row| !row.status.is_complete) {
                eprintln!("messenger: some shards did not respond, so the counts may be too low");
            }
        }
        WebhooksCommand::Update(UpdateArgs { id, url, enable, disable, api }) => {
            let changes = json!({ "url": url, "enabled": (enable || disable).then_some(enable) });
            api.connect().await?.send(Method::PATCH, &format!("/{id}"), Some(changes)).await?;
            outln!("updated {id}");
        }
        WebhooksCommand::Replay(ReplayArgs { id, since, dead_letters, api }) => {
            let selection = json!({ "since": since, "dead_letters": dead_letters });
            api.connect().await?.send(Method::POST, &format!("/{id}/replay"), Some(selection)).await?;
            outln!("started a replay for {id}");
        }
        WebhooksCommand::Delete(DeleteArgs { id, api }) => {
            api.connect().await?.send(Method::DELETE, &format!("/{id}"), None).await?;
            outln!("deleted {id}");
        }
        WebhooksCommand::Listen(args) => listen::run(args).await?,
    }
    Ok(())
}

fn table(rows: &[Row]) -> String {
    if rows.is_empty() {
        return "no webhooks; create one with `messenger webhooks create`\n".into();
    }
    let owner_of = |row: &Row| row.owner_id.clone().unwrap_or_else(|| "(operator)".into());
    let state_of = |row: &Row| match (&row.disabled_reason, &row.failing_since) {
        (Some(reason), _) => format!("disabled ({reason})"),
        (None, Some(_)) => "failing".into(),
        (None, None) if row.status.is_replaying => "replaying".into(),
        (None, None) => "enabled".into(),
    };
    let width = |of: &dyn Fn(&Row) -> String| rows.iter().map(|row| of(row).len()).fold("owner".len(), usize::max);
    let (owners, states) = (width(&owner_of), width(&state_of));
    let mut text =
        format!("{:26}  {:owners$}  {:states$}  backlog     dead  dropped   missed  url\n", "id", "owner", "state");
    for row in rows {
        let (id, owner, state) = (&row.id, owner_of(row), state_of(row));
        let Status { backlog, dead_letters, dropped, missed, .. } = row.status;
        // Another user chose the URL, so it must not be able to control the terminal.
        let url = row.url.as_deref().unwrap_or("(listener)").escape_debug();
        // Writing to a String cannot fail.
        let _ = writeln!(
            text,
            "{id:26}  {owner:owners$}  {state:states$}  {backlog:7}  {dead_letters:7}  {dropped:7}  {missed:7}  {url}"
        );
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_shows_the_state_and_escapes_control_characters() {
        let row = json!({
            "id": "01KT0ABCDEFGHJKMNPQRSTVWXY", "url": "https://a.example/\u{1b}[2J", "disabled_reason": "failing",
            "status": { "backlog": 12, "dead_letters": 3, "dropped": 0, "missed": 7, "is_complete": true },
        });
        let text = table(&[serde_json::from_value(row).unwrap()]);
        let words: Vec<&str> = text.lines().nth(1).unwrap().split_whitespace().skip(1).collect();
        assert_eq!(words, ["(operator)", "disabled", "(failing)", "12", "3", "0", "7", "https://a.example/\\u{1b}[2J"]);
    }
}
