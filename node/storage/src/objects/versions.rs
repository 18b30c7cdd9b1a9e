//! The S3 requests about versions, which the library lacks.
//!
//! Owns: sending `ListObjectVersions` and `GetBucketVersioning`, and reading their responses.
//! Must not know: which version is wanted.
//! Invariants: each is sent in place of a listing of the library, so it has the same endpoint, credentials, TLS settings and retries.

use super::transport::permanent;
use futures_util::TryStreamExt;
use http::header::AUTHORIZATION;
use messenger_base::api::time::Rfc3339;
use object_store::aws::{AmazonS3, AwsAuthorizer, AwsCredentialProvider};
use object_store::client::{HttpClient, HttpError, HttpRequest, HttpResponse};
use object_store::list::{PaginatedListOptions, PaginatedListStore};
use object_store::{Error, Result};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use serde::Deserialize;
use std::sync::Arc;

/// More than a page of 1,000 versions with the longest keys.
const RESPONSE_BYTES_MAX: usize = 16 << 20;
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// An extension of a request: the query that the transport sends instead of the request's own.
#[derive(Clone)]
pub(super) struct Substitute {
    query: String,
    credentials: AwsCredentialProvider,
    region: String,
}

/// An extension of the response: its real body.
#[derive(Clone)]
struct Document(Vec<u8>);

impl Substitute {
    pub(super) async fn send(&self, client: &HttpClient, mut request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let original = request.uri().to_string();
        let uri = format!("{}?{}", original.split('?').next().unwrap_or_default(), self.query);
        *request.uri_mut() = uri.parse::<http::Uri>().map_err(|error| permanent(error.to_string()))?;
        // The request is unsigned if the settings require that.
        if request.headers_mut().remove(AUTHORIZATION).is_some() {
            let credential = self.credentials.get_credential().await.map_err(|error| permanent(error.to_string()))?;
            let signed = AwsAuthorizer::new(&credential, "s3", &self.region).try_authorize(&mut request, None);
            signed.map_err(|error| permanent(error.to_string()))?;
        }
        let response = client.execute(request).await?;
        if !response.status().is_success() {
            return Ok(response);
        }
        let (mut head, body) = response.into_parts();
        let (mut pieces, mut document) = (body.bytes_stream(), Vec::new());
        while let Some(piece) = pieces.try_next().await? {
            document.extend_from_slice(&piece);
            if document.len() > RESPONSE_BYTES_MAX {
                return Err(permanent("the list of versions is too large".into()));
            }
        }
        head.extensions.insert(Document(document));
        Ok(HttpResponse::from_parts(head, String::from("<ListBucketResult></ListBucketResult>").into()))
    }
}

/// A version of an object, or a delete marker.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Version {
    pub(super) key: String,
    /// It is `null` for an object that was written without versioning.
    #[serde(rename = "VersionId")]
    pub(super) id: String,
    pub(super) last_modified: Rfc3339,
    #[serde(default)]
    pub(super) size: u64,
    #[serde(skip)]
    pub(super) is_deletion: bool,
}

#[derive(Deserialize)]
struct Folder {
    #[serde(rename = "Prefix")]
    prefix: String,
}

/// The elements of either response. They are read as one list, because the order of versions and delete markers matters.
#[derive(Deserialize)]
enum Element {
    Version(Version),
    DeleteMarker(Version),
    CommonPrefixes(Folder),
    IsTruncated(bool),
    NextKeyMarker(String),
    NextVersionIdMarker(String),
    EncodingType(String),
    Status(String),
    #[serde(other)]
    Other,
}

#[derive(Deserialize)]
struct Elements {
    #[serde(rename = "$value", default)]
    all: Vec<Element>,
}

/// The key and the version id after which a page starts. Either can be empty.
pub(super) type Marker = (String, String);

/// A part of a listing, in the order of the keys. The versions of a key are listed newest first.
#[derive(Debug, Default)]
pub(super) struct Page {
    pub(super) versions: Vec<Version>,
    pub(super) folders: Vec<String>,
    pub(super) next: Option<Marker>,
}

pub(super) fn invalid(why: &str) -> Error {
    Error::Generic { store: "S3", source: format!("invalid response about versions: {why}").into() }
}

fn elements(document: &[u8]) -> Result<Vec<Element>> {
    let read: Elements = quick_xml::de::from_reader(document).map_err(|error| invalid(&error.to_string()))?;
    Ok(read.all)
}

impl Page {
    fn of(elements: Vec<Element>) -> Self {
        let is_encoded = elements.iter().any(|it| matches!(it, Element::EncodingType(kind) if kind == "url"));
        let decode = |key: String| {
            if is_encoded { percent_decode_str(&key.replace('+', " ")).decode_utf8_lossy().into_owned() } else { key }
        };
        let (mut page, mut marker, mut is_truncated) = (Self::default(), Marker::default(), false);
        for element in elements {
            match element {
                Element::Version(it) => page.versions.push(Version { key: decode(it.key), ..it }),
                Element::DeleteMarker(it) => {
                    page.versions.push(Version { key: decode(it.key), is_deletion: true, ..it });
                }
                Element::CommonPrefixes(folder) => page.folders.push(decode(folder.prefix)),
                Element::IsTruncated(value) => is_truncated = value,
                Element::NextKeyMarker(key) => marker.0 = decode(key),
                Element::NextVersionIdMarker(id) => marker.1 = id,
                Element::EncodingType(_) | Element::Status(_) | Element::Other => {}
            }
        }
        page.next = is_truncated.then_some(marker);
        page
    }
}

/// A bucket, with the region that its requests are signed for.
#[derive(Debug, Clone)]
pub(super) struct Versions {
    pub(super) client: AmazonS3,
    pub(super) region: String,
}

impl Versions {
    async fn request(&self, query: String) -> Result<Vec<Element>> {
        let mut options = PaginatedListOptions::default();
        let (credentials, region) = (Arc::clone(self.client.credentials()), self.region.clone());
        options.extensions.insert(Substitute { query, credentials, region });
        let mut listed = self.client.list_paginated(None, options).await?.result;
        let Document(document) = listed.extensions.remove::<Document>().ok_or_else(|| invalid("it has no body"))?;
        elements(&document)
    }

    /// Whether versioning is enabled or suspended. A suspended bucket keeps the versions that it has.
    pub(super) async fn are_kept(&self) -> Result<bool> {
        let elements = self.request("versioning=".into()).await?;
        Ok(elements.iter().any(|it| matches!(it, Element::Status(status) if !status.is_empty())))
    }

    /// One page of the keys with a prefix. With a `delimiter`, deeper keys are returned as folders.
    pub(super) async fn page(&self, prefix: &str, delimiter: &str, (key, id): &Marker) -> Result<Page> {
        let given = [
            ("delimiter", delimiter),
            ("key-marker", key.as_str()),
            ("prefix", prefix),
            ("version-id-marker", id.as_str()),
        ];
        let mut query = vec!["versions=&encoding-type=url".to_owned()];
        for (name, value) in given.into_iter().filter(|(_, value)| !value.is_empty()) {
            query.push(format!("{name}={}", utf8_percent_encode(value, ESCAPED)));
        }
        self.request(query.join("&")).await.map(Page::of)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_keeps_its_order_and_decodes_its_keys() {
        let time = "<LastModified>1970-01-01T00:00:01.931Z</LastModified>";
        let owner = "<Owner><ID>02</ID><DisplayName>minio</DisplayName></Owner>";
        let document = format!(
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<ListVersionsResult xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">\
             <Name>b</Name><Prefix>p/</Prefix><KeyMarker></KeyMarker><VersionIdMarker/>\
             <NextKeyMarker>p/a%5Bminio_cache%3Av2%2Creturn%3A%5D</NextKeyMarker><NextVersionIdMarker>null</NextVersionIdMarker>\
             <IsTruncated>true</IsTruncated><CommonPrefixes><Prefix>p/f%20g/</Prefix></CommonPrefixes>\
             <Version><Key>p/b+c%2Bd</Key>{time}<ETag>&#34;e&#34;</ETag><Size>7</Size>{owner}<VersionId>3</VersionId></Version>\
             <DeleteMarker><Key>p/b+c%2Bd</Key>{time}<ETag></ETag>{owner}<VersionId>2</VersionId></DeleteMarker>\
             <Version><Key>p/b+c%2Bd</Key>{time}<Size>4</Size><VersionId>null</VersionId></Version>\
             <EncodingType>url</EncodingType></ListVersionsResult>"
        );
        let page = Page::of(elements(document.as_bytes()).unwrap());
        let found: Vec<_> = page.versions.iter().map(|it| (it.id.as_str(), it.size, it.is_deletion)).collect();
        assert_eq!(found, [("3", 7, false), ("2", 0, true), ("null", 4, false)]);
        assert!(page.versions.iter().all(|it| it.key == "p/b c+d" && it.last_modified.0.0 == 1_931));
        assert_eq!(page.folders, ["p/f g/"]);
        assert_eq!(page.next, Some(("p/a[minio_cache:v2,return:]".to_owned(), "null".to_owned())));
    }

    #[test]
    fn empty_elements_are_accepted() {
        assert!(elements(b"<VersioningConfiguration xmlns=\"x\"></VersioningConfiguration>").unwrap().is_empty());
        let last =
            b"<R><NextVersionIdMarker></NextVersionIdMarker><NextKeyMarker/><IsTruncated>false</IsTruncated></R>";
        assert_eq!(Page::of(elements(last).unwrap()).next, None);
    }
}
