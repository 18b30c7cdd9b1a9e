//! Lists whose rows lie in all shards.
//!
//! Owns: one page of such a list, which goes through the shards one after the other, and where the next one begins.
//! Must not know: what is listed.

use super::AdminContext;
use super::answer::{Asked, Problem, cursor};
use axum::http::Uri;
use messenger_base::api::error::ApiError;
use messenger_proto::ids::ShardId;
use messenger_proto::request::ShardQuery;

/// The rows of a page, and the cursor of the next one unless it is the last. `ask` makes a shard's question of the row that was
/// seen last, as `read` named it, and of how many are wanted; it makes none of what names no row.
pub(super) async fn page<Q: ShardQuery, Row>(
    context: &AdminContext,
    uri: &Uri,
    ask: impl Fn(Option<&str>, u32) -> Option<Q>,
    read: impl Fn(Q::Answer) -> (Vec<Row>, Option<String>),
) -> Result<(Vec<Row>, Option<String>), Problem> {
    let mut asked = Asked::of(uri)?;
    let limit = asked.page_size();
    let seen: Option<(u32, Option<String>)> = asked.cursor();
    asked.finish()?;
    let (mut shard, mut after) = seen.unwrap_or_default();
    let mut rows = Vec::new();
    // The count is read for each shard: the child of a split has a higher id than its parent, so none of its rows is skipped.
    while shard < context.router.shard_count() && rows.len() < limit as usize {
        let query = ask(after.as_deref(), limit - rows.len() as u32);
        let query = query.ok_or_else(|| ApiError::field("cursor", "is not a valid cursor for this list"))?;
        let answer = context.router.ask_on(ShardId(shard), query, AdminContext::deadline()).await?;
        let (found, next) = read(answer);
        rows.extend(found);
        after = next;
        if after.is_none() {
            shard += 1;
        }
    }
    let more = shard < context.router.shard_count();
    Ok((rows, more.then(|| cursor(&(shard, after)))))
}
