//! Mails to users.
//!
//! Owns: which mails there are, and what the job that sends one holds.
//! Must not know: what a mail says, how it is sent, or what a code looks like.
//! Invariants: a job holds neither address nor code. Both are read from the account when the job runs, so that a code that was
//! replaced, used or has expired is not sent.

use crate::ids::{Millis, UserId};
use crate::job::{JobKind, NewJob};
use crate::wire::Wire;

/// The kind of jobs that send mails.
pub const MAIL: JobKind = JobKind::of("mail");
/// The kind of jobs that notify a user of a change to their second factors.
pub const FACTOR_MAIL: JobKind = JobKind::of("factor_mail");

crate::wire_code! {
    /// A change to an account's second factors.
    pub enum FactorEvent {
        1 => TotpAdded = "totp_added",
        2 => TotpReplaced = "totp_replaced",
        3 => TotpRemoved = "totp_removed",
        4 => PasskeyAdded = "passkey_added",
        5 => PasskeyRemoved = "passkey_removed",
        6 => RecoveryCodesReplaced = "recovery_codes_replaced",
        7 => Reset = "reset",
    }
}

crate::wire_struct! {
    /// The payload of a [`FACTOR_MAIL`] job.
    pub struct FactorMail {
        1 => event: FactorEvent,
        2 => at: Millis,
        /// Whether the change left the account without a second factor.
        3 => turned_off: bool,
    }
}

crate::wire_code! {
    /// What a mail is for. Its name is that of its templates, too.
    pub enum MailKind {
        /// Has the code that proves that mail arrives.
        1 => VerifyEmail = "verify_email",
        /// Has the code that allows to set a new password.
        2 => ResetPassword = "reset_password",
    }
}

crate::wire_struct! {
    /// A mail with a one-time code: the one that the user's account has for this, if it still expires at this time.
    pub struct CodeMail { 1 => kind: MailKind, 2 => expires: Millis }
}

impl CodeMail {
    /// The job that sends it. A rule adds it in the same write as the code.
    #[must_use]
    pub fn job(&self, user: UserId, now: Millis) -> NewJob {
        NewJob { kind: MAIL, subject: user.into(), due: now, payload: self.to_wire().into() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn a_mail_comes_back(kind in prop::sample::select(MailKind::ALL), expires: u64) {
            let mail = CodeMail { kind, expires: Millis(expires) };
            let job = mail.job(UserId::new("al").unwrap(), Millis(7));
            prop_assert_eq!((&job.kind, job.due), (&MAIL, Millis(7)));
            prop_assert_eq!(CodeMail::decode_from(job.payload), Ok(mail));
        }

        #[test]
        fn bytes_that_are_none_are_refused_or_read(bytes in prop::collection::vec(any::<u8>(), 0..20)) {
            let _ = CodeMail::from_wire(&bytes);
        }
    }

    #[test]
    fn the_tags_are_pinned() {
        let mail = |kind| CodeMail { kind, expires: Millis(5) }.to_wire();
        assert_eq!(
            [mail(MailKind::VerifyEmail), mail(MailKind::ResetPassword)],
            [[0x08, 1, 0x10, 5], [0x08, 2, 0x10, 5]]
        );
    }
}
