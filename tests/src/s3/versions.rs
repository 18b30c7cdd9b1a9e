//! Versioning of the fake S3 store.
//!
//! Owns: the history of the objects, and the requests that read it.
//! Must not know: which writes are allowed.

use super::{BUCKET, Contents, PAGE, Request};
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::fmt::Write;

/// A write, or a delete marker. Its id is its position in [`Contents::versions`].
#[derive(Debug)]
pub struct Version {
    key: String,
    content: Option<Vec<u8>>,
    at: Timestamp,
}

impl Contents {
    /// Writes or deletes an object, as another client of the bucket would.
    pub fn replace(&mut self, key: &str, content: Option<&[u8]>) {
        self.objects.remove(key);
        self.objects.extend(content.map(|content| (key.to_owned(), (content.to_vec(), self.now))));
        self.add_version(key);
    }

    fn add_version(&mut self, key: &str) {
        if let Some(versions) = &mut self.versions {
            let content = self.objects.get(key).map(|(content, _)| content.clone());
            versions.push(Version { key: key.to_owned(), content, at: Timestamp::now() });
        }
    }

    /// Executes a request, records its change, and also returns the `Last-Modified` header.
    pub(super) fn answer_with_versions(&mut self, request: Request) -> (&'static str, Vec<u8>, String) {
        let key = request.path.strip_prefix(&format!("/{BUCKET}/")).unwrap_or_default().to_owned();
        let is_change = matches!(request.method.as_str(), "PUT" | "DELETE");
        let (status, body) = self.answer(request);
        if is_change && status.starts_with('2') {
            self.add_version(&key);
        }
        let latest = self.versions.iter().flatten().rfind(|version| version.key == key);
        let modified = latest.map(|version| version.at.strftime("%a, %d %b %Y %T GMT").to_string());
        (status, body, modified.unwrap_or_else(|| "Thu, 01 Jan 2026 00:00:00 GMT".into()))
    }

    /// The body of the response, if this is a request about versions.
    pub(super) fn read_versions(&self, request: &Request, key: &str) -> Option<Vec<u8>> {
        if request.query.contains_key("versioning") {
            let status = if self.versions.is_some() { "<Status>Enabled</Status>" } else { "" };
            return Some(format!("<VersioningConfiguration>{status}</VersioningConfiguration>").into_bytes());
        }
        let versions = self.versions.as_ref()?;
        if request.query.contains_key("versions") {
            return Some(list(versions, &request.query).into_bytes());
        }
        let id: usize = request.query.get("versionId")?.parse().ok()?;
        versions.get(id).filter(|version| version.key == key)?.content.clone()
    }
}

/// `ListObjectVersions`: by key, and then newest first. A page can end within a key.
fn list(versions: &[Version], query: &BTreeMap<String, String>) -> String {
    let of = |name: &str| query.get(name).map_or("", String::as_str);
    let (prefix, delimiter) = (of("prefix"), of("delimiter"));
    let rank = |id: usize| usize::MAX - id;
    let after = (of("key-marker"), of("version-id-marker").parse().map_or(usize::MAX, rank));
    let mut found = BTreeMap::new();
    for (id, Version { key, content, at }) in versions.iter().enumerate() {
        let Some(rest) = key.strip_prefix(prefix) else { continue };
        if let Some(end) = rest.find(delimiter).filter(|_| !delimiter.is_empty()) {
            let folder = &key[..=prefix.len() + end];
            found.insert((folder, rank(0)), format!("<CommonPrefixes><Prefix>{folder}</Prefix></CommonPrefixes>"));
        } else {
            let (kind, size) = content.as_ref().map_or(("DeleteMarker", 0), |content| ("Version", content.len()));
            let fields = format!("<Key>{key}</Key><VersionId>{id}</VersionId><LastModified>{at}</LastModified>");
            found.insert((key.as_str(), rank(id)), format!("<{kind}>{fields}<Size>{size}</Size></{kind}>"));
        }
    }
    let mut rest = found.into_iter().filter(|(position, _)| *position > after);
    let (mut page, mut last) = ("<ListVersionsResult>".to_owned(), after);
    for (position, element) in rest.by_ref().take(PAGE) {
        page += &element;
        last = position;
    }
    let (is_truncated, key, id) = (rest.next().is_some(), last.0, rank(last.1));
    let _ = write!(
        page,
        "<IsTruncated>{is_truncated}</IsTruncated><NextKeyMarker>{key}</NextKeyMarker>\
         <NextVersionIdMarker>{id}</NextVersionIdMarker></ListVersionsResult>"
    );
    page
}
