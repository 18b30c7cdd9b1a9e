//! The membership log of a signed group, in which members sign who may read its messages.
//!
//! Owns: the command, the query and the limits of the log, and the id of a signed group.
//! Must not know: what an entry contains. Only clients verify entries.
//! Invariants: the id of a signed group is a hash of its first entry, and no other thread has an id of that form.

use crate::ids::{ThreadId, UserId};
use bytes::Bytes;
use sha2::{Digest, Sha256};

/// The maximum size of an entry in bytes, which is enough to add a full group.
pub const LOG_ENTRY_MAX: usize = 32 * 1024;
/// The maximum number of entries in a log.
pub const LOG_ENTRIES_MAX: u32 = 10_000;
/// The maximum total size of a log's entries in bytes.
pub const LOG_BYTES_MAX: u64 = 4 * 1024 * 1024;
/// The bytes that a member can append while not an admin, so that one member cannot fill the log.
pub const LOG_MEMBER_BYTES_MAX: u64 = 64 * 1024;
/// A smaller entry counts as this many bytes toward [`LOG_MEMBER_BYTES_MAX`].
pub const LOG_ENTRY_COST_MIN: u64 = 256;

/// The UUID version of a signed group's id. The cluster derives all other thread ids with version 8.
const SIGNED_VERSION: u8 = 5;

crate::wire_struct! {
    /// An entry, and the user who appended it.
    pub struct MembershipEntry { 1 => author: UserId, 2 => content: Bytes }
}

impl MembershipEntry {
    /// The SHA-256 hash of a log that ends with this entry. `previous` is that of the log before it, and empty for the first entry.
    #[must_use]
    pub fn hash(&self, previous: &[u8]) -> [u8; 32] {
        let context: &[u8] =
            if previous.is_empty() { b"messenger first entry v1\0" } else { b"messenger next entry v1\0" };
        // A user id contains no zero byte. Devices compute the same hash, and know only the local id.
        Sha256::digest([context, previous, self.author.local().as_bytes(), &[0], &self.content].concat()).into()
    }

    /// The id of the group whose log starts with this entry.
    #[must_use]
    pub fn group_id(&self) -> ThreadId {
        let mut id = [0; 16];
        id.copy_from_slice(&self.hash(&[])[..16]);
        id[6] = (id[6] & 0x0f) | (SIGNED_VERSION << 4);
        id[8] = (id[8] & 0x3f) | 0x80;
        ThreadId(id)
    }
}

impl ThreadId {
    /// Whether this is the id of a signed group. Every encrypted message names its thread, so a node cannot change that.
    #[must_use]
    pub fn is_signed_group(self) -> bool {
        self.0[6] >> 4 == SIGNED_VERSION && self.0[8] >> 6 == 2
    }
}

/// The size of an optional entry in bytes.
pub(crate) fn weight(entry: Option<&MembershipEntry>) -> usize {
    entry.map_or(0, |entry| entry.content.len())
}

crate::wire_struct! {
    /// Appends an entry if the log has exactly `position` entries.
    pub struct AppendMembership { 1 => thread: ThreadId, 2 => position: u32, 3 => entry: MembershipEntry }
}

crate::wire_struct! {
    /// Reads a page of the log for a member. Positions start at 0.
    pub struct MembershipLogQuery { 1 => thread: ThreadId, 2 => viewer: UserId, 3 => start: u32 }
}

crate::wire_struct! {
    /// Consecutive entries, and the number of entries in the whole log.
    pub struct MembershipLogPage { 1 => entries: Vec<MembershipEntry>, 2 => length: u32 }
}
