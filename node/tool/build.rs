//! Build script of the command: finds the commit of an optimized build for `messenger --version`, and links RocksDB like the other crates.

use std::path::Path;
use std::process::Command;

fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok().filter(|output| output.status.success())?;
    Some(String::from_utf8(output.stdout).ok()?.trim().to_owned())
}

/// The commit that is checked out, if this source tree is a git checkout.
fn checked_out() -> Option<String> {
    // An unpacked archive may lie inside an unrelated repository.
    git(&["ls-files", "--error-unmatch", "Cargo.toml"])?;
    let branch = git(&["symbolic-ref", "--quiet", "HEAD"]);
    for name in ["HEAD", "logs/HEAD"].into_iter().chain(branch.as_deref()) {
        // Cargo treats a path that does not exist as changed in every build.
        if let Some(path) = git(&["rev-parse", "--git-path", name]).filter(|path| Path::new(path).exists()) {
            println!("cargo::rerun-if-changed={path}");
        }
    }
    git(&["rev-parse", "HEAD"])
}

fn main() {
    messenger_link::database();
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rerun-if-env-changed=SOURCE_COMMIT");
    let named = std::env::var("SOURCE_COMMIT").ok().filter(|commit| !commit.is_empty());
    // A development build omits the commit, because each commit would compile this crate and its dependents again.
    let is_release = std::env::var("PROFILE").is_ok_and(|profile| profile == "release");
    let commit = named.or_else(|| if is_release { checked_out() } else { None });
    let commit = commit.map_or_else(|| "unknown commit".to_owned(), |commit| commit.chars().take(8).collect());
    println!("cargo::rustc-env=BUILD_COMMIT={commit}");
}
