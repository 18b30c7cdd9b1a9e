//! Object stores: a directory, or a bucket of an S3-compatible service.
//!
//! Owns: opening a location by its name, and classifying the errors of a store.
//! Must not know: the formats of the objects.
//! Invariants: an object is written completely or not at all. Credentials come from the environment, and are never printed.

mod as_of;
mod bucket;
mod create;
mod directory;
mod listing;
mod marker;
mod medium;
mod names;
mod settings;
mod transport;
mod versions;

pub use create::Creator;
pub use listing::delete_interrupted_writes;
pub use marker::{create_marker, read_if_exists, read_settled_marker};
pub use medium::is_same_medium;
pub use settings::{is_backup_variable, variable_prefix};
pub use transport::report_delays_with;

use messenger_base::files;
use messenger_proto::ids::Millis;
use object_store::aws::AmazonS3ConfigKey;
use object_store::prefix::PrefixStore;
use object_store::{Error, ObjectStore};
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// Why a location cannot be used.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Unusable(pub String);

/// What a location is for. This selects its endpoint and credentials.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// Files and cold history.
    Files,
    /// Backups.
    Backups,
}

/// How a location is used.
#[derive(Debug, Clone, Copy)]
pub struct Kept {
    /// What it is for.
    pub purpose: Purpose,
    /// Whether a directory is deleted with its last object.
    pub tidy: bool,
    /// How long a request to a service is retried.
    pub patience: Duration,
}

/// The bucket and prefix of `s3://BUCKET/PREFIX`.
#[must_use]
pub fn bucket_of(place: &str) -> Option<(&str, &str)> {
    let rest = place.strip_prefix("s3://")?;
    Some(rest.split_once('/').unwrap_or((rest, "")))
}

/// Whether a location looks like a URL rather than a directory.
#[must_use]
pub fn is_url(place: &str) -> bool {
    place.split_once(":/").is_some_and(|(scheme, _)| scheme.chars().all(|letter| letter.is_ascii_alphanumeric()))
}

/// Opens `s3://BUCKET/PREFIX`, or an existing directory.
///
/// # Errors
/// [`Unusable`].
pub fn open(place: &str, kept: Kept) -> Result<Arc<dyn ObjectStore>, Unusable> {
    let unusable = |Unusable(why)| Unusable(format!("{place}: {why}"));
    if let Some((name, prefix)) = bucket_of(place) {
        let builder = settings::from_environment(kept.purpose).map_err(unusable)?.with_bucket_name(name);
        let store = bucket::Bucket::open(builder, kept).map_err(|error| Unusable(format!("{place}: {error}")))?;
        let store = Arc::new(PrefixStore::new(store, prefix.trim_matches('/')));
        return Ok(Arc::new(listing::Filtered { store, root: None }));
    }
    let name = if kept.purpose == Purpose::Files { "files" } else { "backups" };
    if is_url(place) {
        return Err(Unusable(format!("{place}: {name} must be stored in a directory or in s3://BUCKET/PREFIX")));
    }
    if !Path::new(place).is_dir() {
        return Err(Unusable(format!("{place}, the location of {name}, does not exist or is not a directory")));
    }
    let failed = |error: io::Error| Unusable(format!("{place}: {error}"));
    let root = Path::new(place).canonicalize().map_err(failed)?;
    Ok(Arc::new(listing::Filtered { store: directory::open(&root, kept.tidy).map_err(failed)?, root: Some(root) }))
}

/// Opens a versioned bucket for reading, as it was at a time.
///
/// # Errors
/// [`Unusable`], also for a directory and for a bucket without versioning.
pub async fn open_as_of(place: &str, kept: Kept, time: Millis) -> Result<Arc<dyn ObjectStore>, Unusable> {
    let unusable = |why: &str| Unusable(format!("cannot read an earlier state of {place}: {why}"));
    let (name, prefix) = bucket_of(place).ok_or_else(|| unusable("only a bucket keeps versions"))?;
    let builder = settings::from_environment(kept.purpose).map_err(|error| unusable(&error.0))?.with_bucket_name(name);
    // This is the library's default.
    let region = builder.get_config_value(&AmazonS3ConfigKey::Region).unwrap_or_else(|| "us-east-1".into());
    let client = bucket::Bucket::open(builder, kept).map_err(|error| unusable(&error.to_string()))?.configured;
    let versions = versions::Versions { client, region };
    if !versions.are_kept().await.map_err(|error| unusable(&error.to_string()))? {
        return Err(unusable("the bucket does not have versioning"));
    }
    let store = Arc::new(PrefixStore::new(as_of::AsOf { versions, time }, prefix.trim_matches('/')));
    Ok(Arc::new(listing::Filtered { store, root: None }))
}

/// Like [`open`], but creates a missing directory.
///
/// # Errors
/// [`Unusable`].
pub fn make(place: &str, kept: Kept) -> Result<Arc<dyn ObjectStore>, Unusable> {
    if bucket_of(place).is_none() && !is_url(place) {
        let unusable = |why: String| Unusable(format!("{place}: {why}"));
        let path = files::path(place.into()).map_err(|error| unusable(error.to_string()))?;
        directory::create(&path).map_err(|error| unusable(error.to_string()))?;
    }
    open(place, kept)
}

/// Whether a read failed because of that one object: it is archived, or its file is forbidden or on a bad sector.
///
/// This is false for a missing object, an outage and invalid credentials. A `HEAD` request succeeds for an archived object.
#[must_use]
pub fn is_unreadable(error: &Error) -> bool {
    // The library's error types are private, so only their text identifies them.
    let text = error.to_string();
    if text.contains("InvalidObjectState") {
        return true;
    }
    if matches!(error, Error::Generic { store: "S3", .. }) || text.contains("Unable to walk dir") {
        return false;
    }
    // If even the file's metadata is inaccessible, its directory or the whole file system has failed.
    let file = text.split_once("Unable to open file ").and_then(|(_, rest)| rest.rsplit_once(": "));
    let is_of_file = |cause: &io::Error| {
        cause.kind() == io::ErrorKind::PermissionDenied || cause.raw_os_error() == Some(nix::libc::EIO)
    };
    causes(error).filter_map(|cause| cause.downcast_ref()).any(is_of_file)
        && file.is_none_or(|(path, _)| Path::new(path).exists())
}

/// Whether a request failed because the credentials, or the process's user, lack the permission.
#[must_use]
pub fn is_denied(error: &Error) -> bool {
    let is_forbidden = |cause: &io::Error| cause.kind() == io::ErrorKind::PermissionDenied;
    matches!(error, Error::PermissionDenied { .. })
        || causes(error).filter_map(|cause| cause.downcast_ref()).any(is_forbidden)
}

/// An error and its sources, outermost first.
fn causes<'a>(
    error: &'a (dyn std::error::Error + 'static),
) -> impl Iterator<Item = &'a (dyn std::error::Error + 'static)> {
    std::iter::successors(Some(error), |&error| error.source())
}

/// Whether a service rejected a write in a way that an unsupported or missing header can explain.
fn is_rejected(error: &Error) -> bool {
    const STATUSES: [&str; 3] = ["400 Bad Request", "405 Method Not Allowed", "501 Not Implemented"];
    match error {
        Error::NotImplemented { .. } | Error::PermissionDenied { .. } => true,
        Error::Generic { source, .. } => STATUSES.iter().any(|status| source.to_string().contains(status)),
        _ => false,
    }
}
