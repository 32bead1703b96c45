# For `promtool test rules`: what takes too long for alerts.cluster.ts, whose nodes are all young.

rule_files: [../../../deploy/monitoring/alerts.yaml]
evaluation_interval: 1m

tests:
  - name: a dead letter on a node that has run for long fires for 15 minutes
    interval: 1m
    input_series:
      - series: process_start_time_seconds{job="schedd", instance="a"}
        values: 0x90
      - series: schedd_dead_letters_total{job="schedd", instance="a", namespace="n", queue="q"}
        values: 0x39 1x50
    promql_expr_test:
      - { expr: 'count(ALERTS{job="schedd"})', eval_time: 39m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="ScheddDeadLetters"})', eval_time: 41m, exp_samples: [{ value: 1 }] }
      - { expr: 'count(ALERTS{job="schedd"})', eval_time: 60m, exp_samples: [] }

  - name: occurrences missed in an outage of an hour fire, though no sample was 0 before them
    interval: 1m
    input_series:
      - series: process_start_time_seconds{job="schedd", instance="a"}
        values: _x60 3590x30
      - series: schedd_occurrences_skipped_total{job="schedd", instance="a", namespace="n", queue="q", reason="CATCHUP_POLICY"}
        values: _x60 59x30
    promql_expr_test:
      - { expr: 'count(ALERTS{alertname="ScheddOccurrencesMissed"})', eval_time: 62m, exp_samples: [{ value: 1 }] }
      - { expr: 'count(ALERTS{job="schedd"})', eval_time: 80m, exp_samples: [] }

  - name: a later skip fires too, and one that the user asked for does not
    interval: 1m
    input_series:
      - series: process_start_time_seconds{job="schedd", instance="a"}
        values: 0x60
      - series: schedd_occurrences_skipped_total{job="schedd", instance="a", namespace="n", queue="q", reason="BUFFER_FULL"}
        values: 0x39 1x20
      - series: schedd_occurrences_skipped_total{job="schedd", instance="a", namespace="n", queue="q", reason="OVERLAP"}
        values: 0+1x60
    promql_expr_test:
      - { expr: 'count(ALERTS{job="schedd"})', eval_time: 39m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="ScheddOccurrencesMissed"})', eval_time: 41m, exp_samples: [{ value: 1 }] }

  - name: a restart of one minute wakes nobody
    interval: 1m
    input_series:
      - { series: 'up{job="schedd", instance="a"}', values: 1x9 0 1x20 }
      - { series: 'up{job="schedd", instance="b"}', values: 1x30 }
      - { series: 'process_start_time_seconds{job="schedd", instance="a"}', values: 0x9 stale 650x20 }
      - { series: 'schedd_shard_replicas_missing{job="schedd", instance="b", shard="1"}', values: 0x9 1 1 0x20 }
    promql_expr_test:
      - { expr: 'count_over_time(ALERTS{alertstate="firing"}[30m])', eval_time: 30m, exp_samples: [] }

  - name: backups every hour are overdue two hours after the last, and page one hour later
    interval: 1m
    input_series:
      - { series: 'schedd_backup_interval_seconds{job="schedd"}', values: 3600x200 }
      - { series: 'schedd_backup_last_success_timestamp_seconds{job="schedd"}', values: 60x200 }
    promql_expr_test:
      - { expr: 'count(ALERTS{job="schedd"})', eval_time: 120m, exp_samples: [] }
      - { expr: 'count(ALERTS{job="schedd", alertstate="firing"})', eval_time: 185m, exp_samples: [{ value: 1 }] }

  - name: the archive is behind only if no node knows better
    interval: 1m
    input_series:
      - { series: 'schedd_backup_archive_age_seconds{job="schedd", instance="a"}', values: 4x20 64+60x10 }
      - { series: 'schedd_backup_archive_age_seconds{job="schedd", instance="b"}', values: 100+60x31 }
    promql_expr_test:
      - { expr: 'count(ALERTS{job="schedd"})', eval_time: 20m, exp_samples: [] }
      - { expr: 'count(ALERTS{job="schedd", alertstate="firing"})', eval_time: 28m, exp_samples: [{ value: 1 }] }

  - name: a new node that learns of old backup failures raises no alert
    interval: 1m
    input_series:
      - { series: 'schedd_backup_failures_total{job="schedd", instance="a"}', values: 3x90 }
      - { series: 'schedd_backup_failures_total{job="schedd", instance="b"}', values: _x70 0 3x20 }
    promql_expr_test:
      - { expr: 'count(ALERTS{job="schedd"})', eval_time: 80m, exp_samples: [] }

  - name: a leader that is not scraped wakes nobody, in a job that a Helm release names
    interval: 1m
    input_series:
      - { series: 'up{job="prod-schedd-nodes", instance="a"}', values: 1x30 }
      - { series: 'schedd_cluster_shards{job="prod-schedd-nodes", instance="a"}', values: 0x30 }
      - { series: 'schedd_shard_is_leader{job="prod-schedd-nodes", instance="a", shard="0"}', values: 0x30 }
      - { series: 'schedd_shard_has_leader{job="prod-schedd-nodes", instance="a", shard="0"}', values: 1x20 0x9 }
    promql_expr_test:
      - { expr: 'count(ALERTS)', eval_time: 20m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="ScheddShardWithoutLeader"})', eval_time: 25m, exp_samples: [{ value: 1 }] }
