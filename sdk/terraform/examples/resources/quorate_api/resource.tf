resource "quorate_api" "stock" {
  name   = "stock"
  scopes = { read = "Read stock levels" }
  hosts  = [{ host = "stock.example.com" }]
  access = [{ client = quorate_client.orders.name, scopes = ["read"] }]
  routes = [{ methods = ["GET"], path = "/items/*", scopes = ["read"] }]
}
