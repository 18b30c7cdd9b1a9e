//! The interactive elements of cards and forms.
//!
//! Owns: their JSON and schema.
//! Must not know: which elements are allowed where, or how an interaction is delivered.

use super::{ID_MAX, INPUT_MAX, LABEL_MAX, OPTIONS_MAX, URL_MAX, VALUE_MAX};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A control. Numbers, and texts other than times, are only for the inputs of forms. Skip a type that you do not know.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "type", rename_all = "snake_case")]
#[schemars(rename = "CardElement")]
pub enum Element {
    /// A button.
    Button(Button),
    /// A choice among options.
    Menu(Menu),
    /// A text field.
    Text(TextInput),
    /// A number field.
    Number(NumberInput),
    /// A date field.
    Date(DateInput),
    /// A field for an instant, which the user enters in local time.
    DateTime(DateInput),
    /// A choice of users or conversations.
    Picker(Picker),
}

impl Element {
    /// The element's id.
    #[must_use]
    pub fn id(&self) -> &str {
        match self {
            Self::Button(Button { id, .. })
            | Self::Menu(Menu { id, .. })
            | Self::Text(TextInput { id, .. })
            | Self::Number(NumberInput { id, .. })
            | Self::Date(DateInput { id, .. })
            | Self::DateTime(DateInput { id, .. })
            | Self::Picker(Picker { id, .. }) => id,
        }
    }

    pub(super) fn id_mut(&mut self) -> &mut String {
        match self {
            Self::Button(Button { id, .. })
            | Self::Menu(Menu { id, .. })
            | Self::Text(TextInput { id, .. })
            | Self::Number(NumberInput { id, .. })
            | Self::Date(DateInput { id, .. })
            | Self::DateTime(DateInput { id, .. })
            | Self::Picker(Picker { id, .. }) => id,
        }
    }
}

/// A button.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CardButton")]
pub struct Button {
    /// Unique within the block. The server assigns one if it is omitted.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = ID_MAX))]
    pub id: String,
    /// Plain text.
    #[schemars(length(min = 1, max = LABEL_MAX))]
    pub label: String,
    /// Sent to the bot with a click. Every reader of the message can see it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = VALUE_MAX))]
    pub value: Option<String>,
    /// Omitted for a neutral button.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub style: Option<ButtonStyle>,
    /// An `http`, `https` or `mailto` URL that a click opens.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = URL_MAX))]
    pub url: Option<String>,
    /// A question that the user must confirm first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub confirm: Option<Confirm>,
}

/// The emphasis of a button.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "CardEmphasis")]
#[allow(missing_docs, reason = "documented variants would turn the schema into a union")]
pub enum ButtonStyle {
    Primary,
    Danger,
}

/// A confirmation dialog. Its texts are plain.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CardConfirmation")]
pub struct Confirm {
    /// The heading.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = LABEL_MAX))]
    pub title: Option<String>,
    /// The question.
    #[schemars(length(min = 1, max = VALUE_MAX))]
    pub text: String,
    /// The label of the button that continues.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = LABEL_MAX))]
    pub confirm_label: Option<String>,
    /// The label of the button that cancels.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = LABEL_MAX))]
    pub cancel_label: Option<String>,
    /// The action is destructive.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub danger: bool,
}

/// A choice of one or several options.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CardMenu")]
pub struct Menu {
    /// Unique within the block. The server assigns one if it is omitted.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = ID_MAX))]
    pub id: String,
    /// Their values must be distinct.
    #[schemars(length(min = 1, max = OPTIONS_MAX))]
    pub options: Vec<MenuOption>,
    /// Omitted for a drop-down list.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub style: Option<MenuStyle>,
    /// Several options can be chosen. Implied by `checkboxes`, and not allowed with the other styles.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub multiple: bool,
    /// The values that are chosen at first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub initial: Vec<String>,
    /// With `multiple`, the maximum number of chosen options.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = OPTIONS_MAX))]
    pub max_selected: Option<u32>,
    /// Shown while nothing is entered or chosen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = LABEL_MAX))]
    pub placeholder: Option<String>,
    /// A question that the user must confirm first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub confirm: Option<Confirm>,
}

/// How the options of a menu are displayed. `feedback` has two options: a thumb up, then a thumb down.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "CardMenuLayout")]
#[allow(missing_docs, reason = "documented variants would turn the schema into a union")]
pub enum MenuStyle {
    Overflow,
    Checkboxes,
    Radio,
    Feedback,
}

/// An option of a menu.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CardOption")]
pub struct MenuOption {
    /// Plain text.
    #[schemars(length(min = 1, max = LABEL_MAX))]
    pub label: String,
    /// Sent to the bot if the option is chosen.
    #[schemars(length(min = 1, max = VALUE_MAX))]
    pub value: String,
    /// Plain text below the label.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = LABEL_MAX))]
    pub description: Option<String>,
    /// In an `overflow` menu, an `http`, `https` or `mailto` URL that the option opens.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = URL_MAX))]
    pub url: Option<String>,
}

/// A text field.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CardTextInput")]
pub struct TextInput {
    /// Unique within the block. The server assigns one if it is omitted.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = ID_MAX))]
    pub id: String,
    /// The text may have several lines.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub multiline: bool,
    /// Omitted for any text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub format: Option<TextFormat>,
    /// The text at first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = INPUT_MAX))]
    pub initial: Option<String>,
    /// Shown while nothing is entered or chosen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = LABEL_MAX))]
    pub placeholder: Option<String>,
    /// In characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(max = INPUT_MAX))]
    pub min_length: Option<u32>,
    /// In characters. The default is 3,000.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = INPUT_MAX))]
    pub max_length: Option<u32>,
}

/// The format of a text field. A time is `HH:MM`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "CardTextKind")]
#[allow(missing_docs, reason = "documented variants would turn the schema into a union")]
pub enum TextFormat {
    Email,
    Url,
    Time,
}

/// A number field. Numbers are strings in decimal notation.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CardNumberInput")]
pub struct NumberInput {
    /// Unique within the block. The server assigns one if it is omitted.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = ID_MAX))]
    pub id: String,
    /// The number may have a fraction.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub decimal: bool,
    /// The number at first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub initial: Option<String>,
    /// The lowest allowed number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub min: Option<String>,
    /// The highest allowed number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max: Option<String>,
    /// Shown while nothing is entered or chosen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = LABEL_MAX))]
    pub placeholder: Option<String>,
}

/// A date field.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CardDateInput")]
pub struct DateInput {
    /// Unique within the block. The server assigns one if it is omitted.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = ID_MAX))]
    pub id: String,
    /// The initial value: `YYYY-MM-DD` for `date`, and `YYYY-MM-DDTHH:MM:SSZ` for `date_time`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub initial: Option<String>,
    /// Shown while nothing is entered or chosen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = LABEL_MAX))]
    pub placeholder: Option<String>,
}

/// A choice of users or conversations. Its values are user ids or thread ids.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CardPicker")]
pub struct Picker {
    /// Unique within the block. The server assigns one if it is omitted.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = ID_MAX))]
    pub id: String,
    /// What the user chooses from.
    pub source: PickerSource,
    /// Several values can be chosen.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub multiple: bool,
    /// The ids that are chosen at first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = OPTIONS_MAX))]
    pub initial: Vec<String>,
    /// In an input without `initial`, the form's thread is chosen at first if the source includes it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub default_to_current: bool,
    /// With `multiple`, the maximum number of values.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = OPTIONS_MAX))]
    pub max_selected: Option<u32>,
    /// Shown while nothing is chosen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = LABEL_MAX))]
    pub placeholder: Option<String>,
    /// A question that the user must confirm first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub confirm: Option<Confirm>,
}

/// `channels` are the public channels. `conversations` adds the user's private channels and server-readable groups.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "CardPickerKind")]
#[allow(missing_docs, reason = "documented variants would turn the schema into a union")]
pub enum PickerSource {
    Users,
    Channels,
    Conversations,
}
