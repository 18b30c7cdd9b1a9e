//! Route for the user's thread list.
//!
//! Owns: `GET /v1/threads`: gathering the list from its shards, and its cursor.
//! Must not know: how a page is chosen (see [`order`]), or where shards live.
//! Invariants: a shard that does not answer fails the request, so that no row is silently missing.

pub(crate) mod filter;
mod order;

use crate::GatewayState;
use crate::parse::cursor::{CursorSeal, NextCursor, invalid_cursor};
use crate::parse::extract::{Caller, Params};
use crate::routes::operation::{CURSOR, Operation, PAGE_SIZE, PROGRAM_READ, UNCHANGED, parameter, success};
use crate::routes::respond::json_tagged;
use crate::routing::on;
use axum::extract::State;
use axum::http::{HeaderMap, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::view::SummaryView;
use messenger_base::auth::Identity;
use messenger_erased::boxed;
use messenger_proto::dormancy::DormantPage;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{MessageId, Millis};
use messenger_proto::inbox::ThreadList;
use messenger_proto::metadata::ThreadFilter;
use messenger_proto::model::ThreadSummary;
use messenger_service::threads::{self, Listed, PageStart, groups};
use order::Place;
use schemars::JsonSchema;
use serde::Serialize;

/// Later than any message; the last but one that an id can carry, so that one more still fits.
const NOW: Millis = Millis(MessageId::MS_MAX - 1);

pub(crate) const OPERATIONS: &[Operation] = &[Operation {
    path: "/v1/threads",
    handler: |method| on(method, list),
    id: "listThreads",
    tag: "threads",
    summary: "List your threads",
    about: "Threads are sorted by latest activity, newest first, as of the request for the first page. For a \
        service account in more than 1,000 threads, a thread that becomes active moves to the first page even while you \
        are paging, and a page can be short or empty without being the last.",
    query: &[
        parameter::<ThreadList>("state", REQUESTED),
        filter::IDS,
        filter::TYPE,
        filter::METADATA_KEY,
        filter::METADATA_VALUE,
        PAGE_SIZE,
        CURSOR,
    ],
    successes: &[success::<Page>(200, "A page of threads."), UNCHANGED],
    errors: &[E::InvalidCursor],
    ..PROGRAM_READ
}];

const REQUESTED: &str = "`requested` lists message requests: threads that users you do not know added you \
    to and that you have not accepted. They appear only in this list.";

/// A page of threads.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ThreadPage")]
struct Page<'a> {
    threads: Vec<SummaryView<'a>>,
    next_cursor: NextCursor,
}

/// `GET /v1/threads`
pub(crate) async fn list(
    State(state): State<GatewayState>,
    Caller(viewer): Caller,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let mut params = Params::of(&uri)?;
    let limit = params.page_size() as usize;
    let cursor = params.take("cursor", |text| Ok(text.to_owned()));
    let known = |text: &str| ThreadList::parse(text).ok_or_else(|| "must be one of accepted, requested".into());
    let list = params.take("state", known).unwrap_or(ThreadList::Accepted);
    let (filter, ids) = (filter::take(&mut params), filter::take_ids(&mut params));
    params.finish()?;
    let (rows, next) = match ids {
        Some(ids) => (boxed(threads::summaries(state.actor(&viewer), &ids)).await?, None),
        None => filtered_page(&state, &viewer, (list, filter.as_ref()), cursor, limit).await?,
    };
    let page = Page { threads: rows.iter().map(SummaryView::of).collect(), next_cursor: NextCursor(next) };
    let size = 128 + rows.iter().map(|row| 1536 + 128 * row.thread.participants.len()).sum::<usize>();
    json_tagged(&state, &headers, &page, size)
}

/// Returns a page of one of the viewer's lists, and the cursor of the next page.
pub(crate) async fn page(
    state: &GatewayState,
    viewer: &Identity,
    list: ThreadList,
    cursor: Option<String>,
    limit: usize,
) -> Result<(Vec<ThreadSummary>, Option<String>), ApiError> {
    filtered_page(state, viewer, (list, None), cursor, limit).await
}

pub(crate) async fn filtered_page(
    state: &GatewayState,
    viewer: &Identity,
    selection: (ThreadList, Option<&ThreadFilter>),
    cursor: Option<String>,
    limit: usize,
) -> Result<(Vec<ThreadSummary>, Option<String>), ApiError> {
    let seal = CursorSeal::new(&state.secret()?, &viewer.user, filter::list(selection));
    let place = match cursor {
        Some(cursor) => Some(Place::of_bytes(&seal.open(&cursor)?).ok_or_else(invalid_cursor)?),
        None => None,
    };
    let actor = state.actor(viewer);
    let after = place.as_ref().map(Place::last);
    let start = PageStart { after, settled_until: place.as_ref().map_or(NOW, |place| place.recent_from) };
    let DormantPage { active, dormant, mut summaries } = match threads::listed(actor, selection, start, limit).await? {
        Listed::All(threads) => threads,
        Listed::Page { threads, end } => {
            let rows = boxed(threads::summaries(actor, &threads)).await?;
            return Ok((rows, end.map(|end| seal.seal(&Place::after(&end, NOW).bytes()))));
        }
    };
    // If the page can hold every active thread, their rows are read together with their order.
    let shows_all = place.is_none() && active.len() <= limit && matches!(selection, (ThreadList::Accepted, None));
    let as_of = place.as_ref().map_or(NOW, |place| place.as_of);
    let (mut activity, active_rows) = tokio::try_join!(
        boxed(groups::active_matching(actor, selection, &active, as_of)),
        boxed(threads::summaries(actor, if shows_all { active.as_slice() } else { &[] })),
    )?;
    activity.extend(dormant);
    summaries.extend(active_rows);
    let chosen = match place {
        None => order::first_page(&activity, limit),
        Some(place) => {
            let unsure = place.unsure(&activity);
            let earlier = groups::active_matching(actor, selection, &unsure, place.recent_from).await?;
            order::next_page(&activity, &earlier, &place, limit)
        }
    };
    let rows = threads::complete_rows(actor, &chosen.threads, summaries).await?;
    Ok((rows, chosen.next.map(|place| seal.seal(&place.bytes()))))
}
