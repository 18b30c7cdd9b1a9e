//! Processes of a test cluster.
//!
//! Owns: finding, signalling and reaping them, and that none outlives the test that started it.
//! Must not know: what they serve.
//! Invariants: only processes whose arguments name the cluster's own directory are ever signalled.

use crate::wait;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::time::Duration;

/// How long a killed process may linger.
const REAPED_WITHIN: Duration = Duration::from_secs(10);

/// The processes that have `argument` among their arguments.
#[must_use]
pub fn with_argument(argument: &str) -> Vec<Pid> {
    with_arguments(|own| own == argument)
}

/// The processes that work in or under a directory, by their arguments.
#[must_use]
pub fn naming(directory: &Path) -> Vec<Pid> {
    let directory = directory.to_string_lossy().into_owned();
    // A path may be the value of an option, as in `--user-data-dir=PATH`.
    with_arguments(|own| own.contains(&directory))
}

fn with_arguments(wanted: impl Fn(&str) -> bool) -> Vec<Pid> {
    let Ok(processes) = std::fs::read_dir("/proc") else { return Vec::new() };
    let own = std::process::id();
    processes
        .flatten()
        .filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok())
        .filter(|pid| *pid != own)
        .filter(|pid| {
            // Empty for a zombie: it has ended, though nobody has asked how.
            let arguments = std::fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
            arguments.split(|byte| *byte == 0).any(|argument| std::str::from_utf8(argument).is_ok_and(&wanted))
        })
        .filter_map(|pid| i32::try_from(pid).ok().map(Pid::from_raw))
        .collect()
}

/// Sends a signal; nothing happens when the process is gone.
pub fn signal(pid: Pid, signal: Signal) {
    let _gone = kill(pid, signal);
}

/// Stops a process with `SIGSTOP`, and waits until all its threads have stopped. They keep running after the signal is sent, until
/// the kernel schedules the thread that receives it. `SIGCONT` resumes the process.
///
/// # Panics
/// If a thread still runs after [`wait::PATIENCE`].
pub fn freeze(pid: Pid) {
    signal(pid, Signal::SIGSTOP);
    wait::until("the process stops", wait::PATIENCE, || {
        let mut threads = std::fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
        threads.all(|thread| matches!(state(&thread.path()), None | Some('T' | 'Z'))).then_some(())
    });
}

/// The state letter of a process or thread, given its directory in `/proc`. `None` if it no longer exists.
fn state(directory: &Path) -> Option<char> {
    let stat = std::fs::read_to_string(directory.join("stat")).ok()?;
    // The state follows the name, which is in parentheses and can contain any character.
    stat.rsplit_once(") ")?.1.chars().next()
}

/// Whether there is such a process, be it one that has ended and was not yet asked how.
#[must_use]
pub fn exists(pid: Pid) -> bool {
    kill(pid, None).is_ok()
}

/// Whether a process has ended and let go of all its files, though nobody may have asked how it did.
#[must_use]
pub fn has_ended(pid: Pid) -> bool {
    let is_zombie = matches!(state(Path::new(&format!("/proc/{pid}"))), None | Some('Z'));
    let threads = std::fs::read_dir(format!("/proc/{pid}/task")).map_or(0, Iterator::count);
    is_zombie && threads <= 1
}

/// Kills every process of a directory and waits until none is left.
pub fn kill_all(directory: &Path) {
    wait::until("the cluster's processes end", REAPED_WITHIN, || {
        let left = naming(directory);
        for pid in &left {
            signal(*pid, Signal::SIGKILL);
        }
        left.is_empty().then_some(())
    });
}

/// Kills a temporary directory's processes when it is dropped. If the test process ends first, even by `kill -9`, a shell kills them
/// and deletes the directory.
#[derive(Debug)]
pub struct Guard {
    directory: PathBuf,
    shell: Child,
    /// Closed by the kernel when this process ends.
    lifeline: Option<ChildStdin>,
}

impl Guard {
    /// Guards a temporary directory and the processes that have a path in it as an argument.
    ///
    /// # Panics
    /// When no shell can be started.
    #[must_use]
    pub fn over(directory: &Path) -> Self {
        const SCRIPT: &str = r#"
            while read -r line; do [ "$line" = dismissed ] && exit 0; done
            while found=$(printf '%s/\n' "$GUARDED" | grep -lsFf - /proc/[0-9]*/cmdline | cut -d/ -f3); [ -n "$found" ]; do
                kill -9 $found || break
            done
            rm -rf "$GUARDED""#;
        let mut shell = Command::new("sh")
            .args(["-c", SCRIPT])
            .env("GUARDED", directory)
            // Ctrl-C and timeouts signal the test's process group, and the shell must survive that.
            .process_group(0)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .expect("a shell starts");
        let lifeline = shell.stdin.take();
        Self { directory: directory.to_owned(), shell, lifeline }
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        kill_all(&self.directory);
        if let Some(mut lifeline) = self.lifeline.take() {
            let _ended = std::io::Write::write_all(&mut lifeline, b"dismissed\n");
        }
        let _reaped = self.shell.wait();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A process that runs until it is killed, or until its handle is dropped.
    fn process_in(directory: &Path) -> Child {
        let mut shell = Command::new("sh");
        let child = shell.args(["-c", "read -r line"]).arg(directory.join("data")).stdin(Stdio::piped()).spawn();
        wait::until("it has started", wait::PATIENCE, || naming(directory).pop());
        child.expect("a shell starts")
    }

    fn wait_for_exit(mut child: Child) {
        wait::until("it is killed", REAPED_WITHIN, || child.try_wait().ok().flatten());
    }

    #[test]
    fn a_frozen_process_has_stopped_when_the_call_returns() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let (guard, child) = (Guard::over(directory.path()), process_in(directory.path()));
        let pid = naming(directory.path())[0];
        for _ in 0..20 {
            freeze(pid);
            assert_eq!(state(Path::new(&format!("/proc/{pid}"))), Some('T'));
            signal(pid, Signal::SIGCONT);
        }
        drop(guard);
        wait_for_exit(child);
    }

    #[test]
    fn a_dropped_guard_kills_the_processes_and_keeps_the_directory() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let (guard, child) = (Guard::over(directory.path()), process_in(directory.path()));
        drop(guard);
        wait_for_exit(child);
        assert!(directory.path().exists());
    }

    #[test]
    fn a_guard_kills_the_processes_and_deletes_the_directory_when_its_owner_exits() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let (mut guard, child) = (Guard::over(directory.path()), process_in(directory.path()));
        guard.lifeline = None;
        wait_for_exit(child);
        wait::until("the directory is deleted", REAPED_WITHIN, || (!directory.path().exists()).then_some(()));
    }
}
