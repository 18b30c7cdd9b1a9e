//! Archive of a debug bundle.
//!
//! Owns: its files, how large they may get, the manifest, and packing them.
//! Must not know: where a file's content comes from.
//! Invariants: with whatever is added, it stays within [`BYTES_MAX`]; what was left out or cut is in the manifest.

use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::json;
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::io;
use std::path::Path;
use std::time::{SystemTime, UNIX_EPOCH};
use tar::{Builder, Header};

/// Bytes of one file at most.
pub(super) const FILE_MAX: usize = 4 << 20;
/// Bytes of all files at most, before they are compressed.
const BYTES_MAX: usize = 64 << 20;

/// What to call a file of this machine within a bundle: by its own name, or its directory's where those of all nodes are called
/// the same.
pub(super) fn label(path: &Path) -> String {
    let text = |name: Option<&OsStr>| name.map(|name| name.to_string_lossy().into_owned());
    let own = text(path.file_stem()).filter(|name| !matches!(name.as_str(), "node" | "log"));
    own.or_else(|| text(path.parent()?.file_name())).unwrap_or_else(|| "node".into())
}

/// Files on their way into an archive.
pub(super) struct Bundle {
    name: String,
    made_at: String,
    files: BTreeMap<String, Vec<u8>>,
    bytes: usize,
    missing: BTreeMap<String, String>,
}

impl Bundle {
    /// An archive that unpacks into a directory of this name.
    pub(super) fn new(name: &str, made_at: String) -> Self {
        Self { name: name.to_owned(), made_at, files: BTreeMap::new(), bytes: 0, missing: BTreeMap::new() }
    }

    /// Adds a file, or notes why there is none.
    pub(super) fn add(&mut self, path: impl Into<String>, content: Result<impl Into<Vec<u8>>, impl ToString>) {
        let path = path.into();
        match content.map(Into::into) {
            Err(why) => self.lacks(path, &why),
            Ok(content) => {
                let mut content: Vec<u8> = content;
                if content.len() > FILE_MAX {
                    self.lacks(format!("{path}, after byte {FILE_MAX}"), &"the file is too large");
                    content.truncate(FILE_MAX);
                }
                if self.bytes + content.len() > BYTES_MAX {
                    return self.lacks(path, &"the bundle reached its size limit");
                }
                self.bytes += content.len();
                let mut names = std::iter::once(path.clone()).chain((2..).map(|n| format!("{path}.{n}")));
                let free = names.find(|name| !self.files.contains_key(name));
                self.files.insert(free.unwrap_or(path), content);
            }
        }
    }

    /// Notes why something is not in it.
    pub(super) fn lacks(&mut self, part: impl Into<String>, why: &impl ToString) {
        self.missing.insert(part.into(), why.to_string());
    }

    /// What is not in it, and why.
    pub(super) fn missing(&self) -> &BTreeMap<String, String> {
        &self.missing
    }

    /// The archive: tar, compressed by gzip.
    ///
    /// # Errors
    /// When there is no memory for it.
    pub(super) fn pack(mut self) -> io::Result<Vec<u8>> {
        let files: BTreeMap<&String, usize> = self.files.iter().map(|(path, content)| (path, content.len())).collect();
        let manifest = json!({
            "made_at": self.made_at,
            "version": env!("CARGO_PKG_VERSION"),
            "files": files,
            "missing": self.missing,
        });
        self.files.insert("manifest.json".into(), serde_json::to_vec_pretty(&manifest)?);
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let mut archive = Builder::new(GzEncoder::new(Vec::new(), Compression::default()));
        for (path, content) in &self.files {
            let mut header = Header::new_gnu();
            header.set_mtime(now.as_secs());
            header.set_size(content.len() as u64);
            header.set_mode(0o600);
            archive.append_data(&mut header, format!("{}/{path}", self.name), content.as_slice())?;
        }
        archive.into_inner()?.finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use flate2::read::GzDecoder;
    use std::io::Read;

    #[test]
    fn files_are_called_by_what_tells_them_apart() {
        let of = |path: &str| label(Path::new(path));
        assert_eq!(
            (of(".messenger/node-1/node.toml"), of(".messenger/node-1/log")),
            ("node-1".into(), "node-1".into())
        );
        assert_eq!((of("/etc/messenger/node.toml"), of("/var/log/chat.log")), ("messenger".into(), "chat".into()));
        assert_eq!(of("node.toml"), "node");
    }

    #[test]
    fn what_is_too_much_is_cut_or_left_out_and_named() {
        let mut bundle = Bundle::new("top", "now".into());
        bundle.add("good", Ok::<_, String>("hello"));
        bundle.add("good", Ok::<_, String>("again"));
        bundle.add("none", Err::<String, _>("nobody answers"));
        bundle.add("long", Ok::<_, String>(vec![b'x'; FILE_MAX + 1]));
        for n in 0..BYTES_MAX / FILE_MAX {
            bundle.add(format!("more {n}"), Ok::<_, String>(vec![0; FILE_MAX]));
        }
        let packed = bundle.pack().unwrap();
        let mut archive = tar::Archive::new(GzDecoder::new(packed.as_slice()));
        let mut files = BTreeMap::new();
        for entry in archive.entries().unwrap() {
            let mut entry = entry.unwrap();
            let (path, mut content) = (entry.path().unwrap().display().to_string(), Vec::new());
            entry.read_to_end(&mut content).unwrap();
            files.insert(path, content);
        }
        assert_eq!((files["top/good"].as_slice(), files["top/long"].len()), (b"hello".as_slice(), FILE_MAX));
        assert_eq!(files["top/good.2"], b"again");
        let manifest: serde_json::Value = serde_json::from_slice(&files["top/manifest.json"]).unwrap();
        let missing = manifest["missing"].as_object().unwrap();
        assert_eq!(missing["none"], "nobody answers");
        assert_eq!(
            missing.values().filter(|why| *why == "the bundle reached its size limit").count(),
            2,
            "{missing:?}"
        );
        assert!(missing.keys().any(|part| part.starts_with("long, after byte")), "{missing:?}");
        assert!(files.values().map(Vec::len).sum::<usize>() <= BYTES_MAX + FILE_MAX);
    }
}
