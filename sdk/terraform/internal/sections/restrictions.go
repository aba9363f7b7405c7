package sections

import (
	"quorate.example/terraform-provider-quorate/internal/fields"
	"quorate.example/terraform-provider-quorate/internal/rest"
)

var restrictions = Section{
	Collection:  rest.Collection{Key: "restrictions", Path: "restrictions"},
	TypeName:    "restriction",
	Noun:        "restriction",
	Description: "Clients or routes that an administrator denies, whatever the APIs allow. Weakening or destroying it needs a confirmation.",
	Fields: fields.Object{
		{Name: "clients", Shape: textSet, Description: "Clients that get no scope of `apis`. Cannot be combined with `routes`."},
		{Name: "apis", Shape: textSet, Description: "Names of APIs; all if it is left out. Required with `routes`."},
		{Name: "routes", Shape: fields.List{Of: restrictedRoute}, Description: "Requests to `apis` that are denied to everybody."},
		{Name: "reason", Shape: text, Description: "Text for administrators, and for the owners of its APIs and clients."},
		{Name: "expires", Shape: text, Description: "Time at which it ends. A date stands for its start in UTC."},
	},
}

var restrictedRoute = fields.Object{
	methods,
	{Name: "path", Shape: text, IsRequired: true, Description: "Path below the base path, as in a route of the API."},
}
