# The API `stock` behind Traefik. Copy this file for each API. See docs/guides/kubernetes-gateways.md.

apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata: {name: check-stock, namespace: stock}
spec:
  forwardAuth:
    address: http://127.0.0.1:8001/am/oauth2/apis/stock/forward-auth
    trustForwardHeader: false
    maxResponseBodySize: 65536
    # Quorate gets only these headers, so a caller cannot forge others, such as that of a certificate.
    authRequestHeaders:
      [Authorization, DPoP, Origin, Access-Control-Request-Method, X-HTTP-Method-Override, X-HTTP-Method, X-Method-Override,
       Sec-WebSocket-Key, Sec-WebSocket-Version, Sec-WebSocket-Protocol]
    # Removes the caller's headers that match, and then copies those of the check. Frameworks read X_Auth_Subject or
    # X.Auth.Subject as X-Auth-Subject.
    authResponseHeadersRegex: (?i)^X-Auth-(Api|Subject|Subject-Type|Client|Scope|Actor|Groups)$|[^a-z0-9-]
---
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata: {name: metadata-stock, namespace: stock}
spec:
  addPrefix: {prefix: /am/oauth2/apis/stock}
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: stock, namespace: stock}
spec:
  entryPoints: [websecure]
  tls: {secretName: stock-tls}
  # Without priorities, any longer rule for this host would take the API's requests, with their tokens.
  routes:
    - match: Host(`stock.example.com`)
      priority: 1000000
      middlewares: [{name: quorate-remove-overrides@file}, {name: quorate-no-upgrade@file}, {name: check-stock}]
      services: [{name: stock, port: 9000}]
    # Only WebSockets may upgrade. After an upgrade to HTTP/2, requests would reach the API unchecked.
    - match: Host(`stock.example.com`) && HeaderRegexp(`Upgrade`, `(?i)^websocket$`) && !HeaderRegexp(`Upgrade`, `(?i)h2`)
      priority: 1000001
      middlewares: [{name: quorate-remove-overrides@file}, {name: check-stock}]
      services: [{name: stock, port: 9000}]
    # The API's metadata (RFC 9728), from which agents learn where to get a token.
    - match: Host(`stock.example.com`) && PathRegexp(`^/\.well-known/oauth-protected-resource(/|$)`)
      priority: 1000002
      middlewares: [{name: quorate-no-upgrade@file}, {name: metadata-stock}, {name: quorate-retry@file}]
      services: [{name: quorate@file, kind: TraefikService}]
