package rest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"sync"
)

const defaultContextPath = "/am"

// A Client is an authenticated connection to a cluster. It is safe for concurrent use.
type Client struct {
	http *http.Client
	// baseURL ends with the context path.
	baseURL     string
	cookieName  string
	loginRealm  string
	credentials Credentials

	mutex sync.Mutex
	proof proof
}

// Connect finds the server, and signs in.
func Connect(ctx context.Context, settings Settings) (*Client, error) {
	urls, err := settings.parseURLs()
	if err != nil {
		return nil, err
	}

	config, err := settings.tlsConfig()
	if err != nil {
		return nil, err
	}

	client := &Client{http: newHTTPClient(urls, config), loginRealm: settings.LoginRealm, credentials: settings.Credentials}

	candidates := []string{urls[0].String()}
	if urls[0].Path == "" {
		candidates = append(candidates, urls[0].String()+defaultContextPath)
	}
	if err := client.findServer(ctx, candidates); err != nil {
		return nil, err
	}

	client.proof, err = client.credentials.signIn(ctx, client)
	return client, err
}

// findServer selects the first of the base URLs that belongs to Quorate.
func (c *Client) findServer(ctx context.Context, candidates []string) error {
	var err error

	for _, candidate := range candidates {
		var info struct{ CookieName string }
		headers := map[string]string{"Accept-API-Version": "resource=1.1"}

		err = exchange(ctx, c.http, request{http.MethodGet, candidate + "/json/serverinfo/*", headers, nil}, &info)
		if err == nil && info.CookieName != "" {
			c.baseURL, c.cookieName = candidate, info.CookieName
			return nil
		}

		if _, hasNoResponse := errors.AsType[*url.Error](err); hasNoResponse {
			return fmt.Errorf("%w; check url, and ca_file for a private CA", err)
		}
	}

	if failure, _ := errors.AsType[*Error](err); failure != nil && failure.Status >= http.StatusInternalServerError {
		return fmt.Errorf("%s is not available: %w", candidates[0], err)
	}
	return fmt.Errorf("%s is not a Quorate server: check url, including the context path", candidates[0])
}

// Close ends the session that a password has started.
func (c *Client) Close(ctx context.Context) {
	if _, isSession := c.credentials.(Password); !isSession {
		return
	}

	// If this fails, the session expires by itself.
	logout := c.restRequest(http.MethodPost, "/", "sessions?_action=logout", "2.0", struct{}{})
	_ = c.sendWith(ctx, c.currentProof(), logout, new(any))
}

// restRequest returns a request for a path below a realm. version is that of the REST resource.
func (c *Client) restRequest(method, realm, path, version string, body any) request {
	headers := map[string]string{"Accept-API-Version": "protocol=2.1,resource=" + version}

	return request{method, c.baseURL + "/json" + realmPath(realm) + "/" + path, headers, body}
}

// send authenticates a request. It signs in again if the token has expired during a long run.
func (c *Client) send(ctx context.Context, request request, result any) error {
	used := c.currentProof()

	err := c.sendWith(ctx, used, request, result)
	if !HasStatus(err, http.StatusUnauthorized) {
		return err
	}

	renewed, err := c.renew(ctx, used)
	if err != nil {
		return err
	}
	return c.sendWith(ctx, renewed, request, result)
}

func (c *Client) sendWith(ctx context.Context, proof proof, request request, result any) error {
	request.headers = maps.Clone(request.headers)
	request.headers[proof.header] = proof.value

	return exchange(ctx, c.http, request, result)
}

func (c *Client) currentProof() proof {
	c.mutex.Lock()
	defer c.mutex.Unlock()

	return c.proof
}

// renew signs in again, unless another request has already replaced the rejected proof.
func (c *Client) renew(ctx context.Context, rejected proof) (proof, error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()

	if _, isFixed := c.credentials.(AccessToken); isFixed {
		return proof{}, errors.New("QUORATE_ACCESS_TOKEN has expired, or lacks the scope quorate:read or quorate:write: get a new one")
	}
	if c.proof != rejected {
		return c.proof, nil
	}

	renewed, err := c.credentials.signIn(ctx, c)
	if err == nil {
		c.proof = renewed
	}
	return renewed, err
}

// HasStatus reports whether an error is a response with this status.
func HasStatus(err error, status int) bool {
	failure, isResponse := errors.AsType[*Error](err)

	return isResponse && failure.Status == status
}
