package sections

import (
	"quorate.example/terraform-provider-quorate/internal/fields"
	"quorate.example/terraform-provider-quorate/internal/rest"
)

var apis = Section{
	Collection:  rest.Collection{Key: "apis", Path: "apis"},
	TypeName:    "api",
	Noun:        "API",
	Description: "An API with its scopes, access rules and gateway routes.",
	Fields: fields.Object{
		description,
		{Name: "resources", Shape: textList, Description: "Resource indicators (RFC 8707), unique in the realm."},
		{Name: "scopes", Shape: fields.Map{Of: text}, IsRequired: true, Description: "Scopes, each with its description for the consent page."},
		{Name: "tokenFormat", Shape: text, Description: "Format of access tokens: `jwt`, the default, or `opaque`."},
		{Name: "tokenLifetime", Shape: integer, Description: "Lifetime of access tokens, in seconds; 300 if it is left out."},
		{Name: "access", Shape: fields.Set{Of: rule}, Description: "Who may call the API."},
		{Name: "routes", Shape: fields.List{Of: route}, Description: "What gateways require. The first match decides."},
		{Name: "implementedBy", Shape: textSet, Description: "Clients that may introspect and exchange the API's tokens; the client with the API's name if it is left out."},
		{Name: "introspectors", Shape: textSet, Description: "Further clients that may introspect the API's tokens."},
		{Name: "hosts", Shape: fields.List{Of: host}, Description: "Hosts at which it is served."},
		{Name: "basePath", Shape: text, Description: "Path in front of all routes."},
		{Name: "enforcement", Shape: text, Description: "`enforce`, the default, or `report`, with which denied requests pass and are recorded."},
		{Name: "allowPreflight", Shape: boolean, Description: "Whether CORS preflights pass without a token."},
		{Name: "allowEncodedSlashes", Shape: boolean, Description: "Whether a path segment may contain `%2F`."},
		{Name: "allowEncodedDelimiters", Shape: boolean, Description: "Whether `%23` and `%3F` are ordinary characters of a path segment."},
		{Name: "strictPaths", Shape: boolean, Description: "Whether a path with `;` or repeated percent-encoding is denied; true if it is left out."},
		{Name: "server", Shape: text, Description: "What routes its requests: `chi`, `express`, `fastapi`, `fastify` or `other`. If it is left out, a request must pass as each of them reads its path."},
		{Name: "senderConstraint", Shape: text, Description: "Key to which tokens must be bound at gateways: `dpop`, `mtls` or `any`."},
		{Name: "forwardGroups", Shape: textSet, Description: "Groups of the user that `X-Auth-Groups` has."},
		{Name: "forwardGroups", OtherName: "forward_all_groups", Shape: boolean, Description: "Instead of `forward_groups`: whether `X-Auth-Groups` has all groups of the user."},
		{Name: "maxStaleSeconds", Shape: integer, Description: "Seconds for which a node without a quorum passes requests, even with tokens that were revoked meanwhile."},
		{Name: "tests", Shape: fields.List{Of: test}, Description: "Requests with their expected results. If one fails, the API is not changed."},
		owners,
		{Name: "requireSecondPerson", Shape: boolean, Description: "Whether one user must make an access request, and another one approve it."},
	},
}

var (
	mfa    = fields.Field{Name: "mfa", Shape: boolean, Description: "Whether the user's login must have a second factor."}
	maxAge = fields.Field{Name: "maxAge", Shape: integer, Description: "Maximum age of the login, in seconds."}
)

var rule = fields.Object{
	{Name: "client", Shape: text, Description: "ID of the client. Without `user` and `group`, it acts for itself."},
	{Name: "selfRegistered", Shape: boolean, Description: "Any self-registered client, instead of `client`. Requires `user` or `group`."},
	{Name: "user", Shape: text, Description: "User for whom the client may act, or `*` for all users."},
	{Name: "group", Shape: text, Description: "Group for whose members the client may act."},
	{Name: "scopes", Shape: textSet, IsRequired: true, Description: "Granted scopes."},
	{Name: "expires", Shape: text, Description: "Date or time from which the rule grants nothing."},
	{Name: "reason", Shape: text, Description: "Why it was granted."},
	mfa,
	maxAge,
}

var route = fields.Object{
	methods,
	{Name: "path", Shape: text, IsRequired: true, Description: "Path below the base path. `{name}` matches within one segment, `{+name}` several, and a final `*` the rest."},
	{Name: "scopes", Shape: textSet, Description: "Required scopes, all of them."},
	{Name: "anyOf", Shape: fields.List{Of: textSet}, Description: "Instead of `scopes`: sets of scopes, of which one is required."},
	{Name: "public", Shape: boolean, Description: "Instead of `scopes`: requests pass without a token."},
	{Name: "deny", Shape: boolean, Description: "Instead of `scopes`: no request passes."},
	{Name: "subjectType", Shape: text, Description: "For whom the token must act: `user` or `client`."},
	{Name: "when", Shape: fields.List{Of: condition}, Description: "Alternatives of which one must hold besides the scopes. With an empty list, no request passes."},
	{Name: "allowUpgrade", Shape: boolean, Description: "Whether a request may switch protocols, as to WebSocket; true if it is left out."},
	{Name: "websocketToken", Shape: boolean, Description: "Whether a WebSocket handshake may have its bearer token in `Sec-WebSocket-Protocol`."},
	mfa,
	maxAge,
}

var condition = fields.Object{
	{Name: "client", Shape: text, Description: "ID of the client to which the token was issued."},
	{Name: "group", Shape: text, Description: "Group that contains the user. After a fixed prefix, it may have parameters of the path."},
	{Name: "params", Shape: fields.Map{Of: text}, Description: "What parameters of the path must equal: `user.subject`, `user.name`, `client.id` or `user.ATTRIBUTE`."},
}

var host = fields.Abbreviated{Object: fields.Object{
	{Name: "host", Shape: text, IsRequired: true, Description: "Host name without a port. Its first label may be `*`."},
	{Name: "basePath", Shape: text, Description: "Base path at this host, instead of that of the API."},
}}

var test = fields.Object{
	{Name: "name", Shape: text, Description: "Text for reports."},
	{Name: "method", Shape: text, Description: "HTTP method; GET if it is left out."},
	{Name: "host", Shape: text, Description: "Host as the caller sends it."},
	{Name: "path", Shape: text, IsRequired: true, Description: "Path as the caller sends it."},
	{Name: "upgrade", Shape: boolean, Description: "Whether the request asks to switch protocols."},
	{Name: "client", Shape: text, Description: "ID of the client. Without it, the request has no token."},
	{Name: "user", Shape: text, Description: "User for whom the client acts."},
	{Name: "scopes", Shape: textSet, Description: "Scopes that the client requests; all if it is left out."},
	{Name: "login", Shape: login, Description: "Login of the user."},
	{Name: "expect", Shape: fields.TextOrJSON, Description: "Expected result: `allow`, `deny`, `200`, `401` or `403`."},
	{Name: "outcome", Shape: text, Description: "Outcome of the check, such as `insufficient_scope`. It makes `expect` optional."},
}

var login = fields.Object{
	{Name: "age", Shape: integer, Description: "Its age, in seconds; 0 if it is left out."},
	{Name: "mfa", Shape: boolean, Description: "Whether it has a second factor; true if it is left out."},
}
