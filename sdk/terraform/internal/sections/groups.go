package sections

import (
	"quorate.example/terraform-provider-quorate/internal/fields"
	"quorate.example/terraform-provider-quorate/internal/rest"
)

var groups = Section{
	Collection:     rest.Collection{Key: "groups", Path: "groups", Version: "4.0", HasFileForm: true},
	TypeName:       "group",
	Noun:           "group",
	Description:    "A group of users.",
	CanKeep:        true,
	IsNamedInRules: true,
	IgnoresCase:    true,
	Fields: fields.Object{
		{Name: "members", Shape: textSet, Description: "Names of users, without the members from SCIM, directories and identity providers, who stay."},
		{Name: "subgroups", Shape: textSet, Description: "Groups whose members count as members of this one."},
	},
}
