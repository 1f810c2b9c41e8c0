# Alerts for Connect workers (docs/connect/status.md)
groups:
  - name: streamkeeper-connect
    rules:
      - alert: ConnectWorkerDown
        expr: up{job="connect"} == 0 or streamkeeper_connect_worker_healthy == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "The Connect worker {{ $labels.instance }} is down or cannot reach Kafka."
      - alert: ConnectorFailed
        expr: streamkeeper_connect_connector_status{status="failed"} == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Connector {{ $labels.connector }} has failed. Its status shows the cause."
      - alert: ConnectTaskFailed
        expr: streamkeeper_connect_task_status{status="failed"} == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Task {{ $labels.task }} of {{ $labels.connector }} has failed. Its status shows the cause."
      - alert: ConnectTaskRetrying
        expr: streamkeeper_connect_task_error == 1 and on (instance, connector, task) streamkeeper_connect_task_status{status="running"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Task {{ $labels.task }} of {{ $labels.connector }} keeps retrying or waiting. Its status shows the cause."
      - alert: ConnectResourceFailing
        expr: streamkeeper_connect_resource_error == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.connector }} keeps failing on {{ $labels.resource }}."
      - alert: ConnectTaskStalled
        # A task that has not succeeded since its start has no timestamp.
        expr: streamkeeper_connect_task_lag > 0 unless time() - streamkeeper_connect_task_last_success_timestamp_seconds <= 600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Task {{ $labels.task }} of {{ $labels.connector }} has lag and makes no progress."
      - alert: ConnectSkipsRecords
        # The second part finds records that were skipped before the task's first scrape.
        expr: >-
          increase(streamkeeper_connect_task_skipped_records_total[10m]) > 0
          or (streamkeeper_connect_task_skipped_records_total > 0 unless streamkeeper_connect_task_skipped_records_total offset 10m)
        labels: { severity: warning }
        annotations:
          summary: "Task {{ $labels.task }} of {{ $labels.connector }} has skipped records. Its status shows the reason."
      - alert: ConnectRetainsWal
        expr: streamkeeper_connect_task_retained_wal_bytes > 10 * 1024 ^ 3
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The replication slot of {{ $labels.connector }} retains {{ $value | humanize1024 }}B of WAL, which can fill the database's disk."
      - alert: ConnectSlotNearWalLimit
        # The slot has used three quarters of max_slot_wal_keep_size.
        expr: streamkeeper_connect_task_safe_wal_bytes < streamkeeper_connect_task_retained_wal_bytes / 3
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "PostgreSQL will soon invalidate the replication slot of {{ $labels.connector }}, and its unread changes will be lost."
