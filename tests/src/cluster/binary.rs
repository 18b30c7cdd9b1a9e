//! Location of the `messenger` binary.
//!
//! Owns: finding it, building it first where nobody said that it is built.
//! Must not know: what it does.

use crate::workspace;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

static BINARY: OnceLock<PathBuf> = OnceLock::new();

/// Says which binary to test, before anybody has asked for it.
///
/// # Panics
/// When it was asked for, or chosen, before.
pub fn choose(messenger: PathBuf) {
    BINARY.set(messenger).expect("it is chosen once, before any cluster starts");
}

/// The binary under test: what was chosen, or `MESSENGER_BIN` names, as `make test` does, else one built from the sources
/// now.
///
/// # Panics
/// When it cannot be built.
pub fn messenger() -> &'static Path {
    BINARY.get_or_init(|| {
        let root = workspace::root();
        if let Some(named) = std::env::var_os("MESSENGER_BIN") {
            return root.join(named);
        }
        let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
        let mut build = Command::new(cargo);
        // Cargo sets these for the test. Some build scripts track them, so their crates would be compiled again.
        let is_of_package =
            |name: &str| name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_") || name == "OUT_DIR";
        for (name, _) in std::env::vars_os().filter(|(name, _)| name.to_str().is_some_and(is_of_package)) {
            build.env_remove(name);
        }
        let status = build
            .args(["build", "--quiet", "--workspace", "--bin", "messenger"])
            .current_dir(root)
            .status()
            .expect("cargo runs");
        assert!(status.success(), "the binary under test does not build");
        // Tests run from `<target>/<profile>/deps`; the binary lies beside that folder.
        let own = std::env::current_exe().expect("a process knows its own path");
        own.parent().and_then(Path::parent).expect("a test lies in a target directory").join("messenger")
    })
}
