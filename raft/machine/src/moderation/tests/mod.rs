//! Tests of moderation: reports, suspensions, retention, legal holds and administration.

pub(crate) mod administration;
pub(crate) mod compliance;
pub(crate) mod preserved;
pub(crate) mod reports;
pub(crate) mod retention;
pub(crate) mod suspension;
pub(crate) mod user_holds;
