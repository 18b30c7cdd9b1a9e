//! Fake S3 store, as far as backups need it.
//!
//! Owns: objects in memory; lists in pages of three; refusing whoever does not sign.
//! Must not know: what is stored.
//! Invariants: what S3 would refuse for its form is refused here, as far as this looks at it.

mod versions;

pub use versions::Version;

use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeMap;
use std::fmt::Write;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

/// The only bucket.
pub const BUCKET: &str = "backups";
/// Who may come in.
pub const KEY_ID: &str = "AKIDEXAMPLE";
/// A key that can neither delete nor write without `If-None-Match`.
pub const APPEND_ONLY_KEY_ID: &str = "AKIDEXAMPLEAPPEND";
/// And what it signs with, which no request ever holds.
pub const SECRET: &str = "wJalrXUtnFEMI-K7MDENG";
/// Objects of a page.
const PAGE: usize = 3;

/// What is in the store, and what was asked of it.
#[derive(Debug, Default)]
pub struct Contents {
    /// Objects by key, each with when it was written, in milliseconds of the store's own.
    pub objects: BTreeMap<String, (Vec<u8>, u32)>,
    /// Pages of lists after the first.
    pub later_pages: usize,
    /// Requests that were not signed as they must be.
    pub refused: usize,
    /// Whether conditional puts and bulk deletes get status 501, as on some S3-compatible services.
    pub is_minimal: bool,
    /// Whether a write must have a checksum header, as with Object Lock, or must not have one. `None` accepts both.
    pub wants_checksum: Option<bool>,
    /// Every write and deletion, oldest first, if the bucket has versioning.
    pub versions: Option<Vec<Version>>,
    /// The time at which the store's own milliseconds begin.
    started: Timestamp,
    now: u32,
}

/// A running store; ends with the runtime.
#[derive(Debug, Clone)]
pub struct S3 {
    contents: Arc<Mutex<Contents>>,
    addr: SocketAddr,
}

struct Request {
    method: String,
    path: String,
    query: BTreeMap<String, String>,
    authorization: String,
    is_conditional: bool,
    has_checksum: bool,
    body: Vec<u8>,
}

fn unescape(text: &str) -> String {
    let mut bytes = Vec::new();
    let mut rest = text.bytes();
    while let Some(byte) = rest.next() {
        let hex = (byte == b'%').then(|| [rest.next(), rest.next()].map(|digit| char::from(digit.unwrap_or(b'0'))));
        let code = hex.and_then(|hex| u8::from_str_radix(&hex.iter().collect::<String>(), 16).ok());
        bytes.push(code.unwrap_or(byte));
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

async fn read(stream: &mut BufReader<TcpStream>) -> Option<Request> {
    let mut line = String::new();
    stream.read_line(&mut line).await.ok().filter(|read| *read > 0)?;
    let mut words = line.split(' ');
    let (method, target) = (words.next()?.to_owned(), words.next()?.to_owned());
    let (path, query) = target.split_once('?').unwrap_or((&target, ""));
    let pair = |pair: &str| {
        let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
        (unescape(name), unescape(value))
    };
    let query = query.split('&').map(pair).collect();
    let (mut length, mut authorization, mut is_conditional, mut has_checksum) = (0, String::new(), false, false);
    loop {
        let mut line = String::new();
        stream.read_line(&mut line).await.ok()?;
        let Some((name, value)) = line.trim_end().split_once(": ") else { break };
        match name.to_ascii_lowercase().as_str() {
            "content-length" => length = value.parse().ok()?,
            "if-none-match" => is_conditional = true,
            "content-md5" | "x-amz-checksum-sha256" => has_checksum = true,
            "authorization" => authorization = value.to_owned(),
            _ => {}
        }
    }
    let mut body = vec![0; length];
    stream.read_exact(&mut body).await.ok()?;
    Some(Request { method, path: unescape(path), query, authorization, is_conditional, has_checksum, body })
}

/// Whether a request is signed by version 4, by whom, and over what it must be.
fn is_signed(authorization: &str) -> bool {
    let after_key = |key: &str| authorization.strip_prefix(format!("AWS4-HMAC-SHA256 Credential={key}/").as_str());
    let Some(rest) = after_key(KEY_ID).or_else(|| after_key(APPEND_ONLY_KEY_ID)) else { return false };
    let part = |name: &str| rest.split(", ").find_map(|part| part.strip_prefix(name));
    let scoped = rest.split(',').next().is_some_and(|scope| scope.ends_with("/us-east-1/s3/aws4_request"));
    let headers: Vec<&str> = part("SignedHeaders=").unwrap_or_default().split(';').collect();
    let signature = part("Signature=").unwrap_or_default();
    let covers = ["host", "x-amz-content-sha256", "x-amz-date"].iter().all(|header| headers.contains(header));
    scoped && covers && signature.len() == 64 && signature.bytes().all(|digit| digit.is_ascii_hexdigit())
}

impl Contents {
    fn answer(&mut self, request: Request) -> (&'static str, Vec<u8>) {
        if !is_signed(&request.authorization) {
            self.refused += 1;
            return ("403 Forbidden", b"<Error><Code>AccessDenied</Code></Error>".to_vec());
        }
        let changes = !matches!(request.method.as_str(), "GET" | "HEAD") && !request.is_conditional;
        if changes && request.authorization.contains(APPEND_ONLY_KEY_ID) {
            return ("403 Forbidden", b"<Error><Code>AccessDenied</Code></Error>".to_vec());
        }
        if self.is_minimal && (request.is_conditional || request.query.contains_key("delete")) {
            return ("501 Not Implemented", b"<Error><Code>NotImplemented</Code></Error>".to_vec());
        }
        if request.method == "PUT" && self.wants_checksum == Some(!request.has_checksum) {
            return ("400 Bad Request", b"<Error><Code>InvalidRequest</Code></Error>".to_vec());
        }
        let key = request.path.strip_prefix(&format!("/{BUCKET}")).map(|key| key.trim_start_matches('/').to_owned());
        let missing = ("404 Not Found", b"<Error><Code>NoSuchKey</Code></Error>".to_vec());
        let Some(key) = key else { return missing };
        if let Some(body) = self.read_versions(&request, &key) {
            return ("200 OK", body);
        }
        match (request.method.as_str(), key.as_str()) {
            ("GET", "") => ("200 OK", self.list(&request.query).into_bytes()),
            ("GET" | "HEAD", key) => self.objects.get(key).map_or(missing, |(content, _)| ("200 OK", content.clone())),
            ("PUT", key) if request.is_conditional && self.objects.contains_key(key) => {
                ("412 Precondition Failed", b"<Error><Code>PreconditionFailed</Code></Error>".to_vec())
            }
            ("PUT", key) => {
                self.now += 1;
                self.objects.insert(key.to_owned(), (request.body, self.now));
                ("200 OK", Vec::new())
            }
            ("DELETE", key) => {
                self.objects.remove(key);
                ("204 No Content", Vec::new())
            }
            ("POST", "") if request.query.contains_key("delete") => {
                let body = String::from_utf8_lossy(&request.body).into_owned();
                let keys = body.split("<Key>").skip(1).filter_map(|rest| rest.split_once("</Key>"));
                let mut answer = "<DeleteResult>".to_owned();
                for (key, _) in keys {
                    self.objects.remove(key);
                    let _ = write!(answer, "<Deleted><Key>{key}</Key></Deleted>");
                }
                ("200 OK", (answer + "</DeleteResult>").into_bytes())
            }
            _ => ("405 Method Not Allowed", Vec::new()),
        }
    }

    /// `ListObjectsV2`: keys and common prefixes together, in order, some at a time.
    fn list(&mut self, query: &BTreeMap<String, String>) -> String {
        let of = |name: &str| query.get(name).map_or("", String::as_str);
        let (prefix, delimiter, after) = (of("prefix"), of("delimiter"), of("continuation-token"));
        self.later_pages += usize::from(!after.is_empty());
        let mut found: BTreeMap<String, Option<(usize, u32)>> = BTreeMap::new();
        for (key, (content, at)) in
            self.objects.iter().filter(|(key, _)| key.starts_with(prefix) && key.as_str() > of("start-after"))
        {
            let rest = &key[prefix.len()..];
            match rest.find(delimiter).filter(|_| !delimiter.is_empty()) {
                Some(end) => found.insert(format!("{prefix}{}", &rest[..=end]), None),
                None => found.insert(key.clone(), Some((content.len(), *at))),
            };
        }
        let mut rest = found.into_iter().filter(|(key, _)| key.as_str() > after).peekable();
        let (mut answer, mut last) = ("<ListBucketResult>".to_owned(), String::new());
        for (key, object) in rest.by_ref().take(PAGE) {
            let _ = match object {
                None => write!(answer, "<CommonPrefixes><Prefix>{key}</Prefix></CommonPrefixes>"),
                Some((size, at)) => write!(
                    answer,
                    "<Contents><Key>{key}</Key><Size>{size}</Size><ETag>\"{at}\"</ETag>\
                     <LastModified>{:.3}</LastModified></Contents>",
                    self.started + SignedDuration::from_millis(at.into())
                ),
            };
            last = key;
        }
        if rest.peek().is_some() {
            let _ = write!(answer, "<NextContinuationToken>{last}</NextContinuationToken>");
        }
        answer + "</ListBucketResult>"
    }
}

impl S3 {
    /// Starts an empty store on a loopback port.
    ///
    /// # Panics
    /// When there is no port.
    pub async fn start() -> Self {
        let listener = TcpListener::bind(("127.0.0.1", 0)).await.expect("a loopback port is free");
        let addr = listener.local_addr().expect("a listener has an address");
        let contents = Contents { started: Timestamp::now(), ..Contents::default() };
        let store = Self { contents: Arc::new(Mutex::new(contents)), addr };
        let serving = store.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(serving.clone().serve(BufReader::new(stream)));
            }
        });
        store
    }

    async fn serve(self, mut stream: BufReader<TcpStream>) {
        while let Some(request) = read(&mut stream).await {
            let is_head = request.method == "HEAD";
            let (status, body, modified) = self.contents().answer_with_versions(request);
            let head = format!(
                "HTTP/1.1 {status}\r\nContent-Length: {}\r\nETag: \"1\"\r\nLast-Modified: {modified}\r\n\r\n",
                body.len()
            );
            if stream.write_all(head.as_bytes()).await.is_err() || (!is_head && stream.write_all(&body).await.is_err())
            {
                return;
            }
        }
    }

    /// What is there.
    pub fn contents(&self) -> MutexGuard<'_, Contents> {
        self.contents.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// What a process needs in its environment to come here.
    #[must_use]
    pub fn environment(&self) -> Vec<(&'static str, std::ffi::OsString)> {
        let endpoint = format!("http://{}", self.addr);
        vec![
            ("AWS_ENDPOINT", endpoint.into()),
            ("AWS_ACCESS_KEY_ID", KEY_ID.into()),
            ("AWS_SECRET_ACCESS_KEY", SECRET.into()),
        ]
    }
}
