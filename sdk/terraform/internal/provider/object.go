package provider

import (
	"context"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"quorate.example/terraform-provider-quorate/internal/fields"
	"quorate.example/terraform-provider-quorate/internal/sections"
)

// The attributes that are not fields of files.
const (
	nameAttribute   = "name"
	realmAttribute  = "realm"
	sourceAttribute = "source"
	keepAttribute   = "keep"
)

// An object is a resource as its configuration, its plan or its state has it.
type object struct {
	section *sections.Section
	// attributes is empty for an object that does not exist.
	attributes map[string]attr.Value
}

// A container is a configuration, a plan or a state.
type container interface {
	Get(ctx context.Context, target any) diag.Diagnostics
}

func load(ctx context.Context, section *sections.Section, from container, diagnostics *diag.Diagnostics) object {
	var value types.Object
	diagnostics.Append(from.Get(ctx, &value)...)

	return object{section, value.Attributes()}
}

func (o object) store(ctx context.Context, state *tfsdk.State) diag.Diagnostics {
	attributeTypes := state.Schema.Type().(attr.TypeWithAttributeTypes).AttributeTypes()

	return state.Set(ctx, types.ObjectValueMust(attributeTypes, o.attributes))
}

func (o object) exists() bool {
	return len(o.attributes) > 0
}

// isImported reports whether the object is in the state, but no apply has taken it over yet.
func (o object) isImported() bool {
	return o.exists() && !o.has(sourceAttribute)
}

func (o object) has(attribute string) bool {
	value, isInSchema := o.attributes[attribute]

	return isInSchema && !value.IsNull()
}

func (o object) text(attribute string) string {
	value, _ := o.attributes[attribute].(types.String)

	return value.ValueString()
}

func (o object) name() string {
	return o.text(nameAttribute)
}

// title names the object in messages.
func (o object) title() string {
	return o.section.Noun + " " + o.name()
}

// kept returns the entries of the attribute keep.
func (o object) kept() []string {
	set, _ := o.attributes[keepAttribute].(types.Set)

	return texts(set.Elements())
}

func (o object) keeps(attribute string) bool {
	return slices.Contains(o.kept(), attribute)
}

func (o object) addKept(attribute string) {
	var elements []attr.Value
	for _, name := range o.kept() {
		elements = append(elements, types.StringValue(name))
	}

	if !o.keeps(attribute) {
		o.attributes[keepAttribute] = types.SetValueMust(types.StringType, append(elements, types.StringValue(attribute)))
	}
}

// fields returns the object as a file states it, with these fields for its secret.
func (o object) fields(secret map[string]any) map[string]any {
	encoded := o.section.Fields.EncodeAttributes(o.attributes)

	for _, field := range o.section.Fields {
		if o.keeps(field.Attribute()) {
			encoded[field.Name] = sections.Keep
		}
	}

	maps.Copy(encoded, secret)
	return encoded
}

// isKeep reports whether the server's value of a field is {keep: true}.
func isKeep(section *sections.Section, value any) bool {
	return section.CanKeep && fields.Compact(value) == fields.Compact(sections.Keep)
}

// texts returns those of the strings that are not null or empty.
func texts(elements []attr.Value) []string {
	var all []string
	for _, element := range elements {
		if text := element.(types.String).ValueString(); text != "" {
			all = append(all, text)
		}
	}
	return all
}

// decoded returns an attribute for each field of a stored object. Those that a file can only keep are null.
func decoded(section *sections.Section, stored map[string]any) map[string]attr.Value {
	stated := maps.Clone(stored)
	maps.DeleteFunc(stated, func(_ string, value any) bool { return isKeep(section, value) })

	return section.Fields.DecodeAttributes(stated)
}
