//! The values that the bodies of interaction requests share.
//!
//! Owns: their parsers and schemas.
//! Must not know: which route reads them.

use crate::parse::input::text;
use crate::parse::read::{FromJson, Wrong};
use messenger_base::api::error::ApiError;
use messenger_base::api::schema::inline_schema;
use messenger_proto::error::ErrorCode;
use schemars::{JsonSchema, json_schema};
use serde::de::value::{Error, StrDeserializer};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use std::collections::BTreeMap;

/// The maximum length of the id of a block or element in a request, in bytes.
pub(super) const BLOCK_ID_MAX: usize = 1_024;
/// The maximum number of blocks that a request can name.
const BLOCKS_MAX: usize = 100;

/// A member that the value of another member makes necessary.
pub(super) fn required<T>(name: &'static str, value: Option<T>) -> Result<T, ApiError> {
    value.ok_or_else(|| ApiError::field(name, "is required"))
}

/// An object with one member for each of some blocks.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct ByBlock<T>(pub(super) BTreeMap<String, T>);

impl<T: FromJson> FromJson for ByBlock<T> {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let members: BTreeMap<String, &RawValue> =
            serde_json::from_str(value.get()).map_err(|_| "must be an object")?;
        if members.len() > BLOCKS_MAX || members.keys().any(|id| id.len() > BLOCK_ID_MAX) {
            return Err(format!("must have at most {BLOCKS_MAX} members, named by block ids").into());
        }
        let member = |(id, value): (String, &RawValue)| match T::from_json(value) {
            Ok(value) => Ok((id, value)),
            Err(wrong) => Err(Wrong::within(wrong.under(&id).0.collect(), ErrorCode::InvalidRequest)),
        };
        members.into_iter().map(member).collect::<Result<_, _>>().map(Self)
    }
}

impl<T: JsonSchema> JsonSchema for ByBlock<T> {
    inline_schema!("ByBlock", generator => json_schema!({
        "type": "object", "additionalProperties": generator.subschema_for::<T>(), "maxProperties": BLOCKS_MAX,
    }));
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub(super) enum UserAction {
    Click,
    Submit,
    Cancel,
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub(super) enum BotAction {
    Acknowledge,
    UpdateMessage,
    DeleteMessage,
    PrivateMessage,
    OpenForm,
    FormErrors,
    ReplaceForm,
    PushForm,
    CloseForms,
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub(super) enum AppEventType {
    HomeOpened,
    MessagesOpened,
    AssistantStarted,
    ContextChanged,
}

impl FromJson for AppEventType {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let word = text(value)?;
        let unknown = "must be one of home_opened, messages_opened, assistant_started, context_changed";
        Self::deserialize(StrDeserializer::<Error>::new(&word)).map_err(|_| unknown.into())
    }
}

impl FromJson for UserAction {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let word = text(value)?;
        Self::deserialize(StrDeserializer::<Error>::new(&word))
            .map_err(|_| "must be one of click, submit, cancel".into())
    }
}

impl FromJson for BotAction {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let word = text(value)?;
        let unknown = "must be one of acknowledge, update_message, delete_message, private_message, open_form, \
            form_errors, replace_form, push_form, close_forms";
        Self::deserialize(StrDeserializer::<Error>::new(&word)).map_err(|_| unknown.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn an_object_by_block_is_read_unchanged_up_to_its_limit(
            members in prop::collection::btree_map("\\PC{0,6}", "\\PC{0,3}", 0..120),
        ) {
            let read = ByBlock::<String>::from_json(&serde_json::value::to_raw_value(&members).unwrap());
            prop_assert_eq!(read.ok(), (members.len() <= BLOCKS_MAX).then_some(ByBlock(members)));
        }
    }
}
