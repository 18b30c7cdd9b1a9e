//! Memory size estimates of calls, for admission by bytes.
//!
//! Owns: the weight of a call beside that of its request, which the request's table has.
//! Must not know: how much there is room for.

use messenger_proto::ephemeral::PresenceCall;
use messenger_proto::rpc::{SessionCall, ShardCall};
use messenger_proto::weight::{BASE, ITEM};

/// Bytes of a call.
pub(crate) fn of_call(call: &ShardCall) -> usize {
    match call {
        ShardCall::Command(command) => command.op.weight(),
        ShardCall::Run(run) => run.commands.iter().map(|command| command.op.weight()).sum(),
        ShardCall::Query(query) => query.weight(),
        ShardCall::Session(SessionCall::Lease(update)) => BASE + 2 * (update.opened.len() + update.closed.len()) * ITEM,
        ShardCall::Session(_) => BASE,
        ShardCall::Stream(call) => BASE + call.append.as_ref().map_or(0, |append| append.text.len()),
        ShardCall::Presence(PresenceCall::Ask(ask)) => BASE + ask.users.len() * ITEM,
        ShardCall::Presence(PresenceCall::Shown(shown)) => BASE + (shown.users.len() + shown.offline.len()) * ITEM,
    }
}
