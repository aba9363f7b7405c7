package rest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
)

// An Error is a response that reports a failure.
type Error struct {
	Status  int
	Message string `json:"message"`
	// Code repeats the status if a node has responded, and not a proxy.
	Code   int             `json:"code"`
	Detail json.RawMessage `json:"detail"`
	cause  string
}

func (e *Error) Error() string {
	return fmt.Sprintf("%d %s", e.Status, cmp.Or(e.Message, http.StatusText(e.Status)))
}

// isAbsent reports whether the server itself says that an object does not exist.
func (e *Error) isAbsent() bool {
	return e.Status == http.StatusNotFound && e.Code == http.StatusNotFound && !e.lacksEndpoint()
}

func (e *Error) lacksEndpoint() bool {
	return e.Status == http.StatusNotImplemented || e.cause == "no-endpoint"
}

// A request has JSON in both directions.
type request struct {
	method  string
	url     string
	headers map[string]string
	// body is nil for none.
	body any
}

// exchange sends a request, and parses a successful response into result. Any other response is an *Error.
func exchange(ctx context.Context, client *http.Client, request request, result any) error {
	prepared, err := request.prepare(ctx)
	if err != nil {
		return err
	}

	response, err := client.Do(prepared)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	decoder := json.NewDecoder(io.LimitReader(response.Body, maxResponseBytes))
	decoder.UseNumber()

	if response.StatusCode != http.StatusOK {
		failure := &Error{}
		// The error page of a proxy is not JSON.
		_ = decoder.Decode(failure)

		failure.Status, failure.cause = response.StatusCode, response.Header.Get(causeHeader)
		return failure
	}

	if err := decoder.Decode(result); err != nil {
		return fmt.Errorf("%s has not responded with the expected JSON: %w", prepared.URL.Host, err)
	}
	return nil
}

func (r request) prepare(ctx context.Context) (*http.Request, error) {
	var body bytes.Buffer
	if r.body != nil {
		if err := json.NewEncoder(&body).Encode(r.body); err != nil {
			return nil, err
		}
	}

	prepared, err := http.NewRequestWithContext(ctx, r.method, r.url, &body)
	if err != nil {
		return nil, err
	}

	prepared.Header.Set("Content-Type", "application/json")
	prepared.Header.Set("User-Agent", "terraform-provider-quorate")
	for name, value := range r.headers {
		prepared.Header.Set(name, value)
	}
	return prepared, nil
}
