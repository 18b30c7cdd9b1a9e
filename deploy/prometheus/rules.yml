# Alerting rules for a Messenger cluster. The job that scrapes the nodes' admin_addr must be named messenger.
groups:
  - name: messenger
    rules:
      - alert: MessengerNodeDown
        expr: up{job="messenger"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is down"
          description: "Shards stay available while a majority of their replicas is up. Another node failure may make shards unavailable. If the process keeps exiting, check for disk write errors: docs/troubleshooting/disk-errors.md. If it is running, its certificate may have expired: docs/operating/certificates.md."
          runbook: docs/troubleshooting/dead-node.md
      - alert: MessengerMajorityLost
        expr: sum(messenger_ready{job="messenger"}) * 2 <= max(messenger_cluster_nodes{job="messenger"})
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "At least half of the cluster's nodes are not ready"
          description: "Some or all shards are unavailable for reads and writes."
          runbook: docs/troubleshooting/lost-quorum.md
      - alert: MessengerNodeNotReady
        expr: messenger_ready{job="messenger"} == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is running but not ready"
          description: "GET /readyz on its admin_addr reports what the node is waiting for."
          runbook: docs/troubleshooting/lost-quorum.md
      - alert: MessengerFeatureMissing
        expr: messenger_features_missing{job="messenger"} > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} lacks a feature that the cluster uses"
          description: "The node is not ready. `messenger cluster status` names the sections that its configuration lacks."
          runbook: docs/operating/configuration.md
      - alert: MessengerSettingsDiffer
        expr: max(messenger_settings_differing{job="messenger"}) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} settings differ between nodes"
          description: "Users get different results from different nodes. `messenger cluster status` lists the settings and their values."
          runbook: docs/operating/configuration.md
      - alert: MessengerRoundTripExceeded
        expr: messenger_peer_round_trip_exceeded{job="messenger"} == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is farther from another node than the configuration allows for"
          description: "Heartbeats can time out and cause elections. Set cluster.round_trip_ms to the measured messenger_peer_round_trip_seconds."
          runbook: docs/operating/regions.md
      - alert: MessengerShardsWithoutLeader
        expr: messenger_replicas_without_leader{job="messenger"} > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} replicas on {{ $labels.instance }} have no leader"
          description: "Their shards are unavailable for reads and writes through this node. `messenger cluster status` lists them."
          runbook: docs/troubleshooting/lost-quorum.md
      - alert: MessengerNodesMissing
        expr: max(messenger_cluster_nodes{job="messenger"}) > count(up{job="messenger"} == 1)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Some cluster members are down or are not scraped by Prometheus"
          description: "Restart the nodes or add them to Prometheus. Drain and remove any that have failed permanently."
          runbook: docs/troubleshooting/dead-node.md
      - alert: MessengerShortOfDisk
        expr: messenger_short_of_disk{job="messenger"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is rejecting writes because its disk is almost full"
          description: "Other nodes lead its shards as long as they have free space. messenger_disk_free_bytes shows the remaining space."
          runbook: docs/troubleshooting/disk-full.md
      - alert: MessengerDiskFillsUp
        expr: >-
          predict_linear(messenger_disk_free_bytes{job="messenger"}[6h], 24 * 3600) < 1073741824
          and messenger_disk_free_bytes{job="messenger"} < 21474836480
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.instance }} is predicted to fill up within a day"
          description: "Predicted free space in 24 hours: {{ $value | humanize1024 }}B."
          runbook: docs/troubleshooting/disk-full.md
      - alert: MessengerSlowDisk
        expr: messenger_store_sync_seconds{job="messenger", quantile="0.99"} > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Log sync latency on {{ $labels.instance }} is {{ $value | humanizeDuration }} (p99)"
          description: "Every message waits for a log sync on a majority of its shard's replicas."
          runbook: docs/troubleshooting/disk-stalled.md
      - alert: MessengerDiskStalled
        expr: messenger_disk_stalled{job="messenger"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.instance }} is stalled"
          description: "Other nodes have taken over leadership. The shards on this node have one replica fewer."
          runbook: docs/troubleshooting/disk-stalled.md
      - alert: MessengerClockOff
        expr: messenger_clock_off{job="messenger"} == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Clock skew detected on {{ $labels.instance }}"
          description: "The node's clock differs from the majority's by more than half a second, so it leads no shards."
          runbook: docs/troubleshooting/wrong-clock.md
      - alert: MessengerCertificateExpires
        expr: messenger_tls_certificate_expires_timestamp_seconds{job="messenger"} - time() < 7 * 86400
        labels:
          severity: critical
        annotations:
          summary: "The {{ $labels.listener }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "New connections will fail after it expires. Installing a new certificate requires no restart."
          runbook: docs/operating/certificates.md
      - alert: MessengerSamlCertificateExpires
        expr: min by (provider) (messenger_saml_certificate_expires_timestamp_seconds{job="messenger"}) - time() < 30 * 86400
        labels:
          severity: warning
        annotations:
          summary: "The signing certificates of the SAML provider {{ $labels.provider }} expire within 30 days"
          description: "Publish a new certificate in the identity provider's metadata. This requires no restart."
          runbook: docs/operating/organization/saml.md
      - alert: MessengerSamlMetadataFailing
        expr: messenger_saml_metadata_failing{job="messenger"} == 1
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot load the metadata of the SAML provider {{ $labels.provider }}"
          description: "The node uses the metadata that it loaded last, if any, so it does not receive new certificates."
          runbook: docs/operating/organization/saml.md
      - alert: MessengerEmailFailing
        expr: >-
          sum(increase(messenger_email_attempts_total{job="messenger", result=~"failed|throttled"}[20m])) > 0
          unless sum(increase(messenger_email_attempts_total{job="messenger", result="accepted"}[20m])) > 0
        for: 25m
        labels:
          severity: warning
        annotations:
          summary: "The mail server is unavailable, or its quota is used up"
          description: "Codes and invitations are delayed and retried. `messenger cluster status` shows the server's response."
          runbook: docs/operating/mail.md
      - alert: MessengerEmailRejected
        expr: sum(increase(messenger_email_attempts_total{job="messenger", result="rejected"}[1h])) > 0
        labels:
          severity: warning
        annotations:
          summary: "The mail server has rejected email permanently"
          description: "`messenger cluster status` shows the server's response. Correct the cause, and retry the dead jobs."
          runbook: docs/operating/mail.md
      - alert: MessengerIntegrationsStopped
        expr: sum(increase(messenger_integration_stops_total{job="messenger"}[1h])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Integrations have stopped after a change to an admin's account"
          description: "List them with `messenger key integrations`, and take them over. Without its key, SCIM deactivates no one."
          runbook: docs/apps/credentials.md
      - alert: MessengerPeersRefused
        expr: increase(messenger_connections_refused_total{job="messenger", listener="peer"}[15m]) > 5
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is rejecting connections on its peer port"
          description: "The source is an unknown client, or a node with an invalid certificate or an incompatible version. The log gives the reason."
          runbook: docs/troubleshooting/strangers.md
      - alert: MessengerSlowMessages
        expr: messenger_send_seconds{job="messenger", quantile="0.99"} > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Message commit latency on {{ $labels.instance }} is {{ $value | humanizeDuration }} (p99)"
          description: "Check disk latency (messenger_store_sync_seconds), CPU usage, and whether any shards have no leader."
          runbook: docs/troubleshooting/disk-stalled.md
      - alert: MessengerSlowRequests
        expr: messenger_http_request_seconds{job="messenger", quantile="0.99"} > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Request latency on {{ $labels.instance }} is {{ $value | humanizeDuration }} (p99)"
          description: "Check the node's disk latency and CPU usage, and whether any shards have no leader."
      - alert: MessengerErrors
        expr: >-
          sum by (instance) (rate(messenger_http_requests_total{job="messenger", status="5xx"}[5m]))
          / sum by (instance) (rate(messenger_http_requests_total{job="messenger"}[5m])) > 0.05
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value | humanizePercentage }} of responses from {{ $labels.instance }} are server errors"
          description: "The `code` field of the responses and the node's log identify the errors. If MessengerOverloaded is also firing, the cause is overload."
          runbook: docs/troubleshooting/lost-quorum.md
      - alert: MessengerOverloaded
        expr: sum by (instance) (rate(messenger_rate_limited_total{job="messenger", scope="node"}[5m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is overloaded and is rejecting messages"
          description: "Clients retry rejected messages later. If the overload persists, add a node."
          runbook: docs/operating/grow.md
      - alert: MessengerReplicaBehind
        expr: messenger_replica_entries_behind_max{job="messenger"} > 10000
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "A replica on {{ $labels.instance }} has {{ $value }} unapplied entries"
          description: "The replica cannot keep up. `messenger cluster status` shows which shard is affected."
      - alert: MessengerReplicasDiffer
        expr: max(messenger_shards_differing{job="messenger"}) > 0
        labels:
          severity: critical
        annotations:
          summary: "Replicas of {{ $value }} shards have diverged"
          description: "Clients can get different results from different nodes. `messenger cluster status` lists the shards."
          runbook: docs/troubleshooting/replicas-differ.md
      - alert: MessengerReplicaContradicted
        expr: messenger_replicas_contradicted{job="messenger"} > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} replicas on {{ $labels.instance }} have another history than their leaders"
          description: "They have stopped, and shards without a majority reject writes. `messenger cluster resolve` compares the histories."
          runbook: docs/troubleshooting/copies.md
      - alert: MessengerHistoryLost
        expr: sum(increase(messenger_history_lost_total{job="messenger"}[1h])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Devices have seen messages that the cluster lacks"
          description: "The data directories and file storage may have gone back together. Later revocations and legal holds would then be lost."
          runbook: docs/troubleshooting/copies.md
      - alert: MessengerJobsDead
        expr: sum by (kind) (messenger_jobs_dead{job="messenger"}) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} {{ $labels.kind }} jobs have failed permanently"
          description: "`messenger jobs dead` shows the errors. Run the jobs again with `messenger jobs retry`, or delete them with `messenger jobs drop`."
          runbook: docs/operating/jobs.md
      - alert: MessengerJobsLate
        expr: max by (kind) (messenger_jobs_oldest_due_seconds{job="messenger", kind!~"close_stream|scrub"}) > 600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.kind }} jobs are overdue by {{ $value | humanizeDuration }}"
          description: "There are more jobs than the nodes can process, a service that they call is not responding, or no leader supports this job kind."
          runbook: docs/operating/jobs.md
      - alert: MessengerUserGroupsStuck
        expr: sum(increase(messenger_job_runs_total{job="messenger", kind="sync_user_groups", outcome="failed"}[5m])) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Changes of user groups cannot be applied"
          description: "Members who were removed from a group may still have one of its channels or its role."
          runbook: docs/operating/organization/user-groups.md
      - alert: MessengerLdapSyncFailing
        expr: max(messenger_ldap_sync_failing{job="messenger"}) > 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "The LDAP synchronization is failing"
          description: "People who have left the directory keep their sessions. `messenger ldap status` shows the error."
          runbook: docs/operating/organization/ldap.md
      - alert: MessengerLdapSyncHeld
        expr: max(messenger_ldap_sync_held{job="messenger"}) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The LDAP synchronization would deactivate too many users or remove too many groups"
          description: "`messenger ldap status` lists the changes. If they are intended, run `messenger ldap sync --ignore-limit`."
          runbook: docs/operating/organization/ldap.md
      - alert: MessengerLdapSignInsFailing
        expr: sum by (instance) (rate(messenger_ldap_sign_in_errors_total{job="messenger"}[5m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot check passwords with the LDAP directory"
          description: "Directory users cannot sign in through this node. `messenger doctor` names the step that fails."
          runbook: docs/operating/organization/ldap.md
      - alert: MessengerScimWritesFailing
        expr: sum(increase(messenger_scim_requests_total{job="messenger", operation="write", result=~"rejected|failed"}[1h])) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanize }} SCIM writes failed in the last hour"
          description: "A new employee may have no account, or a former one may still have access. See the provider's provisioning log."
          runbook: docs/operating/organization/scim.md
      - alert: MessengerScimKeyRejected
        expr: >-
          sum(increase(messenger_scim_requests_total{job="messenger", result="unauthorized"}[2h])) > 0
          and sum(increase(messenger_scim_requests_total{job="messenger", result="ok"}[2h])) == 0
          and sum(increase(messenger_scim_requests_total{job="messenger", result="ok"}[7d])) > 0
        labels:
          severity: warning
        annotations:
          summary: "SCIM requests are rejected, and none has succeeded for two hours"
          description: "The provider's key may have expired or been revoked. Until it is replaced, dismissed users keep their access."
          runbook: docs/operating/organization/scim.md
      - alert: MessengerAuditLost
        expr: increase(messenger_audit_lost_total{job="messenger"}[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} dropped {{ $value }} audit records"
          description: "The node's disk is too slow or is low on space."
          runbook: docs/troubleshooting/disk-full.md
      - alert: MessengerShardsNotSpread
        expr: max(messenger_shards_not_spread{job="messenger"}) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The replicas of {{ $value }} shards span fewer zones than they could"
          description: "A zone failure could make these shards unavailable. `messenger cluster status` lists them and shows what their moves are waiting for."
          runbook: docs/operating/grow.md
      - alert: MessengerBackupOld
        expr: >-
          time() - max(messenger_backup_last_timestamp_seconds{job="messenger"})
          > 2 * (max(messenger_backup_every_seconds{job="messenger"}) > 0 or vector(86400))
          unless on () max(messenger_standby{job="messenger"}) == 1
        for: 1h
        labels:
          severity: critical
        annotations:
          summary: "The latest backup started {{ $value | humanizeDuration }} ago"
          description: "The node that runs backups logs the cause: `scheduled backup failed`. On Kubernetes, check the backup Jobs and kube-state-metrics. If no backup exists, the age is measured from 1970."
          runbook: docs/operating/restore.md
      - alert: MessengerBackupLogBehind
        expr: >-
          time() - min(messenger_backup_log_timestamp_seconds{job="messenger"}) > 60
          unless on () max(messenger_standby{job="messenger"}) == 1
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: "The continuous backup is {{ $value | humanizeDuration }} behind"
          description: "Losing the cluster would lose the later changes. Either a shard has no leader, or the nodes log the cause: `continuous backup failed`."
          runbook: docs/operating/restore.md
      - alert: MessengerBackupLogGap
        expr: max(messenger_backup_log_gap{job="messenger"}) > 0
        for: 30m
        labels:
          severity: critical
        annotations:
          summary: "The continuous backup has a gap"
          description: "No later time can be restored until a new backup completes. The meta group leader starts one, and logs a failure as `scheduled backup failed`."
          runbook: docs/operating/restore.md
      - alert: MessengerBackupFilesBehind
        expr: messenger_backup_log_pending_file_parts{job="messenger"} > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} parts of new files that are not backed up"
          description: "Either uploads are faster than the backup location, or the node logs the cause: `continuous backup failed`."
          runbook: docs/operating/restore.md
      # The ranges keep these three alerts firing during a change of leader, when no node sets the gauges.
      - alert: MessengerBackupMissing
        expr: max by (kind) (max_over_time(messenger_backup_missing{job="messenger"}[5m])) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} backups, or their log, have disappeared (kind {{ $labels.kind }})"
          description: "They were neither pruned nor deleted with `messenger backup delete`. `messenger cluster scrub` lists them."
          runbook: docs/operating/storage/scrubbing.md
      - alert: MessengerStoredDataDamaged
        expr: max by (kind) (max_over_time(messenger_scrub_damaged_objects{job="messenger"}[5m])) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} stored objects of kind {{ $labels.kind }} are missing or damaged"
          description: "A read or the scrubber found the damage, and it is not repaired. `messenger cluster scrub` lists the damage."
          runbook: docs/operating/storage/scrubbing.md
      - alert: MessengerScrubOverdue
        expr: max(max_over_time(messenger_scrub_overdue{job="messenger"}[5m])) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Stored data has not been checked completely for two intervals"
          description: "Either storage is unreachable, or a pass is too slow. `messenger cluster scrub` shows the progress and the error."
          runbook: docs/operating/storage/scrubbing.md
      - alert: MessengerStoredDataRepaired
        expr: sum(increase(messenger_scrub_repaired_total{job="messenger"}[6h])) > 0
        labels:
          severity: warning
        annotations:
          summary: "The scrubber repaired missing or damaged objects"
          description: "Find the cause, such as a lifecycle rule or a failing disk."
          runbook: docs/operating/storage/scrubbing.md
      - alert: MessengerFilesFail
        expr: sum(rate(messenger_media_errors_total{job="messenger"}[5m])) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "File storage requests are failing"
          description: "Users cannot upload or download photos and files. The nodes log the cause: `file storage request failed`."
          runbook: docs/operating/files.md
      - alert: MessengerColdReadFailed
        expr: sum by (outcome) (increase(messenger_cold_reads_total{job="messenger",outcome=~"failed|damaged"}[15m])) > 0
        labels:
          severity: critical
        annotations:
          summary: "A read of old messages from file storage has failed ({{ $labels.outcome }})"
          description: "With `failed`, file storage did not respond or rejected the request. With `damaged`, a segment is damaged or missing, and `messenger cluster scrub` names it."
          runbook: docs/operating/storage/cold-history.md
      - alert: MessengerColdHistoryFails
        expr: >-
          sum(rate(messenger_cold_segments_total{job="messenger",outcome="failed"}[5m])) > 0
          or sum(increase(messenger_cold_segments_total{job="messenger",outcome="damaged"}[2h])) > 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "Old messages cannot be written or erased in file storage"
          description: "File storage does not respond, a segment is damaged, or a copy of the cluster uses the same folder. The nodes log the cause."
          runbook: docs/operating/storage/cold-history.md
      - alert: MessengerPushFails
        expr: >-
          sum by (platform) (rate(messenger_push_total{job="messenger",result=~"failed|refused|not_configured"}[15m]))
          > sum by (platform) (rate(messenger_push_total{job="messenger",result="sent"}[15m]))
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Most {{ $labels.platform }} push notifications are failing"
          description: "Users see new messages only when they open the app. The nodes log the cause."
          runbook: docs/operating/push.md
      - alert: MessengerRestoreUnconfirmed
        expr: max(messenger_restore_unconfirmed{job="messenger"}) == 1
        labels:
          severity: critical
        annotations:
          summary: "A new timeline is waiting for confirmation"
          description: "After a restore or a rollback, users cannot connect. Review it with `messenger cluster confirm-restore --dry-run`."
          runbook: docs/troubleshooting/unconfirmed-restore.md
      # An idle primary reports its progress only in every sixth shipment interval, which is up to two minutes.
      - alert: MessengerStandbyBehind
        expr: min(messenger_standby_lag_seconds{job="messenger"} and messenger_standby{job="messenger"} == 1) > 180
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The standby is {{ $value | humanizeDuration }} behind its primary"
          description: "The primary is down or is not shipping its log, or the standby cannot keep up. A promotion loses the changes that are not shipped."
          runbook: docs/operating/backups/standby.md
      - alert: MessengerStandbyStopped
        expr: max(messenger_standby_stopped{job="messenger"}) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The standby cannot follow its primary"
          description: "`messenger cluster status` on the standby shows the cause and the remedy."
          runbook: docs/operating/backups/standby.md
      - alert: MessengerDemoted
        expr: max(messenger_demoted{job="messenger"}) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The cluster is demoted, and rejects all changes"
          description: "Promote the standby, or run `messenger cluster demote --cancel`."
          runbook: docs/operating/backups/standby.md
      - alert: MessengerMovesPaused
        expr: max(messenger_moves_paused{job="messenger"}) == 1
        for: 1d
        labels:
          severity: info
        annotations:
          summary: "Shard moves have been paused for a day"
          description: "Run `messenger cluster resume` to resume them."
          runbook: docs/operating/grow.md
      - alert: MessengerSplitStuck
        expr: max(messenger_split_age_seconds{job="messenger"}) > 3600
        for: 5m
        labels:
          severity: info
        annotations:
          summary: "A shard split has been in progress for more than an hour"
          description: "No other shard can split meanwhile. `messenger cluster status` shows the nodes that it is waiting for."
          runbook: docs/operating/split.md
      - alert: MessengerRateLimitsNotShared
        expr: >-
          sum by (instance) (rate(messenger_rate_limit_reports_total{job="messenger", result!="sent"}[5m]))
          / sum by (instance) (rate(messenger_rate_limit_reports_total{job="messenger"}[5m])) > 0.05
        for: 30m
        labels:
          severity: info
        annotations:
          summary: "{{ $labels.instance }} cannot report rate limit usage to some nodes"
          description: "A client that uses those nodes too can exceed its limits. Check that all nodes are up and can reach each other."
          runbook: docs/operating/rate-limits.md
      - alert: MessengerDeprecatedOperationUsed
        expr: sum by (operation) (increase(messenger_deprecated_requests_total{job="messenger"}[1d])) > 0
        labels:
          severity: info
        annotations:
          summary: "Clients called the deprecated operation {{ $labels.operation }} in the last day"
          description: "Update those clients before the date in the operation's Sunset header."
          runbook: docs/apps/api-lifecycle.md

  # Only the node that checks the webhooks reports their gauges, and that node can change, so these rules take the maximum.
  - name: messenger-webhooks
    rules:
      - alert: MessengerWebhooksFailing
        expr: max(messenger_webhooks_failing{job="messenger"}) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} webhooks failed at least 90% of their attempts in the last hour"
          description: "A webhook that keeps failing for a day is disabled. The console shows each endpoint's responses."
          runbook: docs/apps/webhooks.md
      - alert: MessengerWebhookBacklog
        expr: max(messenger_webhook_backlog{job="messenger"}) > 5000
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} webhook deliveries are waiting"
          description: "An endpoint is down or too slow. Its events are dropped when its backlog is full."
          runbook: docs/apps/webhooks.md
      - alert: MessengerWebhookOverflow
        expr: max(messenger_webhooks_overflowing{job="messenger"}) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} webhooks dropped events in the last hour"
          description: "Their backlogs are full. Dropped events are not delivered later, so the receivers must catch up through the API."
          runbook: docs/apps/webhooks.md
      - alert: MessengerWebhookDeadLetters
        # The maximum over time covers a gap in the gauge while the check moves to another node.
        expr: >-
          max(messenger_webhook_dead_letters{job="messenger"})
          > max(max_over_time(messenger_webhook_dead_letters{job="messenger"}[1h] offset 1h))
        labels:
          severity: warning
        annotations:
          summary: "Webhook dead letters increased to {{ $value }} in the last hour"
          description: "Fix the endpoint, then replay the dead letters in the console. They are kept for 30 days."
          runbook: docs/apps/webhooks.md
      - alert: MessengerWebhookBreakerOpen
        expr: sum(increase(messenger_webhook_breaker_trips_total{job="messenger"}[10m])) > 0
        for: 30m
        labels:
          severity: info
        annotations:
          summary: "The circuit breaker of a webhook keeps opening"
          description: "At least half of the requests to an endpoint fail, so its deliveries are paused repeatedly."
          runbook: docs/apps/webhooks.md

  # A burn rate of 1 uses exactly the error budget in 30 days. Each alert needs a long and a short window to exceed the same rate:
  # the long one shows that the loss is significant, and the short one that it continues.
  - name: messenger-service-levels
    rules:
      # The objectives: 99.99% of sends and 99.95% of history reads succeed.
      - record: messenger:slo_error_budget:ratio
        expr: vector(0.0001)
        labels:
          operation: send
      - record: messenger:slo_error_budget:ratio
        expr: vector(0.0005)
        labels:
          operation: history
      - record: messenger:slo_burn_rate:5m
        expr: >-
          sum by (operation) (rate(messenger_slo_requests_total{job="messenger", result="error"}[5m]))
          / sum by (operation) (rate(messenger_slo_requests_total{job="messenger"}[5m]))
          / on (operation) messenger:slo_error_budget:ratio
      - record: messenger:slo_burn_rate:30m
        expr: >-
          sum by (operation) (rate(messenger_slo_requests_total{job="messenger", result="error"}[30m]))
          / sum by (operation) (rate(messenger_slo_requests_total{job="messenger"}[30m]))
          / on (operation) messenger:slo_error_budget:ratio
      - record: messenger:slo_burn_rate:1h
        expr: >-
          sum by (operation) (rate(messenger_slo_requests_total{job="messenger", result="error"}[1h]))
          / sum by (operation) (rate(messenger_slo_requests_total{job="messenger"}[1h]))
          / on (operation) messenger:slo_error_budget:ratio
      - record: messenger:slo_burn_rate:2h
        expr: >-
          sum by (operation) (rate(messenger_slo_requests_total{job="messenger", result="error"}[2h]))
          / sum by (operation) (rate(messenger_slo_requests_total{job="messenger"}[2h]))
          / on (operation) messenger:slo_error_budget:ratio
      - record: messenger:slo_burn_rate:6h
        expr: >-
          sum by (operation) (rate(messenger_slo_requests_total{job="messenger", result="error"}[6h]))
          / sum by (operation) (rate(messenger_slo_requests_total{job="messenger"}[6h]))
          / on (operation) messenger:slo_error_budget:ratio
      - record: messenger:slo_burn_rate:1d
        expr: >-
          sum by (operation) (rate(messenger_slo_requests_total{job="messenger", result="error"}[1d]))
          / sum by (operation) (rate(messenger_slo_requests_total{job="messenger"}[1d]))
          / on (operation) messenger:slo_error_budget:ratio
      - record: messenger:slo_burn_rate:3d
        expr: >-
          sum by (operation) (rate(messenger_slo_requests_total{job="messenger", result="error"}[3d]))
          / sum by (operation) (rate(messenger_slo_requests_total{job="messenger"}[3d]))
          / on (operation) messenger:slo_error_budget:ratio
      # Both alerts require five failures, because a single one would exceed these rates on a quiet cluster.
      - alert: MessengerErrorBudgetFastBurn
        expr: >-
          (
            (messenger:slo_burn_rate:1h > 14.4 and messenger:slo_burn_rate:5m > 14.4)
            or (messenger:slo_burn_rate:6h > 6 and messenger:slo_burn_rate:30m > 6)
          )
          and sum by (operation) (increase(messenger_slo_requests_total{job="messenger", result="error"}[6h])) >= 5
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.operation }} requests are failing at {{ $value | printf "%.0f" }} times the rate that the objective allows'
          description: "At this rate, 30 days of error budget last less than five days."
          runbook: docs/operating/service-levels.md
      - alert: MessengerErrorBudgetSlowBurn
        expr: >-
          (
            (messenger:slo_burn_rate:1d > 3 and messenger:slo_burn_rate:2h > 3)
            or (messenger:slo_burn_rate:3d > 1 and messenger:slo_burn_rate:6h > 1)
          )
          and sum by (operation) (increase(messenger_slo_requests_total{job="messenger", result="error"}[3d])) >= 5
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.operation }} requests are failing at {{ $value | printf "%.1f" }} times the rate that the objective allows'
          description: "If this continues, the cluster will miss its 30-day objective."
          runbook: docs/operating/service-levels.md
