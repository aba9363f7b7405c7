# Alerts for Prometheus. `summary` says what is wrong, `description` what to do first, `runbook` where to read on.
# A test compares each expression with the metrics of real nodes. Another causes each alert's reason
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

      # More than nine denials for each permit, at a busy API.
      - alert: QuorateApiDeniesCallers
        expr: |
          sum by (job, realm, api) (increase(quorate_api_caller_checks_total{outcome="denied"}[2m]))
            > 10 + 9 * sum by (job, realm, api) (increase(quorate_api_caller_checks_total{outcome="allowed"}[2m]))
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The API {{ $labels.api }} of the realm {{ $labels.realm }} denies nearly all requests of its callers.
          description: Run `quorate api usage` for it, which lists the denials. If an `apply` has caused them, apply the previous files.
          runbook: docs/operations/troubleshooting.md#a-gateway-denies-requests

      # The same at an API with little traffic. Three requests are enough, so this does not page.
      - alert: QuorateApiDeniesCallers
        expr: |
          sum by (job, realm, api) (increase(quorate_api_caller_checks_total{outcome="denied"}[10m]))
            > 2.5 + 9 * sum by (job, realm, api) (increase(quorate_api_caller_checks_total{outcome="allowed"}[10m]))
          or
          sum by (job, realm, api) (increase(quorate_api_caller_checks_total{outcome="denied"}[1h]))
            > 2.5 + 9 * sum by (job, realm, api) (increase(quorate_api_caller_checks_total{outcome="allowed"}[1h]))
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The API {{ $labels.api }} of the realm {{ $labels.realm }} denies nearly all requests of its callers.
          description: Run `quorate api usage` for it, which lists the denials. If an `apply` has caused them, apply the previous files.
          runbook: docs/operations/troubleshooting.md#a-gateway-denies-requests

      # For callers whose tokens are missing, expired or unknown. A steady scanner does not double the denials.
      - alert: QuorateApiLostPermits
        expr: |
          sum by (job, realm, api) (increase(quorate_api_checks_total{outcome!="allowed"}[10m])) > 10
          and sum by (job, realm, api) (increase(quorate_api_caller_checks_total{outcome="allowed"}[1h])) > 10
          and sum by (job, realm, api) (increase(quorate_api_caller_checks_total{outcome="allowed"}[10m])) == 0
          unless sum by (job, realm, api) (increase(quorate_api_caller_checks_total{outcome="denied"}[10m])) > 2.5
          unless sum by (job, realm, api) (increase(quorate_api_checks_total{outcome!="allowed"}[10m]))
            < 2 * sum by (job, realm, api) (increase(quorate_api_checks_total{outcome!="allowed"}[10m] offset 1h))
          unless on (job, realm, api) quorate_api_report_mode
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The API {{ $labels.api }} of the realm {{ $labels.realm }} has stopped permitting requests, and denies more than before.
          description: Run `quorate api usage` for it. Then check whether its clients still get tokens.
          runbook: docs/operations/troubleshooting.md#a-gateway-denies-requests

      - alert: QuorateApiGetsOtherTokens
        expr: |
          sum by (job, realm, api) (increase(quorate_api_checks_total{outcome="other_audience"}[10m]))
            > 30 + 9 * sum by (job, realm, api) (increase(quorate_api_caller_checks_total{outcome="allowed"}[10m]))
          unless on (job, realm, api) quorate_api_report_mode
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The API {{ $labels.api }} of the realm {{ $labels.realm }} keeps getting tokens that were not issued for it.
          description: Run `quorate api usage` for it, which names the clients. Then check their scopes, and the API in the URL of the gateway.
          runbook: docs/operations/troubleshooting.md#a-gateway-denies-requests

      - alert: QuorateApiDeniesTokens
        expr: |
          sum by (job, realm, api) (increase(quorate_api_token_requests_total{outcome="denied"}[10m]))
            > 2.5 + 9 * sum by (job, realm, api) (increase(quorate_api_token_requests_total{outcome="issued"}[10m]))
          or
          sum by (job, realm, api) (increase(quorate_api_token_requests_total{outcome="denied"}[1h]))
            > 2.5 + 9 * sum by (job, realm, api) (increase(quorate_api_token_requests_total{outcome="issued"}[1h]))
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Nearly all requests for tokens of the API {{ $labels.api }} of the realm {{ $labels.realm }} are denied.
          description: Run `quorate api usage` for it, which names the clients. Then compare its access rules with what they request.
          runbook: docs/operations/troubleshooting.md#a-gateway-denies-requests

      - alert: QuorateChecksMatchNoApi
        expr: sum by (job) (increase(quorate_unmatched_caller_checks_total[1h])) > 2.5
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Gateways deny requests with a token of this server, because they match no declared API.
          description: Check whether an API was deleted, or has lost a host. Otherwise correct the realm and API in the URL of the gateway.
          runbook: docs/operations/troubleshooting.md#a-gateway-denies-requests

      - alert: QuorateChecksTimeOut
        expr: sum by (job, instance) (increase(quorate_check_deadlines_total[2m])) > 0
        for: 4m
        labels: { severity: warning }
        annotations:
          summary: Checks at {{ $labels.instance }} keep reaching the timeout of their gateway, which has to ask again.
          description: Check for repeated elections, and for members that lose their lease. One failover does not cause this alert.
          runbook: docs/operations/troubleshooting.md#requests-fail-or-are-slow

      - alert: QuorateRealmFull
        expr: sum by (job, reason) (increase(quorate_memory_rejections_total{reason=~"realm_bytes|state_bytes"}[5m])) > 0
        labels: { severity: critical }
        annotations:
          summary: New tokens and objects get 503, because `limits.{{ $labels.reason }}` is reached.
          description: Run `quorate doctor`, which names the full realms. Raise the limit node by node, or delete data.
          runbook: docs/operations/troubleshooting.md#a-quota-rejects-requests

      - alert: QuorateQuotaRejectsCallers
        expr: sum by (job, reason) (increase(quorate_memory_rejections_total{reason!~"realm_bytes|state_bytes|anonymous"}[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: A client, user or team gets 429 because of the quota `{{ $labels.reason }}`.
          description: Search the log for "a memory limit rejects requests", which names the caller.
          runbook: docs/operations/troubleshooting.md#a-quota-rejects-requests

      - alert: QuorateDirectoryFails
        expr: sum by (job, instance) (increase(quorate_directory_requests_total{outcome="failed"}[15m])) > 2.5 + sum by (job, instance) (increase(quorate_directory_requests_total{outcome="answered"}[15m])) / 10
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Requests of {{ $labels.instance }} to an LDAP directory fail. Its users get 503 when they sign in.
          description: The node's log names the server and the cause.
          runbook: docs/operations/troubleshooting.md#an-ldap-directory-fails

      # One failure is enough where little mail is sent. Among many messages, a mistyped address is not.
      - alert: QuorateMailUndelivered
        expr: sum by (job) (increase(quorate_mails_total{outcome="failed"}[30m])) > sum by (job) (increase(quorate_mails_total{outcome="sent"}[30m])) / 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Attempts to deliver mail have failed. Users may not get their links, one-time passwords and security notices.
          description: The nodes' logs name the realm and the cause.
          runbook: docs/guides/email.md#delivery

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

      - alert: QuorateSettlingSlow
        expr: max by (job) (increase(quorate_settle_timeouts_total[10m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Revocations and other removals keep waiting until a read lease expires, which takes up to two seconds.
          description: A member holds a lease but does not report to all others. Check the network between each pair of peer ports.
          runbook: docs/operations/troubleshooting.md#requests-fail-or-are-slow

      - alert: QuorateLogFlushSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(quorate_log_flush_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: At {{ $labels.instance }}, one flush of the log in a hundred takes longer than {{ $value | humanizeDuration }}. Writes wait for a quorum of flushes.
          description: Check what else uses that disk, and whether the volume has reached its limit of IOPS.
          runbook: docs/operations/troubleshooting.md#slow-disk

      - alert: QuorateLeaderHandsOver
        expr: increase(quorate_leader_handovers_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} had to give up leadership, with the cause `{{ $labels.cause }}`.'
          description: Check the disk of that node.
          runbook: docs/operations/troubleshooting.md#slow-disk

      - alert: QuorateSnapshotDamaged
        expr: increase(quorate_damaged_snapshots_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: A snapshot of {{ $labels.instance }} was damaged on its disk. The node has replaced it.
          description: Check the disk. If it happens again, replace the node.
          runbook: docs/operations/troubleshooting.md#damaged-snapshot-or-log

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

      - alert: QuorateRealmNearlyFull
        expr: max by (job, realm, quota) (quorate_realm_quota_used_ratio) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The realm {{ $labels.realm }} uses {{ $value | humanizePercentage }} of its quota `{{ $labels.quota }}`. At the quota, writes that add data get 503.
          description: Run `quorate doctor` for the sizes. Delete data, or raise `limits.realm_bytes` or `limits.state_bytes`.
          runbook: docs/operations/troubleshooting.md#a-quota-rejects-requests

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

      - alert: QuorateDirectoryNotChecked
        expr: time() - max by (job, source) (quorate_directory_checked_timestamp_seconds) > 2 * max by (job, source) (quorate_directory_check_interval_seconds) + 600
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The accounts of the directory {{ $labels.source }} are not checked completely. Leavers may keep their access.
          description: Run `quorate doctor`, which names the cause.
          runbook: docs/guides/ldap.md#when-a-check-is-incomplete

      # A client that gets a new token after a 401 is no fault. The second condition finds one failing client among several.
      - alert: QuorateScimTokenRejected
        expr: sum by (job, realm) (increase(quorate_scim_requests_total{outcome="invalid_token"}[1h])) > 0 unless sum by (job, realm) (increase(quorate_scim_requests_total{outcome="authenticated"}[1h])) > 0 or sum by (job, realm) (increase(quorate_scim_requests_total{outcome="invalid_token"}[1h])) > 5
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The token of a SCIM client of the realm {{ $labels.realm }} is rejected. Leavers may keep their access.
          description: The token has expired, was revoked, or lacks the scope. Give the identity provider a new one.
          runbook: docs/operations/troubleshooting.md#a-scim-client-fails

      - alert: QuorateScimWritesFail
        expr: sum by (job) (increase(quorate_scim_problems_total{outcome=~"rejected|partial"}[1h])) > 0
        labels: { severity: warning }
        annotations:
          summary: Writes of a SCIM client were rejected, entirely or in part.
          description: Run `quorate doctor` against each node. It names the client and its last failed write.
          runbook: docs/operations/troubleshooting.md#a-scim-client-fails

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
