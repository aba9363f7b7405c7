package rest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
)

// Administrator is the name of the built-in administrator.
const Administrator = "amAdmin"

// Credentials are a Password, an AccessToken or a Workload.
type Credentials interface {
	signIn(ctx context.Context, client *Client) (proof, error)
}

// A proof is the header that authenticates requests.
type proof struct{ header, value string }

func bearer(token string) proof {
	return proof{"Authorization", "Bearer " + token}
}

// An AccessToken has been issued elsewhere, for example by `quorate token`.
type AccessToken string

func (t AccessToken) signIn(context.Context, *Client) (proof, error) {
	return bearer(string(t)), nil
}

// A Password starts a session of a user.
type Password struct{ User, Value string }

func (p Password) signIn(ctx context.Context, client *Client) (proof, error) {
	path := "authenticate"
	if strings.EqualFold(p.User, Administrator) {
		// The realm's default may be a directory, which does not know this user.
		path += "?authIndexType=service&authIndexValue=adminconsoleservice"
	}

	login := client.restRequest(http.MethodPost, client.loginRealm, path, "2.0", struct{}{})
	login.headers["X-OpenAM-Username"] = p.User
	login.headers["X-OpenAM-Password"] = p.Value

	var session struct{ TokenID string }
	if err := exchange(ctx, client.http, login, &session); err != nil {
		return proof{}, fmt.Errorf("%s cannot log in: %w; check the password and login_realm", p.User, err)
	}

	if session.TokenID == "" {
		return proof{}, errors.New("the login needs more than a password: run `quorate login --device`, and set QUORATE_ACCESS_TOKEN to the output of `quorate token`")
	}
	return proof{client.cookieName, session.TokenID}, nil
}
