//! Parsers for cards and forms.
//!
//! Owns: reporting a problem of the model under the request's field.
//! Must not know: the model's rules.

use super::read::{FromJson, Wrong};
use messenger_base::api::card::{Card, Form, Invalid};
use serde_json::value::RawValue;

fn wrong(Invalid { path, problem }: Invalid) -> Wrong {
    Wrong::of_member(&path, problem)
}

impl FromJson for Card {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        Self::parse(value.get()).map_err(wrong)
    }
}

impl FromJson for Form {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        Self::parse(value.get()).map_err(wrong)
    }
}
