//! Finding the fields of a record that an import does not read.
//!
//! Owns: a wrapper that notes their names while the record is parsed.
//! Must not know: any format, or how the names are reported.
//! Invariants: the values of those fields are never kept.

use crate::error::shorten;
use serde::de::value::StringDeserializer;
use serde::de::{Deserialize, DeserializeSeed, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::value::RawValue;
use std::fmt;
use std::ops::Deref;

/// The maximum number of names that are noted for one record.
const UNREAD_MAX: usize = 256;

/// A struct whose unread fields are reported.
pub(crate) trait Record {
    /// What the report calls it.
    const NAME: &'static str;
    /// The unread fields whose loss is not reported, because they are derived from others or are bookkeeping of the product.
    const IGNORED: &'static [&'static str] = &[];
}

/// A record, and the names of its fields that have a value but were not read.
#[derive(Default)]
pub(crate) struct Audited<T> {
    record: T,
    pub(crate) unread: Vec<String>,
}

impl<T> Deref for Audited<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.record
    }
}

impl<'de, T: Record + Deserialize<'de>> Deserialize<'de> for Audited<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut unread = Vec::new();
        let names = Names { read: &[], ignored: T::IGNORED, unread: &mut unread };
        let record = T::deserialize(Filter { inner: deserializer, names })?;
        Ok(Self { record, unread })
    }
}

struct Names<'a> {
    read: &'a [&'a str],
    ignored: &'a [&'a str],
    unread: &'a mut Vec<String>,
}

/// Wraps the deserializer of a struct, then its visitor, and then its map. The values that are read pass through unchanged.
struct Filter<'a, I> {
    inner: I,
    names: Names<'a>,
}

impl<'de, D: Deserializer<'de>> Deserializer<'de> for Filter<'_, D> {
    type Error = D::Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        self.inner.deserialize_any(visitor)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        let Self { inner, mut names } = self;
        names.read = fields;
        inner.deserialize_struct(name, fields, Filter { inner: visitor, names })
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option unit unit_struct
        newtype_struct seq tuple tuple_struct map enum identifier ignored_any
    }
}

impl<'de, V: Visitor<'de>> Visitor<'de> for Filter<'_, V> {
    type Value = V::Value;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.inner.expecting(formatter)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, items: A) -> Result<V::Value, A::Error> {
        self.inner.visit_seq(items)
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<V::Value, A::Error> {
        self.inner.visit_map(Filter { inner: map, names: self.names })
    }
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for Filter<'_, A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, A::Error> {
        while let Some(key) = self.inner.next_key::<String>()? {
            if self.names.read.contains(&key.as_str()) {
                return seed.deserialize(StringDeserializer::<A::Error>::new(key)).map(Some);
            }
            if self.names.ignored.contains(&key.as_str()) || self.names.unread.len() == UNREAD_MAX {
                self.inner.next_value::<IgnoredAny>()?;
            } else if !is_empty(&self.inner.next_value::<Box<RawValue>>()?) {
                self.names.unread.push(shorten(&key));
            }
        }
        Ok(None)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, A::Error> {
        self.inner.next_value_seed(seed)
    }
}

/// Whether a value is one of those that exports write for a field that is not set.
pub(crate) fn is_empty(value: &RawValue) -> bool {
    match value.get().as_bytes() {
        b"null" | b"false" | b"0" | b"\"\"" => true,
        [b'[' | b'{', inside @ .., _] => inside.trim_ascii().is_empty(),
        _ => false,
    }
}
