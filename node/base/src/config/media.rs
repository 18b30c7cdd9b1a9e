//! Configuration of photos, voice, video and files.
//!
//! Owns: the shape, defaults and bounds of `[media]`.
//! Must not know: how bytes are kept.

use super::ConfigError;
use super::check::{Problems, within};
use messenger_proto::asset::ASSET_BYTES_MAX;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};

/// Files that messages name; the same at every node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MediaConfig {
    /// Where their bytes are kept: a directory that all nodes share, or `s3://BUCKET/PREFIX` with credentials from `AWS_*` in the
    /// environment.
    pub place: String,
    /// Bytes of one file at most: up to 16 GiB.
    #[serde(default = "file_bytes")]
    pub file_bytes: u64,
    /// Bytes of all files of one user at most.
    #[serde(default = "user_bytes")]
    pub user_bytes: u64,
    /// A list of files that are not allowed: their SHA-256, one a line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub forbidden: Option<PathBuf>,
}

fn file_bytes() -> u64 {
    2 << 30
}

fn user_bytes() -> u64 {
    10 << 30
}

impl MediaConfig {
    /// Files in a directory, and else as by default.
    #[must_use]
    pub fn kept_in(place: String) -> Self {
        Self { place, file_bytes: file_bytes(), user_bytes: user_bytes(), forbidden: None }
    }

    /// A directory is meant from that of the file that names it.
    pub(super) fn lie_in(&mut self, base: &Path) {
        if !self.place.is_empty() && !self.place.contains("://") {
            self.place = base.join(&self.place).to_string_lossy().into_owned();
        }
        if let Some(forbidden) = &mut self.forbidden {
            *forbidden = base.join(&*forbidden);
        }
    }

    pub(super) fn check(&self, found: &mut Problems) {
        if self.place.is_empty() || (self.place.contains("://") && !self.place.starts_with("s3://")) {
            found.add::<()>(Err(ConfigError::invalid("media.place", "must be a directory or s3://BUCKET/PREFIX")));
        }
        found.add(within("media.file_bytes", self.file_bytes, 1..=ASSET_BYTES_MAX));
        found.add(within("media.user_bytes", self.user_bytes, 1..=1 << 50));
    }
}
