package check

import (
	"encoding/json"
	"net/http"
)

// Reply is a complete response, from a node or for a caller.
type Reply struct {
	Status int
	Header http.Header
	Body   []byte
}

type errorBody struct {
	Code        string `json:"error"`
	Description string `json:"error_description"`
}

// Description says why a request was denied.
func (r *Reply) Description() string {
	var body errorBody
	if err := json.Unmarshal(r.Body, &body); err != nil || body.Description == "" {
		return http.StatusText(r.Status)
	}
	return body.Description
}

func (r *Reply) relayed() *Reply {
	return &Reply{Status: r.Status, Header: pick(r.Header, relayedHeaders...), Body: r.Body}
}

func errorReply(status int, code, description string) *Reply {
	body, _ := json.Marshal(errorBody{Code: code, Description: description})
	return &Reply{Status: status, Header: http.Header{"Content-Type": {"application/json"}}, Body: body}
}

func noDecision() *Reply {
	const description = "The request could not be checked. Try again."

	reply := errorReply(http.StatusServiceUnavailable, "temporarily_unavailable", description)
	reply.Header.Set("Retry-After", "1")
	return reply
}
