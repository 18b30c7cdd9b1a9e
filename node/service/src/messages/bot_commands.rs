//! Use cases of slash commands.
//!
//! Owns: registering commands, collecting those of a thread's members, and choosing the bot that a message invokes.
//! Must not know: how the bot is notified.
//! Invariants: a message invokes at most one bot, which is a member of the thread and not the sender. If a member's shard does
//! not respond, the request fails, because a partial list could select the wrong bot. A user without an API key cannot make
//! the command of a user with one ambiguous.

use crate::actor::Actor;
use futures_util::future::try_join_all;
use messenger_proto::bot_commands::{
    BotCommand, BotCommandsQuery, COMMANDS_LISTED_MAX, Invocation, OfferedCommand, SetBotCommands,
};
use messenger_proto::channel::ChannelBotsQuery;
use messenger_proto::command::{ClaimKey, Retention};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{CommandId, ThreadId, UserId};
use messenger_proto::query::ThreadQuery;
use messenger_proto::request::CommandHeader;
use messenger_proto::slot::Slot;
use std::collections::BTreeSet;

/// The number of choices that the error for an ambiguous command lists.
const CHOICES_MAX: usize = 5;

/// Replaces the actor's commands.
///
/// # Errors
/// The shard's refusal.
pub async fn register(actor: Actor<'_>, commands: Vec<BotCommand>) -> Result<(), Refusal> {
    actor.refuse_guest().await?;
    actor.do_once(SetBotCommands { user: actor.identity.user.clone(), commands }).await.map(drop)
}

/// Returns the actor's commands.
///
/// # Errors
/// The shard's refusal.
pub async fn own(actor: Actor<'_>) -> Result<Vec<BotCommand>, Refusal> {
    let user = &actor.identity.user;
    let query = BotCommandsQuery { users: vec![user.clone()], name: None };
    let found = actor.router.ask_at(Slot::of_user(user), query, actor.deadline).await?;
    Ok(found.commands.into_iter().map(|offered| offered.command).collect())
}

/// Returns the commands of a thread's other members, sorted by name and bot. An encrypted thread has none.
///
/// # Errors
/// The refusal of the thread's shard or of a member's shard.
pub async fn offered(actor: Actor<'_>, thread: ThreadId, name: Option<String>) -> Result<Vec<OfferedCommand>, Refusal> {
    let viewer = &actor.identity.user;
    let thread = actor.ask(ThreadQuery { thread, viewer: viewer.clone() }).await?;
    if !thread.encryption.is_readable() {
        return Ok(Vec::new());
    }
    let mut members = if thread.channel.is_some() {
        actor.ask(ChannelBotsQuery { thread: thread.id, viewer: viewer.clone() }).await?.users
    } else {
        thread.participants.into_iter().map(|member| member.user).collect()
    };
    members.retain(|user| user != viewer);
    let query = |users| BotCommandsQuery { users, name: name.clone() };
    let mut commands = Vec::new();
    for answer in actor.router.ask_grouped(members, Slot::of_user, query, actor.deadline).await {
        commands.extend(answer?.commands);
    }
    commands.sort_unstable_by(|a, b| (&a.command.name, &a.bot).cmp(&(&b.command.name, &b.bot)));
    commands.truncate(COMMANDS_LISTED_MAX);
    Ok(commands)
}

/// Returns a list that includes every command of a thread with one of these names.
pub(crate) async fn named(
    actor: Actor<'_>,
    thread: ThreadId,
    names: BTreeSet<String>,
) -> Result<Vec<OfferedCommand>, Refusal> {
    if names.len() > 1 {
        let all = offered(actor, thread, None).await?;
        if all.len() < COMMANDS_LISTED_MAX {
            return Ok(all);
        }
    }
    // A full list may be truncated. The list for one name never is, because a thread has fewer members than the limit.
    Ok(try_join_all(names.into_iter().map(|name| offered(actor, thread, Some(name)))).await?.concat())
}

/// Returns the shortest text that invokes `command` in a thread that offers `all`.
#[must_use]
pub fn invocation_of(all: &[OfferedCommand], command: &OfferedCommand) -> String {
    let name = &command.command.name;
    let rivals = || all.iter().filter(|other| other.command.name == *name && other.bot != command.bot);
    if rivals().all(|rival| command.has_api_key && !rival.has_api_key) {
        return format!("/{name}");
    }
    // A user id takes precedence over a username that is spelled the same.
    let username = command.username.as_deref().filter(|username| rivals().all(|it| it.bot.local() != *username));
    format!("/{name}@{}", username.unwrap_or(command.bot.local()))
}

/// Returns the bot that an invocation is for, or `None` if the message is ordinary text.
///
/// # Errors
/// The invocation does not select exactly one bot.
pub fn resolve(all: &[OfferedCommand], invocation: &Invocation<'_>) -> Result<Option<UserId>, Refusal> {
    let mut named: Vec<&OfferedCommand> = all.iter().filter(|it| it.command.name == invocation.name).collect();
    if let Some(bot) = invocation.bot {
        let folded = bot.to_lowercase();
        let by_id = named.iter().find(|it| it.bot.local() == bot);
        let by_username = || named.iter().find(|it| it.username.as_ref().is_some_and(|it| it.to_lowercase() == folded));
        return Ok(by_id.or_else(by_username).map(|it| it.bot.clone()));
    }
    if named.iter().any(|it| it.has_api_key) {
        named.retain(|it| it.has_api_key);
    }
    if named.len() <= 1 {
        return Ok(named.first().map(|it| it.bot.clone()));
    }
    let choices: Vec<String> = named.iter().take(CHOICES_MAX).map(|it| invocation_of(all, it)).collect();
    let detail = format!("starts with a command that several bots have; use {}", choices.join(" or "));
    Err(Refusal { field: Some("content".to_owned()), ..Refusal::new(ErrorCode::InvalidRequest, detail) })
}

/// Whether only this bot may see the arguments of its commands.
#[must_use]
pub fn is_private(all: &[OfferedCommand], bot: &UserId) -> bool {
    all.iter().any(|it| it.bot == *bot && it.is_private)
}

/// Records for 24 hours that the invocation `id` is about to be sent, so that no node sends it again.
///
/// # Errors
/// [`ErrorCode::IdempotencyKeyReused`] if it is already recorded; the shard's refusal.
pub async fn claim(actor: Actor<'_>, thread: ThreadId, id: CommandId) -> Result<(), Refusal> {
    // With a random hash, only the router's retries of this call count as the same request.
    let header = CommandHeader { id, retention: Retention::Keyed, body_hash: rand::random(), bearer: None };
    match actor.router.run_at(Slot::of_thread(thread), header, ClaimKey {}, actor.deadline).await {
        Err(refusal) if refusal.code == ErrorCode::IdempotencyKeyReused => {
            Err(Refusal::new(refusal.code, "An earlier request with this key may have run the command."))
        }
        result => result.map(drop),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn all() -> Vec<OfferedCommand> {
        let offered = |(name, bot, username): (&str, &str, Option<&str>)| OfferedCommand {
            bot: UserId::new(bot).unwrap(),
            username: username.map(str::to_owned),
            command: BotCommand { name: name.to_owned(), description: None, usage: None },
            has_api_key: bot == "key",
            is_private: false,
        };
        [
            ("build", "u1", Some("CI")),
            ("page", "key", None),
            ("page", "ops", None),
            ("go", "u1", Some("CI")),
            ("go", "ops", None),
            ("go", "u3", Some("ops")),
        ]
        .map(offered)
        .into()
    }

    fn bot_of(text: &str) -> Result<Option<String>, Refusal> {
        Ok(resolve(&all(), &Invocation::parse(text).unwrap())?.map(|bot| bot.to_string()))
    }

    #[test]
    fn a_shared_name_needs_a_bot_and_an_unknown_name_is_ordinary_text() {
        for (text, bot) in [("/build x", Some("u1")), ("/go@ci", Some("u1")), ("/shrug", None), ("/build@ops", None)] {
            assert_eq!(bot_of(text).unwrap().as_deref(), bot, "{text}");
        }
        for (text, bot) in [("/page", "key"), ("/page@ops", "ops")] {
            assert_eq!(bot_of(text).unwrap().as_deref(), Some(bot), "{text}");
        }
        assert!(bot_of("/go").unwrap_err().detail.ends_with("use /go@CI or /go@ops or /go@u3"));
    }

    #[test]
    fn every_suggestion_invokes_its_own_bot() {
        let all = all();
        for command in &all {
            assert_eq!(bot_of(&invocation_of(&all, command)), Ok(Some(command.bot.to_string())));
        }
    }
}
