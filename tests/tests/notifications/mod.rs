//! Tests of notifications by push and mail.

pub(crate) mod mail;
pub(crate) mod push;
