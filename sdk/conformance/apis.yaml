# The declarations for cases.json: see docs/reference/check.md. Apply them only to a node for tests.
clients:
  orders: {secret: "&{secret:orders}"}
apis:
  stock:
    scopes: [read, write]
    allowPreflight: true
    access:
      - {client: orders, scopes: [read]}
    routes:
      - {path: /health, public: true, allowUpgrade: false}
      - {path: /items/costs, scopes: [write]}
      - {methods: [GET], path: /items/*, scopes: [read]}
      - {methods: [DELETE], path: /items/*, scopes: [write]}
      - {path: /browser, scopes: [read], websocketToken: true}
      - {path: /socket.io, scopes: [read]}
      - {path: /socket.io/*, scopes: [read]}
      - path: /clients/{client}
        scopes: [read]
        when:
          - params: {client: client.id}
  wiki:
    hosts: [wiki.example.com]
    scopes: [read]
    access:
      - {client: orders, scopes: [read]}
    routes:
      - {path: /*, public: true}
