package rest

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
)

// sourcePrefix keeps a state apart from files whose --source is the same name, such as that of their repository.
const sourcePrefix = "terraform:"

// A Change writes or deletes one object.
type Change struct {
	Realm string
	// Section is the top-level key in files.
	Section string
	Name    string
	// Fields is nil for a deletion.
	Fields    map[string]any
	Source    string
	Confirmed []string
	TakesOver bool
}

// The causes of failures that have a remedy.
const (
	Unconfirmed = "unconfirmed"
	OtherSource = "otherSource"
)

// A Report is the result of a plan or an apply.
type Report struct {
	Result string
	// Why is the reason for a failure that is not that of an object.
	Why string
	// Text is the plan for people.
	Text     string
	Warnings []string
	Objects  []ObjectReport
}

// An ObjectReport is the part of a report about one object.
type ObjectReport struct {
	Action string
	Notes  []string
	// Field is the path of the field that has failed, if that is known.
	Field string
	Cause string
	// Incomplete means that the server has left out an entry that names something absent.
	Incomplete bool
}

// HasFailed reports whether the server rejects the change.
func (r *Report) HasFailed() bool { return r.Result == "failed" }

// Matches reports whether the server already is as the change would make it.
func (r *Report) Matches() bool { return r.Result == "matches" }

// ChangesObjects reports whether anything but the source of an object changes.
func (r *Report) ChangesObjects() bool {
	return slices.ContainsFunc(r.Objects, func(object ObjectReport) bool { return object.Action != "nothing" })
}

// HasCause reports whether an object has failed for this cause.
func (r *Report) HasCause(cause string) bool {
	return slices.ContainsFunc(r.Objects, func(object ObjectReport) bool { return object.Cause == cause })
}

// IsIncomplete reports whether the server has left out an entry.
func (r *Report) IsIncomplete() bool {
	return slices.ContainsFunc(r.Objects, func(object ObjectReport) bool { return object.Incomplete })
}

// HasFailed reports whether this object is a reason for the failure of its report.
func (o ObjectReport) HasFailed() bool { return o.Action == "failed" || o.Cause != "" }

// Plan returns what Apply would do. A rejected change is a report, not an error.
func (c *Client) Plan(ctx context.Context, change Change) (*Report, error) {
	return c.run(ctx, "plan", change)
}

// Apply makes a change completely or not at all. A rejected change is a report, not an error.
func (c *Client) Apply(ctx context.Context, change Change) (*Report, error) {
	return c.run(ctx, "apply", change)
}

func (c *Client) run(ctx context.Context, action string, change Change) (*Report, error) {
	var report Report

	err := c.send(ctx, c.restRequest(http.MethodPost, change.Realm, "files?_action="+action, "1.0", change.body()), &report)
	if err == nil {
		return &report, nil
	}

	failure, isResponse := errors.AsType[*Error](err)
	if isResponse && json.Unmarshal(failure.Detail, &report) == nil && report.HasFailed() {
		return &report, nil
	}
	return nil, explainOldServer(err)
}

func (c Change) body() map[string]any {
	body := map[string]any{"source": sourcePrefix + c.Source, "takeOver": c.TakesOver}

	if len(c.Confirmed) > 0 {
		body["confirm"] = c.Confirmed
	}

	if c.Fields == nil {
		body["delete"] = map[string]any{c.Section: []string{c.Name}}
	} else {
		body["document"] = map[string]any{"version": 2, c.Section: map[string]any{c.Name: c.Fields}}
	}
	return body
}
