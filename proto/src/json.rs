//! JSON encoding of single values: ids, numbers and words.
//!
//! Owns: the JSON form of each and the schema of that form, side by side.
//! Must not know: which object has which member.
//! Invariants: what a schema allows is what the type reads, as far as a schema can say it; a whole number names its format, and
//! a word is an `enum` of strings, which is what generators of clients understand.

use crate::accounts::ServerRole;
use crate::changed::Collection;
use crate::emoji::Emoji;
use crate::ephemeral::PresenceStatus;
use crate::error::ErrorCode;
use crate::export::TaskId;
use crate::ids::{
    ClientSeq, DeviceId, KeyId, LocalUserId, MessageId, RegistrationId, ReportId, Seq, TenantId, ThreadId, UserId,
};
use crate::inbox::{Contacts, ThreadList, ThreadState};
use crate::leaving::LeftMessages;
use crate::limits::EMOJI_MAX;
use crate::model::{ContentType, DeletionReason, DeliveryState, PresenceAudience, Role, SearchAudience, ThreadKind};
use crate::moderation::ReportReason;
use crate::push::PushPlatform;
use crate::streams::StreamState;
use crate::thread_invite::ThreadInviteId;
use crate::user_groups::{GroupId, GroupSource};
use crate::wake::Notify;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Serialize, Serializer};
use std::borrow::Cow;

/// No control characters.
pub const PRINTABLE: &str = r"^[^\x00-\x1f\x7f-\x9f]*$";

/// A type's schema: under its name among the components, or wherever it is used.
macro_rules! schema {
    ($type:ty, inline: $inline:literal, $schema:expr) => {
        impl JsonSchema for $type {
            fn inline_schema() -> bool {
                $inline
            }
            fn schema_name() -> Cow<'static, str> {
                stringify!($type).into()
            }
            fn schema_id() -> Cow<'static, str> {
                concat!("messenger_proto::", stringify!($type)).into()
            }
            fn json_schema(_: &mut SchemaGenerator) -> Schema {
                $schema
            }
        }
    };
}

/// A type that is written as the text it holds.
macro_rules! held_text {
    ($type:ty, $schema:expr) => {
        impl Serialize for $type {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(self.as_str())
            }
        }
        schema!($type, inline: false, $schema);
    };
}

/// A type that is written as the text it is shown as.
macro_rules! shown_text {
    ($type:ty, $schema:expr) => {
        impl Serialize for $type {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.collect_str(self)
            }
        }
        schema!($type, inline: false, $schema);
    };
}

/// A type that is written as its number.
macro_rules! number {
    ($type:ty, inline: $inline:literal, $schema:expr) => {
        impl Serialize for $type {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_u64(self.0)
            }
        }
        schema!($type, inline: $inline, $schema);
    };
}

/// A type that is written as one of its words.
macro_rules! word {
    ($type:ty, inline: $inline:literal) => {
        word!($type, inline: $inline, words(<$type>::ALL, |word| word.as_str()));
    };
    ($type:ty, inline: $inline:literal, $schema:expr) => {
        impl Serialize for $type {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(self.as_str())
            }
        }
        schema!($type, inline: $inline, $schema);
    };
}

fn words<T>(all: &[T], text: impl Fn(&T) -> &'static str) -> Schema {
    json_schema!({ "type": "string", "enum": all.iter().map(text).collect::<Vec<_>>() })
}

fn name(about: &str) -> Schema {
    json_schema!({
        "type": "string", "pattern": "^[A-Za-z0-9_.~-]{1,64}$", "not": { "enum": [".", "..", "me"] }, "description": about,
    })
}

/// A number that every reader of JSON represents exactly.
fn exact() -> Schema {
    json_schema!({ "type": "integer", "format": "int64", "minimum": 0, "maximum": ClientSeq::MAX })
}

impl Serialize for UserId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.local())
    }
}
schema!(UserId, inline: false, name("An opaque user id."));

/// Both are the same type to a client.
impl JsonSchema for LocalUserId {
    fn schema_name() -> Cow<'static, str> {
        UserId::schema_name()
    }
    fn schema_id() -> Cow<'static, str> {
        UserId::schema_id()
    }
    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        UserId::json_schema(generator)
    }
}

held_text!(TenantId, name("The application's own id of one of its customers."));
held_text!(DeviceId, name("An opaque id of one of a user's devices."));
held_text!(
    Emoji,
    json_schema!({
        "type": "string", "minLength": 1, "maxLength": EMOJI_MAX, "pattern": PRINTABLE, "not": { "enum": [".", ".."] },
        "description": format!(
            "An emoji, a name such as `:+1:`, or any other text of 1 to {EMOJI_MAX} bytes without control characters."
        ),
    })
);

shown_text!(
    ThreadId,
    json_schema!({
        "type": "string", "format": "uuid", "description": "A thread id.",
        "pattern": "^[0-9a-fA-F]{8}-([0-9a-fA-F]{4}-){3}[0-9a-fA-F]{12}$",
    })
);
shown_text!(
    MessageId,
    json_schema!({
        "type": "string", "pattern": "^[0-7][0-9A-HJKMNP-TV-Za-hjkmnp-tv-z]{25}$",
        "description": "A message id (a ULID). Ids increase within a thread.",
    })
);
shown_text!(
    TaskId,
    json_schema!({
        "type": "string", "pattern": "^[0-7][0-9A-HJKMNP-TV-Za-hjkmnp-tv-z]{25}$", "description": "A task id (a ULID).",
    })
);
shown_text!(
    ReportId,
    json_schema!({
        "type": "string", "pattern": "^[0-7][0-9A-HJKMNP-TV-Z]{25}$", "description": "A report id (a ULID).",
    })
);

shown_text!(
    ThreadInviteId,
    json_schema!({
        "type": "string", "pattern": "^[0-7][0-9A-HJKMNP-TV-Za-hjkmnp-tv-z]{25}$", "description": "An invite id (a ULID).",
    })
);

number!(KeyId, inline: false, exact());
number!(RegistrationId, inline: false, exact());
number!(Seq, inline: true, json_schema!({
    "type": "integer", "format": "int64", "minimum": 1, "description": "The sequence number of an event in its thread.",
}));
number!(ClientSeq, inline: false, {
    let mut schema = exact();
    schema.insert("description".into(), "The device's own sequence number for the message in its thread. Gaps are \
        allowed. A number cannot be reused, even after the device is deleted and restored with the same id: continue \
        from the last number, or use a new device id.".into());
    schema
});

shown_text!(
    GroupId,
    json_schema!({ "type": "string", "pattern": "^[0-9a-fA-F]{32}$", "description": "A user group id." })
);
word!(GroupSource, inline: true);

word!(Contacts, inline: true);
word!(ContentType, inline: false);
word!(DeletionReason, inline: true);
word!(StreamState, inline: false);
word!(DeliveryState, inline: true);
word!(LeftMessages, inline: true);
word!(Notify, inline: true);
word!(crate::decision::Level, inline: true);
word!(PresenceAudience, inline: true);
word!(PushPlatform, inline: true);
word!(Collection, inline: true);
word!(SearchAudience, inline: true);
word!(PresenceStatus, inline: true);
word!(ReportReason, inline: true);
word!(Role, inline: true);
word!(crate::thread_policy::Audience, inline: true);
word!(crate::thread_policy::JoinRequestState, inline: true);
word!(crate::thread_invite::JoinStatus, inline: true);
word!(ServerRole, inline: true);
word!(crate::user_roles::UserRole, inline: true);
word!(crate::backend::ProfileField, inline: true);
word!(ThreadKind, inline: true);
word!(crate::channel::ChannelVisibility, inline: true);
word!(crate::model::Encryption, inline: true);
word!(ThreadList, inline: true);
word!(ThreadState, inline: true);
word!(ErrorCode, inline: false, {
    let mut schema = words(ErrorCode::ALL, |code| code.as_str());
    let explained: Vec<String> = ErrorCode::ALL.iter().map(|code| explain(*code)).collect();
    schema.insert("x-enum-descriptions".into(), explained.into());
    schema
});

/// What a client makes of a code.
fn explain(code: ErrorCode) -> String {
    let retry = match code {
        // Asking again does not help, but in time the device may publish keys.
        ErrorCode::PrekeysExhausted => "Do not retry before `Retry-After`",
        ErrorCode::DeviceMismatch => {
            "Do not retry unchanged; the key and `client_seq` can be reused with corrected envelopes"
        }
        _ if code.retryable() => "Can be retried",
        _ => "Do not retry unchanged",
    };
    let effects = if code.may_have_had_effects() { "may have taken effect" } else { "had no effect" };
    format!("{}: {}. {retry}. The request {effects}.", code.status(), code.title())
}
