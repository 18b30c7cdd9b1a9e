//! Row of a device that is signed in.
//!
//! Layout: `72 | slot BE16 | user NUL | device NUL`.
//! Owns: which sign-in the device is in, and which of its refresh tokens is good.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::accounts::SignInId;
use messenger_proto::app::AppGrant;
use messenger_proto::ids::{DeviceId, Millis, UserId};
use messenger_proto::job::JobId;
use messenger_proto::provider_sessions::SessionOrigin;

row_key! {
    pub struct SignInKey[0x72, slot(user)] => SignInRow { user: UserId, device: DeviceId }
}

messenger_proto::wire_struct! {
    /// The sign-in.
    pub struct SignInRow {
        1 => id: SignInId,
        2 => created_at: Millis,
        /// When the latest exchange began. A retry does not change it.
        3 => used_at: Millis,
        /// The generation of the newest refresh token.
        4 => generation: u64,
        5 => device_type: Option<String>,
        6 => platform: Option<String>,
        /// What it may do, if it is an app of a third party's.
        7 => app: Option<AppGrant>,
        /// `None` for a sign-in from before version 12 that has not been refreshed since.
        2350 [ProviderSessions] => origin: Option<SessionOrigin>,
        /// The job that ends a provider's session when it expires.
        2351 [ProviderSessions] => expiry_job: Option<JobId>,
        /// `None` until the first refresh in version 12.
        2720 [RefreshRetry] => exchange: Option<TokenExchange>,
    }
}

messenger_proto::wire_struct! {
    /// The latest exchange of a refresh token.
    #[derive(Copy)]
    pub struct TokenExchange {
        /// The generation of the token that was exchanged.
        1 => used: u64,
        /// The tokens from this generation to the newest were all issued for `used`. Using one invalidates the others.
        2 => first_successor: u64,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::Key;
    use crate::engine::rows::testing::row_round_trips;
    use messenger_proto::api_key::KeyScope;
    use messenger_proto::app::AppId;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn rows_round_trip(id: [u8; 16], at: u64, generation: u64, platform: Option<String>) {
            let (created_at, used_at) = (Millis(at), Millis(at / 2));
            let app = Some(AppGrant { app: AppId(id), scopes: KeyScope::ALL.to_vec() });
            let id = SignInId(id);
            let exchange = Some(TokenExchange { used: generation / 2, first_successor: generation });
            row_round_trips(&SignInRow { id, created_at, used_at, generation, device_type: None, platform, app, origin: None, expiry_job: None, exchange });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = SignInKey { user: UserId::new("alice").unwrap(), device: DeviceId::new("d").unwrap() };
        assert_eq!(key.encode(), [&[0x72, 0x16, 0xb0], b"alice\0d\0".as_slice()].concat());
    }
}
