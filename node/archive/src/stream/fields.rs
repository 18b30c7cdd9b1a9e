//! The fields of one of Stream's records.
//!
//! Owns: reading them in the forms of both the import format and the exports, and turning the remaining ones into properties.
//! Must not know: which fields a type of record has.
//! Invariants: reading a field removes it, so whatever remains is custom data.

use crate::builder::MICROS_MAX;
use crate::error::Error;
use crate::properties::{Drops, Properties};
use crate::skipped::Reason;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Map, Value};
use sha2::{Digest, Sha512_256};

/// The built-in fields of a type of record that are not read.
pub(super) struct Unread {
    /// What the report calls the record.
    pub(super) name: &'static str,
    /// Derived from other data, or bookkeeping.
    pub(super) ignored: &'static [&'static str],
    /// Their loss is reported if they are set.
    pub(super) reported: &'static [&'static str],
}

/// A record, and where it starts.
#[derive(Clone)]
pub(super) struct Fields<'a> {
    pub(super) file: &'a str,
    pub(super) line: usize,
    pub(super) map: Map<String, Value>,
}

/// A string that is not empty. Scripts that convert a database also write ids as numbers.
fn text_of(value: Value) -> Option<String> {
    match value {
        Value::String(text) if !text.is_empty() => Some(text),
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    }
}

/// The id of a user who is given by id or as an object.
pub(super) fn id_of(user: Value) -> Option<String> {
    match user {
        Value::Object(mut map) => text_of(map.remove("id")?),
        other => text_of(other),
    }
}

/// Whether a value differs from those that Stream writes for a field that is not set.
fn is_set(value: &Value) -> bool {
    match value {
        Value::Null => false,
        Value::Bool(flag) => *flag,
        Value::Number(number) => number.as_u64() != Some(0),
        Value::String(text) => !text.is_empty() && !text.starts_with("0001-01-01T"),
        Value::Array(items) => !items.is_empty(),
        Value::Object(members) => !members.is_empty(),
    }
}

impl Fields<'_> {
    pub(super) fn place(&self) -> String {
        format!("{}, line {}", self.file, self.line)
    }

    pub(super) fn missing(&self, key: &str) -> Error {
        Error::at(self.file, self.line, format!("missing field `{key}`"))
    }

    pub(super) fn take(&mut self, key: &str) -> Value {
        self.map.remove(key).unwrap_or_default()
    }

    pub(super) fn text(&mut self, key: &str) -> Option<String> {
        text_of(self.take(key))
    }

    pub(super) fn required(&mut self, key: &str) -> Result<String, Error> {
        self.text(key).ok_or_else(|| self.missing(key))
    }

    pub(super) fn flag(&mut self, key: &str) -> bool {
        is_set(&self.take(key))
    }

    pub(super) fn list(&mut self, key: &str) -> Vec<Value> {
        if let Value::Array(items) = self.take(key) { items } else { Vec::new() }
    }

    /// A list of names, ids or users.
    pub(super) fn ids(&mut self, key: &str) -> Vec<String> {
        self.list(key).into_iter().filter_map(id_of).collect()
    }

    /// The fields of a value inside this record. A value that is not an object has none.
    pub(super) fn nested(&self, value: Value) -> Self {
        let map = if let Value::Object(map) = value { map } else { Map::new() };
        Self { file: self.file, line: self.line, map }
    }

    pub(super) fn object(&mut self, key: &str) -> Self {
        let value = self.take(key);
        self.nested(value)
    }

    /// The user in the field `key`, or in the one with the suffix `_id`.
    pub(super) fn user(&mut self, key: &str) -> Option<String> {
        let by_id = self.text(&format!("{key}_id"));
        id_of(self.take(key)).or(by_id)
    }

    /// A time in microseconds since 1970. Stream writes the year 1 for a time that is not set.
    pub(super) fn micros(&mut self, key: &str) -> Result<Option<u64>, Error> {
        let value = self.take(key);
        if !is_set(&value) {
            return Ok(None);
        }
        let time = value.as_str().and_then(|text| text.parse::<jiff::Timestamp>().ok());
        let micros = time.and_then(|time| u64::try_from(time.as_microsecond()).ok()).filter(|at| *at < MICROS_MAX);
        let detail = || format!("`{key}` must be a time since 1970 with an offset, such as 2024-05-01T09:30:00Z");
        micros.map(Some).ok_or_else(|| Error::at(self.file, self.line, detail()))
    }

    pub(super) fn millis(&mut self, key: &str) -> Result<Option<u64>, Error> {
        Ok(self.micros(key)?.map(|micros| micros / 1_000))
    }

    /// The channel's `type:id`, from fields whose names start with `prefix`. A distinct channel can be given by its members, from
    /// which Stream derives its id.
    pub(super) fn cid(&mut self, prefix: &str) -> Result<String, Error> {
        let [type_key, id_key, members_key] = ["type", "id", "member_ids"].map(|key| format!("{prefix}{key}"));
        let (kind, id, mut members) = (self.text(&type_key), self.text(&id_key), self.ids(&members_key));
        if let Some(cid) = self.text("cid") {
            return Ok(cid);
        }
        let kind = kind.ok_or_else(|| self.missing(&type_key))?;
        members.sort_unstable();
        let hash = || URL_SAFE_NO_PAD.encode(Sha512_256::digest(members.join(",").as_bytes()));
        match id {
            Some(id) => Ok(format!("{kind}:{id}")),
            None if members.is_empty() => Err(self.missing(&id_key)),
            None => Ok(format!("{kind}:!members-{}", hash())),
        }
    }

    /// Reports the built-in fields that are lost, and returns the custom ones. Those are at the top level or in `custom`.
    pub(super) fn rest(mut self, unread: &Unread, drops: &mut Drops) -> Map<String, Value> {
        for key in unread.reported {
            if self.flag(key) {
                drops.add(Reason::FieldDropped, &format!("{}.{key}", unread.name), &self.place());
            }
        }
        self.map.retain(|key, value| !value.is_null() && !unread.ignored.contains(&key.as_str()));
        if self.map.get("custom").is_some_and(Value::is_object) {
            let custom = self.object("custom");
            self.map.extend(custom.map);
        }
        self.map
    }

    /// The custom fields that fit into a metadata object.
    pub(super) fn into_properties(self, unread: &Unread, drops: &mut Drops) -> Properties {
        let place = self.place();
        let raw = serde_json::value::to_raw_value(&self.rest(unread, drops)).ok();
        drops.properties((unread.name, raw.as_deref()), (&[], &[]), &place)
    }
}
