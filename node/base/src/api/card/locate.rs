//! The path of a problem that the JSON parser finds in a card or form.
//!
//! Owns: following a failure into blocks and elements. Serde buffers a tagged enum before it reads the variant, so its own path
//! ends at the outermost block.
//! Must not know: the rules that the types do not express.
//! Invariants: this runs only after parsing has failed, and parses up to [`DEPTH_MAX`] parts of the input again.

use super::{
    Actions, Button, Context, DateInput, Divider, Group, Header, Input, Invalid, Menu, NumberInput, Picker,
    PictureBlock, Section, TextInput,
};
use serde::de::DeserializeOwned;
use serde_json::Value;
use serde_path_to_error::Segment;

/// The parser's messages and paths can quote the input, and are cut to this many characters.
const QUOTED_MAX: usize = 200;
/// The deepest valid nesting: a group, one of its blocks, and an element.
const DEPTH_MAX: usize = 3;

type Failure = serde_path_to_error::Error<serde_json::Error>;

/// Converts the failure to parse `json`.
pub(super) fn explain(json: &str, failure: &Failure) -> Invalid {
    narrow(&serde_json::from_str(json).unwrap_or(Value::Null), failure, DEPTH_MAX)
}

fn cut(text: &str) -> String {
    text.chars().filter(|c| !c.is_control()).take(QUOTED_MAX).collect()
}

fn narrow(root: &Value, failure: &Failure, depth: usize) -> Invalid {
    let path = cut(failure.path().to_string().trim_start_matches('.'));
    if depth > 0
        && let Some((members, inner)) = within(root, failure)
    {
        return narrow(&members, &inner, depth - 1).under(&path);
    }
    let message = failure.inner().to_string();
    // The position is relative to the card, not to the request.
    let message = message.rsplit_once(" at line ").map_or(message.as_str(), |(message, _)| message);
    match message.strip_prefix("missing field `").and_then(|rest| rest.strip_suffix('`')) {
        Some(name) if path.is_empty() => Invalid::new(name, "is required"),
        Some(name) => Invalid::new(name, "is required").under(&path),
        None => Invalid::new(path, format!("is invalid: {}", cut(message))),
    }
}

/// If a failure is at a block or an element, returns its members without `type`, and the failure to parse them.
fn within(root: &Value, failure: &Failure) -> Option<(Value, Failure)> {
    let (mut value, mut name) = (root, "");
    for segment in failure.path() {
        match segment {
            Segment::Seq { index } => value = value.get(*index)?,
            Segment::Map { key } => (value, name) = (value.get(key.as_str())?, key.as_str()),
            _ => return None,
        }
    }
    let mut members = value.as_object()?.clone();
    let kind = members.remove("type")?;
    let members = Value::Object(members);
    let inner = match name {
        "blocks" => of_block(kind.as_str()?, &members),
        "elements" | "element" | "accessory" => of_element(kind.as_str()?, &members),
        _ => None,
    }?;
    Some((members, inner))
}

fn attempt<T: DeserializeOwned>(members: &Value) -> Option<Failure> {
    let parsed: Result<T, Failure> = serde_path_to_error::deserialize(members);
    parsed.err()
}

fn of_block(kind: &str, members: &Value) -> Option<Failure> {
    match kind {
        "header" => attempt::<Header>(members),
        "section" => attempt::<Section>(members),
        "picture" => attempt::<PictureBlock>(members),
        "context" => attempt::<Context>(members),
        "divider" => attempt::<Divider>(members),
        "actions" => attempt::<Actions>(members),
        "group" => attempt::<Group>(members),
        "input" => attempt::<Input>(members),
        _ => None,
    }
}

fn of_element(kind: &str, members: &Value) -> Option<Failure> {
    match kind {
        "button" => attempt::<Button>(members),
        "menu" => attempt::<Menu>(members),
        "text" => attempt::<TextInput>(members),
        "number" => attempt::<NumberInput>(members),
        "date" | "date_time" => attempt::<DateInput>(members),
        "picker" => attempt::<Picker>(members),
        _ => None,
    }
}
