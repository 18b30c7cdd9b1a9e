//! Routes of files: uploads, pictures and their storage.
//!
//! Owns: only the list of these modules.
//! Must not know: how a shard executes a request.

pub(crate) mod assets;
