//! Checks that client generators understand the API documents.
//!
//! Owns: the shapes of schemas that make openapi-generator, openapi-python-client and openapi-typescript drop operations,
//! leave out members or write programs that don't compile.
//! Must not know: what the API says; `make conformance` runs the generators themselves.

use super::{asyncapi, document};
use serde_json::{Map, Value, json};

/// Calls `see` with every object of a document, but for those that only validators read.
fn each(at: &str, value: &Value, see: &mut dyn FnMut(&str, &Map<String, Value>)) {
    match value {
        Value::Object(members) => {
            see(at, members);
            for (name, member) in members {
                if !["if", "then", "else", "not", "example"].contains(&name.as_str()) {
                    each(&format!("{at}/{name}"), member, see);
                }
            }
        }
        Value::Array(items) => items.iter().enumerate().for_each(|(n, item)| each(&format!("{at}/{n}"), item, see)),
        _ => {}
    }
}

fn complaints(document: &Value) -> Vec<String> {
    let mut complaints = Vec::new();
    each("", document, &mut |at, schema| {
        let is = |kind: &str| schema.get("type").is_some_and(|of| of == kind);
        let has = |member: &str| schema.contains_key(member);
        // Members of an object that happen to have these names are schemas, and no strings or lists.
        let is_union = ["oneOf", "anyOf", "allOf"].iter().any(|union| schema.get(*union).is_some_and(Value::is_array));
        let highest = schema.get("maximum").and_then(Value::as_u64).unwrap_or(0);
        let rules = [
            ("has a union beside properties", is_union && has("properties")),
            ("is an array without items", is("array") && !has("items")),
            (
                "is an integer without a format",
                is("integer") && !(is_format(schema, "int32") || is_format(schema, "int64")),
            ),
            ("does not fit its format", is("integer") && is_format(schema, "int32") && i32::try_from(highest).is_err()),
            ("is an enum without a type", schema.get("enum").is_some_and(Value::is_array) && !has("type")),
            (
                "is a constant, where an enum of one is understood",
                schema.get("const").is_some_and(|it| !it.is_object()),
            ),
            ("has several types", schema.get("type").is_some_and(Value::is_array)),
        ];
        complaints.extend(rules.iter().filter(|(_, broken)| *broken).map(|(rule, _)| format!("{at} {rule}")));
    });
    complaints
}

fn is_format(schema: &Map<String, Value>, format: &str) -> bool {
    schema.get("format").is_some_and(|it| it == format)
}

#[test]
fn no_schema_has_a_shape_that_generators_stumble_over() {
    for document in [document(), asyncapi::document()] {
        assert_eq!(complaints(&document), Vec::<String>::new());
    }
    for bad in [
        json!({ "properties": { "a": { "type": "string" } }, "oneOf": [{ "required": ["a"] }] }),
        json!({ "type": "array" }),
        json!({ "type": "integer" }),
        json!({ "type": "integer", "format": "int32", "maximum": 1_u64 << 31 }),
        json!({ "enum": ["a"] }),
        json!({ "const": true }),
        json!({ "type": ["string", "integer"] }),
    ] {
        assert_eq!(complaints(&json!({ "properties": { "type": bad } })).len(), 1, "{bad}");
    }
}

/// A number of the client's own is kept in 64 bits by every generated client.
#[test]
fn numbers_up_to_2_to_the_53_are_wide() {
    let document = document();
    let schemas = &document["components"]["schemas"];
    for name in ["ClientSeq", "KeyId", "RegistrationId"] {
        assert_eq!(schemas[name]["format"], "int64", "{name}");
    }
    assert_eq!(schemas["SentFrame"]["properties"]["replayed"]["type"], "boolean");
}

/// Schemas whose names openapi-python-client also gives to an object or enum inside another schema: it then leaves out the latter.
fn names_given_twice(document: &Value) -> Vec<String> {
    let schemas = document["components"]["schemas"].as_object().unwrap();
    let mut twice = Vec::new();
    for (name, schema) in schemas {
        for (member, inner) in schema["properties"].as_object().into_iter().flatten() {
            let words = member.split('_').map(|word| word[..1].to_uppercase() + &word[1..]);
            let given = name.clone() + &words.collect::<String>();
            let is_named = inner["type"] == "object" || inner["enum"].is_array();
            if is_named && schemas.contains_key(&given) {
                twice.push(given);
            }
        }
    }
    twice
}

#[test]
fn no_schema_has_the_name_of_a_part_of_another() {
    assert_eq!(names_given_twice(&document()), Vec::<String>::new());
}

/// Locations where a named union refers to itself. openapi-python-client omits such a union and every schema that uses it.
fn self_references_of_unions(schemas: &Value) -> Vec<String> {
    let mut found = Vec::new();
    for (name, schema) in schemas.as_object().unwrap() {
        let target = json!(format!("#/components/schemas/{name}"));
        for keyword in ["oneOf", "anyOf"] {
            each(&format!("{name}/{keyword}"), &schema[keyword], &mut |at, inner| {
                if inner.get("$ref") == Some(&target) {
                    found.push(at.to_owned());
                }
            });
        }
    }
    found
}

#[test]
fn recursive_variants_of_unions_are_named_schemas() {
    assert_eq!(self_references_of_unions(&document()["components"]["schemas"]), Vec::<String>::new());
    let inline =
        json!({ "Tree": { "oneOf": [{ "properties": { "child": { "$ref": "#/components/schemas/Tree" } } }] } });
    assert_eq!(self_references_of_unions(&inline), ["Tree/oneOf/0/properties/child"]);
}
