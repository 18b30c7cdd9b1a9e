//! Storage that a store lies in, where there is no operating system.
//!
//! Owns: what is asked of it, which is what redb's trait of this name asks elsewhere.
//! Must not know: what is stored.

use std::fmt::Debug;
use std::io;

/// The storage that holds a device's store. It behaves like a single file, to which nothing else may write.
#[allow(clippy::len_without_is_empty, reason = "whoever asks needs the number")]
pub trait StorageBackend: 'static + Debug + Send + Sync {
    /// Returns the length in bytes.
    ///
    /// # Errors
    /// Returns the error of the underlying storage.
    fn len(&self) -> io::Result<u64>;

    /// Fills `out` with the bytes at `offset`. The range is within the current length.
    ///
    /// # Errors
    /// Returns the error of the underlying storage.
    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()>;

    /// Truncates the storage, or extends it with zeros.
    ///
    /// # Errors
    /// Returns the error of the underlying storage.
    fn set_len(&self, len: u64) -> io::Result<()>;

    /// Blocks until all earlier writes are durable.
    ///
    /// # Errors
    /// Returns the error of the underlying storage.
    fn sync_data(&self) -> io::Result<()>;

    /// Writes `data` at `offset`. The range is within the current length.
    ///
    /// # Errors
    /// Returns the error of the underlying storage.
    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()>;
}
