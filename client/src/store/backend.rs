//! Storage that a store lies in, where there is no operating system.
//!
//! Owns: what is asked of it, which is what redb's trait of this name asks elsewhere.
//! Must not know: what is stored.

use std::fmt::Debug;
use std::io;

/// The bytes of one file, which nobody else writes.
#[allow(clippy::len_without_is_empty, reason = "whoever asks needs the number")]
pub trait StorageBackend: 'static + Debug + Send + Sync {
    /// Its length.
    ///
    /// # Errors
    /// What the storage says.
    fn len(&self) -> io::Result<u64>;

    /// Fills all of `out`, from within the length.
    ///
    /// # Errors
    /// What the storage says.
    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()>;

    /// Cuts it, or adds zeros.
    ///
    /// # Errors
    /// What the storage says.
    fn set_len(&self, len: u64) -> io::Result<()>;

    /// Comes back when everything that was written survives a crash.
    ///
    /// # Errors
    /// What the storage says.
    fn sync_data(&self) -> io::Result<()>;

    /// Writes within the length.
    ///
    /// # Errors
    /// What the storage says.
    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()>;
}
