//! Authentication: bearer tokens and operators' credentials.
//!
//! Owns: bearer tokens (RFC 7519): their keys, how they are verified and remembered, and how a local one is minted; the
//! credentials of operators.
//! Must not know: HTTP, frames, or what an identity may do to a thread.
//! Invariants: a key has one algorithm and accepts no other; nothing of an unverified token is believed but its `kid`;
//! a remembered token is honoured no longer than a fresh one.

mod api_key;
mod claims;
mod encryption_keys;
mod file;
mod keys;
mod mint;
mod operators;
mod secret_files;
mod subject;
mod verify;

pub use api_key::ApiKeyText;
pub use claims::{BadClaim, BadClaims};
pub use encryption_keys::{EncryptionKey, EncryptionKeyConfig, load_encryption_keys};
pub use file::{KeyFileError, dev_keys_path, ensure_dev_keys, load_keys, load_signing_key, load_users, read_keys};
pub use keys::{BelievedKeys, KeyAlgorithm, KeyConfig, KeyError, KeyMark, KeySet, SecretText};
pub use mint::{Grant, SignError, SigningKey};
pub use operators::{
    Operator, Operators, Role, add_operator, dev_operator_paths, ensure_dev_operator, load_operators, put,
};
pub use secret_files::{SecretFile, make_missing_secrets, referenced_secrets};
pub use subject::{SubjectForm, UserRule};
pub use verify::{Authenticator, bearer};

use messenger_proto::accounts::ServerRole;
use messenger_proto::app::AppId;
use messenger_proto::command::Bearer;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{DeviceId, Millis, UserId};
use messenger_proto::user_roles::UserRole;
use std::sync::Arc;
use std::time::Duration;

/// Tells the time: milliseconds since the Unix epoch.
pub type Clock = Arc<dyn Fn() -> Millis + Send + Sync>;

/// How far the clocks of a token's issuer and of this node may be apart.
pub const LEEWAY: Duration = Duration::from_secs(10);

/// Bytes of a token at most; longer ones are refused unread.
pub const TOKEN_MAX: usize = 8 * 1024;

/// The prefix of the device id of an app that was authorized for the MCP server only.
pub const MCP_DEVICE_PREFIX: &str = "mcp-";

/// One thing a token lets its bearer do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scope {
    /// See threads, messages and receipts.
    Read,
    /// Send, mark as read, change membership.
    Write,
    /// Manage webhooks. Only an API key can have it.
    Webhooks,
    /// Delete any message, and list and resolve reports. Only an API key can have it.
    Moderation,
    /// Post, edit and delete system messages. Only an API key can have it.
    System,
    /// Provision users and groups. Only an API key can have it.
    Scim,
    /// Manage the threads and users of a tenant. Only an API key can have it.
    Backend,
}

impl Scope {
    /// The name in a token's `scope`.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Read => "chat.read",
            Self::Write => "chat.write",
            Self::Webhooks => "webhooks",
            Self::Moderation => "moderation",
            Self::System => "system",
            Self::Scim => "scim",
            Self::Backend => "backend",
        }
    }
}

/// What a token lets its bearer do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the scopes are independent")]
pub struct Scopes {
    read: bool,
    write: bool,
    webhooks: bool,
    moderation: bool,
    system: bool,
    scim: bool,
    backend: bool,
    role: Option<UserRole>,
}

impl Scopes {
    /// Everything that a token can have.
    pub const ALL: Self = Self {
        read: true,
        write: true,
        webhooks: false,
        moderation: false,
        system: false,
        scim: false,
        backend: false,
        role: None,
    };
    /// What a key with [`Scope::Backend`] has.
    pub const BACKEND: Self = Self { webhooks: true, moderation: true, system: true, backend: true, ..Self::ALL };

    /// These alone.
    #[must_use]
    pub fn of(read: bool, write: bool) -> Self {
        Self { read, write, ..Self::default() }
    }

    /// The same scopes, with or without [`Scope::Webhooks`].
    #[must_use]
    pub fn with_webhooks(self, webhooks: bool) -> Self {
        Self { webhooks, ..self }
    }

    /// The same scopes, with or without [`Scope::Moderation`].
    #[must_use]
    pub fn with_moderation(self, moderation: bool) -> Self {
        Self { moderation, ..self }
    }

    /// The same scopes, with or without [`Scope::System`].
    #[must_use]
    pub fn with_system(self, system: bool) -> Self {
        Self { system, ..self }
    }

    /// The same scopes, with or without [`Scope::Scim`].
    #[must_use]
    pub fn with_scim(self, scim: bool) -> Self {
        Self { scim, ..self }
    }

    /// The same scopes, with the role that a token claims.
    #[must_use]
    pub fn with_role(self, role: Option<UserRole>) -> Self {
        Self { role, ..self }
    }

    /// The role that the token claims. It takes precedence over the one in the user's profile.
    #[must_use]
    pub fn role(self) -> Option<UserRole> {
        self.role
    }

    /// Reads a space-separated list (RFC 8693, section 4.2); names of other services are passed over.
    #[must_use]
    pub fn parse(text: &str) -> Self {
        let mut scopes = Self::default();
        for name in text.split(' ') {
            scopes.read |= name == Scope::Read.as_str();
            scopes.write |= name == Scope::Write.as_str();
        }
        scopes
    }

    /// Whether `scope` is among them.
    #[must_use]
    pub fn contains(self, scope: Scope) -> bool {
        match scope {
            Scope::Read => self.read,
            Scope::Write => self.write,
            Scope::Webhooks => self.webhooks,
            Scope::Moderation => self.moderation,
            Scope::System => self.system,
            Scope::Scim => self.scim,
            Scope::Backend => self.backend,
        }
    }

    /// The space-separated list.
    #[must_use]
    pub fn text(self) -> String {
        let held = [Scope::Read, Scope::Write].into_iter().filter(|scope| self.contains(*scope));
        held.map(Scope::as_str).collect::<Vec<_>>().join(" ")
    }
}

/// A verified bearer: which device of which user, what it may do, and until when.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Identity {
    /// The token's `sub`.
    pub user: UserId,
    /// The token's `did`.
    pub device: DeviceId,
    /// The token's `scope`.
    pub scopes: Scopes,
    /// The token's `iat`.
    pub issued_at: Millis,
    /// The token's `exp`, without leeway.
    pub expires_at: Millis,
    /// The key that signed it.
    pub signed_by: KeyMark,
    /// What it may do on the whole cluster; more than anybody by tokens of the cluster's own alone.
    pub role: ServerRole,
    /// What the token says of the person, if it does.
    pub person: Option<Arc<PersonClaims>>,
    /// What bears it.
    pub holder: Holder,
}

/// What bears a credential.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub enum Holder {
    /// A person's own device.
    #[default]
    Device,
    /// A program, by an API key of the user's.
    Key {
        /// Whether it may act for other users.
        acts: bool,
    },
    /// A program that acts for the user, by an API key of this one's.
    ActsBy(UserId),
    /// An application's backend, by a key with [`Scope::Backend`] that is stored under this [backend](UserId::is_backend). The
    /// identity's user is the backend of the same name in the request's tenant.
    Backend(UserId),
    /// A third party's app that the user let in, or that acts for itself.
    App(AppId),
}

/// Standard claims about a person, as the token has them (`OpenID` Connect Core 1.0, section 5.1).
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct PersonClaims {
    /// The full name.
    pub name: Option<String>,
    /// The given name.
    pub given_name: Option<String>,
    /// The family name.
    pub family_name: Option<String>,
    /// What the person is called otherwise.
    pub nickname: Option<String>,
    /// What the person likes to be called at the issuer; not unique.
    pub preferred_username: Option<String>,
    /// The URL of a picture.
    pub picture: Option<String>,
}

impl Identity {
    /// Whether the token is past its end, leeway included.
    #[must_use]
    pub fn is_expired(&self, now: Millis) -> bool {
        now.0 >= self.valid_until().0
    }

    /// Whether the token is valid only at the MCP server. The server chooses an app's device id and keeps it across refreshes, so
    /// that id records the audience of the whole authorization.
    #[must_use]
    pub fn is_for_mcp_only(&self) -> bool {
        matches!(self.holder, Holder::App(_)) && self.device.as_str().starts_with(MCP_DEVICE_PREFIX)
    }

    /// Whether it is an API key with the `system` scope that acts for its own user.
    #[must_use]
    pub fn is_system_key(&self) -> bool {
        self.scopes.system && self.key_owner().is_some()
    }

    /// The user whose API key this is, unless the key acts for another user. Its device is the key.
    #[must_use]
    pub fn key_owner(&self) -> Option<&UserId> {
        match &self.holder {
            Holder::Key { .. } => Some(&self.user),
            Holder::Backend(owner) => Some(owner),
            Holder::Device | Holder::ActsBy(_) | Holder::App(_) => None,
        }
    }

    /// What a command says of it.
    #[must_use]
    pub fn bearer(&self) -> Bearer {
        Bearer { device: self.device.clone(), issued_at: self.issued_at }
    }

    /// When a connection opened with the token must end: its `exp` and the leeway. An API key has no leeway, because the
    /// cluster's own clock set its expiry.
    #[must_use]
    pub fn valid_until(&self) -> Millis {
        let is_key = matches!(self.holder, Holder::Key { .. } | Holder::ActsBy(_) | Holder::Backend(_));
        Millis(self.expires_at.0.saturating_add(if is_key { 0 } else { leeway_ms() }))
    }
}

fn leeway_ms() -> u64 {
    u64::try_from(LEEWAY.as_millis()).unwrap_or(u64::MAX)
}

/// Why a token is not believed. Its text is for the client and says nothing about keys.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AuthError {
    /// There is none.
    #[error("no bearer token was given")]
    Missing,
    /// There are several, and which one is meant can't be told.
    #[error("more than one Authorization header was given")]
    Repeated,
    /// It is not a signed JWT of a known algorithm.
    #[error("the token is malformed")]
    Malformed,
    /// Its `kid` is absent or names no key here.
    #[error("the token's kid is missing or matches no key on this node")]
    UnknownKey,
    /// Its key was replaced by a rotation.
    #[error("the key that signed the token was rotated and is no longer accepted; sign in again")]
    RetiredKey,
    /// It is signed with another algorithm than its key's.
    #[error("the token's algorithm does not match its key")]
    WrongAlgorithm,
    /// The signature does not match.
    #[error("the token's signature does not match")]
    BadSignature,
    /// It is signed with the text of the secret, and not with the bytes that its base64 stands for.
    #[error("the token is signed with the base64 text of the secret; decode the secret and sign with its bytes")]
    SecretNotDecoded,
    /// Claims are missing or wrong, or it was issued by or for someone else.
    #[error("the token's claims are not valid: {0}")]
    BadClaims(BadClaims),
    /// Its time has not come, by this claim.
    #[error("the token is not valid yet: {0} is later than this node's clock")]
    NotYetValid(&'static str),
    /// Its time is over.
    #[error("the token has expired")]
    Expired,
    /// It was revoked together with its device, its session or its issuer.
    #[error(
        "the token or API key was revoked, for example by a sign-out, a new password, a change of second factors, or the \
         demotion of the admin who created the key; sign in again or create a new key"
    )]
    Revoked,
    /// It was issued for the MCP server, and was sent to another API.
    #[error("the token was issued for the MCP server and is valid only at /mcp")]
    McpOnly,
    /// It has the prefix of a Slack app's token, and was sent to another API.
    #[error("the token of a Slack app is valid only under /slack/api/; use an API key for this API")]
    SlackOnly,
    /// There is no such API key.
    #[error("the API key is unknown or was revoked")]
    UnknownApiKey,
    /// The API key is for other networks.
    #[error("the API key may not be used from this address")]
    ForeignAddress,
    /// It is not said for whom an API key acts.
    #[error("Messenger-User must be a single user id")]
    NoSuchUser,
    /// The tenant that a backend key acts in is not the key's.
    #[error("a credential of one tenant can name only that tenant in Messenger-Tenant")]
    NoSuchTenant,
    /// It names a tenant or a role, which the active version does not support.
    #[error("tenants and user roles are unavailable until the cluster's upgrade has been finalized")]
    TenantsInactive,
    /// An operator suspended its user or device.
    #[error("the user or the device is suspended")]
    Suspended,
    /// Its user was deleted.
    #[error("the account was deleted, and its user id is never reused")]
    Deleted,
    /// Whether either is so is not known now.
    #[error("the device's revocation status cannot be checked right now")]
    Unconfirmed,
    /// It may have been revoked on another timeline.
    #[error("the cluster has returned to an earlier state, and admits no users until an operator confirms that")]
    UnconfirmedTimeline,
    /// It is no operator's.
    #[error("the credential matches no operator on this node; the node reloads auth.operators on SIGHUP")]
    NoOperator,
    /// There are no operators yet.
    #[error(
        "no operators are configured (auth.operators), so only local requests to the node's own address are accepted"
    )]
    NobodyYet,
}

impl AuthError {
    /// The code clients see.
    #[must_use]
    pub fn code(&self) -> ErrorCode {
        match self {
            Self::Expired => ErrorCode::TokenExpired,
            Self::Revoked => ErrorCode::DeviceRevoked,
            Self::Suspended => ErrorCode::Suspended,
            Self::Deleted => ErrorCode::AccountDeleted,
            Self::Unconfirmed | Self::UnconfirmedTimeline | Self::TenantsInactive => ErrorCode::Unavailable,
            Self::Missing
            | Self::Repeated
            | Self::Malformed
            | Self::UnknownKey
            | Self::RetiredKey
            | Self::WrongAlgorithm
            | Self::BadSignature
            | Self::SecretNotDecoded
            | Self::BadClaims(_)
            | Self::NotYetValid(_)
            | Self::McpOnly
            | Self::SlackOnly
            | Self::UnknownApiKey
            | Self::ForeignAddress
            | Self::NoSuchUser
            | Self::NoSuchTenant
            | Self::NoOperator
            | Self::NobodyYet => ErrorCode::Unauthenticated,
        }
    }
}

#[cfg(test)]
mod tests;
