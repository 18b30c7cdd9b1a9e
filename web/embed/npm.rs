//! Build of the web client from within Cargo.
//!
//! Owns: copying the client's sources to Cargo's output directory, and running npm there.
//! Must not know: how the built files are embedded.
//! Invariants: nothing is installed into the source tree. Without Node.js or its packages there is no client, but sources that fail to
//! build are an error.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{fs, io};

/// What the build reads, relative to the root of the repository.
const SOURCES: [&str; 4] = ["web", "sdk/typescript", "sdk/react", "node/admin/src/console/tokens.css"];
/// The oldest Node.js that the build tools support.
const NODE_MIN: (u32, u32) = (20, 19);

/// Builds the client below `out`, and returns the directory of the built files. Returns `None`, after a warning, if a tool is missing.
pub(crate) fn build(web: &Path, out: &Path) -> io::Result<Option<PathBuf>> {
    if node_version().is_none_or(|version| version < NODE_MIN) {
        println!("cargo::warning=the web client is not included: it needs Node.js 20.19 or newer");
        return Ok(None);
    }
    let tree = out.join("tree");
    if tree.exists() {
        fs::remove_dir_all(&tree)?;
    }
    for source in SOURCES {
        copy(&web.join("..").join(source), &tree.join(source))?;
    }
    let package = tree.join("web");
    // The build tools are development dependencies, which NODE_ENV=production would omit.
    if let Err(error) = npm(&package, &["ci", "--include=dev", "--ignore-scripts", "--no-audit", "--no-fund"]) {
        println!("cargo::warning=the web client is not included: {error}");
        return Ok(None);
    }
    npm(&package, &["run", "build"])?;
    fs::remove_dir_all(package.join("node_modules"))?;
    Ok(Some(package.join("dist")))
}

fn node_version() -> Option<(u32, u32)> {
    let output = Command::new("node").arg("--version").output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    let mut numbers = text.strip_prefix('v')?.split('.').map(str::parse);
    Some((numbers.next()?.ok()?, numbers.next()?.ok()?))
}

fn npm(package: &Path, arguments: &[&str]) -> io::Result<()> {
    let failed = |why: String| io::Error::other(format!("`npm {}` failed: {why}", arguments.join(" ")));
    // Cargo reads instructions from this script's standard output.
    let status = Command::new("npm").args(arguments).current_dir(package).stdout(Stdio::null()).status();
    match status.map_err(|error| failed(error.to_string()))? {
        status if status.success() => Ok(()),
        status => Err(failed(status.to_string())),
    }
}

fn copy(from: &Path, to: &Path) -> io::Result<()> {
    if from.is_file() {
        println!("cargo::rerun-if-changed={}", from.display());
        to.parent().map_or(Ok(()), fs::create_dir_all)?;
        return fs::copy(from, to).map(drop);
    }
    for entry in fs::read_dir(from)? {
        let name = entry?.file_name();
        if !matches!(name.to_str(), Some("node_modules" | "dist" | "tests" | "test" | ".test")) {
            copy(&from.join(&name), &to.join(&name))?;
        }
    }
    Ok(())
}
