package rest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
)

const (
	writeScope = "quorate:write"
	readScope  = "quorate:read"
)

// A Workload returns the current token that a platform has issued to this process, which authenticates it as a client.
type Workload func(ctx context.Context, audience string) (string, error)

// WorkloadFromFile reads a file, which the platform may replace at any time.
func WorkloadFromFile(path string) Workload {
	return func(context.Context, string) (string, error) {
		token, err := os.ReadFile(path)
		return string(token), err
	}
}

// WorkloadFromToken has a fixed token, as in GitLab CI.
func WorkloadFromToken(token string) Workload {
	return func(context.Context, string) (string, error) { return token, nil }
}

// WorkloadFromGitHub asks the endpoint of a job in GitHub Actions.
func WorkloadFromGitHub(endpoint, credential string) Workload {
	return func(ctx context.Context, audience string) (string, error) {
		address, err := parseURL(endpoint, false)
		if err != nil {
			return "", fmt.Errorf("ACTIONS_ID_TOKEN_REQUEST_URL: %w", err)
		}

		query := address.Query()
		query.Set("audience", audience)
		address.RawQuery = query.Encode()

		var token struct{ Value string }
		headers := map[string]string{"Authorization": "Bearer " + credential}

		err = exchange(ctx, newHTTPClient([]*url.URL{address}, nil), request{http.MethodGet, address.String(), headers, nil}, &token)
		return token.Value, err
	}
}

func (w Workload) signIn(ctx context.Context, client *Client) (proof, error) {
	token, err := w.accessToken(ctx, client, writeScope)
	if lacksScope(err) {
		// It is enough for a plan.
		token, err = w.accessToken(ctx, client, readScope)
	}

	switch {
	case lacksScope(err):
		return proof{}, fmt.Errorf("the workload's client needs the scope %s or %s", writeScope, readScope)
	case err != nil:
		return proof{}, fmt.Errorf("the workload cannot sign in: %w; check login_realm and the binding of the workload", err)
	}
	return bearer(token.AccessToken), nil
}

func (w Workload) accessToken(ctx context.Context, client *Client, scope string) (*oauth2.Token, error) {
	issuer := client.baseURL + "/oauth2" + realmPath(client.loginRealm)

	assertion, err := w(ctx, issuer)
	if err != nil {
		return nil, fmt.Errorf("the platform's token is not available: %w", err)
	}

	grant := clientcredentials.Config{
		TokenURL:  issuer + "/access_token",
		AuthStyle: oauth2.AuthStyleInParams,
		Scopes:    []string{scope},
		EndpointParams: url.Values{
			"client_assertion_type": {"urn:ietf:params:oauth:client-assertion-type:jwt-bearer"},
			"client_assertion":      {strings.TrimSpace(assertion)},
		},
	}
	return grant.Token(context.WithValue(ctx, oauth2.HTTPClient, client.http))
}

func lacksScope(err error) bool {
	rejection, isRejection := errors.AsType[*oauth2.RetrieveError](err)

	return isRejection && rejection.ErrorCode == "invalid_scope"
}
