//! Notifications for users who are not connected.
//!
//! Owns: the clients of mail servers ([`mail`]) and push services ([`push`]), and the jobs that decide what to send through them
//! ([`account_mail`], [`wake`]).
//! Must not know: when a job runs or is retried.

pub mod account_mail;
pub mod mail;
pub mod push;
pub mod wake;
