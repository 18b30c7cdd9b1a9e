//! An object store in memory that can fail, and that knows which of the model's items each object holds.

use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::stream::{self, BoxStream};
use messenger_proto::ids::Millis;
use messenger_raft::clock::{Reading, TimeSource};
use object_store::path::Path as Place;
use object_store::{
    Attributes, CopyOptions, Error, GetOptions, GetResult, GetResultPayload, ListResult, MultipartUpload, ObjectMeta,
    ObjectStore, PutMode, PutMultipartOptions, PutOptions, PutPayload, PutResult, Result,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, UNIX_EPOCH};

/// A set of messages and files, with one bit for each.
pub(super) type Items = u128;

/// The content of an item, which can be recognized in any object.
pub(super) fn content(item: usize) -> Bytes {
    format!("~item{item}~").into()
}

pub(super) fn items_in(bytes: &[u8]) -> Items {
    let text = String::from_utf8_lossy(bytes);
    let numbers = text.split('~').filter_map(|word| word.strip_prefix("item")?.parse().ok());
    numbers.fold(0, |items, number| items | 1_u128.checked_shl(number).unwrap_or(0))
}

/// The clock, and the number of writes until the process is killed.
#[derive(Debug)]
pub(super) struct Process {
    now: AtomicU64,
    pub(super) writes_left: AtomicI64,
}

impl Process {
    pub(super) fn new() -> Arc<Self> {
        Arc::new(Self { now: 1_780_000_000_000.into(), writes_left: i64::MAX.into() })
    }

    pub(super) fn now(&self) -> Millis {
        Millis(self.now.load(Relaxed))
    }

    pub(super) fn advance(&self, ms: u64) -> Millis {
        Millis(self.now.fetch_add(ms, Relaxed) + ms)
    }

    pub(super) fn is_killed(&self) -> bool {
        self.writes_left.load(Relaxed) < 0
    }

    pub(super) fn may_write(&self) -> bool {
        self.writes_left.fetch_sub(1, Relaxed) > 0
    }
}

impl TimeSource for Process {
    fn read(&self) -> Reading {
        Reading { wall_ms: self.now().0, mono_ms: self.now().0 }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Harm {
    Lose,
    Empty,
    Flip(u8),
    Archive,
}

#[derive(Debug, Clone)]
pub(super) struct Object {
    pub(super) bytes: Bytes,
    pub(super) items: Items,
    pub(super) harm: Option<Harm>,
    /// No manifest may list it, so the product may delete it as the remainder of an interrupted backup.
    pub(super) is_unlisted: bool,
    pub(super) written: Millis,
    versions: u64,
    meta: ObjectMeta,
}

pub(super) type Objects = BTreeMap<String, Object>;

#[derive(Debug, Default)]
pub(super) struct State {
    pub(super) objects: Objects,
    pub(super) is_down: bool,
    pub(super) is_read_only: bool,
    pub(super) requests: u64,
    /// The most writes that any key has had.
    pub(super) versions_max: u64,
}

/// The last field is whether the credentials permit only conditional writes, and no deletions.
#[derive(Debug, Clone)]
pub(super) struct Bucket(Arc<Mutex<State>>, Arc<Process>, bool);

fn failure(why: &'static str) -> Error {
    Error::Generic { store: "model", source: why.into() }
}

fn denied(place: &Place) -> Error {
    Error::PermissionDenied { path: place.to_string(), source: "<Code>AccessDenied</Code>".into() }
}

impl Bucket {
    pub(super) fn new(process: &Arc<Process>) -> Self {
        Self(Arc::default(), Arc::clone(process), false)
    }

    /// The same bucket, with credentials that can neither delete nor overwrite.
    pub(super) fn append_only(&self) -> Self {
        Self(Arc::clone(&self.0), Arc::clone(&self.1), true)
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap()
    }

    pub(super) fn items(&self, selects: impl Fn(&str, &Object) -> bool) -> Items {
        self.state().objects.iter().filter(|(name, it)| selects(name, it)).fold(0, |all, (_, it)| all | it.items)
    }

    /// Harms one of the objects whose names contain `part`. Names are random, so `age` counts from the newest.
    pub(super) fn harm(&self, part: &str, age: u8, harm: Harm) {
        let objects = &mut self.state().objects;
        let mut found: Vec<_> =
            objects.iter_mut().filter(|(name, it)| name.contains(part) && it.harm.is_none()).collect();
        found.sort_by_key(|(_, object)| std::cmp::Reverse(object.written));
        let Some(index) = usize::from(age).checked_rem(found.len()) else { return };
        let object = &mut *found[index].1;
        let mut bytes = object.bytes.to_vec();
        match harm {
            Harm::Flip(at) => bytes[usize::from(at) * object.bytes.len() / 256] ^= 1,
            Harm::Empty => bytes.clear(),
            Harm::Lose | Harm::Archive => {}
        }
        (object.meta.size, object.harm, object.bytes) = (bytes.len() as u64, Some(harm), bytes.into());
        object.items &= super::commands::items_of(&object.bytes);
        objects.retain(|_, object| object.harm != Some(Harm::Lose));
    }

    fn request(&self, writes: bool) -> Result<MutexGuard<'_, State>> {
        let mut state = self.state();
        state.requests += 1;
        if state.is_down || self.1.is_killed() || (writes && (state.is_read_only || !self.1.may_write())) {
            return Err(failure("the request failed"));
        }
        Ok(state)
    }

    fn under(&self, prefix: Option<&Place>) -> Result<Vec<ObjectMeta>> {
        let prefix = prefix.expect("the product never lists a whole store");
        Ok(self
            .request(false)?
            .objects
            .range(format!("{prefix}/")..format!("{prefix}0"))
            .map(|it| it.1.meta.clone())
            .collect())
    }
}

impl std::fmt::Display for Bucket {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("a bucket in memory")
    }
}

#[async_trait::async_trait]
impl ObjectStore for Bucket {
    async fn put_opts(&self, place: &Place, payload: PutPayload, options: PutOptions) -> Result<PutResult> {
        if self.2 && options.mode != PutMode::Create {
            return Err(denied(place));
        }
        let (mut state, bytes, written) = (self.request(true)?, Bytes::from(payload), self.1.advance(1));
        let versions = state.objects.get(place.as_ref()).map_or(1, |old| old.versions + 1);
        if versions > 1 && options.mode == PutMode::Create {
            return Err(Error::AlreadyExists { path: place.to_string(), source: "it exists".into() });
        }
        let (last_modified, size) = ((UNIX_EPOCH + Duration::from_millis(written.0)).into(), bytes.len() as u64);
        let meta = ObjectMeta { location: place.clone(), last_modified, size, e_tag: None, version: None };
        let items = super::commands::items_of(&bytes);
        state.versions_max = state.versions_max.max(versions);
        state.objects.insert(
            place.to_string(),
            Object { bytes, items, harm: None, is_unlisted: false, written, versions, meta },
        );
        Ok(PutResult { e_tag: None, version: None, extensions: http::Extensions::new() })
    }

    async fn get_opts(&self, place: &Place, options: GetOptions) -> Result<GetResult> {
        let (object, path) = (self.request(false)?.objects.get(place.as_ref()).cloned(), place.to_string());
        let Some(Object { bytes, meta, harm, .. }) = object else {
            return Err(Error::NotFound { path, source: "no such key".into() });
        };
        if harm == Some(Harm::Archive) && !options.head {
            return Err(Error::PermissionDenied { path, source: "<Code>InvalidObjectState</Code>".into() });
        }
        let range = options.range.map_or(Ok(0..meta.size), |range| range.as_range(meta.size));
        let range = range.map_err(|_| failure("invalid range"))?;
        let payload =
            GetResultPayload::Stream(stream::iter([Ok(bytes.slice(range.start as usize..range.end as usize))]).boxed());
        Ok(GetResult { payload, meta, range, attributes: Attributes::new(), extensions: http::Extensions::new() })
    }

    fn delete_stream(&self, places: BoxStream<'static, Result<Place>>) -> BoxStream<'static, Result<Place>> {
        let bucket = self.clone();
        let delete = move |place: Result<Place>| {
            let place = place?;
            let mut state = bucket.request(true)?;
            if bucket.2 {
                return Err(denied(&place));
            }
            state.objects.remove(place.as_ref());
            Ok(place)
        };
        places.map(delete).boxed()
    }

    fn list(&self, prefix: Option<&Place>) -> BoxStream<'static, Result<ObjectMeta>> {
        match self.under(prefix) {
            Ok(objects) => stream::iter(objects).map(Ok).boxed(),
            Err(error) => stream::iter([Err(error)]).boxed(),
        }
    }

    async fn list_with_delimiter(&self, prefix: Option<&Place>) -> Result<ListResult> {
        let (start, mut objects, mut folders) = (prefix.unwrap().as_ref().len() + 1, Vec::new(), BTreeSet::new());
        for object in self.under(prefix)? {
            match object.location.as_ref()[start..].find('/') {
                Some(end) => drop(folders.insert(object.location.as_ref()[..start + end].to_owned())),
                None => objects.push(object),
            }
        }
        Ok(ListResult {
            common_prefixes: folders.into_iter().map(Place::from).collect(),
            objects,
            extensions: http::Extensions::new(),
        })
    }

    async fn put_multipart_opts(&self, _: &Place, _: PutMultipartOptions) -> Result<Box<dyn MultipartUpload>> {
        unreachable!("the product writes whole objects")
    }

    async fn copy_opts(&self, _: &Place, _: &Place, _: CopyOptions) -> Result<()> {
        unreachable!("the product copies no objects within a store")
    }
}
