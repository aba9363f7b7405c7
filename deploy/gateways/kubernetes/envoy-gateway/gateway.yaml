# A Gateway for APIs that Quorate checks. See docs/guides/kubernetes-gateways.md.

apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: apis, namespace: edge}
spec:
  gatewayClassName: eg
  listeners:
    - name: https
      protocol: HTTPS
      port: 443
      tls:
        certificateRefs: [{name: apis-tls}]
      # Each of these namespaces can claim every host of this listener. See "Bind hosts to namespaces" in the guide.
      allowedRoutes:
        namespaces:
          from: Selector
          selector:
            matchExpressions:
              - {key: kubernetes.io/metadata.name, operator: In, values: [stock]}
---
# Only one ClientTrafficPolicy applies to a listener, so put TLS settings into this one.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: ClientTrafficPolicy
metadata: {name: apis, namespace: edge}
spec:
  targetRefs:
    - {group: gateway.networking.k8s.io, kind: Gateway, name: apis}
  # The API's declaration decides about %2F. The default is a redirect to the decoded path.
  path: {escapedSlashesAction: KeepUnchanged}
  # A stream is checked only when it starts, so it ends after an hour. It may be silent until then.
  connection:
    connectionLimit: {maxStreamDuration: 3600s}
  timeout:
    http: {streamIdleTimeout: 3600s}
  http1:
    # The default rejects clients that only offer these upgrades, as Java's do.
    ignoredUpgradeTypes:
      - {type: RegularExpression, value: "(?i)h2.*|tls/.*"}
  headers:
    withUnderscoresAction: DropHeader
    earlyRequestHeaders:
      removeOnMatch:
        # Frameworks read X.Auth.Subject as X-Auth-Subject. A colon starts a pseudo-header.
        - {type: RegularExpression, value: ".*[^a-z0-9:-].*"}
        - {type: RegularExpression, value: "x-auth-(api|subject|subject-type|client|scope|actor|groups)"}
        - {type: RegularExpression, value: "x-forwarded-(for|host|method|uri|port|prefix)|forwarded|x-real-ip"}
        - {type: RegularExpression, value: "x-original-(method|uri|url)|x-rewrite-url"}
---
# Rejects every request that was not checked, as when another SecurityPolicy has displaced that of the API.
# Add no other patches here, so that this policy's status depends on no API.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: EnvoyPatchPolicy
metadata: {name: quorate-required, namespace: edge}
spec:
  targetRef: {group: gateway.networking.k8s.io, kind: Gateway, name: apis}
  type: JSONPatch
  jsonPatches:
    # The ClientTrafficPolicy also removes these headers, but it can be displaced too.
    # X-Forwarded-For stays, because Envoy has already added the caller's address to it.
    - type: type.googleapis.com/envoy.config.listener.v3.Listener
      name: tcp-443
      operation:
        op: add
        jsonPath: "..filters[?(@.name =~ 'http_connection_manager')]"
        path: /typed_config/http_filters/0
        value:
          name: quorate.remove_headers
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.http.header_mutation.v3.HeaderMutation
            mutations:
              request_mutations:
                - remove_on_match:
                    key_matcher: {safe_regex: {regex: ".*[^a-z0-9:-].*"}}
                - remove_on_match:
                    key_matcher: {safe_regex: {regex: "x-auth-(api|subject|subject-type|client|scope|actor|groups)"}}
                - remove_on_match:
                    key_matcher: {safe_regex: {regex: "x-forwarded-(host|method|uri|port|prefix)|forwarded|x-real-ip"}}
                - remove_on_match:
                    key_matcher: {safe_regex: {regex: "x-original-(method|uri|url)|x-rewrite-url"}}
    # Inserted before the router. Under the usual name of this filter, a route's `authorization` would replace its rules.
    - type: type.googleapis.com/envoy.config.listener.v3.Listener
      name: tcp-443
      operation:
        op: add
        jsonPath: "..http_filters[?(@.name =~ 'envoy.filters.http.router')]"
        value:
          name: quorate.require_check
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.http.rbac.v3.RBAC
            rules:
              action: ALLOW
              policies:
                checked:
                  permissions: [{any: true}]
                  principals: [{header: {name: x-auth-api, present_match: true}}]
---
# What the other policies cannot express. Without it, every request is still checked, but a node that hangs costs requests.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: EnvoyPatchPolicy
metadata: {name: quorate, namespace: edge}
spec:
  targetRef: {group: gateway.networking.k8s.io, kind: Gateway, name: apis}
  type: JSONPatch
  jsonPatches:
    # A node that hangs delays a request by 2 seconds. A healthy one responds within that time.
    - type: type.googleapis.com/envoy.config.listener.v3.Listener
      name: tcp-443
      operation:
        op: add
        jsonPath: "..http_filters[?(@.name =~ 'ext_authz/securitypolicy/.*/quorate-')]"
        path: /typed_config/grpc_service/initial_metadata
        value:
          - {key: x-envoy-upstream-rq-per-try-timeout-ms, value: "2000"}
          - {key: x-quorate-timeout-ms, value: "2000"}
    # These two send a retry to another node.
    - type: type.googleapis.com/envoy.config.listener.v3.Listener
      name: tcp-443
      operation:
        op: add
        jsonPath: "..http_filters[?(@.name =~ 'ext_authz/securitypolicy/.*/quorate-')]"
        path: /typed_config/grpc_service/retry_policy/retry_host_predicate
        value:
          - name: envoy.retry_host_predicates.previous_hosts
            typed_config:
              "@type": type.googleapis.com/envoy.extensions.retry.host.previous_hosts.v3.PreviousHostsPredicate
    - type: type.googleapis.com/envoy.config.listener.v3.Listener
      name: tcp-443
      operation:
        op: add
        jsonPath: "..http_filters[?(@.name =~ 'ext_authz/securitypolicy/.*/quorate-')]"
        path: /typed_config/grpc_service/retry_policy/host_selection_retry_max_attempts
        value: 10
    # Room for the largest token, and for X-Auth-Scope with all scopes of an API.
    - type: type.googleapis.com/envoy.config.listener.v3.Listener
      name: tcp-443
      operation:
        op: add
        jsonPath: "..filters[?(@.name =~ 'http_connection_manager')]"
        path: /typed_config/max_request_headers_kb
        value: 96
    - type: type.googleapis.com/envoy.config.listener.v3.Listener
      name: tcp-443
      operation:
        op: add
        jsonPath: "..filters[?(@.name =~ 'http_connection_manager')]"
        path: /typed_config/local_reply_config
        value:
          mappers:
            - filter:
                status_code_filter:
                  comparison: {op: EQ, value: {default_value: 503, runtime_key: quorate.unavailable}}
              headers_to_add:
                - header: {key: retry-after, value: "1"}
                  append_action: ADD_IF_ABSENT
    # One for each API. By default, a new proxy waits for a minute after its first health check.
    - type: type.googleapis.com/envoy.config.cluster.v3.Cluster
      name: securitypolicy/stock/quorate-stock/extauth/0
      operation: {op: add, path: /health_checks/0/no_traffic_interval, value: 1s}
