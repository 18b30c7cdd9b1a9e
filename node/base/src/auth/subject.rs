//! Mapping from a token's subject to a user id.
//!
//! Owns: the forms in which subjects that are no user ids become some.
//! Must not know: tokens, or which claim holds the subject.
//! Invariants: two subjects are never one user; the id follows from the subject and the form alone, so all nodes agree.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use messenger_proto::ids::{InvalidId, NAME_MAX, UserId};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::fmt::Write;

/// What begins the id of a subject that has no room when it is escaped. No escaped one has it: two digits follow each `~`.
const TOO_LONG: &str = "~~";

/// How token subjects are mapped to user ids
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum SubjectForm {
    /// The subject is the user id; a subject that is not a valid user id is rejected
    #[default]
    Plain,
    /// Each byte outside A-Z a-z 0-9 _ . - becomes ~ and two hexadecimal digits: auth0|5f becomes auth0~7C5f
    ///
    /// If the result exceeds 64 characters, the user id is `~~` followed by the hash of the subject.
    Escaped,
    /// The SHA-256 of the subject in URL-safe base64 without padding, which hides the subject from other users
    Hashed,
}

/// Which claim says who a token's user is, and how.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UserRule {
    /// The claim's name.
    pub claim: String,
    /// What is done to its value.
    pub form: SubjectForm,
}

/// The claim that names the user unless another one is said to.
pub(super) const SUBJECT: &str = "sub";

impl Default for UserRule {
    fn default() -> Self {
        Self { claim: SUBJECT.into(), form: SubjectForm::Plain }
    }
}

impl SubjectForm {
    /// Whether it is the one that is in force where none is named.
    #[must_use]
    pub fn is_plain(&self) -> bool {
        *self == Self::Plain
    }

    /// The user that a subject is.
    ///
    /// # Errors
    /// [`InvalidId`] when it is empty, or plain and no user id.
    pub fn user(self, subject: &str) -> Result<UserId, InvalidId> {
        match self {
            _ if subject.is_empty() => Err(InvalidId("subject")),
            Self::Plain => UserId::new(subject),
            Self::Escaped => UserId::new(&escaped(subject)),
            Self::Hashed => UserId::new(&hashed(subject)),
        }
    }
}

fn hashed(subject: &str) -> String {
    URL_SAFE_NO_PAD.encode(Sha256::digest(subject.as_bytes()))
}

fn escaped(subject: &str) -> String {
    let is_kept = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'.' | b'-');
    // These are no user ids, and would be as they are: their first character is escaped, as nothing else escapes it.
    let is_reserved = matches!(subject, "." | ".." | "me");
    let mut id = String::with_capacity(subject.len());
    for (at, byte) in subject.bytes().enumerate() {
        if is_kept(byte) && !(is_reserved && at == 0) {
            id.push(byte.into());
        } else {
            // Writing to a string does not fail.
            let _ = write!(id, "~{byte:02X}");
        }
    }
    if id.len() > NAME_MAX { format!("{TOO_LONG}{}", hashed(subject)) } else { id }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::HashMap;

    fn user(form: SubjectForm, subject: &str) -> Option<String> {
        form.user(subject).ok().map(|user| user.to_string())
    }

    /// Changing one of these makes everybody somebody else.
    #[test]
    fn known_subjects_stay_who_they_are() {
        use SubjectForm::{Escaped, Hashed, Plain};
        let long = format!("{}@example.com", "x".repeat(64));
        for (form, subject, expected) in [
            (Plain, "alice", Some("alice")),
            (Plain, "auth0|5f7c8ec7", None),
            (Plain, "alice@example.com", None),
            (Escaped, "alice", Some("alice")),
            (Escaped, "auth0|5f7c8ec7", Some("auth0~7C5f7c8ec7")),
            (Escaped, "alice@example.com", Some("alice~40example.com")),
            (Escaped, "auth0~7C5f7c8ec7", Some("auth0~7E7C5f7c8ec7")),
            (Escaped, "\u{e9}", Some("~C3~A9")),
            (Escaped, "me", Some("~6De")),
            (Escaped, "..", Some("~2E.")),
            (Escaped, &long, Some("~~SWC2Y-ce1eQRt02NWVAtLRyo5Cd3ZjIctvyFeFPoeuU")),
            (Hashed, "alice", Some("K9gGyX8OAK8aH8Myj6djqSaXI8jbj6xPk69x2xhtbpA")),
            (Hashed, "", None),
        ] {
            assert_eq!(user(form, subject).as_deref(), expected, "{form:?} {subject}");
        }
    }

    proptest! {
        #[test]
        fn no_two_subjects_are_one_user(subjects in proptest::collection::hash_set("[a-b~|@.7CEme]{1,5}|.{1,70}|~~[A-Za-z0-9_-]{43}", 2..200)) {
            for form in [SubjectForm::Escaped, SubjectForm::Hashed] {
                let mut known = HashMap::new();
                for subject in &subjects {
                    let user = form.user(subject).unwrap();
                    let other = known.insert(user.clone(), subject);
                    prop_assert!(other.is_none(), "{subject:?} and {other:?} are {user}");
                    // Nor does who is called as somebody became that one.
                    let namesake = form.user(user.as_str()).unwrap();
                    prop_assert!(namesake != user || user.as_str() == subject);
                }
            }
        }
    }
}
