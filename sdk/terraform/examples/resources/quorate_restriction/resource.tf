resource "quorate_restriction" "exports" {
  name   = "exports"
  apis   = [quorate_api.stock.name]
  routes = [{ path = "/items/export" }]
  reason = "Until the audit is complete"
}
