//! `messenger key`: API keys of bots and back ends.
//!
//! Owns: asking an admin listener to make, list and revoke them, and showing the answer.
//! Must not know: how keys are kept.

pub(crate) mod integrations;

use super::operators::{AdminArgs, AdminPool, Query};
use super::people::{Usernames, somebody};
use super::{CliError, Output};
use clap::{Args, Subcommand};
use futures_util::{StreamExt, TryStreamExt, stream};
use http::Method;
use messenger_base::auth::ApiKeyText;
use messenger_base::operator_api::{ApiKeyList, ApiKeyMade, ApiKeyRequest, ApiKeyRevoked, ApiKeyRow};
use messenger_client::Call;
use messenger_proto::api_key::KeyScope;
use messenger_proto::ids::{DeviceId, UserId};
use serde_json::value::RawValue;
use std::fmt::Write;
use std::time::Duration;

const CREATE_EXAMPLES: &str = "Examples:
  messenger key create --user helper --scopes chat.read,chat.write
  messenger key create --user helper --scopes chat.write --cidr 10.0.0.0/8 --expires 90d --name deploys
  messenger key create --id backend --scopes chat.read,chat.write,act
  messenger key create --id ops --scopes backend
  messenger key create --id clinic:ops --scopes backend

Prints the key once; it is not stored and cannot be shown again. The `act` scope allows acting on behalf of other
users. The `webhooks` scope allows managing webhooks, which receive the events of the owner's threads. The
`moderation` scope allows deleting any message, and listing and resolving reports. The `system` scope allows
posting system messages into any server-readable thread. The `backend` scope includes all of these, and allows
managing the threads and users of the tenant in --id, or of all tenants if it names none. Such a key belongs to no
user, and is listed under its id followed by `!`.";

const LIST_EXAMPLES: &str = "\
Examples:
  messenger key list
  messenger key list --output json | jq -r .device_id";

const REVOKE_EXAMPLES: &str = "Examples:
  messenger key revoke key-52be1788e8df268a
  messenger key revoke mk_CgZoZWxwZXI…
  messenger key revoke key-52be1788e8df268a --successor key-0c1f7a90d3b2e644
  messenger key revoke --all

When the command returns, every node rejects the key. Its webhooks are disabled, unless --successor moves them.";

/// Keys asked for at a time.
const PAGE: u32 = 200;
/// Keys that are revoked concurrently.
const REVOCATIONS: usize = 8;

/// Create, list and revoke API keys for bots and back ends
#[derive(Debug, Args)]
pub struct KeyArgs {
    #[command(subcommand)]
    command: KeyCommand,
}

#[derive(Debug, Subcommand)]
enum KeyCommand {
    /// Create a key and print it once
    #[command(after_help = CREATE_EXAMPLES)]
    Create(CreateArgs),
    /// List keys and when each was last used
    #[command(after_help = LIST_EXAMPLES)]
    List(ListArgs),
    /// Revoke a key and close its sockets
    #[command(after_help = REVOKE_EXAMPLES)]
    Revoke(RevokeArgs),
    /// List the keys, webhooks and Slack apps that depend on an admin, or have stopped with one
    #[command(after_help = integrations::LIST_EXAMPLES)]
    Integrations(integrations::ListArgs),
    /// Make such an integration independent of its admin, with a new secret
    #[command(after_help = integrations::TAKE_OVER_EXAMPLES)]
    TakeOver(integrations::TakeOverArgs),
}

#[derive(Debug, Args)]
struct CreateArgs {
    /// Owner of the key: a username, email address or user id; in a cluster without accounts, the user need not exist
    /// yet
    #[arg(long)]
    user: Option<String>,
    /// Specify the owner by user id, or as `TENANT:ID`, without a name lookup; the user need not exist yet
    #[arg(long, value_name = "USER_ID", conflicts_with = "user", value_parser = UserId::from_internal)]
    id: Option<UserId>,
    /// Scopes of the key: chat.read, chat.write, act, webhooks, moderation, system, backend; or scim alone
    #[arg(long, value_delimiter = ',', required = true, value_parser = scope)]
    scopes: Vec<KeyScope>,
    /// Addresses or networks allowed to use the key, comma-separated, such as 10.0.0.7 or 10.0.0.0/8 [default: any]
    #[arg(long, value_name = "NETWORK", value_delimiter = ',')]
    cidr: Vec<String>,
    /// Lifetime: a number with the unit s, m, h or d, such as 90d [default: no expiry]
    #[arg(long, value_name = "TIME", value_parser = super::token::ttl)]
    expires: Option<Duration>,
    /// Label that describes the key's purpose
    #[arg(long)]
    name: Option<String>,
    /// Name that other users see, if the owner is a bot that does not exist yet
    #[arg(long, value_name = "NAME")]
    display_name: Option<String>,
    #[command(flatten)]
    admin: AdminArgs,
}

#[derive(Debug, Args)]
struct ListArgs {
    /// Output format; json prints one object per line
    #[arg(long, value_enum, default_value_t)]
    output: Output,
    #[command(flatten)]
    admin: AdminArgs,
}

#[derive(Debug, Args)]
struct RevokeArgs {
    /// Key id as shown by `messenger key list`, or the key itself
    #[arg(required_unless_present = "all")]
    key: Option<String>,
    /// Revoke the keys of all users, for example after a restore
    #[arg(long, conflicts_with = "key")]
    all: bool,
    /// Rotate a backend key: move its webhooks to this key of the same backend. Omit it if the old key has leaked
    #[arg(long, value_name = "KEY_ID", conflicts_with = "all")]
    successor: Option<DeviceId>,
    #[command(flatten)]
    admin: AdminArgs,
}

fn scope(text: &str) -> Result<KeyScope, String> {
    KeyScope::parse(text)
        .ok_or_else(|| "must be chat.read, chat.write, act, webhooks, moderation, system, backend or scim".to_owned())
}

/// Runs the command.
///
/// # Errors
/// [`CliError`] when no admin listener answers, or the cluster refuses.
pub async fn run(args: KeyArgs) -> Result<(), CliError> {
    match args.command {
        KeyCommand::Create(args) => create(args).await,
        KeyCommand::List(args) => list(&args).await,
        KeyCommand::Revoke(args) => revoke(&args).await,
        KeyCommand::Integrations(args) => integrations::list(&args).await,
        KeyCommand::TakeOver(args) => integrations::take_over(&args).await,
    }
}

fn missing_owner(scopes: &[KeyScope]) -> CliError {
    let why = if scopes.iter().any(|scope| scope.as_str() == "backend") {
        "a backend key needs --id: `--id NAME` for all tenants, or `--id TENANT:NAME` for one tenant"
    } else {
        "specify the key's owner with --user or --id"
    };
    CliError::Usage(why.into())
}

async fn create(args: CreateArgs) -> Result<(), CliError> {
    let CreateArgs { user, id, scopes, cidr, expires, name, display_name, admin } = args;
    let (whose, id) = if let Some(id) = id {
        (id.to_string(), id)
    } else {
        let person = somebody(&admin, &user.ok_or_else(|| missing_owner(&scopes))?).await?;
        (person.to_string(), person.id)
    };
    let scopes = scopes.into_iter().map(|scope| scope.as_str().to_owned()).collect();
    let seconds = expires.map(|expires| expires.as_secs());
    let user_id = Some(id.to_string());
    let request = ApiKeyRequest { user: String::new(), user_id, name, scopes, networks: cidr, seconds, display_name };
    let body = serde_json::to_string(&request).map_err(|error| CliError::Failed(error.to_string()))?;
    let made: ApiKeyMade = admin.ask(&Call::new(Method::POST, "/admin/keys").body(body)).await?.read()?;
    outln!("{}", made.key.0);
    eprintln!("created {} for {whose}; the key above is shown only once", made.device_id);
    Ok(())
}

/// A page of keys, and where the next one begins.
async fn page<Row: serde::de::DeserializeOwned>(
    admin: &AdminArgs,
    cursor: Option<String>,
) -> Result<ApiKeyList<Row>, CliError> {
    let query = Query::default().with("page_size", Some(PAGE)).with("cursor", cursor);
    admin.ask(&Call::new(Method::GET, query.of("/admin/keys"))).await?.read()
}

pub(super) async fn all(admin: &AdminArgs) -> Result<Vec<ApiKeyRow>, CliError> {
    let (mut rows, mut cursor) = (Vec::new(), None);
    loop {
        let page: ApiKeyList = page(admin, cursor).await?;
        rows.extend(page.keys);
        cursor = page.next_cursor;
        if cursor.is_none() {
            return Ok(rows);
        }
    }
}

async fn list(args: &ListArgs) -> Result<(), CliError> {
    if args.output == Output::Text {
        let (rows, mut usernames) = (all(&args.admin).await?, Usernames::default());
        usernames.learn(&args.admin, rows.iter().map(|row| row.user_id.clone())).await;
        out!("{}", table(&rows, &usernames));
        return Ok(());
    }
    let mut cursor = None;
    loop {
        let page: ApiKeyList<Box<RawValue>> = page(&args.admin, cursor).await?;
        page.keys.iter().for_each(|row| outln!("{row}"));
        cursor = page.next_cursor;
        if cursor.is_none() {
            return Ok(());
        }
    }
}

fn table(rows: &[ApiKeyRow], usernames: &Usernames) -> String {
    if rows.is_empty() {
        return "no API keys; create one with `messenger key create`\n".into();
    }
    let user_of = |row: &ApiKeyRow| usernames.beside(&row.user_id);
    let users = rows.iter().map(|row| user_of(row).chars().count()).max().unwrap_or(0).max(4);
    let mut text = format!("{:20}  {:users$}  {:24}  {:24}  scopes\n", "key", "user", "last used", "expires");
    for row in rows {
        let time = |at: Option<messenger_base::api::time::Rfc3339>, none: &str| {
            at.map_or_else(|| none.to_owned(), |at| at.to_string())
        };
        let (last_use, expires) = (time(row.last_used_at, "never"), time(row.expires_at, "never"));
        let from = if row.networks.is_empty() { String::new() } else { format!(" from {}", row.networks.join(", ")) };
        let name = row.name.as_ref().map(|name| format!("  ({name})")).unwrap_or_default();
        let (key, user, may) = (&row.device_id, user_of(row), row.scopes.join(" "));
        // Writing to a String cannot fail.
        let _ = writeln!(text, "{key:20}  {user:users$}  {last_use:24}  {expires:24}  {may}{from}{name}");
    }
    text
}

/// Revokes every key, and returns the keys.
pub(super) async fn revoke_all(admin: &AdminArgs) -> Result<Vec<ApiKeyRow>, CliError> {
    let (keys, pool) = (all(admin).await?, &AdminPool::new(admin).await?);
    let revocations = stream::iter(&keys).map(|key| async move {
        let path = format!("/admin/keys/{}/{}/revoke", key.user_id, key.device_id);
        pool.send(&Call::new(Method::POST, path).body("{}")).await.map(drop)
    });
    revocations.buffer_unordered(REVOCATIONS).try_collect::<()>().await?;
    Ok(keys)
}

async fn revoke(RevokeArgs { key, successor, admin, .. }: &RevokeArgs) -> Result<(), CliError> {
    let Some(key) = key else {
        let keys = revoke_all(admin).await?;
        for key in &keys {
            outln!("revoked {} of {}", key.device_id, key.user_id);
        }
        eprintln!("revoked {} API keys", keys.len());
        return Ok(());
    };
    let named = match ApiKeyText::read(key.trim()) {
        Some(text) => Some((text.user.to_string(), text.device.to_string())),
        None => all(admin).await?.into_iter().find(|row| row.device_id == *key).map(|row| (row.user_id, row.device_id)),
    };
    let none = || CliError::Usage("API key not found: see `messenger key list`".into());
    let (user, device) = named.ok_or_else(none)?;
    let path = format!("/admin/keys/{user}/{device}/revoke");
    let path = Query::default().with("successor", successor.as_ref()).of(&path);
    let revoked: ApiKeyRevoked = admin.ask(&Call::new(Method::POST, path).body("{}")).await?.read()?;
    if let Some((count, successor)) = revoked.moved_webhooks.zip(successor.as_ref()) {
        outln!("moved {count} webhooks to {successor}");
    }
    outln!("revoked {device} of {user}");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backend_key_without_an_owner_requires_an_id() {
        let message = |name: &str| missing_owner(&[scope(name).unwrap()]).to_string();
        assert!(message("backend").contains("--id") && !message("backend").contains("--user"));
        assert!(message("chat.read").contains("--user or --id"));
    }

    #[test]
    fn keys_are_shown_with_their_use() {
        let row = |used: &str| {
            let row = format!(
                r#"{{"user_id":"helper","device_id":"key-0011223344556677","name":"deploys","scopes":["chat.write"],
                "networks":["10.0.0.0/8"],"created_at":"2026-05-30T17:42:11.000Z","expires_at":null,"last_used_at":{used}}}"#
            );
            serde_json::from_str::<ApiKeyRow>(&row).unwrap()
        };
        let usernames = Usernames::known(&[("helper", "jos\u{e9}")]);
        let text = table(&[row("null"), row("\"2026-05-30T17:42:11.000Z\"")], &usernames);
        let lines: Vec<&str> = text.lines().collect();
        assert!(lines[1].contains("jos\u{e9} (helper)") && lines[1].contains("never"), "{text}");
        assert!(lines[2].contains("2026-05-30T17:42:11.000Z"), "{text}");
        assert!(lines[2].ends_with("chat.write from 10.0.0.0/8  (deploys)"), "{text}");
    }
}
