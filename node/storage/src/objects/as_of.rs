//! A versioned bucket as it was at a time.
//!
//! Owns: the choice of each object's version.
//! Must not know: how versions are requested, or what the objects contain.
//! Invariants: no later write or delete marker changes a result. Nothing is written. A listing holds one page of versions at a time.

use super::versions::{Marker, Version, Versions, invalid};
use futures_util::stream::{self, BoxStream};
use futures_util::{StreamExt, TryStreamExt};
use messenger_base::api::time::Rfc3339;
use messenger_proto::ids::Millis;
use object_store::path::Path as Location;
use object_store::{
    CopyOptions, Error, GetOptions, GetResult, ListResult, MultipartUpload, ObjectMeta, ObjectStore,
    PutMultipartOptions, PutOptions, PutPayload, PutResult, Result,
};
use std::collections::BTreeMap;
use std::fmt;
use std::time::{Duration, UNIX_EPOCH};

/// Chooses the version that each key had at a time, from the pages of a listing.
struct Choice {
    time: Millis,
    /// The best version so far of each key that can continue on the next page.
    open: BTreeMap<String, Version>,
}

impl Choice {
    /// Returns the objects whose version is now known, in the order of their keys.
    fn add(&mut self, page: Vec<Version>, is_last: bool) -> Vec<Version> {
        let last_key = page.iter().map(|version| &version.key).max().cloned().unwrap_or_default();
        for version in page {
            let written = version.last_modified.0;
            // Of two versions with the same time, the newer one is listed first.
            if written <= self.time && self.open.get(&version.key).is_none_or(|best| best.last_modified.0 < written) {
                self.open.insert(version.key.clone(), version);
            }
        }
        let open = if is_last { BTreeMap::new() } else { self.open.split_off(&last_key) };
        std::mem::replace(&mut self.open, open).into_values().filter(|version| !version.is_deletion).collect()
    }
}

/// `None` if the library cannot address this key.
fn object(version: Version) -> Option<ObjectMeta> {
    let location = Location::parse(&version.key).ok().filter(|location| location.as_ref() == version.key.as_str())?;
    let last_modified = (UNIX_EPOCH + Duration::from_millis(version.last_modified.0.0)).into();
    Some(ObjectMeta { location, last_modified, size: version.size, e_tag: None, version: Some(version.id) })
}

struct Listing {
    versions: Versions,
    prefix: String,
    delimiter: &'static str,
    next: Option<Marker>,
    choice: Choice,
}

impl Listing {
    /// More objects, and folders that have versions of any time; `None` at the end.
    async fn advance(&mut self) -> Result<Option<(Vec<ObjectMeta>, Vec<String>)>> {
        let Some(marker) = self.next.take() else { return Ok(None) };
        let page = self.versions.page(&self.prefix, self.delimiter, &marker).await?;
        if page.next.as_ref().is_some_and(|next| next.0.is_empty() || *next == marker) {
            return Err(invalid("the listing does not advance"));
        }
        self.next = page.next;
        let chosen = self.choice.add(page.versions, self.next.is_none());
        Ok(Some((chosen.into_iter().filter_map(object).collect(), page.folders)))
    }
}

#[derive(Debug)]
pub(super) struct AsOf {
    pub(super) versions: Versions,
    pub(super) time: Millis,
}

fn folder(prefix: Option<&Location>) -> String {
    prefix.filter(|prefix| !prefix.as_ref().is_empty()).map(|prefix| format!("{prefix}/")).unwrap_or_default()
}

fn read_only() -> Error {
    Error::NotSupported { source: "an earlier state of a bucket cannot be changed".into() }
}

impl AsOf {
    fn listing(&self, prefix: String, delimiter: &'static str, after: String) -> Listing {
        let choice = Choice { time: self.time, open: BTreeMap::new() };
        Listing { versions: self.versions.clone(), prefix, delimiter, next: Some((after, String::new())), choice }
    }

    fn objects(&self, prefix: String, after: String) -> BoxStream<'static, Result<ObjectMeta>> {
        let pages = stream::try_unfold(self.listing(prefix, "", after), |mut listing| async move {
            let Some((objects, _)) = listing.advance().await? else { return Ok(None) };
            let objects: Vec<Result<ObjectMeta>> = objects.into_iter().map(Ok).collect();
            Ok::<_, Error>(Some((stream::iter(objects), listing)))
        });
        pages.try_flatten().boxed()
    }

    async fn first(&self, prefix: String) -> Result<Option<ObjectMeta>> {
        self.objects(prefix, String::new()).try_next().await
    }

    /// The `Last-Modified` header has whole seconds, and the library reports a missing one as 0.
    fn is_certainly_older(&self, current: &ObjectMeta) -> bool {
        u64::try_from(current.last_modified.timestamp_millis()).is_ok_and(|ms| ms > 0 && ms + 1_000 <= self.time.0)
    }
}

impl fmt::Display for AsOf {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} as of {}", self.versions.client, Rfc3339(self.time))
    }
}

#[async_trait::async_trait]
impl ObjectStore for AsOf {
    async fn put_opts(&self, _: &Location, _: PutPayload, _: PutOptions) -> Result<PutResult> {
        Err(read_only())
    }

    async fn put_multipart_opts(&self, _: &Location, _: PutMultipartOptions) -> Result<Box<dyn MultipartUpload>> {
        Err(read_only())
    }

    async fn get_opts(&self, location: &Location, options: GetOptions) -> Result<GetResult> {
        // An object that has not changed since then needs no listing.
        if let Ok(current) = self.versions.client.get_opts(location, options.clone()).await
            && self.is_certainly_older(&current.meta)
        {
            return Ok(current);
        }
        let Some(found) = self.first(location.to_string()).await?.filter(|found| found.location == *location) else {
            return Err(Error::NotFound { path: location.to_string(), source: format!("not in {self}").into() });
        };
        self.versions.client.get_opts(location, GetOptions { version: found.version, ..options }).await
    }

    fn delete_stream(&self, locations: BoxStream<'static, Result<Location>>) -> BoxStream<'static, Result<Location>> {
        locations.map(|_| Err(read_only())).boxed()
    }

    fn list(&self, prefix: Option<&Location>) -> BoxStream<'static, Result<ObjectMeta>> {
        self.objects(folder(prefix), String::new())
    }

    fn list_with_offset(&self, prefix: Option<&Location>, offset: &Location) -> BoxStream<'static, Result<ObjectMeta>> {
        self.objects(folder(prefix), offset.to_string())
    }

    async fn list_with_delimiter(&self, prefix: Option<&Location>) -> Result<ListResult> {
        let mut listing = self.listing(folder(prefix), "/", String::new());
        let mut listed =
            ListResult { common_prefixes: Vec::new(), objects: Vec::new(), extensions: http::Extensions::new() };
        while let Some((objects, folders)) = listing.advance().await? {
            listed.objects.extend(objects);
            for name in folders {
                if self.first(name.clone()).await?.is_some() {
                    listed.common_prefixes.extend(Location::parse(name).ok());
                }
            }
        }
        listed.common_prefixes.dedup();
        Ok(listed)
    }

    async fn copy_opts(&self, _: &Location, _: &Location, _: CopyOptions) -> Result<()> {
        Err(read_only())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    fn version(key: &str, id: usize, time: u64, is_deletion: bool) -> Version {
        Version { key: key.into(), id: id.to_string(), last_modified: Rfc3339(Millis(time)), size: 1, is_deletion }
    }

    #[test]
    fn a_key_that_only_resembles_a_path_is_skipped() {
        for (key, is_listed) in [("a/b", true), ("a/b/", false), ("/a/b", false), ("a//b", false), ("a/../b", false)] {
            assert_eq!(object(version(key, 0, 1, false)).is_some(), is_listed, "{key}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        /// The model executes the writes up to the time. Many of them have equal timestamps.
        #[test]
        fn the_choice_is_the_state_at_the_time_for_any_page_size(
            writes in prop::collection::vec(("[ab]{1,2}", 0_u64..2, any::<bool>()), 0..40),
            time in 0_u64..24,
            page_size in 1_usize..8,
        ) {
            let (mut now, mut listed, mut state) = (0, Vec::new(), BTreeMap::new());
            for (id, (key, pause, is_deletion)) in writes.into_iter().enumerate() {
                now += pause;
                let written = version(&key, id, now, is_deletion);
                if now <= time {
                    state.insert(key, written.clone());
                }
                listed.insert(0, written);
            }
            listed.sort_by(|one, other| one.key.cmp(&other.key));
            let (mut choice, mut chosen) = (Choice { time: Millis(time), open: BTreeMap::new() }, Vec::new());
            for page in listed.chunks(page_size) {
                chosen.extend(choice.add(page.to_vec(), false));
                chosen.extend(choice.add(Vec::new(), false));
                prop_assert!(choice.open.len() <= 1);
            }
            chosen.extend(choice.add(Vec::new(), true));
            let expected: Vec<Version> = state.into_values().filter(|it| !it.is_deletion).collect();
            prop_assert_eq!(chosen, expected);
        }
    }
}
