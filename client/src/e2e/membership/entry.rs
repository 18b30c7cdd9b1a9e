//! Entries of a membership log.
//!
//! Owns: their format, and what their signature covers.
//! Must not know: who may make a change.
//! Invariants: a signature covers the group and the author, so an entry cannot be moved or attributed to another user.

use bytes::Bytes;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::membership_log::MembershipEntry;
use messenger_proto::wire::Wire;
use vodozemac::{Ed25519PublicKey, Ed25519SecretKey, Ed25519Signature};

const CONTEXT: &[u8] = b"messenger membership v1\0";
/// The group that a first entry is signed for. The real id is a hash of that entry.
pub(super) const NEW_GROUP: ThreadId = ThreadId([0; 16]);

messenger_proto::wire_code! {
    /// A change to a signed group. Its subject is a user id, unless noted otherwise.
    pub enum MembershipAction {
        /// Adds a member, or approves an unverified one.
        1 => Add = "add",
        /// Removes a member.
        2 => Remove = "remove",
        /// Makes a member an admin, with their current account key.
        3 => Promote = "promote",
        /// Revokes a member's admin role.
        4 => Demote = "demote",
        /// Lets every member add members. It has no subject.
        5 => Open = "open",
        /// Lets only admins add members. With the id of a continuation as its subject, it also closes the group.
        6 => Close = "close",
        /// Registers the key of an invite link. The subject is the invite's id.
        7 => Invite = "invite",
        /// Ends an invite link. The subject is the invite's id.
        8 => Revoke = "revoke",
        /// Adds the author, who signs with the key of an invite link.
        9 => Join = "join",
        /// Replaces the author's account key. An admin can also record another member's.
        10 => Rekey = "rekey",
    }
}

impl MembershipAction {
    /// Whether it only takes rights away.
    pub(super) fn restricts(self) -> bool {
        matches!(self, Self::Remove | Self::Demote | Self::Close | Self::Revoke)
    }
}

messenger_proto::wire_struct! {
    /// One change in an entry.
    pub(super) struct Change {
        1 => action: MembershipAction,
        2 => subject: String,
        /// The author's time in milliseconds. It does not order changes. Readers need it for a join by a link of release 0.4.0, and
        /// to recognize the grants that are newer than a store of that release.
        3 => version: u64,
        /// The public key of the member or the link. Empty if it is unknown or not needed.
        4 => key: Bytes,
        /// When a link expires, in milliseconds; 0 if it does not.
        5 => expires_at: u64,
        /// How many users a link admits; 0 for any number.
        6 => max_uses: u32,
        /// The link expires, and its creator's devices confirm the joins that they see in time.
        7 => confirms_joins: bool,
    }
}

impl Change {
    pub(super) fn new(action: MembershipAction, subject: &str, version: u64, key: Bytes) -> Self {
        Self { action, subject: subject.to_owned(), version, key, expires_at: 0, max_uses: 0, confirms_joins: false }
    }
}

messenger_proto::wire_struct! {
    /// The content of an entry, which its Ed25519 signature follows.
    pub(super) struct Body {
        /// The hash of the log before the entry. It is a nonce in the first entry and in a join.
        1 => previous: Bytes,
        2 => signer: Bytes,
        3 => changes: Vec<Change>,
        /// In a first entry, the group that this one continues.
        4 => continues: Option<ThreadId>,
    }
}

pub(super) fn public_key(key: &Ed25519SecretKey) -> Bytes {
    Bytes::copy_from_slice(key.public_key().as_bytes())
}

fn signed_bytes(thread: ThreadId, author: &UserId, body: &[u8]) -> Vec<u8> {
    [CONTEXT, &thread.0, author.as_str().as_bytes(), &[0], body].concat()
}

pub(super) fn sign(
    thread: ThreadId,
    (author, key): (&UserId, &Ed25519SecretKey),
    previous: Bytes,
    changes: Vec<Change>,
) -> MembershipEntry {
    sign_body(thread, (author, key), &Body { previous, signer: public_key(key), changes, continues: None })
}

pub(super) fn sign_body(thread: ThreadId, (author, key): (&UserId, &Ed25519SecretKey), body: &Body) -> MembershipEntry {
    let mut content = body.to_wire();
    let signature = key.sign(&signed_bytes(thread, author, &content));
    content.extend_from_slice(&signature.to_bytes());
    MembershipEntry { author: author.clone(), content: content.into() }
}

/// Returns the body of an entry, or `None` if it is malformed or the key that it names did not sign it.
pub(super) fn verify(thread: ThreadId, entry: &MembershipEntry) -> Option<Body> {
    let (encoded, signature) = entry.content.split_last_chunk::<64>()?;
    let body = Body::from_wire(encoded).ok()?;
    let key = Ed25519PublicKey::from_slice(body.signer[..].try_into().ok()?).ok()?;
    key.verify(&signed_bytes(thread, &entry.author, encoded), &Ed25519Signature::from_slice(signature).ok()?).ok()?;
    Some(body)
}
