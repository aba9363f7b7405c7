package sections

import (
	"quorate.example/terraform-provider-quorate/internal/fields"
	"quorate.example/terraform-provider-quorate/internal/rest"
)

var teams = Section{
	Collection:  rest.Collection{Key: "teams", Path: "teams"},
	TypeName:    "team",
	Noun:        "team",
	Description: "Groups and clients that manage their own APIs and clients.",
	Fields: fields.Object{
		description,
		{Name: "prefix", Shape: text, IsRequired: true, Description: "Start of the names of the APIs and clients that its members create."},
		{Name: "hosts", Shape: textSet, Description: "Where its APIs may be served, such as `hr.example.com`, `*.hr.example.com` or `api.example.com/hr`."},
		{Name: "members", Shape: principals, Description: "Groups and clients, but no teams. Each entry has one attribute."},
		{Name: "allowedGroups", Shape: textSet, Description: "Groups that its APIs may name, also by a prefix such as `tenant-*`. Without it, routes name none, and rules any. With an empty set, neither names any."},
		{Name: "allowedAttributes", Shape: textSet, Description: "Attributes of users that its routes may compare."},
		{Name: "allowedWorkloads", Shape: workloads, Description: "Workloads that it may bind to its clients."},
	},
}
