//! Conditional writes: a write applies only if its resource is still as the caller read it.
//!
//! Owns: the precondition of a command, and the digest of the editable fields of a thread, a profile and a message.
//! Must not know: HTTP, or the text of an entity tag.
//! Invariants: replicas compare digests when they apply a command, so the functions never change. A digest covers only what an update
//! of the resource can replace, so new messages, reactions and receipts do not make it outdated.

use crate::error::{ErrorCode, Refusal};
use crate::ids::{MessageId, UserId};
use crate::metadata::Metadata;
use crate::model::{Message, Thread};
use crate::profile::Profile;
use xxhash_rust::xxh3::xxh3_64_with_seed;

crate::wire_struct! {
    /// The states of a resource in which a write applies.
    pub struct Precondition {
        /// If it is empty, the precondition never holds.
        1 => digests: Vec<u64>,
    }
}

impl Precondition {
    /// Checks the precondition against the digests of the resource's current state.
    ///
    /// # Errors
    /// [`ErrorCode::PreconditionFailed`] if it lists none of them.
    pub fn check(&self, current: &[u64]) -> Result<(), Refusal> {
        if current.iter().any(|digest| self.digests.contains(digest)) {
            return Ok(());
        }
        let detail = "The resource has changed since it was read. Read it again, and repeat your change.";
        Err(Refusal::new(ErrorCode::PreconditionFailed, detail))
    }
}

/// The size in bytes of a precondition that may be absent.
#[must_use]
pub fn weight(precondition: Option<&Precondition>) -> usize {
    precondition.map_or(0, |precondition| precondition.digests.len() * size_of::<u64>())
}

/// A hash of a sequence of values.
#[derive(Clone, Copy)]
struct Digest(u64);

impl Digest {
    fn new(kind: &str, id: &[u8]) -> Self {
        Self(0).bytes(kind.as_bytes()).bytes(id)
    }

    fn bytes(self, bytes: &[u8]) -> Self {
        Self(xxh3_64_with_seed(bytes, self.0))
    }

    fn text(self, text: Option<&str>) -> Self {
        self.bytes(&[u8::from(text.is_some())]).bytes(text.unwrap_or_default().as_bytes())
    }

    fn time(self, time: Option<crate::ids::Millis>) -> Self {
        self.bytes(&time.map_or(0, |time| time.0).to_be_bytes())
    }

    /// Ends the sequence with a metadata object. An empty object equals an absent one.
    fn finish(self, metadata: Option<&Metadata>) -> u64 {
        let entries = metadata.into_iter().flat_map(|metadata| &metadata.entries);
        entries.fold(self, |digest, entry| digest.bytes(entry.key.as_bytes()).bytes(entry.json.as_bytes())).0
    }
}

/// The digest of a thread's title, description, picture and metadata.
#[must_use]
pub fn of_thread(thread: &Thread) -> u64 {
    Digest::new("thread", &thread.id.0)
        .text(thread.title.as_deref())
        .text(thread.description.as_deref())
        .text(thread.picture.as_deref())
        .finish(thread.policy.as_ref().and_then(|policy| policy.metadata.as_ref()))
}

/// The digest of a profile's names, picture, status and metadata. The username is omitted, because a separate command changes it.
#[must_use]
pub fn of_profile(user: &UserId, profile: &Profile) -> u64 {
    [&profile.display_name, &profile.first_name, &profile.last_name]
        .into_iter()
        .map(|name| name.as_ref().map(|name| name.text.as_str()))
        .fold(Digest::new("profile", user.as_str().as_bytes()), Digest::text)
        .text(profile.picture.as_deref())
        .text(profile.status_message.as_deref())
        .text(profile.status_emoji.as_ref().map(crate::emoji::Emoji::as_str))
        .time(profile.status_expires_at)
        .finish(profile.metadata.as_ref())
}

/// The digest of a message's content and metadata. The time of the edit represents a ciphertext, which can differ between devices.
#[must_use]
pub fn of_message(message: &Message) -> u64 {
    Digest::new("message", &message.id.0.to_be_bytes())
        .time(message.edited_at)
        .text(message.content())
        .text(message.card())
        .finish(message.metadata())
}

/// The digest of only the metadata of a message, for a caller that states the expected object.
#[must_use]
pub fn of_message_metadata(id: MessageId, metadata: Option<&Metadata>) -> u64 {
    Digest::new("message metadata", &id.0.to_be_bytes()).finish(metadata)
}
