//! Metrics of this crate.
//!
//! Owns: names, units, labels and descriptions.
//! Must not know: who records them.

use metrics::{Unit, describe_counter, describe_gauge, describe_histogram};

/// HTTP requests answered. Label: [`STATUS`].
pub const HTTP_REQUESTS: &str = "messenger_http_requests_total";
/// Requests for deprecated operations. Label: [`OPERATION`].
pub const DEPRECATED_REQUESTS: &str = "messenger_deprecated_requests_total";
/// Failures of the store of files.
pub const MEDIA_ERRORS: &str = "messenger_media_errors_total";
/// Bytes of files that went into their store.
pub const MEDIA_WRITTEN: &str = "messenger_media_written_bytes_total";
/// Bytes of files that were read there.
pub const MEDIA_READ: &str = "messenger_media_read_bytes_total";
/// Bytes of files that were deleted there.
pub const MEDIA_DELETED: &str = "messenger_media_deleted_bytes_total";
/// Time from a request's head to its answer's.
pub const HTTP_REQUEST_SECONDS: &str = "messenger_http_request_seconds";
/// Time that messages took which were taken, over HTTP or a socket, from their arrival until they were committed.
pub const SEND_SECONDS: &str = "messenger_send_seconds";
/// Requests and frames refused because of a limit. Labels: [`CLASS`], [`SCOPE`].
pub const RATE_LIMITED: &str = "messenger_rate_limited_total";
/// Claims that a shared budget rejected. Labels: `budget`, [`SCOPE`].
pub const BUDGET_REJECTIONS: &str = "messenger_budget_rejections_total";
/// Reports of rate limit usage to other nodes. Label: [`RESULT`], which is `sent`, `failed` or `dropped`.
pub const RATE_LIMIT_REPORTS: &str = "messenger_rate_limit_reports_total";
/// Requests of a burst that waited for other nodes to confirm their client's usage.
pub const RATE_LIMIT_DELAYS: &str = "messenger_rate_limit_delays_total";
/// Responses that count toward a service level objective. Labels: [`OPERATION`], which is `send` or `history`, and [`RESULT`],
/// which is `ok` or `error`.
pub const SLO_REQUESTS: &str = "messenger_slo_requests_total";
/// SCIM requests. Labels: [`OPERATION`], which is `read` or `write`, and [`RESULT`], which is `ok`, `unauthorized`, `not_found`,
/// `limited`, `rejected` or `failed`.
pub const SCIM_REQUESTS: &str = "messenger_scim_requests_total";
/// Calls of MCP tools. Labels: [`OPERATION`], which is the tool's name, and [`RESULT`], which is `ok`, `rejected` or `failed`.
pub const MCP_TOOL_CALLS: &str = "messenger_mcp_tool_calls_total";
/// Records of writes that came into no log.
pub const AUDIT_LOST: &str = "messenger_audit_lost_total";
/// Calls of the send hook, by `outcome`: `allowed`, `replaced`, `rejected`, `timeout` or `failed`.
pub const SEND_HOOK_CALLS: &str = "messenger_send_hook_calls_total";
/// The duration of a call of the send hook.
pub const SEND_HOOK_SECONDS: &str = "messenger_send_hook_seconds";
/// Clicks and form submissions that were sent to a bot, by `outcome`: `acknowledged`, `unacknowledged` or `overloaded`.
pub const INTERACTIONS: &str = "messenger_interactions_total";
/// The time that an interaction waited for its bot.
pub const INTERACTION_SECONDS: &str = "messenger_interaction_seconds";
/// Calls of Slack's Web API, by `method` and `outcome`: `ok` or `error`.
pub const SLACK_CALLS: &str = "messenger_slack_calls_total";
/// Appends to streamed replies that this node received, by `outcome`: `accepted`, `gap` or `closed`.
pub const STREAM_APPENDS: &str = "messenger_stream_appends_total";
/// Streamed replies that this node closed after their timeout.
pub const STREAM_TIMEOUTS: &str = "messenger_stream_timeouts_total";
/// Links for which a preview was wanted, by `outcome`: `fetched`, `cached`, `empty`, `forbidden`, `limited`, `timeout` or `failed`.
pub const LINK_PREVIEWS: &str = "messenger_link_previews_total";
/// The time to fetch a page and its picture.
pub const LINK_PREVIEW_SECONDS: &str = "messenger_link_preview_seconds";
/// Spans that no collector took.
pub const SPANS_LOST: &str = "messenger_spans_lost_total";
/// Clients' frames that were answered with an error.
pub const FRAMES_REFUSED: &str = "messenger_frames_refused_total";
/// Realtime connections closed by the node. Label: [`CODE`].
pub const SOCKETS_CLOSED: &str = "messenger_sockets_closed_total";
/// Times that a session did not take its mail and was sent back to storage.
pub const MAIL_DROPPED: &str = "messenger_mail_dropped_total";
/// Typing and presence that was not passed on. Label: [`WHERE`].
pub const EPHEMERAL_DROPPED: &str = "messenger_ephemeral_dropped_total";
/// Acknowledgements written to shards.
pub const ACKS_WRITTEN: &str = "messenger_acks_written_total";
/// Acknowledgements that were not kept; devices send them again.
pub const ACKS_DROPPED: &str = "messenger_acks_dropped_total";
/// Threads that were made dormant for a device.
pub const THREADS_MADE_DORMANT: &str = "messenger_threads_made_dormant_total";
/// Sessions registered at the shards that are led here.
pub const REGISTERED_SESSIONS: &str = "messenger_registered_sessions";
/// Users whose presence is known at the shards that are led here.
pub const USERS_PRESENT: &str = "messenger_users_present";
/// 1 while the node takes requests, and knows a leader of any of its shards.
pub const READY: &str = "messenger_ready";
/// 1 while it takes no commands for want of disk.
pub const SHORT_OF_DISK: &str = "messenger_short_of_disk";
/// 1 while its disk does not answer, and shortly after.
pub const DISK_STALLED: &str = "messenger_disk_stalled";
/// 1 while its clock is off the majority's.
pub const CLOCK_OFF: &str = "messenger_clock_off";
/// Bytes left on the disk with the data directory.
pub const DISK_FREE_BYTES: &str = "messenger_disk_free_bytes";
/// The threads of a pool, without those that it starts for blocking work. Label: [`POOL`].
pub const POOL_THREADS: &str = "messenger_pool_threads";
/// The average fraction of a core that a thread of a pool uses. Label: [`POOL`].
pub const POOL_UTILIZATION: &str = "messenger_pool_utilization";
/// `raft`, `gateway`, `files`, `rocksdb`, `webhooks` or `log-writer`.
pub const POOL: &str = "pool";
/// Groups with a replica here. Label: [`ROLE`].
pub const REPLICAS: &str = "messenger_replicas";
/// Of those, the ones that know no leader.
pub const LEADERLESS: &str = "messenger_replicas_without_leader";
/// Entries that are in the logs here and not applied yet, at the replica with the most of them.
pub const ENTRIES_BEHIND_MAX: &str = "messenger_replica_entries_behind_max";
/// Shards whose replicas hold different rows, as the meta group's leader has found; 0 elsewhere.
pub const DIFFERING: &str = "messenger_shards_differing";
/// Features that the cluster uses and that this node's configuration lacks.
pub const FEATURES_MISSING: &str = "messenger_features_missing";
/// Settings that must be the same on all nodes and are not.
pub const SETTINGS_DIFFERING: &str = "messenger_settings_differing";
/// Nodes of the cluster's record that were not removed.
pub const CLUSTER_NODES: &str = "messenger_cluster_nodes";
/// Shards whose replicas stand in fewer zones than they could.
pub const NOT_SPREAD: &str = "messenger_shards_not_spread";
/// 1 while an operator lets no shard begin to move.
pub const MOVES_PAUSED: &str = "messenger_moves_paused";
/// Replicas on this node that have stopped because their groups have two histories.
pub const REPLICAS_CONTRADICTED: &str = "messenger_replicas_contradicted";
/// Positions of devices that named an event which the current timeline lacks.
pub const HISTORY_LOST: &str = "messenger_history_lost_total";
/// 1 while the timeline waits for an operator's confirmation.
pub const RESTORE_UNCONFIRMED: &str = "messenger_restore_unconfirmed";
/// 1 while the cluster is a standby.
pub const STANDBY: &str = "messenger_standby";
/// The age of a standby's latest consistent state; 0 on other clusters.
pub const STANDBY_LAG_SECONDS: &str = "messenger_standby_lag_seconds";
/// 1 while a standby cannot follow its primary.
pub const STANDBY_STOPPED: &str = "messenger_standby_stopped";
/// 1 while the cluster is demoted.
pub const DEMOTED: &str = "messenger_demoted";
/// The number of shards in the cluster. It grows by one with each split.
pub const CLUSTER_SHARDS: &str = "messenger_cluster_shards";
/// For how long this node has seen the current split in progress; 0 if there is none.
pub const SPLIT_AGE_SECONDS: &str = "messenger_split_age_seconds";
/// Splits that this node completed as the meta group's leader.
pub const SPLITS: &str = "messenger_splits_total";

/// Jobs at the shards led here that wait for their time or run; of a shard and kind at most 1,000 are counted. Label: [`KIND`].
pub const JOBS_WAITING: &str = "messenger_jobs_waiting";
/// Those of them whose time has come. Label: [`KIND`].
pub const JOBS_DUE: &str = "messenger_jobs_due";
/// Jobs at the shards led here that failed for good. Label: [`KIND`].
pub const JOBS_DEAD: &str = "messenger_jobs_dead";
/// For how long the oldest due job at the shards led here has been due; 0 if none is. Label: [`KIND`].
pub const JOBS_OLDEST_SECONDS: &str = "messenger_jobs_oldest_due_seconds";

/// Until when a certificate is good, in seconds since the Unix epoch. Label: [`LISTENER`].
pub const CERTIFICATE_EXPIRES: &str = "messenger_tls_certificate_expires_timestamp_seconds";

/// SAML responses that a node received. Labels: [`PROVIDER`], and [`RESULT`], which is `accepted` or `rejected`.
pub const SAML_RESPONSES: &str = "messenger_saml_responses_total";
/// The latest expiry among a SAML provider's signing certificates, in seconds since the Unix epoch. Label: [`PROVIDER`].
pub const SAML_CERTIFICATE_EXPIRES: &str = "messenger_saml_certificate_expires_timestamp_seconds";
/// 1 while the last attempt to load a SAML provider's metadata failed. Label: [`PROVIDER`].
pub const SAML_METADATA_FAILING: &str = "messenger_saml_metadata_failing";
/// Emails submitted to the mail server. Label: [`RESULT`].
pub const EMAIL_ATTEMPTS: &str = "messenger_email_attempts_total";
/// Times that integrations were found stopped after a change to the account of the admin who created them.
pub const INTEGRATION_STOPS: &str = "messenger_integration_stops_total";
/// The id of an identity provider.
pub const PROVIDER: &str = "provider";

/// The hundreds of an HTTP status, as `2xx`.
pub const STATUS: &str = "status";
/// What kind of request a limit is for.
pub const CLASS: &str = "class";
/// An operation of the API.
pub const OPERATION: &str = "operation";
/// Whom a limit is for.
pub const SCOPE: &str = "scope";
/// A close code of the client contract.
pub const CODE: &str = "code";
/// What kind of work a job is.
pub const KIND: &str = "kind";
/// `client`, `admin` or `peer`.
pub const LISTENER: &str = "listener";
/// Of a device that is woken: `ios`, `android`, `web` or `unifiedpush`.
pub const PLATFORM: &str = "platform";
/// What came of a push: `sent`, `failed` (it is tried again), `gone`, `refused`, `not_configured`, `disabled` or `expired`.
pub const RESULT: &str = "result";
/// `queue`, `heard` or `mailbox`.
pub const WHERE: &str = "where";
/// What a replica is in its group: `leader`, `follower`, `candidate`, `learner` or `stopped`.
pub const ROLE: &str = "role";

/// Tries to wake a device.
pub const PUSHES: &str = "messenger_push_total";

/// Attempts to deliver a webhook event. Label: [`RESULT`], which is `delivered`, `failed` or `rejected`.
pub const WEBHOOK_ATTEMPTS: &str = "messenger_webhook_attempts_total";
/// The duration of those attempts.
pub const WEBHOOK_ATTEMPT_SECONDS: &str = "messenger_webhook_attempt_seconds";
/// Times that a webhook's circuit breaker opened on this node.
pub const WEBHOOK_BREAKER_TRIPS: &str = "messenger_webhook_breaker_trips_total";
/// Waiting deliveries in the cluster. This and the next three gauges are 0 except on the node that runs the check job.
pub const WEBHOOK_BACKLOG: &str = "messenger_webhook_backlog";
/// Dead letters in the cluster.
pub const WEBHOOK_DEAD_LETTERS: &str = "messenger_webhook_dead_letters";
/// Events that occurred while their webhook was disabled, and can be replayed.
pub const WEBHOOK_MISSED_EVENTS: &str = "messenger_webhook_missed_events";
/// Webhooks for which at least 90% of recent attempts failed.
pub const WEBHOOKS_FAILING: &str = "messenger_webhooks_failing";
/// Webhooks that recently dropped events because their backlog was full.
pub const WEBHOOKS_OVERFLOWING: &str = "messenger_webhooks_overflowing";

/// When the newest backup was begun that is in the place of `[backup]`, in seconds since 1970; 0 if there is none.
pub const BACKUP_LAST: &str = "messenger_backup_last_timestamp_seconds";
/// Seconds from one backup to the next, by `[backup]`; 0 where nodes make none.
pub const BACKUP_EVERY: &str = "messenger_backup_every_seconds";
/// Scheduled backups that failed.
pub const BACKUP_FAILURES: &str = "messenger_backup_failures_total";
/// The time through which the logs of this node's shards are in the backup location, in seconds since 1970.
pub const BACKUP_LOG_TIME: &str = "messenger_backup_log_timestamp_seconds";
/// Bytes of log that this node shipped.
pub const BACKUP_LOG_BYTES: &str = "messenger_backup_log_bytes_total";
/// Shipments of log or files that failed.
pub const BACKUP_LOG_FAILURES: &str = "messenger_backup_log_failures_total";
/// Failed shipments of audit records.
pub const BACKUP_AUDIT_FAILURES: &str = "messenger_backup_audit_failures_total";
/// 1 if the shipped log does not continue from a backup.
pub const BACKUP_LOG_GAP: &str = "messenger_backup_log_gap";
/// Parts of new files that this node has yet to copy to the backup location.
pub const BACKUP_LOG_PENDING_PARTS: &str = "messenger_backup_log_pending_file_parts";
/// Expected backups that are missing, or whose log is, by kind.
pub const BACKUP_MISSING: &str = "messenger_backup_missing";
/// The scrubber's monthly budget of traffic.
pub const SCRUB_BUDGET: &str = "messenger_scrub_budget_bytes";
/// What the scrubber has read in this month.
pub const SCRUB_BUDGET_USED: &str = "messenger_scrub_budget_used_bytes";
/// Stored objects that could not be repaired, by kind.
pub const SCRUB_DAMAGED: &str = "messenger_scrub_damaged_objects";
/// Unix time of the last complete check of stored data.
pub const SCRUB_LAST_COMPLETE: &str = "messenger_scrub_last_complete_timestamp_seconds";
/// 1 if the check of stored data is overdue.
pub const SCRUB_OVERDUE: &str = "messenger_scrub_overdue";
/// Stored data that the scrubber has checked.
pub const SCRUB_BYTES: &str = "messenger_scrub_bytes_total";
/// Objects that the scrubber has repaired.
pub const SCRUB_REPAIRED: &str = "messenger_scrub_repaired_total";
/// Steps of the scrubber that failed.
pub const SCRUB_FAILURES: &str = "messenger_scrub_failures_total";

/// 1 if the last LDAP synchronization failed.
pub const LDAP_SYNC_FAILING: &str = "messenger_ldap_sync_failing";
/// 1 if the last LDAP synchronization exceeded the limit on deactivations.
pub const LDAP_SYNC_HELD: &str = "messenger_ldap_sync_held";
/// When an LDAP synchronization last succeeded, in seconds since 1970.
pub const LDAP_LAST_SUCCESS: &str = "messenger_ldap_sync_last_success_timestamp_seconds";
/// Password checks that failed because the directory was unavailable.
pub const LDAP_SIGN_IN_ERRORS: &str = "messenger_ldap_sign_in_errors_total";

/// Describes the metrics of a node, those of its parts too, to the recorder; once per process.
pub fn describe() {
    messenger_router::metric_names::describe();
    messenger_raft::metric_names::describe();
    describe_counter!(HTTP_REQUESTS, Unit::Count, "HTTP requests served, by status class");
    describe_counter!(DEPRECATED_REQUESTS, Unit::Count, "Requests for deprecated API operations, by operation id");
    describe_counter!(MEDIA_ERRORS, Unit::Count, "Failed requests to file storage (photos, voice, video and files)");
    describe_counter!(MEDIA_WRITTEN, Unit::Bytes, "Bytes of photos, voice, video and files that were stored");
    describe_counter!(MEDIA_READ, Unit::Bytes, "Bytes of photos, voice, video and files that were read");
    describe_counter!(MEDIA_DELETED, Unit::Bytes, "Bytes of photos, voice, video and files that were deleted");
    describe_counter!(PUSHES, Unit::Count, "Push notification attempts, by platform and result");
    describe_histogram!(
        HTTP_REQUEST_SECONDS,
        Unit::Seconds,
        "Time from receiving the request headers to sending the response headers"
    );
    describe_histogram!(SEND_SECONDS, Unit::Seconds, "Time from a message's arrival to its commit");
    describe_counter!(RATE_LIMITED, Unit::Count, "Rate-limited requests and frames, by class and scope");
    describe_counter!(BUDGET_REJECTIONS, Unit::Count, "Claims that a shared budget rejected, by budget and scope");
    describe_counter!(RATE_LIMIT_REPORTS, Unit::Count, "Reports of rate limit usage to other nodes, by result");
    describe_counter!(RATE_LIMIT_DELAYS, Unit::Count, "Requests of a burst that waited for a report of usage");
    describe_counter!(SLO_REQUESTS, Unit::Count, "Sends and history reads, without client errors, by result");
    describe_counter!(SCIM_REQUESTS, Unit::Count, "SCIM requests, by operation and result");
    describe_counter!(AUDIT_LOST, Unit::Count, "Audit records that could not be written");
    describe_counter!(SEND_HOOK_CALLS, Unit::Count, "Calls of the send hook, by outcome");
    describe_histogram!(SEND_HOOK_SECONDS, Unit::Seconds, "Duration of a call of the send hook");
    describe_counter!(LINK_PREVIEWS, Unit::Count, "Links for which a preview was wanted, by outcome");
    describe_histogram!(LINK_PREVIEW_SECONDS, Unit::Seconds, "Time to fetch a linked page and its picture");
    describe_counter!(SPANS_LOST, Unit::Count, "Trace spans that were not delivered to a collector");
    describe_counter!(FRAMES_REFUSED, Unit::Count, "Client frames rejected with an error");
    describe_counter!(SOCKETS_CLOSED, Unit::Count, "Realtime connections closed by the node, by close code");
    describe_counter!(MAIL_DROPPED, Unit::Count, "Times a session fell behind and had to catch up from storage");
    describe_counter!(EPHEMERAL_DROPPED, Unit::Count, "Dropped typing and presence updates, by stage");
    describe_counter!(ACKS_WRITTEN, Unit::Count, "Acknowledgements written to shards");
    describe_counter!(ACKS_DROPPED, Unit::Count, "Acknowledgements dropped because the buffer was full");
    describe_counter!(THREADS_MADE_DORMANT, Unit::Count, "Threads made dormant for a device");
    describe_gauge!(REGISTERED_SESSIONS, Unit::Count, "Sessions registered on the shards this node leads");
    describe_gauge!(CERTIFICATE_EXPIRES, Unit::Seconds, "Certificate expiry as a Unix timestamp, by listener");
    describe_counter!(SAML_RESPONSES, Unit::Count, "SAML responses received, by provider and result");
    describe_gauge!(SAML_CERTIFICATE_EXPIRES, Unit::Seconds, "Latest expiry of a SAML provider's certificates");
    describe_gauge!(SAML_METADATA_FAILING, Unit::Count, "1 while a SAML provider's metadata cannot be loaded");
    describe_gauge!(USERS_PRESENT, Unit::Count, "Users with known presence on the shards this node leads");
    describe_gauge!(READY, Unit::Count, "1 while the node accepts requests and knows a leader");
    describe_gauge!(SHORT_OF_DISK, Unit::Count, "1 while the node rejects writes because disk space is low");
    describe_gauge!(DISK_STALLED, Unit::Count, "1 while the disk is stalled, and shortly after");
    describe_gauge!(CLOCK_OFF, Unit::Count, "1 while the node's clock is out of sync with the majority");
    describe_gauge!(DISK_FREE_BYTES, Unit::Bytes, "Free bytes on the disk that holds the data directory");
    describe_gauge!(REPLICAS, Unit::Count, "Replicas of groups on this node, by role");
    describe_gauge!(LEADERLESS, Unit::Count, "Replicas on this node with no known leader");
    describe_gauge!(
        ENTRIES_BEHIND_MAX,
        Unit::Count,
        "Largest number of unapplied log entries of any replica on this node"
    );
    describe_gauge!(FEATURES_MISSING, Unit::Count, "Features that the cluster uses and this node lacks");
    describe_gauge!(SETTINGS_DIFFERING, Unit::Count, "Settings that differ between nodes, as seen by this node");
    describe_gauge!(CLUSTER_NODES, Unit::Count, "Nodes in the cluster, as seen by this node");
    describe_gauge!(
        DIFFERING,
        Unit::Count,
        "Shards whose replicas hold different rows; reported by the meta group's leader"
    );
    describe_webhooks();
    describe_bots();
    describe_background_work();
}

fn describe_webhooks() {
    describe_counter!(EMAIL_ATTEMPTS, Unit::Count, "Emails submitted to the mail server, by result");
    describe_counter!(INTEGRATION_STOPS, Unit::Count, "Changes to an admin's account that left integrations stopped");
    describe_counter!(WEBHOOK_ATTEMPTS, Unit::Count, "Webhook delivery attempts, by result");
    describe_histogram!(WEBHOOK_ATTEMPT_SECONDS, Unit::Seconds, "Duration of webhook delivery attempts");
    describe_counter!(WEBHOOK_BREAKER_TRIPS, Unit::Count, "Times a webhook's circuit breaker opened on this node");
    describe_gauge!(WEBHOOK_BACKLOG, Unit::Count, "Webhook deliveries that are waiting in the cluster");
    describe_gauge!(WEBHOOK_DEAD_LETTERS, Unit::Count, "Webhook dead letters in the cluster");
    describe_gauge!(
        WEBHOOK_MISSED_EVENTS,
        Unit::Count,
        "Events that disabled webhooks missed and that can be replayed"
    );
    describe_gauge!(WEBHOOKS_FAILING, Unit::Count, "Webhooks for which at least 90% of recent attempts failed");
    describe_gauge!(WEBHOOKS_OVERFLOWING, Unit::Count, "Webhooks that recently dropped events at their backlog limit");
}

fn describe_bots() {
    describe_counter!(MCP_TOOL_CALLS, Unit::Count, "Calls of MCP tools, by tool and result");
    describe_counter!(SLACK_CALLS, Unit::Count, "Calls of Slack's Web API, by method and outcome");
    describe_counter!(INTERACTIONS, Unit::Count, "Interactions that were sent to a bot, by outcome");
    describe_histogram!(INTERACTION_SECONDS, Unit::Seconds, "Time that an interaction waited for its bot");
    describe_counter!(STREAM_APPENDS, Unit::Count, "Appends to streamed replies, by outcome");
    describe_counter!(STREAM_TIMEOUTS, Unit::Count, "Streamed replies that were closed after their timeout");
}

fn describe_background_work() {
    describe_gauge!(POOL_THREADS, Unit::Count, "Threads, by pool");
    describe_gauge!(POOL_UTILIZATION, "Average fraction of a core per thread, by pool");
    describe_gauge!(JOBS_WAITING, Unit::Count, "Waiting or running jobs on the shards this node leads, by kind");
    describe_gauge!(JOBS_DUE, Unit::Count, "Due jobs on the shards this node leads, by kind");
    describe_gauge!(JOBS_DEAD, Unit::Count, "Permanently failed jobs on the shards this node leads, by kind");
    describe_gauge!(JOBS_OLDEST_SECONDS, Unit::Seconds, "How long the oldest due job has been due, by kind");
    describe_gauge!(NOT_SPREAD, Unit::Count, "Shards whose replicas are in fewer zones than possible");
    describe_gauge!(BACKUP_LAST, Unit::Seconds, "Start of the newest backup as a Unix timestamp; 0 if there is none");
    describe_gauge!(BACKUP_EVERY, Unit::Seconds, "Seconds between scheduled backups");
    describe_counter!(BACKUP_FAILURES, Unit::Count, "Scheduled backups that failed");
    describe_gauge!(BACKUP_LOG_TIME, Unit::Seconds, "Unix time through which this node's shards are backed up");
    describe_counter!(BACKUP_LOG_BYTES, Unit::Bytes, "Log shipped to the backup location");
    describe_counter!(BACKUP_LOG_FAILURES, Unit::Count, "Failed shipments of log or files");
    describe_counter!(BACKUP_AUDIT_FAILURES, Unit::Count, "Failed shipments of audit records");
    describe_gauge!(BACKUP_LOG_GAP, Unit::Count, "1 if the shipped log does not continue from a backup");
    describe_gauge!(BACKUP_LOG_PENDING_PARTS, Unit::Count, "Parts of new files that are not backed up yet");
    describe_placement();
    describe_ldap();
    describe_scrub();
}

fn describe_scrub() {
    describe_gauge!(BACKUP_MISSING, Unit::Count, "Expected backups that are missing, or whose log is, by kind");
    describe_gauge!(SCRUB_BUDGET, Unit::Bytes, "The scrubber's monthly budget of traffic");
    describe_gauge!(SCRUB_BUDGET_USED, Unit::Bytes, "What the scrubber has read in this month");
    describe_gauge!(SCRUB_DAMAGED, Unit::Count, "Stored objects that could not be repaired, by kind");
    describe_gauge!(SCRUB_LAST_COMPLETE, Unit::Seconds, "Unix time of the last complete check of stored data");
    describe_gauge!(SCRUB_OVERDUE, Unit::Count, "1 if the check of stored data is overdue");
    describe_counter!(SCRUB_BYTES, Unit::Bytes, "Stored data that the scrubber has checked");
    describe_counter!(SCRUB_REPAIRED, Unit::Count, "Objects that the scrubber has repaired");
    describe_counter!(SCRUB_FAILURES, Unit::Count, "Steps of the scrubber that failed");
}

fn describe_ldap() {
    describe_gauge!(LDAP_SYNC_FAILING, Unit::Count, "1 if the last LDAP synchronization failed");
    describe_gauge!(LDAP_SYNC_HELD, Unit::Count, "1 if the last LDAP synchronization exceeded the deactivation limit");
    describe_gauge!(
        LDAP_LAST_SUCCESS,
        Unit::Seconds,
        "End of the last successful LDAP synchronization as a Unix timestamp"
    );
    describe_counter!(LDAP_SIGN_IN_ERRORS, Unit::Count, "Password checks that the LDAP directory was unavailable for");
}

fn describe_placement() {
    describe_gauge!(CLUSTER_SHARDS, Unit::Count, "Shards in the cluster");
    describe_gauge!(SPLIT_AGE_SECONDS, Unit::Seconds, "How long the current split has been in progress, or 0");
    describe_counter!(SPLITS, Unit::Count, "Shard splits that this node completed");
    describe_gauge!(MOVES_PAUSED, Unit::Count, "1 while shard moves are paused by an operator");
    describe_gauge!(STANDBY, Unit::Count, "1 while the cluster is a standby");
    describe_gauge!(STANDBY_LAG_SECONDS, Unit::Seconds, "Age of a standby's latest consistent state");
    describe_gauge!(STANDBY_STOPPED, Unit::Count, "1 while a standby cannot follow its primary");
    describe_gauge!(DEMOTED, Unit::Count, "1 while the cluster is demoted and rejects changes");
    describe_gauge!(
        RESTORE_UNCONFIRMED,
        Unit::Count,
        "1 while a new timeline is waiting for an operator to confirm it"
    );
    describe_gauge!(
        REPLICAS_CONTRADICTED,
        Unit::Count,
        "Replicas that have stopped because their groups have two histories"
    );
    describe_counter!(
        HISTORY_LOST,
        Unit::Count,
        "Requests from devices that have seen an event which the cluster lacks"
    );
}

#[cfg(test)]
mod tests {
    use super::*;
    use metrics_exporter_prometheus::PrometheusBuilder;

    /// Every name in a file of names.
    fn names(source: &str) -> impl Iterator<Item = &str> {
        source.split('"').filter(|text| text.starts_with("messenger_") && !text.contains(' '))
    }

    #[test]
    fn every_metric_is_described() {
        let read = |folder| &*std::fs::read_to_string(format!("{folder}/src/metric_names.rs")).unwrap().leak();
        let files = [".", "../../router", "../../raft"].map(read);
        let all: Vec<&'static str> = files.into_iter().flat_map(names).filter(|name| *name != "messenger_").collect();
        assert!(all.len() >= 29, "{all:?}");
        let recorder = PrometheusBuilder::new().build_recorder();
        metrics::with_local_recorder(&recorder, || {
            describe();
            for name in &all {
                // Of whatever kind; what is described keeps its description.
                metrics::gauge!(*name).set(1);
            }
        });
        let shown = recorder.handle().render();
        for name in all {
            assert!(shown.contains(&format!("# HELP {name} ")), "{name}: {shown}");
        }
    }
}
