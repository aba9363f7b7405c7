# The clients and APIs of ../shop/shop.yaml, for Terraform or OpenTofu. docs/guides/terraform.md says how to run it.

terraform {
  required_version = ">= 1.11"

  required_providers {
    quorate = { source = "quorate.example/quorate/quorate" }
  }
}

provider "quorate" {
  source_name = "shop"
}

variable "web_secret" {
  type      = string
  ephemeral = true
}

variable "orders_secret" {
  type      = string
  ephemeral = true
}

resource "quorate_client" "web" {
  name              = "web"
  type              = "web"
  secret_wo         = var.web_secret
  secret_wo_version = 1
  grant_types       = ["authorization_code", "client_credentials"]
  redirect_uris     = ["http://127.0.0.1:3000/callback"]
}

resource "quorate_client" "orders" {
  name              = "orders"
  type              = "service"
  secret_wo         = var.orders_secret
  secret_wo_version = 1
  grant_types       = ["urn:ietf:params:oauth:grant-type:token-exchange"]
}

resource "quorate_api" "orders" {
  name           = "orders"
  scopes         = { order = "Place and read your orders" }
  token_lifetime = 3600

  access = [
    { client = quorate_client.web.name, user = "*", scopes = ["order"] },
  ]

  routes = [{
    methods = ["GET", "POST"]
    path    = "/users/{user}/orders"
    scopes  = ["order"]
    when    = [{ params = { user = "user.subject" } }]
  }]
}

resource "quorate_api" "stock" {
  name   = "stock"
  scopes = { read = "Read stock levels", reserve = "Reserve items" }

  access = [
    { client = quorate_client.web.name, scopes = ["read"] },
    { client = quorate_client.orders.name, user = "*", scopes = ["reserve"] },
  ]

  routes = [
    { methods = ["GET"], path = "/items", scopes = ["read"] },
    { methods = ["POST"], path = "/reservations", scopes = ["reserve"], subject_type = "user" },
  ]
}
