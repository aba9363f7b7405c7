package provider

import (
	"context"
	"fmt"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"quorate.example/terraform-provider-quorate/internal/fields"
	"quorate.example/terraform-provider-quorate/internal/rest"
)

func (r *objectResource) Update(ctx context.Context, request resource.UpdateRequest, response *resource.UpdateResponse) {
	diagnostics := &response.Diagnostics
	planned := load(ctx, r.section, request.Plan, diagnostics)
	config := load(ctx, r.section, request.Config, diagnostics)
	prior := load(ctx, r.section, request.State, diagnostics)
	before := recall(ctx, request.Private, diagnostics)
	if diagnostics.HasError() {
		return
	}

	secret := writeOfSecret(config, prior, before)
	change, err := r.changeTo(ctx, planned, prior, secret)
	if err != nil {
		diagnostics.AddError("Cannot apply the "+planned.title(), err.Error())
		return
	}

	report, _ := r.apply(ctx, planned, change, diagnostics)
	if report == nil {
		return
	}

	after := memory{Digests: r.verifiedDigests(ctx, planned, secret), HasSecret: secret.hasSecret}
	forgetIfIncomplete(report, planned, after)

	diagnostics.Append(planned.store(ctx, &response.State)...)
	diagnostics.Append(after.store(ctx, response.Private)...)
}

func (r *objectResource) Delete(ctx context.Context, request resource.DeleteRequest, response *resource.DeleteResponse) {
	prior := load(ctx, r.section, request.State, &response.Diagnostics)
	if response.Diagnostics.HasError() {
		return
	}

	history := r.run.lock(prior)
	defer history.Unlock()

	// This resource's object was gone already, and another resource has created one with its name.
	if history.wasCreated {
		return
	}

	change, err := r.deletion(ctx, prior)
	if err != nil {
		response.Diagnostics.AddError("Cannot delete the "+prior.title(), err.Error())
		return
	}

	if report, _ := r.apply(ctx, prior, change, &response.Diagnostics); report != nil {
		history.recordDeletion()
	}
}

// deletion returns the request that deletes an object.
func (r *objectResource) deletion(ctx context.Context, prior object) (rest.Change, error) {
	change := r.run.change(prior, nil)

	var err error
	switch {
	case prior.isImported():
		change.TakesOver = true
	case prior.isPending():
		// In the provider's source, the other objects of this state need no confirmation as dependents.
		change.TakesOver, err = r.belongsTo(ctx, prior, prior.text(sourceAttribute))
	}

	if !change.TakesOver {
		change.Source = prior.text(sourceAttribute)
	}
	return change, err
}

// belongsTo reports whether a source has an existing object. The server says so in the plan of its deletion.
func (r *objectResource) belongsTo(ctx context.Context, target object, source string) (bool, error) {
	deletion := r.run.change(target, nil)
	deletion.Source = source

	report, err := r.run.client.Plan(ctx, deletion)
	return err == nil && !report.HasCause(rest.OtherSource), err
}

// changeTo returns the request that turns prior into planned.
func (r *objectResource) changeTo(ctx context.Context, planned, prior object, secret secretWrite) (rest.Change, error) {
	change := r.run.change(planned, planned.fields(secret.fields))
	formerSource := prior.text(sourceAttribute)

	var err error
	switch {
	case !prior.exists():
		change = r.run.creation(planned, secret)
	case prior.isImported():
		change.TakesOver = true
	case formerSource != change.Source:
		// A new source_name must not take back what a file has taken over.
		change.TakesOver, err = r.belongsTo(ctx, prior, formerSource)
	}
	return change, err
}

// apply returns no report if the change has failed. isUnknown means that the server may have made it nevertheless.
func (r *objectResource) apply(ctx context.Context, target object, change rest.Change, diagnostics *diag.Diagnostics) (report *rest.Report, isUnknown bool) {
	report, err := r.run.client.Apply(ctx, change)
	if err != nil {
		diagnostics.AddError("Cannot apply the "+target.title(), fmt.Sprintf("%v\n\n%s", err, remedyFor(err)))
		return nil, isOutcomeUnknown(err)
	}

	if report.HasFailed() {
		for _, failure := range failures(target, change, report) {
			failure.addTo(diagnostics, diag.NewErrorDiagnostic("Quorate rejects the "+target.title(), failure.text))
		}
		return nil, false
	}

	if text := warningsOf(report); text != "" {
		diagnostics.AddWarning("Quorate warns of the "+target.title(), text)
	}
	return report, false
}

// verifiedDigests returns those of the object that was just written. An edit right after the write must not pass for its
// canonical form, so the server confirms afterwards that both still agree. If it does not, the next refresh takes all of its values.
func (r *objectResource) verifiedDigests(ctx context.Context, written object, secret secretWrite) map[string]string {
	stored, err := r.read(ctx, written)
	if err != nil || stored == nil {
		return nil
	}

	report, err := r.run.client.Plan(ctx, r.run.change(written, written.fields(secret.repeated)))
	if err != nil || !report.Matches() {
		return nil
	}
	return digests(r.section, stored.Fields)
}

// forgetIfIncomplete makes the next refresh show the entries that the server has left out.
func forgetIfIncomplete(report *rest.Report, written object, after memory) {
	if !report.IsIncomplete() {
		return
	}

	for _, field := range written.section.Fields {
		switch field.Shape.(type) {
		case fields.List, fields.Set, fields.Map:
			if written.has(field.Attribute()) {
				delete(after.Digests, field.Attribute())
			}
		}
	}
}
