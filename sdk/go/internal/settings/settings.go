// Package settings validates what the middleware and the token source have in common.
// Errors omit the value, which may contain a secret.
package settings

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"
)

const maxConnections = 64

var apiName = regexp.MustCompile(`^\w[\w.-]*$`)

// CheckAPIName rejects a name that could change the meaning of a URL or a scope.
func CheckAPIName(name string) error {
	if !apiName.MatchString(name) {
		return errors.New(`quorate: the API must be given by its declared name, such as "stock"`)
	}
	return nil
}

// BaseURL returns a URL to which a path can be appended.
func BaseURL(setting, text string) (*url.URL, error) {
	parsed, err := url.Parse(strings.TrimSuffix(text, "/"))
	isHTTP := err == nil && (parsed.Scheme == "http" || parsed.Scheme == "https")

	if !isHTTP || parsed.Hostname() == "" || parsed.User != nil || strings.ContainsAny(text, "?#") {
		return nil, fmt.Errorf("quorate: %s must be an http or https URL without credentials, query or fragment", setting)
	}
	return parsed, nil
}

// Transport returns a transport for requests to nodes. These carry credentials, so it uses no proxy.
func Transport(config *tls.Config, timeout time.Duration) *http.Transport {
	// A connection attempt outlives the request that has started it.
	dialer := net.Dialer{Timeout: timeout}

	// The transport speaks only HTTP/1.1, also if the configuration is shared with one that offers HTTP/2.
	if config != nil {
		config = config.Clone()
		config.NextProtos = nil
	}

	return &http.Transport{
		DialContext:            dialer.DialContext,
		TLSClientConfig:        config,
		TLSHandshakeTimeout:    timeout,
		MaxConnsPerHost:        maxConnections,
		MaxIdleConnsPerHost:    maxConnections,
		IdleConnTimeout:        4 * time.Second,
		MaxResponseHeaderBytes: 64 << 10,
		DisableCompression:     true,
	}
}
