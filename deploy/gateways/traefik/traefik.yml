# Traefik in front of the API `stock`. Quorate checks every request: see docs/guides/gateways.md.
#
# Change the addresses here and in routes.yml, then run in this directory:  traefik --configFile=traefik.yml

global:
  checkNewVersion: false
  sendAnonymousUsage: false

entryPoints:
  # Traefik replaces the caller's X-Forwarded-* headers, because this entry point trusts no address.
  web:
    address: 127.0.0.1:8000
    # The default of one minute would end large uploads and gRPC streams.
    transport:
      respondingTimeouts: {readTimeout: 1h}
  # forwardAuth takes one address. This entry point spreads the checks over the nodes. Keep it on loopback.
  quorate:
    address: 127.0.0.1:8001
    forwardedHeaders:
      trustedIPs: [127.0.0.1]

providers:
  file:
    filename: routes.yml
