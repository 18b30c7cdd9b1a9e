//! File storage, for operators.
//!
//! Owns: `/admin/files`: reading and writing parts for backups and restores, and listing and deleting orphans.
//! Must not know: where backups are stored, or what makes an object an orphan.
//! Invariants: nothing is deleted while a backup is being restored, or while another running cluster uses the same storage.

pub(super) mod cold_history;

use super::AdminContext;
use super::accounts::body;
use super::answer::{Asked, Problem, cursor, json};
use super::auth::Named;
use super::routes::Route;
use axum::Json;
use axum::body::Bytes;
use axum::extract::rejection::JsonRejection;
use axum::extract::{DefaultBodyLimit, RawPathParams, State};
use axum::http::{StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use futures_util::{StreamExt, TryStreamExt, stream};
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_base::auth::Role;
use messenger_base::operator_api::{
    FILES_PER_REQUEST, FileParts, MissingFiles, MissingFilesRequest, OrphanDeletion, OrphanPage, OrphanRow,
    OrphansDeleted, ReferencedFile, ReferencedFiles,
};
use messenger_erased::Opaque;
use messenger_gateway::routing::{get, post};
use messenger_proto::asset::{ASSET_PART, AssetId, KeptAsset};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::Millis;
use messenger_storage::media::Media;
use messenger_storage::stored_files::{self, FileCursor, Orphan};

pub(super) const ROUTES: &[Route] = &[
    Route { path: "/admin/files", methods: || get(referenced), role: Role::Full, recorded: true },
    Route {
        path: "/admin/files/{asset_id}/parts/{part}",
        methods: || get(read_part).merge(post(write_part)).layer(DefaultBodyLimit::max(ASSET_PART as usize)),
        role: Role::Full,
        recorded: true,
    },
    Route {
        path: "/admin/files/missing",
        methods: || post(missing).layer(DefaultBodyLimit::max(PART_LISTS_MAX)),
        role: Role::Full,
        recorded: true,
    },
    Route { path: "/admin/files/orphans", methods: || get(orphans), role: Role::Full, recorded: true },
    Route { path: "/admin/files/orphans/delete", methods: || post(delete), role: Role::Full, recorded: true },
];

/// Enough bytes for the parts of [`FILES_PER_REQUEST`] files of the maximum size.
const PART_LISTS_MAX: usize = 20 << 20;
/// Files that are looked for concurrently.
const CONCURRENCY: usize = 16;

fn conflict(detail: impl Into<String>) -> Problem {
    ApiError::new(ErrorCode::Conflict, detail.into()).into()
}

fn media(context: &AdminContext) -> Result<&Media, Problem> {
    context.media.as_ref().ok_or_else(|| conflict("This node has no file storage: add [media] to its configuration."))
}

fn file_id(text: &str) -> Result<AssetId, Problem> {
    Ok(text.parse().map_err(|_| ApiError::field("asset_id", "must be a file id"))?)
}

fn part_of(params: &RawPathParams) -> Result<(AssetId, u64), Problem> {
    let param = |name: &str| params.iter().find(|(param, _)| *param == name).map_or("", |(_, text)| text);
    let part = u64::from_str_radix(param("part"), 16).map_err(|_| ApiError::field("part", "must be hexadecimal"))?;
    Ok((file_id(param("asset_id"))?, part))
}

fn check_count(files: usize) -> Result<(), Problem> {
    if files > FILES_PER_REQUEST {
        return Err(ApiError::field("files", "must have at most 100 entries").into());
    }
    Ok(())
}

fn file_cursor(text: &str) -> Option<FileCursor> {
    let (shard, after) = text.split_once('.')?;
    Some((shard.parse().ok()?, if after.is_empty() { None } else { Some(after.parse().ok()?) }))
}

/// `GET /admin/files`
async fn referenced(State(context): State<Opaque<AdminContext>>, _: Named, uri: Uri) -> Result<Response, Problem> {
    let mut asked = Asked::of(&uri)?;
    let from = asked.take("cursor", "must be the next_cursor of a response", file_cursor);
    asked.finish()?;
    let (files, next) = stored_files::referenced(&context.router, from.unwrap_or_default()).await?;
    let file = |KeptAsset { id, asset }: KeptAsset| ReferencedFile {
        sha256: asset.sha256.as_deref().unwrap_or_default().to_vec(),
        stored: FileParts { id: id.to_string(), size: asset.size, parts: asset.parts },
    };
    let next_cursor =
        next.map(|(shard, after)| format!("{shard}.{}", after.map(|id| id.to_string()).unwrap_or_default()));
    json(&ReferencedFiles { files: files.into_iter().map(file).collect(), next_cursor })
}

/// `GET /admin/files/{asset_id}/parts/{part}`
async fn read_part(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
) -> Result<Response, Problem> {
    let (file, part) = part_of(&params)?;
    let bytes = media(&context)?.export_part(file, part).await?;
    let bytes = bytes.ok_or_else(|| ApiError::new(ErrorCode::NotFound, "The part does not exist."))?;
    let headers = [(header::CONTENT_TYPE, "application/octet-stream"), (header::CACHE_CONTROL, "no-store")];
    Ok((headers, bytes).into_response())
}

/// `POST /admin/files/{asset_id}/parts/{part}`
async fn write_part(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let (file, part) = part_of(&params)?;
    media(&context)?.import_part(file, part, bytes).await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

/// `POST /admin/files/missing`
async fn missing(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    request: Result<Json<MissingFilesRequest>, JsonRejection>,
) -> Result<Response, Problem> {
    let (MissingFilesRequest { files }, media) = (body(request)?, media(&context)?);
    check_count(files.len())?;
    // A restore can copy a file before the rows that reference it.
    let is_restoring = context.meta.record(AdminContext::deadline()).await?.restore.is_some();
    let router = (!is_restoring).then_some(&context.router);
    let checks = stream::iter(files).map(|FileParts { id, parts, size }| async move {
        Ok::<_, Problem>(stored_files::missing_part(router, media, file_id(&id)?, &parts, size).await?)
    });
    let missing_parts = checks.buffered(CONCURRENCY).try_collect().await?;
    json(&MissingFiles { missing_parts })
}

/// Evidence that files which this cluster does not reference may belong to another cluster.
struct Sharing {
    reason: String,
    /// Whether the other cluster may still be running.
    is_active: bool,
}

async fn sharing(context: &AdminContext) -> Result<Option<Sharing>, Problem> {
    let record = context.meta.record(AdminContext::deadline()).await?;
    if record.restore.is_some() {
        return Err(conflict("The cluster is restoring a backup, so it does not know all of its files yet."));
    }
    let claims = media(context)?.other_claims(&record).await?;
    if let Some(claim) = claims.into_iter().max_by_key(|claim| claim.renewed) {
        let at = Rfc3339(claim.renewed);
        let reason = format!("another cluster used this file storage at {at} (see clusters/{})", claim.name);
        return Ok(Some(Sharing { reason, is_active: claim.is_active(context.now()) }));
    }
    // Earlier releases write no claims.
    let reason = "this cluster was restored from a backup, and the original cluster may use the same file storage";
    Ok(record.restored.map(|_| Sharing { reason: reason.to_owned(), is_active: false }))
}

fn cutoff(context: &AdminContext, older_than_seconds: u64) -> Millis {
    Millis(context.now().0.saturating_sub(older_than_seconds.saturating_mul(1_000)))
}

fn row(Orphan { file, file_exists, objects }: Orphan) -> OrphanRow {
    OrphanRow {
        id: file.to_string(),
        file_exists,
        objects: objects.len() as u64,
        bytes: objects.iter().map(|object| object.bytes).sum(),
        modified_at: Rfc3339(objects.iter().map(|object| object.modified).max().unwrap_or(Millis(0))),
    }
}

/// `GET /admin/files/orphans`
async fn orphans(State(context): State<Opaque<AdminContext>>, _: Named, uri: Uri) -> Result<Response, Problem> {
    let mut asked = Asked::of(&uri)?;
    let age = asked.take("older_than_seconds", "must be a single integer", |text| text.parse().ok());
    let after: Option<String> = asked.cursor();
    asked.finish()?;
    let after = after.as_deref().map(file_id).transpose()?;
    let shared = sharing(&context).await?.map(|sharing| sharing.reason);
    let before = cutoff(&context, age.unwrap_or(0));
    let page = stored_files::scan(&context.router, media(&context)?, after, before).await?;
    let next_cursor = page.next.map(|file| cursor(&file.to_string()));
    json(&OrphanPage {
        orphans: page.orphans.into_iter().map(row).collect(),
        checked: page.checked,
        shared,
        next_cursor,
    })
}

/// `POST /admin/files/orphans/delete`
async fn delete(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    request: Result<Json<OrphanDeletion>, JsonRejection>,
) -> Result<Response, Problem> {
    let OrphanDeletion { files, older_than_seconds, exclusive } = body(request)?;
    check_count(files.len())?;
    let files: Vec<AssetId> = files.iter().map(|id| file_id(id)).collect::<Result<_, _>>()?;
    media(&context)?.check_restore_confirmed()?;
    match sharing(&context).await? {
        Some(Sharing { reason, is_active: true }) => {
            return Err(conflict(format!(
                "Cannot delete orphans: {reason}. Deletion is possible 3 hours after that cluster has stopped."
            )));
        }
        Some(Sharing { reason, .. }) if !exclusive => {
            return Err(conflict(format!(
                "Cannot delete orphans: {reason}. If no other cluster needs these files, add --exclusive."
            )));
        }
        _ => {}
    }
    let before = cutoff(&context, older_than_seconds);
    let deleted = stored_files::delete_orphans(&context.router, media(&context)?, files, before).await?;
    json(&OrphansDeleted { deleted: deleted.into_iter().map(row).collect() })
}
