package provider

import (
	"context"
	"fmt"
	"net/http"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"quorate.example/terraform-provider-quorate/internal/rest"
)

func (r *objectResource) Read(ctx context.Context, request resource.ReadRequest, response *resource.ReadResponse) {
	if r.run == nil {
		response.Diagnostics.Append(errUnknownSettings)
		return
	}

	state := load(ctx, r.section, request.State, &response.Diagnostics)
	before := recall(ctx, request.Private, &response.Diagnostics)
	if response.Diagnostics.HasError() {
		return
	}

	stored, err := r.read(ctx, state)
	if rest.HasStatus(err, http.StatusForbidden) {
		err = fmt.Errorf("%w\n\nAsk for its ownership. If it was handed to another team, remove the resource from the state", err)
	}
	if err != nil {
		response.Diagnostics.AddError("Cannot read the "+state.title(), err.Error())
		return
	}
	if stored == nil {
		response.State.RemoveResource(ctx)
		return
	}

	if before.MayBePending {
		if err := r.refreshSource(ctx, state); err != nil {
			response.Diagnostics.AddError("Cannot read the source of the "+state.title(), err.Error())
			return
		}
	}

	after := refresh(state, before, stored)

	response.Diagnostics.Append(state.store(ctx, &response.State)...)
	response.Diagnostics.Append(after.store(ctx, response.Private)...)
}

func (r *objectResource) read(ctx context.Context, target object) (*rest.Declaration, error) {
	return r.run.client.Read(ctx, target.text(realmAttribute), r.section.Collection, target.name())
}

// refreshSource shows in the state that the object is still pending, so that the next apply moves it.
func (r *objectResource) refreshSource(ctx context.Context, state object) error {
	source := pendingSource(state.text(sourceAttribute))

	isPending, err := r.belongsTo(ctx, state, source)
	if isPending {
		state.attributes[sourceAttribute] = types.StringValue(source)
	}
	return err
}

// refresh puts the server's value into each attribute that has changed there. The others keep the user's spelling.
func refresh(state object, before memory, stored *rest.Declaration) memory {
	section := state.section
	current := digests(section, stored.Fields)
	values := decoded(section, stored.Fields)

	for _, field := range section.Fields {
		name := field.Attribute()
		isManaged := !state.keeps(name) && (state.has(name) || !field.StaysIfOmitted || state.isImported())
		if !isManaged || current[name] == before.Digests[name] {
			continue
		}

		state.attributes[name] = values[name]
		if isKeep(section, stored.Fields[field.Name]) {
			state.addKept(name)
		}
	}

	return memory{Digests: current, HasSecret: refreshSecret(state, before, stored)}
}
