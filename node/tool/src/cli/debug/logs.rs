//! Logs in a debug bundle, without names and ids.
//!
//! Owns: reading the end of log files and of the journal, and taking names and ids out of lines.
//! Must not know: what a line tells.
//! Invariants: the journal is waited for no longer than [`JOURNAL_WITHIN`].

use super::archive::{Bundle, FILE_MAX, label};
use messenger_proto::ids::{MessageId, ThreadId};
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// Lines of the journal.
const JOURNAL_LINES: &str = "20000";
/// How long the journal may take.
const JOURNAL_WITHIN: Duration = Duration::from_secs(20);
/// Between two looks at whether it has ended.
const PAUSE: Duration = Duration::from_millis(50);

/// Fields of a line whose values name people, their devices or threads.
const NAMING: [&str; 12] = [
    "user", "users", "thread", "threads", "device", "devices", "operator", "path", "answer", "other", "privacy",
    "blocks",
];

/// The log files of a local cluster.
pub(super) fn of_local_cluster(data: &Path) -> Vec<PathBuf> {
    super::host::node_directories(data).into_iter().map(|node| node.join("log")).filter(|log| log.exists()).collect()
}

/// Adds the end of each file, and of the journal if wanted.
pub(super) fn gather(bundle: &mut Bundle, files: &[PathBuf], journal: bool, masked: bool) {
    let clean = |text: Vec<u8>| {
        let text = String::from_utf8_lossy(&text).into_owned();
        if masked { text.lines().map(|line| mask(line) + "\n").collect() } else { text }
    };
    for file in files {
        let text = end_of(file).map(clean).map_err(|error| format!("{}: {error}", file.display()));
        bundle.add(format!("logs/{}.txt", label(file)), text);
    }
    if journal {
        bundle.add("logs/journal.txt", read_journal().map(clean));
    }
}

/// The last [`FILE_MAX`] bytes, from the beginning of a line.
fn end_of(path: &Path) -> io::Result<Vec<u8>> {
    let mut file = File::open(path)?;
    let skipped = file.metadata()?.len().saturating_sub(FILE_MAX as u64);
    file.seek(SeekFrom::Start(skipped))?;
    let mut text = Vec::new();
    file.take(FILE_MAX as u64).read_to_end(&mut text)?;
    Ok(if skipped > 0 { from_line(text) } else { text })
}

/// Without the line that it begins within.
fn from_line(mut text: Vec<u8>) -> Vec<u8> {
    let begins = text.iter().position(|byte| *byte == b'\n').map_or(text.len(), |end| end + 1);
    text.drain(..begins);
    text
}

fn read_journal() -> Result<Vec<u8>, String> {
    let failed = |error: io::Error| format!("journalctl: {error}");
    let mut child = Command::new("journalctl")
        .args([
            "--identifier=messenger",
            "--no-pager",
            "--quiet",
            "--output=short-iso-precise",
            "--lines",
            JOURNAL_LINES,
        ])
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .map_err(failed)?;
    let out = child.stdout.take().ok_or("journalctl: cannot open its output")?;
    // It says nothing while it is looked for: another thread reads, and this one ends it.
    let reader = std::thread::spawn(move || {
        let (mut text, mut out) = (Vec::new(), out);
        let mut piece = vec![0; 64 << 10];
        while let Ok(read @ 1..) = out.read(&mut piece) {
            text.extend_from_slice(&piece[..read]);
            if text.len() > 2 * FILE_MAX {
                text.drain(..text.len() - FILE_MAX);
                text = from_line(text);
            }
        }
        text
    });
    let begun = Instant::now();
    let status = loop {
        match child.try_wait().map_err(failed)? {
            Some(status) => break Some(status),
            None if begun.elapsed() > JOURNAL_WITHIN => break None,
            None => std::thread::sleep(PAUSE),
        }
    };
    if status.is_none() {
        let _ = child.kill();
        let _ = child.wait();
    }
    let text = reader.join().map_err(|_| "journalctl: cannot read its output")?;
    match status {
        Some(status) if status.success() && !text.is_empty() => {
            let skipped = text.len().saturating_sub(FILE_MAX);
            Ok(if skipped > 0 { from_line(text[skipped..].to_vec()) } else { text })
        }
        Some(status) if status.success() => Err("the journal has no entries for messenger".into()),
        Some(status) => Err(format!("journalctl: {status}")),
        None => Err(format!("journalctl: timed out after {} s", JOURNAL_WITHIN.as_secs())),
    }
}

/// A line without the values of fields that name people or threads, and without ids of threads and messages.
fn mask(line: &str) -> String {
    let mut text = String::with_capacity(line.len());
    let mut rest = line;
    while let Some((before, value, after)) = next_naming(rest) {
        text += &without_ids(before);
        text += if value.starts_with('"') { "\"(left out)\"" } else { "(left out)" };
        rest = after;
    }
    text + &without_ids(rest)
}

/// Splits a line at the value of its next field in [`NAMING`], as text (`user=bob`, `key.user=bob`), JSON (`"user":"bob"`)
/// or within a structure (`Row { user: bob }`).
fn next_naming(line: &str) -> Option<(&str, &str, &str)> {
    line.char_indices().filter(|(_, c)| matches!(c, '=' | ':')).find_map(|(at, _)| {
        let before = line[..at].trim_end_matches('"');
        let name = before.rfind(|c: char| !(c.is_alphanumeric() || c == '_')).map_or(0, |end| end + 1);
        let (before, name) = before.split_at(name);
        // Elsewhere a colon and a space are a sentence's.
        let within = before.ends_with("{ ") || before.ends_with(", ");
        let begins = at + 1 + usize::from(within && line[at..].starts_with(": "));
        let value = &line[begins..];
        let is_value = NAMING.contains(&name) && !value.starts_with([' ', ':']) && !value.is_empty();
        is_value.then(|| {
            let length = length_of(value);
            (&line[..begins], &value[..length], &value[length..])
        })
    })
}

/// How long a value is: to the end of its quotes or brackets, or of its word.
fn length_of(value: &str) -> usize {
    let (mut depth, mut quoted, mut escaped) = (0_usize, false, false);
    for (at, c) in value.char_indices() {
        if quoted {
            quoted = escaped || c != '"';
            escaped = !escaped && c == '\\';
            if !quoted && depth == 0 {
                return at + 1;
            }
            continue;
        }
        match c {
            '"' => quoted = true,
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' if depth == 0 => return at,
            ')' | ']' | '}' => depth -= 1,
            // `Name { … }` is one value.
            ' ' if depth == 0 && value[at..].starts_with(" {") => {}
            ' ' | ',' if depth == 0 => return at,
            _ => {}
        }
    }
    value.len()
}

/// Ids of threads are UUIDs, those of messages are ULIDs.
fn without_ids(text: &str) -> String {
    let is_part = |c: char| c.is_ascii_alphanumeric() || c == '-';
    let is_id = |word: &str| word.parse::<ThreadId>().is_ok() || word.parse::<MessageId>().is_ok();
    let mut kept = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(begins) = rest.find(is_part) {
        let word = &rest[begins..];
        let length = word.find(|c| !is_part(c)).unwrap_or(word.len());
        kept += &rest[..begins];
        kept += if is_id(&word[..length]) { "(id)" } else { &word[..length] };
        rest = &word[length..];
    }
    kept + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_ids_are_taken_out_of_lines() {
        let id = "0198c5a2-7b1e-8c3d-8a6f-0e1d2c3b4a59";
        let cases = [
            (
                format!("WARN messenger_raft::group: a row is refused thread={id} user=bob error=message {id} is gone"),
                "WARN messenger_raft::group: a row is refused thread=(left out) user=(left out) error=message (id) is gone",
            ),
            (
                r#"{"level":"ERROR","fields":{"message":"answered 500","path":"/v1/users/bob","n":1},"user":"a\"b"}"#
                    .into(),
                r#"{"level":"ERROR","fields":{"message":"answered 500","path":"(left out)","n":1},"user":"(left out)"}"#,
            ),
            (
                "other=Event { user: bob, n: [1, 2] } trace_id=4bf92f3577b34da6a3ce929d0e0e4736".into(),
                "other=(left out) trace_id=4bf92f3577b34da6a3ce929d0e0e4736",
            ),
            ("error=Gone { shard: 3, user: bob }".into(), "error=Gone { shard: 3, user: (left out) }"),
            ("message=01J9ZZZZZZZZZZZZZZZZZZZZZZ at node-1".into(), "message=(id) at node-1"),
            (
                r#"users=["bob", "eve"] device="phone" at 10.0.0.1:7401"#.into(),
                r#"users=(left out) device="(left out)" at 10.0.0.1:7401"#,
            ),
            ("no user: all is well, node=3 ready=true".into(), "no user: all is well, node=3 ready=true"),
        ];
        for (line, masked) in cases {
            assert_eq!(mask(&line), masked);
        }
    }

    #[test]
    fn of_a_long_log_the_end_is_read_from_a_whole_line() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), "short\n").unwrap();
        assert_eq!(end_of(file.path()).unwrap(), b"short\n");
        let lines = "a whole line\n".repeat(FILE_MAX / 8);
        std::fs::write(file.path(), &lines).unwrap();
        let read = end_of(file.path()).unwrap();
        assert!(lines.as_bytes().ends_with(&read) && read.starts_with(b"a whole") && read.len() > FILE_MAX - 13);
    }
}
