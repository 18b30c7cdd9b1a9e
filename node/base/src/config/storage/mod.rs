//! Configuration of the maintenance of stored data.
//!
//! Owns: one module for each section.
//! Must not know: how the settings are used.

pub(super) mod scrub;
