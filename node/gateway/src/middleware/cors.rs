//! CORS: which origins may use the API from a browser.
//!
//! Owns: the list of origins, what a preflight is told, and which headers a page may see.
//! Must not know: what a route does.
//! Invariants: a preflight from a listed origin succeeds for every path and method, so that the page can read the 404 or 405
//! that follows; an origin is allowed if it is on the list, byte for byte; no API response allows `*` or the browser's
//! credentials, because scripts send tokens.

use crate::{GatewayState, routes};
use arc_swap::ArcSwap;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderValue, Method, header};
use std::sync::{Arc, LazyLock};

/// The headers of an answer that a page's script may read, beside those that the standard lets it.
const EXPOSED: &str = "X-Request-Id, Idempotent-Replayed, ETag, Location, Retry-After, Allow, RateLimit, \
     RateLimit-Policy, X-RateLimit-Limit, X-RateLimit-Remaining, X-RateLimit-Reset, X-RateLimit-Window, Content-Range, \
     Content-Disposition, Tus-Resumable, Tus-Version, Tus-Extension, Tus-Max-Size, Tus-Checksum-Algorithm, Upload-Offset, \
     Upload-Length, Upload-Metadata, Upload-Expires, Link, Deprecation, Sunset, WWW-Authenticate, Messenger-History";
/// The headers of a request that a page's script may set.
const TAKEN: &str = "Authorization, Content-Type, Idempotency-Key, If-Match, If-None-Match, traceparent, tracestate, Range, \
     If-Range, Tus-Resumable, Upload-Length, Upload-Offset, Upload-Metadata, Upload-Checksum, X-HTTP-Method-Override, Last-Event-ID, \
     MCP-Protocol-Version, Mcp-Method, Mcp-Name, Messenger-History";
/// The methods that a page's script may use: those of all paths.
static METHODS: LazyLock<HeaderValue> = LazyLock::new(|| routes::allow(routes::all().map(|operation| operation.verb)));
/// Seconds for which a browser may remember a preflight's answer.
const REMEMBERED_S: &str = "3600";

/// Origins whose pages may use the API; a cheap handle to clone, and clones share the list.
#[derive(Debug, Clone, Default)]
pub struct Origins(Arc<ArcSwap<Vec<HeaderValue>>>);

impl Origins {
    /// The list. What no browser could send as an origin is left out; the configuration's check names it before.
    #[must_use]
    pub fn new(origins: &[String]) -> Self {
        let list = Self::default();
        list.replace(origins);
        list
    }

    /// Lets in these alone from now on; connections that are open stay.
    pub fn replace(&self, origins: &[String]) {
        let list = origins.iter().filter_map(|origin| HeaderValue::from_str(origin).ok());
        self.0.store(Arc::new(list.collect()));
    }

    /// Whether an `Origin` header's value is on the list.
    #[must_use]
    pub fn allow(&self, origin: &HeaderValue) -> bool {
        self.0.load().contains(origin)
    }

    fn is_empty(&self) -> bool {
        self.0.load().is_empty()
    }
}

/// Where a request comes from, as far as its answer's headers depend on it.
pub(crate) struct Visit {
    /// Whether the answer to another origin could be another.
    varies: bool,
    /// The origin, if it is let in.
    origin: Option<HeaderValue>,
    preflight: bool,
}

/// Whether a browser asks if a page may send a request.
pub(crate) fn is_preflight(request: &Request) -> bool {
    let headers = request.headers();
    *request.method() == Method::OPTIONS
        && headers.contains_key(header::ORIGIN)
        && headers.contains_key(header::ACCESS_CONTROL_REQUEST_METHOD)
}

impl Visit {
    pub(crate) fn of(state: &GatewayState, request: &Request) -> Self {
        let (origins, headers) = (state.origins(), request.headers());
        Self {
            varies: !origins.is_empty(),
            preflight: is_preflight(request),
            origin: headers.get(header::ORIGIN).filter(|origin| origins.allow(origin)).cloned(),
        }
    }

    /// Whether this is a browser's question, whatever the node is doing, whether it may ask.
    pub(crate) fn is_preflight(&self) -> bool {
        self.preflight
    }

    /// Adds what the browser wants to be told.
    pub(crate) fn answer(self, headers: &mut HeaderMap) {
        // A public file already allows every origin, so shared caches need only one copy of it.
        if headers.contains_key(header::ACCESS_CONTROL_ALLOW_ORIGIN) {
            return;
        }
        if self.varies {
            headers.append(header::VARY, HeaderValue::from_static("Origin"));
        }
        let Some(origin) = self.origin else { return };
        headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
        if !self.preflight {
            headers.insert(header::ACCESS_CONTROL_EXPOSE_HEADERS, HeaderValue::from_static(EXPOSED));
            return;
        }
        headers.insert(header::ACCESS_CONTROL_ALLOW_METHODS, METHODS.clone());
        headers.insert(header::ACCESS_CONTROL_ALLOW_HEADERS, HeaderValue::from_static(TAKEN));
        headers.insert(header::ACCESS_CONTROL_MAX_AGE, HeaderValue::from_static(REMEMBERED_S));
    }
}
