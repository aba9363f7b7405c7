resource "quorate_team" "hr" {
  name    = "hr"
  prefix  = "hr-"
  hosts   = ["*.hr.example.com"]
  members = [{ group = quorate_group.staff.name }]
}
