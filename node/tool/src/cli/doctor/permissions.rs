//! The check of the existing objects in a storage directory.
//!
//! Owns: finding the files that this process cannot read, and the directories that it cannot change.
//! Must not know: what the objects contain. The process has already switched to the node's user.

use super::report::Finding;
use nix::errno::Errno;
use nix::unistd::{AccessFlags, Uid, User, access};
use std::collections::VecDeque;
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

/// Returns `None` if every entry is usable. The search is breadth-first, so a time limit omits only the deepest entries.
pub(super) fn check(key: &str, root: &Path, limit: Duration) -> Option<Finding> {
    let (started, mut directories) = (Instant::now(), VecDeque::from([root.to_owned()]));
    let (mut checked, mut unusable, mut example) = (0_u64, 0_u64, None);
    while let Some(directory) = directories.pop_front() {
        for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
            if started.elapsed() > limit {
                directories.clear();
                break;
            }
            // The node reads neither the file system's own entries nor interrupted writes.
            let name = entry.file_name().to_string_lossy().into_owned();
            if name == "lost+found" || name.starts_with('.') || name.contains('#') {
                continue;
            }
            let (path, is_directory) = (entry.path(), entry.file_type().is_ok_and(|kind| kind.is_dir()));
            let mut needed = AccessFlags::R_OK;
            needed.set(AccessFlags::W_OK | AccessFlags::X_OK, is_directory);
            checked += 1;
            match access(&path, needed) {
                Ok(()) if is_directory => directories.push_back(path),
                Ok(()) | Err(Errno::ENOENT) => {}
                Err(error) => {
                    unusable += 1;
                    example.get_or_insert_with(|| format!("{} ({})", path.display(), error.desc()));
                }
            }
        }
    }
    let root = root.display();
    let Some(example) = example else {
        let detail = format!("{key}: the first {checked} entries of {root} are usable; a longer --timeout checks more");
        return (started.elapsed() > limit).then(|| Finding::ok(detail));
    };
    let user =
        User::from_uid(Uid::current()).ok().flatten().map_or_else(|| Uid::current().to_string(), |user| user.name);
    Some(Finding::failed(
        format!("{key}: user {user} cannot read or change {unusable} of {checked} entries, such as {example}"),
        format!("Give them to the node's user: `chown -R {user} {root}/ && chmod -R u+rwX {root}/`."),
    ))
}
