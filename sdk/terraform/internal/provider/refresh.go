package provider

import (
	"context"
	"fmt"
	"net/http"

	"github.com/hashicorp/terraform-plugin-framework/resource"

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

	if state.isPending() {
		isOwn, err := r.refreshPending(ctx, state, before)
		if err != nil {
			response.Diagnostics.AddError("Cannot read the source of the "+state.title(), err.Error())
			return
		}
		if !isOwn {
			response.State.RemoveResource(ctx)
			return
		}

		history := r.run.lock(state)
		history.isOfFailedCreation = true
		history.Unlock()
	}

	after := refresh(state, before, stored)
	after.MayBeClaimed = state.isPending()

	response.Diagnostics.Append(state.store(ctx, &response.State)...)
	response.Diagnostics.Append(after.store(ctx, response.Private)...)
}

func (r *objectResource) read(ctx context.Context, target object) (*rest.Declaration, error) {
	return r.run.client.Read(ctx, target.text(realmAttribute), r.section.Collection, target.name())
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
