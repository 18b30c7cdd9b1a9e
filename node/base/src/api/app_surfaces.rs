//! The JSON of what a Slack app shows besides messages and forms: its Home tab, shortcuts and assistant threads.
//!
//! Owns: their members and frames, and with them their schemas.
//! Must not know: who receives them.

#![allow(missing_docs, reason = "doc comments here are API descriptions, and most members are described by their type")]

use super::frames::Kind;
use super::time::Rfc3339;
use messenger_proto::ids::{MessageId, ThreadId, UserId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub enum ShortcutType {
    Global,
    Message,
}

/// An action of an app. Offer a `message` shortcut in the menu of a message, and a `global` one in the composer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "AppShortcut")]
pub struct Shortcut {
    pub r#type: ShortcutType,
    pub callback_id: String,
    pub name: String,
    pub description: Option<String>,
}

/// A message that an assistant suggests. Display `title`, and send `message` if the user selects it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SuggestedPrompt {
    pub title: String,
    pub message: String,
}

impl SuggestedPrompt {
    /// The maximum number of prompts that are suggested together.
    pub const COUNT_MAX: usize = 4;

    /// Whether neither text is blank or too long.
    #[must_use]
    pub fn is_valid(&self) -> bool {
        let fits = |text: &str, max: usize| !text.trim().is_empty() && text.chars().count() <= max;
        fits(&self.title, super::card::LABEL_MAX) && fits(&self.message, super::card::INPUT_MAX)
    }
}

/// An app has published a new Home tab for you. If you display it, read it again. This frame is not replayed.
#[derive(Serialize, JsonSchema)]
#[serde(tag = "t", rename(serialize = "app_home"))]
pub struct AppHomeFrame<'a> {
    pub bot_id: &'a UserId,
}

impl Kind for AppHomeFrame<'_> {
    const T: &'static str = "app_home";
}

/// An app suggests messages for your 1:1 with it, outside any reply thread. They replace its earlier ones. This frame is not replayed.
#[derive(Serialize, JsonSchema)]
#[serde(tag = "t", rename(serialize = "app_prompts"))]
pub struct AppPromptsFrame<'a> {
    pub thread_id: ThreadId,
    pub bot_id: &'a UserId,
    /// Their heading.
    pub title: Option<&'a str>,
    pub prompts: &'a [SuggestedPrompt],
}

impl Kind for AppPromptsFrame<'_> {
    const T: &'static str = "app_prompts";
}

/// The changed parts of an assistant thread.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct AssistantUpdate {
    /// What the app is doing. An empty text, the app's next reply or the passing of 2 minutes clears it.
    pub status: Option<String>,
    /// With `status`, texts to display in turn instead of it.
    pub loading_messages: Vec<String>,
    /// The title of the reply thread.
    pub title: Option<String>,
    /// Offer them until the user's next reply.
    pub prompts: Option<Vec<SuggestedPrompt>>,
    /// With `prompts`, their heading.
    pub prompts_title: Option<String>,
}

/// An app has set the status, title or suggested prompts of a reply thread. A null member is unchanged. This frame is not replayed.
#[derive(Serialize, JsonSchema)]
#[serde(tag = "t", rename(serialize = "assistant"))]
pub struct AssistantFrame<'a> {
    pub thread_id: ThreadId,
    pub root_id: MessageId,
    pub bot_id: &'a UserId,
    #[serde(flatten)]
    pub update: AssistantUpdate,
    pub at: Rfc3339,
}

impl Kind for AssistantFrame<'_> {
    const T: &'static str = "assistant";
}
