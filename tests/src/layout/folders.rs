//! Layout rules for folders.
//!
//! Owns: how many source files a folder may hold, and which feature folders every layer of the server has.
//! Must not know: the contents of a file.

use super::Breach;
use std::collections::BTreeMap;
use std::path::Path;

/// The maximum number of source files in one folder, not counting its subfolders.
pub const FILES_MAX: usize = 30;

/// The extensions of the files that count toward [`FILES_MAX`].
const SOURCE_EXTENSIONS: [&str; 11] = ["rs", "ts", "tsx", "js", "mjs", "css", "py", "kt", "go", "sh", "md"];

/// The layers of the server, each of which has a folder for every feature.
pub const LAYERS: [&str; 4] = ["proto/src", "raft/machine/src", "node/gateway/src/routes", "tests/tests"];

/// The names of the feature folders.
pub const FEATURES: [&str; 15] = [
    "accounts",
    "channels",
    "cluster",
    "devices",
    "files",
    "imports",
    "integrations",
    "messages",
    "moderation",
    "notifications",
    "organization",
    "search",
    "tenants",
    "threads",
    "users",
];

/// Reports each folder with more than [`FILES_MAX`] source files. `paths` are relative to the tree.
#[must_use]
pub fn crowded(paths: &[String]) -> Vec<Breach> {
    let is_source = |path: &&String| {
        Path::new(path).extension().is_some_and(|found| SOURCE_EXTENSIONS.iter().any(|known| found == *known))
    };
    let mut counts = BTreeMap::<&str, usize>::new();
    for path in paths.iter().filter(is_source) {
        *counts.entry(path.rsplit_once('/').map_or(".", |(folder, _)| folder)).or_default() += 1;
    }
    counts
        .into_iter()
        .filter(|(_, count)| *count > FILES_MAX)
        .map(|(folder, count)| Breach {
            file: folder.to_owned(),
            what: format!("has {count} source files, over {FILES_MAX}"),
        })
        .collect()
}

/// Reports each feature folder that a layer lacks.
#[must_use]
pub fn missing_features(paths: &[String]) -> Vec<Breach> {
    LAYERS
        .iter()
        .flat_map(|layer| FEATURES.map(|feature| format!("{layer}/{feature}/")))
        .filter(|folder| !paths.iter().any(|path| path.starts_with(folder)))
        .map(|file| Breach { file, what: "is missing; every layer has the same feature folders".to_owned() })
        .collect()
}
