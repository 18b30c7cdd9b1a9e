//! Routes for the content that a legal hold preserves.
//!
//! Owns: `/v1/admin/legal-holds/{id}/messages` and `/v1/admin/legal-holds/{id}/files/{id}`, and their JSON.
//! Must not know: when content is preserved or erased.
//! Invariants: only server admins are admitted. No response may be cached, so every read has an audit record.

use super::admin::{ADMIN_READ, Admin};
use crate::GatewayState;
use crate::parse::cursor::{CursorSeal, List, NextCursor, invalid_cursor};
use crate::parse::extract::{AssetPath, Params, ThreadPath};
use crate::routes::files::assets::download::send_file;
use crate::routes::operation::{CURSOR, Operation, PAGE_SIZE, UNCHANGED, bare, success};
use crate::routes::respond::json;
use crate::routing::on;
use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue, StatusCode, Uri, header};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_base::api::view::{AuthorView, Base64, Ciphertext, KindView, MessageView};
use messenger_proto::envelope::Envelope;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{DeviceId, UserId};
use messenger_proto::model::DeletionReason;
use messenger_proto::preserved::{PreservedVersion, PreservedVersionsQuery, VersionPosition};
use messenger_proto::wire::Wire;
use messenger_service::files::assets;
use messenger_service::moderation::retention;
use schemars::JsonSchema;
use serde::Serialize;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/admin/legal-holds/{thread_id}/messages",
        handler: |method| on(method, list),
        id: "listPreservedMessages",
        summary: "List preserved messages",
        about: "Returns every version that was replaced or deleted in the messages that changed during the thread's \
            legal hold. The oldest message is first, and each message's versions are in order.",
        query: &[PAGE_SIZE, CURSOR],
        successes: &[success::<Page>(200, "A page of versions.")],
        errors: &[E::Forbidden, E::NotFound, E::InvalidCursor],
        ..ADMIN_READ
    },
    Operation {
        path: "/v1/admin/legal-holds/{thread_id}/files/{asset_id}",
        handler: |method| on(method, download),
        id: "downloadPreservedFile",
        summary: "Download a preserved file",
        about: "Returns an attachment of a preserved message, as `downloadAsset` does.",
        successes: &[bare(200, "The file."), bare(206, "The requested range of the file."), UNCHANGED],
        errors: &[
            E::Forbidden,
            E::NotFound,
            E::FileMissing,
            E::RangeNotSatisfiable,
            E::StorageUnavailable,
            E::AssetProcessing,
            E::MetadataNotRemoved,
        ],
        ..ADMIN_READ
    },
];

/// A page of preserved versions.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "PreservedMessagePage")]
struct Page<'a> {
    versions: Vec<VersionView<'a>>,
    next_cursor: NextCursor,
}

/// One version of a message, as it was before it was replaced or deleted.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "PreservedMessage")]
struct VersionView<'a> {
    message: MessageView<'a>,
    author: AuthorView,
    /// 0 for the original, and one more for each edit.
    version: u32,
    /// The reason for the edit that wrote this version.
    edit_reason: Option<&'a str>,
    /// When this version was replaced or deleted.
    removed_at: Rfc3339,
    /// `edit`, or the reason for the deletion: `sender`, `moderator` or `expired`.
    removal_reason: &'static str,
    /// The ciphertexts for individual devices, if the message was sent with `envelopes`.
    envelopes: Vec<EnvelopeView<'a>>,
}

/// The ciphertext that one device was sent.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "PreservedEnvelope")]
struct EnvelopeView<'a> {
    user_id: &'a UserId,
    device_id: &'a DeviceId,
    ciphertext: Ciphertext<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "KindView")]
    envelope_type: Option<KindView<'a>>,
}

impl<'a> VersionView<'a> {
    fn of(version: &'a PreservedVersion) -> Self {
        let envelope = |envelope: &'a Envelope| EnvelopeView {
            user_id: &envelope.user,
            device_id: &envelope.device,
            ciphertext: Ciphertext(Base64(&envelope.ciphertext)),
            envelope_type: envelope.kind.as_ref().map(KindView),
        };
        Self {
            message: MessageView::of(&version.message),
            author: AuthorView::of(&version.message),
            version: version.number,
            edit_reason: version.edit_reason.as_deref(),
            removed_at: Rfc3339(version.removed_at),
            removal_reason: version.deletion.map_or("edit", DeletionReason::as_str),
            envelopes: version.envelopes.iter().map(envelope).collect(),
        }
    }
}

pub(super) fn uncached(mut response: Response) -> Response {
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

/// `GET /v1/admin/legal-holds/{id}/messages`
async fn list(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    path: ThreadPath,
    uri: Uri,
) -> Result<Response, ApiError> {
    let (thread, mut params) = (path.id()?, Params::of(&uri)?);
    let limit = params.page_size();
    let cursor = params.take("cursor", |text| Ok(text.to_owned()));
    params.finish()?;
    let seal = CursorSeal::new(&state.secret()?, &staff.who.user, List::Preserved(thread));
    let position = |cursor: String| VersionPosition::from_wire(&seal.open(&cursor)?).map_err(|_| invalid_cursor());
    let (actor, after) = (state.actor(&staff.who), cursor.map(position).transpose()?);
    let query = PreservedVersionsQuery { thread, after, limit, viewer: actor.tenant_viewer() };
    let found = retention::preserved(actor, query).await?;
    staff.note(format!("versions={}", found.versions.len()));
    let size = 128 + found.versions.iter().map(|version| 256 + MessageView::size_hint(&version.message)).sum::<usize>();
    let next_cursor = NextCursor(found.next.map(|position| seal.seal(&position.to_wire())));
    let page = Page { versions: found.versions.iter().map(VersionView::of).collect(), next_cursor };
    json(&state, StatusCode::OK, &page, size).map(uncached)
}

/// `GET /v1/admin/legal-holds/{id}/files/{id}`
async fn download(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    thread: ThreadPath,
    asset: AssetPath,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let (thread, asset) = (thread.id()?, asset.id()?);
    staff.note(format!("file={asset}"));
    let file = assets::find_preserved(state.actor(&staff.who), state.media()?, thread, asset).await?;
    send_file(&state, &staff.who, &file, &headers).await.map(uncached)
}
