package quorate

import (
	"crypto/tls"
	"errors"
	"time"

	"quorate.example/quorate/internal/settings"
	"quorate.example/quorate/internal/tokens"
)

// Credentials describe a calling service. Set Issuer, ClientID, and either Secret or WorkloadTokenFile.
type Credentials struct {
	// Issuer is the realm's URL, such as "https://login.example.com/am/oauth2".
	Issuer   string
	ClientID string
	// Secret is sent by client_secret_basic.
	Secret string
	// WorkloadTokenFile is the path of a token from the platform, such as that of a Kubernetes service account.
	WorkloadTokenFile string
	// TLS configures the connections to the issuer, such as its trusted CAs.
	TLS *tls.Config
	// Now is the clock by which cached tokens expire. The default is [time.Now].
	Now func() time.Time
}

// TokenSource gets and caches the tokens of one client. Create it once; it is safe for concurrent use.
type TokenSource struct {
	cache *tokens.Cache
}

// NewTokenSource validates the credentials' form. It sends no request.
func NewTokenSource(client Credentials) (*TokenSource, error) {
	issuer, err := settings.BaseURL("Issuer", client.Issuer)
	if err != nil {
		return nil, err
	}
	if client.ClientID == "" {
		return nil, errors.New("quorate: set ClientID")
	}
	if (client.Secret == "") == (client.WorkloadTokenFile == "") {
		return nil, errors.New("quorate: set either Secret or WorkloadTokenFile")
	}

	if client.Now == nil {
		client.Now = time.Now
	}

	endpoint := &tokenEndpoint{
		url:       issuer.String() + "/access_token",
		client:    client,
		transport: settings.Transport(client.TLS, tokenTimeout),
	}
	return &TokenSource{cache: tokens.NewCache(endpoint.issue, client.Now)}, nil
}

// API returns the client's own access to the API with this declared name and URL, with all scopes that it is allowed.
func (s *TokenSource) API(name, url string) (API, error) {
	if err := settings.CheckAPIName(name); err != nil {
		return API{}, err
	}

	parsed, err := settings.BaseURL("the API's URL", url)
	if err != nil {
		return API{}, err
	}

	api := API{cache: s.cache, name: name, origin: originOf(parsed)}
	return api.WithScopes(".default")
}
