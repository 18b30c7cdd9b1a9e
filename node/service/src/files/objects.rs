//! Places for objects: a directory, or a bucket of an S3-compatible service.
//!
//! Owns: what the name of a place means, and the way there.
//! Must not know: what is kept there.
//! Invariants: an object is there whole or not at all; credentials come from the environment and appear in nothing that is shown.

use messenger_base::files;
use messenger_base::variables;
use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey};
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpService, ReqwestConnector,
};
use object_store::local::LocalFileSystem;
use object_store::prefix::PrefixStore;
use object_store::{ClientConfigKey, ClientOptions, ObjectStore, RetryConfig};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// A place that can't be used, and why.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Unusable(pub String);

/// What is kept at a place, and how.
#[derive(Debug, Clone, Copy)]
pub struct Kept {
    /// What messages call it: `backups`.
    pub name: &'static str,
    /// Whether a directory goes with its last object.
    pub tidy: bool,
    /// How long a request to a service is tried again.
    pub patience: Duration,
}

/// A bucket and what all names in it begin with.
#[must_use]
pub fn bucket_of(place: &str) -> Option<(&str, &str)> {
    let rest = place.strip_prefix("s3://")?;
    Some(rest.split_once('/').unwrap_or((rest, "")))
}

/// Whether a place that is no bucket was meant to be something like it.
#[must_use]
pub fn is_url(place: &str) -> bool {
    place.split_once(":/").is_some_and(|(scheme, _)| scheme.chars().all(|letter| letter.is_ascii_alphanumeric()))
}

/// Creates HTTP clients that fail at once on status 501. The library would retry it like a temporary server error.
#[derive(Debug)]
struct Connector;

impl HttpConnector for Connector {
    fn connect(&self, options: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(NoRetryOn501(ReqwestConnector::default().connect(options)?)))
    }
}

#[derive(Debug)]
struct NoRetryOn501(HttpClient);

#[async_trait::async_trait]
impl HttpService for NoRetryOn501 {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let response = self.0.execute(request).await?;
        if response.status() == http::StatusCode::NOT_IMPLEMENTED {
            let cause = Unusable("the service does not support this request (501 Not Implemented)".into());
            // Errors of this kind are not retried.
            return Err(HttpError::new(HttpErrorKind::Unknown, cause));
        }
        Ok(response)
    }
}

/// A store as the variables `AWS_*` describe it.
fn of_variables() -> AmazonS3Builder {
    let names = std::env::vars_os().filter_map(|(name, _)| name.into_string().ok());
    let settings = names.filter(|name| name.starts_with("AWS_")).filter_map(|name| {
        let key = name.to_ascii_lowercase().parse::<AmazonS3ConfigKey>().ok()?;
        Some((key, variables::value(&name)?))
    });
    // By default a request must have ended after 30 seconds, which a slow reader of its answer does not keep to.
    let client = |key, value| (AmazonS3ConfigKey::Client(key), String::from(value));
    let waits = [client(ClientConfigKey::Timeout, "1 day"), client(ClientConfigKey::ReadTimeout, "30 seconds")];
    let settings = waits.into_iter().chain(settings);
    // Some services lack `DeleteObjects`, which the library uses even for a single object. All of them have `DeleteObject`.
    let defaults = AmazonS3Builder::new().with_disable_bulk_delete(true).with_http_connector(Connector);
    settings.fold(defaults, |store, (key, value)| store.with_config(key, value))
}

fn bucket(place: &str, bucket: &str, prefix: &str, patience: Duration) -> Result<Arc<dyn ObjectStore>, Unusable> {
    // Whoever came first: it is the same one.
    let _ = rustls::crypto::ring::default_provider().install_default();
    let unusable = |error: object_store::Error| Unusable(format!("{place}: {error}"));
    let retry = RetryConfig { retry_timeout: patience, ..RetryConfig::default() };
    let builder = of_variables().with_bucket_name(bucket).with_retry(retry);
    let endpoint = builder.get_config_value(&AmazonS3ConfigKey::Endpoint);
    // Who names such an endpoint wants it.
    let plain = endpoint.is_some_and(|endpoint| endpoint.starts_with("http://"));
    let store = if plain { builder.with_allow_http(true) } else { builder }.build().map_err(unusable)?;
    Ok(Arc::new(PrefixStore::new(store, prefix.trim_matches('/'))))
}

/// The place of a name: `s3://BUCKET/PREFIX`, or a directory that is there.
///
/// # Errors
/// [`Unusable`].
pub fn open(place: &str, kept: Kept) -> Result<Arc<dyn ObjectStore>, Unusable> {
    let Kept { name, tidy, patience } = kept;
    if let Some((called, prefix)) = bucket_of(place) {
        return bucket(place, called, prefix, patience);
    }
    if is_url(place) {
        return Err(Unusable(format!("{place}: {name} must be stored in a directory or in s3://BUCKET/PREFIX")));
    }
    if !Path::new(place).is_dir() {
        return Err(Unusable(format!("{place}, the location of {name}, does not exist or is not a directory")));
    }
    let store = LocalFileSystem::new_with_prefix(place).map_err(|error| Unusable(format!("{place}: {error}")))?;
    Ok(Arc::new(store.with_fsync(true).with_automatic_cleanup(tidy)))
}

/// The same, and the directory is made if need be.
///
/// # Errors
/// [`Unusable`].
pub fn make(place: &str, kept: Kept) -> Result<Arc<dyn ObjectStore>, Unusable> {
    if bucket_of(place).is_none() && !is_url(place) {
        let unusable = |why: String| Unusable(format!("{place}: {why}"));
        let path = files::path(place.into()).map_err(|error| unusable(error.to_string()))?;
        std::fs::create_dir_all(path).map_err(|error| unusable(error.to_string()))?;
    }
    open(place, kept)
}
