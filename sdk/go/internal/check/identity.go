package check

import (
	"context"
	"encoding/base64"
	"net/http"
	"net/url"
	"strings"
)

// Caller is converted to quorate.Caller, which documents the fields.
type Caller struct {
	Subject     string
	SubjectType string
	Client      string
	Scopes      []string
	Groups      []string
	Actor       string
}

// Identity keeps the token apart from the caller, which applications log.
type Identity struct {
	Caller Caller
	Token  string
}

type identityKey struct{}

// WithIdentity returns a context with this identity, or with none if it is nil.
func WithIdentity(ctx context.Context, identity *Identity) context.Context {
	return context.WithValue(ctx, identityKey{}, identity)
}

// IdentityFrom returns nil if the context has no identity.
func IdentityFrom(ctx context.Context) *Identity {
	identity, _ := ctx.Value(identityKey{}).(*Identity)
	return identity
}

func identityOf(permit http.Header, token string) *Identity {
	subject := permit.Get("X-Auth-Subject")
	if subject == "" {
		return nil
	}

	caller := Caller{
		Subject:     decode(subject),
		SubjectType: permit.Get("X-Auth-Subject-Type"),
		Client:      decode(permit.Get("X-Auth-Client")),
		Scopes:      decodeList(permit.Get("X-Auth-Scope"), " "),
		Groups:      decodeList(permit.Get("X-Auth-Groups"), ","),
		Actor:       decode(permit.Get("X-Auth-Actor")),
	}
	return &Identity{Caller: caller, Token: token}
}

func decode(value string) string {
	decoded, err := url.PathUnescape(value)
	if err != nil {
		return value
	}
	return decoded
}

func decodeList(list, separator string) []string {
	values := []string{}
	for value := range strings.SplitSeq(list, separator) {
		if value != "" {
			values = append(values, decode(value))
		}
	}
	return values
}

// tokenOf returns the token that a node has accepted in these headers.
func tokenOf(sent http.Header) string {
	if words := strings.Fields(sent.Get("Authorization")); len(words) > 0 {
		return words[len(words)-1]
	}

	for _, subprotocol := range entries(sent, subprotocolHeader) {
		if encoded, found := strings.CutPrefix(subprotocol, tokenPrefix); found {
			token, _ := base64.RawURLEncoding.DecodeString(encoded)
			return string(token)
		}
	}
	return ""
}
