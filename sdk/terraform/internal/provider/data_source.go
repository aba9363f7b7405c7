package provider

import (
	"context"
	"fmt"
	"maps"

	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/datasource/schema"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"

	"quorate.example/terraform-provider-quorate/internal/sections"
)

// An objectDataSource is the data source for one section.
type objectDataSource struct {
	section *sections.Section
	// run is nil until the provider's settings are known.
	run *run
}

var _ datasource.DataSourceWithConfigure = (*objectDataSource)(nil)

func (d *objectDataSource) Metadata(_ context.Context, request datasource.MetadataRequest, response *datasource.MetadataResponse) {
	response.TypeName = request.ProviderTypeName + "_" + d.section.TypeName
}

func (d *objectDataSource) Configure(_ context.Context, request datasource.ConfigureRequest, _ *datasource.ConfigureResponse) {
	d.run, _ = request.ProviderData.(*run)
}

func (d *objectDataSource) Schema(_ context.Context, _ datasource.SchemaRequest, response *datasource.SchemaResponse) {
	attributes := d.section.Fields.DataSourceAttributes()
	attributes[nameAttribute] = schema.StringAttribute{
		MarkdownDescription: "Its name.",
		Required:            true,
		Validators:          []validator.String{stringvalidator.LengthAtLeast(1)},
	}

	description := fmt.Sprintf("Reads the %s with a name. An attribute is null if a file would omit or keep it.", d.section.Noun)
	response.Schema = schema.Schema{MarkdownDescription: description, Attributes: attributes}
}

func (d *objectDataSource) Read(ctx context.Context, request datasource.ReadRequest, response *datasource.ReadResponse) {
	if d.run == nil {
		response.Diagnostics.Append(errUnknownSettings)
		return
	}

	wanted := load(ctx, d.section, request.Config, &response.Diagnostics)
	if response.Diagnostics.HasError() {
		return
	}

	stored, err := d.run.client.Read(ctx, d.run.realm, d.section.Collection, wanted.name())
	if err != nil {
		response.Diagnostics.AddError("Cannot read the "+wanted.title(), err.Error())
		return
	}
	if stored == nil {
		remedy := fmt.Sprintf("Check its name, and the provider's realm, which is %s.", d.run.realm)
		response.Diagnostics.AddAttributeError(path.Root(nameAttribute), "There is no "+wanted.title(), remedy)
		return
	}

	maps.Copy(wanted.attributes, decoded(d.section, stored.Fields))
	response.Diagnostics.Append(wanted.store(ctx, &response.State)...)
}
