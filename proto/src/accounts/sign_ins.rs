//! The sign-ins of an account's devices.
//!
//! Owns: the commands and queries that start, refresh, end and list them.
//! Must not know: how tokens are made.

use super::{ServerRole, SignInId};
use crate::app::AppGrant;
use crate::ids::{DeviceId, Millis, UserId};
use crate::provider_sessions::SessionOrigin;

crate::wire_struct! {
    /// A device is signed in from now on; whoever was on it before is not.
    pub struct SignIn {
        1 => user: UserId,
        2 => device: DeviceId,
        3 => id: SignInId,
        /// As `mobile`; in the client's words.
        4 => device_type: Option<String>,
        /// As `ios`; in the client's words.
        5 => platform: Option<String>,
        /// An app of a third party's, by a code that names the device. A code that comes twice ends the sign-in, as somebody
        /// else has it.
        6 => app: Option<AppGrant>,
        /// The [`Account::password_mark`](super::Account::password_mark) at the time the user was authenticated. The sign-in is rejected if the
        /// password has changed since. For an account with a second factor, it must be the [`Account::factor_mark`](super::Account::factor_mark).
        7 => password_mark: Option<u64>,
        2350 [ProviderSessions] => origin: Option<SessionOrigin>,
    }
}

crate::wire_struct! {
    /// Exchanges a refresh token for a successor. It can be repeated until a successor is used, or before version 12 for
    /// [`REFRESH_REPEAT_MS`](super::REFRESH_REPEAT_MS). Any other reuse ends the sign-in, because the token may have been stolen.
    pub struct RefreshSignIn {
        1 => user: UserId,
        2 => device: DeviceId,
        3 => id: SignInId,
        4 => generation: u64,
        /// The maximum age, from its last use, of a sign-in that has no recorded origin and may have come from a provider.
        2350 [ProviderSessions] => unknown_origin_age_ms: Option<u64>,
    }
}

crate::wire_struct! {
    /// How a sign-in goes on.
    pub struct SignedIn {
        /// Of its next refresh token; `None` if it was ended just now.
        1 => generation: Option<u64>,
        2 => role: ServerRole,
        /// The access token must be issued one millisecond after this time. It then survives every earlier revocation of the
        /// device, and no later one.
        3 => at: Millis,
        /// Whether earlier tokens of the device are revoked, which other nodes may not know yet.
        4 => has_revoked_tokens: bool,
        /// When a provider's session ends. If `generation` is `None`, this is why the sign-in has ended.
        2350 [ProviderSessions] => expires_at: Option<Millis>,
    }
}

crate::wire_struct! {
    /// Signs devices out, which deletes them: this one, wherever its tokens come from, or all but `keep`.
    pub struct EndSignIns { 1 => user: UserId, 2 => device: Option<DeviceId>, 3 => keep: Option<DeviceId> }
}

crate::wire_struct! {
    /// Where a user is signed in. Answer: [`SignInsAnswer`].
    pub struct SignInsQuery { 1 => user: UserId }
}

crate::wire_struct! {
    /// See [`SignInsQuery`]; in order of device.
    pub struct SignInsAnswer { 1 => sign_ins: Vec<KeptSignIn> }
}

crate::wire_struct! {
    /// A device that is signed in.
    pub struct KeptSignIn {
        1 => device: DeviceId,
        2 => id: SignInId,
        3 => created_at: Millis,
        /// When it last refreshed its token.
        4 => used_at: Millis,
        5 => device_type: Option<String>,
        6 => platform: Option<String>,
        /// See [`SignIn::app`].
        7 => app: Option<AppGrant>,
        2350 [ProviderSessions] => origin: Option<SessionOrigin>,
    }
}
