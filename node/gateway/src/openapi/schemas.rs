//! Schemas of the types that the API reads and writes, as its documents have them.
//!
//! Owns: gathering them from operations and frames, and the shapes that generators of clients understand.
//! Must not know: what any of them says: that follows from the types (JSON Schema 2020-12, by `schemars`).
//! Invariants: what a node answers has exactly the members described (the gateway's tests check each of their answers);
//! a client must all the same expect members to be added.

#[cfg(test)]
pub(crate) mod testing;

use super::frames;
use crate::routes;
use crate::routes::operation::Shape;
use schemars::generate::{Contract, SchemaSettings};
use schemars::transform::{RecursiveTransform, Transform};
use schemars::{Schema, SchemaGenerator};
use serde_json::{Map, Value, json};
use std::sync::LazyLock;

static ALL: LazyLock<Map<String, Value>> = LazyLock::new(gathered);

/// Every schema, by name.
pub(super) fn all() -> Map<String, Value> {
    ALL.clone()
}

/// A reference to the schema with this name.
pub(super) fn to(name: &str) -> Value {
    json!({ "$ref": format!("#/components/schemas/{name}") })
}

/// The schema of a type, or the reference to it where it is among the components.
pub(super) fn of(shape: Shape) -> Value {
    if !(shape.is_inline)() {
        return to(&(shape.name)());
    }
    let mut schema = (shape.schema)(&mut generator(Contract::Serialize));
    RecursiveTransform(understood).transform(&mut schema);
    schema.to_value()
}

fn gathered() -> Map<String, Value> {
    let mut all = written();
    all.extend(read());
    frames::complete(&mut all);
    name_card_group(&mut all);
    all
}

/// Moves the `group` variant of `CardBlock` to a named schema. `schemars` inlines tagged variants, and openapi-python-client
/// cannot process a union whose inline variant refers to the union.
fn name_card_group(all: &mut Map<String, Value>) {
    let variants = all.get_mut("CardBlock").and_then(|block| block["oneOf"].as_array_mut());
    let group = variants.into_iter().flatten().find(|variant| variant["properties"]["type"]["enum"][0] == "group");
    if let Some(group) = group {
        let schema = std::mem::replace(group, to("CardGroup"));
        all.insert("CardGroup".into(), schema);
    }
}

/// What nodes write.
fn written() -> Map<String, Value> {
    let mut generator = generator(Contract::Serialize);
    let queries = routes::all().flat_map(|operation| operation.query).map(|parameter| parameter.shape);
    let answers = routes::all().flat_map(|operation| operation.successes).filter_map(|success| success.shape);
    for shape in queries.chain(answers).chain(super::operation::SHAPES).chain(frames::from_node()) {
        (shape.schema)(&mut generator);
    }
    generator.take_definitions(true)
}

/// What clients write.
fn read() -> Map<String, Value> {
    let mut generator = generator(Contract::Deserialize);
    let bodies = routes::all().filter_map(|operation| operation.body.as_ref()).map(|body| body.shape);
    for shape in bodies.chain(frames::from_client()) {
        (shape.schema)(&mut generator);
    }
    generator.take_definitions(true)
}

fn generator(contract: Contract) -> SchemaGenerator {
    let settings = SchemaSettings::draft2020_12().with(|settings| {
        settings.definitions_path = "/components/schemas".into();
        settings.meta_schema = None;
        settings.contract = contract;
    });
    settings.with_transform(RecursiveTransform(understood)).into_generator()
}

/// Says the same in the one way that generators of clients understand: numbers have a format with a sign, a constant is an
/// `enum` of one, and a value that may be null is a union, since one of several types becomes an empty class in some languages.
fn understood(schema: &mut Schema) {
    let Some(members) = schema.as_object_mut() else { return };
    if let Some(Value::String(about)) = members.get_mut("description") {
        *about = about.replace('\n', " ");
    }
    let format = match members.get("format").and_then(Value::as_str) {
        Some("uint8" | "uint16" | "uint32") => Some("int32"),
        Some("uint64") => Some("int64"),
        _ => None,
    };
    if let Some(format) = format {
        members.insert("format".into(), format.into());
    }
    if let Some(only) = members.remove("const") {
        members.insert("enum".into(), json!([only]));
    }
    // The members of a type that is flattened stand among the others, so all of them are in sight.
    if let Some(others) = members.remove("unevaluatedProperties") {
        members.insert("additionalProperties".into(), others);
    }
    let Some(Value::Array(types)) = members.get("type") else { return };
    let Some(kind) = types.iter().find(|kind| *kind != "null").cloned() else { return };
    let mut inner = std::mem::take(members);
    inner.insert("type".into(), kind);
    if let Some(Value::Array(values)) = inner.get_mut("enum") {
        values.retain(|value| !value.is_null());
    }
    members.insert("anyOf".into(), json!([inner, { "type": "null" }]));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_type_that_is_read_and_written_is_one_and_no_two_share_a_name() {
        let (written, read) = (written(), read());
        for (name, schema) in &read {
            assert!(written.get(name).is_none_or(|other| other == schema), "{name} has two schemas");
        }
        for name in written.keys().chain(read.keys()) {
            assert!(!name.ends_with(|c: char| c.is_ascii_digit()), "{name} is the name of two types");
        }
    }

    #[test]
    fn what_generators_stumble_over_is_said_in_another_way() {
        let said = |schema: Value| {
            let mut schema = Schema::try_from(schema).unwrap();
            RecursiveTransform(understood).transform(&mut schema);
            schema.to_value()
        };
        let nullable = json!({ "type": ["string", "null"], "enum": ["a", null], "description": "b\nc" });
        let expected =
            json!({ "anyOf": [{ "type": "string", "enum": ["a"], "description": "b c" }, { "type": "null" }] });
        assert_eq!(said(nullable), expected);
        assert_eq!(said(json!({ "type": "string", "const": "a" })), json!({ "type": "string", "enum": ["a"] }));
        let number = json!({ "properties": { "n": { "type": "integer", "format": "uint64" } } });
        assert_eq!(said(number)["properties"]["n"]["format"], "int64");
    }
}
