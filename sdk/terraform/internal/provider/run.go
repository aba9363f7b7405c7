package provider

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"quorate.example/terraform-provider-quorate/internal/fields"
	"quorate.example/terraform-provider-quorate/internal/rest"
)

// deletionWait limits the time for which a creation waits for this run to delete the object with its name.
const deletionWait = 10 * time.Second

// A run is what the resources of one plan or apply share.
type run struct {
	client    *rest.Client
	realm     string
	source    string
	confirmed []string

	// histories has a *history for each objectKey.
	histories sync.Map
	// plannedNames has the names of the objects that the plan creates.
	plannedNames sync.Map
}

type objectKey struct{ realm, section, name string }

// A history says what this run has done to an object. Two resources can stand for one object: the old and the new one
// of a replacement, or those before and after a change of the resource's address.
type history struct {
	sync.Mutex
	wasCreated bool
	// isOfFailedCreation means that a refresh has found the object of a pending resource, which the plan replaces.
	isOfFailedCreation bool
	// deleted is closed by the first deletion.
	deleted chan struct{}
}

func (h *history) wasDeleted() bool {
	select {
	case <-h.deleted:
		return true
	default:
		return false
	}
}

func (h *history) recordDeletion() {
	if !h.wasDeleted() {
		close(h.deleted)
	}
}

// awaitDeletion releases the lock while it waits.
func (h *history) awaitDeletion(ctx context.Context) {
	h.Unlock()
	defer h.Lock()

	select {
	case <-h.deleted:
	case <-time.After(deletionWait):
	case <-ctx.Done():
	}
}

// lock returns the history of an object. The caller must unlock it.
func (r *run) lock(target object) *history {
	key := objectKey{strings.ToLower(target.text(realmAttribute)), target.section.Key, target.name()}
	if target.section.IgnoresCase {
		key.name = strings.ToLower(key.name)
	}

	stored, _ := r.histories.LoadOrStore(key, &history{deleted: make(chan struct{})})
	found := stored.(*history)

	found.Lock()
	return found
}

// namesPlannedObject reports whether a change may refer to another object that does not exist yet.
func (r *run) namesPlannedObject(change rest.Change) bool {
	encoded := fields.Compact(change.Fields)

	for name := range r.plannedNames.Range {
		if strings.Contains(encoded, fields.Compact(name)) {
			return true
		}
	}
	return false
}

// change returns the request that writes these fields of an object, or deletes it if they are nil.
func (r *run) change(target object, fields map[string]any) rest.Change {
	return rest.Change{
		Realm:     target.text(realmAttribute),
		Section:   target.section.Key,
		Name:      target.name(),
		Fields:    fields,
		Source:    r.source,
		Confirmed: r.confirmed,
	}
}

// creation returns the request that writes a new object to a pending source of its own.
func (r *run) creation(planned object, secret secretWrite) rest.Change {
	change := r.change(planned, planned.fields(secret.fields))
	change.Source = newPendingSource(r.source)

	return change
}

var errUnknownSettings = diag.NewErrorDiagnostic(
	"The provider's settings are not known yet",
	"Existing objects cannot be read until they are. Apply the resources on which the provider block depends first, with -target.",
)
