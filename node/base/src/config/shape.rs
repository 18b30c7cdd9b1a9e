//! The shape of a configuration file: its fields and their types.
//!
//! Owns: naming at once all that does not fit.
//! Must not know: which fields there are; bounds of values.
//! Invariants: each misfit is named once, with its line; what only follows from another one is not named.

use serde::de::DeserializeOwned;
use std::collections::BTreeSet;
use std::mem;
use std::ops::Range;
use toml::Spanned;
use toml::de::{DeArray, DeTable, DeValue, ValueDeserializer};

/// Misfits that are looked for at most.
const MISFITS_MAX: usize = 100;
/// How the reader begins to say that a field has no meaning.
const UNKNOWN: &str = "unknown field";

/// Something that does not fit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Misfit {
    line: usize,
    /// Where and why, on one line.
    pub(super) message: String,
    /// The field has no meaning, so all others say what they would say without it.
    pub(super) is_unknown: bool,
}

/// An entry of a table that was taken out, so that the rest can be read: where the table stands, and the key.
type Gone = (usize, usize, String);

/// Reads a file; `None` with misfits that are more than unknown fields.
pub(super) fn read<T: DeserializeOwned>(text: &str) -> (Option<T>, Vec<Misfit>) {
    let (root, errors) = DeTable::parse_recoverable(text);
    if let Some(first) = errors.iter().min_by_key(|error| error.span().map_or(0, |span| span.start)) {
        // One mistake may have more than one error, and what follows from it may be read as something else.
        return (None, vec![misfit(text, first.span(), None, first.message())]);
    }
    let whole = root.span();
    let written = DeValue::Table(root.into_inner());
    let (mut rest, mut misfits, mut gone) = (written.clone(), Vec::new(), BTreeSet::new());
    while misfits.len() < MISFITS_MAX {
        let rest_of_it = Spanned::new(whole.clone(), rest.clone());
        let error = match T::deserialize(ValueDeserializer::from(rest_of_it)) {
            Ok(read) => {
                misfits.sort_by_key(|misfit: &Misfit| misfit.line);
                return (Some(read).filter(|_| misfits.iter().all(|misfit| misfit.is_unknown)), misfits);
            }
            Err(error) => error,
        };
        let (message, place) = (error.message(), error.span().unwrap_or(whole.clone()));
        let missing = message.strip_prefix("missing field `").and_then(|rest| rest.strip_suffix('`'));
        if !missing.is_some_and(|key| gone.contains(&(place.start, place.end, key.to_owned()))) {
            // An unknown field is named by the message.
            let name = name_of(&written, "", &place).filter(|_| !message.starts_with(UNKNOWN));
            misfits.push(misfit(text, Some(place.clone()), name, message));
        }
        let Some(entry) = take_out(&mut rest, &whole, &place) else { break };
        gone.insert(entry);
    }
    misfits.sort_by_key(|misfit| misfit.line);
    (None, misfits)
}

fn misfit(text: &str, at: Option<Range<usize>>, name: Option<String>, message: &str) -> Misfit {
    let line = at.map_or(1, |at| 1 + text[..at.start.min(text.len())].matches('\n').count());
    let name = name.map_or(String::new(), |name| format!("{name}: "));
    let (message, is_unknown) = (message.replace('\n', " "), message.starts_with(UNKNOWN));
    Misfit { line, message: format!("line {line}: {name}{message}"), is_unknown }
}

/// The dotted name of what stands at a place.
fn name_of(value: &DeValue<'_>, name: &str, place: &Range<usize>) -> Option<String> {
    let find = |name: String, is_it: bool, value: &DeValue<'_>| {
        if is_it { Some(name) } else { name_of(value, &name, place) }
    };
    match value {
        DeValue::Table(table) => table.iter().find_map(|(key, value)| {
            let dot = if name.is_empty() { "" } else { "." };
            let is_it = [key.span(), value.span()].contains(place);
            find(format!("{name}{dot}{}", key.get_ref()), is_it, value.get_ref())
        }),
        DeValue::Array(array) => array
            .iter()
            .enumerate()
            .find_map(|(index, item)| find(format!("{name}[{index}]"), item.span() == *place, item.get_ref())),
        _ => None,
    }
}

/// Takes out the entry whose key or value stands at a place; `at` is that of the value itself.
fn take_out(value: &mut DeValue<'_>, at: &Range<usize>, place: &Range<usize>) -> Option<Gone> {
    match value {
        DeValue::Table(table) => {
            let found = table.iter().find(|(key, value)| [key.span(), value.span()].contains(place));
            if let Some(key) = found.map(|(key, _)| key.get_ref().to_string()) {
                table.remove(key.as_str());
                return Some((at.start, at.end, key));
            }
            table.iter_mut().find_map(|(_, value)| {
                let at = value.span();
                take_out(value.get_mut(), &at, place)
            })
        }
        DeValue::Array(array) => {
            let items = array.len();
            let kept = mem::replace(array, DeArray::new()).into_iter().filter(|item| item.span() != *place);
            *array = kept.collect();
            if array.len() < items {
                return Some((at.start, at.end, String::new()));
            }
            array.iter_mut().find_map(|item| {
                let at = item.span();
                take_out(item.get_mut(), &at, place)
            })
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde::Deserialize;

    #[derive(Debug, PartialEq, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct File {
        node: Node,
        #[serde(default)]
        limits: Limits,
    }

    #[derive(Debug, PartialEq, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Node {
        id: u32,
        #[serde(default)]
        peers: Vec<Peer>,
    }

    #[derive(Debug, PartialEq, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Peer {
        port: u16,
        host: String,
    }

    #[derive(Debug, Default, PartialEq, Deserialize)]
    #[serde(deny_unknown_fields, default)]
    struct Limits {
        moves: u32,
        bytes: u64,
    }

    fn misfits(text: &str) -> Vec<String> {
        let (read, misfits) = read::<File>(text);
        assert!(read.is_none() || misfits.iter().all(|misfit| misfit.is_unknown));
        let short = |misfit: Misfit| misfit.message.split(", expected").next().unwrap_or_default().to_owned();
        misfits.into_iter().map(short).collect()
    }

    #[test]
    fn all_that_does_not_fit_is_named_once() {
        let text = "[limits]\nmovse = 1\nmoves = \"many\"\nbytes = -1\n[node]\nid = \"one\"\nip = 3\npeers = [\n\
                    { port = 1, host = \"a\" },\n{ port = 99999, host = 7 },\n{ host = \"b\" },\n]\n[log]\n";
        let expected = [
            "line 2: unknown field `movse`",
            "line 3: limits.moves: invalid type: string \"many\"",
            "line 4: limits.bytes: invalid value: integer `-1`",
            "line 6: node.id: invalid type: string \"one\"",
            "line 7: unknown field `ip`",
            "line 10: node.peers[1].port: invalid value: integer `99999`",
            "line 10: node.peers[1].host: invalid type: integer `7`",
            "line 11: node.peers[2]: missing field `port`",
            "line 13: unknown field `log`",
        ];
        let found = misfits(text);
        assert_eq!(found.iter().map(String::as_str).collect::<BTreeSet<_>>(), BTreeSet::from(expected));
        assert_eq!(found.len(), expected.len(), "{found:?}");
    }

    #[test]
    fn what_fits_is_read_though_there_are_unknown_fields() {
        let (file, misfits) = read::<File>("colour = 1\n[node]\nid = 7\nname = \"x\"\n");
        assert_eq!(file, Some(File { node: Node { id: 7, peers: vec![] }, limits: Limits::default() }));
        assert_eq!(misfits.len(), 2);
        let (file, misfits) = read::<File>("[node]\nid = 7\n");
        assert!(file.is_some() && misfits.is_empty());
    }

    #[test]
    fn what_is_no_toml_or_lacks_a_table_is_named() {
        assert_eq!(misfits("[node]\nid = = 7\nname\n").len(), 1);
        assert!(misfits("[node]\nid = = 7\n")[0].starts_with("line 2: "));
        assert_eq!(misfits("[limits]\nmoves = 1\n"), ["line 1: missing field `node`"]);
    }
}
