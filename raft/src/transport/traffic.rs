//! Counters of the calls between nodes, by kind.
//!
//! Owns: the `kind` labels, and finding the kind of an encoded call.
//! Must not know: what a call does, or who reads the metrics.
//! Invariants: both ends derive the kind from the same bytes, so they agree. The set of labels is fixed, whatever a peer sends.
//! Counting takes no lock, and nothing is counted before [`register`].

pub(super) mod sockets;

use super::confirm::is_confirmation;
use super::method::Method;
use crate::metric_names::{DIRECTION, KIND, PEER_CALL_BYTES, PEER_CALLS};
use crate::types::{GroupId, META_GROUP};
use bytes::Bytes;
use metrics::{Counter, counter};
use prost::encoding::{DecodeContext, decode_key, decode_varint, skip_field};
use std::sync::OnceLock;

/// The label of each kind. A new variant of `ShardCall`, `NodeCall` or `StreamItem` needs one line here, with its tag.
const LABELS: &[(Kind, &str)] = &[
    (Kind::Other, "other"),
    (Kind::Append, "raft_append"),
    (Kind::Heartbeat, "raft_heartbeat"),
    (Kind::Confirmation, "raft_read_confirmation"),
    (Kind::Quiesce, "raft_quiescent_heartbeat"),
    (Kind::Vote, "raft_vote"),
    (Kind::Transfer, "raft_transfer"),
    (Kind::COMMANDS, "shard_command"),
    (Kind::Shard(2), "shard_query"),
    (Kind::Shard(3), "shard_session"),
    (Kind::Shard(20), "shard_presence"),
    (Kind::Shard(21), "shard_run"),
    (Kind::Shard(820), "shard_stream"),
    (Kind::Subscribe, "stream_open"),
    (Kind::Interest, "stream_interest"),
    (Kind::Item(1), "stream_event"),
    (Kind::Item(2), "stream_interest_ack"),
    (Kind::Item(3), "stream_reset"),
    (Kind::Node(1), "node_close_replaced"),
    (Kind::Node(2), "node_status"),
    (Kind::Node(20), "node_ephemeral"),
    (Kind::Node(21), "node_forget_device"),
    (Kind::Node(22), "node_notices"),
    (Kind::Node(23), "node_gossip"),
    (Kind::Node(70), "node_forget_user"),
    (Kind::Node(930), "node_holders"),
    (Kind::Node(71), "node_audit"),
    (Kind::Node(72), "node_senders"),
    (Kind::Node(90), "node_members"),
    (Kind::Node(100), "node_stats"),
    (Kind::Node(110), "node_relay"),
    (Kind::Node(111), "node_rows"),
    (Kind::Node(244), "node_settings"),
    (Kind::Node(245), "node_rate_usage"),
    (Kind::Node(810), "node_push_frame"),
    (Kind::Node(811), "node_call_endpoint"),
    (Kind::Node(920), "node_signing_secret"),
    (Kind::Node(960), "node_witness"),
    (Kind::MetaAppend, "meta_append"),
    (Kind::MetaHeartbeat, "meta_heartbeat"),
    (Kind::MetaConfirmation, "meta_read_confirmation"),
    (Kind::MetaLog, "meta_log"),
    (Kind::MetaRequest, "meta_request"),
    (Kind::Ping, "ping"),
];

/// The tag of `ShardRequest::call`.
const SHARD_CALL_TAG: u32 = 3;

/// The outbound and the inbound counters of each entry of [`LABELS`].
static COUNTERS: OnceLock<Vec<[Counters; 2]>> = OnceLock::new();

#[derive(Debug)]
struct Counters {
    calls: Counter,
    bytes: Counter,
}

/// What a call is for. The numbers are the tags of enum variants on the wire.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Other,
    Append,
    Heartbeat,
    Confirmation,
    Quiesce,
    Vote,
    Transfer,
    Shard(u32),
    Subscribe,
    Interest,
    Item(u32),
    Node(u32),
    MetaAppend,
    MetaHeartbeat,
    MetaConfirmation,
    MetaLog,
    MetaRequest,
    Ping,
}

impl Kind {
    /// A command, or a bundle of commands.
    pub(super) const COMMANDS: Self = Self::Shard(1);

    pub(super) fn of_call(method: Method, group: GroupId, body: &Bytes) -> Self {
        let by_group = |shard, meta| if group == META_GROUP { meta } else { shard };
        match method {
            Method::Append => Self::of_append(group),
            Method::Heartbeat if is_confirmation(body) => by_group(Self::Confirmation, Self::MetaConfirmation),
            Method::Heartbeat => by_group(Self::Heartbeat, Self::MetaHeartbeat),
            Method::Vote | Method::PreVote => Self::Vote,
            Method::TransferLeader => Self::Transfer,
            Method::Shard => shard_call_tag(body).map_or(Self::Other, Self::Shard),
            Method::Node => first_tag(body).map_or(Self::Other, Self::Node),
            Method::MetaLog => Self::MetaLog,
            Method::Admin => Self::MetaRequest,
            Method::Quiesce => Self::Quiesce,
            Method::Ping => Self::Ping,
            Method::Commands => Self::COMMANDS,
        }
    }

    pub(super) fn of_append(group: GroupId) -> Self {
        if group == META_GROUP { Self::MetaAppend } else { Self::Append }
    }

    /// The kind of an encoded `StreamItem`.
    pub(super) fn of_item(item: &[u8]) -> Self {
        first_tag(item).map_or(Self::Other, Self::Item)
    }

    /// The meter for calls that this node makes.
    pub(super) fn outbound(self) -> Meter {
        Meter(COUNTERS.get().map(|counters| &counters[self.index()][0]))
    }

    /// The meter for calls that this node serves.
    pub(super) fn inbound(self) -> Meter {
        Meter(COUNTERS.get().map(|counters| &counters[self.index()][1]))
    }

    /// The position in [`LABELS`]. An unknown tag counts as [`Self::Other`].
    fn index(self) -> usize {
        LABELS.iter().position(|(kind, _)| *kind == self).unwrap_or(0)
    }
}

fn first_tag(mut message: &[u8]) -> Option<u32> {
    decode_key(&mut message).ok().map(|(tag, _)| tag)
}

fn shard_call_tag(mut request: &[u8]) -> Option<u32> {
    loop {
        let (tag, wire_type) = decode_key(&mut request).ok()?;
        if tag == SHARD_CALL_TAG {
            let _length = decode_varint(&mut request).ok()?;
            return first_tag(request);
        }
        skip_field(wire_type, tag, &mut request, DecodeContext::default()).ok()?;
    }
}

/// Counts the calls of one kind in one direction.
#[derive(Debug, Clone, Copy)]
pub(super) struct Meter(Option<&'static Counters>);

impl Meter {
    /// Counts a call and the bytes of its request.
    pub(super) fn call(self, body: &[u8]) {
        if let Some(counters) = self.0 {
            counters.calls.increment(1);
            counters.bytes.increment(body.len() as u64);
        }
    }

    /// Counts the bytes of a response.
    pub(super) fn response(self, body: &[u8]) {
        if let Some(counters) = self.0 {
            counters.bytes.increment(body.len() as u64);
        }
    }
}

/// Creates the counters. Call it after the process has installed its recorder.
pub fn register() {
    sockets::register();
    let of_kind = |&(_, kind): &(Kind, &'static str)| {
        ["outbound", "inbound"].map(|direction| Counters {
            calls: counter!(PEER_CALLS, KIND => kind, DIRECTION => direction),
            bytes: counter!(PEER_CALL_BYTES, KIND => kind, DIRECTION => direction),
        })
    };
    COUNTERS.get_or_init(|| LABELS.iter().map(of_kind).collect());
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::rpc::{NodeCall, ShardCall, StreamItem};
    use messenger_proto::wire::{Wire, write_delimited};

    /// Decoding skips an unknown tag, so it has the same result as decoding nothing.
    fn is_variant<T: Wire + std::fmt::Debug>(tag: u32) -> bool {
        let mut message = Vec::new();
        write_delimited(tag, &mut message, |_| {});
        format!("{:?}", T::decode_from(message.into())) != format!("{:?}", T::decode_from(Bytes::new()))
    }

    #[test]
    fn exactly_the_existing_variants_have_labels() {
        for tag in 1..2_000 {
            for (kind, exists) in [
                (Kind::Shard(tag), is_variant::<ShardCall>(tag)),
                (Kind::Node(tag), is_variant::<NodeCall>(tag)),
                (Kind::Item(tag), is_variant::<StreamItem>(tag)),
            ] {
                assert_eq!(kind.index() != 0, exists, "update LABELS for {kind:?}");
            }
        }
    }
}
