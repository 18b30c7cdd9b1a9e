//! API keys: credentials of bots and back ends.
//!
//! Owns: what is kept of a key; the commands and questions about them.
//! Must not know: how a key is written down or verified; gateways do that.
//! Invariants: of a key's secret a hash alone is kept. A key is a device of its user, so whatever ends a device ends the key.

use crate::ids::{DeviceId, Millis, UserId};
use crate::job::JobKind;
use bytes::Bytes;

/// The job that deletes an expired key whose device has published encryption keys. Its payload is the device id.
pub const END_API_KEY: JobKind = JobKind::of("end_api_key");

/// Keys of a user at most.
pub const API_KEYS_MAX: usize = 64;
/// Keys that one question to a shard is answered with at most.
pub const API_KEYS_PAGE_MAX: u32 = 200;
/// Networks that a key may be used from at most, if it may not be from any.
pub const API_KEY_NETWORKS_MAX: usize = 32;
/// Bytes of what a key is called at most.
pub const API_KEY_NAME_MAX: usize = 128;
/// Between two notes of a key's use.
pub const API_KEY_USE_EVERY_MS: u64 = 5 * 60 * 1_000;

crate::wire_code! {
    /// What a key lets its bearer do.
    pub enum KeyScope {
        /// See threads, messages and receipts.
        1 => Read = "chat.read",
        /// Send, mark as read, change membership.
        2 => Write = "chat.write",
        /// Do either for other users.
        3 => Act = "act",
        /// Manage webhooks.
        4 => Webhooks = "webhooks",
        /// Delete any message, and list and resolve reports.
        45 => Moderation = "moderation",
        /// Provision users and groups through SCIM. A key with this scope has no other.
        5 => Scim = "scim",
        /// Post, edit and delete system messages in any server-readable thread.
        40 => System = "system",
        /// Manage the threads and users of the key's tenant, or of all tenants if it has none. It includes every scope except `scim`.
        46 [Tenants] => Backend = "backend",
    }
}

crate::wire_struct! {
    /// What is kept of a key.
    pub struct ApiKey {
        /// SHA-256 of its secret.
        1 => hash: Bytes,
        /// What it is for, in the words of who made it.
        2 => name: Option<String>,
        3 => scopes: Vec<KeyScope>,
        /// Where it may be used from, as `10.0.0.0/8`; anywhere, if there are none.
        4 => networks: Vec<String>,
        /// Set by the shard.
        5 => created_at: Millis,
        6 => expires_at: Option<Millis>,
        /// When it was last used, but for [`API_KEY_USE_EVERY_MS`].
        7 => used_at: Option<Millis>,
        /// The session of the admin who created it.
        40 => issuer: Option<Box<crate::credentials::Issuer>>,
        /// Whether an operator created it. A key from before version 9 has neither this nor an issuer.
        41 => by_operator: bool,
        /// Whether a takeover has issued its successor. It then ends with its issuer, and is not reported as stopped.
        2350 [KeyTakeover] => is_replaced: bool,
    }
}

crate::wire_struct! {
    /// Makes a key, under an id that no device had.
    pub struct CreateApiKey { 1 => user: UserId, 2 => device: DeviceId, 3 => key: Box<ApiKey> }
}

crate::wire_struct! {
    /// Takes a key back, and deletes its device.
    pub struct DeleteApiKey { 1 => user: UserId, 2 => device: DeviceId }
}

crate::wire_struct! {
    /// Deletes a key that has ended with its issuer, unless it has another issuer now, and keeps its settings as a [`StoppedApiKey`].
    pub struct StopApiKey { 1 => user: UserId, 2 => device: DeviceId, 3 => issuer: Box<crate::credentials::Issuer> }
}

crate::wire_struct! {
    /// Makes a key depend on another admin's session, or on none. Fails with `conflict` unless its issuer is `from` or `to`.
    pub struct RebindApiKey {
        1 => user: UserId,
        2 => device: DeviceId,
        3 => from: Box<crate::credentials::Issuer>,
        4 => to: Option<Box<crate::credentials::Issuer>>,
    }
}

crate::wire_struct! {
    /// Records that a key has a successor: marks the key, or deletes its [`StoppedApiKey`].
    pub struct ReplaceApiKey { 1 => user: UserId, 2 => device: DeviceId }
}

crate::wire_struct! {
    /// The settings of a key that ended with the admin who created it. Its hash is empty, so it authenticates nothing.
    pub struct StoppedApiKey { 1 => listed: ListedApiKey, 2 => at: Millis }
}

crate::wire_struct! {
    /// Lists a shard's stopped keys.
    pub struct StoppedApiKeysQuery { 1 => after: Option<ApiKeyPlace> }
}

crate::wire_struct! {
    /// A page of stopped keys, and the position of the next page.
    pub struct StoppedApiKeys { 1 => keys: Vec<StoppedApiKey>, 2 => next: Option<ApiKeyPlace> }
}

crate::wire_struct! {
    /// A key is in use.
    pub struct NoteApiKeyUse { 1 => user: UserId, 2 => device: DeviceId }
}

crate::wire_struct! {
    /// One key. Answer: [`ApiKeyAnswer`].
    pub struct ApiKeyQuery { 1 => user: UserId, 2 => device: DeviceId }
}

crate::wire_struct! {
    /// See [`ApiKeyQuery`].
    pub struct ApiKeyAnswer {
        1 => key: Option<Box<ApiKey>>,
        /// There is none any more.
        2 => revoked: bool,
    }
}

crate::wire_struct! {
    /// A shard's keys, or those of one of its users. Answer: [`ApiKeysAnswer`].
    pub struct ApiKeysQuery { 1 => user: Option<UserId>, 2 => after: Option<ApiKeyPlace>, 3 => limit: u32 }
}

crate::wire_struct! {
    /// Where a key stands in the list.
    pub struct ApiKeyPlace { 1 => user: UserId, 2 => device: DeviceId }
}

crate::wire_struct! {
    /// See [`ApiKeysQuery`]; there may be more if it says where the next page begins.
    pub struct ApiKeysAnswer { 1 => keys: Vec<ListedApiKey>, 2 => next: Option<ApiKeyPlace> }
}

crate::wire_struct! {
    /// A key and whose it is.
    pub struct ListedApiKey { 1 => user: UserId, 2 => device: DeviceId, 3 => key: ApiKey }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::Wire;

    #[test]
    fn the_tags_are_pinned() {
        let key = ApiKey {
            hash: Bytes::from_static(b"h"),
            name: None,
            scopes: vec![KeyScope::Write, KeyScope::Act],
            networks: vec!["::/0".into()],
            created_at: Millis(5),
            expires_at: None,
            used_at: None,
            issuer: None,
            by_operator: false,
            is_replaced: false,
        };
        let scopes = [0x1a, 2, 0x08, 2, 0x1a, 2, 0x08, 3];
        let rest = [&[0x22, 6, 0x0a, 4][..], b"::/0", &[0x28, 5]].concat();
        assert_eq!(key.to_wire(), [&[0x0a, 1, b'h'][..], &scopes, &rest].concat());
    }
}
