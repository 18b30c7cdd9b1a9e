//! Single values that clients write: ids, numbers, words, texts, bytes, lists.
//!
//! Owns: how each is read, and what one that is bad is told; the schema of those that are of the gateway's own.
//! Must not know: which request has which.

use super::input::{Complaint, boolean, elements as split, integer, text};
use super::read::{FromJson, Wrong, elements};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use messenger_base::api::schema;
use messenger_base::api::schema::inline_schema;
use messenger_base::api::time;
use messenger_proto::asset::AssetId;
use messenger_proto::backend::ProfileField;
use messenger_proto::channel::ChannelVisibility;
use messenger_proto::decision::Level;
use messenger_proto::ids::{ClientSeq, DeviceId, KeyId, LocalUserId, MessageId, Millis, RegistrationId, ThreadId};
use messenger_proto::inbox::{Contacts, ThreadState};
use messenger_proto::leaving::LeftMessages;
use messenger_proto::limits::PICTURE_MAX;
use messenger_proto::model::{ContentType, Encryption, PresenceAudience, Role, SearchAudience, TextChange, ThreadKind};
use messenger_proto::moderation::ReportReason;
use messenger_proto::push::PushPlatform;
use messenger_proto::thread_policy::Audience;
use messenger_proto::user_roles::UserRole;
use messenger_proto::wake::Notify;
use messenger_service::users::profiles;
use schemars::{JsonSchema, json_schema};
use serde_json::value::RawValue;

/// Types that are read of their text.
macro_rules! of_text {
    ($($type:ty: $complaint:expr),* $(,)?) => {
        $(impl FromJson for $type {
            fn from_json(value: &RawValue) -> Result<Self, Wrong> {
                text(value)?.parse().map_err(|_| $complaint.into())
            }
        })*
    };
}

/// The error message for a malformed user id or tenant id.
pub(crate) const ID_FORM: &str = "must be 1-64 characters from A-Z a-z 0-9 _ . ~ - and not \".\", \"..\" or \"me\"";

of_text!(
    LocalUserId: ID_FORM,
    DeviceId: "must be a device id",
    ThreadId: "must be a thread id",
    MessageId: "must be a message id",
    messenger_proto::user_groups::GroupId: "must be a user group id",
);

/// Types that are read of a number that every reader of JSON represents exactly.
macro_rules! of_number {
    ($($type:ident),*) => {
        $(impl FromJson for $type {
            fn from_json(value: &RawValue) -> Result<Self, Wrong> {
                Ok(Self(integer(value, ClientSeq::MAX)?))
            }
        })*
    };
}

of_number!(ClientSeq, KeyId, RegistrationId);

/// Types that are read of one of their words.
macro_rules! of_word {
    ($($type:ident),*) => {
        $(impl FromJson for $type {
            fn from_json(value: &RawValue) -> Result<Self, Wrong> {
                let one_of = || {
                    let known: Vec<_> = $type::ALL.iter().map(|known| known.as_str()).collect();
                    format!("must be one of {}", known.join(", "))
                };
                $type::parse(&text(value)?).ok_or_else(|| one_of().into())
            }
        })*
    };
}

of_word!(
    Audience,
    Role,
    ChannelVisibility,
    Contacts,
    ContentType,
    Encryption,
    LeftMessages,
    Level,
    Notify,
    PresenceAudience,
    PushPlatform,
    ReportReason,
    SearchAudience,
    ThreadKind,
    ThreadState,
    ProfileField,
    UserRole
);

impl FromJson for bool {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        Ok(boolean(value)?)
    }
}

impl FromJson for String {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        Ok(text(value)?.into_owned())
    }
}

/// A text of at most so many bytes of UTF-8.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Bounded<const MAX: usize>(pub String);

impl<const MAX: usize> FromJson for Bounded<MAX> {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let text = text(value)?;
        if text.len() > MAX { Err(format!("must be at most {MAX} bytes").into()) } else { Ok(Self(text.into_owned())) }
    }
}

impl<const MAX: usize> JsonSchema for Bounded<MAX> {
    inline_schema!("Text", _generator => schema::text(MAX));
}

/// Where a picture is found.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Picture(pub String);

impl FromJson for Picture {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let url = text(value)?;
        let complaint = || {
            format!("must be an https or http URL of at most {PICTURE_MAX} bytes, or the URL of an uploaded file")
                .into()
        };
        let is_here = || AssetId::at(&url).is_some();
        if profiles::is_picture(&url) || is_here() { Ok(Self(url.into_owned())) } else { Err(complaint()) }
    }
}

impl JsonSchema for Picture {
    inline_schema!("Picture", _generator => json_schema!({
        "type": "string", "format": "uri-reference", "pattern": "^([Hh][Tt][Tt][Pp][Ss]?://|/v1/assets/asset-)", "maxLength": PICTURE_MAX,
        "description": "An `https` or `http` URL, or the `url` of an unencrypted image that you uploaded. Any \
            signed-in user can download a profile picture, and participants can download a group picture. The file is \
            kept until the picture is replaced.",
    }));
}

/// A time, RFC 3339 with any offset.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Time(pub Millis);

impl Time {
    const PATTERN: &str = r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,9})?(Z|[+-]\d\d:\d\d)$";

    /// Whether a text is as [`Self::PATTERN`] says: the library reads other forms, too.
    fn is_of_form(text: &str) -> bool {
        let form: String = text.chars().map(|c| if c.is_ascii_digit() { '0' } else { c }).collect();
        let Some(rest) = form.strip_prefix("0000-00-00T00:00:00") else { return false };
        let offset = rest.strip_prefix('.').map_or(rest, |fraction| fraction.trim_start_matches('0'));
        // With its point.
        let fraction = rest.len() - offset.len();
        fraction != 1 && fraction <= 10 && ["Z", "+00:00", "-00:00"].contains(&offset)
    }
}

impl FromJson for Time {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let text = text(value)?;
        let time = Some(&text).filter(|text| Self::is_of_form(text)).and_then(|text| time::parse(text));
        time.map(Self).ok_or_else(|| {
            if Self::is_of_form(&format!("{text}Z")) {
                "must end with a time zone, such as Z or +02:00".into()
            } else {
                "must be a timestamp, such as 2030-01-01T00:00:00Z".into()
            }
        })
    }
}

impl JsonSchema for Time {
    inline_schema!("AnyTime", _generator => {
        json_schema!({ "type": "string", "format": "date-time", "pattern": Self::PATTERN })
    });
}

/// What becomes of something that can be changed or taken away.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Change<T> {
    /// It was left out, and stays.
    Stays,
    /// It is this from now on; `None` takes it away.
    To(Option<T>),
}

impl<T> Change<T> {
    /// What becomes of a text.
    pub fn text(self, text: impl Fn(T) -> String) -> Option<TextChange> {
        match self {
            Self::Stays => None,
            Self::To(to) => Some(TextChange { to: to.map(text) }),
        }
    }
}

impl<T: FromJson> FromJson for Change<T> {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        T::from_json(value).map(Some).map(Self::To)
    }
    fn absent() -> Result<Self, Wrong> {
        Ok(Self::Stays)
    }
    fn null() -> Result<Self, Wrong> {
        Ok(Self::To(None))
    }
}

/// So many bytes at most, at least one, in standard base64 with padding.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Blob<const MAX: usize>(pub Bytes);

impl<const MAX: usize> FromJson for Blob<MAX> {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let bytes = decode(value)?;
        if bytes.len() > MAX {
            Err(format!("must be at most {MAX} bytes after decoding").into())
        } else {
            Ok(Self(bytes))
        }
    }
}

impl<const MAX: usize> JsonSchema for Blob<MAX> {
    inline_schema!("Blob", _generator => schema::base64(MAX));
}

/// The bytes of a text in base64, of which there must be some.
pub(crate) fn decode(value: &RawValue) -> Result<Bytes, Complaint> {
    match STANDARD.decode(text(value)?.as_bytes()) {
        Ok(bytes) if bytes.is_empty() => Err("must not be empty".into()),
        Ok(bytes) => Ok(bytes.into()),
        Err(_) => Err("must be standard base64 with padding".into()),
    }
}

/// A list of so many elements.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct List<T, const MIN: usize, const MAX: usize>(pub Vec<T>);

impl<T: FromJson, const MIN: usize, const MAX: usize> FromJson for List<T, MIN, MAX> {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let values = split(value, MAX)?;
        if values.len() < MIN {
            return Err(format!("must have at least {MIN} elements").into());
        }
        elements(&values, T::from_json).map(Self)
    }
}

impl<T: JsonSchema, const MIN: usize, const MAX: usize> JsonSchema for List<T, MIN, MAX> {
    inline_schema!("List", generator => {
        let mut schema = json_schema!({ "type": "array", "items": generator.subschema_for::<T>(), "maxItems": MAX });
        if MIN > 0 {
            schema.insert("minItems".into(), MIN.into());
        }
        schema
    });
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Whether the schema takes a text; the reader must say the same.
    fn fits<const MAX: usize>(text: &str) -> bool {
        let json = serde_json::to_string(text).unwrap();
        let is_read = Blob::<MAX>::from_json(serde_json::from_str(&json).unwrap()).is_ok();
        let schema = schema::base64(MAX);
        let fits = jsonschema::draft202012::new(schema.as_value()).unwrap().is_valid(&text.into());
        assert_eq!(fits, is_read, "{MAX} bytes: {text:?}");
        fits
    }

    #[test]
    fn the_schema_of_bytes_ends_where_the_reader_does() {
        for (length, good) in
            [(0, false), (1, true), (255, true), (256, true), (257, false), (258, false), (259, false)]
        {
            assert_eq!(fits::<256>(&STANDARD.encode(vec![7; length])), good, "{length}");
        }
        for (length, good) in [(2_046, true), (2_047, true), (2_048, true), (2_049, false), (2_050, false)] {
            assert_eq!(fits::<2_048>(&STANDARD.encode(vec![7; length])), good, "{length}");
        }
    }

    proptest! {
        #[test]
        fn the_schema_of_bytes_takes_what_the_reader_takes(
            bytes in proptest::collection::vec(any::<u8>(), 0..12),
            text in "[AQgwBE/+=]{0,12}|.{0,6}",
        ) {
            for text in [STANDARD.encode(bytes), text] {
                // Limits of every remainder.
                fits::<3>(&text);
                fits::<4>(&text);
                fits::<5>(&text);
                fits::<6>(&text);
            }
        }
    }

    #[test]
    fn a_time_is_read_in_the_form_that_is_described_and_in_no_other() {
        let read = |text: &str| {
            let json = serde_json::to_string(text).unwrap();
            Time::from_json(serde_json::from_str(&json).unwrap()).ok().map(|Time(at)| at.0)
        };
        let validator = crate::openapi::validator(&json_schema!({ "pattern": Time::PATTERN }).to_value());
        for (text, at) in [
            ("1970-01-01T00:00:01Z", Some(1_000)),
            ("1970-01-01T01:00:01.5+01:00", Some(1_500)),
            ("1970-01-01T00:00:01.123456789-00:00", Some(1_123)),
            ("1970-01-01T00:00:01.1234567891Z", None),
            ("1970-01-01T00:00:01.Z", None),
            ("1970-01-01T00:00:01", None),
            ("1970-01-01 00:00:01Z", None),
            ("1970-01-01T00:00:01Z[UTC]", None),
            ("1970-01-01T00:00:01+01", None),
            ("19700101T000001Z", None),
            ("", None),
        ] {
            assert_eq!((read(text), validator.is_valid(&text.into())), (at, at.is_some()), "{text}");
        }
        assert_eq!(read("1970-13-01T00:00:01Z"), None, "which no pattern says");
    }
}
