//! The Home tab, the shortcuts and the assistant in a manifest.
//!
//! Owns: reading them, and their limits.
//! Must not know: how they are displayed or invoked.
//! Invariants: a malformed part is omitted with a warning and is never an error, because earlier releases accepted it.

use super::manifest::shortened;
use messenger_base::api::app_surfaces::{Shortcut, SuggestedPrompt};
use serde::{Deserialize, Serialize};
use serde_json::Value;

const SHORTCUTS_MAX: usize = 10;
/// The maximum length of a shortcut's name, id and description, in bytes.
const SHORTCUT_TEXT_MAX: usize = 255;

/// These members of a manifest's `features`, in Slack's layout.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Surfaces {
    #[serde(skip_serializing_if = "Option::is_none")]
    app_home: Option<HomeSettings>,
    /// The global and message shortcuts.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub shortcuts: Vec<Shortcut>,
    /// Present if the app's direct messages are assistant threads.
    #[serde(rename = "assistant_view", skip_serializing_if = "Option::is_none")]
    pub assistant: Option<Assistant>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct HomeSettings {
    home_tab_enabled: bool,
}

/// The settings of an assistant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assistant {
    /// What it does.
    #[serde(rename = "assistant_description")]
    pub description: Option<String>,
    /// The prompts of a new thread, until the app sets others.
    pub suggested_prompts: Vec<SuggestedPrompt>,
}

/// The valid items among the first `max` of a list. `needs` describes a valid item.
fn valid_items<T>(
    (path, list): (&str, &Value),
    (max, needs): (usize, &str),
    warnings: &mut Vec<String>,
    read: impl Fn(&Value, &[T]) -> Option<T>,
) -> Vec<T> {
    if !list.is_null() && list.as_array().is_none_or(|items| items.len() > max) {
        warnings.push(format!("features.{path} must be a list of up to {max} items. The rest was omitted."));
    }
    let mut valid: Vec<T> = Vec::new();
    for (index, item) in list.as_array().into_iter().flatten().take(max).enumerate() {
        match read(item, &valid) {
            Some(item) => valid.push(item),
            None => warnings.push(format!("features.{path}[{index}] was omitted. It needs {needs}.")),
        }
    }
    valid
}

fn shortcut(item: &Value, earlier: &[Shortcut]) -> Option<Shortcut> {
    let mut shortcut = Shortcut::deserialize(item).ok()?;
    shortcut.name = shortened(Some(&shortcut.name), SHORTCUT_TEXT_MAX)?;
    shortcut.description = shortened(shortcut.description.as_deref(), SHORTCUT_TEXT_MAX);
    let is_new = earlier.iter().all(|it| it.r#type != shortcut.r#type || it.callback_id != shortcut.callback_id);
    (is_new && (1..=SHORTCUT_TEXT_MAX).contains(&shortcut.callback_id.len())).then_some(shortcut)
}

fn assistant(view: &Value, warnings: &mut Vec<String>) -> Assistant {
    let suggested_prompts = valid_items(
        ("assistant_view.suggested_prompts", &view["suggested_prompts"]),
        (SuggestedPrompt::COUNT_MAX, "a title of up to 300 characters and a message of up to 3000"),
        warnings,
        |item, _| SuggestedPrompt::deserialize(item).ok().filter(SuggestedPrompt::is_valid),
    );
    Assistant { description: shortened(view["assistant_description"].as_str(), 512), suggested_prompts }
}

impl Surfaces {
    /// Removes these members from a manifest, and returns their valid parts.
    pub(super) fn take(manifest: &mut Value, warnings: &mut Vec<String>) -> Self {
        let Some(features) = manifest.get_mut("features").and_then(Value::as_object_mut) else {
            return Self::default();
        };
        let [home, shortcuts, view] =
            ["app_home", "shortcuts", "assistant_view"].map(|name| features.remove(name).unwrap_or_default());
        let needs = "a name, a distinct callback_id, and the type global or message";
        Self {
            app_home: (home["home_tab_enabled"] == true).then_some(HomeSettings { home_tab_enabled: true }),
            shortcuts: valid_items(("shortcuts", &shortcuts), (SHORTCUTS_MAX, needs), warnings, shortcut),
            assistant: view.is_object().then(|| assistant(&view, warnings)),
        }
    }

    /// Whether the app has a Home tab.
    #[must_use]
    pub fn has_home(&self) -> bool {
        self.app_home.as_ref().is_some_and(|home| home.home_tab_enabled)
    }
}
