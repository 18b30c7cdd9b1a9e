//! Use cases of files: uploads, pictures and their storage.
//!
//! Owns: only the list of these modules.
//! Must not know: HTTP, JSON or frames.

pub mod assets;
pub mod media;
pub mod objects;
pub mod store_check;
pub mod stored_files;
pub mod timeline_records;
