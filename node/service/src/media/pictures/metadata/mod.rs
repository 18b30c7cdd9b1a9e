//! Metadata of pictures that are read whole: what goes and what stays.
//!
//! Owns: one file for each format.
//! Must not know: pixels.
//! Invariants: what is shown stays the same, bit by bit, with its orientation and colour profile; a picture that was stripped once
//! stays as it is; what is not known to be needed goes.

pub(super) mod exif;
pub(super) mod gif;
pub(super) mod jpeg;
pub(super) mod png;
pub(super) mod reader;
pub(super) mod webp;

#[cfg(test)]
mod tests;
