// Package rest reads objects by Quorate's REST API, and writes them by its actions for files.
package rest

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"strings"
)

// Settings say how to reach the cluster, and as whom.
type Settings struct {
	// URLs has that of the service, and then those of further nodes.
	URLs            []string
	LoginRealm      string
	Credentials     Credentials
	CAFile          string
	CertificateFile string
	KeyFile         string
	AllowsPlaintext bool
}

func (s Settings) parseURLs() ([]*url.URL, error) {
	var all []*url.URL

	for _, text := range s.URLs {
		parsed, err := parseURL(strings.TrimRight(strings.TrimSpace(text), "/"), s.AllowsPlaintext)
		if err != nil {
			return nil, err
		}
		if len(all) > 0 && parsed.Path != "" && parsed.Path != all[0].Path {
			return nil, fmt.Errorf("%s has another path than url: give only its scheme, host and port", parsed)
		}

		all = append(all, parsed)
	}
	return all, nil
}

// parseURL does not quote the text in its errors, because it may have credentials.
func parseURL(text string, allowsPlaintext bool) (*url.URL, error) {
	parsed, err := url.Parse(text)

	switch {
	case err != nil || parsed.Host == "" || (parsed.Scheme != "http" && parsed.Scheme != "https"):
		return nil, errors.New("a URL must be https://HOST[:PORT], with the context path unless that is /am")
	case parsed.User != nil:
		return nil, errors.New("a URL must not have credentials: use user and password_file")
	case parsed.Scheme == "http" && !allowsPlaintext && !isLoopback(parsed.Hostname()):
		return nil, errors.New("plain HTTP to another machine would expose credentials: use https, or set plaintext = true")
	}
	return parsed, nil
}

func isLoopback(host string) bool {
	return strings.EqualFold(host, "localhost") || net.ParseIP(host).IsLoopback()
}

func (s Settings) tlsConfig() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}

	if s.CAFile != "" {
		pem, err := os.ReadFile(s.CAFile)
		if err != nil {
			return nil, fmt.Errorf("the CA cannot be read: %w", err)
		}

		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("%s has no certificate: name a PEM file with the CA", s.CAFile)
		}
	}

	if s.CertificateFile != "" {
		certificate, err := tls.LoadX509KeyPair(s.CertificateFile, s.KeyFile)
		if err != nil {
			return nil, fmt.Errorf("the client certificate cannot be used: %w", err)
		}

		config.Certificates = []tls.Certificate{certificate}
	}
	return config, nil
}

// realmPath returns the part of a URL that selects a realm, such as /realms/root/realms/alpha.
func realmPath(realm string) string {
	path := "/realms/root"
	for level := range strings.SplitSeq(realm, "/") {
		if level != "" {
			path += "/realms/" + url.PathEscape(level)
		}
	}
	return path
}
