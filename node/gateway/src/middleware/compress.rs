//! Response compression.
//!
//! Owns: which answers are compressed, how much, and how many at a time.
//! Must not know: what an answer says.
//! Invariants: an answer's status never depends on the encodings that a client takes; encoders are bounded in number, and
//! beyond that answers go out as they are. What is compressed is the caller's own data, and nothing of ours that is
//! secret stands beside what a page of another origin could choose.

use crate::routes::events::EVENT_STREAM;
use axum::body::{Body, HttpBody};
use axum::http::{HeaderMap, HeaderValue, Request, StatusCode, header};
use axum::response::Response;
use http_body_util::BodyExt;
use messenger_admission::budgets::{Budget, Claim, Claimant};
use std::convert::Infallible;
use tower::ServiceExt;
use tower_http::CompressionLevel;
use tower_http::compression::Compression;
use tower_http::compression::predicate::SizeAbove;

/// Bytes from which an answer is compressed; below, the saving is not worth the work.
const SMALLEST: u64 = 1024;
/// Answers being compressed at once: an encoder holds up to some 5 MiB until the client has taken the last of its input.
const ENCODERS_MAX: usize = 32;
/// Of gzip, br and zstd alike, a level that costs little and gains most of what there is to gain.
const LEVEL: CompressionLevel = CompressionLevel::Precise(4);

/// The `Accept-Encoding` headers of a request. The first is separate, so that the usual case allocates nothing.
pub(crate) struct Accepted {
    first: Option<HeaderValue>,
    others: Vec<HeaderValue>,
}

impl Accepted {
    pub(crate) fn of(headers: &HeaderMap) -> Self {
        let mut values = headers.get_all(header::ACCEPT_ENCODING).iter().cloned();
        Self { first: values.next(), others: values.collect() }
    }
}

/// Whether a request accepts a content encoding. It selects among copies that were compressed in advance.
pub(crate) fn accepts(asked: &HeaderMap, encoding: &str) -> bool {
    let values = asked.get_all(header::ACCEPT_ENCODING).iter().filter_map(|value| value.to_str().ok());
    let mut codings =
        values.flat_map(|value| value.split(',')).map(|coding| coding.split_once(';').unwrap_or((coding, "")));
    codings.any(|(name, weight)| {
        let refused = weight.trim().strip_prefix("q=").is_some_and(|weight| weight.parse() == Ok(0.0));
        name.trim().eq_ignore_ascii_case(encoding) && !refused
    })
}

/// What is left of the encoders.
#[derive(Debug)]
pub(crate) struct Compressor(Budget);

impl Compressor {
    pub(crate) fn new() -> Self {
        Self(Budget::new("encoders", ENCODERS_MAX))
    }

    /// The answer in the encoding that the client likes best, if it is worth it and there is an encoder to spare.
    pub(crate) async fn apply(&self, accepted: Accepted, mut response: Response) -> Response {
        // The encoder would pass a precompressed file through without adding `Vary`.
        if !is_worth_it(&response) || response.headers().contains_key(header::CONTENT_ENCODING) {
            // What is tagged is compressed once it is large. A 304 names what its 200 varies by (RFC 9110, section 15.4.5), and does
            // not know how large that would be.
            if response.headers().contains_key(header::ETAG) {
                vary(response.headers_mut());
            }
            return response;
        }
        let encoder = if accepted.first.is_none() { None } else { self.0.take(Claimant::current(), 1).ok() };
        if let Some(encoder) = encoder {
            return Box::pin(encoded(accepted, response, encoder)).await;
        }
        vary(response.headers_mut());
        response
    }
}

fn is_worth_it(response: &Response) -> bool {
    let large = response.body().size_hint().exact().is_none_or(|size| size >= SMALLEST);
    // A range is one of the bytes as they are.
    let is_file = response.headers().contains_key(header::ACCEPT_RANGES);
    // An encoder would hold events back, and each stream would occupy one for as long as it is open.
    let is_stream = response.headers().get(header::CONTENT_TYPE).is_some_and(|kind| kind == EVENT_STREAM);
    let is_zip = response.headers().get(header::CONTENT_TYPE).is_some_and(|kind| kind == "application/zip");
    large && !is_file && !is_zip && !is_stream && response.status() != StatusCode::SWITCHING_PROTOCOLS
}

fn vary(headers: &mut HeaderMap) {
    headers.append(header::VARY, HeaderValue::from_static("Accept-Encoding"));
}

async fn encoded(accepted: Accepted, response: Response, permit: Claim) -> Response {
    let status = response.status();
    let mut request = Request::new(());
    for value in accepted.first.into_iter().chain(accepted.others) {
        request.headers_mut().append(header::ACCEPT_ENCODING, value);
    }
    let mut given = Some(response);
    let inner = tower::service_fn(move |_: Request<()>| {
        std::future::ready(Ok::<_, Infallible>(given.take().unwrap_or_default()))
    });
    let service = Compression::new(inner).quality(LEVEL).compress_when(SizeAbove::new(SMALLEST));
    let Ok(response) = service.oneshot(request).await;
    let (mut parts, body) = response.into_parts();
    // To a client that takes no encoding there is, not even none, the library says 406, as if nothing had been done.
    parts.status = status;
    if !parts.headers.contains_key(header::CONTENT_ENCODING) {
        return Response::from_parts(parts, Body::new(body));
    }
    let body = body.map_frame(move |frame| {
        let _held = &permit;
        frame
    });
    Response::from_parts(parts, Body::new(body))
}
