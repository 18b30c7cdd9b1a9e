//! Routes for imports from Slack, Mattermost, Stream and other clusters.
//!
//! Owns: `POST /v1/imports`, and the confirmation of an import's proposals.
//! Must not know: archive formats, or how an import is executed.

use super::operation::{Key, Operation, Verb, WRITE, body, located};
use crate::GatewayState;
use crate::middleware::audited::Gathered;
use crate::parse::body::read_with;
use crate::parse::extract::{Caller, TaskPath, idempotency_key};
use crate::parse::read::{Members, request};
use crate::parse::values::{Bounded, List};
use crate::routes::accounts::user_batch::require_admin;
use crate::routes::integrations::tasks::{self, CallbackUrl};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::view::TaskView;
use messenger_identity::organization::map_file::ROWS_MAX;
use messenger_imports::{ImportConfirmation, ImportKey, ImportOptions, MappedUser};
use messenger_proto::asset::AssetId;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::LocalUserId;
use messenger_service::moderation::audit::Target;
use serde_json::json;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        verb: Verb::Post,
        path: "/v1/imports",
        handler: |method| on(method, begin),
        id: "beginImport",
        tag: "accounts",
        summary: "Import an export of Slack, Mattermost, Stream or a tenant",
        about: "Requires the admin role or a backend key. A backend can import only Stream's files and the exports of \
        tenants, whose users keep their ids and get no accounts. Without `Messenger-Tenant`, a key for all tenants imports \
        each team into the tenant of that name. Upload the archive to `/v1/media` or `/v1/assets` first. The task imports its \
        conversations into channels and other server-readable threads, with their authors, times, replies, mentions, \
        pins, reactions and files, and keeps custom properties as metadata. \
        Imported messages are not sent to devices, notifications or webhooks, and importing \
        the same archive again creates nothing twice. The task's `result` has the counts, and lists the guests and \
        what was skipped or changed. A damaged archive fails the task before anything is stored, with an error that \
        names the file and the line. If the import would give history to existing accounts by their addresses or \
        usernames, or deactivate accounts that are in use, it stores nothing: the task fails with `conflict`, \
        `result.proposals` has their number, and its output lists them for you to confirm.",
        key: Key::Honoured,
        body: body::<NewImport>(|| json!({ "asset_id": "asset-01ARZ3NDEKTSV4RRFFQ69G5FAV" })),
        successes: &[located::<TaskView>(202, "The import task. Poll it until it has ended.")],
        errors: &[E::Forbidden, E::QuotaExceeded],
        ..WRITE
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/imports/{task_id}/confirmation",
        handler: |method| on(method, confirm),
        id: "confirmImport",
        tag: "accounts",
        summary: "Confirm an import's proposals",
        about: "Requires the admin role. Continues your import that has ended with proposals, as a new task with the same \
        archive and options. It covers exactly the `proposal` lines in the output of that task. A proposal without \
        `doubts` is accepted unless `reject` names it, and one with `doubts` only if `accept` names it. The person of a \
        rejected match gets a new account. If further proposals have arisen meanwhile, the new task ends with all \
        proposals again.",
        key: Key::Honoured,
        body: body::<ImportDecision>(|| json!({ "reject": ["U024BE7LH"] })),
        successes: &[located::<TaskView>(202, "The new import task. Poll it until it has ended.")],
        errors: &[E::Forbidden, E::NotFound, E::Conflict, E::QuotaExceeded],
        ..WRITE
    },
];

request! {
    /// An import.
    struct NewImport {
        /// The archive that you uploaded: a zip file, or a JSON file of Mattermost or Stream. It is deleted when the import succeeds.
        asset_id: Bounded<64>,
        /// A name for the installation that wrote the export. Imports with different sources share no threads. Set it
        /// if you import from more than one Mattermost server.
        source: Option<Bounded<64>>,
        /// Explicit assignments of the export's users, which need no confirmation. If they
        /// do not fit into the request, use `user_map_asset_id`.
        users: Option<List<ImportedUser, 0, ROWS_MAX>>,
        /// An uploaded text or CSV file with up to 100,000 more assignments, each a name and a user id on one line.
        user_map_asset_id: Option<Bounded<64>>,
        /// Whether a user whose email address matches no account is proposed for the account with the same username.
        match_usernames: Option<bool>,
        /// Whether to download the files that an export of Slack or Stream only links to.
        download_files: Option<bool>,
        /// Whether the custom properties of users become the metadata of their profiles, which other users can read. The
        /// default is true for Mattermost and Stream, and false for Slack, whose export does not show which fields are hidden.
        profile_properties: Option<bool>,
        /// The only Stream team to import. In a tenant, the default is the team with the tenant's name, or the whole
        /// file if it has no teams.
        team: Option<Bounded<256>>,
        /// Receives a signed request when the task ends.
        callback_url: Option<CallbackUrl>,
    }
}

request! {
    /// Assigns a user of the export to a user of the cluster.
    struct ImportedUser {
        /// The Slack id, the username or the email address in the export.
        name: Bounded<256>,
        user_id: LocalUserId,
        /// Whether the import fails, before it imports anything, if the name matches no user of the export.
        required: Option<bool>,
    }
}

request! {
    /// The exceptions to the confirmation of an import's proposals.
    struct ImportDecision {
        /// The `source_id` of each proposal that is accepted despite its doubts.
        accept: Option<List<Bounded<300>, 0, ROWS_MAX>>,
        /// The `source_id` of each proposal that is rejected. It takes precedence over `accept`.
        reject: Option<List<Bounded<300>, 0, ROWS_MAX>>,
        /// Receives a signed request when the new task ends.
        callback_url: Option<CallbackUrl>,
    }
}

/// `POST /v1/imports/{id}/confirmation`
async fn confirm(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: TaskPath,
    request: Request,
) -> Result<Response, ApiError> {
    let task = path.id()?;
    if let Some(gathered) = request.extensions().get::<Gathered>() {
        gathered.describe(Target { detail: Some(format!("task={task}")), ..Target::default() });
    }
    let key = idempotency_key(request.headers());
    let (decision, key) =
        read_with(&state, request, |object| ImportDecision::take(object).zip(object.beside(key))).await?;
    require_admin(&state, &who).await?;
    let [accepted, rejected] = [decision.accept, decision.reject]
        .map(|ids| ids.into_iter().flat_map(|List(ids)| ids).map(|Bounded(id)| id).collect::<Vec<_>>());
    if accepted
        .iter()
        .collect::<std::collections::BTreeSet<_>>()
        .intersection(&rejected.iter().collect())
        .next()
        .is_some()
    {
        return Err(ApiError::field("reject", "must not contain an id that is also in accept"));
    }
    let callback_url = tasks::callback_url(&state, &who, decision.callback_url).await?;
    let confirmation = ImportConfirmation { task, accepted, rejected };
    tasks::accepted(
        &state,
        messenger_imports::confirm(state.actor(&who), key.as_ref(), confirmation, callback_url).await?,
    )
}

/// `POST /v1/imports`
async fn begin(State(state): State<GatewayState>, Caller(who): Caller, request: Request) -> Result<Response, ApiError> {
    let key = idempotency_key(request.headers());
    let (new, key) = read_with(&state, request, |object| NewImport::take(object).zip(object.beside(key))).await?;
    if !who.user.is_backend() {
        require_admin(&state, &who).await?;
    }
    if state.media().is_err() || !state.allowed_threads().allow_server {
        let detail = "An import requires file storage ([media]) and server-readable threads (threads.allow_server).";
        return Err(ApiError::new(E::Forbidden, detail));
    }
    let users = new.users.into_iter().flat_map(|List(users)| users);
    let user_map = new.user_map_asset_id.map(|Bounded(id)| id.parse::<AssetId>()).transpose();
    let options = ImportOptions {
        user_map: user_map.map_err(|_| ApiError::field("user_map_asset_id", "must be a file id"))?,
        archive: new.asset_id.0.parse().map_err(|_| ApiError::field("asset_id", "must be a file id"))?,
        source: new.source.map(|Bounded(source)| source).unwrap_or_default(),
        match_usernames: new.match_usernames.unwrap_or_default(),
        download_files: new.download_files.unwrap_or_default(),
        profile_properties: new.profile_properties,
        confirmation: None,
        team: new.team.map(|Bounded(team)| team),
        key: who.key_owner().map(|owner| ImportKey { owner: owner.clone(), device: who.device.clone() }),
        users: users
            .map(|it| MappedUser { name: it.name.0, user: who.user.peer(&it.user_id), required: it.required })
            .collect(),
    };
    let callback_url = tasks::callback_url(&state, &who, new.callback_url).await?;
    tasks::accepted(&state, messenger_imports::begin(state.actor(&who), key.as_ref(), &options, callback_url).await?)
}
