package rest

import (
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"math"
	"net"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-retryablehttp"
)

const (
	connectTimeout = 10 * time.Second
	attemptTimeout = time.Minute
	// Longer than the start of a node or the election of a leader takes.
	outageLimit = 30 * time.Second
	// Longer than a team can keep a place in a node's queue from others.
	queueLimit = 10 * time.Minute

	maxResponseBytes = 64 << 20

	causeHeader = "X-Quorate-Error-Cause"
)

// newHTTPClient returns a client that repeats failed requests at the next node. Every request of this package is safe to repeat.
func newHTTPClient(urls []*url.URL, config *tls.Config) *http.Client {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = config
	transport.DialContext = (&net.Dialer{Timeout: connectTimeout}).DialContext
	transport.MaxIdleConnsPerHost = 16

	attempts := &http.Client{
		Transport:     &nodes{urls: urls, transport: transport},
		Timeout:       attemptTimeout,
		CheckRedirect: stopAtRedirect,
	}
	return &http.Client{Transport: retries{attempts}, CheckRedirect: stopAtRedirect}
}

// A redirect would send credentials to another address.
func stopAtRedirect(*http.Request, []*http.Request) error {
	return http.ErrUseLastResponse
}

// nodes sends requests to one node until that fails, and then to the next.
type nodes struct {
	urls      []*url.URL
	transport http.RoundTripper
	failures  atomic.Uint64
}

func (n *nodes) RoundTrip(request *http.Request) (*http.Response, error) {
	failures := n.failures.Load()
	node := n.urls[failures%uint64(len(n.urls))]

	request = request.Clone(request.Context())
	request.URL.Scheme, request.URL.Host, request.Host = node.Scheme, node.Host, node.Host

	response, err := buffered(n.transport.RoundTrip(request))
	if err != nil || isUnavailable(response) {
		// Requests that fail together move on by only one node.
		n.failures.CompareAndSwap(failures, failures+1)
	}
	return response, err
}

// buffered reads the body of a response, so that one which breaks off counts as a failed attempt.
func buffered(response *http.Response, err error) (*http.Response, error) {
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	body, err := io.ReadAll(http.MaxBytesReader(nil, response.Body, maxResponseBytes))
	if err != nil {
		return nil, err
	}

	response.Body = io.NopCloser(bytes.NewReader(body))
	return response, nil
}

func isUnavailable(response *http.Response) bool {
	isInRange := response.StatusCode >= http.StatusBadGateway && response.StatusCode <= http.StatusGatewayTimeout

	return isInRange && response.Header.Get(causeHeader) != "format-level"
}

// retries repeats a request for a limited time.
type retries struct{ attempts *http.Client }

func (r retries) RoundTrip(request *http.Request) (*http.Response, error) {
	client := &retryablehttp.Client{
		HTTPClient:   r.attempts,
		RetryWaitMin: 100 * time.Millisecond,
		RetryWaitMax: time.Second,
		RetryMax:     math.MaxInt,
		CheckRetry:   newRetryPolicy(),
		Backoff:      retryablehttp.DefaultBackoff,
		ErrorHandler: retryablehttp.PassthroughErrorHandler,
	}

	// Every response is in memory, so it outlives this context.
	ctx, cancel := context.WithTimeout(request.Context(), queueLimit+attemptTimeout)
	defer cancel()

	return (&retryablehttp.RoundTripper{Client: client}).RoundTrip(request.WithContext(ctx))
}

// newRetryPolicy returns the policy for one request. Its limits count from the first failure.
func newRetryPolicy() retryablehttp.CheckRetry {
	var firstFailure time.Time

	return func(ctx context.Context, response *http.Response, err error) (bool, error) {
		if firstFailure.IsZero() {
			firstFailure = time.Now()
		}
		waited := time.Since(firstFailure)

		switch {
		case err != nil:
			// It excludes errors such as an untrusted certificate.
			isTemporary, _ := retryablehttp.DefaultRetryPolicy(ctx, nil, err)
			return isTemporary && waited < outageLimit, nil
		case response.StatusCode == http.StatusTooManyRequests:
			return waited < queueLimit, nil
		default:
			return isUnavailable(response) && waited < outageLimit, nil
		}
	}
}
