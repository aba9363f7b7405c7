package provider

import (
	"context"
	"fmt"
	"net/http"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"quorate.example/terraform-provider-quorate/internal/rest"
)

// An occupant is what has the name of a new resource on the server.
type occupant int

const (
	// nobody includes a pending object, which no state has.
	nobody occupant = iota
	// otherResource is in this state, or in another one with the same source_name.
	otherResource
	// otherSource includes the console.
	otherSource
)

// pendingSource returns the source of a new object until the provider has got the response to its creation.
// That tells an object whose response was lost from one of another workspace.
func pendingSource(source string) string {
	return source + " (pending)"
}

func (r *objectResource) Create(ctx context.Context, request resource.CreateRequest, response *resource.CreateResponse) {
	diagnostics := &response.Diagnostics
	planned := load(ctx, r.section, request.Plan, diagnostics)
	config := load(ctx, r.section, request.Config, diagnostics)
	if diagnostics.HasError() {
		return
	}

	history := r.run.lock(planned)
	defer history.Unlock()

	if r.checkNameIsFree(ctx, planned, history, diagnostics); diagnostics.HasError() {
		return
	}

	absent := object{section: r.section}
	after := r.write(ctx, planned, absent, writeOfSecret(config, absent, memory{}), diagnostics)
	if diagnostics.HasError() {
		return
	}

	history.wasCreated = true
	if history.wasDeleted() {
		warnOfReplacement(planned, diagnostics)
	}

	diagnostics.Append(planned.store(ctx, &response.State)...)
	diagnostics.Append(after.store(ctx, response.Private)...)
}

func (r *objectResource) checkNameIsFree(ctx context.Context, planned object, history *history, diagnostics *diag.Diagnostics) {
	found, err := r.occupantOf(ctx, planned)

	// If a resource has a new address, Terraform deletes and creates it in any order.
	if found == otherResource && !history.wasCreated {
		history.awaitDeletion(ctx)
		found, err = r.occupantOf(ctx, planned)
	}

	switch {
	case history.wasCreated:
		diagnostics.AddAttributeError(path.Root(nameAttribute), "Two resources declare the "+planned.title(), "Remove or rename one of them.")
	case err != nil:
		diagnostics.AddError("Cannot create the "+planned.title(), err.Error())
	case found != nobody:
		diagnostics.AddAttributeError(path.Root(nameAttribute), "The "+planned.title()+" exists already", remedyForOccupant(planned, found))
	}
}

func (r *objectResource) occupantOf(ctx context.Context, planned object) (occupant, error) {
	stored, err := r.read(ctx, planned)

	// A team cannot read what it does not own, nor write it.
	if rest.HasStatus(err, http.StatusForbidden) {
		return nobody, nil
	}
	if err != nil || stored == nil {
		return nobody, err
	}

	if isPending, err := r.belongsTo(ctx, planned, pendingSource(r.run.source)); isPending || err != nil {
		return nobody, err
	}

	isOwn, err := r.belongsTo(ctx, planned, r.run.source)
	if isOwn {
		return otherResource, nil
	}
	return otherSource, err
}

func remedyForOccupant(planned object, found occupant) string {
	if found == otherSource {
		return importRemedy(planned)
	}

	return fmt.Sprintf("Another resource with this source_name has created it. If only its address has changed, add a moved block. "+
		"If it is in another workspace or state, or with create_before_destroy, choose another name. "+
		"If its state was lost, import it with the ID %q.", planned.name())
}

// claim moves a new object from the pending source to the provider's. It repeats the write, so it also does the work of
// verifiedDigests. A failure is only a warning, because the state must get the object.
func (r *objectResource) claim(ctx context.Context, created object, secret secretWrite, diagnostics *diag.Diagnostics) memory {
	stored, _ := r.read(ctx, created)

	change := r.run.change(created, created.fields(secret.repeated))
	change.TakesOver, change.Confirmed = true, nil

	report, err := r.run.client.Apply(ctx, change)
	if err != nil || report.HasFailed() {
		diagnostics.AddWarning("The "+created.title()+" was created, but its source may still be pending", "Apply again.")
		return memory{MayBePending: true}
	}

	if stored == nil || report.ChangesObjects() {
		return memory{}
	}
	return memory{Digests: digests(r.section, stored.Fields)}
}
