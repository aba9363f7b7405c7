# Traefik in front of several APIs of one realm, here `stock` and `wiki`: see docs/guides/shared-gateway.md.
#
# Quorate finds the API by the host and the path of each request, checks the request, and names the API in X-Auth-Api.
# Only that name chooses the backend. Never add a default backend: the tokens of any API would open it.
# All nodes need release 0.5 or later.
#
# Change the addresses here, and the addresses and APIs in routes.yml. Then run in this directory:
# traefik --configFile=traefik.yml

global:
  checkNewVersion: false
  sendAnonymousUsage: false

entryPoints:
  # Traefik replaces the caller's X-Forwarded-* headers, because this entry point trusts no address.
  web:
    address: 127.0.0.1:8000
    transport:
      # A stream is checked only when it starts, so it ends after an hour.
      # Traefik cannot limit the duration of a WebSocket, so the API must close it.
      respondingTimeouts: {readTimeout: 1h, writeTimeout: 1h}
      # How long Traefik accepts requests after SIGTERM. If you raise this, raise that of `quorate` too.
      lifeCycle: {requestAcceptGraceTimeout: 10s}
  # forwardAuth takes one address. This entry point spreads the checks over the nodes. Keep it on loopback.
  quorate:
    address: 127.0.0.1:8001
    forwardedHeaders:
      trustedIPs: [127.0.0.1]
    transport:
      # Longer than that of every other entry point. Otherwise their last requests get 500.
      lifeCycle: {requestAcceptGraceTimeout: 12s}

providers:
  file:
    filename: routes.yml
