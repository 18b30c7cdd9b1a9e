//! Hides a thread from the requests of other tenants, and a deleted thread from all users.
//!
//! Ben of one tenant requests a thread of another by its real id. The request names Ben, so the shard replaces the id with one that
//! does not exist, and runs the request as usual. Ben therefore receives exactly the response for an unknown id, whichever rule
//! produces it.
//!
//! Owns: that decision, for every command and query that is routed by a thread or a message.
//! Must not know: what a rule does. A request about several threads relies on membership; see [`crate::threads::view`].
//! Invariants: a request that names no user is the cluster's own work, and is never hidden. A request that a client can cause must
//! therefore name its user.

use crate::engine::rows;
use crate::engine::rows::message_id::MessageIdKey;
use crate::engine::tables::{TableError, Tables};
use crate::threads::rows::head::HeadKey;
use messenger_proto::command::Op;
use messenger_proto::query::Query;
use messenger_proto::request::{Target, UNKNOWN_THREAD};
use messenger_proto::wire::Wire;

/// The command to execute instead of `op`, if its thread is hidden from it.
pub(crate) fn replace_op(tables: &dyn Tables, op: &Op) -> Result<Option<Op>, TableError> {
    let reaches_deleted = match op {
        // These would create the replacement. They reject a thread of another creator themselves.
        Op::CreateThread(_) | Op::CreateImportedThread(_) => return Ok(None),
        Op::DeleteThread(_)
        | Op::RestoreThread(_)
        | Op::ContinueThreadDeletion(_)
        | Op::RebuildThread(_)
        | Op::SelectReturningMembers(_)
        | Op::RestoreMessages(_)
        | Op::FollowGroups(_)
        | Op::SetLegalHold(_)
        | Op::EraseMember(_) => true,
        _ => false,
    };
    Ok(is_hidden(tables, op.target(), op, reaches_deleted)?.then(|| hide(op)))
}

fn hide(op: &Op) -> Op {
    let mut op = op.clone().with_unknown_target();
    // Each item of a batch repeats the thread's id.
    if let Op::SendMessages(batch) = &mut op {
        for item in &mut batch.items {
            item.message.thread = UNKNOWN_THREAD;
        }
    }
    op
}

/// The query to answer instead of `query`, if its thread is hidden from it.
pub(crate) fn replace_query(tables: &dyn Tables, query: &Query) -> Result<Option<Query>, TableError> {
    // A legal hold keeps a deleted thread for the exports, an operator can restore it, and user groups keep track of who may return.
    let reaches_deleted = matches!(
        query,
        Query::ExportedThread(_)
            | Query::ExportedVersions(_)
            | Query::ExportedVotes(_)
            | Query::PreservedVersions(_)
            | Query::PreservedFile(_)
            | Query::RestorableMessages(_)
            | Query::RemovedMembers(_)
            | Query::GroupJoins(_)
    );
    Ok(is_hidden(tables, query.target(), query, reaches_deleted)?.then(|| query.clone().with_unknown_target()))
}

fn is_hidden(
    tables: &dyn Tables,
    target: Target<'_>,
    request: &impl Wire,
    reaches_deleted: bool,
) -> Result<bool, TableError> {
    let thread = match target {
        Target::User(_) | Target::Other => None,
        _ if !request.names_user(&|_| true) => None,
        Target::Thread(thread) => Some(thread),
        Target::Message(id) => rows::get(tables, &MessageIdKey { id })?.map(|place| place.thread),
    };
    let Some(thread) = thread else { return Ok(false) };
    let Some(head) = rows::get_shared(tables, &HeadKey { thread })? else { return Ok(false) };
    Ok((head.deletion.is_some() && !reaches_deleted) || request.names_user(&|user| !user.is_in(head.tenant.as_ref())))
}
