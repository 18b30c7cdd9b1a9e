//! Parts of schemas that `derive` can't say.
//!
//! Owns: texts and bytes with their bounds, and what holds between the members of an object.
//! Must not know: which type has which schema.
//! Invariants: no schema has a shape that generators of clients stumble over (see the gateway's tests of its documents): no
//! union beside properties, no member of several types.

#![expect(clippy::needless_pass_by_value, reason = "schemas are put together out of each other")]

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde_json::{Map, Value, json};

/// The highest count that a pattern may repeat something by: engines like RE2 refuse more, and multiply nested counts.
const REPEATS_MAX: usize = 1_000;

/// A whole number of this range.
#[must_use]
pub fn integer(min: u64, max: u64) -> Schema {
    let format = if i32::try_from(max).is_ok() { "int32" } else { "int64" };
    json_schema!({ "type": "integer", "format": format, "minimum": min, "maximum": max })
}

/// A text of at most so many bytes of UTF-8, and so of as many characters.
#[must_use]
pub fn text(max: usize) -> Schema {
    json_schema!({ "type": "string", "maxLength": max, "description": format!("Up to {max} bytes of UTF-8.") })
}

/// Standard base64 with padding, whose unused bits are 0, of 1 to `max` bytes; `max` is at least 3.
///
/// The length alone does not say how many bytes there are, so the pattern counts them. Where `max` takes more than
/// [`REPEATS_MAX`] groups it can't, and one or two bytes too many fit the schema.
#[must_use]
pub fn base64(max: usize) -> Schema {
    let digit = "[A-Za-z0-9+/]";
    let (group, two, one) = (digit.repeat(4), format!("{digit}{digit}[AEIMQUYcgkosw048]="), format!("{digit}[AQgw]=="));
    let groups = |least: usize, bytes: usize| match bytes / 3 {
        most @ ..=REPEATS_MAX => format!("(?:{group}){{{least},{most}}}"),
        _ => format!("(?:{group}){{{least},}}"),
    };
    let (whole, before_two, before_one) = (groups(1, max), groups(0, max - 2), groups(0, max - 1));
    let pattern = format!("^(?:{whole}|{before_two}{two}|{before_one}{one})$");
    let length = max.div_ceil(3) * 4;
    json_schema!({
        "type": "string", "contentEncoding": "base64", "pattern": pattern, "minLength": 4, "maxLength": length,
    })
}

/// A string within these bounds, or else what the other schema says.
#[must_use]
pub fn text_or(bounds: Value, other: Schema, about: &str) -> Schema {
    json_schema!({ "if": { "type": "string" }, "then": bounds, "else": other, "description": about })
}

/// A type's schema, or null, said with words of its own.
#[must_use]
pub fn or_null<T: JsonSchema>(generator: &mut SchemaGenerator, about: &str) -> Schema {
    let schema = generator.subschema_for::<T>();
    json_schema!({ "anyOf": [schema, { "type": "null" }], "description": about })
}

/// Has a member always be there that is at times written apart from the others.
pub fn always(name: &'static str) -> impl FnMut(&mut Schema) {
    move |schema| {
        if let Some(Value::Array(required)) = schema.get_mut("required") {
            required.push(name.into());
        }
    }
}

/// A condition on some members of an object that may have others.
fn with(members: Value, required: &[&str]) -> Value {
    json!({ "properties": members, "required": required, "additionalProperties": true })
}

/// Has exactly one of these members of an object be given; null is as good as nothing.
///
/// Said with `if`, which generators of clients pass over: a `oneOf` beside `properties` has them leave members out.
pub fn exactly_one(names: &'static [&'static str]) -> impl FnMut(&mut Schema) {
    move |schema| {
        let given = |name: &str| with(json!({ name: { "not": { "type": "null" } } }), &[name]);
        let Some((last, others)) = names.split_last() else { return };
        let mut rule = given(last);
        for (at, name) in others.iter().enumerate().rev() {
            let absent = names[at + 1..].iter().map(|other| ((*other).to_owned(), json!({ "type": "null" })));
            let absent: Map<String, Value> = absent.collect();
            rule = json!({ "if": given(name), "then": with(absent.into(), &[]), "else": rule });
        }
        if let Value::Object(rule) = rule {
            schema.ensure_object().extend(rule);
        }
    }
}

/// Applies `rule` unless the member `name` is given, in which case the member `needs` is required. Null counts as absent.
pub fn unless_given(
    name: &'static str,
    needs: &'static str,
    mut rule: impl FnMut(&mut Schema),
) -> impl FnMut(&mut Schema) {
    move |schema| {
        let given = |name: &str| with(json!({ name: { "not": { "type": "null" } } }), &[name]);
        let mut otherwise = Schema::default();
        rule(&mut otherwise);
        schema.insert("if".into(), given(name));
        schema.insert("then".into(), given(needs));
        schema.insert("else".into(), otherwise.into());
    }
}

/// Applies `rule` unless the member `name` is given, in which case the members `excludes` are forbidden. Null counts as absent.
pub fn unless_alone(
    name: &'static str,
    excludes: &'static [&'static str],
    mut rule: impl FnMut(&mut Schema),
) -> impl FnMut(&mut Schema) {
    move |schema| {
        let absent: Map<String, Value> =
            excludes.iter().map(|other| ((*other).into(), json!({ "type": "null" }))).collect();
        let mut otherwise = Schema::default();
        rule(&mut otherwise);
        schema.insert("if".into(), with(json!({ name: { "not": { "type": "null" } } }), &[name]));
        schema.insert("then".into(), with(absent.into(), &[]));
        schema.insert("else".into(), otherwise.into());
    }
}

/// Applies `rule` unless the member `name` is present, even as null, and each of `others` is absent or null.
pub fn unless_only(
    name: &'static str,
    others: &'static [&'static str],
    mut rule: impl FnMut(&mut Schema),
) -> impl FnMut(&mut Schema) {
    move |schema| {
        let absent: Map<String, Value> =
            others.iter().map(|other| ((*other).into(), json!({ "type": "null" }))).collect();
        let mut otherwise = Schema::default();
        rule(&mut otherwise);
        schema.insert("if".into(), with(absent.into(), &[name]));
        schema.insert("else".into(), otherwise.into());
    }
}

/// Has at most one of two members of an object be given; null is as good as nothing.
pub fn not_both(one: &'static str, other: &'static str) -> impl FnMut(&mut Schema) {
    move |schema| {
        let given = || json!({ "not": { "type": "null" } });
        schema.insert("not".into(), with(json!({ one: given(), other: given() }), &[one, other]));
    }
}

/// Has a type be described as another is: by the same schema, under the same name.
#[macro_export]
macro_rules! described_as {
    ([$($generics:tt)*] $type:ty, $other:ty) => {
        impl<$($generics)*> schemars::JsonSchema for $type {
            fn inline_schema() -> bool {
                <$other as schemars::JsonSchema>::inline_schema()
            }
            fn schema_name() -> std::borrow::Cow<'static, str> {
                <$other as schemars::JsonSchema>::schema_name()
            }
            fn schema_id() -> std::borrow::Cow<'static, str> {
                <$other as schemars::JsonSchema>::schema_id()
            }
            fn json_schema(generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
                <$other as schemars::JsonSchema>::json_schema(generator)
            }
        }
    };
    ($type:ty, $other:ty) => {
        $crate::described_as!([] $type, $other);
    };
}

/// The body of a `JsonSchema` implementation whose schema is written out wherever the type is used.
#[macro_export]
macro_rules! inline_schema {
    ($name:literal, $generator:ident => $schema:expr) => {
        fn inline_schema() -> bool {
            true
        }
        fn schema_name() -> std::borrow::Cow<'static, str> {
            $name.into()
        }
        fn schema_id() -> std::borrow::Cow<'static, str> {
            std::any::type_name::<Self>().into()
        }
        fn json_schema($generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
            $schema
        }
    };
}

pub use {described_as, inline_schema};
