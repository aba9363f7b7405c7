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
