//! Validation of cards and forms.
//!
//! Owns: the rules that the types do not express, the path of a problem, and the assignment of missing ids.
//! Must not know: where a card came from.
//! Invariants: assigned ids depend only on the card, so a retried request has the same JSON.

use super::locate::explain;
use super::values::number;
use super::{
    BLOCKS_MAX, Block, Button, Card, Confirm, ELEMENTS_MAX, Element, FIELDS_MAX, Form, Group, ID_MAX, INPUT_MAX,
    ITEMS_MAX, LABEL_MAX, Menu, MenuStyle, NumberInput, OPTIONS_MAX, Picture, Section, TextFormat, TextInput, URL_MAX,
    VALUE_MAX, flattened,
};
use messenger_proto::asset::AssetId;
use messenger_proto::card::CARD_BYTES_MAX;
use serde::de::DeserializeOwned;
use std::collections::BTreeSet;
use std::fmt;

/// Longer JSON is rejected before it is parsed. Escapes and indentation fit within it.
const SOURCE_MAX: usize = 8 * CARD_BYTES_MAX;

/// Why a card or form is rejected.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Invalid {
    /// The location of the problem, such as `blocks[2].text`. Empty for the whole card or form.
    pub path: String,
    /// A predicate for the path, such as `must not be empty`.
    pub problem: String,
}

impl Invalid {
    /// A problem at a path.
    #[must_use]
    pub fn new(path: impl Into<String>, problem: impl Into<String>) -> Self {
        Self { path: path.into(), problem: problem.into() }
    }

    /// The same problem, located within `parent`.
    #[must_use]
    pub fn under(self, parent: &str) -> Self {
        let dot = if self.path.is_empty() { "" } else { "." };
        Self { path: format!("{parent}{dot}{}", self.path), ..self }
    }
}

impl fmt::Display for Invalid {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} {}", if self.path.is_empty() { "the content" } else { &self.path }, self.problem)
    }
}

impl std::error::Error for Invalid {}

type Checked = Result<(), Invalid>;

/// Whether a text is an `http` or `https` URL that a card may contain.
#[must_use]
pub fn is_web_url(url: &str) -> bool {
    let rest = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"));
    has_plain_characters(url) && rest.is_some_and(|rest| rest.starts_with(|c: char| c.is_alphanumeric() || c == '['))
}

/// Whether a text is a URL that a button or an option may open.
#[must_use]
pub fn is_link(url: &str) -> bool {
    is_web_url(url) || (url.starts_with("mailto:") && has_plain_characters(url))
}

fn has_plain_characters(url: &str) -> bool {
    url.len() <= URL_MAX && !url.contains(|c: char| c.is_control() || c.is_whitespace() || matches!(c, '"' | '\\'))
}

pub(super) fn deserialize<T: DeserializeOwned>(json: &str) -> Result<T, Invalid> {
    size(json, SOURCE_MAX)?;
    require(json.trim_start().starts_with('{'), "", "must be an object")?;
    let mut parser = serde_json::Deserializer::from_str(json);
    let parsed = serde_path_to_error::deserialize(&mut parser).map_err(|failure| explain(json, &failure))?;
    require(parser.end().is_ok(), "", "must be one JSON object")?;
    Ok(parsed)
}

pub(super) fn card(card: &mut Card) -> Checked {
    require(!card.blocks.is_empty(), "blocks", "must not be empty")?;
    all_blocks(&mut card.blocks, Parent::Card)?;
    size(&card.to_json(), CARD_BYTES_MAX)
}

pub(super) fn form(form: &mut Form) -> Checked {
    required("title", &form.title, LABEL_MAX)?;
    optional("submit_label", form.submit_label.as_deref(), LABEL_MAX)?;
    optional("close_label", form.close_label.as_deref(), LABEL_MAX)?;
    all_blocks(&mut form.blocks, Parent::Form)?;
    size(&form.to_json(), CARD_BYTES_MAX)
}

fn require(holds: bool, path: &str, problem: &str) -> Checked {
    if holds { Ok(()) } else { Err(Invalid::new(path, problem)) }
}

fn size(json: &str, max: usize) -> Checked {
    require(json.len() <= max, "", "must be at most 65536 bytes of JSON")
}

fn optional(path: &str, text: Option<&str>, max: usize) -> Checked {
    if text.is_some_and(|text| text.chars().count() > max) {
        return Err(Invalid::new(path, format!("must be at most {max} characters")));
    }
    Ok(())
}

fn required(path: &str, text: &str, max: usize) -> Checked {
    require(!text.trim().is_empty(), path, "must not be blank")?;
    optional(path, Some(text), max)
}

fn each<T>(
    name: &str,
    list: &mut [T],
    (min, max): (usize, usize),
    mut check: impl FnMut(&mut T) -> Checked,
) -> Checked {
    if !(min..=max).contains(&list.len()) {
        return Err(Invalid::new(name, format!("must have {min} to {max} elements")));
    }
    for (index, item) in list.iter_mut().enumerate() {
        check(item).map_err(|invalid| invalid.under(&format!("{name}[{index}]")))?;
    }
    Ok(())
}

/// The ids of one scope: the blocks of a card, or the elements of a block.
struct Ids {
    prefix: char,
    /// The ids that the sender chose, which are not assigned to others.
    given: BTreeSet<String>,
    seen: BTreeSet<String>,
    last: usize,
}

impl Ids {
    fn new<'a>(prefix: char, given: impl Iterator<Item = &'a str>) -> Self {
        Self { prefix, given: given.map(str::to_owned).collect(), seen: BTreeSet::new(), last: 0 }
    }

    fn check(&mut self, id: &mut String, is_needed: bool) -> Checked {
        while id.is_empty() && is_needed {
            self.last += 1;
            *id =
                Some(format!("{}{}", self.prefix, self.last)).filter(|id| !self.given.contains(id)).unwrap_or_default();
        }
        optional("id", Some(id.as_str()), ID_MAX)?;
        require(id.is_empty() || self.seen.insert(id.clone()), "id", "must be unique")
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Parent {
    Card,
    Group,
    Form,
}

fn all_blocks(blocks: &mut [Block], parent: Parent) -> Checked {
    require(
        flattened(blocks).count() <= BLOCKS_MAX,
        "blocks",
        "must have at most 100 blocks, including those in groups",
    )?;
    let mut ids = Ids::new('b', flattened(blocks).map(Block::id));
    each("blocks", blocks, (0, BLOCKS_MAX), |it| block(it, parent, &mut ids))
}

fn block(block: &mut Block, parent: Parent, ids: &mut Ids) -> Checked {
    let mut element_ids = Ids::new('e', block.elements().iter().map(Element::id));
    match block {
        Block::Header(header) => {
            ids.check(&mut header.id, false)?;
            required("text", &header.text, LABEL_MAX)
        }
        Block::Section(it) => {
            ids.check(&mut it.id, it.accessory.is_some())?;
            section(it, &mut element_ids)
        }
        Block::Picture(it) => {
            ids.check(&mut it.id, false)?;
            optional("title", it.title.as_deref(), VALUE_MAX)?;
            picture(Some(&it.picture))
        }
        Block::Context(context) => {
            ids.check(&mut context.id, false)?;
            each("items", &mut context.items, (1, ITEMS_MAX), |item| {
                require(has_text(item.text.as_deref()) || item.picture.is_some(), "", "must have text or a picture")?;
                picture(item.picture.as_ref())
            })
        }
        Block::Divider(divider) => ids.check(&mut divider.id, false),
        Block::Actions(actions) => {
            ids.check(&mut actions.id, true)?;
            each("elements", &mut actions.elements, (1, ELEMENTS_MAX), |it| action(it, &mut element_ids))
        }
        Block::Group(it) => {
            require(parent == Parent::Card, "type", "must not be group inside a group or a form")?;
            group(it, ids)
        }
        Block::Input(input) => {
            require(parent == Parent::Form, "type", "must not be input outside a form")?;
            ids.check(&mut input.id, true)?;
            required("label", &input.label, VALUE_MAX)?;
            optional("hint", input.hint.as_deref(), VALUE_MAX)?;
            require(!matches!(input.element, Element::Button(_)), "element.type", "must not be button")?;
            element(&mut input.element, &mut element_ids).map_err(|invalid| invalid.under("element"))
        }
    }
}

fn has_text(text: Option<&str>) -> bool {
    text.is_some_and(|text| !text.trim().is_empty())
}

fn section(section: &mut Section, element_ids: &mut Ids) -> Checked {
    let has_parts = !section.fields.is_empty() || section.accessory.is_some() || section.picture.is_some();
    require(has_parts || has_text(section.text.as_deref()), "", "must have text, fields, an accessory or a picture")?;
    each("fields", &mut section.fields, (0, FIELDS_MAX), |field| {
        require(has_text(Some(&field.text)) || has_text(field.title.as_deref()), "", "must have a title or text")?;
        optional("title", field.title.as_deref(), VALUE_MAX)
    })?;
    if let Some(accessory) = &mut section.accessory {
        action(accessory, element_ids).map_err(|invalid| invalid.under("accessory"))?;
    }
    picture(section.picture.as_ref())
}

fn group(group: &mut Group, ids: &mut Ids) -> Checked {
    let is_color = |color: &str| {
        color.strip_prefix('#').is_some_and(|hex| hex.len() == 6 && hex.bytes().all(|digit| digit.is_ascii_hexdigit()))
    };
    ids.check(&mut group.id, false)?;
    require(group.color.as_deref().is_none_or(is_color), "color", "must have the form #rrggbb")?;
    each("blocks", &mut group.blocks, (1, BLOCKS_MAX), |it| block(it, Parent::Group, ids))
}

fn picture(picture: Option<&Picture>) -> Checked {
    let Some(Picture { alt, url, attachment_id }) = picture else { return Ok(()) };
    optional("picture.alt", Some(alt.as_str()), VALUE_MAX)?;
    match (url, attachment_id) {
        (Some(url), None) => {
            require(is_web_url(url), "picture.url", "must be an http or https URL of at most 3000 bytes")
        }
        (None, Some(id)) => require(id.parse::<AssetId>().is_ok(), "picture.attachment_id", "must be the id of a file"),
        _ => Err(Invalid::new("picture", "must have exactly one of url and attachment_id")),
    }
}

/// Checks an element outside an input block.
fn action(action: &mut Element, ids: &mut Ids) -> Checked {
    let needs_input = match &*action {
        Element::Text(text) => text.format != Some(TextFormat::Time),
        other => matches!(other, Element::Number(_)),
    };
    require(!needs_input, "type", "must be button, menu, picker, date, date_time, or text with the format time")?;
    element(action, ids)
}

fn element(element: &mut Element, ids: &mut Ids) -> Checked {
    ids.check(element.id_mut(), true)?;
    let (placeholder, initial) = match element {
        Element::Button(it) => return button(it),
        Element::Menu(it) => {
            menu(it)?;
            (it.placeholder.clone(), it.initial.clone())
        }
        Element::Text(it) => {
            // An initial text may be an unfinished one, so it need not meet the field's own rules.
            text_input(it)?;
            (it.placeholder.clone(), Vec::new())
        }
        Element::Number(it) => {
            number_input(it)?;
            (it.placeholder.clone(), it.initial.iter().cloned().collect())
        }
        Element::Picker(it) => {
            max_selected(it.max_selected, it.multiple)?;
            confirm(it.confirm.as_ref())?;
            (it.placeholder.clone(), it.initial.clone())
        }
        Element::Date(it) | Element::DateTime(it) => (it.placeholder.clone(), it.initial.iter().cloned().collect()),
    };
    optional("placeholder", placeholder.as_deref(), LABEL_MAX)?;
    element.check_values(&initial).map_err(|problem| Invalid::new("initial", problem))
}

fn link(url: Option<&str>) -> Checked {
    require(url.is_none_or(is_link), "url", "must be an http, https or mailto URL of at most 3000 bytes")
}

fn button(button: &Button) -> Checked {
    required("label", &button.label, LABEL_MAX)?;
    optional("value", button.value.as_deref(), VALUE_MAX)?;
    link(button.url.as_deref())?;
    confirm(button.confirm.as_ref())
}

fn confirm(confirm: Option<&Confirm>) -> Checked {
    let Some(confirm) = confirm else { return Ok(()) };
    optional("confirm.title", confirm.title.as_deref(), LABEL_MAX)?;
    required("confirm.text", &confirm.text, VALUE_MAX)?;
    optional("confirm.confirm_label", confirm.confirm_label.as_deref(), LABEL_MAX)?;
    optional("confirm.cancel_label", confirm.cancel_label.as_deref(), LABEL_MAX)
}

fn max_selected(max: Option<u32>, multiple: bool) -> Checked {
    let is_allowed = |max: u32| multiple && (1..=OPTIONS_MAX).contains(&(max as usize));
    require(max.is_none_or(is_allowed), "max_selected", "must be 1 to 100, and requires multiple")
}

fn menu(menu: &mut Menu) -> Checked {
    menu.multiple |= menu.style == Some(MenuStyle::Checkboxes);
    let is_single = matches!(menu.style, Some(MenuStyle::Overflow | MenuStyle::Radio | MenuStyle::Feedback));
    require(!(menu.multiple && is_single), "multiple", "must be false with the styles overflow, radio and feedback")?;
    max_selected(menu.max_selected, menu.multiple)?;
    let is_complete = menu.style != Some(MenuStyle::Feedback) || menu.options.len() == 2;
    require(is_complete, "options", "must have 2 elements with the style feedback")?;
    let (mut values, has_links) = (BTreeSet::new(), menu.style == Some(MenuStyle::Overflow));
    each("options", &mut menu.options, (1, OPTIONS_MAX), |option| {
        required("label", &option.label, LABEL_MAX)?;
        required("value", &option.value, VALUE_MAX)?;
        require(values.insert(option.value.clone()), "value", "must be unique")?;
        optional("description", option.description.as_deref(), LABEL_MAX)?;
        require(has_links || option.url.is_none(), "url", "requires the style overflow")?;
        link(option.url.as_deref())
    })?;
    confirm(menu.confirm.as_ref())
}

fn text_input(input: &TextInput) -> Checked {
    let max = input.max_length.map_or(INPUT_MAX, |max| max as usize);
    require((1..=INPUT_MAX).contains(&max), "max_length", "must be 1 to 3000")?;
    require(
        input.min_length.is_none_or(|min| min as usize <= max),
        "min_length",
        "must not exceed the maximum length",
    )?;
    require(!(input.multiline && input.format.is_some()), "format", "must be omitted with multiline")?;
    optional("initial", input.initial.as_deref(), INPUT_MAX)
}

fn number_input(input: &NumberInput) -> Checked {
    let bound = |path: &str, text: Option<&str>| {
        text.map(|text| number(text).ok_or_else(|| Invalid::new(path, "must be a number"))).transpose()
    };
    let bounds = bound("min", input.min.as_deref())?.zip(bound("max", input.max.as_deref())?);
    require(bounds.is_none_or(|(min, max)| min <= max), "min", "must not exceed max")
}
