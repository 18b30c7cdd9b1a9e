//! Slash commands, cards, interactions, and requests to routes that have no dedicated call.
//!
//! Owns: their exported records and calls.
//! Must not know: what a command or a route does.

use crate::client::Client;
use crate::convert::{convert_all, parse};
use crate::error::{Result, SdkError};
use messenger_client::{integrations, messenger as rust};

/// A slash command in a message.
#[derive(uniffi::Record)]
pub struct Command {
    /// In lowercase, without the slash.
    pub name: String,
    /// The name after `@`, if the command addresses one bot.
    pub bot: Option<String>,
    pub arguments: String,
}

impl From<rust::Command> for Command {
    fn from(command: rust::Command) -> Self {
        Self { name: command.name, bot: command.bot, arguments: command.arguments }
    }
}

/// A command that a bot offers.
#[derive(uniffi::Record)]
pub struct SlashCommand {
    pub name: String,
    #[uniffi(default = None)]
    pub description: Option<String>,
    /// A hint for the arguments.
    #[uniffi(default = None)]
    pub usage: Option<String>,
}

impl From<SlashCommand> for integrations::SlashCommand {
    fn from(it: SlashCommand) -> Self {
        let mut command = Self::new(it.name);
        command.description = it.description;
        command.usage = it.usage;
        command
    }
}

/// A command that is available in a thread.
#[derive(uniffi::Record)]
pub struct ThreadCommand {
    pub command: SlashCommand,
    pub bot_id: String,
    /// The text with which a message must start to invoke it.
    pub invocation: String,
}

impl From<integrations::ThreadCommand> for ThreadCommand {
    fn from(it: integrations::ThreadCommand) -> Self {
        let integrations::SlashCommand { name, description, usage, .. } = it.command;
        Self {
            command: SlashCommand { name, description, usage },
            bot_id: it.bot_id.to_string(),
            invocation: it.invocation,
        }
    }
}

pub(crate) fn parse_card(json: &str) -> Result<serde_json::Value> {
    serde_json::from_str(json).map_err(|error| SdkError::invalid(format!("the card is not JSON: {error}")))
}

#[uniffi::export]
impl Client {
    /// Replaces the commands that this bot offers.
    pub async fn set_commands(&self, commands: Vec<SlashCommand>) -> Result<()> {
        let commands = convert_all(commands);
        self.call(|messenger| async move { Ok(messenger.set_commands(&commands).await?) }).await
    }

    /// Lists the commands of the bots in a thread.
    pub async fn thread_commands(&self, thread: String) -> Result<Vec<ThreadCommand>> {
        self.call(|messenger| async move { Ok(convert_all(messenger.thread_commands(parse(&thread)?).await?)) }).await
    }

    /// Returns the command in a message, if it invokes one that this bot has registered.
    pub async fn registered_command(&self, thread: String, id: String) -> Result<Option<Command>> {
        let (thread, id) = (parse(&thread)?, parse(&id)?);
        let stored = self.call_blocking(move |messenger| Ok(messenger.stored_message(thread, id)?)).await?;
        self.call(move |messenger| async move {
            let message = if stored.is_some() { stored } else { messenger.message(thread, id).await? };
            let Some(message) = message else { return Ok(None) };
            Ok(messenger.command(&message).await?.map(Command::from))
        })
        .await
    }

    /// Fails unless plain text may be sent to a thread.
    pub async fn require_readable(&self, thread: String) -> Result<()> {
        let thread = parse(&thread)?;
        self.call(move |messenger| async move { Ok(messenger.require_readable(thread).await?) }).await
    }

    /// Replaces the text and the card of one of the user's messages.
    pub async fn edit_card(
        &self,
        thread: String,
        id: String,
        text: String,
        card_json: String,
        reason: Option<String>,
    ) -> Result<()> {
        let (thread, id, card) = (parse(&thread)?, parse(&id)?, parse_card(&card_json)?);
        self.call(move |messenger| async move {
            Ok(messenger.edit_card(thread, id, &text, &card, reason.as_deref()).await?)
        })
        .await
    }

    /// Waits for an `interaction` frame, independently of events, and returns its JSON.
    pub async fn next_interaction(&self) -> Result<String> {
        self.call(|messenger| async move { Ok(messenger.next_interaction().await?.to_string()) }).await
    }

    /// Sends an authenticated request and retries it under one idempotency key. Returns JSON, which is `null` for an empty response.
    pub async fn request(&self, method: String, path: String, body_json: Option<String>) -> Result<String> {
        let body = body_json.as_deref().map(serde_json::from_str::<serde_json::Value>).transpose();
        let body = body.map_err(|error| SdkError::invalid(format!("the body is not JSON: {error}")))?;
        self.call(|messenger| async move { Ok(messenger.request(&method, &path, body.as_ref()).await?.to_string()) })
            .await
    }
}
