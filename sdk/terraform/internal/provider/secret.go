package provider

import (
	"fmt"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-validators/int64validator"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"quorate.example/terraform-provider-quorate/internal/fields"
	"quorate.example/terraform-provider-quorate/internal/rest"
	"quorate.example/terraform-provider-quorate/internal/sections"
)

// noSecret is the version that removes a secret, whoever has set it.
var noSecret = types.Int64Value(0)

// secretNames are the names of a secret in Terraform.
type secretNames struct {
	// kept is its entry in keep.
	kept                 string
	value, list, version string
}

func namesOf(secret *sections.Secret) secretNames {
	name := fields.SnakeCase(secret.Field)
	names := secretNames{kept: name, value: name + "_wo", version: name + "_wo_version"}

	if secret.ListField != "" {
		names.list = fields.SnakeCase(secret.ListField) + "_wo"
	}
	return names
}

func secretAttributes(secret *sections.Secret) map[string]schema.Attribute {
	names := namesOf(secret)
	usage := fmt.Sprintf(" It is sent only when `%s` changes.", names.version)

	attributes := map[string]schema.Attribute{
		names.value: schema.StringAttribute{MarkdownDescription: secret.Description + usage, Optional: true, Sensitive: true, WriteOnly: true},
		names.version: schema.Int64Attribute{
			MarkdownDescription: fmt.Sprintf("Version of `%s`, from 1. Removing both ends the secret. 0, without a value, also ends an imported one.", names.value),
			Optional:            true,
			Validators:          []validator.Int64{int64validator.AtLeast(0)},
		},
	}

	if names.list != "" {
		attributes[names.list] = schema.ListAttribute{
			MarkdownDescription: secret.ListDescription + usage, ElementType: types.StringType, Optional: true, Sensitive: true, WriteOnly: true,
		}
	}
	return attributes
}

// validateSecret checks that a value and its version come together, so that an unset variable does not end a secret.
func validateSecret(config object, diagnostics *diag.Diagnostics) {
	names := namesOf(config.section.Secret)
	version := config.attributes[names.version]

	for _, name := range []string{names.value, names.list, names.version} {
		if config.has(name) && config.attributes[name].IsUnknown() {
			return
		}
	}

	hasValue := config.has(names.value) || config.has(names.list)
	hasVersion := !version.IsNull() && !version.Equal(noSecret)

	switch {
	case config.has(names.value) && config.has(names.list):
		diagnostics.AddAttributeError(path.Root(names.list), "Conflicting attributes", fmt.Sprintf("Remove %s or %s.", names.value, names.list))
	case hasValue && !hasVersion:
		diagnostics.AddAttributeError(path.Root(names.version), "The secret has no version", fmt.Sprintf("Add %s = 1, and raise it with each new secret.", names.version))
	case hasVersion && !hasValue:
		diagnostics.AddAttributeError(path.Root(names.version), "The version has no secret", fmt.Sprintf("Give %s a value, or remove %s.", names.value, names.version))
	case config.keeps(names.kept) && !version.IsNull():
		diagnostics.AddAttributeError(path.Root(keepAttribute), "Conflicting attributes", fmt.Sprintf("Remove %q from keep, or remove %s.", names.kept, names.version))
	}
}

// A secretWrite is what one write does to the secret.
type secretWrite struct {
	// fields are those for the write, and repeated those for a later write that changes nothing.
	fields, repeated map[string]any
	// hasSecret is the next value of memory.HasSecret.
	hasSecret bool
}

// writeOfSecret needs the configuration, because a plan does not have write-only values.
func writeOfSecret(config, prior object, before memory) secretWrite {
	secret := config.section.Secret
	if secret == nil {
		return secretWrite{}
	}

	names := namesOf(secret)
	version := config.attributes[names.version]
	kept := secretWrite{fields: secret.Kept, repeated: secret.Kept, hasSecret: true}

	switch {
	case config.keeps(names.kept):
		kept.hasSecret = false
		return kept

	case version.Equal(noSecret) || (version.IsNull() && prior.has(names.version) && before.HasSecret):
		return secretWrite{fields: map[string]any{secret.Field: nil}}

	case version.IsNull() && !before.HasSecret:
		// The server rejects the omission if somebody else has set a secret.
		return secretWrite{}

	case version.IsNull() || version.Equal(prior.attributes[names.version]):
		return kept

	case config.has(names.list):
		kept.fields = map[string]any{secret.ListField: fields.List{Of: fields.Text}.Encode(config.attributes[names.list])}
		return kept

	default:
		kept.fields = map[string]any{secret.Field: config.text(names.value)}
		return kept
	}
}

// refreshSecret shows in the state whether somebody else has added or removed a secret. It returns memory.HasSecret.
func refreshSecret(state object, before memory, stored *rest.Declaration) bool {
	secret := state.section.Secret
	if secret == nil {
		return false
	}

	names := namesOf(secret)
	exists := slices.Contains(stored.Missing, secret.Field)

	switch {
	case state.isImported():
		return exists
	case exists && !before.HasSecret:
		state.addKept(names.kept)
	case !exists && before.HasSecret:
		state.attributes[names.version] = types.Int64Null()
	}
	return exists && before.HasSecret
}
