package sections

import (
	"quorate.example/terraform-provider-quorate/internal/fields"
	"quorate.example/terraform-provider-quorate/internal/rest"
)

var workloadIssuers = Section{
	Collection:  rest.Collection{Key: "workloadIssuers", Path: "workload-issuers"},
	TypeName:    "workload_issuer",
	Noun:        "workload issuer",
	Description: "A platform whose tokens authenticate clients.",
	Secret: &Secret{
		Field:       "bearerToken",
		Description: "Token for fetching keys.",
		Kept:        map[string]any{"hasBearerToken": true},
	},
	Fields: fields.Object{
		description,
		{Name: "issuer", Shape: text, IsRequired: true, Description: "The `iss` claim of the tokens, or a SPIFFE trust domain such as `spiffe://example.org`."},
		{Name: "clients", Shape: fields.Set{Of: binding}, Description: "Bindings of workloads to clients."},
		{Name: "apis", Shape: fields.Map{Of: acceptingAPI}, Description: "The APIs, by name, whose checks accept the tokens of bound clients as they are."},
		{Name: "audience", Shape: text, Description: "An `aud` claim that is accepted besides the realm's issuer, for platforms with a fixed one."},
		{Name: "maxTokenLifetime", Shape: integer, Description: "Maximum lifetime of a token, in seconds; 24 hours if it is left out."},
		{Name: "jwksUri", Shape: text, Description: "URL of a JWK set or SPIFFE bundle, instead of discovery."},
		{Name: "jwkSet", Shape: fields.TextOrJSON, Description: "JWK set or SPIFFE bundle as JSON text, instead of discovery."},
		{Name: "ca", Shape: text, Description: "Certificates in PEM: the only CAs that are trusted when keys are fetched."},
		{Name: "jwksCacheTimeout", Shape: integer, Description: "Time for which fetched keys are cached, in milliseconds."},
		{Name: "jwkStoreCacheMissCacheTime", Shape: integer, Description: "Minimum time between two fetches, in milliseconds."},
	},
}

var binding = fields.Object{
	{Name: "client", Shape: text, IsRequired: true, Description: "ID of the client that matching tokens authenticate."},
	claims,
	jsonClaims,
}

var acceptingAPI = fields.Object{
	{Name: "audiences", Shape: textSet, IsRequired: true, Description: "Values of the claim `aud`, of which a token needs one."},
}
