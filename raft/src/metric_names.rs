//! Metrics of this crate.
//!
//! Owns: names, units and descriptions.
//! Must not know: who records them.

use metrics::{Unit, describe_counter, describe_gauge, describe_histogram};

/// How long a sync of the write-ahead log took.
pub const SYNC_SECONDS: &str = "messenger_store_sync_seconds";
/// Tasks (appends, votes and the like, of all groups) that shared a batch of the log writer.
pub const BATCH_TASKS: &str = "messenger_store_batch_tasks";
/// Bytes of a batch of the log writer.
pub const BATCH_BYTES: &str = "messenger_store_batch_bytes";
/// Entries applied in one batch.
pub const APPLY_ENTRIES: &str = "messenger_store_apply_entries";
/// Time from reading a batch of entries to its rows being written.
pub const APPLY_SECONDS: &str = "messenger_store_apply_seconds";
/// Rows that applied commands have put or deleted.
pub const ROWS_WRITTEN: &str = "messenger_store_rows_written_total";
/// Lookups and scans by applied commands that the row cache could not answer.
pub const ROW_READS: &str = "messenger_store_row_reads_total";
/// Lookups and scans by queries.
pub const STORE_QUERY_READS: &str = "messenger_store_query_reads_total";
/// Lookups and scans that missed the block cache.
pub const FILE_READS: &str = "messenger_store_file_reads_total";
/// The duration of each phase of a send. Label: [`PHASE`].
pub const SEND_PHASE_SECONDS: &str = "messenger_send_phase_seconds";
/// See [`crate::send_phase::SendPhase`].
pub const PHASE: &str = "phase";
/// Bytes of snapshots that were sent: what moves to other nodes, and what makes up for logs that are gone.
pub const SNAPSHOT_BYTES: &str = "messenger_snapshot_sent_bytes_total";
/// From the first byte of a snapshot that is sent until the other node has it in place.
pub const SNAPSHOT_SECONDS: &str = "messenger_snapshot_send_seconds";

/// What a caller was turned away for: `noise`, `tls`, `version`, `cluster`, `node`, `store`, `certificate`, `storage` or `malformed`.
pub const WHY: &str = "why";

/// Connections that were turned away before anything was asked on them. Labels: [`LISTENER`], [`WHY`].
pub const CONNECTIONS_REFUSED: &str = "messenger_connections_refused_total";

/// `client`, `admin` or `peer`.
pub const LISTENER: &str = "listener";

/// The measured round trip to the most distant connected peer.
pub const ROUND_TRIP_SECONDS: &str = "messenger_peer_round_trip_seconds";
/// 1 while a peer is farther away than `cluster.round_trip_ms` allows for.
pub const ROUND_TRIP_EXCEEDED: &str = "messenger_peer_round_trip_exceeded";
/// Requests for votes that this node sent in elections and leadership transfers. Pre-votes are not counted.
pub const VOTE_REQUESTS: &str = "messenger_vote_requests_total";
/// Calls between this node and its peers. An item of a subscription counts as a call. Labels: [`KIND`], [`DIRECTION`].
pub const PEER_CALLS: &str = "messenger_peer_calls_total";
/// Bytes of the requests and responses of those calls, without framing. Labels: [`KIND`], [`DIRECTION`].
pub const PEER_CALL_BYTES: &str = "messenger_peer_call_bytes_total";
/// `outbound` for calls that this node makes, `inbound` for calls that it serves.
pub const DIRECTION: &str = "direction";
/// Bytes sent and received on the peer connections that this node opened, without TLS. Labels: [`CONNECTION`], [`PEER_ZONE`].
pub const PEER_LINK_BYTES: &str = "messenger_peer_link_bytes_total";
/// `calls` for Raft messages and calls, `streams` for events and snapshots.
pub const CONNECTION: &str = "connection";
/// `same` if the peer is in this node's zone, or else `other`.
pub const PEER_ZONE: &str = "peer_zone";

/// Jobs that run at the shards led here. Label: [`KIND`].
pub const JOBS_RUNNING: &str = "messenger_jobs_running";
/// Runs of jobs that ended. Labels: [`KIND`], [`OUTCOME`].
pub const JOB_RUNS: &str = "messenger_job_runs_total";
/// The share of the node that background work could use when its last step began.
pub const BACKGROUND_SHARE: &str = "messenger_background_share_ratio";
/// How long a step of background work waited for admission. Label: [`KIND`].
pub const BACKGROUND_WAIT_SECONDS: &str = "messenger_background_wait_seconds";
/// The cost of a step of background work. Label: [`KIND`].
pub const BACKGROUND_WORK_SECONDS: &str = "messenger_background_work_seconds";
/// The kind of a job, of background work, or of a call between nodes.
pub const KIND: &str = "kind";
/// `done`, `failed` (it is tried again) or `dead`.
pub const OUTCOME: &str = "outcome";

/// Documents in the search index.
pub const SEARCH_DOCUMENTS: &str = "messenger_search_documents";
/// Bytes of the search index's files.
pub const SEARCH_INDEX_BYTES: &str = "messenger_search_index_bytes";
/// Bytes that the last round of indexing was allowed to use for buffers, plus the backlog.
pub const SEARCH_MEMORY_BYTES: &str = "messenger_search_memory_bytes";
/// Threads with changes that are not indexed yet.
pub const SEARCH_PENDING: &str = "messenger_search_pending_changes";
/// Replicas whose threads are being compared with the search index.
pub const SEARCH_SCANS: &str = "messenger_search_scanning_shards";
/// Failures after which the search index was rebuilt.
pub const SEARCH_FAILURES: &str = "messenger_search_index_failures_total";
/// Duration of a round of indexing, including its commit.
pub const SEARCH_ROUND_SECONDS: &str = "messenger_search_indexing_seconds";
/// Duration of a search in one shard.
pub const SEARCH_QUERY_SECONDS: &str = "messenger_search_query_seconds";
/// Searches in one shard whose results were incomplete.
pub const SEARCH_PARTIAL: &str = "messenger_search_partial_total";
/// Requests to file storage for a block of cold history, by outcome.
pub const COLD_READS: &str = "messenger_cold_reads_total";
/// Memory of the cached blocks of cold history.
pub const COLD_CACHE_BYTES: &str = "messenger_cold_cache_bytes";
/// Blocks of cold history that were recalled for a change.
pub const COLD_RECALLS: &str = "messenger_cold_recalls_total";
/// Segments of cold history that were processed, by outcome.
pub const COLD_SEGMENTS: &str = "messenger_cold_segments_total";

/// Describes the metrics to the recorder; once per process.
pub fn describe() {
    describe_histogram!(SYNC_SECONDS, Unit::Seconds, "Duration of a write-ahead log sync");
    describe_histogram!(BATCH_TASKS, Unit::Count, "Tasks from all groups per log writer batch");
    describe_histogram!(BATCH_BYTES, Unit::Bytes, "Bytes per log writer batch");
    describe_histogram!(APPLY_ENTRIES, Unit::Count, "Entries applied in one batch");
    describe_counter!(ROWS_WRITTEN, Unit::Count, "Rows that applied commands have put or deleted");
    describe_counter!(ROW_READS, Unit::Count, "Lookups and scans by applied commands that missed the row cache");
    describe_counter!(STORE_QUERY_READS, Unit::Count, "Lookups and scans by queries");
    describe_counter!(FILE_READS, Unit::Count, "Lookups and scans that missed the block cache");
    describe_histogram!(SEND_PHASE_SECONDS, Unit::Seconds, "Duration of each phase of a send");
    describe_counter!(SNAPSHOT_BYTES, Unit::Bytes, "Bytes of snapshots sent to other nodes");
    describe_histogram!(SNAPSHOT_SECONDS, Unit::Seconds, "Time from sending a snapshot until it is installed");
    describe_gauge!(ROUND_TRIP_SECONDS, Unit::Seconds, "Measured round trip to the most distant peer");
    describe_gauge!(ROUND_TRIP_EXCEEDED, Unit::Count, "1 while a round trip exceeds cluster.round_trip_ms");
    describe_counter!(VOTE_REQUESTS, Unit::Count, "Vote requests sent in elections and leadership transfers");
    describe_counter!(PEER_CALLS, Unit::Count, "Calls to and from other nodes, by kind and direction");
    describe_counter!(PEER_LINK_BYTES, Unit::Bytes, "Bytes in both directions of the links that this node opened");
    describe_counter!(PEER_CALL_BYTES, Unit::Bytes, "Request and response bytes of calls to and from other nodes");
    describe_gauge!(JOBS_RUNNING, Unit::Count, "Running jobs on the shards this node leads, by kind");
    describe_gauge!(BACKGROUND_SHARE, "Share of the node that background work could use at its last step, from 0 to 1");
    describe_histogram!(BACKGROUND_WAIT_SECONDS, Unit::Seconds, "Wait of a background step for admission, by kind");
    describe_histogram!(BACKGROUND_WORK_SECONDS, Unit::Seconds, "Time charged for a background step, by kind");
    describe_counter!(JOB_RUNS, Unit::Count, "Finished job runs, by kind and outcome");
    describe_counter!(
        CONNECTIONS_REFUSED,
        Unit::Count,
        "Connections rejected for invalid traffic or an untrusted certificate"
    );
    describe_gauge!(SEARCH_DOCUMENTS, Unit::Count, "Documents in the search index");
    describe_gauge!(SEARCH_INDEX_BYTES, Unit::Bytes, "Size of the search index on disk");
    describe_gauge!(SEARCH_MEMORY_BYTES, Unit::Bytes, "Upper bound on the memory of the indexing buffers and backlog");
    describe_gauge!(SEARCH_PENDING, Unit::Count, "Threads with changes that are not indexed yet");
    describe_gauge!(SEARCH_SCANS, Unit::Count, "Replicas that are being compared with the search index");
    describe_counter!(SEARCH_FAILURES, Unit::Count, "Failures after which the search index was rebuilt");
    describe_histogram!(SEARCH_ROUND_SECONDS, Unit::Seconds, "Duration of a round of indexing");
    describe_histogram!(SEARCH_QUERY_SECONDS, Unit::Seconds, "Duration of a message search in one shard");
    describe_counter!(SEARCH_PARTIAL, Unit::Count, "Message searches in one shard with incomplete results");
    describe_counter!(COLD_READS, Unit::Count, "Requests to file storage for a block of cold history, by outcome");
    describe_gauge!(COLD_CACHE_BYTES, Unit::Bytes, "Memory of the cached blocks of cold history");
    describe_counter!(COLD_RECALLS, Unit::Count, "Blocks of cold history that were recalled for a change");
    describe_counter!(COLD_SEGMENTS, Unit::Count, "Segments of cold history that were processed, by outcome");
    describe_histogram!(APPLY_SECONDS, Unit::Seconds, "Time to apply a batch of entries");
}
