//! Tests of users: profiles, privacy, blocks, exports and deletion.

pub(crate) mod blocks;
pub(crate) mod leaving;
pub(crate) mod presence;
pub(crate) mod privacy;
