package sections

import (
	"quorate.example/terraform-provider-quorate/internal/fields"
	"quorate.example/terraform-provider-quorate/internal/rest"
)

var clients = Section{
	Collection:     rest.Collection{Key: "clients", Path: "realm-config/agents/OAuth2Client", HasFileForm: true},
	TypeName:       "client",
	Noun:           "client",
	Description:    "An OAuth 2.0 client. Its name is the client ID.",
	CanKeep:        true,
	IsNamedInRules: true,
	Secret: &Secret{
		Field:           "secret",
		Description:     "Its secret.",
		ListField:       "secrets",
		ListDescription: "Instead of `secret_wo`: the current secret, and during a rotation the former one. Needs a type.",
		Kept:            map[string]any{"secret": Keep},
	},
	Fields: fields.Object{
		{Name: "type", Shape: text, Description: "`service`, `web`, `app` or `device`. It selects the defaults, and allows the attributes that need a type."},
		{Name: "keys", Shape: fields.TextOrJSON, Description: "Its public keys for `private_key_jwt`: the URL of a JWK set, or `jsonencode` of one or of a list of JWKs. Needs a type."},
		{Name: "public", Shape: boolean, Description: "Whether it cannot keep a secret, as in a browser or a mobile app. A type implies it."},
		{Name: "grantTypes", Shape: textSet, Description: "Grants that it may use, such as `client_credentials`."},
		{Name: "redirectUris", Shape: textSet, Description: "Absolute URIs, without a fragment, to which authorization responses may be sent."},
		{Name: "logoutRedirectUris", Shape: textSet, Description: "URIs to which users may return after a logout. Needs a type."},
		{Name: "backchannelLogoutUri", Shape: fields.RemovableText, Description: "URL that receives a logout token when a user's session ends. An empty string removes it. Needs a type."},
		{Name: "origins", Shape: textSet, Description: "Origins from which a browser may call the OAuth 2.0 endpoints."},
		{Name: "scopes", Shape: textSet, Description: "Scopes that it may request, besides those that the access rules of APIs grant."},
		{Name: "allowedGroups", Shape: textSet, Description: "Groups whose members may sign in; all users if it is empty. Needs a type."},
		{Name: "consent", Shape: text, Description: "Whether users are asked for consent: `ask`, the default, or `skip`. Needs a type."},
		{Name: "mfa", Shape: boolean, Description: "Whether a user's login must have a second factor. Needs a type."},
		owners,
		{Name: "workloads", Shape: workloads, Description: "Workloads that authenticate as it."},
		{Name: "subject", Shape: text, Description: "The `sub` of an earlier client with this ID, which its tokens keep."},
	},
}
