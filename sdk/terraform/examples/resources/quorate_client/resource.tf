variable "orders_secret" {
  type      = string
  ephemeral = true
}

resource "quorate_client" "orders" {
  name              = "orders"
  type              = "service"
  secret_wo         = var.orders_secret
  secret_wo_version = 1
}
