//! The blocks of cards and forms.
//!
//! Owns: their JSON and schema.
//! Must not know: which blocks are allowed where.

use super::{ELEMENTS_MAX, Element, FIELDS_MAX, ID_MAX, ITEMS_MAX, LABEL_MAX, URL_MAX, VALUE_MAX};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// One part of a card or form. Blocks are displayed from top to bottom. Skip a block whose type you do not know.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "type", rename_all = "snake_case")]
#[schemars(rename = "CardBlock")]
#[allow(clippy::large_enum_variant, reason = "most blocks are sections, which are the largest")]
pub enum Block {
    /// A heading.
    Header(Header),
    /// Text and fields.
    Section(Section),
    /// A large picture.
    Picture(PictureBlock),
    /// Small text and icons on one line.
    Context(Context),
    /// A horizontal rule.
    Divider(Divider),
    /// A row of buttons and menus.
    Actions(Actions),
    /// Blocks beside a colored bar. Only at the top level of a card.
    Group(Group),
    /// A labeled field. Only in a form.
    Input(Input),
}

impl Block {
    /// The block's id, which may be empty if the block has no elements.
    #[must_use]
    pub fn id(&self) -> &str {
        match self {
            Self::Header(Header { id, .. })
            | Self::Section(Section { id, .. })
            | Self::Picture(PictureBlock { id, .. })
            | Self::Context(Context { id, .. })
            | Self::Divider(Divider { id })
            | Self::Actions(Actions { id, .. })
            | Self::Group(Group { id, .. })
            | Self::Input(Input { id, .. }) => id,
        }
    }

    /// The block's own elements, without those of the blocks in a group.
    #[must_use]
    pub fn elements(&self) -> &[Element] {
        match self {
            Self::Section(section) => section.accessory.as_slice(),
            Self::Actions(actions) => &actions.elements,
            Self::Input(input) => std::slice::from_ref(&input.element),
            _ => &[],
        }
    }
}

/// A heading.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CardHeader")]
pub struct Header {
    /// Unique within the card or form.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = ID_MAX))]
    pub id: String,
    /// Plain text.
    #[schemars(length(min = 1, max = LABEL_MAX))]
    pub text: String,
}

/// Text and fields, with an optional element or small picture beside them. It must not be empty.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CardSection")]
pub struct Section {
    /// Unique within the card or form.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = ID_MAX))]
    pub id: String,
    /// Markdown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// Displayed in two columns below the text.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = FIELDS_MAX))]
    pub fields: Vec<Field>,
    /// A button, a menu, a picker, a date or a time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub accessory: Option<Element>,
    /// A thumbnail.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub picture: Option<Picture>,
}

/// A value with an optional title.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CardField")]
pub struct Field {
    /// Plain text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = VALUE_MAX))]
    pub title: Option<String>,
    /// Markdown.
    pub text: String,
    /// Uses both columns.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub wide: bool,
}

/// A large picture.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CardFigure")]
pub struct PictureBlock {
    /// Unique within the card or form.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = ID_MAX))]
    pub id: String,
    /// The picture.
    pub picture: Picture,
    /// Plain text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = VALUE_MAX))]
    pub title: Option<String>,
}

/// A picture, with exactly one of `url` and `attachment_id`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CardPictureSource")]
pub struct Picture {
    /// A description for users who cannot see the picture.
    #[schemars(length(max = VALUE_MAX))]
    pub alt: String,
    /// An `http` or `https` URL. Never load it in a client: display its copy from the message's `card_pictures`, or a link.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = URL_MAX))]
    pub url: Option<String>,
    /// The id of one of the message's attachments.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = ID_MAX))]
    pub attachment_id: Option<String>,
}

/// Small text and icons on one line.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CardContext")]
pub struct Context {
    /// Unique within the card or form.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = ID_MAX))]
    pub id: String,
    /// In reading order.
    #[schemars(length(min = 1, max = ITEMS_MAX))]
    pub items: Vec<ContextItem>,
}

/// An icon, a text, or both.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CardContextItem")]
pub struct ContextItem {
    /// Markdown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// An icon before the text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub picture: Option<Picture>,
}

/// A horizontal rule.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CardDivider")]
pub struct Divider {
    /// Unique within the card or form.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = ID_MAX))]
    pub id: String,
}

/// A row of buttons and menus.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CardActions")]
pub struct Actions {
    /// Unique within the card or form.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = ID_MAX))]
    pub id: String,
    /// Buttons, menus, pickers, dates and times.
    #[schemars(length(min = 1, max = ELEMENTS_MAX))]
    pub elements: Vec<Element>,
}

/// Blocks beside a colored bar.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CardGroup")]
pub struct Group {
    /// Unique within the card or form.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = ID_MAX))]
    pub id: String,
    /// The color of the bar, as `#rrggbb`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(pattern("^#[0-9a-fA-F]{6}$"))]
    pub color: Option<String>,
    /// Any blocks except groups and inputs.
    #[schemars(length(min = 1))]
    pub blocks: Vec<Block>,
}

/// A labeled field of a form.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CardInput")]
pub struct Input {
    /// Unique within the card or form.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = ID_MAX))]
    pub id: String,
    /// Plain text.
    #[schemars(length(min = 1, max = VALUE_MAX))]
    pub label: String,
    /// Plain text below the field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = VALUE_MAX))]
    pub hint: Option<String>,
    /// The form can be submitted without a value.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub optional: bool,
    /// Any element except a button.
    pub element: Element,
}
