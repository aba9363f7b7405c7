# The dynamic configuration for traefik.yml.

http:
  routers:
    # These two routers check a request. Their children then choose the backend by the name that the check has returned.
    checked:
      entryPoints: [web]
      rule: PathPrefix(`/`)
      middlewares: [remove-overrides, no-upgrade, check]
    # Only WebSockets may upgrade. After an upgrade to HTTP/2, requests would reach the API unchecked.
    checked-websocket:
      entryPoints: [web]
      rule: HeaderRegexp(`Upgrade`, `(?i)^websocket$`) && !HeaderRegexp(`Upgrade`, `(?i)h2`)
      middlewares: [remove-overrides, check]

    # An API's router must have `parentRefs` and no `entryPoints`. Otherwise it would get requests without a check.
    stock:
      parentRefs: [checked, checked-websocket]
      rule: Header(`X-Auth-Api`, `stock`)
      service: stock
    stock-grpc:
      parentRefs: [checked]
      rule: Header(`X-Auth-Api`, `stock`) && HeaderRegexp(`Content-Type`, `^application/grpc($|[+;])`)
      service: stock-grpc
    wiki:
      parentRefs: [checked, checked-websocket]
      rule: Header(`X-Auth-Api`, `wiki`)
      service: wiki

    # An API's metadata (RFC 9728), from which agents learn where to get a token.
    metadata:
      entryPoints: [web]
      rule: PathRegexp(`^/\.well-known/oauth-protected-resource(/|$)`)
      middlewares: [no-upgrade, metadata, next-node]
      service: quorate
    quorate:
      entryPoints: [quorate]
      rule: PathPrefix(`/am/oauth2/`)
      middlewares: [state-timeout, next-node]
      service: quorate

  middlewares:
    remove-overrides:
      headers:
        customRequestHeaders:
          Forwarded: ""
          X-Original-Method: ""
          X-Original-URI: ""
          X-Original-URL: ""
          X-Rewrite-URL: ""
    no-upgrade:
      headers:
        customRequestHeaders:
          Upgrade: ""
          HTTP2-Settings: ""
    metadata:
      addPrefix:
        prefix: /am/oauth2/gateway
    check:
      forwardAuth:
        address: http://127.0.0.1:8001/am/oauth2/gateway/forward-auth
        trustForwardHeader: false
        maxResponseBodySize: 65536
        # Quorate gets only these headers, so a caller cannot forge others, such as that of a certificate.
        authRequestHeaders:
          [Authorization, DPoP, Origin, Access-Control-Request-Method, X-HTTP-Method-Override, X-HTTP-Method, X-Method-Override,
           Sec-WebSocket-Key, Sec-WebSocket-Version, Sec-WebSocket-Protocol]
        # Removes the caller's headers that match, and then copies those of the check. A header name may have only
        # letters, digits and hyphens, because frameworks read X_Auth_Subject or X.Auth.Subject as X-Auth-Subject.
        authResponseHeadersRegex: (?i)^X-Auth-(Api|Subject|Subject-Type|Client|Scope|Actor|Groups)$|[^a-z0-9-]
    # The same as `responseHeaderTimeout`. A healthy node responds within this time.
    state-timeout:
      headers:
        customRequestHeaders:
          X-Quorate-Timeout-Ms: "2000"
    next-node:
      retry:
        attempts: 4
        # Also when a node cannot decide yet, or fails during a check. These two options need Traefik 3.7.
        status: ["429", "502-504"]
        timeout: 7s

  services:
    stock:
      loadBalancer:
        servers:
          - url: http://127.0.0.1:9000
    stock-grpc:
      loadBalancer:
        servers:
          - url: h2c://127.0.0.1:9000
    wiki:
      loadBalancer:
        servers:
          - url: http://127.0.0.1:9010
    quorate:
      loadBalancer:
        servers:
          - url: http://127.0.0.1:8080
          - url: http://127.0.0.1:8081
          - url: http://127.0.0.1:8082
        serversTransport: quorate
        healthCheck:
          path: /am/oauth2/gateway/ready
          interval: 1s
          timeout: 900ms

  serversTransports:
    quorate:
      forwardingTimeouts:
        dialTimeout: 1s
        # A node that hangs delays a request by 2 seconds.
        responseHeaderTimeout: 2s
