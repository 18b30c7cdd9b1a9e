//! Uploads to a signed URL, for Slack's libraries, which send a file without a token.
//!
//! Owns: the ticket in the URL, and receiving the file as a body or as a part of a form.
//! Must not know: Slack's methods.
//! Invariants: a ticket allows only the content of one file, and ends with the API key that requested it. It is in the query string,
//! which is never logged. A file is stored whole or not at all, so a request can be repeated.

use super::WITHIN;
use super::about::About;
use crate::GatewayState;
use crate::middleware::audited::Gathered;
use crate::parse::cursor::{CursorSeal, List};
use crate::parse::extract::Params;
use axum::extract::multipart::MultipartError;
use axum::extract::{DefaultBodyLimit, FromRequest, Multipart, Request};
use axum::http::header;
use bytes::Bytes;
use futures_util::{Stream, TryStreamExt};
use messenger_admission::rates::Class;
use messenger_base::api::error::ApiError;
use messenger_base::auth::{AuthError, Holder, Identity, KeyMark, Scopes};
use messenger_proto::accounts::ServerRole;
use messenger_proto::asset::{AssetId, KeptAsset};
use messenger_proto::error::{ErrorCode as E, Refusal};
use messenger_proto::ids::{DeviceId, Millis, UserId};
use messenger_service::access::revocations::Decides;
use messenger_service::files::assets::{self, Check, Ended, Upload};
use std::sync::Arc;
use tokio::time::timeout;

/// The path of signed upload URLs.
pub const UPLOAD_PATH: &str = "/slack/upload";

/// The time within which an upload must start.
const TICKET_MS: u64 = 10 * 60 * 1_000;
/// The bytes that a form can have in addition to its file.
const FORM_OVERHEAD: u64 = 64 * 1024;

/// Starts an upload of up to `size` bytes for the holder of an API key. Returns the file's id, and the path and query of its URL.
///
/// # Errors
/// The file is too large or exceeds the quota, or the cluster stores no files.
pub async fn begin_upload(
    state: &GatewayState,
    owner: &Identity,
    name: &str,
    size: u64,
) -> Result<(AssetId, String), ApiError> {
    let seal = CursorSeal::new(&state.ticket_keys()?.current, &owner.user, List::UploadTicket);
    let about = About::default().typed(super::about::UNKNOWN).named(Some(name)).kept();
    let file = assets::begin(state.actor(owner), state.media()?, about, size).await?.id;
    let expires_at = owner.expires_at.0.min(state.now().0 + TICKET_MS);
    let ticket = seal.seal(format!("{file} {} {} {expires_at}", owner.device, owner.issued_at).as_bytes());
    Ok((file, format!("{UPLOAD_PATH}?user={}&ticket={ticket}", owner.user)))
}

/// Returns the file of a ticket and the identity that uploads it, unless the ticket is invalid or has expired.
fn open(seal: &CursorSeal, user: UserId, ticket: &str, now: Millis) -> Option<(AssetId, Identity)> {
    let text = String::from_utf8(seal.open(ticket).ok()?).ok()?;
    let mut parts = text.split(' ');
    let (file, device) = (parts.next()?.parse().ok()?, DeviceId::new(parts.next()?).ok()?);
    let (issued_at, expires_at) = (Millis(parts.next()?.parse().ok()?), Millis(parts.next()?.parse().ok()?));
    let identity = Identity {
        user,
        device,
        scopes: Scopes::of(false, true),
        issued_at,
        expires_at,
        signed_by: KeyMark::API_KEY,
        role: ServerRole::User,
        person: None,
        holder: Holder::Key { acts: false },
    };
    (now < expires_at).then_some((file, identity))
}

fn authenticate(state: &GatewayState, request: &Request) -> Result<(AssetId, Arc<Identity>), ApiError> {
    let invalid = || Refusal::new(E::Unauthenticated, "The upload URL is invalid or has expired.");
    let mut params = Params::of(request.uri())?;
    let [user, ticket] = ["user", "ticket"].map(|name| params.take(name, |text| Ok(text.to_owned())));
    let (user, ticket) = user.and_then(|user| UserId::from_internal(&user).ok()).zip(ticket).ok_or_else(invalid)?;
    let keys = state.ticket_keys()?.accepted;
    let mut seals = keys.iter().map(|key| CursorSeal::new(key, &user, List::UploadTicket));
    let (file, identity) =
        seals.find_map(|seal| open(&seal, user.clone(), &ticket, state.now())).ok_or_else(invalid)?;
    if state.router().unconfirmed_since().is_some_and(|began_at| identity.issued_at < began_at) {
        return Err(AuthError::UnconfirmedTimeline.into());
    }
    let identity = Arc::new(identity);
    if let Some(gathered) = request.extensions().get::<Gathered>() {
        gathered.identified(&identity);
    }
    Ok((file, identity))
}

/// Stores the file in a request for [`UPLOAD_PATH`], and returns its size. A file that is already stored is unchanged.
///
/// # Errors
/// The ticket is not valid, the file is larger than was announced, or it cannot be stored.
pub async fn receive_upload(state: &GatewayState, mut request: Request) -> Result<u64, ApiError> {
    let (id, owner) = authenticate(state, &request)?;
    state.rates().charge_identity(Class::Writes, &owner).outcome?;
    state.revocations().check(&owner, Decides::Gateway).await?;
    let file = assets::own(state.actor(&owner), id).await?;
    if file.asset.is_whole() {
        return Ok(file.asset.size);
    }
    let _room = state.media()?.claim_upload(&owner.user)?;
    let kind = request.headers().get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let is_form = kind.trim_start().to_ascii_lowercase().starts_with("multipart/form-data");
    let stored = async {
        if !is_form {
            return store(state, &owner, file, request.into_body().into_data_stream()).await;
        }
        let limit = usize::try_from(file.asset.size + FORM_OVERHEAD).unwrap_or(usize::MAX);
        DefaultBodyLimit::max(limit).apply(&mut request);
        let form = Multipart::from_request(request, state).await;
        let mut form = form.map_err(|error| ApiError::new(E::InvalidRequest, error.body_text()))?;
        let broken = |error: MultipartError| ApiError::new(E::InvalidRequest, error.body_text()).closing();
        while let Some(field) = form.next_field().await.map_err(broken)? {
            if field.file_name().is_some() {
                return store(state, &owner, file, field.map_err(|error| error.body_text())).await;
            }
        }
        Err(ApiError::new(E::InvalidRequest, "The form has no file."))
    };
    let late = |_| ApiError::new(E::InvalidRequest, "The upload did not finish within ten minutes.").closing();
    timeout(WITHIN, stored).await.map_err(late)?
}

/// Accepts any content. A checked upload keeps nothing of an interrupted request.
struct AnyContent;

impl Check for AnyContent {
    fn look(&mut self, _: &[u8]) {}

    fn passed(self) -> Result<(), Refusal> {
        Ok(())
    }
}

async fn store<F>(
    state: &GatewayState,
    owner: &Identity,
    file: KeptAsset,
    body: impl Stream<Item = Result<Bytes, F>>,
) -> Result<u64, ApiError> {
    // The libraries declare no type, so UTF-8 that has no other type is text.
    let about = About::known(file.asset.about.clone()).typed("text/plain");
    let mut upload = Upload::resume(state.actor(owner), state.media()?, file).await?;
    if upload.take_checked(body, AnyContent).await? == Ended::BrokeOff {
        return Err(ApiError::new(E::InvalidRequest, "The upload was interrupted or timed out.").closing());
    }
    Ok(upload.finish(|beginning| about.sniffed(beginning).kept()).await?.asset.size)
}

/// Returns a file whose content the owner has uploaded.
///
/// # Errors
/// [`E::NotFound`] for any other file; the shard's refusal.
pub async fn finished_upload(state: &GatewayState, owner: &Identity, id: AssetId) -> Result<KeptAsset, ApiError> {
    let file = assets::own(state.actor(owner), id).await?;
    if file.asset.is_whole() && !file.asset.about.encrypted {
        return Ok(file);
    }
    Err(ApiError::new(E::NotFound, "The file's content has not been uploaded."))
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::thread_id::ClusterSecret;

    #[test]
    fn a_ticket_expires_and_is_valid_only_for_its_user() {
        let [ann, bob] = ["ann", "bob"].map(|name| UserId::new(name).unwrap());
        let seal = |user: &UserId| CursorSeal::new(&ClusterSecret([1; 32]), user, List::UploadTicket);
        let ticket = seal(&ann).seal(format!("{} key-1 5 100", AssetId(7)).as_bytes());
        let file = |user: &UserId, now| open(&seal(user), user.clone(), &ticket, Millis(now)).map(|(file, _)| file);
        assert_eq!([file(&ann, 99), file(&ann, 100), file(&bob, 99)], [Some(AssetId(7)), None, None]);
    }
}
