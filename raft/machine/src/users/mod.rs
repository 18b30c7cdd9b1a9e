//! Rules, rows and tests of users: profiles, privacy, blocks, exports and deletion.
//!
//! Owns: only the list of these modules.
//! Must not know: consensus, or how rows are stored.

pub(crate) mod blocks;
pub(crate) mod contacts;
pub(crate) mod deletion;
pub(crate) mod exports;
pub(crate) mod mutual_contacts;
pub(crate) mod presence_members;
pub(crate) mod privacy;
pub(crate) mod profiles;
pub(crate) mod revisions;
pub(crate) mod rows;
pub(crate) mod service_accounts;
pub(crate) mod sidebar;
#[cfg(test)]
pub(crate) mod tests;
