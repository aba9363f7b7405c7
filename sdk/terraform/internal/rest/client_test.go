package rest

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
)

// newNode starts a server that issues the access tokens 1, 2 and so on, and passes REST requests to handler.
func newNode(t *testing.T, handler http.HandlerFunc) string {
	var issued atomic.Int64

	server := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
		response.Header().Set("Content-Type", "application/json")

		switch {
		case strings.HasSuffix(request.URL.Path, "/serverinfo/*"):
			fmt.Fprint(response, `{"cookieName": "session"}`)
		case strings.HasSuffix(request.URL.Path, "/access_token"):
			fmt.Fprintf(response, `{"access_token": "%d"}`, issued.Add(1))
		default:
			handler(response, request)
		}
	}))

	t.Cleanup(server.Close)
	return server.URL
}

func connect(t *testing.T, urls ...string) *Client {
	client, err := Connect(t.Context(), Settings{URLs: urls, Credentials: WorkloadFromToken("assertion")})
	if err != nil {
		t.Fatal(err)
	}
	return client
}

func applied(response http.ResponseWriter, _ *http.Request) {
	fmt.Fprint(response, `{"result": "applied"}`)
}

func TestAnExpiredTokenIsRenewed(t *testing.T) {
	node := newNode(t, func(response http.ResponseWriter, request *http.Request) {
		if request.Header.Get("Authorization") != "Bearer 2" {
			response.WriteHeader(http.StatusUnauthorized)
		}
		applied(response, request)
	})

	if _, err := connect(t, node).Apply(t.Context(), Change{}); err != nil {
		t.Error(err)
	}
}

func TestAnUnavailableNodeIsLeft(t *testing.T) {
	unavailable := newNode(t, func(response http.ResponseWriter, _ *http.Request) {
		response.WriteHeader(http.StatusServiceUnavailable)
	})

	if _, err := connect(t, unavailable, newNode(t, applied)).Apply(t.Context(), Change{}); err != nil {
		t.Error(err)
	}
}

func TestAFormatLevelIsNotWaitedFor(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	var requests atomic.Int64
	node := newNode(t, func(response http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) > 1 {
			cancel()
		}

		response.Header().Set(causeHeader, "format-level")
		response.WriteHeader(http.StatusServiceUnavailable)
	})

	if _, err := connect(t, node).Apply(ctx, Change{}); !HasStatus(err, http.StatusServiceUnavailable) || requests.Load() != 1 {
		t.Errorf("%d requests: %v", requests.Load(), err)
	}
}

func TestARedirectIsNotFollowed(t *testing.T) {
	other := newNode(t, applied)
	node := newNode(t, func(response http.ResponseWriter, request *http.Request) {
		http.Redirect(response, request, other, http.StatusTemporaryRedirect)
	})

	if _, err := connect(t, node).Apply(t.Context(), Change{}); !HasStatus(err, http.StatusTemporaryRedirect) {
		t.Error(err)
	}
}

func TestOnlyANodeSaysThatAnObjectIsAbsent(t *testing.T) {
	for body, isAbsent := range map[string]bool{`{"code": 404}`: true, `<html>Not Found</html>`: false} {
		node := newNode(t, func(response http.ResponseWriter, _ *http.Request) {
			response.WriteHeader(http.StatusNotFound)
			fmt.Fprint(response, body)
		})

		stored, err := connect(t, node).Read(t.Context(), "/", Collection{Path: "apis"}, "stock")
		if stored != nil || (err == nil) != isAbsent {
			t.Errorf("%s: %v, %v", body, stored, err)
		}
	}
}

func TestCredentialsStayOnThisMachineOrAreEncrypted(t *testing.T) {
	for text, isAllowed := range map[string]bool{
		"https://auth.invalid":            true,
		"http://localhost:8080":           true,
		"http://[::1]:8080/am":            true,
		"http://auth.invalid":             false,
		"http://127.0.0.1.invalid":        false,
		"https://user:hunter2@localhost":  false,
		"https://user:hunter2@localhost:": false,
		"localhost:8080":                  false,
	} {
		_, err := parseURL(text, false)

		if (err == nil) != isAllowed || strings.Contains(fmt.Sprint(err), "hunter2") {
			t.Errorf("%s: %v", text, err)
		}
	}
}
