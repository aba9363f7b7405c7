package provider

import (
	"context"
	"crypto/rand"
	"regexp"

	"github.com/hashicorp/terraform-plugin-framework/types"
)

var pendingSuffix = regexp.MustCompile(` \(pending [A-Z2-7]{26,}\)$`)

// newPendingSource returns a source that only one creation uses. An object in it is therefore the result of that creation,
// even if the response was lost. The state's own source cannot prove that, because workspaces may share it.
func newPendingSource(source string) string {
	return source + " (pending " + rand.Text() + ")"
}

// isPending reports whether the creation of the resource has ended with an unknown outcome.
func (o object) isPending() bool {
	return pendingSuffix.MatchString(o.text(sourceAttribute))
}

// refreshPending reports whether the existing object is that of a pending resource. If so, it puts its source into the state.
func (r *objectResource) refreshPending(ctx context.Context, state object, before memory) (bool, error) {
	pending := state.text(sourceAttribute)

	isOwn, err := r.belongsTo(ctx, state, pending)
	if err != nil || isOwn || !before.MayBeClaimed {
		return isOwn, err
	}

	claimed := pendingSuffix.ReplaceAllString(pending, "")
	state.attributes[sourceAttribute] = types.StringValue(claimed)

	return r.belongsTo(ctx, state, claimed)
}
