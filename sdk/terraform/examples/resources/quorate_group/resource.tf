resource "quorate_group" "staff" {
  name    = "staff"
  members = ["ada"]
}
