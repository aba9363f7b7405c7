# A file of version 2, with the fields of release 0.6.
version: 2
groups:
  depot-staff: {members: []}
teams:
  depot: {prefix: depot-, members: [{group: depot-staff}]}
clients:
  depot-orders: {secret: first-secret-of-orders, owners: [{team: depot}]}
  depot-web: {public: true, redirectUris: ["https://app.invalid/callback"]}
workloadIssuers:
  depot: {issuer: "https://cluster.invalid"}
apis:
  stock:
    scopes: [read]
    access:
      - {client: depot-orders, scopes: [read]}
      - {client: depot-web, group: depot-staff, scopes: [read]}
    routes:
      - {path: /items/*, scopes: [read]}
    tests:
      - {client: depot-orders, path: /items/7, expect: allow}
restrictions:
  closed: {apis: [stock], routes: [{path: /items/9}]}
