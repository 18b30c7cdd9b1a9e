//! Row of an app of a third party.
//!
//! Layout: `81 | slot BE16 | app`.
//! Owns: what is kept of the app.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::accounts::NameId;
use messenger_proto::app::{App, AppId};

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct AppKey {
    /// The app.
    pub app: AppId,
}

impl Key for AppKey {
    const TAG: u8 = 0x81;
    type Row = App;

    // An app's id is as long as a name's, and hashed the same way.
    fn write(&self, key: &mut KeyWriter) {
        key.slotted_name_id(NameId(self.app.0));
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { app: AppId(key.slotted_name_id()?.0) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use messenger_proto::api_key::KeyScope;
    use messenger_proto::ids::Millis;
    use messenger_proto::slot::Slot;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a: [u8; 16], b: [u8; 16]) {
            let key = |id| AppKey { app: AppId(id) };
            keys_keep_order(&key(a), &key(b), |key| Slot::of(&key.app.0).get());
        }

        #[test]
        fn rows_round_trip(name: String, redirect_uris: Vec<String>, secret: Option<[u8; 32]>, at: u64) {
            let secret = secret.map(|secret| secret.to_vec().into());
            let scopes = KeyScope::ALL.to_vec();
            row_round_trips(&App { name, redirect_uris, scopes, secret, created_at: Millis(at) });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let slot = Slot::of(&[1; 16]).get().to_be_bytes();
        assert_eq!(AppKey { app: AppId([1; 16]) }.encode(), [&[0x81][..], &slot, &[1; 16]].concat());
    }
}
