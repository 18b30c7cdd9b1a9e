//! Single values that are written in more than one place: texts, bytes, ciphertexts.
//!
//! Owns: the JSON of each, and its schema.
//! Must not know: which object has which member.

use crate::api::schema::{base64, described_as, integer, or_null, text_or};
use base64::display::Base64Display;
use base64::engine::general_purpose::STANDARD;
use messenger_proto::envelope::EnvelopeKind;
use messenger_proto::limits::{CIPHERTEXT_MAX, ENVELOPE_KIND_MAX, ENVELOPE_KIND_NAME_MAX};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Serialize, Serializer};
use serde_json::json;
use std::borrow::Cow;
use std::fmt::Display;

/// A value that is written as its text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Text<T>(pub T);

described_as!([T] Text<T>, String);

impl<T: Display> Serialize for Text<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&self.0)
    }
}

/// At most so many bytes, in standard base64 with padding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Base64<'a, const MAX: usize>(pub &'a [u8]);

impl<const MAX: usize> Serialize for Base64<'_, MAX> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&Base64Display::new(self.0, &STANDARD))
    }
}

impl<const MAX: usize> JsonSchema for Base64<'_, MAX> {
    fn inline_schema() -> bool {
        true
    }
    fn schema_name() -> Cow<'static, str> {
        format!("Base64Of{MAX}").into()
    }
    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        base64(MAX)
    }
}

/// 1 to 65,536 bytes in standard base64 with padding. Opaque to the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Ciphertext<'a>(pub Base64<'a, CIPHERTEXT_MAX>);

/// A ciphertext in what is told to several devices.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum Told<'a> {
    /// It is the same for all.
    Here(Option<Ciphertext<'a>>),
    /// Each is told its own beside it.
    Apart,
}

impl<'a> Told<'a> {
    /// What all are told.
    #[must_use]
    pub fn here(ciphertext: Option<&'a [u8]>) -> Self {
        Self::Here(ciphertext.map(Base64).map(Ciphertext))
    }

    /// Whether it is left out here.
    #[must_use]
    pub fn is_apart(&self) -> bool {
        matches!(self, Self::Apart)
    }
}

/// The `content` of a message in a readable thread. Null if the message has no content.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct ContentView<'a>(Option<&'a str>);

impl<'a> ContentView<'a> {
    /// Presents a message's stored bytes as `ciphertext` and `content`. An encrypted message has no `content` field.
    #[must_use]
    pub fn split(stored: Option<&'a [u8]>, readable: bool) -> (Told<'a>, Option<Self>) {
        if readable {
            (Told::here(None), Some(Self(stored.and_then(|text| str::from_utf8(text).ok()))))
        } else {
            (Told::here(stored), None)
        }
    }
}

impl JsonSchema for ContentView<'_> {
    fn inline_schema() -> bool {
        true
    }
    fn schema_name() -> Cow<'static, str> {
        "Content".into()
    }
    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        or_null::<String>(
            generator,
            "The text. Present only in server-readable threads, where `ciphertext` is null. Null if the message was \
             deleted, or if it was edited after this user left the thread.",
        )
    }
}

/// The sender's name for the kind of a ciphertext.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KindView<'a>(pub &'a EnvelopeKind);

impl Serialize for KindView<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            EnvelopeKind::Number(kind) => serializer.serialize_u32(kind.number),
            EnvelopeKind::Name(kind) => serializer.serialize_str(&kind.name),
        }
    }
}

impl JsonSchema for KindView<'_> {
    fn schema_name() -> Cow<'static, str> {
        "EnvelopeType".into()
    }
    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        text_or(
            json!({ "minLength": 1, "maxLength": ENVELOPE_KIND_NAME_MAX }),
            integer(0, ENVELOPE_KIND_MAX.into()),
            "A sender-defined ciphertext type: a string of up to 32 bytes, or an integer. Opaque to the cluster, \
             except for `control`: a message whose envelopes all have that type is intended only for devices and does \
             not count as unread. Devices without an envelope also receive that type.",
        )
    }
}
