//! Content of a message request: text, one ciphertext for all, an envelope for each device, or a ciphertext for a device list.
//!
//! Owns: the four forms of a message's content, their bounds, and their part of the canonical hash.
//! Must not know: which devices there are; the thread's shard does.
//! Invariants: exactly one form is given; no device has two envelopes; envelopes that differ in order alone say the same.

use super::extract::Params;
use super::input::{Object, elements as split, integer, text};
use super::metadata::MetadataInput;
use super::read::{FromJson, OneOf, Wrong, elements, request};
use super::values::{Bounded, Change, List, decode};
use crate::routes::operation::{Parameter, parameter};
use axum::http::Uri;
use bytes::Bytes;
use messenger_base::api::card::Card;
use messenger_base::api::error::FieldError;
use messenger_base::api::schema::{described_as, unless_alone, unless_given, unless_only};
use messenger_base::api::view::{Ciphertext, KindView};
use messenger_proto::edit_history::EDIT_REASON_MAX;
use messenger_proto::envelope::{Envelope, EnvelopeKind, Envelopes, KindName, KindNumber};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{DeviceId, LocalUserId, RegistrationId, UserId};
use messenger_proto::limits::{
    CIPHERTEXT_MAX, ENVELOPE_KIND_MAX, ENVELOPE_KIND_NAME_MAX, ENVELOPES_BYTES_MAX, ENVELOPES_MAX,
};
use messenger_proto::precondition::Precondition;
use messenger_proto::weight::of_envelopes;
use messenger_service::actor::idempotency::BodyHash;
use messenger_service::messages::MessageUpdate;
use schemars::{JsonSchema, Schema};
use serde::{Serialize, Serializer};
use serde_json::value::RawValue;
use std::collections::BTreeSet;

/// The member, or query parameter, that has envelopes taken as they are.
pub const ALLOW_MISMATCH: &str = "allow_mismatch";

/// Without a device list version, a message has exactly one of these members.
const SINGLE: OneOf = OneOf { names: &["envelopes", "ciphertext"], usual: "ciphertext" };
const DEVICE_LIST_VERSION: &str = "device_list_version";
const CONTENT: &str = "content";
const CARD: &str = "card";
/// The members that only an encrypted message has.
const ENCRYPTED: &[&str] = &["ciphertext", "envelopes", DEVICE_LIST_VERSION];

/// The combinations of content members that a message may have. It has the interface of [`OneOf`].
#[derive(Debug, Clone, Copy)]
pub(crate) struct Forms(OneOf);

pub(crate) const FORMS: Forms = Forms(SINGLE);

impl Forms {
    pub(crate) fn rule(self) -> impl FnMut(&mut Schema) {
        let encrypted = unless_given(DEVICE_LIST_VERSION, "ciphertext", self.0.rule());
        unless_alone(CONTENT, ENCRYPTED, unless_alone(CARD, ENCRYPTED, encrypted))
    }

    /// Reports a forbidden combination, and returns the number of forms that are given.
    pub(crate) fn check(&self, object: &mut Object<'_>) -> usize {
        if let Some(readable) = [CONTENT, CARD].into_iter().find(|name| object.has(name)) {
            if let Some(other) = ENCRYPTED.iter().find(|other| object.has(other)) {
                object.complain(readable, format!("must not be given together with {other}"));
            }
            return 1;
        }
        let (has_ciphertext, has_envelopes) = (object.has("ciphertext"), object.has("envelopes"));
        if object.has(DEVICE_LIST_VERSION) {
            if !has_ciphertext {
                object.complain("ciphertext", "is required with device_list_version");
            }
            return 1;
        }
        if !has_ciphertext && !has_envelopes && object.has("poll") {
            object.complain(CONTENT, "is required with poll, and holds its question");
            return 1;
        }
        if has_ciphertext && has_envelopes {
            object.complain(self.0.names[0], "can be combined with ciphertext only if device_list_version is given");
        }
        usize::from(has_ciphertext) + usize::from(has_envelopes)
    }

    pub(crate) fn require(&self, object: &mut Object<'_>, given: usize) {
        if given == 0 {
            let complaint =
                "exactly one of envelopes and ciphertext must be given, or content in a server-readable thread";
            object.complain(self.0.usual, complaint);
        }
    }
}

/// The combinations of members that an update may have: those of [`FORMS`], or only `metadata`.
#[derive(Debug, Clone, Copy)]
struct UpdateForms(Forms);

const UPDATE_FORMS: UpdateForms = UpdateForms(FORMS);
/// The members that make an update an edit.
const EDITED: &[&str] = &[CONTENT, CARD, "ciphertext", "envelopes", DEVICE_LIST_VERSION, "edit_reason"];

impl UpdateForms {
    fn rule(self) -> impl FnMut(&mut Schema) {
        unless_only("metadata", EDITED, self.0.rule())
    }

    fn check(&self, object: &mut Object<'_>) -> usize {
        let is_edit = EDITED.iter().any(|name| object.has(name));
        if object.contains("metadata") && !is_edit { 1 } else { self.0.check(object) }
    }

    fn require(&self, object: &mut Object<'_>, given: usize) {
        self.0.require(object, given);
    }
}

/// Identifies the state of a thread's device list, as the calling user sees it. Opaque.
#[derive(Debug, Clone, Copy, PartialEq, Eq, JsonSchema)]
pub(crate) struct DeviceListVersion(#[schemars(with = "String", pattern("^[0-9a-f]{16}$"))] pub(crate) u64);

impl Serialize for DeviceListVersion {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&format_args!("{:016x}", self.0))
    }
}

impl FromJson for DeviceListVersion {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let digits = text(value)?;
        let version = u64::from_str_radix(&digits, 16).ok().filter(|version| format!("{version:016x}") == digits);
        version.map(Self).ok_or_else(|| "must be the device_list_version of the thread's device list".into())
    }
}

/// A query that may have envelopes taken as they are.
pub(crate) const MAY_DIFFER: &[Parameter] = &[parameter::<bool>(
    ALLOW_MISMATCH,
    "Accept the envelopes even if they do not match the participants' current devices. Envelopes for unknown devices \
     are dropped, and devices without an envelope receive no ciphertext.",
)];

request! {
    /// The new content of a message, its new metadata, or both.
    pub(crate) struct MessageChange {
        ciphertext: Option<Sealed>,
        envelopes: Option<EnvelopeList>,
        device_list_version: Option<DeviceListVersion>,
        /// The text, in a server-readable thread. Up to 65,536 bytes of UTF-8.
        content: Option<MessageText>,
        /// The new card, in a server-readable thread. If it is omitted, the message no longer has one.
        card: Option<Card>,
        /// Shown in the edit history. The server can read it, even in an encrypted thread.
        edit_reason: Option<EditReason>,
        /// Replaces the whole object, and null removes it. If it is omitted, the metadata is unchanged. Server-readable threads only.
        #[schemars(with = "Option<MetadataInput>")]
        metadata: Change<MetadataInput>,
    }
    one_of UPDATE_FORMS;
}

/// The text of a message in a server-readable thread.
pub(crate) type MessageText = Bounded<CIPHERTEXT_MAX>;

#[derive(Debug, Clone, PartialEq, Eq, JsonSchema)]
#[schemars(inline)]
struct EditReason(#[schemars(length(max = EDIT_REASON_MAX))] String);

impl FromJson for EditReason {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let reason = text(value)?;
        if reason.chars().count() > EDIT_REASON_MAX {
            return Err(format!("must be at most {EDIT_REASON_MAX} characters").into());
        }
        Ok(Self(reason.into_owned()))
    }
}

impl MessageChange {
    /// The update that a valid body describes.
    pub(crate) fn into_update(
        self,
        editor: &UserId,
        allow_mismatch: bool,
        if_match: Option<Precondition>,
    ) -> MessageUpdate {
        let content = Content::of((self.content, self.card), self.ciphertext, self.envelopes, self.device_list_version);
        let reason = self.edit_reason.map(|EditReason(reason)| reason);
        let edit = content.map(|content| (content.sealed(editor, allow_mismatch), reason));
        MessageUpdate { edit, metadata: self.metadata.metadata(), if_match }
    }
}

/// A ciphertext as it comes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Sealed(pub(crate) Bytes);

described_as!(Sealed, Ciphertext);

request! {
    /// The ciphertext for one device.
    #[schemars(rename = "Envelope")]
    struct NewEnvelope {
        user_id: LocalUserId,
        device_id: DeviceId,
        registration_id: Option<RegistrationId>,
        #[schemars(with = "Option<KindView>")]
        r#type: Option<EnvelopeKind>,
        ciphertext: Sealed,
    }
}

/// One envelope for each device of every participant, except the sending device. With `device_list_version`, only for the
/// devices that must not receive `ciphertext`. Up to 1 MiB in total after decoding, subject to the request body limit.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema)]
#[schemars(rename = "Envelopes")]
pub(crate) struct EnvelopeList(#[schemars(with = "List<NewEnvelope, 0, ENVELOPES_MAX>")] Vec<Envelope>);

/// What a message says. The ids in its envelopes have no tenant until [`Self::sealed`] resolves them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Content {
    /// Text for a server-readable thread.
    Text(String),
    /// The JSON of a card, and its fallback text.
    Card { text: String, card: String },
    /// To all the same.
    Plain(Bytes),
    /// To each device its own; in order of user and device.
    Sealed(Vec<Envelope>),
    /// One ciphertext for the devices of a device list, except those that have an envelope.
    Listed { ciphertext: Bytes, envelopes: Vec<Envelope>, version: u64 },
}

impl Content {
    /// The form that is given; `None` unless that is one.
    pub(crate) fn of(
        (text, card): (Option<MessageText>, Option<Card>),
        ciphertext: Option<Sealed>,
        envelopes: Option<EnvelopeList>,
        version: Option<DeviceListVersion>,
    ) -> Option<Self> {
        let text = text.map(|Bounded(text)| text);
        match (ciphertext, envelopes, version) {
            (None, None, None) => match card {
                Some(card) => Some(Self::Card { text: card.text_or_fallback(text), card: card.to_json() }),
                None => text.map(Self::Text),
            },
            _ if text.is_some() || card.is_some() => None,
            (Some(Sealed(ciphertext)), None, None) => Some(Self::Plain(ciphertext)),
            (None, Some(EnvelopeList(envelopes)), None) => Some(Self::Sealed(envelopes)),
            (Some(Sealed(ciphertext)), envelopes, Some(DeviceListVersion(version))) => {
                Some(Self::Listed { ciphertext, envelopes: envelopes.map_or(Vec::new(), |list| list.0), version })
            }
            _ => None,
        }
    }

    /// About how many bytes it takes.
    pub(crate) fn size(&self) -> usize {
        match self {
            Self::Text(text) => text.len(),
            Self::Card { text, card } => text.len() + card.len(),
            Self::Plain(ciphertext) => ciphertext.len(),
            Self::Sealed(envelopes) => of_envelopes(envelopes),
            Self::Listed { ciphertext, envelopes, .. } => ciphertext.len() + of_envelopes(envelopes),
        }
    }

    /// The part of the hash that is the same for all devices.
    pub(crate) fn common(&self) -> &[u8] {
        match self {
            Self::Plain(ciphertext) | Self::Listed { ciphertext, .. } => ciphertext,
            Self::Text(text) | Self::Card { text, .. } => text.as_bytes(),
            Self::Sealed(_) => &[],
        }
    }

    /// Adds the envelopes, or a marker that distinguishes text from a ciphertext with the same bytes.
    pub(crate) fn hash_envelopes(&self, hash: &mut BodyHash) {
        if matches!(self, Self::Text(_)) {
            hash.bytes(CONTENT.as_bytes());
        }
        if let Self::Card { card, .. } = self {
            hash.bytes(CARD.as_bytes());
            hash.bytes(card.as_bytes());
        }
        // The device list version is a precondition, not content: a resend may name a newer one.
        let (Self::Sealed(envelopes) | Self::Listed { envelopes, .. }) = self else { return };
        hash.integer(envelopes.len() as u64);
        for envelope in envelopes {
            hash.bytes(envelope.user.as_str().as_bytes());
            hash.bytes(envelope.device.as_str().as_bytes());
            hash.integer(u64::from(envelope.registration.is_some()));
            hash.integer(envelope.registration.map_or(0, |registration| registration.0));
            match &envelope.kind {
                None => hash.integer(0),
                Some(EnvelopeKind::Number(kind)) => {
                    hash.integer(1);
                    hash.integer(u64::from(kind.number));
                }
                Some(EnvelopeKind::Name(kind)) => {
                    hash.integer(2);
                    hash.bytes(kind.name.as_bytes());
                }
            }
            hash.bytes(&envelope.ciphertext);
        }
    }

    /// Converts it to the form that commands carry, with envelopes for users of the sender's tenant.
    pub(crate) fn sealed(mut self, sender: &UserId, allow_mismatch: bool) -> messenger_service::messages::Sealed {
        if let Self::Sealed(envelopes) | Self::Listed { envelopes, .. } = &mut self {
            resolve(sender, envelopes.iter_mut().map(|envelope| &mut envelope.user));
        }
        let (ciphertext, envelopes) = match self {
            Self::Text(text) => return messenger_service::messages::Sealed::text(text),
            Self::Card { text, card } => {
                return messenger_service::messages::Sealed {
                    card: Some(card),
                    ..messenger_service::messages::Sealed::text(text)
                };
            }
            Self::Plain(ciphertext) => (ciphertext, None),
            Self::Sealed(list) => (Bytes::new(), Some(Envelopes { list, allow_mismatch, device_list: None })),
            Self::Listed { ciphertext, envelopes: list, version } => {
                (ciphertext, Some(Envelopes { list, allow_mismatch, device_list: Some(version) }))
            }
        };
        messenger_service::messages::Sealed { ciphertext, envelopes, readable: false, card: None, slack_source: None }
    }
}

/// Adds the sender's tenant to ids that were parsed without one. This preserves their order.
pub(super) fn resolve<'a>(sender: &UserId, users: impl Iterator<Item = &'a mut UserId>) {
    if sender.tenant_name().is_some() {
        for user in users {
            *user = sender.peer(&user.local_id());
        }
    }
}

impl FromJson for Sealed {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let bytes = decode(value)?;
        if bytes.len() > CIPHERTEXT_MAX {
            let wrong = Wrong::from("must be at most 65536 bytes after decoding");
            return Err(wrong.answered_with(ErrorCode::CiphertextTooLarge));
        }
        Ok(Self(bytes))
    }
}

impl FromJson for EnvelopeList {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let (mut seen, mut bytes) = (BTreeSet::new(), 0);
        let mut envelopes = elements(&split(value, ENVELOPES_MAX)?, |value| {
            let envelope = NewEnvelope::from_json(value)?.into_envelope();
            bytes += envelope.ciphertext.len();
            if seen.insert(envelope.name()) {
                Ok(envelope)
            } else {
                Err("is for a device that already has an envelope".into())
            }
        })?;
        if bytes > ENVELOPES_BYTES_MAX {
            let wrong = Wrong::from("must be at most 1048576 bytes in total after decoding");
            return Err(wrong.answered_with(ErrorCode::CiphertextTooLarge));
        }
        envelopes.sort_by(|a, b| (&a.user, &a.device).cmp(&(&b.user, &b.device)));
        Ok(Self(envelopes))
    }
}

impl NewEnvelope {
    fn into_envelope(self) -> Envelope {
        let Self { user_id, device_id: device, registration_id: registration, r#type: kind, ciphertext } = self;
        Envelope { user: user_id.within(None), device, registration, kind, ciphertext: ciphertext.0 }
    }
}

impl FromJson for EnvelopeKind {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        if !value.get().starts_with('"') {
            let number = integer(value, u64::from(ENVELOPE_KIND_MAX))
                .map_err(|_| format!("must be an integer from 0 to {ENVELOPE_KIND_MAX}, or a string"))?;
            let number = u32::try_from(number).map_err(|_| "is too large")?;
            return Ok(Self::Number(KindNumber { number }));
        }
        let name = text(value)?;
        if name.is_empty() || name.len() > ENVELOPE_KIND_NAME_MAX {
            return Err(format!("must be 1 to {ENVELOPE_KIND_NAME_MAX} bytes, or an integer").into());
        }
        Ok(Self::Name(KindName { name: name.into_owned() }))
    }
}

/// Whether a request's query has envelopes taken as they are.
pub(crate) fn allow_mismatch(uri: &Uri) -> Result<bool, FieldError> {
    if uri.query().is_none() {
        return Ok(false);
    }
    let Ok(mut params) = Params::of(uri) else {
        return Err(FieldError::new(ALLOW_MISMATCH, "the query string is malformed"));
    };
    let allowed = params.take(ALLOW_MISMATCH, |text| match text {
        "true" => Ok(true),
        "false" => Ok(false),
        _ => Err("must be true or false".into()),
    });
    params.first_error().map_or(Ok(allowed.unwrap_or_default()), Err)
}

#[cfg(test)]
mod tests {
    use super::super::read::Members;
    use super::*;
    use base64::Engine;
    use base64::engine::general_purpose::STANDARD;
    use serde_json::{Value, json};

    fn read(body: &Value) -> Result<Content, (ErrorCode, Vec<String>)> {
        let text = body.to_string();
        let mut object = Object::parse(text.as_bytes()).unwrap();
        let content = MessageChange::take(&mut object)
            .and_then(|it| Content::of((it.content, it.card), it.ciphertext, it.envelopes, it.device_list_version));
        object.finish().map(|()| content.unwrap()).map_err(|error| {
            let trace = messenger_base::api::trace::TraceId([1; 16]);
            let problem = serde_json::to_value(error.problem(trace, None, messenger_proto::ids::Millis(0))).unwrap();
            let fields = problem["errors"].as_array().unwrap().iter();
            (error.code(), fields.map(|error| error["field"].as_str().unwrap().to_owned()).collect())
        })
    }

    fn hash(envelopes: &Value) -> u64 {
        let mut hash = BodyHash::new("test");
        read(&json!({ "envelopes": envelopes })).unwrap().hash_envelopes(&mut hash);
        hash.finish()
    }

    fn envelope(user: &str, device: &str) -> Value {
        json!({ "user_id": user, "device_id": device, "ciphertext": "aGk=" })
    }

    fn with(member: &str, value: Value) -> Value {
        let mut envelope = envelope("bob", "pc");
        envelope[member] = value;
        envelope
    }

    #[test]
    fn exactly_one_form_is_taken() {
        assert_eq!(read(&json!({ "ciphertext": "aGk=" })), Ok(Content::Plain(Bytes::from_static(b"hi"))));
        assert_eq!(read(&json!({ "ciphertext": "aGk=", "envelopes": null })).unwrap().common(), b"hi");
        assert_eq!(read(&json!({ "ciphertext": null, "envelopes": [] })), Ok(Content::Sealed(Vec::new())));
        assert_eq!(read(&json!({ "envelopes": [] })), Ok(Content::Sealed(Vec::new())));
        assert_eq!(read(&json!({})).unwrap_err().1, ["ciphertext"]);
        let both = read(&json!({ "ciphertext": "!", "envelopes": [with("device_id", json!(7))] }));
        let expected = ["envelopes", "ciphertext", "envelopes[0].device_id"].map(str::to_owned).to_vec();
        assert_eq!(both.unwrap_err(), (ErrorCode::InvalidRequest, expected));
    }

    #[test]
    fn a_device_list_version_needs_a_ciphertext_and_allows_envelopes() {
        let version = "00000000000000ff";
        let listed = read(&json!({ "ciphertext": "aGk=", "device_list_version": version }));
        assert_eq!(
            listed,
            Ok(Content::Listed { ciphertext: Bytes::from_static(b"hi"), envelopes: Vec::new(), version: 255 })
        );
        let both = read(
            &json!({ "ciphertext": "aGk=", "device_list_version": version, "envelopes": [envelope("bob", "pc")] }),
        );
        assert_eq!(
            both.unwrap()
                .sealed(&UserId::new("ann").unwrap(), false)
                .envelopes
                .map(|sent| (sent.list.len(), sent.device_list)),
            Some((1, Some(255)))
        );
        assert_eq!(read(&json!({ "envelopes": [], "device_list_version": version })).unwrap_err().1, ["ciphertext"]);
        for bad in [json!(255), json!("ff"), json!("00000000000000FF"), json!("+0000000000000ff"), json!("")] {
            let body = json!({ "ciphertext": "aGk=", "device_list_version": bad });
            assert_eq!(read(&body).unwrap_err().1, ["device_list_version"], "{bad}");
        }
    }

    #[test]
    fn every_bad_member_is_named() {
        let bad = json!([
            7,
            {},
            with("type", json!(-1)),
            with("type", json!("")),
            with("type", json!("x".repeat(33))),
            with("type", json!(2_147_483_648_u64)),
            with("registration_id", json!("1")),
            with("x", json!(1)),
            with("user_id", json!("me")),
            envelope("bob", "a"),
            envelope("bob", "a"),
        ]);
        let (code, mut fields) = read(&json!({ "envelopes": bad })).unwrap_err();
        fields.sort();
        let expected = [
            "envelopes[0]",
            "envelopes[10]",
            "envelopes[1].ciphertext",
            "envelopes[1].device_id",
            "envelopes[1].user_id",
            "envelopes[2].type",
            "envelopes[3].type",
            "envelopes[4].type",
            "envelopes[5].type",
            "envelopes[6].registration_id",
            "envelopes[7].x",
            "envelopes[8].user_id",
        ];
        assert_eq!((code, fields), (ErrorCode::InvalidRequest, expected.map(str::to_owned).to_vec()));
        for bad in [json!(7), json!({}), json!("x")] {
            assert_eq!(read(&json!({ "envelopes": bad })).unwrap_err().1, ["envelopes"]);
        }
    }

    #[test]
    fn envelopes_are_bounded() {
        let sized = |bytes: usize| with("ciphertext", json!(STANDARD.encode(vec![1; bytes])));
        assert!(read(&json!({ "envelopes": [sized(CIPHERTEXT_MAX)] })).is_ok());
        let (code, fields) = read(&json!({ "envelopes": [sized(CIPHERTEXT_MAX + 1)] })).unwrap_err();
        assert_eq!((code, fields), (ErrorCode::CiphertextTooLarge, vec!["envelopes[0].ciphertext".to_owned()]));
        let many = |count: usize| {
            let one = |n| {
                let mut one = sized(CIPHERTEXT_MAX);
                one["device_id"] = json!(format!("d{n}"));
                one
            };
            read(&json!({ "envelopes": (0..count).map(one).collect::<Vec<_>>() }))
        };
        assert!(many(16).is_ok());
        assert_eq!(many(17).unwrap_err(), (ErrorCode::CiphertextTooLarge, vec!["envelopes".to_owned()]));
        let too_many = vec![json!(0); ENVELOPES_MAX + 1];
        assert_eq!(read(&json!({ "envelopes": too_many })).unwrap_err().1, ["envelopes"]);
    }

    #[test]
    fn what_says_the_same_has_one_hash() {
        let (a, b) = (envelope("bob", "a"), envelope("bob", "b"));
        assert_eq!(hash(&json!([a, b])), hash(&json!([b, a])));
        assert_eq!(hash(&json!([with("type", json!(1))])), hash(&json!([with("type", json!(1.0))])));
        assert_eq!(hash(&json!([with("type", Value::Null)])), hash(&json!([envelope("bob", "pc")])));
        let mut others = vec![
            hash(&json!([])),
            hash(&json!([a])),
            hash(&json!([a, b])),
            hash(&json!([envelope("bob", "pc")])),
            hash(&json!([envelope("bo", "bpc")])),
            hash(&json!([with("type", json!(0))])),
            hash(&json!([with("type", json!(1))])),
            hash(&json!([with("type", json!("1"))])),
            hash(&json!([with("registration_id", json!(0))])),
            hash(&json!([with("registration_id", json!(1))])),
            hash(&json!([with("ciphertext", json!("aGo="))])),
        ];
        let count = others.len();
        others.sort_unstable();
        others.dedup();
        assert_eq!(others.len(), count);
    }

    #[test]
    fn the_query_says_whether_a_mismatch_is_allowed() {
        let read = |uri: &str| allow_mismatch(&uri.parse().unwrap()).map_err(|error| error.field);
        assert_eq!((read("/x"), read("/x?a=b"), read("/x?allow_mismatch=false")), (Ok(false), Ok(false), Ok(false)));
        assert_eq!(read("/x?allow_mismatch=true"), Ok(true));
        for bad in ["/x?allow_mismatch=1", "/x?allow_mismatch", "/x?allow_mismatch=true&allow_mismatch=true"] {
            assert_eq!(read(bad), Err(ALLOW_MISMATCH.to_owned()), "{bad}");
        }
    }
}
