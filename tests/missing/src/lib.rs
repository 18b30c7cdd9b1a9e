//! Reporting of tests that cannot run because a tool is missing.
//!
//! Owns: failing such a test when `CI=true`, and otherwise adding it to the list that `make test` prints last.
//! Must not know: how a tool is installed or used.

#![forbid(unsafe_code)]

use std::fs::File;
use std::io::Write;
use std::path::Path;

/// Reports that the current test, or a part of it, is skipped. `reason` names the tool and how to install it.
///
/// # Panics
/// When `CI=true`: a test that did not run must not pass there.
pub fn skip(reason: &str) {
    let is_ci = std::env::var_os("CI").is_some_and(|value| value == "true");
    report(reason, is_ci, std::env::var_os("SKIPPED_LIST").as_deref().map(Path::new));
}

/// [`skip`] with explicit settings. Without a `list` file, the report goes to standard error.
///
/// # Panics
/// When `is_ci` is set, or the report cannot be written.
pub fn report(reason: &str, is_ci: bool, list: Option<&Path>) {
    assert!(!is_ci, "this test cannot run, and CI=true forbids skipping it: {reason}");
    let line = format!("{}: {reason}\n", std::thread::current().name().unwrap_or("a test"));
    // Cargo hides what a passing test prints with `eprintln!`, but not what it writes to the handle.
    let written = match list {
        Some(list) => {
            File::options().create(true).append(true).open(list).and_then(|mut file| file.write_all(line.as_bytes()))
        }
        None => std::io::stderr().write_all(format!("skipped {line}").as_bytes()),
    };
    written.expect("the list of skipped tests is writable");
}
