//! Imports of the exports of Slack, Mattermost, Stream and tenants.
//!
//! Owns: an import's options, and the order of its phases: read the archive, plan and confirm the users, assign them, add the
//! emoji, store each conversation.
//! Must not know: HTTP, archive formats.
//! Invariants: nothing is stored until the whole archive has been validated and every proposal is decided. All ids are derived
//! from the export, so repeating any step, or the whole import, creates nothing twice.

#![forbid(unsafe_code)]

mod assignments;
mod conversation;
mod emoji;
mod files;
mod leavers;
mod mapping;
mod members;
mod messages;
mod naming;
mod plan;
mod profile;
mod proposals;
mod publishing;
mod report;
mod required_names;
mod staging;
mod tenants;
pub mod user_map;
mod users;

use backon::{ExponentialBuilder, Retryable};
use bytes::Bytes;
use messenger_archive::{Export, Format};
use messenger_base::auth::{Holder, Identity, KeyMark, Scopes};
use messenger_identity::accounts::Accounts;
use messenger_outbound::webhooks::WebhookSender;
use messenger_proto::accounts::ServerRole;
use messenger_proto::asset::AssetId;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::export::TaskId;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{CommandId, DeviceId, Millis, ThreadId, UserId};
use messenger_proto::import::{IMPORT_DEVICE, ImportStatus, ImportStatusQuery};
use messenger_proto::request::{CommandHeader, Operation, Replied, Routed};
use messenger_proto::task::{PARAMS_MAX, Task, TaskKind};
use messenger_proto::thread_id::ClusterSecret;
use messenger_proto::wire::Wire;
use messenger_raft::background::{Background, WorkKind};
use messenger_router::Router;
use messenger_service::actor::Actor;
use messenger_service::actor::idempotency::IdempotencyKey;
use messenger_service::channels::names::PublicNames;
use messenger_service::files::assets;
use messenger_service::moderation::audit::Audit;
use messenger_service::tasks::{self, Halt, NewTask, Run};
use messenger_storage::media::Media;
use proposals::Decisions;
use report::Journal;
use sha2::{Digest, Sha256};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The time limit of one request to a shard.
const STEP: Duration = Duration::from_secs(20);
/// The retries of one step, after which the run ends and is resumed later from its checkpoint.
const RETRIES: ExponentialBuilder =
    ExponentialBuilder::new().with_min_delay(Duration::from_millis(500)).with_max_times(4);

messenger_proto::wire_struct! {
    /// What an admin requests.
    pub struct ImportOptions {
        /// The uploaded archive.
        1 => archive: AssetId,
        /// Distinguishes installations whose users and channels can have the same names.
        2 => source: String,
        /// A user with no verified address here is proposed for the account with the same username.
        3 => match_usernames: bool,
        /// Files that the archive only links to are downloaded.
        4 => download_files: bool,
        5 => users: Vec<MappedUser>,
        /// An uploaded file with more entries; see [`user_map`]. Those of `users` take precedence.
        55 => user_map: Option<AssetId>,
        /// Whether the custom properties of users become their profiles' metadata. `None` depends on the format.
        56 => profile_properties: Option<bool>,
        2340 [ImportMatches] => confirmation: Option<ImportConfirmation>,
        /// The only Stream team to import.
        2700 [Tenants] => team: Option<String>,
        /// The backend key that started the import. The import fails if this key is revoked or expires.
        2701 [Tenants] => key: Option<ImportKey>,
    }
}

messenger_proto::wire_struct! {
    /// A backend key, by the id under which it is stored.
    pub struct ImportKey { 1 => owner: UserId, 2 => device: DeviceId }
}

messenger_proto::wire_struct! {
    /// An admin's decision about the proposals of an import. Those that neither list names are accepted unless they have a doubt.
    pub struct ImportConfirmation {
        /// The task whose output has the proposals.
        1 => task: TaskId,
        /// The `source_id`s of proposals.
        2 => accepted: Vec<String>,
        3 => rejected: Vec<String>,
    }
}

messenger_proto::wire_struct! {
    /// Assigns the user with this Slack id, username or email address to a user of the cluster.
    pub struct MappedUser {
        1 => name: String,
        2 => user: UserId,
        /// The import fails if the name matches no user.
        3 => required: Option<bool>,
    }
}

/// Starts an import. The caller has checked that the actor is an admin or a backend.
///
/// # Errors
/// [`ErrorCode::InvalidRequest`] for an archive or a user map that the actor has not uploaded, and for damaged entries; a shard's refusal.
pub async fn begin(
    actor: Actor<'_>,
    key: Option<&IdempotencyKey>,
    options: &ImportOptions,
    callback_url: Option<String>,
) -> Result<Replied<Task>, Refusal> {
    let invalid = |field: &str, why: String| Refusal {
        field: Some(field.into()),
        ..Refusal::new(ErrorCode::InvalidRequest, why)
    };
    user_map::check(&options.users).map_err(|why| invalid("users", why))?;
    let (mut params, mut input) = (Bytes::from(options.to_wire()), Vec::new());
    if params.len() > PARAMS_MAX {
        input.push(params);
        params = ImportOptions { users: Vec::new(), confirmation: None, ..options.clone() }.to_wire().into();
    }
    for (field, file) in [("asset_id", Some(options.archive)), ("user_map_asset_id", options.user_map)] {
        let Some(file) = file else { continue };
        let is_uploaded = match assets::own(actor, file).await {
            Ok(kept) => kept.asset.is_whole(),
            // A finished import deletes its archive, and this may be a repeat of the request that started it.
            Err(refusal) if refusal.code == ErrorCode::NotFound => key.is_some(),
            Err(refusal) => return Err(refusal),
        };
        if !is_uploaded {
            if options.confirmation.is_some() {
                let detail = "The import is complete, or its files have expired. Upload them and start it again.";
                return Err(Refusal::new(ErrorCode::Conflict, detail));
            }
            return Err(invalid(field, "must be a file that you have uploaded completely".to_owned()));
        }
    }
    tasks::begin(actor, key, NewTask { kind: TaskKind::Import, params, input, total: None, callback_url }).await
}

/// Continues an import that has ended with proposals, as a new task. The caller has checked that the actor is an admin.
///
/// # Errors
/// [`ErrorCode::NotFound`] unless the task is the actor's; [`ErrorCode::Conflict`] unless it awaits a confirmation; a shard's refusal.
pub async fn confirm(
    actor: Actor<'_>,
    key: Option<&IdempotencyKey>,
    confirmation: ImportConfirmation,
    callback_url: Option<String>,
) -> Result<Replied<Task>, Refusal> {
    actor.router.require(Feature::ImportMatches)?;
    let task = tasks::one(actor, confirmation.task).await?;
    if !proposals::awaits_confirmation(&task) {
        return Err(Refusal::new(ErrorCode::Conflict, "The task is not an import that has ended with proposals."));
    }
    // The task's output has the entries of its user map.
    let options = ImportOptions { users: Vec::new(), confirmation: Some(confirmation), ..tasks::decode(&task.params)? };
    begin(actor, key, &options, callback_url).await
}

/// What a node needs to execute imports.
pub struct Importer {
    /// The handling of accounts.
    pub accounts: Accounts,
    /// Where the archive is, and where attachments go.
    pub media: Media,
    /// The guarded client for linked files.
    pub sender: WebhookSender,
    /// The key from which ids are derived.
    pub secret: ClusterSecret,
    /// The directory for temporary files.
    pub scratch: PathBuf,
    /// The node's admission control.
    pub background: Background,
    /// Records the changes to existing users.
    pub audit: Audit,
}

/// Everything about one import that does not change while it runs.
struct Import {
    node: Importer,
    router: Router,
    admin: UserId,
    task: TaskId,
    options: ImportOptions,
    export: Arc<Export>,
    /// Whether any user or conversation of the export is in a team.
    has_teams: bool,
    names: PublicNames,
    started_at: Millis,
    /// Identifies this task in the messages that it stores; never 0.
    run: u64,
}

impl Importer {
    /// Executes an import from its checkpoint, and returns its report as JSON. It fails if the key that started it ends.
    ///
    /// # Errors
    /// [`Halt`].
    pub async fn work(self, run: Run) -> Result<String, Halt> {
        let options = mapping::options(&run).await?;
        let (router, accounts, key) = (run.router.clone(), self.accounts.clone(), options.key.clone());
        let import = Box::pin(self.import(run, options));
        let Some(ImportKey { owner, device }) = key else { return import.await };
        tasks::while_key_is_valid(&router, (&owner, &device), move || accounts.now(), import).await
    }

    async fn import(self, run: Run, mut options: ImportOptions) -> Result<String, Halt> {
        let (router, admin, task) = (run.router.clone(), run.user.clone(), run.task.id);
        let (archive, identity) = (options.archive, self.identity(&admin));
        let actor = || Actor::internal(&identity, &router, deadline());
        let mut journal = Journal::resume(run)?;
        if !journal.state.is_complete {
            let mut decisions = Decisions::default();
            if let Some(confirmation) = &options.confirmation {
                (decisions, options.users) = Decisions::read(actor(), confirmation).await?;
            }
            let listed = options.users.clone();
            if let Some(file) = options.user_map {
                let mut entries = mapping::read_file(&self, actor(), file).await?;
                entries.append(&mut options.users);
                options.users = entries;
            }
            let export = staging::read(&self, actor(), archive, &mut journal).await?;
            let run = u64::from_be_bytes(digest(&[task.to_string().as_bytes()])) | 1;
            let names = retried(|| PublicNames::read(actor(), STEP)).await?;
            let (router, started_at) = (router.clone(), task.begun_at());
            let (has_teams, export) = (tenants::has_teams(&export), Arc::new(export));
            let import = Import { node: self, router, admin, task, options, export, has_teams, names, started_at, run };
            tenants::check(&import)?;
            let (users, plan) = if import.export.format == Format::Stream {
                journal.begin(&import.export);
                (Box::pin(tenants::assign(&import, &mut journal)).await?, Vec::new())
            } else {
                if journal.state.users == 0 {
                    users::check_map(&import).await?;
                    required_names::check(&import).await?;
                }
                let mut plan = plan::draft(&import).await?;
                proposals::settle(&import, &mut plan, (&decisions, &listed), &mut journal).await?;
                journal.begin(&import.export);
                journal.confirm().await?;
                (users::assign(&import, &plan, &mut journal).await?, plan)
            };
            let (usernames, roll) = (users::usernames(&import, &users), leavers::Roll::of(&import, &users, plan));
            emoji::store(&import, &mut journal).await?;
            while journal.state.conversations < import.export.conversations.len() {
                conversation::store(&import, &users, (&usernames, &roll), &mut journal).await?;
            }
            if import.export.format == Format::Stream {
                Box::pin(tenants::ban(&import, &users, &mut journal)).await?;
            }
            journal.complete().await?;
        }
        // The archive holds every private conversation. If this fails, it expires within a day.
        let _ = assets::delete(actor(), archive).await;
        Ok(journal.result())
    }

    /// The identity under which the import acts for a user.
    fn identity(&self, user: &UserId) -> Identity {
        Identity {
            user: user.clone(),
            device: DeviceId::new(IMPORT_DEVICE).expect("the constant is a valid device id"),
            scopes: Scopes::ALL,
            issued_at: self.accounts.now(),
            expires_at: Millis(u64::MAX),
            signed_by: KeyMark::API_KEY,
            role: ServerRole::User,
            person: None,
            holder: Holder::Device,
        }
    }
}

impl Import {
    /// An id that every import of this source derives alike, and that cannot be guessed without the cluster's secret. Changing
    /// this derivation would make a repeated import create everything again.
    fn derive(&self, kind: &str, key: &str) -> ThreadId {
        let parts = [self.export.format.as_str(), self.options.source.as_str(), kind, key].map(str::as_bytes);
        let owner = UserId::new(IMPORT_DEVICE).expect("the constant is a valid user id");
        self.node.secret.group(&owner, CommandId(digest(&parts)))
    }

    /// The actor for one step under an identity.
    fn actor<'a>(&'a self, identity: &'a Identity) -> Actor<'a> {
        Actor::internal(identity, &self.router, deadline())
    }

    async fn status(&self, query: ImportStatusQuery) -> Result<ImportStatus, Refusal> {
        self.router.ask(query, deadline()).await
    }

    /// Runs an idempotent command when the node admits it.
    async fn run<O: Operation + Routed>(&self, op: O) -> Result<O::Reply, Refusal> {
        let step = async { self.router.run(CommandHeader::INTERNAL, op, deadline()).await };
        Ok(self.node.background.run(WorkKind::Import, step).await?.body)
    }
}

fn deadline() -> Instant {
    Instant::now() + STEP
}

/// The first bytes of the SHA-256 hash of a list.
fn digest<const N: usize>(parts: &[&[u8]]) -> [u8; N] {
    let mut hash = Sha256::new();
    for part in parts {
        hash.update((part.len() as u64).to_be_bytes());
        hash.update(part);
    }
    let hash = hash.finalize();
    std::array::from_fn(|at| hash[at])
}

/// Repeats an idempotent step after a temporary failure, or after a conflict with a live change.
async fn retried<T, F: Future<Output = Result<T, Refusal>>>(step: impl Fn() -> F) -> Result<T, Halt> {
    let is_temporary = |refusal: &Refusal| refusal.code.retryable() || refusal.code == ErrorCode::Conflict;
    let result = step.retry(RETRIES).sleep(sleep).when(is_temporary).await;
    result.map_err(|refusal| if is_temporary(&refusal) { Halt::Retry(refusal.to_string()) } else { refusal.into() })
}

/// The longest prefix of up to `bytes` bytes.
fn clipped(text: &str, bytes: usize) -> &str {
    &text[..text.floor_char_boundary(bytes)]
}
