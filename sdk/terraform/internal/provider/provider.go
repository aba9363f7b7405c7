// Package provider has the resources and data sources. All kinds of objects share one implementation of each.
package provider

import (
	"context"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	framework "github.com/hashicorp/terraform-plugin-framework/provider"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"quorate.example/terraform-provider-quorate/internal/rest"
	"quorate.example/terraform-provider-quorate/internal/sections"
)

// Terraform kills a provider that takes two seconds to exit.
const logoutTimeout = time.Second

// A Provider serves one provider block for one plan or apply.
type Provider struct {
	version string
	// run is nil until the settings are known.
	run *run
}

// New returns a provider without settings.
func New(version string) *Provider {
	return &Provider{version: version}
}

// Instance returns the provider for the framework.
func (p *Provider) Instance() framework.Provider {
	return p
}

// Close ends the provider's session, if it has one.
func (p *Provider) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), logoutTimeout)
	defer cancel()

	if p.run != nil {
		p.run.client.Close(ctx)
	}
}

func (p *Provider) Metadata(_ context.Context, _ framework.MetadataRequest, response *framework.MetadataResponse) {
	response.TypeName = "quorate"
	response.Version = p.version
}

func (p *Provider) Schema(_ context.Context, _ framework.SchemaRequest, response *framework.SchemaResponse) {
	response.Schema = settingsSchema
}

func (p *Provider) Configure(ctx context.Context, request framework.ConfigureRequest, response *framework.ConfigureResponse) {
	// The same run may create the cluster. Terraform calls again when it knows the values.
	if !request.Config.Raw.IsFullyKnown() {
		return
	}

	var given settings
	if response.Diagnostics.Append(request.Config.Get(ctx, &given)...); response.Diagnostics.HasError() {
		return
	}

	connection, err := given.connection()
	if err != nil {
		response.Diagnostics.AddError("The provider has no credentials", err.Error())
		return
	}

	client, err := rest.Connect(ctx, connection)
	if err != nil {
		response.Diagnostics.AddError("Cannot connect to Quorate", err.Error())
		return
	}

	p.run = &run{client: client, realm: given.realm(), source: given.SourceName.ValueString(), confirmed: given.confirmed()}
	response.ResourceData = p.run
	response.DataSourceData = p.run
}

func (p *Provider) Resources(context.Context) []func() resource.Resource {
	var all []func() resource.Resource
	for _, section := range sections.All {
		all = append(all, func() resource.Resource { return &objectResource{section: section} })
	}
	return all
}

func (p *Provider) DataSources(context.Context) []func() datasource.DataSource {
	var all []func() datasource.DataSource
	for _, section := range sections.All {
		all = append(all, func() datasource.DataSource { return &objectDataSource{section: section} })
	}
	return all
}
