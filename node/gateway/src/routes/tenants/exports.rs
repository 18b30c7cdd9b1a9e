//! The route that exports a tenant, and the export's zip archive, which is written while the client reads it.
//!
//! Owns: the records of `tenant.jsonl`, which are those of Stream's import format, and the paths of the files.
//! Must not know: how an import reads them.
//! Invariants: everything is read as the tenant's backend, and a download ends when its key is revoked. Memory holds one page, and
//! an entry for each file.

use super::BACKEND_WRITE;
use crate::GatewayState;
use crate::middleware::authority::check_key;
use crate::parse::extract::{Caller, Params};
use crate::routes::integrations::tasks::{CallbackUrl, accepted, callback_url};
use crate::routes::operation::{Operation, Verb, located, parameter};
use crate::routes::users::exports::stream::{self, Broken, Download};
use crate::routing::on;
use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use futures_util::StreamExt;
use messenger_archive::{ZipStream, ZipStreamEntry};
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_base::api::view::TaskView;
use messenger_base::auth::Identity;
use messenger_proto::asset::AssetId;
use messenger_proto::backend::{BackendThread, ExportedUser};
use messenger_proto::channel::ChannelVisibility;
use messenger_proto::error::{ErrorCode as E, Refusal};
use messenger_proto::export::TaskId;
use messenger_proto::ids::{DeviceId, Seq};
use messenger_proto::import::IMPORT_DEVICE;
use messenger_proto::limits::PAGE_MAX;
use messenger_proto::metadata::Metadata;
use messenger_proto::model::{ContentType, Message, Role};
use messenger_proto::pins::{Pin, PinsQuery};
use messenger_proto::profile::Name;
use messenger_proto::query::{HistoryQuery, HistoryRange, SeqBound};
use messenger_service::channels::{self, MemberFilter};
use messenger_service::files::assets;
use messenger_service::tenants::exports;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fmt::Display;
use std::sync::Arc;

/// The number of files that an import accepts in one archive, less the other entries.
const FILES_MAX: usize = 499_000;
/// The channel type of every thread.
const CHANNEL_TYPE: &str = "messenger";

pub(crate) const OPERATIONS: &[Operation] = &[Operation {
    verb: Verb::Post,
    path: "/v1/backend/exports",
    handler: |method| on(method, begin),
    id: "exportTenant",
    summary: "Export a tenant",
    about: "Creates a task whose `url` returns a zip archive with the tenant's users, server-readable threads, members, \
        messages, reactions, metadata and files, as they are at the time of the download. `POST /v1/imports` reads the \
        archive in another cluster. End-to-end encrypted threads and disappearing messages are not included.",
    query: &[parameter::<CallbackUrl>("callback_url", "The URL to notify when the task ends.")],
    successes: &[located::<TaskView>(202, "The export task. Poll it until it is ready.")],
    errors: &[E::Forbidden, E::QuotaExceeded],
    ..BACKEND_WRITE
}];

/// `POST /v1/backend/exports`
async fn begin(State(state): State<GatewayState>, Caller(who): Caller, uri: Uri) -> Result<Response, ApiError> {
    let mut params = Params::of(&uri)?;
    let url = params.take("callback_url", CallbackUrl::new);
    params.finish()?;
    let url = callback_url(&state, &who, url).await?;
    accepted(&state, exports::begin(state.actor(&who), url).await?)
}

/// The archive of an export that is ready.
pub(crate) fn download(state: GatewayState, who: Arc<Identity>, id: TaskId) -> Result<Response, ApiError> {
    let background = state.rates().background();
    stream::download(background, stream::ZIP, &format!("tenant-{id}.zip"), move |out| async move {
        Box::pin(write(out, &state, &who)).await
    })
}

/// Aborts a backend's download if its key has been revoked.
pub(crate) async fn check_backend(state: &GatewayState, who: &Identity) -> Result<(), Broken> {
    let ended = |_| Broken::Refused(Refusal::new(E::Forbidden, "the API key was revoked or cannot be checked"));
    check_key(state, who).await.map_err(ended)
}

fn internal(error: impl Display) -> Broken {
    Refusal::new(E::Internal, format!("cannot write the archive: {error}")).into()
}

fn path_of(file: AssetId) -> String {
    format!("files/{file}")
}

fn custom(metadata: Option<&Metadata>) -> Value {
    let entries = metadata.into_iter().flat_map(|metadata| &metadata.entries);
    Value::Object(
        entries
            .map(|entry| (entry.key.clone(), serde_json::from_str::<Value>(&entry.json).unwrap_or_default()))
            .collect(),
    )
}

/// The files that the records refer to, and the counts of what the archive lacks.
#[derive(Default)]
struct Contents {
    files: BTreeSet<AssetId>,
    encrypted_threads: u64,
    disappearing_messages: u64,
    unavailable_files: u64,
}

impl Contents {
    /// Returns the path that a file will have.
    fn refer(&mut self, file: AssetId) -> String {
        if self.files.len() < FILES_MAX {
            self.files.insert(file);
        } else if !self.files.contains(&file) {
            self.unavailable_files += 1;
        }
        path_of(file)
    }

    fn user(&mut self, ExportedUser { user, profile, is_banned }: &ExportedUser) -> Value {
        let text = |name: Option<&Name>| name.map(|name| name.text.clone());
        let uploaded = profile.picture.as_deref().and_then(AssetId::at);
        let locked: Vec<&str> = profile.locked.iter().map(|field| field.as_str()).collect();
        json!({
            "id": user.local(),
            "teams": [user.tenant_name()],
            "name": text(profile.display_name.as_ref()),
            "image": profile.picture.as_ref().filter(|_| uploaded.is_none()),
            "role": profile.role.unwrap_or_default().as_str(),
            "banned": is_banned,
            "deleted_at": profile.deleted.then_some(Rfc3339(profile.updated_at)),
            "custom": custom(profile.metadata.as_ref()),
            "messenger": {
                "first_name": text(profile.first_name.as_ref()),
                "last_name": text(profile.last_name.as_ref()),
                "status_message": profile.status_message,
                "picture": uploaded.map(|file| self.refer(file)),
                "locked_fields": locked,
            },
        })
    }

    fn attachment(&mut self, json: &str) -> Value {
        let sent: Value = serde_json::from_str(json).unwrap_or_default();
        let file = sent["id"].as_str().and_then(|id| id.parse::<AssetId>().ok());
        let (url, path) = (sent["url"].as_str().filter(|_| file.is_none()), file.map(|file| self.refer(file)));
        json!({ "type": "file", "title": sent["name"], "asset_url": url, "path": path })
    }

    fn message(&mut self, message: &Message, pin: Option<&Pin>) -> Value {
        let audience = message.extras.as_ref().map(|extras| &extras.sent.audience);
        let attachments: Vec<Value> = message.attachments.iter().map(|json| self.attachment(json)).collect();
        let mut reactions = Vec::new();
        for reaction in &message.reactions {
            let emoji = reaction.emoji.as_str();
            reactions.extend(reaction.with_times().map(|(user, at)| {
                json!({ "type": emoji, "emoji_code": emoji, "user_id": user.local(), "created_at": at.map(Rfc3339) })
            }));
        }
        let kind = if message.content_type == ContentType::System { "system" } else { "regular" };
        json!({
            "id": message.id,
            "channel_type": CHANNEL_TYPE,
            "channel_id": message.thread,
            "type": kind,
            "user": message.sender.local(),
            "text": message.content(),
            "created_at": Rfc3339(message.id.created_at()),
            "message_text_updated_at": message.edited_at.map(Rfc3339),
            "parent_id": audience.and_then(|audience| audience.root),
            "quoted_message_id": message.reply_to,
            "mentioned_users_ids": audience.map(|audience| &audience.mentions),
            "pinned_at": pin.map(|pin| Rfc3339(pin.at)),
            "pinned_by_id": pin.map(|pin| pin.by.local()),
            "attachments": attachments,
            "latest_reactions": reactions,
            "custom": custom(message.metadata()),
        })
    }
}

fn channel(BackendThread { thread, external_id, .. }: &BackendThread, tenant: Option<&str>) -> Value {
    let settings = thread.channel.as_ref().map(|channel| channel.settings);
    let is_public = settings.is_some_and(|settings| settings.visibility == ChannelVisibility::Public);
    json!({
        "type": CHANNEL_TYPE,
        "id": thread.id,
        "team": tenant,
        "name": thread.title,
        "created_by": (!thread.created_by.is_backend()).then(|| thread.created_by.local()),
        "created_at": Rfc3339(thread.created_at),
        "custom": custom(thread.policy.as_ref().and_then(|policy| policy.metadata.as_ref())),
        "messenger": {
            "type": thread.kind.as_str(),
            "external_id": external_id,
            "description": thread.description,
            "public": is_public,
            "archived": settings.is_some_and(|settings| settings.archived),
        },
    })
}

/// The JSON Lines file that is being written.
struct Records<'a> {
    state: &'a GatewayState,
    who: &'a Identity,
    entry: ZipStreamEntry<'a>,
    out: &'a mut Download,
    contents: Contents,
}

impl Records<'_> {
    async fn put(&mut self, kind: &str, item: &Value) -> Result<(), Broken> {
        check_backend(self.state, self.who).await?;
        let line = format!("{{\"type\":\"{kind}\",\"item\":{item}}}\n");
        let produced = self.entry.append(line.as_bytes()).map_err(internal)?;
        self.out.put(&produced).await
    }

    async fn write_all(mut self) -> Result<Contents, Broken> {
        let (state, backend) = (self.state, &self.who.user);
        let header = json!({ "format": 1, "tenant": backend.tenant_name(), "created_at": Rfc3339(state.now()) });
        self.put("export", &header).await?;
        let mut position = Some(None);
        while let Some(after) = position {
            let page = exports::users(state.router(), backend, after, state.deadline()).await?;
            for user in &page.users {
                let item = self.contents.user(user);
                self.put("user", &item).await?;
            }
            position = page.next.map(Some);
        }
        let mut position = Some(None);
        while let Some(after) = position {
            let (threads, next) = exports::threads(state.router(), backend, after, state.deadline()).await?;
            for listed in &threads {
                match self.write_thread(listed).await {
                    // The thread was deleted meanwhile.
                    Err(Broken::Refused(refusal)) if refusal.code == E::NotFound => {}
                    written => written?,
                }
            }
            position = next.map(Some);
        }
        let produced = self.entry.finish().map_err(internal)?;
        self.out.put(&produced).await?;
        Ok(self.contents)
    }

    async fn write_thread(&mut self, listed: &BackendThread) -> Result<(), Broken> {
        let (state, who, thread) = (self.state, self.who, listed.thread.id);
        if !listed.thread.encryption.is_readable() {
            self.contents.encrypted_threads += 1;
            return Ok(());
        }
        let pins = state.actor(who).ask(PinsQuery { thread, viewer: who.user.clone() }).await?.pins;
        self.put("channel", &channel(listed, who.user.tenant_name())).await?;
        let mut position = Some(None);
        while let Some(after) = position {
            let page = channels::members(state.actor(who), thread, MemberFilter::default(), after, PAGE_MAX).await?;
            for member in &page.participants {
                let (user, is_admin) = (member.user.local(), member.role == Role::Admin);
                let item = json!({ "channel_type": CHANNEL_TYPE, "channel_id": thread, "user_id": user, "is_moderator": is_admin });
                self.put("member", &item).await?;
            }
            position = page.next.map(Some);
        }
        let mut position = Some(Seq(0));
        while let Some(seq) = position {
            let range = HistoryRange::OldestAfter(SeqBound { seq });
            let (viewer, device) = (who.user.clone(), DeviceId::new(IMPORT_DEVICE).map_err(internal)?);
            let page = state.actor(who).ask(HistoryQuery { thread, viewer, device, range, limit: PAGE_MAX }).await?;
            // This device has no recorded gap, so any gap means that the page omits messages.
            if !page.gaps.is_empty() {
                return Err(Refusal::new(E::StorageUnavailable, "a part of the history is unavailable").into());
            }
            for message in &page.messages {
                if message.deleted {
                    continue;
                }
                // An import would keep a disappearing message forever.
                if message.expires_at.is_some() {
                    self.contents.disappearing_messages += 1;
                } else {
                    let item = self.contents.message(message, pins.iter().find(|pin| pin.message == message.id));
                    self.put("message", &item).await?;
                }
            }
            position = page.next.filter(|next| *next < listed.thread.last_seq);
        }
        Ok(())
    }
}

/// Copies a file into the archive. Returns false if it is permanently unavailable, or still being processed.
async fn copy(
    (zip, out): (&mut ZipStream, &mut Download),
    (state, who): (&GatewayState, &Identity),
    file: AssetId,
) -> Result<bool, Broken> {
    let Ok(media) = state.media() else { return Ok(false) };
    let opened = async {
        // The sender chose the id, so the backend's access to the file is checked.
        let kept = assets::find_download(state.actor(who), media, file).await?;
        assets::read(state.actor(who), media, &kept, 0..kept.asset.size).await
    };
    let mut blocks = match opened.await {
        Ok(blocks) => blocks,
        Err(refusal) => {
            let skipped = [E::NotFound, E::FileMissing, E::AssetProcessing, E::MetadataNotRemoved];
            return if skipped.contains(&refusal.code) { Ok(false) } else { Err(refusal.into()) };
        }
    };
    let path = path_of(file);
    let mut entry = zip.entry(&path, false).map_err(internal)?;
    while let Some(block) = blocks.next().await {
        check_backend(state, who).await?;
        let produced = entry.append(&block.map_err(internal)?).map_err(internal)?;
        out.put(&produced).await?;
    }
    let produced = entry.finish().map_err(internal)?;
    out.put(&produced).await.map(|()| true)
}

async fn write(mut out: Download, state: &GatewayState, who: &Identity) -> Result<(), Broken> {
    let mut zip = ZipStream::new(i64::try_from(state.now().0 / 1_000).unwrap_or_default());
    let entry = zip.entry("tenant.jsonl", true).map_err(internal)?;
    let records = Records { state, who, entry, out: &mut out, contents: Contents::default() };
    let Contents { files, encrypted_threads, disappearing_messages, mut unavailable_files } =
        Box::pin(records.write_all()).await?;
    for file in files {
        let is_copied = Box::pin(copy((&mut zip, &mut out), (state, who), file)).await?;
        unavailable_files += u64::from(!is_copied);
    }
    let omitted = format!(
        "encrypted_threads={encrypted_threads}\ndisappearing_messages={disappearing_messages}\n\
         unavailable_files={unavailable_files}\n"
    );
    let mut entry = zip.entry("omitted.txt", true).map_err(internal)?;
    let mut produced = entry.append(omitted.as_bytes()).map_err(internal)?;
    produced.extend(entry.finish().map_err(internal)?);
    produced.extend(zip.finish().map_err(internal)?);
    out.put(&produced).await?;
    out.flush().await
}
