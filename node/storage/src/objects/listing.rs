//! Listings that contain only the product's objects.
//!
//! Owns: the filter on every listing, and the walk of a directory.
//! Must not know: which names are valid; see [`super::names`].
//! Invariants: a foreign entry of a directory is never opened, so its name, permissions or link target cannot fail a listing.

use super::names;
use futures_util::stream::{self, BoxStream};
use futures_util::{StreamExt, TryStreamExt};
use object_store::path::Path as Location;
use object_store::{
    CopyOptions, Error, GetOptions, GetResult, ListResult, MultipartUpload, ObjectMeta, ObjectStore,
    PutMultipartOptions, PutOptions, PutPayload, PutResult, Result,
};
use std::fs::{self, Metadata};
use std::future::ready;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

/// A walk reads folders until it has this many objects, and then returns them.
const BATCH: usize = 1_024;

/// A store whose listings omit foreign names. Only the `objects` of `list_with_delimiter` can include them.
#[derive(Debug)]
pub(super) struct Filtered {
    pub(super) store: Arc<dyn ObjectStore>,
    /// The store's directory, unless it is a bucket.
    pub(super) root: Option<PathBuf>,
}

/// The entries of a folder whose paths are `wanted`, following symbolic links.
fn entries(root: &Path, folder: &str, wanted: impl Fn(&str) -> bool) -> io::Result<Vec<(String, Metadata)>> {
    let directory = root.join(folder);
    let listed = match fs::read_dir(&directory) {
        Err(error) if error.kind() == ErrorKind::NotFound || directory.is_file() => return Ok(Vec::new()),
        listed => listed?,
    };
    let mut found = Vec::new();
    for entry in listed {
        let entry = entry?;
        let path = entry.file_name().to_str().map(|name| format!("{folder}/{name}"));
        let Some(path) = path.filter(|path| wanted(path)) else { continue };
        match fs::metadata(entry.path()) {
            Ok(metadata) => found.push((path, metadata)),
            Err(error)
                if error.kind() == ErrorKind::NotFound || !names::is_object(&path) && !names::is_folder(&path) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(found)
}

/// Returns the next `wanted` files below `folders`, and updates that list to the folders that remain.
fn walk(root: &Path, folders: &mut Vec<String>, wanted: &dyn Fn(&str) -> bool) -> io::Result<Vec<(String, Metadata)>> {
    let mut files = Vec::new();
    while files.len() < BATCH
        && let Some(folder) = folders.pop()
    {
        for (path, metadata) in entries(root, &folder, |path| wanted(path) || names::is_folder(path))? {
            if metadata.is_dir() && names::is_folder(&path) {
                folders.push(path);
            } else if metadata.is_file() && wanted(&path) {
                files.push((path, metadata));
            }
        }
    }
    Ok(files)
}

/// Deletes the temporary files of writes below a folder of a directory, if they were last modified before a time.
///
/// # Errors
/// The error of the file system.
pub fn delete_interrupted_writes(root: &Path, folder: &str, before: Option<SystemTime>) -> io::Result<()> {
    let mut folders = vec![folder.to_owned()];
    while !folders.is_empty() {
        for (path, metadata) in walk(root, &mut folders, &names::is_temporary)? {
            if before.is_none_or(|before| metadata.modified().is_ok_and(|modified| modified < before)) {
                fs::remove_file(root.join(path))?;
            }
        }
    }
    Ok(())
}

fn object((path, metadata): (String, Metadata)) -> Option<ObjectMeta> {
    let (location, last_modified) = (Location::parse(path).ok()?, metadata.modified().ok()?.into());
    Some(ObjectMeta { location, last_modified, size: metadata.len(), e_tag: None, version: None })
}

fn failed(folder: &str, error: &io::Error) -> Error {
    Error::Generic { store: "LocalFileSystem", source: format!("cannot list {folder}: {error}").into() }
}

fn list_directory(root: PathBuf, prefix: &Location, after: String) -> BoxStream<'static, Result<ObjectMeta>> {
    let (root, after, top) = (Arc::new(root), Arc::new(after), prefix.to_string());
    let batches = stream::try_unfold(vec![top.clone()], move |mut folders| {
        let (root, after, top) = (Arc::clone(&root), Arc::clone(&after), top.clone());
        async move {
            if folders.is_empty() {
                return Ok(None);
            }
            let read = tokio::task::spawn_blocking(move || {
                let wanted = |path: &str| path > after.as_str() && names::is_object(path);
                walk(&root, &mut folders, &wanted).map(|files| (files, folders))
            });
            let (files, folders) = read.await?.map_err(|error| failed(&top, &error))?;
            let objects: Vec<Result<ObjectMeta>> = files.into_iter().filter_map(object).map(Ok).collect();
            Ok::<_, Error>(Some((stream::iter(objects), folders)))
        }
    });
    batches.try_flatten().boxed()
}

fn own(objects: BoxStream<'static, Result<ObjectMeta>>) -> BoxStream<'static, Result<ObjectMeta>> {
    objects.try_filter(|object| ready(names::is_object(object.location.as_ref()))).boxed()
}

impl std::fmt::Display for Filtered {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        std::fmt::Display::fmt(&self.store, f)
    }
}

#[async_trait::async_trait]
impl ObjectStore for Filtered {
    async fn put_opts(&self, location: &Location, payload: PutPayload, options: PutOptions) -> Result<PutResult> {
        self.store.put_opts(location, payload, options).await
    }

    async fn put_multipart_opts(
        &self,
        location: &Location,
        options: PutMultipartOptions,
    ) -> Result<Box<dyn MultipartUpload>> {
        self.store.put_multipart_opts(location, options).await
    }

    async fn get_opts(&self, location: &Location, options: GetOptions) -> Result<GetResult> {
        self.store.get_opts(location, options).await
    }

    fn delete_stream(&self, locations: BoxStream<'static, Result<Location>>) -> BoxStream<'static, Result<Location>> {
        let deleted = self.store.delete_stream(locations);
        let Some(root) = self.root.clone() else { return deleted };
        let tidy = move |location: Location| {
            let folder = names::hourly_folder(location.as_ref()).map(|folder| root.join(folder));
            async move {
                if let Some(folder) = folder {
                    // This fails unless the folder is empty.
                    let _ = tokio::task::spawn_blocking(move || fs::remove_dir(folder)).await;
                }
                Ok::<_, Error>(location)
            }
        };
        deleted.and_then(tidy).boxed()
    }

    fn list(&self, prefix: Option<&Location>) -> BoxStream<'static, Result<ObjectMeta>> {
        match self.root.clone().zip(prefix) {
            Some((root, prefix)) => list_directory(root, prefix, String::new()),
            None => own(self.store.list(prefix)),
        }
    }

    fn list_with_offset(&self, prefix: Option<&Location>, offset: &Location) -> BoxStream<'static, Result<ObjectMeta>> {
        match self.root.clone().zip(prefix) {
            Some((root, prefix)) => list_directory(root, prefix, offset.to_string()),
            None => own(self.store.list_with_offset(prefix, offset)),
        }
    }

    async fn list_with_delimiter(&self, prefix: Option<&Location>) -> Result<ListResult> {
        let mut listed = if let Some((root, prefix)) = self.root.clone().zip(prefix) {
            let folder = prefix.to_string();
            let found = tokio::task::spawn_blocking(move || entries(&root, &folder, |path| !names::is_temporary(path)));
            let found = found.await?.map_err(|error| failed(prefix.as_ref(), &error))?;
            let (folders, files): (Vec<_>, Vec<_>) = found.into_iter().partition(|(_, metadata)| metadata.is_dir());
            ListResult {
                common_prefixes: folders.into_iter().filter_map(|(path, _)| Location::parse(path).ok()).collect(),
                objects: files.into_iter().filter(|(_, metadata)| metadata.is_file()).filter_map(object).collect(),
                extensions: http::Extensions::new(),
            }
        } else {
            self.store.list_with_delimiter(prefix).await?
        };
        listed.common_prefixes.retain(|folder| names::is_folder(folder.as_ref()));
        listed.common_prefixes.sort_unstable();
        Ok(listed)
    }

    async fn copy_opts(&self, from: &Location, to: &Location, options: CopyOptions) -> Result<()> {
        self.store.copy_opts(from, to, options).await
    }
}
