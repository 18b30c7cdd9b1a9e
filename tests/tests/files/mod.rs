//! Tests of files: uploads, pictures and their storage.

pub(crate) mod assets;
pub(crate) mod file_blocklist;
pub(crate) mod file_safety;
pub(crate) mod pictures;
pub(crate) mod stores;
