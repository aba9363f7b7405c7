package quorate

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/oauth2"

	"quorate.example/quorate/internal/tokens"
)

const (
	tokenTimeout       = 10 * time.Second
	maxTokenAttempts   = 6
	firstTokenBackoff  = 250 * time.Millisecond
	maxTokenReplyBytes = 256 << 10
)

// TokenError says why there is no token. It contains no credential.
type TokenError struct {
	// Code is the OAuth error, "unavailable" or "no_caller".
	Code        string `json:"error"`
	Description string `json:"error_description"`
}

func (e *TokenError) Error() string {
	return "quorate: " + e.Code + ": " + e.Description
}

// temporaryError is the failure of an attempt that may be repeated.
type temporaryError struct {
	*TokenError
	retryAfter string
}

// tokenEndpoint sends its own requests, because the errors of oauth2/clientcredentials contain the response,
// and do not always distinguish a broken connection from an invalid response.
type tokenEndpoint struct {
	url       string
	client    Credentials
	transport http.RoundTripper
}

func (e *tokenEndpoint) issue(grant tokens.Grant) (*oauth2.Token, error) {
	deadline := time.Now().Add(tokenTimeout)
	ctx, cancel := context.WithDeadline(context.Background(), deadline)
	defer cancel()

	for attempt := 1; ; attempt++ {
		token, err := e.attempt(ctx, grant)
		failure, isTemporary := errors.AsType[temporaryError](err)
		if !isTemporary {
			return token, err
		}

		wait := firstTokenBackoff << (attempt - 1)
		if seconds, err := strconv.ParseUint(failure.retryAfter, 10, 32); err == nil {
			wait = time.Duration(seconds) * time.Second
		}

		if attempt == maxTokenAttempts || wait >= time.Until(deadline) {
			return nil, failure.TokenError
		}
		time.Sleep(wait)
	}
}

func (e *tokenEndpoint) attempt(ctx context.Context, grant tokens.Grant) (*oauth2.Token, error) {
	request, err := e.newRequest(ctx, grant)
	if err != nil {
		return nil, err
	}

	response, err := e.transport.RoundTrip(request)
	if err != nil {
		return nil, temporaryError{TokenError: e.unavailable(err)}
	}
	defer response.Body.Close()

	status := response.StatusCode
	if status < http.StatusOK || status == http.StatusTooManyRequests || status >= http.StatusInternalServerError {
		return nil, temporaryError{TokenError: e.unavailable(status), retryAfter: response.Header.Get("Retry-After")}
	}

	body, err := io.ReadAll(io.LimitReader(response.Body, maxTokenReplyBytes))
	if err != nil {
		return nil, temporaryError{TokenError: e.unavailable(err)}
	}
	return e.parse(status, body)
}

func (e *tokenEndpoint) newRequest(ctx context.Context, grant tokens.Grant) (*http.Request, error) {
	form := url.Values{"grant_type": {"client_credentials"}, "scope": {grant.Scope}}
	if grant.SubjectToken != "" {
		form.Set("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange")
		form.Set("subject_token", grant.SubjectToken)
		form.Set("subject_token_type", "urn:ietf:params:oauth:token-type:access_token")
	}

	if e.client.WorkloadTokenFile != "" {
		assertion, err := e.readWorkloadToken()
		if err != nil {
			return nil, err
		}

		form.Set("client_id", e.client.ClientID)
		form.Set("client_assertion", assertion)
		form.Set("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer")
	}

	request, err := http.NewRequestWithContext(ctx, http.MethodPost, e.url, strings.NewReader(form.Encode()))
	if err != nil {
		return nil, err
	}

	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if e.client.Secret != "" {
		request.SetBasicAuth(url.QueryEscape(e.client.ClientID), url.QueryEscape(e.client.Secret))
	}
	return request, nil
}

// The platform replaces the file before its token expires, so it is read for each request.
func (e *tokenEndpoint) readWorkloadToken() (string, error) {
	content, err := os.ReadFile(e.client.WorkloadTokenFile)
	if err != nil {
		// The path is left out, because the setting may hold the token by mistake.
		cause := errors.Unwrap(err)
		description := fmt.Sprintf("The workload token cannot be read (%v). Check WorkloadTokenFile.", cause)
		return "", &TokenError{Code: "unavailable", Description: description}
	}
	return strings.TrimSpace(string(content)), nil
}

func (e *tokenEndpoint) parse(status int, body []byte) (*oauth2.Token, error) {
	var token oauth2.Token
	if status == http.StatusOK && json.Unmarshal(body, &token) == nil && token.AccessToken != "" {
		return &token, nil
	}

	var rejection TokenError
	if status >= http.StatusBadRequest && json.Unmarshal(body, &rejection) == nil && rejection.Code != "" {
		rejection.Description = cmp.Or(rejection.Description, "The token request was rejected.")
		return nil, &rejection
	}
	return nil, e.unavailable(status)
}

func (e *tokenEndpoint) unavailable(cause any) *TokenError {
	description := fmt.Sprintf("%s returned no token (%v). Check the issuer's URL, or try again.", e.url, cause)
	return &TokenError{Code: "unavailable", Description: description}
}
