//! Parser for message requests, over REST and realtime.
//!
//! Owns: the body of a send, the same for `POST …/messages` and the realtime `send` frame: its members, their bounds,
//! its canonical hash, and the command it becomes.
//! Must not know: by which of the two it came.
//! Invariants: two bodies that say the same have one hash, however they are written.

use super::body::parse_with;
use super::envelopes::{Content, DeviceListVersion, EnvelopeList, FORMS, MessageText, Sealed, resolve};
use super::input::{Complaint, Object, integer, text};
use super::metadata::MetadataInput;
use super::read::{FromJson, Members, Wrong, request};
use super::streams::StreamTimeout;
use super::values::{Bounded, List};
use messenger_base::api::card::Card;
use messenger_base::api::error::ApiError;
use messenger_base::api::schema::described_as;
use messenger_base::api::view::AttachmentView;
use messenger_proto::asset::AssetId;
use messenger_proto::ids::{ClientSeq, LocalUserId, MessageId, ThreadId, UserId};
use messenger_proto::limits::{ATTACHMENT_MAX, ATTACHMENTS_MAX, TTL_MAX};
use messenger_proto::model::ContentType;
use messenger_proto::polls::{self, POLL_OPTION_BYTES_MAX, POLL_OPTIONS_MAX, POLL_OPTIONS_MIN};
use messenger_proto::replies::{Audience, MENTIONS_MAX, SendExtras};
use messenger_proto::streams::{STREAM_TIMEOUT_DEFAULT_S, StreamStart, offset_of};
use messenger_proto::user_groups::{GROUP_MENTIONS_MAX, GroupId, MentionedGroup};
use messenger_proto::wake::Notify;
use messenger_proto::wire::Wire;
use messenger_service::actor::idempotency::{BodyHash, IdempotencyKey, Origin};
use messenger_service::messages::Draft;
use schemars::JsonSchema;
use serde_json::Value;
use serde_json::value::RawValue;
use std::collections::BTreeSet;

request! {
    /// The message to send.
    pub struct NewMessage {
        /// The device's own number for the message in the thread. If it is omitted, the server derives one from the idempotency key.
        client_seq: Option<ClientSeq>,
        ciphertext: Option<Sealed>,
        envelopes: Option<EnvelopeList>,
        device_list_version: Option<DeviceListVersion>,
        /// The text, in a server-readable thread. Up to 65,536 bytes of UTF-8, and empty only with attachments.
        content: Option<MessageText>,
        /// Structured content, in a server-readable thread. `content` is then the fallback for search, notifications and
        /// clients that do not display cards, and is derived from the card if it is omitted.
        card: Option<Card>,
        /// `system` requires an API key with the `system` scope, whose owner need not be a participant.
        content_type: Option<ContentType>,
        attachments: Option<List<Attachment, 0, ATTACHMENTS_MAX>>,
        /// Shorthand for a single attachment with this id. Cannot be combined with `attachments`.
        attachment_id: Option<AttachmentId>,
        reply_to_msg_id: Option<MessageId>,
        /// The message disappears after this many seconds.
        ttl_seconds: Option<Ttl>,
        /// How devices that are not connected are notified. `silent` shows a notification without sound, or none for a
        /// system message. `urgent` notifies even if the thread is muted; use it for calls.
        notify: Option<Notify>,
        /// Makes the message a reply in the reply thread under this message, which must not be such a reply itself.
        root_id: Option<MessageId>,
        /// The users to notify even if they have muted the thread. The server does not look for mentions in the text.
        mentions: Option<List<LocalUserId, 0, MENTIONS_MAX>>,
        /// The user groups to mention. Their members who are in the thread, up to 250, are treated like `mentions`. Unknown
        /// ids are ignored.
        group_mentions: Option<GroupMentions>,
        /// Mentions all participants. The request fails with 403 unless the thread's `mention_all` rule allows it.
        mention_all: Option<bool>,
        /// Marks the message as forwarded. Server-readable threads only.
        forwarded: Option<bool>,
        /// Your application's own data, which is erased with the message. Server-readable threads only.
        metadata: Option<MetadataInput>,
        /// Makes the message a poll, with `content` as its question. Server-readable threads only.
        poll: Option<NewPoll>,
        /// Starts a streamed reply, to which you can then append. `content` may be empty. Server-readable threads only.
        streaming: Option<bool>,
        /// With `streaming`: the longest pause between two appends, after which the server closes the stream. The default is 60.
        stream_timeout_seconds: Option<StreamTimeout>,
    }
    one_of FORMS;
    not_both ["attachments", "attachment_id"];
}

request! {
    /// The poll of a new message.
    struct NewPoll {
        /// The texts of the options. They must be distinct and not blank, and cannot be changed later.
        options: PollOptions,
        /// Allows a voter to choose several options.
        multiple: Option<bool>,
        /// Hides the voters from all users, including the sender and admins.
        anonymous: Option<bool>,
    }
}

/// The ids of the user groups that a message mentions.
pub(crate) type GroupMentions = List<GroupId, 0, GROUP_MENTIONS_MAX>;

pub(crate) fn mentioned_groups(List(ids): GroupMentions) -> Vec<MentionedGroup> {
    MentionedGroup::requested(ids)
}

type OptionList = List<Bounded<POLL_OPTION_BYTES_MAX>, POLL_OPTIONS_MIN, POLL_OPTIONS_MAX>;

/// Options that are distinct and not blank, ignoring Unicode whitespace at their ends.
#[derive(Debug, Clone, PartialEq, Eq)]
struct PollOptions(Vec<String>);

described_as!(PollOptions, OptionList);

impl FromJson for PollOptions {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let List(options) = OptionList::from_json(value)?;
        let options: Vec<String> = options.into_iter().map(|Bounded(option)| option).collect();
        let distinct: BTreeSet<&str> = options.iter().map(|option| option.trim()).collect();
        if distinct.contains("") {
            return Err("must not contain a blank option".into());
        }
        if distinct.len() < options.len() {
            return Err("must not contain duplicates".into());
        }
        Ok(Self(options))
    }
}

impl From<NewPoll> for polls::NewPoll {
    fn from(NewPoll { options: PollOptions(options), multiple, anonymous }: NewPoll) -> Self {
        Self { options, multiple: multiple.unwrap_or_default(), anonymous: anonymous.unwrap_or_default() }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Attachment {
    /// The JSON object as written.
    pub(crate) text: String,
    value: Value,
}

described_as!(Attachment, AttachmentView);

#[derive(Debug, Clone, PartialEq, Eq, JsonSchema)]
#[schemars(inline)]
struct AttachmentId(#[schemars(length(min = 1, max = 256))] String);

#[derive(Debug, Clone, Copy, PartialEq, Eq, JsonSchema)]
#[schemars(inline)]
struct Ttl(#[schemars(range(min = 1, max = TTL_MAX.as_secs()))] u32);

/// A message to be stored. The user ids in it have no tenant until [`Self::into_draft`] resolves them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SendRequest {
    client_seq: Option<ClientSeq>,
    content: Content,
    allow_mismatch: bool,
    content_type: ContentType,
    attachments: Vec<Attachment>,
    reply_to: Option<MessageId>,
    ttl_s: Option<u32>,
    /// `None` as usual.
    notify: Option<Notify>,
    extras: Option<Box<SendExtras>>,
}

impl SendRequest {
    /// Parses the JSON body of a send.
    ///
    /// # Errors
    /// Every invalid field.
    pub fn parse(body: &[u8]) -> Result<Self, ApiError> {
        parse_with(body, Self::take)
    }

    /// Takes the members of a send off an object. `None` when one is bad, which is noted there.
    pub fn take(object: &mut Object<'_>) -> Option<Self> {
        NewMessage::take(object).and_then(Self::of)
    }

    /// What a client asks to have stored; `None` unless it says something in exactly one form.
    #[must_use]
    pub fn of(message: NewMessage) -> Option<Self> {
        let short = message.attachment_id.map(Attachment::of_id);
        let mut mentions: Vec<UserId> =
            message.mentions.into_iter().flat_map(|List(users)| users).map(|user| user.within(None)).collect();
        mentions.sort_unstable();
        mentions.dedup();
        let extras = SendExtras {
            audience: Audience {
                root: message.root_id,
                mentions,
                everyone: message.mention_all.unwrap_or_default(),
                groups: message.group_mentions.map(mentioned_groups).unwrap_or_default(),
                group_members: Vec::new(),
            },
            forwarded: message.forwarded.unwrap_or_default(),
            metadata: message.metadata.map(|MetadataInput(metadata)| metadata).filter(|metadata| !metadata.is_empty()),
            poll: message.poll.map(Into::into),
            stream: (message.streaming == Some(true)).then(|| StreamStart {
                offset: message.content.as_ref().map_or(0, |text| offset_of(&text.0)),
                timeout_s: message.stream_timeout_seconds.map_or(STREAM_TIMEOUT_DEFAULT_S, |timeout| timeout.0),
            }),
            command_arguments: None,
            card: None,
            webhook_name: None,
            slack_source: None,
            persona: None,
            broadcast: false,
        };
        Some(Self {
            client_seq: message.client_seq,
            content: Content::of(
                (message.content, message.card),
                message.ciphertext,
                message.envelopes,
                message.device_list_version,
            )?,
            allow_mismatch: false,
            content_type: message.content_type.unwrap_or(ContentType::Text),
            attachments: message.attachments.map_or(Vec::new(), |List(list)| list).into_iter().chain(short).collect(),
            reply_to: message.reply_to_msg_id,
            extras: extras.if_any(),
            ttl_s: message.ttl_seconds.map(|Ttl(seconds)| seconds),
            notify: message.notify.filter(|notify| *notify != Notify::default()),
        })
    }

    /// The same, of which envelopes are taken as they are, or not.
    #[must_use]
    pub fn allowing_mismatch(self, allow_mismatch: bool) -> Self {
        Self { allow_mismatch, ..self }
    }

    /// Derives an omitted `client_seq` from the idempotency key, so that a retry is recognized even after the key has expired.
    #[must_use]
    pub fn numbered(self, sender: &UserId, thread: ThreadId, key: Option<&IdempotencyKey>) -> Self {
        let pick = || ClientSeq::picked(Origin::of_send(sender, thread, key).id);
        Self { client_seq: Some(self.client_seq.unwrap_or_else(pick)), ..self }
    }

    /// About how many bytes it takes.
    #[must_use]
    pub fn size(&self) -> usize {
        let extras = self.extras.as_ref().map_or(0, |extras| extras.weight());
        extras + self.content.size() + self.attachments.iter().map(|attachment| attachment.text.len()).sum::<usize>()
    }

    /// The hash by which a repeat is told from another message.
    #[must_use]
    pub fn body_hash(&self) -> u64 {
        let mut hash = BodyHash::new("send");
        hash.integer(self.client_seq.map_or(u64::MAX, |number| number.0));
        hash.bytes(self.content.common());
        hash.bytes(self.content_type.as_str().as_bytes());
        hash.integer(self.attachments.len() as u64);
        self.attachments.iter().for_each(|attachment| hash.json(&attachment.value));
        hash.integer(u64::from(self.reply_to.is_some()));
        hash.bytes(&self.reply_to.map_or([0; 16], |id| id.0.to_be_bytes()));
        hash.integer(self.ttl_s.map_or(0, u64::from));
        self.content.hash_envelopes(&mut hash);
        // Without it the hash is that of nodes of before there was one.
        if let Some(notify) = self.notify {
            hash.bytes(notify.as_str().as_bytes());
        }
        if let Some(extras) = &self.extras {
            hash.bytes(b"extras");
            hash.bytes(&extras.to_wire());
        }
        hash.finish()
    }

    /// The message to store. If it has no number and was not [`Self::numbered`], it gets a random one.
    #[must_use]
    pub fn into_draft(mut self, sender: &UserId) -> Draft {
        let body_hash = self.body_hash();
        if let Some(extras) = &mut self.extras {
            resolve(sender, extras.audience.mentions.iter_mut());
        }
        Draft {
            body_hash,
            client_seq: self.client_seq.unwrap_or_else(|| ClientSeq::picked(Origin::minted().id)),
            content: self.content.sealed(sender, self.allow_mismatch),
            content_type: self.content_type,
            assets: self.attachments.iter().filter_map(Attachment::asset).collect(),
            attachments: self.attachments.into_iter().map(|attachment| attachment.text).collect(),
            reply_to: self.reply_to,
            ttl_s: self.ttl_s,
            notify: self.notify,
            extras: self.extras,
        }
    }
}

impl FromJson for Ttl {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let longest = TTL_MAX.as_secs();
        match integer(value, longest)? {
            0 => Err(format!("must be between 1 and {longest}").into()),
            seconds => Ok(Self(u32::try_from(seconds).map_err(|_| "is too large")?)),
        }
    }
}

impl FromJson for AttachmentId {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        Ok(Self(check_attachment_id(&text(value)?)?.to_owned()))
    }
}

impl Attachment {
    /// The file of the cluster's that it is, if it is one.
    pub(crate) fn asset(&self) -> Option<AssetId> {
        self.value["id"].as_str()?.parse().ok()
    }

    fn of_id(AttachmentId(id): AttachmentId) -> Self {
        let value = serde_json::json!({ "id": id });
        Self { text: value.to_string(), value }
    }
}

impl FromJson for Attachment {
    fn from_json(raw: &RawValue) -> Result<Self, Wrong> {
        if raw.get().len() > ATTACHMENT_MAX {
            return Err(format!("must be at most {ATTACHMENT_MAX} bytes of JSON").into());
        }
        let value: Value = serde_json::from_str(raw.get()).map_err(|_| "must be a JSON object")?;
        let members = value.as_object().ok_or("must be a JSON object")?;
        let id = members.get("id").and_then(Value::as_str).ok_or("must have a string id")?;
        check_attachment_id(id)?;
        Ok(Self { text: compact(raw.get()), value })
    }
}

/// JSON as it was written, number by number, but on one line and without white space between its parts.
fn compact(json: &str) -> String {
    let (mut in_string, mut escaped) = (false, false);
    let is_kept = |c: &char| {
        let kept = in_string || !c.is_ascii_whitespace();
        in_string ^= *c == '"' && !escaped;
        escaped = in_string && !escaped && *c == '\\';
        kept
    };
    json.chars().filter(is_kept).collect()
}

fn check_attachment_id(id: &str) -> Result<&str, Complaint> {
    match id.len() {
        0 => Err("must have a non-empty id".into()),
        1..=256 => Ok(id),
        _ => Err("must have an id of at most 256 bytes".into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use base64::Engine;
    use base64::engine::general_purpose::STANDARD;
    use messenger_proto::error::ErrorCode;
    use messenger_proto::limits::CIPHERTEXT_MAX;
    use messenger_proto::slot::Slot;
    use serde_json::json;

    #[test]
    fn attachments_are_one_line_and_otherwise_as_they_were() {
        let (loose, tight) =
            ("{ \"id\" :\n\"a \\\" \\\\\", \"n\":\t1.50e+02 }", "{\"id\":\"a \\\" \\\\\",\"n\":1.50e+02}");
        assert_eq!(compact(loose), tight);
        assert_eq!(compact(tight), tight);
        let same = |text| serde_json::from_str::<Value>(text).unwrap();
        assert_eq!(same(loose), same(tight));
    }

    fn read(body: &Value) -> Result<SendRequest, ApiErrors> {
        let text = body.to_string();
        let mut object = Object::parse(text.as_bytes()).unwrap();
        let request = SendRequest::take(&mut object);
        match object.finish() {
            Ok(()) => Ok(request.unwrap()),
            Err(error) => {
                let trace = messenger_base::api::trace::TraceId([1; 16]);
                let problem =
                    serde_json::to_value(error.problem(trace, None, messenger_proto::ids::Millis(0))).unwrap();
                let fields = problem["errors"].as_array().unwrap().iter();
                Err((error.code(), fields.map(|error| error["field"].as_str().unwrap().to_owned()).collect()))
            }
        }
    }

    type ApiErrors = (ErrorCode, Vec<String>);

    fn hash(body: &Value) -> u64 {
        read(body).unwrap().body_hash()
    }

    fn refused(body: &Value) -> Vec<String> {
        let (code, fields) = read(body).unwrap_err();
        assert_eq!(code, ErrorCode::InvalidRequest);
        fields
    }

    #[test]
    fn mentions_and_envelopes_name_users_of_the_senders_tenant() {
        let envelope = json!({ "user_id": "cat", "device_id": "pc", "ciphertext": "aGk=" });
        let body = json!({ "client_seq": 1, "envelopes": [envelope], "mentions": ["bob"] });
        for (sender, prefix) in [("ann", ""), ("clinic:ann", "clinic:"), ("clinic:ops!", "clinic:")] {
            let draft = read(&body).unwrap().into_draft(&UserId::from_internal(sender).unwrap());
            assert_eq!(draft.extras.unwrap().audience.mentions[0].as_str(), format!("{prefix}bob"));
            assert_eq!(draft.content.envelopes.unwrap().list[0].user.as_str(), format!("{prefix}cat"));
        }
        assert_eq!(refused(&json!({ "content": "hi", "mentions": ["clinic:bob"] })), ["mentions[0]"]);
    }

    #[test]
    fn a_whole_body_is_read() {
        let id = MessageId::new(messenger_proto::ids::Millis(7), Slot::of(b"x"), 0, 0);
        let body = json!({
            "client_seq": 0, "ciphertext": "aGk=", "content_type": "file_ref",
            "attachments": [{"id": "a", "size": 3}], "reply_to_msg_id": id.to_string(), "ttl_seconds": 31_536_000,
        });
        let request = read(&body).unwrap();
        assert_eq!((request.client_seq, request.content.common()), (Some(ClientSeq(0)), &b"hi"[..]));
        assert_eq!((request.content_type, request.reply_to), (ContentType::FileRef, Some(id)));
        assert_eq!(request.ttl_s, Some(31_536_000));
        assert_eq!(request.attachments[0].text, r#"{"id":"a","size":3}"#);
    }

    #[test]
    fn what_says_the_same_has_one_hash() {
        let plain = json!({"client_seq": 7, "ciphertext": "aGk="});
        let spelled = json!({
            "ciphertext": "aGk=", "client_seq": 7.0, "content_type": "text", "attachments": [],
            "attachment_id": null, "reply_to_msg_id": null, "ttl_seconds": null, "notify": "normal",
        });
        assert_eq!(hash(&plain), hash(&spelled));
        let with = |attachments: Value| json!({"client_seq": 7, "ciphertext": "aGk=", "attachments": attachments});
        let short = json!({"client_seq": 7, "ciphertext": "aGk=", "attachment_id": "a"});
        assert_eq!(hash(&short), hash(&with(json!([{"id": "a"}]))));
        let written = br#"{"client_seq":7,"ciphertext":"aGk=","attachments":[{"n":1.0,"id":"\u0061"}]}"#;
        let mut object = Object::parse(written).unwrap();
        let request = SendRequest::take(&mut object).unwrap();
        assert_eq!(request.body_hash(), hash(&with(json!([{"id": "a", "n": 1}]))));

        let mut others = vec![
            hash(&plain),
            hash(&short),
            hash(&json!({"client_seq": 8, "ciphertext": "aGk="})),
            hash(&json!({"client_seq": 7, "ciphertext": "aGo="})),
            hash(&json!({"client_seq": 7, "ciphertext": "aGk=", "content_type": "image_ref"})),
            hash(&json!({"client_seq": 7, "ciphertext": "aGk=", "reply_to_msg_id": "00000000000000000000000000"})),
            hash(&json!({"client_seq": 7, "ciphertext": "aGk=", "ttl_seconds": 60})),
            hash(&json!({"client_seq": 7, "ciphertext": "aGk=", "notify": "silent"})),
            hash(&json!({"client_seq": 7, "ciphertext": "aGk=", "notify": "urgent"})),
            hash(&json!({"client_seq": 7, "envelopes": []})),
            hash(&with(json!([{"id": "a", "n": 1}]))),
            hash(&with(json!([{"id": "a"}, {"id": "b"}]))),
            hash(&with(json!([{"id": "b"}, {"id": "a"}]))),
        ];
        let count = others.len();
        others.sort_unstable();
        others.dedup();
        assert_eq!(others.len(), count);
    }

    #[test]
    fn every_bad_member_is_named() {
        let bad = json!({
            "client_seq": -1, "ciphertext": "aGk", "content_type": "gif", "attachments": [{"id": ""}, 7, {"name": "x"}],
            "reply_to_msg_id": "x", "ttl_seconds": 0, "seconds": 5,
        });
        let mut fields = refused(&bad);
        fields.sort();
        let expected = [
            "attachments[0]",
            "attachments[1]",
            "attachments[2]",
            "ciphertext",
            "client_seq",
            "content_type",
            "reply_to_msg_id",
            "seconds",
            "ttl_seconds",
        ];
        assert_eq!(fields, expected);
        assert_eq!(refused(&json!({})), ["ciphertext"]);
        for ciphertext in ["", "aGk=\n", "aGk_", "aGl=", "aGk==", "a", "===="] {
            assert_eq!(refused(&json!({"client_seq": 1, "ciphertext": ciphertext})), ["ciphertext"], "{ciphertext:?}");
        }
        for client_seq in [json!(9_007_199_254_740_992_u64), json!(1.5), json!("1")] {
            assert_eq!(refused(&json!({"client_seq": client_seq, "ciphertext": "aGk="})), ["client_seq"]);
        }
        let both = json!({"client_seq": 1, "ciphertext": "aGk=", "attachment_id": "a", "attachments": []});
        assert_eq!(refused(&both), ["attachment_id"]);
        let long = json!({"client_seq": 1, "ciphertext": "aGk=", "attachments": [{"id": "a", "x": "y".repeat(1024)}]});
        assert_eq!(refused(&long), ["attachments[0]"]);
        for ttl in [json!(0), json!(-1), json!(31_536_001), json!(1.5), json!("60")] {
            assert_eq!(refused(&json!({"client_seq": 1, "ciphertext": "aGk=", "ttl_seconds": ttl})), ["ttl_seconds"]);
        }
        let many = vec![json!({"id": "a"}); ATTACHMENTS_MAX + 1];
        assert_eq!(refused(&json!({"client_seq": 1, "ciphertext": "aGk=", "attachments": many})), ["attachments"]);
    }

    #[test]
    fn a_ciphertext_is_bounded() {
        let body = |length: usize| json!({"client_seq": 1, "ciphertext": STANDARD.encode(vec![1; length])});
        assert!(read(&body(CIPHERTEXT_MAX)).is_ok());
        let (code, fields) = read(&body(CIPHERTEXT_MAX + 1)).unwrap_err();
        assert_eq!((code, fields), (ErrorCode::CiphertextTooLarge, vec!["ciphertext".to_owned()]));
    }
}
