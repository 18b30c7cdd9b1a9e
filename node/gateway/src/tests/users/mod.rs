//! Tests of the routes of users: profiles, privacy, blocks, exports and deletion.

pub(crate) mod blocks;
pub(crate) mod contacts;
mod mistaken_names;
pub(crate) mod presence;
pub(crate) mod profiles;
mod service_accounts;
mod tenant_ids;
