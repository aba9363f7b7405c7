package provider

import (
	"context"
	"fmt"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"quorate.example/terraform-provider-quorate/internal/rest"
)

// ModifyPlan fills in the computed attributes, and shows the server's plan.
func (r *objectResource) ModifyPlan(ctx context.Context, request resource.ModifyPlanRequest, response *resource.ModifyPlanResponse) {
	diagnostics := &response.Diagnostics
	prior := load(ctx, r.section, request.State, diagnostics)
	if r.run == nil || diagnostics.HasError() {
		return
	}

	if request.Plan.Raw.IsNull() {
		if change, err := r.deletion(ctx, prior); err == nil {
			r.preview(ctx, prior, change, diagnostics)
		}
		return
	}

	diagnostics.Append(response.Plan.SetAttribute(ctx, path.Root(realmAttribute), r.run.realm)...)
	diagnostics.Append(response.Plan.SetAttribute(ctx, path.Root(sourceAttribute), r.run.source)...)

	planned := load(ctx, r.section, response.Plan, diagnostics)
	config := load(ctx, r.section, request.Config, diagnostics)
	before := recall(ctx, request.Private, diagnostics)
	if diagnostics.HasError() || response.Plan.Raw.Equal(request.State.Raw) {
		return
	}

	isMoved := prior.exists() && !strings.EqualFold(prior.text(realmAttribute), r.run.realm)
	if isMoved {
		response.RequiresReplace.Append(path.Root(realmAttribute))
	}

	if isMoved || (prior.exists() && prior.name() != planned.name()) {
		warnOfReplacement(prior, diagnostics)
		prior, before = object{section: r.section}, memory{}
	}

	if request.Config.Raw.IsFullyKnown() && (prior.exists() || r.previewName(ctx, planned, diagnostics)) {
		if change, err := r.changeTo(ctx, planned, prior, writeOfSecret(config, prior, before)); err == nil {
			r.preview(ctx, planned, change, diagnostics)
		}
	}

	if !prior.exists() {
		r.run.plannedNames.Store(planned.name(), true)
	}
}

// previewName reports whether the name of a new object is free, and warns if another resource or source has it.
func (r *objectResource) previewName(ctx context.Context, planned object, diagnostics *diag.Diagnostics) bool {
	history := r.run.lock(planned)
	defer history.Unlock()

	if history.isOfFailedCreation {
		return false
	}

	found, err := r.occupantOf(ctx, planned)
	if err != nil || found == nobody {
		return true
	}

	diagnostics.AddAttributeWarning(path.Root(nameAttribute), "The "+planned.title()+" exists already", remedyForOccupant(planned, found))
	return false
}

// preview adds only warnings. Another resource may remove the reason for a failure, and an error would stop all of them,
// including those that withdraw access.
func (r *objectResource) preview(ctx context.Context, target object, change rest.Change, diagnostics *diag.Diagnostics) {
	report, err := r.run.client.Plan(ctx, change)

	switch {
	case err != nil:
		diagnostics.AddWarning("Quorate cannot plan the "+target.title(), err.Error())

	case report.HasFailed():
		hasRemedy := report.HasCause(rest.Unconfirmed) || report.HasCause(rest.OtherSource)
		if hasRemedy || !r.run.namesPlannedObject(change) {
			for _, failure := range failures(target, change, report) {
				failure.addTo(diagnostics, diag.NewWarningDiagnostic("Quorate would now reject the "+target.title(), failure.text))
			}
		}

	case report.Text != "":
		diagnostics.AddWarning("Quorate's plan for the "+target.title(), planText(report))
	}
}

func warnOfReplacement(prior object, diagnostics *diag.Diagnostics) {
	if !prior.section.IsNamedInRules {
		return
	}

	diagnostics.AddWarning(
		"The replacement of the "+prior.title()+" inherits no rule",
		fmt.Sprintf("Deleting the %s removes the access rules that name it, also those of other teams. "+
			"The new one has access only after these APIs have been applied again.", prior.section.Noun),
	)
}
