//! Routes for custom emoji.
//!
//! Owns: `/v1/emoji`, which every signed-in caller can read, and `/v1/admin/emoji`.
//! Must not know: image formats, or how emoji are stored.
//! Invariants: an image is served with the type that was detected at upload, and with headers that prevent its execution.

use crate::GatewayState;
use crate::parse::body::read_body;
use crate::parse::extract::Caller;
use crate::parse::read::request;
use crate::parse::values::Blob;
use crate::routes::moderation::admin::values::PathParams;
use crate::routes::moderation::admin::{ADMIN_WRITE, Admin};
use crate::routes::operation::{DONE, Operation, PROGRAM_READ, UNCHANGED, Verb, bare, body, parameter, success};
use crate::routes::respond::{json_tagged, no_content};
use crate::routing::on;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, Uri, header};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_proto::custom_emoji::{CUSTOM_EMOJI_MAX, CustomEmoji, EMOJI_IMAGE_BYTES_MAX, emoji_name};
use messenger_proto::error::ErrorCode as E;
use messenger_proto::private_data::DataName;
use messenger_service::moderation::administration;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json as example;
use xxhash_rust::xxh3::xxh3_64;

/// A PNG image of one pixel.
const EXAMPLE_IMAGE: &str =
    "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mP8z8DwHwAFBQIAX8jx0gAAAABJRU5ErkJggg==";

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/emoji",
        handler: |method| on(method, list),
        id: "listCustomEmoji",
        tag: "assets",
        summary: "List custom emoji",
        about: "Write `:name:` in a message or as a reaction to use one. Clients show an unknown name as text.",
        successes: &[success::<EmojiList>(200, "All custom emoji, sorted by name."), UNCHANGED],
        ..PROGRAM_READ
    },
    Operation {
        path: "/v1/emoji/{emoji_name}",
        handler: |method| on(method, image),
        id: "downloadCustomEmoji",
        tag: "assets",
        summary: "Download the image of a custom emoji",
        query: &[parameter::<String>("v", "The version in the emoji's `url`. With it, the response can be cached.")],
        successes: &[bare(200, "A PNG, GIF, WebP or JPEG image.")],
        errors: &[E::NotFound],
        ..PROGRAM_READ
    },
    Operation {
        verb: Verb::Put,
        path: "/v1/admin/emoji/{emoji_name}",
        handler: |method| on(method, put),
        id: "putCustomEmoji",
        summary: "Add or replace a custom emoji",
        body: body::<EmojiUpload>(|| example!({ "image": EXAMPLE_IMAGE })),
        successes: DONE,
        errors: &[E::Forbidden, E::QuotaExceeded],
        ..ADMIN_WRITE
    },
    Operation {
        verb: Verb::Delete,
        path: "/v1/admin/emoji/{emoji_name}",
        handler: |method| on(method, delete),
        id: "deleteCustomEmoji",
        summary: "Delete a custom emoji",
        about: "Messages and reactions that use it then show its name.",
        successes: DONE,
        ..ADMIN_WRITE
    },
];

request! {
    /// The image of a custom emoji.
    #[schemars(rename = "CustomEmojiUpload")]
    struct EmojiUpload {
        /// A PNG, GIF, WebP or JPEG image of up to 128 KiB and 512 by 512 pixels. Its metadata is removed.
        image: Blob<EMOJI_IMAGE_BYTES_MAX>,
    }
}

/// The custom emoji of the cluster or, in a tenant, of that tenant.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "CustomEmojiList")]
struct EmojiList {
    #[schemars(length(max = CUSTOM_EMOJI_MAX))]
    emoji: Vec<EmojiView>,
}

/// A custom emoji.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "CustomEmoji")]
struct EmojiView {
    /// The name, without colons.
    name: String,
    /// The path of the image. It changes when the image is replaced.
    url: String,
    content_type: String,
    /// The size of the image, in bytes.
    size: u64,
    created_at: Rfc3339,
}

impl EmojiView {
    fn of(CustomEmoji { name, content_type, size, version, created_at }: CustomEmoji) -> Self {
        let name = name.as_str().to_owned();
        Self {
            url: format!("/v1/emoji/{name}?v={version:x}"),
            name,
            content_type,
            size,
            created_at: Rfc3339(created_at),
        }
    }
}

fn name_in(path: &PathParams) -> Result<DataName, ApiError> {
    path.get("emoji_name", "must be 2-32 characters from a-z 0-9 _ -", emoji_name)
}

/// `GET /v1/emoji`
async fn list(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let emoji: Vec<_> = administration::emoji(state.actor(&who)).await?.into_iter().map(EmojiView::of).collect();
    let size = 16 + 192 * emoji.len();
    json_tagged(&state, &headers, &EmojiList { emoji }, size)
}

/// `GET /v1/emoji/{emoji_name}`
async fn image(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: PathParams,
    uri: Uri,
) -> Result<Response, ApiError> {
    let found = administration::emoji_image(state.actor(&who), name_in(&path)?).await?;
    let is_current = uri.query() == Some(format!("v={:x}", xxh3_64(&found.bytes)).as_str());
    let (bytes, holding) = state.in_flight().answer(found.bytes.to_vec())?;
    let mut response = Response::new(Body::from(bytes));
    if let Some(holding) = holding {
        response.extensions_mut().insert(holding);
    }
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_str(&found.content_type).map_err(ApiError::internal)?);
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(header::CONTENT_SECURITY_POLICY, HeaderValue::from_static("default-src 'none'; sandbox"));
    if is_current {
        headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("private, max-age=31536000, immutable"));
    }
    Ok(response)
}

/// `PUT /v1/admin/emoji/{emoji_name}`
async fn put(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    path: PathParams,
    request: Request,
) -> Result<Response, ApiError> {
    let name = name_in(&path)?;
    staff.note(format!("emoji={}", name.as_str()));
    let EmojiUpload { image: Blob(upload) } = read_body(&state, request).await?;
    administration::set_emoji(state.actor(&staff.who), name, Some(&upload[..])).await?;
    Ok(no_content())
}

/// `DELETE /v1/admin/emoji/{emoji_name}`
async fn delete(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    path: PathParams,
) -> Result<Response, ApiError> {
    let name = name_in(&path)?;
    staff.note(format!("emoji={}", name.as_str()));
    administration::set_emoji(state.actor(&staff.who), name, None).await?;
    Ok(no_content())
}
