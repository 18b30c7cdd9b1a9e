//! The custom properties of messages, users and conversations.
//!
//! Owns: fitting them into the limits of a metadata object, and counting by name the properties and fields that are dropped.
//! Must not know: where a format has its properties.
//! Invariants: a property is kept whole or is reported. The report has names, and never values.

use crate::audit::{self, Audited, Record};
use crate::error::shorten;
use crate::markup;
use crate::skipped::Reason;
use messenger_proto::metadata::{METADATA_BYTES_MAX, METADATA_KEYS_MAX, Metadata, MetadataEntry, is_key};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;
use std::collections::BTreeMap;

/// The number of names that are counted separately.
const NAMES_MAX: usize = 300;

/// Keys with their values as compact JSON, sorted and within the limits of a metadata object.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Properties(Vec<(String, String)>);

impl Properties {
    /// The properties as metadata, unless there are none.
    #[must_use]
    pub fn to_metadata(&self) -> Option<Metadata> {
        let entries = self.0.iter().map(|(key, json)| MetadataEntry { key: key.clone(), json: json.clone() });
        (!self.is_empty()).then(|| Metadata { entries: entries.collect() })
    }

    /// Whether there are none.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The size of all keys and values, in bytes.
    #[must_use]
    pub fn size(&self) -> usize {
        self.0.iter().map(|(key, json)| key.len() + json.len()).sum()
    }
}

/// The occurrences of one field or property that is not imported.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Dropped {
    /// Whether it is a field or a property.
    pub reason: Reason,
    /// The number of records that have it.
    pub count: usize,
    /// Its name, and where it occurs first.
    pub place: String,
}

/// The dropped fields and properties, by name.
#[derive(Default)]
pub(crate) struct Drops(BTreeMap<(Reason, String), Dropped>);

impl Drops {
    pub(crate) fn add(&mut self, reason: Reason, name: &str, place: &str) {
        let mut key = (reason, shorten(name));
        if self.0.len() >= NAMES_MAX && !self.0.contains_key(&key) {
            key = (reason, "other names".to_owned());
        }
        let first = |(_, name): &(Reason, String)| Dropped { reason, count: 0, place: format!("{name}: {place}") };
        self.0.entry(key).or_insert_with_key(first).count += 1;
    }

    /// Counts the fields of a record that were not read.
    pub(crate) fn unread<T: Record>(&mut self, record: &Audited<T>, place: &str) {
        for field in &record.unread {
            self.add(Reason::FieldDropped, &format!("{}.{field}", T::NAME), place);
        }
    }

    /// Keeps the members of the object `path`, except those that the reader has `used` and those that the product keeps `private`.
    /// If not all fit, the largest are dropped.
    pub(crate) fn properties(
        &mut self,
        (path, raw): (&str, Option<&RawValue>),
        (used, private): (&[&str], &[&str]),
        place: &str,
    ) -> Properties {
        let Some(raw) = raw.filter(|raw| !audit::is_empty(raw)) else { return Properties::default() };
        let Some(Value::Object(members)) = markup::tree(Some(raw)) else {
            self.add(Reason::PropertyDropped, &format!("{path} (not an object, or too large)"), place);
            return Properties::default();
        };
        let members = members.into_iter().filter(|(key, _)| !used.contains(&key.as_str()));
        let mut members: Vec<(String, String)> = members.map(|(key, value)| (key, value.to_string())).collect();
        members.sort_by_key(|(key, json)| key.len() + json.len());
        let mut kept = Properties::default();
        for (key, json) in members {
            let why = if private.contains(&key.as_str()) {
                "internal or private"
            } else if !is_key(&key) {
                "a key has 1 to 64 characters from A-Z a-z 0-9 _ . -"
            } else if kept.0.len() == METADATA_KEYS_MAX {
                "more than 32 keys"
            } else if kept.size() + key.len() + json.len() > METADATA_BYTES_MAX {
                "more than 4,096 bytes in total"
            } else {
                kept.0.push((key, json));
                continue;
            };
            self.add(Reason::PropertyDropped, &format!("{path}.{key} ({why})"), place);
        }
        kept.0.sort_unstable();
        kept
    }

    pub(crate) fn into_list(self) -> Vec<Dropped> {
        self.0.into_values().collect()
    }
}
