# Prometheus alert rules for schedd. They expect one job per cluster, with "schedd" in its name.
# critical: tasks are not running, or soon will not. warning: look at it within the working day.
# Each alert has a section in docs/operate/runbooks.md.

groups:
  - name: schedd-cluster
    rules:
      - alert: ScheddNotMonitored
        expr: absent(up{job=~".*schedd.*"})
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Prometheus has no schedd target, so no other schedd alert can fire.
          runbook: docs/operate/runbooks.md#scheddnotmonitored

      - alert: ScheddProblems
        # This covers whatever "schedctl problems" lists, except deliberate pauses. Add a matcher
        # such as level="critical" to hear of less.
        expr: sum by (job, level) (schedd_problems{kind!~"(cluster|namespace)_paused"}) > 0
        for: 10m
        labels: { severity: '{{ if eq $labels.level "critical" }}critical{{ else }}warning{{ end }}' }
        annotations:
          summary: 'Problems of {{ $labels.job }} with the severity {{ $labels.level }}: {{ $value }}.'
          runbook: docs/operate/runbooks.md#scheddproblems

      - alert: ScheddShardWithoutLeader
        # The metadata group, shard 0, needs a leader too. Followers vouch for a leader that is not
        # scraped.
        expr: |
          max by (job) (schedd_cluster_shards) + 1
            - sum by (job) (max by (job, shard) (schedd_shard_has_leader)) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Shards of {{ $labels.job }} without a leader: {{ $value }}.'
          runbook: docs/operate/runbooks.md#scheddshardwithoutleader

      - alert: ScheddClusterDown
        expr: max by (job) (up{job=~".*schedd.*"}) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No node of {{ $labels.job }} answers.
          runbook: docs/operate/runbooks.md#scheddclusterdown

      - alert: ScheddReplicasMissing
        expr: count by (job) (max by (job, shard) (schedd_shard_replicas_missing) > 0)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Shards of {{ $labels.job }} that lack a healthy replica: {{ $value }}.'
          runbook: docs/operate/runbooks.md#scheddreplicasmissing

      - alert: ScheddLeadersFlapping
        # A rolling restart moves a shard's leader two to four times.
        expr: max by (job) (delta(schedd_raft_term[15m])) > 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A shard of {{ $labels.job }} had {{ $value | printf "%.0f" }} elections in 15 minutes.
          runbook: docs/operate/runbooks.md#scheddleadersflapping

      - alert: ScheddClusterPaused
        expr: max by (job) (schedd_cluster_paused) == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.job }} is paused and starts no tasks.'
          runbook: docs/operate/runbooks.md#scheddclusterpaused

      - alert: ScheddCallsRefused
        expr: sum by (job, reason) (rate(schedd_calls_refused_total[5m])) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.job }} refuses {{ $value | printf "%.0f" }} calls a second as {{ $labels.reason }}.'
          runbook: docs/operate/runbooks.md#scheddcallsrefused

      # Only the leader of the metadata group checks the backups, and reports the result.
      - alert: ScheddNotRestorable
        expr: |
          max by (job) (schedd_backup_restorable_timestamp_seconds) == 0
            and on (job) schedd_backup_interval_seconds
        # A new backup usually replaces a broken one within this time.
        for: 30m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.job }} has no backup that passes its check.'
          runbook: docs/operate/runbooks.md#scheddnotrestorable

      - alert: ScheddNoBackups
        expr: |
          max by (job) (schedd_backup_restorable_timestamp_seconds) == 0
            unless on (job) schedd_backup_interval_seconds
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.job }} has no scheduled backups.'
          runbook: docs/operate/runbooks.md#scheddnobackups

      # Every node reports the same values for these metrics, and none without a schedule.
      - alert: ScheddBackupOverdue
        expr: |
          time() - max by (job) (schedd_backup_last_success_timestamp_seconds)
            > 2 * max by (job) (schedd_backup_interval_seconds)
        # The timestamp is 0 until the first backup is complete.
        for: 1h
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.job }} has completed no backup for two intervals.'
          runbook: docs/operate/runbooks.md#scheddbackupoverdue

      - alert: ScheddBackupFailing
        # The count is replicated. A node that restarts or joins replays old failures, so the
        # rule compares the cluster's highest count with that of an hour ago.
        expr: delta((max by (job) (schedd_backup_failures_total))[1h:1m]) > 0
        labels: { severity: warning }
        annotations:
          summary: A scheduled backup of {{ $labels.job }} failed or was found broken within the last hour.
          runbook: docs/operate/runbooks.md#scheddbackupfailing

      - alert: ScheddArchiveBehind
        # A node that has just started, or is cut off, knows less than the others.
        expr: min by (job) (schedd_backup_archive_age_seconds) > 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A restore of {{ $labels.job }} would lose {{ $value | humanizeDuration }}.
          runbook: docs/operate/runbooks.md#scheddarchivebehind

  - name: schedd-nodes
    rules:
      - alert: ScheddNodeDown
        expr: up{job=~".*schedd.*"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} does not answer.'
          runbook: docs/operate/runbooks.md#scheddnodedown

      - alert: ScheddNodeNotReady
        expr: schedd_ready == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} runs but is not ready.'
          runbook: docs/operate/runbooks.md#scheddnodenotready

      - alert: ScheddNodeCutOff
        # If no node serves, ScheddShardWithoutLeader says so.
        expr: schedd_serving == 0 and schedd_ready == 1 and on (job) max by (job) (schedd_serving) == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} runs but reaches no majority.'
          runbook: docs/operate/runbooks.md#scheddnodecutoff

      - alert: ScheddNodeRestarting
        expr: changes(process_start_time_seconds{job=~".*schedd.*"}[30m]) > 2
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} restarted {{ $value }} times in 30 minutes.'
          runbook: docs/operate/runbooks.md#scheddnoderestarting

      - alert: ScheddDiskSpaceLow
        expr: schedd_disk_free_bytes < schedd_disk_wanted_free_bytes
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has {{ $value | humanize1024 }}B of disk space left.'
          runbook: docs/operate/runbooks.md#schedddiskspacelow

      - alert: ScheddDiskSlow
        expr: schedd_disk_slow == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} gives up its leaderships because its disk is slow.'
          runbook: docs/operate/runbooks.md#schedddiskslow

      - alert: ScheddDataDamaged
        # A node repairs itself at its start, so the counter tells for an hour after that.
        expr: |
          schedd_disk_quarantined > 0 or (
            schedd_replicas_lost_total > 0 and on (job, instance) time() - process_start_time_seconds < 3600
          )
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} found damaged data on its disk.'
          runbook: docs/operate/runbooks.md#schedddatadamaged

      - alert: ScheddClockSkew
        # The minimum names the node that is far from all others, and not those that it sees.
        expr: min by (job, peer) (abs(schedd_clock_offset_seconds)) > 0.2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The clock of node {{ $labels.peer }} of {{ $labels.job }} is {{ $value | humanizeDuration }} off.
          runbook: docs/operate/runbooks.md#scheddclockskew

      - alert: ScheddCertificateExpiring
        expr: schedd_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The {{ $labels.certificate }} certificate on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.
          runbook: docs/operate/runbooks.md#scheddcertificateexpiring

      - alert: ScheddLogLinesDropped
        expr: increase(schedd_log_lines_dropped_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} drops log lines because their reader does not take them.'
          runbook: docs/operate/runbooks.md#scheddloglinesdropped

  - name: schedd-queues
    rules:
      - alert: ScheddQueueLate
        expr: |
          max by (job, namespace, queue) (schedd_queue_oldest_ready_seconds) > 300
            unless on (job, namespace, queue) schedd_queue_paused == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A task of {{ $labels.namespace }}/{{ $labels.queue }} has been due for {{ $value | humanizeDuration }}.
          runbook: docs/operate/runbooks.md#scheddqueuelate

      - alert: ScheddForecastLate
        # Only the leader of shard 0 reports it. A label is empty for a namespace or the cluster.
        expr: max by (job, namespace, queue) (schedd_forecast_delay_seconds) > 300
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Within 24 hours, tasks of {{ or $labels.namespace $labels.job }}/{{ or $labels.queue "*" }} will start {{ $value | humanizeDuration }} late.
          runbook: docs/operate/runbooks.md#scheddforecastlate

      - alert: ScheddAttemptsFailing
        expr: |
          sum by (job, namespace, queue) (
            rate(schedd_attempts_total{outcome!~"SUCCEEDED|SNOOZED|NOT_SENT|CANCELLED"}[5m])
          ) / sum by (job, namespace, queue) (rate(schedd_attempts_total[5m])) > 0.25
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the attempts of {{ $labels.namespace }}/{{ $labels.queue }} fail.'
          runbook: docs/operate/runbooks.md#scheddattemptsfailing

      - alert: ScheddReceiverUnreachable
        expr: sum by (job) (schedd_tasks_held{reason="CIRCUIT_OPEN"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Tasks of {{ $labels.job }} that wait for a receiver that does not answer: {{ $value }}.'
          runbook: docs/operate/runbooks.md#scheddreceiverunreachable

      # After an outage a node counts before its first scrape, which increase() does not see. So
      # the next two rules take the whole count of a process that is younger than their window.
      - alert: ScheddDeadLetters
        expr: |
          sum by (job, namespace, queue) (
            (schedd_dead_letters_total and on (job, instance) time() - process_start_time_seconds < 900)
              or increase(schedd_dead_letters_total[15m])
          ) > 0
        labels: { severity: warning }
        annotations:
          summary: 'New dead letters of {{ $labels.namespace }}/{{ $labels.queue }}: {{ $value | printf "%.0f" }}.'
          runbook: docs/operate/runbooks.md#schedddeadletters

      - alert: ScheddOccurrencesMissed
        # The other reasons, such as a pause, an overlap or a calendar, are what the user asked for.
        expr: |
          sum by (job, namespace, queue, reason) (
            (
              schedd_occurrences_skipped_total{reason=~"CATCHUP_.*|BUFFER_FULL"}
                and on (job, instance) time() - process_start_time_seconds < 900
            ) or increase(schedd_occurrences_skipped_total{reason=~"CATCHUP_.*|BUFFER_FULL"}[15m])
          ) > 0
        labels: { severity: warning }
        annotations:
          summary: 'Occurrences of {{ $labels.namespace }}/{{ $labels.queue }} skipped for {{ $labels.reason }}: {{ $value | printf "%.0f" }}.'
          runbook: docs/operate/runbooks.md#scheddoccurrencesmissed
