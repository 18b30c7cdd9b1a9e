//! Tests of `.ci/supervise`: a test that hangs is named, and nothing is left behind.

use messenger_tests::cluster::process;
use messenger_tests::standalone::printed;
use messenger_tests::{wait, workspace};
use nix::unistd::Pid;
use std::process::Command;

/// Runs a shell script in place of a test binary, checks that no file remains, and returns the exit status and the output.
fn supervise(seconds: &str, script: &str) -> (Option<i32>, String) {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let mut command = Command::new(workspace::root().join(".ci/supervise"));
    command.args([seconds, "disk", "sh", "-c", script]).env("TMPDIR", directory.path()).env_remove("TEST_TIMEOUT");
    command.env_remove("RUN_DIRECTORY");
    let output = command.output().expect("the supervisor starts");
    assert_eq!(std::fs::read_dir(directory.path()).expect("the directory is readable").count(), 0, "{output:?}");
    (output.status.code(), printed(&output))
}

#[test]
fn only_the_slow_test_that_does_not_end_times_out() {
    let (status, printed) = supervise(
        "65",
        "echo 'test a::slow has been running for over 60 seconds'; echo 'test a::slow ... ok'
         echo 'test a::hung has been running for over 64 seconds'; echo 'test a::quick ... ok'; exec sleep 600",
    );
    assert_eq!((status, printed.matches("timed out").count()), (Some(124), 1), "{printed}");
    assert!(printed.contains("error: test a::hung timed out after 65 s"), "{printed}");
}

#[test]
fn a_test_on_the_only_thread_times_out() {
    let (status, printed) = supervise("5", "printf 'test a::first ... ok\\ntest a::hung ... '; exec sleep 600");
    assert_eq!(status, Some(124), "{printed}");
    assert!(printed.contains("error: test a::hung timed out after 5 s"), "{printed}");
}

#[test]
fn a_failure_keeps_its_status_and_leaves_no_process_or_file() {
    let (status, printed) = supervise("600", "mkdir \"$TMPDIR/forgotten\"; sleep 600 2>&- & echo $!; exit 101");
    assert_eq!(status, Some(101), "{printed}");
    assert!(printed.contains("leftover files: forgotten") && printed.contains("leftover process: sleep"), "{printed}");
    let pid = Pid::from_raw(printed.lines().next().unwrap().parse().unwrap());
    wait::until("the process ends", wait::PATIENCE, || process::has_ended(pid).then_some(()));
}
