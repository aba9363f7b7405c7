# The file of a team, with the fields of release 0.5.
apis:
  hr-reviews:
    scopes: [read]
    tokenLifetime: 120
    access:
      - {client: portal, user: "*", scopes: [read]}
    routes:
      - {path: /internal/*, deny: true}
      - {path: "/reviews/{id}", scopes: [read], subjectType: user, when: [{params: {id: user.subject}}]}
    tests:
      - {client: portal, user: seller, path: /reviews/seller, expect: allow}
      - {client: portal, user: seller, path: /unknown, expect: deny, outcome: no_route}
  hr-archive: {scopes: [read], tokenFormat: opaque}
