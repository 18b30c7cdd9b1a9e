//! Serves a JSON document that never changes while the node runs.
//!
//! Owns: the document's entity tag and compressed copies. Anyone may request it, so each of them is computed only once.
//! Must not know: what the document describes.

use crate::middleware::compress::accepts;
use crate::routes::etag::EntityTag;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use serde_json::Value;
use std::io::Read;
use std::sync::OnceLock;

const IN_MEMORY: &str = "compressing in memory cannot fail";
const BROTLI_BUFFER_BYTES: usize = 64 * 1024;
const BROTLI_QUALITY: u32 = 5;
const BROTLI_WINDOW_BITS: u32 = 22;

pub(super) struct ServedDocument {
    plain: Bytes,
    tag: EntityTag,
    brotli: OnceLock<Bytes>,
    gzip: OnceLock<Bytes>,
    zstd: OnceLock<Bytes>,
}

fn read_all(mut encoder: impl Read) -> Bytes {
    let mut compressed = Vec::new();
    encoder.read_to_end(&mut compressed).expect(IN_MEMORY);
    compressed.into()
}

impl ServedDocument {
    pub(super) fn new(document: &Value) -> Self {
        let plain = Bytes::from(document.to_string());
        Self {
            tag: EntityTag::of(&plain),
            plain,
            brotli: OnceLock::new(),
            gzip: OnceLock::new(),
            zstd: OnceLock::new(),
        }
    }

    /// Returns the smallest copy that the client accepts, and its encoding.
    fn copy_for(&self, asked: &HeaderMap) -> (&Bytes, Option<&'static str>) {
        let plain = &self.plain[..];
        if accepts(asked, "br") {
            let encoder =
                || brotli::CompressorReader::new(plain, BROTLI_BUFFER_BYTES, BROTLI_QUALITY, BROTLI_WINDOW_BITS);
            (self.brotli.get_or_init(|| read_all(encoder())), Some("br"))
        } else if accepts(asked, "zstd") {
            let compress = || zstd::encode_all(plain, zstd::DEFAULT_COMPRESSION_LEVEL).expect(IN_MEMORY).into();
            (self.zstd.get_or_init(compress), Some("zstd"))
        } else if accepts(asked, "gzip") {
            let encoder = || flate2::bufread::GzEncoder::new(plain, flate2::Compression::default());
            (self.gzip.get_or_init(|| read_all(encoder())), Some("gzip"))
        } else {
            (&self.plain, None)
        }
    }

    /// Responds with the document, or with 304 if the client has it.
    pub(super) fn respond(&self, asked: &HeaderMap) -> Response {
        let mut response = if self.tag.is_held(asked) {
            StatusCode::NOT_MODIFIED.into_response()
        } else {
            let (body, encoding) = self.copy_for(asked);
            let encoding = encoding.map(|encoding| [(header::CONTENT_ENCODING, encoding)]);
            ([(header::CONTENT_TYPE, "application/json")], encoding, body.clone()).into_response()
        };
        let headers = response.headers_mut();
        headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("public, max-age=300"));
        if let Some(tag) = self.tag.header() {
            headers.insert(header::ETAG, tag);
        }
        response
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[tokio::test]
    async fn every_response_shares_one_copy_in_an_accepted_encoding() {
        let document = ServedDocument::new(&json!({"paths": vec!["/v1/threads"; 100]}));
        for (accepted, expected) in
            [("gzip, br", Some("br")), ("gzip, br;q=0", Some("gzip")), ("zstd", Some("zstd")), ("identity", None)]
        {
            let asked = HeaderMap::from_iter([(header::ACCEPT_ENCODING, HeaderValue::from_static(accepted))]);
            let (first, second) = (document.respond(&asked), document.respond(&asked));
            assert_eq!(first.headers().get(header::CONTENT_ENCODING).map(|it| it.to_str().unwrap()), expected);
            let first = axum::body::to_bytes(first.into_body(), usize::MAX).await.unwrap();
            let second = axum::body::to_bytes(second.into_body(), usize::MAX).await.unwrap();
            assert_eq!(first.as_ptr(), second.as_ptr());
            let decoded = match expected {
                Some("br") => read_all(brotli::Decompressor::new(&first[..], BROTLI_BUFFER_BYTES)),
                Some("zstd") => zstd::decode_all(&first[..]).unwrap().into(),
                Some(_) => read_all(flate2::bufread::GzDecoder::new(&first[..])),
                None => first,
            };
            assert_eq!(decoded, document.plain);
        }
    }
}
