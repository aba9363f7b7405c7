# Who may do what. The three services contain no rule.
version: 2
clients:
  web:
    type: web
    secret: "&{secret:web}"
    grantTypes: [authorization_code, client_credentials]
    redirectUris: ["http://127.0.0.1:3000/callback"]
  orders:
    type: service
    secret: "&{secret:orders}"
    grantTypes: ["urn:ietf:params:oauth:grant-type:token-exchange"]
apis:
  orders:
    scopes: {order: Place and read your orders}
    tokenLifetime: 3600
    access:
      - {client: web, user: "*", scopes: [order]}
    routes:
      - methods: [GET, POST]
        path: /users/{user}/orders
        scopes: [order]
        when:
          - params: {user: user.subject}
  stock:
    scopes: {read: Read stock levels, reserve: Reserve items}
    access:
      - {client: web, scopes: [read]}
      - {client: orders, user: "*", scopes: [reserve]}
    routes:
      - {methods: [GET], path: /items, scopes: [read]}
      - {methods: [POST], path: /reservations, scopes: [reserve], subjectType: user}
