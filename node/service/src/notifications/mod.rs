//! Notifications for users who are not connected, and for external systems.
//!
//! Owns: the clients of mail servers ([`mail`]) and push services ([`push`]), and the jobs that decide what to send through them
//! ([`account_mail`], [`wake`]); the use cases of push [`targets`]; the guarded HTTP client ([`outbound`]).
//! Must not know: when a job runs or is retried.

pub mod access_mail;
pub mod account_mail;
pub mod digest;
pub mod factor_mail;
pub mod invite_mail;
mod jwt;
pub mod keywords;
pub mod mail;
pub mod mail_preferences;
pub mod outbound;
pub mod push;
pub mod targets;
pub mod test_push;
pub mod wake;
