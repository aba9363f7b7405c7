# Alerts for Prometheus. `summary` says what is wrong, `description` what to do first, `runbook` where to read on.
# Each expression stands on one line: a test compares it with the metrics of real nodes. Another causes each alert's reason
# (tests/e2e/cluster/alerts.rs). Texts, and evenings that must stay quiet, are in alerts.test.yml.

groups:
  - name: quorate
    rules:
      # People and services notice these.

      - alert: QuorateNotServing
        expr: sum by (job) (quorate_ready) == 0 or absent(quorate_ready)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No node is ready. Nobody can sign in, and no token is issued or checked.
          description: Run `quorate cluster status` on any node, and start the nodes that are down.
          runbook: docs/operations/troubleshooting.md#a-node-is-not-ready

      - alert: QuorateReplicasDiverge
        expr: quorate_state_digest_mismatches > 0
        labels: { severity: critical }
        annotations:
          summary: 'The state of {{ $labels.instance }} differs from that of {{ $value }} other nodes. Responses may be wrong.'
          description: Stop the node with the highest number, keep its data directory, and replace it.
          runbook: docs/operations/troubleshooting.md#replicas-that-diverge

      - alert: QuorateRequestsFail
        expr: sum by (job) (rate(quorate_http_requests_total{status="5xx",route!="health"}[5m])) / sum by (job) (rate(quorate_http_requests_total{route!="health"}[5m])) > 0.01
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the requests fail because of the server.'
          description: Run `quorate cluster status`, then look for the cause in the panel "Changes without an outcome".
          runbook: docs/operations/troubleshooting.md#requests-fail-or-are-slow

      - alert: QuorateSlow
        expr: histogram_quantile(0.99, sum by (job, le) (rate(quorate_http_request_seconds_bucket{route!="health"}[5m]))) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: One request in a hundred takes longer than {{ $value | humanizeDuration }}.
          description: Compare write and read latency in the dashboard. A slow disk affects writes first.
          runbook: docs/operations/troubleshooting.md#requests-fail-or-are-slow

      - alert: QuorateLoginsFail
        expr: sum by (job) (increase(quorate_authentications_total{outcome="failure"}[15m])) > 50 + sum by (job) (increase(quorate_authentications_total{outcome="success"}[15m]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: More logins fail than succeed. Somebody guesses passwords, or an application has a wrong one.
          description: Find the accounts and addresses in the audit topic `authentication`.
          runbook: docs/operations/troubleshooting.md#logins-or-clients-are-rejected

      # One failure more, and they will.

      - alert: QuorateNodeNotReady
        expr: quorate_ready == 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} takes no requests{{ with printf "quorate_not_ready{instance=%q}" $labels.instance | query }}: {{ . | first | label "reason" }}{{ end }}.'
          description: The reason names the remedy, or the section to read. `quorate cluster status` shows the other nodes.
          runbook: docs/operations/troubleshooting.md#a-node-is-not-ready

      - alert: QuorateMemberSilent
        expr: max by (job, member) (quorate_member_silence_seconds) > 30
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Node {{ $labels.member }} does not answer its leader. With three nodes, the next failure stops the cluster.
          description: Start the node. If it is running, check its log and the network between the peer ports.
          runbook: docs/operations/troubleshooting.md#a-node-is-not-ready

      - alert: QuorateMemberBehind
        expr: max by (job, member) (quorate_member_lag_entries) > 1000 and max by (job, member) (quorate_member_silence_seconds) < 30
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.member }} answers, but lacks {{ $value }} changes and does not catch up.
          description: Check the disk, CPU and network of that node.
          runbook: docs/operations/troubleshooting.md#a-node-is-not-ready

      - alert: QuorateLeaderChanges
        expr: max by (job) (changes(quorate_raft_term[15m])) > 3
        labels: { severity: warning }
        annotations:
          summary: The leader changed {{ $value }} times in 15 minutes. Each time, changes wait for about a second.
          description: Check for CPU starvation on the nodes, and for packet loss between the peer ports.
          runbook: docs/operations/troubleshooting.md#requests-fail-or-are-slow

      - alert: QuorateStalePermits
        expr: increase(quorate_reads_total{by="stale"}[5m]) > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} reaches no quorum, and permits from old state. Revoked tokens may pass at APIs with `maxStaleSeconds`.'
          description: Restore the quorum. If the other nodes have one, take this node out of the gateways' pools.
          runbook: docs/concepts/leases.md#serving-without-a-quorum

      - alert: QuorateLeasesReleased
        expr: sum by (job) (increase(quorate_lease_releases_total{cause="unresponsive"}[1h])) > 2
        labels: { severity: warning }
        annotations:
          summary: Members lost their read lease {{ $value | humanize }} times in an hour. Each time, logins and revocations pause for up to two seconds.
          description: The leader's log names the member. Check its processor, disk and network, or set `leases.enabled = false` on it.
          runbook: docs/concepts/leases.md#failures

      - alert: QuorateDiskNearlyFull
        expr: quorate_disk_free_bytes < 2 * quorate_disk_needed_bytes
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The disk of {{ $labels.instance }} has {{ $value | humanize1024 }}B left. At half of that, logins and new tokens may be refused.
          description: Enlarge the volume, or delete what does not belong to the data directory.
          runbook: docs/operations/troubleshooting.md#disk-full

      - alert: QuorateMemoryNearlyFull
        expr: quorate_memory_bytes > 0.85 * quorate_memory_limit_bytes
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanize1024 }}B, nearly all that it may. Beyond that the system ends it, and soon the others.'
          description: Raise the memory limit, node by node. Then see which records grow.
          runbook: docs/operations/troubleshooting.md#high-memory-use

      - alert: QuorateStateNearlyFull
        expr: quorate_state_bytes > 0.8 * quorate_state_budget_bytes
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'The state of {{ $labels.instance }} has {{ $value | humanize1024 }}B, near its budget. Above it, new tokens and logins get 503.'
          description: Raise the memory limit or `limits.state_bytes`, node by node. Then see which records grow.
          runbook: docs/operations/troubleshooting.md#high-memory-use

      - alert: QuorateOpenFilesNearlyUsedUp
        expr: quorate_open_files > 0.9 * quorate_open_files_limit
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has {{ $value }} files open, nearly all that it may. New connections will be refused.'
          description: Raise the limit (`ulimit -n`, `LimitNOFILE`) and restart the node.
          runbook: docs/operations/reverse-proxy.md#connection-limits-and-timeouts

      - alert: QuorateClockWrong
        expr: abs(quorate_clock_error_seconds) > 5
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The clock of {{ $labels.instance }} is {{ $value | humanizeDuration }} off. Beyond ten seconds the node takes no requests.
          description: Correct the clock, best with NTP. Do not restart the node.
          runbook: docs/operations/troubleshooting.md#clock-skew

      - alert: QuorateLogTimeWrong
        expr: max by (job) (abs(quorate_log_time_error_seconds)) > 3600
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Times in tokens are {{ $value | humanizeDuration }} off, because the clocks of a majority were wrong.
          description: Correct all clocks first. Then read how to reset log time, which ends all sessions.
          runbook: docs/operations/troubleshooting.md#clock-skew

      - alert: QuorateBackupMissing
        expr: min by (job) (quorate_backup_age_seconds) > max by (job) (quorate_backup_interval_seconds) + 1800
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: There has been no good backup for {{ $value | humanizeDuration }}. If the cluster is lost, so is everything since.
          description: Find the cause in the leader's log and fix it. Meanwhile run `quorate cluster backup`.
          runbook: docs/operations/backup.md#failed-or-missing-backups

      # Somebody has to act within days.

      - alert: QuorateBackupsFail
        expr: sum by (job, outcome) (increase(quorate_backups_total{outcome=~"failed|not_removed"}[30m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Scheduled backups end with `{{ $labels.outcome }}`: new ones are not made, or old ones stay.'
          description: Find the backup target's error in the leader's log, and test the target with `quorate backups list`.
          runbook: docs/operations/backup.md#failed-or-missing-backups

      - alert: QuorateCertificateExpires
        expr: quorate_certificate_left_seconds < 14 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The certificate `{{ $labels.certificate }}` of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}. Then others refuse the node.
          description: Renew the file. The node reloads it within seconds, without a restart.
          runbook: docs/operations/tls.md#certificate-renewal

      - alert: QuorateCertificateExpires
        expr: quorate_certificate_left_seconds < 2 * 86400
        labels: { severity: critical }
        annotations:
          summary: The certificate `{{ $labels.certificate }}` of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}. Then others refuse the node.
          description: Renew the file now. The node reloads it within seconds, without a restart.
          runbook: docs/operations/tls.md#certificate-renewal

      - alert: QuorateAuditEventsLost
        expr: sum by (job, instance) (increase(quorate_audit_events_total{outcome=~"dropped|refused|failed"}[10m])) > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} could not record {{ $value | humanize }} audit events.'
          description: Check the disk of the audit directory. The log says why writing fails.
          runbook: docs/operations/audit-log.md#lost-audit-events

      - alert: QuorateUnnamedProxy
        expr: increase(quorate_unnamed_proxy_requests_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: Requests reach {{ $labels.instance }} through a proxy that `trusted_proxies` does not name. One client's failed logins can lock out all others.
          description: The log names the address. Add it to `trusted_proxies` if the proxy is yours.
          runbook: docs/operations/reverse-proxy.md#trusted-proxies

      - alert: QuorateWorkloadKeysUnavailable
        expr: increase(quorate_workload_key_fetches_total{outcome="failed"}[10m]) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The keys of a workload issuer cannot be fetched by {{ $labels.instance }}. Cached keys work for a day.
          description: The node's log names the host and the cause.
          runbook: docs/guides/workload-identity.md#when-a-token-is-rejected

      - alert: QuorateSigningKeyOld
        expr: max by (job, algorithm) (quorate_signing_key_age_seconds) > 400 * 86400
        labels: { severity: info }
        annotations:
          summary: The {{ $labels.algorithm }} key that signs tokens is {{ $value | humanizeDuration }} old.
          description: Rotate it. Tokens stay valid if the old key is kept until they have expired.
          runbook: docs/operations/key-rotation.md#signing-key-rotation

      - alert: QuorateSpansLost
        expr: sum by (job, instance) (rate(quorate_spans_total{outcome=~"dropped|failed"}[5m])) > 0
        for: 15m
        labels: { severity: info }
        annotations:
          summary: Traces of {{ $labels.instance }} do not reach the collector. Requests are not affected.
          description: Check the collector; its response is in the node's log. If it is only slow, lower `traces.per_second`.
          runbook: docs/operations/tracing.md#lost-spans

      - alert: QuorateVersionsDiffer
        expr: count by (job) (count by (job, version) (quorate_build_info)) > 1
        for: 2h
        labels: { severity: warning }
        annotations:
          summary: Nodes have run different versions for two hours. Some features wait until all have the new one.
          description: Finish the upgrade.
          runbook: docs/operations/upgrade.md#rolling-upgrade
