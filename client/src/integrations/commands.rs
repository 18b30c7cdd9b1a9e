//! Slash commands.
//!
//! Owns: registering a bot's commands, and listing those of a thread.
//! Must not know: how a command is invoked; it is a readable message that starts with [`ThreadCommand::invocation`].

use crate::call::{Call, from_json, to_json};
use crate::error::ClientError;
use crate::rest::Rest;
use crate::text::shown;
use http::Method;
use messenger_proto::ids::{ThreadId, UserId};
use serde::{Deserialize, Serialize};

const OWN_COMMANDS: &str = "/v1/users/me/commands";

/// A command that a bot handles.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SlashCommand {
    /// Up to 32 lowercase letters, digits, `_` and `-`, without the slash.
    pub name: String,
    /// What the command does, in up to 200 bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// A hint for the arguments, in up to 100 bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub usage: Option<String>,
}

impl SlashCommand {
    /// A command without a description.
    #[must_use]
    pub fn new(name: impl Into<String>) -> Self {
        Self { name: name.into(), description: None, usage: None }
    }
}

/// A command that the user can invoke in a thread.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ThreadCommand {
    /// The command as its bot registered it.
    #[serde(flatten)]
    pub command: SlashCommand,
    /// The bot that handles it.
    #[serde(with = "shown")]
    pub bot_id: UserId,
    /// The start of a message that invokes it: `/deploy`, or `/deploy@helper` if two bots use the name.
    pub invocation: String,
}

#[derive(Serialize, Deserialize)]
struct Commands<T> {
    commands: T,
}

impl Rest {
    /// Replaces the user's commands, and returns them as stored. The maximum is 50.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn set_commands(&self, commands: &[SlashCommand]) -> Result<Vec<SlashCommand>, ClientError> {
        let call = Call::new(Method::PUT, OWN_COMMANDS).body(to_json(&Commands { commands })?);
        from_json::<Commands<_>>(&self.call(call).await?).map(|list| list.commands)
    }

    /// Returns the commands that the user has registered.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn commands(&self) -> Result<Vec<SlashCommand>, ClientError> {
        self.read::<Commands<_>>(OWN_COMMANDS.into()).await.map(|list| list.commands)
    }

    /// Returns the commands of a thread's other members, sorted by name. An encrypted thread has none.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn thread_commands(&self, thread: ThreadId) -> Result<Vec<ThreadCommand>, ClientError> {
        self.read::<Commands<_>>(format!("/v1/threads/{thread}/commands")).await.map(|list| list.commands)
    }
}
