# Tests of the rules that the chart adds. .ci/helm renders rules.yml.
rule_files: [rules.yml]
evaluation_interval: 5m
tests:
  - name: the CronJob stops succeeding
    interval: 5m
    input_series:
      - series: 'kube_cronjob_created{namespace="default", cronjob="chat-backup"}'
        values: 0x700
      - series: 'kube_cronjob_status_last_successful_time{namespace="default", cronjob="chat-backup"}'
        values: 14400x700
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="MessengerBackupOld"})', eval_time: 52h, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="MessengerBackupOld", alertstate="firing"})', eval_time: 54h, exp_samples: [{ value: 1 }] }
  - name: the CronJob has never succeeded
    interval: 5m
    input_series:
      - series: 'kube_cronjob_created{namespace="default", cronjob="chat-backup"}'
        values: 7200x700
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="MessengerBackupOld"})', eval_time: 50h, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="MessengerBackupOld", alertstate="firing"})', eval_time: 52h, exp_samples: [{ value: 1 }] }
