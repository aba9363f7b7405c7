# The API `stock`, checked by its Istio sidecar. Copy this file for each API. See docs/guides/kubernetes-gateways.md.

apiVersion: networking.istio.io/v1alpha3
kind: EnvoyFilter
metadata: {name: quorate-stock, namespace: stock}
spec:
  workloadSelector:
    labels: {app: stock}
  configPatches:
    - applyTo: HTTP_FILTER
      match:
        context: SIDECAR_INBOUND
        listener:
          filterChain:
            filter:
              name: envoy.filters.network.http_connection_manager
              subFilter: {name: envoy.filters.http.ext_authz}
      patch:
        operation: MERGE
        value:
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.http.ext_authz.v3.ExtAuthz
            grpc_service:
              initial_metadata:
                - {key: x-quorate-realm, value: /}
                - {key: x-quorate-api, value: stock}
                # A node that hangs delays a request by 2 seconds. A healthy one responds within that time.
                - {key: x-envoy-upstream-rq-per-try-timeout-ms, value: "2000"}
                - {key: x-quorate-timeout-ms, value: "2000"}
              retry_policy:
                retry_on: connect-failure,reset,gateway-error,unavailable
                num_retries: 3
                retry_back_off: {base_interval: 0.02s, max_interval: 0.05s}
                host_selection_retry_max_attempts: 10
                retry_host_predicate:
                  - name: envoy.retry_host_predicates.previous_hosts
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.retry.host.previous_hosts.v3.PreviousHostsPredicate
    - applyTo: NETWORK_FILTER
      match:
        context: SIDECAR_INBOUND
        listener:
          filterChain:
            filter: {name: envoy.filters.network.http_connection_manager}
      patch:
        operation: MERGE
        value:
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
            # The scheme that the API is told, and that DPoP proofs must name. Set https if any caller uses HTTPS.
            scheme_header_transformation: {scheme_to_overwrite: http}
            # Room for the largest token, and for X-Auth-Scope with all scopes of an API.
            max_request_headers_kb: 96
            # The default rejects clients that only offer these upgrades, as Java's do.
            http_protocol_options:
              ignore_http_11_upgrade: [{safe_regex: {regex: "(?i)h2.*|tls/.*"}}]
            local_reply_config:
              mappers:
                - filter:
                    status_code_filter:
                      comparison: {op: EQ, value: {default_value: 503, runtime_key: quorate.unavailable}}
                  headers_to_add:
                    - header: {key: retry-after, value: "1"}
                      append_action: ADD_IF_ABSENT
    - applyTo: HTTP_FILTER
      match:
        context: SIDECAR_INBOUND
        listener:
          filterChain:
            filter: {name: envoy.filters.network.http_connection_manager}
      patch:
        operation: INSERT_FIRST
        value:
          name: envoy.filters.http.header_mutation
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.http.header_mutation.v3.HeaderMutation
            mutations:
              request_mutations:
                # Frameworks read X_Auth_Subject or X.Auth.Subject as X-Auth-Subject. A colon starts a pseudo-header.
                - remove_on_match:
                    key_matcher: {safe_regex: {regex: ".*[^a-z0-9:-].*"}}
                - remove_on_match:
                    key_matcher: {safe_regex: {regex: "x-auth-(api|subject|subject-type|client|scope|actor|groups)"}}
                - remove_on_match:
                    key_matcher: {safe_regex: {regex: "x-forwarded-(host|method|uri|port|prefix)|forwarded|x-real-ip"}}
                - remove_on_match:
                    key_matcher: {safe_regex: {regex: "x-original-(method|uri|url)|x-rewrite-url"}}
                - append:
                    header: {key: x-forwarded-for, value: "%DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT%"}
                    append_action: OVERWRITE_IF_EXISTS_OR_ADD
    # A stream is checked only when it starts, so it ends after an hour. Istio's routes override the listener's limit.
    - applyTo: HTTP_ROUTE
      match:
        context: SIDECAR_INBOUND
      patch:
        operation: MERGE
        value:
          route:
            # Without the second limit, a caller could choose any duration in the header grpc-timeout.
            max_stream_duration: {max_stream_duration: 3600s, grpc_timeout_header_max: 3600s}
    - applyTo: CLUSTER
      match:
        context: SIDECAR_OUTBOUND
        cluster: {service: checks.quorate.internal}
      patch:
        operation: MERGE
        value:
          connect_timeout: 1s
          # The wait after a failed lookup, by default a minute. After a successful one, the record's TTL applies.
          dns_refresh_rate: 5s
          # If all health checks fail, which a pause of Envoy can cause, it still asks the nodes.
          common_lb_config: {healthy_panic_threshold: {value: 1}}
          health_checks:
            - http_health_check: {host: quorate, path: /am/oauth2/apis/stock/ready, codec_client_type: HTTP2}
              interval: 1s
              no_traffic_interval: 1s
              timeout: 1s
              healthy_threshold: 1
              unhealthy_threshold: 1
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: quorate-stock, namespace: stock}
spec:
  selector:
    matchLabels: {app: stock}
  action: CUSTOM
  provider: {name: quorate}
  rules: [{}]
---
# Istio skips a patch that does not match. The check would then choose the API by the caller's Host header, and the tokens of
# other APIs would pass. This policy is evaluated after the check, and rejects them.
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: quorate-stock-only, namespace: stock}
spec:
  selector:
    matchLabels: {app: stock}
  action: DENY
  rules:
    - when:
        - key: request.headers[x-auth-api]
          notValues: [stock]
