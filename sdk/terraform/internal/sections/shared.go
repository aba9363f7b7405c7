package sections

import "quorate.example/terraform-provider-quorate/internal/fields"

// The shapes and fields that several sections have.
var (
	text     = fields.Text
	boolean  = fields.Boolean
	integer  = fields.Integer
	textSet  = fields.Set{Of: text}
	textList = fields.List{Of: text}

	description = fields.Field{Name: "description", Shape: text, Description: "Text for administrators."}
	methods     = fields.Field{Name: "methods", Shape: textSet, Description: "HTTP methods; all if it is left out."}

	principals = fields.Set{Of: fields.Object{
		{Name: "client", Shape: text, Description: "ID of a client."},
		{Name: "group", Shape: text, Description: "Name of a group."},
		{Name: "team", Shape: text, Description: "Name of a team."},
	}}
	owners = fields.Field{
		Name: "owners", Shape: principals, StaysIfOmitted: true,
		Description: "Who may manage it. Each entry has one attribute. If it is left out, the current owners stay.",
	}

	claims = fields.Field{
		Name: "claims", Shape: fields.Map{Of: text},
		Description: "Claims that a token must have as strings. A name that begins with `/` is a JSON pointer.",
	}
	jsonClaims = fields.Field{
		Name: "claims", OtherName: "json_claims", Shape: fields.Map{Of: fields.JSON},
		Description: "Further claims, which a token must have as numbers or booleans.",
	}
	workloads = fields.Set{Of: fields.Object{
		{Name: "issuer", Shape: text, IsRequired: true, Description: "Name of a workload issuer."},
		claims,
		jsonClaims,
	}}
)
