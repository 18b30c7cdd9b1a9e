//! `messenger group`: user groups.
//!
//! Owns: the requests to an admin listener, and printing their results.
//! Must not know: how groups are stored, or how channels and roles follow them.

use crate::cli::operators::{AdminArgs, Query};
use crate::cli::{CliError, Output};
use clap::{Args, Subcommand};
use http::Method;
use messenger_base::operator_api::{
    UserGroupFields, UserGroupList, UserGroupMembers, UserGroupMembersChange, UserGroupRow,
};
use messenger_client::Call;
use messenger_proto::ids::ThreadId;
use serde::Serialize;
use std::fmt::Write;

const PATH: &str = "/admin/user-groups";
/// The number of rows that one request lists.
const PAGE: u32 = 200;
/// The number of users that one request adds or removes.
const NAMES_MAX: usize = 100;

const CREATE_EXAMPLES: &str = "Examples:
  messenger group create Design
  messenger group create 'Site reliability' --handle sre --role moderator";
const LIST_EXAMPLES: &str = "Examples:
  messenger group list
  messenger group list --output json | jq -r .handle";
const UPDATE_EXAMPLES: &str = "Examples:
  messenger group update sre --name 'Platform team' --handle platform
  messenger group update platform --role user

Only the handle and the role of a directory's group can be changed.";
const DELETE_EXAMPLES: &str = "Examples:
  messenger group delete design

Its members leave the channels that they joined through it, and lose its role.";
const MEMBERS_EXAMPLES: &str = "Examples:
  messenger group members design";
const ADD_EXAMPLES: &str = "Examples:
  messenger group add design ann bob@example.com";
const REMOVE_EXAMPLES: &str = "Examples:
  messenger group remove design ann";
const ATTACH_EXAMPLES: &str = "Examples:
  messenger group attach design 3f1c2a9e-7b4d-4c58-9a16-5e0d8b7c6a42

A channel's id follows #/t/ in its address in the web client.
The members join within seconds. Repeat the command to retry those whom a limit kept out.";
const DETACH_EXAMPLES: &str = "Examples:
  messenger group detach design 3f1c2a9e-7b4d-4c58-9a16-5e0d8b7c6a42";

/// Manage user groups, their members and their channels
#[derive(Debug, Args)]
pub struct GroupArgs {
    #[command(subcommand)]
    command: GroupCommand,
}

#[derive(Debug, Subcommand)]
enum GroupCommand {
    /// Create a group
    #[command(after_help = CREATE_EXAMPLES)]
    Create(CreateArgs),
    /// List groups
    #[command(after_help = LIST_EXAMPLES)]
    List(ListArgs),
    /// Change a group's name, handle, description or role
    #[command(after_help = UPDATE_EXAMPLES)]
    Update(UpdateArgs),
    /// Delete a group
    #[command(after_help = DELETE_EXAMPLES)]
    Delete(Target),
    /// Print the user ids of a group's members
    #[command(after_help = MEMBERS_EXAMPLES)]
    Members(Target),
    /// Add members to a group
    #[command(after_help = ADD_EXAMPLES)]
    Add(UsersArgs),
    /// Remove members from a group
    #[command(after_help = REMOVE_EXAMPLES)]
    Remove(UsersArgs),
    /// Attach a channel, which the members then join and leave with the group
    #[command(after_help = ATTACH_EXAMPLES)]
    Attach(ChannelArgs),
    /// Detach a channel
    #[command(after_help = DETACH_EXAMPLES)]
    Detach(ChannelArgs),
}

#[derive(Debug, Args)]
struct Target {
    /// Handle of the group
    group: String,
    #[command(flatten)]
    admin: AdminArgs,
}

#[derive(Debug, Args)]
struct FieldArgs {
    /// Word that follows @ in a mention; for a new group, the default is derived from the name
    #[arg(long)]
    handle: Option<String>,
    /// What the group is for
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    /// Role of the members; user means none
    #[arg(long, value_parser = ["user", "moderator", "admin"])]
    role: Option<String>,
}

#[derive(Debug, Args)]
struct CreateArgs {
    /// Name of the group
    name: String,
    #[command(flatten)]
    fields: FieldArgs,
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
struct UpdateArgs {
    #[command(flatten)]
    target: Target,
    /// New name
    #[arg(long)]
    name: Option<String>,
    #[command(flatten)]
    fields: FieldArgs,
}

#[derive(Debug, Args)]
struct UsersArgs {
    #[command(flatten)]
    target: Target,
    /// Usernames, email addresses or user ids
    #[arg(required = true)]
    users: Vec<String>,
}

#[derive(Debug, Args)]
struct ChannelArgs {
    #[command(flatten)]
    target: Target,
    /// Id of the channel
    channel: ThreadId,
}

impl FieldArgs {
    fn with_name(self, name: Option<String>) -> UserGroupFields {
        UserGroupFields { name, handle: self.handle, description: self.description, role: self.role }
    }
}

impl Target {
    /// The path of the group.
    async fn path(&self) -> Result<String, CliError> {
        let call = Call::new(Method::GET, Query::default().with("handle", Some(&self.group)).of(PATH));
        let found: UserGroupList = self.admin.ask(&call).await?.read()?;
        let missing =
            || CliError::Failed(format!("no group has the handle {}; see `messenger group list`", self.group));
        found.user_groups.first().map(|group| format!("{PATH}/{}", group.id)).ok_or_else(missing)
    }

    /// Sends a request without fields to a path under the group.
    async fn post(&self, rest: &str) -> Result<UserGroupRow, CliError> {
        post(&self.admin, format!("{}/{rest}", self.path().await?), "{}".to_owned()).await
    }
}

fn to_json(value: &impl Serialize) -> Result<String, CliError> {
    serde_json::to_string(value).map_err(|error| CliError::Failed(error.to_string()))
}

async fn post(admin: &AdminArgs, path: String, body: String) -> Result<UserGroupRow, CliError> {
    admin.ask(&Call::new(Method::POST, path).body(body)).await?.read()
}

/// Runs the command.
///
/// # Errors
/// [`CliError`] when no admin listener responds, or the cluster rejects the request.
pub async fn run(args: GroupArgs) -> Result<(), CliError> {
    let group = match args.command {
        GroupCommand::List(args) => return list(&args).await,
        GroupCommand::Members(target) => return members(&target).await,
        GroupCommand::Delete(target) => {
            let deleted = target.post("delete").await?;
            outln!("deleted @{}", deleted.handle);
            return Ok(());
        }
        GroupCommand::Create(CreateArgs { name, fields, admin }) => {
            post(&admin, PATH.to_owned(), to_json(&fields.with_name(Some(name)))?).await?
        }
        GroupCommand::Update(UpdateArgs { target, name, fields }) => {
            post(&target.admin, target.path().await?, to_json(&fields.with_name(name))?).await?
        }
        GroupCommand::Add(args) => {
            return change_members(&args, |add| UserGroupMembersChange { add, remove: Vec::new() }).await;
        }
        GroupCommand::Remove(args) => {
            return change_members(&args, |remove| UserGroupMembersChange { add: Vec::new(), remove }).await;
        }
        GroupCommand::Attach(args) => args.target.post(&format!("channels/{}/attach", args.channel)).await?,
        GroupCommand::Detach(args) => args.target.post(&format!("channels/{}/detach", args.channel)).await?,
    };
    out!("{}", describe(&group));
    Ok(())
}

async fn change_members(args: &UsersArgs, change: fn(Vec<String>) -> UserGroupMembersChange) -> Result<(), CliError> {
    let (path, mut last) = (format!("{}/members", args.target.path().await?), String::new());
    for names in args.users.chunks(NAMES_MAX) {
        last = describe(&post(&args.target.admin, path.clone(), to_json(&change(names.to_vec()))?).await?);
    }
    out!("{last}");
    Ok(())
}

fn page(path: &str, cursor: Option<String>) -> Call {
    Call::new(Method::GET, Query::default().with("page_size", Some(PAGE)).with("cursor", cursor).of(path))
}

async fn list(args: &ListArgs) -> Result<(), CliError> {
    let mut cursor = None;
    loop {
        let is_first = cursor.is_none();
        let found: UserGroupList = args.admin.ask(&page(PATH, cursor)).await?.read()?;
        if is_first && found.user_groups.is_empty() && args.output == Output::Text {
            outln!("no groups; create one with `messenger group create`");
        }
        for group in &found.user_groups {
            match args.output {
                Output::Json => outln!("{}", to_json(group)?),
                Output::Text => out!("{}", describe(group)),
            }
        }
        cursor = found.next_cursor;
        if cursor.is_none() {
            return Ok(());
        }
    }
}

async fn members(target: &Target) -> Result<(), CliError> {
    let (path, mut cursor) = (format!("{}/members", target.path().await?), None);
    loop {
        let found: UserGroupMembers = target.admin.ask(&page(&path, cursor)).await?.read()?;
        for user in &found.members {
            outln!("{user}");
        }
        cursor = found.next_cursor;
        if cursor.is_none() {
            return Ok(());
        }
    }
}

fn describe(group: &UserGroupRow) -> String {
    let role = group.role.as_ref().map(|role| format!("  role: {role}")).unwrap_or_default();
    let mut text =
        format!("@{}  {}  ({})  members: {}{role}\n", group.handle, group.name, group.source, group.member_count);
    for channel in &group.channels {
        let skipped = channel.skipped_full;
        let note = if skipped > 0 { format!("  ({skipped} could not join)") } else { String::new() };
        // Writing to a String cannot fail.
        let _ = writeln!(text, "  channel: {}{note}", channel.thread_id);
    }
    text
}
