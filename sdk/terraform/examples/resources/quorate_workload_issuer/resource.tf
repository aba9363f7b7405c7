resource "quorate_workload_issuer" "cluster" {
  name   = "cluster"
  issuer = "https://cluster.invalid"

  clients = [{
    client = quorate_client.orders.name
    claims = { sub = "system:serviceaccount:shop:orders" }
  }]
}
