//! Tables of the encrypted store.
//!
//! Owns: their names, and what their keys identify.
//! Must not know: the form of their rows.

use crate::store::Table;

/// One row: this device's own keys.
pub(crate) const ACCOUNT: Table = Table::new("account");
/// By user and device: what is known of others' devices, and the sessions with them.
pub(crate) const PEERS: Table = Table::new("peers");
/// By user: whose devices were all met once, so that another one is news.
pub(crate) const USERS: Table = Table::new("users");
/// By thread and message: what was said.
pub(crate) const HISTORY: Table = Table::new("history");
/// By thread, sender, device and number: which message it was.
pub(crate) const NUMBERS: Table = Table::new("numbers");
/// By number: what is to be sent.
pub(crate) const OUTBOX: Table = Table::new("outbox");
/// By the name a conversation was asked for: what it was when it was last entered.
pub(crate) const THREADS: Table = Table::new("threads");
/// By ratchet key, index in its chain, thread and message: what is opened once everything before it has come.
pub(crate) const WAITING: Table = Table::new("waiting");
/// By thread and message: what others wrote and this device could not show.
pub(crate) const MISSING: Table = Table::new("missing");
/// By thread and message: for whom this device's own messages were.
pub(crate) const RECIPIENTS: Table = Table::new("recipients");
/// By user, device, thread and message: what others want to be sent again.
pub(crate) const REQUESTS: Table = Table::new("requests");
/// By thread and message: those that nobody is shown.
pub(crate) const CONTROL: Table = Table::new("control");
/// By thread and message: which message it answers, of those that answer one.
pub(crate) const REPLIES: Table = Table::new("replies");
/// By thread and message: its files, of those that have any.
pub(crate) const FILES: Table = Table::new("files");
/// One row: what opens the backup, if there is one.
pub(crate) const BACKUP: Table = Table::new("backup");
/// By thread and message: those that the backup lacks as they are now.
pub(crate) const BACKUP_DUE: Table = Table::new("backup_due");
/// One row: the user's account key, if this device has it.
pub(crate) const ACCOUNT_KEY: Table = Table::new("account_key");
/// By thread: its pinned members.
pub(crate) const MEMBERS: Table = Table::new("members");
/// By thread: the group key that this device encrypts with.
pub(crate) const OWN_KEYS: Table = Table::new("own_keys");
/// By thread: who may have that key.
pub(crate) const KEY_HOLDERS: Table = Table::new("key_holders");
/// By thread, sender and key id: the group keys that this device decrypts with.
pub(crate) const GROUP_KEYS: Table = Table::new("group_keys");
/// By the key of [`GROUP_KEYS`], thread and message: group messages that arrived before their key.
pub(crate) const KEYLESS: Table = Table::new("keyless");
/// By thread, message and device: the last edit that was applied.
pub(crate) const EDITS: Table = Table::new("edits");
/// By thread: those that this device has seen as encrypted. Rows are never deleted.
pub(crate) const ENCRYPTED_THREADS: Table = Table::new("encrypted_threads");
/// By thread: those in which this device accepts and sends plain text.
pub(crate) const READABLE_THREADS: Table = Table::new("readable_threads");
/// By number: plain text that is to be sent.
pub(crate) const READABLE_OUTBOX: Table = Table::new("readable_outbox");
/// By thread, message and time of the edit: earlier texts of encrypted messages.
pub(crate) const VERSIONS: Table = Table::new("versions");
/// By thread: what this device has verified of a signed group.
pub(crate) const SIGNED_GROUPS: Table = Table::new("signed_groups");
/// By entry name: the contacts and groups that have changed since they were backed up.
pub(crate) const KNOWLEDGE_DUE: Table = Table::new("knowledge_due");
/// By thread and message: unreadable messages that have not been looked up in the backup yet.
pub(crate) const LOOKUPS: Table = Table::new("lookups");
/// By thread: the newest message that a restore has read as the backup device.
pub(crate) const COLLECTED: Table = Table::new("collected");
/// By thread and message: control messages that could not be decrypted. They are requested again, but never shown.
pub(crate) const LOST_CONTROL: Table = Table::new("lost_control");
/// By thread: what release 0.4.0 verified of a signed group.
pub(crate) const SIGNED_MEMBERS: Table = Table::new("signed_members");
/// One row: when the server's history last changed.
pub(crate) const HISTORY_CHANGE: Table = Table::new("history_change");
pub(crate) const ALL: [Table; 34] = [
    ACCOUNT,
    PEERS,
    USERS,
    HISTORY,
    NUMBERS,
    OUTBOX,
    THREADS,
    WAITING,
    MISSING,
    RECIPIENTS,
    REQUESTS,
    CONTROL,
    REPLIES,
    FILES,
    BACKUP,
    BACKUP_DUE,
    ACCOUNT_KEY,
    MEMBERS,
    OWN_KEYS,
    KEY_HOLDERS,
    GROUP_KEYS,
    KEYLESS,
    EDITS,
    ENCRYPTED_THREADS,
    READABLE_THREADS,
    READABLE_OUTBOX,
    VERSIONS,
    SIGNED_MEMBERS,
    SIGNED_GROUPS,
    KNOWLEDGE_DUE,
    LOOKUPS,
    COLLECTED,
    LOST_CONTROL,
    HISTORY_CHANGE,
];
