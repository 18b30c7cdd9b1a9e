//! Files of messages: what readers are told of them, their encrypted form, upload and download.
//!
//! Owns: all of that.
//! Must not know: how a message is encrypted, and what is in a file.
//! Invariants: a file is never in memory whole.

mod about;
#[cfg(feature = "os")]
mod download;
#[cfg(feature = "os")]
mod format;
#[cfg(feature = "os")]
#[cfg(test)]
mod tests;
#[cfg(feature = "os")]
mod upload;

pub use about::{FILES_MAX, Files, InvalidFiles, MessageFile, Thumbnail};
pub(crate) use about::{length, named, within_bounds};
#[cfg(feature = "os")]
pub use format::{CHUNK, Damaged, FileCipher};
#[cfg(feature = "os")]
pub(crate) use upload::Data;

/// Why a file was not uploaded or downloaded.
#[cfg(feature = "os")]
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum TransferError {
    /// The cluster did not do what it was asked.
    #[error(transparent)]
    Client(#[from] crate::ClientError),
    /// The file here can't be read or written.
    #[error(transparent)]
    Io(#[from] std::io::Error),
    /// Somebody wrote to the file meanwhile.
    #[error("the file changed while it was being read")]
    Changed,
    /// What the cluster has is not what was sent.
    #[error(transparent)]
    Damaged(#[from] Damaged),
}
