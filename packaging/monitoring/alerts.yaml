# Alert rules for Prometheus. Add the file to rule_files, or its groups to a PrometheusRule of the Prometheus Operator.
# The rules expect one job for each cluster. docs/reference/conditions.md and docs/guides/operate/repair.md have the remedies.
groups:
  - name: strongroom-conditions
    rules:
      # The servers are the targets of the guide's job, those of the chart, and those of any job that a server has answered.
      - record: strongroom:up
        expr: |
          up and on (job) (
            up{job="strongroom"} or up{part="strongroom-server"} or last_over_time(strongroom_raft_has_leader[1d])
          )
      - alert: StrongroomNodeSilent
        expr: strongroom:up == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is down, or refuses the scrape: strongroom operator diagnose"
      - alert: StrongroomMajoritySilent
        expr: sum by (job) (strongroom:up) <= count by (job) (strongroom:up) / 2
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "At least half of the nodes of {{ $labels.job }} are down, or refuse the scrape"
      # Pods that have no address are no targets. One cluster among several is missed for a day.
      - alert: StrongroomNotScraped
        expr: |
          (max by (job) (last_over_time(strongroom:up[1d])) unless on (job) strongroom:up)
          or on () absent(strongroom:up)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus finds no node of a Strongroom cluster to scrape"
      # A condition keeps its last value while its node is down or sealed, or its check has no result. So a restart ends no alert.
      - record: strongroom:condition
        expr: |
          strongroom_condition or (
            (
              strongroom:condition > 0 and on (job, instance, kind) strongroom_condition_unknown
              or strongroom:condition > 0 and on (job, instance) (up unless on (job, instance) vault_core_unsealed == 1)
            ) unless on (job, kind) strongroom_condition{scope="cluster"}
          )
      # All nodes report the conditions of the cluster, and each raises one alert.
      - alert: StrongroomCondition
        expr: |
          strongroom:condition{severity="critical",scope="node"} > 0
          or max by (job, kind, severity, scope) (strongroom:condition{severity="critical",scope="cluster"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ or $labels.instance $labels.job }} has the condition {{ $labels.kind }}: strongroom status shows the remedy"
      - alert: StrongroomCondition
        expr: |
          strongroom:condition{severity="warning",scope="node"} > 0
          or max by (job, kind, severity, scope) (strongroom:condition{severity="warning",scope="cluster"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ or $labels.instance $labels.job }} has the condition {{ $labels.kind }}: strongroom status shows the remedy"
      - alert: StrongroomConditionUnknown
        expr: strongroom_condition_unknown > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot check for {{ $labels.kind }}: strongroom status shows the reason"

  - name: strongroom-availability
    rules:
      - alert: StrongroomNoLeader
        expr: strongroom_raft_has_leader == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} reaches no leader, so its requests fail"
      - alert: StrongroomSealed
        expr: vault_core_unsealed == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is sealed: strongroom operator unseal"
      - alert: StrongroomMemberUnavailable
        expr: max by (job, node) (strongroom_member_unsealed) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Member {{ $labels.node }} of {{ $labels.job }} is offline or sealed: strongroom operator members"
      - alert: StrongroomNoFailureTolerance
        expr: |
          sum by (job) (max by (job, node) (strongroom_member_unsealed))
            <= floor(max by (job) (vault_raft_peers) / 2) + 1
          and max by (job) (vault_raft_peers) >= 3
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "If one more member of {{ $labels.job }} fails, the cluster stops"
      - alert: StrongroomLeaderChanges
        expr: increase(strongroom_raft_leader_changes[1h]) > 5
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} saw {{ $value | humanize }} leaders in an hour: check the load and the network"
      - alert: StrongroomMemberBehind
        expr: strongroom_raft_peer_lag > 10000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Member {{ $labels.peer }} lacks {{ $value | humanize }} log entries"

  - name: strongroom-machine
    rules:
      - alert: StrongroomDiskLow
        expr: strongroom_disk_low == 1
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full"
      - alert: StrongroomDiskFillsUp
        expr: predict_linear(strongroom_disk_free_bytes[6h], 2 * 86400) < 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within two days"
      - alert: StrongroomDataDamaged
        expr: strongroom_scrub_failed == 1
        labels: { severity: critical }
        annotations:
          summary: "Rows on the disk of {{ $labels.instance }} are damaged"
      - alert: StrongroomSlowDisk
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(strongroom_wal_sync_bucket[5m]))) > 100
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} syncs writes in {{ $value | humanize }} ms"
      - alert: StrongroomClockWrong
        expr: abs(strongroom_clock_offset_seconds) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The clock of member {{ $labels.node }} is off by {{ $value | humanize }} s; above 2 s its writes are refused"
      - alert: StrongroomOpenFiles
        expr: process_open_fds{job=~".*strongroom.*"} / process_max_fds > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has opened {{ $value | humanizePercentage }} of the files that it may"
      - alert: StrongroomCertificateExpires
        expr: strongroom_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.listener }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"

  - name: strongroom-service
    rules:
      - alert: StrongroomRequestsFail
        expr: |
          sum by (job, instance) (rate(strongroom_responses_total{status=~"5..|INTERNAL|UNAVAILABLE|DATA_LOSS|UNKNOWN"}[5m]))
            / sum by (job, instance) (rate(strongroom_responses_total[5m])) > 0.05
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} fails {{ $value | humanizePercentage }} of its requests: strongroom operator diagnose"
      - alert: StrongroomLoginsFail
        expr: sum by (job, method) (increase(strongroom_login_failures_total[10m])) > 100
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanize }} {{ $labels.method }} logins failed in 10 minutes: the audit records name the clients"
      - alert: StrongroomAuditRefusesRequests
        expr: increase(vault_audit_log_request_failure[5m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} refuses requests, because it cannot record them"
      - alert: StrongroomAuditDeviceFails
        expr: vault_audit_devices_failing > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} audit devices of {{ $labels.instance }} accept no records: strongroom audit list -detailed"
      - alert: StrongroomAuditRecordsDropped
        expr: increase(vault_audit_device_dropped_records[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} deleted records before all audit devices had them"
      - alert: StrongroomKeyServiceFails
        expr: strongroom_seal_healthy == 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} could not unseal itself with {{ $labels.seal }} after a restart"
      - alert: StrongroomLeasesIrrevocable
        expr: vault_expire_num_irrevocable_leases > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} leases could not be revoked: their credentials may still work"
      - alert: StrongroomLeasesParked
        expr: strongroom_leases_parked > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} leases have ended, but their credentials work until an unseal or an upgrade"
      - alert: StrongroomNamespaceSealed
        expr: strongroom_namespaces_sealed > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} namespaces are sealed: they serve no requests, and revoke and rotate nothing"
      - alert: StrongroomRestoreHold
        expr: strongroom_restore_hold > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "This restored cluster revokes and rotates nothing: see operator raft hold status"
      - alert: StrongroomBackupOld
        # A node that is cut off does not learn of new backups, so the youngest report counts.
        expr: >-
          min by (job, schedule) (strongroom_backup_age_seconds)
          > 2 * max by (job, schedule) (strongroom_backup_interval_seconds) + 600
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The newest verified backup of {{ $labels.schedule }} is {{ $value | humanizeDuration }} old"
      - alert: StrongroomBackupFailing
        expr: min by (job, schedule) (strongroom_backup_consecutive_errors) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Backups of {{ $labels.schedule }} fail: sys/storage/raft/snapshot-auto/status/{{ $labels.schedule }} has the reason"
      - alert: StrongroomBackupUndrilled
        expr: min by (job, schedule) (strongroom_backup_drill_age_seconds) > 2 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "No drill of the backups of {{ $labels.schedule }} has passed for {{ $value | humanizeDuration }}"
      - alert: StrongroomArchiveBehind
        expr: min by (job, schedule) (strongroom_backup_archive_lag_seconds) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The archived log of {{ $labels.schedule }} lacks the writes of the last {{ $value | humanizeDuration }}"
      - alert: StrongroomJobsOverdue
        expr: strongroom_jobs_overdue > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} rotations or other scheduled jobs are overdue: the log of {{ $labels.instance }} names them"
      - alert: StrongroomJobEndsLeader
        expr: max_over_time(strongroom_jobs_interrupted[10m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "A scheduled job is paused, because its last runs ended with their leaders: the log of {{ $labels.instance }} names it"
      - alert: StrongroomNeedsAttention
        expr: max by (job, kind) (strongroom_expiring{kind=~"due_secret|old_secret|failed_rotation|broken_reference|stopped_access|left_access|stopped_rollout",within="0h"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} items of the kind {{ $labels.kind }} need attention: strongroom expiring -within=0s"
      - alert: StrongroomRotationWaits
        expr: max by (job, role, detail) (strongroom_rotation_waiting) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.role }} {{ $labels.detail }}"
      - alert: StrongroomLinkFailing
        expr: max by (job) (strongroom_expiring{kind="failed_link",within="0h"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} links to cloud vaults fail: strongroom expiring -within=0s names them"
      - alert: StrongroomExpiresSoon
        expr: max by (job, kind) (strongroom_expiring{kind=~"ca|token",within="168h"}) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} items of the kind {{ $labels.kind }} expire within 7 days: strongroom expiring -within=168h"
      - alert: StrongroomBackgroundWorkFails
        expr: increase(strongroom_background_failures[30m]) > 5
        labels: { severity: warning }
        annotations:
          summary: "The task {{ $labels.task }} on {{ $labels.instance }} fails repeatedly"
