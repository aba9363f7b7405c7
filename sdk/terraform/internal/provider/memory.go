package provider

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"quorate.example/terraform-provider-quorate/internal/fields"
	"quorate.example/terraform-provider-quorate/internal/sections"
)

const memoryKey = "memory"

// A memory is the private state of a resource. With it, a refresh compares by meaning without knowing the server's rules.
type memory struct {
	// Digests has, for each attribute, a digest of the canonical value that means the same as the value in the state.
	// If an attribute has none, that value is not known.
	Digests map[string]string `json:"digests"`
	// HasSecret means that the object has a secret that Terraform has set or imported.
	HasSecret bool `json:"hasSecret"`
	// MayBeClaimed means that the object of a pending resource has existed, so it may have moved to the provider's source.
	MayBeClaimed bool `json:"mayBeClaimed,omitempty"`
}

type privateState interface {
	GetKey(ctx context.Context, key string) ([]byte, diag.Diagnostics)
	SetKey(ctx context.Context, key string, value []byte) diag.Diagnostics
}

func recall(ctx context.Context, private privateState, diagnostics *diag.Diagnostics) memory {
	stored, problems := private.GetKey(ctx, memoryKey)
	diagnostics.Append(problems...)

	var recalled memory
	if json.Unmarshal(stored, &recalled) != nil {
		return memory{}
	}
	return recalled
}

func (m memory) store(ctx context.Context, private privateState) diag.Diagnostics {
	return private.SetKey(ctx, memoryKey, []byte(fields.Compact(m)))
}

// digests returns those of a stored object. They do not depend on the order of sets.
func digests(section *sections.Section, stored map[string]any) map[string]string {
	values := decoded(section, stored)
	all := map[string]string{}

	for _, field := range section.Fields {
		canonical := fields.Encode(field.Shape, values[field.Attribute()])
		if isKeep(section, stored[field.Name]) {
			canonical = sections.Keep
		}

		sum := sha256.Sum256([]byte(fields.Compact(canonical)))
		all[field.Attribute()] = base64.RawStdEncoding.EncodeToString(sum[:16])
	}
	return all
}
