// Package sections describes the kinds of objects in API files. Defaults and limits are left to the server.
package sections

import (
	"quorate.example/terraform-provider-quorate/internal/fields"
	"quorate.example/terraform-provider-quorate/internal/rest"
)

// A Section is a kind of object, with one resource and one data source.
type Section struct {
	rest.Collection
	// TypeName follows "quorate_" in the name of the resource.
	TypeName string
	// Noun names the kind in messages.
	Noun        string
	Description string
	Fields      fields.Object
	// Secret is nil for a kind without one.
	Secret *Secret
	// CanKeep means that its fields accept {keep: true}, except for a client's type.
	CanKeep bool
	// IsNamedInRules means that deleting an object removes the access rules that name it.
	IsNamedInRules bool
	// IgnoresCase means that names which differ only in case are those of one object.
	IgnoresCase bool
}

// A Secret is a field that the server never returns.
type Secret struct {
	// Field is its name in files.
	Field       string
	Description string
	// ListField is the field for several secrets, if there is one.
	ListField       string
	ListDescription string
	// Kept has the fields that leave the stored secret as it is.
	Kept map[string]any
}

// Keep is the value that leaves a field as it is.
var Keep = map[string]any{"keep": true}

// All has every section.
var All = []*Section{&apis, &clients, &groups, &teams, &workloadIssuers, &restrictions}
