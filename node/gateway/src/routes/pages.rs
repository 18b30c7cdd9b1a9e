//! Web client's files, as every node serves them at its address for clients.
//!
//! Owns: which file a path means, what browsers are told of it, and how a page learns of the cluster's other nodes.
//! Must not know: what the files do, or how they came into the program.
//! Invariants: the policy lets nothing in but the client's own files, and nothing out but to the nodes that are configured. A file whose name has its
//! digest is kept for good; any other is asked about each time, since a node of another version has other files.

use super::etag::EntityTag;
use crate::middleware::compress::accepts;
use arc_swap::ArcSwap;
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use std::collections::BTreeMap;
use std::sync::Arc;

/// What a browser may do with the pages, but for whom they may speak with. Photos, sound and films are opened in the page, which
/// shows them from `blob:`; nobody else can make such an address.
const POLICY: &str = "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; style-src 'self'; img-src 'self' blob: data:; \
                      media-src 'self' blob:; font-src 'self'; worker-src 'self'; manifest-src 'self'; base-uri 'none'; \
                      form-action 'none'; frame-ancestors 'none'; connect-src 'self'";
/// Voice messages and photos are recorded in the page, and codes scanned; nothing else of the device is its business.
const PERMISSIONS: &str = "camera=(self), microphone=(self), display-capture=(), geolocation=(), hid=(), midi=(), \
                           payment=(), serial=(), usb=()";
const INDEX: &str = "index.html";
/// The folder of files whose names have their digests.
const DIGESTED: &str = "assets/";
/// The folder of the `<messenger-chat>` element. A page of any origin may load its files.
const EMBED: &str = "embed/";
/// Ends the name of the same file, compressed.
const BROTLI: &str = ".br";

/// The client's files by their paths, without a slash before; a cheap handle to clone.
#[derive(Clone)]
pub struct Pages {
    files: Arc<BTreeMap<&'static str, Page>>,
    named: Arc<ArcSwap<Named>>,
}

struct Page {
    kind: &'static str,
    tag: EntityTag,
    plain: Bytes,
    brotli: Option<Bytes>,
}

/// What depends on the nodes that pages are told of.
struct Named {
    policy: HeaderValue,
    /// The first page, if it names any.
    index: Option<Page>,
}

impl Default for Pages {
    fn default() -> Self {
        Self::new(&[])
    }
}

impl Pages {
    /// The files of a program; one that ends in `.br` is the compressed form of the one beside it.
    #[must_use]
    pub fn new(files: &[(&'static str, &'static [u8])]) -> Self {
        let compressed: BTreeMap<&str, &'static [u8]> =
            files.iter().filter_map(|(path, bytes)| Some((path.strip_suffix(BROTLI)?, *bytes))).collect();
        let page = |(path, plain): &(&'static str, &'static [u8])| {
            let brotli = compressed.get(path).copied().map(Bytes::from_static);
            (*path, Page { brotli, ..Page::new(path, Bytes::from_static(plain)) })
        };
        let files = files.iter().filter(|(path, _)| !path.ends_with(BROTLI)).map(page).collect();
        let named = Named { policy: HeaderValue::from_static(POLICY), index: None };
        Self { files: Arc::new(files), named: Arc::new(ArcSwap::from_pointee(named)) }
    }

    /// From now on pages are told where each node is, and may speak with these alone; the configuration's check has seen them.
    pub fn name_servers(&self, servers: &[String]) {
        let sources = servers.iter().flat_map(|http| [http.clone(), http.replacen("http", "ws", 1)]);
        let policy = sources.fold(POLICY.to_owned(), |policy, source| format!("{policy} {source}"));
        let Ok(policy) = HeaderValue::try_from(policy) else { return };
        let index = self.files.get(INDEX).filter(|_| !servers.is_empty()).map(|page| {
            let named = format!("<meta name=\"servers\" content=\"{}\" />\n  </head>", servers.join(" "));
            let text = String::from_utf8_lossy(&page.plain).replacen("</head>", &named, 1);
            Page::new(INDEX, text.into())
        });
        self.named.store(Arc::new(Named { policy, index }));
    }

    /// The file that a path means, if there is one.
    pub(crate) fn answer(&self, path: &str, asked: &HeaderMap) -> Option<Response> {
        let name = if path == "/" { INDEX } else { path.strip_prefix('/')? };
        let named = self.named.load();
        let embedded = name.strip_prefix(EMBED);
        let is_digested = embedded.unwrap_or(name).starts_with(DIGESTED);
        // The element's build omits the assets that the web client also has, such as the WebAssembly module.
        let shared = embedded.filter(|_| is_digested).and_then(|asset| self.files.get(asset));
        let page = named.index.as_ref().filter(|_| name == INDEX).or_else(|| self.files.get(name)).or(shared)?;
        let resource_policy = if embedded.is_some() { "cross-origin" } else { "same-origin" };
        let told: [(HeaderName, &'static str); 7] = [
            (header::CONTENT_TYPE, page.kind),
            (header::CACHE_CONTROL, if is_digested { "public, max-age=31536000, immutable" } else { "no-cache" }),
            (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
            (header::REFERRER_POLICY, "no-referrer"),
            (HeaderName::from_static("cross-origin-opener-policy"), "same-origin"),
            (HeaderName::from_static("cross-origin-resource-policy"), resource_policy),
            (HeaderName::from_static("permissions-policy"), PERMISSIONS),
        ];
        let brotli = page.brotli.clone().filter(|_| accepts(asked, "br"));
        let is_packed = brotli.is_some();
        let mut response = if page.tag.is_held(asked) {
            StatusCode::NOT_MODIFIED.into_response()
        } else {
            brotli.unwrap_or_else(|| page.plain.clone()).into_response()
        };
        let headers = response.headers_mut();
        for (name, value) in told {
            headers.insert(name, HeaderValue::from_static(value));
        }
        headers.insert(header::CONTENT_SECURITY_POLICY, named.policy.clone());
        if embedded.is_some() {
            headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*"));
        }
        if let Some(tag) = page.tag.header() {
            headers.insert(header::ETAG, tag);
        }
        if is_packed {
            headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static("br"));
        }
        Some(response)
    }
}

impl Page {
    fn new(path: &str, plain: Bytes) -> Self {
        Self { kind: kind_of(path), tag: EntityTag::of(&plain), plain, brotli: None }
    }
}

fn kind_of(path: &str) -> &'static str {
    match path.rsplit('.').next().unwrap_or_default() {
        "html" => "text/html; charset=utf-8",
        "js" => "text/javascript; charset=utf-8",
        "css" => "text/css; charset=utf-8",
        "json" => "application/json",
        "webmanifest" => "application/manifest+json",
        "wasm" => "application/wasm",
        "svg" => "image/svg+xml",
        "png" => "image/png",
        "webp" => "image/webp",
        "ico" => "image/x-icon",
        "woff2" => "font/woff2",
        "txt" => "text/plain; charset=utf-8",
        _ => "application/octet-stream",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use http_body_util::BodyExt;

    const FILES: [(&str, &[u8]); 7] = [
        ("index.html", b"<!doctype html><head></head>"),
        ("index.html.br", b"br"),
        ("assets/a-1f.js", b"let a"),
        ("assets/a-1f.js.br", b"br"),
        ("sw.js", b""),
        ("embed/messenger-chat.js", b"let entry"),
        ("embed/assets/b-2e.js", b"let b"),
    ];

    fn asked(headers: &[(HeaderName, &str)]) -> HeaderMap {
        headers.iter().map(|(name, value)| (name.clone(), value.parse().unwrap())).collect()
    }

    async fn body(response: Response) -> Vec<u8> {
        response.into_body().collect().await.unwrap().to_bytes().to_vec()
    }

    #[tokio::test]
    async fn a_path_means_its_file_and_no_other() {
        let pages = Pages::new(&FILES);
        let plain = HeaderMap::new();
        let page = pages.answer("/", &plain).unwrap();
        let kinds: Vec<_> = page.headers().get_all(header::CONTENT_TYPE).iter().collect();
        assert_eq!(kinds, ["text/html; charset=utf-8"]);
        assert_eq!(page.headers()[header::CACHE_CONTROL], "no-cache");
        let policy = page.headers()[header::CONTENT_SECURITY_POLICY].to_str().unwrap();
        assert!(policy.starts_with("default-src 'none'") && !policy.contains("unsafe-inline") && !policy.contains('*'));
        let permissions = page.headers()["permissions-policy"].to_str().unwrap();
        assert!(permissions.starts_with("camera=(self), microphone=(self), ") && !permissions.contains('*'));
        assert_eq!(body(page).await, FILES[0].1);
        for path in ["", "/assets", "/assets/a-1f.js.br", "/../sw.js", "//sw.js", "/v1/threads"] {
            assert!(pages.answer(path, &plain).is_none(), "{path}");
        }
        assert!(Pages::default().answer("/", &plain).is_none());
    }

    #[tokio::test]
    async fn a_page_may_speak_with_the_nodes_that_it_is_told_of_and_no_others() {
        let pages = Pages::new(&FILES);
        let get = |path, headers: &[(HeaderName, &str)]| pages.answer(path, &asked(headers)).unwrap();
        let connects = |response: &Response| {
            let policy = response.headers()[header::CONTENT_SECURITY_POLICY].to_str().unwrap();
            let connects: Vec<_> = policy.split("; ").filter_map(|part| part.strip_prefix("connect-src ")).collect();
            assert!(policy.starts_with("default-src 'none'; ") && connects.len() == 1, "{policy}");
            connects[0].to_owned()
        };
        let before = get("/", &[]);
        let tag = before.headers()[header::ETAG].to_str().unwrap().to_owned();
        assert_eq!(connects(&before), "'self'");

        pages.name_servers(&["https://a.example".into(), "https://b.example:8443".into()]);
        let named = "'self' https://a.example wss://a.example https://b.example:8443 wss://b.example:8443";
        for path in ["/", "/index.html", "/assets/a-1f.js", "/sw.js"] {
            assert_eq!(connects(&get(path, &[])), named, "{path}");
        }
        let page = get("/", &[(header::IF_NONE_MATCH, &tag), (header::ACCEPT_ENCODING, "br")]);
        assert_eq!((page.status(), page.headers().get(header::CONTENT_ENCODING)), (StatusCode::OK, None));
        let page = String::from_utf8(body(page).await).unwrap();
        assert!(
            page.contains("<meta name=\"servers\" content=\"https://a.example https://b.example:8443\" />"),
            "{page}"
        );

        pages.name_servers(&[]);
        let page = get("/", &[(header::IF_NONE_MATCH, &tag)]);
        assert_eq!((page.status(), connects(&page)), (StatusCode::NOT_MODIFIED, "'self'".into()));
    }

    #[tokio::test]
    async fn other_origins_may_load_only_the_files_below_embed() {
        let pages = Pages::new(&FILES);
        let get = |path: &str| pages.answer(path, &HeaderMap::new());
        let immutable = "public, max-age=31536000, immutable";
        for (path, caching, content) in [
            ("/embed/messenger-chat.js", "no-cache", "let entry"),
            ("/embed/assets/b-2e.js", immutable, "let b"),
            ("/embed/assets/a-1f.js", immutable, "let a"),
        ] {
            let response = get(path).unwrap();
            assert_eq!(response.headers()[header::ACCESS_CONTROL_ALLOW_ORIGIN], "*", "{path}");
            assert_eq!(response.headers()["cross-origin-resource-policy"], "cross-origin", "{path}");
            assert_eq!(response.headers()[header::CACHE_CONTROL], caching, "{path}");
            assert_eq!(body(response).await, content.as_bytes(), "{path}");
        }
        for path in ["/", "/sw.js", "/assets/a-1f.js"] {
            let response = get(path).unwrap();
            assert!(!response.headers().contains_key(header::ACCESS_CONTROL_ALLOW_ORIGIN), "{path}");
            assert_eq!(response.headers()["cross-origin-resource-policy"], "same-origin", "{path}");
        }
        for path in ["/embed/", "/embed/index.html", "/embed/sw.js", "/assets/b-2e.js"] {
            assert!(get(path).is_none(), "{path}");
        }
    }

    #[tokio::test]
    async fn who_takes_brotli_gets_it_and_who_has_the_file_gets_nothing() {
        let pages = Pages::new(&FILES);
        let get = |headers: &[(HeaderName, &str)]| pages.answer("/assets/a-1f.js", &asked(headers)).unwrap();
        let packed = get(&[(header::ACCEPT_ENCODING, "gzip, deflate, br;q=0.9")]);
        assert_eq!(packed.headers()[header::CONTENT_ENCODING], "br");
        assert!(packed.headers()[header::CACHE_CONTROL].to_str().unwrap().contains("immutable"));
        let tag = packed.headers()[header::ETAG].to_str().unwrap().to_owned();
        assert_eq!(body(packed).await, b"br");
        for codings in ["gzip", "br;q=0", "", "brotli"] {
            assert_eq!(body(get(&[(header::ACCEPT_ENCODING, codings)])).await, b"let a", "{codings}");
        }
        let held = get(&[(header::IF_NONE_MATCH, &tag)]);
        assert_eq!(held.status(), StatusCode::NOT_MODIFIED);
        assert_eq!(body(held).await, b"");
    }
}
