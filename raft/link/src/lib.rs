//! Linker settings for the build script of every crate that links RocksDB.
//!
//! Owns: where binaries and tests find a prebuilt shared library.
//! Must not know: how that library is installed.

#![forbid(unsafe_code)]

use std::env;

/// Records `ROCKSDB_LIB_DIR` in the calling crate's binaries and tests, so that they start without `LD_LIBRARY_PATH`.
///
/// Cargo does not pass linker arguments on to dependent crates, so each crate's build script calls this.
pub fn database() {
    for name in ["ROCKSDB_LIB_DIR", "ROCKSDB_COMPILE", "ROCKSDB_STATIC"] {
        println!("cargo::rerun-if-env-changed={name}");
    }
    // These are the conditions under which librocksdb-sys links statically.
    let compiled = env::var("ROCKSDB_COMPILE").is_ok_and(|value| value == "1" || value.eq_ignore_ascii_case("true"));
    if compiled || env::var_os("ROCKSDB_STATIC").is_some() {
        return;
    }
    if let Ok(directory) = env::var("ROCKSDB_LIB_DIR") {
        println!("cargo::rustc-link-arg=-Wl,-rpath,{directory}");
    }
}
