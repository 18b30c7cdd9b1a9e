//! The values that a user may submit for an element.
//!
//! Owns: the rules for chosen options and ids, texts, numbers and dates.
//! Must not know: who submits them.
//! Invariants: a problem never quotes a value.

use super::{
    Element, INPUT_MAX, Input, Menu, NumberInput, OPTIONS_MAX, Picker, PickerSource, TextFormat, TextInput, is_web_url,
};
use messenger_proto::ids::{ThreadId, UserId};
use std::collections::BTreeSet;

/// The maximum length of a number, in bytes.
const NUMBER_MAX: usize = 40;

type Checked = Result<(), &'static str>;

fn require(holds: bool, problem: &'static str) -> Checked {
    if holds { Ok(()) } else { Err(problem) }
}

/// Parses a number in decimal notation, without an exponent.
pub(super) fn number(text: &str) -> Option<f64> {
    let digits = text.strip_prefix('-').unwrap_or(text);
    let is_decimal = text.len() <= NUMBER_MAX && digits.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
    text.parse().ok().filter(|_| is_decimal)
}

/// Whether a text has digits where the pattern has `0`, and otherwise equals it.
fn has_shape(text: &str, pattern: &str) -> bool {
    let fits = |(byte, expected): (u8, u8)| if expected == b'0' { byte.is_ascii_digit() } else { byte == expected };
    text.len() == pattern.len() && text.bytes().zip(pattern.bytes()).all(fits)
}

fn check_choice(menu: &Menu, values: &[String]) -> Checked {
    let max = if menu.multiple { menu.max_selected.map_or(menu.options.len(), |max| max as usize) } else { 1 };
    require(values.len() <= max, "has too many options")?;
    let is_offered = |value: &String| menu.options.iter().any(|option| option.value == *value);
    require(values.iter().all(is_offered), "must be among the options")?;
    require(values.iter().collect::<BTreeSet<_>>().len() == values.len(), "must not contain duplicates")
}

fn check_text(input: &TextInput, text: &str) -> Checked {
    let length = text.chars().count();
    require(length <= input.max_length.map_or(INPUT_MAX, |max| max as usize), "is too long")?;
    require(length >= input.min_length.map_or(0, |min| min as usize), "is too short")?;
    require(input.multiline || !text.contains(['\n', '\r']), "must be one line")?;
    match input.format {
        None => Ok(()),
        Some(TextFormat::Email) => {
            let has_parts = text.split_once('@').is_some_and(|(name, host)| !name.is_empty() && !host.is_empty());
            require(has_parts && !text.contains(char::is_whitespace), "must be an email address")
        }
        Some(TextFormat::Url) => require(is_web_url(text), "must be an http or https URL"),
        Some(TextFormat::Time) => {
            let is_time = text.split_once(':').is_some_and(|(hour, minute)| hour < "24" && minute < "60");
            require(has_shape(text, "00:00") && is_time, "must be a time of the form HH:MM")
        }
    }
}

fn check_number(input: &NumberInput, text: &str) -> Checked {
    let value = number(text).ok_or("must be a number")?;
    require(input.decimal || !text.contains('.'), "must be a whole number")?;
    require(input.min.as_deref().and_then(number).is_none_or(|min| value >= min), "is too small")?;
    require(input.max.as_deref().and_then(number).is_none_or(|max| value <= max), "is too large")
}

fn check_date(text: &str) -> Checked {
    let is_date = has_shape(text, "0000-00-00") && text.parse::<jiff::civil::Date>().is_ok();
    require(is_date, "must be a date of the form YYYY-MM-DD")
}

fn check_instant(text: &str) -> Checked {
    let is_instant = has_shape(text, "0000-00-00T00:00:00Z") && text.parse::<jiff::Timestamp>().is_ok();
    require(is_instant, "must be a time of the form YYYY-MM-DDTHH:MM:SSZ")
}

fn check_ids(picker: &Picker, values: &[String]) -> Checked {
    let max = if picker.multiple { picker.max_selected.map_or(OPTIONS_MAX, |max| max as usize) } else { 1 };
    require(values.len() <= max, "has too many values")?;
    require(values.iter().collect::<BTreeSet<_>>().len() == values.len(), "must not contain duplicates")?;
    if picker.source == PickerSource::Users {
        return require(values.iter().all(|id| UserId::new(id).is_ok()), "must contain user ids");
    }
    let is_canonical =
        |text: &String| text.parse::<ThreadId>().is_ok_and(|id| id.to_string().as_str() == text.as_str());
    require(values.iter().all(is_canonical), "must contain thread ids")
}

impl Element {
    /// Checks the values that a user sent: the chosen options of a menu, or the one text of a field. A button takes none. An empty
    /// list is always valid.
    ///
    /// # Errors
    /// A predicate for the field, such as `is too long`.
    pub fn check_values(&self, values: &[String]) -> Result<(), &'static str> {
        match (self, values) {
            (_, []) => Ok(()),
            (Self::Button(_), _) => Err("must be empty for a button"),
            (Self::Menu(menu), _) => check_choice(menu, values),
            (Self::Text(input), [text]) => check_text(input, text),
            (Self::Number(input), [text]) => check_number(input, text),
            (Self::Date(_), [text]) => check_date(text),
            (Self::DateTime(_), [text]) => check_instant(text),
            (Self::Picker(picker), _) => check_ids(picker, values),
            _ => Err("must have one value"),
        }
    }
}

impl Input {
    /// The same as [`Element::check_values`], but an empty list is valid only if the input is optional.
    ///
    /// # Errors
    /// A predicate for the field, such as `is required`.
    pub fn check_values(&self, values: &[String]) -> Result<(), &'static str> {
        require(self.optional || !values.is_empty(), "is required")?;
        self.element.check_values(values)
    }
}
