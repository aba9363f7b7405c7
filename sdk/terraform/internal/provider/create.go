package provider

import (
	"context"
	"fmt"
	"net/http"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"quorate.example/terraform-provider-quorate/internal/rest"
)

// An occupant is what has the name of a new resource on the server.
type occupant int

const (
	nobody occupant = iota
	// otherResource is in this state, or in another one with the same source_name.
	otherResource
	// otherSource includes the console, and pending sources.
	otherSource
)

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

	secret := writeOfSecret(config, object{section: r.section}, memory{})
	change := r.run.creation(planned, secret)

	report, isUnknown := r.apply(ctx, planned, change, diagnostics)
	if report == nil && !isUnknown {
		return
	}

	after := memory{HasSecret: secret.hasSecret}
	if report != nil {
		after.Digests = r.claim(ctx, planned, secret, diagnostics)
		after.MayBeClaimed = diagnostics.HasError()
		forgetIfIncomplete(report, planned, after)
	}

	// Terraform stores a state that comes with an error, and marks it as tainted.
	if diagnostics.HasError() {
		planned.attributes[sourceAttribute] = types.StringValue(change.Source)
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

// claim moves a new object from its pending source to the provider's. It repeats the write, so it also does the work of
// verifiedDigests.
func (r *objectResource) claim(ctx context.Context, created object, secret secretWrite, diagnostics *diag.Diagnostics) map[string]string {
	stored, _ := r.read(ctx, created)

	change := r.run.change(created, created.fields(secret.repeated))
	change.TakesOver, change.Confirmed = true, nil

	report, err := r.run.client.Apply(ctx, change)
	if err != nil || report.HasFailed() {
		diagnostics.AddError("The "+created.title()+" was created, but its source may still be pending", "Apply again.")
		return nil
	}

	if stored == nil || report.ChangesObjects() {
		return nil
	}
	return digests(r.section, stored.Fields)
}
