//! `messenger app`: apps of third parties, which people let in by OAuth 2.0.
//!
//! Owns: asking an admin listener to register, list and delete them, and showing the answer.
//! Must not know: how they let people in.

use super::operators::{AdminArgs, Query};
use super::{CliError, Output};
use clap::{Args, Subcommand};
use http::Method;
use messenger_base::operator_api::{AppDeleted, AppList, AppMade, AppRequest, AppRow};
use messenger_client::Call;
use messenger_proto::app::AppId;
use serde_json::value::RawValue;
use std::fmt::Write;

const CREATE_EXAMPLES: &str = "Examples:
  messenger app create Calendar --redirect-uri https://calendar.example/chat --scopes chat.read,chat.write
  messenger app create 'Desktop client' --public --redirect-uri http://127.0.0.1/ --scopes chat.read
  messenger app create Weather --scopes chat.write

Prints the client_id and, on the next line, the client_secret. The secret is shown only once.";

const LIST_EXAMPLES: &str = "\
Examples:
  messenger app list
  messenger app list --output json | jq -r .client_id";

const DELETE_EXAMPLES: &str = "Examples:
  messenger app delete app-52be1788e8df268ab8e3310014473595

Access tokens already issued to the app expire within minutes, and no new ones are issued.";

/// Apps asked for at a time.
const PAGE: u32 = 200;

/// Register, list and delete third-party apps (OAuth 2.0)
#[derive(Debug, Args)]
pub struct AppArgs {
    #[command(subcommand)]
    command: AppCommand,
}

#[derive(Debug, Subcommand)]
enum AppCommand {
    /// Register an app
    #[command(after_help = CREATE_EXAMPLES)]
    Create(CreateArgs),
    /// List apps
    #[command(after_help = LIST_EXAMPLES)]
    List(ListArgs),
    /// Delete an app
    #[command(after_help = DELETE_EXAMPLES)]
    Delete(DeleteArgs),
}

#[derive(Debug, Args)]
struct CreateArgs {
    /// App name shown to users on the consent page
    name: String,
    /// Allowed redirect URIs, comma-separated; a loopback URI matches any port
    #[arg(long, value_name = "URI", value_delimiter = ',')]
    redirect_uri: Vec<String>,
    /// Scopes that the app can request: chat.read, chat.write
    #[arg(long, value_delimiter = ',', required = true)]
    scopes: Vec<String>,
    /// Register a public client, which runs on users' devices or in a browser and has no secret
    #[arg(long)]
    public: bool,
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
struct DeleteArgs {
    /// Client id, as shown by `messenger app list`
    client_id: AppId,
    #[command(flatten)]
    admin: AdminArgs,
}

/// Runs the command.
///
/// # Errors
/// [`CliError`] when no admin listener answers, or the cluster refuses.
pub async fn run(args: AppArgs) -> Result<(), CliError> {
    match args.command {
        AppCommand::Create(args) => create(args).await,
        AppCommand::List(args) => list(&args).await,
        AppCommand::Delete(DeleteArgs { client_id, admin }) => {
            let call = Call::new(Method::POST, format!("/admin/apps/{client_id}/delete")).body("{}");
            let deleted: AppDeleted = admin.ask(&call).await?.read()?;
            outln!("deleted {}", deleted.client_id);
            Ok(())
        }
    }
}

async fn create(CreateArgs { name, redirect_uri, scopes, public, admin }: CreateArgs) -> Result<(), CliError> {
    let request = AppRequest { name, redirect_uris: redirect_uri, scopes, public };
    let body = serde_json::to_string(&request).map_err(|error| CliError::Failed(error.to_string()))?;
    let made: AppMade = admin.ask(&Call::new(Method::POST, "/admin/apps").body(body)).await?.read()?;
    outln!("{}", made.client_id);
    if let Some(secret) = made.client_secret {
        outln!("{}", secret.0);
        eprintln!("the first line is the client_id; the second is the client_secret, which is shown only once");
    }
    Ok(())
}

async fn list(args: &ListArgs) -> Result<(), CliError> {
    let (mut rows, mut cursor): (Vec<AppRow>, Option<String>) = (Vec::new(), None);
    loop {
        let query = Query::default().with("page_size", Some(PAGE)).with("cursor", cursor.take());
        let said = args.admin.ask(&Call::new(Method::GET, query.of("/admin/apps"))).await?;
        if args.output == Output::Json {
            let page: AppList<Box<RawValue>> = said.read()?;
            page.apps.iter().for_each(|row| outln!("{row}"));
            cursor = page.next_cursor;
        } else {
            let page: AppList = said.read()?;
            rows.extend(page.apps);
            cursor = page.next_cursor;
        }
        if cursor.is_none() {
            break;
        }
    }
    if args.output == Output::Text {
        out!("{}", table(&rows));
    }
    Ok(())
}

fn table(rows: &[AppRow]) -> String {
    if rows.is_empty() {
        return "no apps; register one with `messenger app create`\n".into();
    }
    let mut text = String::new();
    for row in rows {
        let kind = if row.confidential { "" } else { "  (public)" };
        let scopes = row.scopes.join(" ");
        // Writing to a String cannot fail.
        let _ = writeln!(text, "{}  {}{kind}\n  scopes: {scopes}", row.client_id, row.name);
        for uri in &row.redirect_uris {
            let _ = writeln!(text, "  redirect URI: {uri}");
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn apps_are_shown_with_where_they_lead() {
        let row = r#"{"client_id":"app-1","name":"Cal","redirect_uris":["https://cal.example/"],"scopes":["chat.read"],
            "confidential":false,"created_at":"2026-05-30T17:42:11.000Z"}"#;
        let text = table(&[serde_json::from_str(row).unwrap()]);
        assert!(
            text.starts_with("app-1  Cal  (public)\n") && text.ends_with("redirect URI: https://cal.example/\n"),
            "{text}"
        );
    }
}
