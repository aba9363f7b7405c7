package rest

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
)

var errOldServer = errors.New("the server cannot apply objects by REST: upgrade it to release 0.7 or newer")

// A Collection is the REST resource of a kind of object.
type Collection struct {
	// Key is the top-level key in files.
	Key string
	// Path is relative to the realm.
	Path string
	// Version is that of the REST resource, if it is not 1.0.
	Version string
	// HasFileForm means that a read for a file needs the parameter asFile.
	HasFileForm bool
}

// A Declaration is a stored object as a file would state it.
type Declaration struct {
	// Fields are in the server's canonical spelling.
	Fields map[string]any
	// Missing names the secrets and settings that the fields lack.
	Missing []string
}

// Read returns an object, or nil if it does not exist.
func (c *Client) Read(ctx context.Context, realm string, collection Collection, name string) (*Declaration, error) {
	path := collection.Path + "/" + url.PathEscape(name)
	if collection.HasFileForm {
		path += "?asFile=true"
	}

	read := c.restRequest(http.MethodGet, realm, path, cmp.Or(collection.Version, "1.0"), nil)
	// A plan without changes then also means that gateways no longer reuse the permits of a removed rule.
	read.headers["X-Quorate-Intent"] = "write"

	var stored map[string]any
	err := c.send(ctx, read, &stored)
	if failure, isResponse := errors.AsType[*Error](err); isResponse && failure.isAbsent() {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	var declaration Declaration
	body := map[string]any{"section": collection.Key, "name": name, "object": stored}

	err = c.send(ctx, c.restRequest(http.MethodPost, realm, "realm-config/files?_action=format", "1.0", body), &declaration)
	switch {
	case err != nil:
		return nil, explainOldServer(err)
	case declaration.Fields == nil:
		return nil, errOldServer
	}
	return &declaration, nil
}

func explainOldServer(err error) error {
	if failure, isResponse := errors.AsType[*Error](err); isResponse && failure.lacksEndpoint() {
		return errOldServer
	}
	return err
}
