# The dynamic configuration for traefik.yml.

http:
  routers:
    stock:
      entryPoints: [web]
      rule: PathPrefix(`/`)
      middlewares: [remove-overrides, no-upgrade, check-stock]
      service: stock
    # Only WebSockets may upgrade. After an upgrade to HTTP/2, requests would reach the API unchecked.
    stock-websocket:
      entryPoints: [web]
      rule: HeaderRegexp(`Upgrade`, `(?i)^websocket$`) && !HeaderRegexp(`Upgrade`, `(?i)h2`)
      middlewares: [remove-overrides, check-stock]
      service: stock
    stock-grpc:
      entryPoints: [web]
      rule: HeaderRegexp(`Content-Type`, `^application/grpc($|[+;])`)
      middlewares: [remove-overrides, no-upgrade, check-stock]
      service: stock-grpc
    # The API's metadata (RFC 9728), from which agents learn where to get a token.
    stock-metadata:
      entryPoints: [web]
      rule: PathRegexp(`^/\.well-known/oauth-protected-resource(/|$)`)
      middlewares: [no-upgrade, metadata-stock, next-node]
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
    metadata-stock:
      addPrefix:
        prefix: /am/oauth2/apis/stock
    check-stock:
      forwardAuth:
        address: http://127.0.0.1:8001/am/oauth2/apis/stock/forward-auth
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
    quorate:
      loadBalancer:
        servers:
          - url: http://127.0.0.1:8080
          - url: http://127.0.0.1:8081
          - url: http://127.0.0.1:8082
        serversTransport: quorate
        healthCheck:
          path: /am/oauth2/apis/stock/ready
          interval: 1s
          timeout: 900ms

  serversTransports:
    quorate:
      forwardingTimeouts:
        dialTimeout: 1s
        # A node that hangs delays a request by 2 seconds.
        responseHeaderTimeout: 2s
