//! Tests of files: uploads, pictures and their storage.

mod asset_repair;
pub(crate) mod assets;
pub(crate) mod processed_assets;
pub(crate) mod thread_pictures;
