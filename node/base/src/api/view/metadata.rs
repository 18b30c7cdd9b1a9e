//! JSON view of a metadata object.
//!
//! Owns: writing stored entries as one object, and its schema.
//! Must not know: what has the metadata.

use messenger_proto::metadata::{METADATA_BYTES_MAX, METADATA_KEY_MAX, METADATA_KEYS_MAX, Metadata};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Serialize, Serializer};
use serde_json::value::RawValue;
use std::borrow::Cow;

/// A metadata object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MetadataView<'a>(pub &'a Metadata);

impl<'a> MetadataView<'a> {
    /// The view of metadata, unless it is absent or empty.
    #[must_use]
    pub fn of(metadata: Option<&'a Metadata>) -> Option<Self> {
        metadata.filter(|metadata| !metadata.is_empty()).map(Self)
    }
}

impl Serialize for MetadataView<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // A stored value is parsed again, so that a damaged one becomes null and cannot alter the surrounding document.
        let entries = self.0.entries.iter();
        serializer.collect_map(entries.map(|entry| (&entry.key, serde_json::from_str::<&RawValue>(&entry.json).ok())))
    }
}

impl JsonSchema for MetadataView<'_> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "Metadata".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "type": "object", "additionalProperties": true, "maxProperties": METADATA_KEYS_MAX,
            "description": format!(
                "Data that an application defines. It is not encrypted. Keys have 1 to {METADATA_KEY_MAX} characters \
                 from `A-Z a-z 0-9 _ . -`, values are any JSON, and together they have up to {METADATA_BYTES_MAX} bytes."
            ),
        })
    }
}
