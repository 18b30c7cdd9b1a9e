//! Codes that users type: those of an authenticator app (RFC 6238), and recovery codes.
//!
//! Owns: their parameters and formats, and telling one kind from the other.
//! Must not know: which codes were used, or how often a user has tried.
//! Invariants: a recovery code has 80 random bits, and only its hash is stored.

use crate::accounts::tokens::{ALPHABET, plain};
use bytes::Bytes;
use messenger_base::api::two_factor::TotpSetup;
use messenger_proto::ids::{Millis, UserId};
use messenger_proto::meta::SecretBytes;
use messenger_proto::two_factor::RECOVERY_CODES;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use sha2::{Digest, Sha256};
use totp_rs::{Algorithm, Builder, Secret};

/// The length of an authenticator app's code.
const DIGITS: u8 = 6;
/// The length of a recovery code, without separators.
const RECOVERY_LENGTH: usize = 16;

/// Whether the text has the form of a recovery code. Any other text is an attempt at an authenticator app's code.
#[must_use]
pub fn is_recovery_code(typed: &str) -> bool {
    plain(typed).len() == RECOVERY_LENGTH
}

/// Returns the time step whose code this is. The steps before and after the current one are accepted too.
#[must_use]
pub fn totp_step(secret: &SecretBytes, typed: &str, now: Millis) -> Option<u64> {
    let digits: String = typed.split_whitespace().collect();
    if digits.len() != usize::from(DIGITS) || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    // Many authenticator apps support only these parameters.
    let totp = Builder::new().with_algorithm(Algorithm::SHA1).with_digits(DIGITS).with_step_duration(30).with_skew(1);
    totp.with_secret(secret.0.to_vec()).build().ok()?.check(&digits, now.0 / 1_000)
}

/// What a user needs to set up an authenticator app.
#[must_use]
pub fn totp_setup(secret: &SecretBytes, issuer: &str, account: &str) -> TotpSetup {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_');
    let secret = Secret::from(secret.0.to_vec()).to_base32();
    let (issuer, account) = (utf8_percent_encode(issuer, ESCAPED), utf8_percent_encode(account, ESCAPED));
    TotpSetup { uri: format!("otpauth://totp/{issuer}:{account}?secret={secret}&issuer={issuer}"), secret }
}

/// What is stored for a recovery code. Case, separators and confusable letters make no difference.
#[must_use]
pub fn recovery_hash(user: &UserId, typed: &str) -> SecretBytes {
    SecretBytes(Bytes::copy_from_slice(&Sha256::digest(format!("recovery code\0{user}\0{}", plain(typed)))))
}

/// A new set of recovery codes, and their hashes.
#[must_use]
pub fn new_recovery_codes(user: &UserId) -> (Vec<String>, Vec<SecretBytes>) {
    let one = |_| {
        let letters = rand::random::<[u8; RECOVERY_LENGTH]>().map(|byte| char::from(ALPHABET[usize::from(byte % 32)]));
        let code = letters.chunks(4).map(|group| group.iter().collect::<String>()).collect::<Vec<_>>().join("-");
        let hash = recovery_hash(user, &code);
        (code, hash)
    };
    (0..RECOVERY_CODES).map(one).unzip()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// The secret of RFC 6238, appendix B.
    const SECRET: SecretBytes = SecretBytes(Bytes::from_static(b"12345678901234567890"));

    #[test]
    fn a_code_is_valid_in_its_step_and_the_adjacent_ones() {
        let step = 1_111_111_109 / 30;
        let at = |step: u64| totp_step(&SECRET, "081 804", Millis(step * 30_000));
        assert_eq!(
            [step - 2, step - 1, step, step + 1, step + 2].map(at),
            [None, Some(step), Some(step), Some(step), None]
        );
        assert_eq!(totp_step(&SECRET, "+81804", Millis(step * 30_000)), None);
    }

    #[test]
    fn a_name_cannot_add_parameters_to_the_uri() {
        let uri = totp_setup(&SECRET, "chat.example", "a?b&\u{e4}").uri;
        let query = "secret=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ&issuer=chat.example";
        assert_eq!(uri, format!("otpauth://totp/chat.example:a%3Fb%26%C3%A4?{query}"));
    }

    #[test]
    fn a_recovery_code_belongs_to_one_user_however_it_is_typed() {
        let [ann, ben] = ["ann", "ben"].map(|name| UserId::new(name).unwrap());
        let (codes, hashes) = new_recovery_codes(&ann);
        let typed = codes[0].to_lowercase().replace('-', " ").replace('0', "o");
        assert!(is_recovery_code(&typed) && !is_recovery_code("123456"));
        assert_eq!(recovery_hash(&ann, &typed), hashes[0]);
        assert!(!hashes.contains(&recovery_hash(&ben, &typed)));
    }

    proptest! {
        #[test]
        fn no_text_without_six_digits_is_a_code(typed in "\\PC{0,24}", now: u64) {
            let digits = typed.chars().filter(char::is_ascii_digit).count();
            prop_assert!(totp_step(&SECRET, &typed, Millis(now)).is_none() || digits == 6);
        }
    }
}
