//! Parser for metadata objects, and for the metadata filter of the thread list.
//!
//! Owns: validating an object, and the compact form in which its values are stored and compared.
//! Must not know: what has the metadata.

use super::read::{FromJson, Wrong};
use super::values::Change;
use messenger_base::api::schema::described_as;
use messenger_base::api::view::MetadataView;
use messenger_proto::metadata::{
    METADATA_BYTES_MAX, METADATA_KEY_MAX, METADATA_KEYS_MAX, Metadata, MetadataEntry, is_key,
};
use serde_json::Value;
use serde_json::value::RawValue;
use std::collections::BTreeMap;

/// JSON text beyond this size is rejected before it is parsed. Escapes and indentation fit within it.
const TEXT_MAX: usize = 16 * METADATA_BYTES_MAX;

/// A valid metadata object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MetadataInput(pub Metadata);

described_as!(MetadataInput, MetadataView<'static>);

impl FromJson for MetadataInput {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let too_large = || Wrong::from(format!("must be at most {METADATA_BYTES_MAX} bytes"));
        if value.get().len() > TEXT_MAX {
            return Err(too_large());
        }
        let members: BTreeMap<String, Value> =
            serde_json::from_str(value.get()).map_err(|_| "must be an object with valid strings and finite numbers")?;
        if members.len() > METADATA_KEYS_MAX {
            return Err(format!("must have at most {METADATA_KEYS_MAX} keys").into());
        }
        if !members.keys().all(|key| is_key(key)) {
            return Err(format!("must have keys of 1-{METADATA_KEY_MAX} characters from A-Z a-z 0-9 _ . -").into());
        }
        let entries = members.into_iter().map(|(key, value)| MetadataEntry { key, json: value.to_string() });
        let metadata = Metadata { entries: entries.collect() };
        if metadata.size() > METADATA_BYTES_MAX { Err(too_large()) } else { Ok(Self(metadata)) }
    }
}

impl Change<MetadataInput> {
    /// The object that replaces the current one, if any. Null is an empty object.
    #[must_use]
    pub fn metadata(self) -> Option<Metadata> {
        match self {
            Self::Stays => None,
            Self::To(to) => Some(to.map(|MetadataInput(metadata)| metadata).unwrap_or_default()),
        }
    }
}

/// The entries that a value from a query string matches: the string, and the number or boolean that is written the same way.
pub(crate) fn matching(key: &str, value: &str) -> Vec<MetadataEntry> {
    let scalar = serde_json::from_str::<Value>(value).ok().filter(|value| value.is_number() || value.is_boolean());
    let values = [Value::from(value)].into_iter().chain(scalar);
    values.map(|value| MetadataEntry { key: key.to_owned(), json: value.to_string() }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use serde_json::json;

    fn parse(text: &str) -> Option<Metadata> {
        MetadataInput::from_json(serde_json::from_str(text).ok()?).ok().map(|input| input.0)
    }

    #[test]
    fn the_limits_are_exact() {
        let keys = |count: usize| (0..count).map(|n| (format!("k{n}"), json!(n))).collect::<serde_json::Map<_, _>>();
        assert!(parse(&Value::from(keys(32)).to_string()).is_some());
        assert!(parse(&Value::from(keys(33)).to_string()).is_none());
        // The key and the two quotes count.
        assert!(parse(&json!({ "k": "x".repeat(4093) }).to_string()).is_some());
        assert!(parse(&json!({ "k": "x".repeat(4094) }).to_string()).is_none());
        for bad in ["[]", "7", r#"{"":1}"#, r#"{"a b":1}"#, r#"{"a":"\ud800"}"#, r#"{"a":1e999}"#] {
            assert!(parse(bad).is_none(), "{bad}");
        }
    }

    proptest! {
        #[test]
        fn an_object_round_trips_and_matches_its_values(
            members in prop::collection::btree_map("[A-Za-z0-9_.-]{1,8}", "\\PC{0,8}|[\"\\\\\n<>]{0,6}", 0..8),
            number in any::<i64>(),
        ) {
            let mut sent = json!(members);
            sent["the.number"] = json!(number);
            let metadata = parse(&serde_json::to_string_pretty(&sent).unwrap()).unwrap();
            prop_assert!(metadata.is_valid());
            let written = serde_json::to_string(&MetadataView(&metadata)).unwrap();
            prop_assert_eq!(serde_json::from_str::<Value>(&written).unwrap(), sent);
            for (key, value) in members.into_iter().chain([("the.number".into(), number.to_string())]) {
                prop_assert!(matching(&key, &value).iter().any(|entry| metadata.entries.contains(entry)));
                let longer = value + "x";
                prop_assert!(!matching(&key, &longer).iter().any(|entry| metadata.entries.contains(entry)));
            }
        }
    }
}
