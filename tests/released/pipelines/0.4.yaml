# The file of a team, with the fields of release 0.4.
apis:
  hr-reviews:
    scopes: [read]
    tokenLifetime: 120
    access:
      - {client: portal, group: sales, scopes: [read]}
    routes:
      - {path: "/reviews/{id}", scopes: [read]}
    tests:
      - {client: portal, user: seller, path: /reviews/7, expect: allow}
      - {path: /unknown, expect: deny}
  hr-archive: {scopes: [read], tokenFormat: opaque}
