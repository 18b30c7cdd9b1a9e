//! Schema validation for tests.
//!
//! Owns: the validators of this crate's schemas.
//! Must not know: which responses exist.

use jsonschema::Validator;
use messenger_fixtures::schemas::StrictSchemas;
use serde_json::Value;
use std::sync::{Arc, LazyLock};

static SCHEMAS: LazyLock<StrictSchemas> = LazyLock::new(|| StrictSchemas::new(Value::Object(super::all())));

/// Returns a validator for a schema, which may refer to the named ones.
pub(crate) fn validator(schema: &Value) -> Arc<Validator> {
    SCHEMAS.validator(schema)
}

/// Panics, with the reasons, if a value does not match a schema.
pub(crate) fn check(schema: &Value, value: &Value) {
    SCHEMAS.check(schema, value);
}
