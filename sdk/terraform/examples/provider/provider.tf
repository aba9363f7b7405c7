terraform {
  required_providers {
    quorate = { source = "quorate.example/quorate/quorate" }
  }
}

provider "quorate" {
  source_name = "shop"
}
