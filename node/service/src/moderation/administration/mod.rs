//! Use cases of a cluster's admins and moderators.
//!
//! Owns: lists that span all shards, storage use, report resolutions, custom emoji and the workspace's name.
//! Must not know: HTTP; who may call them. The caller checks the role.
//! Invariants: a page costs a bounded number of queries, so it can be short or empty without being the last.

use crate::actor::Actor;
use crate::actor::idempotency::Origin;
use bytes::Bytes;
use messenger_proto::accounts::ListedAccount;
use messenger_proto::administration::{AccountFilter, FindAccounts, ResolveReport, StorageQuery, StorageUse};
use messenger_proto::api_key::{ApiKeyPlace, ApiKeysQuery, ListedApiKey};
use messenger_proto::asset::AssetRoomQuery;
use messenger_proto::custom_emoji::{CustomEmoji, CustomEmojiQuery, EmojiImage, EmojiImageQuery, SetCustomEmoji};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{ReportId, ShardId, UserId};
use messenger_proto::private_data::DataName;
use messenger_proto::request::{CommandHeader, Operation, Routed, ShardQuery};
use messenger_proto::wire::Wire;
use messenger_proto::workspace::{SetWorkspaceName, Workspace, WorkspaceQuery};
use messenger_router::Router;
use messenger_storage::media::pictures;
use tokio::time::Instant;

/// The maximum number of queries for one page.
const PAGE_QUERIES_MAX: usize = 64;

messenger_proto::wire_struct! {
    /// A position in a list that visits the shards in order.
    #[derive(Default)]
    pub struct ListPosition {
        1 => shard: u32,
        /// The encoded key of the last row that was read from that shard.
        2 => after: Option<Bytes>,
    }
}

messenger_proto::wire_struct! {
    /// The key of an account in a list.
    struct AccountPlace { 1 => user: UserId }
}

/// The rows of a page, and the position of the next page unless this is the last.
pub type Page<Row> = (Vec<Row>, Option<ListPosition>);

/// Reads up to `limit` rows from a position on, continuing with the following shards.
///
/// # Errors
/// A shard's refusal.
pub async fn page<Q: ShardQuery, Place: Wire, Row>(
    (router, deadline): (&Router, Instant),
    (mut at, limit): (ListPosition, u32),
    query: impl Fn(Option<Place>, u32) -> Q,
    read: impl Fn(Q::Answer) -> (Vec<Row>, Option<Place>),
) -> Result<Page<Row>, Refusal> {
    let mut rows = Vec::new();
    for _ in 0..PAGE_QUERIES_MAX {
        let wanted = limit.saturating_sub(u32::try_from(rows.len()).unwrap_or(limit));
        if wanted == 0 || at.shard >= router.shard_count() {
            break;
        }
        let after = at.after.take().map(Place::decode_from).transpose();
        let after = after.map_err(|_| Refusal::new(ErrorCode::InvalidCursor, "The cursor is not valid."))?;
        let (found, next) = read(router.ask_on(ShardId(at.shard), query(after, wanted), deadline).await?);
        rows.extend(found);
        at.after = next.map(|place| place.to_wire().into());
        at.shard += u32::from(at.after.is_none());
    }
    // The child of a split has the highest id, so reading the count last skips none of its rows.
    let has_more = at.shard < router.shard_count();
    Ok((rows, has_more.then_some(at)))
}

/// Runs a command in a shard that does not store the actor's devices, so it carries no bearer.
///
/// # Errors
/// A shard's refusal.
pub async fn run<O: Operation + Routed>(actor: Actor<'_>, op: O) -> Result<(), Refusal> {
    let Origin { id, retention } = Origin::minted();
    let header = CommandHeader { id, retention, ..CommandHeader::INTERNAL };
    actor.router.run(header, op, actor.deadline).await.map(drop)
}

/// Searches all accounts.
///
/// # Errors
/// A shard's refusal.
pub async fn find_accounts(
    actor: Actor<'_>,
    filter: &AccountFilter,
    from: (ListPosition, u32),
) -> Result<Page<ListedAccount>, Refusal> {
    let query = |after: Option<AccountPlace>, limit| FindAccounts {
        filter: filter.clone(),
        after: after.map(|place| place.user),
        limit,
    };
    page((actor.router, actor.deadline), from, query, |found| {
        (found.accounts, found.next.map(|user| AccountPlace { user }))
    })
    .await
}

/// Lists the API keys of all users outside tenants.
///
/// # Errors
/// A shard's refusal.
pub async fn api_keys(actor: Actor<'_>, from: (ListPosition, u32)) -> Result<Page<ListedApiKey>, Refusal> {
    let query = |after: Option<ApiKeyPlace>, limit| ApiKeysQuery { user: None, after, limit };
    page((actor.router, actor.deadline), from, query, |mut found| {
        found.keys.retain(|listed| listed.user.tenant_name().is_none());
        (found.keys, found.next)
    })
    .await
}

/// The file storage of all users.
///
/// # Errors
/// A shard's refusal.
pub async fn storage(actor: Actor<'_>) -> Result<StorageUse, Refusal> {
    let mut total = StorageUse::default();
    for (_, part) in actor.router.ask_all(&StorageQuery {}, actor.deadline).await {
        let part = part?;
        total.bytes = total.bytes.saturating_add(part.bytes);
        total.users += part.users;
        total.is_partial |= part.is_partial;
        total.top.extend(part.top);
    }
    total.rank();
    Ok(total)
}

/// The bytes of one user's files.
///
/// # Errors
/// The shard's refusal.
pub async fn storage_of(actor: Actor<'_>, user: &UserId) -> Result<u64, Refusal> {
    Ok(actor.ask(AssetRoomQuery { user: user.clone() }).await?.bytes)
}

/// Marks a report as resolved by the actor, or reopens it.
///
/// # Errors
/// [`ErrorCode::NotFound`]; the shard's refusal.
pub async fn resolve_report(actor: Actor<'_>, reporter: UserId, id: ReportId, resolved: bool) -> Result<(), Refusal> {
    run(actor, ResolveReport { reporter, id, by: resolved.then(|| actor.identity.user.clone()) }).await
}

/// The workspace's settings. In a tenant, they are the defaults.
///
/// # Errors
/// The shard's refusal.
pub async fn workspace(actor: Actor<'_>) -> Result<Workspace, Refusal> {
    let has_workspace = actor.identity.user.tenant_name().is_none() && actor.router.has(Feature::WorkspaceName);
    if has_workspace { actor.ask(WorkspaceQuery {}).await } else { Ok(Workspace::default()) }
}

/// Sets or removes the workspace's name.
///
/// # Errors
/// The shard's refusal.
pub async fn set_workspace_name(actor: Actor<'_>, name: Option<String>) -> Result<(), Refusal> {
    run(actor, SetWorkspaceName { name, only_if_absent: false }).await
}

/// The custom emoji of the actor's tenant.
///
/// # Errors
/// The shard's refusal.
pub async fn emoji(actor: Actor<'_>) -> Result<Vec<CustomEmoji>, Refusal> {
    Ok(actor.ask(CustomEmojiQuery { tenant: actor.identity.user.tenant() }).await?.emoji)
}

/// The image of a custom emoji.
///
/// # Errors
/// [`ErrorCode::NotFound`]; the shard's refusal.
pub async fn emoji_image(actor: Actor<'_>, name: DataName) -> Result<EmojiImage, Refusal> {
    actor.ask(EmojiImageQuery { name, tenant: actor.identity.user.tenant() }).await
}

/// Adds or replaces a custom emoji, or deletes it if there is no upload.
///
/// # Errors
/// [`ErrorCode::InvalidRequest`] for an unsupported image, [`ErrorCode::QuotaExceeded`]; the shard's refusal.
pub async fn set_emoji(actor: Actor<'_>, name: DataName, upload: Option<&[u8]>) -> Result<(), Refusal> {
    let invalid =
        |detail: &str| Refusal { field: Some("image".into()), ..Refusal::new(ErrorCode::InvalidRequest, detail) };
    let image = upload.map(pictures::emoji::prepare).transpose().map_err(invalid)?;
    run(actor, SetCustomEmoji { name, image, tenant: actor.identity.user.tenant() }).await
}
