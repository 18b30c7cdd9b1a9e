//! Tests that a missing tool never goes unnoticed.

use messenger_tests::{missing, workspace};
use std::fs;
use std::process::Command;

#[test]
#[should_panic(expected = "CI=true forbids skipping it: no hammer")]
fn a_missing_tool_fails_a_test_in_ci() {
    missing::report("no hammer", true, None);
}

#[test]
fn a_missing_tool_is_listed_with_its_test_outside_ci() {
    let directory = tempfile::tempdir().unwrap();
    let list = directory.path().join("skipped");
    missing::report("no hammer", false, Some(&list));
    missing::report("no saw", false, Some(&list));
    let test = "skipped::a_missing_tool_is_listed_with_its_test_outside_ci";
    assert_eq!(fs::read_to_string(list).unwrap(), format!("{test}: no hammer\n{test}: no saw\n"));
}

#[test]
fn the_scripts_fail_in_ci_and_otherwise_end_with_the_list() {
    let directory = tempfile::tempdir().unwrap();
    let suites = directory.path().join("suites");
    fs::write(&suites, "[nails]\ntier = ci\nrun = skip nails 'no hammer'\n[last]\ntier = ci\nrun = echo last stage\n")
        .unwrap();
    let run = |ci: &str| {
        let mut runner = Command::new(workspace::root().join(".ci/test"));
        // The second variable keeps this run from setting the modification times of the sources.
        runner.arg("--fresh").env("CARGO_TARGET_DIR", directory.path()).env("LOCKED_TARGET_DIR", directory.path());
        let output = runner.args(["--free-gib=0", "--suites"]).arg(&suites).env("CI", ci).output().unwrap();
        (output.status.success(), String::from_utf8(output.stdout).unwrap())
    };
    let (passed, printed) = run("");
    assert!(passed && printed.ends_with("Skipped:\n  nails: no hammer\n"), "{printed}");
    let (passed, printed) = run("true");
    assert!(!passed && printed.contains("last stage") && printed.contains("FAILED"), "{printed}");
}
