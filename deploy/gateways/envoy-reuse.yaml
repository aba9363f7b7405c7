# Envoy in front of the API `stock`. It reuses permits for a moment: see docs/guides/gateways.md.
#
# This is envoy.yaml with reuse of permits. Envoy reads envoy-reuse.lua from its working directory.
# Change the addresses and the API's name in the URLs, then run:  envoy -c envoy-reuse.yaml

static_resources:
  listeners:
    - name: stock
      address:
        socket_address: {address: 127.0.0.1, port_value: 8000}
      filter_chains:
        - filters:
            - name: envoy.filters.network.http_connection_manager
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
                stat_prefix: stock
                # Envoy is the first proxy, so it replaces the caller's X-Forwarded-Proto.
                use_remote_address: true
                # Room for the largest token, and for X-Auth-Scope with all scopes of an API.
                max_request_headers_kb: 96
                # A stream is checked only when it starts, so it ends after an hour. It may be silent until then.
                common_http_protocol_options: {max_stream_duration: 3600s}
                stream_idle_timeout: 3600s
                # An offer of any other upgrade, such as Java's h2c, is ignored.
                http_protocol_options:
                  ignore_http_11_upgrade: [{safe_regex: {regex: "(?i)h2.*|tls/.*"}}]
                upgrade_configs:
                  - upgrade_type: websocket
                route_config:
                  virtual_hosts:
                    - name: stock
                      domains: ["*"]
                      routes:
                        # The API's metadata (RFC 9728), from which agents learn where to get a token.
                        - match: {path_separated_prefix: /.well-known/oauth-protected-resource}
                          route: {cluster: quorate, prefix_rewrite: /am/oauth2/apis/stock/.well-known/oauth-protected-resource}
                          typed_per_filter_config:
                            envoy.filters.http.ext_authz:
                              "@type": type.googleapis.com/envoy.config.route.v3.FilterConfig
                              disabled: true
                        # The default timeout of 15 seconds would end large uploads and long streams.
                        - match: {prefix: /, grpc: {}}
                          route: {cluster: stock-grpc, timeout: 0s}
                        - match: {prefix: /}
                          route: {cluster: stock, timeout: 0s}
                      request_headers_to_remove: [x-quorate-reuse]
                      request_headers_to_add:
                        - header: {key: x-forwarded-for, value: "%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%"}
                          append_action: OVERWRITE_IF_EXISTS_OR_ADD
                        - header: {key: x-forwarded-host, value: "%REQ(:AUTHORITY)%"}
                          append_action: OVERWRITE_IF_EXISTS_OR_ADD
                local_reply_config:
                  mappers:
                    - filter:
                        status_code_filter:
                          comparison: {op: EQ, value: {default_value: 503, runtime_key: quorate.unavailable}}
                      headers_to_add:
                        - header: {key: retry-after, value: "1"}
                          append_action: ADD_IF_ABSENT
                http_filters:
                  - name: envoy.filters.http.header_mutation
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.header_mutation.v3.HeaderMutation
                      mutations:
                        request_mutations:
                          # A header name may have only letters, digits and hyphens, because frameworks read
                          # X_Auth_Subject or X.Auth.Subject as X-Auth-Subject. A colon starts a pseudo-header.
                          - remove_on_match:
                              key_matcher: {safe_regex: {regex: ".*[^a-z0-9:-].*"}}
                          - remove_on_match:
                              key_matcher: {safe_regex: {regex: "x-auth-(api|subject|subject-type|client|scope|actor|groups)"}}
                          - remove: x-quorate-reuse
                          - remove: x-forwarded-method
                          - remove: x-forwarded-uri
                          - remove: x-forwarded-port
                          - remove: x-forwarded-prefix
                          - remove: forwarded
                          - remove: x-real-ip
                          - remove: x-original-method
                          - remove: x-original-uri
                          - remove: x-original-url
                          - remove: x-rewrite-url
                        response_mutations:
                          - remove: x-quorate-reuse
                  # Put no other filter between this one and quorate.store.
                  - name: quorate.reuse
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.lua.v3.Lua
                      default_source_code: {filename: envoy-reuse.lua}
                      filter_context: {step: reuse}
                      # The path of the check. Filters with the same id share their permits, so no other check may have it.
                      shared_vm_id: &check /am/oauth2/apis/stock/ext-authz
                      clear_route_cache: false
                  - name: envoy.filters.http.ext_authz
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.ext_authz.v3.ExtAuthz
                      # Every request is checked unless the script has found a permit, so also if the script fails.
                      filter_enabled_metadata: {filter: quorate, path: [{key: reused}], value: {bool_match: true}, invert: true}
                      failure_mode_allow: false
                      status_on_error: {code: ServiceUnavailable}
                      # Quorate gets only these headers and Authorization, so a caller cannot forge others, such as
                      # that of a certificate.
                      allowed_headers:
                        patterns:
                          - exact: dpop
                          - exact: origin
                          - exact: access-control-request-method
                          - exact: sec-websocket-key
                          - exact: sec-websocket-version
                          - exact: sec-websocket-protocol
                          - exact: x-forwarded-proto
                          - exact: x-http-method-override
                          - exact: x-http-method
                          - exact: x-method-override
                      http_service:
                        server_uri: {uri: quorate, cluster: quorate, timeout: 7s}
                        # No slash at the end: Envoy appends the path.
                        path_prefix: *check
                        retry_policy:
                          retry_on: connect-failure,reset,gateway-error,retriable-status-codes
                          num_retries: 3
                          # The default would wait for up to a second before the first retry, and longer before the others.
                          retry_back_off: {base_interval: 0.02s, max_interval: 0.05s}
                          host_selection_retry_max_attempts: 10
                          retry_host_predicate:
                            - name: envoy.retry_host_predicates.previous_hosts
                              typed_config:
                                "@type": type.googleapis.com/envoy.extensions.retry.host.previous_hosts.v3.PreviousHostsPredicate
                        authorization_request:
                          headers_to_add:
                            - {key: x-forwarded-for, value: "%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%"}
                            # A node that hangs delays a request by 2 seconds. A healthy one responds within that time,
                            # with 429 if it cannot decide yet.
                            - {key: x-envoy-upstream-rq-per-try-timeout-ms, value: "2000"}
                            - {key: x-quorate-timeout-ms, value: "2000"}
                            - {key: x-envoy-retriable-status-codes, value: "429"}
                        authorization_response:
                          allowed_upstream_headers:
                            patterns:
                              - prefix: x-auth-
                          allowed_upstream_headers_to_append:
                            patterns:
                              - exact: x-quorate-reuse
                  - name: quorate.store
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.lua.v3.Lua
                      default_source_code: {filename: envoy-reuse.lua}
                      filter_context: {step: store}
                      shared_vm_id: *check
                  - name: envoy.filters.http.router
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router

  clusters:
    - name: stock
      type: STRICT_DNS
      load_assignment:
        cluster_name: stock
        endpoints:
          - lb_endpoints:
              - endpoint: {address: {socket_address: {address: 127.0.0.1, port_value: 9000}}}
    - name: stock-grpc
      type: STRICT_DNS
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
          "@type": type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
          explicit_http_config: {http2_protocol_options: {}}
      load_assignment:
        cluster_name: stock-grpc
        endpoints:
          - lb_endpoints:
              - endpoint: {address: {socket_address: {address: 127.0.0.1, port_value: 9000}}}
    - name: quorate
      type: STRICT_DNS
      connect_timeout: 1s
      # A node that hangs has unfinished checks, so it gets few new ones.
      lb_policy: LEAST_REQUEST
      load_assignment:
        cluster_name: quorate
        endpoints:
          - lb_endpoints:
              - endpoint: {address: {socket_address: {address: 127.0.0.1, port_value: 8080}}}
              - endpoint: {address: {socket_address: {address: 127.0.0.1, port_value: 8081}}}
              - endpoint: {address: {socket_address: {address: 127.0.0.1, port_value: 8082}}}
      # If all health checks fail, which a pause of Envoy can cause, it still asks the nodes.
      common_lb_config: {healthy_panic_threshold: {value: 1}}
      # When a node dies, all checks that it had are retried at once. The default allows only three.
      circuit_breakers:
        thresholds:
          - max_retries: 1024
      health_checks:
        - http_health_check: {path: /am/oauth2/apis/stock/ready}
          interval: 1s
          no_traffic_interval: 1s
          timeout: 1s
          healthy_threshold: 1
          unhealthy_threshold: 1
