//! Rules, rows and tests of files: uploads, pictures and their storage.
//!
//! Owns: only the list of these modules.
//! Must not know: consensus, or how rows are stored.

mod asset_repair;
pub mod assets;
pub(crate) mod held_assets;
pub(crate) mod named_assets;
pub(crate) mod processed_assets;
pub(crate) mod profile_pictures;
mod restored_assets;
pub(crate) mod rows;
#[cfg(test)]
pub(crate) mod tests;
