//! Tables and rows of the encrypted store.
//!
//! Owns: the store's tables, their keys and the form of their rows.
//! Must not know: how rows come about.
//! Invariants: tags are pinned; keys of a thread or a user lie together, a thread's messages in its order.

mod tables;

pub(crate) use tables::*;

use super::keys::pins::{Decision, WarningRow};
use super::payload::Control;
use crate::devices::{DeviceRef, Envelope};
use crate::files::MessageFile;
use bytes::Bytes;
use messenger_proto::ids::{ClientSeq, DeviceId, MessageId, Millis, ThreadId, UserId};

/// The key of the only row of a table.
pub(super) const ONLY: &[u8] = b"-";

messenger_proto::wire_struct! {
    /// A device's own keys.
    pub(super) struct AccountRow {
        1 => pickle: Bytes,
        2 => registration: u64,
        3 => last_key_id: u64,
        4 => fallback: KeyRow,
        5 => fallback_made_at: Millis,
        /// Made, and not yet known to be published.
        6 => unpublished: Vec<KeyRow>,
        /// The newest number given to a message.
        7 => last_number: ClientSeq,
        /// The cluster has taken keys of this registration.
        8 => published: bool,
        /// What the keys make of this device, as [`Identity::as_bytes`](crate::e2e::keys::identity::Identity::as_bytes) has it: reading them
        /// all for that takes milliseconds. Empty where an older version made them.
        9 => identity: Bytes,
        /// The attestation that the cluster stores. Empty if it stores none.
        10 => attestation: Bytes,
        /// False in a store of release 0.4.0 or earlier, whose pins have to be migrated.
        11 => stores_warnings: bool,
    }
}

messenger_proto::wire_struct! {
    /// A public key under its number.
    pub(super) struct KeyRow { 1 => id: u64, 2 => key: Bytes }
}

messenger_proto::wire_struct! {
    /// Another device.
    #[derive(Default)]
    pub(super) struct PeerRow {
        1 => identity: Bytes,
        2 => registration: u64,
        /// The one that was used last comes first.
        3 => sessions: Vec<SessionRow>,
        /// A message could not be read: the next one to it begins a new session.
        4 => renew: bool,
        /// It is among its user's devices no more.
        5 => gone: bool,
        /// Requests to it to send something again since it was last understood.
        6 => asked: u32,
        /// When it was asked last.
        7 => asked_at: Millis,
        /// The last attestation that was checked, so that it is not checked again.
        8 => attestation: Bytes,
        /// The features in that attestation; 0 if it is missing or invalid.
        9 => features: u32,
        /// The account key that signed the device. Empty if none did.
        10 => account_key: Bytes,
        /// The device has a warning that the user has not accepted.
        11 => is_suspect: bool,
        /// The user confirmed that this is one of their own devices.
        12 => is_approved: bool,
        /// The cluster listed the device again after it was gone, and so may be hiding it from the user's own list.
        13 => has_returned: bool,
        /// Earlier identities under the same device id, newest first. Their sessions only decrypt late messages.
        14 => former: Vec<PeerRow>,
        /// When the device was last removed or replaced.
        15 => ended_at: Millis,
    }
}

messenger_proto::wire_struct! {
    /// A session, as vodozemac keeps it.
    pub(super) struct SessionRow {
        1 => id: String,
        2 => pickle: Bytes,
        /// As it was before a replay that is not over.
        3 => before: Option<Bytes>,
        /// This device's keys as they were when another one began the session in such a replay.
        4 => begun_with: Option<Bytes>,
        /// Messages written with it since the other device answered.
        5 => unanswered: u32,
    }
}

messenger_proto::wire_struct! {
    /// An envelope that waits to be opened; its record says the rest.
    pub(super) struct WaitingRow {
        1 => ciphertext: Bytes,
        /// It may be an edit.
        2 => edited: bool,
        /// It may be the message itself.
        3 => original: bool,
    }
}

messenger_proto::wire_struct! {
    /// A user whose devices were met.
    #[derive(Default)]
    pub(super) struct UserRow {
        1 => met: bool,
        /// The identities and account keys of its devices when the safety number was last shown.
        2 => compared: Vec<Bytes>,
        /// The first account key that was seen. It has a second one if the user's devices disagree.
        3 => account_keys: Vec<Bytes>,
        /// The `devices_version` of a thread's device list for which the attestations were last fetched.
        4 => devices_version: u64,
        /// The fingerprints of the devices at the first contact, without their account keys.
        5 => first_devices: Vec<Bytes>,
        6 => decisions: Vec<Decision>,
        7 => warnings: Vec<WarningRow>,
        /// The safety number that the user verified; empty if there is none.
        8 => verified: String,
        /// Increases with each change of `verified`.
        9 => verified_version: u32,
        /// The identity of the device that presented the first account key.
        10 => introducer: Bytes,
    }
}

messenger_proto::wire_struct! {
    /// A message that this device could not show.
    pub(super) struct MissingRow {
        1 => since: Millis,
        /// When its writer was asked for it; 0 before.
        2 => asked_at: Millis,
        /// It was never for this device; its user may have read it on another, and then it is not missing.
        3 => perhaps_read: bool,
        /// If the record still has an earlier text, the time of the edit that is missing.
        4 => edited_at: String,
    }
}

messenger_proto::wire_struct! {
    /// For whom an own message was.
    pub(super) struct RecipientsRow {
        1 => users: Vec<UserId>,
        2 => sent_at: Millis,
        /// How often it was sent again.
        3 => resent: u32,
    }
}

messenger_proto::wire_struct! {
    /// A request to send a message again.
    pub(super) struct RequestRow {
        1 => at: Millis,
        /// Of the device, when it asked.
        2 => identity: Bytes,
        /// Nothing is sent before the person agrees, whatever was compared since.
        3 => held: bool,
    }
}

messenger_proto::wire_struct! {
    /// A message that nobody is shown.
    pub(super) struct AtRow { 1 => at: Millis }
}

messenger_proto::wire_struct! {
    /// A thread, as JSON.
    pub(super) struct ThreadRow { 1 => json: Bytes }
}

messenger_proto::wire_struct! {
    /// Which message has a number.
    pub(super) struct NumberRow {
        1 => id: MessageId,
        /// The text came from the backup or a resend.
        2 => is_copy: bool,
    }
}

messenger_proto::wire_struct! {
    /// See [`BACKUP`].
    #[derive(Default)]
    pub(super) struct BackupRow {
        1 => key: Bytes,
        /// The cluster has it, and all that was here before is noted.
        2 => begun: bool,
        /// Its messages are being read: with the next start that goes on.
        3 => restoring: bool,
        /// The identity of the backup device when it was last checked; empty if there was none.
        4 => device: Bytes,
        /// A restore has yet to collect the backup device's messages.
        5 => is_collecting: bool,
        /// The identity of the backup device that this restore publishes.
        6 => replacement: Bytes,
    }
}

messenger_proto::wire_struct! {
    /// See [`BACKUP_DUE`].
    pub(super) struct DueRow {
        /// Another number with each change.
        1 => change: u64,
    }
}

messenger_proto::wire_struct! {
    /// What a message answers.
    pub(super) struct ReplyRow { 1 => to: MessageId }
}

messenger_proto::wire_struct! {
    /// See [`FILES`].
    pub(super) struct FilesRow {
        /// The message, as its key has it.
        1 => message: MessageId,
        2 => files: Vec<MessageFile>,
    }
}

messenger_proto::wire_struct! {
    /// See [`EDITS`].
    pub(super) struct EditRow { 1 => number: ClientSeq }
}

messenger_proto::wire_struct! {
    /// A message to be sent, sealed or not.
    pub(super) struct OutgoingRow {
        1 => thread: ThreadId,
        2 => text: String,
        /// The `Idempotency-Key` of the envelopes; empty while there are none.
        3 => key: String,
        4 => envelopes: Vec<EnvelopeRow>,
        5 => allow_mismatch: bool,
        /// For whom it is, with a device or without.
        6 => members: Vec<UserId>,
        /// If there is any, nobody is shown it; its text is for older programs.
        7 => control: Vec<ControlRow>,
        /// Its envelopes say that nobody is shown it. Those that an older version sealed do not, and go as they are.
        8 => typed: bool,
        /// The message that it answers.
        9 => reply_to: Option<MessageId>,
        10 => files: Vec<MessageFile>,
        /// The ciphertext for devices without an envelope. Empty if every device has one.
        11 => shared: Bytes,
        /// The version of the device list that `shared` was encrypted for.
        12 => device_list: String,
    }
}

messenger_proto::wire_struct! {
    /// What a device is told that the person is not shown.
    pub(super) struct ControlRow {
        1 => user: UserId,
        2 => device: DeviceId,
        /// It is for these keys alone; empty: for whatever keys the device has.
        3 => identity: Bytes,
        4 => content: Control,
    }
}

messenger_proto::wire_struct! {
    /// An envelope as it is sent.
    pub(super) struct EnvelopeRow {
        1 => user: UserId,
        2 => device: DeviceId,
        3 => registration: u64,
        4 => ciphertext: Bytes,
    }
}

messenger_proto::wire_code! {
    /// Whether a stored message was encrypted, and whether its content is available.
    pub enum RecordKind {
        /// The message was end-to-end encrypted, and this device has its text.
        1 => Encrypted = "encrypted",
        /// The message was sent without end-to-end encryption, so the server can read it.
        2 => Plain = "plain",
        /// The message is encrypted, and this device could not decrypt it. [`Record::text`] gives the reason.
        3 => Unreadable = "unreadable",
        /// The message was not encrypted for this device.
        4 => Absent = "absent",
        /// The message was deleted.
        5 => Deleted = "deleted",
        /// The message was a disappearing message, and has expired.
        6 => Expired = "expired",
    }
}

messenger_proto::wire_struct! {
    /// One user's reaction to a stored message.
    pub struct RecordReaction { 1 => emoji: String, 2 => by: UserId }
}

messenger_proto::wire_struct! {
    /// A message in a device's store.
    pub struct Record {
        /// The message's id.
        1 => id: MessageId,
        /// The thread that contains it.
        2 => thread: ThreadId,
        /// Its sequence number among the thread's events.
        3 => seq: u64,
        /// The user who sent it.
        4 => sender: UserId,
        /// The device that sent it.
        5 => sender_device: DeviceId,
        /// The sequence number that the sending device assigned.
        6 => number: ClientSeq,
        /// When the message was committed, in RFC 3339.
        7 => created_at: String,
        /// Whether it was encrypted, and whether its content is available.
        8 => kind: RecordKind,
        /// The text, or the reason why the message is [unreadable](RecordKind::Unreadable).
        9 => text: String,
        /// When the message was last edited, in RFC 3339. It is empty if the message was never edited.
        10 => edited_at: String,
        /// Its reactions.
        11 => reactions: Vec<RecordReaction>,
        /// The SHA-256 hash of the ciphertext, which prevents the same ciphertext from being decrypted twice.
        12 => hash: Bytes,
    }
}

impl Record {
    pub(super) fn has_text(&self) -> bool {
        matches!(self.kind, RecordKind::Encrypted | RecordKind::Plain)
    }

    pub(super) fn is_gone(&self) -> bool {
        matches!(self.kind, RecordKind::Deleted | RecordKind::Expired)
    }

    /// Its key in [`NUMBERS`].
    pub(super) fn number_key(&self) -> Vec<u8> {
        number_key(self.thread, &self.sender, &self.sender_device, self.number)
    }
}

pub(super) fn peer_key(user: &UserId, device: &DeviceId) -> Vec<u8> {
    [user.as_str().as_bytes(), &[0], device.as_str().as_bytes()].concat()
}

pub(super) fn peers_of(user: &UserId) -> Vec<u8> {
    [user.as_str().as_bytes(), &[0]].concat()
}

/// The device that a key of [`PEERS`] names.
pub(super) fn peer_of(key: &[u8]) -> Option<DeviceRef> {
    let (user, device) = std::str::from_utf8(key).ok()?.split_once('\0')?;
    Some(DeviceRef { user_id: UserId::new(user).ok()?, device_id: DeviceId::new(device).ok()? })
}

pub(super) fn message_key(thread: ThreadId, id: MessageId) -> Vec<u8> {
    [&thread.0[..], &id.0.to_be_bytes()].concat()
}

/// The thread and message of a key that ends in [`message_key`].
pub(super) fn message_of(key: &[u8]) -> Option<(ThreadId, MessageId)> {
    let (rest, id) = key.split_last_chunk::<16>()?;
    let (_, thread) = rest.split_last_chunk::<16>()?;
    Some((ThreadId(*thread), MessageId(u128::from_be_bytes(*id))))
}

pub(super) fn number_key(thread: ThreadId, user: &UserId, device: &DeviceId, number: ClientSeq) -> Vec<u8> {
    [&thread.0[..], &peer_key(user, device), &[0], &number.0.to_be_bytes()].concat()
}

pub(super) fn requests_of(whose: &DeviceRef) -> Vec<u8> {
    [&peer_key(&whose.user_id, &whose.device_id), &[0][..]].concat()
}

pub(super) fn request_key(whose: &DeviceRef, thread: ThreadId, id: MessageId) -> Vec<u8> {
    [requests_of(whose), message_key(thread, id)].concat()
}

/// The device that a key of [`REQUESTS`] names.
pub(super) fn requester_of(key: &[u8]) -> Option<DeviceRef> {
    let (whose, _) = key.split_at_checked(key.len().checked_sub(33)?)?;
    peer_of(whose)
}

pub(super) fn outgoing_key(number: ClientSeq) -> [u8; 8] {
    number.0.to_be_bytes()
}

impl From<&Envelope> for EnvelopeRow {
    fn from(envelope: &Envelope) -> Self {
        let Envelope { user_id, device_id, registration_id, ciphertext } = envelope.clone();
        Self { user: user_id, device: device_id, registration: registration_id, ciphertext }
    }
}

impl From<&EnvelopeRow> for Envelope {
    fn from(row: &EnvelopeRow) -> Self {
        let EnvelopeRow { user, device, registration, ciphertext } = row.clone();
        Self { user_id: user, device_id: device, registration_id: registration, ciphertext }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::wire::Wire;
    use proptest::prelude::*;

    #[test]
    fn a_records_bytes_are_pinned() {
        let record = Record {
            id: MessageId(1),
            thread: ThreadId([2; 16]),
            seq: 3,
            sender: UserId::new("bob").unwrap(),
            sender_device: DeviceId::new("d").unwrap(),
            number: ClientSeq(4),
            created_at: "t".into(),
            kind: RecordKind::Plain,
            text: "hi".into(),
            edited_at: "u".into(),
            reactions: vec![RecordReaction { emoji: "+".into(), by: UserId::new("al").unwrap() }],
            hash: Bytes::from_static(b"h"),
        };
        let hex = record.to_wire().iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().concat();
        assert_eq!(
            hex,
            "0a1000000000000000000000000000000001\
             1210020202020202020202020202020202021803\
             2203626f622a016430043a017440024a0268695201755a090a070a012b1202616c620168"
        );
        assert_eq!(Record::from_wire(&record.to_wire()).unwrap(), record);
    }

    #[test]
    fn the_codes_of_kinds_are_pinned() {
        let codes: Vec<_> = RecordKind::ALL.iter().map(|kind| kind.as_str()).collect();
        assert_eq!(codes, ["encrypted", "plain", "unreadable", "absent", "deleted", "expired"]);
    }

    proptest! {
        #[test]
        fn keys_keep_the_order_of_a_thread(a in any::<u128>(), b in any::<u128>(), thread in any::<[u8; 16]>()) {
            let key = |id| message_key(ThreadId(thread), MessageId(id));
            prop_assert_eq!(a.cmp(&b), key(a).cmp(&key(b)));
            prop_assert!(key(a).starts_with(&thread));
            prop_assert_eq!(message_of(&key(a)), Some((ThreadId(thread), MessageId(a))));
        }

        #[test]
        fn keys_of_peers_come_back(user in "[A-Za-z0-9_~-]{1,64}", device in "[A-Za-z0-9_~-]{1,64}") {
            prop_assume!(user != "me" && device != "me");
            let whose = DeviceRef { user_id: UserId::new(&user).unwrap(), device_id: DeviceId::new(&device).unwrap() };
            let key = peer_key(&whose.user_id, &whose.device_id);
            prop_assert!(key.starts_with(&peers_of(&whose.user_id)));
            prop_assert_eq!(peer_of(&key), Some(whose.clone()));
            let request = request_key(&whose, ThreadId([0; 16]), MessageId(7));
            prop_assert_eq!(requester_of(&request), Some(whose));
            prop_assert_eq!(message_of(&request), Some((ThreadId([0; 16]), MessageId(7))));
        }
    }
}
