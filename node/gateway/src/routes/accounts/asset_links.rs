//! The Digital Asset Links file, which Android reads before an app may use a domain's passkeys.
//!
//! Owns: `GET /.well-known/assetlinks.json`.
//! Must not know: how a passkey is verified.

use crate::GatewayState;
use crate::routes::operation::{OPEN, Operation, success};
use crate::routes::respond::json;
use crate::routing::on;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_proto::error::{ErrorCode, Refusal};
use schemars::JsonSchema;
use serde::Serialize;

const RELATIONS: [&str; 2] =
    ["delegate_permission/common.handle_all_urls", "delegate_permission/common.get_login_creds"];

pub(crate) const OPERATIONS: &[Operation] = &[Operation {
    path: "/.well-known/assetlinks.json",
    handler: |method| on(method, list),
    id: "listAssetLinks",
    tag: "accounts",
    summary: "List the Android apps that may use passkeys",
    successes: &[success::<AssetLinks>(200, "One statement for each configured app.")],
    errors: &[ErrorCode::NotFound],
    ..OPEN
}];

/// A list of Digital Asset Links statements.
#[derive(Serialize, JsonSchema)]
struct AssetLinks(Vec<AssetLink>);

/// The permissions that this domain grants to an app.
#[derive(Serialize, JsonSchema)]
struct AssetLink {
    relation: [&'static str; 2],
    target: AndroidApp,
}

/// An Android app and its signing certificates.
#[derive(Serialize, JsonSchema)]
struct AndroidApp {
    /// Always `android_app`.
    namespace: &'static str,
    package_name: String,
    sha256_cert_fingerprints: Vec<String>,
}

/// `GET /.well-known/assetlinks.json`
async fn list(State(state): State<GatewayState>) -> Result<Response, ApiError> {
    let accounts = state.accounts().ok().map(|context| context.accounts);
    let config = accounts.map(|accounts| &accounts.config().two_factor);
    let Some(config) = config.filter(|config| !config.android_packages.is_empty()) else {
        let detail = "No Android app is configured (accounts.two_factor.android_packages).";
        return Err(Refusal::new(ErrorCode::NotFound, detail).into());
    };
    let fingerprints = config.android_fingerprints();
    let links = config.android_packages.iter().cloned().map(|package_name| AssetLink {
        relation: RELATIONS,
        target: AndroidApp { namespace: "android_app", package_name, sha256_cert_fingerprints: fingerprints.clone() },
    });
    json(&state, StatusCode::OK, &AssetLinks(links.collect()), 512)
}
