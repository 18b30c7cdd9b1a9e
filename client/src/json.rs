//! JSON parsing that accepts a struct only as an object.
//!
//! Owns: the adapter between `serde_json` and the `Deserialize` implementations of the client.
//! Must not know: the types that are parsed.
//! Invariants: apart from rejecting an array in place of a struct, the result is that of `serde_json::from_slice`.
//!
//! `serde_json` also accepts a struct as an array of its fields, which nothing writes, and it compiles its key parser once per
//! struct. Avoiding both makes the WebAssembly module smaller, provided that all of the module's parsing goes through here.

use serde::de::value::StrDeserializer;
use serde::de::{Deserialize, DeserializeSeed, Deserializer, MapAccess, SeqAccess, Visitor};
use std::borrow::Cow;
use std::fmt;

/// Parses one JSON value.
///
/// # Errors
/// The bytes are not JSON, or the value is not a `T`.
pub fn from_slice<'de, T: Deserialize<'de>>(bytes: &'de [u8]) -> serde_json::Result<T> {
    let mut parser = serde_json::Deserializer::from_slice(bytes);
    let value = T::deserialize(Adapter(&mut parser))?;
    parser.end()?;
    Ok(value)
}

/// Wraps each of serde's participants, so that nested values are adapted too.
struct Adapter<T>(T);

/// Wraps the visitor and the fields of a struct.
struct Struct<T>(T);

#[derive(serde::Deserialize)]
#[serde(transparent)]
struct FieldName<'a>(#[serde(borrow)] Cow<'a, str>);

/// Forwards methods to the wrapped deserializer, passing each visitor through `$wrap`.
macro_rules! forward {
    ($wrap:path: $($method:ident($($name:ident: $type:ty),*))*) => {$(
        fn $method<V: Visitor<'de>>(self, $($name: $type,)* visitor: V) -> Result<V::Value, D::Error> {
            self.0.$method($($name,)* $wrap(visitor))
        }
    )*};
}

impl<'de, D: Deserializer<'de>> Deserializer<'de> for Adapter<D> {
    type Error = D::Error;

    forward! { std::convert::identity:
        deserialize_any() deserialize_ignored_any() deserialize_identifier() deserialize_bool() deserialize_char()
        deserialize_i8() deserialize_i16() deserialize_i32() deserialize_i64() deserialize_i128() deserialize_f32()
        deserialize_u8() deserialize_u16() deserialize_u32() deserialize_u64() deserialize_u128() deserialize_f64()
        deserialize_str() deserialize_string() deserialize_bytes() deserialize_byte_buf()
        deserialize_unit() deserialize_unit_struct(name: &'static str)
        deserialize_enum(name: &'static str, variants: &'static [&'static str])
    }

    forward! { Adapter:
        deserialize_option() deserialize_seq() deserialize_map() deserialize_newtype_struct(name: &'static str)
        deserialize_tuple(len: usize) deserialize_tuple_struct(name: &'static str, len: usize)
    }

    fn deserialize_struct<V: Visitor<'de>>(self, _: &str, _: &[&str], visitor: V) -> Result<V::Value, D::Error> {
        self.0.deserialize_map(Struct(visitor))
    }
}

impl<'de, V: Visitor<'de>> Visitor<'de> for Adapter<V> {
    type Value = V::Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.expecting(f)
    }

    fn visit_none<E: serde::de::Error>(self) -> Result<V::Value, E> {
        self.0.visit_none()
    }

    fn visit_some<D: Deserializer<'de>>(self, value: D) -> Result<V::Value, D::Error> {
        self.0.visit_some(Adapter(value))
    }

    fn visit_newtype_struct<D: Deserializer<'de>>(self, value: D) -> Result<V::Value, D::Error> {
        self.0.visit_newtype_struct(Adapter(value))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, elements: A) -> Result<V::Value, A::Error> {
        self.0.visit_seq(Adapter(elements))
    }

    fn visit_map<A: MapAccess<'de>>(self, entries: A) -> Result<V::Value, A::Error> {
        self.0.visit_map(Adapter(entries))
    }
}

impl<'de, V: Visitor<'de>> Visitor<'de> for Struct<V> {
    type Value = V::Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.expecting(f)
    }

    fn visit_map<A: MapAccess<'de>>(self, fields: A) -> Result<V::Value, A::Error> {
        self.0.visit_map(Struct(fields))
    }
}

impl<'de, S: DeserializeSeed<'de>> DeserializeSeed<'de> for Adapter<S> {
    type Value = S::Value;

    fn deserialize<D: Deserializer<'de>>(self, value: D) -> Result<S::Value, D::Error> {
        self.0.deserialize(Adapter(value))
    }
}

impl<'de, A: SeqAccess<'de>> SeqAccess<'de> for Adapter<A> {
    type Error = A::Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, A::Error> {
        self.0.next_element_seed(Adapter(seed))
    }
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for Adapter<A> {
    type Error = A::Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, A::Error> {
        self.0.next_key_seed(seed)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, A::Error> {
        self.0.next_value_seed(Adapter(seed))
    }
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for Struct<A> {
    type Error = A::Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, A::Error> {
        let Some(FieldName(name)) = self.0.next_key()? else { return Ok(None) };
        seed.deserialize(StrDeserializer::new(&name)).map(Some)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, A::Error> {
        self.0.next_value_seed(Adapter(seed))
    }
}

#[cfg(test)]
mod tests {
    use super::from_slice;
    use serde::Deserialize;
    use serde_json::value::RawValue;
    use std::collections::BTreeMap;

    #[derive(Debug, PartialEq, Deserialize)]
    struct Inner {
        number: u8,
    }

    #[derive(Debug, PartialEq, Deserialize)]
    struct Newtype(Inner);

    #[derive(Debug, PartialEq, Deserialize)]
    struct Outer {
        option: Option<Inner>,
        list: Vec<Newtype>,
        map: BTreeMap<u64, Inner>,
    }

    #[test]
    fn results_match_serde_json() {
        for (text, is_valid) in [
            (r#"{"option":{"number":1},"list":[{"n\u0075mber":2}],"map":{"7":{"number":3}},"new":[{}]}"#, true),
            (r#"{"option":null,"list":[],"map":{}}"#, true),
            (r#"{"list":[],"map":{}} "#, true),
            (r#"{"list":[],"map":{}} 1"#, false),
            (r#"{"list":[],"list":[],"map":{}}"#, false),
            (r#"{"list":[{"number":256}],"map":{}}"#, false),
            (r#"{"list":[]}"#, false),
        ] {
            let parsed = from_slice::<Outer>(text.as_bytes()).map_err(|error| error.to_string());
            assert_eq!(parsed.is_ok(), is_valid, "{text}");
            assert_eq!(parsed, serde_json::from_str(text).map_err(|error| error.to_string()));
        }
        assert_eq!(from_slice::<Vec<&RawValue>>(br#"[{"a": 1}]"#).unwrap()[0].get(), r#"{"a": 1}"#);
    }

    #[test]
    fn an_array_is_not_a_struct_at_any_depth() {
        for text in [
            "[null,[],{}]",
            r#"{"option":[1],"list":[],"map":{}}"#,
            r#"{"list":[[1]],"map":{}}"#,
            r#"{"list":[],"map":{"7":[1]}}"#,
        ] {
            assert!(serde_json::from_str::<Outer>(text).is_ok(), "{text}");
            assert!(from_slice::<Outer>(text.as_bytes()).is_err(), "{text}");
        }
    }
}
