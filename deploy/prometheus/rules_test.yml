# Unit tests for rules.yml: promtool test rules deploy/prometheus/rules_test.yml
# A value such as 0+10x60 starts at 0 and increases by 10 in each of 60 intervals.
rule_files:
  - rules.yml
evaluation_interval: 1m

tests:
  - name: 0.009% of sends and 0.045% of history reads fail, which is within both objectives
    interval: 1m
    input_series:
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="send", result="ok"}'
        values: 0+99991x90
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="send", result="error"}'
        values: 0+9x90
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="history", result="ok"}'
        values: 0+99955x90
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="history", result="error"}'
        values: 0+45x90
    promql_expr_test:
      - eval_time: 90m
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~".*Burn"})
        exp_samples: []

  - name: 0.011% of sends and 0.055% of history reads fail, which misses both objectives
    interval: 1m
    input_series:
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="send", result="ok"}'
        values: 0+99989x90
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="send", result="error"}'
        values: 0+11x90
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="history", result="ok"}'
        values: 0+99945x90
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="history", result="error"}'
        values: 0+55x90
    promql_expr_test:
      - eval_time: 55m
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~".*Burn"})
        exp_samples: []
      - eval_time: 90m
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~".*Burn"})
        exp_samples:
          - { labels: '{alertname="MessengerErrorBudgetSlowBurn", operation="send"}', value: 1 }
          - { labels: '{alertname="MessengerErrorBudgetSlowBurn", operation="history"}', value: 1 }

  - name: 0.2% of requests fail, which is a fast burn for sends only
    interval: 1m
    input_series:
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="send", result="ok"}'
        values: 0+99800x70
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="send", result="error"}'
        values: 0+200x70
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="history", result="ok"}'
        values: 0+99800x70
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="history", result="error"}'
        values: 0+200x70
    promql_expr_test:
      - eval_time: 10m
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~".*Burn"})
        exp_samples:
          - { labels: '{alertname="MessengerErrorBudgetFastBurn", operation="send"}', value: 1 }
      - eval_time: 70m
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~".*Burn"})
        exp_samples:
          - { labels: '{alertname="MessengerErrorBudgetFastBurn", operation="send"}', value: 1 }
          - { labels: '{alertname="MessengerErrorBudgetSlowBurn", operation="send"}', value: 1 }
          - { labels: '{alertname="MessengerErrorBudgetSlowBurn", operation="history"}', value: 1 }
    alert_rule_test:
      - eval_time: 10m
        alertname: MessengerErrorBudgetFastBurn
        exp_alerts:
          - exp_labels: { severity: critical, operation: send }
            exp_annotations:
              summary: send requests are failing at 20 times the rate that the objective allows
              description: At this rate, 30 days of error budget last less than five days.
              runbook: docs/operating/service-levels.md

  - name: 2% of requests fail for 30 minutes after six healthy hours, and the alert ends with the outage
    interval: 1m
    input_series:
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="history", result="ok"}'
        values: 0+100000x400
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="history", result="error"}'
        values: 0x360 2000+2000x29 60000x10
    promql_expr_test:
      - eval_time: 375m
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~"MessengerErrorBudgetFastBurn"})
        exp_samples: []
      - eval_time: 387m
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~"MessengerErrorBudgetFastBurn"})
        exp_samples:
          - { labels: '{alertname="MessengerErrorBudgetFastBurn", operation="history"}', value: 1 }
      - eval_time: 397m
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~"MessengerErrorBudgetFastBurn"})
        exp_samples: []

  - name: 0.1% of sends fail for hours, which only the six-hour window detects
    interval: 2m
    input_series:
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="send", result="ok"}'
        values: 0+100000x330
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="send", result="error"}'
        values: 0x180 100+100x119 12000x30
    promql_expr_test:
      - eval_time: 9h
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~"MessengerErrorBudgetFastBurn"})
        exp_samples: []
      - eval_time: 10h
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~"MessengerErrorBudgetFastBurn"})
        exp_samples:
          - { labels: '{alertname="MessengerErrorBudgetFastBurn", operation="send"}', value: 1 }
      - eval_time: 10h20m
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~"MessengerErrorBudgetFastBurn"})
        exp_samples: []

  - name: one of three nodes fails every send and restarts, which resets its counters
    interval: 1m
    input_series:
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="send", result="ok"}'
        values: 0+1000x20
      - series: 'messenger_slo_requests_total{job="messenger", instance="b", operation="send", result="ok"}'
        values: 0+1000x20
      - series: 'messenger_slo_requests_total{job="messenger", instance="c", operation="send", result="ok"}'
        values: 0x20
      - series: 'messenger_slo_requests_total{job="messenger", instance="c", operation="send", result="error"}'
        values: 0+1000x9 0+1000x10
    promql_expr_test:
      - eval_time: 12m
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~".*Burn"})
        exp_samples:
          - { labels: '{alertname="MessengerErrorBudgetFastBurn", operation="send"}', value: 1 }

  - name: one failure on a quiet cluster, and no traffic at all
    interval: 1m
    input_series:
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="send", result="ok"}'
        values: 0+1x90
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="send", result="error"}'
        values: 0x10 1x80
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="history", result="ok"}'
        values: 0x90
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="history", result="error"}'
        values: 0x90
    promql_expr_test:
      - eval_time: 14m
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~".*Burn"})
        exp_samples: []
      - eval_time: 90m
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~".*Burn"})
        exp_samples: []

  - name: 0.04% of sends fail from the twelfth hour to the twentieth, which is a slow burn
    interval: 10m
    input_series:
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="send", result="ok"}'
        values: 0+1000000x156
      - series: 'messenger_slo_requests_total{job="messenger", instance="a", operation="send", result="error"}'
        values: 0x72 400+400x47 19200x36
    promql_expr_test:
      - eval_time: 15h
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~".*Burn"})
        exp_samples: []
      - eval_time: 18h
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~".*Burn"})
        exp_samples:
          - { labels: '{alertname="MessengerErrorBudgetSlowBurn", operation="send"}', value: 1 }
      - eval_time: 26h
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~".*Burn"})
        exp_samples: []

  - name: a webhook endpoint goes down
    interval: 1m
    input_series:
      - series: 'messenger_webhook_breaker_trips_total{job="messenger", instance="a"}'
        values: 0x60 1+1x80
      - series: 'messenger_webhook_backlog{job="messenger", instance="a"}'
        values: 10x60 6000x80
      - series: 'messenger_webhooks_failing{job="messenger", instance="a"}'
        values: 0x120 1x20
      - series: 'messenger_webhooks_overflowing{job="messenger", instance="a"}'
        values: 0x130 1x10
      - series: 'messenger_webhook_dead_letters{job="messenger", instance="a"}'
        values: 3x130 4x10
    promql_expr_test:
      - eval_time: 85m
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~"MessengerWebhook.*"})
        exp_samples: []
      - eval_time: 95m
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~"MessengerWebhook.*"})
        exp_samples:
          - { labels: '{alertname="MessengerWebhookBacklog"}', value: 1 }
          - { labels: '{alertname="MessengerWebhookBreakerOpen"}', value: 1 }
      - eval_time: 135m
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~"MessengerWebhook.*"})
        exp_samples:
          - { labels: '{alertname="MessengerWebhookBacklog"}', value: 1 }
          - { labels: '{alertname="MessengerWebhookBreakerOpen"}', value: 1 }
          - { labels: '{alertname="MessengerWebhooksFailing"}', value: 1 }
          - { labels: '{alertname="MessengerWebhookOverflow"}', value: 1 }
          - { labels: '{alertname="MessengerWebhookDeadLetters"}', value: 1 }

  - name: old dead letters do not alert when the check moves to another node
    interval: 1m
    input_series:
      - series: 'messenger_webhook_dead_letters{job="messenger", instance="a"}'
        values: 3x60 0x70
      - series: 'messenger_webhook_dead_letters{job="messenger", instance="b"}'
        values: 0x63 3x67
    promql_expr_test:
      - eval_time: 70m
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~"MessengerWebhook.*"})
        exp_samples: []
      - eval_time: 122m
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~"MessengerWebhook.*"})
        exp_samples: []

  - name: a deprecated operation is used
    interval: 1m
    input_series:
      - series: 'messenger_deprecated_requests_total{job="messenger", instance="a", operation="old"}'
        values: 0x5 1x5
      - series: 'messenger_deprecated_requests_total{job="messenger", instance="a", operation="unused"}'
        values: 0x10
    promql_expr_test:
      - eval_time: 4m
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~".*Deprecated.*"})
        exp_samples: []
      - eval_time: 10m
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~".*Deprecated.*"})
        exp_samples:
          - { labels: '{alertname="MessengerDeprecatedOperationUsed", operation="old"}', value: 1 }

  - name: a SAML certificate expires soon, and the metadata cannot be loaded
    interval: 1m
    input_series:
      - series: 'messenger_saml_certificate_expires_timestamp_seconds{job="messenger", instance="a", provider="corp"}'
        values: 2593200x40
      - series: 'messenger_saml_metadata_failing{job="messenger", instance="a", provider="corp"}'
        values: 1x40
    promql_expr_test:
      - eval_time: 15m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*Saml.*"})
        exp_samples: []
      - eval_time: 35m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*Saml.*"})
        exp_samples:
          - { labels: '{alertname="MessengerSamlCertificateExpires"}', value: 1 }
          - { labels: '{alertname="MessengerSamlMetadataFailing"}', value: 1 }

  - name: the mail quota is used up, and an email is rejected and integrations stop later
    interval: 1m
    input_series:
      - series: 'messenger_email_attempts_total{job="messenger", instance="a", result="accepted"}'
        values: 7x40
      - series: 'messenger_email_attempts_total{job="messenger", instance="a", result="throttled"}'
        values: 0+1x40
      - series: 'messenger_email_attempts_total{job="messenger", instance="a", result="rejected"}'
        values: 0x20 1x20
      - series: 'messenger_integration_stops_total{job="messenger", instance="a"}'
        values: 0x20 1x20
    promql_expr_test:
      - eval_time: 15m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*(Email|Integrations).*"})
        exp_samples: []
      - eval_time: 35m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*(Email|Integrations).*"})
        exp_samples:
          - { labels: '{alertname="MessengerEmailFailing"}', value: 1 }
          - { labels: '{alertname="MessengerEmailRejected"}', value: 1 }
          - { labels: '{alertname="MessengerIntegrationsStopped"}', value: 1 }

  - name: the LDAP directory is unreachable, and later returns too few users
    interval: 1m
    input_series:
      - series: 'messenger_ldap_sync_failing{job="messenger", instance="a"}'
        values: 0x4 1x20 0x30
      - series: 'messenger_ldap_sync_failing{job="messenger", instance="b"}'
        values: 0x56
      - series: 'messenger_ldap_sync_held{job="messenger", instance="a"}'
        values: 0x25 1x30
      - series: 'messenger_ldap_sign_in_errors_total{job="messenger", instance="b"}'
        values: 0x4 1+1x20 21x30
    promql_expr_test:
      - eval_time: 10m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*Ldap.*"})
        exp_samples: []
      - eval_time: 20m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*Ldap.*"})
        exp_samples:
          - { labels: '{alertname="MessengerLdapSignInsFailing"}', value: 1 }
          - { labels: '{alertname="MessengerLdapSyncFailing"}', value: 1 }
      - eval_time: 40m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*Ldap.*"})
        exp_samples:
          - { labels: '{alertname="MessengerLdapSyncHeld"}', value: 1 }

  - name: the job of user groups fails briefly, and later keeps failing
    interval: 1m
    input_series:
      - series: 'messenger_job_runs_total{job="messenger", instance="a", kind="sync_user_groups", outcome="failed"}'
        values: 0x4 3x25 4+1x30
    promql_expr_test:
      - eval_time: 25m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname="MessengerUserGroupsStuck"})
        exp_samples: []
      - eval_time: 55m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname="MessengerUserGroupsStuck"})
        exp_samples:
          - { labels: '{alertname="MessengerUserGroupsStuck"}', value: 1 }

  - name: a SCIM write is rejected, and later the key is revoked
    interval: 10m
    input_series:
      - series: 'messenger_scim_requests_total{job="messenger", instance="a", operation="write", result="ok"}'
        values: 0+10x12 120x20
      - series: 'messenger_scim_requests_total{job="messenger", instance="a", operation="write", result="rejected"}'
        values: 0x2 1x30
      - series: 'messenger_scim_requests_total{job="messenger", instance="a", operation="read", result="unauthorized"}'
        values: 0+1x33
    promql_expr_test:
      - eval_time: 40m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*Scim.*"})
        exp_samples:
          - { labels: '{alertname="MessengerScimWritesFailing"}', value: 1 }
      - eval_time: 3h
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*Scim.*"})
        exp_samples: []
      - eval_time: 5h
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*Scim.*"})
        exp_samples:
          - { labels: '{alertname="MessengerScimKeyRejected"}', value: 1 }

  - name: the continuous backup stops, and then has a gap
    interval: 1m
    input_series:
      - series: 'messenger_backup_log_timestamp_seconds{job="messenger", instance="a"}'
        values: 0+60x10 600x8 1200+60x40
      - series: 'messenger_backup_log_gap{job="messenger", instance="a"}'
        values: 0x19 1x40
    promql_expr_test:
      - eval_time: 10m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*BackupLog.*"})
        exp_samples: []
      - eval_time: 18m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*BackupLog.*"})
        exp_samples:
          - { labels: '{alertname="MessengerBackupLogBehind"}', value: 1 }
      - eval_time: 55m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*BackupLog.*"})
        exp_samples:
          - { labels: '{alertname="MessengerBackupLogGap"}', value: 1 }

  - name: the scrubber finds damage, restarts, repairs the damage, and later becomes overdue
    interval: 1m
    input_series:
      - series: 'messenger_scrub_damaged_objects{job="messenger", instance="a", kind="segment"}'
        values: 0x9 1x4 0 1x3 0x60
      - series: 'messenger_scrub_repaired_total{job="messenger", instance="a"}'
        values: 0x19 1x60
      - series: 'messenger_scrub_overdue{job="messenger", instance="a"}'
        values: 0x29 1x50
    promql_expr_test:
      - eval_time: 5m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*(StoredData|Scrub).*"})
        exp_samples: []
      - eval_time: 15m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*(StoredData|Scrub).*"})
        exp_samples:
          - { labels: '{alertname="MessengerStoredDataDamaged"}', value: 1 }
      - eval_time: 40m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*(StoredData|Scrub).*"})
        exp_samples:
          - { labels: '{alertname="MessengerStoredDataRepaired"}', value: 1 }
      - eval_time: 70m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*(StoredData|Scrub).*"})
        exp_samples:
          - { labels: '{alertname="MessengerStoredDataRepaired"}', value: 1 }
          - { labels: '{alertname="MessengerScrubOverdue"}', value: 1 }

  - name: a backup vanishes, the leader changes, and the operator accepts the loss
    interval: 1m
    input_series:
      - series: 'messenger_backup_missing{job="messenger", instance="a", kind="backup"}'
        values: 0x9 1x4 0x30
      - series: 'messenger_backup_missing{job="messenger", instance="b", kind="backup"}'
        values: 0x16 1x3 0x24
    promql_expr_test:
      - eval_time: 9m
        expr: count by (kind) (ALERTS{alertstate="firing", alertname="MessengerBackupMissing"})
        exp_samples: []
      - eval_time: 10m
        expr: count by (kind) (ALERTS{alertstate="firing", alertname="MessengerBackupMissing"})
        exp_samples:
          - { labels: '{kind="backup"}', value: 1 }
      - eval_time: 16m
        expr: count by (kind) (ALERTS{alertstate="firing", alertname="MessengerBackupMissing"})
        exp_samples:
          - { labels: '{kind="backup"}', value: 1 }
      - eval_time: 30m
        expr: count by (kind) (ALERTS{alertstate="firing", alertname="MessengerBackupMissing"})
        exp_samples: []

  - name: a single read of old messages fails, and a later one finds damage
    interval: 1m
    input_series:
      - series: 'messenger_cold_reads_total{job="messenger", instance="a", outcome="failed"}'
        values: 0x9 1x60
      - series: 'messenger_cold_reads_total{job="messenger", instance="a", outcome="damaged"}'
        values: 0x39 1x30
    promql_expr_test:
      - eval_time: 10m
        expr: count by (outcome) (ALERTS{alertstate="firing", alertname="MessengerColdReadFailed"})
        exp_samples:
          - { labels: '{outcome="failed"}', value: 1 }
      - eval_time: 35m
        expr: count by (outcome) (ALERTS{alertstate="firing", alertname="MessengerColdReadFailed"})
        exp_samples: []
      - eval_time: 40m
        expr: count by (outcome) (ALERTS{alertstate="firing", alertname="MessengerColdReadFailed"})
        exp_samples:
          - { labels: '{outcome="damaged"}', value: 1 }

  - name: a node cannot report usage to one of its peers
    interval: 1m
    input_series:
      - series: 'messenger_rate_limit_reports_total{job="messenger", instance="a", result="sent"}'
        values: 0+100x50
      - series: 'messenger_rate_limit_reports_total{job="messenger", instance="a", result="failed"}'
        values: 0x10 100+100x39
    promql_expr_test:
      - eval_time: 35m
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~".*NotShared"})
        exp_samples: []
      - eval_time: 45m
        expr: count by (alertname, operation) (ALERTS{alertstate="firing", alertname=~".*NotShared"})
        exp_samples:
          - { labels: '{alertname="MessengerRateLimitsNotShared"}', value: 1 }

  - name: a replica is contradicted, and a device has seen a lost message
    interval: 1m
    input_series:
      - series: 'messenger_replicas_contradicted{job="messenger", instance="a"}'
        values: 0x4 2x5
      - series: 'messenger_history_lost_total{job="messenger", instance="a"}'
        values: 0x4 1x5
    promql_expr_test:
      - eval_time: 4m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*(Contradicted|HistoryLost)"})
        exp_samples: []
      - eval_time: 5m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*(Contradicted|HistoryLost)"})
        exp_samples:
          - { labels: '{alertname="MessengerHistoryLost"}', value: 1 }
          - { labels: '{alertname="MessengerReplicaContradicted"}', value: 1 }

  - name: a restore is confirmed after half an hour
    interval: 1m
    input_series:
      - series: 'messenger_restore_unconfirmed{job="messenger", instance="a"}'
        values: 1x30 0x10
    promql_expr_test:
      - eval_time: 1m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*RestoreUnconfirmed"})
        exp_samples:
          - { labels: '{alertname="MessengerRestoreUnconfirmed"}', value: 1 }
      - eval_time: 35m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*RestoreUnconfirmed"})
        exp_samples: []

  - name: a standby makes no backups, and falls behind when it stops following
    interval: 1m
    input_series:
      - series: 'messenger_standby{job="messenger", instance="a"}'
        values: 1x140
      - series: 'messenger_standby_lag_seconds{job="messenger", instance="a"}'
        values: 120x119 120+60x20
      - series: 'messenger_standby_stopped{job="messenger", instance="a"}'
        values: 0x119 1x20
      - series: 'messenger_backup_log_timestamp_seconds{job="messenger", instance="a"}'
        values: 0x140
      - series: 'messenger_backup_last_timestamp_seconds{job="messenger", instance="a"}'
        values: 0x140
      - series: 'messenger_backup_every_seconds{job="messenger", instance="a"}'
        values: 60x140
    promql_expr_test:
      - eval_time: 119m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*(Standby|Backup).*"})
        exp_samples: []
      - eval_time: 130m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*(Standby|Backup).*"})
        exp_samples:
          - { labels: '{alertname="MessengerStandbyBehind"}', value: 1 }
          - { labels: '{alertname="MessengerStandbyStopped"}', value: 1 }

  - name: a demotion is not followed by a promotion
    interval: 1m
    input_series:
      - series: 'messenger_demoted{job="messenger", instance="a"}'
        values: 1x10
    promql_expr_test:
      - eval_time: 4m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname="MessengerDemoted"})
        exp_samples: []
      - eval_time: 6m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname="MessengerDemoted"})
        exp_samples:
          - { labels: '{alertname="MessengerDemoted"}', value: 1 }
