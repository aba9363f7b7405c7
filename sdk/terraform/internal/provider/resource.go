package provider

import (
	"context"
	"fmt"
	"maps"

	"github.com/hashicorp/terraform-plugin-framework-validators/setvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"quorate.example/terraform-provider-quorate/internal/fields"
	"quorate.example/terraform-provider-quorate/internal/sections"
)

// An objectResource is the resource for one section. Its operations are in plan.go, refresh.go and write.go.
type objectResource struct {
	section *sections.Section
	// run is nil until the provider's settings are known.
	run *run
}

var (
	_ resource.ResourceWithConfigure      = (*objectResource)(nil)
	_ resource.ResourceWithImportState    = (*objectResource)(nil)
	_ resource.ResourceWithModifyPlan     = (*objectResource)(nil)
	_ resource.ResourceWithValidateConfig = (*objectResource)(nil)
)

func (r *objectResource) Metadata(_ context.Context, request resource.MetadataRequest, response *resource.MetadataResponse) {
	response.TypeName = request.ProviderTypeName + "_" + r.section.TypeName
}

func (r *objectResource) Configure(_ context.Context, request resource.ConfigureRequest, _ *resource.ConfigureResponse) {
	r.run, _ = request.ProviderData.(*run)
}

func (r *objectResource) Schema(_ context.Context, _ resource.SchemaRequest, response *resource.SchemaResponse) {
	attributes := r.section.Fields.ResourceAttributes()

	attributes[nameAttribute] = schema.StringAttribute{
		MarkdownDescription: "Its name, which is also its ID for an import. Changing it replaces the object.",
		Required:            true,
		Validators:          []validator.String{stringvalidator.LengthAtLeast(1)},
		PlanModifiers:       []planmodifier.String{stringplanmodifier.RequiresReplace()},
	}
	attributes[realmAttribute] = schema.StringAttribute{MarkdownDescription: "Path of its realm, which is the provider's.", Computed: true}
	attributes[sourceAttribute] = schema.StringAttribute{
		MarkdownDescription: "The provider's `source_name` at the last apply. After an import, it is null until an apply takes the object over.",
		Computed:            true,
	}

	if r.section.Secret != nil {
		maps.Copy(attributes, secretAttributes(r.section.Secret))
	}

	if names := keepable(r.section); len(names) > 0 {
		attributes[keepAttribute] = schema.SetAttribute{
			MarkdownDescription: fmt.Sprintf("Attributes that stay as they are on the server, such as `%s`.", names[0]),
			ElementType:         types.StringType,
			Optional:            true,
			Validators:          []validator.Set{setvalidator.ValueStringsAre(stringvalidator.OneOf(names...))},
		}
	}

	response.Schema = schema.Schema{MarkdownDescription: r.section.Description, Attributes: attributes}
}

// keepable returns the possible entries of keep.
func keepable(section *sections.Section) []string {
	var names []string
	if section.Secret != nil {
		names = append(names, namesOf(section.Secret).kept)
	}

	for _, field := range section.Fields {
		if section.CanKeep && field.Name != "type" {
			names = append(names, field.Attribute())
		}
	}
	return names
}

// ValidateConfig rejects attributes that compete for one field. The server checks everything else.
func (r *objectResource) ValidateConfig(ctx context.Context, request resource.ValidateConfigRequest, response *resource.ValidateConfigResponse) {
	config := load(ctx, r.section, request.Config, &response.Diagnostics)
	if response.Diagnostics.HasError() {
		return
	}

	for _, field := range r.section.Fields {
		name, usual := field.Attribute(), fields.SnakeCase(field.Name)
		isSet := func(name string) bool { return config.has(name) && !config.attributes[name].IsUnknown() }

		if isSet(name) && config.keeps(name) {
			response.Diagnostics.AddAttributeError(path.Root(name), "Conflicting attributes", fmt.Sprintf("Remove %s, or its entry in keep.", name))
		}
		if name != usual && isSet(name) && isSet(usual) {
			response.Diagnostics.AddAttributeError(path.Root(name), "Conflicting attributes", fmt.Sprintf("Remove %s or %s.", name, usual))
		}
	}

	if r.section.Secret != nil {
		validateSecret(config, &response.Diagnostics)
	}
}

// ImportState changes nothing on the server, because it also runs in a plan. The next apply takes the object over.
func (r *objectResource) ImportState(ctx context.Context, request resource.ImportStateRequest, response *resource.ImportStateResponse) {
	if r.run == nil {
		response.Diagnostics.Append(errUnknownSettings)
		return
	}

	response.Diagnostics.Append(response.State.SetAttribute(ctx, path.Root(nameAttribute), request.ID)...)
	response.Diagnostics.Append(response.State.SetAttribute(ctx, path.Root(realmAttribute), r.run.realm)...)
}
