# promtool test rules deploy/monitoring/alerts.test.yml
# Evenings on which alerts must fire, and others on which they must not.

rule_files: [alerts.yml]
evaluation_interval: 1m

tests:
  - name: a healthy cluster is quiet, although its leader changes, balancers check it, and somebody mistypes
    interval: 1m
    input_series:
      - { series: 'quorate_ready{job="q", instance="a"}', values: 1x60 }
      - { series: 'quorate_ready{job="q", instance="b"}', values: 1x10 0 1x50 }
      - { series: 'quorate_raft_term{job="q", instance="a"}', values: 3x10 4x50 }
      - { series: 'quorate_member_silence_seconds{job="q", instance="a", member="2"}', values: 0.1x10 _x50 }
      - { series: 'quorate_member_silence_seconds{job="q", instance="b", member="1"}', values: _x10 0.1x50 }
      - { series: 'quorate_http_requests_total{job="q", instance="a", route="health", status="5xx"}', values: 0+60x60 }
      - { series: 'quorate_http_requests_total{job="q", instance="a", route="json", status="5xx"}', values: 0x60 }
      - { series: 'quorate_http_requests_total{job="q", instance="a", route="json", status="2xx"}', values: 0+6x60 }
      - { series: 'quorate_authentications_total{job="q", instance="a", outcome="failure"}', values: 0+1x60 }
      - { series: 'quorate_authentications_total{job="q", instance="a", outcome="success"}', values: 0x60 }
      - { series: 'quorate_audit_events_total{job="q", instance="a", topic="config", outcome="recorded"}', values: 0+5x60 }
      # The daily backup takes ten minutes, and one node hears of it late.
      - { series: 'quorate_backup_interval_seconds{job="q", instance="a"}', values: 86400x60 }
      - { series: 'quorate_backup_age_seconds{job="q", instance="a"}', values: 86400+60x10 600+60x49 }
      - { series: 'quorate_backup_age_seconds{job="q", instance="b"}', values: 86400+60x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 15m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 50m, exp_samples: [] }

  - name: one of three nodes is lost
    interval: 1m
    input_series:
      - { series: 'quorate_ready{job="q", instance="a"}', values: 1x20 }
      - { series: 'quorate_ready{job="q", instance="c"}', values: 0x20 }
      - { series: 'quorate_not_ready{job="q", instance="c", reason="clock wrong"}', values: 1x20 }
      # The leader changes meanwhile.
      - { series: 'quorate_member_silence_seconds{job="q", instance="a", member="3"}', values: 60+60x2 _x18 }
      - { series: 'quorate_member_silence_seconds{job="q", instance="b", member="3"}', values: _x3 500+60x16 }
    alert_rule_test:
      - alertname: QuorateNotServing
        eval_time: 10m
      - alertname: QuorateMemberSilent
        eval_time: 4m
        exp_alerts:
          - exp_labels: { job: q, member: "3", severity: critical }
            exp_annotations:
              summary: Node 3 does not answer its leader. With three nodes, the next failure stops the cluster.
              description: Start the node. If it is running, check its log and the network between the peer ports.
              runbook: docs/operations/troubleshooting.md#a-node-is-not-ready
      - alertname: QuorateNodeNotReady
        eval_time: 5m
        exp_alerts:
          - exp_labels: { job: q, instance: c, severity: warning }
            exp_annotations:
              summary: "c takes no requests: clock wrong."
              description: The reason names the remedy, or the section to read. `quorate cluster status` shows the other nodes.
              runbook: docs/operations/troubleshooting.md#a-node-is-not-ready

  - name: all nodes are gone, and so are their metrics
    interval: 1m
    input_series:
      - { series: 'quorate_ready{job="q", instance="a"}', values: 1x3 _x20 }
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 12m
        exp_samples:
          - { labels: 'ALERTS{alertname="QuorateNotServing", alertstate="firing", severity="critical"}', value: 1 }

  - name: requests fail, logins fail, events are lost, and certificates run out
    interval: 1m
    input_series:
      - { series: 'quorate_ready{job="q", instance="a"}', values: 1x40 }
      - { series: 'quorate_http_requests_total{job="q", instance="a", route="json", status="5xx"}', values: 0+2x40 }
      - { series: 'quorate_http_requests_total{job="q", instance="a", route="json", status="2xx"}', values: 0+98x40 }
      - { series: 'quorate_authentications_total{job="q", instance="a", outcome="failure"}', values: 0+10x40 }
      - { series: 'quorate_authentications_total{job="q", instance="a", outcome="success"}', values: 0+5x40 }
      - { series: 'quorate_audit_events_total{job="q", instance="a", topic="config", outcome="failed"}', values: 0x35 3x5 }
      - { series: 'quorate_certificate_left_seconds{job="q", instance="a", certificate="tls.cert"}', values: 100000x40 }
      - { series: 'quorate_certificate_left_seconds{job="q", instance="a", certificate="peer_tls.cert"}', values: 1000000x40 }
      - { series: 'quorate_certificate_left_seconds{job="q", instance="a", certificate="peer_tls.ca"}', values: 9000000x40 }
    promql_expr_test:
      - expr: 'count by (alertname, severity, certificate) (ALERTS{alertstate="firing"})'
        eval_time: 38m
        exp_samples:
          - { labels: '{alertname="QuorateAuditEventsLost", severity="critical"}', value: 1 }
          - { labels: '{alertname="QuorateCertificateExpires", severity="critical", certificate="tls.cert"}', value: 1 }
          - { labels: '{alertname="QuorateLoginsFail", severity="warning"}', value: 1 }
          - { labels: '{alertname="QuorateRequestsFail", severity="critical"}', value: 1 }

  - name: the keys of a workload issuer cannot be fetched once at one node, and for long at another
    interval: 1m
    input_series:
      - { series: 'quorate_ready{job="q", instance="a"}', values: 1x40 }
      - { series: 'quorate_workload_key_fetches_total{job="q", instance="a", outcome="failed"}', values: 0x15 1x25 }
      - { series: 'quorate_workload_key_fetches_total{job="q", instance="b", outcome="failed"}', values: 0+6x40 }
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 22m
        exp_samples:
          - { labels: '{alertname="QuorateWorkloadKeysUnavailable", instance="b"}', value: 1 }

  - name: one directory is checked, one no longer, one daily, and one has never been, while a node lags
    interval: 1m
    input_series:
      - { series: 'quorate_ready{job="q", instance="a"}', values: 1x60 }
      - { series: 'quorate_directory_checked_timestamp_seconds{job="q", instance="a", source="/:ldap/well"}', values: 0+60x60 }
      - { series: 'quorate_directory_checked_timestamp_seconds{job="q", instance="b", source="/:ldap/well"}', values: 60x60 }
      - { series: 'quorate_directory_checked_timestamp_seconds{job="q", instance="a", source="/:ldap/down"}', values: 0+60x10 600x50 }
      - { series: 'quorate_directory_checked_timestamp_seconds{job="q", instance="a", source="/:ldap/daily"}', values: 60x60 }
      - { series: 'quorate_directory_checked_timestamp_seconds{job="q", instance="a", source="/:ldap/never"}', values: 0x60 }
      - { series: 'quorate_directory_check_interval_seconds{job="q", instance="a", source="/:ldap/well"}', values: 300x60 }
      - { series: 'quorate_directory_check_interval_seconds{job="q", instance="a", source="/:ldap/down"}', values: 300x60 }
      - { series: 'quorate_directory_check_interval_seconds{job="q", instance="a", source="/:ldap/daily"}', values: 86400x60 }
      - { series: 'quorate_directory_check_interval_seconds{job="q", instance="a", source="/:ldap/never"}', values: 300x60 }
    promql_expr_test:
      - expr: 'count by (alertname, source) (ALERTS{alertstate="firing"})'
        eval_time: 50m
        exp_samples:
          - { labels: '{alertname="QuorateDirectoryNotChecked", source="/:ldap/down"}', value: 1 }
          - { labels: '{alertname="QuorateDirectoryNotChecked", source="/:ldap/never"}', value: 1 }

  - name: declarations lock out the callers of a busy API, of a quiet one, and of one with three requests an hour
    interval: 1m
    input_series:
      - { series: 'quorate_api_caller_checks_total{job="q", instance="a", realm="/", api="busy", outcome="allowed"}', values: 0+600x60 36000x70 }
      - { series: 'quorate_api_caller_checks_total{job="q", instance="a", realm="/", api="busy", outcome="denied"}', values: 0x60 600+600x70 }
      - { series: 'quorate_api_caller_checks_total{job="q", instance="a", realm="/", api="quiet", outcome="allowed"}', values: 0+1x60 60x70 }
      - { series: 'quorate_api_caller_checks_total{job="q", instance="a", realm="/", api="quiet", outcome="denied"}', values: 0x60 1+1x70 }
      - { series: 'quorate_api_caller_checks_total{job="q", instance="a", realm="/", api="rare", outcome="allowed"}', values: 0x19 1x19 2x19 3x70 }
      - { series: 'quorate_api_caller_checks_total{job="q", instance="a", realm="/", api="rare", outcome="denied"}', values: 0x79 1x19 2x19 3x10 }
    promql_expr_test:
      - { expr: 'ALERTS{alertname="QuorateApiDeniesCallers"}', eval_time: 60m, exp_samples: [] }
      - expr: &denying 'count by (api, severity) (ALERTS{alertname="QuorateApiDeniesCallers", alertstate="firing"})'
        eval_time: 63m
        exp_samples:
          - { labels: '{api="busy", severity="critical"}', value: 1 }
      - expr: *denying
        eval_time: 71m
        exp_samples:
          - { labels: '{api="busy", severity="critical"}', value: 1 }
          - { labels: '{api="busy", severity="warning"}', value: 1 }
          - { labels: '{api="quiet", severity="warning"}', value: 1 }
      - expr: *denying
        eval_time: 122m
        exp_samples:
          - { labels: '{api="busy", severity="critical"}', value: 1 }
          - { labels: '{api="busy", severity="warning"}', value: 1 }
          - { labels: '{api="quiet", severity="warning"}', value: 1 }
          - { labels: '{api="rare", severity="warning"}', value: 1 }

  - name: callers lose their tokens, or send those of another API; a job ends under a scanner, and three requests go astray
    interval: 1m
    input_series:
      - { series: 'quorate_api_caller_checks_total{job="q", instance="a", realm="/", api="lost", outcome="allowed"}', values: 0+5x90 450x40 }
      - { series: 'quorate_api_checks_total{job="q", instance="a", realm="/", api="lost", outcome="invalid_token"}', values: _x90 5+5x40 }
      - { series: 'quorate_api_caller_checks_total{job="q", instance="a", realm="/", api="misrouted", outcome="allowed"}', values: 0x130 }
      - { series: 'quorate_api_checks_total{job="q", instance="a", realm="/", api="misrouted", outcome="other_audience"}', values: _x90 5+5x40 }
      - { series: 'quorate_api_caller_checks_total{job="q", instance="a", realm="/", api="scanned", outcome="allowed"}', values: 0+5x90 450x40 }
      - { series: 'quorate_api_checks_total{job="q", instance="a", realm="/", api="scanned", outcome="no_token"}', values: 0+100x130 }
      - { series: 'quorate_api_caller_checks_total{job="q", instance="a", realm="/", api="stray", outcome="allowed"}', values: 0+5x90 450x40 }
      - { series: 'quorate_api_checks_total{job="q", instance="a", realm="/", api="stray", outcome="other_audience"}', values: _x100 1 2 3x28 }
    promql_expr_test:
      - expr: 'group by (alertname, api) (max_over_time(ALERTS{alertstate="firing", api!=""}[1d]))'
        eval_time: 130m
        exp_samples:
          - { labels: '{alertname="QuorateApiLostPermits", api="lost"}', value: 1 }
          - { labels: '{alertname="QuorateApiGetsOtherTokens", api="misrouted"}', value: 1 }

  - name: a scanner, a client with too few scopes, and two stray requests fire nothing
    interval: 1m
    input_series:
      - { series: 'quorate_ready{job="q", instance="a"}', values: 1x90 }
      - { series: 'quorate_api_checks_total{job="q", instance="a", realm="/", api="idle", outcome="no_token"}', values: 0+6000x90 }
      - { series: 'quorate_api_checks_total{job="q", instance="a", realm="/", api="idle", outcome="invalid_token"}', values: 0+6000x90 }
      - { series: 'quorate_gateway_checks_total{job="q", instance="a", outcome="unknown_api"}', values: 0+6000x90 }
      - { series: 'quorate_memory_rejections_total{job="q", instance="a", reason="anonymous"}', values: 0+600x90 }
      - { series: 'quorate_scim_requests_total{job="q", instance="a", realm="/", outcome="no_token"}', values: 0+600x90 }
      - { series: 'quorate_unmatched_caller_checks_total{job="q", instance="a"}', values: 0x70 2x19 }
      - { series: 'quorate_api_caller_checks_total{job="q", instance="a", realm="/", api="idle", outcome="allowed"}', values: 0x90 }
      - { series: 'quorate_api_caller_checks_total{job="q", instance="a", realm="/", api="idle", outcome="denied"}', values: 0x70 2x19 }
      # One node gets the requests of the client that is denied, and another those of all others.
      - { series: 'quorate_api_caller_checks_total{job="q", instance="a", realm="/", api="busy", outcome="allowed"}', values: 0x90 }
      - { series: 'quorate_api_caller_checks_total{job="q", instance="a", realm="/", api="busy", outcome="denied"}', values: 0+300x90 }
      - { series: 'quorate_api_caller_checks_total{job="q", instance="b", realm="/", api="busy", outcome="allowed"}', values: 0+300x90 }
      - { series: 'quorate_api_token_requests_total{job="q", instance="a", realm="/", api="busy", outcome="issued"}', values: 0+2x90 }
      - { series: 'quorate_api_token_requests_total{job="q", instance="a", realm="/", api="busy", outcome="denied"}', values: 0+2x90 }
    promql_expr_test:
      - { expr: &fired 'group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1d]))', eval_time: 90m, exp_samples: [] }

  - name: the clients of one API get no tokens, and another API is deleted
    interval: 1m
    input_series:
      - { series: 'quorate_ready{job="q", instance="a"}', values: 1x40 }
      - { series: 'quorate_api_token_requests_total{job="q", instance="a", realm="/", api="stock", outcome="issued"}', values: 0+1x20 20x19 }
      - { series: 'quorate_api_token_requests_total{job="q", instance="a", realm="/", api="stock", outcome="denied"}', values: 0x20 1+1x19 }
      - { series: 'quorate_unmatched_caller_checks_total{job="q", instance="a"}', values: 0x20 1+1x19 }
    promql_expr_test:
      - { expr: *fired, eval_time: 20m, exp_samples: [] }
      - expr: *fired
        eval_time: 32m
        exp_samples:
          - { labels: '{alertname="QuorateApiDeniesTokens"}', value: 1 }
          - { labels: '{alertname="QuorateChecksMatchNoApi"}', value: 1 }

  - name: one realm is half full, one has a peak, and one fills up; the first rejection counts
    interval: 1m
    input_series:
      - { series: 'quorate_ready{job="q", instance="a"}', values: 1x40 }
      - { series: 'quorate_realm_quota_used_ratio{job="q", instance="a", realm="/half", quota="total"}', values: 0.5x40 }
      - { series: 'quorate_realm_quota_used_ratio{job="q", instance="a", realm="/peak", quota="total"}', values: 0.5x5 0.9x2 0.5x31 }
      - { series: 'quorate_realm_quota_used_ratio{job="q", instance="a", realm="/full", quota="total"}', values: 0.5x20 0.9x19 }
      - { series: 'quorate_memory_rejections_total{job="q", instance="a", reason="realm_bytes"}', values: 0x30 1x9 }
      - { series: 'quorate_memory_rejections_total{job="q", instance="a", reason="client_tokens"}', values: 0x30 1x9 }
      - { series: 'quorate_memory_rejections_total{job="q", instance="a", reason="user_bytes"}', values: 7x40 }
    promql_expr_test:
      - { expr: *fired, eval_time: 20m, exp_samples: [] }
      - expr: 'count by (alertname, realm, reason) (ALERTS{alertstate="firing"})'
        eval_time: 31m
        exp_samples:
          - { labels: '{alertname="QuorateRealmNearlyFull", realm="/full"}', value: 1 }
          - { labels: '{alertname="QuorateRealmFull", reason="realm_bytes"}', value: 1 }
          - { labels: '{alertname="QuorateQuotaRejectsCallers", reason="client_tokens"}', value: 1 }

  - name: the disk of one node is slow for two minutes, and that of another stays slow and damages a snapshot
    interval: 1m
    input_series:
      - { series: 'quorate_ready{job="q", instance="a"}', values: 1x50 }
      - { series: 'quorate_log_flush_seconds_bucket{job="q", instance="a", le="0.01"}', values: 0+100x10 1000 1000+100x38 }
      - { series: 'quorate_log_flush_seconds_bucket{job="q", instance="a", le="0.5"}', values: 0+100x50 }
      - { series: 'quorate_log_flush_seconds_bucket{job="q", instance="a", le="+Inf"}', values: 0+100x50 }
      - { series: 'quorate_log_flush_seconds_bucket{job="q", instance="b", le="0.01"}', values: 0+100x25 2590+90x24 }
      - { series: 'quorate_log_flush_seconds_bucket{job="q", instance="b", le="0.5"}', values: 0+100x50 }
      - { series: 'quorate_log_flush_seconds_bucket{job="q", instance="b", le="+Inf"}', values: 0+100x50 }
      - { series: 'quorate_leader_handovers_total{job="q", instance="a", cause="slow_log"}', values: 3x50 }
      - { series: 'quorate_leader_handovers_total{job="q", instance="b", cause="slow_log"}', values: 0x35 1x14 }
      - { series: 'quorate_damaged_snapshots_total{job="q", instance="a"}', values: 0x50 }
      - { series: 'quorate_damaged_snapshots_total{job="q", instance="b"}', values: 0x35 1x14 }
    promql_expr_test:
      - { expr: *fired, eval_time: 30m, exp_samples: [] }
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="QuorateLogFlushSlow", instance="b"}', value: 1 }
          - { labels: '{alertname="QuorateLeaderHandsOver", instance="b"}', value: 1 }
          - { labels: '{alertname="QuorateSnapshotDamaged", instance="b"}', value: 1 }

  - name: the leader hangs once, and later removals and checks keep waiting for a member
    interval: 1m
    input_series:
      - { series: 'quorate_ready{job="q", instance="a"}', values: 1x70 }
      - { series: 'quorate_settle_timeouts_total{job="q", instance="a"}', values: 0x10 4x29 5+1x29 }
      - { series: 'quorate_check_deadlines_total{job="q", instance="a"}', values: 0x10 500x29 510+10x29 }
      - { series: 'quorate_lease_releases_total{job="q", instance="a", cause="unresponsive"}', values: 0x10 1x29 2+1x29 }
    promql_expr_test:
      - { expr: *fired, eval_time: 40m, exp_samples: [] }
      - expr: *fired
        eval_time: 60m
        exp_samples:
          - { labels: '{alertname="QuorateSettlingSlow"}', value: 1 }
          - { labels: '{alertname="QuorateChecksTimeOut"}', value: 1 }
          - { labels: '{alertname="QuorateLeasesReleased"}', value: 1 }

  - name: a directory restarts, and later one node cannot reach it
    interval: 1m
    input_series:
      - { series: 'quorate_ready{job="q", instance="a"}', values: 1x50 }
      - { series: 'quorate_directory_requests_total{job="q", instance="a", outcome="answered"}', values: 0+10x50 }
      - { series: 'quorate_directory_requests_total{job="q", instance="a", outcome="failed"}', values: 0x20 10x29 }
      - { series: 'quorate_directory_requests_total{job="q", instance="b", outcome="answered"}', values: 0+1x30 30x19 }
      - { series: 'quorate_directory_requests_total{job="q", instance="b", outcome="failed"}', values: 0x30 1+1x19 }
    promql_expr_test:
      - { expr: *fired, eval_time: 30m, exp_samples: [] }
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="QuorateDirectoryFails", instance="b"}', value: 1 }

  - name: one address is mistyped, the only mail of a cluster is rejected, and the mail server of one realm is down
    interval: 1m
    input_series:
      - { series: 'quorate_ready{job="q", instance="a"}', values: 1x70 }
      - { series: 'quorate_mails_total{job="typo", instance="a", outcome="sent"}', values: 0+2x70 }
      - { series: 'quorate_mails_total{job="typo", instance="a", outcome="failed"}', values: 0x20 1x49 }
      - { series: 'quorate_mails_total{job="quiet", instance="a", outcome="sent"}', values: 0x70 }
      - { series: 'quorate_mails_total{job="quiet", instance="a", outcome="failed"}', values: 0x20 1x49 }
      - { series: 'quorate_mails_total{job="outage", instance="a", outcome="sent"}', values: 0+2x70 }
      - { series: 'quorate_mails_total{job="outage", instance="a", outcome="failed"}', values: 0x20 12+12x9 120x39 }
    promql_expr_test:
      - { expr: *fired, eval_time: 20m, exp_samples: [] }
      - expr: 'count by (alertname, job) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="QuorateMailUndelivered", job="quiet"}', value: 1 }
          - { labels: '{alertname="QuorateMailUndelivered", job="outage"}', value: 1 }
      - { expr: ALERTS, eval_time: 65m, exp_samples: [] }

  - name: SCIM clients renew a token, send an expired one once, and fail beside a working client
    interval: 1m
    input_series:
      - { series: 'quorate_ready{job="q", instance="a"}', values: 1x60 }
      - { series: 'quorate_scim_requests_total{job="q", instance="a", realm="/renews", outcome="invalid_token"}', values: 0x10 1x49 }
      - { series: 'quorate_scim_requests_total{job="q", instance="b", realm="/renews", outcome="authenticated"}', values: 0x11 1x48 }
      - { series: 'quorate_scim_requests_total{job="q", instance="a", realm="/expired", outcome="invalid_token"}', values: 0x30 1x29 }
      - { series: 'quorate_scim_requests_total{job="q", instance="a", realm="/expired", outcome="authenticated"}', values: 9x60 }
      - { series: 'quorate_scim_requests_total{job="q", instance="a", realm="/two", outcome="invalid_token"}', values: 0x30 10x29 }
      - { series: 'quorate_scim_requests_total{job="q", instance="a", realm="/two", outcome="authenticated"}', values: 0+5x60 }
      - { series: 'quorate_scim_problems_total{job="q", instance="a", outcome="ignored_attribute"}', values: 0+5x60 }
      - { series: 'quorate_scim_problems_total{job="q", instance="a", outcome="rejected"}', values: 0x40 1x19 }
    promql_expr_test:
      - { expr: *fired, eval_time: 40m, exp_samples: [] }
      - expr: 'count by (alertname, realm) (ALERTS{alertstate="firing"})'
        eval_time: 50m
        exp_samples:
          - { labels: '{alertname="QuorateScimTokenRejected", realm="/expired"}', value: 1 }
          - { labels: '{alertname="QuorateScimTokenRejected", realm="/two"}', value: 1 }
          - { labels: '{alertname="QuorateScimWritesFail"}', value: 1 }
