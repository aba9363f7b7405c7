version: 2
clients:
  orders: {type: service, secret: "&{secret:orders}"}
apis:
  stock:
    scopes: {read: Read stock levels, write: Change stock levels}
    access:
      - {client: orders, scopes: [read]}
    routes:
      - {methods: [GET], path: /items/*, scopes: [read]}
      - {methods: [DELETE], path: /items/*, scopes: [write]}
