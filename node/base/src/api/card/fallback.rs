//! The text of a card, for clients that do not display cards, and for search and notifications.
//!
//! Owns: what each block contributes to that text.
//! Must not know: whether the sender supplied a text.
//! Invariants: the text is never empty, and is shorter than the card's JSON, so it fits in a message.

use super::{Block, Card, Element, Field, Picture, flattened};

/// The text of a card that has none.
const NO_TEXT: &str = "(card)";

fn joined(parts: impl IntoIterator<Item = String>, separator: &str) -> String {
    parts.into_iter().filter(|part| !part.trim().is_empty()).collect::<Vec<_>>().join(separator)
}

fn linked(label: &str, url: &str) -> String {
    if label.trim().is_empty() { url.to_owned() } else { format!("{label} ({url})") }
}

fn of_picture(picture: &Picture) -> String {
    picture.url.as_deref().map_or_else(|| picture.alt.clone(), |url| linked(&picture.alt, url))
}

fn of_field(field: &Field) -> String {
    joined([field.title.clone().unwrap_or_default(), field.text.clone()], ": ")
}

fn of_element(element: &Element) -> String {
    let labeled = |label: &str, url: Option<&str>| url.map_or_else(|| format!("[{label}]"), |url| linked(label, url));
    match element {
        Element::Button(button) => labeled(&button.label, button.url.as_deref()),
        Element::Menu(menu) => {
            let options = menu.options.iter().map(|option| labeled(&option.label, option.url.as_deref()));
            joined(menu.placeholder.clone().into_iter().chain(options), " ")
        }
        Element::Text(_) | Element::Number(_) | Element::Date(_) | Element::DateTime(_) | Element::Picker(_) => {
            String::new()
        }
    }
}

fn of_block(block: &Block) -> String {
    match block {
        Block::Header(header) => header.text.clone(),
        Block::Section(section) => {
            let texts = section.text.clone().into_iter().chain(section.fields.iter().map(of_field));
            joined(
                texts.chain(section.picture.iter().map(of_picture)).chain(section.accessory.iter().map(of_element)),
                "\n",
            )
        }
        Block::Picture(block) => joined([block.title.clone().unwrap_or_default(), of_picture(&block.picture)], "\n"),
        Block::Context(context) => {
            let icons = context.items.iter().filter_map(|item| item.picture.as_ref()).map(|icon| icon.alt.clone());
            joined(icons.chain(context.items.iter().filter_map(|item| item.text.clone())), " ")
        }
        Block::Actions(actions) => joined(actions.elements.iter().map(of_element), " "),
        Block::Divider(_) | Block::Group(_) | Block::Input(_) => String::new(),
    }
}

impl Card {
    /// The card's texts, labels and links, with one block on each line.
    #[must_use]
    pub fn fallback(&self) -> String {
        let text = joined(flattened(&self.blocks).map(of_block), "\n");
        if text.is_empty() { NO_TEXT.to_owned() } else { text }
    }

    /// The text to store with the card: the sender's, unless it is missing or blank.
    #[must_use]
    pub fn text_or_fallback(&self, text: Option<String>) -> String {
        text.filter(|text| !text.trim().is_empty()).unwrap_or_else(|| self.fallback())
    }
}
