//! Tests of files: uploads, pictures and their storage.

pub(crate) mod assets;
pub(crate) mod processed_assets;
pub(crate) mod thread_pictures;
