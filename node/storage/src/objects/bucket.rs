//! A bucket of an S3-compatible service.
//!
//! Owns: the retry schedule, and whether writes have a checksum header.
//! Must not know: where the settings come from.
//! Invariants: Object Lock requires the header and some services reject it, so a rejected write is repeated in the other form.

use super::transport::Connector;
use super::{Kept, Purpose, is_rejected};
use futures_util::stream::BoxStream;
use object_store::aws::{AmazonS3, AmazonS3Builder, AmazonS3ConfigKey, Checksum};
use object_store::path::Path as Location;
use object_store::{
    BackoffConfig, CopyOptions, GetOptions, GetResult, ListResult, MultipartUpload, ObjectMeta, ObjectStore,
    PutMultipartOptions, PutOptions, PutPayload, PutResult, Result, RetryConfig,
};
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

const FIRST_BACKOFF: Duration = Duration::from_millis(100);
const LONGEST_BACKOFF: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub(super) struct Bucket {
    pub(super) configured: AmazonS3,
    with_checksum: AmazonS3,
    prefers_checksum: AtomicBool,
}

impl Bucket {
    pub(super) fn open(builder: AmazonS3Builder, kept: Kept) -> Result<Self> {
        // This fails only if the same provider is already installed.
        let _ = rustls::crypto::ring::default_provider().install_default();
        let max_backoff = (kept.patience / 10).clamp(FIRST_BACKOFF, LONGEST_BACKOFF);
        let retry = RetryConfig {
            // Each delay is random, up to `base` times the previous one. With the default of 2, most delays stay short.
            backoff: BackoffConfig { init_backoff: FIRST_BACKOFF, max_backoff, base: 4.0 },
            // The time limit is always reached first.
            max_retries: (kept.patience.as_millis() / FIRST_BACKOFF.as_millis()) as usize,
            retry_timeout: kept.patience,
        };
        let builder = builder.with_retry(retry).with_http_connector(Connector::new(kept.patience));
        let configured = builder.clone().build()?;
        let with_checksum = if builder.get_config_value(&AmazonS3ConfigKey::Checksum).is_some() {
            configured.clone()
        } else {
            let credentials = Arc::clone(configured.credentials());
            builder.with_credentials(credentials).with_checksum_algorithm(Checksum::SHA256).build()?
        };
        Ok(Self { configured, with_checksum, prefers_checksum: AtomicBool::new(kept.purpose == Purpose::Backups) })
    }

    fn client(&self, with_checksum: bool) -> &AmazonS3 {
        if with_checksum { &self.with_checksum } else { &self.configured }
    }

    fn preferred(&self) -> &AmazonS3 {
        self.client(self.prefers_checksum.load(Ordering::Relaxed))
    }
}

impl fmt::Display for Bucket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.configured.fmt(f)
    }
}

#[async_trait::async_trait]
impl ObjectStore for Bucket {
    async fn put_opts(&self, location: &Location, payload: PutPayload, options: PutOptions) -> Result<PutResult> {
        let with_checksum = self.prefers_checksum.load(Ordering::Relaxed);
        let first = self.client(with_checksum).put_opts(location, payload.clone(), options.clone()).await;
        if !first.as_ref().is_err_and(is_rejected) {
            return first;
        }
        let second = self.client(!with_checksum).put_opts(location, payload, options).await;
        if second.is_ok() {
            self.prefers_checksum.store(!with_checksum, Ordering::Relaxed);
        }
        if second.as_ref().is_err_and(is_rejected) { first } else { second }
    }

    async fn put_multipart_opts(
        &self,
        location: &Location,
        options: PutMultipartOptions,
    ) -> Result<Box<dyn MultipartUpload>> {
        self.preferred().put_multipart_opts(location, options).await
    }

    async fn get_opts(&self, location: &Location, options: GetOptions) -> Result<GetResult> {
        self.preferred().get_opts(location, options).await
    }

    fn delete_stream(&self, locations: BoxStream<'static, Result<Location>>) -> BoxStream<'static, Result<Location>> {
        self.preferred().delete_stream(locations)
    }

    fn list(&self, prefix: Option<&Location>) -> BoxStream<'static, Result<ObjectMeta>> {
        self.preferred().list(prefix)
    }

    fn list_with_offset(&self, prefix: Option<&Location>, offset: &Location) -> BoxStream<'static, Result<ObjectMeta>> {
        self.preferred().list_with_offset(prefix, offset)
    }

    async fn list_with_delimiter(&self, prefix: Option<&Location>) -> Result<ListResult> {
        self.preferred().list_with_delimiter(prefix).await
    }

    async fn copy_opts(&self, from: &Location, to: &Location, options: CopyOptions) -> Result<()> {
        self.preferred().copy_opts(from, to, options).await
    }
}

#[cfg(test)]
mod tests {
    use super::super::is_unreadable;
    use super::*;
    use axum::Router;
    use axum::routing::any;
    use bytes::Bytes;
    use http::{StatusCode, Uri};
    use object_store::{ClientOptions, ObjectStoreExt};
    use std::sync::atomic::AtomicU32;

    async fn bucket(service: Router, options: ClientOptions) -> Bucket {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let builder = AmazonS3Builder::new()
            .with_endpoint(format!("http://{}", listener.local_addr().unwrap()))
            .with_client_options(options.with_allow_http(true).with_timeout_disabled().with_connect_timeout_disabled())
            .with_bucket_name("b")
            .with_access_key_id("key")
            .with_secret_access_key("secret");
        tokio::spawn(axum::serve(listener, service).into_future());
        Bucket::open(builder, Kept { purpose: Purpose::Backups, tidy: false, patience: Duration::from_mins(3) })
            .unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn retries_are_limited_by_time_and_not_by_count() {
        static REQUESTS: AtomicU32 = AtomicU32::new(0);
        let respond = |_: Bytes| async {
            let is_down = REQUESTS.fetch_add(1, Ordering::Relaxed) < 30;
            (if is_down { StatusCode::SERVICE_UNAVAILABLE } else { StatusCode::OK }, [("etag", "1")])
        };
        let store = bucket(Router::new().fallback(any(respond)), ClientOptions::new()).await;
        store.put(&"object".into(), "content".into()).await.unwrap();
    }

    #[tokio::test]
    async fn the_read_timeout_does_not_cover_an_upload() {
        const READ_TIMEOUT: Duration = Duration::from_millis(20);
        let respond = |body: Bytes| async move {
            tokio::time::sleep(READ_TIMEOUT * 5).await;
            [("etag", body.len().to_string())]
        };
        let store =
            bucket(Router::new().fallback(any(respond)), ClientOptions::new().with_read_timeout(READ_TIMEOUT)).await;
        let written = store.put(&"object".into(), vec![0; 1_000_000].into()).await.unwrap();
        assert_eq!(written.e_tag.as_deref(), Some("1000000"));
    }

    #[tokio::test]
    async fn an_archived_object_is_unreadable_but_bad_credentials_are_not() {
        let respond = |uri: Uri| async move {
            let code = if uri.path().ends_with("archived") { "InvalidObjectState" } else { "AccessDenied" };
            (StatusCode::FORBIDDEN, format!("<Error><Code>{code}</Code></Error>"))
        };
        let store = bucket(Router::new().fallback(any(respond)), ClientOptions::new()).await;
        assert!(is_unreadable(&store.get(&"archived".into()).await.unwrap_err()));
        assert!(!is_unreadable(&store.get(&"other".into()).await.unwrap_err()));
    }
}
