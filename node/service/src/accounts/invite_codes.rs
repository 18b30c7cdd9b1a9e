//! Codes of account invites.
//!
//! Owns: deriving, formatting and parsing a code, and the id under which its invite is stored.
//! Must not know: which invites exist.
//! Invariants: a code contains its creator, so it identifies the shard. Only its hash is stored.

use super::tokens::Secrets;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::Mac;
use messenger_proto::accounts::{NameId, NameKind, SignInId};
use messenger_proto::administration::AccountInvitePlace;
use messenger_proto::ids::{Millis, UserId};
use messenger_proto::meta::SigningSecret;

/// The prefix of a code.
const PREFIX: &str = "join_";
/// The length of a code's secret part, in bytes.
const SECRET_BYTES: usize = 16;

/// Whether a text is meant as such a code, and not as an operator's invitation.
#[must_use]
pub fn is_code(text: &str) -> bool {
    text.trim().starts_with(PREFIX)
}

/// The key of the invite that a code refers to.
#[must_use]
pub fn place_of(code: &str) -> Option<AccountInvitePlace> {
    let code = code.trim();
    let bytes = URL_SAFE_NO_PAD.decode(code.strip_prefix(PREFIX)?).ok()?;
    let user = UserId::new(std::str::from_utf8(bytes.get(SECRET_BYTES..)?).ok()?).ok()?;
    Some(AccountInvitePlace { user, id: NameId::of(NameKind::Invitation, code) })
}

fn derive(secret: &SigningSecret, creator: &UserId, nonce: SignInId) -> String {
    let mac = Secrets::mac(secret, "account invite", &[creator.as_str().as_bytes(), &nonce.0]).finalize().into_bytes();
    format!("{PREFIX}{}", URL_SAFE_NO_PAD.encode([&mac[..SECRET_BYTES], creator.as_str().as_bytes()].concat()))
}

impl Secrets {
    /// The code of a new invite.
    #[must_use]
    pub fn invite_code(&self, creator: &UserId, nonce: SignInId, now: Millis) -> String {
        derive(self.newest(now), creator, nonce)
    }
}

/// The code of a stored invite, unless the secret that it was derived from has been retired.
#[must_use]
pub fn recover(secrets: &[SigningSecret], place: &AccountInvitePlace, nonce: SignInId) -> Option<String> {
    secrets.iter().map(|secret| derive(secret, &place.user, nonce)).find(|code| place_of(code).as_ref() == Some(place))
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::meta::SecretBytes;
    use proptest::prelude::*;

    fn secret(number: u32) -> SigningSecret {
        SigningSecret { number, secret: SecretBytes(number.to_be_bytes().repeat(8).into()), since: Millis(0) }
    }

    proptest! {
        #[test]
        fn a_code_names_its_creator_and_is_recovered_after_a_rotation(user in "u[a-z0-9]{1,63}", nonce: [u8; 16]) {
            let (user, nonce) = (UserId::new(&user).unwrap(), SignInId(nonce));
            let code = derive(&secret(1), &user, nonce);
            let place = place_of(&format!(" {code}\n")).unwrap();
            prop_assert_eq!(&place.user, &user);
            prop_assert_eq!(recover(&[secret(2), secret(1)], &place, nonce), Some(code));
            prop_assert_eq!(recover(&[secret(2)], &place, nonce), None);
        }

        #[test]
        fn a_text_without_a_creator_is_rejected(text in "(join_)?\\PC{0,20}") {
            prop_assert!(place_of(&text).is_none());
        }
    }
}
